//! Connections between the participants of exchanges. Messages over a connection arrive in the
//! order in which they were sent.

use rustc_hash::FxHashMap;

use crate::trial::MemberMessage;
use edgelag_core::base::{LocationIx, ReplicaIx, Span, Time};
use edgelag_core::model::replication::{Delivery, Participant};

/// One end of a connection: a coordinator by its location, or a replica.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Endpoint {
    Coordinator(LocationIx),
    Replica(ReplicaIx),
}

/// The latest message times of each connection.
#[derive(Default)]
pub(crate) struct Channels {
    /// The arrival time of the last message.
    last_arrival: FxHashMap<(Endpoint, Endpoint), Time>,
    /// The arrival time of the last commit notice. A notice waits for earlier messages, but later
    /// messages do not wait for a delayed notice.
    last_notice: FxHashMap<(Endpoint, Endpoint), Time>,
    /// The earliest departure of the next paced message.
    next_departure: FxHashMap<(Endpoint, Endpoint), Time>,
}

impl Channels {
    /// Registers a message and returns its arrival time: `at`, or later if an earlier message has
    /// not arrived by then.
    pub(crate) fn arrive(
        &mut self,
        coordinator: LocationIx,
        from: Participant,
        to: Participant,
        at: Time,
    ) -> Time {
        let connection = connection(coordinator, from, to);
        let last = self.last_arrival.entry(connection).or_insert(Time::MIN);
        *last = (*last).max(at);
        *last
    }

    /// The arrival time of an observer's message. It waits for earlier messages, but later messages
    /// do not wait for it.
    pub(crate) fn would_arrive(
        &self,
        coordinator: LocationIx,
        message: MemberMessage,
        delivery: Delivery,
        at: Time,
    ) -> Time {
        match delivery {
            Delivery::InOrder => {
                let last = self
                    .last_arrival
                    .get(&connection(coordinator, message.from, message.to))
                    .copied();
                last.map_or(at, |last| last.max(at))
            }
            Delivery::Independent | Delivery::Batched(_) | Delivery::Paced(_) => at,
        }
    }

    /// Registers a commit notice, by which a replica may apply a write, and returns its arrival
    /// time.
    pub(crate) fn notice(
        &mut self,
        coordinator: LocationIx,
        from: Participant,
        to: Participant,
        at: Time,
    ) -> Time {
        let connection = connection(coordinator, from, to);
        let last_arrival = self
            .last_arrival
            .get(&connection)
            .copied()
            .unwrap_or(Time::MIN);
        let last = self.last_notice.entry(connection).or_insert(Time::MIN);
        *last = (*last).max(at).max(last_arrival);
        *last
    }

    /// Registers a paced message that is ready at `at`. Returns when it leaves: at least `gap`
    /// after the previous one.
    pub(crate) fn leave(
        &mut self,
        coordinator: LocationIx,
        from: Participant,
        to: Participant,
        at: Time,
        gap: Span,
    ) -> Time {
        let next_departure = self
            .next_departure
            .entry(connection(coordinator, from, to))
            .or_insert(Time::MIN);
        let departure = (*next_departure).max(at);
        *next_departure = departure + gap;
        departure
    }
}

fn connection(coordinator: LocationIx, from: Participant, to: Participant) -> (Endpoint, Endpoint) {
    let endpoint = |node| match node {
        Participant::Coordinator => Endpoint::Coordinator(coordinator),
        Participant::Replica(replica) => Endpoint::Replica(replica),
    };
    (endpoint(from), endpoint(to))
}
