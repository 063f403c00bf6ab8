//! Measurements of a station.

use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time, nanos};
use edgelag_model::case::{ByStage, PhaseTimes, SLICES, Stage, slice_width};
use edgelag_stats::{Histogram, Portion, Resolution};

use super::even::{Divisible, even_out};
use super::timeline::with_times;
use super::{Merge, TimedSlice, merge_fields};

/// The load is followed second by second after this many starts and ends of incidents.
const FOLLOWED_CHANGES: usize = 8;
/// The seconds for which it is followed after each.
const FOLLOWED_SECONDS: usize = 30;
const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// All measurements of the servers and the queue of one station.
///
/// The totals cover the *measured* time, from the end of the warm-up to that of the trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StationTally {
    /// Busy time in nanoseconds, summed over the servers.
    pub busy: u128,
    /// The sum of the squares of the service times, in square microseconds. It determines how much
    /// the busy time varies by chance. In a sample, each has the square of the weight that its
    /// request has within a window, and the plain weight of that window.
    pub busy_squares: u128,
    /// The busy time by phase, for the groups of
    /// [`IncidentTally::groups`](super::IncidentTally::groups); empty without incidents.
    pub phases: Vec<ByStage<StationPhase>>,
    /// See [`StationTally::seconds_after_changes`]; one change follows the other.
    seconds: Vec<StationPhase>,
    /// Queue length integrated over time, in requests times nanoseconds.
    pub queued: u128,
    /// Maximum queue length.
    pub most_queued: u64,
    /// Waiting times in nanoseconds; 0 for requests served immediately.
    pub waits: Histogram,
    /// Requests rejected because the queue was full.
    pub refused: u64,
    /// Slices over time, including the warm-up.
    slices: Vec<StationSlice>,
    #[serde(with = "nanos")]
    slice_width: Duration,
    warmup: Time,
    duration: Time,
    #[serde(skip)]
    phase_times: Option<Arc<PhaseTimes>>,
}

impl Merge for StationTally {
    fn merge(&mut self, other: &StationTally) {
        let StationTally {
            busy,
            busy_squares,
            phases,
            seconds,
            queued,
            most_queued,
            waits,
            refused,
            slices,
            slice_width: _,
            warmup: _,
            duration: _,
            phase_times: _,
        } = other;

        self.busy += busy;
        self.busy_squares += busy_squares;
        self.phases.merge(phases);
        self.seconds.merge(seconds);
        self.queued += queued;
        self.most_queued = self.most_queued.max(*most_queued);
        self.waits.merge(waits);
        self.refused += refused;
        self.slices.merge(slices);
    }
}

/// The load of the servers in one slice of time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct StationSlice {
    /// See [`StationTally::busy`].
    pub busy: u128,
    /// See [`StationTally::queued`].
    pub queued: u128,
}

merge_fields!(StationSlice { busy, queued });

impl Divisible for StationSlice {
    fn portion(&self, portion: Portion) -> StationSlice {
        StationSlice {
            busy: portion.of_amount(self.busy),
            queued: portion.of_amount(self.queued),
        }
    }
}

/// The load of the servers in one phase, or in one second of it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StationPhase {
    /// How long the phase lasted after the warm-up.
    #[serde(with = "nanos")]
    pub length: Duration,
    /// See [`StationTally::busy`].
    pub busy: u128,
}

merge_fields!(StationPhase { busy }, keep { length });

impl StationTally {
    /// Creates empty counts for a trial whose warm-up ends at `warmup`. `phase_times` is `None`
    /// without incidents.
    pub fn new(warmup: Time, duration: Time, phase_times: Option<Arc<PhaseTimes>>) -> StationTally {
        let mut phases = Vec::new();
        for active in phase_times.iter().flat_map(|times| times.groups()) {
            let lengths = active.split(&(warmup..duration));
            phases.push(lengths.map(|length| StationPhase { length, busy: 0 }));
        }

        let seconds = match &phase_times {
            Some(times) => idle_seconds(times.changes(), &(warmup..duration)),
            None => Vec::new(),
        };

        StationTally {
            busy: 0,
            busy_squares: 0,
            phases,
            seconds,
            queued: 0,
            most_queued: 0,
            waits: Histogram::new(Resolution::Fine),
            refused: 0,
            slices: vec![StationSlice::default(); SLICES],
            slice_width: slice_width(duration),
            warmup,
            duration,
            phase_times,
        }
    }

