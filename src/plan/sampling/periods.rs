//! Splits a trial into periods for time sampling. One weighted window can represent a steady-state
//! period, but transients must be simulated in full.

use std::ops::Range;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, IncidentTiming, RareWrites, SLICES, SampledPeriod, slice_width};

use super::margin::{margin, recovery_delay, writes_in_flight};
use crate::eligibility::may_sample_time;
use crate::load_conditions::peak_utilization;
use crate::steady_state::backlog_factor;
use crate::tuning::{MAX_DAILY_PERIOD, RECOVERY_MARGINS};

/// A trial's timeline, divided into steady-state and transient periods.
pub(super) struct Calendar {
    /// The unmeasured time simulated before and after each window.
    pub(super) margin: Duration,
    /// When the earliest clients start.
    starts_at: Time,
    /// How long traffic continues after measurement ends.
    cooldown: Duration,
    periods: Vec<UnweightedPeriod>,
}

/// A period that hasn't been assigned a sampling weight yet.
struct UnweightedPeriod {
    slices: Range<usize>,
    times: Range<Time>,
    is_steady: bool,
}

/// A sample's weighted periods and the simulated time they require.
pub(super) struct Schedule {
    pub(super) periods: Vec<SampledPeriod>,
    /// The total time with traffic running, including unmeasured padding around windows.
    pub(super) simulated_seconds: f64,
    /// The length of each gap in traffic, in seconds.
    pub(super) gaps: Vec<f64>,
    pub(super) rare_writes: Option<RareWrites>,
}

impl Calendar {
    pub(super) fn new(case: &Case, has_busy_queues: bool) -> Calendar {
        let margin = margin(case);
        let transients = transient_ranges(case, margin);
        let start_time = |slice| slice_start(case.plan.duration, slice);

        let follows_day = case
            .client_groups
            .iter()
            .flat_map(|group| &group.streams)
            .any(|stream| stream.process.has_daily_cycle());

        // Queues are evaluated in the busiest hour, so give that hour its own window.
        let busiest_hours = if has_busy_queues {
            case.busiest_hour()
        } else {
            Vec::new()
        };
        let is_busiest = |slice: usize| {
            let middle = start_time(slice) + slice_width(case.plan.duration).half();
            busiest_hours.iter().any(|hour| hour.contains(&middle))
        };

        let mut periods: Vec<UnweightedPeriod> = Vec::new();
        for slice in 0..SLICES {
            let times = start_time(slice)..start_time(slice + 1);
            let overlaps = |other: &Range<Time>| other.start < times.end && times.start < other.end;
            let is_steady = !transients.iter().any(overlaps);

            if let Some(last) = periods.last_mut()
                && last.is_steady == is_steady
                && is_busiest(last.slices.start) == is_busiest(slice)
                && !(follows_day && times.end.since(last.times.start) > MAX_DAILY_PERIOD)
            {
                last.slices.end = slice + 1;
                last.times.end = times.end;
            } else {
                periods.push(UnweightedPeriod {
                    slices: slice..slice + 1,
                    times,
                    is_steady,
                });
            }
        }

        Calendar {
            margin,
            starts_at: case.starts_at(),
            cooldown: case.traffic_end().since(case.plan.duration),
            periods,
        }
    }

    /// Returns the minimum sampling window length. Any shorter, and the unmeasured padding would be
    /// over half the work.
    pub(super) fn shortest_window(&self) -> Duration {
        self.margin + self.margin
    }

    /// Returns a sampling window length that fully covers even the longest period.
    pub(super) fn longest_window(&self) -> Duration {
        let lengths = self.periods.iter().map(UnweightedPeriod::length);
        lengths.fold(self.shortest_window(), Duration::max)
    }

    /// Returns a window length short enough to leave most of the operation budget for incidents and
    /// keep the daily load curve nearly flat within a window. These goals are best effort: the
    /// windows, one per steady-state period, must still total at least `min_total`.
    pub(super) fn window_for_dense_sample(&self, min_total: Duration) -> Duration {
        let (steady_periods, transients): (Vec<_>, Vec<_>) =
            self.periods.iter().partition(|period| period.is_steady);
        let transient_nanos: u64 = transients
            .iter()
            .map(|period| period.length().as_nanos())
            .sum();
        let total = (transient_nanos / 3).max(min_total.as_nanos());
        Duration::from_nanos(total / steady_periods.len().max(1) as u64).max(self.shortest_window())
    }

