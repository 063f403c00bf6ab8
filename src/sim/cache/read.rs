//! A read reaches the first tier of caches, which answers it or starts a fetch.

use edgelag_base::Version;
use edgelag_model::cache::{Lookup, Snapshot, Tier};
use edgelag_model::replication::ExchangeKind;

use crate::World;
use crate::cache::fetch::{FetchCause, LookupResult, evaluate_lookup};
use crate::event::{FetchId, Requester};
use crate::group::blame::ServedEntry;
use crate::oracle::AnswerSource;
use crate::requests::{Fetch, Operation};

impl World<'_> {
    /// A read reaches its location. The first cache answers it or fetches the key; without caches,
    /// the replicas answer. A user who has just written may ask the primary instead.
    pub(crate) fn read(&mut self, operation: Operation) {
        if self.follows_recent_write(&operation) {
            let requester = Requester::Operation(self.clients.keep(operation));
            self.request_from_leader(requester, operation.request());
            return;
        }

        let now = self.context.now();
        let key = operation.key;
        let required = self.required_version(&operation);
        let lacks_named = self.lacks_named_version(&operation);
        let state = &mut self.namespaces[operation.namespace];
        let id = state.first_cache(operation.location, operation.sub_cache);
        let Some((cache, rules)) = state.cache_mut(id) else {
            self.ask_replicas(&operation, ExchangeKind::Read);
            return;
        };
        let lookup = cache.look_up(key, now, rules);

        if lacks_named || required.is_some_and(|required| !lookup.has_version(required)) {
            // To a cache, a version with a name of its own is another object.
            if lookup == Lookup::Miss || lacks_named {
                cache.record_request(key, now, rules);
                self.fetch_with_token(&operation);
            } else {
                // The entry is older than the session token requires: bypass it.
                self.ask_replicas(&operation, ExchangeKind::Read);
            }
            return;
        }

        cache.record_request(key, now, rules);
        let result = evaluate_lookup(lookup, || cache.joinable_fetch(key), rules.coalesce);
        if lookup != Lookup::Miss {
            self.record_use(id, key);
        }
        self.handle_read(operation, result);
    }

    /// The version that a read of a flow names, if it does.
    #[inline]
    fn named_by(&self, read: &Operation) -> Option<Version> {
        self.clients.requests.of(read)?.step?.named_version
    }

    /// Whether a read names a version, and its first cache has only an older one, or none.
    #[inline]
    fn lacks_named_version(&self, read: &Operation) -> bool {
        let Some(named) = self.named_by(read) else {
            return false;
        };
        let state = &self.namespaces[read.namespace];
        let id = state.first_cache(read.location, read.sub_cache);

        let held = state.cache(id).and_then(|(cache, rules)| {
            cache
                .look_up(read.key, self.context.now(), rules)
                .snapshot()
        });
        held.is_none_or(|held| !state.sees(read.key, held.version, named))
    }

    /// The oldest version with which a cache may answer a read; `None` if any will do.
    #[inline]
    pub(super) fn oldest_from_cache(&self, read: &Operation) -> Option<Version> {
        self.required_version(read).max(self.named_by(read))
    }

    /// Carries out what the first cache has decided about a read.
    #[inline]
    fn handle_read(&mut self, mut operation: Operation, result: LookupResult) {
        match result {
            LookupResult::Serve(snapshot, source) => {
                operation.source = source;
                let snapshot = self.answer_of_entry(&operation, snapshot);
                self.serve_hit(operation, snapshot);
            }
            LookupResult::ServeAndRefresh(snapshot, source) => {
                operation.source = source;
                let snapshot = self.answer_of_entry(&operation, snapshot);

                let read_at = snapshot.read_at;
                let refresh = self.begin_first_fetch(&operation, FetchCause::Refresh { read_at });
                self.send_fetch(refresh);
                self.serve_hit(operation, snapshot);
            }
            LookupResult::Join(fetch) => {
                self.note_joined(operation.rng_stream, fetch);
                operation.source = AnswerSource::Coalesced;
                operation.next = self.tiers.fetches[fetch].waiting;
                self.tiers.fetches[fetch].waiting = self.clients.keep(operation).0;
            }
            LookupResult::Fetch { is_joinable } => {
                let cause = FetchCause::Miss {
                    waiting: self.clients.keep(operation).0,
                    is_joinable,
                };
                let fetch = self.begin_first_fetch(&operation, cause);
                self.send_fetch(fetch);
            }
        }
    }

    /// Whether the user of a read is within `primary_after_write` of a write.
    #[inline]
    fn follows_recent_write(&self, read: &Operation) -> bool {
        let Some(recorder) = &self.recorder else {
            return false;
        };

        let user = self
            .clients
            .requests
            .of(read)
            .and_then(|record| record.user);
        user.is_some_and(|user| recorder.users.reads_from_primary(user, self.context.now()))
    }

    /// What the first cache answers a read with, from the entry that has stored `snapshot`.
    #[inline]
    fn answer_of_entry(&mut self, read: &Operation, snapshot: Snapshot) -> Snapshot {
        let state = &mut self.namespaces[read.namespace];
        let entry = ServedEntry {
            cache: state.first_cache(read.location, read.sub_cache),
            key: read.key,
            snapshot,
            source: read.source,
        };
        state.with_blame(entry, self.context.now())
    }

    /// Answers a read from an entry. A local cache needs no server for that.
    #[inline]
    fn serve_hit(&mut self, read: Operation, snapshot: Snapshot) {
        if self.namespaces[read.namespace].spec.first_tier() == Tier::Local {
            self.answer(read, snapshot);
        } else {
            self.serve_edge_hit(read, snapshot);
        }
    }

    /// Sends an operation to the replicas, past all caches.
    #[inline]
    pub(super) fn ask_replicas(&mut self, operation: &Operation, kind: ExchangeKind) {
        let requester = Requester::Operation(self.clients.keep(*operation));
        self.request(requester, kind, self.request_of_client(operation));
    }

    /// Fetches a key for a read whose session token requires a version. Fetches in progress and
    /// the caches of other tiers may have an older one, so the cache asks the replicas.
    fn fetch_with_token(&mut self, operation: &Operation) {
        let cause = FetchCause::Miss {
            waiting: self.clients.keep(*operation).0,
            is_joinable: false,
        };
        let fetch = self.begin_first_fetch(operation, cause);
        self.tiers.fetches[fetch].has_token = true;
        self.request(
            Requester::Fetch(fetch),
            ExchangeKind::Read,
            operation.request(),
        );
    }

    /// Registers a fetch at the first cache of an operation, without sending it.
    pub(super) fn begin_first_fetch(&mut self, read: &Operation, cause: FetchCause) -> FetchId {
        let cache = self.namespaces[read.namespace].first_cache(read.location, read.sub_cache);
        let mut fetch = Fetch::new(cache, read.key, read.rng_stream, read.client.measured);
        fetch.snapshot = read.snapshot;
        if let FetchCause::Refresh { read_at } = cause {
            fetch.renews = true;
            fetch.renewed = read_at;
        }

        let id = self.begin_fetch(fetch, cause);
        if let Some(ttl_overrides) = &mut self.tiers.ttl_overrides {
            ttl_overrides.set_for_fetch(id, self.clients.requests.ttl_of_fetch(read));
        }
        id
    }
}
