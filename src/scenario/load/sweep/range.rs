//! Ranges in sweeps: `{ from = "10/s", to = "1000/s", steps = 7, scale = "log" }`.

use crate::load::sweep::axis;
use crate::text::{Diagnostic, Node, SourceRange, Table, Value};
use edgelag_core::base::math::pow;

const KEYS: [&str; 4] = ["from", "to", "steps", "scale"];
const EXAMPLE: &str =
    "write a range as { from = \"10/s\", to = \"1000/s\", steps = 7, scale = \"log\" }";

/// Whether a table is a range, and not a table of keys with lists.
pub(crate) fn is_range(table: &Table) -> bool {
    let is_plain = |node: &Node| node.as_array().is_none() && node.as_table().is_none();
    KEYS.iter().any(|key| table.get(key).is_some_and(is_plain))
}

/// A number as written, with its unit.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Quantity {
    pub(crate) number: f64,
    /// The unit, including spaces before it.
    unit: String,
    form: NumberFormat,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum NumberFormat {
    Integer,
    Float,
    Text,
}

impl Quantity {
    pub(crate) fn read(node: &Node) -> Option<Quantity> {
        let without_unit = |number, form| {
            Some(Quantity {
                number,
                unit: String::new(),
                form,
            })
        };
        match &node.value {
            Value::Integer(number) => without_unit(*number as f64, NumberFormat::Integer),
            Value::Float(number) if number.is_finite() => {
                without_unit(*number, NumberFormat::Float)
            }
            Value::String(text) => {
                let text = text.trim();
                let ends = (1..=text.len())
                    .rev()
                    .filter(|&end| text.is_char_boundary(end));
                let (number, end) = ends
                    .filter_map(|end| Some((text[..end].parse::<f64>().ok()?, end)))
                    .find(|(number, end)| {
                        number.is_finite() && !text[..*end].ends_with(char::is_alphabetic)
                    })?;
                let unit = text[end..].to_owned();
                let (number, unit) = if unit.contains(|c: char| c.is_ascii_digit()) {
                    axis::number(node)
                        .filter(|(_, base)| *base == "s")
                        .map(|(n, base)| (n, base.to_owned()))?
                } else {
                    (number, unit)
                };
                Some(Quantity {
                    number,
                    unit,
                    form: NumberFormat::Text,
                })
            }
            _ => None,
        }
    }

    /// Converts the number to another unit of the same quantity; `None` for other quantities.
    pub(crate) fn in_unit_of(&self, other: &Quantity) -> Option<Quantity> {
        if self.unit == other.unit {
            return Some(self.clone());
        }
        let to_base_unit = |number: f64, unit: &str| {
            let span = 0..0;
            axis::number(&Node {
                span,
                value: Value::String(format!("{number}{unit}")),
            })
        };
        // Converting 1000 instead of 1 avoids rounding of whole base units.
        let ((value, base), (thousand, other_base)) =
            to_base_unit(self.number, &self.unit).zip(to_base_unit(1e3, &other.unit))?;
        let is_convertible = base == other_base
            && self.form == NumberFormat::Text
            && other.form == NumberFormat::Text;
        is_convertible.then(|| Quantity {
            number: value / (thousand / 1e3),
            ..other.clone()
        })
    }

    /// The value at a share of the way to another one with the same unit.
    pub(crate) fn towards(&self, other: &Quantity, share: f64) -> Value {
        let number = self.number + (other.number - self.number) * share;
        match (self.form, other.form) {
            (NumberFormat::Integer, NumberFormat::Integer) => self.at(number.round()),
            (NumberFormat::Integer, _) => other.at(number),
            _ => self.at(number),
        }
    }

    fn at(&self, number: f64) -> Value {
        match self.form {
            NumberFormat::Integer => Value::Integer(number as i64),
            NumberFormat::Float => Value::Float(number),
            NumberFormat::Text => Value::String(format!("{number}{}", self.unit)),
        }
    }
}

