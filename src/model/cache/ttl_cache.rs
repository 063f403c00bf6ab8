//! The state machine for a single TTL cache.
//!
//! All caching logic goes through [`Cache::decide`], which is read-only, and [`Cache::apply`],
//! which updates the state. A [`BoundedCache`](super::BoundedCache) enforces capacity separately.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, GarbageCollection, KeyId, RngStream, Time, Version};

use super::decision::{
    CacheAction, CacheChange, CacheDecision, CacheInput, EntryChange, ExpiryState, Fill, Hit,
    LookupMode, VersionName, WarmStart,
};
use super::entries::EntryTable;
use super::fetches::Fetches;
use super::read_response::{ReadResponse, TierEntry};
use super::rules::TierRules;

/// Roughly how many lines of the entry table can be scanned for the cost of one key lookup. Purges
/// use this to choose between lookups and a full scan.
const LINES_PER_LOOKUP: usize = 16;

/// The entry table size (16 kB) at which garbage collection starts. Smaller tables keep their
/// expired entries, since the same keys often reuse the slots.
const MIN_LINES_FOR_GC: usize = 256;

/// A cache for one namespace at one location. `F` is a handle to an in-flight fetch.
#[derive(Debug)]
pub struct Cache<F> {
    rules: Arc<TierRules>,
    setup: CacheSetup,
    entries: EntryTable,
    /// Negative entries for versioned names, such as `app.3f9c.js`. Each records the older version
    /// that the store returned.
    missing: FxHashMap<KeyId, Vec<(VersionName, TierEntry)>>,
    fetches: Fetches<F>,
    /// Per-key cutoffs that stop a slow fetch from caching a stale value. A response read from a
    /// replica before the cutoff isn't stored.
    ///
    /// A write-through sets the cutoff to the write time, and a lease-revoking purge sets it to
    /// `Time::NEVER`. The cutoff is cleared when the key's last fetch completes.
    fill_cutoffs: FxHashMap<KeyId, Time>,
    /// Each key's sliding TTL deadline, which every request pushes back.
    idle_at: FxHashMap<KeyId, Time>,
    /// When each key's refresh timer fires next.
    timers: FxHashMap<KeyId, Time>,
    /// The keys whose initial entry was purged, each with the start of that warm-up.
    purged_initial: FxHashMap<KeyId, Time>,
}

/// Per-cache settings, as opposed to the rules shared across a tier.
#[derive(Clone, Copy, Debug)]
pub struct CacheSetup {
    /// The RNG stream for TTL jitter.
    pub ttl_stream: RngStream,
    /// The RNG stream for the refresh timer's phase.
    pub timer_stream: RngStream,
    /// When to free entries that can no longer be served. A bounded cache must keep such entries,
    /// which count toward its capacity until evicted or purged.
    pub garbage_collection: GarbageCollection,
    /// Whether the caller finishes one key before starting the next, which lets the cache skip
    /// hashing.
    pub one_key_at_a_time: bool,
}

