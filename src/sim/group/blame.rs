//! Finds the place that is to blame when a cache answers with an overwritten value.
//!
//! A cache is to blame for a value that was overwritten while it held it. If it has received a
//! value that was old already, the blame stays with the cache or the replicas behind it, but only
//! as long as they hold that value, too. So the cause of a stale read is always a place that holds
//! the old value when it is read.

use edgelag_base::{KeyId, LocationIx, Span, Time};
use edgelag_model::cache::{KeptBy, Lookup, Snapshot, Tier};

use crate::event::CacheId;
use crate::group::NamespaceState;
use crate::oracle::AnswerSource;
use crate::requests::Request;

/// An entry with which a cache answers a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedEntry {
    pub(crate) cache: CacheId,
    pub(crate) key: KeyId,
    pub(crate) snapshot: Snapshot,
    pub(crate) source: AnswerSource,
}

impl NamespaceState<'_> {
    /// The answer from an entry, with the place that is to blame if its value is overwritten.
    #[inline(always)]
    pub(crate) fn with_blame(&mut self, entry: ServedEntry, now: Time) -> Snapshot {
        // If the only cache always gets fresh values, the source of the answer shows the cause.
        if self.only_cache_is_to_blame {
            return entry.snapshot;
        }

        let verdict = self.verdict(entry.key, entry.snapshot.version, now, now);
        if !verdict.is_stale() {
            return entry.snapshot;
        }
        Snapshot {
            kept_by: self.keeper(entry, verdict.first_missed, now),
            ..entry.snapshot
        }
    }

    /// Whether nothing behind a cache can be to blame for a value that it has stored, because the
    /// value was still fresh when it left there.
    pub(crate) fn was_fresh_on_arrival(&mut self, key: KeyId, stored: Snapshot) -> bool {
        if self.only_cache_is_to_blame {
            return true;
        }

        let just_after = stored.relayed_at + Span::from_nanos(1);
        let verdict = self.verdict(key, stored.version, just_after, just_after);
        !verdict.is_stale()
    }

    /// The entry that is to blame; `None` for the replicas.
    fn keeper(&self, entry: ServedEntry, missed: Time, now: Time) -> Option<KeptBy> {
        let ServedEntry {
            cache,
            key,
            snapshot,
            source,
        } = entry;

        if missed <= snapshot.read_at && self.replicas_hold(cache.location, key, snapshot, now) {
            return None;
        }
        if missed <= snapshot.relayed_at
            && let Some(behind) = self.same_value_behind(entry, now)
        {
            return self.keeper(behind, missed, now);
        }

        Some(match source {
            AnswerSource::Revalidating => KeptBy::Revalidating,
            AnswerSource::StaleIfError => KeptBy::StaleIfError,
            _ => KeptBy::Fresh(cache.tier),
        })
    }

    /// Whether the replicas that the caches of a location ask have nothing newer than a value. Of
    /// several routes, an arbitrary one counts.
    fn replicas_hold(&self, reader: LocationIx, key: KeyId, value: Snapshot, now: Time) -> bool {
        let upper = self.spec.upper.as_ref();
        let from = upper.map_or(reader, |upper| upper.location_for(reader));

        let held = self.version_on_route(Request::new(self.index, from, key, self.stream), now);
        self.sees(key, value.version, held)
    }

    /// The nearest entry behind a cache that would answer it with the same value.
    fn same_value_behind(&self, entry: ServedEntry, now: Time) -> Option<ServedEntry> {
        let mut tier = entry.cache.tier;
        loop {
            tier = self.spec.tier_behind(tier)?;
            if let Some(behind) = self.same_value_in(tier, entry, now) {
                return Some(behind);
            }
        }
    }

    fn same_value_in(&self, tier: Tier, entry: ServedEntry, now: Time) -> Option<ServedEntry> {
        let rules = self.spec.tier(tier)?;
        let caches = self.caches_serving(tier, entry.cache.location);

        for (sub_cache, cache) in (0..).zip(caches) {
            let (snapshot, source) = match cache.look_up(entry.key, now, rules) {
                Lookup::Hit(held) | Lookup::HitRefresh(held) => (held, AnswerSource::Hit),
                Lookup::Revalidate(held) => (held, AnswerSource::Revalidating),
                Lookup::Miss => continue,
            };

            if snapshot.version.number() == entry.snapshot.version.number() {
                let cache = CacheId {
                    tier,
                    sub_cache,
                    ..entry.cache
                };
                return Some(ServedEntry {
                    cache,
                    snapshot,
                    source,
                    ..entry
                });
            }
        }
        None
    }
}
