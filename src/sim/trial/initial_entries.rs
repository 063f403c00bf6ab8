//! Staggers the first cache expirations so that caches start in a steady state.
//!
//! A trial starts before time zero with empty caches, so all popular keys are fetched at once. With
//! a 60 s TTL, they would then expire in lockstep every 60 s. To avoid that, each key's first entry
//! expires early. It inherits the expiration time of a hypothetical *initial entry*, which a
//! long-running cache would have held at the start.
//!
//! Keys that are always read together share one draw. The same staggering applies before each
//! sampling window.

use rand::RngExt;

use edgelag_base::{KeyId, RngStream, Time};
use edgelag_model::cache::WarmStart;

use crate::event::CacheId;
use crate::trial::Trial;
use crate::trial::read_together::{LeadingKey, leading_key};
use crate::trial::streams::StreamLabel;

impl Trial<'_> {
    /// Returns the parameters for drawing a key's initial entry, or `None` if caches aren't warming
    /// up at `now`.
    #[inline]
    pub(crate) fn warm_start(
        &self,
        mut cache: CacheId,
        mut key: KeyId,
        now: Time,
    ) -> Option<WarmStart> {
        let mut since = self.filling_since(cache.namespace, now)?;
        if let Some(leading) = leading_key(self.case, cache, key)
            && self.starts_in_phase(cache, key, &leading)
        {
            cache.namespace = leading.namespace;
            key = leading.key;
            since = since + leading.lead;
        }

        let cache_stream = self.cache_stream(cache, StreamLabel::InitialExpiry);
        let mut rng_stream = cache_stream.substream(u64::from(key.0));
        if let Some(sample) = &self.sample {
            // Use a separate RNG stream per sampling window. Otherwise, the entry would expire at
            // the same offset in every window.
            rng_stream = rng_stream.substream(sample.measurement_start(now).label());
        }

        let request_rate = self.request_rate(cache.namespace, cache.tier, cache.location, key);
        Some(WarmStart {
            since,
            request_rate,
            poll_interval: self.poll_interval(cache.namespace, cache.location, request_rate),
            rng_stream,
        })
    }

    fn starts_in_phase(&self, cache: CacheId, key: KeyId, leading: &LeadingKey) -> bool {
        if leading.namespace == cache.namespace {
            return true;
        }

        let rate = self.request_rate(cache.namespace, cache.tier, cache.location, key);
        let stream = self
            .cache_stream(cache, StreamLabel::InitialExpiry)
            .named("in step");
        stream.substream(key.0.into()).rng().random::<f64>()
            < leading.in_phase_probability(self.case, cache, rate)
    }

    /// Returns the cache's RNG stream for `label`. Locations that share an upper-tier cache get the
    /// same stream.
    pub(crate) fn cache_stream(&self, id: CacheId, label: StreamLabel) -> RngStream {
        let namespace = &self.case.namespaces[id.namespace];
        let location = id.host(namespace);

        label
            .nth(self.stream(namespace), id.tier as u16)
            .substream(self.streams.location(location))
            .substream(u64::from(id.sub_cache))
    }
}