/// The values of a range, in the notation of its ends.
///
/// # Errors
/// Errors in the range, or more than `limit` steps.
pub(crate) fn values(
    path: &str,
    node: &Node,
    table: &Table,
    limit: u64,
) -> Result<Vec<Node>, Vec<Diagnostic>> {
    let mut errors = Vec::new();
    for entry in table
        .iter()
        .filter(|entry| !KEYS.contains(&entry.key.as_str()))
    {
        let problem = format!("unknown key `{}` in the range of `{path}`", entry.key);
        let problem = Diagnostic::new(problem, entry.key_span.clone(), "");
        errors.push(problem.with_help("a range has the keys from, to, steps and scale"));
    }
    let mut end = |key: &str| {
        let Some(node) = table.get(key) else {
            let problem = format!("the range of `{path}` has no `{key}`");
            errors.push(Diagnostic::at(problem, node.span.clone(), EXAMPLE));
            return None;
        };
        let range_end = Quantity::read(node);
        if range_end.is_none() {
            let problem = format!("`{key}` must be a number, or a quoted number with a unit");
            errors.push(Diagnostic::at(problem, node.span.clone(), EXAMPLE));
        }
        range_end
    };
    let ends = end("from").zip(end("to"));
    let steps = steps(path, node, table, limit).map_err(|error| errors.push(error));
    let is_log = is_log(table).map_err(|error| errors.push(error));
    let (Some((from, to)), Ok(steps), Ok(is_log), true) = (ends, steps, is_log, errors.is_empty())
    else {
        return Err(errors);
    };
    let place = |key: &str| {
        table
            .get(key)
            .map_or_else(|| node.span.clone(), |node| node.span.clone())
    };
    if let Some(key) = KEYS
        .into_iter()
        .find(|key| table.get(key).is_some_and(is_huge))
    {
        let problem = format!(
            "`{key}` is larger than 2^53, so not every whole number near it can be represented"
        );
        return Err(vec![Diagnostic::at(
            problem,
            place(key),
            "list the values instead: [1, 2, 3]",
        )]);
    }
    let Some(to) = to
        .in_unit_of(&from)
        .filter(|to| (from.form == NumberFormat::Text) == (to.form == NumberFormat::Text))
    else {
        let problem = Diagnostic::new(
            "`from` and `to` have units of different quantities",
            place("to"),
            "",
        );
        let help = "use units of one quantity, such as \"1s\" and \"1min\"";
        return Err(vec![problem.with_help(help)]);
    };
    if from.number == to.number {
        return Err(vec![Diagnostic::new(
            "`from` and `to` are equal",
            place("to"),
            "",
        )]);
    }
    if is_log && (from.number <= 0.0 || to.number <= 0.0) {
        let problem = Diagnostic::new(
            "both ends of a logarithmic range must be greater than 0",
            place("from"),
            "",
        );
        return Err(vec![
            problem.with_help("use scale = \"linear\", or a larger `from`"),
        ]);
    }
    let form = if to.form == NumberFormat::Float {
        to.form
    } else {
        from.form
    };
    let template = Quantity {
        form,
        ..from.clone()
    };
    if form == NumberFormat::Integer && !is_log {
        check_even_steps(&from, &to, steps, place("steps"))
            .map_or(Ok(()), |error| Err(vec![error]))?;
    }
    let Some(numbers) = numbers(
        from.number,
        to.number,
        steps,
        is_log,
        form == NumberFormat::Integer,
    ) else {
        let problem = format!("the range has fewer than {steps} whole numbers");
        return Err(vec![Diagnostic::at(
            problem,
            place("steps"),
            "use fewer steps",
        )]);
    };
    let span = node.span.clone();
    let nodes = numbers.into_iter().map(|number| Node {
        span: span.clone(),
        value: template.at(number),
    });
    let mut values: Vec<Node> = nodes.collect();
    if let (NumberFormat::Text, Some(last), Some(to)) = (form, values.last_mut(), table.get("to")) {
        // The last value keeps its notation, even if its unit differs.
        last.value = Value::String(to.as_str().unwrap_or_default().trim().to_owned());
    }
    Ok(values)
}

fn is_huge(node: &Node) -> bool {
    matches!(node.value, Value::Integer(number) if number.unsigned_abs() > 1 << 53)
}

/// Reports a linear range between whole numbers whose intermediate values are not whole.
fn check_even_steps(
    from: &Quantity,
    to: &Quantity,
    steps: usize,
    place: SourceRange,
) -> Option<Diagnostic> {
    let distance = (to.number - from.number).abs() as u64;
    let parts = steps as u64 - 1;
    // Ranges with too few whole numbers are reported separately.
    if distance.is_multiple_of(parts) || distance < parts {
        return None;
    }
    // One step always divides the distance.
    let fewer = (1..parts)
        .rev()
        .find(|parts| distance.is_multiple_of(*parts))
        .unwrap_or(1);
    let problem = format!(
        "{steps} steps from {} to {} do not give whole numbers",
        from.number, to.number
    );
    let help = format!(
        "write {:.1} and {:.1} if the key accepts fractions, or use {} steps",
        from.number,
        to.number,
        fewer + 1
    );
    Some(Diagnostic::at(problem, place, help))
}

