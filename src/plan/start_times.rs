//! Lists the times at which to try the incidents that have no `start`.
//!
//! No one time is the worst for every metric. A crash loses the most writes during the nightly
//! import, and fails the most reads in the afternoon. Each candidate becomes a case, and every
//! threshold takes its worst.
//!
//! The incidents are centered on each time of peak traffic, which exposes the most requests to them.
//! A fault also does harm as it starts, so one that would then start before the traffic has peaked
//! is tried a second time, starting at the peak.

use std::ops::Range;

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::{Case, ClientGroup, Incident, IncidentKind, TrafficStream};
use edgelag_model::faults::Fault;
use edgelag_model::workload::OpKind;

use crate::load_conditions::{at_time, during_fault, worst_slowdown};
use crate::offered_load::estimate_loads;
use crate::options::{IncidentId, IncidentTimes, PlanOptions, UnplannedCase};
use crate::sizing::choose_duration;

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
    let is_peak = |incident: &IncidentTimes| !is_fault(&incident.id);
    let incidents = &case.plan.incidents;
    let has_other_peak = incidents.len() > 1 && incidents.iter().any(is_peak);
    case.plan.unscheduled().next().is_some() && (case.has_daily_curve() || has_other_peak)
}

/// Returns the ways to schedule the incidents that have no `start` in `options`: in each scheduled
/// peak, and at each daily peak. `draft` is the case with an open-ended schedule.
pub(crate) fn start_times(draft: &Case, options: &PlanOptions) -> Vec<StartTimes> {
    let movable = Movable {
        draft,
        lengths: options.unscheduled().collect(),
    };
    let (moved, fixed): (Vec<Incident>, Vec<Incident>) = draft
        .incidents()
        .into_iter()
        .partition(|incident| movable.contains(&incident.name));
    let mut moved_peaks = moved.iter().filter(|incident| incident.kind.is_peak());
    let has_peak = moved_peaks.clone().next().is_some();
    let outlasted_peak = moved_peaks.find(|peak| movable.starts_before_top(peak));

    let mut candidates = Vec::new();
    if draft.has_daily_curve() {
        let day = Day::new(&movable, has_peak, &fixed);
        for DailyPeak { time, is_outlasted } in day.peaks() {
            let label = time.earlier_by(movable.longest().half()).time_of_day();
            candidates.push(movable.around(time, FaultPosition::Centered, label));
            if is_outlasted || outlasted_peak.is_some() {
                let label = time.time_of_day();
                candidates.push(movable.around(time, FaultPosition::Starting, label));
            }
        }
    }
    if has_peak && candidates.is_empty() {
        candidates.push(StartTimes {
            label: "middle".to_owned(),
            starts: Vec::new(),
        });
        if let Some(peak) = outlasted_peak {
            let warmup = draft.plan.warmup.since(Time::ZERO);
            let duration = options
                .duration
                .unwrap_or_else(|| choose_duration(draft, &options.incidents, warmup));
            let middle = Time::ZERO + (warmup + duration).half();
            let label = format!("mid-{}", peak.name);
            candidates.push(movable.around(middle, FaultPosition::Starting, label));
        }
    }
    for peak in fixed.iter().filter(|incident| incident.kind.is_peak()) {
        candidates.extend(movable.in_scheduled(peak));
    }

    // Two candidates can start in the same minute, and the flash crowds of different clients can
    // have the same name.
    for position in 1..candidates.len() {
        let (earlier, later) = candidates.split_at_mut(position);
        if earlier.iter().any(|other| other.label == later[0].label) {
            later[0].label += &format!(" ({})", position + 1);
        }
    }
    candidates
}

fn is_fault(id: &IncidentId) -> bool {
    matches!(id, IncidentId::Fault(_))
}

fn midpoint(period: &Range<Time>) -> Time {
    period.start + period.end.since(period.start).half()
}

/// Where a fault lies relative to a time of peak traffic.
#[derive(Clone, Copy)]
enum FaultPosition {
    Centered,
    Starting,
}

/// The incidents that have no `start`.
struct Movable<'a> {
    draft: &'a Case,
    lengths: Vec<(&'a IncidentId, Duration)>,
}

