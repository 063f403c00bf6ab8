//! Checks of a scenario: values that contradict each other, and settings without effect.
//!
//! A check adds its errors to a list and continues, so that the user sees all of them at once.

pub(crate) mod caches;
pub(crate) mod clients;
pub(crate) mod faults;
pub(crate) mod missing_results;
pub(crate) mod names;
pub(crate) mod namespaces;
pub(crate) mod sample_advice;
pub(crate) mod size_limits;
pub(crate) mod steps;
pub(crate) mod system_limits;
pub(crate) mod warnings;
