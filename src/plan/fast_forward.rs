//! Shortens the plateaus of a case with incidents, so that every request can be simulated.
//!
//! How long the system takes to settle after a change is only a first guess. The trials show whether
//! it did (`experiment/summary/plateaus.rs`), and each [`Settling`] step allows it more time.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Delays, FastForward, Plateau, Settling, Stage};
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::replication::Policy;
use edgelag_model::workload::{ArrivalProcess, Peak};

use crate::options::UnplannedCase;
use crate::schedule::Schedule;
use crate::sizing::{TrialTimes, timer_periods};
use crate::steady_state::{has_steady_existence, time_scale};
use crate::tuning::{BUDGET, MIN_EDGE, MIN_WINDOW, SETTLING_GROWTH, WINDOW_BUDGET_FRACTION};
use crate::work::estimate_events;

/// Plans a shortened version of `case`, which was scheduled from `unplanned`. Returns `None` if it
/// has no plateau that can be shortened.
pub(crate) fn plan(
    case: &Case,
    unplanned: &UnplannedCase,
    settling: Settling,
) -> Option<FastForward> {
    if !case.has_incidents() || unsteadiness(case).is_some() {
        return None;
    }

    let periods = steady_periods(case, settling);
    let plateaus = choose_windows(case, &periods, unplanned.plan.effort);
    if plateaus.is_empty() {
        return None;
    }

    let has_writes = case
        .namespace_indices()
        .any(|index| case.write_rate(index) > 0.0);
    let faults = case
        .faults
        .iter()
        .filter_map(|fault| fault.schedule.fixed_period());
    Some(FastForward {
        case: shorten(case, unplanned, &plateaus),
        misses_writes_from: faults.map(|times| times.start).min().filter(|_| has_writes),
        shows_lost_writes: matches!(&case.faults[..], [fault] if !fault.effect.loses_disk()),
        plateaus,
    })
}

/// Something that keeps changing, so that no window can stand for a longer time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unsteadiness {
    Traffic,
    ColdStart,
    RandomFaults,
    LinkFailure,
    Clocks,
    PausedStream,
    Existence,
    MergedValues,
    Popularity,
}

impl Unsteadiness {
    /// Returns the cause, phrased as a clause to embed in a message.
    pub fn reason(self) -> &'static str {
        match self {
            Self::Traffic => "the traffic keeps changing",
            Self::ColdStart => "the system starts cold",
            Self::RandomFaults => "faults start at random",
            Self::LinkFailure => "the longer a link fails, the longer connections back off",
            Self::Clocks => "clocks drift apart",
            Self::PausedStream => "a paused change stream delivers all of its changes at once",
            Self::Existence => "writes and deletes change which keys exist",
            Self::MergedValues => "merged values keep growing",
            Self::Popularity => "the popular keys keep changing",
        }
    }
}

/// Returns what prevents fast-forwarding the incidents of `case`, if it has any.
pub fn fast_forward_obstacle(case: &Case) -> Option<Unsteadiness> {
    unsteadiness(case).filter(|_| case.has_incidents())
}

/// Returns the first thing in `case` that changes over time, other than its incidents.
fn unsteadiness(case: &Case) -> Option<Unsteadiness> {
    let mut streams = case.client_groups.iter().flat_map(|group| &group.streams);
    let has_steady_traffic = streams.all(|stream| match stream.process {
        ArrivalProcess::Steady(_)
        | ArrivalProcess::Every(_)
        | ArrivalProcess::Scheduled { .. }
        | ArrivalProcess::Closed { .. }
        | ArrivalProcess::Peak { .. } => true,
        ArrivalProcess::Daily { .. }
        | ArrivalProcess::Pulses { .. }
        | ArrivalProcess::Replayed(_) => false,
    });
    if !has_steady_traffic {
        return Some(Unsteadiness::Traffic);
    }
    if case.starts_cold {
        return Some(Unsteadiness::ColdStart);
    }

    let in_faults = case.faults.iter().filter_map(fault_unsteadiness);
    let in_data = case
        .namespace_indices()
        .filter_map(|index| data_unsteadiness(case, index));
    in_faults.chain(in_data).next()
}

/// Returns `None` if a fault's length affects the requests only through the writes that replicas miss.
fn fault_unsteadiness(fault: &Fault) -> Option<Unsteadiness> {
    if matches!(fault.schedule, FaultSchedule::Random { .. }) {
        return Some(Unsteadiness::RandomFaults);
    }

    match &fault.effect {
        FaultEffect::Site { .. }
        | FaultEffect::Replicas { .. }
        | FaultEffect::Slow { .. }
        | FaultEffect::StoreErrors { .. }
        | FaultEffect::Link {
            impairment: LinkImpairment::Slow { .. },
            ..
        } => None,
        FaultEffect::Link { .. } => Some(Unsteadiness::LinkFailure),
        FaultEffect::Clock { .. } => Some(Unsteadiness::Clocks),
        FaultEffect::ChangeStreams { .. } => Some(Unsteadiness::PausedStream),
    }
}

