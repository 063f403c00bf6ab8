//! The capacity of one cache, shared by all its namespaces.

use super::admission::AdmissionSpec;
use super::eviction::{Arena, EvictionSpec, Object, Policy};
use crate::base::Bytes;

/// Capacity settings of a cache.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Capacity {
    /// The size limit.
    pub limit: Limit,
    /// The eviction policy.
    pub eviction: EvictionSpec,
    /// The admission policy; everything is stored if `None`.
    pub admission: Option<AdmissionSpec>,
}

/// The limited quantity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Limit {
    /// The total size in bytes.
    Bytes(u64),
    /// The number of objects.
    Entries(u64),
}

/// The objects in one cache and its eviction state. It knows names and sizes, not values.
#[derive(Debug)]
pub struct BoundedCache {
    capacity: Capacity,
    arena: Arena,
    eviction: Box<dyn Policy>,
}

impl Limit {
    /// The limit as a number.
    pub const fn amount(self) -> u64 {
        match self {
            Limit::Bytes(amount) | Limit::Entries(amount) => amount,
        }
    }

    /// The part of the limit that an object uses.
    const fn weight(self, size: Bytes) -> u64 {
        match self {
            Limit::Bytes(_) => size.as_u64(),
            Limit::Entries(_) => 1,
        }
    }
}

impl BoundedCache {
    /// Creates an empty cache.
    pub fn new(capacity: Capacity) -> BoundedCache {
        let limit = capacity.limit.amount();
        BoundedCache {
            capacity,
            arena: Arena::new(limit),
            eviction: capacity.eviction.policy(limit),
        }
    }

    /// Removes all objects.
    pub fn clear(&mut self) {
        *self = BoundedCache::new(self.capacity);
    }

    /// Records a use of an object, if it is cached.
    #[inline]
    pub fn record_use(&mut self, object: Object) {
        if let Some(at) = self.arena.find(object) {
            self.eviction.record_use(&mut self.arena, at);
        }
    }

    /// Prefetches what a use of an object changes. No branch depends on the loaded values.
    #[inline]
    pub fn prefetch(&self, object: Object) -> u64 {
        self.arena.prefetch(object)
    }

    /// Whether an object is cached.
    pub fn contains(&self, object: Object) -> bool {
        self.arena.find(object).is_some()
    }

    /// Offers an object that is not cached; `bits` are uniformly random. Returns whether it was
    /// stored, and adds evicted objects to `evicted`.
    pub fn store(
        &mut self,
        object: Object,
        size: Bytes,
        bits: u64,
        evicted: &mut Vec<Object>,
    ) -> bool {
        let weight = self.capacity.limit.weight(size);
        debug_assert!(!self.contains(object));
        let is_admitted = self
            .capacity
            .admission
            .is_none_or(|admission| admission.admits(size, bits));
        if !is_admitted || weight > self.arena.limit() {
            return false;
        }
        self.eviction.prepare(&mut self.arena, object);
        while !self.arena.fits(weight) {
            let victim = self.eviction.victim(&mut self.arena);
            let victim_object = self.arena.object(victim);
            self.eviction.evict(&mut self.arena, victim);
            evicted.push(victim_object);
        }
        self.eviction.insert(&mut self.arena, object, weight);
        true
    }

    /// Removes an object, if it is cached, for a reason other than eviction.
    pub fn remove(&mut self, object: Object) {
        if let Some(at) = self.arena.find(object) {
            self.eviction.remove(&mut self.arena, at);
        }
    }

    /// The cached objects, in arbitrary order.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.arena.objects()
    }

    /// The used part of the limit.
    pub fn used(&self) -> u64 {
        self.arena.used_weight()
    }
}
