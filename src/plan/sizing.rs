//! Chooses the warm-up and the duration that a scenario leaves out.
//!
//! A trial is as short as the scenario's time scales allow, and precision comes from more trials.
//! So no work is wasted when a run continues, and all choices are made before anything is
//! simulated.

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::faults::{Fault, FaultSchedule};
use edgelag_model::station::StationSpec;

use crate::sampling::min_operations;
use crate::sampling::queues::QueueForecast;
use crate::steady_state::{backlog_factor, time_scale, trace_warmup};
use crate::tuning::{
    MAX_OPERATIONS, MAX_SETTLING_TIME, MIN_CYCLES, MIN_OPERATIONS, TARGET_FAULTS, TARGET_OPERATIONS,
};

/// A century, which stands in for a case's duration until [`choose_duration`] has picked one.
pub const UNLIMITED_DURATION: Duration = Duration::from_secs(36_500 * 86_400);

const MINUTE: f64 = 60.0;
const HOUR: f64 = 3_600.0;
const DAY: f64 = 86_400.0;

/// The time axis of a trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TrialTimes {
    pub warmup: Duration,
    pub duration: Duration,
}

impl TrialTimes {
    pub fn from_case(case: &Case) -> TrialTimes {
        TrialTimes {
            warmup: case.warmup.since(Time::ZERO),
            duration: case.duration.since(Time::ZERO),
        }
    }

    /// Times that are long enough for both.
    #[must_use]
    pub fn max(self, other: TrialTimes) -> TrialTimes {
        TrialTimes {
            warmup: self.warmup.max(other.warmup),
            duration: self.duration.max(other.duration),
        }
    }
}

/// Whether it matters when something happens in a trial. Such cases get more trials instead of
/// longer ones, and can only be compared over the same time.
pub fn has_timeline(case: &Case) -> bool {
    let has_trace = case.client_groups.iter().any(|group| group.trace.is_some());
    has_trace || case.has_daily_curve() || case.has_incidents()
}

/// The warm-up that a case needs. Only traces need any; other clients start before time zero.
pub fn required_warmup(case: &Case) -> Duration {
    if case.starts_cold {
        Duration::ZERO
    } else {
        trace_warmup(case)
    }
}

/// The timing of a fault or a peak, as far as the user gave it.
#[derive(Clone, Copy, Debug)]
pub struct IncidentTimes {
    /// `None` leaves the start to edgelag. Without a length too, the incident is always active.
    pub start: Option<Duration>,
    /// `None` if it never ends.
    pub length: Option<Duration>,
}

/// Chooses the trial length for a case that was resolved with [`UNLIMITED_DURATION`].
pub fn choose_duration(case: &Case, incidents: &[IncidentTimes], warmup: Duration) -> Duration {
    let scale = time_scale(case).as_secs_f64();
    let warmup = warmup.as_secs_f64();

    let traces = case
        .client_groups
        .iter()
        .filter_map(|group| group.trace.as_ref());
    if let Some(last_row) = traces.map(|trace| trace.counts.last_replayed_at).max() {
        return from_seconds(last_row.as_secs_f64().floor() + 1.0);
    }

    let mut end = recovery_end(case, incidents, warmup, scale);
    if case.has_daily_curve() {
        end = warmup + DAY * ((end - warmup) / DAY).ceil().max(1.0);
    } else if end == 0.0 {
        end = warmup + round_up(steady_duration(case, scale));
    }
    from_seconds(end.ceil())
}

/// The measured seconds of a case in which all times are alike.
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

    // Measuring for less than the time scale would waste most of the work on settling.
    let min_seconds = scale
        .max(operations / rate)
        .max(closed_loop_seconds)
        .max(1.0);

    let mut seconds = time_for_rare_events(case).min(max_trial_seconds(case));
    if !prefers_sampling(case) {
        seconds = seconds.min(MAX_OPERATIONS / rate);
    } else if !case.may_sample_time() {
        // The work of such a sample still grows with the duration.
        while seconds > min_seconds.max(MAX_OPERATIONS / rate)
            && min_operations(case, seconds) > MAX_OPERATIONS
        {
            seconds /= 2.0;
        }
    }
    seconds.max(min_seconds).min(max_trial_seconds(case))
}

