//! Multi-primary replication: every replica accepts writes and sends them to all others afterward,
//! as in DynamoDB global tables. A write commits when the replica where it entered has applied it,
//! or, with a `replay_lag`, has received it.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::config::{ConfigError, FindLocation};
use super::context::PolicyContext;
use super::effect::{Message, Participant, Timer};
use super::fan_out::{FanOut, Propagator};
use super::lags::{LagParameters, ReplicaLagSpec, ReplicaLags};
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

/// Multi-primary replication: every replica accepts writes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MultiPrimarySpec {
    /// How writes reach the other replicas; default `per-key`. `tree` is not available here.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Replication lag: delay before another replica receives a write, in addition to the network
    /// delay; default none. The distribution is independent of the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Replay lag: time from accepting or receiving a write until reads at that replica find it;
    /// default none. With it, a replica can miss a write that it has just acknowledged, like a
    /// DynamoDB region, whose reads go to any of three zones.
    pub(crate) replay_lag: Option<Dist<Duration>>,
    /// Lag overrides for individual replicas, by location: `per_replica.SYD.lag = "2s"`.
    #[serde(default)]
    pub per_replica: BTreeMap<String, ReplicaLagSpec>,
}

/// A checked multi-primary policy.
#[derive(Clone, Debug)]
pub struct MultiPrimary {
    propagator: Propagator,
}

impl MultiPrimary {
    pub(super) fn new(
        spec: &MultiPrimarySpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<MultiPrimary, ConfigError> {
        if let FanOut::Tree(_) = spec.fan_out {
            let problem = "`fan_out.tree` needs a single source, but every replica accepts writes; \
                           use another `fan_out`";
            return Err(ConfigError::new("fan_out", problem));
        }

        let lags = LagParameters {
            lag: spec.lag.as_ref(),
            replay_lag: spec.replay_lag.as_ref(),
            per_replica: &spec.per_replica,
        };
        let propagator = Propagator::new(spec.fan_out, lags, placement, find_location)?;
        Ok(MultiPrimary { propagator })
    }

    fn lags(&self) -> &ReplicaLags {
        &self.propagator.lags
    }

    /// Lets a replica apply a write, at once or after its replay lag.
    fn store(&self, replica: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        if self.lags().delays_replay(replica) {
            context.await_replay(replica);
        } else {
            context.apply(replica, write);
        }
    }
}

impl Protocol for MultiPrimary {
    fn capabilities(&self) -> Capabilities {
        // A write is merged into the applied value, which must include all earlier writes.
        let merges = !self.lags().delays_any_replay();

        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::AnyReplica { merges },
            propagation: Propagation::Followers(self.propagator.clone()),
            recovery: Recovery::CatchUp,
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
        let replica = write.serving_replica();

        self.store(replica, write, context);
        context.commit(write);
        self.propagator.send(replica, write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let Participant::Replica(replica) = at else {
            return;
        };

        // The write has already committed, so nobody waits for an acknowledgment.
        match message {
            Message::Store => self.store(replica, replica_op, context),
            Message::Timer(Timer::Replayed) => context.apply(replica, replica_op),
            _ => {}
        }
    }
}
