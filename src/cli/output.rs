//! Prints to stdout and stderr. Prose, scenarios, and JSON need different escaping and line
//! wrapping, so each kind of output has its own function.

use std::io::{ErrorKind, Write};
use std::path::Path;

pub use edgelag_base::words::pluralize;
use edgelag_scenario::text::escape;

use crate::escape::{escape_hidden, escape_json};
use crate::failure::CliError;
use crate::terminal;

/// Prints human-readable text. Wraps lines only on a terminal or if `$COLUMNS` is set, so piped
/// output stays greppable by default.
///
/// # Errors
/// Fails if writing to stdout fails, such as on a full disk. A broken pipe is ignored.
pub fn print(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    match terminal::output_width() {
        Some(width) => print_bytes(terminal::wrap(&text, width).as_bytes()),
        None => print_bytes(text.as_bytes()),
    }
}

/// Prints results or an explanation, wrapping lines even if stdout isn't a terminal.
///
/// # Errors
/// Fails if writing to stdout fails.
pub fn print_results(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    print_bytes(terminal::wrap(&text, terminal::results_width()).as_bytes())
}

/// Prints scenario TOML. On a terminal or if `$COLUMNS` is set, wraps long lines without breaking
/// the syntax.
///
/// # Errors
/// Fails if writing to stdout fails.
pub fn print_scenario(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    match terminal::output_width() {
        Some(width) => print_bytes(terminal::wrap_scenario(&text, width).as_bytes()),
        None => print_bytes(text.as_bytes()),
    }
}

/// Prints machine-readable or preformatted text, escaped but never wrapped.
///
/// # Errors
/// Fails if writing to stdout fails, such as on a full disk. A broken pipe is ignored.
pub fn print_document(text: &str) -> Result<(), CliError> {
    print_bytes(escape_hidden(text).as_bytes())
}

/// Prints JSON, replacing control and invisible characters with JSON escapes.
///
/// # Errors
/// Fails if writing to stdout fails, such as on a full disk. A broken pipe is ignored.
pub fn print_json(text: &str) -> Result<(), CliError> {
    print_bytes(escape_json(text).as_bytes())
}

/// Writes `bytes` to stdout unescaped, then flushes.
///
/// # Errors
/// Fails if writing to stdout fails, such as on a full disk. A broken pipe is ignored.
pub fn print_bytes(bytes: &[u8]) -> Result<(), CliError> {
    let mut out = anstream::stdout();
    ignore_broken_pipe(out.write_all(bytes).and_then(|()| out.flush()))
}

/// Converts a failed stdout write (a full disk, for example) to a `CliError`, but treats a broken
/// pipe as success.
pub(super) fn ignore_broken_pipe(result: std::io::Result<()>) -> Result<(), CliError> {
    match result {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(CliError::io("writing to standard output", &error))
        }
        _ => Ok(()),
    }
}

/// Formats a path for display, escaping control characters.
pub fn display_path(path: &Path) -> String {
    escape(&path.display().to_string())
}

/// Prints a line to stderr, ignoring write errors.
pub fn print_message(text: &str) {
    terminal::write_message(&format!("{}\n", escape_hidden(text)));
}
