//! An independent reference model of one key behind a chain of caches, for differential testing. It
//! shares only the random number generator with edgelag.
//!
//! Reads and writes are Poisson processes, fetches and purges are instantaneous, and all times are
//! in seconds.

use rand::RngExt;

use edgelag_base::RngStream;

/// Expiry and refresh settings for one cache tier.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rules {
    pub(super) ttl: f64,
    pub(super) sliding_ttl: f64,
    pub(super) stale_while_revalidate: f64,
    pub(super) refresh_every: f64,
    pub(super) is_capped: bool,
    pub(super) is_purged: bool,
}

impl Rules {
    /// Rules under which entries never expire.
    pub(super) const NO_TTL: Rules = Rules {
        ttl: f64::INFINITY,
        sliding_ttl: f64::INFINITY,
        stale_while_revalidate: 0.0,
        refresh_every: f64::INFINITY,
        is_capped: false,
        is_purged: false,
    };

    pub(super) const fn ttl(ttl: f64) -> Rules {
        Rules {
            ttl,
            ..Rules::NO_TTL
        }
    }

    /// Renders the rules as the body of a TOML inline table, without the braces.
    pub(super) fn text(&self) -> String {
        let mut fields = vec![if self.ttl.is_finite() {
            format!("ttl = '{}s'", self.ttl)
        } else {
            "ttl = 'never'".to_owned()
        }];

        for (key, seconds) in [
            ("sliding_ttl", self.sliding_ttl),
            ("stale_while_revalidate", self.stale_while_revalidate),
            ("refresh_every", self.refresh_every),
        ] {
            if seconds.is_finite() {
                fields.push(format!("{key} = '{seconds}s'"));
            }
        }

        if self.is_capped {
            fields.push("ttl_capped = true".to_owned());
        }
        if self.is_purged {
            fields.push("purge = {}".to_owned());
        }
        fields.join(", ")
    }
}

#[derive(Clone, Copy)]
struct Entry {
    version: u64,
    expires: f64,
    last_use: f64,
    /// Whether the value was already stale when it was cached.
    arrived_stale: bool,
}

struct Cache {
    rules: Rules,
    entry: Option<Entry>,
    next_poll: f64,
}

impl Cache {
    /// Returns the entry if the cache can still serve it at `now`.
    fn servable(&self, now: f64) -> Option<Entry> {
        self.entry.filter(|entry| {
            now < entry.expires + self.rules.stale_while_revalidate
                && now < entry.last_use + self.rules.sliding_ttl
        })
    }
}

/// Simulation results, each as a fraction of all reads.
#[derive(Debug)]
pub(super) struct ReadFractions {
    pub(super) stale: f64,
    /// Reads that hit in the first tier.
    pub(super) hits: f64,
    /// Stale reads attributed to the second tier: the value was already stale when the first tier
    /// cached it, and the second tier still holds it.
    pub(super) stale_by_second: f64,
}

/// Reads through `caches`, fetching on a miss. `current` is the version at the origin.
fn read_through(caches: &mut [Cache], now: f64, current: u64) -> Entry {
    let Some(entry) = caches.first().and_then(|cache| cache.servable(now)) else {
        return fetch(caches, now, now, current);
    };

    caches[0].entry = Some(Entry {
        last_use: now,
        ..entry
    });
    if now >= entry.expires {
        fetch(caches, now, now, current);
    }
    entry
}

/// Fills the first cache from upstream and returns the new entry. Reads the origin if `caches` is
/// empty.
fn fetch(caches: &mut [Cache], now: f64, last_use: f64, current: u64) -> Entry {
    let Some((cache, upstream)) = caches.split_first_mut() else {
        return Entry {
            version: current,
            expires: f64::INFINITY,
            last_use,
            arrived_stale: false,
        };
    };

    let source = read_through(upstream, now, current);
    let mut expires = now + cache.rules.ttl;
    if cache.rules.is_capped {
        let idle_timeout = upstream
            .first()
            .map_or(f64::INFINITY, |next_tier| next_tier.rules.sliding_ttl);
        expires = expires.min(source.expires).min(now + idle_timeout);
    }

    let entry = Entry {
        version: source.version,
        expires,
        last_use,
        arrived_stale: source.version < current,
    };
    cache.entry = Some(entry);
    entry
}

/// Runs all of the first cache's periodic refreshes that are due by `now`.
fn poll_until(caches: &mut [Cache], now: f64, current: u64) {
    while caches[0].next_poll <= now {
        let tick = caches[0].next_poll;
        if let Some(entry) = caches[0].servable(tick) {
            fetch(caches, tick, entry.last_use, current);
        }
        caches[0].next_poll += caches[0].rules.refresh_every;
    }
}

/// Simulates two million operations. Only the first tier honors `refresh_every`.
pub(super) fn simulate(
    tiers: &[Rules],
    reads_per_second: f64,
    writes_per_second: f64,
) -> ReadFractions {
    let mut rng = RngStream::for_trial(1, 0).rng();
    let mut caches = Vec::new();
    for &rules in tiers {
        caches.push(Cache {
            rules,
            entry: None,
            next_poll: rules.refresh_every,
        });
    }

    let rate = reads_per_second + writes_per_second;
    let mut now = 0.0;
    let mut current = 0;
    let mut reads = 0;
    let mut stale = 0;
    let mut hits = 0;
    let mut stale_by_second = 0;
    for _ in 0..2_000_000 {
        now -= f64::ln(1.0 - rng.random::<f64>()) / rate;
        poll_until(&mut caches, now, current);

        if rng.random::<f64>() * rate < writes_per_second {
            current += 1;
            for cache in caches.iter_mut().filter(|cache| cache.rules.is_purged) {
                cache.entry = None;
            }
            continue;
        }

        reads += 1;
        hits += u32::from(caches[0].servable(now).is_some());
        let response = read_through(&mut caches, now, current);
        let second = caches.get(1).and_then(|cache| cache.servable(now));
        let is_in_second_tier = second.is_some_and(|entry| entry.version == response.version);
        stale += u32::from(response.version < current);
        stale_by_second += u32::from(response.arrived_stale && is_in_second_tier);
    }

    let fraction = |count: u32| f64::from(count) / f64::from(reads);
    ReadFractions {
        stale: fraction(stale),
        hits: fraction(hits),
        stale_by_second: fraction(stale_by_second),
    }
}
