//! The estimates of one case, with an index.

use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{Duration, NamespaceIx, StationIx};
use edgelag_model::case::{ClientGroup, MetricKey, MetricName, Phase, UnmodeledQueue};
use edgelag_model::station::ServiceKind;
use edgelag_stats::TrialEstimate;

use super::case_rows::{RowDetail, case_rows};
use super::failures::FailureMetrics;
use super::incidents;
use super::overload::{Overload, find_overload};
use super::row::SummaryRow;
use super::servers::{ServerTimeline, server_timelines};
use super::unseen_tails::cover_unseen_tails;
use crate::incidents::downtime::Outage;
use crate::incidents::phases::Phases;
use crate::scope::Scope;
use crate::summary::assumed_capacity::busy_assumed_servers;
use crate::summary::sampled_queues::{cover_model_error, remove_unmodeled};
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
    pub(crate) unmodeled_queue: Option<UnmodeledQueue>,
    /// The downtime of each namespace in each incident.
    pub outages: Vec<Outage>,
    /// How long errors or a backlog last after a cold start, if they occur and then end.
    pub cold_start_time: Option<Duration>,
    pub(crate) overload: Option<Overload>,
    /// The name of busy servers whose capacity is only assumed, which makes the case inconclusive.
    pub(crate) assumed_servers: Option<String>,
    /// The names of the faults that struck in any trial after the warm-up.
    pub(crate) observed_faults: FxHashSet<String>,
    /// The stations whose [`Stall`](edgelag_model::station::Stall) the trials may have missed.
    pub(crate) unseen_stalls: Vec<StationIx>,
    /// The phases in which thresholds must hold, where `None` is the whole run.
    pub checked_phases: Vec<Option<Phase>>,
    /// The phase that shows normal operation. `None` if the case has no incidents.
    pub normal_phase: Option<Phase>,
    /// First the rows of the whole run, then those of phases.
    rows: Vec<SummaryRow>,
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
    pub rows: Vec<SummaryRow>,
}

impl CaseSummary {
    /// Everything that reports show. `failure_metrics` must cover all cases of the run, so that all
    /// of them report the same metrics.
    pub fn new(trials: &CaseTrials, failure_metrics: &FailureMetrics) -> CaseSummary {
        let phases = Phases::new(trials);
        CaseSummary {
            server_timelines: server_timelines(trials, &phases),
            ..CaseSummary::build(trials, &phases, failure_metrics, RowDetail::Full)
        }
    }

    /// Only the rows, for thresholds and objectives. They contain all failure metrics, so a failure
    /// that never occurred has the value 0.
    pub(crate) fn for_thresholds(trials: &CaseTrials) -> CaseSummary {
        CaseSummary::build(
            trials,
            &Phases::new(trials),
            &FailureMetrics::all_enabled(trials.case),
            RowDetail::Full,
        )
    }

    /// Only the rows over all locations.
    pub(super) fn without_locations(
        trials: &CaseTrials,
        failure_metrics: &FailureMetrics,
    ) -> CaseSummary {
        CaseSummary::build(
            trials,
            &Phases::new(trials),
            failure_metrics,
            RowDetail::Overall,
        )
    }

