//! Measurements of one namespace at one location, or over all locations.

use serde::{Deserialize, Serialize};

use crate::base::{Failure, Span, Time, array};
use crate::model::workload::OpKind;
use crate::stats::{Histogram, Resolution};
use crate::truth::{Cause, Verdict};

use super::timeline::SLICES;
use super::{AgeBins, Fraction, LocationSlice, LogHistogram, Merge, SessionTally, merge_fields};

/// Counts of operations and of their requests through the cache tiers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LocationTally {
    ops: [OpTally; 5],
    /// Requests to the local caches.
    pub local: TierTally,
    /// Requests to the edge cache.
    pub edge: TierTally,
    /// Requests to the upper cache.
    pub upper: TierTally,
    /// Updates by clients of this location.
    pub updates: UpdateTally,
    /// Listed keys, compared with reads.
    pub lists: ListTally,
    /// Reads forwarded to the replicas.
    pub origin_requests: u64,
    /// Bytes returned by these reads.
    pub origin_bytes: u64,
    /// Operations of users with sessions.
    pub sessions: SessionTally,
    /// Stale reads by cause, in the order of [`Cause::ALL`].
    pub causes: [u64; Cause::ALL.len()],
    /// Stale reads by the number of missed versions. Index 0 is unused; the last one also counts
    /// all greater numbers.
    missed: Vec<u64>,
    /// Time by which stale reads were overdue.
    pub overdue: LogHistogram,
    /// Fresh reads by the time since the last commit of their key.
    pub by_age: AgeBins,
    /// Fresh probes by delay, for writes made here and elsewhere. Empty without probes.
    pub probes: Vec<[Fraction; 2]>,
    /// Time from the commit of each sampled write until this location serves it. For all locations
    /// see [`NamespaceTally::propagation`](super::NamespaceTally).
    pub propagation: LogHistogram,
    /// Reads over time, including the warm-up.
    #[serde(with = "array")]
    pub timeline: [LocationSlice; SLICES],
}

/// Reads that miss this many versions or more are counted together.
const MAX_VERSIONS_BEHIND: usize = 100;

/// Results of the operations of one kind.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct OpTally {
    /// Time from the intended start to the answer in nanoseconds. Immediate answers are added at
    /// the end of a trial.
    pub latency: Histogram,
    /// Answers without delay, mostly cache hits.
    at_once: u64,
    /// Number of retries.
    pub retries: u64,
    /// Number of hedged requests.
    pub hedges: u64,
    /// Failed operations, in the order of [`Failure::ALL`].
    pub failed: [u64; Failure::ALL.len()],
    /// Verdicts on the reads of the operations.
    pub judged: Judged,
}

/// Reads compared with the actual commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Judged {
    /// Reads.
    pub reads: u64,
    /// Stale reads.
    pub stale: u64,
    /// Reads that returned a version before it committed.
    pub ahead: u64,
    /// Sum of the missed versions.
    pub behind: u64,
    /// Sum of the times overdue in nanoseconds.
    pub overdue: u128,
}
merge_fields!(Judged {
    reads,
    stale,
    ahead,
    behind,
    overdue
});

/// Committed updates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct UpdateTally {
    /// All.
    pub committed: u64,
    /// Updates built on an outdated version.
    pub blind: u64,
    /// Updates overwritten by an update that had not read them.
    pub overwritten: u64,
}
merge_fields!(UpdateTally {
    committed,
    blind,
    overwritten
});

/// Keys of lists, compared with what a read at the same location would have returned.
/// [`OpTally::judged`] counts all keys.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ListTally {
    /// The list had a newer version.
    pub newer: u64,
    /// The list had an older version.
    pub older: u64,
}
merge_fields!(ListTally { newer, older });

/// Requests that reached a cache tier.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TierTally {
    /// Requests.
    pub requests: u64,
    /// Requests answered from a cache entry.
    pub hits: u64,
    /// Requests coalesced with a fetch in progress.
    pub coalesced: u64,
}
merge_fields!(TierTally {
    requests,
    hits,
    coalesced
});

impl OpTally {
    /// Number of operations that started: answered and failed ones.
    pub fn started(&self) -> u64 {
        self.latency.count() + self.failed.iter().sum::<u64>()
    }
}

impl LocationTally {
    /// Creates empty counts with latencies at this resolution.
    pub fn new(resolution: Resolution) -> LocationTally {
        let op = OpTally {
            latency: Histogram::new(resolution),
            ..OpTally::default()
        };
        LocationTally {
            ops: std::array::from_fn(|_| op.clone()),
            local: TierTally::default(),
            edge: TierTally::default(),
            upper: TierTally::default(),
            updates: UpdateTally::default(),
            lists: ListTally::default(),
            origin_requests: 0,
            origin_bytes: 0,
            sessions: SessionTally::default(),
            causes: [0; Cause::ALL.len()],
            missed: Vec::new(),
            overdue: LogHistogram::default(),
            by_age: AgeBins::default(),
            probes: Vec::new(),
            propagation: LogHistogram::default(),
            timeline: [LocationSlice::default(); SLICES],
        }
    }

    /// The number of reads that missed exactly this many versions.
    pub fn behind_by(&self, versions: usize) -> u64 {
        let Judged { reads, stale, .. } = self.op(OpKind::Read).judged;
        let fresh = if versions == 0 { reads - stale } else { 0 };
        fresh + self.missed.get(versions).copied().unwrap_or(0)
    }

