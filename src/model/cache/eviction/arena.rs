//! Intrusive linked lists for the eviction policies. All of a cache's lists share one arena, so a
//! cache hit never allocates.

use std::num::NonZeroU32;

use edgelag_base::{KeyId, NamespaceIx};

/// A cached object's ID: its namespace and key, packed into a `u64` for fast comparison and
/// hashing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Object(u64);

impl Object {
    pub const fn new(namespace: NamespaceIx, key: KeyId) -> Object {
        Object(((namespace.0 as u64) << 32) | key.0 as u64)
    }

    /// Returns the object's namespace.
    pub const fn namespace(self) -> NamespaceIx {
        NamespaceIx((self.0 >> 32) as u16)
    }

    /// Returns the object's key within its namespace.
    pub const fn key(self) -> KeyId {
        KeyId(self.0 as u32)
    }
}

/// A handle to an arena node. It stores the index plus one so that `Option<Slot>` fits in four
/// bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Slot(NonZeroU32);

impl Slot {
    fn new(index: usize) -> Slot {
        Slot(NonZeroU32::MIN.saturating_add(index as u32))
    }

    fn index(self) -> usize {
        self.0.get() as usize - 1
    }
}

/// An object's eviction metadata and intrusive links.
#[derive(Clone, Copy, Debug)]
struct ArenaNode {
    key: KeyId,
    namespace: NamespaceIx,
    /// The ID of the [`List`] that this node is linked into.
    list_id: u8,
    /// False for a free slot or a *ghost*. A ghost is metadata kept after eviction so that the
    /// policy can recognize the object if it's reinserted.
    is_cached: bool,
    /// How much cache capacity the object consumes.
    weight: u64,
    /// The next newer node in the list. Free slots reuse this field as the free list link.
    newer: Option<Slot>,
    older: Option<Slot>,
    /// A policy-defined counter or flag, initially 0.
    mark: u32,
    /// The next node in the hash chain.
    next_in_bucket: Option<Slot>,
}

// Keep nodes small enough to fit two per CPU cache line.
const _: () = assert!(size_of::<ArenaNode>() == 32);

impl ArenaNode {
    fn object(&self) -> Object {
        Object::new(self.namespace, self.key)
    }
}

/// A slab of cached objects and ghosts (evicted objects), with a hash index for lookups.
#[derive(Debug)]
pub(crate) struct Arena {
    nodes: Vec<ArenaNode>,
    /// The head of the free list.
    first_free: Option<Slot>,
    /// The chain heads of a hash table with separate chaining. The length is a power of two and at
    /// least `nodes.len()`.
    buckets: Vec<Option<Slot>>,
    /// The cache's capacity, as a total weight.
    limit: u64,
    used_weight: u64,
}

impl Arena {
    pub(crate) fn new(limit: u64) -> Arena {
        Arena {
            nodes: Vec::new(),
            first_free: None,
            buckets: vec![None],
            limit,
            used_weight: 0,
        }
    }

    /// Returns the total weight of all cached objects, excluding ghosts.
    pub(crate) fn used_weight(&self) -> u64 {
        self.used_weight
    }

    /// Returns whether an object of size `weight` fits without an eviction.
    pub(crate) fn fits(&self, weight: u64) -> bool {
        u128::from(self.used_weight) + u128::from(weight) <= u128::from(self.limit)
    }

