//! Runs the replication policy of an exchange, and carries out its effects.

use edgelag_base::NamespaceIx;
use edgelag_model::cache::Snapshot;
use edgelag_model::replication::{
    Applied, Effect, Exchange, Message, Policy, PolicyContext, ReplicaAccess,
};

use crate::World;
use crate::budget::RepeatingTimer;
use crate::event::{Event, ExchangeId};
use crate::replica::waiting::Awaited;
use crate::trace::StepKind;
use crate::trial::streams::Purpose;
use crate::trial::{MemberMessage, Part};

impl World<'_> {
    /// Calls `step` with the policy of an exchange, then carries out the effects.
    pub(super) fn run_policy(
        &mut self,
        id: ExchangeId,
        step: impl FnOnce(&Policy, &mut Exchange, &mut PolicyContext),
    ) {
        let now = self.context.now();
        let mut effects = std::mem::take(&mut self.exchanges.effects);
        let running = &mut self.exchanges[id];
        let state = &mut self.namespaces[running.namespace];

        let mut context = PolicyContext {
            placement: &state.placement,
            replicas: ReplicaAccess::ReadWrite(&mut state.replicas),
            now,
            // The count of pulls wraps if their period is tiny compared with the delay of a
            // message.
            no_other_delivery: running.pending as u16 == running.exchange.pulls,
            contacts: &mut state.contacts,
            read_latencies: &state.read_latencies,
            rng_stream: state.stream,
            effects: &mut effects,
        };
        step(&state.spec.policy, &mut running.exchange, &mut context);

        self.carry_out_effects(id, effects);
    }

    /// Carries out effects in their order, and keeps their buffer for the next ones.
    fn carry_out_effects(&mut self, id: ExchangeId, mut effects: Vec<Effect>) {
        // Prevents the removal of the exchange: a response may arrive immediately, before the last
        // message is sent.
        self.exchanges[id].pending += 1;
        for &effect in &effects {
            self.carry_out(id, effect);
        }
        self.exchanges[id].pending -= 1;

        effects.clear();
        self.exchanges.effects = effects;
        self.end_exchange(id);
    }

    #[inline]
    fn carry_out(&mut self, id: ExchangeId, effect: Effect) {
        match effect {
            Effect::Send {
                from,
                to,
                message,
                extra_delay,
                delivery,
            } => {
                let trip = MemberMessage { from, to, message };
                self.send(id, trip, extra_delay, delivery);
            }
            Effect::StartTimer { at, after, timer } => {
                if let Some(repeating) = RepeatingTimer::of_policy(timer) {
                    let namespace = self.exchanges[id].namespace;
                    self.context.budget.count_timer(namespace, repeating);
                }
                let event = Event::MessageAtMember(id, at, Message::Timer(timer));
                self.schedule_for_exchange(id, after, event);
            }
            Effect::AwaitLog { replica, target } => self.wait_at(id, replica, Awaited::Log(target)),
            Effect::BeginReplay { replica } => self.begin_replay(id, replica),
            Effect::AwaitReplay { replica } => self.await_replay(id, replica),
            Effect::Redirect { to } => {
                let stream = Purpose::Rerouted.of(self.exchanges[id].rng_stream);
                self.ask_other_replica(id, to, stream);
            }
            Effect::Applied { replica, key, held } => {
                let applied = Applied {
                    key,
                    replica,
                    held,
                    at: self.context.now(),
                };
                self.applied(self.exchanges[id].namespace, applied);
            }
            Effect::Commit => self.commit(id),
            Effect::Reply { version, read_at } => {
                self.attach_position(id);
                self.reply(id, Snapshot::of_replica(version, read_at));
            }
        }
    }

    /// Processes a version that a replica has received: wakes the exchanges that wait for it, and
    /// updates the clock of the replica, the trace and the observers.
    pub(crate) fn applied(&mut self, namespace: NamespaceIx, applied: Applied) {
        self.wake_after(namespace, &applied);

        let state = &mut self.namespaces[namespace];
        if let Some(clocks) = &mut state.clocks {
            clocks.observe(state.placement.at[applied.replica], applied.held.number());
        }
        if state.spec.has_faults && state.term_of(applied.replica) == state.terms.current() {
            state.lost_writes.note_stored(applied.key, applied.held);
        }
        if self.context.part == Part::Writes {
            state.log.applied.push(applied);
        }

        self.context
            .note(namespace, applied.key, || StepKind::Applied {
                replica: applied.replica,
                held: applied.held,
            });
        self.notify_observers(|observers, world| observers.applied(world, namespace, &applied));
    }
}
