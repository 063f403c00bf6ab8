//! A replicated log with majority consensus, as in Raft (Ongaro, Ousterhout, USENIX ATC 2014) or
//! Multi-Paxos. The leader sends each write to all voters, in order. A write commits when the
//! leader knows that a majority, including itself, has it in the log. The leader then applies it
//! and notifies the followers of the commit.
//!
//! When the leader fails, the new leader has every write that a majority had. A write without
//! majority acknowledgement to the old leader is lost, and its client times out. (Raft might still
//! commit it; its client cannot tell the difference.)

mod spec;

pub use spec::{ConsensusRead, ConsensusSpec};

use super::bounds::{self, Bounds};
use super::capabilities::{Capabilities, Coupling, Election, ReadPath};
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant, Timer};
use super::exchange::{Exchange, ExchangeKind, bit};
use super::names::KnownNames;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx, Span};

fn members(bits: u64) -> super::ReplicaSet {
    (0..64)
        .map(ReplicaIx)
        .filter(|&replica| bits & bit(replica) != 0)
        .collect()
}

/// A checked consensus policy.
#[derive(Clone, Debug)]
pub struct Consensus {
    leader: ReplicaIx,
    /// Bit sets of replicas.
    witnesses: u64,
    voters: u64,
    spec: ConsensusSpec,
}

impl Consensus {
    pub(super) fn new(
        spec: &ConsensusSpec,
        placement: &Placement,
        names: &KnownNames,
    ) -> Result<Consensus, ConfigError> {
        let count = placement.count();
        if count > 64 {
            let problem =
                format!("the namespace has {count} replicas; `consensus` supports at most 64");
            return Err(ConfigError::new("leader", problem));
        }
        let replica_at = |field, name: &String| {
            let at = (names.location)(name);
            let replica = placement.at.iter().position(|&replica| Some(replica) == at);
            replica.map(ReplicaIx::from_position).ok_or_else(|| {
                ConfigError::new(
                    field,
                    format!("`{name}` is not one of the namespace's replicas"),
                )
            })
        };
        let bit_set = |field, names: &[String]| -> Result<u64, ConfigError> {
            names
                .iter()
                .try_fold(0, |bits, name| match bit(replica_at(field, name)?) {
                    replica_bit if bits & replica_bit != 0 => {
                        Err(ConfigError::new(field, format!("`{name}` is listed twice")))
                    }
                    replica_bit => Ok(bits | replica_bit),
                })
        };
        let leader = replica_at("leader", &spec.leader)?;
        let (witnesses, learners) = (
            bit_set("witnesses", &spec.witnesses)?,
            bit_set("learners", &spec.learners)?,
        );
        if let Some(name) = spec
            .learners
            .iter()
            .find(|name| spec.witnesses.contains(name))
        {
            let problem = format!(
                "`{name}` is both a witness and a learner; remove it from one of the lists"
            );
            return Err(ConfigError::new("learners", problem));
        }
        if (witnesses | learners) & bit(leader) != 0 {
            let problem = format!(
                "the leader `{}` cannot be a witness or a learner; remove it from that list",
                spec.leader
            );
            return Err(ConfigError::new("leader", problem));
        }
        if let Some(lease) = spec.lease.filter(|&lease| lease > spec.election_timeout) {
            let timeout = spec.election_timeout;
            let problem = format!(
                "the lease of {lease} is longer than the election timeout of {timeout}, so two leaders could be \
                 active; set `lease` to at most {timeout}"
            );
            return Err(ConfigError::new("lease", problem));
        }
        if spec.election_timeout == Span::ZERO {
            let problem = "`election_timeout` must be longer than 0s";
            return Err(ConfigError::new("election_timeout", problem));
        }
        let problem = match spec.bounds {
            Some(_) if spec.reads != ConsensusRead::Local => {
                Some("`bounds` needs `reads = \"local\"`")
            }
            Some(bounds) if bounds.throttles_writers() => {
                Some("`waits = \"writer\"` needs `primary-backup`")
            }
            bounds => bounds.and_then(Bounds::problem),
        };
        if let Some(problem) = problem {
            return Err(ConfigError::new("bounds", problem));
        }
        let all_replicas = u64::MAX >> (64 - count);
        Ok(Consensus {
            leader,
            witnesses,
            voters: all_replicas & !learners,
            spec: spec.clone(),
        })
    }

