//! Objects in linked lists, the data structure of all eviction policies. All lists share one arena,
//! so an access allocates no memory.

use crate::base::{KeyId, NamespaceIx};

/// A cached object: a key of a namespace.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Object(u64);

impl Object {
    /// The object for a key.
    pub const fn new(namespace: NamespaceIx, key: KeyId) -> Object {
        Object((namespace.0 as u64) << 32 | key.0 as u64)
    }

    /// The namespace.
    pub const fn namespace(self) -> NamespaceIx {
        NamespaceIx((self.0 >> 32) as u16)
    }

    /// The key within the namespace.
    pub const fn key(self) -> KeyId {
        KeyId(self.0 as u32)
    }
}

/// The index of a slot in the arena.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in super::super) struct Slot(u32);

const NO_SLOT: Slot = Slot(u32::MAX);

#[derive(Clone, Copy, Debug)]
struct Node {
    key: KeyId,
    namespace: NamespaceIx,
    /// The number of the policy's list that contains the object.
    list: u8,
    /// Whether the object is cached. Otherwise the slot is free, or it contains a ghost: the object
    /// was evicted and only its name is remembered.
    is_cached: bool,
    weight: u64,
    /// The next newer object in the list; for a free slot, the next free one.
    newer: Slot,
    older: Slot,
    /// A counter or flag for the policy.
    mark: u32,
    /// The next object in the same group of the index.
    next_in_group: Slot,
}

const _: () = assert!(size_of::<Node>() == 32);

/// The cached objects, and ghosts of evicted ones.
#[derive(Debug)]
pub(in super::super) struct Arena {
    nodes: Vec<Node>,
    free: Slot,
    /// The first object of each group. The number of groups is a power of two, and at least that of
    /// nodes. Neighbouring keys are in neighbouring groups: keys are numbered by popularity or
    /// first use, so the groups of the objects in most use share cache lines.
    groups: Vec<Slot>,
    /// The maximum total weight of the cached objects.
    limit: u64,
    used_weight: u64,
}

impl Arena {
    pub(in super::super) fn new(limit: u64) -> Arena {
        Arena {
            nodes: Vec::new(),
            free: NO_SLOT,
            groups: vec![NO_SLOT],
            limit,
            used_weight: 0,
        }
    }

    /// The total weight of the cached objects.
    pub(in super::super) fn used_weight(&self) -> u64 {
        self.used_weight
    }

    pub(in super::super) fn limit(&self) -> u64 {
        self.limit
    }

    /// Whether an object of this weight fits into the free space.
    pub(in super::super) fn fits(&self, weight: u64) -> bool {
        self.used_weight + weight <= self.limit
    }

    /// The slot of a cached object.
    #[inline]
    pub(in super::super) fn find(&self, object: Object) -> Option<Slot> {
        self.slot_of(object).filter(|&at| self.node(at).is_cached)
    }

    /// Prefetches the first object in the group of an object.
    #[inline]
    pub(in super::super) fn prefetch(&self, object: Object) -> u64 {
        let at = (self.groups[self.group(object)].0 as usize).min(self.nodes.len().wrapping_sub(1));
        self.nodes.get(at).map_or(0, |node| node.weight)
    }

    /// The slot of a ghost.
    pub(super) fn ghost(&self, object: Object) -> Option<Slot> {
        self.slot_of(object).filter(|&at| !self.node(at).is_cached)
    }

    #[inline]
    fn slot_of(&self, object: Object) -> Option<Slot> {
        let mut at = self.groups[self.group(object)];
        while at != NO_SLOT && self.object(at) != object {
            at = self.node(at).next_in_group;
        }
        at.as_option()
    }

    /// The group of an object in the index.
    fn group(&self, object: Object) -> usize {
        let first_of_namespace = u32::from(object.namespace().0).wrapping_mul(0x9E37_79B1);
        object.key().0.wrapping_add(first_of_namespace) as usize & (self.groups.len() - 1)
    }

    pub(super) fn add(&mut self, object: Object, weight: u64) -> Slot {
        debug_assert!(
            self.slot_of(object).is_none(),
            "an object has at most one slot"
        );
        let node = Node {
            key: object.key(),
            namespace: object.namespace(),
            list: 0,
            is_cached: true,
            weight,
            newer: NO_SLOT,
            older: NO_SLOT,
            mark: 0,
            next_in_group: NO_SLOT,
        };
        let at = match self.free {
            NO_SLOT => {
                self.nodes.push(node);
                Slot(self.nodes.len() as u32 - 1)
            }
            free => {
                self.free = self.node(free).newer;
                *self.node_mut(free) = node;
                free
            }
        };
        if self.nodes.len() > self.groups.len() {
            self.double_groups()
        } else {
            self.add_to_group(at)
        }
        self.used_weight += weight;
        at
    }

