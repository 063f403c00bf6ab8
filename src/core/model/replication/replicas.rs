//! The versions that the replicas of a namespace store.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::arrivals::Arrivals;
use super::expirations::Expirations;
use super::merged_states::{MergingWrite, States};
use super::recent_changes::RecentChanges;
use crate::base::{KeyId, KeySet, LocationIx, ReplicaIx, Time, Version};

/// Locations of a namespace's replicas, and the order in which each location prefers them.
#[derive(Clone, Debug)]
pub struct Placement {
    /// The location of each replica.
    pub at: Vec<LocationIx>,
    /// For each location of the scenario: the replicas, nearest first.
    pub nearest: Vec<Vec<ReplicaIx>>,
    /// For each location of the scenario and each replica: the time since which the location has
    /// known the replica to be down or unreachable; [`Time::NEVER`] if it is available. Empty while
    /// all replicas are up.
    pub down_since: Vec<Vec<Time>>,
    /// The current leader, if the policy has one and it is no longer the initial leader.
    pub leader: Option<ReplicaIx>,
}

impl Placement {
    /// All replicas are up, and the initial leader leads.
    pub fn new(at: Vec<LocationIx>, nearest: Vec<Vec<ReplicaIx>>) -> Placement {
        Placement {
            at,
            nearest,
            down_since: Vec::new(),
            leader: None,
        }
    }

    /// N, the number of replicas.
    pub fn count(&self) -> u16 {
        self.at.len() as u16
    }

    /// All replicas, in the order of the scenario.
    #[inline]
    pub fn replicas(&self) -> impl Iterator<Item = ReplicaIx> + Clone + use<> {
        (0..self.count()).map(ReplicaIx)
    }

    /// The replica nearest to a location.
    pub fn nearest_to(&self, location: LocationIx) -> ReplicaIx {
        self.nearest[location][0]
    }

    /// The time since which a location has known a replica to be down or unreachable;
    /// [`Time::NEVER`] if it is available.
    pub fn down_since(&self, location: LocationIx, replica: ReplicaIx) -> Time {
        self.down_since
            .get(location.index())
            .map_or(Time::NEVER, |since| since[replica])
    }

    /// Whether a location knows that a replica is down or unreachable.
    pub fn is_known_down(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        self.down_since(location, replica) != Time::NEVER
    }
}

/// An invalid parameter of a replication policy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigError {
    /// The name of the parameter in the scenario; `None` if the policy as a whole is wrong.
    pub field: Option<&'static str>,
    /// The problem and the valid values.
    pub problem: String,
}

impl ConfigError {
    pub(super) fn new(field: &'static str, problem: impl Into<String>) -> ConfigError {
        ConfigError {
            field: Some(field).filter(|field| !field.is_empty()),
            problem: problem.into(),
        }
    }
}

/// The version of each key at each replica, now or at any time of a recorded history.
#[derive(Clone, Debug)]
pub enum Replicas {
    /// The current state; writes change it.
    Live(CurrentVersions),
    /// A recorded history that already contains every write.
    Past(Arc<VersionHistory>),
}

/// The current version of each key at each replica. The versions of one key are adjacent in memory.
#[derive(Clone, Debug)]
pub struct CurrentVersions {
    count: usize,
    held: Vec<Version>,
    /// If history is kept: for each key, every new version with the time at which the first replica
    /// stored it.
    history: Option<FxHashMap<KeyId, Vec<(Time, Version)>>>,
    /// If history is kept: the initial version of each key.
    initial: Vec<Version>,
    /// If replicas merge concurrent writes: the contents that versions stand for.
    states: Option<Box<States>>,
    /// If replicas keep what arrives last: the order of the arrivals.
    pub(super) arrivals: Option<Box<Arrivals>>,
    expirations: Expirations,
    recent: RecentChanges,
}

/// A replica received a version. It then stores this version, or already stored one that covers it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Applied {
    /// The key.
    pub key: KeyId,
    /// The replica.
    pub replica: ReplicaIx,
    /// The version that the replica stores afterwards.
    pub held: Version,
    /// The time.
    pub at: Time,
}

/// The recorded history of all replicas.
#[derive(Debug)]
pub struct VersionHistory {
    /// Keys that do not exist initially, if there are any.
    absent: Option<KeySet>,
    written: Arc<KeySet>,
    replicas: Vec<Steps>,
    expirations: Expirations,
}

/// The recorded history of one replica.
#[derive(Debug, Default)]
struct Steps {
    /// For each written key, the index of its first step; finally, the total number of steps.
    starts: Vec<u32>,
    steps: Vec<(Time, Version)>,
}

