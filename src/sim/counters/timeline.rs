//! Tracks metrics over simulated time in fixed-width slices. Operations are bucketed by start time.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time, nanos};
use edgelag_model::case::{SLICES, slice_width};
use edgelag_model::workload::OpKind;
use edgelag_stats::{EvenSplit, Histogram, Resolution};

use super::smoothing::{Divisible, even_out};
use super::stretch::Stretch;
use super::{CompletedRead, Fraction, merge_fields};

/// A slice's counters, paired with its time range.
#[derive(Debug)]
pub struct TimedSlice<'a, T> {
    /// Start time, in seconds.
    pub from: f64,
    /// End time, in seconds.
    pub to: f64,
    /// The counters for this time range.
    pub counts: &'a T,
}

fn with_times<T>(slices: &[T], width: Duration) -> impl Iterator<Item = TimedSlice<'_, T>> {
    let seconds = width.as_secs_f64();

    slices
        .iter()
        .enumerate()
        .map(move |(index, counts)| TimedSlice {
            from: index as f64 * seconds,
            to: (index + 1) as f64 * seconds,
            counts,
        })
}

/// A namespace's time series, which divides the trial into equal-width slices.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Timeline {
    #[serde(with = "nanos")]
    width: Duration,
    /// The reciprocal of `width`.
    slices_per_nanosecond: f64,
    slices: Vec<NamespaceSlice>,
}

merge_fields!(
    Timeline { slices },
    keep {
        width,
        slices_per_nanosecond
    }
);

impl Timeline {
    /// Creates an empty timeline for a trial that ends at `duration`.
    pub(crate) fn new(duration: Time) -> Timeline {
        let width = slice_width(duration);
        let empty = NamespaceSlice {
            latency: Histogram::new(Resolution::Coarse),
            writes: 0,
            failed_reads: 0,
            failed_writes: 0,
            origin: 0,
        };

        Timeline {
            width,
            slices_per_nanosecond: 1.0 / width.as_nanos() as f64,
            slices: vec![empty; SLICES],
        }
    }

    /// Returns the duration of one slice.
    pub fn width(&self) -> Duration {
        self.width
    }

    /// Returns the last slice's end time.
    pub(super) fn end(&self) -> Time {
        Time::ZERO + Duration::from_nanos(self.width.as_nanos() * SLICES as u64)
    }

    /// Iterates over the slices in chronological order.
    pub fn iter(&self) -> impl Iterator<Item = TimedSlice<'_, NamespaceSlice>> {
        with_times(&self.slices, self.width)
    }

    /// Returns the slice containing `time`, or the last slice if `time` is past the end.
    #[inline]
    pub(crate) fn slice_at_mut(&mut self, time: Time) -> &mut NamespaceSlice {
        self.slice_mut(self.index(time))
    }

    #[inline]
    pub(super) fn slice_mut(&mut self, index: usize) -> &mut NamespaceSlice {
        &mut self.slices[index]
    }

    /// Returns the slice index for `time`, clamped to the last slice.
    #[inline]
    pub(super) fn index(&self, time: Time) -> usize {
        (self.whole_slices_before(time) as usize).min(SLICES - 1)
    }

    /// Computes `floor(time / width)` by reciprocal multiplication, avoiding a slow division on
    /// every read.
    #[inline]
    fn whole_slices_before(&self, time: Time) -> u64 {
        let nanos = time.as_nanos();
        let width = self.width.as_nanos();

        // CPUs convert between floats and signed integers faster than unsigned ones.
        let estimate = nanos.cast_signed() as f64 * self.slices_per_nanosecond;
        let mut quotient = (estimate as i64).cast_unsigned();

        // Correct for rounding error, which is at most one in either direction.
        quotient -= u64::from(quotient * width > nanos);
        quotient += u64::from((quotient + 1) * width <= nanos);
        quotient
    }

    /// Backfills zero-latency reads into the histograms at the end of a trial.
    ///
    /// The hot path skips these reads. For each slice, the missing count is the total in `reads`
    /// minus the number of latencies already recorded.
    pub(super) fn finish(&mut self, reads: &[LocationSlice]) {
        for (slice, reads) in self.slices.iter_mut().zip(reads) {
            let immediate = reads.stale.of - slice.latency.count();
            slice.latency.record_times(0, immediate);
        }
    }

    /// Redistributes the counts in `slices` evenly. The random `draw` picks which slices get the
    /// remainder.
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        even_out(&mut self.slices[slices.clone()], draw);
    }

    pub(super) fn stretched(&self, stretch: &Stretch) -> Timeline {
        let mut timeline = Timeline::new(stretch.duration);
        timeline.slices = stretch.slices(&self.slices, &timeline.slices[0]);
        timeline
    }

    /// Returns true if the two timelines have the same slice layout and can be merged.
    pub(super) fn is_compatible_with(&self, other: &Timeline) -> bool {
        let latencies_are_valid = self
            .slices
            .iter()
            .all(|slice| slice.latency.is_valid_for(Resolution::Coarse));

        latencies_are_valid && self.width == other.width && self.slices.len() == other.slices.len()
    }
}

