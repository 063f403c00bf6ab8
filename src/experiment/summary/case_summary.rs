//! Builds a case's summary rows and indexes them for constant-time lookup.

use rustc_hash::FxHashMap;

use edgelag_base::StationIx;
use edgelag_model::case::{ClientGroup, MetricKey, MetricName, Phase, UnmodeledQueue};
use edgelag_model::station::ServiceKind;
use edgelag_plan::guarantees::{rules_out, rules_out_failures};
use edgelag_stats::TrialEstimate;

use super::case_rows::{RowDetail, RowLayout, case_rows};
use super::failures::FailureMetrics;
use super::incidents;
use super::overload::{Overload, find_overload};
use super::plateaus::{SkippedTime, Support};
use super::row::SummaryRow;
use super::servers::{ServerTimeline, server_timelines};
use super::shortfall::Shortfall;
use super::storms::{Storm, possible_storms};
use super::unseen_tails::cover_unseen_tails;
use crate::faults::exposure::FaultExposure;
use crate::incidents::downtime::Outage;
use crate::incidents::recovery::never;
use crate::scope::Scope;
use crate::summary::assumed_capacity::busy_assumed_servers;
use crate::summary::sampled_queues::{cover_model_error, remove_unmodeled};
use crate::trials::CaseTrials;

/// The estimates and diagnostics for one case.
#[derive(Clone, Debug)]
pub struct CaseSummary {
    /// The case label. Empty in a single-case run.
    pub label: String,
    /// Per-station load over simulated time.
    pub server_timelines: Vec<ServerTimeline>,
    /// Per-trial values. Empty until `Summary::add_trials` fills them in.
    pub trials: Vec<TrialRows>,
    /// A queue that sampling can't reproduce. Rows that depend on it are omitted.
    pub(crate) unmodeled_queue: Option<UnmodeledQueue>,
    /// What the trials can't show because they were fast-forwarded. Those rows are omitted, too.
    pub(crate) skipped_time: SkippedTime,
    /// Downtime per namespace and incident.
    pub outages: Vec<Outage>,
    pub(crate) overload: Option<Overload>,
    /// The time that the trials lacked.
    pub(crate) shortfall: Shortfall,
    /// The name of a busy station whose capacity is a preset's guess. If set, the case is
    /// inconclusive.
    pub(crate) assumed_servers: Option<String>,
    /// The storms that a random queue spike could start, although the trials missed them. In the
    /// namespaces that their stations serve, no measured value can pass a threshold.
    pub(crate) storms: Vec<Storm>,
    /// How much the trials saw of the random faults.
    pub(crate) fault_exposure: FaultExposure,
    /// Stations that served too few requests to reliably exhibit a
    /// [`Stall`](edgelag_model::station::Stall).
    pub(crate) unseen_stalls: Vec<StationIx>,
    /// The phases that thresholds are checked in. A `None` entry means the whole run.
    pub checked_phases: Vec<Option<Phase>>,
    /// The phase that represents normal operation, or `None` if the case has no incidents.
    pub normal_phase: Option<Phase>,
    /// The first `whole_run_count` rows cover the whole run. The rest are per-phase.
    rows: Vec<SummaryRow>,
    whole_run_count: usize,
    position_by_key: FxHashMap<Scope, FxHashMap<MetricKey, usize>>,
    positions_by_metric: FxHashMap<MetricName, Vec<usize>>,
}

/// Summary rows computed from a single trial.
#[derive(Clone, Debug)]
pub struct TrialRows {
    /// The zero-based trial number.
    pub number: u32,
    /// The trial's values, in the same order as the case's rows.
    pub rows: Vec<SummaryRow>,
}

impl CaseSummary {
    /// Builds a full summary for reporting. `failure_metrics` must be collected from all cases in
    /// the run, so that they all report the same metrics.
    pub fn new(trials: &CaseTrials, failure_metrics: &FailureMetrics) -> CaseSummary {
        let layout = RowLayout::new(trials, failure_metrics, RowDetail::Full);
        let mut summary = CaseSummary::build(trials, &layout);
        if summary.skipped_time.is_steady() && summary.unmodeled_queue.is_none() {
            summary.server_timelines = server_timelines(trials, &layout);
        }
        summary
    }

    /// Builds a summary without timelines, for evaluating thresholds and objectives. Every failure
    /// metric is included, so a failure that never occurred reads as 0.
    pub(crate) fn for_thresholds(trials: &CaseTrials) -> CaseSummary {
        let failure_metrics = FailureMetrics::all_enabled(trials.case);
        let layout = RowLayout::new(trials, &failure_metrics, RowDetail::Full);
        CaseSummary::build(trials, &layout)
    }

