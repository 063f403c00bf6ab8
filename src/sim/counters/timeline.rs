//! Measurements per slice of simulated time. An operation counts in the slice in which it began.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time, nanos};
use edgelag_model::case::{SLICES, slice_width};
use edgelag_model::workload::OpKind;
use edgelag_stats::{EvenSplit, Histogram, Resolution};

use super::smoothing::{Divisible, even_out};
use super::{CompletedRead, Fraction, merge_fields};

/// The counts of a slice with its position in time.
#[derive(Debug)]
pub struct TimedSlice<'a, T> {
    /// Start of the slice in seconds.
    pub from: f64,
    /// End of the slice in seconds.
    pub to: f64,
    /// What happened in between.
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

/// Equal slices of the time from the start to the end of a trial, for one namespace.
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
    /// Creates an empty timeline up to `duration`.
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

    /// Length of a slice.
    pub fn width(&self) -> Duration {
        self.width
    }

    /// The end of the last slice.
    pub(super) fn end(&self) -> Time {
        Time::ZERO + Duration::from_nanos(self.width.as_nanos() * SLICES as u64)
    }

    /// The slices in order of time.
    pub fn iter(&self) -> impl Iterator<Item = TimedSlice<'_, NamespaceSlice>> {
        with_times(&self.slices, self.width)
    }

    /// The slice that contains `time`; the last one for times after the end of the trial.
    #[inline]
    pub(crate) fn slice_at_mut(&mut self, time: Time) -> &mut NamespaceSlice {
        self.slice_mut(self.index(time))
    }

    #[inline]
    pub(super) fn slice_mut(&mut self, index: usize) -> &mut NamespaceSlice {
        &mut self.slices[index]
    }

    /// Index of the slice that contains `time`; of the last one for times after the end of the
    /// trial.
    #[inline]
    pub(super) fn index(&self, time: Time) -> usize {
        (self.whole_slices_before(time) as usize).min(SLICES - 1)
    }

    /// `time / width`, rounded down. Every read needs it, and a division would be slow.
    #[inline]
    fn whole_slices_before(&self, time: Time) -> u64 {
        let nanos = time.as_nanos();
        let width = self.width.as_nanos();

        // Processors convert signed integers faster than unsigned ones.
        let estimate = nanos.cast_signed() as f64 * self.slices_per_nanosecond;
        let mut quotient = (estimate as i64).cast_unsigned();

        // Rounding makes the estimate wrong by at most one, in either direction.
        quotient -= u64::from(quotient * width > nanos);
        quotient += u64::from((quotient + 1) * width <= nanos);
        quotient
    }

    /// Ends a trial: records the immediate responses as latencies of 0.
    ///
    /// Immediate responses are not counted here while the trial runs. Their number is the number of
    /// `reads` in a slice minus the number of latencies that the slice has recorded.
    pub(super) fn finish(&mut self, reads: &[LocationSlice]) {
        for (slice, reads) in self.slices.iter_mut().zip(reads) {
            let immediate = reads.stale.of - slice.latency.count();
            slice.latency.record_times(0, immediate);
        }
    }

    /// See [`Observations::even_out`](super::Observations::even_out).
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        even_out(&mut self.slices[slices.clone()], draw);
    }

    /// Whether `other` has the same slices, so that both timelines can be combined.
    pub(super) fn is_compatible_with(&self, other: &Timeline) -> bool {
        let latencies_are_valid = self
            .slices
            .iter()
            .all(|slice| slice.latency.is_valid_for(Resolution::Coarse));

        latencies_are_valid && self.width == other.width && self.slices.len() == other.slices.len()
    }
}

/// Operations that began in one slice of time, over all locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NamespaceSlice {
    /// Latency of reads in nanoseconds. Immediate responses are added at the end of a trial.
    pub latency: Histogram,
    /// Completed writes, updates and deletes.
    pub writes: u64,
    /// Failed reads.
    pub failed_reads: u64,
    /// Failed writes, updates and deletes.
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
    /// All failed operations.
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
        // Failed writes are dealt after failed reads, so that their sum is rounded only once.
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

/// Reads that began in one slice of time at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LocationSlice {
    /// Stale reads among all reads.
    pub stale: Fraction,
    /// Reads that any cache served, among all reads. Zero of zero without caches.
    pub cached: Fraction,
    /// Sum of the latencies of all reads in nanoseconds.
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
