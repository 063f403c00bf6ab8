//! Finds the component that is to blame when a cache answers with an overwritten value.
//!
//! A cache is to blame for a value that was overwritten while it held it. If it has received a
//! value that was old already, the blame stays with the cache or the replicas behind it, but only
//! as long as they hold that value, too. So the cause of a stale read is always a component that
//! holds the old value when it is read.

use edgelag_base::{Duration, KeyId, LocationIx, Time};
use edgelag_model::cache::{KeptBy, LookupMode, ReadResponse, Tier};

use super::CacheHandler;
use crate::event::CacheId;
use crate::oracle::ResponseSource;
use crate::requests::Request;

/// An entry with which a cache answers a request.
#[derive(Clone, Copy, Debug)]
struct ServedEntry {
    cache: CacheId,
    key: KeyId,
    value: ReadResponse,
    source: ResponseSource,
}

impl CacheHandler<'_, '_> {
    /// The response that a cache gives from an entry now, with what is to blame if it is stale.
    #[inline(always)]
    pub(crate) fn response_from_entry(
        &mut self,
        cache: CacheId,
        key: KeyId,
        value: ReadResponse,
        source: ResponseSource,
    ) -> ReadResponse {
        // If the only cache always gets fresh values, the source of the response shows the cause.
        if self.tiers.has_single_staleness_source {
            return value;
        }

        let now = self.context.now();
        let mut response = value;
        let check = self
            .meter
            .check_read(self.group, key, value.version, now, now);
        if check.is_stale() {
            let entry = ServedEntry {
                cache,
                key,
                value,
                source,
            };
            response.kept_by = self.assign_blame(entry, check.first_missed, now);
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
    pub(crate) fn was_fresh_on_arrival(&mut self, key: KeyId, value: ReadResponse) -> bool {
        if self.tiers.has_single_staleness_source {
            return true;
        }

        let just_after = value.relayed_at + Duration::from_nanos(1);
        let check = self
            .meter
            .check_read(self.group, key, value.version, just_after, just_after);
        !check.is_stale()
    }

    /// The entry that is to blame; `None` for the replicas.
    fn assign_blame(&self, entry: ServedEntry, overwritten_at: Time, now: Time) -> Option<KeptBy> {
        let ServedEntry {
            cache,
            key,
            value,
            source,
        } = entry;

        if overwritten_at <= value.read_at && self.replicas_hold(cache.location, key, value, now) {
            return None;
        }
        if overwritten_at <= value.relayed_at
            && let Some(upstream) = self.same_value_upstream(entry, now)
        {
            return self.assign_blame(upstream, overwritten_at, now);
        }

        Some(match source {
            ResponseSource::Revalidating => KeptBy::Revalidating,
            ResponseSource::StaleIfError => KeptBy::StaleIfError,
            _ => KeptBy::Fresh(cache.tier),
        })
    }

    /// Whether the replicas that the caches of a location ask have nothing newer than a value. Of
    /// several routes, an arbitrary one counts.
    fn replicas_hold(
        &self,
        reader: LocationIx,
        key: KeyId,
        value: ReadResponse,
        now: Time,
    ) -> bool {
        let upper = self.tiers.spec.upper.as_ref();
        let from = upper.map_or(reader, |upper| upper.location_for(reader));

        let replica_version = self.group.version_on_route(
            Request::new(self.tiers.index, from, key, self.group.stream),
            now,
        );
        self.group.sees(key, value.version, replica_version)
    }

    /// The nearest entry behind a cache that would answer it with the same value.
    fn same_value_upstream(&self, entry: ServedEntry, now: Time) -> Option<ServedEntry> {
        let mut tier = entry.cache.tier;
        loop {
            tier = self.tiers.spec.upstream_tier(tier)?;
            if let Some(upstream) = self.same_value_in(tier, entry, now) {
                return Some(upstream);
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
                    .decide(entry.key, LookupMode::Any, now)
                    .action
                    .hit()?;
                let is_same = hit.response.version.number() == entry.value.version.number();
                is_same.then(|| ServedEntry {
                    cache,
                    key: entry.key,
                    value: hit.response,
                    source: hit.into(),
                })
            })
    }
}
