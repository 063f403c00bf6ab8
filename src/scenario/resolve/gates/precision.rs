//! The precision of `--until`: `2%`, or a metric as in gates and the half-width of its interval.

use super::TextError;
use super::bound::bound;
use super::parse::{KnownNames, selection};
use edgelag_core::case::{Case, Precision};

/// Parses a precision for the metrics of a case.
///
/// # Errors
/// The problem, and lines of help.
pub fn precision(text: &str, case: &Case) -> Result<Precision, String> {
    parse(text, case).map_err(|TextError { message, help, .. }| {
        help.iter()
            .fold(message, |text, help| format!("{text}\n  = help: {help}"))
    })
}

fn parse(text: &str, case: &Case) -> Result<Precision, TextError> {
    let parts = text.split_once('±').or_else(|| text.split_once("+-"));
    let rows = parts
        .map(|(rows, _)| selection(rows.trim(), &KnownNames::new(case)))
        .transpose()?;
    let width = parts.map_or(text, |(_, width)| width).trim();
    let percent = width
        .strip_suffix('%')
        .and_then(|digits| digits.trim().parse::<f64>().ok());
    let (half_width, is_relative) = match (&rows, percent) {
        // Two percent of a share are percentage points.
        (Some(rows), _) if percent.is_none() || rows.metric.is_share(rows.stat) => {
            (bound(width, 0..width.len(), rows.metric, rows.stat)?, false)
        }
        (_, Some(percent)) => (percent / 100.0, true),
        (_, None) => (0.0, true),
    };
    if half_width > 0.0 && half_width.is_finite() {
        return Ok(Precision {
            rows,
            half_width,
            is_relative,
        });
    }
    let error = TextError::new(
        0..text.len(),
        format!("`{width}` is not a precision above 0"),
    );
    Err(error.help(
        "write e.g. 2% for the main figures, or 'stale_rate{op=\"read\"} ± 0.2%' for one metric",
    ))
}
