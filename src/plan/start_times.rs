//! Lists the times at which to try the incidents that have no `start`.
//!
//! No one time is the worst for every metric. A crash loses the most writes during the nightly
//! import, and fails the most reads in the afternoon. Each candidate becomes a case, and every
//! threshold takes its worst.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::{Case, Incident, IncidentKind, TrafficStream};
use edgelag_model::faults::Fault;

use crate::load_conditions::{at_time, during_fault, worst_slowdown};
use crate::offered_load::estimate_loads;
use crate::options::{IncidentId, IncidentTimes, PlanOptions, UnplannedCase};

const STEP: Duration = Duration::from_secs(1_800);
const STEPS_PER_DAY: u32 = 48;

/// Daily candidates this close together are merged, if they are about equally busy.
const MERGE_WITHIN: Duration = Duration::from_secs(3_600);

/// A load of at least this fraction of a peak is as good as the peak.
const NEAR_PEAK: f64 = 0.95;

/// One way to schedule the incidents that have no `start`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StartTimes {
    /// The name of the peak that they strike in, or the time of day in UTC, such as `03:30`.
    pub label: String,
    /// Each incident's start. The ones that aren't listed go in the middle of the trial.
    pub starts: Vec<(IncidentId, Duration)>,
}

/// Returns false if [`start_times`] would return nothing, without the cost of a draft.
pub(crate) fn has_choice(case: &UnplannedCase) -> bool {
    let is_scheduled_peak = |incident: &IncidentTimes| {
        incident.start.is_some() && !matches!(incident.id, IncidentId::Fault(_))
    };
    case.plan.unscheduled().next().is_some()
        && (case.has_daily_curve() || case.plan.incidents.iter().any(is_scheduled_peak))
}

/// Returns the ways to schedule the incidents that have no `start` in `options`: in each scheduled
/// peak, and at each daily peak. `draft` is the case with an open-ended schedule.
pub(crate) fn start_times(draft: &Case, options: &PlanOptions) -> Vec<StartTimes> {
    let movable: Vec<(&IncidentId, Duration)> = options.unscheduled().collect();
    let longest = movable
        .iter()
        .map(|&(_, length)| length)
        .max()
        .unwrap_or_default();
    let names: Vec<&str> = movable.iter().map(|(id, _)| id.name()).collect();
    let (moved, fixed): (Vec<Incident>, Vec<Incident>) = draft
        .incidents()
        .into_iter()
        .partition(|incident| names.contains(&incident.name.as_str()));
    let has_peak = moved.iter().any(|incident| incident.kind.is_peak());

    let mut candidates = Vec::new();
    if draft.has_daily_curve() {
        let day = Day::new(draft, &moved, longest, &fixed);
        for midpoint in day.peaks(has_peak) {
            let start = |&(id, length): &(&IncidentId, Duration)| {
                (id.clone(), midpoint.since(Time::ZERO + length.half()))
            };
            candidates.push(StartTimes {
                label: midpoint.earlier_by(longest.half()).time_of_day(),
                starts: movable.iter().map(start).collect(),
            });
        }
    }
    if has_peak && candidates.is_empty() {
        candidates.push(StartTimes {
            label: "middle".to_owned(),
            starts: Vec::new(),
        });
    }

    let peaks = fixed.iter().filter(|incident| incident.kind.is_peak());
    for mut candidate in peaks.filter_map(|peak| faults_in_peak(draft, &movable, peak)) {
        // The flash crowds of different clients can have the same name.
        if candidates
            .iter()
            .any(|other| other.label == candidate.label)
        {
            candidate.label = format!("{} ({})", candidate.label, candidates.len() + 1);
        }
        candidates.push(candidate);
    }
    candidates
}

/// Starts the movable faults in `peak`. Returns `None` if there are none, or if they wouldn't end
/// within the trial.
fn faults_in_peak(
    case: &Case,
    movable: &[(&IncidentId, Duration)],
    peak: &Incident,
) -> Option<StartTimes> {
    let period = peak.periods().first()?;
    let half = period.end.since(period.start).half();

    // A fault does the most harm as it starts, so even a long one starts well inside the peak.
    let mut starts = Vec::new();
    for &(id, length) in movable {
        if matches!(id, IncidentId::Fault(_)) {
            let start = (period.start + half).earlier_by(length.min(half).half());
            if start <= case.plan.warmup || start + length >= case.plan.duration {
                return None;
            }
            starts.push((id.clone(), start.since(Time::ZERO)));
        }
    }

    (!starts.is_empty()).then(|| StartTimes {
        label: peak.name.clone(),
        starts,
    })
}

/// A day of traffic without the movable incidents, at each time on which they can be centered.
struct Day<'a> {
    times: Vec<Time>,
    /// The case with its rates at each of `times`.
    snapshots: Vec<Case>,
    movable_faults: Vec<&'a Fault>,
    fixed_faults: Vec<&'a Fault>,
}

