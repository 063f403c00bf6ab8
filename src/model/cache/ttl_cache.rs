//! One cache: its entries, the fetches in progress, and what writes and purges do to both. A
//! [`BoundedCache`](super::BoundedCache) limits its capacity.

use rustc_hash::FxHashMap;

use edgelag_base::{Freeing, KeyId, RngStream, Span, Time};

use super::entries::EntryTable;
use super::snapshot::{Lookup, Snapshot, TierEntry};
use super::spec::{PurgeSpec, TierSpec};

/// A scan of the entry table reads about this many of its lines in the time that one lookup by key
/// takes. This decides which of the two a purge uses.
const LINES_PER_LOOKUP: usize = 16;

/// Smaller tables keep their expired entries, whose slots the same keys often use again; 16 kB.
const MIN_LINES_TO_FREE: usize = 256;

/// The cache of one namespace at one location. `F` identifies a fetch in progress.
///
/// All caches of a tier have the same rules, so the methods receive them as an argument.
#[derive(Debug)]
pub struct Cache<F> {
    entries: EntryTable,
    fetches: Fetches<F>,
    /// Prevents slow fetches from storing outdated values. A fetch must not store its result if it
    /// read the replica before the time that is recorded for its key.
    ///
    /// A write-through during a fetch records the time of the write. A purge that revokes a lease
    /// records [`Time::NEVER`], which is later than every read. The record is removed when the last
    /// fetch of the key ends.
    outdated_before: FxHashMap<KeyId, Time>,
    /// With a sliding TTL: when the entry of each key ends, unless somebody asks for it before.
    idle_at: FxHashMap<KeyId, Time>,
    /// With `refresh_every`: when the timer next refreshes each key.
    polls_due: FxHashMap<KeyId, Time>,
    /// The source of random times to live.
    pub rng_stream: RngStream,
    /// When entries that can no longer be served are freed. A cache of limited capacity must keep
    /// them, because they take room until they are evicted or purged.
    pub freeing: Freeing,
}

impl<F> Default for Cache<F> {
    fn default() -> Cache<F> {
        Cache {
            entries: EntryTable::default(),
            fetches: Fetches::ManyKeys(FxHashMap::default()),
            outdated_before: FxHashMap::default(),
            idle_at: FxHashMap::default(),
            polls_due: FxHashMap::default(),
            rng_stream: RngStream::of_trial(0, 0),
            freeing: Freeing::Never,
        }
    }
}

impl<F: Copy + PartialEq> Cache<F> {
    /// Looks up a key at `now` according to the rules of the tier.
    #[expect(clippy::inline_always, reason = "every read of a cache runs this")]
    #[inline(always)]
    pub fn look_up(&self, key: KeyId, now: Time, rules: &TierSpec) -> Lookup {
        let Some(entry) = self.entries.get(key) else {
            return Lookup::Miss;
        };

        if now >= self.idle_at(key) {
            Lookup::Miss
        } else if now < entry.expires.earlier_by(rules.refresh_ahead) {
            Lookup::Hit(entry.snapshot)
        } else if now < entry.expires {
            Lookup::HitRefresh(entry.snapshot)
        } else if now < entry.expires + rules.stale_while_revalidate {
            Lookup::Revalidate(entry.snapshot)
        } else {
            Lookup::Miss
        }
    }

    /// When the sliding TTL of a key ends; [`Time::NEVER`] without one. From then on its entry is
    /// not served for any reason.
    #[inline]
    pub fn idle_at(&self, key: KeyId) -> Time {
        // The map is nearly always empty, and testing that is cheaper than hashing the key.
        if self.idle_at.is_empty() {
            return Time::NEVER;
        }
        self.idle_at.get(&key).copied().unwrap_or(Time::NEVER)
    }

