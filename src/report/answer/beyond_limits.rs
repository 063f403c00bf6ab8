//! Names the systems of a comparison that are beyond their published limits, so that they are not
//! ranked.

use crate::Report;

/// One line for all systems that exceed a limit in this namespace; `None` without any.
pub(crate) fn describe(report: &Report, namespace: &str) -> Option<String> {
    let mut systems = Vec::new();
    for case in report.summary.cases() {
        for beyond in &case.beyond_limits {
            if beyond.namespace == namespace {
                systems.push(format!("{} ({})", case.label, beyond.limits[0].text));
            }
        }
    }
    (!systems.is_empty()).then(|| {
        format!(
            "Beyond published limits, not ranked: {}",
            systems.join(", ")
        )
    })
}
