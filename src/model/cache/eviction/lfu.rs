//! Least frequently used (LFU) eviction in constant time, using a frequency list (K. Shah, A.
//! Mitra, D. Matani, An O(1) algorithm for implementing the LFU cache eviction scheme, 2010).
//!
//! This is in-cache LFU: an object's use count starts at insertion and is discarded on eviction.

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// Evicts the object with the lowest use count. Ties go to the object that reached that count
/// first.
///
/// Objects are grouped by use count, and the groups form a sorted linked list. Each object's arena
/// mark holds its group index.
#[derive(Debug, Default)]
pub(super) struct Lfu {
    /// The group slab. Each group is either nonempty and on the frequency list, or on the free
    /// list.
    groups: Vec<FrequencyGroup>,
    /// The head of the frequency list, which has the lowest use count.
    lowest: Option<GroupIx>,
    /// The head of the free list.
    first_free: Option<GroupIx>,
}

/// An index into [`Lfu::groups`].
type GroupIx = u32;

/// The objects that share a use count, ordered by when they reached it.
#[derive(Debug)]
struct FrequencyGroup {
    uses: u64,
    objects: List,
    lower: Option<GroupIx>,
    /// The group with the next higher use count. Free groups reuse this field as the free list
    /// link.
    higher: Option<GroupIx>,
}

impl Lfu {
    fn group_mut(&mut self, index: GroupIx) -> &mut FrequencyGroup {
        &mut self.groups[index as usize]
    }

    /// Returns the group with use count `uses`, creating it if needed. The group follows `lower` in
    /// the frequency list, or is the head if `lower` is `None`.
    fn find_or_create_group(&mut self, lower: Option<GroupIx>, uses: u64) -> GroupIx {
        let higher = match lower {
            Some(lower) => self.group_mut(lower).higher,
            None => self.lowest,
        };
        if let Some(higher) = higher
            && self.group_mut(higher).uses == uses
        {
            return higher;
        }

        let index = self.allocate(FrequencyGroup {
            uses,
            objects: List::default(),
            lower,
            higher,
        });
        self.link(lower, Some(index));
        self.link(Some(index), higher);
        index
    }

    /// Stores `group`, reusing a free slot if there is one.
    fn allocate(&mut self, group: FrequencyGroup) -> GroupIx {
        let Some(index) = self.first_free else {
            self.groups.push(group);
            return self.groups.len() as GroupIx - 1;
        };

        self.first_free = self.group_mut(index).higher;
        *self.group_mut(index) = group;
        index
    }

    /// Links two groups as neighbors. `None` represents the start or end of the list.
    fn link(&mut self, lower: Option<GroupIx>, higher: Option<GroupIx>) {
        match lower {
            Some(lower) => self.group_mut(lower).higher = higher,
            None => self.lowest = higher,
        }
        if let Some(higher) = higher {
            self.group_mut(higher).lower = lower;
        }
    }

    fn join_group(&mut self, arena: &mut Arena, slot: Slot, index: GroupIx) {
        arena.set_mark(slot, index);
        self.group_mut(index).objects.push(arena, slot);
    }

    /// Unlinks `slot` from its group, and frees the group if it's now empty.
    fn leave_group(&mut self, arena: &mut Arena, slot: Slot) {
        let index = arena.mark(slot);
        let group = self.group_mut(index);
        group.objects.unlink(arena, slot);
        if !group.objects.is_empty() {
            return;
        }

        let FrequencyGroup { lower, higher, .. } = *group;
        self.link(lower, higher);

        self.group_mut(index).higher = self.first_free;
        self.first_free = Some(index);
    }
}

impl EvictionPolicy for Lfu {
    fn record_use(&mut self, arena: &mut Arena, slot: Slot) {
        // Find the next group first, because leaving the current one may free it.
        let current = arena.mark(slot);
        let uses = self.group_mut(current).uses + 1;
        let next = self.find_or_create_group(Some(current), uses);

        self.leave_group(arena, slot);
        self.join_group(arena, slot, next);
    }

    fn select_victim(&mut self, _: &mut Arena) -> Slot {
        let lowest = self.lowest.expect("the cache is not empty");
        let objects = &self.group_mut(lowest).objects;
        objects.oldest().expect("no group in the list is empty")
    }

    fn insert(&mut self, arena: &mut Arena, object: Object, weight: u64) {
        let slot = arena.add(object, weight);
        let used_once = self.find_or_create_group(None, 1);
        self.join_group(arena, slot, used_once);
    }

    fn remove(&mut self, arena: &mut Arena, slot: Slot) {
        self.leave_group(arena, slot);
        arena.release(slot);
    }
}
