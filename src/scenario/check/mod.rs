//! Checks of a scenario: values that contradict each other, and settings without effect.

pub(crate) mod client_timeouts;
pub(crate) mod conflicts;
pub(crate) mod expiry;
pub(crate) mod faults;
pub(crate) mod lists;
pub(crate) mod merging;
pub(crate) mod missing_results;
pub(crate) mod names;
pub(crate) mod refresh_ahead;
pub(crate) mod size_limits;
pub(crate) mod system_limits;
pub(crate) mod warnings;
