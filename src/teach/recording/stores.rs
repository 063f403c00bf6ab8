//! The versions that replicas and caches hold during a recording.

use serde::Serialize;

use edgelag_base::Time;
use edgelag_explain::{KeyTimeline, NodeHistory, NodeId};
use edgelag_sim::Tier;

use super::period::Period;

/// A replica or a cache.
#[derive(Clone, Debug, Serialize)]
pub struct Store {
    /// Whether it is a replica or a cache, and of which tier.
    pub kind: StoreKind,
    /// The position of its location in the recording.
    pub location: u16,
    /// The number of the replica, or of the cache among those of its type at the location.
    pub(crate) number: u16,
    /// What it holds, in order of time.
    pub held: Vec<HeldVersion>,
    /// When the replica is down: start and end.
    pub(crate) outages: Vec<(i64, i64)>,
}

/// The type of a store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreKind {
    /// A replica.
    Replica,
    /// A cache of the upper tier.
    Upper,
    /// An edge cache.
    Edge,
    /// The cache of a process.
    Local,
}

/// A version in a store.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct HeldVersion {
    /// The version; 0 is the initial value.
    pub version: u32,
    /// When the store received it.
    pub from_ns: i64,
    /// When it was replaced or removed, or the end of the recording.
    pub until_ns: i64,
    /// When the cache entry expires. Until it is replaced, it may still be served in some cases.
    pub expires_ns: Option<i64>,
}

/// Returns all replicas, and the caches that hold the key during a period. Initial values date
/// from `start`.
pub(super) fn stores(timeline: &KeyTimeline, start: Time, period: Period) -> Vec<Store> {
    let mut stores: Vec<Store> = timeline
        .nodes
        .iter()
        .map(|(&id, node)| Store::new(id, node, start, period))
        .filter(|store| store.kind == StoreKind::Replica || !store.held.is_empty())
        .collect();
    stores.sort_by_key(|store| store.kind);
    stores
}

impl Store {
    fn new(id: NodeId, node: &NodeHistory, start: Time, period: Period) -> Store {
        let clamp_to_end = |time: Time| time.min(period.until).signed_nanos();
        let held = node
            .versions
            .iter()
            .filter(|holding| holding.until > period.from.max(holding.since))
            .map(|holding| HeldVersion {
                version: holding.version.number(),
                from_ns: holding.since.max(start).signed_nanos(),
                until_ns: clamp_to_end(holding.until),
                expires_ns: (holding.expires != Time::NEVER)
                    .then(|| holding.expires.signed_nanos()),
            });
        let outages = node
            .outages
            .iter()
            .filter(|outage| outage.end > period.from)
            .map(|outage| (outage.start.signed_nanos(), clamp_to_end(outage.end)));

        Store {
            kind: match id.tier {
                None => StoreKind::Replica,
                Some(Tier::Upper) => StoreKind::Upper,
                Some(Tier::Edge) => StoreKind::Edge,
                Some(Tier::Local) => StoreKind::Local,
            },
            location: id.location.0,
            number: id.number,
            held: held.collect(),
            outages: outages.collect(),
        }
    }
}