    /// Iterates over the cached objects in arbitrary order.
    pub(crate) fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.nodes
            .iter()
            .filter(|node| node.is_cached)
            .map(ArenaNode::object)
    }

    /// Looks up a cached object, ignoring ghosts.
    #[inline]
    pub(crate) fn find(&self, object: Object) -> Option<Slot> {
        self.find_slot(object)
            .filter(|&slot| self.node(slot).is_cached)
    }

    /// Looks up the ghost left behind by an evicted object.
    pub(super) fn find_ghost(&self, object: Object) -> Option<Slot> {
        self.find_slot(object)
            .filter(|&slot| !self.node(slot).is_cached)
    }

    /// Prefetches the head of `object`'s hash chain into the CPU cache.
    #[inline]
    pub(crate) fn prefetch(&self, object: Object) -> u64 {
        // Load node 0 for an empty bucket to stay branchless. A branch would stall until the bucket
        // arrives from memory.
        let index = self.buckets[self.bucket(object)].map_or(0, Slot::index);
        self.nodes.get(index).map_or(0, |node| node.weight)
    }

    /// Adds `object`, which must not already be cached or a ghost. The caller must link the
    /// returned slot into a list.
    pub(super) fn add(&mut self, object: Object, weight: u64) -> Slot {
        debug_assert!(
            self.find_slot(object).is_none(),
            "an object has at most one slot"
        );

        let slot = self.allocate(ArenaNode {
            key: object.key(),
            namespace: object.namespace(),
            list_id: 0,
            is_cached: true,
            weight,
            newer: None,
            older: None,
            mark: 0,
            next_in_bucket: None,
        });
        self.used_weight += weight;

        if self.nodes.len() > self.buckets.len() {
            self.double_buckets();
        } else {
            self.add_to_bucket(slot);
        }
        slot
    }

    /// Turns a cached object into a ghost, which doesn't count toward capacity.
    pub(super) fn make_ghost(&mut self, slot: Slot) {
        self.node_mut(slot).is_cached = false;
        self.used_weight -= self.weight(slot);
    }

    /// Frees an object's or ghost's slot. The slot must already be unlinked from its list.
    pub(super) fn release(&mut self, slot: Slot) {
        if self.node(slot).is_cached {
            self.make_ghost(slot);
        }
        self.remove_from_bucket(slot);

        self.node_mut(slot).newer = self.first_free;
        self.first_free = Some(slot);
    }

    pub(crate) fn object(&self, slot: Slot) -> Object {
        self.node(slot).object()
    }

    pub(super) fn weight(&self, slot: Slot) -> u64 {
        self.node(slot).weight
    }

    /// Returns the object's policy-defined counter or flag, initially 0.
    pub(super) fn mark(&self, slot: Slot) -> u32 {
        self.node(slot).mark
    }

    pub(super) fn set_mark(&mut self, slot: Slot, mark: u32) {
        self.node_mut(slot).mark = mark;
    }

    /// Returns the ID of the list that contains `slot`.
    pub(super) fn list_id(&self, slot: Slot) -> u8 {
        self.node(slot).list_id
    }

    /// Returns the next newer node in `slot`'s list.
    pub(super) fn newer(&self, slot: Slot) -> Option<Slot> {
        self.node(slot).newer
    }

    fn node(&self, slot: Slot) -> &ArenaNode {
        &self.nodes[slot.index()]
    }

    fn node_mut(&mut self, slot: Slot) -> &mut ArenaNode {
        &mut self.nodes[slot.index()]
    }

    /// Stores `node`, reusing a free slot if there is one.
    fn allocate(&mut self, node: ArenaNode) -> Slot {
        let Some(slot) = self.first_free else {
            self.nodes.push(node);
            return Slot::new(self.nodes.len() - 1);
        };

        self.first_free = self.node(slot).newer;
        *self.node_mut(slot) = node;
        slot
    }

    /// Hashes `object` to a bucket index.
    ///
    /// Consecutive keys map to consecutive buckets for locality. Keys are numbered by popularity or
    /// first use, so the hottest buckets fit in a few CPU cache lines.
    fn bucket(&self, object: Object) -> usize {
        // Fibonacci hashing: a stride of about 2³² divided by the golden ratio spreads namespaces
        // apart.
        const NAMESPACE_STRIDE: u32 = 0x9E37_79B1;

        let offset = u32::from(object.namespace().0).wrapping_mul(NAMESPACE_STRIDE);
        let hash = object.key().0.wrapping_add(offset);
        hash as usize & (self.buckets.len() - 1)
    }

    /// Looks up `object`, whether it's cached or a ghost.
    #[inline]
    fn find_slot(&self, object: Object) -> Option<Slot> {
        let mut slot = self.buckets[self.bucket(object)]?;
        while self.object(slot) != object {
            slot = self.node(slot).next_in_bucket?;
        }
        Some(slot)
    }

    /// Appends `slot` to the tail of its hash chain. Long-lived objects tend to be the hottest, so
    /// they should stay at the front.
    fn add_to_bucket(&mut self, slot: Slot) {
        self.node_mut(slot).next_in_bucket = None;
        let bucket = self.bucket(self.object(slot));
        *self.link_to(bucket, None) = Some(slot);
    }

    fn remove_from_bucket(&mut self, slot: Slot) {
        let next = self.node(slot).next_in_bucket;
        let bucket = self.bucket(self.object(slot));
        *self.link_to(bucket, Some(slot)) = next;
    }

    /// Returns the link in `bucket`'s chain that points to `target`, or the tail link for `None`.
    fn link_to(&mut self, bucket: usize, target: Option<Slot>) -> &mut Option<Slot> {
        let mut previous = None;
        let mut current = self.buckets[bucket];
        while current != target {
            let slot = current.expect("the target is in the bucket");
            previous = Some(slot);
            current = self.node(slot).next_in_bucket;
        }

        match previous {
            Some(slot) => &mut self.node_mut(slot).next_in_bucket,
            None => &mut self.buckets[bucket],
        }
    }

    /// Doubles the bucket count and rehashes every node. The free list must be empty.
    #[cold]
    fn double_buckets(&mut self) {
        self.buckets = vec![None; self.buckets.len() * 2];
        for index in 0..self.nodes.len() {
            self.add_to_bucket(Slot::new(index));
        }
    }
}

