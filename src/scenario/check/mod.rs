//! Scenario validation, which catches conflicting values and settings that have no effect.
//!
//! Checks accumulate errors instead of stopping at the first one, so the user sees them all in one
//! run.

pub(crate) mod async_fallback;
pub(crate) mod caches;
pub(crate) mod clients;
pub(crate) mod daily_limits;
pub(crate) mod faults;
pub(crate) mod missing_results;
pub(crate) mod names;
pub(crate) mod namespaces;
pub(crate) mod sample_advice;
pub(crate) mod size_limits;
pub(crate) mod steps;
pub(crate) mod system_limits;
pub(crate) mod times;
pub(crate) mod warnings;
