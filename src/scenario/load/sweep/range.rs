//! Expands sweep ranges such as `{ from = "10/s", to = "1000/s", steps = 7, scale = "log" }` into
//! value lists.

use std::ops::RangeInclusive;

use edgelag_base::math::pow;

use crate::load::quantity::{Notation, WrittenQuantity, round_to_digits};
use crate::text::{Diagnostic, Diagnostics, Node, SourceRange, Table, Value};

const KEYS: [&str; 4] = ["from", "to", "steps", "scale"];
const EXAMPLE: &str =
    "write a range as { from = \"10/s\", to = \"1000/s\", steps = 7, scale = \"log\" }";

/// Every integer up to this magnitude is exactly representable as an `f64`.
const MAX_EXACT_INTEGER: u64 = 1 << 53;

/// The precisions to try when rounding intermediate values. The lowest one that keeps all values
/// distinct wins.
const SIGNIFICANT_DIGITS: RangeInclusive<usize> = 3..=15;

/// Returns true if `table` defines a range rather than nested sweep axes.
pub(super) fn is_range(table: &Table) -> bool {
    KEYS.iter()
        .any(|key| table.get(key).is_some_and(Node::is_scalar))
}

/// Expands a range table into values that use its endpoints' notation. `path` and `span` identify
/// the range in errors.
pub(super) fn expand_range(
    path: &str,
    table: &Table,
    span: &SourceRange,
    max_steps: u64,
) -> Result<Vec<Node>, Diagnostics> {
    let range_table = RangeTable { path, table, span };
    let range = range_table.read(max_steps)?;

    let Some(numbers) = range.numbers() else {
        let message = format!("the range has fewer than {} whole numbers", range.steps);
        return Err(Diagnostic::new_with_help(
            message,
            range_table.value_span("steps"),
            "use fewer steps",
        )
        .into());
    };
    let mut values: Vec<Node> = numbers
        .into_iter()
        .map(|number| Node {
            span: span.clone(),
            value: range.notation.to_value(number),
        })
        .collect();

    // Preserve the user's spelling of `to`, even if it uses a different unit than `from`.
    if let Some(to) = table.get("to").and_then(Node::as_str)
        && let Some(last) = values.last_mut()
    {
        last.value = Value::String(to.trim().to_owned());
    }
    Ok(values)
}

/// Parses a string such as `"1..5"` as an inclusive range.
pub(super) fn integer_bounds(node: &Node) -> Option<RangeInclusive<i64>> {
    let (first, last) = node.as_str()?.split_once("..")?;
    Some(first.trim().parse().ok()?..=last.trim().parse().ok()?)
}

/// Expands `range` into one node per integer. Fails if the range is empty or has more than
/// `max_steps` values.
pub(super) fn expand_integers(
    range: RangeInclusive<i64>,
    span: &SourceRange,
    max_steps: u64,
) -> Result<Vec<Node>, Diagnostic> {
    let (first, last) = (*range.start(), *range.end());
    if range.is_empty() {
        let help = format!("put the smaller number first: {last}..{first}");
        return Err(Diagnostic::new_with_help(
            "the range is empty",
            span.clone(),
            help,
        ));
    }
    if last.abs_diff(first) >= max_steps {
        let message = format!("the range has more than {max_steps} values, which is the limit");
        let help = format!("use fewer: {{ from = {first}, to = {last}, steps = 10 }}");
        return Err(Diagnostic::new_with_help(message, span.clone(), help));
    }

    let values = range.map(|number| Node {
        span: span.clone(),
        value: Value::Integer(number),
    });
    Ok(values.collect())
}

/// A raw, unvalidated range table.
struct RangeTable<'a> {
    /// The swept key.
    path: &'a str,
    table: &'a Table,
    span: &'a SourceRange,
}

