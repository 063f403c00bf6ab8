//! Estimates worst-case loads, which the mean over a run would hide.
//!
//! Peaks, daily cycles, and failovers all shift load. This module models each such condition as a
//! copy of the case in which the condition is permanent, then runs the mean-load estimator on that
//! copy.

use std::cell::LazyCell;
use std::ops::Range;

use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, IncidentKind, IncidentTiming, Namespace, TrafficStream};
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, SiteClients};
use edgelag_model::replication::KeyLayout;

use crate::offered_load::{OfferedLoad, OfferedLoads, estimate_loads};

/// At most this many peaks and this many faults are checked, since each requires its own load
/// estimate.
const MAX_INCIDENTS: usize = 32;

/// The maximum number of occurrences to check per recurring peak.
const MAX_PERIODS: usize = 16;

/// The number of steps used to scan a daily traffic curve.
const STEPS_PER_DAY: u32 = 24;

/// A peak, time of day, or fault during which the load may exceed its mean.
pub(crate) struct LoadCondition {
    /// A phrase that identifies the condition in messages, such as "during the peak `sale`".
    when: String,
    /// A copy of the case with this condition's request rates and routing made permanent.
    pub(crate) case: Case,
    /// Locations that are down and therefore carry no load.
    down: Vec<LocationIx>,
    /// The loads without the fault, and the fraction of every machine's keys that it spares. `None`
    /// if some machine feels its full effect.
    spared: Option<(Vec<OfferedLoad>, f64)>,
}

impl LoadCondition {
    fn loads(&self) -> OfferedLoads {
        let mut loads = estimate_loads(&self.case);
        if let Some((normal_loads, fraction)) = &self.spared {
            for (load, normal) in loads.stations.iter_mut().zip(normal_loads) {
                *load = load.blended_with(*normal, *fraction);
            }
        }
        loads
    }
}

/// Yields a case's load conditions. The iterator is lazy because each condition clones the case.
fn load_conditions(case: &Case) -> impl Iterator<Item = LoadCondition> {
    let busy_times = busy_times(case);

    let faults = case
        .faults
        .iter()
        .filter(|fault| triggers_failover(case, fault));
    let fault_times: Vec<(&Fault, Option<Time>)> = faults
        .take(MAX_INCIDENTS)
        .map(|fault| (fault, busiest_time_in(case, fault, &busy_times)))
        .collect();

    let peak_conditions = busy_times.into_iter().map(|busy| LoadCondition {
        when: busy.when,
        case: at_time(case, Some(busy.time)),
        down: Vec::new(),
        spared: None,
    });
    let fault_conditions = fault_times
        .into_iter()
        .map(|(fault, time)| during_fault(at_time(case, time), fault));
    peak_conditions.chain(fault_conditions)
}

/// A time at which load may peak.
struct BusyTime {
    when: String,
    time: Time,
}

/// Returns the times at which load may be highest: the busiest of the `probe_times` for each peak
/// with a fixed schedule, plus evenly spaced times of day if traffic follows a daily curve.
fn busy_times(case: &Case) -> Vec<BusyTime> {
    let mut busy_times = Vec::new();

    if streams(case).any(|stream| stream.process.has_daily_cycle()) {
        let step = case
            .plan
            .duration
            .since(Time::ZERO)
            .min(Duration::DAY)
            .as_nanos()
            / u64::from(STEPS_PER_DAY);
        for index in 0..=u64::from(STEPS_PER_DAY) {
            busy_times.push(BusyTime {
                when: "at the busiest time of day".to_owned(),
                time: Time::ZERO + Duration::from_nanos(index * step),
            });
        }
    }

    let incidents = case.incidents();
    let peaks = incidents.iter().filter(|incident| incident.kind.is_peak());
    for peak in peaks.take(MAX_INCIDENTS) {
        let IncidentTiming::Fixed(periods) = &peak.timing else {
            continue;
        };
        let instants = periods.iter().take(MAX_PERIODS).flat_map(probe_times);
        if let Some(time) = busiest(case, instants) {
            let when = match peak.kind {
                IncidentKind::Peak => format!("during `peak.{}`", peak.name),
                _ => format!("during the peak `{}`", peak.name),
            };
            busy_times.push(BusyTime { when, time });
        }
    }
    busy_times
}

