//! Maps errors to HTTP status codes and messages.

use hyper::StatusCode;

use edgelag_base::Failure;
use edgelag_cli::failure::CliError;

use crate::analysis::AnalysisError;
use crate::scenario::UnknownName;
use crate::store::StoreError;

/// The HTTP status and error message for a failed request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Rejection {
    pub(crate) status: StatusCode,
    pub(crate) message: String,
}

impl Rejection {
    pub(crate) fn new(status: StatusCode, message: impl Into<String>) -> Rejection {
        Rejection {
            status,
            message: message.into(),
        }
    }

    pub(crate) fn bad_request(message: impl Into<String>) -> Rejection {
        Rejection::new(StatusCode::BAD_REQUEST, message)
    }

    pub(crate) fn not_found(message: impl Into<String>) -> Rejection {
        Rejection::new(StatusCode::NOT_FOUND, message)
    }

    pub(crate) fn too_large(message: impl Into<String>) -> Rejection {
        Rejection::new(StatusCode::PAYLOAD_TOO_LARGE, message)
    }
}

impl From<Failure> for Rejection {
    /// Maps a simulated failure to an HTTP status.
    fn from(failure: Failure) -> Rejection {
        let (status, message) = match failure {
            Failure::Throttled => (StatusCode::TOO_MANY_REQUESTS, "Too Many Requests"),
            Failure::Conflict => (StatusCode::CONFLICT, "Conflict"),
            Failure::StoreError => (StatusCode::INTERNAL_SERVER_ERROR, "Internal Server Error"),
            Failure::TimedOut => (StatusCode::GATEWAY_TIMEOUT, "Gateway Timeout"),
            Failure::Unavailable | Failure::Overloaded => {
                (StatusCode::SERVICE_UNAVAILABLE, "Service Unavailable")
            }
        };
        Rejection::new(status, message)
    }
}

impl From<StoreError> for Rejection {
    /// Maps a store error to an HTTP status. Cloudflare doesn't document its errors for a full
    /// namespace, so we define our own.
    fn from(error: StoreError) -> Rejection {
        let status = match error {
            StoreError::BeyondEnd
            | StoreError::Ended
            | StoreError::NoNewSession { .. }
            | StoreError::OutOfMemory { .. } => StatusCode::SERVICE_UNAVAILABLE,
            StoreError::NoRoomForValues { .. }
            | StoreError::NoRoomForKeys { .. }
            | StoreError::KeyLimit { .. }
            | StoreError::DataLimit { .. } => StatusCode::INSUFFICIENT_STORAGE,
            StoreError::NoStaleRead { .. } => StatusCode::NOT_FOUND,
            StoreError::NotRecorded => StatusCode::INTERNAL_SERVER_ERROR,
        };
        Rejection::new(status, error.to_string())
    }
}

impl From<UnknownName> for Rejection {
    fn from(error: UnknownName) -> Rejection {
        Rejection::bad_request(error.to_string())
    }
}

impl From<AnalysisError> for Rejection {
    fn from(error: AnalysisError) -> Rejection {
        match error {
            AnalysisError::Rejected(error) => error.into(),
            AnalysisError::Failed(CliError::User(message) | CliError::Io(message)) => {
                Rejection::new(StatusCode::INTERNAL_SERVER_ERROR, message.trim())
            }
        }
    }
}
