//! Lets library users plug in their own replication policies.
//!
//! The client's location acts as the coordinator. It collects acks and commits a write once the
//! policy accepts them as a quorum.
//!
//! Replica IDs are plain `u16`s so that implementers don't need this crate's index types.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{LocationIx, ReplicaIx, RngStream};

use super::candidates::Candidates;
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant};
use super::placement::Placement;
use super::replica_op::ReplicaOp;
use super::replica_set::ReplicaSet;

/// The replica limit for custom policies, imposed by the [`ReplicaSet`] that tracks acks.
const MAX_REPLICAS: usize = ReplicaSet::CAPACITY as usize;

/// The number of random samples used to discover a policy's possible read quorums.
const CANDIDATE_DRAWS: u64 = 256;

/// A user-defined replication policy that picks read quorums, routes writes, and decides when they
/// commit.
///
/// Replica IDs are zero-based indices into the scenario's `replicas` list. Caches, networks,
/// servers, faults, and timeouts behave as they do for built-in policies. After an outage, a
/// replica catches up on the writes it missed.
///
/// Every method must be a pure function of its arguments and the policy's constants, because
/// edgelag calls it repeatedly, from multiple threads, and out of chronological order. Use
/// [`Operation::random`] for randomness. The run panics if a method returns a nonexistent replica
/// or if the senders form a cycle.
pub trait ReplicationPolicy: Debug + Send + Sync {
    /// Chooses which replicas a read queries and how many responses it waits for.
    ///
    /// When measuring the staleness window, edgelag samples 256 values of [`Operation::random`], so
    /// it may miss a replica that gets less than about 2% of reads.
    fn read(&self, read: &Operation) -> ReadQuorum;

    /// Returns the upstream replica that stores a write and then forwards it to `replica`, or
    /// `None` (the default) if the client's location sends it directly. Acks always go straight to
    /// the client's location.
    ///
    /// edgelag reevaluates this method at every hop. If the result changes along the way (say,
    /// because it depends on [`Operation::is_down`]), `replica` may receive the write twice or not
    /// at all.
    fn sender(&self, _write: &Operation, _replica: u16) -> Option<u16> {
        None
    }

    /// Returns how long the sender holds a write before sending it to `replica`. The default is
    /// zero. If the lag exceeds one second, the scenario's `warmup` must be at least as long.
    fn lag(&self, _write: &Operation, _replica: u16) -> Duration {
        Duration::ZERO
    }

    /// Returns whether acks from these replicas are enough to commit the write and reply to the
    /// client. `acknowledged` is nonempty and sorted in ascending order.
    fn commits(&self, write: &Operation, acknowledged: &[u16]) -> bool;
}

/// A set of replicas to query and the number of responses to wait for. The newest version among
/// those responses wins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadQuorum {
    replicas: ReplicaSet,
    wait_for: u16,
}

impl ReadQuorum {
    /// Creates a quorum that queries `replica_ids` and waits for the first `wait_for` responses.
    ///
    /// # Panics
    /// Panics if `wait_for` is 0 or exceeds the number of distinct replicas, or if any ID is 64 or
    /// higher.
    pub fn new(replica_ids: &[u16], wait_for: u16) -> ReadQuorum {
        let all_fit = replica_ids
            .iter()
            .all(|&replica| replica < ReplicaSet::CAPACITY);
        let replicas: ReplicaSet = replica_ids.iter().copied().map(ReplicaIx).collect();
        assert!(
            all_fit && (1..=replicas.count()).contains(&wait_for),
            "a read cannot wait for {wait_for} of the replicas {replica_ids:?}"
        );

        ReadQuorum { replicas, wait_for }
    }

    /// Creates a quorum that queries only `replica`.
    ///
    /// # Panics
    /// Panics if `replica` is 64 or higher.
    pub fn one(replica: u16) -> ReadQuorum {
        ReadQuorum::new(&[replica], 1)
    }

    /// Calls `visit` on each replica in ascending order and returns the required response count.
    pub(super) fn for_each(self, visit: impl FnMut(ReplicaIx)) -> u16 {
        self.replicas.iter().for_each(visit);
        self.wait_for
    }
}

/// A read or write, as seen by a [`ReplicationPolicy`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Operation<'a> {
    /// The key's numeric ID.
    pub key: u32,
    /// All replica IDs, sorted by increasing distance from the client. During a fault, replicas
    /// that the client's location is avoiding come last.
    pub nearest: &'a [u16],
    /// 64 random bits for this operation, derived from the seed.
    pub random: u64,
    location: LocationIx,
    placement: &'a Placement,
}

impl<'a> Operation<'a> {
    /// Builds the policy's view of `replica_op`. `buffer` backs [`Operation::nearest`] to avoid an
    /// allocation.
    fn new(
        replica_op: &ReplicaOp,
        placement: &'a Placement,
        buffer: &'a mut [u16; MAX_REPLICAS],
    ) -> Operation<'a> {
        let nearest = &placement.nearest[replica_op.coordinator];
        for (slot, replica) in buffer.iter_mut().zip(nearest) {
            *slot = replica.0;
        }