impl RangeTable<'_> {
    fn read(&self, max_steps: u64) -> Result<NumberRange, Diagnostics> {
        // Validate every key before bailing out, so the user sees all invalid keys at once.
        let mut errors = self.unknown_key_errors();
        let from = ok_or_record(self.read_endpoint("from"), &mut errors);
        let to = ok_or_record(self.read_endpoint("to"), &mut errors);
        let steps = ok_or_record(self.read_steps(max_steps), &mut errors);
        let scale = ok_or_record(self.read_scale(), &mut errors);
        Diagnostics::check(errors)?;
        let (Some(from), Some(to), Some(steps), Some(scale)) = (from, to, steps, scale) else {
            unreachable!("a key could not be read, but no error was reported for it");
        };

        self.check_integers_are_exact()?;
        let to = self.convert_endpoint_unit(&to, &from)?;
        let notation = match to.notation {
            Notation::Float => Notation::Float,
            _ => from.notation,
        };
        let range = NumberRange {
            from: from.number,
            to: to.number,
            steps,
            scale,
            notation,
        };

        self.check_endpoints(&range)?;
        self.check_integer_steps(&range)?;
        Ok(range)
    }

    /// Returns the span of the value at `key`, or the whole table's span if the key is missing.
    fn value_span(&self, key: &str) -> SourceRange {
        match self.table.get(key) {
            Some(value) => value.span.clone(),
            None => self.span.clone(),
        }
    }

    fn unknown_key_errors(&self) -> Vec<Diagnostic> {
        let mut errors = Vec::new();
        for entry in self.table {
            if !KEYS.contains(&entry.key.as_str()) {
                let message = format!(
                    "unknown key `{}` in the range of `{}`",
                    entry.key, self.path
                );
                let help = "a range has the keys from, to, steps and scale";
                errors.push(Diagnostic::new_with_help(
                    message,
                    entry.key_span.clone(),
                    help,
                ));
            }
        }
        errors
    }

    fn required_value(&self, key: &str) -> Result<&Node, Diagnostic> {
        self.table.get(key).ok_or_else(|| {
            let message = format!("the range of `{}` has no `{key}`", self.path);
            Diagnostic::new_with_help(message, self.span.clone(), EXAMPLE)
        })
    }

    fn read_endpoint(&self, key: &str) -> Result<WrittenQuantity, Diagnostic> {
        let endpoint = self.required_value(key)?;
        WrittenQuantity::read(endpoint).ok_or_else(|| {
            let message = format!("`{key}` must be a number, or a quoted number with a unit");
            Diagnostic::new_with_help(message, endpoint.span.clone(), EXAMPLE)
        })
    }

    fn read_steps(&self, limit: u64) -> Result<usize, Diagnostic> {
        let steps = self.required_value("steps")?;
        let Value::Integer(count @ 2..) = steps.value else {
            let message = "`steps` must be a whole number of 2 or more";
            let help = "ranges are inclusive: 3 steps are both ends and one value in between";
            return Err(Diagnostic::new_with_help(message, steps.span.clone(), help));
        };

        if count as u64 > limit {
            let message = format!("the range has {count} steps; the limit is {limit}");
            let help =
                "use fewer steps; for a sweep, you can also raise the limit: [limits] cases = …";
            return Err(Diagnostic::new_with_help(message, steps.span.clone(), help));
        }
        Ok(count as usize)
    }

    fn read_scale(&self) -> Result<RangeScale, Diagnostic> {
        let Some(scale) = self.table.get("scale") else {
            return Ok(RangeScale::Linear);
        };
        match scale.as_str() {
            Some("linear") => Ok(RangeScale::Linear),
            Some("log") => Ok(RangeScale::Logarithmic),
            _ => {
                let message = "`scale` must be \"linear\" or \"log\"";
                Err(Diagnostic::unlabeled(message, scale.span.clone()))
            }
        }
    }

    fn check_integers_are_exact(&self) -> Result<(), Diagnostic> {
        for key in KEYS {
            if let Some(node) = self.table.get(key)
                && let Value::Integer(number) = node.value
                && number.unsigned_abs() > MAX_EXACT_INTEGER
            {
                let message = format!(
                    "`{key}` is larger than 2^53, so not every whole number near it can be \
                     represented"
                );
                let help = "list the values instead: [1, 2, 3]";
                return Err(Diagnostic::new_with_help(message, node.span.clone(), help));
            }
        }
        Ok(())
    }

    fn convert_endpoint_unit(
        &self,
        to: &WrittenQuantity,
        from: &WrittenQuantity,
    ) -> Result<WrittenQuantity, Diagnostic> {
        if to.notation.is_quoted() == from.notation.is_quoted()
            && let Some(converted) = to.convert_to(from)
        {
            return Ok(converted);
        }

        let message = "`from` and `to` have incompatible units";
        let help = "use compatible units, such as \"1s\" and \"1min\"";
        Err(Diagnostic::new_with_help(
            message,
            self.value_span("to"),
            help,
        ))
    }

    fn check_endpoints(&self, range: &NumberRange) -> Result<(), Diagnostic> {
        if range.from == range.to {
            let message = "`from` and `to` are equal";
            return Err(Diagnostic::unlabeled(message, self.value_span("to")));
        }
        if range.scale == RangeScale::Logarithmic && (range.from <= 0.0 || range.to <= 0.0) {
            let message = "both ends of a logarithmic range must be greater than 0";
            let help = "use scale = \"linear\", or a larger `from`";
            return Err(Diagnostic::new_with_help(
                message,
                self.value_span("from"),
                help,
            ));
        }
        Ok(())
    }

    /// Rejects a linear integer range whose step size is fractional.
    fn check_integer_steps(&self, range: &NumberRange) -> Result<(), Diagnostic> {
        if range.notation != Notation::Integer || range.scale != RangeScale::Linear {
            return Ok(());
        }

        let NumberRange {
            from, to, steps, ..
        } = *range;
        let distance = (to - from).abs() as u64;
        let intervals = steps as u64 - 1;
        // If there are more steps than integers in the range, `expand_range` reports the error.
        if distance.is_multiple_of(intervals) || distance < intervals {
            return Ok(());
        }

        // Suggest the nearest lower step count that divides the range evenly.
        let fewer_intervals = (2..intervals)
            .rfind(|&fewer| distance.is_multiple_of(fewer))
            .unwrap_or(1);
        let message = format!("{steps} steps from {from} to {to} do not produce whole numbers");
        let help = format!(
            "use {from:.1} and {to:.1} if the key accepts fractions, or use {} steps",
            fewer_intervals + 1
        );
        Err(Diagnostic::new_with_help(
            message,
            self.value_span("steps"),
            help,
        ))
    }
}

