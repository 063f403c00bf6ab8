//! Attributes a stale cache response to the component that caused it.
//!
//! A cache takes the blame if the value was overwritten while cached. If the value was already
//! stale on arrival, the upstream cache or replicas take the blame, but only while they still hold
//! it. The blamed component therefore always has the old value at read time.
//!
//! For example, a write commits at 0 s, an edge cache fetches the old value from a lagging replica
//! at 1 s, and the replica catches up at 2 s. A hit at 1.5 s blames the replica, but a hit at 3 s
//! blames the cache.

use edgelag_base::{Duration, KeyId, LocationIx, Time};
use edgelag_model::cache::{KeptBy, LookupMode, ReadResponse, Tier};

use super::CacheHandler;
use crate::event::CacheId;
use crate::oracle::ResponseSource;
use crate::request::Request;

/// A cache entry used to serve a request.
#[derive(Clone, Copy, Debug)]
struct ServedEntry {
    cache: CacheId,
    key: KeyId,
    value: ReadResponse,
    source: ResponseSource,
}

impl CacheHandler<'_, '_> {
    /// Builds the response for a cached value served now, attributing blame if the value is stale.
    #[inline(always)]
    pub(crate) fn response_from_entry(
        &mut self,
        cache: CacheId,
        key: KeyId,
        value: ReadResponse,
        source: ResponseSource,
    ) -> ReadResponse {
        // With a single tier that always fetches fresh values, `source` alone determines the cause.
        if self.tiers.has_single_staleness_source {
            return value;
        }

        let now = self.context.now();
        let mut response = value;
        let check = self
            .meter
            .check_read(self.groups.for_key(key), key, value.version, now, now);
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

    /// Returns whether a cached value was still fresh when it left the upstream component, which
    /// rules out blaming anything upstream.
    pub(crate) fn was_fresh_on_arrival(&mut self, key: KeyId, value: ReadResponse) -> bool {
        if self.tiers.has_single_staleness_source {
            return true;
        }

        let just_after = value.relayed_at + Duration::from_nanos(1);
        let check = self.meter.check_read(
            self.groups.for_key(key),
            key,
            value.version,
            just_after,
            just_after,
        );
        !check.is_stale()
    }

    /// Finds the cache entry to blame for missing the write committed at `overwritten_at`. Returns
    /// `None` if the replicas are to blame.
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

    /// Returns true if the replicas behind `reader`'s caches still have nothing newer than `value`.
    /// If a read could take several routes to the replicas, checks only one, chosen arbitrarily.
    fn replicas_hold(
        &self,
        reader: LocationIx,
        key: KeyId,
        value: ReadResponse,
        now: Time,
    ) -> bool {
        let upper = self.tiers.spec.upper.as_ref();
        let from = upper.map_or(reader, |upper| upper.location_for(reader));

        let replica_version = self.groups.for_key(key).version_on_route(
            Request::new(self.tiers.index, from, key, self.groups.stream),
            now,
        );
        self.groups
            .for_key(key)
            .sees(key, value.version, replica_version)
    }

    /// Finds the nearest upstream cache entry that would serve the same version as `entry`.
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
