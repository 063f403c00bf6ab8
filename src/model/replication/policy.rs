//! The list of all replication policies, and what the rest of the program can ask about each.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{KeyId, LocationIx, ReplicaIx, Span};

use super::asker::{Asker, Destination};
use super::bounds::{Bounds, WhoWaits};
use super::capabilities::Capabilities;
use super::config::ConfigError;
use super::consensus::{Consensus, ConsensusSpec};
use super::context::PolicyContext;
use super::custom::{Custom, CustomPolicies, CustomSpec};
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::fan_out::PollTimer;
use super::gossip::{Gossip, GossipSpec};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::key_homes::KeyOrigins;
use super::lags::{LongestOf, ReplicaLags};
use super::multi_primary::{MultiPrimary, MultiPrimarySpec};
use super::placement::Placement;
use super::primary_backup::{PrimaryBackup, PrimaryBackupSpec};
use super::protocol::Protocol;
use super::quorum::{Coordinator, Quorum, QuorumSpec};
use super::single::{Single, SingleSpec};
use super::stores::{Stores, StoresSpec};
use crate::hedge_delay::HedgeAfter;

/// Replication policy of a namespace.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ReplicationSpec {
    /// Leaderless quorum: writes go to all replicas and wait for W acknowledgements; reads wait for
    /// R responses.
    Quorum(QuorumSpec),
    /// Primary-backup: one replica orders all writes, and the others follow.
    PrimaryBackup(PrimaryBackupSpec),
    /// Multi-primary: every replica accepts writes and sends them to all others afterwards.
    MultiPrimary(MultiPrimarySpec),
    /// Consensus: a replicated log with a leader and majority agreement, as in Raft.
    Consensus(ConsensusSpec),
    /// Gossip: every replica accepts writes, and periodic contacts between replicas spread them.
    Gossip(GossipSpec),
    /// A single copy of each key, without followers.
    Single(SingleSpec),
    /// Central stores: a few stores are written in parallel; a write waits for the first, for k or
    /// for all of them.
    Stores(StoresSpec),
    /// The name of a policy of your own, written in Rust. Only for programs that use edgelag as a
    /// library.
    Custom(CustomSpec),
}

/// What the parameters of a replication policy can refer to.
pub struct PolicyNames<'a> {
    /// Finds a location of the scenario.
    pub location: &'a dyn Fn(&str) -> Option<LocationIx>,
    /// The policies that the program has added.
    pub policies: &'a CustomPolicies,
    /// Finds out where the keys of the namespace are created.
    pub key_origins: &'a dyn Fn() -> KeyOrigins,
}

impl ReplicationSpec {
    /// Checks the parameters against the namespace's replicas.
    ///
    /// # Errors
    /// A parameter is invalid; the message gives the valid values.
    pub fn resolve(
        &self,
        placement: &Placement,
        names: &PolicyNames,
    ) -> Result<Policy, ConfigError> {
        match self {
            Self::Quorum(spec) => Quorum::new(spec, placement, names.location).map(Policy::Quorum),
            Self::PrimaryBackup(spec) => {
                PrimaryBackup::new(spec, placement, names.location).map(Policy::PrimaryBackup)
            }
            Self::MultiPrimary(spec) => {
                MultiPrimary::new(spec, placement, names.location).map(Policy::MultiPrimary)
            }
            Self::Consensus(spec) => {
                Consensus::new(spec, placement, names.location).map(Policy::Consensus)
            }
            Self::Gossip(spec) => Gossip::new(spec, placement).map(Policy::Gossip),
            Self::Single(spec) => {
                Single::new(spec, placement, names.key_origins).map(Policy::Single)
            }
            Self::Stores(spec) => Stores::new(spec, placement).map(Policy::Stores),
            Self::Custom(spec) => Custom::new(spec, placement, names.policies).map(Policy::Custom),
        }
    }

    /// The location that the policy names in addition to the replicas, if any.
    pub fn named_location(&self) -> Option<&str> {
        match self {
            Self::Quorum(spec) => match &spec.coordinator {
                Coordinator::At(name) => Some(name),
                Coordinator::Nearest | Coordinator::Local => None,
            },
            Self::PrimaryBackup(spec) => Some(&spec.primary),
            Self::Consensus(spec) => Some(&spec.leader),
            _ => None,
        }
    }
}

