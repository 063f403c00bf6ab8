//! Tracks causality for replicas that merge concurrent writes. The technique is dotted version
//! vector sets (Preguiça et al., arXiv:1011.5808), minus the values.
//!
//! Each replica holds one *state* per key, defined by the writes it includes. States form a
//! semilattice: any two have a least upper bound, called their *join*. A version number identifies
//! a state, so versions are only partially ordered.
//!
//! Each replica numbers the writes it coordinates (a1, a2, and so on for replica A), merges them
//! locally, and ships its full state, like a state-based CRDT (Shapiro et al., Conflict-free
//! replicated data types, SSS 2011). Any state with a2 therefore also has a1, so a version vector
//! can represent the *included* writes.
//!
//! A write replaces everything in its causal context, which is the state that its client read or
//! its coordinator held. A second version vector can therefore represent the *replaced* writes.
//! Reads return the *siblings*: the writes that are included but not replaced.
//!
//! For example, with replicas A and B:
//!
//! | Step | Included | Replaced | Siblings |
//! |---|---|---|---|
//! | A coordinates a1 | A: 1, B: 0 | A: 0, B: 0 | a1 |
//! | A coordinates a2, whose client has read a1 | A: 2, B: 0 | A: 1, B: 0 | a2 |
//! | A receives the concurrent write b1 from B | A: 2, B: 1 | A: 1, B: 0 | a2, b1 |

use std::iter::zip;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Version};

/// The number of counter vectors per state. See [`StateView`] for the layout.
const ROWS_PER_STATE: usize = 3;

/// A write's causal context, which determines the values it overwrites.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplacedWrites {
    /// The write overwrites nothing and adds a concurrent value (a sibling).
    Nothing,
    /// The write replaces the values in this version, which its client read earlier.
    Read(Version),
    /// The write replaces the values stored at its coordinating replica.
    Held,
}

/// A put or delete in a namespace that merges concurrent writes.
#[derive(Clone, Copy, Debug)]
pub struct MergingWrite {
    /// The values to overwrite. Any others survive as siblings.
    pub replaces: ReplacedWrites,
    /// True if the write stores a tombstone instead of a value.
    pub is_delete: bool,
}

/// A borrowed view of a key's causal state.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateView<'a> {
    /// Three concatenated rows of per-replica counters: [`StateView::included`],
    /// [`StateView::replaced`], and [`StateView::last_put`]. Counters never decrease.
    rows: &'a [u32],
    /// True if the key has an initial value that no write has replaced.
    has_initial: bool,
}

impl<'a> StateView<'a> {
    /// Returns the version vector: the number of included writes per coordinating replica.
    pub(super) fn included(self) -> &'a [u32] {
        self.row(0)
    }

    /// Returns the number of replaced writes per replica. The replica's later writes in the version
    /// vector are siblings.
    fn replaced(self) -> &'a [u32] {
        self.row(1)
    }

    /// Returns each replica's last put in this state as a one-based sequence number, or 0 if none.
    fn last_put(self) -> &'a [u32] {
        self.row(2)
    }

    fn row(self, index: usize) -> &'a [u32] {
        let replica_count = self.rows.len() / ROWS_PER_STATE;
        &self.rows[index * replica_count..][..replica_count]
    }

    fn to_owned_state(self) -> OwnedState {
        OwnedState {
            rows: self.rows.to_vec(),
            has_initial: self.has_initial,
        }
    }

    /// Returns whether this state includes every write in `other`.
    pub(super) fn covers(self, other: StateView) -> bool {
        zip(self.included(), other.included()).all(|(in_self, in_other)| in_self >= in_other)
    }

    /// Returns the least upper bound of the two states.
    pub(super) fn join(self, other: StateView) -> OwnedState {
        OwnedState {
            rows: zip(self.rows, other.rows)
                .map(|(&a, &b)| a.max(b))
                .collect(),
            has_initial: self.has_initial && other.has_initial,
        }
    }

    /// Counts the siblings, including tombstones and the initial value.
    pub(super) fn siblings(self) -> u32 {
        let write_count: u32 = zip(self.included(), self.replaced())
            .map(|(included, replaced)| included - replaced)
            .sum();

        write_count + u32::from(self.has_initial)
    }

    /// Returns whether every sibling is a tombstone, so that the key reads as "not found".
    pub(super) fn is_absent(self) -> bool {
        !self.has_initial
            && zip(self.last_put(), self.replaced()).all(|(last, replaced)| last <= replaced)
    }
}

