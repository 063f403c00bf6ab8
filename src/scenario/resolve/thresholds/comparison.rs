//! Parses a threshold's comparison: the `< 50ms` in `read.p99 < 50ms`.

use std::ops::Range;

use edgelag_base::math::normalize_zero;
use edgelag_base::{Bytes, Duration, InputError, Rate};
use edgelag_model::case::{MetricKey, Operator, Unit};

use crate::resolve::thresholds::subject::ThresholdSubject;
use crate::resolve::thresholds::syntax::{Lexeme, Scanner, ThresholdError};
use crate::text::parse_quantity;

/// Parses the remaining input, such as `< 50ms`, as an operator and a limit in `subject`'s unit.
pub(super) fn parse_comparison(
    scanner: &mut Scanner,
    subject: &ThresholdSubject,
) -> Result<(Operator, f64), ThresholdError> {
    let symbol = scanner.take_operator();
    let operator = parse_operator(&symbol, scanner)?;

    let value = scanner.take_remainder();
    if value.text.is_empty() {
        return Err(ThresholdError::new(
            value.range,
            "expected a value after the comparison",
        ));
    }
    let limit = parse_limit(value.text, value.range.clone(), subject.unit())?;

    if operator == Operator::Less && is_hundred_percent(limit, subject) && !value.text.contains('%')
    {
        let message = "a value without `%` is a fraction, so this limit is 100%";
        return Err(ThresholdError::new(value.range, message).help("use 1% or 100%"));
    }
    if matches!(operator, Operator::Equal) {
        check_equality(limit, subject, symbol.range)?;
    } else {
        check_inequality(operator, limit, subject, value.range)?;
    }
    Ok((operator, limit))
}

fn parse_operator(symbol: &Lexeme, scanner: &Scanner) -> Result<Operator, ThresholdError> {
    let help = "use <, <=, >, >= or ==";
    match symbol.text {
        "<" => Ok(Operator::Less),
        "<=" => Ok(Operator::LessOrEqual),
        ">" => Ok(Operator::Greater),
        ">=" => Ok(Operator::GreaterOrEqual),
        "==" => Ok(Operator::Equal),
        "" => Err(scanner.expected_error("a comparison").help(help)),
        unknown => {
            let message = format!("expected a comparison, found `{unknown}`");
            Err(ThresholdError::new(symbol.range.clone(), message).help(help))
        }
    }
}

/// Returns whether `limit` is 100% on a metric that is measured as a fraction.
fn is_hundred_percent(limit: f64, subject: &ThresholdSubject) -> bool {
    limit == 1.0 && subject.unit() == Unit::Fraction
}

/// Allows `==` only against 0 or 100%. Metrics have sampling error, so no number of trials could
/// confirm any other exact value.
fn check_equality(
    limit: f64,
    subject: &ThresholdSubject,
    range: Range<usize>,
) -> Result<(), ThresholdError> {
    if limit == 0.0 || is_hundred_percent(limit, subject) {
        return Ok(());
    }

    let message = format!(
        "`{}` cannot be tested for equality with this value",
        subject.name
    );
    Err(ThresholdError::new(range, message)
        .help("`==` works only with 0 (none observed) and, for percentages, with 100% (all)")
        .help("otherwise use <, <=, > or >="))
}

/// Rejects inequalities that are trivially true or false, such as `stale_rate >= 0`.
fn check_inequality(
    operator: Operator,
    limit: f64,
    subject: &ThresholdSubject,
    range: Range<usize>,
) -> Result<(), ThresholdError> {
    let (side, outcome) = match operator {
        Operator::Less if limit == 0.0 => ("below", "fails"),
        Operator::GreaterOrEqual if limit == 0.0 => ("below", "passes"),
        _ if subject.selectors[0].metric == MetricKey::UTILIZATION => return Ok(()),
        Operator::Greater if is_hundred_percent(limit, subject) => ("above", "fails"),
        Operator::LessOrEqual if is_hundred_percent(limit, subject) => ("above", "passes"),
        _ => return Ok(()),
    };

    let name = &subject.name;
    let message = format!("`{name}` is never {side} this value, so the threshold always {outcome}");
    let help = if subject.unit() == Unit::Fraction {
        "use `== 0` to require none, or `== 100%` to require all"
    } else {
        "use a value above 0"
    };
    Err(ThresholdError::new(range, message).help(help))
}

/// Parses `text` as a value in `unit`, reporting any error at `range`.
pub(super) fn parse_limit(
    text: &str,
    range: Range<usize>,
    unit: Unit,
) -> Result<f64, ThresholdError> {
    parse_value(text, unit).map_err(|input_error| {
        let error = ThresholdError::new(range, input_error.message);
        match input_error.help {
            // The help text quotes its examples for TOML, but values inside a threshold are
            // unquoted.
            Some(help) => error.help(help.replace('"', "")),
            None => error,
        }
    })
}

fn parse_value(text: &str, unit: Unit) -> Result<f64, InputError> {
    // A bare zero is valid in any unit.
    if text == "0" {
        return Ok(0.0);
    }

    match unit {
        Unit::Seconds => parse_quantity(text).map(Duration::as_secs_f64),
        Unit::PerSecond => parse_quantity(text).map(Rate::as_per_second),
        Unit::Bytes => parse_bytes(text),
        Unit::BytesPerSecond => parse_byte_rate(text),
        Unit::Dollars => parse_dollars(text),
        Unit::Fraction => parse_fraction(text),
        Unit::Count => parse_number(text, "1.5"),
    }
}

fn parse_bytes(text: &str) -> Result<f64, InputError> {
    let bytes: Bytes = parse_quantity(text)?;
    Ok(bytes.as_u64() as f64)
}

fn parse_byte_rate(text: &str) -> Result<f64, InputError> {
    let Some(bytes) = text.strip_suffix("/s") else {
        let input_error = InputError::new(format!("`{text}` is not a byte rate"));
        return Err(input_error.help("for example: 250kB/s"));
    };
    parse_bytes(bytes.trim_end())
}

fn parse_dollars(text: &str) -> Result<f64, InputError> {
    // The currency is optional, as it is in prices.
    let amount = text.strip_suffix("USD").or_else(|| text.strip_prefix('$'));
    match amount.unwrap_or(text).trim().parse::<f64>() {
        Ok(dollars) if dollars.is_finite() => Ok(normalize_zero(dollars)),
        _ => {
            let input_error = InputError::new(format!("`{text}` is not an amount of money"));
            Err(input_error.help("for example: 500 USD"))
        }
    }
}

fn parse_fraction(text: &str) -> Result<f64, InputError> {
    let fraction = parse_number(text, "0.1%")?;
    if !(0.0..=1.0).contains(&fraction) {
        let message = format!("`{text}` is not between 0 and 1 (or 0% and 100%)");
        return Err(InputError::new(message));
    }
    Ok(fraction)
}

/// Parses a finite number, dividing by 100 if it ends in `%`. Suggests `example` on failure.
fn parse_number(text: &str, example: &str) -> Result<f64, InputError> {
    let (digits, divisor) = match text.strip_suffix('%') {
        Some(digits) => (digits.trim_end(), 100.0),
        None => (text, 1.0),
    };

    match digits.parse::<f64>() {
        Ok(number) if number.is_finite() => Ok(normalize_zero(number / divisor)),
        _ => {
            let input_error = InputError::new(format!("`{text}` is not a number"));
            Err(input_error.help(format!("for example: {example}")))
        }
    }
}
