//! Chooses a warm-up and duration when the scenario doesn't specify them.
//!
//! Trials are kept as short as the scenario's time scales allow, and precision comes from running
//! more of them. A trial that proves too short is extended (see `replan.rs`).

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::faults::{Fault, FaultSchedule};
use edgelag_model::station::StationSpec;

use crate::eligibility::{may_sample_time, sampling_obstacle};
use crate::guarantees::is_never_stale;
use crate::options::{IncidentTimes, UNLIMITED_DURATION};
use crate::sampling::min_operations;
use crate::sampling::queues::QueueForecast;
use crate::steady_state::{backlog_factor, time_scale, trace_warmup};
use crate::tuning::{
    MAX_OPERATIONS, MAX_SETTLING_TIME, MIN_CYCLES, MIN_OPERATIONS, SAMPLED_OPERATIONS,
    TARGET_FAULTS, TARGET_OPERATIONS_PER_KIND,
};
use crate::writes::{effective_write_rate, lag_spike_rate};

const MINUTE: f64 = 60.0;
const HOUR: f64 = 3_600.0;
const DAY: f64 = 86_400.0;

/// A trial's warm-up and total duration, both measured from time zero.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TrialTimes {
    pub warmup: Duration,
    pub duration: Duration,
}

impl TrialTimes {
    pub fn from_case(case: &Case) -> TrialTimes {
        TrialTimes {
            warmup: case.plan.warmup.since(Time::ZERO),
            duration: case.plan.duration.since(Time::ZERO),
        }
    }

    /// Returns the length of the measurement window.
    pub fn measured(self) -> Duration {
        (Time::ZERO + self.duration).since(Time::ZERO + self.warmup)
    }

    /// Returns the field-wise maximum of `self` and `other`.
    #[must_use]
    pub fn max(self, other: TrialTimes) -> TrialTimes {
        TrialTimes {
            warmup: self.warmup.max(other.warmup),
            duration: self.duration.max(other.duration),
        }
    }
}

/// Returns true if a case is nonstationary: it has a trace, a daily cycle, or incidents. Such cases
/// get more trials rather than longer ones, and are only comparable over the same time span.
pub fn has_timeline(case: &Case) -> bool {
    let has_trace = case.client_groups.iter().any(|group| group.trace.is_some());
    has_trace || case.has_daily_cycle() || case.has_incidents()
}

/// Returns the warm-up a case requires. Only trace replay needs one, since all other clients start
/// before time zero.
pub fn required_warmup(case: &Case) -> Duration {
    if case.starts_cold {
        Duration::ZERO
    } else {
        trace_warmup(case)
    }
}

/// Chooses the trial length for a case that is scheduled with [`UNLIMITED_DURATION`].
pub(crate) fn choose_duration(
    case: &Case,
    incidents: &[IncidentTimes],
    warmup: Duration,
) -> Duration {
    let scale = time_scale(case).as_secs_f64();
    let warmup = warmup.as_secs_f64();

    let traces = case
        .client_groups
        .iter()
        .filter_map(|group| group.trace.as_ref());
    if let Some(end) = traces.map(|trace| trace.counts.replay_end()).max() {
        return end.since(Time::ZERO);
    }

    let mut end = recovery_end(case, incidents, warmup, scale);
    if case.has_daily_cycle() {
        end = warmup + DAY * ((end - warmup) / DAY).ceil().max(1.0);
    } else if end == 0.0 {
        let measured = from_seconds(round_up(steady_duration(case, scale)));
        return from_seconds(warmup) + round_to_whole_periods(case, measured);
    }
    from_seconds(end.ceil())
}

/// Rounds `measured` to the nearest multiple of the longest timer period that fits in it.
///
/// Otherwise, how often the timer fires would depend on its random phase. A 280-second timer fires
/// once in most 300-second trials, so a few trials would agree closely on a rate that is 7% too low.
fn round_to_whole_periods(case: &Case, measured: Duration) -> Duration {
    /// Beyond this many periods, one firing more or less changes a rate by less than 1%.
    const MANY_PERIODS: f64 = 100.0;

    let periods = timer_periods(case).into_iter();
    let Some(period) = periods.filter(|&period| period <= measured).max() else {
        return measured;
    };

    let count = measured.as_secs_f64() / period.as_secs_f64();
    if count > MANY_PERIODS {
        return measured;
    }
    period * count.round() as u32
}

