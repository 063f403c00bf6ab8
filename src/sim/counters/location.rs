//! Measurements of one namespace at one location, or over all locations.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::workload::OpKind;
use edgelag_stats::{Histogram, Resolution};

use super::{
    AgeBins, CompletedRead, Fraction, LocationSlice, LogHistogram, Merge, RoutingCounters,
    SessionCounters, StaleTimes, TierCounters, merge_fields, weighted,
};
use crate::oracle::{Cause, ReadCheck};

/// Reads that miss this many versions or more are counted together.
const MAX_VERSIONS_BEHIND: usize = 100;

/// Counts of operations and of their requests through the cache tiers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LocationCounters {
    /// In the order of [`OpKind::ALL`].
    ops: [OpCounters; OpKind::ALL.len()],
    /// Requests to the first tier: the local caches, or else the edge caches.
    pub first: TierCounters,
    /// How many of those requests any tier served.
    pub cache_hits: u64,
    /// Requests of local caches to the edge caches.
    pub later_edge: TierCounters,
    /// Requests to the upper cache.
    pub upper: TierCounters,
    /// Updates by clients of this location.
    pub updates: UpdateCounters,
    /// Reads forwarded to the replicas.
    pub origin_requests: u64,
    /// Bytes returned by these reads.
    pub origin_bytes: u128,
    /// Where these reads went, and how long they waited.
    pub routing: RoutingCounters,
    /// Operations of users with sessions.
    pub sessions: SessionCounters,
    /// Stale reads by cause, in the order of [`Cause::ALL`].
    pub causes: [u64; Cause::ALL.len()],
    /// For each of these causes, the greatest age of such a read, in nanoseconds.
    pub max_overdue_by_cause: [u64; Cause::ALL.len()],
    /// Stale reads by the number of missed versions. Index 0 is unused. The index
    /// [`MAX_VERSIONS_BEHIND`] also counts all greater numbers.
    by_missed_versions: Vec<u64>,
    /// Time by which stale reads were overdue.
    pub overdue: LogHistogram,
    /// Fresh reads by the time since the last commit of their key.
    pub by_age: AgeBins,
    /// Fresh probes by the index of their delay, then by [`ProbeOrigin`]. Empty without probes.
    pub probes: Vec<[Fraction; 2]>,
    /// How long this location could return an older value after each followed write. In the totals:
    /// how long any location could.
    pub stale_times: StaleTimes,
    /// Reads by slice, including the warm-up. Empty in a segment.
    pub timeline: Vec<LocationSlice>,
}

impl Default for LocationCounters {
    fn default() -> LocationCounters {
        LocationCounters::new(Resolution::Fine)
    }
}

impl LocationCounters {
    /// Creates empty counts with latencies at this resolution.
    pub(crate) fn new(resolution: Resolution) -> LocationCounters {
        LocationCounters {
            ops: std::array::from_fn(|_| OpCounters::new(resolution)),
            later_edge: TierCounters::default(),
            first: TierCounters::default(),
            cache_hits: 0,
            upper: TierCounters::default(),
            updates: UpdateCounters::default(),
            origin_requests: 0,
            origin_bytes: 0,
            routing: RoutingCounters::default(),
            sessions: SessionCounters::default(),
            causes: [0; Cause::ALL.len()],
            max_overdue_by_cause: [0; Cause::ALL.len()],
            by_missed_versions: Vec::new(),
            overdue: LogHistogram::default(),
            by_age: AgeBins::default(),
            probes: Vec::new(),
            stale_times: StaleTimes::default(),
            timeline: Vec::new(),
        }
    }

    /// The operations of one kind.
    pub fn op(&self, kind: OpKind) -> &OpCounters {
        &self.ops[kind as usize]
    }

    #[inline]
    pub(super) fn op_mut(&mut self, kind: OpKind) -> &mut OpCounters {
        &mut self.ops[kind as usize]
    }

    /// The number of reads that missed exactly this many versions.
    pub fn behind_by(&self, versions: usize) -> u64 {
        let stale = self.by_missed_versions.get(versions).copied().unwrap_or(0);
        if versions > 0 {
            return stale;
        }

        let checked = self.op(OpKind::Read).checked;
        let fresh = checked.reads - checked.stale;
        fresh + stale
    }

    /// The number of reads that missed at most this many versions.
    pub fn behind_up_to(&self, versions: usize) -> u64 {
        (0..=versions).map(|missed| self.behind_by(missed)).sum()
    }

