//! The faults during a recording.

use serde::Serialize;

use crate::faults::intervals::{fault_label, fault_locations};
use edgelag_core::base::{NamespaceIx, Time};
use edgelag_core::case::Case;
use edgelag_core::model::faults::{Fault, FaultEffect};
use edgelag_core::observe::FaultPeriod;

/// A period of a fault.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedFault {
    /// What happens, such as `FRA down`.
    pub label: String,
    /// Whether the locations are down.
    pub is_outage: bool,
    /// The affected locations; for links, those at one end. Empty if all are affected.
    pub locations: Vec<u16>,
    /// Start.
    pub from_ns: i64,
    /// End.
    pub until_ns: i64,
}

/// The faults that affect a namespace between `from` and `until`.
pub(super) fn faults(
    case: &Case,
    index: NamespaceIx,
    periods: &[FaultPeriod],
    (from, until): (Time, Time),
) -> Vec<RecordedFault> {
    let namespace = &case.namespaces[index];
    let affecting: Vec<(usize, &Fault)> = case.faults_affecting(index).collect();
    let recorded = periods.iter().filter_map(|period| {
        let (_, fault) = affecting
            .iter()
            .find(|(at, _)| *at == usize::from(period.fault))?;
        let (from_ns, until_ns) = (
            i64::try_from(period.from).ok()?,
            i64::try_from(period.until).ok()?,
        );
        (from_ns < until.signed_nanos() && until_ns > from.signed_nanos()).then(|| RecordedFault {
            label: fault_label(case, fault, namespace),
            is_outage: matches!(fault.effect, FaultEffect::Site { .. }),
            locations: fault_locations(&fault.effect, namespace)
                .into_iter()
                .map(|location| location.0)
                .collect(),
            from_ns,
            until_ns,
        })
    });
    recorded.collect()
}