/// The owned counterpart of [`StateView`], for states outside the [`StateTable`].
#[derive(Debug)]
pub(super) struct OwnedState {
    rows: Vec<u32>,
    has_initial: bool,
}

impl OwnedState {
    pub(super) fn view(&self) -> StateView<'_> {
        StateView {
            rows: &self.rows,
            has_initial: self.has_initial,
        }
    }

    /// Marks the initial value and every write in `context` as replaced.
    fn mark_replaced(&mut self, context: StateView) {
        let [_, replaced, _] = self.rows_mut();
        for (replaced, &included) in zip(replaced, context.included()) {
            *replaced = included.max(*replaced);
        }

        self.has_initial = false;
    }

    /// Adds `write` as a sibling under `replica`'s next sequence number.
    fn add_sibling(&mut self, replica: ReplicaIx, write: MergingWrite) {
        let [included, _, last_put] = self.rows_mut();

        included[replica] += 1;
        if !write.is_delete {
            last_put[replica] = included[replica];
        }
    }

    fn rows_mut(&mut self) -> [&mut [u32]; ROWS_PER_STATE] {
        let replica_count = self.rows.len() / ROWS_PER_STATE;
        let (included, rest) = self.rows.split_at_mut(replica_count);
        let (replaced, last_put) = rest.split_at_mut(replica_count);
        [included, replaced, last_put]
    }
}

/// An arena of every state that a namespace's replicas have stored or its reads have returned,
/// indexed by version number.
#[derive(Clone, Debug)]
pub(super) struct StateTable {
    replica_count: usize,
    /// Every state's rows, concatenated.
    rows: Vec<u32>,
    /// Whether each state still holds the key's initial value.
    has_initial: Vec<bool>,
    /// Interned joins, indexed by key and version vector. Without interning, two replicas that
    /// computed the same join would get different versions for identical states.
    joins: FxHashMap<(KeyId, Box<[u32]>), Version>,
}

impl StateTable {
    /// Creates a table containing just the initial state, which all keys share.
    pub(super) fn new(replica_count: usize) -> StateTable {
        StateTable {
            replica_count,
            rows: vec![0; ROWS_PER_STATE * replica_count],
            has_initial: vec![true],
            joins: FxHashMap::default(),
        }
    }

    /// Looks up the state that `version` represents.
    pub(super) fn state(&self, version: Version) -> StateView<'_> {
        let index = version.number() as usize;
        let width = ROWS_PER_STATE * self.replica_count;

        // Keys with and without an initial value share state 0, so for that state, derive
        // `has_initial` from the version.
        let has_initial = if index == 0 {
            !version.is_absent()
        } else {
            self.has_initial[index]
        };

