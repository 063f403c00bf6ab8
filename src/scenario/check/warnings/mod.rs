//! Warnings about scenarios that are valid, but probably do not model what their author means.

pub(crate) mod caches;
pub(crate) mod faults;
pub(crate) mod flows;
pub(crate) mod overload;
pub(crate) mod percentiles;
pub(crate) mod samples;
mod situations;
pub(crate) mod traces;
pub(crate) mod workload;

/// A warning about one case.
pub(crate) struct Warning {
    /// What the warning is about. The cases of a sweep show one warning for each subject, even if
    /// the numbers in their texts differ. Users never see it.
    pub(crate) subject: String,
    pub(crate) text: String,
}
