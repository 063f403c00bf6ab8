//! Parks reads until a replica has the version that their session token requires.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Version};
use edgelag_model::replication::{AppliedVersion, Replicas};

use crate::event::hold::Hold;
use crate::group::terms::Term;

/// A read that is blocked until `replica` has `version`.
#[derive(Debug)]
pub(crate) struct VersionWaiter {
    pub(crate) replica: ReplicaIx,
    pub(crate) version: Version,
    pub(crate) read: Hold,
    /// The old leader term that `version` was written in. If set, the read also unblocks when the
    /// replica leaves that term.
    pub(crate) term: Option<Term>,
}

/// Blocked reads, grouped by key.
#[derive(Default)]
pub(crate) struct VersionWaiters(FxHashMap<KeyId, Vec<VersionWaiter>>);

impl VersionWaiters {
    pub(crate) fn insert(&mut self, key: KeyId, waiter: VersionWaiter) {
        self.0.entry(key).or_default().push(waiter);
    }

    /// Removes and returns the waiters that match `predicate`, sorted by key. The caller uses this
    /// to release reads whose version will never arrive.
    pub(crate) fn take_if(
        &mut self,
        predicate: impl Fn(KeyId, &VersionWaiter) -> bool,
    ) -> Vec<VersionWaiter> {
        let mut released = Vec::new();
        self.0.retain(|&key, waiters| {
            let taken = waiters.extract_if(.., |waiter| predicate(key, waiter));
            released.extend(taken.map(|waiter| (key, waiter)));
            !waiters.is_empty()
        });

        released.sort_by_key(|&(key, _)| key.0);
        released.into_iter().map(|(_, waiter)| waiter).collect()
    }

    /// Removes and returns the reads that `applied` unblocks, in FIFO order.
    pub(crate) fn take_ready(
        &mut self,
        applied: &AppliedVersion,
        replicas: &Replicas,
    ) -> Vec<Hold> {
        let Some(waiters) = self.0.get_mut(&applied.key) else {
            return Vec::new();
        };

        let ready = waiters
            .extract_if(.., |waiter| {
                waiter.replica == applied.replica && replicas.covers(applied.held, waiter.version)
            })
            .map(|waiter| waiter.read)
            .collect();

        if waiters.is_empty() {
            self.0.remove(&applied.key);
        }
        ready
    }
}