    /// Builds a schedule that measures each steady-state period for at least `window`. Transients
    /// and short periods are measured in full.
    pub(super) fn schedule(&self, window: Duration) -> Schedule {
        let mut periods = Vec::new();
        let mut simulated = Duration::ZERO;
        let mut gaps = Vec::new();
        for unweighted in &self.periods {
            let mut period = SampledPeriod {
                slices: unweighted.slices.clone(),
                times: unweighted.times.clone(),
                weight: (unweighted.length().as_nanos() / window.as_nanos()).max(1),
            };

            let padded_window = period.window_length() + self.margin + self.margin;
            if unweighted.is_steady && padded_window < unweighted.length() {
                simulated += padded_window;
                gaps.push((unweighted.length() - padded_window).as_secs_f64());
            } else {
                period.weight = 1;
                simulated += unweighted.length();
            }
            periods.push(period);
        }

        if periods[0].weight == 1 {
            simulated += Time::ZERO.since(self.starts_at);
        }
        if periods[periods.len() - 1].weight == 1 {
            simulated += self.cooldown;
        }
        Schedule {
            periods,
            simulated_seconds: simulated.as_secs_f64(),
            gaps,
            rare_writes: None,
        }
    }

    /// Returns the candidate schedules for [`RareWrites`], fewest periods first. Each splits the
    /// trial into pairs of equal periods. Empty if the trial has transients or is too short for the
    /// padding around each window.
    pub(super) fn paired_schedules(&self, duration: Time) -> Vec<Schedule> {
        /// The minimum period length, as a multiple of the window length. This leaves room for a
        /// traffic gap on each side of the window.
        const MIN_WINDOWS: u64 = 4;

        if !self.periods.iter().all(|period| period.is_steady) {
            return Vec::new();
        }

        // Timelines plot two paired periods as one, so limit their combined length to the original
        // period length.
        let longest_pair = self.periods[0].slices.len().max(2);
        let lengths = (1..=longest_pair / 2).rev();

        let mut schedules = Vec::new();
        for length in lengths.filter(|length| SLICES.is_multiple_of(2 * length)) {
            let first_slices = (0..SLICES).step_by(length);
            let periods = first_slices.map(|first| UnweightedPeriod {
                slices: first..first + length,
                times: slice_start(duration, first)..slice_start(duration, first + length),
                is_steady: true,
            });
            let calendar = Calendar {
                periods: periods.collect(),
                ..*self
            };

            let mut schedule = calendar.schedule(self.shortest_window());
            let windows = schedule.periods.iter().map(|period| period.weight).min();
            if let Some(windows @ MIN_WINDOWS..) = windows {
                schedule.rare_writes = Some(RareWrites {
                    padded_window: schedule.simulated_seconds / schedule.periods.len() as f64,
                    windows: windows as f64,
                });
                schedules.push(schedule);
            }
        }
        schedules
    }
}

impl UnweightedPeriod {
    fn length(&self) -> Duration {
        self.times.end.since(self.times.start)
    }
}

fn slice_start(duration: Time, slice: usize) -> Time {
    let start = Time::ZERO + Duration::from_nanos(slice_width(duration).as_nanos() * slice as u64);
    start.min(duration)
}

/// Returns the time ranges that must be simulated in full: the warm-up, any cold start, the lead-up
/// to a fault that can disrupt in-flight writes, and each incident through its recovery.
///
/// Returns the whole trial if the case rules out time sampling or an incident has no fixed timing.
fn transient_ranges(case: &Case, margin: Duration) -> Vec<Range<Time>> {
    let whole_trial = Time::ZERO..case.plan.duration;
    if !may_sample_time(case) {
        return vec![whole_trial];
    }

    let recovery = Duration::from_nanos(margin.as_nanos().saturating_mul(RECOVERY_MARGINS));
    let mut transients = writes_in_flight(case);
    transients.push(Time::ZERO..case.plan.warmup);
    if case.starts_cold {
        transients.push(Time::ZERO..Time::ZERO + recovery);
    }

    // A backlog can take as long to drain as it took to build, and much longer after an overload.
    let excess = peak_utilization(case) - 1.0;
    let drain_factor = 1.0 + backlog_factor(case, |_| excess);
    for incident in case.incidents() {
        let IncidentTiming::Fixed(periods) = incident.timing else {
            return vec![whole_trial];
        };
        for period in periods {
            let drain_time = Duration::from_nanos_f64(
                1e9 * drain_factor * period.end.since(period.start).as_secs_f64(),
            );
            // An extension means that these predictions fell short.
            let is_extended = case.plan.extension.calm > Duration::ZERO;
            let end = if is_extended {
                case.plan.duration
            } else {
                period.end + recovery.max(drain_time)
            };
            transients.push(period.start..end);
        }
    }

    for fault in &case.faults {
        if let Some(Range { start, end }) = fault.schedule.fixed_period() {
            transients.push(start..end + recovery_delay(case, fault, end.since(start)) + recovery);
        }
    }
    transients
}
