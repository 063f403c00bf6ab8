//! Faults in the results: when and where they occur.

pub(crate) mod intervals;

use edgelag_base::NamespaceIx;

use crate::trials::CaseTrials;
use intervals::{FaultInterval, fault_intervals};

/// The faults that affect one namespace in one case.
#[derive(Clone, Debug)]
pub struct Faults {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The name of the namespace.
    pub namespace: String,
    /// When each fault occurs.
    pub intervals: Vec<FaultInterval>,
}

impl Faults {
    /// For each namespace of a case.
    pub(crate) fn new(outcome: &CaseTrials) -> Vec<Faults> {
        let mut all = Vec::new();
        for (position, namespace) in outcome.case.namespaces.iter().enumerate() {
            all.push(Faults {
                case: outcome.case.label.clone(),
                namespace: namespace.name.clone(),
                intervals: fault_intervals(outcome, NamespaceIx::from_position(position)),
            });
        }
        all
    }
}
