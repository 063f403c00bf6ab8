//! Joins computed for an observer's read. The shared table of states must not change, because its
//! numbers are the versions that clients see. States missing in it receive temporary numbers for
//! the duration of the read.

use super::merged_states::{State, States};
use super::replicas::Replicas;
use crate::base::{KeyId, Version};

/// The first temporary number; replicas have fewer states.
const FIRST_TEMPORARY: u32 = 1 << 30;

/// The joins of one read; empty if replicas do not merge.
#[derive(Debug, Default)]
pub struct ReadJoins(Vec<(Vec<u32>, bool)>);

impl ReadJoins {
    fn state<'a>(&'a self, states: &'a States, version: Version) -> State<'a> {
        match version.number().checked_sub(FIRST_TEMPORARY) {
            None => states.state(version),
            Some(index) => {
                let (rows, has_initial) = &self.0[index as usize];
                State {
                    rows,
                    has_initial: *has_initial,
                }
            }
        }
    }

    /// Whether `held` covers `version` of the same key.
    pub fn covers(&self, replicas: &Replicas, held: Version, version: Version) -> bool {
        match replicas.states() {
            None => replicas.covers(held, version),
            Some(states) => self.state(states, held).covers(self.state(states, version)),
        }
    }

    /// For each replica, the number of writes it coordinated that a version includes; empty if
    /// replicas do not merge.
    pub fn included<'a>(&'a self, replicas: &'a Replicas, version: Version) -> &'a [u32] {
        replicas
            .states()
            .map_or(&[], |states| self.state(states, version).included())
    }

    /// The join of two versions of a key.
    pub(super) fn join(
        &mut self,
        replicas: &Replicas,
        key: KeyId,
        a: Version,
        b: Version,
    ) -> Version {
        let Some(states) = replicas.states() else {
            return if replicas.ignores(key, a, b) { a } else { b };
        };
        let [state_a, state_b] = [a, b].map(|version| self.state(states, version));
        if state_b.covers(state_a) {
            return b;
        }
        if state_a.covers(state_b) {
            return a;
        }
        let (rows, has_initial) = state_a.join(state_b);
        let joined = State {
            rows: &rows,
            has_initial,
        };
        if let Some(known) = states.known_join(key, joined) {
            return known;
        }
        let version = Version::new(FIRST_TEMPORARY + self.0.len() as u32, !joined.has_value());
        self.0.push((rows, has_initial));
        version
    }
}
