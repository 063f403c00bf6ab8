//! The expiry, coalescing, and purge rules that each [`Cache`](super::Cache) in a tier applies.

use edgelag_base::{Duration, KeyId, Probability, RngStream, Time, Version};

use super::decision::WarmStart;
use super::read_response::ReadResponse;
use super::spec::{PurgeBy, PurgeSpec, TierSpec, TtlFrom};
use super::ttl::{Ttl, TtlCap};

/// Below this TTL, a fetched value may have expired on arrival, so coalesced requests can't count
/// on sharing it.
const MIN_TTL_TO_SHARE: Duration = Duration::from_secs(1);

/// The rules shared by every cache in a tier. See [`TierSpec`] for what each option means.
///
/// The fields are private so that the simulator queries the cache instead of duplicating its logic.
#[derive(Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent options"
)]
pub struct TierRules {
    ttl: Ttl,
    cap: TtlCap,
    ttl_from: TtlFrom,
    negative: bool,
    negative_ttl: Option<Duration>,
    write_through: Probability,
    keeps_entries_forever: bool,
    pub(super) ttl_capped: bool,
    pub(super) sliding_ttl: Option<Duration>,
    pub(super) coalesce: bool,
    pub(super) refresh_ahead: Duration,
    pub(super) refresh_every: Option<Duration>,
    pub(super) refresh_with_edge: bool,
    pub(super) stale_while_revalidate: Duration,
    pub(super) stale_if_error: Duration,
    pub(super) purge: PurgeRules,
}

/// How a cache handles an incoming purge.
#[derive(Debug, Default)]
pub(super) struct PurgeRules {
    pub(super) by: PurgeBy,
    pub(super) soft: bool,
    pub(super) lease: bool,
}

impl TierRules {
    /// Builds a tier's rules from its scenario options.
    pub fn new(spec: &TierSpec) -> TierRules {
        // Destructure exhaustively so that a new option won't compile until it's handled here.
        let TierSpec {
            ref ttl,
            cap,
            ttl_from,
            negative,
            negative_ttl,
            write_through,
            ttl_capped,
            sliding_ttl,
            coalesce,
            refresh_ahead,
            refresh_every,
            refresh_with_edge,
            stale_while_revalidate,
            stale_if_error,
            ref purge,
            // These options control placement and sizing, not caching behavior.
            at: _,
            sub_caches: _,
            capacity: _,
            service: _,
            concurrency: _,
            queue: _,
        } = *spec;

        TierRules {
            ttl: ttl.clone(),
            cap,
            ttl_from,
            negative,
            negative_ttl,
            write_through,
            keeps_entries_forever: spec.lifetimes().is_unbounded(),
            ttl_capped,
            sliding_ttl,
            coalesce,
            refresh_ahead,
            refresh_every,
            refresh_with_edge,
            stale_while_revalidate,
            stale_if_error,
            purge: purge.as_ref().map_or_default(PurgeRules::new),
        }
    }

    /// Decides at random whether a write populates the cache it passes through.
    #[inline]
    pub fn writes_through(&self, stream: RngStream) -> bool {
        self.write_through.occurs(stream.bits())
    }

    /// Returns the expiry time for a response stored at `now`, or `None` if it's uncacheable.
    ///
    /// A per-request `ttl_override` bypasses the TTL cap. The cap is derived from the upstream
    /// tier's TTL, which the same request may also override.
    #[inline]
    pub(super) fn expiry(
        &self,
        key: KeyId,
        response: ReadResponse,
        now: Time,
        ttl_override: Option<Duration>,
        ttl_stream: RngStream,
    ) -> Option<Time> {
        if !self.is_cacheable(response.version) {
            return None;
        }

        let ttl = ttl_override.unwrap_or_else(|| self.ttl.draw(ttl_stream, key, now));
        let expires = match (self.ttl_for(response.version, ttl), self.ttl_from) {
            (Duration::MAX, _) => Time::NEVER,
            (ttl, TtlFrom::Fill) => now + ttl,
            (ttl, TtlFrom::Origin) => response.read_at + ttl,
        };

        let cap = self.cap.for_version(response.version);
        if cap == Duration::MAX || ttl_override.is_some() {
            return Some(expires);
        }
        Some(expires.min(now + cap))
    }

