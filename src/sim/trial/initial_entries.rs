//! The expiry of the first entries in caches.
//!
//! A trial begins with empty caches, before time zero. All popular keys would be fetched at once,
//! and would then always expire in step. Therefore the first entry of each key expires early,
//! together with an imagined *initial entry*: the entry that the cache would hold at the beginning
//! if it had run for a long time.
//!
//! Keys that are only read together share that entry's draw. The same holds before each sampling
//! window.

use rand::RngExt;

use edgelag_base::{KeyId, RngStream, Time};
use edgelag_model::cache::WarmStart;

use crate::event::CacheId;
use crate::trial::Trial;
use crate::trial::read_together::{LeadingKey, leading_key};
use crate::trial::streams::StreamLabel;

impl Trial<'_> {
    /// What a cache needs to draw the initial entry of a key. `None` unless caches are filling
    /// `now`.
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
            // Otherwise the entry would expire at the same point of all windows.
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

    /// The random stream of a cache for a purpose. All locations that an upper cache serves get the
    /// same one.
    pub(crate) fn cache_stream(&self, id: CacheId, label: StreamLabel) -> RngStream {
        let namespace = &self.case.namespaces[id.namespace];
        let location = id.host(namespace);

        label
            .nth(self.stream(namespace), id.tier as u16)
            .substream(self.streams.location(location))
            .substream(u64::from(id.sub_cache))
    }
}
