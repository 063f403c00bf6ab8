//! Which rows a case has, in the order of `summary.csv`. A subject adds no row where nothing was
//! counted.

use edgelag_base::NamespaceIx;
use edgelag_model::case::Namespace;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, NamespaceTally};
use edgelag_stats::Resolution;

use super::failures::{FailureMetrics, NamespaceFailures};
use super::row::Row;
use super::scope_table::ScopeTable;
use super::{
    caches, conflicts, cost, durations, failures, flows, incidents, routing, servers, sessions,
    staleness, time_stale,
};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, LongestStale, per_trial};

/// The scopes that get rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Detail {
    /// Only all locations together, over the whole run.
    Overall,
    /// Also each single location, and each phase.
    Full,
}

/// The estimates from all trials of `outcome` together, without those that an unknown queue
/// affects. Those of phases come last.
pub(super) fn case_rows(
    outcome: &CaseTrials,
    failure_metrics: &FailureMetrics,
    detail: Detail,
) -> Vec<Row> {
    let mut rows = measured_rows(outcome, failure_metrics, detail);
    if let Some(queue) = outcome.unknown_queue() {
        rows.retain(|row| !queue.affects(row.measure()));
    }
    rows
}

fn measured_rows(
    outcome: &CaseTrials,
    failure_metrics: &FailureMetrics,
    detail: Detail,
) -> Vec<Row> {
    let mut rows = Vec::new();

    for index in 0..outcome.case.namespaces.len() {
        let namespace = NamespaceTrials::new(outcome, index, failure_metrics);
        rows.extend(namespace.overall_rows());

        if detail == Detail::Full {
            for location in 0..outcome.case.locations.len() {
                rows.extend(namespace.location_rows(location));
            }
        }
    }

    rows.extend(cost::rows_of_all_namespaces(outcome));
    rows.extend(flows::overall_rows(outcome));
    if detail == Detail::Overall {
        return rows;
    }
    rows.extend(flows::location_rows(outcome));
    rows.extend(servers::rows(outcome));

    for (index, namespace) in outcome.case.namespaces.iter().enumerate() {
        let reported = failure_metrics.of_namespace(&namespace.name);
        rows.extend(incidents::phase_rows(outcome, index, reported));
    }
    rows.extend(flows::phase_rows(outcome));
    rows.extend(servers::phase_rows(outcome));
    rows
}

/// What all rows of a namespace are made from.
struct NamespaceTrials<'a> {
    outcome: &'a CaseTrials<'a>,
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
        outcome: &'a CaseTrials<'a>,
        index: usize,
        failure_metrics: &FailureMetrics,
    ) -> NamespaceTrials<'a> {
        let namespace = &outcome.case.namespaces[index];
        NamespaceTrials {
            outcome,
            index,
            namespace,
            tallies: outcome.namespace_tallies(index),
            failures: failure_metrics.of_namespace(&namespace.name),
            sample: EffectiveSample::new(outcome, index),
            longest_stale: LongestStale::anywhere(outcome, NamespaceIx::from_position(index)),
        }
    }

    /// The rows over all locations.
    fn overall_rows(&self) -> Vec<Row> {
        let case = self.outcome.case;
        let tallies = &self.tallies;
        let scope = Scope::for_namespace(&self.namespace.name);
        let mut table = ScopeTable::new(case, scope, self.sample);

        self.add_common_rows(&mut table, &per_trial(tallies, |tally| &tally.all), None);

        staleness::add_not_found(&mut table, tallies);
        caches::add_origin_peak(&mut table, tallies);
        if self.namespace.polls() {
            caches::add_polls(&mut table, tallies);
        }
        conflicts::add_siblings(&mut table, tallies);
        caches::add_purges(&mut table, tallies);
        conflicts::add_increments_kept(&mut table, tallies);
        conflicts::add_superseded_writes(&mut table, tallies);
        time_stale::add_visibility(&mut table, tallies);
        if case.tests_for_lost_writes(self.namespace) {
            failures::add_lost_writes(&mut table, tallies);
        }
        cost::add_cost(&mut table, self.outcome, self.index);
        failures::add_recovery(&mut table, self.outcome, self.index);
        incidents::add_failed_after(&mut table, tallies, self.failures);
        incidents::add_longest_outage(&mut table, tallies);

        table.into_rows()
    }

    /// The rows of the location at this position.
    fn location_rows(&self, location: usize) -> Vec<Row> {
        let Some(tallies) = self.outcome.location_tallies(self.index, location) else {
            return Vec::new();
        };

        let case = self.outcome.case;
        let scope = Scope::for_namespace(&self.namespace.name).at(&case.locations[location].name);
        let mut table = ScopeTable::new(case, scope, self.sample.at(&tallies));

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
        caches::add_hits(table, tallies);
        routing::add_routing(table, NamespaceIx::from_position(self.index), tallies);
        sessions::add_violations(table, tallies);
        caches::add_capacity(table, self.outcome.case, &self.tallies, location);
    }

    fn add_staleness_window(
        &self,
        table: &mut ScopeTable,
        tallies: &[&LocationTally],
        location: Option<usize>,
    ) {
        let case = self.outcome.case;
        let anywhere = self.longest_stale;

        // Without writes, 0 s would say nothing about the system.
        let is_written = case.write_rate(NamespaceIx::from_position(self.index)) > 0.0;
        if !is_written && anywhere.nanos == 0 {
            return;
        }

        if location.is_some() {
            let longest = anywhere.at(case, self.namespace, tallies);
            time_stale::add_staleness_window(table, tallies, longest, Resolution::Coarse);
        } else {
            time_stale::add_staleness_window(table, tallies, anywhere, Resolution::Fine);
        }
    }
}
