//! Groups of locations whose reads have to be simulated together, because they share upper caches.

use edgelag_base::LocationIx;

use super::{Case, Namespace, UpperTier};
use crate::cache::Tier;

impl Case {
    /// The locations that read or probe, grouped by shared upper caches. If writes are simulated
    /// before reads, the groups are independent of each other.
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

    /// Joins all locations whose upper caches stand at the same location, even if the caches belong
    /// to different namespaces. Such caches share the capacity of that location.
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

    /// Whether simulating the reads yields any measurements for a location.
    fn has_measurements(&self, location: LocationIx) -> bool {
        let reads = self
            .namespaces
            .iter()
            .any(|namespace| namespace.visibility.reads_at(location));

        // Limited caches report their entries even if only writes fill them.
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

/// Disjoint groups of locations, by their positions in the case.
struct LocationPartition {
    /// The label of each location. Locations are in the same group if they have the same label.
    labels: Vec<usize>,
}

impl LocationPartition {
    /// Each location in a group of its own.
    fn new(location_count: usize) -> LocationPartition {
        LocationPartition {
            labels: (0..location_count).collect(),
        }
    }

    /// Adds the whole group of `location` to the group of `target`.
    fn merge(&mut self, location: usize, target: usize) {
        let old_label = self.labels[location];
        let new_label = self.labels[target];

        for label in &mut self.labels {
            if *label == old_label {
                *label = new_label;
            }
        }
    }

    /// One group for each label, with the locations that have it. The group is empty if the label
    /// is no longer in use.
    fn into_groups(self) -> Vec<Vec<LocationIx>> {
        let mut groups = vec![Vec::new(); self.labels.len()];
        for (location, label) in self.labels.into_iter().enumerate() {
            groups[label].push(LocationIx::from_position(location));
        }
        groups
    }
}
