//! Predicts how long cache entries live.
//!
//! Warm-up, sampling margins, and staleness bounds all depend on entry lifetimes. They use these
//! predictions so that they don't each have to interpret the cache options.

use edgelag_base::Duration;

use super::spec::{TierSpec, TtlFrom};
use super::ttl::{Ttl, TtlCap};

/// Predicted entry lifetimes for one tier. [`Duration::MAX`] means unbounded.
///
/// Lifetimes are measured from the last fetch or write that stored the entry. They ignore purges
/// and evictions, which can remove an entry early, and per-request TTLs from a trace or `serve`.
#[derive(Clone, Copy, Debug)]
pub struct Lifetimes<'a> {
    /// How long a value stays fresh on average. This can be an overestimate if `is_capped` or
    /// `counts_from_origin` is set.
    pub mean_fresh: Duration,
    /// The mean TTL before the upstream tier's cap is applied.
    pub mean_uncapped: Duration,
    /// The maximum time a value stays fresh. Negative ("not found") entries may stay fresh longer.
    pub max_fresh: Duration,
    /// How long an entry can remain servable, fresh or expired, if fetches succeed.
    pub max_served: Duration,
    /// How long an entry can outlive its upstream entry, up to `max_served`. Summing this over all
    /// tiers gives a value's maximum end-to-end lifetime.
    pub max_added: Duration,
    /// How far past `max_served` an entry can be served when fetches fail.
    pub extra_on_error: Duration,
    /// The sliding TTL, if any. An entry is removed after this long without a request.
    pub max_idle: Option<Duration>,
    /// How often each cache refetches all its entries, if the tier polls.
    pub poll_interval: Option<Duration>,
    /// The TTL distribution, if TTLs are jittered. In that case, the maximum lifetimes are
    /// estimates that about 1 entry in 1,000 exceeds.
    pub random_ttl: Option<&'a Ttl>,
    /// Whether an entry expires no later than the upstream entry it was fetched from.
    pub is_capped: bool,
    /// Whether time spent in upstream tiers counts against a value's TTL.
    pub counts_from_origin: bool,
    /// The TTL cap for the downstream tier: the maximum time that an idle entry in this tier stays
    /// fresh.
    pub(super) downstream_cap: TtlCap,
}

impl TierSpec {
    /// Predicts how long this tier's entries live.
    pub fn lifetimes(&self) -> Lifetimes<'_> {
        // Destructure exhaustively so that a new option won't compile until it's handled here.
        let TierSpec {
            ref ttl,
            sliding_ttl,
            ttl_capped,
            cap,
            ttl_from,
            negative,
            negative_ttl,
            refresh_every,
            stale_while_revalidate,
            stale_if_error,
            // These options can only shorten an entry's lifetime.
            refresh_ahead: _,
            refresh_with_edge: _,
            capacity: _,
            purge: _,
            // These options only affect request latency.
            coalesce: _,
            service: _,
            concurrency: _,
            queue: _,
            // These options affect where an entry is cached, but not for how long.
            sub_caches: _,
            write_through: _,
            at: _,
        } = *self;

        let counts_from_origin = match ttl_from {
            TtlFrom::Fill => false,
            TtlFrom::Origin => true,
        };
        let mean_fresh = ttl.mean.min(cap.value);
        let max_fresh = ttl.longest.min(cap.value);
        let max_not_found = negative_ttl.unwrap_or(ttl.longest).min(cap.not_found);
        let max_served = max_fresh.max(max_not_found) + stale_while_revalidate;
        let max_added = if ttl_capped {
            stale_while_revalidate
        } else {
            max_served
        };

        let idle_timeout = sliding_ttl.unwrap_or(Duration::MAX);
        let downstream_cap = TtlCap {
            value: max_fresh.min(idle_timeout),
            not_found: if negative {
                max_not_found.min(idle_timeout)
            } else {
                Duration::ZERO
            },
        };

        Lifetimes {
            mean_fresh,
            mean_uncapped: ttl.mean,
            max_fresh,
            max_served,
            max_added,
            extra_on_error: stale_if_error,
            max_idle: sliding_ttl,
            poll_interval: refresh_every,
            random_ttl: ttl.is_random().then_some(ttl),
            is_capped: ttl_capped,
            counts_from_origin,
            downstream_cap,
        }
    }
}

impl Lifetimes<'_> {
    /// Returns the maximum time an entry is served, including the stale-if-error window.
    pub fn max_served_on_error(&self) -> Duration {
        self.max_served + self.extra_on_error
    }

    /// Returns the mean time until a value expires or a poll refetches it.
    pub fn mean_until_renewal(&self) -> Duration {
        self.mean_fresh
            .min(self.poll_interval.unwrap_or(Duration::MAX))
    }

    /// Returns the maximum time until an entry stops being served or a poll refetches it. Assumes
    /// that fetches succeed, and excludes the poll's round trip.
    pub fn max_until_renewal(&self) -> Duration {
        self.max_served
            .min(self.poll_interval.unwrap_or(Duration::MAX))
    }

    /// Returns whether a key can stay cached forever, either because it never expires or because
    /// polling always refreshes it in time.
    pub fn is_unbounded(&self) -> bool {
        let is_polled_in_time = self
            .poll_interval
            .is_some_and(|interval| interval < self.max_served);
        self.mean_fresh == Duration::MAX || is_polled_in_time
    }
}
