//! Per-location counters for a namespace. The same type holds the totals across locations.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::workload::OpKind;
use edgelag_stats::{Histogram, Resolution};

use super::{
    AgeBins, CompletedRead, Fraction, LocationSlice, LogHistogram, Merge, RoutingCounters,
    SessionCounters, StaleTimes, TierCounters, merge_fields, weighted,
};
use crate::oracle::{Cause, ReadCheck};

/// The overflow bucket for version lag, shared by all reads that miss at least this many versions.
const MAX_VERSIONS_BEHIND: usize = 100;

/// Operation, cache, and staleness counters for one location, or summed across locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LocationCounters {
    /// Indexed like [`OpKind::ALL`].
    ops: [OpCounters; OpKind::ALL.len()],
    /// Requests to the first cache tier: local caches if configured, otherwise edge caches.
    pub first: TierCounters,
    /// First-tier requests that were served from a cache in any tier.
    pub cache_hits: u64,
    /// Requests from local caches to edge caches.
    pub later_edge: TierCounters,
    /// Requests to the upper cache.
    pub upper: TierCounters,
    /// Updates issued by this location's clients.
    pub updates: UpdateCounters,
    /// Reads forwarded to the replicas.
    pub origin_requests: u64,
    /// Bytes returned by the replicas for `origin_requests`.
    pub origin_bytes: u128,
    /// Routing decisions and catch-up waits for reads that reached the replicas.
    pub routing: RoutingCounters,
    /// Session guarantee checks and violations.
    pub sessions: SessionCounters,
    /// Stale reads per cause, indexed like [`Cause::ALL`].
    pub causes: [u64; Cause::ALL.len()],
    /// Maximum staleness per cause, in nanoseconds.
    pub max_stale_by_by_cause: [u64; Cause::ALL.len()],
    /// Stale read counts, indexed by version lag. Index 0 is unused, and [`MAX_VERSIONS_BEHIND`] is
    /// the overflow bucket.
    by_missed_versions: Vec<u64>,
    /// Staleness distribution, measured from the first missed commit to the start of each stale
    /// read.
    pub stale_by: LogHistogram,
    /// The fraction of reads that were fresh, binned by time since the key's last commit.
    pub by_age: AgeBins,
    /// The fraction of probes that were fresh, indexed by delay and then by [`ProbeOrigin`]. Empty
    /// if no probes ran.
    pub probes: Vec<[Fraction; 2]>,
    /// Staleness windows: how long reads could still return an older value after each tracked write
    /// committed. In the cross-location totals, a window lasts until every location is up to date.
    pub stale_times: StaleTimes,
    /// Read counters per time slice, including the warm-up. Empty in per-segment counters.
    pub timeline: Vec<LocationSlice>,
}

impl Default for LocationCounters {
    fn default() -> LocationCounters {
        LocationCounters::new(Resolution::Fine)
    }
}

