//! Keys and values of a namespace. The simulation knows only their numbers and versions.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use hyper::StatusCode;
use hyper::body::Bytes;

use super::rejection::Rejection;
use edgelag_core::base::{KeyId, Span, Time, Version};
use edgelag_core::case::Namespace;

/// Maximum size of the values of a namespace that reads can still return, in bytes.
const MAX_BYTES: usize = 1 << 30;
/// Messages are assumed to arrive within this time, or never.
const IN_TRANSIT: Span = Span::from_nanos(60_000_000_000);

/// What a client has put under a key.
#[derive(Clone, Debug)]
pub(super) struct Content {
    pub(super) bytes: Bytes,
    /// JSON text.
    pub(super) metadata: Option<String>,
    /// When it expires, in seconds since 1970, for lists. The simulation decides what a read finds.
    pub(super) expiration: Option<u64>,
}

/// The name that a client uses for the namespace, and a key. Each such name has keys of its own.
pub(super) type KeyName = (String, String);

/// The keys and values of a namespace.
#[derive(Debug, Default)]
pub(super) struct Values {
    numbers: BTreeMap<KeyName, KeyId>,
    /// By number.
    keys: Vec<Key>,
    max_keys: usize,
    /// Numbers that can be used again, and those that caches may still know as "not found".
    free: [Vec<KeyId>; 2],
    bytes: usize,
    /// The longest time for which caches keep a value by their own rules, and the longest that a read has asked for.
    cached: [Span; 2],
    last_release: Time,
}

#[derive(Debug, Default)]
struct Key {
    /// The values with the numbers of their versions.
    written: Vec<(u32, Arc<Content>)>,
    /// The oldest version with a value that a replica had, or could still get, at the last release.
    oldest: u32,
    last_use: Time,
}

impl Values {
    pub(super) fn new(namespace: &Namespace) -> Values {
        let tiers = namespace.edge.iter().chain(namespace.upper.iter().map(|upper| &upper.rules));
        let local = namespace.local.map_or(Span::ZERO, |local| local.ttl);
        let cached = tiers.fold(local, |sum, tier| sum + tier.longest_use() + tier.stale_if_error);
        Values { max_keys: namespace.catalogue.count(), cached: [cached, Span::ZERO], ..Values::default() }
    }

    /// The number of a key that is used now. New keys get the next number, or else a free one.
    pub(super) fn number(&mut self, name: KeyName, now: Time) -> Result<KeyId, Rejection> {
        let key = match self.find(&name) {
            Some(key) => key,
            None if self.keys.len() < self.max_keys => {
                self.keys.push(Key::default());
                KeyId(self.keys.len() as u32 - 1)
            }
            None => self.free[0].pop().ok_or_else(|| {
                let message = format!(
                    "the scenario has only {} keys, and deleted or missing keys count until no cache knows them; \
                     increase keys.count, or start without simulated clients: --no-traffic",
                    self.max_keys
                );
                Rejection::new(StatusCode::INSUFFICIENT_STORAGE, message)
            })?,
        };
        self.numbers.insert(name, key);
        self.keys[key.index()].last_use = now;
        Ok(key)
    }

    /// The number of a known key.
    pub(super) fn find(&self, name: &KeyName) -> Option<KeyId> {
        self.numbers.get(name).copied()
    }

    /// Checks that further values fit into the memory.
    pub(super) fn check_room(&self, bytes: usize) -> Result<(), Rejection> {
        if self.bytes + bytes > MAX_BYTES {
            let message =
                format!("the values that replicas and caches may have exceed {} MiB", MAX_BYTES >> 20);
            return Err(Rejection::new(StatusCode::INSUFFICIENT_STORAGE, message));
        }
        Ok(())
    }

    /// A read lets caches keep its value for this time.
    pub(super) fn allow_for(&mut self, cache_ttl: Span) {
        self.cached[1] = self.cached[1].max(cache_ttl);
    }

    /// Stores the value of a version.
    pub(super) fn store(&mut self, key: KeyId, version: Version, content: Arc<Content>) {
        self.bytes += content.bytes.len();
        self.keys[key.index()].written.push((version.number(), content));
    }

    /// The value of a version; `None` if it is a delete, was never written, or has expired.
    pub(super) fn get(&self, key: KeyId, version: Version) -> Option<&Arc<Content>> {
        if version.is_absent() {
            return None;
        }
        let mut newest_first = self.keys[key.index()].written.iter().rev();
        newest_first.find(|(number, _)| *number == version.number()).map(|(_, content)| content)
    }

    /// If all caches have been renewed since the last release: drops the values that no replica had then, and frees the
    /// numbers of unused keys without values. Returns these keys. `held` gives the versions of a key at all replicas.
    pub(super) fn release(&mut self, now: Time, held: impl Fn(KeyId) -> Vec<Version>) -> Vec<KeyId> {
        // Both tiers follow the time that a read asks for.
        if now.since(self.last_release) < self.cached[0] + self.cached[1] + self.cached[1] + IN_TRANSIT {
            return Vec::new();
        }
        let (last, mut unused) = (std::mem::replace(&mut self.last_release, now), Vec::new());
        self.numbers.retain(|_, &mut number| {
            let key = &mut self.keys[number.index()];
            let dropped = key.written.extract_if(.., |(version, _)| *version < key.oldest);
            self.bytes -= dropped.map(|(_, content)| content.bytes.len()).sum::<usize>();
            let versions = held(number).into_iter();
            key.oldest = versions.map(|it| it.number() + u32::from(it.is_absent())).min().unwrap_or(0);
            let is_unused = key.written.is_empty() && key.last_use <= last;
            unused.extend(is_unused.then_some(number));
            !is_unused
        });
        let unknown = std::mem::replace(&mut self.free[1], unused.clone());
        self.free[0].extend(unknown);
        unused
    }

    /// The keys with a prefix after the key `after`, in order of their names.
    pub(super) fn list<'v>(
        &'v self,
        namespace: &'v str,
        prefix: &'v str,
        after: Option<&str>,
    ) -> impl Iterator<Item = (&'v String, KeyId)> {
        let start = match after {
            Some(after) if after >= prefix => Bound::Excluded(after),
            _ => Bound::Included(prefix),
        };
        let start = start.map(|key| (namespace.to_owned(), key.to_owned()));
        let found = self.numbers.range((start, Bound::Unbounded));
        let found = found.take_while(move |((name, key), _)| name == namespace && key.starts_with(prefix));
        found.map(|((_, key), &number)| (key, number))
    }
}