fn steps(path: &str, node: &Node, table: &Table, limit: u64) -> Result<usize, Diagnostic> {
    let Some(steps) = table.get("steps") else {
        let problem = format!("the range of `{path}` has no `steps`");
        return Err(Diagnostic::at(problem, node.span.clone(), EXAMPLE));
    };
    match steps.value {
        Value::Integer(count) if count >= 2 && count as u64 <= limit => Ok(count as usize),
        Value::Integer(count) if count >= 2 => {
            let problem = format!("the range has {count} steps; the limit is {limit}");
            let problem = Diagnostic::new(problem, steps.span.clone(), "");
            Err(problem.with_help(
                "use fewer steps; for a sweep, you can also raise the limit: [limits] cases = …",
            ))
        }
        _ => Err(Diagnostic::at(
            "`steps` must be a whole number of 2 or more",
            steps.span.clone(),
            "both ends count: 3 steps are the ends and one value between them",
        )),
    }
}

fn is_log(table: &Table) -> Result<bool, Diagnostic> {
    match table.get("scale") {
        None => Ok(false),
        Some(node) => match node.as_str() {
            Some("linear") => Ok(false),
            Some("log") => Ok(true),
            _ => Err(Diagnostic::new(
                "`scale` must be \"linear\" or \"log\"",
                node.span.clone(),
                "",
            )),
        },
    }
}

/// Significant digits of intermediate values: as few as keep them distinct.
const DIGITS: std::ops::RangeInclusive<usize> = 3..=15;