    /// Adds an object at the end of its group. Those that have stayed longest are used most, and
    /// are found first.
    fn add_to_group(&mut self, at: Slot) {
        self.node_mut(at).next_in_group = NO_SLOT;
        *self.link_to(self.object(at), NO_SLOT) = at;
    }

    /// The link that leads to a slot in the group of an object.
    fn link_to(&mut self, object: Object, to: Slot) -> &mut Slot {
        let group = self.group(object);
        let mut previous = self.groups[group];
        if previous == to {
            return &mut self.groups[group];
        }
        while self.node(previous).next_in_group != to {
            previous = self.node(previous).next_in_group;
        }
        &mut self.node_mut(previous).next_in_group
    }

    /// Doubles the number of groups. No slot may be free.
    #[cold]
    fn double_groups(&mut self) {
        self.groups = vec![NO_SLOT; self.groups.len() * 2];
        (0..self.nodes.len() as u32).for_each(|at| self.add_to_group(Slot(at)));
    }

    /// Frees the slot of an object that is in no list.
    pub(super) fn release(&mut self, at: Slot) {
        if self.node(at).is_cached {
            self.make_ghost(at);
        }
        *self.link_to(self.object(at), at) = self.node(at).next_in_group;
        self.node_mut(at).newer = self.free;
        self.free = at;
    }

    /// Turns a cached object into a ghost.
    pub(super) fn make_ghost(&mut self, at: Slot) {
        let node = self.node_mut(at);
        node.is_cached = false;
        let weight = node.weight;
        self.used_weight -= weight;
    }

    /// All cached objects.
    pub(in super::super) fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.nodes
            .iter()
            .filter(|node| node.is_cached)
            .map(Node::object)
    }

    pub(in super::super) fn object(&self, at: Slot) -> Object {
        self.node(at).object()
    }

    pub(in super::super) fn weight(&self, at: Slot) -> u64 {
        self.node(at).weight
    }

    pub(super) fn mark(&self, at: Slot) -> u32 {
        self.node(at).mark
    }

    pub(super) fn set_mark(&mut self, at: Slot, mark: u32) {
        self.node_mut(at).mark = mark;
    }

    /// The number of the list that contains the object.
    pub(super) fn list(&self, at: Slot) -> u8 {
        self.node(at).list
    }

    pub(super) fn newer(&self, at: Slot) -> Option<Slot> {
        self.node(at).newer.as_option()
    }

    fn node(&self, at: Slot) -> &Node {
        &self.nodes[at.0 as usize]
    }

    fn node_mut(&mut self, at: Slot) -> &mut Node {
        &mut self.nodes[at.0 as usize]
    }
}

impl Node {
    fn object(&self) -> Object {
        Object::new(self.namespace, self.key)
    }
}

impl Slot {
    fn as_option(self) -> Option<Slot> {
        (self != NO_SLOT).then_some(self)
    }
}

/// A list of objects in order of insertion.
#[derive(Debug)]
pub(super) struct List {
    number: u8,
    newest: Slot,
    oldest: Slot,
    weight: u64,
}

impl List {
    /// Creates the policy's list with this number.
    pub(super) const fn new(number: u8) -> List {
        List {
            number,
            newest: NO_SLOT,
            oldest: NO_SLOT,
            weight: 0,
        }
    }

    pub(super) fn oldest(&self) -> Option<Slot> {
        self.oldest.as_option()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.newest == NO_SLOT
    }

    pub(super) fn weight(&self) -> u64 {
        self.weight
    }

    pub(super) fn push(&mut self, arena: &mut Arena, at: Slot) {
        let newest = self.newest;
        let node = arena.node_mut(at);
        (node.newer, node.older, node.list) = (NO_SLOT, newest, self.number);
        self.weight += node.weight;
        match newest.as_option() {
            Some(newest) => arena.node_mut(newest).newer = at,
            None => self.oldest = at,
        }
        self.newest = at;
    }

    /// Removes an object from this list.
    pub(super) fn unlink(&mut self, arena: &mut Arena, at: Slot) {
        let Node {
            newer,
            older,
            weight,
            ..
        } = *arena.node(at);
        match newer.as_option() {
            Some(newer) => arena.node_mut(newer).older = older,
            None => self.newest = older,
        }
        match older.as_option() {
            Some(older) => arena.node_mut(older).newer = newer,
            None => self.oldest = newer,
        }
        self.weight -= weight;
    }

    /// Moves an object to the newest end of this list.
    pub(super) fn move_to_newest(&mut self, arena: &mut Arena, at: Slot) {
        if self.newest != at {
            self.unlink(arena, at);
            self.push(arena, at);
        }
    }
}
