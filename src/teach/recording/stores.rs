//! Tracks which version each replica and cache holds over the course of a recording.

use serde::Serialize;

use edgelag_base::Time;
use edgelag_explain::{KeyTimeline, NodeHistory, NodeId};
use edgelag_sim::Tier;

use super::period::Period;

/// A replica or cache, with its version history for the recorded key.
#[derive(Clone, Debug, Serialize)]
pub struct Store {
    /// Whether the store is a replica or a cache, and if a cache, which tier.
    pub kind: StoreKind,
    /// An index into `Recording::locations`.
    pub location: u16,
    /// The replica index, or the cache's index within its tier and location.
    pub(crate) number: u16,
    /// The stored versions, in chronological order.
    pub held: Vec<RecordedVersion>,
    /// The replica's downtime, as `(start, end)` pairs.
    pub(crate) outages: Vec<(i64, i64)>,
}

/// A store's position in the read path.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreKind {
    /// A replica.
    Replica,
    /// An upper-tier cache.
    Upper,
    /// An edge cache.
    Edge,
    /// An in-process cache.
    Local,
}

/// An interval during which a store holds one version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct RecordedVersion {
    /// The version number, where 0 is the key's initial value.
    pub version: u32,
    /// The time the store received this version.
    pub from_ns: i64,
    /// The time this version was replaced or removed, clamped to the end of the recording.
    pub until_ns: i64,
    /// The cache entry's expiration time, if any. Some caches can serve an expired entry until it's
    /// replaced.
    pub expires_ns: Option<i64>,
}

/// Returns every replica, plus each cache that holds the key during `period`. Initial values are
/// recorded as arriving at `start`.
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
            .map(|holding| RecordedVersion {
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
