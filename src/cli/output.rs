//! Prints on standard output and standard error. Each kind of text has a function, which escapes
//! it and wraps its lines as that kind allows.

use std::io::{ErrorKind, Write};
use std::path::Path;

pub use edgelag_base::words::pluralize;
use edgelag_scenario::text::escape;

use crate::escape::{escape_hidden, escape_json};
use crate::failure::CliError;
use crate::terminal;

/// Prints text for people. Lines are wrapped only for a terminal, so that other programs can search
/// them.
///
/// # Errors
/// Standard output cannot be written, as on a full disk. A closed pipe is not an error.
pub fn print(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    match terminal::output_width() {
        Some(width) => print_bytes(terminal::wrap(&text, width).as_bytes()),
        None => print_bytes(text.as_bytes()),
    }
}

/// Prints results or an explanation. Their lines are wrapped even without a terminal.
///
/// # Errors
/// Standard output cannot be written.
pub fn print_results(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    print_bytes(terminal::wrap(&text, terminal::results_width()).as_bytes())
}

/// Prints the text of a scenario. It stays valid if its lines are wrapped for a terminal.
///
/// # Errors
/// Standard output cannot be written.
pub fn print_scenario(text: &str) -> Result<(), CliError> {
    let text = escape_hidden(text);
    match terminal::output_width() {
        Some(width) => print_bytes(terminal::wrap_scenario(&text, width).as_bytes()),
        None => print_bytes(text.as_bytes()),
    }
}

/// Prints a document for other programs.
///
/// # Errors
/// Standard output cannot be written, as on a full disk. A closed pipe is not an error.
pub fn print_document(text: &str) -> Result<(), CliError> {
    print_bytes(escape_hidden(text).as_bytes())
}

/// Prints JSON on standard output.
///
/// # Errors
/// Standard output cannot be written, as on a full disk. A closed pipe is not an error.
pub fn print_json(text: &str) -> Result<(), CliError> {
    print_bytes(escape_json(text).as_bytes())
}

/// Writes to standard output without escaping anything.
///
/// # Errors
/// Standard output cannot be written, as on a full disk. A closed pipe is not an error.
pub fn print_bytes(bytes: &[u8]) -> Result<(), CliError> {
    let mut out = anstream::stdout();
    ignore_broken_pipe(out.write_all(bytes).and_then(|()| out.flush()))
}

/// The result of writing to standard output. A closed pipe is not an error; a full disk is.
pub(super) fn ignore_broken_pipe(result: std::io::Result<()>) -> Result<(), CliError> {
    match result {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(CliError::io("writing to standard output", &error))
        }
        _ => Ok(()),
    }
}

/// A path for messages, with control characters escaped.
pub fn display_path(path: &Path) -> String {
    escape(&path.display().to_string())
}

/// Prints a message on standard error; failures are ignored.
pub fn print_message(text: &str) {
    terminal::write_message(&format!("{}\n", escape_hidden(text)));
}
