//! Puts every replication policy behind a single, statically dispatched type.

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

/// The namespace's replication policy. A bare name, as in `replication = "quorum"`, selects that
/// policy with its default settings.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(transform = add_bare_names)]
pub enum ReplicationSpec {
    /// Leaderless quorum: each key has N replicas. Writes wait for W acknowledgments, and reads
    /// wait for R responses.
    Quorum(#[serde(deserialize_with = "parameters_or_defaults")] QuorumSpec),
    /// Primary-backup: a single primary orders all writes and replicates them to its backups.
    PrimaryBackup(#[serde(deserialize_with = "parameters_or_defaults")] PrimaryBackupSpec),
    /// Multi-primary: any replica accepts writes and replicates them asynchronously to the rest.
    MultiPrimary(#[serde(deserialize_with = "parameters_or_defaults")] MultiPrimarySpec),
    /// Consensus: a leader replicates a log and commits by majority, as in Raft.
    Consensus(#[serde(deserialize_with = "parameters_or_defaults")] ConsensusSpec),
    /// Gossip: any replica accepts writes, which spread through periodic peer-to-peer syncs.
    Gossip(GossipSpec),
    /// No replication: each key has exactly one copy.
    Single(#[serde(deserialize_with = "parameters_or_defaults")] SingleSpec),
    /// Central stores: each write goes to a few stores in parallel and waits for one, k, or all of
    /// them.
    Stores(StoresSpec),
    /// The name of a custom policy implemented in Rust. Available only when using edgelag as a
    /// library.
    Custom(CustomSpec),
}

/// Policies that have no required parameters and can be selected by name alone.
const BARE_NAMES: [&str; 5] = [
    "quorum",
    "primary-backup",
    "multi-primary",
    "consensus",
    "single",
];

/// Deserializes policy parameters, treating a bare policy name as an empty table.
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

/// Scenario lookups needed to resolve a replication policy's parameters.
pub struct PolicyNames<'a> {
    /// Looks up a location by name.
    pub location: &'a dyn Fn(&str) -> Option<LocationIx>,
    /// Custom policies registered by the embedding application.
    pub policies: &'a CustomPolicies,
    /// Computes which locations create the namespace's keys.
    pub key_origins: &'a dyn Fn() -> KeyOrigins,
}

impl ReplicationSpec {
    /// Returns the default policy for a single-replica namespace.
    pub fn single_copy() -> ReplicationSpec {
        ReplicationSpec::Single(SingleSpec::default())
    }

    /// Validates the spec against the namespace's replicas and builds the policy.
    ///
    /// # Errors
    /// Fails if a parameter is invalid or conflicts with another.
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
                PrimaryBackup::new(spec, placement, names.location).map(PolicyKind::PrimaryBackup)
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

    /// Returns the explicitly configured coordinator, primary, or leader location, if any.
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

/// A replication policy that has been validated against its namespace.
#[derive(Clone, Debug)]
pub struct Policy {
    kind: PolicyKind,
    pub(super) capabilities: Capabilities,
}

/// The concrete implementation behind a [`Policy`].
#[derive(Clone, Debug)]
pub enum PolicyKind {
    /// See [`ReplicationSpec::Quorum`].
    Quorum(Quorum),
    /// See [`ReplicationSpec::PrimaryBackup`].
    PrimaryBackup(PrimaryBackup),
    /// See [`ReplicationSpec::MultiPrimary`].
    MultiPrimary(MultiPrimary),
    /// See [`ReplicationSpec::Consensus`].
    Consensus(Consensus),
    /// See [`ReplicationSpec::Gossip`].
    Gossip(Gossip),
    /// See [`ReplicationSpec::Single`].
    Single(SingleCopy),
    /// See [`ReplicationSpec::Stores`].
    Stores(Stores),
    /// See [`ReplicationSpec::Custom`].
    Custom(CustomProtocol),
}

/// Evaluates `$call` with `$protocol` bound to the [`Protocol`] inside a [`PolicyKind`]. These
/// calls run for every operation, and enum dispatch allows inlining where a trait object wouldn't.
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

    /// Supplies the namespace's write rates, which depend on when its peaks occur. Calls `rates`
    /// only if the policy uses them.
    pub fn set_write_rates(&mut self, rates: impl FnOnce() -> Arc<dyn WriteRates>) {
        if let PolicyKind::PrimaryBackup(policy) = &mut self.kind {
            policy.propagator.set_write_rates(rates);
        }
    }

    /// Returns the concrete policy, for use in labels and policy-specific formulas. Elsewhere,
    /// prefer a capability query, which keeps working when new policies are added.
    pub fn kind(&self) -> &PolicyKind {
        &self.kind
    }

    /// Picks one of [`Protocol::destinations`] at random. Outside this module, use
    /// [`Policy::route`].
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

    /// Calls `visit` for each of [`Protocol::destinations`]. Outside this module, use
    /// [`Policy::possible_routes`].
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

    /// Starts `replica_op` at its coordinator.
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

    /// Handles an incoming message or expired timer for participant `at`.
    pub fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match (replica_op.kind, &self.capabilities.reads) {
            // Local reads send no messages, so this must be the notification that the replica has
            // caught up to the read's session token.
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

    /// Returns true if clients act as their own coordinators, even when colocated with a replica.
    pub fn clients_coordinate(&self) -> bool {
        matches!(self.kind, PolicyKind::Stores(_))
    }

    /// Returns how long the policy deliberately delays each commit.
    pub fn commit_wait(&self) -> Duration {
        self.extra_commit_time(Duration::ZERO)
    }

    /// Returns the time a commit may need beyond one `round_trip` to the replicas.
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

    /// Returns true if the coordinator fails fast on `replica_op` because it knows that too few
    /// replicas are available.
    ///
    /// A rejected write is never stored, as with Cassandra's `UnavailableException` and Kafka's
    /// `NotEnoughReplicasException`. Policies that don't fail fast block until the replicas
    /// recover, like PostgreSQL and etcd.
    #[inline]
    pub fn rejects(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        // Fast path: no replica has failed yet.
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

    /// Returns true if [`Policy::compute_isolated_write`] supports this configuration.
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

    /// Computes a write's commit time and per-replica apply times in closed form, assuming no
    /// concurrent writes.
    ///
    /// `round_trip` is called once per contacted replica. It returns the latencies of the
    /// [`Message::Store`] request and the [`Message::Stored`] response.
    ///
    /// # Panics
    /// Panics if [`Policy::is_isolable`] is false.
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