impl Replicas {
    /// All replicas start with the same versions. `keeps_history` also records all later versions.
    pub fn new(
        count: u16,
        initial: impl Iterator<Item = Version> + Clone,
        keeps_history: bool,
    ) -> Replicas {
        let count = usize::from(count);
        let mut held = Vec::with_capacity(initial.size_hint().0 * count);
        let first = if keeps_history {
            initial.clone().collect()
        } else {
            Vec::new()
        };
        initial.for_each(|version| held.extend(std::iter::repeat_n(version, count)));
        let history = keeps_history.then(FxHashMap::default);
        Replicas::Live(CurrentVersions {
            count,
            held,
            history,
            initial: first,
            states: None,
            arrivals: None,
            expirations: Expirations::default(),
            recent: RecentChanges::default(),
        })
    }

    /// Makes replicas merge received values with their own.
    pub fn with_merging(mut self) -> Replicas {
        if let Replicas::Live(live) = &mut self {
            live.states = Some(Box::new(States::new(live.count)));
        }
        self
    }

    pub(super) fn states(&self) -> Option<&States> {
        match self {
            Replicas::Live(live) => live.states.as_deref(),
            Replicas::Past(_) => None,
        }
    }

    /// Whether replicas merge concurrent writes. Versions of a key are then only partially ordered.
    pub fn merges(&self) -> bool {
        self.states().is_some()
    }

    /// Whether `held` covers `version` of the same key: it is equal or newer or, with merging
    /// replicas, includes all writes in it.
    #[inline]
    pub fn covers(&self, held: Version, version: Version) -> bool {
        match self.states() {
            None => held.number() >= version.number(),
            Some(states) => states.covers(held, version),
        }
    }

    /// The join of two versions of a key: the newer one or, with merging replicas, a version that
    /// includes all writes in both.
    pub fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        match self {
            Replicas::Live(CurrentVersions {
                states: Some(states),
                ..
            }) => states.join(key, a, b),
            Replicas::Live(CurrentVersions {
                arrivals: Some(arrivals),
                ..
            }) => arrivals.last_of(key, a, b),
            _ => a.max(b),
        }
    }

    /// For each replica, the number of writes it coordinated that this version includes; empty if
    /// replicas do not merge.
    pub fn included(&self, version: Version) -> &[u32] {
        self.states().map_or(&[], |states| states.included(version))
    }

    /// The number of concurrent siblings in a version; 0 if replicas do not merge.
    pub fn siblings(&self, version: Version) -> u32 {
        self.states().map_or(0, |states| states.siblings(version))
    }

    /// Merges a write into the value of its coordinating replica. Returns the resulting version.
    ///
    /// # Panics
    /// Replicas do not merge.
    pub fn write(&mut self, replica: ReplicaIx, key: KeyId, write: MergingWrite) -> Version {
        let Replicas::Live(CurrentVersions {
            count,
            held,
            states: Some(states),
            ..
        }) = self
        else {
            panic!("only merging replicas create versions")
        };
        let held = &mut held[key.index() * *count + replica.index()];
        *held = states.write(*held, replica.index(), write.replaces, write.is_delete);
        *held
    }

    /// The join of every replica's version of a key.
    pub fn join_of_all(&mut self, key: KeyId) -> Version {
        let count = match self {
            Replicas::Live(live) => live.count as u16,
            Replicas::Past(past) => past.replicas.len() as u16,
        };
        let first = self.version_at(ReplicaIx(0), key, Time::NEVER);
        (1..count).map(ReplicaIx).fold(first, |all, replica| {
            let held = self.version_at(replica, key, Time::NEVER);
            self.join(key, all, held)
        })
    }

    /// When the values expire.
    #[inline]
    pub fn expirations(&self) -> &Expirations {
        match self {
            Replicas::Live(live) => &live.expirations,
            Replicas::Past(past) => &past.expirations,
        }
    }

    /// Returns when the values expire.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn into_expirations(self) -> Expirations {
        let Replicas::Live(live) = self else {
            panic!("a recorded history is shared")
        };
        live.expirations
    }

    /// Sets when the value of a version expires.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn set_expiry(&mut self, key: KeyId, version: Version, expires: Time) {
        let Replicas::Live(live) = self else {
            panic!("a recorded history is read-only")
        };
        live.expirations.insert(key, version, expires);
    }

    /// The version that a replica returns to a read at `now`: the stored version, or "not found"
    /// after its expiry.
    #[inline]
    pub fn read(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        self.expirations()
            .found(key, self.version_at(replica, key, now), now)
    }

    /// The last changes; `None` for a recorded history.
    #[inline]
    pub fn recent(&self) -> Option<&RecentChanges> {
        if let Replicas::Live(live) = self {
            Some(&live.recent)
        } else {
            None
        }
    }

    /// The last changes, to note something about them.
    #[inline]
    pub fn recent_mut(&mut self) -> Option<&mut RecentChanges> {
        if let Replicas::Live(live) = self {
            Some(&mut live.recent)
        } else {
            None
        }
    }

    /// The version that a replica stores at `now`.
    pub fn version_at(&self, replica: ReplicaIx, key: KeyId, now: Time) -> Version {
        match self {
            Replicas::Live(live) => match live.recent.version_at(replica, key, now) {
                None => live.held[key.index() * live.count + replica.index()],
                Some(earlier) => earlier,
            },
            Replicas::Past(past) => past.version_at(replica.index(), key, now),
        }
    }

    /// Stores a version unless the replica has a newer one, or merges it with the stored one.
    /// Returns the resulting version.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn store(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        now: Time,
    ) -> Version {
        let Replicas::Live(live) = self else {
            panic!("a recorded history is read-only")
        };
        let held = &mut live.held[key.index() * live.count + replica.index()];
        let before = *held;
        *held = match (&mut live.states, &live.arrivals) {
            (Some(states), _) => states.join(key, *held, version),
            (None, Some(arrivals)) => arrivals.last_of(key, *held, version),
            (None, None) => (*held).max(version),
        };
        if *held != before {
            live.recent.record(now, key, replica, before);
        }
        if let Some(history) = &mut live.history {
            let steps = history.entry(key).or_default();
            if steps.last().is_none_or(|&(_, newest)| newest < version) {
                steps.push((now, version));
            }
        }
        *held
    }

    /// Replaces the version of a replica, even by an older one. Returns the previous version.
    ///
    /// # Panics
    /// The replicas are a recorded history.
    pub fn replace(&mut self, replica: ReplicaIx, key: KeyId, version: Version) -> Version {
        let Replicas::Live(live) = self else {
            panic!("a recorded history is read-only")
        };
        std::mem::replace(
            &mut live.held[key.index() * live.count + replica.index()],
            version,
        )
    }

    /// The newest version of a key that any replica stored at a time.
    ///
    /// # Panics
    /// No history is kept.
    pub fn newest_at(&self, key: KeyId, at: Time) -> Version {
        let Replicas::Live(CurrentVersions {
            history: Some(history),
            initial,
            ..
        }) = self
        else {
            panic!("the policy declares that it needs history")
        };
        let steps = history.get(&key).map_or(&[][..], Vec::as_slice);
        match steps.partition_point(|&(since, _)| since <= at) {
            0 => initial[key],
            count => steps[count - 1].1,
        }
    }

    /// Loads the memory that a read of a key at a replica will need. The code has no branches that
    /// depend on loaded data, so the processor can overlap the loads for many keys.
    pub fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        match self {
            Replicas::Live(live) => live.held[key.index() * live.count + replica.index()]
                .number()
                .into(),
            Replicas::Past(past) => {
                let Steps { starts, steps } = &past.replicas[replica];
                let index = starts[past.written.rank_or_zero(key)] as usize;
                steps.get(index).map_or(0, |(time, _)| time.ordinal())
            }
        }
    }
}

