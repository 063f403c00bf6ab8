//! Blocks replica ops until a replica catches up, and reevaluates those waits when a fault affects
//! the log.

use edgelag_base::{Duration, KeyId, ReplicaIx, Time, Version};
use edgelag_model::replication::{AppliedVersion, LogTarget, Message, Participant};

use super::ReplicaHandler;
use crate::context::Context;
use crate::event::Event;
use crate::event::hold::{Hold, ReplicaOpId};
use crate::group::ReplicaGroup;
use crate::group::version_waiters::VersionWaiter;

/// The state a replica must reach to unblock a replica op. The target is fixed when the wait
/// starts.
#[derive(Clone, Copy, Debug)]
pub(super) enum WaitCondition {
    Log(LogTarget),
    /// The replica has at least this version of the key.
    Version(Version),
    /// Like `Version`, but the wait also ends when the replica enters a new term, which discards
    /// the version.
    VersionOfTerm(Version),
}

impl ReplicaHandler<'_, '_> {
    /// Blocks the replica op until `replica` satisfies `condition`, then delivers
    /// [`Message::CaughtUp`] there.
    pub(super) fn wait_at(
        &mut self,
        id: ReplicaOpId,
        replica: ReplicaIx,
        condition: WaitCondition,
    ) {
        let running = &mut self.replica_ops[id];

        let hold = running.holds.acquire(id);
        let key = running.replica_op.key;
        if self
            .group
            .satisfies_wait(replica, key, condition, self.context.now())
        {
            self.wake(hold, replica);
            return;
        }

        running.waiting_since.get_or_insert(self.context.now());
        match condition {
            WaitCondition::Log(target) => self.group.log_waiters.insert(replica, target, hold),
            WaitCondition::Version(version) | WaitCondition::VersionOfTerm(version) => {
                let ends_with_term = matches!(condition, WaitCondition::VersionOfTerm(_));
                let waiter = VersionWaiter {
                    replica,
                    version,
                    read: hold,
                    term: ends_with_term.then(|| self.group.replica_term(replica)),
                };
                self.group.version_waiters.insert(key, waiter);
            }
        }
    }

    /// Wakes the replica ops that a newly applied write unblocks.
    #[inline]
    pub(super) fn wake_after(&mut self, applied: &AppliedVersion) {
        self.wake_log_waiters(applied.replica);

        for read in self
            .group
            .version_waiters
            .take_ready(applied, &self.group.replicas)
        {
            self.wake(read, applied.replica);
        }
    }

    /// Updates the log, if any, with the current leader and the replicas in contact with it, and
    /// wakes any waiters this unblocks.
    ///
    /// Call this whenever a fault or its aftermath changes replica state.
    pub(crate) fn update_log(&mut self) {
        self.release_version_waiters();

        if self.group.replicas.log().is_none() {
            return;
        }
        let Some(leader) = self.group.leader() else {
            return;
        };

        // If the leader lost its disk, we won't know which writes survived until it's rebuilt or
        // replaced.
        if self.group.membership[leader].is_up() {
            self.group.replicas.set_log_leader(leader);
        }

        let now = self.context.now();
        for replica in self.group.placement.replicas() {
            let local_leader = self.group.leader_for(self.group.placement.at[replica]);
            let has_contact = self.group.receives_heartbeats(
                self.context,
                local_leader.unwrap_or(leader),
                replica,
            );
            self.group.replicas.set_contact(replica, has_contact, now);
            self.wake_log_waiters(replica);
        }
    }

    /// Wakes reads blocked on a version that can no longer arrive.
    fn release_version_waiters(&mut self) {
        let mut waiters = std::mem::take(&mut self.group.version_waiters);
        let stranded_waiters = waiters.take_if(|key, waiter| match waiter.term {
            Some(term) => term != self.group.replica_term(waiter.replica),
            None => self.group.is_lost_for(waiter.replica, key, waiter.version),
        });
        self.group.version_waiters = waiters;

        for waiter in stranded_waiters {
            self.wake(waiter.read, waiter.replica);
        }
    }

    #[inline]
    fn wake_log_waiters(&mut self, replica: ReplicaIx) {
        let Some(log) = self.group.replicas.log() else {
            return;
        };

        for hold in self.group.log_waiters.take_ready(replica, log) {
            self.wake(hold, replica);
        }
    }

    /// Schedules an immediate `CaughtUp` message for `replica`, behind the events that are already
    /// due.
    fn wake(&mut self, hold: Hold, replica: ReplicaIx) {
        let priority = self.replica_ops[hold.id()].priority();
        let event = Event::AtMember(hold, Participant::Replica(replica), Message::CaughtUp);
        self.context.schedule_after(Duration::ZERO, priority, event);
    }
}

impl ReplicaGroup<'_> {
    /// Returns `true` if `replica` satisfies `condition` for `key`, or if the required version is
    /// lost for good.
    pub(super) fn satisfies_wait(
        &self,
        replica: ReplicaIx,
        key: KeyId,
        condition: WaitCondition,
        now: Time,
    ) -> bool {
        let replicas = &self.replicas;
        match condition {
            WaitCondition::Log(target) => replicas
                .log()
                .is_none_or(|log| log.has_reached(replica, target)),
            WaitCondition::Version(version) | WaitCondition::VersionOfTerm(version) => {
                replicas.covers(replicas.version_at(replica, key, now), version)
                    || self.is_lost_for(replica, key, version)
            }
        }
    }

    /// Returns `true` if `version` was lost with a leader and can never reach `replica`. A replica
    /// that still follows the deposed leader may yet receive it.
    fn is_lost_for(&self, replica: ReplicaIx, key: KeyId, version: Version) -> bool {
        self.commits.lost_writes.contains(key, version)
            && self.leader().is_some()
            && self.replica_term(replica) == self.terms.current()
    }

    /// Returns `true` if `replica` is receiving `leader`'s heartbeats. Heartbeats from a leader
    /// without a majority don't count, even at the leader itself.
    fn receives_heartbeats(
        &self,
        context: &Context,
        leader: ReplicaIx,
        replica: ReplicaIx,
    ) -> bool {
        let membership = &self.membership;
        let are_up = membership[leader].is_up() && membership[replica].is_up();
        if !are_up || membership.leadership.without_majority_since().is_some() {
            return false;
        }
        let Some(faults) = &context.faults else {
            return true;
        };

        let from = self.placement.at[leader];
        let to = self.placement.at[replica];
        let is_silent = self.keeps_connections()
            && faults.remaining_stall(from, to, context.now()) > Duration::ZERO;
        replica == leader || !(faults.is_partitioned(from, to) || is_silent)
    }
}