fn streams(case: &Case) -> impl Iterator<Item = &TrafficStream> {
    case.client_groups
        .iter()
        .flat_map(|clients| &clients.streams)
}

/// Returns a period's first, middle, and last instants as candidates for its highest load. The
/// middle catches the top of a ramped peak, and the endpoints catch overlaps with other peaks.
fn probe_times(period: &Range<Time>) -> [Time; 3] {
    let middle = period.start + period.end.since(period.start).half();
    let last = period.end.earlier_by(Duration::from_nanos(1));
    [period.start, middle, last]
}

/// Returns the instant with the highest total arrival rate.
fn busiest(case: &Case, instants: impl Iterator<Item = Time>) -> Option<Time> {
    let mut busiest = None;
    let mut highest_rate = f64::NEG_INFINITY;
    for time in instants {
        let rate = streams(case)
            .map(|stream| stream.process.rate_at(time))
            .sum();
        if rate > highest_rate {
            highest_rate = rate;
            busiest = Some(time);
        }
    }
    busiest
}

/// Returns the busiest time during `fault`, choosing among its start, middle, and end and any
/// `busy_times` within it. Returns `None` if the fault occurs at random times.
fn busiest_time_in(case: &Case, fault: &Fault, busy_times: &[BusyTime]) -> Option<Time> {
    let active = fault.schedule.fixed_period()?;
    let period = active.start..active.end.min(case.plan.duration);

    let times = busy_times.iter().map(|busy| busy.time);
    let times_in_period = times.filter(|time| period.contains(time));
    busiest(case, times_in_period.chain(probe_times(&period)))
}

/// Clones the case, replacing each mean rate with the instantaneous rate at `time`, if given.
pub(crate) fn at_time(case: &Case, time: Option<Time>) -> Case {
    let mut case = case.clone();
    let Some(time) = time else {
        return case;
    };

    for clients in &mut case.client_groups {
        for stream in &mut clients.streams {
            // Scale the rate rather than overwrite it: a multi-key read is one arrival but several
            // operations.
            let mean_arrivals = stream.process.mean_rate(case.plan.duration);
            if mean_arrivals > 0.0 {
                stream.per_second *= stream.process.rate_at(time) / mean_arrivals;
            }
        }
    }
    case
}

/// Returns true if a fault takes down locations or replicas for long enough to trigger a failover.
fn triggers_failover(case: &Case, fault: &Fault) -> bool {
    let max_duration = match fault.schedule {
        FaultSchedule::Always => Duration::MAX,
        FaultSchedule::At { from, until } => until.min(case.plan.duration).since(from),
        FaultSchedule::Random { .. } => case.plan.duration.since(Time::ZERO),
    };
    let takes_down = matches!(
        fault.effect,
        FaultEffect::Site { .. } | FaultEffect::Replicas { .. }
    );

    takes_down && fault.detection_time < max_duration
}

/// Reroutes traffic as if every node had detected `fault`. A sole leader stays the same, since
/// the election winner can't be predicted.
pub(crate) fn during_fault(mut case: Case, fault: &Fault) -> LoadCondition {
    let spared =
        spared_fraction(&case, fault).map(|fraction| (estimate_loads(&case).stations, fraction));
    for position in 0..case.namespaces.len() {
        let namespace = NamespaceIx::from_position(position);
        avoid_down_replicas(&mut case, namespace, &fault.effect);
        fail_over_clients(&mut case, namespace, &fault.effect);
    }

    LoadCondition {
        when: format!("during `fault.{}`", fault.name),
        down: case.fault_locations(fault),
        spared,
        case,
    }
}

