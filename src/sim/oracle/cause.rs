//! The cause of a stale read. Each stale read has exactly one.

use edgelag_base::Time;
use edgelag_model::cache::{Freshness, Hit, KeptBy, ReadResponse, Tier};

/// How the first tier of caches answered a request; `Fetched` if there are no caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResponseSource {
    /// From a cache entry within its TTL.
    Hit,
    /// From an expired cache entry, while it is refreshed.
    Revalidating,
    /// By a fetch already in progress for another request.
    Coalesced,
    /// By its own fetch or request.
    Fetched,
    /// From an expired cache entry, because the fetch failed.
    StaleIfError,
}

impl From<Hit> for ResponseSource {
    #[inline]
    fn from(hit: Hit) -> ResponseSource {
        match hit.freshness {
            Freshness::Fresh | Freshness::Expiring => ResponseSource::Hit,
            Freshness::Expired => ResponseSource::Revalidating,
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
        /// The read was coalesced with a fetch that had read the replica before the overwrite.
        Coalesced = "coalesced",
        /// The replicas that answered had not yet received the write.
        ReplicaBehind = "replica_behind",
        /// A cache served an expired value because the fetch failed.
        StaleIfError = "last_resort",
        /// The local cache held an overwritten value.
        LocalCache = "local_cache",
        /// No replica had the write any more, because a fault had destroyed the disk with it.
        LostWrite = "lost_write",
        /// The stream of changes had not yet brought the write from the namespace in which it was
        /// committed.
        ChangeStream = "change_stream",
        /// The write was dropped, because a backup that lacked it had become the primary.
        Promotion = "promotion",
        /// The write was discarded, because a wrong clock had given an older write a later time
        /// stamp.
        WrongClock = "wrong_clock",
        /// A newer version had arrived from the source, but an older change had replaced it.
        Overwritten = "overwritten",
        /// Reads ask for the state of an earlier time, at which the write had not committed.
        PastRead = "past_read",
    }
}

impl Cause {
    /// The cause of stale reads for which an entry of this tier is to blame within its TTL.
    pub const fn from_tier(tier: Tier) -> Cause {
        match tier {
            Tier::Local => Cause::LocalCache,
            Tier::Edge => Cause::EdgeCache,
            Tier::Upper => Cause::UpperCache,
        }
    }

    /// Whether the missed write is lost, so that reads stay stale until the key is written again.
    pub const fn is_loss(self) -> bool {
        matches!(
            self,
            Cause::LostWrite | Cause::Promotion | Cause::WrongClock
        )
    }
}

/// The cause of a stale read whose first missed commit was at `missed`.
///
/// The blame goes to a component that holds the old value when it is read. A cache that answers
/// with an overwritten value has found that component, and named it in [`ReadResponse::kept_by`].
///
/// `source` is how the tier `first` has answered the request. Whatever made replicas return the old
/// value after the commit counts as [`Cause::ReplicaBehind`] here.
pub(crate) fn cause(
    first_tier: Tier,
    source: ResponseSource,
    response: ReadResponse,
    missed_at: Time,
) -> Cause {
    // A cached "not found" has a cause of its own, whichever cache held it.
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
        // A request's own fetch returns such an old value only if it was coalesced with an earlier
        // fetch further up.
        (None, ResponseSource::Fetched) => return unless_negative(Cause::Coalesced),
    };

    match kept_by {
        KeptBy::Fresh(tier) => unless_negative(Cause::from_tier(tier)),
        KeptBy::Revalidating => Cause::Revalidating,
        KeptBy::StaleIfError => Cause::StaleIfError,
    }
}
