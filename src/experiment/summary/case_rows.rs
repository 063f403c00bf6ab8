//! Which rows a case has, in the order of `summary.csv`. A subject adds no row where nothing was
//! counted.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{MetricName, Namespace};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, NamespaceTally};
use edgelag_stats::Resolution;

use super::failures::{FailureMetrics, NamespaceFailures};
use super::row::Row;
use super::scope_table::ScopeTable;
use super::{
    caches, conflicts, cost, durations, failures, flows, routing, servers, sessions, staleness,
    time_stale,
};
use crate::incidents::phases::{PhaseTrials, Phases};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, LongestStale, per_trial};

/// The scopes that get rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Detail {
    /// Only all locations together, in each phase.
    Overall,
    /// Also each single location and each station.
    Full,
}

/// Returns the rows of whole trials, followed by those of each phase.
pub(super) fn case_rows(
    outcome: &CaseTrials,
    phases: &Phases,
    failure_metrics: &FailureMetrics,
    detail: Detail,
) -> Vec<Row> {
    let rows_in = |phase| {
        period_rows(
            &PhaseTrials::new(outcome, phases, phase),
            failure_metrics,
            detail,
        )
    };

    let mut rows = rows_in(None);
    rows.extend(cost::rows(outcome, phases));
    rows.extend(phases.iter().flat_map(|phase| rows_in(Some(phase))));
    rows
}

fn period_rows(period: &PhaseTrials, failure_metrics: &FailureMetrics, detail: Detail) -> Vec<Row> {
    let case = period.whole.case;
    let mut rows = Vec::new();
    for index in 0..case.namespaces.len() {
        let namespace = NamespaceTrials::new(period, index, failure_metrics);
        rows.extend(namespace.overall_rows());
        if detail == Detail::Full {
            for location in 0..case.locations.len() {
                rows.extend(namespace.location_rows(location));
            }
        }
    }

    rows.extend(flows::overall_rows(period));
    if detail == Detail::Full {
        rows.extend(flows::location_rows(period));
        rows.extend(servers::rows(period));
    }
    rows
}

/// What all rows of a namespace are made from.
struct NamespaceTrials<'a> {
    period: &'a PhaseTrials<'a>,
    /// The position of the namespace in its case.
    index: usize,
    namespace: &'a Namespace,
    tallies: Vec<&'a NamespaceTally>,
    failures: NamespaceFailures,
    sample: EffectiveSample,
    longest_stale: LongestStale,
}

impl<'a> NamespaceTrials<'a> {
    fn new(
        period: &'a PhaseTrials<'a>,
        index: usize,
        failure_metrics: &FailureMetrics,
    ) -> NamespaceTrials<'a> {
        let outcome = period.whole;
        let namespace = &outcome.case.namespaces[index];
        let mut sample = period.narrow(EffectiveSample::new(outcome, index));
        if period.is_fault_free() {
            sample = sample.with_queue_evidence(period.trials(), NamespaceIx::from_position(index));
        }

        NamespaceTrials {
            period,
            index,
            namespace,
            tallies: period.trials().namespace_tallies(index),
            failures: failure_metrics.of_namespace(&namespace.name),
            sample,
            longest_stale: LongestStale::anywhere(outcome, NamespaceIx::from_position(index)),
        }
    }

    /// The rows over all locations.
    fn overall_rows(&self) -> Vec<Row> {
        let case = self.period.trials().case;
        let tallies = &self.tallies;
        let scope = Scope::for_namespace(&self.namespace.name);
        let mut table =
            ScopeTable::new(self.period.trials(), self.period.scope(scope), self.sample);

        self.add_common_rows(&mut table, &per_trial(tallies, |tally| &tally.all), None);

        staleness::add_not_found(&mut table, tallies);
        if self.namespace.polls() {
            caches::add_polls(&mut table, tallies);
        }
        conflicts::add_siblings(&mut table, tallies);
        caches::add_purges(&mut table, tallies);
        if !case.resets_counters(NamespaceIx::from_position(self.index)) {
            conflicts::add_increments_kept(&mut table, tallies);
        }
        conflicts::add_superseded_writes(&mut table, tallies);
        time_stale::add_visibility(&mut table, tallies, self.longest_stale);
        if case.tests_for_lost_writes(self.namespace) {
            failures::add_lost_writes(&mut table, tallies);
        }

        table.into_rows()
    }

    /// The rows of the location at this position.
    fn location_rows(&self, location: usize) -> Vec<Row> {
        let Some(tallies) = self.period.trials().location_tallies(self.index, location) else {
            return Vec::new();
        };

        let case = self.period.trials().case;
        let scope = Scope::for_namespace(&self.namespace.name).at(&case.locations[location].name);
        let mut table = ScopeTable::new(
            self.period.trials(),
            self.period.scope(scope),
            self.sample.at(&tallies),
        );

        self.add_common_rows(&mut table, &tallies, Some(location));
        table.into_rows()
    }

    /// Adds the rows that exist both for a single location and, with `None`, for all together.
    fn add_common_rows(
        &self,
        table: &mut ScopeTable,
        tallies: &[&LocationTally],
        location: Option<usize>,
    ) {
        for op in OpKind::ALL {
            failures::add_failures(table, op, tallies, self.failures);
            failures::add_throughput(table, op, tallies);

            let is_answered = tallies.iter().any(|tally| tally.op(op).latency.count() > 0);
            if !is_answered {
                continue;
            }
            if matches!(op, OpKind::Read | OpKind::Update) {
                staleness::add_staleness(table, op, tallies);
            }
            durations::add_latency(table, op, tallies);
        }

        durations::add_latency_of_all_writes(table, tallies, |tally, op| &tally.op(op).latency);
        self.add_staleness_window(table, tallies, location);
        conflicts::add_updates(table, self.namespace, tallies);
        caches::add_hits(table, self.namespace, tallies);
        routing::add_routing(table, NamespaceIx::from_position(self.index), tallies);
        sessions::add_violations(table, tallies);
        caches::add_capacity(table, self.period.trials().case, &self.tallies, location);
    }

    fn add_staleness_window(
        &self,
        table: &mut ScopeTable,
        tallies: &[&LocationTally],
        location: Option<usize>,
    ) {
        let case = self.period.trials().case;
        let anywhere = self.longest_stale;

        // Without writes, 0 s would say nothing about the system.
        let is_written = case.write_rate(NamespaceIx::from_position(self.index)) > 0.0;
        if !is_written && anywhere.nanos == 0 {
            return;
        }

        let (longest, resolution) = match location {
            Some(position) => {
                let whole = self
                    .period
                    .whole
                    .location_tallies(self.index, position)
                    .unwrap_or_default();
                (
                    anywhere.at(case, self.namespace, &whole),
                    Resolution::Coarse,
                )
            }
            None => (anywhere, Resolution::Fine),
        };
        let maximum = if self.period.phase.is_some() {
            longest.in_phase(self.namespace, tallies)
        } else {
            longest
        };
        time_stale::add_max_staleness(table, tallies, maximum);
        time_stale::add_windows(
            table,
            MetricName::Staleness,
            &per_trial(tallies, |tally| &tally.stale_times),
            longest,
            resolution,
        );
    }
}
