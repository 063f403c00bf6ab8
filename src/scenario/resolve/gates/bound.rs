//! Parses the value that a gate compares with, in the unit of its metric.

use std::ops::Range;

use super::TextError;
use crate::text::parse_quantity;
use edgelag_core::base::{Bytes, Problem, Rate, Span};
use edgelag_core::case::Metric;

/// Parses the value for a statistic of a metric.
pub(crate) fn bound(
    text: &str,
    at: Range<usize>,
    metric: &Metric,
    stat: &str,
) -> Result<f64, TextError> {
    let value =
        match metric.unit {
            // 0 needs no unit.
            _ if text == "0" => Ok(0.0),
            "s" => parse_quantity(text).map(Span::as_secs_f64),
            "1/s" => parse_quantity(text).map(Rate::as_per_second),
            "B" => parse_quantity(text).map(|bytes: Bytes| bytes.as_u64() as f64),
            "B/s" => match text.strip_suffix("/s") {
                Some(bytes) => {
                    parse_quantity(bytes.trim_end()).map(|bytes: Bytes| bytes.as_u64() as f64)
                }
                None => Err(Problem::new(format!("`{text}` is not a byte rate"))
                    .help("write e.g. \"250kB/s\"")),
            },
            "USD" => match text.strip_suffix("USD").or_else(|| text.strip_prefix('$')) {
                Some(dollars) => number(dollars.trim(), false),
                None => Err(Problem::new(format!("`{text}` is not an amount of money"))
                    .help("write e.g. \"500 USD\"")),
            },
            _ => number(text, metric.is_share(stat)),
        };
    value.map_err(|problem| {
        let error = TextError::new(at, problem.message);
        match problem.help {
            Some(help) => error.help(help.replace('"', "")),
            None => error,
        }
    })
}

/// Parses a number or a percentage. Shares must be between 0 and 1.
fn number(text: &str, is_share: bool) -> Result<f64, Problem> {
    let (digits, divisor) = match text.strip_suffix('%') {
        Some(digits) => (digits.trim_end(), 100.0),
        None => (text, 1.0),
    };
    let number = digits
        .parse::<f64>()
        .ok()
        .filter(|number| number.is_finite());
    let example = if is_share { "0.1%" } else { "1.5" };
    let number = number.ok_or_else(|| {
        Problem::new(format!("`{text}` is not a number")).help(format!("write e.g. {example}"))
    })?;
    let value = number / divisor;
    if is_share && !(0.0..=1.0).contains(&value) {
        Err(Problem::new(format!(
            "`{text}` is not between 0 and 1 (or 0% and 100%)"
        )))
    } else {
        Ok(value)
    }
}