    #[inline]
    fn is_cacheable(&self, version: Version) -> bool {
        self.negative || !version.is_absent()
    }

    /// Returns the negative TTL if one is set and `version` is "not found", or `ttl` otherwise.
    #[inline]
    fn ttl_for(&self, version: Version, ttl: Duration) -> Duration {
        match self.negative_ttl {
            Some(negative_ttl) if version.is_absent() => negative_ttl,
            _ => ttl,
        }
    }

    fn mean_ttl(&self, version: Version) -> Duration {
        self.ttl_for(version, self.ttl.mean)
            .min(self.cap.for_version(version))
    }

    /// Returns when an entry's stale-while-revalidate and stale-if-error windows have both closed.
    #[inline]
    pub(super) fn unusable_at(&self, expires: Time) -> Time {
        expires + self.stale_while_revalidate.max(self.stale_if_error)
    }

    /// Returns whether a fetch that yields `version` could ever be shared with coalesced requests.
    pub fn may_share(&self, version: Version) -> bool {
        let longest_ttl = self
            .ttl_for(version, self.ttl.longest)
            .min(self.cap.for_version(version));
        self.is_cacheable(version) && longest_ttl + self.stale_while_revalidate > Duration::ZERO
    }

    /// Returns whether coalesced requests can be assumed to share a fetch's result, even a "not
    /// found".
    pub(super) fn always_shares(&self) -> bool {
        let shortest_ttl = self
            .mean_ttl(Version::present(0))
            .min(self.mean_ttl(Version::absent(0)));
        self.negative
            && self.ttl_from == TtlFrom::Fill
            && !self.ttl_capped
            && shortest_ttl >= MIN_TTL_TO_SHARE
    }

    /// Returns true if a fill at `now` could inherit an [initial expiry](Self::initial_expiry).
    pub(super) fn may_have_initial_entry(&self, start: WarmStart, now: Time) -> bool {
        [Version::present(0), Version::absent(0)]
            .into_iter()
            .any(|version| self.initial_expiry(start, version, now).is_some())
    }

    /// Samples an entry's initial expiry time, as if the cache had started in steady state. Returns
    /// `None` if the tier keeps entries forever, or if the sampled entry is absent or due for
    /// renewal by `now`.
    ///
    /// A key's fills form a renewal process, where one cycle is an entry's lifetime plus the wait
    /// for the next request. The cache starts at a uniformly random point in the cycle (D. R. Cox,
    /// Renewal Theory, 1962, section 5).
    pub(super) fn initial_expiry(
        &self,
        start: WarmStart,
        version: Version,
        now: Time,
    ) -> Option<Time> {
        if self.keeps_entries_forever {
            return None;
        }

        let lifetime = (self.mean_ttl(version) - self.refresh_ahead).as_secs_f64();
        let uniform = (start.rng_stream.bits() >> 11) as f64 / (1u64 << 53) as f64;
        if let Some(interval) = start.poll_interval {
            // At the first poll, the entry's age is a multiple of the poll interval.
            let polls_per_cycle = (lifetime / interval.as_secs_f64()).floor() + 1.0;
            let age = interval * (uniform * polls_per_cycle) as u32;
            let expires = (now + self.mean_ttl(version)).earlier_by(age);
            return (now < start.since + interval).then_some(expires);
        }

        let cycle = lifetime + 1.0 / start.request_rate;
        let remaining = uniform * cycle;

        let renews_at = start.since + Duration::from_secs_f64(remaining);
        (remaining < lifetime && now < renews_at).then(|| renews_at + self.refresh_ahead)
    }
}

impl PurgeRules {
    fn new(spec: &PurgeSpec) -> PurgeRules {
        let PurgeSpec {
            by,
            soft,
            lease,
            // These options only affect message delivery.
            batch: _,
            delay: _,
            loss: _,
            repeat_after: _,
        } = *spec;
        PurgeRules { by, soft, lease }
    }
}
