//! Objects in linked lists, the data structure of all eviction policies. All lists share one arena,
//! so an access allocates no memory.

use std::num::NonZeroU32;

use edgelag_base::{KeyId, NamespaceIx};

/// A cached object: a key of a namespace. Both are packed into one number, so that objects compare
/// and hash in one step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Object(u64);

impl Object {
    pub const fn new(namespace: NamespaceIx, key: KeyId) -> Object {
        Object(((namespace.0 as u64) << 32) | key.0 as u64)
    }

    /// The namespace that the key belongs to.
    pub const fn namespace(self) -> NamespaceIx {
        NamespaceIx((self.0 >> 32) as u16)
    }

    /// The key within the namespace.
    pub const fn key(self) -> KeyId {
        KeyId(self.0 as u32)
    }
}

/// Identifies the node of an object in the arena. It stores the node's index plus one, so that an
/// `Option<Slot>` needs only four bytes.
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

/// The content of a slot.
#[derive(Clone, Copy, Debug)]
struct ArenaNode {
    key: KeyId,
    namespace: NamespaceIx,
    /// The id of the [`List`] that contains the object.
    list_id: u8,
    /// Whether the object is cached. If not, the slot is free or holds a *ghost*: a record of an
    /// evicted object, by which a policy recognizes the object when it returns.
    is_cached: bool,
    /// The part of the cache's limit that the object uses.
    weight: u64,
    /// The next newer object in the list; for a free slot, the next free one.
    newer: Option<Slot>,
    older: Option<Slot>,
    /// A counter or flag, whose meaning the policy defines; 0 at first.
    mark: u32,
    /// The next object in the same bucket of the hash table.
    next_in_bucket: Option<Slot>,
}

// Two nodes fill a cache line of the processor.
const _: () = assert!(size_of::<ArenaNode>() == 32);

impl ArenaNode {
    fn object(&self) -> Object {
        Object::new(self.namespace, self.key)
    }
}

/// The cached objects and the ghosts of evicted ones, with a hash table that finds them by name.
#[derive(Debug)]
pub(crate) struct Arena {
    nodes: Vec<ArenaNode>,
    /// The beginning of the list of free slots.
    first_free: Option<Slot>,
    /// The hash table, with separate chaining: the first object of each bucket. The number of
    /// buckets is a power of two, and at least as large as the number of nodes.
    buckets: Vec<Option<Slot>>,
    /// The maximum total weight of the cached objects.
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

    /// The total weight of the cached objects. Ghosts do not count.
    pub(crate) fn used_weight(&self) -> u64 {
        self.used_weight
    }

    /// Whether an object of this weight fits into the free space.
    pub(crate) fn fits(&self, weight: u64) -> bool {
        u128::from(self.used_weight) + u128::from(weight) <= u128::from(self.limit)
    }

