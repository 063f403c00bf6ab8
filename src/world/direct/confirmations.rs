//! Confirmations of the leadership, computed when they begin. Only the answer that completes a
//! majority decides anything, so only that one becomes an event.

use edgelag_core::base::{ReplicaIx, Span};
use edgelag_core::model::replication::{ExchangeKind, Message, Participant};

use crate::World;
use crate::event::{Event, ExchangeId};
use crate::priority;
use crate::replica::exchange::RunningExchange;
use crate::trial::{MemberMessage, Trial};

impl World<'_> {
    /// Lets the leader confirm its leadership for a read that it coordinates. Returns false if the
    /// read needs no confirmation, or if a fault may influence it.
    pub(crate) fn confirm_ahead(&mut self, id: ExchangeId) -> bool {
        let running = &mut self.exchanges[id];
        let state = &self.namespaces[running.namespace];
        if running.exchange.kind != ExchangeKind::Read
            || !state.confirms_ahead
            || self.context.active_faults().is_some()
        {
            return false;
        }

        let now = self.context.now();
        let arrivals = &mut self.direct.confirmation_arrivals;
        arrivals.clear();
        for voter in state.spec.policy.confirming_voters(&state.placement) {
            arrivals.push(now + confirmation_round_trip(self.context.trial, running, voter));
        }
        arrivals.sort_unstable();

        let Some(&last) = arrivals.last() else {
            return false;
        };
        if last >= self.context.steady_until {
            return false;
        }

        // With the leader's own vote, half of the other voters make a majority. That vote and all
        // answers before the deciding one count at once.
        let needed = arrivals.len().div_ceil(2);
        let decided = arrivals[needed - 1];
        running.exchange.responses = needed as u16;
        running.pending += 1;

        // The read has no other confirmation as an event, so it takes the first rank.
        let rank = priority::rank_of_confirmation(running.rank, ReplicaIx(0));
        let event = Event::MessageAtMember(id, Participant::Coordinator, Message::LeaderConfirmed);
        self.context
            .pending
            .schedule_ranked(decided, priority::READ_ANSWER, rank, event);
        true
    }
}

/// The time from the leader's question to a voter until its answer is back.
#[inline]
fn confirmation_round_trip(trial: &Trial, read: &RunningExchange, voter: ReplicaIx) -> Span {
    let spec = &trial.case.namespaces[read.namespace];
    let leader = read.exchange.coordinator;

    let question = MemberMessage {
        from: Participant::Coordinator,
        to: Participant::Replica(voter),
        message: Message::ConfirmLeader,
    };
    let answer = MemberMessage {
        from: Participant::Replica(voter),
        to: Participant::Coordinator,
        message: Message::LeaderConfirmed,
    };

    trial.member_delay(spec, leader, question, read.rng_stream)
        + trial.member_delay(spec, leader, answer, read.rng_stream)
}
