//! Measurements per slice of simulated time.

use serde::{Deserialize, Serialize};

use crate::base::{Span, Time, nanos};
use crate::stats::{Histogram, Resolution};

use super::{Fraction, Merge, merge_fields};

/// Equal slices of the time from the start of a trial to its horizon.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Timeline {
    #[serde(with = "nanos")]
    slice: Span,
    slices_per_nanosecond: f64,
    slices: Vec<Slice>,
}
merge_fields!(Timeline { slices, .. });

/// Operations that began in one slice of time, over all locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Slice {
    /// Latency of reads in nanoseconds. Immediate answers are added at the end of a trial.
    pub latency: Histogram,
    /// Completed writes.
    pub writes: u64,
    /// Failed operations.
    pub failed: u64,
    /// Read requests sent to the replicas in this slice.
    pub origin: u64,
}
merge_fields!(Slice {
    latency,
    writes,
    failed,
    origin
});

/// Reads that began in one slice of time at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LocationSlice {
    /// Stale reads among all reads.
    pub stale: Fraction,
    /// Hits among requests to the edge cache.
    pub edge: Fraction,
    /// Sum of the latencies of all reads in nanoseconds.
    pub waited: u128,
}
merge_fields!(LocationSlice {
    stale,
    edge,
    waited
});

/// Number of slices per trial.
pub(super) const SLICES: usize = 60;

impl LocationSlice {
    /// Counts reads that the edge cache answered immediately.
    pub(super) fn hits(&mut self, reads: Fraction) {
        self.edge.merge(&Fraction {
            hits: reads.of,
            of: reads.of,
        });
        self.stale.merge(&reads);
    }
}

impl Timeline {
    /// The end of the last slice.
    pub(super) fn ends(&self) -> Time {
        Time::ZERO + Span::from_nanos(self.slice.as_nanos() * SLICES as u64)
    }

    /// Index and end of the slice that contains `begun`.
    #[inline]
    pub(super) fn slice_and_end(&self, begun: Time) -> (usize, Time) {
        let index = self.slice_index(begun);
        let end = (index as u64 + 1) * self.slice.as_nanos();
        (index.min(SLICES - 1), Time::ZERO + Span::from_nanos(end))
    }

    /// Division by multiplication with the reciprocal. The float result is off by at most one,
    /// which two products correct. The cast goes through `i64` because processors convert signed
    /// numbers faster.
    #[inline]
    fn slice_index(&self, begun: Time) -> usize {
        let (begun, slice) = (begun.as_nanos(), self.slice.as_nanos());
        let index = (begun as i64 as f64 * self.slices_per_nanosecond) as i64 as u64;
        let index = index - u64::from(index * slice > begun);
        (index + u64::from((index + 1) * slice <= begun)) as usize
    }

    /// Adds immediate answers to the latencies at the end of a trial: all `reads` that are not yet
    /// included.
    pub(super) fn finish(&mut self, reads: &[LocationSlice; SLICES]) {
        for (slice, reads) in self.slices.iter_mut().zip(reads) {
            slice
                .latency
                .record_times(0, reads.stale.of - slice.latency.count());
        }
    }

    /// Creates an empty timeline up to `horizon`.
    pub fn new(horizon: Time) -> Timeline {
        let slice = Span::from_nanos(horizon.as_nanos().div_ceil(SLICES as u64).max(1));
        let empty = Slice {
            latency: Histogram::new(Resolution::Coarse),
            writes: 0,
            failed: 0,
            origin: 0,
        };
        let slices_per_nanosecond = 1.0 / slice.as_nanos() as f64;
        Timeline {
            slice,
            slices_per_nanosecond,
            slices: vec![empty; SLICES],
        }
    }

    /// Index of the slice that contains `begun`.
    #[inline]
    pub(super) fn index(&self, begun: Time) -> usize {
        self.slice_index(begun).min(SLICES - 1)
    }

    /// The slice that contains `begun`.
    #[inline]
    pub fn at(&mut self, begun: Time) -> &mut Slice {
        let index = self.index(begun);
        &mut self.slices[index]
    }

    /// Length of a slice.
    pub fn width(&self) -> Span {
        self.slice
    }

    #[inline]
    pub(super) fn slice_mut(&mut self, index: usize) -> &mut Slice {
        &mut self.slices[index]
    }

    /// Whether the slices match those of another trial.
    pub(super) fn fits(&self, other: &Timeline) -> bool {
        self.slice == other.slice
            && self.slices.len() == other.slices.len()
            && self
                .slices
                .iter()
                .all(|slice| slice.latency.fits(Resolution::Coarse))
    }

    /// The slices in order, each with its start and end in seconds.
    pub fn iter(&self) -> impl Iterator<Item = (f64, f64, &Slice)> {
        let width = self.slice.as_secs_f64();
        self.slices
            .iter()
            .enumerate()
            .map(move |(at, slice)| (at as f64 * width, (at + 1) as f64 * width, slice))
    }
}