/// A replication policy, checked against its namespace.
#[derive(Clone, Debug)]
pub enum Policy {
    /// From [`ReplicationSpec::Quorum`].
    Quorum(Quorum),
    /// From [`ReplicationSpec::PrimaryBackup`].
    PrimaryBackup(PrimaryBackup),
    /// From [`ReplicationSpec::MultiPrimary`].
    MultiPrimary(MultiPrimary),
    /// From [`ReplicationSpec::Consensus`].
    Consensus(Consensus),
    /// From [`ReplicationSpec::Gossip`].
    Gossip(Gossip),
    /// From [`ReplicationSpec::Single`].
    Single(Single),
    /// From [`ReplicationSpec::Stores`].
    Stores(Stores),
    /// From [`ReplicationSpec::Custom`].
    Custom(Custom),
}

/// Evaluates `$call` with `$protocol` bound to the [`Protocol`] inside a [`Policy`]. Unlike a trait
/// object, the `match` lets the compiler inline the calls that each operation makes.
macro_rules! dispatch {
    ($policy:expr, $protocol:ident => $call:expr) => {
        match $policy {
            Policy::Quorum($protocol) => $call,
            Policy::PrimaryBackup($protocol) => $call,
            Policy::MultiPrimary($protocol) => $call,
            Policy::Consensus($protocol) => $call,
            Policy::Gossip($protocol) => $call,
            Policy::Single($protocol) => $call,
            Policy::Stores($protocol) => $call,
            Policy::Custom($protocol) => $call,
        }
    };
}

impl Policy {
    /// The properties of the policy that other parts of the simulation need.
    pub fn capabilities(&self) -> Capabilities {
        dispatch!(self, protocol => protocol.capabilities())
    }

    /// Draws one of [`Protocol::destinations`]. Other modules use [`Policy::route`].
    #[inline]
    pub(super) fn destination(
        &self,
        kind: ExchangeKind,
        key: KeyId,
        asker: Asker,
        placement: &Placement,
    ) -> Destination {
        let from = asker.location;
        dispatch!(self, protocol => asker.choose(protocol.destinations(kind, key, from, placement)))
    }

    /// Visits all of [`Protocol::destinations`]. Other modules use [`Policy::possible_routes`].
    #[inline]
    pub(super) fn for_each_destination(
        &self,
        kind: ExchangeKind,
        key: KeyId,
        from: LocationIx,
        placement: &Placement,
        visit: impl FnMut(Destination),
    ) {
        dispatch!(self, protocol => {
            protocol.destinations(kind, key, from, placement).for_each(visit);
        });
    }

