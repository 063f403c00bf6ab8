//! The error type for playground requests.

use edgelag_scenario::text::LoadError;
use edgelag_sim::TrialError;

use crate::recording::RecordingError;

/// A request failure. The page displays its message in place of the result.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RequestError {
    #[error("invalid request: {0}")]
    Invalid(#[from] serde_json::Error),
    /// The builder rejected a change for the given reason.
    #[error("{0}")]
    Impossible(String),
    #[error("no read is stale")]
    NoStaleRead,
    #[error("the scenario has no such read")]
    UnknownRead,
    #[error("there is no lesson `{name}`")]
    UnknownLesson { name: String },
    #[error("`{control}` has no such choice")]
    UnknownChoice { control: String },
    #[error("{prediction} is not a valid answer to this question")]
    ImpossiblePrediction { prediction: f64 },
    #[error(transparent)]
    Scenario(#[from] LoadError),
    #[error(transparent)]
    Run(#[from] edgelag_api::Error),
    #[error(transparent)]
    Trial(#[from] TrialError),
    #[error(transparent)]
    Recording(#[from] RecordingError),
}
