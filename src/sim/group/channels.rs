//! Connections between the participants of exchanges. Messages over a connection arrive in the
//! order in which they were sent.

use rustc_hash::FxHashMap;

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::replication::{Delivery, Participant};

use crate::trial::MemberMessage;

/// One end of a connection: a coordinator by its location, or a replica.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Node {
    Coordinator(LocationIx),
    Replica(ReplicaIx),
}

impl Node {
    fn new(participant: Participant, coordinator: LocationIx) -> Node {
        match participant {
            Participant::Coordinator => Node::Coordinator(coordinator),
            Participant::Replica(replica) => Node::Replica(replica),
        }
    }
}

/// One direction of a connection. All exchanges of a namespace share it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Channel {
    from: Node,
    to: Node,
}

impl Channel {
    /// The channel that carries a message of an exchange with this coordinator.
    pub(crate) fn for_message(message: MemberMessage, coordinator: LocationIx) -> Channel {
        Channel {
            from: Node::new(message.from, coordinator),
            to: Node::new(message.to, coordinator),
        }
    }
}

/// The latest message times of each channel.
#[derive(Default)]
pub(crate) struct Channels {
    /// The arrival time of the last message.
    arrivals: FxHashMap<Channel, Time>,
    /// The arrival time of the last commit notice.
    notices: FxHashMap<Channel, Time>,
    /// Until when the last message waits at its sender. Kept only if there are faults.
    departures: FxHashMap<Channel, Time>,
}

impl Channels {
    /// Registers a message and returns its arrival time: `at`, or later if an earlier message has
    /// not arrived by then.
    pub(crate) fn send_in_order(&mut self, channel: Channel, at: Time) -> Time {
        let last = self.arrivals.entry(channel).or_insert(Time::MIN);
        *last = (*last).max(at);
        *last
    }

    /// Registers a commit notice, by which a replica may apply a write, and returns its arrival
    /// time. It waits for earlier messages and notices, but only later notices wait for it.
    pub(crate) fn send_notice(&mut self, channel: Channel, at: Time) -> Time {
        let at = self.after_earlier_messages(channel, at);
        let last = self.notices.entry(channel).or_insert(Time::MIN);
        *last = (*last).max(at);
        *last
    }

    /// Until when earlier messages keep a new one at its sender.
    pub(crate) fn busy_until(&self, channel: Channel, delivery: Delivery) -> Time {
        let until = match delivery {
            Delivery::InOrder => self.departures.get(&channel),
            Delivery::Independent | Delivery::Batched(_) => None,
        };
        until.copied().unwrap_or(Time::MIN)
    }

    /// Registers that a message which is delivered in order waits at its sender until `at`.
    pub(crate) fn hold_until(&mut self, channel: Channel, at: Time) {
        self.departures.insert(channel, at);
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
                self.after_earlier_messages(Channel::for_message(message, coordinator), at)
            }
            Delivery::Independent | Delivery::Batched(_) => at,
        }
    }

    /// `at`, or the arrival of the last message over a channel if that is later.
    fn after_earlier_messages(&self, channel: Channel, at: Time) -> Time {
        match self.arrivals.get(&channel) {
            Some(&last) => last.max(at),
            None => at,
        }
    }
}