    /// Starts an exchange at its coordinator.
    pub fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        dispatch!(self, protocol => protocol.begin(exchange, context));
    }

    /// Handles a message that arrives at the participant `at`, or a timer that expires there.
    pub fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        dispatch!(self, protocol => protocol.receive(at, message, exchange, context));
    }

    /// See [`Protocol::for_each_read_target`]. Other modules use `Route::for_each_asked`.
    #[inline]
    pub(super) fn for_each_read_target(
        &self,
        read: &Exchange,
        placement: &Placement,
        ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        dispatch!(self, protocol => protocol.for_each_read_target(read, placement, ask))
    }

    /// Whether the coordinator rejects an operation, because it knows that too few replicas are
    /// available. Cassandra (`UnavailableException`) and Kafka (`NotEnoughReplicasException`) then
    /// store nothing. Other policies wait for the replicas to return, as PostgreSQL and etcd do.
    #[inline]
    pub fn rejects(&self, exchange: &Exchange, placement: &Placement) -> bool {
        // No replica has been down yet.
        if placement.down_since.is_empty() {
            return false;
        }

        match self {
            Policy::Quorum(quorum) => quorum.lacks_replicas(exchange, placement),
            Policy::PrimaryBackup(policy) => policy.lacks_backups(exchange, placement),
            _ => false,
        }
    }

    /// Whether [`Policy::compute_isolated_write`] supports this policy with these parameters.
    pub fn is_isolable(&self) -> bool {
        match self {
            Policy::Quorum(quorum) => quorum.is_isolable(),
            Policy::PrimaryBackup(policy) => policy.is_isolable(),
            Policy::Stores(stores) => stores.is_isolable(),
            _ => false,
        }
    }

    /// Computes when a write without concurrent writes is applied at each replica, and when it
    /// commits. `round_trip` returns the travel time of [`Message::Store`] to a replica and of
    /// [`Message::Stored`] back; it is called once for each replica that receives a message.
    ///
    /// # Panics
    /// The policy has no closed form for isolated writes; see [`Policy::is_isolable`].
    pub fn compute_isolated_write(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        write: &mut IsolatedWrite,
        round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        match self {
            Policy::Quorum(quorum) => quorum.compute_isolated_write(placement, write, round_trip),
            Policy::PrimaryBackup(policy) => {
                policy.compute_isolated_write(exchange, placement, write, round_trip);
            }
            Policy::Stores(stores) => {
                stores.compute_isolated_write(exchange, placement, write, round_trip);
            }
            _ => panic!("cannot compute an isolated write of a policy that is not isolable"),
        }
    }

    /// The current leader; `None` if the policy has none.
    pub fn leader(&self, placement: &Placement) -> Option<ReplicaIx> {
        placement.leader.or(self.capabilities().leader)
    }

    /// The leader that a location turns to. In a partition, this can be a replaced primary.
    pub(crate) fn leader_for(
        &self,
        location: LocationIx,
        placement: &Placement,
    ) -> Option<ReplicaIx> {
        placement
            .leader_for(location)
            .or(self.capabilities().leader)
    }

    /// Whether the coordinator's own replica reads and stores locally, without a message.
    pub fn coordinator_stores(&self) -> bool {
        !matches!(
            self,
            Policy::Quorum(_) | Policy::Stores(_) | Policy::Custom(_)
        )
    }

    /// Whether the sender repeats a write that an overloaded replica has refused, until the replica
    /// has stored it. Followers always catch up this way. Quorum coordinators and central stores
    /// rely on repair instead.
    pub fn resends_writes(&self) -> bool {
        !matches!(
            self,
            Policy::Quorum(_) | Policy::Stores(_) | Policy::Custom(_)
        )
    }

    /// Whether reads can stay stale after a fault, because replicas never receive the writes that
    /// they have missed.
    pub fn keeps_gaps(&self) -> bool {
        matches!(self, Policy::Quorum(quorum) if quorum.keeps_gaps())
    }

    /// Whether replicas can forget a delete, and take an older value back.
    pub fn forgets_deletes(&self) -> bool {
        match self {
            Policy::Quorum(quorum) => quorum.forgets_deletes(),
            Policy::Gossip(gossip) => gossip.forgets_deletes(),
            _ => false,
        }
    }

    /// Whether the latencies of earlier reads determine when a coordinator hedges a read.
    #[inline]
    pub fn hedges_by_quantile(&self) -> bool {
        matches!(self.hedge(), Some(HedgeAfter::Quantile(_)))
    }

    /// When a coordinator asks a further replica for a slow read; `None` if it never does.
    #[inline]
    pub fn hedge(&self) -> Option<HedgeAfter> {
        match self {
            Policy::Quorum(quorum) => quorum.hedge(),
            _ => None,
        }
    }

    /// The longest time after its return until a replica gets its hints; zero without hints.
    pub fn wait_for_hints(&self) -> Span {
        match self {
            Policy::Quorum(quorum) => quorum.wait_for_hints(),
            _ => Span::ZERO,
        }
    }

    /// Whether chance decides which replicas a coordinator asks for a read, so that one
    /// [`Route`](super::Route) does not list all that may answer.
    pub fn may_ask_any_replica(&self, placement: &Placement) -> bool {
        match self {
            Policy::Quorum(quorum) if quorum.varies_read_targets() => true,
            Policy::Custom(_) => true,
            _ => placement.has_ties(),
        }
    }

    /// How old the state is that reads return, if they read the past.
    pub fn age_of_reads(&self) -> Option<Span> {
        match self {
            Policy::Consensus(consensus) => consensus.age_of_reads(),
            _ => None,
        }
    }

    /// Whether a follower answers a read after it has applied all that the leader had committed.
    pub(crate) fn reads_at_synchronised_followers(&self) -> bool {
        matches!(self, Policy::Consensus(consensus) if consensus.synchronises_followers())
    }

    /// The time from a commit until the leader sends the notice of it.
    pub fn commit_notice(&self) -> Span {
        match self {
            Policy::Consensus(consensus) => consensus.commit_notice(),
            _ => Span::ZERO,
        }
    }

    /// Whether a replica can lack a write for as long as nobody reads or writes its key, so that
    /// its state depends on more than the last writes.
    pub(crate) fn lacks_writes_until_used(&self, has_faults: bool) -> bool {
        match self {
            Policy::Quorum(quorum) => quorum.lacks_writes_until_used(has_faults),
            Policy::Stores(stores) => stores.relies_on_reads(),
            Policy::PrimaryBackup(_)
            | Policy::MultiPrimary(_)
            | Policy::Consensus(_)
            | Policy::Gossip(_)
            | Policy::Single(_)
            | Policy::Custom(_) => false,
        }
    }

    /// How far followers that answer reads may be behind, if that is limited.
    pub(crate) fn bounds(&self) -> Option<Bounds> {
        match self {
            Policy::PrimaryBackup(policy) => policy.bounds(),
            Policy::Consensus(consensus) => consensus.bounds(),
            _ => None,
        }
    }

    /// Whether a follower that exceeds its bounds sends reads to the leader.
    pub(crate) fn redirects_reads(&self) -> bool {
        let bounds = self.bounds();
        bounds.is_some_and(|bounds| bounds.waits == WhoWaits::Nobody)
    }

    /// The lags of the followers; `None` if the policy has no such settings.
    #[inline]
    pub fn lags(&self) -> Option<&ReplicaLags> {
        match self {
            Policy::PrimaryBackup(policy) => Some(policy.lags()),
            Policy::MultiPrimary(policy) => Some(policy.lags()),
            Policy::Consensus(policy) => Some(policy.lags()),
            _ => None,
        }
    }

    /// The time until replicas lag as much as in steady state, without network delays. Random lags
    /// count as at most `max`, so that a heavy tail has a mean.
    pub fn typical_lag(&self, replica_count: u16, max: Span) -> Span {
        match self {
            Policy::PrimaryBackup(policy) => policy.typical_lag(max),
            Policy::MultiPrimary(policy) => policy.typical_lag(max),
            Policy::Consensus(policy) => policy.lags().typical(max),
            Policy::Gossip(gossip) => gossip.typical_lag(replica_count),
            Policy::Quorum(_) | Policy::Single(_) | Policy::Stores(_) | Policy::Custom(_) => {
                Span::ZERO
            }
        }
    }

    /// The longest time from a commit until all replicas have the write, without faults and network
    /// delays; [`Span::MAX`] if none is known.
    pub fn longest_lag(&self) -> Span {
        self.longest_lag_with(&Dist::most)
    }

    /// As [`Policy::longest_lag`], but about one of this many `writes` may take longer.
    pub fn rare_lag(&self, writes: f64) -> Span {
        match self {
            Policy::Quorum(_) if self.capabilities().reaches_all => Span::ZERO,
            Policy::Stores(stores) => stores.rare_lag(writes),
            _ => self.longest_lag_with(&|lag| lag.rare(writes)),
        }
    }

    fn longest_lag_with(&self, longest: LongestOf) -> Span {
        match self {
            Policy::PrimaryBackup(policy) => policy.longest_lag(longest),
            Policy::MultiPrimary(policy) => policy.longest_lag(longest),
            Policy::Consensus(policy) => policy.lags().longest(longest),
            Policy::Single(_) => Span::ZERO,
            Policy::Quorum(_) | Policy::Gossip(_) | Policy::Stores(_) | Policy::Custom(_) => {
                Span::MAX
            }
        }
    }

    /// When replicas poll for new writes; `None` if writes are sent to them unasked.
    pub fn poll_timer(&self) -> Option<PollTimer> {
        match self {
            Policy::PrimaryBackup(policy) => policy.poll_timer(),
            Policy::MultiPrimary(policy) => policy.poll_timer(),
            _ => None,
        }
    }

    /// Whether a replica may store a key. A quorum and `single` can have fewer copies than
    /// replicas.
    pub fn may_store(&self, replica: ReplicaIx, key: KeyId, placement: &Placement) -> bool {
        match self {
            Policy::Quorum(quorum) => quorum.may_store(replica, key, placement),
            Policy::Single(single) => single.home_of(key) == replica,
            _ => true,
        }
    }

    /// The number of replicas that may store a key, which is the same for all keys.
    pub fn copies_per_key(&self, placement: &Placement) -> u16 {
        let holders = placement
            .replicas()
            .filter(|&replica| self.may_store(replica, KeyId(0), placement));

        holders.count() as u16
    }
}