/// Read-only queries.
impl<F: Copy + PartialEq> Cache<F> {
    /// Decides how to handle a request for `key` at `now`, without modifying the cache.
    #[expect(
        clippy::inline_always,
        reason = "most callers need only part of the decision"
    )]
    #[inline(always)]
    pub fn decide(&self, key: KeyId, mode: LookupMode, now: Time) -> CacheDecision<F> {
        let rules = &*self.rules;
        let mut hit = None;
        let mut on_error = None;
        let mut clock = Clock::new(now);

        if let Some(TierEntry { response, expires }) = self.entries.get(key)
            && clock.is_before(self.idle_at(key))
        {
            let freshness = if clock.is_before(expires.earlier_by(rules.refresh_ahead)) {
                Some(ExpiryState::Fresh)
            } else if clock.is_before(expires) {
                Some(ExpiryState::Expiring)
            } else if clock.is_before(expires + rules.stale_while_revalidate) {
                Some(ExpiryState::Expired)
            } else {
                None
            };
            let satisfies_mode = match mode {
                LookupMode::Any => true,
                LookupMode::Refresh { read_at } => {
                    !rules.refresh_with_edge || response.read_at > read_at
                }
            };

            if satisfies_mode {
                hit = freshness.map(|freshness| Hit {
                    response,
                    freshness,
                });
            }
            if clock.is_before(expires + rules.stale_if_error) {
                on_error = Some(response);
            }
        }

        let action = self.action(key, hit);
        let starts_no_fetch = match action {
            CacheAction::Serve(_) => true,
            CacheAction::Join(_) => rules.always_shares(),
            CacheAction::ServeAndRefresh(_) | CacheAction::Fetch { .. } => false,
        };
        CacheDecision {
            action,
            on_error,
            is_passive: starts_no_fetch && rules.sliding_ttl.is_none(),
            holds_until: clock.next_deadline,
        }
    }

    /// Decides how to handle a request for a versioned name, such as `app.3f9c.js`. `is_sufficient`
    /// must return whether a version is at least as new as the named one.
    pub fn decide_by_name(
        &self,
        key: KeyId,
        name: VersionName,
        is_sufficient: impl Fn(Version) -> bool,
        now: Time,
    ) -> CacheAction<F> {
        if let Some(entry) = self.missing_name(key, name, now) {
            return CacheAction::Serve(Hit {
                response: entry.response,
                freshness: ExpiryState::Fresh,
            });
        }

        let action = self.decide(key, LookupMode::Any, now).action;
        match action.hit() {
            Some(hit) if is_sufficient(hit.response.version) => action,
            // Don't coalesce, since an in-flight fetch may be for a different version name.
            _ => CacheAction::Fetch { is_joinable: false },
        }
    }

    /// Iterates over `key`'s version-specific "not found" entries that are unexpired at `now`.
    #[inline]
    pub fn missing_names(
        &self,
        key: KeyId,
        now: Time,
    ) -> impl Iterator<Item = (VersionName, TierEntry)> {
        let names = self.missing.get(&key).into_iter().flatten().copied();
        names.filter(move |(_, entry)| now < entry.expires)
    }

    fn missing_name(&self, key: KeyId, name: VersionName, now: Time) -> Option<TierEntry> {
        self.missing_names(key, now)
            .find_map(|(other, entry)| other.matches(name).then_some(entry))
    }

    #[inline]
    fn action(&self, key: KeyId, hit: Option<Hit>) -> CacheAction<F> {
        if let Some(hit) = hit
            && hit.freshness == ExpiryState::Fresh
        {
            return CacheAction::Serve(hit);
        }

        let joinable = self.fetches.get(key).and_then(|fetches| fetches.joinable);
        match (hit, joinable) {
            // A fetch is already in flight, so don't start another refresh.
            (Some(hit), Some(_)) => CacheAction::Serve(hit),
            (Some(hit), None) => CacheAction::ServeAndRefresh(hit),
            (None, Some(fetch)) if self.rules.coalesce => CacheAction::Join(fetch),
            (None, _) => CacheAction::Fetch {
                is_joinable: self.rules.coalesce,
            },
        }
    }

    #[inline]
    fn would_hit(&self, key: KeyId, now: Time) -> bool {
        self.decide(key, LookupMode::Any, now)
            .action
            .hit()
            .is_some()
    }

    /// Returns the expiry time to advertise to the downstream cache, or `now` if there's no usable
    /// entry.
    pub fn expiry(&self, key: KeyId, name: Option<VersionName>, now: Time) -> Time {
        if let Some(entry) = name.and_then(|name| self.missing_name(key, name, now)) {
            return entry.expires;
        }

        let usable = self.decide(key, LookupMode::Any, now).servable_response();
        match usable.and(self.entries.get(key)) {
            Some(entry) => entry.expires.min(self.idle_at(key)),
            None => now,
        }
    }

    /// Returns the stored entry for display. Use [`Cache::decide`] to check whether it can be
    /// served.
    pub fn entry(&self, key: KeyId) -> Option<TierEntry> {
        self.entries.get(key)
    }

    /// Returns whether `key` has an in-flight fetch, joinable or not.
    #[inline]
    fn is_fetching(&self, key: KeyId) -> bool {
        self.fetches.get(key).is_some()
    }

    /// Appends to `purged` every key that must receive [`CacheInput::Purged`] when the purge for
    /// `written_key` arrives. `key_count` is the namespace's size.
    pub fn find_purged(&self, written_key: KeyId, key_count: usize, purged: &mut Vec<KeyId>) {
        let by = self.rules.purge.by;
        let has_entry = |key| self.entries.get(key).is_some();

        let keys = by.purged_keys(written_key, key_count);
        let lookups_per_scan = self.entries.line_count() / LINES_PER_LOOKUP;
        if keys.len() == 1 || keys.len() < lookups_per_scan {
            purged.extend(keys.filter(|&key| {
                has_entry(key) || self.is_fetching(key) || self.missing.contains_key(&key)
            }));
            return;
        }

        let tags = by.tag_count(key_count) as u32;
        let only_missing = self
            .missing
            .keys()
            .copied()
            .filter(|&key| !self.is_fetching(key));
        let other_keys = self.fetches.keys().chain(only_missing);
        let known_keys = self
            .entries
            .keys()
            .chain(other_keys.filter(|&key| !has_entry(key)));
        purged.extend(known_keys.filter(|key| key.0 % tags == written_key.0 % tags));
    }

    /// Prefetches the entry for `key` into the CPU cache. The return value is meaningless, but pass
    /// it to [`std::hint::black_box`] so that the load isn't optimized away.
    #[inline]
    pub fn prefetch(&self, key: KeyId) -> u64 {
        self.entries.prefetch(key).into()
    }

    /// Returns the sliding TTL deadline for `key`, after which its entry can't be served at all,
    /// even as an error fallback.
    #[inline]
    fn idle_at(&self, key: KeyId) -> Time {
        // Fast path: the map is almost always empty, so avoid hashing the key.
        if self.idle_at.is_empty() {
            return Time::NEVER;
        }
        self.idle_at.get(&key).copied().unwrap_or(Time::NEVER)
    }
}