fn data_unsteadiness(case: &Case, index: NamespaceIx) -> Option<Unsteadiness> {
    let namespace = &case.namespaces[index];

    if !has_steady_existence(case, index) {
        Some(Unsteadiness::Existence)
    } else if namespace.conflicts.merges() {
        Some(Unsteadiness::MergedValues)
    } else if namespace.catalog.popularity().is_time_varying() {
        Some(Unsteadiness::Popularity)
    } else if Delays::planned(case, index).clock_drift > Duration::ZERO {
        Some(Unsteadiness::Clocks)
    } else {
        None
    }
}

fn active_faults(case: &Case, time: Time) -> impl Iterator<Item = &Fault> {
    case.faults.iter().filter(move |fault| {
        matches!(fault.schedule, FaultSchedule::At { from, until } if (from..until).contains(&time))
    })
}

/// The part of the time between two changes in which the system is expected to be steady.
struct SteadyPeriod {
    times: Range<Time>,
    next_change: Time,
    stage: Stage,
    min_window: Duration,
}

fn steady_periods(case: &Case, settling: Settling) -> Vec<SteadyPeriod> {
    let Range { start, end } = case.plan.warmup..case.plan.duration;
    let ramps: Vec<Range<Time>> = case.peaks.iter().flat_map(Peak::ramps).collect();
    let mut changes = changes(case);
    changes.extend([start, end].map(|time| (time, Duration::ZERO)));
    changes.retain(|&(time, _)| time <= end);
    changes.sort_unstable();

    let mut periods = Vec::new();
    let mut settled_at = start;
    let mut stage = Stage::Before;
    for &[(from, reaction), (until, _)] in changes.array_windows() {
        settled_at = settled_at.max(from + reaction);
        let faults: Vec<&Fault> = active_faults(case, from).collect();
        let is_in_incident = !faults.is_empty()
            || case
                .peaks
                .iter()
                .any(|peak| (peak.from..peak.until).contains(&from));
        if is_in_incident {
            stage = Stage::During;
        } else if stage == Stage::During {
            stage = Stage::After;
        }

        // Whether a later fault is survived can depend on how long the catch-up from this one takes.
        let starts_later = |fault: &Fault| {
            fault
                .schedule
                .fixed_period()
                .is_some_and(|times| times.start > from)
        };
        let needs_true_catch_up = faults.iter().any(|fault| fault.effect.stops_replicas())
            && case.faults.iter().any(starts_later);
        if needs_true_catch_up || ramps.iter().any(|ramp| ramp.contains(&from)) {
            continue;
        }

        let Some(growth) = SETTLING_GROWTH.checked_pow(settling.steps(stage).into()) else {
            continue;
        };
        let head = settled_at.since(from) * growth;
        let tail = request_time(case, !faults.is_empty()).max(MIN_EDGE * growth);
        let times = (from + head).max(start)..until.earlier_by(tail);
        let mut min_window = (MIN_WINDOW * growth).max(head.half());
        if stage != Stage::Before && hedges_by_quantile(case) {
            // A hedge's delay moves as new reads outweigh the earlier ones. That must take long enough
            // in the window for the reads to feed back on it.
            let earlier = times.start.since(Time::ZERO).as_secs_f64();
            let ratio = times.end.since(times.start).as_secs_f64() / earlier;
            min_window = min_window.max(MIN_EDGE.mul_f64(ratio));
        }
        periods.push(SteadyPeriod {
            times,
            next_change: until,
            stage,
            min_window,
        });
    }
    periods
}

fn hedges_by_quantile(case: &Case) -> bool {
    let mut policies = case.namespaces.iter().map(|namespace| &namespace.policy);
    let mut hedges = case.client_groups.iter().filter_map(|group| group.hedge);

    policies.any(Policy::hedges_by_quantile)
        || hedges.any(|hedge| matches!(hedge.after, HedgeAfter::Quantile(_)))
}

/// Lists each time at which a fault or peak changes, and how long the system then takes to settle.
fn changes(case: &Case) -> Vec<(Time, Duration)> {
    let settling_time = time_scale(case).max(MIN_EDGE);

    let mut changes = Vec::new();
    for ramp in case.peaks.iter().flat_map(Peak::ramps) {
        changes.extend([ramp.start, ramp.end].map(|time| (time, settling_time)));
    }
    for fault in &case.faults {
        if let FaultSchedule::At { from, until } = fault.schedule {
            let reactions = case
                .namespace_indices()
                .map(|index| reaction_times(case, index, fault));
            let (onset, recovery): (Vec<_>, Vec<_>) = reactions.unzip();
            let slowest =
                |times: Vec<Duration>| settling_time + times.into_iter().max().unwrap_or_default();
            changes.extend([(from, slowest(onset)), (until, slowest(recovery))]);
        }
    }
    changes
}