    /// The number of reads that missed at most this many versions.
    pub fn behind_up_to(&self, versions: usize) -> u64 {
        (0..=versions)
            .map(|versions| self.behind_by(versions))
            .sum()
    }

    /// The greatest number of versions that a read missed, up to `MAX_VERSIONS_BEHIND`.
    pub fn max_versions_behind(&self) -> usize {
        self.missed.len().saturating_sub(1)
    }

    /// The operations of one kind.
    pub fn op(&self, kind: OpKind) -> &OpTally {
        &self.ops[kind as usize]
    }

    pub(super) fn op_mut(&mut self, kind: OpKind) -> &mut OpTally {
        &mut self.ops[kind as usize]
    }

    /// Counts a completed operation.
    #[inline]
    pub(super) fn answered(&mut self, kind: OpKind, latency: Span) {
        let op = &mut self.ops[kind as usize];
        match latency {
            Span::ZERO => op.at_once += 1,
            later => op.latency.record(later.as_nanos()),
        }
    }

    /// Counts a stale read.
    pub(super) fn stale(&mut self, verdict: Verdict, cause: Cause, invoked: Time) {
        self.causes[cause as usize] += 1;
        let versions = (verdict.behind as usize).min(MAX_VERSIONS_BEHIND);
        if versions >= self.missed.len() {
            self.missed.resize(versions + 1, 0);
        }
        self.missed[versions] += 1;
        self.overdue.record_times(verdict.overdue(invoked), 1);
    }

    /// Counts a completed probe from this location. `delay` is the index of its delay after the
    /// commit.
    pub fn probed(&mut self, delay: usize, own: bool, fresh: bool) {
        if delay >= self.probes.len() {
            self.probes.resize(delay + 1, Default::default());
        }
        self.probes[delay][usize::from(!own)].count(fresh);
    }

    /// Counts a failed operation.
    pub(super) fn failed(&mut self, kind: OpKind, failure: Failure) {
        self.ops[kind as usize].failed[failure as usize] += 1;
    }

    /// Adds immediate answers to the latencies, here and in the totals `all`. Call once at the end
    /// of a trial.
    pub(super) fn finish(&mut self, all: &mut LocationTally) {
        for (op, all) in self.ops.iter_mut().zip(&mut all.ops) {
            let immediate = std::mem::take(&mut op.at_once);
            op.latency.record_times(0, immediate);
            all.latency.record_times(0, immediate);
        }
    }

    /// Counts the verdict on a read or on the get of an update.
    #[inline]
    pub fn judged(&mut self, kind: OpKind, verdict: Verdict, invoked: Time) {
        self.ops[kind as usize].judged.count(verdict, invoked);
    }

    /// Counts operations answered without delay.
    pub(super) fn answered_immediately(&mut self, kind: OpKind, count: u64) {
        self.ops[kind as usize].at_once += count;
    }

    /// Counts judged reads that the edge cache answered from entries.
    pub(super) fn hits(&mut self, kind: OpKind, judged: Judged) {
        self.edge.requests += judged.reads;
        self.edge.hits += judged.reads;
        self.ops[kind as usize].judged.merge(&judged);
    }

    /// Adds the counts of another location, except latencies and propagation: the totals have a
    /// finer resolution for these.
    pub fn add_counts(&mut self, other: &LocationTally) {
        for (own, other) in self.ops.iter_mut().zip(&other.ops) {
            own.judged.merge(&other.judged);
            own.retries += other.retries;
            own.hedges += other.hedges;
            own.failed.merge(&other.failed);
        }
        self.local.merge(&other.local);
        self.edge.merge(&other.edge);
        self.upper.merge(&other.upper);
        self.updates.merge(&other.updates);
        self.lists.merge(&other.lists);
        self.origin_requests += other.origin_requests;
        self.origin_bytes += other.origin_bytes;
        self.sessions.merge(&other.sessions);
        self.causes.merge(&other.causes);
        self.missed.merge(&other.missed);
        self.overdue.merge(&other.overdue);
        self.by_age.merge(&other.by_age);
        self.probes.merge(&other.probes);
        self.timeline.merge(&other.timeline);
    }

    /// Whether the dimensions are valid for latencies of this resolution.
    pub(super) fn fits(&self, resolution: Resolution) -> bool {
        self.ops.iter().all(|op| op.latency.fits(resolution))
            && self.missed.len() <= MAX_VERSIONS_BEHIND + 1
            && self.overdue.fits()
            && self.propagation.fits()
    }
}

impl Merge for LocationTally {
    fn merge(&mut self, other: &LocationTally) {
        self.add_counts(other);
        self.ops
            .iter_mut()
            .zip(&other.ops)
            .for_each(|(own, other)| own.latency.merge(&other.latency));
        self.propagation.merge(&other.propagation);
    }
}

impl Default for LocationTally {
    fn default() -> LocationTally {
        LocationTally::new(Resolution::Fine)
    }
}

impl Judged {
    #[inline]
    pub(super) fn count(&mut self, verdict: Verdict, invoked: Time) {
        self.reads += 1;
        self.ahead += u64::from(verdict.ahead);
        if verdict.is_stale() {
            self.stale += 1;
            self.behind += u64::from(verdict.behind);
            self.overdue += u128::from(verdict.overdue(invoked).as_nanos());
        }
    }
}

impl TierTally {
    /// Counts a request: a hit, a request coalesced with a fetch in progress, or neither.
    pub fn count(&mut self, hit: bool, coalesced: bool) {
        self.requests += 1;
        self.hits += u64::from(hit);
        self.coalesced += u64::from(coalesced);
    }
}