/// An intrusive doubly linked list of [`Arena`] nodes, in insertion order. A node can be in only
/// one list at a time.
#[derive(Debug, Default)]
pub(super) struct List {
    id: u8,
    newest: Option<Slot>,
    oldest: Option<Slot>,
    weight: u64,
}

impl List {
    /// Creates an empty list that tags its nodes with `id`. A policy with several lists can then
    /// use [`Arena::list_id`] to find which one holds an object.
    pub(super) fn with_id(id: u8) -> List {
        List {
            id,
            ..List::default()
        }
    }

    pub(super) fn oldest(&self) -> Option<Slot> {
        self.oldest
    }

    pub(super) fn is_empty(&self) -> bool {
        self.newest.is_none()
    }

    /// Returns the total weight of the list's objects.
    pub(super) fn weight(&self) -> u64 {
        self.weight
    }

    /// Appends `slot` as the newest object. It must not already be in a list.
    pub(super) fn push(&mut self, arena: &mut Arena, slot: Slot) {
        let node = arena.node_mut(slot);
        node.list_id = self.id;
        node.newer = None;
        node.older = self.newest;
        self.weight += node.weight;

        match self.newest {
            Some(newest) => arena.node_mut(newest).newer = Some(slot),
            None => self.oldest = Some(slot),
        }
        self.newest = Some(slot);
    }

    /// Removes `slot` from this list without freeing it.
    pub(super) fn unlink(&mut self, arena: &mut Arena, slot: Slot) {
        let node = *arena.node(slot);
        self.weight -= node.weight;

        match node.newer {
            Some(newer) => arena.node_mut(newer).older = node.older,
            None => self.newest = node.older,
        }
        match node.older {
            Some(older) => arena.node_mut(older).newer = node.newer,
            None => self.oldest = node.newer,
        }
    }

    /// Makes `slot` the newest object. It must already be in this list.
    pub(super) fn move_to_newest(&mut self, arena: &mut Arena, slot: Slot) {
        if self.newest != Some(slot) {
            self.unlink(arena, slot);
            self.push(arena, slot);
        }
    }
}
