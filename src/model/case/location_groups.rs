//! Finds the locations whose reads must be simulated together because they share an upper cache.

use edgelag_base::LocationIx;

use super::{Case, Namespace, UpperTier};
use crate::cache::Tier;

impl Case {
    /// Partitions locations into groups connected by shared upper caches, omitting groups that
    /// produce no measurements. Once writes have been simulated, each group's reads can run
    /// independently.
    pub fn location_groups(&self) -> Vec<Vec<LocationIx>> {
        let mut partition = LocationPartition::new(self.locations.len());
        for upper in self.upper_tiers() {
            merge_by_shared_cache(&mut partition, upper);
        }
        if self.has_shared_caches() {
            self.merge_by_shared_capacity(&mut partition);
        }

        let mut groups = partition.into_groups();
        groups.retain(|group| {
            group
                .iter()
                .any(|&location| self.has_measurements(location))
        });
        groups
    }

    fn upper_tiers(&self) -> impl Iterator<Item = &UpperTier> {
        self.namespaces
            .iter()
            .filter_map(|namespace| namespace.upper.as_ref())
    }

    /// Merges locations whose upper caches are colocated. Colocated caches compete for capacity,
    /// even across namespaces.
    fn merge_by_shared_capacity(&self, partition: &mut LocationPartition) {
        let mut first_user_at = vec![None; self.locations.len()];

        for upper in self.upper_tiers() {
            for (user, &cache) in upper.serving.iter().enumerate() {
                let cache_location = upper.at[usize::from(cache)];
                let first_user = *first_user_at[cache_location].get_or_insert(user);
                partition.merge(user, first_user);
            }
        }
    }

    /// Returns true if simulating reads produces any measurements at `location`.
    fn has_measurements(&self, location: LocationIx) -> bool {
        let reads = self
            .namespaces
            .iter()
            .any(|namespace| namespace.visibility.reads_at(location));

        // A bounded cache reports its occupancy even if only writes populate it.
        let is_limited =
            |namespace: &Namespace| namespace.limited_caches(Tier::Edge, location).is_some();
        reads || self.namespaces.iter().any(is_limited)
    }
}

fn merge_by_shared_cache(partition: &mut LocationPartition, upper: &UpperTier) {
    let mut first_user_by_cache = vec![None; upper.at.len()];

    for (user, &cache) in upper.serving.iter().enumerate() {
        let first_user = *first_user_by_cache[usize::from(cache)].get_or_insert(user);
        partition.merge(user, first_user);
    }
}

/// A disjoint-set (quick-find) structure over location indices.
struct LocationPartition {
    /// The group label for each location.
    labels: Vec<usize>,
}

impl LocationPartition {
    /// Creates one singleton group per location.
    fn new(location_count: usize) -> LocationPartition {
        LocationPartition {
            labels: (0..location_count).collect(),
        }
    }

    /// Merges `location`'s group into `target`'s group.
    fn merge(&mut self, location: usize, target: usize) {
        let old_label = self.labels[location];
        let new_label = self.labels[target];

        for label in &mut self.labels {
            if *label == old_label {
                *label = new_label;
            }
        }
    }

    /// Returns the groups, indexed by label. Unused labels yield empty groups.
    fn into_groups(self) -> Vec<Vec<LocationIx>> {
        let mut groups = vec![Vec::new(); self.labels.len()];
        for (location, label) in self.labels.into_iter().enumerate() {
            groups[label].push(LocationIx::from_position(location));
        }
        groups
    }
}
