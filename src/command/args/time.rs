//! Times on the command line. They are written as in scenarios: `50ms`, `1min`.

use edgelag_core::base::Span;
use edgelag_scenario::text::parse_quantity;

/// Parses a time of the command line.
///
/// # Errors
/// The text is no duration. The message includes the help, on the same line.
pub fn time(text: &str) -> Result<Span, String> {
    parse_quantity(text).map_err(|problem| match problem.help {
        Some(help) => format!("{}; {help}", problem.message),
        None => problem.message,
    })
}
