//! The trace of a key, and the result of a single read.

use crate::trace::Step;
use edgelag_core::base::{Time, Version};
use edgelag_core::truth::Verdict;

/// Everything that happened to one key in a trial.
#[derive(Clone, Debug)]
pub struct KeyTrace {
    /// The steps in order of time.
    pub steps: Vec<Step>,
}

/// The result of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResult {
    /// The version.
    pub version: Version,
    /// The verdict: whether the read was stale.
    pub verdict: Verdict,
    /// When the read began.
    pub begun: Time,
}