impl Movable<'_> {
    fn contains(&self, name: &str) -> bool {
        self.lengths.iter().any(|(id, _)| id.name() == name)
    }

    fn longest(&self) -> Duration {
        let lengths = self.lengths.iter().map(|&(_, length)| length);
        lengths.max().unwrap_or_default()
    }

    fn longest_fault(&self) -> Option<Duration> {
        let faults = self.lengths.iter().filter(|(id, _)| is_fault(id));
        faults.map(|&(_, length)| length).max()
    }

    /// Returns true if a fault that is centered on `peak` starts before the peak's full traffic.
    fn starts_before_top(&self, peak: &Incident) -> bool {
        /// A fault's first victims started earlier, so this fraction of the peak must precede it.
        const LEAD: f64 = 0.1;

        let (Some(period), Some(fault)) = (peak.periods().first(), self.longest_fault()) else {
            return false;
        };
        let rate_at = |time| -> f64 {
            let groups = at_time(self.draft, Some(time)).client_groups;
            groups.iter().map(ClientGroup::operations_per_second).sum()
        };

        let top = midpoint(period);
        let lead = Duration::from_secs_f64(LEAD * period.end.since(period.start).as_secs_f64());
        rate_at(top.earlier_by(fault.half() + lead)) < NEAR_PEAK * rate_at(top)
    }

    /// Returns the ways to place the incidents in a `peak` that has a `start`.
    fn in_scheduled(&self, peak: &Incident) -> Vec<StartTimes> {
        // Two peaks can't overlap.
        let can_overlap =
            |id: &IncidentId| peak.kind != IncidentKind::Peak || !matches!(id, IncidentId::Peak(_));
        let mut lengths = self.lengths.clone();
        lengths.retain(|(id, _)| can_overlap(id));
        let movable = Movable { lengths, ..*self };

        let is_measured = |period: &&Range<Time>| period.end > self.draft.plan.warmup;
        let period = peak.periods().iter().find(is_measured);
        let Some(top) = period.filter(|_| !movable.lengths.is_empty()).map(midpoint) else {
            return Vec::new();
        };

        let mut candidates = vec![movable.around(top, FaultPosition::Centered, peak.name.clone())];
        if movable.starts_before_top(peak) {
            let label = format!("mid-{}", peak.name);
            candidates.push(movable.around(top, FaultPosition::Starting, label));
        }
        candidates.dedup_by(|a, b| a.starts == b.starts);
        candidates
    }

    /// Centers the peaks on `time`, and puts the faults at `position`. An incident that doesn't fit
    /// into the trial moves as far as it must.
    fn around(&self, time: Time, position: FaultPosition, label: String) -> StartTimes {
        /// An incident must end before the trial does.
        const END_MARGIN: Duration = Duration::from_secs(1);

        // Keep part of the time before the peak as a baseline.
        let plan = &self.draft.plan;
        let earliest = plan.warmup + time.since(plan.warmup).half().half().min(STEP);

        let start = |&(id, length): &(&IncidentId, Duration)| {
            let start = match position {
                FaultPosition::Starting if is_fault(id) => time,
                FaultPosition::Starting | FaultPosition::Centered => time.earlier_by(length.half()),
            };
            let latest = plan.duration.earlier_by(length + END_MARGIN);
            (
                id.clone(),
                start.max(earliest).min(latest).since(Time::ZERO),
            )
        };
        StartTimes {
            label,
            starts: self.lengths.iter().map(start).collect(),
        }
    }
}

/// A time of day at which some load peaks.
struct DailyPeak {
    time: Time,
    /// Whether a fault that is centered on `time` starts while that load is still low.
    is_outlasted: bool,
}

/// A day of traffic without the movable incidents.
struct Day<'a> {
    movable: &'a Movable<'a>,
    /// The case with only its regular traffic.
    regular: Case,
    /// The times on which the incidents can be centered, in ascending order.
    times: Vec<Time>,
    /// Whether the movable incidents add traffic.
    has_peak: bool,
    movable_faults: Vec<&'a Fault>,
    fixed_faults: Vec<&'a Fault>,
}

impl<'a> Day<'a> {
    fn new(movable: &'a Movable<'a>, has_peak: bool, fixed: &[Incident]) -> Day<'a> {
        let case = movable.draft;
        let length = movable.longest();

