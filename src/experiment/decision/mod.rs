//! Turns estimates into decisions: resolves metric values, checks thresholds, finds the cases that
//! need more trials, and picks the best case.
//!
//! This module only produces data. `report` renders it.

pub(crate) mod assessment;
pub(crate) mod candidate;
pub(crate) mod checks;
pub(crate) mod compare;
pub(crate) mod conclusion;
pub(crate) mod difference;
mod first_guess;
pub(crate) mod metrics;
pub(crate) mod placement;
pub(crate) mod rounding;
pub(crate) mod rounds;
pub(crate) mod search;
pub(crate) mod untested;