    /// Builds a summary with only the rows aggregated across locations.
    pub(super) fn without_locations(
        trials: &CaseTrials,
        failure_metrics: &FailureMetrics,
    ) -> CaseSummary {
        let layout = RowLayout::new(trials, failure_metrics, RowDetail::Overall);
        CaseSummary::build(trials, &layout)
    }

    fn build(trials: &CaseTrials, layout: &RowLayout) -> CaseSummary {
        let mut summary =
            CaseSummary::with_queue(trials, layout, trials.unmodeled_queue().cloned());

        // Whether a storm is possible depends on the measured load, and can invalidate other rows.
        let storms = possible_storms(trials.case, &summary);
        let mut queues = storms
            .iter()
            .filter_map(|storm| storm.unmodeled_queue(trials.case));
        if let (None, Some(queue)) = (&summary.unmodeled_queue, queues.next()) {
            summary = CaseSummary::with_queue(trials, layout, Some(queue));
        }
        CaseSummary { storms, ..summary }
    }

    fn with_queue(
        trials: &CaseTrials,
        layout: &RowLayout,
        unmodeled_queue: Option<UnmodeledQueue>,
    ) -> CaseSummary {
        let phases = &layout.phases;
        let analyze = |subset: &CaseTrials| {
            let mut rows = case_rows(subset, layout);
            let (incident_rows, outages) = match layout.detail {
                RowDetail::Full => incidents::rows(subset, phases),
                RowDetail::Overall => Default::default(),
            };
            rows.extend(incident_rows);
            (rows, outages)
        };

        let (mut rows, mut outages) = analyze(trials);
        rows.sort_by_key(|row| row.scope().phase().is_some());
        match &unmodeled_queue {
            Some(queue) => remove_unmodeled(&mut rows, trials.case, queue),
            None => cover_model_error(&mut rows, trials, |subset| analyze(subset).0),
        }
        cover_unseen_tails(&mut rows, trials.case);
        finalize_intervals(&mut rows, trials);

        let skipped_time = SkippedTime::new(trials, phases);
        skipped_time.restrict(&mut rows);
        if !matches!(
            skipped_time.support(MetricKey::DOWNTIME, None),
            Support::Full | Support::LowerBound
        ) {
            outages.clear();
        }

        // The state after an unsteady plateau isn't the true one.
        let overload = find_overload(trials, phases)
            .filter(|overload| !overload.follows_incident || skipped_time.is_steady());
        if overload
            .as_ref()
            .is_some_and(|overload| overload.follows_incident)
        {
            mark_no_recovery(&mut rows);
        }
        let shortfall = Shortfall::find(&mut rows, trials, phases);

        let mut position_by_key: FxHashMap<Scope, FxHashMap<MetricKey, usize>> =
            FxHashMap::default();
        let mut positions_by_metric: FxHashMap<MetricName, Vec<usize>> = FxHashMap::default();
        for (position, row) in rows.iter().enumerate() {
            let scope_index = position_by_key.entry(row.scope().clone()).or_default();
            let duplicate = scope_index.insert(row.metric_key(), position);
            debug_assert!(duplicate.is_none(), "two rows have the key {:?}", row.key);

            positions_by_metric
                .entry(row.metric())
                .or_default()
                .push(position);
        }

        CaseSummary {
            label: trials.case.label.clone(),
            unmodeled_queue,
            skipped_time,
            outages,
            fault_exposure: FaultExposure::new(trials, None),
            unseen_stalls: unseen_stalls(trials),
            assumed_servers: busy_assumed_servers(trials.case, &rows, overload.as_ref()),
            overload,
            shortfall,
            storms: Vec::new(),
            checked_phases: phases.threshold_phases(),
            normal_phase: phases.has_incidents().then(|| phases.normal()),
            server_timelines: Vec::new(),
            trials: Vec::new(),
            whole_run_count: rows.partition_point(|row| row.scope().phase().is_none()),
            rows,
            position_by_key,
            positions_by_metric,
        }
    }

    pub(super) fn add_trials(&mut self, trials: &CaseTrials, failure_metrics: &FailureMetrics) {
        let layout = RowLayout::new(trials, failure_metrics, RowDetail::Full);
        for trial in trials.split_by_trial() {
            let mut rows = CaseSummary::build(&trial, &layout).rows;
            // Recovery detection pools all trials, so there is no per-trial recovery time.
            rows.retain(|row| self.is_reported(row) && row.metric_key() != MetricKey::RECOVERY);
            self.trials.push(TrialRows {
                number: trial.numbers[0],
                rows,
            });
        }
    }

