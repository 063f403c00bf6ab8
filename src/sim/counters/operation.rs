//! What the simulation reports about an operation when it ends.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::workload::OpKind;

use super::{TierOutcome, weighted};
use crate::oracle::{Cause, ReadCheck, ResponseSource};

/// An operation that has been answered or has failed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedOperation {
    /// Where it entered.
    pub(crate) location: LocationIx,
    /// What the client asked for.
    pub(crate) kind: OpKind,
    /// Its intended start at the client.
    pub(crate) started_at: Time,
    /// Whether it began after the warm-up.
    pub(crate) measured: bool,
    /// How many operations it stands for.
    pub(crate) weight: u64,
}

/// A read, or the get of an update, that has returned a version.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CompletedRead {
    /// Read or update.
    pub(crate) kind: OpKind,
    /// The intended start of its last attempt at the client.
    pub(crate) attempt_started_at: Time,
    /// The intended start of its first attempt.
    pub(crate) started_at: Time,
    /// How the returned version compares with the actual commits.
    pub(crate) check: ReadCheck,
    /// Whether it found no value.
    pub(crate) is_absent: bool,
    /// How the first tier of caches answered it; `None` without caches.
    pub(crate) first_tier: Option<ResponseSource>,
    /// Whether a cache in any tier served it.
    pub(crate) is_from_cache: bool,
    /// Why it was stale; `None` if it was fresh.
    pub(crate) cause: Option<Cause>,
    /// Its latency; `None` for the get of an update, which is still in progress.
    pub(crate) latency: Option<Duration>,
    /// Whether it began after the warm-up.
    pub(crate) measured: bool,
    /// How many operations it stands for.
    pub(crate) weight: u64,
}

impl CompletedRead {
    /// What the read adds to sums of latencies, in nanoseconds.
    #[inline]
    pub(super) fn weighted_latency_nanos(&self) -> u128 {
        weighted(self.latency.map_or(0, Duration::as_nanos), self.weight)
    }

    /// How it counts for the first tier of caches; `None` without caches.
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
