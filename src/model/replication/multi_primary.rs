//! Multi-primary (active-active) replication, as in DynamoDB global tables.
//!
//! Any replica can accept a write, and then replicates it asynchronously. The write commits as soon
//! as that replica applies it, or on receipt if the replica has a `replay_lag`.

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
    /// Fan-out strategy for replicating writes; default `per-key`. `tree` is not supported.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Replication lag: extra delay, on top of network latency, before a write reaches another
    /// replica; default none. The lag does not depend on the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Replay lag: delay before a write that a replica has accepted or received becomes visible to
    /// reads there; default none. A read can then miss a write that the same replica just
    /// acknowledged, as in a DynamoDB region, where any of three zones may serve the read.
    pub(crate) replay_lag: Option<Dist<Duration>>,
    /// Per-replica lag overrides, keyed by location: `per_replica.SYD.lag = "2s"`.
    #[serde(default)]
    pub per_replica: BTreeMap<String, ReplicaLagSpec>,
}

/// A validated multi-primary policy.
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

    /// Applies `write` at `replica`, or defers it if the replica has replay lag.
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
        // Merging requires the replica's stored value to include every write it has already
        // accepted. With replay lag, some of those writes may still be pending.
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
        // Skip the ack: the write has already committed.
        match (at, message) {
            (Participant::Replica(replica), Message::Store) => {
                self.store(replica, replica_op, context);
            }
            (Participant::Replica(replica), Message::Timer(Timer::Replayed)) => {
                context.apply(replica, replica_op);
            }
            _ => unreachable!("multi-primary never sends {message:?} to {at:?}"),
        }
    }
}