    /// Returns the unfiltered whole-run rows, for validation against a formula or measurement over
    /// the same time span. For user-facing output, use [`CaseSummary::reported_rows`].
    pub fn rows(&self) -> &[SummaryRow] {
        &self.rows[..self.whole_run_count]
    }

    /// Iterates over the rows written to `summary.csv`. Values that depend on trial length, such as
    /// a whole-run average that dilutes an incident, are skipped.
    pub fn reported_rows(&self) -> impl Iterator<Item = &SummaryRow> {
        self.rows.iter().filter(|row| self.is_reported(row))
    }

    pub(crate) fn get_reported(&self, scope: &Scope, key: MetricKey) -> Option<&SummaryRow> {
        self.get(scope, key).filter(|row| self.is_reported(row))
    }

    fn is_reported(&self, row: &SummaryRow) -> bool {
        let is_diluted = self.normal_phase.is_some()
            && row.scope().phase().is_none()
            && row.metric_key().is_time_average();
        !is_diluted && !self.is_invalid(row.metric_key())
    }

    /// Returns true if an overload makes this metric meaningless.
    pub(crate) fn is_invalid(&self, key: MetricKey) -> bool {
        self.overload
            .as_ref()
            .is_some_and(|overload| overload.invalidates(key))
    }

    /// Looks up a row in constant time. Returns `None` if the metric wasn't measured in `scope`.
    pub fn get(&self, scope: &Scope, key: MetricKey) -> Option<&SummaryRow> {
        let &position = self.position_by_key.get(scope)?.get(&key)?;
        Some(&self.rows[position])
    }

    /// Iterates over the whole-run rows for `metric`, across all operations and statistics, in
    /// [`CaseSummary::rows`] order. An index avoids scanning other metrics.
    pub fn metric_rows(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.metric_rows_with_phases(metric)
            .filter(|row| row.scope().phase().is_none())
    }

    /// Iterates over [`CaseSummary::metric_rows`], then over the metric's per-phase rows.
    pub fn metric_rows_with_phases(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.positions_by_metric
            .get(&metric)
            .into_iter()
            .flatten()
            .map(|&position| &self.rows[position])
    }
}

/// Marks structural zeros (events that the case rules out) as exact, and widens all other intervals
/// to correct for repeated interim analyses.
fn finalize_intervals(rows: &mut [SummaryRow], trials: &CaseTrials) {
    let case = trials.case;
    let is_ruled_out = |row: &SummaryRow| {
        if row.metric_key().counts_failed_flows() {
            let flow = case
                .flows
                .iter()
                .find(|flow| row.scope().flow() == Some(&flow.name));
            return flow.is_some_and(|flow| rules_out_failures(case, flow, row.stat()));
        }
        let index = row.namespace().and_then(|name| case.find_namespace(name));
        index.is_some_and(|index| rules_out(case, index, row.metric_key()))
    };

    for row in rows {
        if row.estimate.value == 0.0 && is_ruled_out(row) {
            row.update_estimate(TrialEstimate::into_exact);
        } else {
            row.update_estimate(|estimate| estimate.with_interim_interval(trials.analyses));
        }
    }
}

/// Marks each unfinished recovery as final. An overload that outlasts its cause sustains itself.
fn mark_no_recovery(rows: &mut [SummaryRow]) {
    for row in rows {
        if row.metric_key() == MetricKey::RECOVERY && row.estimate.value.is_infinite() {
            row.estimate = never(row.estimate);
        }
    }
}

/// Finds stations that served too few requests to reliably hit a rare stall. Stations with the same
/// `StationOwner` are counted together, because most of them may be nearly idle.
fn unseen_stalls(trials: &CaseTrials) -> Vec<StationIx> {
    /// With this many expected stalls, only about 1 run in 3,000 (e^-8) sees none.
    const MIN_EXPECTED_STALLS: f64 = 8.0;

    let case = trials.case;
    let stations = (0..case.stations.len()).map(StationIx::from_position);
    let write_rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::writes_per_second)
        .sum();
    let op_rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();

    let is_unseen = |&station: &StationIx| {
        let spec = &case.stations[station];
        let Some(stall) = spec.stall() else {
            return false;
        };

        let peers = stations
            .clone()
            .filter(|&other| case.stations[other].owner == spec.owner);
        let served: u64 = peers
            .flat_map(|peer| trials.station_counters(peer))
            .map(|counters| counters.waits.count())
            .sum();
        let fraction = if stall.kind == ServiceKind::ReplicaWrite {
            write_rate / op_rate
        } else {
            1.0
        };
        let simulated_requests =
            fraction * served as f64 / case.max_typical_weights().read_weight();
        simulated_requests > 0.0 && simulated_requests < MIN_EXPECTED_STALLS * stall.requests
    };
    stations.clone().filter(is_unseen).collect()
}
