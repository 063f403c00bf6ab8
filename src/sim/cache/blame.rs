//! Finds the component that is to blame when a cache answers with an overwritten value.
//!
//! A cache is to blame for a value that was overwritten while it held it. If it has received a
//! value that was old already, the blame stays with the cache or the replicas behind it, but only
//! as long as they hold that value, too. So the cause of a stale read is always a component that
//! holds the old value when it is read.

use edgelag_base::{Duration, KeyId, LocationIx, Time};
use edgelag_model::cache::{Demand, KeptBy, Snapshot, Tier};

use super::CacheHandler;
use crate::event::CacheId;
use crate::oracle::ResponseSource;
use crate::requests::Request;

/// An entry with which a cache answers a request.
#[derive(Clone, Copy, Debug)]
struct ServedEntry {
    cache: CacheId,
    key: KeyId,
    snapshot: Snapshot,
    source: ResponseSource,
}

impl CacheHandler<'_, '_> {
    /// The response that a cache gives from an entry now, with what is to blame if it is stale.
    #[inline(always)]
    pub(crate) fn response_from_entry(
        &mut self,
        cache: CacheId,
        key: KeyId,
        snapshot: Snapshot,
        source: ResponseSource,
    ) -> Snapshot {
        // If the only cache always gets fresh values, the source of the response shows the cause.
        if self.tiers.only_cache_is_to_blame {
            return snapshot;
        }

        let now = self.context.now();
        let mut response = snapshot;
        let verdict = self
            .meter
            .verdict(self.group, key, snapshot.version, now, now);
        if verdict.is_stale() {
            let entry = ServedEntry {
                cache,
                key,
                snapshot,
                source,
            };
            response.kept_by = self.keeper(entry, verdict.first_missed, now);
        }

        if cache.tier != self.tiers.spec.first_tier() {
            response.relayed_at = now;
        }
        if cache.tier == Tier::Upper {
            response.past_ttl = source != ResponseSource::Hit;
        }
        response
    }

    /// Whether nothing behind a cache can be to blame for a value that it has stored, because the
    /// value was still fresh when it left there.
    pub(crate) fn was_fresh_on_arrival(&mut self, key: KeyId, stored: Snapshot) -> bool {
        if self.tiers.only_cache_is_to_blame {
            return true;
        }

        let just_after = stored.relayed_at + Duration::from_nanos(1);
        let verdict = self
            .meter
            .verdict(self.group, key, stored.version, just_after, just_after);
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
            ResponseSource::Revalidating => KeptBy::Revalidating,
            ResponseSource::StaleIfError => KeptBy::StaleIfError,
            _ => KeptBy::Fresh(cache.tier),
        })
    }

    /// Whether the replicas that the caches of a location ask have nothing newer than a value. Of
    /// several routes, an arbitrary one counts.
    fn replicas_hold(&self, reader: LocationIx, key: KeyId, value: Snapshot, now: Time) -> bool {
        let upper = self.tiers.spec.upper.as_ref();
        let from = upper.map_or(reader, |upper| upper.location_for(reader));

        let held = self.group.version_on_route(
            Request::new(self.tiers.index, from, key, self.group.stream),
            now,
        );
        self.group.sees(key, value.version, held)
    }

    /// The nearest entry behind a cache that would answer it with the same value.
    fn same_value_behind(&self, entry: ServedEntry, now: Time) -> Option<ServedEntry> {
        let mut tier = entry.cache.tier;
        loop {
            tier = self.tiers.spec.tier_behind(tier)?;
            if let Some(behind) = self.same_value_in(tier, entry, now) {
                return Some(behind);
            }
        }
    }

    fn same_value_in(&self, tier: Tier, entry: ServedEntry, now: Time) -> Option<ServedEntry> {
        self.tiers
            .serving(tier, entry.cache.location)
            .find_map(|cache| {
                let hit = self
                    .tiers
                    .get(cache)
                    .decide(entry.key, Demand::Any, now)
                    .action
                    .hit()?;
                let is_same = hit.snapshot.version.number() == entry.snapshot.version.number();
                is_same.then(|| ServedEntry {
                    cache,
                    key: entry.key,
                    snapshot: hit.snapshot,
                    source: hit.into(),
                })
            })
    }
}
