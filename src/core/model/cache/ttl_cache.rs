//! One cache: its entries and the fetches in progress. A [`BoundedCache`](super::BoundedCache)
//! limits its capacity.

use rustc_hash::FxHashMap;

use super::entries::Entries;
use super::snapshot::{CacheEntry, Lookup, Snapshot};
use super::spec::TierSpec;
use crate::base::{KeyId, RngStream, Span, Time};

/// One cache. `F` identifies a fetch in progress.
#[derive(Debug)]
pub struct Cache<F> {
    pub(super) entries: Entries,
    pub(super) fetches: Fetches<F>,
    /// For keys with fetches in progress: the time of the latest write that passed the cache since
    /// the first of the fetches began, or [`Time::NEVER`] if a purge revoked their lease.
    pub(super) passed_writes: FxHashMap<KeyId, Time>,
    /// For random times to live.
    pub rng_stream: RngStream,
}

/// Fetches in progress, by key.
#[derive(Debug)]
pub(super) enum Fetches<F> {
    ManyKeys(FxHashMap<KeyId, InProgress<F>>),
    /// For at most one key at a time.
    OneKey(Option<(KeyId, InProgress<F>)>),
}

/// The fetches in progress for one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct InProgress<F> {
    count: u32,
    /// The fetch that other requests can join.
    joinable: Option<F>,
}

impl<F> Default for Cache<F> {
    fn default() -> Cache<F> {
        Cache {
            entries: Entries::default(),
            fetches: Fetches::ManyKeys(FxHashMap::default()),
            passed_writes: FxHashMap::default(),
            rng_stream: RngStream::of_trial(0, 0),
        }
    }
}

impl<F: Copy> Fetches<F> {
    /// The keys with fetches in progress, in arbitrary order.
    pub(super) fn keys(&self) -> impl Iterator<Item = KeyId> {
        let (many, one) = match self {
            Fetches::ManyKeys(fetches) => (Some(fetches.keys()), None),
            Fetches::OneKey(fetch) => (None, fetch.as_ref().map(|(key, _)| key)),
        };
        many.into_iter().flatten().chain(one).copied()
    }

    fn get(&self, key: KeyId) -> Option<&InProgress<F>> {
        match self {
            Fetches::ManyKeys(fetches) => fetches.get(&key),
            Fetches::OneKey(fetch) => fetch
                .as_ref()
                .filter(|(fetched_key, _)| *fetched_key == key)
                .map(|(_, fetch)| fetch),
        }
    }

    fn get_mut(&mut self, key: KeyId) -> Option<&mut InProgress<F>> {
        match self {
            Fetches::ManyKeys(fetches) => fetches.get_mut(&key),
            Fetches::OneKey(fetch) => fetch
                .as_mut()
                .filter(|(fetched_key, _)| *fetched_key == key)
                .map(|(_, fetch)| fetch),
        }
    }

    fn get_or_insert(&mut self, key: KeyId) -> &mut InProgress<F> {
        let empty = InProgress {
            count: 0,
            joinable: None,
        };
        match self {
            Fetches::ManyKeys(fetches) => fetches.entry(key).or_insert(empty),
            Fetches::OneKey(fetch) => &mut fetch.get_or_insert((key, empty)).1,
        }
    }

    fn remove(&mut self, key: KeyId) {
        match self {
            Fetches::ManyKeys(fetches) => drop(fetches.remove(&key)),
            Fetches::OneKey(fetch) => *fetch = None,
        }
    }
}

impl<F: Copy + PartialEq> Cache<F> {
    /// Looks up a key at `now` according to the rules of the tier.
    #[inline(always)]
    pub fn look_up(&self, key: KeyId, now: Time, rules: &TierSpec) -> Lookup {
        let Some(entry) = self.entries.get(key) else {
            return Lookup::Miss;
        };
        if now < entry.expires.before(rules.refresh_ahead) {
            Lookup::Hit(entry.snapshot)
        } else if now < entry.expires {
            Lookup::HitRefresh(entry.snapshot)
        } else if now < entry.expires + rules.stale_while_revalidate {
            Lookup::Revalidate(entry.snapshot)
        } else {
            Lookup::Miss
        }
    }

    /// Stores the value of a write that passes the cache at `now`.
    pub fn write_through(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        self.store(key, snapshot, now, rules);
        if self.is_fetching(key) {
            let latest = self.passed_writes.entry(key).or_insert(Time::MIN);
            *latest = (*latest).max(snapshot.read_at);
        }
    }

    /// Stores the result of a fetch at `now`. No other fetch of the key may be in progress.
    #[inline]
    pub fn fill(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        debug_assert!(!self.is_fetching(key));
        self.store(key, snapshot, now, rules);
    }

