//! Parses the second half of a gate: the operator, and the bound in the unit of the metric.

use std::ops::Range;

use crate::resolve::gates::syntax::{GateError, Lexeme, Scanner};
use crate::text::parse_quantity;
use edgelag_core::base::{Bytes, Problem, Rate, Span};
use edgelag_core::case::{GateOperator, MetricUnit, RowSelection};

/// Parses the rest of a gate about `rows`, such as `< 50ms`, into the operator and the bound.
pub(super) fn parse_comparison(
    scanner: &mut Scanner,
    rows: &RowSelection,
) -> Result<(GateOperator, f64), GateError> {
    let symbol = scanner.take_operator();
    let operator = parse_operator(&symbol, scanner)?;

    let value = scanner.take_remainder();
    if value.text.is_empty() {
        return Err(GateError::new(
            value.range,
            "expected a value after the comparison",
        ));
    }
    let bound = parse_bound(value.text, value.range.clone(), rows)?;

    if matches!(operator, GateOperator::Equal) {
        check_equality(bound, rows, symbol.range)?;
    } else {
        check_inequality(operator, bound, rows, value.range)?;
    }
    Ok((operator, bound))
}

fn parse_operator(symbol: &Lexeme, scanner: &Scanner) -> Result<GateOperator, GateError> {
    let help = "a gate compares with <, <=, >, >= or ==";
    match symbol.text {
        "<" => Ok(GateOperator::Less),
        "<=" => Ok(GateOperator::LessOrEqual),
        ">" => Ok(GateOperator::Greater),
        ">=" => Ok(GateOperator::GreaterOrEqual),
        "==" => Ok(GateOperator::Equal),
        "" => Err(scanner.expected_error("a comparison").help(help)),
        unknown => {
            let message = format!("expected a comparison, found `{unknown}`");
            Err(GateError::new(symbol.range.clone(), message).help(help))
        }
    }
}

/// Whether the metric is a share and the bound is 100 %, so that no result can exceed the bound.
fn is_maximum(bound: f64, rows: &RowSelection) -> bool {
    bound == 1.0 && rows.metric.is_share(rows.stat)
}

/// Rejects `==` with any bound other than 0 or 100 %. Results are random estimates, so no number of
/// trials can show that they equal another value exactly.
fn check_equality(bound: f64, rows: &RowSelection, range: Range<usize>) -> Result<(), GateError> {
    if bound == 0.0 || is_maximum(bound, rows) {
        return Ok(());
    }

    let message = format!(
        "`{}` cannot be tested for exactly this value",
        rows.metric.name
    );
    Err(GateError::new(range, message)
        .help("`==` works only with 0 (none was observed) and, for shares, with 100% (all were)")
        .help("otherwise use <, <=, > or >="))
}

/// Rejects inequalities that always or never hold.
fn check_inequality(
    operator: GateOperator,
    bound: f64,
    rows: &RowSelection,
    range: Range<usize>,
) -> Result<(), GateError> {
    let (side, outcome) = match operator {
        GateOperator::Less if bound == 0.0 => ("below", "fails"),
        GateOperator::GreaterOrEqual if bound == 0.0 => ("below", "passes"),
        GateOperator::Greater if is_maximum(bound, rows) => ("above", "fails"),
        GateOperator::LessOrEqual if is_maximum(bound, rows) => ("above", "passes"),
        _ => return Ok(()),
    };

    let name = rows.metric.name;
    let message = format!("`{name}` is never {side} this value, so the gate always {outcome}");
    let help = if rows.metric.is_share(rows.stat) {
        "use `== 0` to require that none was observed, and `== 100%` for all"
    } else {
        "use a value above 0"
    };
    Err(GateError::new(range, message).help(help))
}

/// Parses a value in the unit of `rows`. An error points at `range`.
pub(super) fn parse_bound(
    text: &str,
    range: Range<usize>,
    rows: &RowSelection,
) -> Result<f64, GateError> {
    parse_value(text, rows).map_err(|problem| {
        let error = GateError::new(range, problem.message);
        match problem.help {
            // The help puts its examples in quotes, as TOML requires. A value in a gate has no
            // quotes.
            Some(help) => error.help(help.replace('"', "")),
            None => error,
        }
    })
}

fn parse_value(text: &str, rows: &RowSelection) -> Result<f64, Problem> {
    // 0 needs no unit.
    if text == "0" {
        return Ok(0.0);
    }

    match rows.metric.unit {
        MetricUnit::Seconds => parse_quantity(text).map(Span::as_secs_f64),
        MetricUnit::PerSecond => parse_quantity(text).map(Rate::as_per_second),
        MetricUnit::Bytes => parse_bytes(text),
        MetricUnit::BytesPerSecond => parse_byte_rate(text),
        MetricUnit::Dollars => parse_dollars(text),
        MetricUnit::Number if rows.metric.is_share(rows.stat) => parse_share(text),
        MetricUnit::Number => parse_number(text, "1.5"),
    }
}

fn parse_bytes(text: &str) -> Result<f64, Problem> {
    let bytes: Bytes = parse_quantity(text)?;
    Ok(bytes.as_u64() as f64)
}

fn parse_byte_rate(text: &str) -> Result<f64, Problem> {
    let Some(bytes) = text.strip_suffix("/s") else {
        let problem = Problem::new(format!("`{text}` is not a byte rate"));
        return Err(problem.help("write e.g. 250kB/s"));
    };
    parse_bytes(bytes.trim_end())
}

fn parse_dollars(text: &str) -> Result<f64, Problem> {
    let Some(amount) = text.strip_suffix("USD").or_else(|| text.strip_prefix('$')) else {
        let problem = Problem::new(format!("`{text}` is not an amount of money"));
        return Err(problem.help("write e.g. 500 USD"));
    };
    parse_number(amount.trim(), "1.5")
}

fn parse_share(text: &str) -> Result<f64, Problem> {
    let share = parse_number(text, "0.1%")?;
    if !(0.0..=1.0).contains(&share) {
        let message = format!("`{text}` is not between 0 and 1 (or 0% and 100%)");
        return Err(Problem::new(message));
    }
    Ok(share)
}

/// Parses a finite number or percentage. The help of an error shows `example`.
fn parse_number(text: &str, example: &str) -> Result<f64, Problem> {
    let (digits, divisor) = match text.strip_suffix('%') {
        Some(digits) => (digits.trim_end(), 100.0),
        None => (text, 1.0),
    };

    match digits.parse::<f64>() {
        Ok(number) if number.is_finite() => Ok(number / divisor),
        _ => {
            let problem = Problem::new(format!("`{text}` is not a number"));
            Err(problem.help(format!("write e.g. {example}")))
        }
    }
}