impl VersionHistory {
    /// Builds the history from the initial version of each key and the versions applied to the
    /// `written` keys, in order of time.
    pub fn new(
        count: u16,
        initial: &[Version],
        written: Arc<KeySet>,
        applied: &[Applied],
        expirations: Expirations,
    ) -> VersionHistory {
        let steps_of = |replica| applied.iter().filter(move |step| step.replica == replica);
        let replicas = (0..count)
            .map(ReplicaIx)
            .map(|replica| Steps::new(&written, steps_of(replica)))
            .collect();
        let is_absent = |key: KeyId| initial[key].is_absent();
        let any_absent = initial.iter().any(|version| version.is_absent());
        let absent = any_absent.then(|| KeySet::new(initial.len(), is_absent));
        VersionHistory {
            absent,
            written,
            replicas,
            expirations,
        }
    }

    fn version_at(&self, replica: usize, key: KeyId, now: Time) -> Version {
        if let Some(rank) = self.written.rank(key) {
            let Steps { starts, steps } = &self.replicas[replica];
            let steps = &steps[starts[rank] as usize..starts[rank + 1] as usize];
            let count = steps.partition_point(|&(at, _)| at <= now);
            if count > 0 {
                return steps[count - 1].1;
            }
        }
        let is_absent = self
            .absent
            .as_ref()
            .is_some_and(|absent| absent.rank(key).is_some());
        Version::new(0, is_absent)
    }
}

impl Steps {
    /// Groups the steps of one replica by key and keeps their order.
    fn new<'a>(written: &KeySet, applied: impl Iterator<Item = &'a Applied> + Clone) -> Steps {
        let mut starts = vec![0; written.count() + 1];
        for step in applied.clone() {
            starts[written.rank_below(step.key) + 1] += 1;
        }
        for rank in 1..starts.len() {
            starts[rank] += starts[rank - 1];
        }
        let mut next = starts.clone();
        let mut steps = vec![(Time::ZERO, Version::new(0, true)); next[written.count()] as usize];
        for step in applied {
            let next = &mut next[written.rank_below(step.key)];
            steps[*next as usize] = (step.at, step.held);
            *next += 1;
        }
        Steps { starts, steps }
    }
}