/// Compares the current time against deadlines and tracks the earliest future one. If a cache
/// decision makes all its time comparisons through this clock, it stays valid until that deadline.
struct Clock {
    now: Time,
    next_deadline: Time,
}

impl Clock {
    #[inline]
    fn new(now: Time) -> Clock {
        Clock {
            now,
            next_deadline: Time::NEVER,
        }
    }

    #[inline]
    fn is_before(&mut self, deadline: Time) -> bool {
        let is_before = self.now < deadline;
        if is_before {
            self.next_deadline = self.next_deadline.min(deadline);
        }
        is_before
    }
}

/// Construction and state transitions.
impl<F: Copy + PartialEq> Cache<F> {
    /// Creates an empty cache.
    pub fn new(rules: Arc<TierRules>, setup: CacheSetup) -> Cache<F> {
        let mut cache = Cache {
            rules,
            setup,
            entries: EntryTable::default(),
            missing: FxHashMap::default(),
            fetches: Fetches::OneKey(None),
            fill_cutoffs: FxHashMap::default(),
            idle_at: FxHashMap::default(),
            timers: FxHashMap::default(),
            purged_initial: FxHashMap::default(),
        };
        cache.restart(setup);
        cache
    }

    /// Resets the cache to empty, keeping its rules and reusing most of its allocations.
    pub fn restart(&mut self, new_setup: CacheSetup) {
        let Cache {
            rules: _,
            setup,
            entries,
            missing,
            fetches,
            fill_cutoffs: outdated_before,
            idle_at,
            timers,
            purged_initial,
        } = self;

        *setup = new_setup;
        missing.clear();
        outdated_before.clear();
        idle_at.clear();
        timers.clear();
        purged_initial.clear();

        if setup.one_key_at_a_time {
            entries.keep_last_only();
            *fetches = Fetches::OneKey(None);
        } else {
            entries.clear();
            *fetches = Fetches::ManyKeys(FxHashMap::default());
        }
    }

