//! States of keys whose replicas merge concurrent writes. The value of a key at a replica is a
//! state, and any two states have a join: the least state above both. A version then carries the
//! number of a state, and versions are only partially ordered.
//!
//! A state is defined by the writes that it includes. Each replica numbers the writes that it
//! coordinates: replica A has a1, a2, and so on. A replica merges each write into its state and
//! propagates the whole state (Shapiro et al.: Conflict-free replicated data types, SSS 2011). So a
//! state that includes a2 also includes a1, and one count for each replica describes the included
//! writes.
//!
//! A write replaces all writes of some earlier state: the state that its client read, or that its
//! coordinator had. So one count for each replica also describes the replaced writes. The writes
//! that are included but not replaced are the siblings, which a read returns.
//!
//! For example, with the replicas A and B:
//!
//! | Step | Included | Replaced | Siblings |
//! |---|---|---|---|
//! | A coordinates a1 | A: 1, B: 0 | A: 0, B: 0 | a1 |
//! | A coordinates a2, whose client has read a1 | A: 2, B: 0 | A: 1, B: 0 | a2 |
//! | A receives the concurrent write b1 from B | A: 2, B: 1 | A: 1, B: 0 | a2, b1 |
//!
//! These are the dotted version vector sets of Preguiça et al. (arXiv:1011.5808), without the
//! values.

use std::iter::zip;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Version};

/// A state has this number of rows; [`StateView`] explains them.
const ROWS_PER_STATE: usize = 3;

/// The values that a write replaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplacedWrites {
    /// No values: the write becomes one more sibling.
    Nothing,
    /// The values in this version, which the client of the write has read.
    Read(Version),
    /// The values that the coordinating replica of the write stores.
    Held,
}

/// A write at replicas that merge.
#[derive(Clone, Copy, Debug)]
pub struct MergingWrite {
    /// The values that the write replaces. All other values remain as its siblings.
    pub replaces: ReplacedWrites,
    /// Whether it writes "not found" instead of a value.
    pub is_delete: bool,
}

/// One state of a key.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateView<'a> {
    /// Three rows with one number for each replica: [`StateView::included`],
    /// [`StateView::replaced`] and [`StateView::last_put`]. All numbers only grow.
    rows: &'a [u32],
    /// Whether the value that the key had before the first write is still present.
    has_initial: bool,
}

impl<'a> StateView<'a> {
    /// For each replica, the number of writes it coordinated that the state includes.
    pub(super) fn included(self) -> &'a [u32] {
        self.row(0)
    }

    /// For each replica, how many of its included writes are replaced. Its later writes are
    /// siblings.
    fn replaced(self) -> &'a [u32] {
        self.row(1)
    }

    /// For each replica, the sequence number (from 1) of its last included write that is not a
    /// delete; 0 if there is no such write.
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

    /// Whether this state includes all writes of `other`.
    pub(super) fn covers(self, other: StateView) -> bool {
        zip(self.included(), other.included()).all(|(in_self, in_other)| in_self >= in_other)
    }

    /// The least state that covers both.
    pub(super) fn join(self, other: StateView) -> OwnedState {
        OwnedState {
            rows: zip(self.rows, other.rows)
                .map(|(&a, &b)| a.max(b))
                .collect(),
            has_initial: self.has_initial && other.has_initial,
        }
    }

    /// The number of siblings, including deletes and the initial value.
    pub(super) fn siblings(self) -> u32 {
        let write_count: u32 = zip(self.included(), self.replaced())
            .map(|(included, replaced)| included - replaced)
            .sum();

        write_count + u32::from(self.has_initial)
    }

    /// Whether a read finds nothing, because all siblings are deletes.
    pub(super) fn is_absent(self) -> bool {
        !self.has_initial
            && zip(self.last_put(), self.replaced()).all(|(last, replaced)| last <= replaced)
    }
}

/// A state that owns its rows, because it is not stored in the [`StateTable`]. [`StateView`]
/// explains the fields.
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

    /// Marks the initial value and all writes that `seen` includes as replaced.
    fn mark_replaced(&mut self, context: StateView) {
        let [_, replaced, _] = self.rows_mut();
        for (replaced, &included) in zip(replaced, context.included()) {
            *replaced = included.max(*replaced);
        }

        self.has_initial = false;
    }

    /// Includes the next write that a replica coordinates, as a sibling.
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

/// All states of a namespace that any replica has had or any read has returned. The number of a
/// version is the position of its state in this table.
#[derive(Clone, Debug)]
pub(super) struct StateTable {
    replica_count: usize,
    /// The rows of all states, one state after the other.
    rows: Vec<u32>,
    /// For each state, whether the initial value is still present.
    has_initial: Vec<bool>,
    /// The versions of all joins so far, by key and included writes. If two replicas compute the
    /// same join, they must get the same version. Otherwise their versions would differ although
    /// their states agree.
    joins: FxHashMap<(KeyId, Box<[u32]>), Version>,
}

impl StateTable {
    /// Creates the table with the initial state only, which all keys share.
    pub(super) fn new(replica_count: usize) -> StateTable {
        StateTable {
            replica_count,
            rows: vec![0; ROWS_PER_STATE * replica_count],
            has_initial: vec![true],
            joins: FxHashMap::default(),
        }
    }

    /// The state that a version stands for.
    pub(super) fn state(&self, version: Version) -> StateView<'_> {
        let index = version.number() as usize;
        let width = ROWS_PER_STATE * self.replica_count;

        // All keys share state 0, whether they have an initial value or not. So for this state,
        // only the version says whether the value is present.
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

    /// Whether `held` includes all writes of `version`, of the same key.
    pub(super) fn covers(&self, held: Version, version: Version) -> bool {
        held.number() == version.number() || self.state(held).covers(self.state(version))
    }

    /// The version of a joined state, if a replica or a client has computed this join before.
    pub(super) fn known_join(&self, key: KeyId, joined: StateView) -> Option<Version> {
        self.joins.get(&(key, joined.included().into())).copied()
    }

    /// The join of two states of a key. Adds it to the table if it is new.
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

    /// Adds the state that results when `replica`, which stores `held`, merges a write that it
    /// coordinates. Returns the version of the new state.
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

    /// A write, identified by its coordinating replica and its number there.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct Dot {
        replica: ReplicaIx,
        number: usize,
    }

    /// The definition of a state with sets: the writes that it includes, those that are replaced,
    /// and those that are deletes.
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

    /// The same state in the table and as sets.
    #[derive(Clone)]
    struct MirroredState {
        version: Version,
        sets: WriteSets,
    }

    fn pick<'a>(states: &'a [MirroredState], rng: &mut Rng) -> &'a MirroredState {
        &states[rng.random_range(0..states.len())]
    }

    /// A random write at a replica with the state `held`, by a client that has read `read`.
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

    /// All states that three replicas and their clients see during random writes and exchanges.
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

    /// The compact states must agree with the sets: the same states cover each other, have the same
    /// number of siblings, and contain a value in the same cases. (A delete replaces the writes it
    /// knows, so it has siblings only if other writes do not know it.)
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

    /// Joins are commutative, associative and idempotent, and yield the least state above both: the
    /// laws of a semilattice.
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

    /// The initial value counts as a version. A put without context leaves it as a sibling; a put
    /// that has read it replaces it.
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
