//! Faults in the results: when they occur, and the recovery.

mod baseline;
pub(crate) mod intervals;
pub(crate) mod latency;
pub(crate) mod recovery;

use edgelag_base::NamespaceIx;

use crate::trials::CaseTrials;
use intervals::{FaultInterval, fault_intervals};
use latency::{LatencySums, latency_sums};
use recovery::{Recovery, recoveries};

/// The faults that affect one namespace in one case.
#[derive(Clone, Debug)]
pub struct Faults {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The name of the namespace.
    pub namespace: String,
    /// When each fault occurs.
    pub intervals: Vec<FaultInterval>,
    /// The recovery from each fault.
    pub recoveries: Vec<Recovery>,
    pub(crate) latencies: Vec<LatencySums>,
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
                recoveries: recoveries(outcome, position),
                latencies: latency_sums(outcome, position),
            });
        }
        all
    }
}
