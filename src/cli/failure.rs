//! Maps command errors and verdicts to exit codes, and formats errors for the user.

use std::path::Path;
use std::process::ExitCode;
use std::{fmt, io};

use edgelag_experiment::RunError;
use edgelag_explain::WhyError;
use edgelag_scenario::text::escape;

use crate::escape::escape_hidden;
use crate::terminal::write_message;

/// Exit code when a threshold, measurement check, or history check fails.
pub const FAILED: u8 = 1;
/// Exit code for invalid arguments or input files.
pub const USER_ERROR: u8 = 2;
/// Exit code when there isn't enough data to decide between pass and fail.
pub const INCONCLUSIVE: u8 = 3;
/// Exit code for a disk or OS failure.
pub const IO_ERROR: u8 = 4;
/// Exit code when results are incomplete because shards are missing.
pub(crate) const PARTIAL: u8 = 5;

/// A fatal command error, already formatted for display.
#[derive(Debug)]
pub enum CliError {
    /// A user error, such as invalid input. The message may contain ANSI color codes.
    User(String),
    /// An I/O or system error.
    Io(String),
}

impl CliError {
    /// Creates a user error from a plain-text message.
    pub fn user(message: impl fmt::Display) -> CliError {
        CliError::User(error_text(&message.to_string()))
    }

    /// Creates an I/O error, with `action` (such as "writing results/x") as context.
    pub fn io(action: impl fmt::Display, error: &io::Error) -> CliError {
        CliError::Io(error_text(&format!("{action}: {error}")))
    }

    /// Returns a `map_err` adapter that prefixes an I/O error with `action` (such as "writing") and
    /// `path`.
    pub(crate) fn on_path(
        action: &'static str,
        path: impl AsRef<Path>,
    ) -> impl Fn(io::Error) -> CliError {
        move |error| {
            let path = escape(&path.as_ref().display().to_string());
            CliError::io(format!("{action} {path}"), &error)
        }
    }

    /// Converts a run error. A thread spawn failure becomes an I/O error, and a trial that exceeds
    /// a resource limit becomes a user error.
    pub fn from_run(error: RunError) -> CliError {
        edgelag_api::Error::from(error).into()
    }

    /// Appends a `help:` line that suggests a fix.
    #[must_use]
    pub fn with_help(self, help: impl fmt::Display) -> CliError {
        self.with_line("help", &help.to_string())
    }

    /// Appends a `note:` line that gives more context.
    pub(crate) fn with_note(self, note: impl fmt::Display) -> CliError {
        self.with_line("note", &note.to_string())
    }

    fn with_line(mut self, label: &str, text: &str) -> CliError {
        let (CliError::User(message) | CliError::Io(message)) = &mut self;
        message.push_str(&format!("  = {label}: {}\n", escape_hidden(text)));
        self
    }

    /// Prints the error to stderr and returns the matching exit code.
    pub fn report(&self) -> ExitCode {
        let (message, code) = match self {
            CliError::User(message) => (message, USER_ERROR),
            CliError::Io(message) => (message, IO_ERROR),
        };
        write_message(message);
        ExitCode::from(code)
    }
}

fn error_text(message: &str) -> String {
    format!("error: {}\n", escape_hidden(message))
}

impl From<edgelag_api::Error> for CliError {
    fn from(error: edgelag_api::Error) -> CliError {
        match error {
            edgelag_api::Error::Threads { reason } => {
                CliError::io("starting threads", &io::Error::other(reason))
            }
            edgelag_api::Error::Why(error) => error.into(),
            other => CliError::user(other),
        }
    }
}

impl From<WhyError> for CliError {
    fn from(error: WhyError) -> CliError {
        match error.help() {
            Some(help) => CliError::user(&error).with_help(help),
            None => CliError::user(error),
        }
    }
}