/// Returns the period of each timer that drives replication, caches, or clients.
pub(crate) fn timer_periods(case: &Case) -> Vec<Duration> {
    let mut periods = Vec::new();
    for namespace in &case.namespaces {
        periods.push(namespace.policy.sync_interval());
        periods.extend(namespace.burst_periods());
    }

    for stream in case.client_groups.iter().flat_map(|group| &group.streams) {
        periods.extend(stream.process.period());
        periods.extend(stream.process.interval_per_key());
    }

    periods.retain(|&period| period > Duration::ZERO);
    periods
}

/// Returns how long to measure a stationary case, in seconds.
fn steady_duration(case: &Case, scale: f64) -> f64 {
    let rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();

    let loops = case.closed_loops();
    let closed_loop_seconds =
        (MIN_CYCLES * loops.longest_response).min(MAX_OPERATIONS / loops.highest_rate);

    let stalls = case.stations.iter().filter_map(StationSpec::stall);
    let operations = stalls
        .map(|stall| stall.requests.min(MAX_OPERATIONS))
        .fold(MIN_OPERATIONS, f64::max);

    // Measure for at least the settling time (roughly `scale`), so that reaching steady state
    // doesn't dominate the trial's cost.
    let min_seconds = scale
        .max(operations / rate)
        .max(closed_loop_seconds)
        .max(1.0);

    let mut seconds = time_for_rare_events(case).min(max_trial_seconds(case));
    if !prefers_sampling(case) {
        seconds = seconds.min(MAX_OPERATIONS / rate);
    } else if !may_sample_time(case) {
        // Without time sampling, even a sampled trial gets more expensive as it gets longer.
        while seconds > min_seconds.max(MAX_OPERATIONS / rate)
            && min_operations(case, seconds) > MAX_OPERATIONS
        {
            seconds /= 2.0;
        }
    }
    seconds
        .max(min_seconds)
        .max(time_for_lag_spikes(case))
        .min(max_trial_seconds(case))
}

/// Returns the seconds needed to see enough rare lag spikes to bound the stale-read rate, or 0 if
/// longer trials wouldn't help.
///
/// Spikes depend on time, not traffic, so following a few keys for longer sees more of them at the
/// same cost. That stops working once the hottest keys alone fill the sample.
fn time_for_lag_spikes(case: &Case) -> f64 {
    let min_rate = case
        .namespace_indices()
        .filter(|&index| case.write_rate(index) > 0.0 && !is_never_stale(case, index))
        .map(|index| lag_spike_rate(case, index))
        .fold(f64::INFINITY, f64::min);
    if min_rate.is_infinite() || !prefers_sampling(case) {
        return 0.0;
    }

    let mut seconds = (TARGET_OPERATIONS_PER_KIND / min_rate).min(max_trial_seconds(case));
    while seconds > 1.0 && min_operations(case, seconds) > SAMPLED_OPERATIONS {
        seconds /= 2.0;
    }
    seconds
}

/// Returns the seconds needed to reach the target event count for every namespace, flow, and random
/// fault.
fn time_for_rare_events(case: &Case) -> f64 {
    let mut rates = Vec::new();
    for index in case.namespace_indices() {
        rates.push(case.clients(index).map(ClientGroup::reads_per_second).sum());
        rates.push(effective_write_rate(case, index).unwrap_or(case.write_rate(index)));
    }
    for flow in case.flows.iter().filter(|flow| flow.has_reads()) {
        rates.push(case.client_groups[flow.steps[0].client_group].operations_per_second());
    }
    let min_rate = rates
        .into_iter()
        .filter(|&rate| rate > 0.0)
        .fold(f64::INFINITY, f64::min);

    let mut seconds = TARGET_OPERATIONS_PER_KIND / min_rate;

    for fault in &case.faults {
        if let FaultSchedule::Random { rate, duration } = &fault.schedule {
            let cycle = 1.0 / rate.as_per_second() + duration.median().as_secs_f64();
            seconds = seconds.max(TARGET_FAULTS * cycle);
        }
    }

    seconds
}

