//! Attributes each stale read to exactly one root cause.

use edgelag_base::Time;
use edgelag_model::cache::{ExpiryState, Hit, KeptBy, ReadResponse, Tier};

/// How the first cache tier served a request. Always `Fetched` if there are no caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResponseSource {
    /// The request hit an unexpired entry.
    Hit,
    /// The cache served an expired entry while refreshing it (stale-while-revalidate).
    Revalidating,
    /// The request joined another request's in-flight fetch.
    Coalesced,
    /// The request triggered its own fetch or went directly to the store.
    Fetched,
    /// The fetch failed, so the cache fell back to an expired entry.
    StaleIfError,
}

impl From<Hit> for ResponseSource {
    #[inline]
    fn from(hit: Hit) -> ResponseSource {
        match hit.freshness {
            ExpiryState::Fresh | ExpiryState::Expiring => ResponseSource::Hit,
            ExpiryState::Expired => ResponseSource::Revalidating,
        }
    }
}

edgelag_base::named! {
    /// Why a read was stale.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum Cause {
        /// The edge cache held an overwritten value.
        EdgeCache = "edge_cache",
        /// The upper cache held an overwritten value.
        UpperCache = "upper_cache",
        /// A cache held "not found" after the key was written.
        NegativeEntry = "negative_entry",
        /// A cache served an expired value while refreshing it.
        Revalidating = "revalidating",
        /// The read joined an in-flight fetch that had queried the replica before the write.
        Coalesced = "coalesced",
        /// The responding replicas hadn't received the write yet (replication lag).
        ReplicaBehind = "replica_behind",
        /// A cache served an expired value because the fetch failed.
        StaleIfError = "last_resort",
        /// The local cache held an overwritten value.
        LocalCache = "local_cache",
        /// A disk failure or a resync from an empty primary destroyed the last copy of the write.
        LostWrite = "lost_write",
        /// The change stream hadn't delivered the write from its source namespace yet.
        ChangeStream = "change_stream",
        /// A failover lost the write by promoting a backup that didn't have it.
        Promotion = "promotion",
        /// The write was discarded because clock skew gave an older write a later timestamp.
        WrongClock = "wrong_clock",
        /// The change stream delivered an old version out of order, overwriting a newer one.
        Overwritten = "overwritten",
        /// The read used a historical snapshot that predates the commit.
        PastRead = "past_read",
    }
}

impl Cause {
    /// Returns the cause for a stale read served from an unexpired entry in `tier`.
    pub const fn from_tier(tier: Tier) -> Cause {
        match tier {
            Tier::Local => Cause::LocalCache,
            Tier::Edge => Cause::EdgeCache,
            Tier::Upper => Cause::UpperCache,
        }
    }

    /// Returns `true` if the missed write is permanently lost, leaving reads stale until the key's
    /// next write.
    pub const fn is_loss(self) -> bool {
        matches!(
            self,
            Cause::LostWrite | Cause::Promotion | Cause::WrongClock
        )
    }
}

/// Determines why a read was stale. `missed_at` is the earliest missed commit time, and `source` is
/// how `first_tier` served the request.
///
/// The read is attributed to a component that held the old value at read time. If a cache has
/// already named that component in [`ReadResponse::kept_by`], its attribution takes precedence.
/// Otherwise, any stale replica response is reported as [`Cause::ReplicaBehind`], regardless of the
/// underlying reason.
pub(crate) fn cause(
    first_tier: Tier,
    source: ResponseSource,
    response: ReadResponse,
    missed_at: Time,
) -> Cause {
    // Negative caching is reported as a separate cause, regardless of tier.
    let unless_negative = |cause: Cause| {
        if response.is_not_found() {
            Cause::NegativeEntry
        } else {
            cause
        }
    };

    let kept_by = match (response.kept_by, source) {
        (Some(kept_by), _) => kept_by,
        (None, _) if missed_at <= response.read_at => return Cause::ReplicaBehind,
        (None, ResponseSource::Hit) => KeptBy::Fresh(first_tier),
        (None, ResponseSource::Revalidating) => KeptBy::Revalidating,
        (None, ResponseSource::StaleIfError) => KeptBy::StaleIfError,
        (None, ResponseSource::Coalesced) => return Cause::Coalesced,
        // The replica was read before the missed write committed, so this fetch must have joined an
        // earlier fetch upstream.
        (None, ResponseSource::Fetched) => return unless_negative(Cause::Coalesced),
    };

    match kept_by {
        KeptBy::Fresh(tier) => unless_negative(Cause::from_tier(tier)),
        KeptBy::Revalidating => Cause::Revalidating,
        KeptBy::StaleIfError => Cause::StaleIfError,
    }
}
