//! Models unreplicated data, such as the state of an actor or Durable Object.
//!
//! Each key lives on one replica, which serves all of its reads. A write commits as soon as that
//! replica applies it.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{KeyId, LocationIx, ReplicaIx};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::config::ConfigError;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::key_homes::{KeyHomes, KeyOrigins};
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

/// No replication: each key is stored on exactly one replica.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SingleSpec {
    /// Whether to shard keys across the replicas, like one Durable Object per key. Each key is
    /// stored on the replica nearest to its home location (the clients' `keys.at_home`). If no
    /// homes are set, keys are divided among client locations in proportion to traffic. Default
    /// false, which requires exactly one replica.
    #[serde(default)]
    pub(crate) per_key: bool,
}

/// A policy that stores each key on exactly one replica.
#[derive(Clone, Debug)]
pub struct SingleCopy {
    /// Maps each key to its replica. `None` in a single-replica namespace.
    homes: Option<KeyHomes>,
}

impl SingleCopy {
    pub(super) fn new(
        spec: &SingleSpec,
        placement: &Placement,
        key_origins: &dyn Fn() -> KeyOrigins,
    ) -> Result<SingleCopy, ConfigError> {
        let count = placement.count();
        if count != 1 && !spec.per_key {
            let problem = format!(
                "`single` needs exactly one replica, or `per_key = true`; the namespace has {count}"
            );
            return Err(ConfigError::for_policy(problem));
        }

        Ok(SingleCopy {
            homes: (count != 1).then(|| KeyHomes::new(&key_origins(), placement)),
        })
    }

    #[inline]
    fn home_replica(&self, key: KeyId) -> ReplicaIx {
        match &self.homes {
            Some(homes) => homes.replica_for(key),
            None => ReplicaIx(0),
        }
    }
}

impl Protocol for SingleCopy {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            copies: self
                .homes
                .clone()
                .map_or(ReplicationScope::Everywhere, ReplicationScope::AtHome),
            writer: Writer::Owner,
            propagation: Propagation::None,
            recovery: Recovery::Repair {
                hint_delay: None,
                anti_entropy: None,
            },
            reads: ReadPlan::Local,
            reads_are_fresh: true,
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ReplicaOpKind,
        key: KeyId,
        _: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        std::iter::once(Destination::replica(self.home_replica(key), placement))
    }

    fn begin(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        context.write_locally(write.serving_replica(), write);
    }

    fn receive(&self, _: Participant, _: Message, _: &mut ReplicaOp, _: &mut PolicyContext) {
        // Writes complete as soon as they start, so this policy never receives a message.
    }
}
