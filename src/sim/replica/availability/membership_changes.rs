//! Changes of the state of replicas, and their consequences.

use edgelag_base::{NamespaceIx, ReplicaIx, Span};

use crate::context::Context;
use crate::event::{Event, MembershipChange};
use crate::group::NamespaceState;
use crate::trace::{ReplicaChange, StepKind};
use crate::{World, priority};

impl World<'_> {
    /// Applies a change of the state of a replica, and all that follows from it at this instant.
    pub(crate) fn apply_membership_change(
        &mut self,
        namespace: NamespaceIx,
        change: MembershipChange,
    ) {
        let state = &mut self.namespaces[namespace];
        if !state.spec.has_faults {
            return;
        }

        match change {
            MembershipChange::Down(replica) => self.begin_outage(namespace, replica),
            MembershipChange::Detected(replica) => self.detect_outage(namespace, replica),
            MembershipChange::Up(replica) => self.end_outage(namespace, replica),
            MembershipChange::CopiesData { replica, loss } => {
                if state.membership[replica].is_rebuilding(loss) {
                    state.begin_rebuild(&mut self.context, replica);
                }
            }
            MembershipChange::DataCopied { replica, loss } => {
                if state.membership[replica].is_rebuilding(loss)
                    && self.complete_rebuild(namespace, replica)
                {
                    self.return_to_service(namespace, replica);
                }
            }
            MembershipChange::RequestsMissed(replica) => {
                state.send_missed(&mut self.context, replica);
            }
            MembershipChange::CaughtUp(replica) => self.receive_missed(namespace, replica),
            MembershipChange::Elected {
                candidate,
                election,
            } => self.complete_election(namespace, candidate, election),
        }

        self.deliver_held_back(namespace);
    }

    /// Takes a replica down, unless another fault already does.
    fn begin_outage(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let is_first = self.namespaces[namespace].membership[replica].begin_outage();
        if is_first {
            self.note_change(namespace, replica, ReplicaChange::Down);
            self.namespaces[namespace].elect_if_needed(&mut self.context);
        }
    }

    /// Lets all locations avoid a replica if it is still down.
    fn detect_outage(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let state = &mut self.namespaces[namespace];
        state.membership[replica].detect();
        state.prefer_reachable_replicas(self.context.now());
        self.resend_parked(namespace);
    }

    /// Starts a replica again, unless another fault still takes it down.
    fn end_outage(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        let state = &mut self.namespaces[namespace];
        let was_last = state.membership[replica].end_outage();
        if !was_last {
            return;
        }

        if state.membership[replica].has_disk() || state.return_empty(&mut self.context, replica) {
            self.return_to_service(namespace, replica);
        } else {
            state.begin_rebuild(&mut self.context, replica);
        }
    }

    /// Returns a replica to service that is up again and has its data. The others learn of it at
    /// once.
    fn return_to_service(&mut self, namespace: NamespaceIx, replica: ReplicaIx) {
        self.note_change(namespace, replica, ReplicaChange::Up);
        self.replay_due_writes(namespace, replica);

        let state = &mut self.namespaces[namespace];
        state.membership[replica].detect();
        state.elect_if_needed(&mut self.context);
        state.begin_catch_up(&mut self.context, replica);
        state.prefer_reachable_replicas(self.context.now());

        self.resend_parked(namespace);
    }

    /// Records a change of a replica in the trace, if a key of its namespace is traced.
    pub(super) fn note_change(
        &mut self,
        namespace: NamespaceIx,
        replica: ReplicaIx,
        change: ReplicaChange,
    ) {
        self.context
            .note_for_all_keys(namespace, StepKind::Changed { replica, change });
    }
}

impl NamespaceState<'_> {
    /// Lets a change of one of this namespace's replicas happen `delay` from now.
    pub(super) fn schedule_change(
        &self,
        context: &mut Context,
        delay: Span,
        change: MembershipChange,
    ) {
        let event = Event::Membership(self.index, change);
        context.after(delay, priority::WRITE, event);
    }
}
