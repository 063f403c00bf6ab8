//! Lists of the keys with a common prefix. The request for a list asks the replicas for all these
//! keys at once, past the caches for values. Its location keeps the result for a while, whatever is
//! written meanwhile.

use std::cmp::Ordering;
use std::ops::Range;

use rustc_hash::FxHashMap;
use slab::Slab;

use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Span, Time, Version};
use edgelag_core::case::Case;
use edgelag_core::model::cache::{Snapshot, Tier};
use edgelag_core::model::replication::ExchangeKind;
use edgelag_core::truth::AnswerSource;

use crate::World;
use crate::namespace::NamespaceState;
use crate::requests::{Operation, Request};
use crate::trial::initial_entries::ListCacheId;
use crate::trial::request_rates::listed_keys;

/// The lists in progress, and the results that locations keep.
#[derive(Debug, Default)]
pub(crate) struct Lists {
    in_progress: Slab<ListInProgress>,
    kept: FxHashMap<ListId, KeptList>,
}

/// A list that waits for the replicas.
#[derive(Debug)]
struct ListInProgress {
    request: Operation,
    /// Number of keys without an answer.
    unanswered: usize,
    versions: Vec<ListedKey>,
    /// The answer for the last key that failed, if any did.
    failed: Option<Snapshot>,
}

/// A key of a list, with the version that the replicas have returned.
#[derive(Clone, Copy, Debug)]
struct ListedKey {
    key: KeyId,
    version: Version,
}

/// Identifies a list: where it is kept, and the numbers of its keys.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct ListId {
    cache: ListCacheId,
    keys: Range<u32>,
}

#[derive(Debug)]
struct KeptList {
    versions: Vec<ListedKey>,
    expires: Time,
}

impl Lists {
    /// A location loses its lists.
    pub(crate) fn clear_at(&mut self, namespace: NamespaceIx, location: LocationIx) {
        self.kept
            .retain(|id, _| id.cache.namespace != namespace || id.cache.location != location);
    }
}

impl ListId {
    /// The keys with the prefix of the requested key.
    fn of(case: &Case, request: &Operation) -> ListId {
        let clients = &case.populations[request.client.population];
        let key_count = case.namespaces[request.namespace].catalogue.count() as u32;
        ListId {
            cache: ListCacheId {
                namespace: request.namespace,
                location: request.location,
                sub_cache: request.sub_cache,
            },
            keys: listed_keys(clients, request.key, key_count),
        }
    }
}

impl World<'_> {
    /// The request for a list reaches its location, which answers it from a kept list or asks the
    /// replicas.
    pub(crate) fn list(&mut self, request: Operation) {
        let now = self.context.now();
        let id = ListId::of(self.context.trial.case, &request);
        if let Some(kept) = self.tiers.lists.kept.get(&id)
            && now < kept.expires
        {
            let hit = Operation {
                source: AnswerSource::Hit,
                ..request
            };
            let weight = self.weight_of(&request);
            self.namespaces[request.namespace].count_list(&hit, &kept.versions, now, weight);
            self.serve_edge_hit(request, list_snapshot(&request, &kept.versions, now));
            return;
        }

        let slot = self.tiers.lists.in_progress.insert(ListInProgress {
            request,
            unanswered: id.keys.len(),
            versions: Vec::with_capacity(id.keys.len()),
            failed: None,
        });
        for key in id.keys {
            // All requests have the same random stream, so they travel like a single message. They
            // never wait for a fetch, so `next` is free to name their list.
            let read = Operation {
                key: KeyId(key),
                next: slot as u32,
                ..request
            };
            self.ask_replicas(&read, ExchangeKind::Read);
        }
    }

    /// The answer for one key of a list reaches the location.
    pub(crate) fn receive_listed_key(&mut self, read: &Operation, snapshot: Snapshot) {
        let slot = read.next as usize;
        let list = &mut self.tiers.lists.in_progress[slot];
        if snapshot.failure.is_some() {
            list.failed = Some(snapshot);
        } else {
            list.versions.push(ListedKey {
                key: read.key,
                version: snapshot.version,
            });
        }

        list.unanswered -= 1;
        if list.unanswered == 0 {
            let list = self.tiers.lists.in_progress.remove(slot);
            self.complete_list(list);
        }
    }

    /// Answers a list whose keys have all been answered. It fails if one of them has.
    fn complete_list(&mut self, list: ListInProgress) {
        let request = list.request;
        if let Some(failed) = list.failed {
            self.answer(request, failed);
            return;
        }

        let now = self.context.now();
        let weight = self.weight_of(&request);
        self.namespaces[request.namespace].count_list(&request, &list.versions, now, weight);
        let snapshot = list_snapshot(&request, &list.versions, now);
        self.keep_list(&request, list.versions);
        self.answer(request, snapshot);
    }

    fn keep_list(&mut self, request: &Operation, versions: Vec<ListedKey>) {
        let trial = self.context.trial;
        let ttl = trial.case.namespaces[request.namespace].list_ttl;
        if ttl == Span::ZERO {
            return;
        }

        let id = ListId::of(trial.case, request);
        let now = self.context.now();
        let expires = trial.list_expiry(id.cache, &id.keys, ttl, now);

        let kept = &mut self.tiers.lists.kept;
        trial.freeing.make_room(kept, |_, list| now < list.expires);
        kept.insert(id, KeptList { versions, expires });
    }
}

/// What stands for the whole list in the answer to its client: the version of the requested key.
fn list_snapshot(request: &Operation, versions: &[ListedKey], now: Time) -> Snapshot {
    let requested = versions.iter().find(|listed| listed.key == request.key);
    let version = requested.map_or(request.snapshot.version, |listed| listed.version);
    Snapshot::of_replica(version, now)
}

impl NamespaceState<'_> {
    /// Judges each key of a list that its location answers now, and compares it with a read of the
    /// key.
    fn count_list(&mut self, request: &Operation, versions: &[ListedKey], now: Time, weight: u64) {
        if !request.client.measured {
            return;
        }

        for &ListedKey { key, version } in versions {
            let snapshot = Snapshot::of_replica(version, now);
            let listed = self.without_expired(key, snapshot, now).version;
            let verdict = self.verdict(key, listed, request.invoked, now);
            let read_against_list = match self.version_for_reads(request, key, now) {
                Some(read) => read.cmp(&listed),
                None => Ordering::Equal,
            };
            self.tally.count_listed_key(
                request.location,
                verdict,
                request.invoked,
                read_against_list,
                weight,
            );
        }
    }

    /// The version that a read of a key would return now at the location of a list. `None` if the
    /// read would ask the replicas as the list has just done.
    fn version_for_reads(&self, request: &Operation, key: KeyId, now: Time) -> Option<Version> {
        if let Some(snapshot) = self.first_cached(request, key, now) {
            return Some(self.without_expired(key, snapshot, now).version);
        }
        let is_kept_list = request.source == AnswerSource::Hit;
        let upper = self.spec.upper.as_ref();
        let read = Request {
            key,
            from: match upper {
                Some(upper) => upper.location_for(request.location),
                None => request.location,
            },
            ..request.request()
        };
        is_kept_list.then(|| self.version_on_route(read, now))
    }

    /// The first value of a key in the caches that a read would pass in place of this request.
    fn first_cached(&self, request: &Operation, key: KeyId, now: Time) -> Option<Snapshot> {
        Tier::ALL
            .into_iter()
            .find_map(|tier| self.cached(request.cache_id(self.spec, tier), key, now))
    }
}