/// Converts `result` to an `Option`, pushing any error onto `errors`.
fn ok_or_record<T>(result: Result<T, Diagnostic>, errors: &mut Vec<Diagnostic>) -> Option<T> {
    match result {
        Ok(value) => Some(value),
        Err(error) => {
            errors.push(error);
            None
        }
    }
}

/// An ascending or descending range with both endpoints in the same unit.
struct NumberRange {
    from: f64,
    to: f64,
    /// The number of values, including both endpoints. Always at least 2.
    steps: usize,
    scale: RangeScale,
    notation: Notation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum RangeScale {
    /// The values form an arithmetic progression.
    Linear,
    /// The values form a geometric progression.
    Logarithmic,
}

impl NumberRange {
    /// Generates the values at the lowest precision that keeps them distinct. Returns `None` if no
    /// precision does, as in an integer range with too many steps.
    fn numbers(&self) -> Option<Vec<f64>> {
        SIGNIFICANT_DIGITS
            .map(|digits| self.rounded_numbers(digits))
            .find(|numbers| self.is_strictly_monotonic(numbers))
    }

    /// Generates the values, rounding all but the endpoints to `digits` significant digits. Integer
    /// ranges also round to whole numbers, and linear integer ranges ignore `digits`.
    fn rounded_numbers(&self, digits: usize) -> Vec<f64> {
        let intervals = self.steps - 1;

        let mut numbers = vec![self.from];
        for step in 1..intervals {
            let exact = self.interpolate(step as f64 / intervals as f64);
            numbers.push(match (&self.notation, &self.scale) {
                (Notation::Integer, RangeScale::Linear) => exact.round(),
                (Notation::Integer, _) => round_to_digits(exact, digits).round(),
                _ => round_to_digits(exact, digits),
            });
        }
        numbers.push(self.to);
        numbers
    }

    /// Interpolates along the range's scale, mapping a `fraction` of 0 to `from` and 1 to `to`.
    fn interpolate(&self, fraction: f64) -> f64 {
        match self.scale {
            RangeScale::Linear => self.from + (self.to - self.from) * fraction,
            RangeScale::Logarithmic => self.from * pow(self.to / self.from, fraction),
        }
    }

