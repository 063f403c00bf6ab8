//! The list of all replication policies, and the dispatch to them.

use std::sync::Arc;

use schemars::{JsonSchema, Schema, json_schema};
use serde::de::value::MapDeserializer;
use serde::{Deserialize, Deserializer};

use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx};

use super::capabilities::Capabilities;
use super::config::ConfigError;
use super::consensus::{Consensus, ConsensusSpec};
use super::context::PolicyContext;
use super::custom::{CustomPolicies, CustomProtocol, CustomSpec};
use super::effect::{Message, Participant};
use super::fan_out::WriteRates;
use super::gossip::{Gossip, GossipSpec};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::key_homes::KeyOrigins;
use super::multi_primary::{MultiPrimary, MultiPrimarySpec};
use super::placement::Placement;
use super::primary_backup::{PrimaryBackup, PrimaryBackupSpec};
use super::protocol::Protocol;
use super::quorum::{Coordinator, Quorum, QuorumSpec};
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::{Destination, Requester};
use super::single::{SingleCopy, SingleSpec};
use super::stores::{Stores, StoresSpec};

/// Replication policy of a namespace. The name alone, as in `replication = "quorum"`, selects a
/// policy with all its defaults.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(transform = add_bare_names)]
pub enum ReplicationSpec {
    /// Leaderless quorum: writes go to all replicas and wait for W acknowledgments; reads wait for
    /// R responses.
    Quorum(#[serde(deserialize_with = "parameters_or_defaults")] QuorumSpec),
    /// Primary-backup: one replica orders all writes, and the others follow.
    PrimaryBackup(#[serde(deserialize_with = "parameters_or_defaults")] PrimaryBackupSpec),
    /// Multi-primary: every replica accepts writes and sends them to all others afterward.
    MultiPrimary(#[serde(deserialize_with = "parameters_or_defaults")] MultiPrimarySpec),
    /// Consensus: a replicated log with a leader and majority agreement, as in Raft.
    Consensus(#[serde(deserialize_with = "parameters_or_defaults")] ConsensusSpec),
    /// Gossip: every replica accepts writes, and periodic contacts between replicas spread them.
    Gossip(GossipSpec),
    /// A single copy of each key, without followers.
    Single(#[serde(deserialize_with = "parameters_or_defaults")] SingleSpec),
    /// Central stores: a few stores are written in parallel; a write waits for the first, for k or
    /// for all of them.
    Stores(StoresSpec),
    /// The name of a custom policy written in Rust. Only for programs that use edgelag as a
    /// library.
    Custom(CustomSpec),
}

/// The policies whose parameters all have defaults.
const BARE_NAMES: [&str; 5] = [
    "quorum",
    "primary-backup",
    "multi-primary",
    "consensus",
    "single",
];

/// Reads the parameters of a policy. A bare name has none, which equals an empty table.
fn parameters_or_defaults<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    match Option::deserialize(deserializer)? {
        Some(parameters) => Ok(parameters),
        None => T::deserialize(MapDeserializer::new(std::iter::empty::<(&str, &str)>())),
    }
}

fn add_bare_names(schema: &mut Schema) {
    let choices = schema
        .get_mut("oneOf")
        .and_then(|value| value.as_array_mut());
    let choices = choices.expect("an enum has choices");
    for name in BARE_NAMES {
        let description = format!("`{name}` with all its defaults.");
        let choice = json_schema!({ "description": description, "type": "string", "const": name });
        choices.push(choice.to_value());
    }
}

/// What the parameters of a replication policy can refer to.
pub struct PolicyNames<'a> {
    /// Finds a location of the scenario.
    pub location: &'a dyn Fn(&str) -> Option<LocationIx>,
    /// The policies that the program has added.
    pub policies: &'a CustomPolicies,
    /// Finds out where the keys of the namespace are created.
    pub key_origins: &'a dyn Fn() -> KeyOrigins,
    /// Finds out how often each location writes to the namespace.
    pub write_rates: &'a dyn Fn() -> Arc<dyn WriteRates>,
}

impl ReplicationSpec {
    /// The policy of a namespace with one replica, unless the scenario names another one.
    pub fn single_copy() -> ReplicationSpec {
        ReplicationSpec::Single(SingleSpec::default())
    }

    /// Checks the parameters against the namespace's replicas.
    ///
    /// # Errors
    /// A parameter is invalid; the message gives the valid values.
    pub fn resolve(
        &self,
        placement: &Placement,
        names: &PolicyNames,
    ) -> Result<Policy, ConfigError> {
        let kind = match self {
            Self::Quorum(spec) => {
                Quorum::new(spec, placement, names.location).map(PolicyKind::Quorum)
            }
            Self::PrimaryBackup(spec) => {
                PrimaryBackup::new(spec, placement, names.location, names.write_rates)
                    .map(PolicyKind::PrimaryBackup)
            }
            Self::MultiPrimary(spec) => {
                MultiPrimary::new(spec, placement, names.location).map(PolicyKind::MultiPrimary)
            }
            Self::Consensus(spec) => {
                Consensus::new(spec, placement, names.location).map(PolicyKind::Consensus)
            }
            Self::Gossip(spec) => Gossip::new(spec, placement).map(PolicyKind::Gossip),
            Self::Single(spec) => {
                SingleCopy::new(spec, placement, names.key_origins).map(PolicyKind::Single)
            }
            Self::Stores(spec) => Stores::new(spec, placement).map(PolicyKind::Stores),
            Self::Custom(spec) => {
                CustomProtocol::new(spec, placement, names.policies).map(PolicyKind::Custom)
            }
        }?;

        Ok(Policy::new(kind))
    }

    /// The location that the policy names in addition to the replicas, if any.
    pub fn named_location(&self) -> Option<&str> {
        match self {
            Self::Quorum(spec) => match &spec.coordinator {
                Coordinator::At(name) => Some(name),
                Coordinator::Nearest | Coordinator::Local => None,
            },
            Self::PrimaryBackup(spec) => spec.primary.as_deref(),
            Self::Consensus(spec) => spec.leader.as_deref(),
            Self::MultiPrimary(_)
            | Self::Gossip(_)
            | Self::Single(_)
            | Self::Stores(_)
            | Self::Custom(_) => None,
        }
    }
}

/// A replication policy, checked against its namespace.
#[derive(Clone, Debug)]
pub struct Policy {
    kind: PolicyKind,
    pub(super) capabilities: Capabilities,
}

/// Which policy a [`Policy`] is, with its parameters.
#[derive(Clone, Debug)]
pub enum PolicyKind {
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
    Single(SingleCopy),
    /// From [`ReplicationSpec::Stores`].
    Stores(Stores),
    /// From [`ReplicationSpec::Custom`].
    Custom(CustomProtocol),
}

/// Evaluates `$call` with `$protocol` bound to the [`Protocol`] inside a [`PolicyKind`]. Unlike a
/// trait object, the `match` lets the compiler inline the calls that each operation makes.
macro_rules! dispatch {
    ($policy:expr, $protocol:ident => $call:expr) => {
        match $policy {
            PolicyKind::Quorum($protocol) => $call,
            PolicyKind::PrimaryBackup($protocol) => $call,
            PolicyKind::MultiPrimary($protocol) => $call,
            PolicyKind::Consensus($protocol) => $call,
            PolicyKind::Gossip($protocol) => $call,
            PolicyKind::Single($protocol) => $call,
            PolicyKind::Stores($protocol) => $call,
            PolicyKind::Custom($protocol) => $call,
        }
    };
}

impl Policy {
    fn new(kind: PolicyKind) -> Policy {
        let capabilities = dispatch!(&kind, protocol => protocol.capabilities());
        Policy { kind, capabilities }
    }

    /// Which policy this is. Use it for labels and policy-specific formulas; everything else should
    /// ask for a property, which also works for policies added later.
    pub fn kind(&self) -> &PolicyKind {
        &self.kind
    }

    /// Draws one of [`Protocol::destinations`]. Other modules use [`Policy::route`].
    #[inline]
    pub(super) fn destination(
        &self,
        kind: ReplicaOpKind,
        key: KeyId,
        requester: Requester,
        placement: &Placement,
    ) -> Destination {
        let from = requester.location;
        dispatch!(&self.kind, protocol => {
            requester.choose(protocol.destinations(kind, key, from, placement))
        })
    }

    /// Visits all of [`Protocol::destinations`]. Other modules use [`Policy::possible_routes`].
    #[inline]
    pub(super) fn for_each_destination(
        &self,
        kind: ReplicaOpKind,
        key: KeyId,
        from: LocationIx,
        placement: &Placement,
        visit: impl FnMut(Destination),
    ) {
        dispatch!(&self.kind, protocol => {
            protocol.destinations(kind, key, from, placement).for_each(visit);
        });
    }

    /// Starts an exchange at its coordinator.
    pub fn begin(&self, replica_op: &mut ReplicaOp, context: &mut PolicyContext) {
        match (replica_op.kind, &self.capabilities.reads) {
            (ReplicaOpKind::Read, ReadPlan::Local) => {
                context.reply_stored(replica_op.serving_replica(), replica_op.key);
            }
            (ReplicaOpKind::Read, ReadPlan::FirstOf(plan)) => {
                plan.start(replica_op, context);
            }
            (ReplicaOpKind::Read, ReadPlan::Steps(_)) | (ReplicaOpKind::Write, _) => {
                dispatch!(&self.kind, protocol => protocol.begin(replica_op, context));
            }
        }
    }

    /// Handles a message that arrives at the participant `at`, or a timer that expires there.
    pub fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match (replica_op.kind, &self.capabilities.reads) {
            // A local read sends nothing, so this is the end of a wait for its session token.
            (ReplicaOpKind::Read, ReadPlan::Local) => {
                debug_assert_eq!(message, Message::CaughtUp);
                self.begin(replica_op, context);
            }
            (ReplicaOpKind::Read, ReadPlan::FirstOf(plan)) => {
                plan.receive(at, message, replica_op, context);
            }
            (ReplicaOpKind::Read, ReadPlan::Steps(_)) | (ReplicaOpKind::Write, _) => {
                dispatch!(&self.kind, protocol => protocol.receive(at, message, replica_op, context));
            }
        }
    }

    /// Returns true if clients contact the replicas themselves, even in a location that has one.
    pub fn clients_coordinate(&self) -> bool {
        matches!(self.kind, PolicyKind::Stores(_))
    }

    /// Returns how much longer a commit can take than one `round_trip` to the replicas.
    pub(crate) fn extra_commit_time(&self, round_trip: Duration) -> Duration {
        match &self.kind {
            PolicyKind::Consensus(policy) => policy.commit_wait(),
            PolicyKind::PrimaryBackup(policy) if policy.confirms_writes() => round_trip,
            PolicyKind::PrimaryBackup(_)
            | PolicyKind::Quorum(_)
            | PolicyKind::MultiPrimary(_)
            | PolicyKind::Gossip(_)
            | PolicyKind::Single(_)
            | PolicyKind::Stores(_)
            | PolicyKind::Custom(_) => Duration::ZERO,
        }
    }

    /// Whether the coordinator rejects an operation, because it knows that too few replicas are
    /// available. Cassandra (`UnavailableException`) and Kafka (`NotEnoughReplicasException`) then
    /// store nothing. Other policies wait for the replicas to return, as PostgreSQL and etcd do.
    #[inline]
    pub fn rejects(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        // No replica has been down yet.
        if placement.down_since.is_empty() {
            return false;
        }

        match &self.kind {
            PolicyKind::Quorum(quorum) => quorum.lacks_replicas(replica_op, placement),
            PolicyKind::PrimaryBackup(policy) => policy.lacks_backups(replica_op, placement),
            PolicyKind::MultiPrimary(_)
            | PolicyKind::Consensus(_)
            | PolicyKind::Gossip(_)
            | PolicyKind::Single(_)
            | PolicyKind::Stores(_)
            | PolicyKind::Custom(_) => false,
        }
    }

    /// Whether [`Policy::compute_isolated_write`] supports this policy with these parameters.
    pub fn is_isolable(&self) -> bool {
        match &self.kind {
            PolicyKind::Quorum(quorum) => quorum.is_isolable(),
            PolicyKind::PrimaryBackup(policy) => policy.is_isolable(),
            PolicyKind::Stores(stores) => stores.is_isolable(),
            PolicyKind::MultiPrimary(_)
            | PolicyKind::Consensus(_)
            | PolicyKind::Gossip(_)
            | PolicyKind::Single(_)
            | PolicyKind::Custom(_) => false,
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
        replica_op: &ReplicaOp,
        placement: &Placement,
        write: &mut IsolatedWrite,
        round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        match &self.kind {
            PolicyKind::Quorum(quorum) => {
                quorum.compute_isolated_write(placement, write, round_trip);
            }
            PolicyKind::PrimaryBackup(policy) => {
                policy.compute_isolated_write(replica_op, placement, write, round_trip);
            }
            PolicyKind::Stores(stores) => {
                stores.compute_isolated_write(replica_op, placement, write, round_trip);
            }
            PolicyKind::MultiPrimary(_)
            | PolicyKind::Consensus(_)
            | PolicyKind::Gossip(_)
            | PolicyKind::Single(_)
            | PolicyKind::Custom(_) => {
                panic!("cannot compute an isolated write of a policy that is not isolable")
            }
        }
    }
}