/// Returns the fraction of each surviving machine's keys that have no copy on a failed one, or `None`
/// if a machine can share all of its keys with one.
fn spared_fraction(case: &Case, fault: &Fault) -> Option<f64> {
    let failed = fault.effect.machines()?;
    let FaultEffect::Replicas { namespaces, .. } = &fault.effect else {
        return None;
    };

    let mut spared: f64 = 1.0;
    for namespace in namespaces.iter().map(|&index| &case.namespaces[index]) {
        match namespace.placement.layout {
            KeyLayout::Shards => return None,
            KeyLayout::Ranges => {
                spared = spared.min(1.0 - f64::from(failed) / f64::from(namespace.machines()));
            }
        }
    }
    Some(spared)
}

/// Reorders each location's replica preferences to favor live replicas.
fn avoid_down_replicas(case: &mut Case, namespace: NamespaceIx, effect: &FaultEffect) {
    let placement = &mut case.namespaces[namespace].placement;
    let is_down: Vec<bool> = placement
        .at
        .iter()
        .map(|&at| effect.takes_down(at, namespace, &placement.at).is_some())
        .collect();

    let initial = placement.clone();
    for location in (0..initial.nearest.len()).map(LocationIx::from_position) {
        placement.avoid(location, &initial, |replica| is_down[replica]);
    }
}

/// Moves clients from failed locations to the nearest live one. Drops their traffic if they can't
/// fail over.
fn fail_over_clients(case: &mut Case, namespace: NamespaceIx, effect: &FaultEffect) {
    let FaultEffect::Site {
        at: down_locations,
        clients,
        caches_only,
        ..
    } = effect
    else {
        return;
    };
    if *caches_only && case.namespaces[namespace].edge.is_none() {
        return;
    }

    let mut live_locations: Vec<LocationIx> = Vec::new();
    if *clients == SiteClients::NextNearest {
        let locations = case.entry_locations(namespace);
        live_locations.extend(locations.filter(|at| !down_locations.contains(at)));
    }

    let streams = case
        .client_groups
        .iter_mut()
        .filter(|client_group| client_group.namespace == namespace)
        .flat_map(|client_group| &mut client_group.streams);
    for stream in streams.filter(|stream| down_locations.contains(&stream.location)) {
        let distance = |&other: &LocationIx| {
            let round_trip = case.network.base_round_trip(stream.location, other);
            (round_trip, &case.locations[other].name)
        };
        match live_locations.iter().copied().min_by_key(distance) {
            Some(nearest) => stream.location = nearest,
            None => stream.per_second = 0.0,
        }
    }
}

/// The load on a station or link, along with when that load occurs.
pub struct TimedLoad<L> {
    pub load: L,
    /// A phrase such as "at the busiest time of day", or `None` for the mean load over the run.
    when: Option<String>,
}

impl<L> TimedLoad<L> {
    fn mean(load: L) -> TimedLoad<L> {
        TimedLoad { load, when: None }
    }

    /// Returns a message suffix such as " during the peak `sale`", or an empty string for the mean
    /// load.
    pub fn when_suffix(&self) -> String {
        match &self.when {
            Some(when) => format!(" {when}"),
            None => String::new(),
        }
    }

    /// Returns a phrase such as "without bound" that completes "the queue grows ..." in an overload
    /// message.
    pub fn growth_phrase(&self) -> &'static str {
        match self.when {
            Some(_) => "as long as this load lasts",
            None => "without bound",
        }
    }
}

/// The worst-case load on each station and link.
pub struct PeakLoads {
    pub stations: Vec<TimedLoad<OfferedLoad>>,
    /// Link loads in bits per second, indexed by location.
    pub bits: Vec<TimedLoad<f64>>,
}