    /// Restarts the sliding TTL of a key that a request asks for, if the tier has one.
    #[inline]
    pub fn record_request(&mut self, key: KeyId, now: Time, rules: &TierSpec) {
        let Some(sliding_ttl) = rules.sliding_ttl else {
            return;
        };

        // An end in the past still applies to an entry, and to what a refresh will store.
        self.freeing.make_room(&mut self.idle_at, |&key, &ends| {
            now < ends || self.entries.get(key).is_some() || self.fetches.get(key).is_some()
        });

        let ended = self.idle_at.insert(key, now + sliding_ttl);
        if ended.is_some_and(|ended| ended <= now) {
            self.entries.remove(key);
        }
    }

    /// Plans the next poll of a key. Returns false if one is planned already.
    pub fn plan_poll(&mut self, key: KeyId, due: Time) -> bool {
        if self.polls_due.contains_key(&key) {
            return false;
        }
        self.polls_due.insert(key, due);
        true
    }

    /// Takes the poll of a key that is due now. Returns false if there is none, because the cache
    /// has restarted since it was planned.
    pub fn take_poll(&mut self, key: KeyId, now: Time) -> bool {
        let is_due = self.polls_due.get(&key) == Some(&now);
        if is_due {
            self.polls_due.remove(&key);
        }
        is_due
    }

    /// The entry of a key, fresh or expired. One that can no longer be served may have been freed.
    #[inline]
    pub fn entry(&self, key: KeyId) -> Option<TierEntry> {
        self.entries.get(key)
    }

    /// When the entry of a key ends or has ended; `None` if it cannot be served for any reason.
    pub fn end_of_entry(&self, key: KeyId, now: Time, rules: &TierSpec) -> Option<Time> {
        let expires = self.entries.get(key)?.expires;
        let idle_at = self.idle_at(key);
        if now < idle_at && now < expires + rules.max_stale_time() {
            Some(expires.min(idle_at))
        } else {
            None
        }
    }

    /// The value that stale-if-error allows at `now`, after a failed fetch.
    pub fn stale_if_error(&self, key: KeyId, now: Time, rules: &TierSpec) -> Option<Snapshot> {
        let entry = self.entries.get(key)?;
        let kept_until = (entry.expires + rules.stale_if_error).min(self.idle_at(key));
        (now < kept_until).then_some(entry.snapshot)
    }

    /// Loads the entry of a key into the processor's cache. The result has no meaning; pass it to
    /// [`std::hint::black_box`], so that the compiler keeps the load.
    #[inline]
    pub fn prefetch(&self, key: KeyId) -> u64 {
        self.entries.prefetch(key).into()
    }

    /// The time to live of an entry that is stored at `now`. A random TTL depends only on the key
    /// and the time, so repeated calls return the same value.
    #[inline]
    pub fn ttl(&self, key: KeyId, now: Time, rules: &TierSpec) -> Span {
        rules.ttl.draw(self.rng_stream, key, now)
    }

    /// Stores the result of a fetch at `now`, as a shortcut for [`Cache::begin_fetch`] and
    /// [`Cache::end_fetch`]. No other fetch of the key may be in progress.
    #[inline]
    pub fn fill(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        debug_assert!(!self.is_fetching(key));
        self.store(key, snapshot, now, rules);
    }

    /// Stores the value of a write that passes through the cache at `now`. Fetches that are in
    /// progress will not overwrite it with an older value.
    pub fn write_through(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        self.record_request(key, now, rules);
        self.store(key, snapshot, now, rules);

        if self.is_fetching(key) {
            let cutoff = self.outdated_before.entry(key).or_insert(Time::MIN);
            *cutoff = snapshot.read_at.max(*cutoff);
        }
    }

    #[inline]
    fn store(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        let ttl = self.ttl(key, now, rules);
        let expires = rules.expiry(snapshot, now, ttl);
        self.store_until(key, snapshot, now, rules, expires);
    }

    /// Stores a value with this TTL instead of the TTL of the tier. Such a TTL may also replace
    /// that of the next tier, so `TierSpec::cap` does not apply.
    #[inline]
    pub fn store_with_ttl(
        &mut self,
        key: KeyId,
        snapshot: Snapshot,
        now: Time,
        rules: &TierSpec,
        ttl: Span,
    ) {
        let expires = rules.uncapped_expiry(snapshot, now, ttl);
        self.store_until(key, snapshot, now, rules, expires);
    }

