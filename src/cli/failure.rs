//! Errors of commands, and the exit codes of errors and verdicts.

use std::path::Path;
use std::process::ExitCode;
use std::{fmt, io};

use edgelag_experiment::RunError;
use edgelag_explain::WhyError;
use edgelag_scenario::text::escape;

use crate::escape::escape_hidden;
use crate::terminal::write_message;

/// The exit code if thresholds fail, or if measurements or a history fail their check.
pub const FAILED: u8 = 1;
/// The exit code for an error in the arguments or the files.
pub const USER_ERROR: u8 = 2;
/// The exit code if the data cannot decide between success and [`FAILED`].
pub const INCONCLUSIVE: u8 = 3;
/// The exit code after a failure of the disk or the system.
pub const IO_ERROR: u8 = 4;
/// The exit code of results for which shards are missing.
pub(crate) const PARTIAL: u8 = 5;

/// An error that ends a command.
#[derive(Debug)]
pub enum CliError {
    /// A user error; the message may contain color codes.
    User(String),
    /// An I/O or system error.
    Io(String),
}

impl CliError {
    /// A user error with a plain message.
    pub fn user(message: impl fmt::Display) -> CliError {
        CliError::User(error_text(&message.to_string()))
    }

    /// An I/O error during an action such as "writing results/x".
    pub fn io(action: impl fmt::Display, error: &io::Error) -> CliError {
        CliError::Io(error_text(&format!("{action}: {error}")))
    }

    /// For `map_err`: the error of an action such as "writing" on a path.
    pub(crate) fn on_path(
        action: &'static str,
        path: impl AsRef<Path>,
    ) -> impl Fn(io::Error) -> CliError {
        move |error| {
            let path = escape(&path.as_ref().display().to_string());
            CliError::io(format!("{action} {path}"), &error)
        }
    }

    /// An I/O error if threads cannot be started; a user error if a trial exceeds its limits.
    pub fn from_run(error: RunError) -> CliError {
        edgelag_api::Error::from(error).into()
    }

    /// Adds a line that says what the user can do.
    #[must_use]
    pub fn with_help(self, help: impl fmt::Display) -> CliError {
        self.with_line("help", &help.to_string())
    }

    /// Adds a line with a fact that explains the error.
    pub(crate) fn with_note(self, note: impl fmt::Display) -> CliError {
        self.with_line("note", &note.to_string())
    }

    fn with_line(mut self, label: &str, text: &str) -> CliError {
        let (CliError::User(message) | CliError::Io(message)) = &mut self;
        message.push_str(&format!("  = {label}: {}\n", escape_hidden(text)));
        self
    }

    /// Prints the message and returns the exit code.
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
