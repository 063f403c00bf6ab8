//! The expiry of the first entries in caches.
//!
//! A trial begins with empty caches, before time zero. All popular keys would be fetched at once,
//! and would then always expire in step. Therefore the first entry of each key expires early,
//! together with an imagined *initial entry*: the entry that the cache would hold at the beginning
//! if it had run for a long time.
//!
//! The entries of a key in a cache are a renewal process. Each cycle consists of the lifetime of an
//! entry and the time until the next request, 1/r on average at a request rate of r. The initial
//! entry is drawn as a uniform time between zero and the mean length of a cycle. If this time is
//! less than the lifetime of an entry, it is the remaining lifetime; otherwise there is no initial
//! entry (D. R. Cox, Renewal theory, 1962, section 5). Keys that are only read together share that
//! draw. The same holds before each stretch of a sample.

use edgelag_base::{KeyId, RngStream, Span, Time};
use edgelag_model::cache::{Cache, Snapshot, Tier, TierSpec};

use crate::event::{CacheId, FetchId};
use crate::trial::Trial;
use crate::trial::read_together::leading_key;
use crate::trial::streams::Purpose;

impl Trial<'_> {
    /// When an entry expires that a cache without refreshes stores at `now`; at most `now` if it
    /// does not store it. See [`Trial::expire_initial_entry`].
    #[inline]
    pub(crate) fn entry_expiry(
        &self,
        id: CacheId,
        rules: &TierSpec,
        key: KeyId,
        snapshot: Snapshot,
        now: Time,
    ) -> Time {
        let expires = rules.expiry(snapshot, now, rules.ttl.mean).unwrap_or(now);
        let Some(since) = self.filling_since(id.namespace, now) else {
            return expires;
        };

        let ttl = rules.mean_ttl_of(snapshot.version);
        earlier_expiry(
            expires,
            self.initial_expiry(id, rules, key, ttl, since),
            now,
        )
    }

    /// Makes an entry that a cache has just stored expire with the initial entry, if that is
    /// earlier. Entries that are stored after time zero, or that refresh the initial entry shortly
    /// before its expiry, keep their lifetime.
    #[inline]
    pub(crate) fn expire_initial_entry(
        &self,
        id: CacheId,
        rules: &TierSpec,
        key: KeyId,
        now: Time,
        cache: &mut Cache<FetchId>,
    ) {
        let Some(since) = self.filling_since(id.namespace, now) else {
            return;
        };
        let Some(entry) = cache.entry(key) else {
            return;
        };

        let ttl = rules.mean_ttl_of(entry.snapshot.version);
        if let Some(initial) = self.initial_expiry(id, rules, key, ttl, since)
            && (now..entry.expires).contains(&initial)
            && now < initial.earlier_by(rules.refresh_ahead)
        {
            cache.set_expiry(key, initial);
        }
    }

    /// When the initial entry of a key in a cache expires; `None` if there is none. The cache
    /// has been filling `since` that time.
    fn initial_expiry(
        &self,
        id: CacheId,
        rules: &TierSpec,
        key: KeyId,
        ttl: Span,
        since: Time,
    ) -> Option<Time> {
        // Such entries do not expire in step, because they do not expire at all.
        if rules.lifetimes().is_unbounded() {
            return None;
        }

        let mut id = id;
        let mut key = key;
        let mut delay = Span::ZERO;
        if let Some(leading) = leading_key(self.case, id, key) {
            (id.namespace, key, delay) = (leading.namespace, leading.key, leading.lead);
        }

        // Refresh-ahead renews an entry before it expires.
        let lifetime = ttl - rules.refresh_ahead;
        let rate = self.request_rate(id.namespace, id.tier, id.location, key);
        let rng_stream = self
            .cache_stream(id, Purpose::InitialExpiry)
            .substream(u64::from(key.0));

        let renewed = draw_initial_expiry(since, lifetime, rate, rng_stream)?;
        Some(renewed + rules.refresh_ahead + delay)
    }

    /// The random stream of a cache for a purpose. All locations that an upper cache serves get the
    /// same one.
    pub(crate) fn cache_stream(&self, id: CacheId, purpose: Purpose) -> RngStream {
        let namespace = &self.case.namespaces[id.namespace];
        let location = match (id.tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => upper.location_for(id.location),
            _ => id.location,
        };

        purpose
            .nth(self.stream(namespace), id.tier as u16)
            .substream(self.streams.location(location))
            .substream(u64::from(id.sub_cache))
    }
}

/// Draws the end of an initial entry whose key is requested `rate` times per second; `None` if
/// there is no initial entry.
fn draw_initial_expiry(
    since: Time,
    lifetime: Span,
    rate: f64,
    rng_stream: RngStream,
) -> Option<Time> {
    let lifetime = lifetime.as_secs_f64();
    let cycle = lifetime + 1.0 / rate;
    let uniform = (rng_stream.bits() >> 11) as f64 / (1u64 << 53) as f64;
    let remaining = uniform * cycle;

    (remaining < lifetime).then(|| since + Span::from_nanos_f64(remaining * 1e9))
}

/// The earlier of an entry's own expiry and that of the initial entry, unless that has passed.
#[inline]
fn earlier_expiry(expires: Time, initial: Option<Time>, now: Time) -> Time {
    match initial {
        Some(initial) if now < initial => expires.min(initial),
        _ => expires,
    }
}
