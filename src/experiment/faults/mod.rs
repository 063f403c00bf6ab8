//! Faults in the results: when and where they occur.

pub(crate) mod intervals;

use edgelag_base::NamespaceIx;

use crate::trials::CaseTrials;
use intervals::{FaultInterval, fault_intervals};

/// The faults that affect one namespace in one case.
#[derive(Clone, Debug)]
pub struct NamespaceFaults {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The name of the namespace.
    pub namespace: String,
    /// When each fault occurs.
    pub intervals: Vec<FaultInterval>,
}

impl NamespaceFaults {
    /// For each namespace of a case.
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
