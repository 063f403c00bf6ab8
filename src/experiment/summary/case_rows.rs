//! Assembles a case's rows in `summary.csv` order. Metrics with no data are omitted.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{MetricName, Namespace};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::tests_for_lost_writes;
use edgelag_plan::writes::resets_counters;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters};
use edgelag_stats::Resolution;

use super::early_recovery::EarlyRows;
use super::failures::{FailureMetrics, NamespaceFailures};
use super::row::SummaryRow;
use super::scope_table::ScopeTable;
use super::{
    caches, conflicts, cost, durations, failures, flows, routing, servers, sessions, staleness,
    time_stale,
};
use crate::incidents::phases::{PhaseTrials, Phases};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, MaxStaleness, per_trial};

/// Controls how finely a summary is broken down.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RowDetail {
    /// Only the rows aggregated across locations, for the whole run and for each phase.
    Overall,
    /// Aggregates plus per-location and per-station rows.
    Full,
}

/// Says which rows a case has and what time each covers. It comes from all trials, and applies to
/// any subset of them.
pub(super) struct RowLayout<'a> {
    pub(super) phases: Phases,
    pub(super) early_rows: EarlyRows,
    pub(super) detail: RowDetail,
    failure_metrics: &'a FailureMetrics,
}

impl<'a> RowLayout<'a> {
    pub(super) fn new(
        trials: &CaseTrials,
        failure_metrics: &'a FailureMetrics,
        detail: RowDetail,
    ) -> RowLayout<'a> {
        let phases = Phases::new(trials);
        let early_rows = EarlyRows::choose(trials, &phases, |period| {
            period_rows(period, failure_metrics, detail)
        });
        RowLayout {
            phases,
            early_rows,
            detail,
            failure_metrics,
        }
    }
}

/// Builds the whole-run rows, followed by the rows for each phase.
pub(super) fn case_rows(trials: &CaseTrials, layout: &RowLayout) -> Vec<SummaryRow> {
    let phases = &layout.phases;
    let rows_in = |period: PhaseTrials| period_rows(&period, layout.failure_metrics, layout.detail);

    let mut rows = rows_in(PhaseTrials::new(trials, phases, None));
    rows.extend(cost::rows(trials, phases));
    rows.extend(super::daily_limits::rows(trials));
    for phase in phases.iter() {
        let whole = rows_in(PhaseTrials::new(trials, phases, Some(phase)));
        rows.extend(match PhaseTrials::early(trials, phases, phase) {
            Some(early) => layout.early_rows.apply(whole, rows_in(early)),
            None => whole,
        });
    }
    rows
}

fn period_rows(
    period: &PhaseTrials,
    failure_metrics: &FailureMetrics,
    detail: RowDetail,
) -> Vec<SummaryRow> {
    let case = period.full_trials.case;
    let mut rows = Vec::new();
    for index in 0..case.namespaces.len() {
        let namespace = NamespaceTrials::new(period, index, failure_metrics);
        rows.extend(namespace.overall_rows());
        if detail == RowDetail::Full {
            for location in 0..case.locations.len() {
                rows.extend(namespace.location_rows(location));
            }
        }
    }

    rows.extend(flows::overall_rows(period));
    if detail == RowDetail::Full {
        rows.extend(flows::location_rows(period));
        rows.extend(servers::rows(period));
    }
    rows
}

/// One namespace's trial data, for either a single phase or the whole run.
struct NamespaceTrials<'a> {
    period: &'a PhaseTrials<'a>,
    /// Index into `Case::namespaces`.
    index: usize,
    namespace: &'a Namespace,
    counters: Vec<&'a NamespaceCounters>,
    failures: NamespaceFailures,
    sample: EffectiveSample,
    longest_stale: MaxStaleness,
}

impl<'a> NamespaceTrials<'a> {
    fn new(
        period: &'a PhaseTrials<'a>,
        index: usize,
        failure_metrics: &FailureMetrics,
    ) -> NamespaceTrials<'a> {
        let trials = period.full_trials;
        let namespace = &trials.case.namespaces[index];
        let mut sample = period.scale_sample(EffectiveSample::new(trials, index));
        if period.is_fault_free() {
            sample = sample.with_queue_evidence(period.trials(), NamespaceIx::from_position(index));
        }