    fn build(
        trials: &CaseTrials,
        phases: &Phases,
        failure_metrics: &FailureMetrics,
        detail: RowDetail,
    ) -> CaseSummary {
        let analyze = |subset: &CaseTrials| {
            let mut rows = case_rows(subset, phases, failure_metrics, detail);
            let (incident_rows, outages) = match detail {
                RowDetail::Full => incidents::rows(subset, phases),
                RowDetail::Overall => Default::default(),
            };
            rows.extend(incident_rows);
            (rows, outages)
        };

        let (mut rows, outages) = analyze(trials);
        rows.sort_by_key(|row| row.scope().phase().is_some());
        match trials.unmodeled_queue() {
            Some(queue) => remove_unmodeled(&mut rows, trials.case, queue),
            None => cover_model_error(&mut rows, trials, |subset| analyze(subset).0),
        }
        cover_unseen_tails(&mut rows, trials.case);
        finalize_intervals(&mut rows, trials);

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

        let overload = find_overload(trials, phases);
        CaseSummary {
            label: trials.case.label.clone(),
            unmodeled_queue: trials.unmodeled_queue().cloned(),
            outages,
            observed_faults: observed_faults(trials),
            unseen_stalls: unseen_stalls(trials),
            cold_start_time: phases.cold_start_time(),
            assumed_servers: busy_assumed_servers(trials.case, &rows, overload.as_ref()),
            overload,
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
        let phases = Phases::new(trials);
        for trial in trials.split_by_trial() {
            let mut rows =
                CaseSummary::build(&trial, &phases, failure_metrics, RowDetail::Full).rows;
            // Recovery is detected in all trials together.
            rows.retain(|row| self.is_reported(row) && row.metric_key() != MetricKey::RECOVERY);
            self.trials.push(TrialRows {
                number: trial.numbers[0],
                rows,
            });
        }
    }

    /// Returns the estimates over whole trials, for comparison with a formula or a measurement that
    /// covers the same time. Users see [`CaseSummary::reported_rows`] instead.
    pub fn rows(&self) -> &[SummaryRow] {
        &self.rows[..self.whole_run_count]
    }

    /// Returns the rows of `summary.csv`, which omit whatever depends on the trial length.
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

    /// Returns true if an overload leaves the metric without a meaningful value.
    pub(crate) fn is_invalid(&self, key: MetricKey) -> bool {
        self.overload
            .as_ref()
            .is_some_and(|overload| overload.invalidates(key))
    }

    /// One estimate, in constant time; `None` if nothing was measured for it.
    pub fn get(&self, scope: &Scope, key: MetricKey) -> Option<&SummaryRow> {
        let &position = self.position_by_key.get(scope)?.get(&key)?;
        Some(&self.rows[position])
    }

    /// The estimates of a metric over the whole run, for all operations and statistics. Like the
    /// following methods, it keeps the order of [`CaseSummary::rows`] and reads no other metric.
    pub fn metric_rows(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.metric_rows_with_phases(metric)
            .filter(|row| row.scope().phase().is_none())
    }

    /// [`CaseSummary::metric_rows`], followed by the estimates of the metric in all phases.
    pub fn metric_rows_with_phases(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.positions_by_metric
            .get(&metric)
            .into_iter()
            .flatten()
            .map(|&position| &self.rows[position])
    }
}

/// Makes guaranteed zeros exact, and widens the other intervals for the run's interim analyses.
fn finalize_intervals(rows: &mut [SummaryRow], trials: &CaseTrials) {
    let case = trials.case;
    let namespaces: FxHashMap<&str, NamespaceIx> = case
        .namespace_indices()
        .map(|index| (case.namespaces[index].name.as_str(), index))
        .collect();
    let is_ruled_out = |row: &SummaryRow| {
        if row.metric_key().counts_failed_flows() {
            let flow = case
                .flows
                .iter()
                .find(|flow| row.scope().flow() == Some(&flow.name));
            return flow.is_some_and(|flow| case.rules_out_failures(flow, row.stat()));
        }
        let index = row.namespace().and_then(|name| namespaces.get(name));
        index.is_some_and(|&index| case.rules_out(index, row.metric_key()))
    };

    for row in rows {
        if row.estimate.value == 0.0 && is_ruled_out(row) {
            row.update_estimate(TrialEstimate::into_exact);
        } else {
            row.update_estimate(|estimate| estimate.with_interim_interval(trials.analyses));
        }
    }
}

fn observed_faults(trials: &CaseTrials) -> FxHashSet<String> {
    let periods = trials.trials.iter().flat_map(|trial| &trial.faults);
    periods
        .filter(|period| {
            period.until > trials.case.warmup.as_nanos()
                && period.from < trials.case.duration.as_nanos()
        })
        .map(|period| trials.case.faults[usize::from(period.fault)].name.clone())
        .collect()
}

/// Lists the stations that served too few requests for their stall to show. The stations of one
/// owner are counted together, because most of them may be nearly idle.
fn unseen_stalls(trials: &CaseTrials) -> Vec<StationIx> {
    /// With this many expected, only one run in 3,000 has none.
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
