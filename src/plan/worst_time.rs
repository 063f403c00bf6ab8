//! Finds the worst time of day for an incident.
//!
//! Losing one of two West Coast regions is harmless at noon UTC, but overloads the survivor in the
//! local afternoon. A capacity plan has to handle the latter.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::{Case, Incident, TrafficStream};
use edgelag_model::faults::Fault;

use crate::load_conditions::{at_time, during_fault, worst_slowdown};
use crate::offered_load::estimate_loads;

const STEP: Duration = Duration::from_secs(1_800);
const STEPS_PER_DAY: u32 = 48;

/// The severity of incidents at a given time. Comparison is lexicographic, so field order matters.
#[derive(Clone, Copy, PartialEq, PartialOrd, Default)]
struct Impact {
    /// The highest utilization among machines that the incidents add load to.
    utilization: f64,
    /// Operations per second from clients whose location or nearest replica is hit by a fault.
    affected_traffic: f64,
    total_traffic: f64,
}

/// Returns the worst-case midpoint for the named incidents. `length` is the longest incident's
/// duration.
///
/// Returns `None` if traffic has no daily curve or the trial is too short to move the incidents.
pub(crate) fn worst_midpoint(case: &Case, names: &[&str], length: Duration) -> Option<Time> {
    if !case.has_daily_curve() {
        return None;
    }

    // Reserve one step before the incidents for a baseline and one after for recovery.
    let valid_range = case.plan.warmup + STEP + length.half()
        ..case.plan.duration.earlier_by(STEP + length.half());
    let (movable_incidents, fixed_incidents): (Vec<Incident>, _) = case
        .incidents()
        .into_iter()
        .partition(|incident| names.contains(&incident.name.as_str()));
    let fixed_periods = fixed_incidents
        .iter()
        .filter_map(|incident| incident.periods().first());
    let candidates = (0..STEPS_PER_DAY)
        .map(|step| valid_range.start + STEP * step)
        .chain(fixed_periods.map(|period| period.start + period.end.since(period.start).half()))
        .filter(|time| valid_range.contains(time));

    let (faults, other_faults): (Vec<&Fault>, _) = case
        .faults
        .iter()
        .partition(|fault| names.contains(&fault.name.as_str()));
    let has_peak = movable_incidents
        .iter()
        .any(|incident| incident.kind.is_peak());
    let baseline = without_peaks(case, names);

    let mut worst_time = None;
    let mut max_impact = Impact::default();
    for time in candidates {
        let mut ongoing = other_faults.clone();
        ongoing.retain(|fault| {
            fault
                .schedule
                .fixed_period()
                .is_some_and(|period| period.contains(&time))
        });
        let impact = Impact::new(at_time(&baseline, Some(time)), &faults, &ongoing, has_peak);
        if impact > max_impact {
            (worst_time, max_impact) = (Some(time), impact);
        }
    }
    worst_time
}

/// Clones the case without the named peaks and flash crowds, whose times are still placeholders.
fn without_peaks(case: &Case, names: &[&str]) -> Case {
    let is_named = |stream: &TrafficStream| {
        let name = stream
            .peak
            .as_ref()
            .or(stream.crowd.as_ref().map(|crowd| &crowd.name));
        name.is_some_and(|name| names.contains(&name.as_str()))
    };

    let mut case = case.clone();
    for clients in &mut case.client_groups {
        clients.streams.retain(|stream| !is_named(stream));
    }
    case
}

impl Impact {
    /// Estimates the impact of adding `faults`, and a peak if `has_peak` is set, on top of the
    /// `ongoing` faults.
    fn new(mut case: Case, faults: &[&Fault], ongoing: &[&Fault], has_peak: bool) -> Impact {
        let mut impact = Impact::default();
        let fault_locations: Vec<LocationIx> = faults
            .iter()
            .flat_map(|fault| case.fault_locations(fault))
            .collect();
        for clients in &case.client_groups {
            let placement = &case.namespaces[clients.namespace].placement;
            for stream in &clients.streams {
                let replica = placement.at[placement.nearest[stream.location][0]];
                impact.total_traffic += stream.per_second;
                if fault_locations.contains(&stream.location) || fault_locations.contains(&replica)
                {
                    impact.affected_traffic += stream.per_second;
                }
            }
        }

        let before = estimate_loads(&case).stations;
        let active = ongoing.iter().chain(faults).copied();
        for fault in active.clone() {
            case = during_fault(case, fault).case;
        }
        let during = estimate_loads(&case).stations;

        for (station, servers) in case.limited_stations() {
            let load = during[station].lower_bound()
                * worst_slowdown(active.clone(), case.stations[station].at);
            if has_peak || load > before[station].lower_bound() {
                impact.utilization = impact.utilization.max(load / f64::from(servers));
            }
        }
        impact
    }
}
