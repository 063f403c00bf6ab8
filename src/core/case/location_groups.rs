//! Groups of locations that have to be simulated together.

use crate::base::LocationIx;
use crate::case::Case;

impl Case {
    /// The locations that read or probe, grouped by shared upper caches. If writes are simulated
    /// before reads, the groups are independent of each other.
    pub fn location_groups(&self) -> Vec<Vec<LocationIx>> {
        let mut group_of: Vec<usize> = (0..self.locations.len()).collect();
        for upper in self
            .namespaces
            .iter()
            .filter_map(|namespace| namespace.upper.as_ref())
        {
            for (at, serving) in upper.serving.iter().enumerate() {
                let first = upper
                    .serving
                    .iter()
                    .position(|other| other == serving)
                    .expect("at least itself");
                let (from, to) = (group_of[at], group_of[first]);
                group_of
                    .iter_mut()
                    .filter(|group| **group == from)
                    .for_each(|group| *group = to);
            }
        }
        self.merge_by_shared_capacity(&mut group_of);
        let mut groups = vec![Vec::new(); self.locations.len()];
        for (at, &group) in group_of.iter().enumerate() {
            groups[group].push(LocationIx::from_position(at));
        }
        // Limited caches report their entries even if only writes fill them.
        let fills = |location: &LocationIx| self.limited_edge(*location).is_some();
        let reads = |location: &LocationIx| {
            self.namespaces
                .iter()
                .any(|n| n.visibility.reads_at(*location))
        };
        groups.retain(|group: &Vec<LocationIx>| group.iter().any(|at| reads(at) || fills(at)));
        groups
    }

    /// Merges the groups whose upper caches share limited capacity across namespaces.
    fn merge_by_shared_capacity(&self, group_of: &mut [usize]) {
        if !self.limits_caches() {
            return;
        }
        let mut first_served = vec![None; self.locations.len()];
        for upper in self
            .namespaces
            .iter()
            .filter_map(|namespace| namespace.upper.as_ref())
        {
            for (at, &serving) in upper.serving.iter().enumerate() {
                let first = *first_served[upper.at[usize::from(serving)].index()].get_or_insert(at);
                let (from, to) = (group_of[at], group_of[first]);
                group_of
                    .iter_mut()
                    .filter(|group| **group == from)
                    .for_each(|group| *group = to);
            }
        }
    }
}