    pub(super) fn coordinator(
        &self,
        kind: ExchangeKind,
        location: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        let replica = match (kind, self.spec.reads) {
            (
                ExchangeKind::Read,
                ConsensusRead::Follower | ConsensusRead::Local | ConsensusRead::Past(_),
            ) => self.nearest_reader(location, placement),
            _ => self.leader(placement),
        };
        placement.at[replica]
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        let replica = match exchange.kind {
            ExchangeKind::Write => {
                self.send_to_voters(Message::Store, Delivery::InOrder, context);
                return self.count_ack(exchange, context);
            }
            ExchangeKind::Read => self.reader(exchange, context.placement),
        };
        match self.spec.reads {
            ConsensusRead::Lease | ConsensusRead::Local => {
                bounds::read(
                    self.spec.bounds,
                    (replica, self.leader(context.placement)),
                    exchange,
                    context,
                );
            }
            ConsensusRead::Past(age) => self.read_past(replica, age, exchange, context),
            ConsensusRead::ReadIndex => {
                self.send_to_voters(Message::ConfirmLeader, Delivery::Independent, context);
                self.count_confirmation(exchange, context);
            }
            ConsensusRead::Log => {
                self.send_to_voters(Message::ConfirmLeader, Delivery::InOrder, context);
                self.count_confirmation(exchange, context);
            }
            ConsensusRead::Follower => {
                let leader = Participant::Replica(self.leader(context.placement));
                context.effects.push(Effect::send(
                    Participant::Coordinator,
                    leader,
                    Message::ReadIndex,
                ));
            }
        }
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match (at, message) {
            (Participant::Replica(replica), message) => {
                self.at_replica(replica, message, exchange, context);
            }
            (_, Message::ReadIndexReply(version)) => {
                let replica = self.reader(exchange, context.placement);
                context
                    .effects
                    .push(Effect::AwaitVersion { replica, version });
            }
            // A coordinator that lost its leadership ignores late responses: the voters have
            // notified it of the new leader.
            _ if !self.is_led_by(exchange.coordinator, context.placement) => {}
            (_, Message::Stored { .. }) => self.count_ack(exchange, context),
            (_, Message::LeaderConfirmed) => self.count_confirmation(exchange, context),
            (_, Message::Timer(Timer::WaitOver)) => self.commit(exchange, context),
            _ => {}
        }
    }

    fn at_replica(
        &self,
        replica: ReplicaIx,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        let from = Participant::Replica(replica);
        let reply = |message, delivery| Effect::Send {
            from,
            to: Participant::Coordinator,
            message,
            extra_delay: Span::ZERO,
            delivery,
        };
        match message {
            Message::Store => {
                context
                    .effects
                    .push(reply(Message::Stored { by: replica }, Delivery::InOrder));
            }
            Message::Apply => context.apply(replica, exchange.key, exchange.version),
            Message::ConfirmLeader if self.spec.reads == ConsensusRead::Log => {
                context
                    .effects
                    .push(reply(Message::LeaderConfirmed, Delivery::InOrder));
            }
            Message::ConfirmLeader => context
                .effects
                .push(reply(Message::LeaderConfirmed, Delivery::Independent)),
            // A former leader does not know the latest commits.
            Message::ReadIndex if replica != self.leader(context.placement) => {}
            Message::ReadIndex => {
                let version = context
                    .replicas
                    .version_at(replica, exchange.key, context.now);
                context.effects.push(reply(
                    Message::ReadIndexReply(version),
                    Delivery::Independent,
                ));
            }
            Message::CaughtUp => match self.spec.reads {
                ConsensusRead::Past(age) => self.read_past(replica, age, exchange, context),
                _ => context.reply_stored(replica, exchange.key),
            },
            _ => {}
        }
    }

    /// Answers with the version committed `age` ago, as soon as the replica has it.
    fn read_past(
        &self,
        replica: ReplicaIx,
        age: Span,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        let version = context
            .replicas
            .newest_at(exchange.key, context.now.before(age));
        context.effects.push(
            if context
                .replicas
                .version_at(replica, exchange.key, context.now)
                >= version
            {
                Effect::Reply {
                    version,
                    read_at: context.now,
                }
            } else {
                Effect::AwaitVersion { replica, version }
            },
        );
    }

    /// Counts one more voter that has the write in its log.
    fn count_ack(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        exchange.responses += 1;
        if exchange.responses != self.majority() {
            return;
        }
        match self.spec.commit_wait {
            Span::ZERO => self.commit(exchange, context),
            after => {
                context.effects.push(Effect::StartTimer {
                    at: Participant::Coordinator,
                    after,
                    timer: Timer::WaitOver,
                });
            }
        }
    }