    /// If the rules never allow the value to be served, nothing is stored, but the previous entry
    /// is still removed.
    #[inline]
    fn store_until(
        &mut self,
        key: KeyId,
        snapshot: Snapshot,
        now: Time,
        rules: &TierSpec,
        expires: Option<Time>,
    ) {
        if let Some(expires) = expires
            && now < expires + rules.max_stale_time()
        {
            let is_large = self.entries.is_full() && self.entries.line_count() >= MIN_LINES_TO_FREE;
            if self.freeing.is_due(is_large) {
                self.free_expired(now, rules);
            }
            self.entries.insert(key, TierEntry { snapshot, expires });
        } else {
            self.entries.remove(key);
        }
    }

    /// Frees the entries that can no longer be served for any reason.
    #[cold]
    fn free_expired(&mut self, now: Time, rules: &TierSpec) {
        self.entries.make_room(|key, expires| {
            now < expires + rules.max_stale_time()
                && self.idle_at.get(&key).is_none_or(|&ends| now < ends)
        });
    }

    /// Sets the expiry of an entry, if it exists.
    pub fn set_expiry(&mut self, key: KeyId, expires: Time) {
        if let Some(entry) = self.entries.get(key) {
            self.entries.insert(key, TierEntry { expires, ..entry });
        }
    }

    /// Makes an entry expire at `latest`, unless it does so earlier.
    pub fn cap_expiry(&mut self, key: KeyId, latest: Time) {
        if self.entry(key).is_some_and(|entry| latest < entry.expires) {
            self.set_expiry(key, latest);
        }
    }

    /// Removes an entry and frees its memory for other keys.
    pub fn evict(&mut self, key: KeyId) {
        self.entries.remove_slot(key);
    }

    /// Removes everything but keeps the allocated memory. This ends [`Cache::keep_last_only`].
    pub fn clear(&mut self) {
        self.entries.clear();
        self.outdated_before.clear();
        self.idle_at.clear();
        self.polls_due.clear();
        match &mut self.fetches {
            Fetches::ManyKeys(by_key) => by_key.clear(),
            Fetches::OneKey(_) => self.fetches = Fetches::ManyKeys(FxHashMap::default()),
        }
    }

    /// Removes everything. From now on, the cache keeps only the entry that was stored last, and
    /// tracks the fetches of only one key. This is faster for callers that simulate all operations
    /// of one key before they move to the next key.
    pub fn keep_last_only(&mut self) {
        self.entries.keep_last_only();
        self.outdated_before.clear();
        self.idle_at.clear();
        self.polls_due.clear();
        self.fetches = Fetches::OneKey(None);
    }

    /// The fetch in progress for a key that other requests can join.
    #[inline]
    pub fn joinable_fetch(&self, key: KeyId) -> Option<F> {
        self.fetches.get(key)?.joinable
    }

    /// Whether any fetch of a key is in progress, joinable or not.
    pub fn is_fetching(&self, key: KeyId) -> bool {
        self.fetches.get(key).is_some()
    }

    /// Records the start of a fetch. `joinable` is the id of the fetch if other requests may wait
    /// for its result, and `None` otherwise.
    pub fn begin_fetch(&mut self, key: KeyId, joinable: Option<F>) {
        let fetches = self.fetches.get_or_insert(key);
        fetches.count += 1;
        if joinable.is_some() {
            fetches.joinable = joinable;
        }
    }