    /// Applies `input` to `key` at `now`. Every update to a running cache goes through this method.
    #[must_use = "timers have to be scheduled, and observers told"]
    #[expect(clippy::inline_always, reason = "each caller needs only one arm")]
    #[inline(always)]
    pub fn apply(&mut self, key: KeyId, input: CacheInput<F>, now: Time) -> CacheChange {
        match input {
            CacheInput::Request => {
                self.touch(key, now);
                CacheChange::default()
            }
            CacheInput::FetchStarted { joinable } => {
                let fetches = self.fetches.get_or_insert(key);
                fetches.count += 1;
                fetches.joinable = joinable.or(fetches.joinable);
                CacheChange::default()
            }
            CacheInput::Fetched(fill) => self.fill(key, &fill, now),
            CacheInput::Written { response, ttl } => self.write_through(key, response, ttl, now),
            CacheInput::Timer { keep_running } => self.fire_timer(key, keep_running, now),
            CacheInput::Purged(warm_start) => CacheChange {
                entry: self.purge(key, warm_start, now),
                ..CacheChange::default()
            },
            CacheInput::Evicted => {
                self.entries.remove_slot(key);
                CacheChange {
                    entry: Some(EntryChange::Removed),
                    ..CacheChange::default()
                }
            }
        }
    }

    /// Resets the sliding TTL for `key`, if the tier has one.
    #[inline]
    fn touch(&mut self, key: KeyId, now: Time) {
        let Some(sliding_ttl) = self.rules.sliding_ttl else {
            return;
        };

        // An expired deadline must survive garbage collection while the key has an entry or an
        // in-flight refresh. Otherwise, the idle entry could be served again.
        self.setup
            .garbage_collection
            .make_room(&mut self.idle_at, |&key, &deadline| {
                now < deadline || self.entries.get(key).is_some() || self.fetches.get(key).is_some()
            });

        let old_deadline = self.idle_at.insert(key, now + sliding_ttl);
        if old_deadline.is_some_and(|old_deadline| old_deadline <= now) {
            self.entries.remove(key);
        }
    }

    fn fill(&mut self, key: KeyId, fill: &Fill<F>, now: Time) -> CacheChange {
        // A waiting request counts as an access. A background refresh doesn't reset the sliding
        // TTL.
        if fill.has_waiters {
            self.touch(key, now);
        }

        let mut change = CacheChange::default();
        let is_current = self.end_fetch(key, fill);
        if is_current && fill.response.failure.is_none() {
            if let Some(name) = fill.missing_name {
                self.store_missing(key, name, fill, now);
                return change;
            }

            change = self.store(key, fill.response, fill.ttl, now);
            if self.rules.ttl_capped
                && let Some(upstream_expiry) = fill.upstream_expiry
            {
                self.expire_by(key, upstream_expiry);
            }
            // A value that's expired on arrival can't be shared with coalesced requests.
            change.is_private = self.rules.coalesce && !self.would_hit(key, now);
        }

        if let Some(start) = fill.warm_start
            && self.purged_initial.get(&key) != Some(&start.since)
            && let Some(entry) = self.entries.get(key)
            && let Some(initial_expiry) =
                self.rules
                    .initial_expiry(start, entry.response.version, now)
        {
            self.expire_by(key, initial_expiry);
        }
        change
    }

    /// Caches "not found" for a versioned name (such as `app.3f9c.js`) that the store doesn't have
    /// yet. The key's regular entry has a different name, so it stays.
    #[cold]
    fn store_missing(&mut self, key: KeyId, name: VersionName, fill: &Fill<F>, now: Time) {
        let response = ReadResponse {
            kept_by: None,
            ..fill.response
        };
        let not_found = ReadResponse {
            version: Version::NONE,
            ..response
        };
        let Some(mut expires) =
            self.rules
                .expiry(key, not_found, now, fill.ttl, self.setup.ttl_stream)
        else {
            return;
        };
        if self.rules.ttl_capped {
            expires = expires.min(fill.upstream_expiry.unwrap_or(Time::NEVER));
        }

        self.setup
            .garbage_collection
            .make_room(&mut self.missing, |_, names| {
                names.iter().any(|(_, entry)| now < entry.expires)
            });
        let names = self.missing.entry(key).or_default();
        names.retain(|(other, entry)| now < entry.expires && !other.matches(name));
        names.push((name, TierEntry { response, expires }));
    }

