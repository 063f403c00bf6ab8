//! Errors that end a trial early.

use std::fmt;

use thiserror::Error;

use edgelag_base::Time;

/// Why a trial ended early.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TrialError {
    /// The progress callback cancelled the trial.
    #[error("the trial was cancelled")]
    Cancelled,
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
    pub(crate) excess: Excess,
}

impl Overrun {
    /// Names what was loaded up to its capacity or beyond, if that is why the trial was stopped.
    pub fn overloaded(&self) -> Option<String> {
        let Excess::Load { location, cause } = &self.excess else {
            return None;
        };
        match cause {
            Overload::TooManyWaiting { .. } => Some(format!("the servers of {location}")),
            Overload::Unsettled(what) | Overload::InDoubt(what) => {
                Some(format!("{what} of {location}"))
            }
            Overload::SeveralLimits(_) => None,
        }
    }
}

/// What a trial had too much of.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Excess {
    /// Servers, a link or a quota have more load than can be simulated.
    Load {
        /// The location of the queue, or the namespace of the quota.
        location: String,
        /// What has happened there.
        cause: Overload,
    },
    /// Repeating timers have fired more often than `[limits] timers` allows.
    Timers {
        /// The simulated time at which this was noticed.
        at: Time,
        /// The limit.
        most: u64,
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
        most: u64,
    },
}

/// Why a load cannot be simulated. All but the first concern sampled trials, and say what has the
/// load, such as "the servers".
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Overload {
    /// More requests waited for servers than `[limits] waiting` allows.
    TooManyWaiting {
        /// The simulated time at which the limit was exceeded.
        at: Time,
        /// The maximum number of waiting requests.
        most: u64,
    },
    /// Waits and refusals keep changing the load that causes them, or can keep it up.
    Unsettled(&'static str),
    /// The sample is too small to tell whether the load exceeds the capacity.
    InDoubt(&'static str),
    /// Two limits reject the same requests.
    SeveralLimits(&'static str),
}

/// Continues the sentence "trial 0 was stopped".
impl fmt::Display for Excess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Excess::Load { location, cause } => cause.describe(location, f),
            Excess::Timers {
                at,
                most,
                namespace,
                purpose,
                key,
            } => {
                let remedy = match key {
                    Some(key) => format!("lengthen `namespace.{namespace}.{key}`"),
                    None => "shorten the faults".to_owned(),
                };
                write!(
                    f,
                    " at {} s of simulated time: timers fired more than {most} times, most often \
                     to {purpose} in namespace `{namespace}`\n  = help: {remedy}, or raise the \
                     limit: [limits] timers = …",
                    whole_seconds(*at)
                )
            }
            Excess::ClosedLoops { at, most } => write!(
                f,
                " at {} s of simulated time: closed loops began more than {most} operations, a \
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

impl Overload {
    fn describe(self, location: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Overload::TooManyWaiting { at, most } => write!(
                f,
                " at {} s of simulated time: more than {most} requests waited for servers, most of \
                 them at {location}, whose load exceeds its capacity\n  = help: add `servers`, \
                 limit the `queue`, or raise the limit: [limits] waiting = …",
                whole_seconds(at)
            ),
            Overload::Unsettled(what) => write!(
                f,
                ": the load on {what} of {location} can feed itself, as in a storm of retries, \
                 hedges or fetches, which a sample cannot follow\n  = help: add capacity, retry \
                 and hedge less, or coalesce fetches; to see the storm, set sample = \"off\" and a \
                 short `duration`"
            ),
            Overload::InDoubt(what) => write!(
                f,
                ": the sample is too small to tell whether the load on {what} of {location} exceeds \
                 the capacity\n  = help: add capacity, or raise `sample`; four times as many \
                 operations halve the doubt"
            ),
            Overload::SeveralLimits(what) => write!(
                f,
                ": {what} of {location} rejects requests both by `requests` and by `reads` or \
                 `writes`, which a sample cannot tell apart\n  = help: keep only the limit that is \
                 reached first, or set sample = \"off\" and a short `duration`"
            ),
        }
    }
}