    /// The greatest number of versions that a read missed, up to `MAX_VERSIONS_BEHIND`.
    pub fn max_versions_behind(&self) -> usize {
        self.by_missed_versions.len().saturating_sub(1)
    }

    /// Counts a measured read, or the get of an update.
    #[inline]
    pub(super) fn count_read(&mut self, read: &CompletedRead) {
        let op = self.op_mut(read.kind);
        if let Some(latency) = read.latency {
            op.count_response(latency, read.weight);
        }
        op.checked
            .count(read.check, read.attempt_started_at, read.weight);

        if let Some(outcome) = read.first_tier_outcome() {
            self.first.count(outcome, read.weight);
            self.cache_hits += u64::from(read.is_from_cache) * read.weight;
        }

        // Ages and causes describe only what clients see, so they leave out the gets of updates.
        if read.kind != OpKind::Read {
            return;
        }
        if let Some(age) = read.check.time_since_last_commit(read.attempt_started_at) {
            self.by_age.count(age, !read.check.is_stale(), read.weight);
        }
        if let Some(cause) = read.cause {
            self.count_stale_read(read.check, cause, read.attempt_started_at, read.weight);
        }
    }

    /// Counts why and by how much a read was stale.
    pub(super) fn count_stale_read(
        &mut self,
        check: ReadCheck,
        cause: Cause,
        started_at: Time,
        weight: u64,
    ) {
        self.causes[cause as usize] += weight;
        let stale_by = check.stale_by(started_at);
        self.overdue.record_times(stale_by, weight);
        let max_stale_by = &mut self.max_overdue_by_cause[cause as usize];
        *max_stale_by = stale_by.as_nanos().max(*max_stale_by);

        let missed = (check.behind as usize).min(MAX_VERSIONS_BEHIND);
        if missed >= self.by_missed_versions.len() {
            self.by_missed_versions.resize(missed + 1, 0);
        }
        self.by_missed_versions[missed] += weight;
    }

    /// Counts a completed probe from this location. `delay` is the index of its delay after the
    /// commit.
    pub(crate) fn count_probe(
        &mut self,
        delay_index: usize,
        origin: ProbeOrigin,
        is_fresh: bool,
        weight: u64,
    ) {
        if delay_index >= self.probes.len() {
            self.probes.resize(delay_index + 1, Default::default());
        }
        self.probes[delay_index][origin as usize].count_weighted(is_fresh, weight);
    }

    /// Ends a trial: records the counted immediate responses as latencies of 0, both here and in
    /// the `totals` over all locations.
    pub(super) fn finish(&mut self, totals: &mut LocationCounters) {
        for (op, total) in self.ops.iter_mut().zip(&mut totals.ops) {
            let immediate = std::mem::take(&mut op.immediate);
            op.latency.record_times(0, immediate);
            total.latency.record_times(0, immediate);
        }
    }

    /// Adds the counts of another tally, but not its latencies and its stale times. This builds the
    /// totals over all locations, which record those two separately.
    pub(crate) fn add_counts(&mut self, other: &LocationCounters) {
        // Without `..`, a new count does not compile until it is added here.
        let LocationCounters {
            ops,
            first,
            cache_hits,
            later_edge,
            upper,
            updates,
            origin_requests,
            origin_bytes,
            routing,
            sessions,
            causes,
            max_overdue_by_cause,
            by_missed_versions,
            overdue,
            by_age,
            probes,
            timeline,
            stale_times: _,
        } = other;

        for (op, other) in self.ops.iter_mut().zip(ops) {
            let OpCounters {
                checked,
                retries,
                hedges,
                failed,
                latency: _,
                immediate: _,
            } = other;
            op.checked.merge(checked);
            op.retries += retries;
            op.hedges += hedges;
            op.failed.merge(failed);
        }

        self.later_edge.merge(later_edge);
        self.first.merge(first);
        self.cache_hits += cache_hits;
        self.upper.merge(upper);
        self.updates.merge(updates);
        self.origin_requests += origin_requests;
        self.origin_bytes += origin_bytes;
        self.routing.merge(routing);
        self.sessions.merge(sessions);
        self.causes.merge(causes);
        for (max_stale_by, &other) in self
            .max_overdue_by_cause
            .iter_mut()
            .zip(max_overdue_by_cause)
        {
            *max_stale_by = other.max(*max_stale_by);
        }
        self.by_missed_versions.merge(by_missed_versions);
        self.overdue.merge(overdue);
        self.by_age.merge(by_age);
        self.probes.merge(probes);
        self.timeline.merge(timeline);
    }

