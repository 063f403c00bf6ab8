//! Runs the replication policy of an exchange, and carries out its effects.

use edgelag_model::cache::Snapshot;
use edgelag_model::replication::{
    Applied, Effect as PolicyEffect, Exchange, Message, Policy, PolicyContext, ReplicaAccess,
};

use super::ReplicaHandler;
use crate::budget::RepeatingTimer;
use crate::effect::Effect;
use crate::event::Event;
use crate::hold::ExchangeId;
use crate::replica::waiting::Awaited;
use crate::trace::StepKind;
use crate::trial::streams::Purpose;
use crate::trial::{MemberMessage, Part};

impl ReplicaHandler<'_, '_> {
    /// Calls `step` with the policy of an exchange, then carries out the effects.
    pub(super) fn run_policy(
        &mut self,
        id: ExchangeId,
        step: impl FnOnce(&Policy, &mut Exchange, &mut PolicyContext),
    ) {
        let now = self.context.now();
        let mut effects = std::mem::take(&mut self.exchanges.policy_effects);
        let running = &mut self.exchanges[id];

        // The current step has one of the holds.
        let pending = running.holds.count() - 1;
        let replicas = if running.is_probe {
            ReplicaAccess::ReadOnly(&self.group.replicas, &mut self.group.probe_joins)
        } else {
            ReplicaAccess::ReadWrite(&mut self.group.replicas)
        };
        let mut context = PolicyContext {
            placement: &self.group.placement,
            replicas,
            now,
            // The count of pulls wraps if their period is tiny compared with the delay of a
            // message.
            no_other_delivery: pending as u16 == running.exchange.pulls,
            contacts: &mut self.group.contacts,
            read_latencies: &self.group.read_latencies,
            rng_stream: self.group.stream,
            effects: &mut effects,
        };
        step(&self.group.spec.policy, &mut running.exchange, &mut context);

        for effect in &effects {
            self.carry_out(id, effect);
        }
        effects.clear();
        self.exchanges.policy_effects = effects;
    }

    #[inline]
    fn carry_out(&mut self, id: ExchangeId, effect: &PolicyEffect) {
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
                    self.context.budget.count_timer(self.group.index, repeating);
                }
                self.schedule(id, after, |hold| {
                    Event::AtMember(hold, at, Message::Timer(timer))
                });
            }
            PolicyEffect::AwaitLog { replica, target } => {
                self.wait_at(id, replica, Awaited::Log(target));
            }
            // A probe has read-only access, so nothing was stored.
            PolicyEffect::BeginReplay { .. }
            | PolicyEffect::AwaitReplay { .. }
            | PolicyEffect::Applied { .. }
            | PolicyEffect::Commit
                if self.exchanges[id].is_probe => {}
            PolicyEffect::BeginReplay { replica } => self.begin_replay(id, replica),
            PolicyEffect::AwaitReplay { replica } => self.await_replay(id, replica),
            PolicyEffect::Redirect { to } => {
                let stream = Purpose::Rerouted.of(self.exchanges[id].rng_stream);
                self.ask_other_replica(id, to, stream);
            }
            PolicyEffect::Applied { replica, key, held } => {
                let applied = Applied {
                    key,
                    replica,
                    held,
                    at: self.context.now(),
                };
                self.applied(applied);
            }
            PolicyEffect::Commit => self.commit(id),
            PolicyEffect::Reply { version, read_at } => {
                self.attach_position(id);
                self.reply(id, Snapshot::from_replica(version, read_at));
            }
        }
    }

    /// Processes a version that a replica has received: wakes the exchanges that wait for it, and
    /// updates the clock of the replica, the trace and the observers.
    pub(super) fn applied(&mut self, applied: Applied) {
        self.wake_after(&applied);
        self.group.note_in_journal(&applied);

        if let Some(clocks) = &mut self.group.clocks {
            clocks.observe(
                self.group.placement.at[applied.replica],
                applied.held.number(),
            );
        }
        if self.group.spec.has_faults
            && self.group.term_of(applied.replica) == self.group.terms.current()
        {
            self.group
                .commits
                .lost_writes
                .note_stored(applied.key, applied.held);
        }
        if self.context.part == Part::Writes {
            self.group.applied_log.push(applied);
        }

        self.context
            .note(self.group.index, applied.key, || StepKind::Applied {
                replica: applied.replica,
                held: applied.held,
            });
        self.effects
            .emit(Effect::Applied(self.group.index, applied));
    }
}
