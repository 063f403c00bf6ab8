//! Least frequently used, in constant time with a list of counts (K. Shah, A. Mitra, D. Matani, An
//! O(1) algorithm for implementing the LFU cache eviction scheme, 2010). Use counts start when an
//! object is stored and are lost on eviction.

use super::EvictionPolicy;
use super::arena::{Arena, List, Object, Slot};

/// Evicts the object with the fewest uses. Among objects with equally few uses, it evicts the
/// object that reached this count first.
///
/// Objects with the same number of uses form a group, and the groups form a linked list in order of
/// uses. The mark of an object is the index of its group.
#[derive(Debug, Default)]
pub(super) struct Lfu {
    /// Storage for the groups. A group is either in the linked list and not empty, or unused and
    /// waiting for reuse.
    groups: Vec<FrequencyGroup>,
    /// The group with the fewest uses.
    lowest: Option<GroupIx>,
    /// The beginning of the list of unused groups.
    first_free: Option<GroupIx>,
}

/// An index into [`Lfu::groups`].
type GroupIx = u32;

/// All objects with the same number of uses, in the order in which they reached it.
#[derive(Debug)]
struct FrequencyGroup {
    uses: u64,
    objects: List,
    lower: Option<GroupIx>,
    /// The group with the next higher number of uses; for an unused group, the next unused one.
    higher: Option<GroupIx>,
}

impl Lfu {
    fn group_mut(&mut self, index: GroupIx) -> &mut FrequencyGroup {
        &mut self.groups[index as usize]
    }

    /// Returns the group of objects with this number of uses, and creates it if necessary. `lower`
    /// is the group that precedes it in the list; `None` if it belongs at the front.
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

    /// Stores a group in a free slot, or else in a new one.
    fn allocate(&mut self, group: FrequencyGroup) -> GroupIx {
        let Some(index) = self.first_free else {
            self.groups.push(group);
            return self.groups.len() as GroupIx - 1;
        };

        self.first_free = self.group_mut(index).higher;
        *self.group_mut(index) = group;
        index
    }

    /// Makes two groups neighbors; `None` is an end of the list.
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

    /// Removes an object from its group, and the group from the list if it becomes empty.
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
        // Find the next group first: the current one disappears with its last object.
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