    /// Ends a fetch at `now`, and returns whether its result was stored.
    ///
    /// The result is not stored if the fetch failed, if a purge revoked its lease, or if a write
    /// passed through the cache after the fetch had read the replica. In the last case, storing the
    /// result would undo the write.
    #[inline]
    pub fn end_fetch(
        &mut self,
        key: KeyId,
        fetch: F,
        snapshot: Snapshot,
        now: Time,
        rules: &TierSpec,
    ) -> bool {
        let Some(fetches) = self.fetches.get_mut(key) else {
            return false;
        };
        fetches.count -= 1;
        if fetches.joinable == Some(fetch) {
            fetches.joinable = None;
        }
        let was_last = fetches.count == 0;
        if was_last {
            self.fetches.remove(key);
        }

        // The map is nearly always empty, and testing that is cheaper than hashing the key.
        let cutoff = if self.outdated_before.is_empty() {
            None
        } else if was_last {
            self.outdated_before.remove(&key)
        } else {
            self.outdated_before.get(&key).copied()
        };
        let is_outdated = cutoff.is_some_and(|cutoff| snapshot.read_at < cutoff);
        if snapshot.failure.is_some() || is_outdated {
            return false;
        }

        self.store(key, snapshot, now, rules);
        true
    }

    /// Handles the purge message that arrives at `now` for a write of the key `written`. The
    /// namespace has `key_count` keys.
    ///
    /// A hard purge removes the affected entries, and a soft purge marks them as expired. Their
    /// keys are appended to `purged`. With leases, fetches of the affected keys that are in
    /// progress will not store their results.
    pub fn purge(
        &mut self,
        rules: &PurgeSpec,
        written: KeyId,
        key_count: usize,
        now: Time,
        purged: &mut Vec<KeyId>,
    ) {
        let keys = rules.by.purged_keys(written, key_count);
        let lookups_per_scan = self.entries.line_count() / LINES_PER_LOOKUP;
        let scan_is_faster = keys.len() != 1 && keys.len() >= lookups_per_scan;

        if scan_is_faster {
            let tags = rules.by.tag_count(key_count) as u32;
            let has_same_tag = |key: KeyId| key.0 % tags == written.0 % tags;
            self.purge_by_scan(rules, has_same_tag, now, purged);
        } else {
            for key in keys {
                self.purge_key(rules, key, now, purged);
            }
        }
    }

    fn purge_key(&mut self, rules: &PurgeSpec, key: KeyId, now: Time, purged: &mut Vec<KeyId>) {
        if rules.lease && self.is_fetching(key) {
            self.outdated_before.insert(key, Time::NEVER);
        }

        if self.entries.get(key).is_none() {
            return;
        }
        self.invalidate(rules, key, now);
        purged.push(key);
    }

    fn invalidate(&mut self, rules: &PurgeSpec, key: KeyId, now: Time) {
        if rules.soft {
            self.cap_expiry(key, now);
        } else {
            self.entries.remove(key);
        }
    }

    /// A purge of all matching keys, in one pass over the entries.
    fn purge_by_scan(
        &mut self,
        rules: &PurgeSpec,
        matches: impl Fn(KeyId) -> bool,
        now: Time,
        purged: &mut Vec<KeyId>,
    ) {
        let before = purged.len();
        purged.extend(self.entries.keys().filter(|&key| matches(key)));
        for &key in &purged[before..] {
            self.invalidate(rules, key, now);
        }

        if rules.lease {
            for key in self.fetches.keys().filter(|&key| matches(key)) {
                self.outdated_before.insert(key, Time::NEVER);
            }
        }
    }
}

/// The fetches in progress, by key.
#[derive(Debug)]
enum Fetches<F> {
    ManyKeys(FxHashMap<KeyId, KeyFetches<F>>),
    /// After [`Cache::keep_last_only`]: for at most one key at a time, without hashing.
    OneKey(Option<(KeyId, KeyFetches<F>)>),
}

/// The fetches in progress for one key.
#[derive(Clone, Copy, Debug)]
struct KeyFetches<F> {
    count: u32,
    /// The fetch that other requests can join.
    joinable: Option<F>,
}