/// Returns the maximum trial length that keeps every random fault under its occurrence limit, with
/// headroom for rounding up.
pub(crate) fn max_trial_seconds(case: &Case) -> f64 {
    let mut seconds = MAX_SETTLING_TIME.as_secs_f64();
    for fault in &case.faults {
        if let FaultSchedule::Random { rate, .. } = &fault.schedule {
            seconds = seconds.min(0.25 * Fault::MAX_OCCURRENCES / rate.as_per_second());
        }
    }
    seconds
}

/// Returns true if a case should be sampled whenever that saves work. With queues or quotas, a full
/// simulation is more informative, unless it would see almost no writes.
pub(crate) fn prefers_sampling(case: &Case) -> bool {
    let rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();
    let has_rare_writes = || {
        let mut writes = case
            .namespace_indices()
            .filter_map(|index| effective_write_rate(case, index));
        writes.any(|writes| writes * MAX_OPERATIONS < rate)
    };

    let small_sample_suffices = || match QueueForecast::new(case) {
        QueueForecast::Quiet => true,
        QueueForecast::Busy => !has_timeline(case),
        QueueForecast::Unknown => false,
    };
    sampling_obstacle(case).is_none()
        && (case.resources().is_empty() || (has_rare_writes() && small_sample_suffices()))
}

/// Returns the time, in seconds, by which the system has recovered from all incidents, or 0 if
/// there are none.
fn recovery_end(case: &Case, incidents: &[IncidentTimes], warmup: f64, scale: f64) -> f64 {
    /// The minimum observation time before and after an incident, in seconds.
    const MIN_PADDING: f64 = 30.0;
    /// Caps the settling time allowed for recovery, as a multiple of the incident's length.
    const MAX_RECOVERY_RATIO: f64 = 5.0;

    // During a peak, only the load above capacity backs up. During a fault, the entire load can
    // back up.
    let peak_backlog = backlog_factor(case, |load| case.max_peak_factor() * load - 1.0);
    let fault_backlog = if case.faults.is_empty() {
        0.0
    } else {
        backlog_factor(case, |load| load)
    };
    let backlog = peak_backlog.max(fault_backlog);

    // Handing leadership back disturbs requests once more, so recovery only starts after that.
    let failback = case
        .namespaces
        .iter()
        .filter(|namespace| namespace.has_faults)
        .filter_map(|namespace| namespace.policy.election()?.failback)
        .max()
        .map_or(0.0, Duration::as_secs_f64);

    let mut end: f64 = 0.0;
    for &IncidentTimes { start, length, .. } in incidents {
        let start = start.map(Duration::as_secs_f64);
        let Some(length) = length.map(Duration::as_secs_f64) else {
            // An incident with no length runs until the trial ends. If it also has no start time,
            // it is part of the steady state and needs no extra time.
            let trial_end = |start: f64| start.max(warmup) + start.max(2.0 * (scale + MIN_PADDING));
            end = end.max(start.map_or(0.0, trial_end));
            continue;
        };

        let padding = MIN_PADDING.max(length / 2.0) + scale.min(MAX_RECOVERY_RATIO * length);
        let padding = padding + backlog * length;
        let start = start.unwrap_or(warmup + padding);
        end = end.max(warmup.max(start + length) + failback + padding);
    }
    end
}

/// Rounds a duration up to 1, 2, 3, 5, 10, 20, or 30 units (seconds, minutes, or hours). Above 20
/// hours, rounds up to whole days.
fn round_up(seconds: f64) -> f64 {
    const STEPS: [f64; 7] = [1.0, 2.0, 3.0, 5.0, 10.0, 20.0, 30.0];

    let mut candidates = [1.0, MINUTE, HOUR]
        .into_iter()
        .flat_map(|unit| STEPS.map(|step| step * unit));
    candidates
        .find(|&time| time >= seconds && time < DAY)
        .unwrap_or(DAY * (seconds / DAY).ceil())
}

fn from_seconds(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds).min(UNLIMITED_DURATION)
}