/// Returns the seconds in which every namespace, flow, and random fault has enough events.
fn time_for_rare_events(case: &Case) -> f64 {
    let mut rates = Vec::new();
    for index in case.namespace_indices() {
        rates.push(case.clients(index).map(ClientGroup::reads_per_second).sum());
        rates.push(
            case.effective_write_rate(index)
                .unwrap_or(case.write_rate(index)),
        );
    }
    for flow in case.flows.iter().filter(|flow| flow.has_reads()) {
        rates.push(case.client_groups[flow.steps[0].client_group].operations_per_second());
    }
    let min_rate = rates
        .into_iter()
        .filter(|&rate| rate > 0.0)
        .fold(f64::INFINITY, f64::min);

    let mut seconds = TARGET_OPERATIONS / min_rate;

    for fault in &case.faults {
        if let FaultSchedule::Random { rate, duration } = &fault.schedule {
            let cycle = 1.0 / rate.as_per_second() + duration.median().as_secs_f64();
            seconds = seconds.max(TARGET_FAULTS * cycle);
        }
    }

    seconds
}

/// Returns the longest trial in which no random fault exceeds its limit, even after rounding up.
fn max_trial_seconds(case: &Case) -> f64 {
    let mut seconds = MAX_SETTLING_TIME.as_secs_f64();
    for fault in &case.faults {
        if let FaultSchedule::Random { rate, .. } = &fault.schedule {
            seconds = seconds.min(0.25 * Fault::MAX_OCCURRENCES / rate.as_per_second());
        }
    }
    seconds
}

/// Whether a sample is used as soon as it saves work. With queues and quotas, simulating
/// all keys tells more, unless that would meet hardly any write.
pub(crate) fn prefers_sampling(case: &Case) -> bool {
    let rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();
    let has_rare_writes = || {
        let mut writes = case
            .namespace_indices()
            .filter_map(|index| case.effective_write_rate(index));
        writes.any(|writes| writes * MAX_OPERATIONS < rate)
    };

    let small_sample_suffices = || match QueueForecast::new(case) {
        QueueForecast::Quiet => true,
        QueueForecast::Busy => !has_timeline(case),
        QueueForecast::Unknown => false,
    };
    case.sampling_obstacle().is_none()
        && (case.resources().is_empty() || (has_rare_writes() && small_sample_suffices()))
}

/// The second by which all incidents and the recovery from them are over; 0 without incidents.
fn recovery_end(case: &Case, incidents: &[IncidentTimes], warmup: f64, scale: f64) -> f64 {
    /// The least time to watch the system before and after an incident, in seconds.
    const MIN_PADDING: f64 = 30.0;
    /// A recovery is followed for at most this many times the length of its incident.
    const MAX_RECOVERY_RATIO: f64 = 5.0;

    // A peak adds to the load of servers, and a fault may stop them.
    let peak_backlog = backlog_factor(case, |load| case.max_peak_factor() * load - 1.0);
    let fault_backlog = if case.faults.is_empty() {
        0.0
    } else {
        backlog_factor(case, |load| load)
    };
    let backlog = peak_backlog.max(fault_backlog);

    let mut end: f64 = 0.0;
    for &IncidentTimes { start, length } in incidents {
        let start = start.map(Duration::as_secs_f64);
        let Some(length) = length.map(Duration::as_secs_f64) else {
            // It lasts until the end of the trial, or it is the steady state.
            let trial_end = |start: f64| start.max(warmup) + start.max(2.0 * (scale + MIN_PADDING));
            end = end.max(start.map_or(0.0, trial_end));
            continue;
        };

        let padding = MIN_PADDING.max(length / 2.0) + scale.min(MAX_RECOVERY_RATIO * length);
        let padding = padding + backlog * length;
        let start = start.unwrap_or(warmup + padding);
        end = end.max(warmup.max(start + length) + padding);
    }
    end
}

/// The next of 1, 2, 3, 5, 10, … seconds, minutes, hours or days.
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
