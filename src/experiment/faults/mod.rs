//! Reports when and where faults occurred.

pub(crate) mod exposure;
pub(crate) mod intervals;

use edgelag_base::NamespaceIx;

use crate::trials::CaseTrials;
use intervals::{FaultInterval, fault_intervals};

/// The faults that affect one namespace in one case.
#[derive(Clone, Debug)]
pub struct NamespaceFaults {
    /// The case label. Empty if the scenario has only one case.
    pub case: String,
    /// The affected namespace's name.
    pub namespace: String,
    /// One interval per fault occurrence.
    pub intervals: Vec<FaultInterval>,
}

impl NamespaceFaults {
    /// Collects the fault intervals for each namespace in a case.
    pub(crate) fn new(trials: &CaseTrials) -> Vec<NamespaceFaults> {
        let mut faults = Vec::new();
        for (position, namespace) in trials.case.namespaces.iter().enumerate() {
            faults.push(NamespaceFaults {
                case: trials.case.label.clone(),
                namespace: namespace.name.clone(),
                intervals: fault_intervals(trials, NamespaceIx::from_position(position)),
            });
        }
        faults
    }
}