    /// All cached objects, in arbitrary order.
    pub(crate) fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.nodes
            .iter()
            .filter(|node| node.is_cached)
            .map(ArenaNode::object)
    }

    /// The slot of an object, if it is cached.
    #[inline]
    pub(crate) fn find(&self, object: Object) -> Option<Slot> {
        self.find_slot(object)
            .filter(|&slot| self.node(slot).is_cached)
    }

    /// The slot of an object, if it is a ghost.
    pub(super) fn find_ghost(&self, object: Object) -> Option<Slot> {
        self.find_slot(object)
            .filter(|&slot| !self.node(slot).is_cached)
    }

    /// Loads the first node in the bucket of an object into the processor's cache.
    #[inline]
    pub(crate) fn prefetch(&self, object: Object) -> u64 {
        // If the bucket is empty, load node 0. Skipping the load would need a branch, which stalls
        // until the bucket has arrived from memory.
        let index = self.buckets[self.bucket(object)].map_or(0, Slot::index);
        self.nodes.get(index).map_or(0, |node| node.weight)
    }

    /// Adds an object that is neither cached nor a ghost. The caller puts it into a list.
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

    /// Turns a cached object into a ghost, which takes no space in the cache.
    pub(super) fn make_ghost(&mut self, slot: Slot) {
        self.node_mut(slot).is_cached = false;
        self.used_weight -= self.weight(slot);
    }

    /// Frees the slot of an object or ghost that is in no list.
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

    /// The number that the policy keeps for an object; 0 at first.
    pub(super) fn mark(&self, slot: Slot) -> u32 {
        self.node(slot).mark
    }

    pub(super) fn set_mark(&mut self, slot: Slot, mark: u32) {
        self.node_mut(slot).mark = mark;
    }

    /// The id of the list that contains an object.
    pub(super) fn list_id(&self, slot: Slot) -> u8 {
        self.node(slot).list_id
    }

    /// The next newer object in the same list.
    pub(super) fn newer(&self, slot: Slot) -> Option<Slot> {
        self.node(slot).newer
    }

    fn node(&self, slot: Slot) -> &ArenaNode {
        &self.nodes[slot.index()]
    }

    fn node_mut(&mut self, slot: Slot) -> &mut ArenaNode {
        &mut self.nodes[slot.index()]
    }

    /// Puts a node into a free slot, or else into a new one.
    fn allocate(&mut self, node: ArenaNode) -> Slot {
        let Some(slot) = self.first_free else {
            self.nodes.push(node);
            return Slot::new(self.nodes.len() - 1);
        };

        self.first_free = self.node(slot).newer;
        *self.node_mut(slot) = node;
        slot
    }

    /// The hash function. It deliberately puts consecutive keys into consecutive buckets. Keys are
    /// numbered by popularity or by first use, so the buckets of the hottest objects then share a
    /// few cache lines of the processor.
    fn bucket(&self, object: Object) -> usize {
        // About 2³² divided by the golden ratio. It places the namespaces far from each other.
        const NAMESPACE_STRIDE: u32 = 0x9E37_79B1;

        let offset = u32::from(object.namespace().0).wrapping_mul(NAMESPACE_STRIDE);
        let hash = object.key().0.wrapping_add(offset);
        hash as usize & (self.buckets.len() - 1)
    }

    /// The slot of an object, cached or a ghost.
    #[inline]
    fn find_slot(&self, object: Object) -> Option<Slot> {
        let mut slot = self.buckets[self.bucket(object)]?;
        while self.object(slot) != object {
            slot = self.node(slot).next_in_bucket?;
        }
        Some(slot)
    }

    /// Appends an object to the chain of its bucket. Objects that stay cached for long tend to be
    /// the most popular, so a lookup should find them first.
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

    /// The link in the chain of a bucket that points to `target`; for `None`, the last link.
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

    /// Rebuilds the hash table with twice as many buckets. No slot may be free.
    #[cold]
    fn double_buckets(&mut self) {
        self.buckets = vec![None; self.buckets.len() * 2];
        for index in 0..self.nodes.len() {
            self.add_to_bucket(Slot::new(index));
        }
    }
}

/// A doubly linked list of objects in an [`Arena`], in order of insertion. An object is in at most
/// one list.
#[derive(Debug, Default)]
pub(super) struct List {
    id: u8,
    newest: Option<Slot>,
    oldest: Option<Slot>,
    weight: u64,
}

impl List {
    /// An empty list with an id. [`Arena::list_id`] returns this id for every object in the list,
    /// so a policy with several lists can find the list of an object.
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

    /// The total weight of the objects in the list.
    pub(super) fn weight(&self) -> u64 {
        self.weight
    }

    /// Adds an object that is in no list, as the newest.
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

    /// Removes an object from this list. It stays in the arena.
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

    /// Moves an object of this list to its newest end.
    pub(super) fn move_to_newest(&mut self, arena: &mut Arena, slot: Slot) {
        if self.newest != Some(slot) {
            self.unlink(arena, slot);
            self.push(arena, slot);
        }
    }
}