    /// Unregisters a completed fetch. Returns `false` if a write or purge has superseded its
    /// result.
    #[inline]
    fn end_fetch(&mut self, key: KeyId, fill: &Fill<F>) -> bool {
        let Some(fetches) = self.fetches.get_mut(key) else {
            return false;
        };

        fetches.count -= 1;
        if fetches.joinable == fill.fetch {
            fetches.joinable = None;
        }
        let was_last = fetches.count == 0;
        if was_last {
            self.fetches.remove(key);
        }

        // Fast path: the map is almost always empty, so avoid hashing the key.
        let cutoff = if self.fill_cutoffs.is_empty() {
            None
        } else if was_last {
            self.fill_cutoffs.remove(&key)
        } else {
            self.fill_cutoffs.get(&key).copied()
        };
        cutoff.is_none_or(|cutoff| fill.response.read_at >= cutoff)
    }

    fn write_through(
        &mut self,
        key: KeyId,
        response: ReadResponse,
        ttl: Option<Duration>,
        now: Time,
    ) -> CacheChange {
        if self.is_fetching(key) {
            let cutoff = self.fill_cutoffs.entry(key).or_insert(response.read_at);
            *cutoff = response.read_at.max(*cutoff);
        }

        self.missing.remove(&key);
        self.touch(key, now);
        self.store(key, response, ttl, now)
    }

    /// Replaces the entry for `key`, or just removes it if `response` could never be served.
    #[inline]
    fn store(
        &mut self,
        key: KeyId,
        response: ReadResponse,
        ttl: Option<Duration>,
        now: Time,
    ) -> CacheChange {
        let expires = self
            .rules
            .expiry(key, response, now, ttl, self.setup.ttl_stream);
        let entry = if let Some(expires) = expires
            && now < self.rules.unusable_at(expires)
        {
            self.insert(key, TierEntry { response, expires }, now)
        } else {
            self.entries.remove(key);
            EntryChange::Removed
        };

        CacheChange {
            entry: Some(entry),
            timer: self.start_timer(key, now),
            ..CacheChange::default()
        }
    }

    #[inline]
    fn insert(&mut self, key: KeyId, entry: TierEntry, now: Time) -> EntryChange {
        let change = if self.would_hit(key, now) {
            EntryChange::Replaced
        } else {
            EntryChange::Inserted
        };

        let is_large = self.entries.is_full() && self.entries.line_count() >= MIN_LINES_FOR_GC;
        if self.setup.garbage_collection.is_due(is_large) {
            self.free_unusable(now);
        }

        self.entries.insert(key, entry);
        change
    }

    /// Garbage-collects entries that can no longer be served, even as an error fallback.
    #[cold]
    fn free_unusable(&mut self, now: Time) {
        self.entries.make_room(|key, expires| {
            now < self.rules.unusable_at(expires)
                && self
                    .idle_at
                    .get(&key)
                    .is_none_or(|&deadline| now < deadline)
        });
    }

    /// Caps the entry's expiry time at `expires`.
    fn expire_by(&mut self, key: KeyId, expires: Time) {
        if let Some(entry) = self.entries.get(key)
            && expires < entry.expires
        {
            self.entries.insert(key, TierEntry { expires, ..entry });
        }
    }

    /// Starts the refresh timer for `key` and returns its due time. Returns `None` if the timer is
    /// already running or the tier doesn't poll. All timers in a cache fire together.
    #[inline]
    fn start_timer(&mut self, key: KeyId, now: Time) -> Option<Time> {
        let interval = self.rules.refresh_every?;
        if self.timers.contains_key(&key) {
            return None;
        }

        let phase = Duration::from_nanos(self.setup.timer_stream.bits() % interval.as_nanos());
        let period = now.earlier_by(phase).period(interval);
        let due = Time::from_period(period + 1, interval) + phase;
        self.timers.insert(key, due);
        Some(due)
    }

    fn fire_timer(&mut self, key: KeyId, keep_running: bool, now: Time) -> CacheChange {
        // Ignore timers left over from before a cache restart.
        if self.timers.get(&key) != Some(&now) {
            return CacheChange::default();
        }
        self.timers.remove(&key);

        match self.decide(key, LookupMode::Any, now).servable_response() {
            Some(ReadResponse { read_at, .. }) if keep_running => CacheChange {
                timer: self.start_timer(key, now),
                refresh: (!self.is_fetching(key)).then_some(LookupMode::Refresh { read_at }),
                ..CacheChange::default()
            },
            _ => CacheChange::default(),
        }
    }