        Operation {
            key: replica_op.key.0,
            nearest: &buffer[..nearest.len()],
            random: replica_op.rng_stream.bits(),
            location: replica_op.coordinator,
            placement,
        }
    }

    /// Returns whether the client's location has detected that `replica` is down or unreachable.
    pub fn is_down(&self, replica: u16) -> bool {
        self.placement
            .is_known_down(self.location, ReplicaIx(replica))
    }
}

/// Registered custom policies, keyed by the name used in scenarios.
pub type CustomPolicies = BTreeMap<String, Arc<dyn ReplicationPolicy>>;

/// The name of a custom policy registered through the library API.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct CustomSpec(pub String);

/// An adapter that drives a [`ReplicationPolicy`] and panics on invalid results.
#[derive(Clone, Debug)]
pub struct CustomProtocol {
    policy: Arc<dyn ReplicationPolicy>,
}

impl CustomProtocol {
    pub(super) fn new(
        spec: &CustomSpec,
        placement: &Placement,
        policies: &CustomPolicies,
    ) -> Result<CustomProtocol, ConfigError> {
        let CustomSpec(name) = spec;
        let Some(policy) = policies.get(name) else {
            return Err(ConfigError::for_policy(format!(
                "unknown policy {name:?}; register custom policies with `Options::policy`"
            )));
        };

        if usize::from(placement.count()) > MAX_REPLICAS {
            return Err(ConfigError::for_policy(format!(
                "a custom policy can have at most {MAX_REPLICAS} replicas"
            )));
        }

        Ok(CustomProtocol {
            policy: Arc::clone(policy),
        })
    }

    /// Returns the policy's quorum for `read`, asserting that every replica in it exists.
    pub(super) fn read_quorum(&self, read: &ReplicaOp, placement: &Placement) -> ReadQuorum {
        let mut buffer = [0; MAX_REPLICAS];
        let operation = Operation::new(read, placement, &mut buffer);

        let quorum = self.policy.read(&operation);
        for ReplicaIx(replica) in quorum.replicas.iter() {
            assert!(
                replica < placement.count(),
                "{:?}: a read asks replica {replica}, which does not exist",
                self.policy
            );
        }
        quorum
    }

    /// Samples the policy to discover which quorums it may choose for `read`.
    ///
    /// If edgelag instead assumed that any replica could serve the read, it would report a
    /// staleness window for protocols that have none, such as chain replication.
    pub(super) fn candidates(&self, read: &ReplicaOp, placement: &Placement) -> Vec<Candidates> {
        let mut quorums = Vec::new();

        let streams = RngStream::for_trial(0, 0);
        let mut read = *read;
        for draw in 0..CANDIDATE_DRAWS {
            read.rng_stream = streams.substream(draw);
            let quorum = self.read_quorum(&read, placement);
            if !quorums.contains(&quorum) {
                quorums.push(quorum);
            }
        }

        quorums
            .iter()
            .map(|quorum| Candidates::exactly(quorum.replicas.iter().collect(), quorum.wait_for))
            .collect()
    }

    /// Forwards a write to every replica directly downstream of `sender`.
    pub(super) fn forward_write(
        &self,
        sender: Participant,
        replica_op: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let placement = context.placement;
        let mut buffer = [0; MAX_REPLICAS];
        let write = Operation::new(replica_op, placement, &mut buffer);

        for receiver in 0..placement.count() {
            assert!(
                self.has_route_to(&write, receiver),
                "{:?}: no route to replica {receiver}",
                self.policy
            );

            let expected_sender = match self.policy.sender(&write, receiver) {
                Some(replica) => Participant::Replica(ReplicaIx(replica)),
                None => Participant::Coordinator,
            };
            if expected_sender != sender {
                continue;
            }

            let lag = self.policy.lag(&write, receiver);
            context.effects.push(Effect::Send {
                from: sender,
                to: Participant::Replica(ReplicaIx(receiver)),
                message: Message::Store,
                extra_delay: edgelag_base::Duration::from_nanos_f64(lag.as_nanos() as f64),
                delivery: Delivery::Independent,
            });
        }
    }

    /// Returns whether `replica`'s chain of senders leads back to the coordinator, with no cycle or
    /// nonexistent replica.
    fn has_route_to(&self, write: &Operation, mut replica: u16) -> bool {
        let replica_count = write.placement.count();

        // A path with more hops than replicas must contain a cycle.
        for _ in 0..replica_count {
            match self.policy.sender(write, replica) {
                None => return true,
                Some(sender) if sender >= replica_count => return false,
                Some(sender) => replica = sender,
            }
        }

        false
    }

    /// Returns whether the policy accepts the acks received so far as a write quorum.
    pub(super) fn commits(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        let mut buffer = [0; MAX_REPLICAS];
        let write = Operation::new(replica_op, placement, &mut buffer);

        let acknowledged: Vec<u16> = replica_op
            .responded
            .iter()
            .map(|replica| replica.0)
            .collect();
        self.policy.commits(&write, &acknowledged)
    }
}