    fn is_strictly_monotonic(&self, numbers: &[f64]) -> bool {
        if self.to > self.from {
            numbers.is_sorted_by(|earlier, later| earlier < later)
        } else {
            numbers.is_sorted_by(|earlier, later| earlier > later)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::Document;

    fn read(range: &str) -> Result<Vec<Node>, Diagnostics> {
        let document = Document::parse("s.toml", &format!("x = {range}")).unwrap();
        let node = document.get("x").unwrap();
        let table = node.as_table().unwrap();
        assert!(is_range(table));
        expand_range("x", table, &node.span, 100)
    }

    /// Expands `range` into space-separated TOML values.
    fn expand(range: &str) -> String {
        let values: Vec<String> = read(range).unwrap().iter().map(Node::to_inline).collect();
        values.join(" ")
    }

    fn only_error(range: &str) -> Diagnostic {
        let mut errors: Vec<Diagnostic> = read(range).unwrap_err().into_iter().collect();
        assert_eq!(errors.len(), 1, "{errors:?}");
        errors.remove(0)
    }

    #[test]
    fn even_integer_steps_are_exact() {
        assert_eq!(
            expand("{ from = 1024, to = 3072, steps = 3 }"),
            "1024 2048 3072"
        );
    }

    /// Checks that intermediate values keep their unit and round to three significant digits. The
    /// expected log-scale rates were computed by hand: for k = 0 to 6, 10 · 100^(k/6) gives 10,
    /// 21.54, 46.42, 100, 215.4, 464.2, and 1000.
    #[test]
    fn intermediate_values_keep_unit_and_three_digits() {
        assert_eq!(
            expand(r#"{ from = "10/s", to = "1000/s", steps = 7, scale = "log" }"#),
            r#""10/s" "21.5/s" "46.4/s" "100/s" "215/s" "464/s" "1000/s""#
        );
        assert_eq!(
            expand(r#"{ from = "5%", to = "1%", steps = 3 }"#),
            r#""5%" "3%" "1%""#
        );
        assert_eq!(
            expand(r#"{ from = 1, to = 9, steps = 3, scale = "log" }"#),
            "1 3 9"
        );
        assert_eq!(
            expand("{ from = 0, to = 1.0, steps = 5 }"),
            "0.0 0.25 0.5 0.75 1.0"
        );
        assert_eq!(
            expand("{ from = 1000, to = 1003, steps = 4 }"),
            "1000 1001 1002 1003"
        );
        assert_eq!(
            expand(r#"{ from = "1MiB", to = "4MiB", steps = 3, scale = "log" }"#),
            r#""1MiB" "2MiB" "4MiB""#
        );
    }

    /// Checks that intermediate values use the `from` unit and that `to` is kept verbatim. The
    /// expected values were computed by hand.
    #[test]
    fn endpoints_may_use_different_units() {
        assert_eq!(
            expand(r#"{ from = "1s", to = "1min", steps = 3 }"#),
            r#""1s" "30.5s" "1min""#
        );
        assert_eq!(
            expand(r#"{ from = "10kB", to = "1MB", steps = 3, scale = "log" }"#),
            r#""10kB" "100kB" "1MB""#
        );
        assert_eq!(
            expand(r#"{ from = "1h30m", to = "2h", steps = 3 }"#),
            r#""5400s" "6300s" "2h""#
        );
        assert_eq!(
            expand(r#"{ from = "0/min", to = "1/s", steps = 3 }"#),
            r#""0/min" "30/min" "1/s""#
        );
        assert_eq!(
            only_error(r#"{ from = "60s", to = "1min", steps = 3 }"#).message,
            "`from` and `to` are equal"
        );
    }

    /// Checks that an integer range with a fractional step size fails and suggests a valid step
    /// count. The range 0 to 10 splits evenly into 1, 2, 5, or 10 intervals, and 12 to 1 into just
    /// 1 or 11.
    #[test]
    fn rejects_uneven_integer_steps() {
        let ascending = only_error("{ from = 0, to = 10, steps = 4 }");
        assert_eq!(
            ascending.message,
            "4 steps from 0 to 10 do not produce whole numbers"
        );
        assert_eq!(
            ascending.help,
            ["use 0.0 and 10.0 if the key accepts fractions, or use 3 steps"]
        );

        let descending = only_error("{ from = 12, to = 1, steps = 3 }");
        assert_eq!(
            descending.message,
            "3 steps from 12 to 1 do not produce whole numbers"
        );
        assert_eq!(
            descending.help,
            ["use 12.0 and 1.0 if the key accepts fractions, or use 2 steps"]
        );

        assert_eq!(
            expand("{ from = 0, to = 10.0, steps = 5 }"),
            "0.0 2.5 5.0 7.5 10.0"
        );
    }

    #[test]
    fn rejects_invalid_ranges() {
        for (range, message) in [
            (
                "{ from = 1, to = 3, steps = 9 }",
                "the range has fewer than 9 whole numbers",
            ),
            ("{ from = 1, to = 3 }", "the range of `x` has no `steps`"),
            ("{ from = 1, steps = 3 }", "the range of `x` has no `to`"),
            (
                r#"{ from = "1s", to = "9kB", steps = 3 }"#,
                "`from` and `to` have incompatible units",
            ),
            (
                r#"{ from = 1, to = "9ms", steps = 3 }"#,
                "`from` and `to` have incompatible units",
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
            assert_eq!(only_error(range).message, message, "{range}");
        }
    }
}