/// Finds the highest load on each station and link across the mean and all load conditions.
pub fn highest_loads(case: &Case, mean: &OfferedLoads) -> PeakLoads {
    /// The factor by which a load must exceed the current maximum. This keeps rounding errors from
    /// being reported as peaks.
    const MIN_RATIO: f64 = 1.0 + 1e-9;

    let mut highest = PeakLoads {
        stations: mean.stations.iter().copied().map(TimedLoad::mean).collect(),
        bits: mean
            .egress_bps
            .iter()
            .copied()
            .map(TimedLoad::mean)
            .collect(),
    };

    for condition in load_conditions(case) {
        let loads = condition.loads();
        let LoadCondition { when, down, .. } = condition;

        for (position, load) in loads.stations.into_iter().enumerate() {
            let highest = &mut highest.stations[position];
            if !down.contains(&case.stations[position].at)
                && load.lower_bound() > MIN_RATIO * highest.load.lower_bound()
            {
                let when = Some(when.clone());
                *highest = TimedLoad { load, when };
            }
        }

        for (position, load) in loads.egress_bps.into_iter().enumerate() {
            let highest = &mut highest.bits[position];
            if !down.contains(&LocationIx::from_position(position))
                && load > MIN_RATIO * highest.load
            {
                let when = Some(when.clone());
                *highest = TimedLoad { load, when };
            }
        }
    }
    highest
}

/// Estimates each station's peak load as a number of busy servers, including slowdown faults.
pub fn peak_loads(case: &Case) -> Vec<f64> {
    let highest = highest_loads(case, &estimate_loads(case)).stations;
    case.stations
        .iter()
        .zip(highest)
        .map(|(station, peak)| peak.load.lower_bound() * worst_slowdown(&case.faults, station.at))
        .collect()
}

/// Returns the largest factor by which any of `faults` slows service at `location`, or 1 if none do.
pub fn worst_slowdown<'a>(
    faults: impl IntoIterator<Item = &'a Fault>,
    location: LocationIx,
) -> f64 {
    let factors = faults.into_iter().filter_map(|fault| match &fault.effect {
        FaultEffect::Slow { at, factor, .. } if at.contains(&location) => Some(*factor),
        _ => None,
    });
    factors.fold(1.0, f64::max)
}

/// Estimates the busiest machine's peak utilization, or returns 0 if requests never queue. The
/// estimate ignores retries and cold caches, so it tends to be low.
pub fn peak_utilization(case: &Case) -> f64 {
    let loads = LazyCell::new(|| peak_loads(case));
    case.limited_stations()
        .map(|(station, servers)| loads[station] / f64::from(servers))
        .fold(0.0, f64::max)
}

/// Estimates the busiest machine's utilization while every read misses the caches. Returns 0 unless
/// the case starts cold.
pub fn cold_utilization(case: &Case) -> f64 {
    if !case.starts_cold {
        return 0.0;
    }

    let loads = estimate_loads(case).stations;
    case.limited_stations()
        .map(|(station, servers)| {
            (loads[station].uncached + loads[station].cold) / f64::from(servers)
        })
        .fold(0.0, f64::max)
}

/// Returns true if the load estimates are accurate, rather than just lower bounds.
///
/// They miss part of the load from caches and change streams, consider one fault at a time, and
/// follow rerouted traffic only for scheduled crashes.
pub(crate) fn has_predictable_load(case: &Case) -> bool {
    let is_direct =
        |namespace: &Namespace| !namespace.has_caches() && namespace.change_stream.is_none();
    let has_simple_faults = match &case.faults[..] {
        [] => true,
        [fault] => triggers_failover(case, fault) && fault.schedule.fixed_period().is_some(),
        _ => false,
    };
    has_simple_faults && case.namespaces.iter().all(is_direct)
}

/// Returns true if every machine is known to keep up even with every read hedged. A hedge storm
/// then can't sustain itself.
pub fn has_capacity_for_hedges(case: &Case) -> bool {
    let keeps_up = |loads: OfferedLoads, down: &[LocationIx]| {
        let loads = loads.stations;
        case.limited_stations().all(|(station, servers)| {
            down.contains(&case.stations[station].at)
                || loads[station].uncached + loads[station].hedges < f64::from(servers)
        })
    };

    let hedges = |namespace: &Namespace| namespace.policy.hedges_by_quantile();
    !case.namespaces.iter().any(hedges)
        || (has_predictable_load(case)
            && keeps_up(estimate_loads(case), &[])
            && load_conditions(case).all(|condition| keeps_up(condition.loads(), &condition.down)))
}
