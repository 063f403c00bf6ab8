//! A fine timeline for measuring the recovery from faults.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time, nanos};
use edgelag_model::case::SLICES;
use edgelag_stats::Portion;

use super::even::{Divisible, even_out};
use super::{CompletedRead, merge_fields, weighted};

/// Divides each slice of the [`Timeline`](super::Timeline) into ten fine slices.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FineTimeline {
    /// Length of a slice of the timeline.
    #[serde(with = "nanos")]
    slice_width: Duration,
    /// Length of a fine slice, rounded up. So the last one of each slice may be shorter.
    #[serde(with = "nanos")]
    fine_width: Duration,
    fine_slices: Vec<FineSlice>,
}

merge_fields!(
    FineTimeline { fine_slices },
    keep {
        slice_width,
        fine_width
    }
);

impl FineTimeline {
    /// Fine slices per slice of the timeline.
    pub const PER_SLICE: usize = 10;

    pub(super) fn new(slice_width: Duration) -> FineTimeline {
        let fine_nanos = slice_width.as_nanos().div_ceil(Self::PER_SLICE as u64);

        FineTimeline {
            slice_width,
            fine_width: Duration::from_nanos(fine_nanos.max(1)),
            fine_slices: vec![FineSlice::default(); SLICES * Self::PER_SLICE],
        }
    }

    /// The fine slice that contains `time`; the last one for times after the end of the trial.
    pub(super) fn slice_at_mut(&mut self, time: Time) -> &mut FineSlice {
        let slice = time.as_nanos() / self.slice_width.as_nanos();
        let nanos_in_slice = time.as_nanos() % self.slice_width.as_nanos();
        let position_in_slice = nanos_in_slice / self.fine_width.as_nanos();

        let index = slice as usize * Self::PER_SLICE + position_in_slice as usize;
        let last = self.fine_slices.len() - 1;
        &mut self.fine_slices[index.min(last)]
    }

    /// The fine slices in order, each with its start.
    pub fn iter(&self) -> impl Iterator<Item = (Time, &FineSlice)> {
        self.fine_slices
            .iter()
            .enumerate()
            .map(|(index, counts)| (self.start_of(index), counts))
    }

    fn start_of(&self, index: usize) -> Time {
        let slice = (index / Self::PER_SLICE) as u64;
        let position_in_slice = (index % Self::PER_SLICE) as u64;

        let slice_start = slice * self.slice_width.as_nanos();
        let nanos_in_slice = position_in_slice * self.fine_width.as_nanos();
        Time::ZERO + Duration::from_nanos(slice_start + nanos_in_slice)
    }

    /// Evens out the fine slices within these slices of the timeline.
    pub(super) fn even_out(&mut self, slices: &Range<usize>, draw: u64) {
        let fine = slices.start * Self::PER_SLICE..slices.end * Self::PER_SLICE;
        even_out(&mut self.fine_slices[fine], draw);
    }

    /// Whether `other` has the same slices, so that both timelines can be combined.
    pub(super) fn is_compatible_with(&self, other: &FineTimeline) -> bool {
        self.slice_width == other.slice_width
            && self.fine_width == other.fine_width
            && self.fine_slices.len() == other.fine_slices.len()
    }
}

/// Operations that began in one fine slice.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FineSlice {
    /// Completed operations.
    pub answered: u64,
    /// Failed operations.
    pub failed: u64,
    /// Completed reads and gets of updates.
    pub reads: u64,
    /// How many of `reads` were stale.
    pub stale: u64,
    /// Read requests sent to the replicas in this slice.
    pub origin: u64,
    /// The sum of the latencies of `answered`, in nanoseconds.
    pub latency: u128,
}

merge_fields!(FineSlice {
    answered,
    failed,
    reads,
    stale,
    origin,
    latency
});

impl FineSlice {
    #[inline]
    pub(super) fn count_response(&mut self, latency: Duration, weight: u64) {
        self.answered += weight;
        self.latency += weighted(latency.as_nanos(), weight);
    }

    #[inline]
    pub(super) fn count_read(&mut self, read: &CompletedRead) {
        // An update is answered only after its put.
        if let Some(latency) = read.latency {
            self.count_response(latency, read.weight);
        }

        self.reads += read.weight;
        self.stale += u64::from(read.verdict.is_stale()) * read.weight;
    }
}

impl Divisible for FineSlice {
    fn portion(&self, portion: Portion) -> FineSlice {
        FineSlice {
            answered: portion.of(self.answered),
            failed: portion.of(self.failed),
            reads: portion.of(self.reads),
            stale: portion.of(self.stale),
            origin: portion.of(self.origin),
            latency: portion.of_sum(self.latency, self.answered),
        }
    }
}

/// An active period of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FaultPeriod {
    /// Index of the fault in the case's list.
    pub fault: u16,
    /// Start in nanoseconds of simulated time.
    pub from: u64,
    /// End in nanoseconds of simulated time.
    pub until: u64,
}

impl FaultPeriod {
    /// Whether it is valid in a case with this many faults.
    pub(super) fn is_valid_for(&self, fault_count: usize) -> bool {
        usize::from(self.fault) < fault_count && self.from <= self.until
    }
}