    fn purge(
        &mut self,
        key: KeyId,
        warm_start: Option<WarmStart>,
        now: Time,
    ) -> Option<EntryChange> {
        // The purge also removes the initial entry, so the next fill gets a full lifetime.
        if let Some(start) = warm_start
            && self.rules.may_have_initial_entry(start, now)
        {
            self.purged_initial.insert(key, start.since);
        }

        if self.rules.purge.lease && self.is_fetching(key) {
            self.fill_cutoffs.insert(key, Time::NEVER);
        }

        let had_missing = self.missing_names(key, now).next().is_some();
        self.missing.remove(&key);

        if self.entries.get(key).is_none() {
            had_missing.then_some(EntryChange::Removed)
        } else if self.rules.purge.soft {
            self.expire_by(key, now);
            Some(EntryChange::Expired)
        } else {
            self.entries.remove(key);
            Some(EntryChange::Removed)
        }
    }
}

/// Checks lookups and expiry times against hand-computed values.
#[cfg(test)]
mod tests {
    use super::*;
    use ExpiryState::{Expired, Fresh};

    const KEY: KeyId = KeyId(3);

    fn at(secs: u64) -> Time {
        Time::ZERO + Duration::from_secs(secs)
    }

    fn empty_cache(options: &str) -> Cache<u32> {
        let setup = CacheSetup {
            ttl_stream: RngStream::for_trial(0, 0),
            timer_stream: RngStream::for_trial(0, 1),
            garbage_collection: GarbageCollection::WhenLarge,
            one_key_at_a_time: false,
        };
        Cache::new(
            Arc::new(TierRules::new(&toml::from_str(options).unwrap())),
            setup,
        )
    }

    fn write(cache: &mut Cache<u32>, key: KeyId, response: ReadResponse, now: Time) {
        let _ = cache.apply(
            key,
            CacheInput::Written {
                response,
                ttl: None,
            },
            now,
        );
    }

    fn start_fetch(cache: &mut Cache<u32>, joinable: Option<u32>) {
        let _ = cache.apply(KEY, CacheInput::FetchStarted { joinable }, at(0));
    }

    fn end_fetch(cache: &mut Cache<u32>, fetch: u32, response: ReadResponse, now: Time) {
        let fill = Fill {
            fetch: Some(fetch),
            response,
            missing_name: None,
            has_waiters: true,
            ttl: None,
            upstream_expiry: None,
            warm_start: None,
        };
        let _ = cache.apply(KEY, CacheInput::Fetched(fill), now);
    }

    fn served(cache: &Cache<u32>, now: Time) -> Option<(ReadResponse, ExpiryState)> {
        let hit = cache.decide(KEY, LookupMode::Any, now).action.hit()?;
        Some((hit.response, hit.freshness))
    }

    /// Returns a value read from a replica at time `secs`.
    fn value(secs: u64) -> ReadResponse {
        ReadResponse::from_replica(Version::present(1), at(secs))
    }

    /// Returns a "not found" response read from a replica at time `secs`.
    fn not_found(secs: u64) -> ReadResponse {
        ReadResponse::from_replica(Version::absent(1), at(secs))
    }

    /// The freshness interval is half-open: fill ≤ t < fill + TTL.
    #[test]
    fn entry_is_fresh_until_ttl_elapses() {
        let mut cache = empty_cache("ttl = '10s'");

        write(&mut cache, KEY, value(95), at(100));

        assert_eq!(served(&cache, at(100)), Some((value(95), Fresh)));
        assert_eq!(served(&cache, at(109)), Some((value(95), Fresh)));
        assert_eq!(served(&cache, at(110)), None);
    }

