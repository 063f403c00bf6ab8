//! Errors that abort a trial.

use std::fmt;

use thiserror::Error;

use edgelag_base::Time;

/// The reason a trial was aborted.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TrialError {
    /// The progress callback canceled the trial.
    #[error("the trial was canceled")]
    Canceled,
    /// The trial exceeded a resource limit.
    #[error("{0}")]
    Overrun(#[from] Box<Overrun>),
}

/// The error returned when a trial exceeds a resource limit.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("trial {trial}{case} was stopped{excess}")]
pub struct Overrun {
    /// The zero-based trial number.
    pub trial: u32,
    /// The message fragment ` of the case LABEL`, or empty if the case has no label.
    pub(crate) case: String,
    pub(crate) excess: ExceededLimit,
}

impl Overrun {
    /// Describes the saturated resource, if the trial was aborted due to overload.
    pub fn overloaded_resource(&self) -> Option<String> {
        let ExceededLimit::Waiting { station, .. } = &self.excess else {
            return None;
        };
        Some(format!("the servers of {station}"))
    }
}

/// The limit that a trial exceeded, with details for the error message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ExceededLimit {
    /// The number of queued requests exceeded `[limits] waiting`.
    Waiting {
        /// When the limit was exceeded, in simulated time.
        at: Time,
        limit: u64,
        /// The name of the server pool with the longest queue.
        station: String,
    },
    /// The number of periodic timer firings exceeded `[limits] timers`.
    Timers {
        /// When the overrun was detected, in simulated time.
        at: Time,
        limit: u64,
        /// The namespace whose timer fired most often.
        namespace: String,
        /// The timer's job, such as "deliver hints".
        purpose: &'static str,
        /// The namespace setting that controls the timer's interval, if any.
        key: Option<&'static str>,
    },
    /// The number of closed-loop operations exceeded `[limits] operations`.
    ClosedLoops {
        /// When the overrun was detected, in simulated time.
        at: Time,
        /// This trial's share of the configured limit.
        limit: u64,
    },
}

/// Formats the rest of a message that starts with "trial 0 was stopped".
impl fmt::Display for ExceededLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ExceededLimit::Waiting { at, limit, station } => write!(
                f,
                " at {} s of simulated time: more than {limit} requests waited for servers, most of \
                 them at {station}, whose load exceeds its capacity\n  = help: add `concurrency`, \
                 limit the `queue`, or raise the limit: [limits] waiting = …",
                whole_seconds(*at)
            ),
            ExceededLimit::Timers {
                at,
                limit,
                namespace,
                purpose,
                key,
            } => {
                let fix = match key {
                    Some(key) => format!("lengthen `namespace.{namespace}.{key}`"),
                    None => "shorten the faults".to_owned(),
                };
                write!(
                    f,
                    " at {} s of simulated time: timers fired more than {limit} times, most often \
                     to {purpose} in namespace `{namespace}`\n  = help: {fix}, or raise the \
                     limit: [limits] timers = …",
                    whole_seconds(*at)
                )
            }
            ExceededLimit::ClosedLoops { at, limit } => write!(
                f,
                " at {} s of simulated time: closed loops began more than {limit} operations, a \
                 trial's share of the limit\n  = help: lengthen `think`, shorten the duration, or \
                 raise the limit: [limits] operations = …",
                whole_seconds(*at)
            ),
        }
    }
}

fn whole_seconds(time: Time) -> u64 {
    time.as_nanos() / 1_000_000_000
}
