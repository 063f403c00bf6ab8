//! Policies that a program defines with the library: the trait that it implements, and how the
//! simulation runs it.
//!
//! The location of the client coordinates. A write commits when the policy accepts the
//! acknowledgments that have arrived there.
//!
//! The trait numbers replicas with plain `u16`, so that its users need no type of this crate.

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

/// An exchange records its acknowledgments in a [`ReplicaSet`].
const MAX_REPLICAS: usize = ReplicaSet::CAPACITY as usize;

/// How many random values are tried to find the replicas that a read can ask.
const CANDIDATE_DRAWS: u64 = 256;

/// A custom replication policy: which replicas a read queries, which route a write takes, and
/// when a write commits.
///
/// Replicas are numbered from 0, in the order of `replicas` in the scenario. Caches, networks,
/// servers, faults and timeouts work as with the built-in policies. A replica that was down fetches
/// the writes that it has missed.
///
/// Each result must depend only on the arguments and on constants of the policy: edgelag calls the
/// methods repeatedly, from multiple threads, and out of chronological order. For random choices,
/// use [`Operation::random`]. A run panics if a result contains a replica that does not exist, or
/// if senders form a cycle.
pub trait ReplicationPolicy: Debug + Send + Sync {
    /// Which replicas a read queries, and how many responses it waits for.
    ///
    /// To measure the staleness window, edgelag tries 256 values of [`Operation::random`]. It can
    /// overlook a replica that fewer than about 2% of reads query.
    fn read(&self, read: &Operation) -> ReadQuorum;

    /// Who sends a write to `replica`: another replica, which forwards the write after storing it,
    /// or the client's location (`None`, the default). Every replica sends its acknowledgment
    /// directly to the client's location.
    ///
    /// edgelag calls this method again each time a node has received the write. If the result
    /// changes between these calls, for example because it depends on [`Operation::is_down`],
    /// `replica` can receive the write twice or never.
    fn sender(&self, _write: &Operation, _replica: u16) -> Option<u16> {
        None
    }

    /// How long the sender waits before it sends a write to `replica`; by default not at all. If
    /// this is more than a second, the scenario needs a `warmup` that is as long.
    fn lag(&self, _write: &Operation, _replica: u16) -> Duration {
        Duration::ZERO
    }

    /// Whether a write commits, and its client gets the response, once these replicas have
    /// acknowledged it. `acknowledged` is in ascending order and never empty.
    fn commits(&self, write: &Operation, acknowledged: &[u16]) -> bool;
}

/// The replicas that a read queries, and how many of them must respond. The read returns the newest
/// version among those responses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadQuorum {
    replicas: ReplicaSet,
    wait_for: u16,
}

impl ReadQuorum {
    /// Queries the replicas in `ask`, and waits for the first `wait_for` responses.
    ///
    /// # Panics
    /// `wait_for` is 0 or exceeds the number of distinct replicas, or a replica is 64 or higher.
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

    /// Queries a single replica.
    ///
    /// # Panics
    /// `replica` is 64 or higher.
    pub fn one(replica: u16) -> ReadQuorum {
        ReadQuorum::new(&[replica], 1)
    }

    /// Visits the replicas in ascending order, and returns the number of responses needed.
    pub(super) fn for_each(self, visit: impl FnMut(ReplicaIx)) -> u16 {
        self.replicas.iter().for_each(visit);
        self.wait_for
    }
}

/// What a [`ReplicationPolicy`] knows about a read or write.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Operation<'a> {
    /// The number of the key.
    pub key: u32,
    /// All replicas, nearest to the client first.
    pub nearest: &'a [u16],
    /// 64 random bits for this operation, derived from the seed.
    pub random: u64,
    location: LocationIx,
    placement: &'a Placement,
}

impl<'a> Operation<'a> {
    /// Describes an exchange to the policy. [`Operation::nearest`] borrows from `buffer`, which
    /// avoids an allocation.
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

    /// Whether the client's location has noticed that a replica is down or unreachable.
    pub fn is_down(&self, replica: u16) -> bool {
        self.placement
            .is_known_down(self.location, ReplicaIx(replica))
    }
}

/// The policies that a program has added, by the names that scenarios use for them.
pub type CustomPolicies = BTreeMap<String, Arc<dyn ReplicationPolicy>>;

/// The name under which a custom policy was registered with the library.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
pub struct CustomSpec(pub String);

/// Runs a [`ReplicationPolicy`], and panics if it returns an invalid result.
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

    /// The quorum that the policy chooses for a read.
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

    /// The quorums that the policy may choose for a read.
    ///
    /// The policy is a black box, so this samples it. Assuming that it may ask any replica would
    /// report a staleness window for policies that are never stale, such as chain replication.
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

    /// Sends a write from `sender` to each replica for which the policy names this sender.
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

    /// Whether the chain of senders leads from a replica back to the client's location, through
    /// replicas that exist.
    fn has_route_to(&self, write: &Operation, mut replica: u16) -> bool {
        let replica_count = write.placement.count();

        // A chain with more links than there are replicas is a circle.
        for _ in 0..replica_count {
            match self.policy.sender(write, replica) {
                None => return true,
                Some(sender) if sender >= replica_count => return false,
                Some(sender) => replica = sender,
            }
        }

        false
    }

    /// Whether the acknowledgments so far are enough for the policy to commit a write.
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
