//! Collects the faults that are active during a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{fault_label, fault_locations};
use edgelag_model::case::Case;
use edgelag_model::faults::{Fault, FaultEffect};
use edgelag_sim::counters::FaultPeriod;

use super::period::Period;

/// One occurrence of a fault.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedFault {
    /// A short description, such as `FRA down`.
    pub label: String,
    /// Whether the fault takes its locations down.
    pub is_outage: bool,
    /// The affected locations, or empty for all locations. A link fault lists only one side of the
    /// link.
    pub(crate) locations: Vec<u16>,
    /// The start time, which may precede the recording.
    pub(crate) from_ns: i64,
    /// The end time, which may be past the end of the recording.
    pub(crate) until_ns: i64,
}

/// Returns the fault occurrences that affect namespace `index` and overlap `period`.
pub(super) fn faults(
    case: &Case,
    index: NamespaceIx,
    occurrences: &[FaultPeriod],
    period: Period,
) -> Vec<RecordedFault> {
    let namespace = &case.namespaces[index];
    let namespace_faults: BTreeMap<usize, &Fault> = case.faults_affecting(index).collect();

    let mut faults = Vec::new();
    for occurrence in occurrences {
        let Some(fault) = namespace_faults.get(&usize::from(occurrence.fault)) else {
            continue;
        };
        let Ok(from_ns) = i64::try_from(occurrence.from) else {
            continue;
        };
        let Ok(until_ns) = i64::try_from(occurrence.until) else {
            continue;
        };
        if until_ns <= period.from.signed_nanos() || period.until.signed_nanos() <= from_ns {
            continue;
        }

        let locations = fault_locations(case, fault, namespace);
        faults.push(RecordedFault {
            label: fault_label(case, fault, namespace),
            is_outage: matches!(fault.effect, FaultEffect::Site { .. }),
            locations: locations.into_iter().map(|location| location.0).collect(),
            from_ns,
            until_ns,
        });
    }
    faults
}