    /// The time to live of an entry that is stored at `now`.
    #[inline]
    pub fn ttl(&self, key: KeyId, now: Time, rules: &TierSpec) -> Span {
        rules.ttl.draw(self.rng_stream, key, now)
    }

    #[inline]
    fn store(&mut self, key: KeyId, snapshot: Snapshot, now: Time, rules: &TierSpec) {
        let ttl = self.ttl(key, now, rules);
        self.set_ttl(key, snapshot, now, rules, ttl);
    }

    /// Stores a value with its own TTL, or replaces the TTL of a value just stored.
    #[inline]
    pub fn set_ttl(
        &mut self,
        key: KeyId,
        snapshot: Snapshot,
        now: Time,
        rules: &TierSpec,
        ttl: Span,
    ) {
        match rules.expiry(snapshot, now, ttl) {
            Some(expires) if expires + rules.longest_stale() > now => {
                self.entries.insert(key, CacheEntry { snapshot, expires });
            }
            _ => self.entries.remove(key),
        }
    }

    /// The entry, fresh or expired.
    #[inline]
    pub fn entry(&self, key: KeyId) -> Option<CacheEntry> {
        self.entries.get(key)
    }

    /// Prefetches the entry of a key. No branch depends on the loaded value.
    #[inline]
    pub fn prefetch(&self, key: KeyId) -> u64 {
        self.entries.prefetch(key).into()
    }

    /// Sets the expiry of an entry.
    pub fn expire(&mut self, key: KeyId, expires: Time) {
        if let Some(entry) = self.entries.get(key) {
            self.entries.insert(key, CacheEntry { expires, ..entry });
        }
    }

    /// Evicts an entry to free space.
    pub fn evict(&mut self, key: KeyId) {
        self.entries.remove_slot(key);
    }

    /// The value that stale-if-error allows at `now`, after a failed fetch.
    pub fn stale_if_error(&self, key: KeyId, now: Time, rules: &TierSpec) -> Option<Snapshot> {
        let entry = self.entries.get(key)?;
        (now < entry.expires + rules.stale_if_error).then_some(entry.snapshot)
    }

    /// Removes everything but keeps the allocated memory.
    pub fn clear(&mut self) {
        self.entries.clear();
        self.passed_writes.clear();
        match &mut self.fetches {
            Fetches::ManyKeys(fetches) => fetches.clear(),
            Fetches::OneKey(_) => self.fetches = Fetches::ManyKeys(FxHashMap::default()),
        }
    }

    /// Removes everything. From now on, the cache keeps only the entry stored last. For callers
    /// that process one key after another.
    pub fn keep_one(&mut self) {
        self.entries.keep_last_only();
        self.passed_writes.clear();
        self.fetches = Fetches::OneKey(None);
    }

    /// The fetch in progress for a key that other requests can join.
    #[inline]
    pub fn fetch(&self, key: KeyId) -> Option<F> {
        self.fetches.get(key)?.joinable
    }

    /// Whether a fetch of a key is in progress.
    pub fn is_fetching(&self, key: KeyId) -> bool {
        self.fetches.get(key).is_some()
    }

    /// The time of the latest write that passed during a key's fetches; removed with the last
    /// fetch.
    fn latest_passed_write(&mut self, key: KeyId, is_last: bool) -> Option<Time> {
        match (self.passed_writes.is_empty(), is_last) {
            (true, _) => None,
            (false, true) => self.passed_writes.remove(&key),
            (false, false) => self.passed_writes.get(&key).copied(),
        }
    }

    /// Records the start of a fetch; `joinable` names it if other requests may join it.
    pub fn begin_fetch(&mut self, key: KeyId, joinable: Option<F>) {
        let in_progress = self.fetches.get_or_insert(key);
        in_progress.count += 1;
        if joinable.is_some() {
            in_progress.joinable = joinable;
        }
    }

    /// Ends a fetch at `now`. A successful result replaces the entry, unless a write passed after
    /// the fetch had read the replica: storing the result would undo that write. Returns whether
    /// the result was stored.
    #[inline]
    pub fn end_fetch(
        &mut self,
        key: KeyId,
        fetch: F,
        snapshot: Snapshot,
        now: Time,
        rules: &TierSpec,
    ) -> bool {
        let Some(in_progress) = self.fetches.get_mut(key) else {
            return false;
        };
        in_progress.count -= 1;
        if in_progress.joinable == Some(fetch) {
            in_progress.joinable = None;
        }
        let is_last = in_progress.count == 0;
        if is_last {
            self.fetches.remove(key);
        }
        let passed_write = self.latest_passed_write(key, is_last);
        let is_stored = snapshot.failure.is_none()
            && passed_write.is_none_or(|passed_write| snapshot.read_at >= passed_write);
        if is_stored {
            self.store(key, snapshot, now, rules);
        }
        is_stored
    }
}

#[cfg(test)]
mod tests;