        // Reserve one step before the incidents for a baseline and one after for recovery.
        let valid_range = case.plan.warmup + STEP + length.half()
            ..case.plan.duration.earlier_by(STEP + length.half());
        let fixed_faults = fixed.iter().filter(|incident| !incident.kind.is_peak());
        let midpoints = fixed_faults
            .filter_map(|incident| incident.periods().first())
            .map(midpoint);
        // Two peaks can't overlap.
        let mut ids = movable.lengths.iter().map(|(id, _)| id);
        let moves_peak = ids.any(|id| matches!(id, IncidentId::Peak(_)));
        let is_taken = |time: Time| {
            let peaks = fixed
                .iter()
                .filter(|other| other.kind == IncidentKind::Peak);
            moves_peak
                && peaks.flat_map(Incident::periods).any(|period| {
                    period.start < time + length.half()
                        && time.earlier_by(length.half()) < period.end
                })
        };
        let mut times: Vec<Time> = (0..STEPS_PER_DAY)
            .map(|step| valid_range.start + STEP * step)
            .chain(midpoints)
            .filter(|time| valid_range.contains(time) && !is_taken(*time))
            .collect();
        times.sort_unstable();

        let (movable_faults, fixed_faults) = case
            .faults
            .iter()
            .partition(|fault| movable.contains(&fault.name));
        Day {
            movable,
            regular: without_peaks(case),
            times,
            has_peak,
            movable_faults,
            fixed_faults,
        }
    }

    /// Returns when each of the [loads](Day::loads_at) peaks.
    fn peaks(&self) -> Vec<DailyPeak> {
        let loads: Vec<Vec<f64>> = self.times.iter().map(|&time| self.loads_at(time)).collect();

        let mut peaks: Vec<(usize, DailyPeak)> = Vec::new();
        for kind in 0..loads.first().map_or(0, Vec::len) {
            let curve: Vec<f64> = loads.iter().map(|loads| loads[kind]).collect();
            let Some(top) = self.peak_position(&curve) else {
                continue;
            };

            let is_as_good = |(other, _): &(usize, DailyPeak)| {
                let (a, b) = (self.times[top], self.times[*other]);
                a.max(b).since(a.min(b)) <= MERGE_WITHIN && curve[*other] >= NEAR_PEAK * curve[top]
            };
            let position = peaks.iter().position(is_as_good).unwrap_or_else(|| {
                let peak = DailyPeak {
                    time: self.times[top],
                    is_outlasted: false,
                };
                peaks.push((top, peak));
                peaks.len() - 1
            });

            let (chosen, peak) = &mut peaks[position];
            if let Some(fault) = self.movable.longest_fault() {
                let at_onset = self.loads_at(peak.time.earlier_by(fault.half()))[kind];
                peak.is_outlasted |= at_onset < NEAR_PEAK * curve[*chosen];
            }
        }
        peaks.into_iter().map(|(_, peak)| peak).collect()
    }

    /// Returns the position in `times` at which `curve` peaks, or `None` if it is flat.
    fn peak_position(&self, curve: &[f64]) -> Option<usize> {
        /// A time that would add a second day to the trial must beat the first day by this factor.
        const WORTH_A_DAY: f64 = 1.01;

        let first_day = self.regular.plan.warmup + STEP * STEPS_PER_DAY;
        let latest = first_day.earlier_by(STEP + self.movable.longest().half());
        let early = &curve[..self.times.partition_point(|&time| time <= latest)];

        let top = middle_of_maximum(curve)?;
        let early_top = middle_of_maximum(early);
        early_top
            .filter(|&early_top| WORTH_A_DAY * curve[early_top] >= curve[top])
            .or(Some(top))
    }

    /// Returns the loads that can make `time` the worst: the utilization under the incidents, the
    /// reads and writes that they hit, and each client's reads and writes.
    fn loads_at(&self, time: Time) -> Vec<f64> {
        let case = at_time(&self.regular, Some(time));

        let mut loads = vec![
            self.utilization(&case, time),
            self.affected_traffic(&case, |stream| {
                stream.per_second * stream.mix.fraction(OpKind::Read)
            }),
            self.affected_traffic(&case, TrafficStream::writes_per_second),
        ];
        for clients in &case.client_groups {
            loads.extend([clients.reads_per_second(), clients.writes_per_second()]);
        }
        loads
    }

    /// Sums the `rate` of the clients whose location or nearest replica is hit.
    fn affected_traffic(&self, case: &Case, rate: fn(&TrafficStream) -> f64) -> f64 {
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
                    traffic += rate(stream);
                }
            }
        }
        traffic
    }

    /// Returns the highest utilization among the machines that the incidents add load to.
    fn utilization(&self, case: &Case, time: Time) -> f64 {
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
            if self.has_peak || load > before[station].lower_bound() {
                highest = highest.max(load / f64::from(servers));
            }
        }
        highest
    }
}

/// Returns the middle of the curve's first plateau at its maximum, or `None` if the curve is flat.
fn middle_of_maximum(curve: &[f64]) -> Option<usize> {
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
