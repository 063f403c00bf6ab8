//! Summaries of finished operations, which the simulation passes to the counters.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::workload::OpKind;

use super::{TierOutcome, weighted};
use crate::oracle::{Cause, ReadCheck, ResponseSource};

/// An operation that has succeeded or failed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedOperation {
    /// The location where the operation entered the system.
    pub(crate) location: LocationIx,
    /// The operation's position in [`HealthSeries::reads`](super::HealthSeries::reads) or `writes`.
    pub(crate) series: usize,
    pub(crate) kind: OpKind,
    /// The client's intended start time.
    pub(crate) started_at: Time,
    /// The replication policy's deliberate commit delay, which is excluded when deciding whether
    /// the operation stalled.
    pub(crate) commit_wait: Duration,
    /// Whether the operation started between the warm-up and the cooldown.
    pub(crate) measured: bool,
    /// Sampling weight: the number of operations this one represents.
    pub(crate) weight: u64,
}

/// A successful read, either standalone or as the get step of an update.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CompletedRead {
    /// See [`FinishedOperation::series`].
    pub(crate) series: usize,
    /// Either `Read` or `Update`.
    pub(crate) kind: OpKind,
    /// The client's intended start time for the last attempt.
    pub(crate) attempt_started_at: Time,
    /// The client's intended start time for the first attempt.
    pub(crate) started_at: Time,
    /// The result of checking the returned version against the commit history.
    pub(crate) check: ReadCheck,
    /// Whether the read found no value.
    pub(crate) is_absent: bool,
    /// How the first cache tier handled the read, or `None` if there are no caches.
    pub(crate) first_tier: Option<ResponseSource>,
    /// Whether any cache tier served the read.
    pub(crate) is_from_cache: bool,
    /// Why the read was stale, or `None` if it was fresh.
    pub(crate) cause: Option<Cause>,
    /// End-to-end latency. `None` for an update's get, because the update hasn't finished yet.
    pub(crate) latency: Option<Duration>,
    /// Whether the operation started between the warm-up and the cooldown.
    pub(crate) measured: bool,
    /// Sampling weight: the number of operations this one represents.
    pub(crate) weight: u64,
}

impl CompletedRead {
    /// Returns the latency times the sampling weight, or zero for an update's get.
    #[inline]
    pub(super) fn weighted_latency_nanos(&self) -> u128 {
        weighted(self.latency.map_or(0, Duration::as_nanos), self.weight)
    }

    /// Classifies the first-tier lookup as a hit, miss, or coalesced request. Returns `None` if
    /// there are no caches.
    #[inline]
    pub(super) fn first_tier_outcome(&self) -> Option<TierOutcome> {
        let outcome = match self.first_tier? {
            ResponseSource::Hit | ResponseSource::Revalidating => TierOutcome::Hit,
            ResponseSource::Coalesced => TierOutcome::Coalesced,
            _ => TierOutcome::Miss,
        };
        Some(outcome)
    }
}
