//! Measures how long users miss their own writes: from the answer to a write that a read-back has
//! missed until its location returns it.

use rustc_hash::FxHashMap;

use super::Observers;
use crate::World;
use crate::event::ObserverEvent;
use crate::session::recorder::OwnWrite;
use crate::trial::streams::Purpose;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, RngStream, Time};

/// The missed writes of a namespace that their users cannot see yet.
pub(super) type MissedWrites = FxHashMap<KeyId, MissedKey>;

/// The missed writes of one key.
pub(super) struct MissedKey {
    writes: Vec<MissedWrite>,
    /// Time of the check that is scheduled for the next expiry of a cache entry.
    next_check: Time,
}

/// A write that its user has read back in vain.
#[derive(Clone, Copy, Debug)]
struct MissedWrite {
    write: OwnWrite,
    /// The location of the read-back.
    location: LocationIx,
    /// The random stream of the read-back.
    stream: RngStream,
}

impl Observers {
    /// Handles a read-back that returned an older value than its user had written.
    pub(crate) fn read_back_was_stale(
        &mut self,
        world: &World,
        (namespace, location, key): (NamespaceIx, LocationIx, KeyId),
        write: OwnWrite,
        stream: RngStream,
    ) {
        let missed = self.missed_writes[namespace].entry(key);
        let missed = missed.or_insert(MissedKey {
            writes: Vec::new(),
            next_check: Time::NEVER,
        });
        missed.writes.push(MissedWrite {
            write,
            location,
            stream,
        });
        self.new_events.push((
            world.context.now(),
            ObserverEvent::CheckOwnWrites(namespace, key),
        ));
    }

    /// Schedules a check if users at the locations selected by `changed` miss writes of this key.
    pub(super) fn recheck_own_writes(
        &mut self,
        world: &World,
        namespace: NamespaceIx,
        key: KeyId,
        changed: impl Fn(LocationIx) -> bool,
    ) {
        let missed = self.missed_writes[namespace].get(&key);
        if missed.is_some_and(|missed| missed.writes.iter().any(|write| changed(write.location))) {
            self.new_events.push((
                world.context.now(),
                ObserverEvent::CheckOwnWrites(namespace, key),
            ));
        }
    }

    /// Checks which of the missed writes of a key their users would see now.
    pub(super) fn check_own_writes(&mut self, world: &World, namespace: NamespaceIx, key: KeyId) {
        let now = world.context.now();
        let state = &world.namespaces[namespace];
        let lags = &mut self.tallies[namespace].session_times.read_back_lag;
        let missed_writes = &mut self.missed_writes[namespace];
        let Some(missed) = missed_writes.get_mut(&key) else {
            return;
        };
        let mut next_expiry = Time::NEVER;
        missed.writes.retain(
            |&MissedWrite {
                 write,
                 location,
                 stream,
             }| {
                let serving = state.would_serve(
                    location,
                    key,
                    write.version,
                    now,
                    Purpose::Follow.of(stream),
                );
                if serving.fresh {
                    lags.record(now.since(write.answered).as_nanos());
                } else {
                    next_expiry = next_expiry.min(serving.next_expiry);
                }
                !serving.fresh
            },
        );
        if missed.writes.is_empty() {
            missed_writes.remove(&key);
        } else if next_expiry != Time::NEVER && next_expiry != missed.next_check {
            missed.next_check = next_expiry;
            self.new_events
                .push((next_expiry, ObserverEvent::CheckOwnWrites(namespace, key)));
        }
    }
}
