//! Leaderless replication by gossip, as in Corrosion or Demers et al. (PODC 1987).
//!
//! Any replica can accept a write, which commits as soon as that replica applies it. Periodic syncs
//! between peers then spread the write to the other replicas.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::math::log2;
use edgelag_base::{Duration, KeyId, LocationIx};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::epidemic::Epidemic;
use super::gossip_schedule::GossipScheduleSpec;
use super::homes::HomeReplicas;
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

/// Replication by gossip between peers.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct GossipSpec(GossipScheduleSpec);

/// A validated gossip policy.
#[derive(Clone, Debug)]
pub struct Gossip {
    schedule: GossipScheduleSpec,
}

impl Gossip {
    pub(super) fn new(spec: &GossipSpec, placement: &Placement) -> Result<Gossip, ConfigError> {
        let GossipSpec(contacts) = spec;
        contacts.check(placement.count())?;

        Ok(Gossip {
            schedule: contacts.clone(),
        })
    }

    fn epidemic(&self, placement: &Placement) -> Epidemic<'_> {
        Epidemic {
            spec: &self.schedule,
            homes: HomeReplicas::first(placement.count()),
        }
    }
}

impl Protocol for Gossip {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::AnyReplica { merges: true },
            propagation: Propagation::Gossip {
                every: self.schedule.every,
            },
            recovery: Recovery::Repair {
                hint_delay: None,
                anti_entropy: Some(self.schedule.clone()),
            },
            reads: ReadPlan::Local,
            reads_are_fresh: false,
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ReplicaOpKind,
        _: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        Destination::nearest_replicas(from, placement)
    }

    fn begin(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        context.write_locally(write.serving_replica(), write);

        let epidemic = self.epidemic(context.placement);
        epidemic.keep_spreading(write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let epidemic = self.epidemic(context.placement);
        epidemic.receive(at, message, replica_op, context);
    }
}

/// Estimates how long a write takes to reach most replicas.
///
/// If the number of replicas with the write doubles every gossip round, reaching n replicas takes
/// log₂(n) rounds. The estimate is twice that, because some syncs reach peers that already have the
/// write.
pub(super) fn typical_lag(every: Duration, replica_count: u16) -> Duration {
    let rounds = 2.0 * log2(f64::from(replica_count));
    every.mul_f64(rounds)
}
