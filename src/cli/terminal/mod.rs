//! The width of the terminal, and the only place that wraps lines to fit it.

mod lines;
mod scenario_lines;

use std::io::Write;

use console::Term;

pub use lines::wrap;
pub(super) use scenario_lines::wrap_scenario;

/// The width of results, in columns, if they do not go to a terminal.
const DEFAULT_WIDTH: usize = 80;
/// Text is not wrapped more narrowly than this.
const MIN_WIDTH: usize = 40;

/// The width of results and explanations on standard output.
pub fn results_width() -> usize {
    output_width().unwrap_or(DEFAULT_WIDTH)
}

/// The width of the terminal on standard output; `None` if the output goes elsewhere, where lines
/// stay whole.
pub(super) fn output_width() -> Option<usize> {
    stream_width(&Term::stdout())
}

/// The width of the terminal on standard error.
pub(super) fn message_width() -> Option<usize> {
    stream_width(&Term::stderr())
}

/// Without a terminal, the environment variable `COLUMNS` can set a width, as for the help texts.
#[expect(
    clippy::disallowed_methods,
    reason = "the width does not affect results"
)]
fn stream_width(stream: &Term) -> Option<usize> {
    let columns = match stream.size_checked() {
        Some((_rows, columns)) => usize::from(columns),
        None => std::env::var("COLUMNS").ok()?.parse().ok()?,
    };
    Some(columns.max(MIN_WIDTH))
}

/// Writes escaped text, which may be colored, to standard error. There is no other place to report
/// a failure.
pub fn write_message(text: &str) {
    let text = match message_width() {
        Some(width) => wrap(text, width),
        None => text.to_owned(),
    };
    let _ = anstream::stderr().write_all(text.as_bytes());
}