/// Returns how long after a fault's start, and after its end, a namespace may still react to it.
fn reaction_times(case: &Case, index: NamespaceIx, fault: &Fault) -> (Duration, Duration) {
    let namespace = &case.namespaces[index];
    let policy = &namespace.policy;
    let election = policy.election();

    // Delayed messages keep arriving, entries keep expiring, and blocked closed-loop clients keep
    // piling up.
    let mut shared = match fault.effect {
        FaultEffect::Slow { added, .. }
        | FaultEffect::Link {
            impairment: LinkImpairment::Slow { added, .. },
            ..
        } => added * Delays::HOPS_PER_REQUEST,
        _ => Duration::ZERO,
    };
    for tier in namespace.lifetimes() {
        shared += tier.max_served + tier.extra_on_error;
    }
    if case.clients(index).any(ClientGroup::has_closed_loop) {
        shared += Delays::planned(case, index).timeout;
    }

    let bounds = policy.bounds();
    let versions = bounds
        .and_then(|bounds| bounds.versions)
        .filter(|_| case.write_rate(index) > 0.0);
    let deadlines = [
        election.map(|election| {
            if election.is_promotion() {
                election.timeout
            } else {
                election.timeout * 2
            }
        }),
        election.and_then(|election| election.lease),
        policy.fence_after(),
        policy.drop_backup_after(),
        namespace.restart_after,
        bounds.and_then(|bounds| bounds.age),
        versions
            .map(|versions| Duration::from_secs_f64(f64::from(versions) / case.write_rate(index))),
    ];
    let onset = fault.detection_time + deadlines.into_iter().flatten().max().unwrap_or_default();

    let failback = election.and_then(|election| election.failback);
    let recovery = failback.unwrap_or_default().max(policy.max_hint_delay());
    (shared + onset, shared + recovery)
}

/// Returns how long a request, a flow, or a write's replication is expected to take at most.
fn request_time(case: &Case, has_fault: bool) -> Duration {
    let namespace_time = |index: NamespaceIx| {
        let delays = Delays::planned(case, index);
        let store_timeout = case.namespaces[index].timeout;
        let timeouts = case
            .clients(index)
            .filter_map(|group| group.timeout.into_iter().chain(store_timeout).min());
        let timeout = timeouts.max().filter(|_| has_fault).unwrap_or_default();

        delays.operation + timeout + delays.replication.unwrap_or_default() + delays.change_stream
    };
    case.namespace_indices()
        .map(namespace_time)
        .max()
        .unwrap_or_default()
}

/// Turns the `periods` that are long enough into plateaus. Their windows share what the rest of the
/// trial leaves of its budget. Extra `effort` is split evenly between them and the trial count.
fn choose_windows(case: &Case, periods: &[SteadyPeriod], effort: f64) -> Vec<Plateau> {
    let length = |period: &SteadyPeriod| period.times.end.since(period.times.start);
    let span = case.simulated_span().as_secs_f64();
    let affordable =
        span * WINDOW_BUDGET_FRACTION * effort.sqrt() * BUDGET / estimate_events(case, None);
    let kept = span
        - periods
            .iter()
            .map(|period| length(period).as_secs_f64())
            .sum::<f64>();
    let share = Duration::from_secs_f64((affordable - kept).max(0.0) / periods.len().max(1) as f64);
    let timer = timer_periods(case)
        .into_iter()
        .max()
        .map(Duration::as_nanos);

    let mut plateaus: Vec<Plateau> = Vec::new();
    for period in periods {
        let length = length(period).as_nanos();
        let shortest = period.min_window.max(share).as_nanos();
        // A window has to see every timer fire equally often in every trial.
        let window = match timer {
            Some(timer) => shortest.checked_next_multiple_of(timer).unwrap_or(u64::MAX),
            None => shortest.max(length / (length / shortest).max(1)),
        };
        if length / window < 2 {
            continue;
        }

        let end = period.times.end;
        let start = end.earlier_by(Duration::from_nanos(length - length % window));
        let window_start = Plateau::short_time(&plateaus, start);
        plateaus.push(Plateau {
            times: start..end,
            window: window_start..window_start + Duration::from_nanos(window),
            next_change: period.next_change,
            stage: period.stage,
        });
    }
    plateaus
}

/// Builds the case that has a window in place of each plateau.
fn shorten(case: &Case, unplanned: &UnplannedCase, plateaus: &[Plateau]) -> Case {
    let short_time = |time| Plateau::short_time(plateaus, time);

    let mut short = unplanned.clone();
    short.plan.incidents.clear();
    short.faults.clone_from(&case.faults);
    for fault in &mut short.faults {
        if let FaultSchedule::At { from, until } = &mut fault.schedule {
            (*from, *until) = (short_time(*from), short_time(*until));
        }
    }
    let peaks = case.peaks.iter();
    short.peaks = peaks
        .map(|peak| peak.during(short_time(peak.from)..short_time(peak.until)))
        .collect();

    let times = TrialTimes {
        warmup: case.plan.warmup.since(Time::ZERO),
        duration: short_time(case.plan.duration).since(Time::ZERO),
    };
    let mut short = Schedule::fixed(times).apply(&short);

    // The initial state follows from mean rates, in which a shortened case gives its peaks more weight.
    for (plan, original) in short.plan.namespaces.iter_mut().zip(&case.plan.namespaces) {
        plan.exhausted.clone_from(&original.exhausted);
        plan.starts_at = plan.starts_at.min(original.starts_at);
    }
    short
}
