//! The versions that replicas and caches hold during a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_model::case::Namespace;
use edgelag_sim::{ReplicaChange, Step, StepKind, Tier};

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
    pub held: Vec<Held>,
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
pub struct Held {
    /// The version; 0 is the initial value.
    pub version: u32,
    /// When the store received it.
    pub from_ns: i64,
    /// When it was replaced or removed, or the end of the recording.
    pub until_ns: i64,
    /// When the cache entry expires. Until it is replaced, it may still be served in some cases.
    pub expires_ns: Option<i64>,
}

/// The end of what has not ended yet.
const OPEN_END: i64 = i64::MAX;

/// All replicas, and the caches that hold the key during a period.
pub(super) fn stores(namespace: &Namespace, steps: &[Step], period: Period) -> Vec<Store> {
    let mut stores = Stores::default();

    let start = steps
        .first()
        .map_or(period.from, |step| step.at.min(period.from));
    let initial_version = Version::present(0);
    for replica in namespace.placement.replicas() {
        stores.hold(
            StoreId::replica(namespace, replica),
            start,
            initial_version,
            None,
        );
    }
    for step in steps {
        stores.apply(namespace, step);
    }

    let mut stores: Vec<Store> = stores.by_id.into_values().collect();
    for store in &mut stores {
        store.clip_to(period);
    }
    stores.retain(|store| store.kind == StoreKind::Replica || !store.held.is_empty());
    stores
}

impl Store {
    /// Drops what ended before the period, and ends with the period what lasts longer.
    fn clip_to(&mut self, period: Period) {
        let from = period.from.signed_nanos();
        let until = period.until.signed_nanos();

        for held in &mut self.held {
            held.until_ns = held.until_ns.min(until);
        }
        self.held
            .retain(|held| held.until_ns > from.max(held.from_ns));

        for (_, end) in &mut self.outages {
            *end = until.min(*end);
        }
        self.outages.retain(|&(_, end)| end > from);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct StoreId {
    kind: StoreKind,
    location: LocationIx,
    number: u16,
}

impl StoreId {
    fn replica(namespace: &Namespace, replica: ReplicaIx) -> StoreId {
        StoreId {
            kind: StoreKind::Replica,
            location: namespace.placement.at[replica],
            number: replica.0,
        }
    }
}

/// The stores and their contents, up to the last step that was applied.
#[derive(Default)]
struct Stores {
    by_id: BTreeMap<StoreId, Store>,
}

impl Stores {
    fn apply(&mut self, namespace: &Namespace, step: &Step) {
        let now = step.at;
        match step.what {
            StepKind::Applied { replica, held } | StepKind::RolledBack { replica, held, .. } => {
                let id = StoreId::replica(namespace, replica);
                if self.latest_version(id) != Some(held.number()) {
                    self.hold(id, now, held, None);
                }
            }
            StepKind::Changed { replica, change } => {
                self.note_outage(StoreId::replica(namespace, replica), now, change);
            }
            StepKind::Filled {
                tier,
                at,
                sub,
                snapshot,
                expires: Some(expires),
                ..
            } => {
                let id = StoreId {
                    kind: kind_of(tier),
                    location: at,
                    number: sub,
                };
                self.hold(
                    id,
                    now,
                    snapshot.version,
                    (expires != Time::NEVER).then_some(expires),
                );
            }
            StepKind::Evicted { tier, at, sub } => {
                let evicted = StoreId {
                    kind: kind_of(tier),
                    location: at,
                    number: sub,
                };
                self.release(now, |id| id == evicted);
            }
            StepKind::Dropped { tier, at } => {
                self.release(now, |id| id.kind == kind_of(tier) && id.location == at);
            }
            StepKind::Emptied { at } => {
                self.release(now, |id| id.kind != StoreKind::Replica && id.location == at);
            }
            _ => {}
        }
    }

    fn latest_version(&self, id: StoreId) -> Option<u32> {
        let latest = self.by_id.get(&id)?.held.last()?;
        Some(latest.version)
    }

    fn note_outage(&mut self, id: StoreId, now: Time, change: ReplicaChange) {
        let Some(store) = self.by_id.get_mut(&id) else {
            return;
        };
        match change {
            ReplicaChange::Down => store.outages.push((now.signed_nanos(), OPEN_END)),
            ReplicaChange::Up => {
                if let Some((_, end)) = store.outages.last_mut() {
                    *end = now.signed_nanos();
                }
            }
            ReplicaChange::CaughtUp | ReplicaChange::Leads => {}
        }
    }

    /// A store receives a version, which replaces the previous one.
    fn hold(&mut self, id: StoreId, now: Time, version: Version, expires: Option<Time>) {
        self.release(now, |other| other == id);

        let store = self.by_id.entry(id).or_insert_with(|| Store {
            kind: id.kind,
            location: id.location.0,
            number: id.number,
            held: Vec::new(),
            outages: Vec::new(),
        });
        store.held.push(Held {
            version: version.number(),
            from_ns: now.signed_nanos(),
            until_ns: OPEN_END,
            expires_ns: expires.map(Time::signed_nanos),
        });
    }

    /// The affected stores lose what they hold.
    fn release(&mut self, now: Time, is_affected: impl Fn(StoreId) -> bool) {
        for (&id, store) in &mut self.by_id {
            if is_affected(id)
                && let Some(latest) = store.held.last_mut()
            {
                latest.until_ns = latest.until_ns.min(now.signed_nanos());
            }
        }
    }
}

const fn kind_of(tier: Tier) -> StoreKind {
    match tier {
        Tier::Local => StoreKind::Local,
        Tier::Edge => StoreKind::Edge,
        Tier::Upper => StoreKind::Upper,
    }
}
