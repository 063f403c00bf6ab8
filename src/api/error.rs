//! Errors of the public interface.

use thiserror::Error;

use edgelag_experiment::RunError;

/// The reason why there are no results. Messages are plain text; those that quote the scenario have
/// several lines.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The scenario, an edit or a file that it names is invalid. Lists all errors with their
    /// positions and some fixes.
    #[error("{0}")]
    Scenario(String),
    /// A trial exceeds the limit of its events, its memory or its queues.
    #[error("{0}")]
    Overrun(String),
    /// The progress function stopped the run before its first trial ended.
    #[error("the run was stopped before its first trial ended")]
    Stopped,
    /// A query matches no estimate or several.
    #[error("{0}")]
    Query(String),
    /// The operating system refuses to start threads.
    #[error("threads cannot be started: {0}")]
    Threads(String),
}

impl From<RunError> for Error {
    fn from(error: RunError) -> Error {
        match error {
            RunError::Threads(error) => Error::Threads(error.to_string()),
            RunError::Overrun(overrun) => Error::Overrun(overrun.to_string()),
        }
    }
}
