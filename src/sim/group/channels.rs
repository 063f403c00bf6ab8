//! Enforces FIFO delivery on connections between coordinators and replicas. A slow message delays
//! the ones behind it (head-of-line blocking).

use rustc_hash::FxHashMap;

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::replication::{Delivery, Participant};

use crate::trial::MemberMessage;

/// A connection endpoint. Coordinators are identified by location.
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

/// One direction of a connection, shared by all replica ops in a namespace.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Channel {
    from: Node,
    to: Node,
}

impl Channel {
    /// Returns the channel that carries `message` for a replica op run by `coordinator`.
    pub(crate) fn for_message(message: MemberMessage, coordinator: LocationIx) -> Channel {
        Channel {
            from: Node::new(message.from, coordinator),
            to: Node::new(message.to, coordinator),
        }
    }
}

/// The latest departure and arrival times per channel, used to keep messages in order.
#[derive(Default)]
pub(crate) struct Channels {
    /// The latest message's arrival time.
    arrivals: FxHashMap<Channel, Time>,
    /// The latest commit notice's arrival time.
    notices: FxHashMap<Channel, Time>,
    /// When the latest message leaves its sender. Tracked only in trials with faults.
    departures: FxHashMap<Channel, Time>,
}

impl Channels {
    /// Records a message due to arrive at `at` and returns its actual arrival time, which is later
    /// if an earlier message blocks it.
    pub(crate) fn send_in_order(&mut self, channel: Channel, at: Time) -> Time {
        let last = self.arrivals.entry(channel).or_insert(Time::MIN);
        *last = (*last).max(at);
        *last
    }

    /// Records a commit notice, which lets a replica apply a write, and returns its arrival time. A
    /// notice waits behind all earlier traffic but blocks only later notices.
    pub(crate) fn send_notice(&mut self, channel: Channel, at: Time) -> Time {
        let at = self.after_earlier_messages(channel, at);
        let last = self.notices.entry(channel).or_insert(Time::MIN);
        *last = (*last).max(at);
        *last
    }

    /// Returns when the sender's backlog on `channel` clears, or `Time::MIN` if no backlog was
    /// recorded or `delivery` is unordered.
    pub(crate) fn busy_until(&self, channel: Channel, delivery: Delivery) -> Time {
        let until = match delivery {
            Delivery::InOrder => self.departures.get(&channel),
            Delivery::Independent | Delivery::Batched(_) => None,
        };
        until.copied().unwrap_or(Time::MIN)
    }

    /// Records that an in-order message is held at its sender until `at`.
    pub(crate) fn hold_until(&mut self, channel: Channel, at: Time) {
        self.departures.insert(channel, at);
    }

    /// Returns when an observer's message would arrive. The message waits behind earlier traffic
    /// but isn't recorded, so it never blocks later traffic.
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

    /// Returns the later of `at` and the latest message arrival on `channel`.
    fn after_earlier_messages(&self, channel: Channel, at: Time) -> Time {
        match self.arrivals.get(&channel) {
            Some(&last) => last.max(at),
            None => at,
        }
    }
}