impl<F> Fetches<F> {
    /// The keys with fetches in progress, in arbitrary order.
    fn keys(&self) -> impl Iterator<Item = KeyId> {
        // Both variants must return the same type: a chain of two parts, one of which is empty.
        let (many_keys, one_key) = match self {
            Fetches::ManyKeys(by_key) => (Some(by_key.keys()), None),
            Fetches::OneKey(Some((key, _))) => (None, Some(key)),
            Fetches::OneKey(None) => (None, None),
        };
        many_keys.into_iter().flatten().chain(one_key).copied()
    }

    fn get(&self, key: KeyId) -> Option<&KeyFetches<F>> {
        match self {
            Fetches::ManyKeys(by_key) => by_key.get(&key),
            Fetches::OneKey(Some((only_key, fetches))) if *only_key == key => Some(fetches),
            Fetches::OneKey(_) => None,
        }
    }

    fn get_mut(&mut self, key: KeyId) -> Option<&mut KeyFetches<F>> {
        match self {
            Fetches::ManyKeys(by_key) => by_key.get_mut(&key),
            Fetches::OneKey(Some((only_key, fetches))) if *only_key == key => Some(fetches),
            Fetches::OneKey(_) => None,
        }
    }

    fn get_or_insert(&mut self, key: KeyId) -> &mut KeyFetches<F> {
        let none_yet = KeyFetches {
            count: 0,
            joinable: None,
        };
        match self {
            Fetches::ManyKeys(by_key) => by_key.entry(key).or_insert(none_yet),
            Fetches::OneKey(only) => {
                let (_, fetches) = only.get_or_insert((key, none_yet));
                fetches
            }
        }
    }

    fn remove(&mut self, key: KeyId) {
        match self {
            Fetches::ManyKeys(by_key) => {
                by_key.remove(&key);
            }
            Fetches::OneKey(only) => *only = None,
        }
    }
}

