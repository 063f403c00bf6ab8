//! Divides a namespace's keys into *replica groups*, each with its own leader, log, and view of
//! which replicas are up.
//!
//! A real cluster has thousands of ranges, but keys that have the same leader and are hit by the
//! same faults behave alike. If one of 50 machines fails, two groups suffice: the keys on that
//! machine, and the rest. The groups share the machines, so a key's queue doesn't depend on them.

use std::ops::Range;

use itertools::Itertools;

use edgelag_base::{GroupIx, KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream};

use crate::case::{Case, ClientGroup, Namespace};
use crate::faults::FaultEffect;
use crate::replication::KeyLayout;
use crate::station::Sharding;

/// A namespace's replica groups, and the keys in each. There is always at least one.
///
/// A group's index is a mixed-radix number. Its digits are the key's range of machines in each split,
/// its leader, and that leader's successor.
#[derive(Clone, Debug)]
pub struct GroupLayout {
    splits: Vec<MachineSplit>,
    /// The replicas that share the leadership. Empty if one replica leads every key, or none does.
    leaders: Vec<ReplicaIx>,
    /// How many of the other leaders take a part of a failed leader's keys. At least 1.
    successors: usize,
    /// The fraction of the keys in each cohort.
    key_fractions: Vec<f64>,
}

/// The machines of replicas that share a hash, cut into ranges that the same faults hit.
#[derive(Clone, Debug)]
struct MachineSplit {
    at: Vec<LocationIx>,
    sharding: Sharding,
    /// The end of each range, in ascending order. The last is the number of machines.
    ends: Vec<u32>,
}

impl MachineSplit {
    fn position_of(&self, machine: u32) -> usize {
        self.ends.partition_point(|&end| end <= machine)
    }

    fn range(&self, position: usize) -> Range<u32> {
        let start = position
            .checked_sub(1)
            .map_or(0, |previous| self.ends[previous]);
        start..self.ends[position]
    }
}

impl Default for GroupLayout {
    fn default() -> GroupLayout {
        GroupLayout {
            splits: Vec::new(),
            leaders: Vec::new(),
            successors: 1,
            key_fractions: vec![1.0],
        }
    }
}

impl GroupLayout {
    /// The most groups that a namespace can have. Every fault event visits all of them.
    pub const MAX_GROUPS: usize = 512;

    /// Divides the keys of a namespace whose replicas are already sharded. Returns `None` if that
    /// takes more than [`GroupLayout::MAX_GROUPS`].
    pub fn new<P>(case: &Case<P>, index: NamespaceIx) -> Option<GroupLayout> {
        let namespace = &case.namespaces[index];
        let leaders = namespace.policy.balanced_leaders();

        // Only a fault needs successors. But a token covers one group, so faults must not change those.
        let has_tokens = case.clients(index).any(ClientGroup::has_position_token);
        let mut layout = GroupLayout {
            splits: machine_splits(case, index),
            successors: if namespace.has_faults || has_tokens {
                leaders.len().saturating_sub(1).max(1)
            } else {
                1
            },
            leaders,
            key_fractions: Vec::new(),
        };

        let mut radixes = layout.splits.iter().map(|split| split.ends.len());
        let cohorts = radixes.try_fold(layout.leader_count(), usize::checked_mul)?;
        if cohorts.checked_mul(layout.successors)? > GroupLayout::MAX_GROUPS {
            return None;
        }
        layout.key_fractions = layout.count_keys(namespace, cohorts);
        Some(layout)
    }

    /// Iterates over the groups in order.
    pub fn indices(&self) -> impl ExactSizeIterator<Item = GroupIx> + use<> {
        (0..self.key_fractions.len() * self.successors).map(GroupIx::from_position)
    }

    /// Returns the group that holds `key`.
    #[inline]
    pub fn group_for(&self, key: KeyId) -> GroupIx {
        if self.splits.is_empty() && self.leaders.is_empty() {
            return GroupIx(0);
        }

        let mut index = 0;
        for split in &self.splits {
            index = index * split.ends.len() + split.position_of(split.sharding.machine_for(key));
        }

        // Scaling the hash makes the leader independent of the number of successors.
        let choices = self.leader_count() * self.successors;
        let hash = RngStream::for_trial(0, key.0).bits() >> 32;
        GroupIx((index * choices + ((hash * choices as u64) >> 32) as usize) as u16)
    }

    /// Returns the *cohort* of `group`: the keys that go down and come back together, whichever
    /// replica then leads them.
    pub fn cohort_of(&self, group: GroupIx) -> usize {
        group.index() / self.successors
    }

    /// Returns the fraction of the keys in each cohort, from 0 to 1.
    pub fn cohort_fractions(&self) -> &[f64] {
        &self.key_fractions
    }

