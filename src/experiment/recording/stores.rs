//! The versions that replicas and caches hold during a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_core::base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_core::case::Namespace;
use edgelag_world::{ReplicaChange, Step, StepKind, Tier};

/// A replica or a cache.
#[derive(Clone, Debug, Serialize)]
pub struct Store {
    /// The type.
    pub kind: StoreKind,
    /// Its location.
    pub location: u16,
    /// The number of the replica, or of the cache among those of its type at the location.
    pub number: u16,
    /// What it holds, in order of time.
    pub held: Vec<Held>,
    /// When the replica is down: start and end.
    pub outages: Vec<(i64, i64)>,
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

/// The stores with content between `from` and `until`.
pub(super) fn stores(
    namespace: &Namespace,
    steps: &[Step],
    (from, until): (Time, Time),
) -> Vec<Store> {
    let mut stores = StoresById(BTreeMap::new());
    let begins = steps.first().map_or(from, |step| step.at.min(from));
    for (replica, &location) in (0..).zip(&namespace.placement.at) {
        stores.hold(
            (StoreKind::Replica, location, replica),
            begins,
            Version::new(0, false),
            None,
        );
    }
    for step in steps {
        stores.apply(namespace, step);
    }
    let (from, until) = (from.signed_nanos(), until.signed_nanos());
    let mut stores: Vec<Store> = stores.0.into_values().collect();
    for store in &mut stores {
        let ends = store.held.iter_mut().map(|held| &mut held.until_ns);
        ends.chain(store.outages.iter_mut().map(|(_, end)| end))
            .for_each(|end| *end = until.min(*end));
        store
            .held
            .retain(|held| held.until_ns > from.max(held.from_ns));
        store.outages.retain(|&(_, end)| end > from);
    }
    stores.retain(|store| store.kind == StoreKind::Replica || !store.held.is_empty());
    stores
}

type StoreId = (StoreKind, LocationIx, u16);

/// All stores so far. What a store still holds has the end [`i64::MAX`].
struct StoresById(BTreeMap<StoreId, Store>);

impl StoresById {
    fn apply(&mut self, namespace: &Namespace, step: &Step) {
        let now = step.at;
        match step.what {
            StepKind::Applied { replica, held } => {
                let id = replica_id(namespace, replica);
                let is_known = self.0.get(&id).and_then(|store| store.held.last());
                if is_known.is_none_or(|last| last.version != held.number()) {
                    self.hold(id, now, held, None);
                }
            }
            StepKind::Changed { replica, change } => {
                let store = self.0.get_mut(&replica_id(namespace, replica));
                let outages = store.map(|store| &mut store.outages);
                match (change, outages) {
                    (ReplicaChange::Down, Some(outages)) => {
                        outages.push((now.signed_nanos(), i64::MAX));
                    }
                    (ReplicaChange::Up, Some(outages)) => {
                        outages
                            .last_mut()
                            .into_iter()
                            .for_each(|(_, end)| *end = now.signed_nanos());
                    }
                    _ => {}
                }
            }
            StepKind::Filled {
                tier,
                at,
                sub,
                snapshot,
                expires: Some(expires),
                ..
            } => {
                self.hold(
                    (kind_of(tier), at, sub),
                    now,
                    snapshot.version,
                    Some(expires),
                );
            }
            StepKind::StoredLocally {
                at,
                sub,
                version,
                expires,
                ..
            } => {
                self.hold((StoreKind::Local, at, sub), now, version, Some(expires));
            }
            StepKind::Evicted { tier, at, sub } => {
                self.release(now, |id| id == (kind_of(tier), at, sub));
            }
            StepKind::Dropped { tier, at } => {
                self.release(now, |(kind, place, _)| (kind, place) == (kind_of(tier), at));
            }
            StepKind::Emptied { at } => {
                self.release(now, |(kind, place, _)| {
                    kind != StoreKind::Replica && place == at
                });
            }
            _ => {}
        }
    }

    /// A store receives a version, which replaces the previous one.
    fn hold(&mut self, id: StoreId, now: Time, version: Version, expires: Option<Time>) {
        self.release(now, |other| other == id);
        let (kind, location, number) = id;
        let empty = Store {
            kind,
            location: location.0,
            number,
            held: Vec::new(),
            outages: Vec::new(),
        };
        self.0.entry(id).or_insert(empty).held.push(Held {
            version: version.number(),
            from_ns: now.signed_nanos(),
            until_ns: i64::MAX,
            expires_ns: expires.map(Time::signed_nanos),
        });
    }

    /// Some stores lose what they hold.
    fn release(&mut self, now: Time, is_affected: impl Fn(StoreId) -> bool) {
        for (_, store) in self.0.iter_mut().filter(|(id, _)| is_affected(**id)) {
            if let Some(last) = store.held.last_mut() {
                last.until_ns = last.until_ns.min(now.signed_nanos());
            }
        }
    }
}

fn replica_id(namespace: &Namespace, replica: ReplicaIx) -> StoreId {
    (
        StoreKind::Replica,
        namespace.placement.at[replica],
        replica.0,
    )
}

const fn kind_of(tier: Tier) -> StoreKind {
    match tier {
        Tier::Edge => StoreKind::Edge,
        Tier::Upper => StoreKind::Upper,
    }
}
