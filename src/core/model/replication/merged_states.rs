//! States of keys whose replicas merge concurrent writes. The value of a key at a replica is a
//! state, and any two states have a join: the least state above both. A version then carries the
//! number of a state, and versions are only partially ordered.
//!
//! A state is defined by the writes it includes. For each replica, these are the first n writes it
//! coordinated, because a replica merges a write into its state and propagates the whole state
//! (Shapiro et al.: Conflict-free replicated data types, SSS 2011). The writes that a write
//! replaces have the same form, because they are the state its client read or its coordinator had.
//! So for each replica, the first of the included writes are replaced and the others are siblings:
//! the dotted version vector sets of Preguiça et al. (arXiv:1011.5808), without the values.

use rustc_hash::FxHashMap;

use crate::base::{KeyId, Version};

/// The values that a write replaces.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplacedWrites {
    /// None: the write becomes a sibling.
    Nothing,
    /// Those that its client has read.
    Read(Version),
    /// Those at its coordinating replica.
    Held,
}

/// A write at replicas that merge.
#[derive(Clone, Copy, Debug)]
pub struct MergingWrite {
    /// The values that it replaces; all others remain as its siblings.
    pub replaces: ReplacedWrites,
    /// Whether it writes "not found" instead of a value.
    pub is_delete: bool,
}

/// All states of a namespace that any replica has had or any read has returned.
#[derive(Clone, Debug)]
pub(super) struct States {
    replicas: usize,
    /// For each state three rows with one number per replica: how many of the writes it coordinated
    /// are included; how many of them are replaced; and the last one of them that wrote a value (0:
    /// none).
    rows: Vec<u32>,
    /// For each state, whether the initial value is still present.
    has_initial: Vec<bool>,
    /// States that are joins of two others, by key and included writes.
    joins: FxHashMap<(KeyId, Box<[u32]>), Version>,
}

/// One state: its three rows, and whether the initial value is still present.
#[derive(Clone, Copy, Debug)]
pub(super) struct State<'a> {
    pub(super) rows: &'a [u32],
    pub(super) has_initial: bool,
}

impl<'a> State<'a> {
    /// For each replica, the number of writes it coordinated that the state includes.
    pub(super) fn included(self) -> &'a [u32] {
        &self.rows[..self.rows.len() / 3]
    }

    /// Whether the state includes all writes of another one.
    pub(super) fn covers(self, other: State) -> bool {
        self.included()
            .iter()
            .zip(other.included())
            .all(|(own, other)| own >= other)
    }

    /// The join of two states: its rows, and whether the initial value is still present.
    pub(super) fn join(self, other: State) -> (Vec<u32>, bool) {
        let larger = self.rows.iter().zip(other.rows).map(|(a, b)| *a.max(b));
        (larger.collect(), self.has_initial && other.has_initial)
    }

    /// Whether the state contains a value, not only deletes.
    pub(super) fn has_value(self) -> bool {
        let (replaced, last_value) =
            self.rows[self.included().len()..].split_at(self.included().len());
        self.has_initial
            || replaced
                .iter()
                .zip(last_value)
                .any(|(replaced, last)| last > replaced)
    }
}

impl States {
    /// Creates the table with the initial state only, which all keys share.
    pub(super) fn new(replicas: usize) -> States {
        States {
            replicas,
            rows: vec![0; 3 * replicas],
            has_initial: vec![true],
            joins: FxHashMap::default(),
        }
    }

