//! Errors that end a trial early.

use std::fmt;

use thiserror::Error;

use edgelag_core::base::Time;

/// Why a trial ended early.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TrialError {
    /// The progress callback cancelled the trial.
    #[error("the trial was cancelled")]
    Cancelled,
    /// Servers, a link or a quota have more load than can be simulated.
    #[error("{0}")]
    Overrun(#[from] Box<QueueOverflow>),
}

/// A trial was stopped because of the load on servers, a link or a quota.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub struct QueueOverflow {
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The text ` of the case LABEL`; empty without a sweep.
    pub case: String,
    /// The location of the queue, or the namespace of the quota.
    pub location: String,
    /// What has happened there.
    pub cause: Overload,
}

/// Why a load cannot be simulated. All but the first concern sampled trials, and say what has the
/// load, such as "the servers".
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Overload {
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

impl fmt::Display for QueueOverflow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let location = &self.location;
        write!(f, "trial {}{} was stopped", self.trial, self.case)?;
        match self.cause {
            Overload::TooManyWaiting { at, most } => write!(
                f,
                " at {} s of simulated time: more than {most} requests waited for servers, most of \
                 them at {location}, whose load exceeds its capacity\n  = help: add `servers`, \
                 limit the `queue`, or raise the limit: [limits] waiting = …",
                at.as_nanos() / 1_000_000_000
            ),
            Overload::Unsettled(what) => write!(
                f,
                ": the load on {what} of {location} can feed itself, as in a storm of retries, \
                 hedges or fetches, which a sample cannot follow\n  = help: add capacity, retry \
                 and hedge less, or coalesce fetches; to see the storm, set sample = \"off\" and a \
                 short `horizon`"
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
                 reached first, or set sample = \"off\" and a short `horizon`"
            ),
        }
    }
}
