//! The registry of replication policies. To add one, add a file, its `mod` and an entry here.

use schemars::JsonSchema;
use serde::Deserialize;

use super::capabilities::Capabilities;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::fan_out::FanOut;
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::names::KnownNames;
use super::quorum::Coordinator;
use super::replicas::{ConfigError, Placement};
use crate::base::math::log2;
use crate::base::{KeyId, LocationIx, ReplicaIx, Span};
use crate::dist::Dist;
use crate::stats::HedgeAfter;

/// Lists all policies, and those whose isolated writes have a closed form.
macro_rules! registry {
    (isolated($($isolated:ident),*) $($(#[$doc:meta])* $module:ident::$policy:ident($spec:ident),)*) => {
        $(pub use super::$module::{$policy, $spec};)*

        /// Replication policy of a namespace.
        #[derive(Clone, Debug, Deserialize, JsonSchema)]
        #[serde(rename_all = "kebab-case", deny_unknown_fields)]
        pub enum ReplicationSpec {
            $($(#[$doc])* $policy($spec),)*
        }

        /// A replication policy, checked against its namespace.
        #[derive(Clone, Debug)]
        pub enum Policy {
            $($(#[$doc])* $policy($policy),)*
        }

        impl ReplicationSpec {
            /// Checks the parameters against the namespace's replicas.
            ///
            /// # Errors
            /// A parameter is invalid; the message gives the valid values.
            pub fn resolve(
                &self,
                placement: &Placement,
                names: &KnownNames,
            ) -> Result<Policy, ConfigError> {
                Ok(match self {
                    $(ReplicationSpec::$policy(spec) => Policy::$policy($policy::new(spec, placement, names)?),)*
                })
            }
        }

        impl Policy {
            /// The location that coordinates an operation which enters at `location`.
            #[inline]
            pub fn coordinator(&self, kind: ExchangeKind, location: LocationIx, placement: &Placement) -> LocationIx {
                match self {
                    $(Policy::$policy(policy) => policy.coordinator(kind, location, placement),)*
                }
            }

            /// Starts an exchange at its coordinator.
            pub fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
                match self {
                    $(Policy::$policy(policy) => policy.begin(exchange, context),)*
                }
            }

            /// Handles a message that arrives at `at`.
            pub fn receive(&self, at: Participant, message: Message, exchange: &mut Exchange, context: &mut PolicyContext) {
                match self {
                    $(Policy::$policy(policy) => policy.receive(at, message, exchange, context),)*
                }
            }

            /// The properties of the policy that other parts of the simulation need.
            pub fn capabilities(&self) -> Capabilities {
                match self {
                    $(Policy::$policy(policy) => policy.capabilities(),)*
                }
            }

            /// Calls `ask` for each replica that a read contacts. Returns the number of responses
            /// it waits for, 1 or more.
            #[inline]
            pub fn asked(&self, exchange: &Exchange, placement: &Placement, ask: impl FnMut(ReplicaIx)) -> u16 {
                match self {
                    $(Policy::$policy(policy) => policy.asked(exchange, placement, ask),)*
                }
            }

            /// Whether [`Policy::isolated_write`] supports this policy.
            pub fn is_isolable(&self) -> bool {
                match self {
                    $(Policy::$isolated(policy) => policy.is_isolable(),)*
                    _ => false,
                }
            }

            /// Computes when a write without concurrent writes is applied at each replica, and when
            /// it commits. `delay` returns the travel time of [`Message::Store`] to a replica and
            /// of [`Message::Stored`] back; it is called once per message.
            ///
            /// # Panics
            /// The policy does not support isolated writes, or does not send its writes to all
            /// replicas.
            pub fn isolated_write(
                &self,
                exchange: &Exchange,
                placement: &Placement,
                write: &mut IsolatedWrite,
                round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
            ) {
                match self {
                    $(Policy::$isolated(policy) => policy.isolated_write(exchange, placement, write, round_trip),)*
                    _ => panic!("only isolable policies draw isolated writes"),
                }
            }
        }
    };
}

impl ReplicationSpec {
    /// The location that the policy names in addition to the replicas, if any.
    pub fn named_location(&self) -> Option<&str> {
        match self {
            ReplicationSpec::Quorum(QuorumSpec {
                coordinator: Coordinator::At(name),
                ..
            })
            | ReplicationSpec::PrimaryBackup(PrimaryBackupSpec { primary: name, .. })
            | ReplicationSpec::Consensus(ConsensusSpec { leader: name, .. }) => Some(name),
            _ => None,
        }
    }
}

impl Policy {
    /// The current leader, if any.
    pub fn leader(&self, placement: &Placement) -> Option<ReplicaIx> {
        placement.leader.or(self.capabilities().leader)
    }

    /// Whether two replicas send each other writes while all are up.
    pub fn exchange_writes(&self, a: ReplicaIx, b: ReplicaIx, placement: &Placement) -> bool {
        match self {
            Policy::Stores(_) => false,
            _ if self.capabilities().relays => true,
            _ => self
                .leader(placement)
                .is_none_or(|leader| [a, b].contains(&leader)),
        }
    }

    /// Whether the coordinator's own replica reads and stores locally, without a message.
    pub fn coordinator_stores(&self) -> bool {
        !matches!(
            self,
            Policy::Quorum(_) | Policy::Stores(_) | Policy::Custom(_)
        )
    }

    /// The replicas that a leader asks to confirm its leadership; none without a leader.
    pub fn confirming_voters(&self, placement: &Placement) -> impl Iterator<Item = ReplicaIx> {
        let consensus = if let Policy::Consensus(consensus) = self {
            Some(consensus)
        } else {
            None
        };
        consensus
            .into_iter()
            .flat_map(|consensus| consensus.other_voters(placement))
    }

    /// Whether the coordinator rejects an operation, because it knows that too few replicas are
    /// available. Cassandra (`UnavailableException`) and Kafka (`NotEnoughReplicasException`) then
    /// store nothing. Other policies wait for the replicas to return, as PostgreSQL and etcd do.
    #[inline]
    pub fn rejects(&self, exchange: &Exchange, placement: &Placement) -> bool {
        // No replica has been down yet.
        !placement.down_since.is_empty()
            && match self {
                Policy::Quorum(quorum) => quorum.is_known_unreachable(exchange, placement),
                Policy::PrimaryBackup(policy) => policy.is_known_unreachable(exchange, placement),
                _ => false,
            }
    }

    /// Whether a write is resent until a replica that had no room for it has stored it. Followers
    /// always catch up this way. Quorum coordinators and central stores rely on repair instead.
    pub fn resends_writes(&self) -> bool {
        !matches!(
            self,
            Policy::Quorum(_) | Policy::Stores(_) | Policy::Custom(_)
        )
    }

    /// Whether replicas never receive writes that they miss in a fault, so that reads stay stale
    /// after it.
    pub fn keeps_gaps(&self) -> bool {
        matches!(self, Policy::Quorum(quorum) if quorum.keeps_gaps())
    }

    /// Whether replicas can forget a delete, and take an older value back.
    pub fn forgets_deletes(&self) -> bool {
        match self {
            Policy::Quorum(quorum) => quorum.forgets_deletes(),
            Policy::Gossip(gossip) => gossip.contacts().tombstones.is_some(),
            _ => false,
        }
    }

    /// The approximate number of replicas, nearest first, that have a write before its client
    /// receives the response.
    pub fn awaited(&self, replicas: u16) -> u16 {
        match self {
            Policy::Quorum(quorum) => quorum.w,
            Policy::Stores(stores) => stores.awaited(),
            Policy::PrimaryBackup(policy) => policy.awaited(replicas),
            Policy::Consensus(_) | Policy::Custom(_) => replicas / 2 + 1,
            Policy::MultiPrimary(_) | Policy::Gossip(_) | Policy::Single(_) => 1,
        }
    }

    /// The time until replicas lag as much as in steady state, without network delays; at most
    /// `max`.
    pub fn typical_lag(&self, replicas: u16, max: Span) -> Span {
        let lag_of = |fan_out: FanOut, lag: Option<&Dist<Span>>| {
            let lag = lag.map_or(0.0, |lag| 2.0 * lag.clamped_mean(max));
            fan_out.period() + Span::from_nanos_f64(lag)
        };
        match self {
            Policy::PrimaryBackup(policy) => lag_of(policy.fan_out(), policy.lag()),
            Policy::MultiPrimary(policy) => lag_of(policy.fan_out(), policy.lag()),
            // At best, each round of contacts doubles the number of replicas that have a write.
            Policy::Gossip(gossip) => {
                let contacts =
                    2.0 * log2(f64::from(replicas)) * gossip.contacts().every.as_nanos() as f64;
                Span::from_nanos_f64(contacts)
            }
            _ => Span::ZERO,
        }
    }

    /// Whether a replica may store a key.
    pub fn stores(&self, replica: ReplicaIx, key: KeyId, placement: &Placement) -> bool {
        if let Policy::Quorum(quorum) = self {
            quorum.stores(replica, key, placement)
        } else {
            true
        }
    }

    /// The number of replicas that may store a key.
    pub fn copies(&self, placement: &Placement) -> u16 {
        let stores_key = |&replica: &ReplicaIx| self.stores(replica, KeyId(0), placement);
        placement.replicas().filter(stores_key).count() as u16
    }

    /// Whether the latencies of earlier reads determine when a coordinator hedges a read.
    #[inline]
    pub fn hedges_by_quantile(&self) -> bool {
        matches!(self, Policy::Quorum(quorum) if matches!(quorum.hedge, Some(HedgeAfter::Quantile(_))))
    }

    /// Whether hints wait for one another, because their rate is limited.
    pub fn paces_hints(&self) -> bool {
        matches!(self, Policy::Quorum(quorum) if quorum.hints.as_ref().is_some_and(|hints| hints.rate.is_some()))
    }

    /// The replicas that a read contacts, in the coordinator's order of preference.
    pub fn asked_by_preference(
        &self,
        exchange: &Exchange,
        placement: &Placement,
    ) -> Vec<ReplicaIx> {
        let mut replicas = Vec::new();
        self.asked(exchange, placement, |replica| replicas.push(replica));
        let preferred = &placement.nearest[exchange.coordinator];
        replicas.sort_by_key(|replica| preferred.iter().position(|p| p == replica));
        replicas
    }
}

registry! {
    isolated(Quorum, PrimaryBackup, Stores)
    /// Leaderless quorum: writes go to all replicas and wait for W acknowledgements; reads wait for
    /// R responses.
    quorum::Quorum(QuorumSpec),
    /// Primary-backup: one replica orders all writes, and the others follow.
    primary_backup::PrimaryBackup(PrimaryBackupSpec),
    /// Multi-primary: every replica accepts writes and sends them to all others afterwards.
    multi_primary::MultiPrimary(MultiPrimarySpec),
    /// Consensus: a replicated log with a leader and majority agreement, as in Raft.
    consensus::Consensus(ConsensusSpec),
    /// Gossip: every replica accepts writes, and periodic contacts between replicas spread them.
    gossip::Gossip(GossipSpec),
    /// A single replica without followers.
    single::Single(SingleSpec),
    /// Central stores: a few stores are written in parallel; a write waits for the first, for k or
    /// for all of them.
    stores::Stores(StoresSpec),
    /// The name of a policy of your own, written in Rust. Only for programs that use edgelag as a
    /// library.
    custom::Custom(CustomSpec),
}
