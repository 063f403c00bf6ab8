//! Reconstructs what each replica and cache held for one key.

use std::collections::BTreeMap;
use std::ops::Range;

use edgelag_base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_model::case::Namespace;
use edgelag_sim::oracle::LossCause;
use edgelag_sim::{ReplicaChange, StepKind, Tier, TraceId, TraceStep};

/// The version of one key at every node over time. Narratives, charts, and replays all use this
/// data.
#[derive(Clone, Debug, Default)]
pub struct KeyTimeline {
    /// All replicas, plus any cache that stored the key.
    pub nodes: BTreeMap<NodeId, NodeHistory>,
    /// The failovers, in time order.
    pub promotions: Vec<Promotion>,
}

/// Identifies a replica or a cache.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NodeId {
    /// The cache tier, or `None` for a replica.
    pub tier: Option<Tier>,
    pub location: LocationIx,
    /// The replica's index, or the sub-cache's index at its location.
    pub number: u16,
}

/// One node's events in a [`KeyTimeline`], in time order. Unfinished intervals end at
/// [`Time::NEVER`].
#[derive(Clone, Debug, Default)]
pub struct NodeHistory {
    pub versions: Vec<HeldVersion>,
    /// Downtime intervals. Only replicas record these.
    pub outages: Vec<Range<Time>>,
    /// When each version reached the replica's log, if the replica applies writes after a delay.
    pub(crate) received: Vec<(Version, Time)>,
}

/// A version and the interval during which one node held it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HeldVersion {
    pub version: Version,
    /// When the node stored the version, or [`Time::MIN`] for a replica's initial value.
    pub since: Time,
    /// When the version was replaced or removed. Expiration doesn't count, since a cache may still
    /// serve an expired entry.
    pub until: Time,
    /// The expiration time. Only meaningful for cache entries.
    pub expires: Time,
    pub(crate) removal: Option<RemovalReason>,
    /// When the value was read from a replica.
    pub(crate) read_at: Time,
    /// The fetch that filled the cache. `None` for replicas and write-through entries.
    pub(crate) fetch: Option<TraceId>,
}

/// Why a node no longer holds a version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RemovalReason {
    Replaced,
    Purged,
    Evicted,
    Outage,
    RolledBack(LossCause),
}

/// A backup's promotion to primary.
#[derive(Clone, Copy, Debug)]
pub struct Promotion {
    pub at: Time,
    pub primary: NodeId,
}

impl NodeId {
    pub(crate) fn replica(namespace: &Namespace, replica: ReplicaIx) -> NodeId {
        NodeId {
            tier: None,
            location: namespace.placement.at[replica],
            number: replica.0,
        }
    }

    pub(super) fn cache(tier: Tier, location: LocationIx, number: u16) -> NodeId {
        NodeId {
            tier: Some(tier),
            location,
            number,
        }
    }
}

impl HeldVersion {
    fn new(version: Version, since: Time) -> HeldVersion {
        HeldVersion {
            version,
            since,
            until: Time::NEVER,
            expires: Time::NEVER,
            removal: None,
            read_at: since,
            fetch: None,
        }
    }

    /// Returns the expiration time or the removal time, whichever is earlier.
    pub(crate) fn valid_until(&self) -> Time {
        self.until.min(self.expires)
    }
}

impl KeyTimeline {
    /// Builds the timeline by replaying one key's trace steps.
    pub fn new(namespace: &Namespace, steps: &[TraceStep]) -> KeyTimeline {
        let mut timeline = KeyTimeline::default();
        for replica in namespace.placement.replicas() {
            let initial = HeldVersion::new(Version::present(0), Time::MIN);
            timeline
                .node(NodeId::replica(namespace, replica))
                .versions
                .push(initial);
        }
        for step in steps {
            timeline.apply(namespace, step);
        }
        timeline
    }

    fn apply(&mut self, namespace: &Namespace, step: &TraceStep) {
        let now = step.at;
        let node_id = |replica| NodeId::replica(namespace, replica);
        match step.kind {
            StepKind::Applied {
                replica,
                stored_version: held,
            } => {
                self.node(node_id(replica))
                    .switch_to(held, now, RemovalReason::Replaced);
            }
            StepKind::RolledBack {
                replica,
                stored_version: held,
                loss,
            } => self
                .node(node_id(replica))
                .switch_to(held, now, RemovalReason::RolledBack(loss)),
            StepKind::Received { replica, version } => {
                self.node(node_id(replica)).received.push((version, now));
            }
            StepKind::Changed { replica, change } => {
                let outages = &mut self.node(node_id(replica)).outages;
                match (change, outages.last_mut()) {
                    (ReplicaChange::Down, _) => outages.push(now..Time::NEVER),
                    (ReplicaChange::Up, Some(outage)) => outage.end = now,
                    _ => {}
                }
            }
            StepKind::Promoted { replica, .. } => self.promotions.push(Promotion {
                at: now,
                primary: node_id(replica),
            }),
            StepKind::Filled {
                trace_id,
                tier,
                at,
                sub_cache: sub,
                response: snapshot,
                expires: Some(expires),
            } => {
                let cache = self.node(NodeId::cache(tier, at, sub));
                cache.remove(now, RemovalReason::Replaced);
                cache.versions.push(HeldVersion {
                    expires,
                    read_at: snapshot.read_at,
                    fetch: trace_id,
                    ..HeldVersion::new(snapshot.version, now)
                });
            }
            StepKind::Evicted {
                tier,
                at,
                sub_cache: sub,
            } => self
                .node(NodeId::cache(tier, at, sub))
                .remove(now, RemovalReason::Evicted),
            StepKind::Purged { tier, at } => self.clear(tier, at, now, RemovalReason::Purged),
            StepKind::Emptied { at } => {
                for tier in Tier::ALL {
                    self.clear(tier, at, now, RemovalReason::Outage);
                }
            }
            _ => {}
        }
    }

    fn node(&mut self, id: NodeId) -> &mut NodeHistory {
        self.nodes.entry(id).or_default()
    }

    fn clear(&mut self, tier: Tier, at: LocationIx, now: Time, removal: RemovalReason) {
        for (_, cache) in self
            .nodes
            .range_mut(NodeId::cache(tier, at, 0)..=NodeId::cache(tier, at, u16::MAX))
        {
            cache.remove(now, removal);
        }
    }
}

impl NodeHistory {
    fn switch_to(&mut self, version: Version, now: Time, removal: RemovalReason) {
        if self
            .versions
            .last()
            .is_none_or(|held| held.version.number() != version.number())
        {
            self.remove(now, removal);
            self.versions.push(HeldVersion::new(version, now));
        }
    }

    fn remove(&mut self, now: Time, removal: RemovalReason) {
        if let Some(held) = self.versions.last_mut()
            && held.removal.is_none()
        {
            held.until = now;
            held.removal = Some(removal);
        }
    }
}