    /// The state that a version stands for.
    pub(super) fn state(&self, version: Version) -> State<'_> {
        let (width, index) = (3 * self.replicas, version.number() as usize);
        let has_initial = if index == 0 {
            !version.is_absent()
        } else {
            self.has_initial[index]
        };
        State {
            rows: &self.rows[index * width..][..width],
            has_initial,
        }
    }

    /// For each replica, the number of writes it coordinated that a state includes.
    pub(super) fn included(&self, state: Version) -> &[u32] {
        self.state(state).included()
    }

    /// Whether a state includes all writes of another one.
    pub(super) fn covers(&self, state: Version, other: Version) -> bool {
        state.number() == other.number() || self.state(state).covers(self.state(other))
    }

    /// The number of siblings in a state, including deletes.
    pub(super) fn siblings(&self, state: Version) -> u32 {
        let State { rows, has_initial } = self.state(state);
        let replaced = &rows[self.replicas..];
        let siblings = self
            .included(state)
            .iter()
            .zip(replaced)
            .map(|(included, replaced)| included - replaced);
        siblings.sum::<u32>() + u32::from(has_initial)
    }

    fn add(&mut self, rows: &[u32], has_initial: bool) -> Version {
        let number = self.has_initial.len() as u32;
        self.rows.extend(rows);
        self.has_initial.push(has_initial);
        Version::new(number, !State { rows, has_initial }.has_value())
    }

    /// The version of a joined state, if a replica or a client has computed this join before.
    pub(super) fn known_join(&self, key: KeyId, joined: State) -> Option<Version> {
        self.joins.get(&(key, joined.included().into())).copied()
    }

    /// The join of two states of a key.
    pub(super) fn join(&mut self, key: KeyId, a: Version, b: Version) -> Version {
        if self.covers(a, b) {
            return a;
        }
        if self.covers(b, a) {
            return b;
        }
        let (rows, has_initial) = self.state(a).join(self.state(b));
        if let Some(known) = self.known_join(
            key,
            State {
                rows: &rows,
                has_initial,
            },
        ) {
            return known;
        }
        let included = rows[..self.replicas].into();
        let joined = self.add(&rows, has_initial);
        self.joins.insert((key, included), joined);
        joined
    }

    /// The state after a replica with state `held` has merged a write that it coordinates.
    pub(super) fn write(
        &mut self,
        held: Version,
        replica: usize,
        context: ReplacedWrites,
        absent: bool,
    ) -> Version {
        let read = match context {
            ReplacedWrites::Nothing | ReplacedWrites::Held => held,
            ReplacedWrites::Read(read) => read,
        };
        let (mut rows, has_initial) = self.state(held).join(self.state(read));
        let (included, others) = rows.split_at_mut(self.replicas);
        let (replaced, last_value) = others.split_at_mut(self.replicas);
        if context != ReplacedWrites::Nothing {
            let read = self.included(read);
            replaced
                .iter_mut()
                .zip(read)
                .for_each(|(replaced, read)| *replaced = (*replaced).max(*read));
        }
        included[replica] += 1;
        if !absent {
            last_value[replica] = included[replica];
        }
        self.add(&rows, has_initial && context == ReplacedWrites::Nothing)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::RngExt;

    use super::*;
    use crate::base::RngStream;

    const KEY: KeyId = KeyId(0);
    const INITIAL: Version = Version::new(0, true);

    /// A write, identified by its coordinating replica and its number there.
    type Dot = (usize, u32);

    /// The definition with sets: the writes that a state includes, those that are replaced, and
    /// those that are deletes.
    #[derive(Clone, Default)]
    struct Sets {
        included: BTreeSet<Dot>,
        replaced: BTreeSet<Dot>,
        deletions: BTreeSet<Dot>,
    }

    impl Sets {
        fn join(&self, other: &Sets) -> Sets {
            let union = |a: &BTreeSet<Dot>, b: &BTreeSet<Dot>| a.union(b).copied().collect();
            Sets {
                included: union(&self.included, &other.included),
                replaced: union(&self.replaced, &other.replaced),
                deletions: union(&self.deletions, &other.deletions),
            }
        }

        fn siblings(&self) -> BTreeSet<Dot> {
            self.included.difference(&self.replaced).copied().collect()
        }
    }

    /// All states that three replicas and their clients see during random writes and exchanges.
    fn random_states(seed: u64) -> (States, Vec<(Version, Sets)>) {
        let mut rng = RngStream::of_trial(4, 0)
            .named("states")
            .substream(seed)
            .rng();
        let mut states = States::new(3);
        let mut held = vec![(INITIAL, Sets::default()); 3];
        let mut seen = vec![(INITIAL, Sets::default())];
        for _ in 0..60 {
            let replica = rng.random_range(0..3);
            let other = seen[rng.random_range(0..seen.len())].clone();
            let (version, sets) = held[replica].clone();
            held[replica] = if rng.random_range(0..2) == 0 {
                (states.join(KEY, version, other.0), sets.join(&other.1))
            } else {
                let absent = rng.random_range(0..4) == 0;
                let (context, replaced) = match rng.random_range(0..3) {
                    0 => (ReplacedWrites::Nothing, None),
                    1 => (ReplacedWrites::Held, Some(sets.clone())),
                    _ => (ReplacedWrites::Read(other.0), Some(other.1)),
                };
                let mut merged = replaced.iter().fold(sets, |sets, read| sets.join(read));
                merged
                    .replaced
                    .extend(replaced.iter().flat_map(|read| &read.included));
                let dot = (
                    replica,
                    1 + merged
                        .included
                        .iter()
                        .filter(|dot| dot.0 == replica)
                        .count() as u32,
                );
                merged.included.insert(dot);
                merged.deletions.extend(absent.then_some(dot));
                (states.write(version, replica, context, absent), merged)
            };
            seen.push(held[replica].clone());
        }
        (states, seen)
    }

    /// The compact states must agree with the sets: the same states cover each other, have the same
    /// number of siblings, and contain a value in the same cases. (A delete replaces the writes it
    /// knows, so it has siblings only if other writes do not know it.)
    #[test]
    fn states_agree_with_sets_of_writes() {
        for seed in 0..40 {
            let (states, seen) = random_states(seed);
            for (version, sets) in &seen {
                let siblings = sets.siblings();
                assert_eq!(states.siblings(*version) as usize, siblings.len());
                assert_eq!(version.is_absent(), siblings.is_subset(&sets.deletions));
                for (other, other_sets) in &seen {
                    let covers = sets.included.is_superset(&other_sets.included);
                    assert_eq!(states.covers(*version, *other), covers);
                }
            }
        }
    }

    /// Joins are commutative, associative and idempotent, and yield the least state above both: the
    /// laws of a semilattice.
    #[test]
    fn joins_form_a_semilattice() {
        for seed in 0..40 {
            let (mut states, seen) = random_states(seed);
            let mut rng = RngStream::of_trial(4, 1).substream(seed).rng();
            for _ in 0..300 {
                let [a, b, c] = [(); 3].map(|()| seen[rng.random_range(0..seen.len())].0);
                let ab = states.join(KEY, a, b);
                assert_eq!(states.join(KEY, b, a), ab);
                let (ab_c, bc) = (states.join(KEY, ab, c), states.join(KEY, b, c));
                assert_eq!(states.join(KEY, a, bc), ab_c);
                assert_eq!(states.join(KEY, a, a), a);
                assert!(states.covers(ab, a) && states.covers(ab, b));
                let is_upper_bound = states.covers(c, a) && states.covers(c, b);
                assert!(!is_upper_bound || states.covers(c, ab));
            }
        }
    }

    /// The initial value counts as a version. A put without context leaves it as a sibling; a put
    /// that has read it replaces it.
    #[test]
    fn only_writes_that_have_read_the_initial_value_replace_it() {
        let mut states = States::new(2);
        let initial = Version::new(0, false);
        let sibling = states.write(initial, 0, ReplacedWrites::Nothing, false);
        let replacement = states.write(initial, 1, ReplacedWrites::Read(initial), false);
        assert_eq!(
            [initial, sibling, replacement].map(|state| states.siblings(state)),
            [1, 2, 1]
        );
        let joined = states.join(KEY, sibling, replacement);
        assert_eq!(states.siblings(joined), 2);
        let deleted = states.write(joined, 0, ReplacedWrites::Held, true);
        assert!(deleted.is_absent() && states.siblings(deleted) == 1);
    }
}