    /// A fetch reads the replica at 90 s and completes at 100 s, racing a write-through at 95 s.
    /// The write must win, even if it's a delete that leaves no entry, or its entry has already
    /// expired.
    #[test]
    fn slow_fetch_does_not_undo_later_write() {
        for (options, written, expected) in [
            ("ttl = '10s'", value(95), Some((value(95), Fresh))),
            ("ttl = '10s'\nnegative = false", not_found(95), None),
            ("ttl = '2s'", value(95), None),
        ] {
            let mut cache = empty_cache(options);

            start_fetch(&mut cache, Some(1));
            write(&mut cache, KEY, written, at(95));
            end_fetch(&mut cache, 1, value(90), at(100));

            assert_eq!(served(&cache, at(100)), expected, "{options}");
        }
    }

    #[test]
    fn last_fill_wins_without_writes() {
        let mut cache = empty_cache("ttl = '10s'");

        start_fetch(&mut cache, None);
        start_fetch(&mut cache, None);

        end_fetch(&mut cache, 2, value(95), at(99));
        assert!(cache.is_fetching(KEY));

        end_fetch(&mut cache, 1, value(90), at(100));
        assert!(!cache.is_fetching(KEY));
        assert_eq!(served(&cache, at(100)), Some((value(90), Fresh)));
    }

    /// With `max-age=0, stale-while-revalidate=5`, an entry is never fresh but is served for 5 s.
    #[test]
    fn zero_ttl_entry_is_served_while_revalidating() {
        let mut cache = empty_cache("ttl = '0s'\nstale_while_revalidate = '5s'");

        write(&mut cache, KEY, value(0), at(0));

        assert_eq!(served(&cache, at(4)), Some((value(0), Expired)));
        assert_eq!(served(&cache, at(5)), None);
    }

    /// With `max-age=0, stale-if-error=5`, an entry is served only if the origin fails (RFC 5861,
    /// section 4). An uncacheable "not found" isn't kept as a fallback.
    #[test]
    fn zero_ttl_entry_is_served_on_fetch_error() {
        for (options, stored, fallback) in [
            ("ttl = '0s'", value(0), Some(value(0))),
            (
                "ttl = '9s'\nnegative_ttl = '0s'",
                not_found(0),
                Some(not_found(0)),
            ),
            ("ttl = '0s'\nnegative = false", not_found(0), None),
        ] {
            let mut cache = empty_cache(&format!("{options}\nstale_if_error = '5s'"));

            write(&mut cache, KEY, stored, at(0));

            assert_eq!(served(&cache, at(0)), None);
            assert_eq!(
                cache.decide(KEY, LookupMode::Any, at(4)).on_error,
                fallback,
                "{options}"
            );
            assert_eq!(cache.decide(KEY, LookupMode::Any, at(5)).on_error, None);
        }
    }

    /// Writes one new key per second, each usable for 100 s. The tables must stop growing at the
    /// size that triggers garbage collection, and the 99-second-old entry must survive.
    #[test]
    fn unusable_entries_are_freed() {
        for options in [
            "ttl = '40s'\nstale_if_error = '60s'",
            "ttl = '1s'\nstale_if_error = '1000h'\nsliding_ttl = '100s'",
        ] {
            let mut cache = empty_cache(options);

            for secs in 0..20_000 {
                write(&mut cache, KeyId(secs as u32), value(secs), at(secs));
                let oldest = KeyId(secs.saturating_sub(99) as u32);
                assert!(
                    cache
                        .decide(oldest, LookupMode::Any, at(secs))
                        .on_error
                        .is_some()
                );
            }
            assert_eq!(cache.entries.line_count(), MIN_LINES_FOR_GC, "{options}");
            assert!(cache.idle_at.capacity() < 2_000, "{options}");
        }
    }

    #[test]
    fn not_found_follows_negative_caching_options() {
        let mut cache = empty_cache("ttl = '10s'\nnegative_ttl = '2s'");
        write(&mut cache, KEY, not_found(0), at(0));
        assert_eq!(served(&cache, at(1)), Some((not_found(0), Fresh)));
        assert_eq!(served(&cache, at(2)), None);

        let mut cache = empty_cache("ttl = '10s'\nnegative = false");
        write(&mut cache, KEY, value(0), at(0));
        write(&mut cache, KEY, not_found(1), at(1));
        assert_eq!(served(&cache, at(1)), None);
    }
}