    /// The slices in order of time.
    pub fn timeline(&self) -> impl Iterator<Item = TimedSlice<'_, StationSlice>> {
        with_times(&self.slices, self.slice_width)
    }

    /// See [`Observations::even_out`](super::Observations::even_out).
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        even_out(&mut self.slices[slices.clone()], draw);
    }

    /// For each of the first 8 times at which an incident begins or ends, the load in each of the
    /// next 30 seconds. Unlike the slices of the timeline, these do not widen with the duration.
    ///
    /// A second has the length 0 unless all of it is measured. Nothing without incidents.
    pub fn seconds_after_changes(&self) -> impl Iterator<Item = &[StationPhase]> {
        self.seconds.chunks(FOLLOWED_SECONDS)
    }

    /// The mean number of busy servers during the busiest incident; 0 without incidents.
    pub(crate) fn busy_in_incident(&self) -> f64 {
        let during = self.phases.iter().map(|it| it[Stage::During as usize]);
        let busy = during.map(|it| it.busy as f64 / it.length.as_nanos().max(1) as f64);
        busy.fold(0.0, f64::max)
    }

    /// Counts an interval in which this number of servers were busy.
    pub(crate) fn count_busy(&mut self, from: Time, to: Time, servers: u64) {
        self.add_busy(from, to, |nanos| nanos * u128::from(servers));
    }

    /// Counts the square of a service time several times; see [`StationTally::busy_squares`].
    pub(crate) fn count_square(&mut self, from: Time, to: Time, times: u128) {
        const NANOS_PER_MICRO: u64 = 1_000;

        let micros = self.measured_nanos(from, to) as u64 / NANOS_PER_MICRO;
        let squares = u128::from(micros).pow(2).saturating_mul(times);
        self.busy_squares = self.busy_squares.saturating_add(squares);
    }

    /// Counts a queue that has this mean length, and this greatest length, all the time.
    pub(crate) fn count_steady_queue(&mut self, mean: f64, most: u64) {
        let queued_in = |nanos: u128| (nanos as f64 * mean) as u128;
        self.add_queued(Time::ZERO, self.duration, most, queued_in);
    }

    /// `busy_in` gives the busy time of all servers in a number of nanoseconds.
    #[inline]
    fn add_busy(&mut self, from: Time, to: Time, busy_in: impl Fn(u128) -> u128) {
        self.add_to_slices(from, to, |slice, overlap| slice.busy += busy_in(overlap));

        let measured = from.max(self.warmup)..to.min(self.duration);
        let nanos = measured.end.since(measured.start).as_nanos();
        self.busy += busy_in(nanos.into());

        if let Some(times) = &self.phase_times
            && nanos > 0
        {
            for (phases, active) in self.phases.iter_mut().zip(times.groups()) {
                for (phase, part) in phases.iter_mut().zip(active.split(&measured)) {
                    phase.busy += busy_in(part.as_nanos().into());
                }
            }

            let followed = self.seconds.chunks_mut(FOLLOWED_SECONDS);
            for (seconds, &change) in followed.zip(times.changes()) {
                add_to_seconds(seconds, change, &measured, &busy_in);
            }
        }
    }

    /// Counts an interval in which this number of requests waited.
    pub(crate) fn count_queued(&mut self, requests: u64, from: Time, to: Time) {
        if requests == 0 || from == to {
            return;
        }
        self.add_queued(from, to, requests, |nanos| u128::from(requests) * nanos);
    }

    /// `queued_in` gives the integral of the queue length over a number of nanoseconds.
    fn add_queued(&mut self, from: Time, to: Time, most: u64, queued_in: impl Fn(u128) -> u128) {
        let measured = self.measured_nanos(from, to);
        if measured > 0 {
            self.queued = self.queued.saturating_add(queued_in(measured));
            self.most_queued = self.most_queued.max(most);
        }

        self.add_to_slices(from, to, |slice, overlap| {
            slice.queued = slice.queued.saturating_add(queued_in(overlap));
        });
    }

    /// Counts the waiting time of `weight` requests whose service `starts` at this time.
    pub(crate) fn count_wait(&mut self, arrived: Time, starts: Time, weight: u64) {
        if self.is_measured(arrived) {
            self.waits
                .record_times(starts.since(arrived).as_nanos(), weight);
        }
    }

    /// Counts `weight` requests that found the queue full.
    pub(crate) fn count_refusal(&mut self, now: Time, weight: u64) {
        if self.is_measured(now) {
            self.refused += weight;
        }
    }

    fn is_measured(&self, at: Time) -> bool {
        (self.warmup..self.duration).contains(&at)
    }

    /// The length of the measured part of an interval.
    fn measured_nanos(&self, from: Time, to: Time) -> u128 {
        let measured = to.min(self.duration).since(from.max(self.warmup));
        u128::from(measured.as_nanos())
    }

    /// Calls `add` for each slice that overlaps the interval, with the length of the overlap in
    /// nanoseconds.
    fn add_to_slices(
        &mut self,
        from: Time,
        to: Time,
        mut add: impl FnMut(&mut StationSlice, u128),
    ) {
        let width = self.slice_width.as_nanos();
        let end = to.min(self.duration).as_nanos();

        let mut overlap_start = from.as_nanos();
        while overlap_start < end {
            let index = overlap_start / width;
            let overlap_end = end.min((index + 1) * width);

            if let Some(slice) = self.slices.get_mut(index as usize) {
                add(slice, u128::from(overlap_end - overlap_start));
            }
            overlap_start = overlap_end;
        }
    }

    /// Whether `other` has the same slices and measured time, so that both tallies can be combined.
    pub(super) fn is_compatible_with(&self, other: &StationTally) -> bool {
        self.slice_width == other.slice_width
            && self.slices.len() == other.slices.len()
            && self.phases.len() == other.phases.len()
            && self.seconds.len() == other.seconds.len()
            && self.warmup == other.warmup
            && self.duration == other.duration
            && self.waits.is_valid_for(Resolution::Fine)
    }
}

