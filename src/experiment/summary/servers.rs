//! Server load metrics: per-station utilization and queueing, and per-location egress.

use edgelag_base::{StationIx, Time};
use edgelag_model::case::{MetricKey, MetricName, OpLabel, Phase, Stat, TimeGrid, slice_width};
use edgelag_model::station::StationSpec;
use edgelag_sim::counters::StationCounters;
use edgelag_stats::{IntervalEstimate, estimate_ratio, ratio_with_interval};

use super::case_rows::RowLayout;
use super::durations;
use super::row::SummaryRow;
use super::scope_table::ScopeTable;
use super::utilization::LoadSeries;
use crate::curves::{TimelineMetric, TimelinePoint};
use crate::incidents::phases::PhaseTrials;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// A station's load over simulated time.
#[derive(Clone, Debug)]
pub struct ServerTimeline {
    /// Identifies the station. See [`Scope::from_station`].
    pub scope: Scope,
    /// Utilization and mean queue length per time slice.
    pub points: Vec<TimelinePoint>,
}

/// Builds the rows for every concurrency-limited station and every egress link.
pub(super) fn rows(period: &PhaseTrials) -> Vec<SummaryRow> {
    let trials = period.trials();
    let case = trials.case;

    let mut rows = Vec::new();
    for (index, _) in case.limited_stations() {
        let station = &case.stations[index];
        let counters = trials.station_counters(index);
        let sample = period.scale_sample(EffectiveSample::for_station(case, &counters));
        let mut table = ScopeTable::new(
            trials,
            period.scope(Scope::from_station(case, station)),
            sample,
        );

        let load = LoadSeries::new(period.full_trials, period.grid, index, &period.bins);
        table.add(
            MetricKey::UTILIZATION,
            load.utilization(period.phase.as_ref().map(|phase| phase.stage)),
        );
        let lengths = queue_lengths(period.full_trials, period.grid, index, &period.bins);
        add_queue(&mut table, station, &counters, &lengths, period.seconds());
        rows.extend(table.into_rows());
    }

    for at in case.locations_with_egress() {
        let scope = Scope::ALL.at(&case.locations[at].name);
        let mut table = ScopeTable::new(
            trials,
            period.scope(scope),
            EffectiveSample::for_link(trials),
        );

        let egress = per_trial(&trials.trials, |trial| trial.egress[at].total);
        table.add_per_second(
            MetricKey::for_all_ops(MetricName::Egress, Stat::Rate),
            &egress,
        );
        rows.extend(table.into_rows());
    }
    rows
}

fn add_queue(
    table: &mut ScopeTable,
    station: &StationSpec,
    counters: &[&StationCounters],
    lengths: &[(f64, u64)],
    seconds: f64,
) {
    // If no simulated request had to wait, the next one may still wait for one service time.
    let weight = table.op_weight(OpLabel::WRITE);
    let wait = station.typical_service();

    let waits = per_trial(counters, |trial| &trial.waits);
    let mean_wait = durations::mean(&waits).map(|mean| {
        let requests = mean.estimate.n as f64 / weight;
        mean.with_observations_if_zero(requests, wait)
    });
    table.add(
        MetricKey::for_all_ops(MetricName::QueueWait, Stat::Mean),
        mean_wait,
    );
    durations::add_percentiles(table, OpLabel::All, MetricName::QueueWait, &waits);

    let added_length = weight * wait / (seconds * f64::from(station.sharding.machines));
    table.add(
        MetricKey::for_all_ops(MetricName::QueueLength, Stat::Mean),
        estimate_ratio(lengths)
            .map(|mean| mean.with_observations_if_zero(lengths.len() as f64, added_length)),
    );

    let max_length = counters
        .iter()
        .map(|trial| trial.most_queued)
        .max()
        .unwrap_or(0);
    let estimate = IntervalEstimate::without_interval(
        max_length as f64,
        counters.len(),
        counters.len() as u64,
    );
    table.add_observed(
        MetricKey::for_all_ops(MetricName::QueueLength, Stat::Max),
        estimate,
    );

    if station.queue.is_some() {
        let rejections = per_trial(counters, |trial| {
            (trial.refused, trial.refused + trial.waits.count())
        });
        table.add_fraction(
            MetricKey::for_all_ops(MetricName::QueueRejections, Stat::Rate),
            &rejections,
        );
    }
}