    /// Whether the dimensions are valid for latencies of this resolution.
    pub(super) fn is_valid_for(&self, resolution: Resolution, slices: usize) -> bool {
        self.timeline.len() == slices
            && self
                .ops
                .iter()
                .all(|op| op.latency.is_valid_for(resolution))
            && self.by_missed_versions.len() <= MAX_VERSIONS_BEHIND + 1
            && self.overdue.is_valid()
            && self.stale_times.is_valid()
    }
}

impl Merge for LocationCounters {
    fn merge(&mut self, other: &LocationCounters) {
        self.add_counts(other);

        for (op, other) in self.ops.iter_mut().zip(&other.ops) {
            op.latency.merge(&other.latency);
        }
        self.stale_times.merge(&other.stale_times);
    }
}

/// Where a probe reads, relative to the write that it looks for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProbeOrigin {
    /// At the location of the writing client.
    Writer,
    /// At any other location.
    Elsewhere,
}

impl ProbeOrigin {
    /// The origin of a probe at `reader` for a write that entered at `writer`.
    pub(crate) fn new(reader: LocationIx, writer: LocationIx) -> ProbeOrigin {
        if reader == writer {
            ProbeOrigin::Writer
        } else {
            ProbeOrigin::Elsewhere
        }
    }
}

/// Results of the operations of one kind.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct OpCounters {
    /// Time from the intended start to the response in nanoseconds. Immediate responses are added
    /// at the end of a trial.
    pub latency: Histogram,
    /// Responses without delay that are not yet in `latency`. Most cache hits are such responses,
    /// and a counter is faster than the histogram.
    immediate: u64,
    /// Number of retries.
    pub retries: u64,
    /// Number of hedged requests.
    pub hedges: u64,
    /// Failed operations, in the order of [`Failure::ALL`].
    pub failed: [u64; Failure::ALL.len()],
    /// Verdicts on the reads of the operations.
    pub checked: ReadCheckCounters,
}

impl OpCounters {
    fn new(resolution: Resolution) -> OpCounters {
        OpCounters {
            latency: Histogram::new(resolution),
            ..OpCounters::default()
        }
    }

    /// Number of operations that started: answered and failed ones.
    pub fn started(&self) -> u64 {
        self.latency.count() + self.failed.iter().sum::<u64>()
    }

    #[inline]
    pub(super) fn count_response(&mut self, latency: Duration, weight: u64) {
        if latency == Duration::ZERO {
            self.immediate += weight;
        } else {
            self.latency.record_times(latency.as_nanos(), weight);
        }
    }
}

/// Reads compared with the actual commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ReadCheckCounters {
    /// All reads, fresh or not.
    pub reads: u64,
    /// Reads that missed a version which had committed before they began.
    pub stale: u64,
    /// Reads that returned a version before it committed.
    pub ahead: u64,
    /// Sum of the missed versions.
    pub behind: u128,
    /// Sum of the times overdue in nanoseconds.
    pub overdue: u128,
    /// The longest of these times.
    pub max_overdue: u64,
}

impl Merge for ReadCheckCounters {
    fn merge(&mut self, other: &ReadCheckCounters) {
        let ReadCheckCounters {
            reads,
            stale,
            ahead,
            behind,
            overdue,
            max_overdue,
        } = other;

        self.reads += reads;
        self.stale += stale;
        self.ahead += ahead;
        self.behind += behind;
        self.overdue += overdue;
        self.max_overdue = self.max_overdue.max(*max_overdue);
    }
}

impl ReadCheckCounters {
    #[inline]
    pub(super) fn count(&mut self, check: ReadCheck, started_at: Time, weight: u64) {
        self.reads += weight;
        self.ahead += u64::from(check.ahead) * weight;

        if check.is_stale() {
            self.stale += weight;
            self.behind += weighted(u64::from(check.behind), weight);

            let stale_by = check.stale_by(started_at).as_nanos();
            self.overdue += weighted(stale_by, weight);
            self.max_overdue = self.max_overdue.max(stale_by);
        }
    }
}

/// Committed updates, and their conflicts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct UpdateCounters {
    /// All committed updates, with or without a conflict.
    pub committed: u64,
    /// Updates built on an outdated version.
    pub blind: u64,
    /// Updates overwritten by an update that had not read them.
    pub overwritten: u64,
}

merge_fields!(UpdateCounters {
    committed,
    blind,
    overwritten
});
