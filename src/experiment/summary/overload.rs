//! Detects sustained overload, where steady-state demand meets or exceeds capacity.
//!
//! Sustained overload fails a case outright, unless the result depends on a preset's guess at
//! capacity. Transient overload fails a case only by violating a threshold.

use edgelag_base::{LocationIx, StationIx};
use edgelag_model::case::{MetricKey, MetricName, Phase, QueueImpact, Resource, Stage};
use edgelag_plan::offered_load::{FULL_LOAD, estimate_loads};

use super::utilization::LoadSeries;
use crate::incidents::phases::Phases;
use crate::incidents::recovery::final_bins;
use crate::trials::CaseTrials;

/// A queue counts as growing if its mean length rises by more than this factor from a trial's third
/// quarter to its fourth. Linear growth from zero gives 7/5, or 15/13 after a warm-up as long as
/// the measured period.
const MIN_GROWTH: f64 = 1.1;

/// The utilization at which a resource counts as saturated.
const MIN_UTILIZATION: f64 = 0.995;

/// Sustained overload on a station or network link.
#[derive(Clone, PartialEq, Debug)]
pub struct Overload {
    /// The resource's display name, such as "the servers of Frankfurt".
    pub resource: String,
    /// The demand-to-capacity ratio, or `None` if the trials didn't measure it.
    pub demand: Option<f64>,
    /// True if an incident triggered the overload, as in a retry storm.
    pub follows_incident: bool,
    has_unbounded_queue: bool,
}

impl Overload {
    /// Returns true if unbounded queue growth makes this metric an artifact of the trial length.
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

/// Finds the most overloaded station. Checks the steady state before the first incident, then the
/// final state after the last one.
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
        return busiest_in(
            grid.bins_in(case.plan.warmup..case.plan.duration).collect(),
            false,
        );
    };
    let stage_bins = |stage| phases.bins(phases.segments(&Phase::for_all(stage)));
    // With a daily traffic curve, neither `Before` nor `After` is a steady state on its own, so
    // pool them.
    if case.has_daily_curve() {
        return busiest_in(
            [Stage::Before, Stage::After].map(stage_bins).concat(),
            false,
        );
    }
    busiest_in(stage_bins(Stage::Before), false)
        .or_else(|| busiest_in(final_bins(grid, last).collect(), true))
}

/// Returns the station's utilization in the given time bins, or `None` if there is no sustained
/// overload.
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

/// Detects a critically loaded station (100% offered load). Its queue is unstable but grows too
/// slowly for a trial to reveal the trend. Offered load is only an estimate, so the measured load
/// must also indicate saturation.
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

/// Detects marginal overload that shows up only as queue growth. The queue length must exceed
/// `closed_loop_clients`, since even a stable queue can hold a request from every closed-loop
/// client.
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

/// Returns true if the egress link at `at` is saturated. Always returns false if the case has
/// closed-loop clients, which throttle themselves.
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