/// Builds a load timeline for each concurrency-limited station.
pub(super) fn server_timelines(trials: &CaseTrials, layout: &RowLayout) -> Vec<ServerTimeline> {
    let case = trials.case;

    let mut timelines = Vec::new();
    for (index, _) in case.limited_stations() {
        timelines.push(ServerTimeline {
            scope: Scope::from_station(case, &case.stations[index]),
            points: timeline_points(trials, layout, index),
        });
    }
    timelines
}

fn timeline_points(
    trials: &CaseTrials,
    layout: &RowLayout,
    station: StationIx,
) -> Vec<TimelinePoint> {
    let grid = &layout.phases.grid;
    let levels = utilization_by_bin(trials, layout, station);
    let width = slice_width(trials.case.plan.duration);
    let starts = std::iter::successors(Some(Time::ZERO), |&start| Some(start + width));

    let mut points = Vec::new();
    for start in starts.take_while(|&start| start < trials.case.plan.duration) {
        let bins: Vec<usize> = grid.bins_in(start..start + width).collect();
        let utilization = max_estimate(bins.iter().map(|&bin| levels[bin])).map(|level| {
            // A slice that starts in the warm-up or before an incident has only a part at that level.
            let is_at_level =
                |&bin: &usize| levels[bin].is_some_and(|own| own.value == level.value);
            let bins: Vec<usize> = bins.iter().copied().filter(is_at_level).collect();
            let slice = LoadSeries::new(trials, grid, station, &bins);
            slice.if_different(level.value).unwrap_or(level)
        });
        let queue_length = ratio_with_interval(&queue_lengths(trials, grid, station, &bins));

        for (metric, estimate) in [
            (TimelineMetric::Utilization, utilization),
            (TimelineMetric::QueueLength, queue_length),
        ] {
            points.extend(estimate.map(|estimate| TimelinePoint {
                from: start.as_secs_f64(),
                to: (start + width).as_secs_f64(),
                metric,
                estimate,
            }));
        }
    }
    points
}

/// Takes the per-bin maximum across the phases' utilization profiles, so that a steady load is
/// drawn at the level in the summary table.
fn utilization_by_bin(
    trials: &CaseTrials,
    layout: &RowLayout,
    station: StationIx,
) -> Vec<Option<IntervalEstimate>> {
    let phases = &layout.phases;
    let scope = Scope::from_station(trials.case, &trials.case.stations[station]);
    let is_early = |phase: &&Phase| {
        let scope = scope.clone().with_phase(Some((*phase).clone()));
        layout.early_rows.contains(scope, MetricKey::UTILIZATION)
    };

    let mut levels = vec![None; phases.grid.bin_count()];
    for phase in phases.threshold_phases() {
        let phase = phase.as_ref();
        let whole = phases.measured_bins(trials.case, phase);
        let early = phase
            .filter(is_early)
            .and_then(|phase| phases.early_segments(phase))
            .map(|segments| phases.bins(&segments));

        for bins in [Some(whole), early].into_iter().flatten() {
            let profile = LoadSeries::new(trials, &phases.grid, station, &bins)
                .profile(phase.map(|phase| phase.stage));
            for (&bin, level) in bins.iter().zip(profile) {
                levels[bin] = max_estimate([levels[bin], level].into_iter());
            }
        }
    }
    levels
}

fn max_estimate(
    levels: impl Iterator<Item = Option<IntervalEstimate>>,
) -> Option<IntervalEstimate> {
    levels.flatten().max_by(|a, b| a.value.total_cmp(&b.value))
}

/// Computes each trial's time-averaged queue length per machine over `bins`. Returns `(mean, 1)`
/// pairs so that each trial counts as one observation.
fn queue_lengths(
    trials: &CaseTrials,
    grid: &TimeGrid,
    station: StationIx,
    bins: &[usize],
) -> Vec<(f64, u64)> {
    let machines = f64::from(trials.case.stations[station].sharding.machines);
    let nanos: u64 = bins.iter().map(|&bin| grid.bin_width(bin).as_nanos()).sum();
    per_trial(&trials.station_counters(station), |trial| {
        let queued: f64 = bins.iter().map(|&bin| trial.bins[bin].queued as f64).sum();
        (queued / machines / nanos as f64, 1)
    })
}