impl<'a> Day<'a> {
    /// `length` is the duration of the longest incident in `movable`.
    fn new(case: &'a Case, movable: &[Incident], length: Duration, fixed: &[Incident]) -> Day<'a> {
        // Reserve one step before the incidents for a baseline and one after for recovery.
        let valid_range = case.plan.warmup + STEP + length.half()
            ..case.plan.duration.earlier_by(STEP + length.half());
        let fixed_faults = fixed.iter().filter(|incident| !incident.kind.is_peak());
        let midpoints = fixed_faults
            .filter_map(|incident| incident.periods().first())
            .map(|period| period.start + period.end.since(period.start).half());
        // Two peaks can't overlap.
        let is_peak = |incident: &&Incident| incident.kind == IncidentKind::Peak;
        let is_taken = |time: Time| {
            let mut periods = fixed.iter().filter(is_peak).flat_map(Incident::periods);
            movable.iter().any(|incident| is_peak(&incident))
                && periods.any(|period| {
                    period.start < time + length.half()
                        && time.earlier_by(length.half()) < period.end
                })
        };
        let times: Vec<Time> = (0..STEPS_PER_DAY)
            .map(|step| valid_range.start + STEP * step)
            .chain(midpoints)
            .filter(|time| valid_range.contains(time) && !is_taken(*time))
            .collect();

        let regular = without_peaks(case);
        let (movable_faults, fixed_faults) = case
            .faults
            .iter()
            .partition(|fault| movable.iter().any(|incident| incident.name == fault.name));
        Day {
            snapshots: times
                .iter()
                .map(|&time| at_time(&regular, Some(time)))
                .collect(),
            times,
            movable_faults,
            fixed_faults,
        }
    }

    /// Returns when the utilization under the incidents peaks, when the traffic that they hit does,
    /// and when each client's reads and writes do. `has_peak` says whether the incidents add traffic.
    fn peaks(&self, has_peak: bool) -> Vec<Time> {
        let at_each_time = |load: &dyn Fn(&Case) -> f64| self.snapshots.iter().map(load).collect();

        let utilizations = self.times.iter().zip(&self.snapshots);
        let mut curves: Vec<Vec<f64>> = vec![
            utilizations
                .map(|(&time, case)| self.utilization(case, time, has_peak))
                .collect(),
            at_each_time(&|case| self.affected_traffic(case)),
        ];
        for group in 0..self
            .snapshots
            .first()
            .map_or(0, |case| case.client_groups.len())
        {
            curves.push(at_each_time(&|case| {
                case.client_groups[group].reads_per_second()
            }));
            curves.push(at_each_time(&|case| {
                case.client_groups[group].writes_per_second()
            }));
        }

        let mut chosen: Vec<usize> = Vec::new();
        for curve in &curves {
            let Some(peak) = peak_position(curve) else {
                continue;
            };
            let is_merged = chosen.iter().any(|&other| {
                let (a, b) = (self.times[peak], self.times[other]);
                a.max(b).since(a.min(b)) <= MERGE_WITHIN && curve[other] >= NEAR_PEAK * curve[peak]
            });
            if !is_merged {
                chosen.push(peak);
            }
        }
        chosen
            .into_iter()
            .map(|position| self.times[position])
            .collect()
    }

    /// Returns the operations per second from clients whose location or nearest replica is hit.
    fn affected_traffic(&self, case: &Case) -> f64 {
        let faults = self.movable_faults.iter();
        let hit: Vec<LocationIx> = faults
            .flat_map(|fault| case.fault_locations(fault))
            .collect();

        let mut traffic = 0.0;
        for clients in &case.client_groups {
            let placement = &case.namespaces[clients.namespace].placement;
            for stream in &clients.streams {
                let replica = placement.at[placement.nearest[stream.location][0]];
                if hit.contains(&stream.location) || hit.contains(&replica) {
                    traffic += stream.per_second;
                }
            }
        }
        traffic
    }

    /// Returns the highest utilization among the machines that the incidents add load to.
    fn utilization(&self, case: &Case, time: Time, has_peak: bool) -> f64 {
        let is_ongoing = |fault: &&Fault| {
            let period = fault.schedule.fixed_period();
            period.is_some_and(|period| period.contains(&time))
        };
        let ongoing = self.fixed_faults.iter().copied().filter(is_ongoing);
        let active = ongoing.chain(self.movable_faults.iter().copied());

        let before = estimate_loads(case).stations;
        let case = active
            .clone()
            .fold(case.clone(), |case, fault| during_fault(case, fault).case);
        let during = estimate_loads(&case).stations;

        let mut highest: f64 = 0.0;
        for (station, servers) in case.limited_stations() {
            let load = during[station].lower_bound()
                * worst_slowdown(active.clone(), case.stations[station].at);
            if has_peak || load > before[station].lower_bound() {
                highest = highest.max(load / f64::from(servers));
            }
        }
        highest
    }
}

/// Returns the middle of the curve's first plateau at its maximum, or `None` if the curve is flat.
fn peak_position(curve: &[f64]) -> Option<usize> {
    const ROUNDING: f64 = 1e-9;

    let highest = curve.iter().copied().reduce(f64::max)?;
    let is_highest = |value: &&f64| **value >= (1.0 - ROUNDING) * highest;
    let first = curve.iter().position(|value| is_highest(&value))?;
    let width = curve[first..].iter().take_while(is_highest).count();
    (width < curve.len()).then_some(first + width / 2)
}

/// Clones the case with only its regular traffic.
fn without_peaks(case: &Case) -> Case {
    let mut case = case.clone();
    for clients in &mut case.client_groups {
        clients.streams.retain(TrafficStream::is_regular);
    }
    case
}
