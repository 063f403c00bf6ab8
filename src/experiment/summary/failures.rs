//! Throughput, error, and data loss metrics, plus the logic that selects which failure kinds to
//! report.

use std::collections::BTreeMap;

use edgelag_base::Failure;
use edgelag_model::case::{Case, MetricKey, MetricName};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters, OpCounters};

use super::scope_table::ScopeTable;
use crate::trials::{CaseTrials, per_trial};

/// The failure metrics to report for each namespace. All cases in a run share one set so that their
/// rows are comparable.
#[derive(Clone, Debug, Default)]
pub struct FailureMetrics {
    by_namespace: BTreeMap<String, NamespaceFailures>,
}

/// Flags that select which failure rows a namespace reports.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NamespaceFailures {
    /// True if at least one case saw a failure or is configured to allow one.
    pub(super) may_fail: bool,
    /// The failure kinds to report, indexed like [`Failure::ALL`].
    pub(super) kinds: [bool; Failure::ALL.len()],
    has_retries: bool,
    has_hedges: bool,
}

impl FailureMetrics {
    /// Collects the failure kinds observed in any of `cases`.
    pub fn new(cases: &[CaseTrials]) -> FailureMetrics {
        let mut failure_metrics = FailureMetrics::default();
        for trials in cases {
            failure_metrics.add(trials);
        }
        failure_metrics
    }

    /// Enables every failure metric for the case's namespaces, whether or not the failure occurred.
    pub(super) fn all_enabled(case: &Case) -> FailureMetrics {
        let mut by_namespace = BTreeMap::new();
        for namespace in &case.namespaces {
            by_namespace.insert(namespace.name.clone(), NamespaceFailures::ALL);
        }
        FailureMetrics { by_namespace }
    }

    /// Records the failure kinds seen in `trials`, which may be a subset of a case's trials.
    pub fn add(&mut self, trials: &CaseTrials) {
        for (index, namespace) in trials.case.namespaces.iter().enumerate() {
            let failures = self.by_namespace.entry(namespace.name.clone()).or_default();
            failures.may_fail |= namespace.may_fail;

            for counters in trials.namespace_counters(index) {
                for op in OpKind::ALL {
                    failures.add(counters.all.op(op));
                }
            }
        }
    }

    pub(super) fn for_namespace(&self, name: &str) -> NamespaceFailures {
        self.by_namespace.get(name).copied().unwrap_or_default()
    }
}

impl NamespaceFailures {
    const ALL: NamespaceFailures = NamespaceFailures {
        may_fail: true,
        kinds: [true; Failure::ALL.len()],
        has_retries: true,
        has_hedges: true,
    };

    fn add(&mut self, counters: &OpCounters) {
        self.has_retries |= counters.retries > 0;
        self.has_hedges |= counters.hedges > 0;

        for failure in Failure::ALL {
            if counters.failed[failure as usize] > 0 {
                self.kinds[failure as usize] = true;
                self.may_fail = true;
            }
        }
    }
}

/// Adds goodput: successful operations per second. The value is 0 if every operation failed, and
/// the row is omitted if none started.
pub(super) fn add_throughput(table: &mut ScopeTable, op: OpKind, counters: &[&LocationCounters]) {
    if counters.iter().all(|trial| trial.op(op).started() == 0) {
        return;
    }

    let successes = per_trial(counters, |trial| trial.op(op).latency.count());
    table.add_per_second(MetricKey::rate(op, MetricName::Throughput), &successes);
}

/// Adds the hedge, retry, and error rows (total and per cause) that `flags` enables.
pub(super) fn add_failures(
    table: &mut ScopeTable,
    op: OpKind,
    counters: &[&LocationCounters],
    flags: NamespaceFailures,
) {
    let trials = per_trial(counters, |trial| trial.op(op));
    if trials.iter().all(|trial| trial.started() == 0) {
        return;
    }

    if flags.has_hedges {
        let hedges = per_trial(&trials, |trial| (trial.hedges, trial.started()));
        table.add_per_operation(MetricKey::mean(op, MetricName::Hedges), &hedges);
    }
    if !flags.may_fail {
        return;
    }

    let errors = per_trial(&trials, |trial| {
        (trial.failed.iter().sum(), trial.started())
    });
    table.add_fraction(MetricKey::rate(op, MetricName::ErrorRate), &errors);

    if flags.has_retries {
        let retries = per_trial(&trials, |trial| (trial.retries, trial.started()));
        table.add_per_operation(MetricKey::mean(op, MetricName::Retries), &retries);
    }

    for failure in Failure::ALL {
        let index = failure as usize;
        if flags.kinds[index] {
            let failed = per_trial(&trials, |trial| (trial.failed[index], trial.started()));
            table.add_fraction(MetricKey::errors_by(op, failure), &failed);
        }
    }
}

/// Adds the fraction of committed writes that were later lost.
pub(super) fn add_lost_writes(table: &mut ScopeTable, counters: &[&NamespaceCounters]) {
    let lost = per_trial(counters, |trial| (trial.lost_writes, trial.commits));
    table.add_fraction(
        MetricKey::rate(OpKind::Write, MetricName::LostWrites),
        &lost,
    );
}