    /// Returns the fraction of the keys in `group`, from 0 to 1.
    pub fn key_fraction(&self, group: GroupIx) -> f64 {
        self.key_fractions[self.cohort_of(group)] / self.successors as f64
    }

    /// Lists the replicas that should lead `group`, from its initial leader to its last resort. Empty
    /// unless leaders are balanced.
    pub fn preferred_leaders(&self, group: GroupIx) -> Vec<ReplicaIx> {
        let mut others = self.leaders.clone();
        if others.is_empty() {
            return others;
        }

        let leader = others.remove(self.cohort_of(group) % others.len());
        others.rotate_left(group.index() % self.successors);
        others.insert(0, leader);
        others
    }

    /// Returns true if `effect` hits the machine that holds `group` at `location`, given that it hits
    /// the replica there.
    pub fn is_hit(&self, group: GroupIx, effect: &FaultEffect, location: LocationIx) -> bool {
        let Some(failed) = effect.machines() else {
            return true;
        };
        let mut ranges = self.machine_ranges(self.cohort_of(group));
        ranges
            .find(|(split, _)| split.at.contains(&location))
            .is_none_or(|(_, machines)| machines.start < failed)
    }

    /// Returns true if a fault hits only some machines of a replica.
    pub fn has_machine_faults(&self) -> bool {
        !self.splits.is_empty()
    }

    /// Returns true if a fault hits a machine that holds `key`, and spares others of its replica.
    pub fn is_singled_out(&self, key: KeyId) -> bool {
        self.splits
            .iter()
            .any(|split| split.position_of(split.sharding.machine_for(key)) + 1 < split.ends.len())
    }

    /// Cuts the machines at `location` into ranges whose load the faults change in the same way.
    /// Returns `None` if that's all of them.
    pub fn machine_ranges_at(&self, location: LocationIx) -> Option<Vec<Range<u32>>> {
        let split = self
            .splits
            .iter()
            .find(|split| split.at.contains(&location))?;
        Some(
            (0..split.ends.len())
                .map(|position| split.range(position))
                .collect(),
        )
    }

    fn leader_count(&self) -> usize {
        self.leaders.len().max(1)
    }

    /// Yields each split along with the machines in it that hold `cohort`.
    fn machine_ranges(&self, cohort: usize) -> impl Iterator<Item = (&MachineSplit, Range<u32>)> {
        let mut digits = cohort / self.leader_count();
        self.splits.iter().rev().map(move |split| {
            let position = digits % split.ends.len();
            digits /= split.ends.len();
            (split, split.range(position))
        })
    }

    /// Returns the fraction of the keys in each cohort.
    fn count_keys(&self, namespace: &Namespace, cohorts: usize) -> Vec<f64> {
        /// With more keys, a hash is close enough to its expected shares.
        const MAX_COUNTED_KEYS: usize = 100_000;

        let keys = namespace.catalog.count();
        if cohorts == 1 || keys > MAX_COUNTED_KEYS {
            let expected = |cohort| {
                let fractions = self.machine_ranges(cohort).map(|(split, machines)| {
                    machines.len() as f64 / f64::from(split.sharding.machines)
                });
                fractions.product::<f64>() / self.leader_count() as f64
            };
            return (0..cohorts).map(expected).collect();
        }

        let mut fractions = vec![0.0; cohorts];
        for key in (0..keys as u32).map(KeyId) {
            fractions[self.cohort_of(self.group_for(key))] += 1.0 / keys as f64;
        }
        fractions
    }
}

/// Cuts the machines of each hash wherever a fault hits only those below some number.
fn machine_splits<P>(case: &Case<P>, index: NamespaceIx) -> Vec<MachineSplit> {
    let namespace = &case.namespaces[index];
    let replicas = &namespace.placement.at;
    let replicas_per_hash = match namespace.placement.layout {
        KeyLayout::Shards => replicas.len(),
        KeyLayout::Ranges => 1,
    };

    let mut splits = Vec::new();
    let shardings = namespace.sharding.iter().step_by(replicas_per_hash);
    for (at, sharding) in replicas.chunks(replicas_per_hash).zip(shardings) {
        let counts = case.faults.iter().flat_map(|fault| {
            at.iter()
                .filter_map(|&location| fault.effect.machines_at(index, location))
        });
        let partial = counts.filter(|&count| count < sharding.machines);
        let ends = partial
            .chain([sharding.machines])
            .sorted()
            .dedup()
            .collect_vec();
        if ends.len() > 1 {
            splits.push(MachineSplit {
                at: at.to_vec(),
                sharding: sharding.clone(),
                ends,
            });
        }
    }
    splits
}
