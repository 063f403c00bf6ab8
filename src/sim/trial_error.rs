//! Errors that end a trial early.

use std::fmt;

use thiserror::Error;

use edgelag_base::Time;

/// Why a trial ended early.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TrialError {
    /// The progress callback canceled the trial.
    #[error("the trial was canceled")]
    Canceled,
    /// The trial has exceeded a limit.
    #[error("{0}")]
    Overrun(#[from] Box<Overrun>),
}

/// A trial was stopped, because it has exceeded a limit.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("trial {trial}{case} was stopped{excess}")]
pub struct Overrun {
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The text ` of the case LABEL`; empty without a sweep.
    pub(crate) case: String,
    /// What it had too much of.
    pub(crate) excess: ExceededLimit,
}

impl Overrun {
    /// Names what was loaded up to its capacity or beyond, if that is why the trial was stopped.
    pub fn overloaded_resource(&self) -> Option<String> {
        let ExceededLimit::Waiting { station, .. } = &self.excess else {
            return None;
        };
        Some(format!("the servers of {station}"))
    }
}

/// What a trial had too much of.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ExceededLimit {
    /// More requests waited for servers than `[limits] waiting` allows.
    Waiting {
        /// The simulated time at which the limit was exceeded.
        at: Time,
        /// The limit.
        limit: u64,
        /// The name of the station with the longest queue.
        station: String,
    },
    /// Repeating timers have fired more often than `[limits] timers` allows.
    Timers {
        /// The simulated time at which this was noticed.
        at: Time,
        /// The limit.
        limit: u64,
        /// The namespace of the most frequent timer.
        namespace: String,
        /// What that timer does, such as "deliver hints".
        purpose: &'static str,
        /// The key of the namespace that sets its interval, if there is one.
        key: Option<&'static str>,
    },
    /// Clients in closed loops have begun more operations than `[limits] operations` allows.
    ClosedLoops {
        /// The simulated time at which this was noticed.
        at: Time,
        /// The share of one trial of that limit.
        limit: u64,
    },
}

/// Continues the sentence "trial 0 was stopped".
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