/// Counters for the operations that started in one time slice, across all locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NamespaceSlice {
    /// Read latency in nanoseconds. Zero latencies are added when the trial ends.
    pub latency: Histogram,
    /// Successful writes, updates, and deletes.
    pub writes: u64,
    /// Failed reads.
    pub failed_reads: u64,
    /// Failed writes, updates, and deletes.
    pub failed_writes: u64,
    /// Read requests sent to the replicas in this slice.
    pub origin: u64,
}

merge_fields!(NamespaceSlice {
    latency,
    writes,
    failed_reads,
    failed_writes,
    origin
});

impl NamespaceSlice {
    /// Returns the total number of failed operations.
    pub fn failed(&self) -> u64 {
        self.failed_reads + self.failed_writes
    }

    pub(super) fn count_failure(&mut self, kind: OpKind, weight: u64) {
        match kind {
            OpKind::Read => self.failed_reads += weight,
            OpKind::Write | OpKind::Update | OpKind::Delete => self.failed_writes += weight,
        }
    }
}

impl Divisible for NamespaceSlice {
    fn portion(&self, portion: EvenSplit) -> NamespaceSlice {
        // Derive failed writes from the failure total, so that the total is rounded only once.
        let failed_reads = portion.split_count(self.failed_reads);
        let failed_writes = portion.split_count(self.failed()) - failed_reads;

        NamespaceSlice {
            latency: self.latency.portion(portion),
            writes: portion.split_count(self.writes),
            failed_reads,
            failed_writes,
            origin: portion.split_count(self.origin),
        }
    }
}

/// Counters for the reads that started at one location in one time slice.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LocationSlice {
    /// The fraction of reads that were stale.
    pub stale: Fraction,
    /// The cache hit ratio across all tiers, or 0/0 if there are no caches.
    pub cached: Fraction,
    /// Total read latency, in nanoseconds.
    pub waited: u128,
}

merge_fields!(LocationSlice {
    stale,
    cached,
    waited
});

impl LocationSlice {
    #[inline]
    pub(super) fn count_read(&mut self, read: &CompletedRead) {
        self.waited += read.weighted_latency_nanos();

        if read.first_tier.is_some() {
            self.cached.count_weighted(read.is_from_cache, read.weight);
        }
        if read.kind == OpKind::Read {
            self.stale
                .count_weighted(read.check.is_stale(), read.weight);
        }
    }
}

impl Divisible for LocationSlice {
    fn portion(&self, portion: EvenSplit) -> LocationSlice {
        LocationSlice {
            stale: self.stale.portion(portion),
            cached: self.cached.portion(portion),
            waited: portion.split_sum(self.waited, self.stale.of),
        }
    }
}