        StateView {
            rows: &self.rows[index * width..][..width],
            has_initial,
        }
    }

    /// Returns whether `held` includes every write in `version`. Both must belong to the same key.
    pub(super) fn covers(&self, held: Version, version: Version) -> bool {
        held.number() == version.number() || self.state(held).covers(self.state(version))
    }

    /// Returns the interned version for `joined`, if a replica or client has already computed that
    /// join.
    pub(super) fn known_join(&self, key: KeyId, joined: StateView) -> Option<Version> {
        self.joins.get(&(key, joined.included().into())).copied()
    }

    /// Joins two versions of `key`, interning the result if it is new.
    pub(super) fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        if self.covers(a, b) {
            return a;
        }
        if self.covers(b, a) {
            return b;
        }

        let joined = self.state(a).join(self.state(b));
        if let Some(existing) = self.known_join(key, joined.view()) {
            return existing;
        }

        let version = self.add(joined.view());
        let included = joined.view().included().into();
        self.joins.insert((key, included), version);
        version
    }

    /// Merges `write` into `held`, the current state at its coordinator `replica`, and returns the
    /// new state's version.
    pub(super) fn write(
        &mut self,
        held: Version,
        replica: ReplicaIx,
        write: MergingWrite,
    ) -> Version {
        let local_state = self.state(held);

        let mut merged = match write.replaces {
            ReplacedWrites::Nothing => local_state.to_owned_state(),
            ReplacedWrites::Held => {
                let mut merged = local_state.to_owned_state();
                merged.mark_replaced(local_state);
                merged
            }
            ReplacedWrites::Read(read) => {
                // The client may have read writes that this replica has not received yet.
                let context = self.state(read);
                let mut merged = local_state.join(context);
                merged.mark_replaced(context);
                merged
            }
        };
        merged.add_sibling(replica, write);

        self.add(merged.view())
    }

    fn add(&mut self, state: StateView) -> Version {
        let number = self.has_initial.len() as u32;

        self.rows.extend(state.rows);
        self.has_initial.push(state.has_initial);
        Version::new(number, state.is_absent())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::RngExt;

    use super::*;
    use edgelag_base::{Rng, RngStream};

    const KEY: KeyId = KeyId(0);
    const REPLICA_COUNT: usize = 3;

    /// A write ID, made up of the coordinating replica and its sequence number.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct Dot {
        replica: ReplicaIx,
        number: usize,
    }

    /// A reference model that represents a state as explicit sets of writes.
    #[derive(Clone, Default)]
    struct WriteSets {
        included: BTreeSet<Dot>,
        replaced: BTreeSet<Dot>,
        deletions: BTreeSet<Dot>,
    }

    impl WriteSets {
        fn join(&self, other: &WriteSets) -> WriteSets {
            WriteSets {
                included: &self.included | &other.included,
                replaced: &self.replaced | &other.replaced,
                deletions: &self.deletions | &other.deletions,
            }
        }

        fn siblings(&self) -> BTreeSet<Dot> {
            &self.included - &self.replaced
        }

        fn next_dot(&self, replica: ReplicaIx) -> Dot {
            let earlier = self.included.iter().filter(|dot| dot.replica == replica);
            Dot {
                replica,
                number: earlier.count() + 1,
            }
        }
    }

    /// A merged state's version, paired with the reference model's write sets.
    #[derive(Clone)]
    struct MirroredState {
        version: Version,
        sets: WriteSets,
    }

    fn pick<'a>(states: &'a [MirroredState], rng: &mut Rng) -> &'a MirroredState {
        &states[rng.random_range(0..states.len())]
    }

    /// Performs a random write at `replica`. `held` is the replica's state, and `read` is the state
    /// the client saw.
    fn random_write(
        table: &mut StateTable,
        replica: ReplicaIx,
        held: &MirroredState,
        read: &MirroredState,
        rng: &mut Rng,
    ) -> MirroredState {
        let is_delete = rng.random_range(0..4) == 0;
        let (replaces, replaced_sets) = match rng.random_range(0..3) {
            0 => (ReplacedWrites::Nothing, &WriteSets::default()),
            1 => (ReplacedWrites::Held, &held.sets),
            _ => (ReplacedWrites::Read(read.version), &read.sets),
        };

        let mut sets = held.sets.join(replaced_sets);
        sets.replaced.extend(&replaced_sets.included);
        let dot = sets.next_dot(replica);
        sets.included.insert(dot);
        if is_delete {
            sets.deletions.insert(dot);
        }

        let write = MergingWrite {
            replaces,
            is_delete,
        };
        let version = table.write(held.version, replica, write);
        MirroredState { version, sets }
    }

    /// Runs random writes and merges on three replicas and returns every state produced.
    fn random_states(seed: u64) -> (StateTable, Vec<MirroredState>) {
        let stream = RngStream::for_trial(4, 0).named("states");
        let mut rng = stream.substream(seed).rng();

        let initial = MirroredState {
            version: Version::absent(0),
            sets: WriteSets::default(),
        };
        let mut table = StateTable::new(REPLICA_COUNT);
        let mut held = vec![initial.clone(); REPLICA_COUNT];
        let mut seen = vec![initial];

        for _ in 0..60 {
            let replica = ReplicaIx::from_position(rng.random_range(0..REPLICA_COUNT));
            let received = pick(&seen, &mut rng);

            let next = if rng.random_range(0..2) == 0 {
                MirroredState {
                    version: table.join(KEY, held[replica].version, received.version),
                    sets: held[replica].sets.join(&received.sets),
                }
            } else {
                random_write(&mut table, replica, &held[replica], received, &mut rng)
            };

            held[replica] = next.clone();
            seen.push(next);
        }

        (table, seen)
    }

    /// Checks coverage, sibling counts, and absence against the set-based model. A delete replaces
    /// only the writes in its causal context, so concurrent writes survive as its siblings.
    #[test]
    fn states_match_reference_model() {
        for seed in 0..40 {
            let (table, seen) = random_states(seed);

            for MirroredState { version, sets } in &seen {
                let siblings = sets.siblings();
                assert_eq!(table.state(*version).siblings() as usize, siblings.len());
                assert_eq!(version.is_absent(), siblings.is_subset(&sets.deletions));

                for other in &seen {
                    let covers = sets.included.is_superset(&other.sets.included);
                    assert_eq!(table.covers(*version, other.version), covers);
                }
            }
        }
    }

    /// Checks the semilattice laws: join is commutative, associative, and idempotent, and yields
    /// the least upper bound.
    #[test]
    fn joins_form_semilattice() {
        for seed in 0..40 {
            let (mut table, seen) = random_states(seed);
            let mut rng = RngStream::for_trial(4, 1).substream(seed).rng();

            for _ in 0..300 {
                let a = pick(&seen, &mut rng).version;
                let b = pick(&seen, &mut rng).version;
                let c = pick(&seen, &mut rng).version;

                let ab = table.join(KEY, a, b);
                assert_eq!(table.join(KEY, b, a), ab);

                let ab_c = table.join(KEY, ab, c);
                let bc = table.join(KEY, b, c);
                assert_eq!(table.join(KEY, a, bc), ab_c);

                assert_eq!(table.join(KEY, a, a), a);

                assert!(table.covers(ab, a) && table.covers(ab, b));
                if table.covers(c, a) && table.covers(c, b) {
                    assert!(table.covers(c, ab));
                }
            }
        }
    }

    fn put(replaces: ReplacedWrites) -> MergingWrite {
        MergingWrite {
            replaces,
            is_delete: false,
        }
    }

    /// Checks that the initial value behaves like any other version: a blind put keeps it as a
    /// sibling, and a read-modify-write replaces it.
    #[test]
    fn replacing_initial_value_requires_causal_context() {
        let mut table = StateTable::new(2);
        let initial = Version::present(0);
        assert_eq!(table.state(initial).siblings(), 1);

        let sibling = table.write(initial, ReplicaIx(0), put(ReplacedWrites::Nothing));
        assert_eq!(table.state(sibling).siblings(), 2);

        let replacement = table.write(initial, ReplicaIx(1), put(ReplacedWrites::Read(initial)));
        assert_eq!(table.state(replacement).siblings(), 1);

        let joined = table.join(KEY, sibling, replacement);
        assert_eq!(table.state(joined).siblings(), 2);

        let delete = MergingWrite {
            replaces: ReplacedWrites::Held,
            is_delete: true,
        };
        let deleted = table.write(joined, ReplicaIx(0), delete);
        assert!(deleted.is_absent());
        assert_eq!(table.state(deleted).siblings(), 1);
    }
}
