//! Detects the terminal width and wraps output to fit. All line wrapping lives here.

mod lines;
mod scenario_lines;

use std::io::Write;

use console::Term;

pub use lines::wrap;
pub(super) use scenario_lines::wrap_scenario;

/// The output width, in columns, when neither the terminal nor `$COLUMNS` provides one.
const DEFAULT_WIDTH: usize = 80;
/// The minimum wrap width, in columns.
const MIN_WIDTH: usize = 40;

/// Returns the width, in columns, for printing results and explanations to stdout.
pub fn results_width() -> usize {
    output_width().unwrap_or(DEFAULT_WIDTH)
}

/// Returns the wrap width for stdout, or `None` if output is redirected and `$COLUMNS` gives no
/// width.
pub(super) fn output_width() -> Option<usize> {
    stream_width(&Term::stdout())
}

/// Returns the wrap width for stderr, if it has one.
pub(super) fn message_width() -> Option<usize> {
    stream_width(&Term::stderr())
}

/// Returns the terminal width for `stream`, clamped to at least `MIN_WIDTH`. Falls back to
/// `$COLUMNS` if the stream isn't a terminal, as `--help` does.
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

/// Wraps `text` and writes it to stderr. The text must already be escaped, but may contain color
/// codes. Ignores write errors, since there is nowhere left to report them.
pub fn write_message(text: &str) {
    let text = match message_width() {
        Some(width) => wrap(text, width),
        None => text.to_owned(),
    };
    let _ = anstream::stderr().write_all(text.as_bytes());
}
