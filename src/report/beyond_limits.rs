//! Names the systems of a comparison that are beyond their published limits, so that they are not
//! ranked.

use super::Report;

/// One line for all systems that exceed a limit in this namespace; `None` without any.
pub(super) fn describe(report: &Report, namespace: &str) -> Option<String> {
    let beyond = report
        .summary
        .beyond_limits
        .iter()
        .filter(|beyond| beyond.namespace == namespace);
    let systems = beyond.map(|beyond| format!("{} ({})", beyond.case, beyond.limits[0].text));
    let systems: Vec<String> = systems.collect();
    (!systems.is_empty()).then(|| {
        format!(
            "Beyond published limits, not ranked: {}",
            systems.join(", ")
        )
    })
}
