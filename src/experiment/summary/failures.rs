//! Useful operations, availability and failures, and which kinds of failures a summary contains.

use std::collections::BTreeMap;

use super::{ANY, CaseTrials, Row, SummaryTable, summarise_case};
use edgelag_core::base::Failure;
use edgelag_core::case::Case;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, OpTally};

/// The failure metrics of a namespace. They are the same in all cases, so that cases can be
/// compared.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NamespaceFailures {
    /// Whether operations failed or can fail in any case.
    pub(super) any: bool,
    /// Whether each kind of failure is reported, in the order of [`Failure::ALL`].
    pub(super) kinds: [bool; Failure::ALL.len()],
    /// Whether any operation was retried.
    pub(super) is_retried: bool,
    /// Whether any read was hedged.
    pub(super) is_hedged: bool,
}

/// The rows for gates and objectives. They contain all failure metrics, so a failure that never
/// occurred has the value 0.
pub(crate) fn rows_for_gates(outcome: &CaseTrials) -> Vec<Row> {
    summarise_case(outcome, &FailureMetrics::all_of(outcome.case))
}

/// The failure metrics by name of the namespace.
#[derive(Clone, Debug, Default)]
pub struct FailureMetrics(BTreeMap<String, NamespaceFailures>);

impl FailureMetrics {
    /// All kinds of failures, whether observed or not.
    fn all_of(case: &Case) -> FailureMetrics {
        let all = NamespaceFailures {
            any: true,
            kinds: [true; Failure::ALL.len()],
            is_retried: true,
            is_hedged: true,
        };
        FailureMetrics(
            case.namespaces
                .iter()
                .map(|namespace| (namespace.name.clone(), all))
                .collect(),
        )
    }

    /// The kinds of failures observed in several cases.
    pub fn of(outcomes: &[CaseTrials]) -> FailureMetrics {
        let mut failure_metrics = FailureMetrics::default();
        for outcome in outcomes {
            failure_metrics.add(outcome);
        }
        failure_metrics
    }

    /// Adds the failures of a case or of some of its trials.
    pub fn add(&mut self, outcome: &CaseTrials) {
        for (at, namespace) in outcome.case.namespaces.iter().enumerate() {
            let failures = self.0.entry(namespace.name.clone()).or_default();
            failures.any |= namespace.may_fail;
            for (trial, op) in outcome
                .trials
                .iter()
                .flat_map(|trial| OpKind::ALL.map(|op| (trial, op)))
            {
                let op = trial.namespaces[at].all.op(op);
                failures.is_retried |= op.retries > 0;
                failures.is_hedged |= op.hedges > 0;
                failures
                    .kinds
                    .iter_mut()
                    .zip(op.failed)
                    .for_each(|(kind, failed)| *kind |= failed > 0);
            }
            failures.any |= failures.kinds.contains(&true);
        }
    }

    /// The failure metrics of the namespaces with this name.
    pub(super) fn of_namespace(&self, name: &str) -> NamespaceFailures {
        self.0.get(name).copied().unwrap_or_default()
    }
}

impl SummaryTable<'_> {
    /// Adds the share of all operations that were answered and, if they are reads, fresh.
    pub(super) fn useful(&mut self, tallies: &[&LocationTally]) {
        let counts = tallies.iter().map(|tally| {
            let ops = || OpKind::ALL.into_iter().map(|op| tally.op(op));
            let answered: u64 = ops().map(|op| op.latency.count()).sum();
            (
                answered.saturating_sub(tally.op(OpKind::Read).judged.stale),
                ops().map(OpTally::started).sum(),
            )
        });
        self.share(ANY, "useful", &counts.collect::<Vec<_>>());
    }

    /// Adds availability and failure rates by reason, if operations failed or can fail in any case.
    pub(super) fn failures(&mut self, op: OpKind, tallies: &[&LocationTally]) {
        let started: Vec<u64> = tallies.iter().map(|tally| tally.op(op).started()).collect();
        if started.iter().all(|&started| started == 0) {
            return;
        }
        let counts = |count: &dyn Fn(&LocationTally) -> u64| -> Vec<(u64, u64)> {
            tallies
                .iter()
                .zip(&started)
                .map(|(tally, &started)| (count(tally), started))
                .collect()
        };
        if self.failure_metrics.is_hedged {
            let hedges = counts(&|tally| tally.op(op).hedges);
            self.add(
                op.name(),
                "hedges",
                "mean",
                "1",
                self.sample.sampled_mean("hedges", &hedges),
            );
        }
        if !self.failure_metrics.any {
            return;
        }
        let answered = counts(&|tally| tally.op(op).latency.count());
        self.share(op.name(), "availability", &answered);
        if self.failure_metrics.is_retried {
            let retries = counts(&|tally| tally.op(op).retries);
            self.add(
                op.name(),
                "retries",
                "mean",
                "1",
                self.sample.sampled_mean("retries", &retries),
            );
        }
        let reported = self.failure_metrics.kinds;
        for failure in Failure::ALL
            .into_iter()
            .filter(|&failure| reported[failure as usize])
        {
            let failed = counts(&|tally| tally.op(op).failed[failure as usize]);
            self.share(op.name(), failure.name(), &failed);
        }
    }
}
