//! Detects demand at or above capacity in a steady state, which fails a case outright.
//!
//! A temporary overload is left to the thresholds.

use edgelag_base::{LocationIx, StationIx};
use edgelag_model::case::{MetricKey, MetricName, Phase, QueueImpact, Resource, Stage};
use edgelag_plan::offered_load::{FULL_LOAD, estimate_loads};

use super::utilization::LoadSeries;
use crate::incidents::phases::Phases;
use crate::incidents::recovery::final_bins;
use crate::trials::CaseTrials;

/// A queue that grows steadily from the start is 7/5 as long in the last quarter of a trial as in
/// the third. One that has grown since a warm-up of the same length is still 15/13 as long.
const MIN_GROWTH: f64 = 1.1;

/// An overloaded resource is hardly ever idle.
const MIN_UTILIZATION: f64 = 0.995;

/// Servers or a link that can't keep up in the long run.
#[derive(Clone, PartialEq, Debug)]
pub struct Overload {
    /// Such as "the servers of `kv` in FRA".
    pub resource: String,
    /// Demand divided by capacity, if the trials measured it.
    pub demand: Option<f64>,
    /// Whether an incident triggered it, as in a retry storm.
    pub follows_incident: bool,
    has_unbounded_queue: bool,
}

impl Overload {
    /// Returns true if the metric would only show how far the queue grew before the trial ended.
    pub(crate) fn invalidates(&self, key: MetricKey) -> bool {
        let depends_only_on_demand =
            self.demand.is_some() && matches!(key.name, MetricName::Utilization | MetricName::Cost);
        self.has_unbounded_queue && !self.follows_incident && !depends_only_on_demand
    }

    fn unmeasured(resource: String) -> Overload {
        Overload {
            resource,
            demand: None,
            follows_incident: false,
            has_unbounded_queue: true,
        }
    }
}

pub(super) fn find_overload(trials: &CaseTrials, phases: &Phases) -> Option<Overload> {
    if let Some(name) = trials
        .trials
        .iter()
        .find_map(|trial| trial.stopped_by.clone())
    {
        return Some(Overload::unmeasured(name));
    }
    if let Some(queue) = trials.unmodeled_queue() {
        return (queue.reach == QueueImpact::Overload).then(|| {
            overloaded_servers(trials, phases)
                .unwrap_or_else(|| Overload::unmeasured(queue.name.clone()))
        });
    }

    overloaded_servers(trials, phases).or_else(|| {
        let mut locations = (0..trials.case.bandwidths.len()).map(LocationIx::from_position);
        let at = locations.find(|&at| is_link_saturated(trials, at))?;
        Some(Overload::unmeasured(
            trials.case.resource_name(Resource::Link(at)),
        ))
    })
}

/// Checks the steady state before the first incident, then the state after the last one.
fn overloaded_servers(trials: &CaseTrials, phases: &Phases) -> Option<Overload> {
    let case = trials.case;
    let grid = &phases.grid;
    let busiest_in = |bins: Vec<usize>, follows_incident| {
        let overloads = case.limited_stations().filter_map(|(station, _)| {
            Some((station, excess_demand(trials, phases, station, &bins)?))
        });
        let (station, demand) = overloads.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
        Some(Overload {
            resource: case.resource_name(Resource::Servers(station)),
            demand: Some(demand),
            follows_incident,
            has_unbounded_queue: case.stations[station].queue.is_none(),
        })
    };

    let Some(last) = grid.episodes().last() else {
        return busiest_in(grid.bins_in(case.warmup..case.duration).collect(), false);
    };
    let stage_bins = |stage| phases.bins(phases.segments(&Phase::for_all(stage)));
    // Under a daily curve, no part of the day is a steady state by itself.
    if case.has_daily_curve() {
        return busiest_in(
            [Stage::Before, Stage::After].map(stage_bins).concat(),
            false,
        );
    }
    busiest_in(stage_bins(Stage::Before), false)
        .or_else(|| busiest_in(final_bins(grid, last).collect(), true))
}

/// Returns the utilization in `bins` if the station is overloaded throughout them.
fn excess_demand(
    trials: &CaseTrials,
    phases: &Phases,
    station: StationIx,
    bins: &[usize],
) -> Option<f64> {
    let series = LoadSeries::new(trials, &phases.grid, station, bins);
    let is_growing = trials.case.stations[station].queue.is_none()
        && (is_growing(&series, trials.case.closed_loops().clients)
            || is_critically_loaded(trials, station, &series));
    if bins.is_empty() || !(is_growing || series.lower_bound(&series.all()) > 1.0) {
        return None;
    }
    Some(series.utilization(None)?.estimate.value)
}

/// Detects an offered load of exactly 100%, at which a queue has no steady state but grows too
/// slowly for a trial to show it. The offered load is an estimate, so the trials must confirm it.
fn is_critically_loaded(trials: &CaseTrials, station: StationIx, series: &LoadSeries) -> bool {
    const MIN_DEMAND: f64 = 0.98;

    let case = trials.case;
    let measured_load = series.load(&series.all());
    if case.has_incidents()
        || measured_load.demand < MIN_DEMAND * measured_load.length
        || measured_load.queued < measured_load.length
    {
        return false;
    }

    let capacity = case
        .queue_size(Resource::Servers(station))
        .total_concurrency();
    let offered_load = estimate_loads(case).stations[station].uncached / capacity;
    (FULL_LOAD..1.0 / MIN_UTILIZATION).contains(&offered_load)
}

/// Detects a demand so close to capacity that only its queue gives it away. The `waiting_clients`
/// of closed loops can gather in one queue, but never make it any longer.
fn is_growing(series: &LoadSeries, closed_loop_clients: f64) -> bool {
    let end = series.all().end;
    let eighths = |from: usize, to: usize| series.load(&(end * from / 8..end * to / 8));
    let queue_length = |from, to| eighths(from, to).queued / eighths(from, to).length;
    let (whole, second_half) = (eighths(0, 8), eighths(4, 8));

    queue_length(6, 8) > MIN_GROWTH * queue_length(4, 6)
        && queue_length(7, 8) >= queue_length(6, 7)
        && queue_length(4, 8) > closed_loop_clients
        && second_half.busy >= MIN_UTILIZATION * second_half.length
        && whole.demand >= MIN_UTILIZATION * whole.length
}

/// Returns true if a link was in use all the time. Closed loops can't overload it.
fn is_link_saturated(trials: &CaseTrials, at: LocationIx) -> bool {
    let Some(bandwidth) = trials.case.bandwidth(at) else {
        return false;
    };

    let bits: f64 = trials
        .trials
        .iter()
        .map(|trial| 8.0 * trial.egress[at].total as f64)
        .sum();
    let seconds: f64 = trials.measured_seconds().iter().sum();
    trials.case.closed_loop_clients().next().is_none()
        && bits >= MIN_UTILIZATION * bandwidth.as_bits_per_second() * seconds
}