/// The seconds after the changes, without load. All trials have equally many, even if random faults
/// give them different numbers of changes.
fn idle_seconds(changes: &[Time], measured: &Range<Time>) -> Vec<StationPhase> {
    let unmeasured = StationPhase {
        length: Duration::ZERO,
        busy: 0,
    };
    let mut all = vec![unmeasured; FOLLOWED_CHANGES * FOLLOWED_SECONDS];

    for (seconds, change) in all.chunks_mut(FOLLOWED_SECONDS).zip(changes) {
        let mut start = change.as_nanos();
        for second in seconds {
            let end = start.saturating_add(NANOS_PER_SECOND);
            if measured.start.as_nanos() <= start && end <= measured.end.as_nanos() {
                second.length = Duration::from_nanos(NANOS_PER_SECOND);
            }
            start = end;
        }
    }
    all
}

/// Adds a busy interval to the measured `seconds` that follow a `change`.
fn add_to_seconds(
    seconds: &mut [StationPhase],
    change: Time,
    busy: &Range<Time>,
    busy_in: impl Fn(u128) -> u128,
) {
    let mut start = busy.start.since(change).as_nanos();
    let end = busy.end.since(change).as_nanos();

    while start < end {
        let index = start / NANOS_PER_SECOND;
        let Some(second) = seconds.get_mut(index as usize) else {
            return;
        };

        let overlap_end = end.min((index + 1) * NANOS_PER_SECOND);
        if second.length > Duration::ZERO {
            second.busy += busy_in((overlap_end - start).into());
        }
        start = overlap_end;
    }
}
