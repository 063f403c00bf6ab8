//! Regions of replicas, for quorums within a region.

use rand::RngExt;

use super::spec::{QuorumSpec, Scope};
use crate::base::{LocationIx, ReplicaIx};
use crate::model::replication::context::PolicyContext;
use crate::model::replication::effect::{Effect, Message, Participant};
use crate::model::replication::exchange::{Exchange, bit};
use crate::model::replication::names::KnownNames;
use crate::model::replication::replicas::{ConfigError, Placement};

/// The replicas of each region as a bit set.
#[derive(Clone, Debug)]
pub(super) struct Regions(Vec<u64>);

impl Regions {
    /// Groups locations as the scenario specifies; by default, each location is a region.
    pub(super) fn new(
        spec: &QuorumSpec,
        placement: &Placement,
        known: &KnownNames,
    ) -> Result<Regions, ConfigError> {
        let replicas_at = |at: LocationIx| {
            let replicas = placement
                .replicas()
                .zip(&placement.at)
                .filter(|&(_, &replica)| replica == at);
            replicas.fold(0, |bits, (replica, _)| bits | bit(replica))
        };
        let mut regions = Vec::new();
        let mut all = 0;
        match &spec.regions {
            None => placement.at.iter().for_each(|&at| {
                if all & replicas_at(at) == 0 {
                    regions.push(replicas_at(at));
                }
                all |= replicas_at(at);
            }),
            Some(named) => {
                for names in named {
                    let mut region = 0;
                    for name in names {
                        let bits = (known.location)(name).map_or(0, replicas_at);
                        let problem = match bits {
                            0 => format!(
                                "`{name}` is listed in `regions`, but the namespace has no replica there"
                            ),
                            _ if all & bits != 0 => format!("`{name}` is in two regions"),
                            _ => {
                                region |= bits;
                                all |= bits;
                                continue;
                            }
                        };
                        return Err(ConfigError::new("regions", problem));
                    }
                    if region == 0 {
                        return Err(ConfigError::new(
                            "regions",
                            "a region has no replicas; remove it".to_owned(),
                        ));
                    }
                    regions.push(region);
                }
            }
        }
        let (inside, count) = (all.count_ones(), placement.count());
        if inside != u32::from(count) {
            let outside = u32::from(count) - inside;
            let problem = format!(
                "{outside} of {count} replicas are in no region; add their locations to `regions`"
            );
            return Err(ConfigError::new("regions", problem));
        }
        let regions = Regions(regions);
        let smallest = regions.smallest();
        for (name, value) in [("r", spec.r), ("w", spec.w)] {
            if value == 0 || value > smallest {
                let problem = format!(
                    "`{name}` is {value}; it must be from 1 to the number of replicas in the smallest \
                     region ({smallest})"
                );
                return Err(ConfigError::new(name, problem));
            }
        }
        Ok(regions)
    }

    /// The number of replicas in the smallest region.
    pub(super) fn smallest(&self) -> u16 {
        self.0
            .iter()
            .map(|region| region.count_ones() as u16)
            .min()
            .unwrap_or(0)
    }

    /// The replicas in the same region as this one.
    pub(super) fn of(&self, replica: ReplicaIx) -> u64 {
        self.0
            .iter()
            .copied()
            .find(|region| region & bit(replica) != 0)
            .unwrap_or(0)
    }

    /// Sends a write to each replica in the region of the coordinator. In every other region, one
    /// random replica that is not known to be down receives it and forwards it to the others, as in
    /// Cassandra (`StorageProxy.pickReplica`).
    pub(super) fn send(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let PolicyContext {
            placement, effects, ..
        } = context;
        let own = self.of(placement.nearest_to(exchange.coordinator));
        let mut rng = exchange.rng_stream.named("relay").rng();
        for &region in &self.0 {
            let mut send = |to, message| {
                effects.push(Effect::send(
                    Participant::Coordinator,
                    Participant::Replica(to),
                    message,
                ));
            };
            if region == own {
                members(region).for_each(|replica| send(replica, Message::Store));
                continue;
            }
            let mut available = members(region)
                .filter(|&replica| !placement.is_known_down(exchange.coordinator, replica));
            let count = available.clone().count();
            if count > 0
                && let Some(replica) = available.nth(rng.random_range(0..count))
            {
                send(replica, Message::Relay);
            }
        }
    }

    /// Forwards a write to the other replicas in the region of this one.
    pub(super) fn forward(&self, replica: ReplicaIx, context: &mut PolicyContext) {
        let others = members(self.of(replica)).filter(|&other| other != replica);
        let send = |to| {
            Effect::send(
                Participant::Replica(replica),
                Participant::Replica(to),
                Message::Store,
            )
        };
        context.effects.extend(others.map(send));
    }

    /// Whether a write coordinated by this replica has enough acknowledgements.
    pub(super) fn has_enough(
        &self,
        scope: Scope,
        coordinator: ReplicaIx,
        needed: u16,
        acknowledged: u64,
    ) -> bool {
        let is_quorum = |region: u64| (acknowledged & region).count_ones() >= u32::from(needed);
        match scope {
            Scope::Each => self.0.iter().copied().all(is_quorum),
            Scope::Local | Scope::All => is_quorum(self.of(coordinator)),
        }
    }
}

/// The replicas in a bit set, in the order in which both executions count answers of the same
/// instant.
pub(super) fn members(region: u64) -> impl Iterator<Item = ReplicaIx> + Clone {
    (0..64)
        .map(ReplicaIx)
        .filter(move |&replica| region & bit(replica) != 0)
}
