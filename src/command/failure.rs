//! Errors of commands, and the exit codes of errors and verdicts.

use std::path::Path;
use std::process::ExitCode;
use std::{fmt, io};

use super::escape::escape_hidden;
use super::terminal::write_message;
use edgelag_experiment::{Conformity, RunError};
use edgelag_scenario::text::escape;

/// An error that ends a command.
#[derive(Debug)]
pub enum CliError {
    /// A user error; the message may contain colour codes.
    User(String),
    /// An I/O or system error.
    Io(String),
}

impl CliError {
    /// A user error with a plain message.
    pub fn user(message: impl fmt::Display) -> CliError {
        CliError::User(format!("error: {}\n", escape_hidden(&message.to_string())))
    }

    /// An I/O error during an action such as "writing results/x".
    pub fn io(action: impl fmt::Display, error: &io::Error) -> CliError {
        CliError::Io(format!(
            "error: {}\n",
            escape_hidden(&format!("{action}: {error}"))
        ))
    }

    /// For `map_err`: the error of an action such as "writing" on a path.
    pub fn on_path(action: &'static str, path: impl AsRef<Path>) -> impl Fn(io::Error) -> CliError {
        move |error| {
            CliError::io(
                format!("{action} {}", escape(&path.as_ref().display().to_string())),
                &error,
            )
        }
    }

    /// Converts the error of a run.
    pub fn from_run(error: RunError) -> CliError {
        edgelag_api::Error::from(error).into()
    }

    /// Prints the message and returns the exit code.
    pub fn report(&self) -> ExitCode {
        let (message, code) = match self {
            CliError::User(message) => (message, 2),
            CliError::Io(message) => (message, 4),
        };
        write_message(message);
        ExitCode::from(code)
    }
}

impl From<edgelag_api::Error> for CliError {
    fn from(error: edgelag_api::Error) -> CliError {
        match error {
            edgelag_api::Error::Threads { reason } => {
                CliError::io("starting threads", &io::Error::other(reason))
            }
            edgelag_api::Error::Precision { reason, .. } => {
                CliError::user(format!("--until: {reason}"))
            }
            other => CliError::user(other),
        }
    }
}

/// The exit code of a verdict on measurements or on a history.
pub(crate) fn exit_code(verdict: Option<Conformity>) -> ExitCode {
    match verdict {
        None | Some(Conformity::Pass) => ExitCode::SUCCESS,
        Some(Conformity::Fail) => ExitCode::from(1),
        Some(Conformity::Inconclusive) => ExitCode::from(3),
    }
}