        NamespaceTrials {
            period,
            index,
            namespace,
            counters: period.trials().namespace_counters(index),
            failures: failure_metrics.for_namespace(&namespace.name),
            sample,
            longest_stale: MaxStaleness::for_namespace(trials, NamespaceIx::from_position(index)),
        }
    }

    /// Builds the rows aggregated across locations.
    fn overall_rows(&self) -> Vec<SummaryRow> {
        let case = self.period.trials().case;
        let counters = &self.counters;
        let scope = Scope::for_namespace(&self.namespace.name);
        let mut table =
            ScopeTable::new(self.period.trials(), self.period.scope(scope), self.sample);

        self.add_common_rows(&mut table, &per_trial(counters, |trial| &trial.all), None);

        staleness::add_not_found(&mut table, counters);
        if self.namespace.polls() {
            caches::add_polls(&mut table, counters);
        }
        conflicts::add_siblings(&mut table, counters);
        caches::add_purges(&mut table, counters);
        if !resets_counters(case, NamespaceIx::from_position(self.index)) {
            conflicts::add_increments_kept(&mut table, counters);
        }
        conflicts::add_superseded_writes(&mut table, counters);
        time_stale::add_visibility(&mut table, counters, self.longest_stale);
        if tests_for_lost_writes(case, self.namespace) {
            failures::add_lost_writes(&mut table, counters);
        }

        table.into_rows()
    }

    /// Builds the rows for one location, given its index in the case.
    fn location_rows(&self, location: usize) -> Vec<SummaryRow> {
        let Some(counters) = self.period.trials().location_counters(self.index, location) else {
            return Vec::new();
        };

        let case = self.period.trials().case;
        let scope = Scope::for_namespace(&self.namespace.name).at(&case.locations[location].name);
        let mut table = ScopeTable::new(
            self.period.trials(),
            self.period.scope(scope),
            self.sample.at_location(&counters),
        );

        self.add_common_rows(&mut table, &counters, Some(location));
        table.into_rows()
    }

    /// Adds the metrics that are reported both per location and in aggregate (`location` is
    /// `None`).
    fn add_common_rows(
        &self,
        table: &mut ScopeTable,
        counters: &[&LocationCounters],
        location: Option<usize>,
    ) {
        for op in OpKind::ALL {
            failures::add_failures(table, op, counters, self.failures);
            failures::add_throughput(table, op, counters);

            let has_successes = counters
                .iter()
                .any(|trial| trial.op(op).latency.count() > 0);
            if !has_successes {
                continue;
            }
            if matches!(op, OpKind::Read | OpKind::Update) {
                staleness::add_staleness(table, op, counters);
            }
            durations::add_latency(table, op, counters);
        }

        durations::add_combined_write_latency(table, counters, |trial, op| &trial.op(op).latency);
        self.add_staleness_window(table, counters, location);
        conflicts::add_updates(table, self.namespace, counters);
        caches::add_hits(table, self.namespace, counters);
        routing::add_routing(table, NamespaceIx::from_position(self.index), counters);
        sessions::add_violations(table, counters);
        caches::add_capacity(table, self.period.trials().case, &self.counters, location);
    }

    fn add_staleness_window(
        &self,
        table: &mut ScopeTable,
        counters: &[&LocationCounters],
        location: Option<usize>,
    ) {
        let case = self.period.trials().case;
        let plan = &case.plan.namespaces[self.index];
        let overall_longest = self.longest_stale;

        // A read-only workload is trivially fresh, so reporting 0 s would be misleading.
        let has_writes = case.write_rate(NamespaceIx::from_position(self.index)) > 0.0;
        if !has_writes && overall_longest.nanos == 0 {
            return;
        }

        let (longest, resolution) = match location {
            Some(position) => {
                let whole_run_counters = self
                    .period
                    .full_trials
                    .location_counters(self.index, position)
                    .unwrap_or_default();
                (
                    overall_longest.at_location(case, plan, &whole_run_counters),
                    Resolution::Coarse,
                )
            }
            None => (overall_longest, Resolution::Fine),
        };
        let maximum = if self.period.phase.is_some() {
            longest.in_phase(plan, counters)
        } else {
            longest
        };
        time_stale::add_max_staleness(table, counters, maximum);
        time_stale::add_windows(
            table,
            MetricName::Staleness,
            &per_trial(counters, |trial| &trial.stale_times),
            longest,
            resolution,
        );
    }
}
