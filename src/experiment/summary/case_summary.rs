//! The estimates of one case, with an index.

use rustc_hash::FxHashMap;

use edgelag_model::case::{MetricKey, MetricName, Phase, RowSelection, UnknownQueue};

use super::case_rows::{Detail, case_rows};
use super::failures::FailureMetrics;
use super::row::Row;
use super::servers::{ServerTimeline, server_timelines};
use crate::scope::Scope;
use crate::trials::CaseTrials;

/// The estimates of one case.
#[derive(Clone, Debug)]
pub struct CaseSummary {
    /// The label of the case; empty if there is only one.
    pub label: String,
    /// The load of servers over simulated time.
    pub server_timelines: Vec<ServerTimeline>,
    /// The values of single trials; empty unless they were requested.
    pub trials: Vec<TrialRows>,
    /// The queue because of which rows are missing, if any.
    pub(crate) unknown_queue: Option<UnknownQueue>,
    /// First the rows of the whole run, then those of phases.
    rows: Vec<Row>,
    whole_run_count: usize,
    position_by_key: FxHashMap<Scope, FxHashMap<MetricKey, usize>>,
    positions_by_metric: FxHashMap<MetricName, Vec<usize>>,
}

/// The values of one trial alone.
#[derive(Clone, Debug)]
pub struct TrialRows {
    /// The number of the trial, from 0.
    pub number: u32,
    /// Its values, in the order of the estimates.
    pub rows: Vec<Row>,
}

impl CaseSummary {
    /// Everything that reports show. `failure_metrics` must cover all cases of the run, so that all
    /// of them report the same metrics.
    pub fn new(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> CaseSummary {
        let rows = all_rows(outcome, failure_metrics);
        CaseSummary {
            server_timelines: server_timelines(outcome),
            ..CaseSummary::from_rows(outcome, rows)
        }
    }

    /// Only the rows, for thresholds and objectives. They contain all failure metrics, so a failure
    /// that never occurred has the value 0.
    pub(crate) fn for_thresholds(outcome: &CaseTrials) -> CaseSummary {
        let rows = all_rows(outcome, &FailureMetrics::all_of(outcome.case));
        CaseSummary::from_rows(outcome, rows)
    }

    /// Only the rows over all locations.
    pub(super) fn without_locations(
        outcome: &CaseTrials,
        failure_metrics: &FailureMetrics,
    ) -> CaseSummary {
        let rows = case_rows(outcome, failure_metrics, Detail::Overall);
        CaseSummary::from_rows(outcome, rows)
    }

    fn from_rows(outcome: &CaseTrials, rows: Vec<Row>) -> CaseSummary {
        let mut position_by_key: FxHashMap<Scope, FxHashMap<MetricKey, usize>> =
            FxHashMap::default();
        let mut positions_by_metric: FxHashMap<MetricName, Vec<usize>> = FxHashMap::default();
        for (position, row) in rows.iter().enumerate() {
            let in_scope = position_by_key.entry(row.scope().clone()).or_default();
            let earlier = in_scope.insert(row.measure(), position);
            debug_assert!(earlier.is_none(), "two rows have the key {:?}", row.key);

            positions_by_metric
                .entry(row.metric())
                .or_default()
                .push(position);
        }

        CaseSummary {
            label: outcome.case.label.clone(),
            unknown_queue: outcome.unknown_queue().cloned(),
            server_timelines: Vec::new(),
            trials: Vec::new(),
            whole_run_count: rows.partition_point(|row| row.scope().phase().is_none()),
            rows,
            position_by_key,
            positions_by_metric,
        }
    }

    pub(super) fn add_trials(&mut self, outcome: &CaseTrials, failure_metrics: &FailureMetrics) {
        for trial in outcome.one_by_one() {
            self.trials.push(TrialRows {
                number: trial.numbers[0],
                rows: all_rows(&trial, failure_metrics),
            });
        }
    }

    /// All estimates of the whole run, ordered by namespace and location. Those over all locations
    /// come first in each namespace; those of all namespaces together and of flows come last.
    pub fn rows(&self) -> &[Row] {
        &self.rows[..self.whole_run_count]
    }

    /// [`CaseSummary::rows`], followed by the estimates of all phases.
    pub(crate) fn rows_with_phases(&self) -> &[Row] {
        &self.rows
    }

    /// One estimate, in constant time; `None` if nothing was measured for it.
    pub fn get(&self, scope: &Scope, measure: MetricKey) -> Option<&Row> {
        let &position = self.position_by_key.get(scope)?.get(&measure)?;
        Some(&self.rows[position])
    }

    /// The estimates of a metric over the whole run, for all operations and statistics. Like the
    /// following methods, it keeps the order of [`CaseSummary::rows`] and reads no other metric.
    pub fn of_metric(&self, metric: MetricName) -> impl Iterator<Item = &Row> {
        self.of_metric_with_phases(metric)
            .filter(|row| row.scope().phase().is_none())
    }

    /// [`CaseSummary::of_metric`], followed by the estimates of the metric in all phases.
    pub fn of_metric_with_phases(&self, metric: MetricName) -> impl Iterator<Item = &Row> {
        self.positions_by_metric
            .get(&metric)
            .into_iter()
            .flatten()
            .map(|&position| &self.rows[position])
    }

    /// The estimates that a selection names in a phase; `None` stands for the whole run. Without a
    /// namespace in the selection, these are the rows for all namespaces together if there are any.
    pub fn selected_in(&self, phase: Option<&Phase>, selection: &RowSelection) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self
            .of_metric_with_phases(selection.metric.id)
            .filter(|row| row.matches(selection, phase))
            .collect();

        // Shared servers at a location are no total of the namespaces' own.
        let is_total = |row: &&Row| row.namespace().is_none() && row.location().is_none();
        if rows.iter().any(is_total) {
            rows.retain(|row| row.namespace().is_none());
        }
        rows
    }
}

/// The estimates in all scopes. Their intervals allow for the interim analyses of the run.
fn all_rows(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> Vec<Row> {
    let mut rows = case_rows(outcome, failure_metrics, Detail::Full);
    for row in &mut rows {
        row.change(|sampled| sampled.with_interim_interval(outcome.analyses));
    }
    rows
}
