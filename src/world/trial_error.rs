//! Errors that end a trial early.

use thiserror::Error;

use edgelag_core::base::Time;

/// Why a trial ended early.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
pub enum TrialError {
    /// The progress callback cancelled the trial.
    #[error("the trial was cancelled")]
    Cancelled,
    /// Too many requests waited for servers.
    #[error("{0}")]
    Overrun(#[from] Box<QueueOverflow>),
}

/// More requests waited for servers than `[limits] waiting` allows.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error(
    "trial {trial}{case} was stopped at {} s of simulated time: more than {most} requests waited \
     for servers, most of them at {location}, whose load exceeds its capacity\n  = help: add \
     `servers`, limit the `queue`, reduce the load, or raise the limit: [limits] waiting = …",
    at.as_nanos() / 1_000_000_000
)]
pub struct QueueOverflow {
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The text ` of the case LABEL`; empty without a sweep.
    pub case: String,
    /// The simulated time at which the limit was exceeded.
    pub at: Time,
    /// The location with the longest queue.
    pub location: String,
    /// The maximum number of waiting requests.
    pub most: u64,
}
