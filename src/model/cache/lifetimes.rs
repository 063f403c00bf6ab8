//! Predicts how long cache entries live. Warm-up, sampling margins and staleness bounds use these
//! predictions instead of reading cache options.

use edgelag_base::Duration;

use super::spec::{TierSpec, TtlFrom};
use super::ttl::{Ttl, TtlCap};

/// How long the entries of one tier live. [`Duration::MAX`] means that there is no limit.
///
/// Durations count from the last time an entry was stored, by a fetch or a write. Purges and
/// evictions can end an entry sooner. TTLs that a trace or a `serve` request sets are not covered.
#[derive(Clone, Copy, Debug)]
pub struct Lifetimes<'a> {
    /// The mean time that a value stays fresh. It is an overestimate if `is_capped` or
    /// `counts_from_origin` is set.
    pub mean_fresh: Duration,
    /// Like `mean_fresh`, but ignoring the cap.
    pub mean_uncapped: Duration,
    /// The longest time that a value stays fresh. A "not found" may stay fresh longer.
    pub max_fresh: Duration,
    /// The longest time that any entry is served, fresh or expired, unless a fetch fails.
    pub max_served: Duration,
    /// The part of `max_served` that can come after the entry in the tier behind has expired.
    /// Sum this over the tiers to get the lifetime of a value in all of them.
    pub max_added: Duration,
    /// The longest time by which failed fetches extend `max_served`.
    pub extra_on_error: Duration,
    /// The time without requests after which an entry is removed, if there is one.
    pub max_idle: Option<Duration>,
    /// The interval at which a timer refetches all entries, if there is one.
    pub poll_interval: Option<Duration>,
    /// The TTL distribution, if each entry draws its own TTL. The maximums are then estimates,
    /// which about one entry in a thousand exceeds.
    pub random_ttl: Option<&'a Ttl>,
    /// Whether an entry expires no later than the entry that it was fetched from.
    pub is_capped: bool,
    /// Whether the time that a value spent in the tiers behind counts against its TTL.
    pub counts_from_origin: bool,
    /// The longest time that an entry stays fresh without requests, which caps the tier in front.
    pub(super) downstream_cap: TtlCap,
}

impl TierSpec {
    /// Predicts how long this tier's entries live.
    pub fn lifetimes(&self) -> Lifetimes<'_> {
        // No `..`: a new option must state its effect on lifetimes.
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
            // These can only replace or end an entry early.
            refresh_ahead: _,
            refresh_with_edge: _,
            capacity: _,
            purge: _,
            // These decide how long a request takes.
            coalesce: _,
            service: _,
            concurrency: _,
            queue: _,
            // These decide which caches get an entry, not how long it lives.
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
    /// The longest time that an entry is served for any reason, including failed fetches.
    pub fn max_served_on_error(&self) -> Duration {
        self.max_served + self.extra_on_error
    }

    /// The mean time until a value expires or a poll refetches it.
    pub fn mean_until_renewal(&self) -> Duration {
        self.mean_fresh
            .min(self.poll_interval.unwrap_or(Duration::MAX))
    }

    /// The longest time until a cache stops serving an entry or a poll refetches it, unless a fetch
    /// fails. This excludes the poll's round trip.
    pub fn max_until_renewal(&self) -> Duration {
        self.max_served
            .min(self.poll_interval.unwrap_or(Duration::MAX))
    }

    /// Whether a key can stay cached forever, because it never expires or polls renew it in time.
    pub fn is_unbounded(&self) -> bool {
        let is_polled_in_time = self
            .poll_interval
            .is_some_and(|interval| interval < self.max_served);
        self.mean_fresh == Duration::MAX || is_polled_in_time
    }
}
