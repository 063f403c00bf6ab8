//! A single copy of each key, such as the state of an actor (a Durable Object). A write commits
//! when the replica of its key has applied it. That replica answers all reads of the key.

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

/// A single copy of each key.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SingleSpec {
    /// Whether keys are spread over the replicas, like one Durable Object per key. Each key lives
    /// nearest to its home (the clients' `keys.at_home`). Without homes, keys are assigned to
    /// client locations in proportion to their traffic. Default false, which requires exactly one
    /// replica.
    #[serde(default)]
    pub(crate) per_key: bool,
}

/// The policy of a namespace that has one copy of each key.
#[derive(Clone, Debug)]
pub struct SingleCopy {
    /// `None` if the namespace has only one replica.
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

    /// The replica that has a key.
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
        // Every exchange ends in `begin`, so no message arrives.
    }
}
