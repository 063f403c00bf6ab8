//! Steps the replication policy and executes the effects it emits.

use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{
    AppliedVersion, Effect as PolicyEffect, Message, Policy, PolicyContext, ReplicaAccess,
    ReplicaOp,
};

use super::ReplicaHandler;
use crate::context::budget::RepeatingTimer;
use crate::context::effect::Effect;
use crate::event::Event;
use crate::event::hold::ReplicaOpId;
use crate::group::being_stored::SleepingTimer;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::replica::waiting::WaitCondition;
use crate::trace::StepKind;
use crate::trial::streams::StreamLabel;
use crate::trial::{MemberMessage, OpScope};

impl ReplicaHandler<'_, '_> {
    /// Runs one policy `step` for a replica op, then executes the resulting effects in order.
    pub(super) fn run_policy(
        &mut self,
        id: ReplicaOpId,
        step: impl FnOnce(&Policy, &mut ReplicaOp, &mut PolicyContext),
    ) {
        let now = self.context.now();
        let mut effects = std::mem::take(&mut self.replica_ops.policy_effects);
        let running = &mut self.replica_ops[id];

        // Count the references that keep this op alive, excluding the current step's.
        let other_holds = running.holds.count() - 1;
        let replicas = if running.is_probe {
            ReplicaAccess::ReadOnly(&self.group.replicas, &mut self.group.probe_joins)
        } else {
            ReplicaAccess::ReadWrite(&mut self.group.replicas)
        };
        let ReplicaOp { key, version, .. } = running.replica_op;
        let being_stored = &self.group.being_stored;
        let mut context = PolicyContext {
            placement: &self.group.placement,
            replicas,
            now,
            // Compare as `u16`, because the count of pending pull requests can wrap when the pull
            // interval is much shorter than the message delay.
            no_other_delivery: other_holds as u16 == running.replica_op.pulls,
            is_storing: &|replica| {
                being_stored.contains(ReceivedWrite {
                    replica,
                    key,
                    version,
                })
            },
            contacts: &mut self.group.contacts,
            read_latencies: &self.group.read_latencies,
            rng_stream: self.group.stream,
            effects: &mut effects,
        };
        step(
            &self.group.spec.policy,
            &mut running.replica_op,
            &mut context,
        );

        for effect in &effects {
            self.execute_effect(id, effect);
        }
        effects.clear();
        self.replica_ops.policy_effects = effects;
    }

    #[inline]
    fn execute_effect(&mut self, id: ReplicaOpId, effect: &PolicyEffect) {
        match *effect {
            PolicyEffect::Send {
                from,
                to,
                message,
                extra_delay,
                delivery,
            } => {
                let trip = MemberMessage { from, to, message };
                self.send(id, trip, extra_delay, delivery);
            }
            PolicyEffect::StartTimer { at, after, timer } => {
                if let Some(repeating) = RepeatingTimer::from_policy_timer(timer) {
                    self.context
                        .budget
                        .count_timer(self.group.id.namespace, repeating);
                }
                self.schedule(id, after, |hold| {
                    Event::AtMember(hold, at, Message::Timer(timer))
                });
            }
            PolicyEffect::AwaitStore { replica, at, timer } => {
                let write = self.write_at(id, replica);
                let hold = self.replica_ops.hold(id);
                let timer = SleepingTimer { hold, at, timer };
                self.group.being_stored.sleep(write, timer);
            }
            PolicyEffect::AwaitLog { replica, target } => {
                self.wait_at(id, replica, WaitCondition::Log(target));
            }
            // Probes are read-only, so there is nothing to replay, apply, or commit.
            PolicyEffect::StartReplay { .. }
            | PolicyEffect::AwaitReplay { .. }
            | PolicyEffect::Applied { .. }
            | PolicyEffect::Commit
                if self.replica_ops[id].is_probe => {}
            PolicyEffect::StartReplay { replica } => self.start_replay(id, replica),
            PolicyEffect::AwaitReplay { replica } => self.await_replay(id, replica),
            PolicyEffect::Redirect { to } => {
                let stream = StreamLabel::Rerouted.stream(self.replica_ops[id].rng_stream);
                self.redirect_read(id, to, stream);
            }
            PolicyEffect::Applied { replica, key, held } => {
                let applied = AppliedVersion {
                    key,
                    replica,
                    held,
                    at: self.context.now(),
                };
                self.on_applied(applied);
            }
            PolicyEffect::Commit => self.commit(id),
            PolicyEffect::Reply { version, read_at } => {
                self.attach_position(id);
                self.reply(id, ReadResponse::from_replica(version, read_at));
            }
        }
    }

    /// Handles a replica applying a version: wakes blocked replica ops, advances the replica's
    /// clock, and notifies the tracer and observers.
    pub(super) fn on_applied(&mut self, applied: AppliedVersion) {
        self.wake_after(&applied);
        self.group.record_in_journal(&applied);

        if let Some(clocks) = &mut self.group.clocks {
            clocks.observe(
                self.group.placement.at[applied.replica],
                applied.held.number(),
            );
        }
        if self.group.spec.has_faults
            && self.group.replica_term(applied.replica) == self.group.terms.current()
        {
            self.group
                .commits
                .lost_writes
                .record_stored(applied.key, applied.held);
        }
        if self.context.scope == OpScope::Writes {
            self.group.applied_log.push(applied);
        }

        self.context
            .record_step(self.group.id.namespace, applied.key, || StepKind::Applied {
                replica: applied.replica,
                stored_version: applied.held,
            });
        self.effects
            .emit(Effect::Applied(self.group.id.namespace, applied));
    }
}