    fn commit(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let leader = self.leader(context.placement);
        context.apply(leader, exchange.key, exchange.version);
        context.effects.push(Effect::Commit);
        context.effects.push(Effect::Reply {
            version: exchange.version,
            read_at: context.now,
        });
        let others = context
            .placement
            .replicas()
            .filter(|&replica| replica != leader);
        context.effects.extend(others.map(|replica| Effect::Send {
            from: Participant::Coordinator,
            to: Participant::Replica(replica),
            message: Message::Apply,
            extra_delay: self.spec.commit_notice,
            delivery: Delivery::InOrder,
        }));
    }

    /// Counts one more voter that has confirmed the leader.
    fn count_confirmation(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        exchange.responses += 1;
        if exchange.responses == self.majority() {
            context.reply_stored(self.leader(context.placement), exchange.key);
        }
    }

    /// The voters except the leader.
    pub(super) fn other_voters(
        &self,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + use<> {
        let (leader, voters) = (self.leader(placement), self.voters);
        placement
            .replicas()
            .filter(move |&voter| voter != leader && voters >> voter.0 & 1 == 1)
    }

    fn send_to_voters(&self, message: Message, delivery: Delivery, context: &mut PolicyContext) {
        let (from, extra_delay) = (Participant::Coordinator, Span::ZERO);
        let others = self
            .other_voters(context.placement)
            .map(Participant::Replica);
        context.effects.extend(others.map(|to| Effect::Send {
            from,
            to,
            message,
            extra_delay,
            delivery,
        }));
    }

    fn majority(&self) -> u16 {
        self.voters.count_ones() as u16 / 2 + 1
    }

    fn leader(&self, placement: &Placement) -> ReplicaIx {
        placement.leader.unwrap_or(self.leader)
    }

    fn is_led_by(&self, coordinator: LocationIx, placement: &Placement) -> bool {
        placement.at[self.leader(placement)] == coordinator
    }

    fn nearest_reader(&self, location: LocationIx, placement: &Placement) -> ReplicaIx {
        let nearest = placement.nearest[location].iter();
        let can_read = |replica: &&ReplicaIx| self.witnesses & bit(**replica) == 0;
        nearest
            .copied()
            .find(|replica| can_read(&replica))
            .unwrap_or(self.leader)
    }

    /// The replica that answers a read at this coordinator.
    fn reader(&self, exchange: &Exchange, placement: &Placement) -> ReplicaIx {
        match self.spec.reads {
            ConsensusRead::Lease | ConsensusRead::ReadIndex | ConsensusRead::Log => {
                self.leader(placement)
            }
            _ => self.nearest_reader(exchange.coordinator, placement),
        }
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: match self.spec.reads {
                ConsensusRead::Lease | ConsensusRead::Local => ReadPath::Local,
                ConsensusRead::ReadIndex | ConsensusRead::Log => ReadPath::AfterStep,
                ConsensusRead::Follower | ConsensusRead::Past(_) => ReadPath::OtherVersion,
            },
            reads_are_fresh: matches!(
                self.spec.reads,
                ConsensusRead::Lease | ConsensusRead::ReadIndex | ConsensusRead::Log
            ),
            coupled: match self.spec.reads {
                ConsensusRead::Follower => Some(Coupling::Waits),
                ConsensusRead::Past(_) => Some(Coupling::Past),
                ConsensusRead::Log => Some(Coupling::Ordered),
                ConsensusRead::ReadIndex => Some(Coupling::SharedConfirmations),
                ConsensusRead::Lease | ConsensusRead::Local => {
                    self.spec.bounds.map(|_| Coupling::Waits)
                }
            },
            keeps_history: matches!(self.spec.reads, ConsensusRead::Past(_))
                || self.spec.bounds.is_some_and(Bounds::needs_history),
            counts_versions: self
                .spec
                .bounds
                .is_some_and(|bounds| bounds.versions.is_some()),
            keeps_message_order: true,
            orders_writes: true,
            leader: Some(self.leader),
            resends_missed: true,
            election: Some(Election {
                timeout: self.spec.election_timeout,
                voters: members(self.voters),
                electable: members(self.voters & !self.witnesses),
                lease: match self.spec.reads {
                    ConsensusRead::Lease | ConsensusRead::Follower => {
                        Some(self.spec.lease.unwrap_or(self.spec.election_timeout))
                    }
                    _ => None,
                },
            }),
            ..Capabilities::DEFAULT
        }
    }

    #[inline]
    pub(super) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        ask(self.reader(exchange, placement));
        1
    }
}