/// The numbers from one end to the other; `None` if whole numbers are required and the range has
/// too few.
fn numbers(from: f64, to: f64, steps: usize, is_log: bool, whole: bool) -> Option<Vec<f64>> {
    let exact = |step: usize| {
        let fraction = step as f64 / (steps - 1) as f64;
        match step {
            0 => from,
            _ if step + 1 == steps => to,
            _ if is_log => from * pow(to / from, fraction),
            _ => from + (to - from) * fraction,
        }
    };
    DIGITS.into_iter().find_map(|digits| {
        let rounded = |step: usize| {
            let value = exact(step);
            if step == 0 || step + 1 == steps {
                return value;
            }
            let value: f64 = format!("{value:.0$e}", digits - 1).parse().unwrap_or(value);
            if whole { value.round() } else { value }
        };
        let numbers: Vec<f64> = (0..steps).map(rounded).collect();
        let is_monotonic = |pair: &[f64]| {
            if to > from {
                pair[0] < pair[1]
            } else {
                pair[0] > pair[1]
            }
        };
        numbers.windows(2).all(is_monotonic).then_some(numbers)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::Document;

    fn expand(range: &str) -> Result<String, String> {
        let document = Document::parse("s.toml", &format!("x = {range}")).unwrap();
        let node = document.get("x").unwrap();
        let table = node.as_table().unwrap();
        assert!(is_range(table));
        let values = values("x", node, table, 100);
        let shown = |node: &Node| toml::Value::try_from(node).unwrap().to_string();
        values
            .map(|nodes| nodes.iter().map(shown).collect::<Vec<_>>().join(" "))
            .map_err(|errors| {
                errors
                    .iter()
                    .map(|m| m.message.clone())
                    .collect::<Vec<_>>()
                    .join("; ")
            })
    }

    /// Calculated by hand: 10 · 100^(k/6) is 10, 21.54, 46.42, 100, 215.4, 464.2, 1000.
    #[test]
    fn intermediate_values_keep_the_unit_and_three_digits() {
        let log = expand(r#"{ from = "10/s", to = "1000/s", steps = 7, scale = "log" }"#);
        assert_eq!(
            log.unwrap(),
            r#""10/s" "21.5/s" "46.4/s" "100/s" "215/s" "464/s" "1000/s""#
        );
        assert_eq!(
            expand(r#"{ from = "5 %", to = "1 %", steps = 3 }"#).unwrap(),
            r#""5 %" "3 %" "1 %""#
        );
        assert_eq!(
            expand(r#"{ from = 1, to = 9, steps = 3, scale = "log" }"#).unwrap(),
            "1 3 9"
        );
        assert_eq!(
            expand("{ from = 0, to = 1.0, steps = 5 }").unwrap(),
            "0.0 0.25 0.5 0.75 1.0"
        );
        assert_eq!(
            expand("{ from = 1000, to = 1003, steps = 4 }").unwrap(),
            "1000 1001 1002 1003"
        );
        let bytes = expand(r#"{ from = "1MiB", to = "4MiB", steps = 3, scale = "log" }"#);
        assert_eq!(bytes.unwrap(), r#""1MiB" "2MiB" "4MiB""#);
    }

    /// Calculated by hand. Intermediate values have the unit of `from`; the last value is as
    /// written.
    #[test]
    fn ends_may_have_different_units_of_one_quantity() {
        let time = expand(r#"{ from = "1s", to = "1min", steps = 3 }"#);
        assert_eq!(time.unwrap(), r#""1s" "30.5s" "1min""#);
        let bytes = expand(r#"{ from = "10kB", to = "1MB", steps = 3, scale = "log" }"#);
        assert_eq!(bytes.unwrap(), r#""10kB" "100kB" "1MB""#);
        let combined = expand(r#"{ from = "1h30m", to = "2h", steps = 3 }"#);
        assert_eq!(combined.unwrap(), r#""5400s" "6300s" "2h""#);
        let rate = expand(r#"{ from = "0/min", to = "1/s", steps = 3 }"#);
        assert_eq!(rate.unwrap(), r#""0/min" "30/min" "1/s""#);
        assert_eq!(
            expand(r#"{ from = "60s", to = "1min", steps = 3 }"#).unwrap_err(),
            "`from` and `to` are equal"
        );
    }

    /// 10 has the divisors 1, 2, 5 and 10; 1 to 12 are 11 apart.
    #[test]
    fn uneven_steps_between_whole_numbers_are_errors() {
        let error_and_help = |range: &str| {
            let document = Document::parse("s.toml", &format!("x = {range}")).unwrap();
            let node = document.get("x").unwrap();
            let errors = values("x", node, node.as_table().unwrap(), 100).unwrap_err();
            format!("{}; {}", errors[0].message, errors[0].help.join("; "))
        };
        assert_eq!(
            error_and_help("{ from = 0, to = 10, steps = 4 }"),
            "4 steps from 0 to 10 do not give whole numbers; write 0.0 and 10.0 if the key accepts fractions, or use \
             3 steps"
        );
        assert_eq!(
            error_and_help("{ from = 12, to = 1, steps = 3 }"),
            "3 steps from 12 to 1 do not give whole numbers; write 12.0 and 1.0 if the key accepts fractions, or use \
             2 steps"
        );
        assert_eq!(
            expand("{ from = 0, to = 10.0, steps = 5 }").unwrap(),
            "0.0 2.5 5.0 7.5 10.0"
        );
    }

    #[test]
    fn invalid_ranges_are_errors() {
        for (range, message) in [
            (
                "{ from = 1, to = 3, steps = 9 }",
                "the range has fewer than 9 whole numbers",
            ),
            ("{ from = 1, to = 3 }", "the range of `x` has no `steps`"),
            ("{ from = 1, steps = 3 }", "the range of `x` has no `to`"),
            (
                r#"{ from = "1s", to = "9kB", steps = 3 }"#,
                "`from` and `to` have units of different quantities",
            ),
            (
                r#"{ from = 1, to = "9ms", steps = 3 }"#,
                "`from` and `to` have units of different quantities",
            ),
            (
                "{ from = 1, to = 9007199254740993, steps = 3 }",
                "`to` is larger than 2^53, so not every whole number near it can be represented",
            ),
            (
                "{ from = 0, to = 9, steps = 3, scale = 'log' }",
                "both ends of a logarithmic range must be greater than 0",
            ),
            (
                "{ from = 1, to = 9, steps = 3, scale = 'exp' }",
                "`scale` must be \"linear\" or \"log\"",
            ),
            (
                "{ from = 1, to = 9, steps = 101 }",
                "the range has 101 steps; the limit is 100",
            ),
            (
                "{ from = 1, to = 9, steps = 3, by = 2 }",
                "unknown key `by` in the range of `x`",
            ),
            (
                "{ from = 4, to = 4, steps = 3 }",
                "`from` and `to` are equal",
            ),
        ] {
            assert_eq!(expand(range).unwrap_err(), message, "{range}");
        }
    }
}