impl LocationCounters {
    /// Creates empty counters whose latency histograms use `resolution`.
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
            max_stale_by_by_cause: [0; Cause::ALL.len()],
            by_missed_versions: Vec::new(),
            stale_by: LogHistogram::default(),
            by_age: AgeBins::default(),
            probes: Vec::new(),
            stale_times: StaleTimes::default(),
            timeline: Vec::new(),
        }
    }

    /// Returns the counters for one operation kind.
    pub fn op(&self, kind: OpKind) -> &OpCounters {
        &self.ops[kind as usize]
    }

    #[inline]
    pub(super) fn op_mut(&mut self, kind: OpKind) -> &mut OpCounters {
        &mut self.ops[kind as usize]
    }

    /// Returns the number of reads whose version lag equals `versions`. Lags are capped at
    /// `MAX_VERSIONS_BEHIND`.
    pub fn behind_by(&self, versions: usize) -> u64 {
        let stale = self.by_missed_versions.get(versions).copied().unwrap_or(0);
        if versions > 0 {
            return stale;
        }

        let checked = self.op(OpKind::Read).checked;
        let fresh = checked.reads - checked.stale;
        fresh + stale
    }

    /// Returns the number of reads whose version lag is at most `versions`. Lags are capped at
    /// `MAX_VERSIONS_BEHIND`.
    pub fn behind_up_to(&self, versions: usize) -> u64 {
        (0..=versions).map(|missed| self.behind_by(missed)).sum()
    }

    /// Returns the largest version lag of any read, capped at `MAX_VERSIONS_BEHIND`.
    pub fn max_versions_behind(&self) -> usize {
        self.by_missed_versions.len().saturating_sub(1)
    }

    /// Records a read, or an update's get, that started during the measurement period.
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

        // Age and cause metrics cover only client-visible reads, so skip an update's internal get.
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

    /// Records a stale read's cause, staleness, and version lag.
    pub(super) fn count_stale_read(
        &mut self,
        check: ReadCheck,
        cause: Cause,
        started_at: Time,
        weight: u64,
    ) {
        self.causes[cause as usize] += weight;
        let stale_by = check.stale_by(started_at);
        self.stale_by.record_times(stale_by, weight);
        let max_stale_by = &mut self.max_stale_by_by_cause[cause as usize];
        *max_stale_by = stale_by.as_nanos().max(*max_stale_by);

        let missed = (check.behind as usize).min(MAX_VERSIONS_BEHIND);
        if missed >= self.by_missed_versions.len() {
            self.by_missed_versions.resize(missed + 1, 0);
        }
        self.by_missed_versions[missed] += weight;
    }

    /// Records a probe result. `delay_index` identifies the probe's configured post-commit delay.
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

    /// Flushes the buffered zero-latency responses into this location's histograms and into
    /// `totals` at the end of a trial.
    pub(super) fn finish(&mut self, totals: &mut LocationCounters) {
        for (op, total) in self.ops.iter_mut().zip(&mut totals.ops) {
            let immediate = std::mem::take(&mut op.immediate);
            op.latency.record_times(0, immediate);
            total.latency.record_times(0, immediate);
        }
    }

    /// Merges everything from `other` except latencies and staleness windows, which the
    /// cross-location totals record separately.
    pub(crate) fn add_counts(&mut self, other: &LocationCounters) {
        // Destructure exhaustively so that forgetting a new field is a compile error.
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
            max_stale_by_by_cause,
            by_missed_versions,
            stale_by,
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
            .max_stale_by_by_cause
            .iter_mut()
            .zip(max_stale_by_by_cause)
        {
            *max_stale_by = other.max(*max_stale_by);
        }
        self.by_missed_versions.merge(by_missed_versions);
        self.stale_by.merge(stale_by);
        self.by_age.merge(by_age);
        self.probes.merge(probes);
        self.timeline.merge(timeline);
    }

    /// Returns true if the histograms are well formed, latencies use `resolution`, and the timeline
    /// has `slices` entries.
    pub(super) fn is_valid_for(&self, resolution: Resolution, slices: usize) -> bool {
        self.timeline.len() == slices
            && self
                .ops
                .iter()
                .all(|op| op.latency.is_valid_for(resolution))
            && self.by_missed_versions.len() <= MAX_VERSIONS_BEHIND + 1
            && self.stale_by.is_valid()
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

/// A probe's location relative to the write it checks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProbeOrigin {
    /// The writing client's location.
    Writer,
    /// Any other location.
    Elsewhere,
}

impl ProbeOrigin {
    /// Classifies a probe at `reader` that checks a write issued at `writer`.
    pub(crate) fn new(reader: LocationIx, writer: LocationIx) -> ProbeOrigin {
        if reader == writer {
            ProbeOrigin::Writer
        } else {
            ProbeOrigin::Elsewhere
        }
    }
}

/// Latency, failure, and staleness counters for one operation kind.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct OpCounters {
    /// Nanoseconds from intended start to response. Zero latencies are added when the trial ends.
    pub latency: Histogram,
    /// Zero-latency responses not yet flushed to `latency`. Most cache hits land here, and bumping
    /// a counter is cheaper than updating the histogram.
    immediate: u64,
    /// Number of retries.
    pub retries: u64,
    /// Number of hedged requests.
    pub hedges: u64,
    /// Failed operations per reason, indexed like [`Failure::ALL`].
    pub failed: [u64; Failure::ALL.len()],
    /// Oracle results for the reads these operations performed.
    pub checked: ReadCheckCounters,
}

impl OpCounters {
    fn new(resolution: Resolution) -> OpCounters {
        OpCounters {
            latency: Histogram::new(resolution),
            ..OpCounters::default()
        }
    }

    /// Returns the total number of operations, successful or failed.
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

/// Aggregate results from checking reads against the commit history.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ReadCheckCounters {
    /// Total reads checked.
    pub reads: u64,
    /// Reads that missed a version committed before they started.
    pub stale: u64,
    /// Reads that returned a not-yet-committed version.
    pub ahead: u64,
    /// Missed versions, summed over stale reads.
    pub behind: u128,
    /// Staleness in nanoseconds, summed over stale reads.
    pub stale_by: u128,
    /// Maximum staleness, in nanoseconds.
    pub max_stale_by: u64,
}

impl Merge for ReadCheckCounters {
    fn merge(&mut self, other: &ReadCheckCounters) {
        let ReadCheckCounters {
            reads,
            stale,
            ahead,
            behind,
            stale_by,
            max_stale_by,
        } = other;

        self.reads += reads;
        self.stale += stale;
        self.ahead += ahead;
        self.behind += behind;
        self.stale_by += stale_by;
        self.max_stale_by = self.max_stale_by.max(*max_stale_by);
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
            self.stale_by += weighted(stale_by, weight);
            self.max_stale_by = self.max_stale_by.max(stale_by);
        }
    }
}

/// Commit and conflict counts for read-modify-write updates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct UpdateCounters {
    /// Total committed updates, including conflicting ones.
    pub committed: u64,
    /// Updates based on an outdated version.
    pub blind: u64,
    /// Lost updates, meaning those overwritten by an update that never read them.
    pub overwritten: u64,
}

merge_fields!(UpdateCounters {
    committed,
    blind,
    overwritten
});
