//! A fine timeline for measuring the effect of faults.

use serde::{Deserialize, Serialize};

use crate::base::{Span, Time, nanos};

use super::timeline::SLICES;
use super::{Merge, merge_fields};

/// Short slices of the time from the start of a trial to its horizon: ten per slice of the
/// [`Timeline`](super::Timeline).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FineTimeline {
    /// Length of a slice of the timeline.
    #[serde(with = "nanos")]
    long: Span,
    #[serde(with = "nanos")]
    short: Span,
    buckets: Vec<Bucket>,
}
merge_fields!(FineTimeline { buckets, .. });

/// Operations that began in one slice.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Bucket {
    /// Completed operations.
    pub answered: u64,
    /// Failed operations.
    pub failed: u64,
    /// Failed reads among them.
    pub failed_reads: u64,
    /// Failed writes, updates and deletes among them.
    pub failed_writes: u64,
    /// Completed reads.
    pub answered_reads: u64,
    /// Completed writes, updates and deletes.
    pub written: u64,
    /// Completed reads and gets of updates.
    pub reads: u64,
    /// Stale reads among them.
    pub stale: u64,
    /// The sum of the latencies of completed reads, in nanoseconds.
    pub waited: u64,
    /// Read requests sent to the replicas in this slice.
    pub origin: u64,
}
merge_fields! {
    Bucket {
        answered, failed, failed_reads, failed_writes, answered_reads, written, reads, stale, waited, origin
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

impl FineTimeline {
    /// Short slices per slice of the timeline.
    pub const BUCKETS_PER_SLICE: usize = 10;

    /// Creates an empty timeline. `long` is the length of a slice of the
    /// [`Timeline`](super::Timeline).
    pub(super) fn new(long: Span) -> FineTimeline {
        let short = Span::from_nanos(
            long.as_nanos()
                .div_ceil(FineTimeline::BUCKETS_PER_SLICE as u64)
                .max(1),
        );
        FineTimeline {
            long,
            short,
            buckets: vec![Bucket::default(); SLICES * FineTimeline::BUCKETS_PER_SLICE],
        }
    }

    /// The short slice that contains `time`.
    pub(super) fn at(&mut self, time: Time) -> &mut Bucket {
        let (long, rest) = (
            time.as_nanos() / self.long.as_nanos(),
            time.as_nanos() % self.long.as_nanos(),
        );
        let index = long as usize * FineTimeline::BUCKETS_PER_SLICE
            + (rest / self.short.as_nanos()) as usize;
        let last = self.buckets.len() - 1;
        &mut self.buckets[index.min(last)]
    }

    /// The short slices in order, each with its start.
    pub fn iter(&self) -> impl Iterator<Item = (Time, &Bucket)> {
        self.buckets.iter().enumerate().map(|(index, bucket)| {
            let (long, short) = (
                (index / FineTimeline::BUCKETS_PER_SLICE) as u64,
                (index % FineTimeline::BUCKETS_PER_SLICE) as u64,
            );
            let nanos = long * self.long.as_nanos() + short * self.short.as_nanos();
            (Time::ZERO + Span::from_nanos(nanos), bucket)
        })
    }

    /// The sum of the short slices in one slice of the timeline.
    pub fn slice(&self, index: usize) -> Bucket {
        let mut sum = Bucket::default();
        self.buckets[index * FineTimeline::BUCKETS_PER_SLICE..][..FineTimeline::BUCKETS_PER_SLICE]
            .iter()
            .for_each(|bucket| sum.merge(bucket));
        sum
    }

    /// Whether the slices match those of another trial.
    pub(super) fn fits(&self, other: &FineTimeline) -> bool {
        (self.long, self.short, self.buckets.len())
            == (other.long, other.short, other.buckets.len())
    }
}
