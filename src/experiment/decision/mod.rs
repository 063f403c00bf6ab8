//! What follows from the estimates: the values of metrics, checks of thresholds, which cases need
//! more trials, and which case is the best. All of it is data; `report` puts it into words.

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