/// Results and expiry of cache lookups, computed by hand.
#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::Version;

    const KEY: KeyId = KeyId(3);

    fn at(secs: u64) -> Time {
        Time::ZERO + Span::from_nanos(secs * 1_000_000_000)
    }

    fn rules(text: &str) -> TierSpec {
        toml::from_str(text).unwrap()
    }

    fn empty_cache() -> Cache<u32> {
        Cache::default()
    }

    /// A value that was read from a replica at this second.
    fn value(secs: u64) -> Snapshot {
        Snapshot::of_replica(Version::present(1), at(secs))
    }

    /// A "not found" that was read from a replica at this second.
    fn not_found(secs: u64) -> Snapshot {
        Snapshot::of_replica(Version::absent(1), at(secs))
    }

    /// An entry is used while fill ≤ t < fill + TTL.
    #[test]
    fn an_entry_is_fresh_from_its_fill_until_its_ttl_has_passed() {
        let rules = rules("ttl = '10s'");
        let mut cache = empty_cache();
        cache.store(KEY, value(95), at(100), &rules);

        assert_eq!(cache.look_up(KEY, at(100), &rules), Lookup::Hit(value(95)));
        assert_eq!(cache.look_up(KEY, at(109), &rules), Lookup::Hit(value(95)));
        assert_eq!(cache.look_up(KEY, at(110), &rules), Lookup::Miss);
    }

    /// A fetch that read the replica at 90 s ends at 100 s, while a write passed at 95 s. The write
    /// is a value, a delete that is not cached, or a value that has expired by then.
    #[test]
    fn a_fetch_does_not_undo_a_later_write() {
        for (text, written, expected) in [
            ("ttl = '10s'", value(95), Lookup::Hit(value(95))),
            ("ttl = '10s'\nnegative = false", not_found(95), Lookup::Miss),
            ("ttl = '2s'", value(95), Lookup::Miss),
        ] {
            let rules = rules(text);
            let mut cache = empty_cache();

            cache.begin_fetch(KEY, Some(1));
            cache.write_through(KEY, written, at(95), &rules);
            cache.end_fetch(KEY, 1, value(90), at(100), &rules);

            assert_eq!(cache.look_up(KEY, at(100), &rules), expected, "{text}");
        }
    }

    #[test]
    fn without_writes_the_last_fill_wins() {
        let rules = rules("ttl = '10s'");
        let mut cache = empty_cache();
        cache.begin_fetch(KEY, None);
        cache.begin_fetch(KEY, None);

        cache.end_fetch(KEY, 2, value(95), at(99), &rules);
        assert!(cache.is_fetching(KEY));

        cache.end_fetch(KEY, 1, value(90), at(100), &rules);
        assert!(!cache.is_fetching(KEY));
        assert_eq!(cache.look_up(KEY, at(100), &rules), Lookup::Hit(value(90)));
    }

    /// `max-age=0, stale-while-revalidate=5`: never fresh, but still served.
    #[test]
    fn an_entry_without_ttl_is_served_while_it_is_revalidated() {
        let rules = rules("ttl = '0s'\nstale_while_revalidate = '5s'");
        let mut cache = empty_cache();
        cache.store(KEY, value(0), at(0), &rules);

        assert_eq!(
            cache.look_up(KEY, at(4), &rules),
            Lookup::Revalidate(value(0))
        );
        assert_eq!(cache.look_up(KEY, at(5), &rules), Lookup::Miss);
    }

    /// `max-age=0, stale-if-error=5` (RFC 5861, section 4): served only if the origin fails. A "not
    /// found" result that must not be cached is not kept for this purpose either.
    #[test]
    fn an_entry_without_ttl_is_served_if_the_fetch_fails() {
        for (text, stored, served) in [
            ("ttl = '0s'", value(0), Some(value(0))),
            (
                "ttl = '9s'\nnegative_ttl = '0s'",
                not_found(0),
                Some(not_found(0)),
            ),
            ("ttl = '0s'\nnegative = false", not_found(0), None),
        ] {
            let rules = rules(&format!("{text}\nstale_if_error = '5s'"));
            let mut cache = empty_cache();
            cache.store(KEY, stored, at(0), &rules);

            assert_eq!(cache.look_up(KEY, at(0), &rules), Lookup::Miss);
            assert_eq!(cache.stale_if_error(KEY, at(4), &rules), served, "{text}");
            assert_eq!(cache.stale_if_error(KEY, at(5), &rules), None);
        }
    }

    /// A new key every second. Each can be served for 100 s, so the tables stay at their size for
    /// freeing, and the entry of 99 s ago is still there.
    #[test]
    fn entries_are_freed_when_they_can_no_longer_be_served() {
        for text in [
            "ttl = '40s'\nstale_if_error = '60s'",
            "ttl = '1s'\nstale_if_error = '1000h'\nsliding_ttl = '100s'",
        ] {
            let rules = rules(text);
            let mut cache = empty_cache();
            cache.freeing = Freeing::WhenLarge;

            for secs in 0..20_000 {
                cache.write_through(KeyId(secs as u32), value(secs), at(secs), &rules);
                let oldest = KeyId(secs.saturating_sub(99) as u32);
                assert!(cache.stale_if_error(oldest, at(secs), &rules).is_some());
            }
            assert_eq!(cache.entries.line_count(), MIN_LINES_TO_FREE, "{text}");
            assert!(cache.idle_at.capacity() < 2_000, "{text}");
        }
    }

    #[test]
    fn not_found_results_have_their_own_ttl_or_are_not_cached() {
        let mut cache = empty_cache();

        let short = rules("ttl = '10s'\nnegative_ttl = '2s'");
        cache.store(KEY, not_found(0), at(0), &short);
        assert_eq!(cache.look_up(KEY, at(1), &short), Lookup::Hit(not_found(0)));
        assert_eq!(cache.look_up(KEY, at(2), &short), Lookup::Miss);

        let never = rules("ttl = '10s'\nnegative = false");
        cache.store(KEY, value(0), at(0), &never);
        cache.store(KEY, not_found(1), at(1), &never);
        assert_eq!(cache.look_up(KEY, at(1), &never), Lookup::Miss);
    }
}
