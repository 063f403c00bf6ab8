//! The capacity of one cache, which all its namespaces share. It decides which objects are
//! evicted to make room.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, InputError};

use super::eviction::{Arena, EvictionPolicy, EvictionSpec, Object};

/// Capacity of a cache. Set either `bytes` or `entries`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CapacitySpec {
    /// Maximum total size of the cached values, such as `"1GiB"`. Value sizes follow `keys.size`; a
    /// cached "not found" counts as much as the value would.
    bytes: Option<Bytes>,
    /// Maximum number of entries. With 0, the cache stores nothing; concurrent misses can still
    /// share a fetch.
    entries: Option<u64>,
    /// Eviction policy of a full cache; least recently used by default.
    eviction: Option<EvictionSpec>,
}

impl TryFrom<CapacitySpec> for Capacity {
    type Error = InputError;

    fn try_from(spec: CapacitySpec) -> Result<Capacity, InputError> {
        let limit = match (spec.bytes, spec.entries) {
            (Some(bytes), None) => CapacityLimit::Bytes(bytes.as_u64()),
            (None, Some(entries)) => CapacityLimit::Entries(entries),
            (None, None) => {
                let help = "set `bytes` or `entries`: capacity.bytes = \"1GiB\"";
                return Err(InputError::new("`capacity` sets no limit").help(help));
            }
            (Some(_), Some(_)) => {
                let message = "`bytes` and `entries` cannot be combined";
                return Err(InputError::new(message).help("remove one of them"));
            }
        };

        let eviction = spec.eviction.unwrap_or(EvictionSpec::Lru);
        Ok(Capacity { limit, eviction })
    }
}

/// Capacity settings of a cache.
#[derive(Clone, Copy, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "CapacitySpec")]
#[schemars(with = "CapacitySpec")]
pub struct Capacity {
    /// How much the cache can hold.
    pub limit: CapacityLimit,
    /// Which objects leave when the cache is full.
    pub eviction: EvictionSpec,
}

/// How much a cache can hold.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CapacityLimit {
    /// The total size in bytes.
    Bytes(u64),
    /// The number of objects.
    Entries(u64),
}

impl CapacityLimit {
    /// The limit in its own unit: bytes or objects.
    pub const fn amount(self) -> u64 {
        match self {
            CapacityLimit::Bytes(amount) | CapacityLimit::Entries(amount) => amount,
        }
    }

    /// The *weight* of an object is the part of the limit that it uses: its size if the limit
    /// counts bytes, and 1 if the limit counts objects.
    const fn weight(self, size: Bytes) -> u64 {
        match self {
            CapacityLimit::Bytes(_) => size.as_u64(),
            CapacityLimit::Entries(_) => 1,
        }
    }
}

/// Tracks which objects fit into one cache. It stores their identities and weights, but not their
/// values: the caller holds the values, and drops a value when its object is evicted.
#[derive(Debug)]
pub struct BoundedCache {
    capacity: Capacity,
    arena: Arena,
    policy: Box<dyn EvictionPolicy>,
}

impl BoundedCache {
    /// Creates an empty cache. It allocates memory only as objects arrive.
    pub fn new(capacity: Capacity) -> BoundedCache {
        let limit = capacity.limit.amount();
        BoundedCache {
            capacity,
            arena: Arena::new(limit),
            policy: capacity.eviction.create_policy(limit),
        }
    }

    /// Removes all objects, and everything that the eviction policy has learned.
    pub fn clear(&mut self) {
        *self = BoundedCache::new(self.capacity);
    }

    /// Whether an object is cached. This does not count as a use.
    pub fn contains(&self, object: Object) -> bool {
        self.arena.find(object).is_some()
    }

    /// The cached objects, in arbitrary order.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.arena.objects()
    }

    /// The used part of the limit, in the unit of the limit.
    pub fn used(&self) -> u64 {
        self.arena.used_weight()
    }

    /// Records a use of an object, if it is cached.
    #[inline]
    pub fn record_use(&mut self, object: Object) {
        if let Some(slot) = self.arena.find(object) {
            self.policy.record_use(&mut self.arena, slot);
        }
    }

    /// Loads the memory that [`BoundedCache::record_use`] will access into the processor's cache.
    /// The result has no meaning; pass it to [`std::hint::black_box`], so that the compiler keeps
    /// the load.
    #[inline]
    pub fn prefetch(&self, object: Object) -> u64 {
        self.arena.prefetch(object)
    }

    /// Tries to store an object that is not cached yet. Returns `false` if the object is larger
    /// than the whole cache.
    ///
    /// Objects that are evicted to make room are appended to `evicted`. In a sample, the object
    /// stands for `copies` equal ones, and takes the room of all.
    pub fn store(
        &mut self,
        object: Object,
        size: Bytes,
        copies: u64,
        evicted: &mut Vec<Object>,
    ) -> bool {
        debug_assert!(!self.contains(object));

        let weight = self.capacity.limit.weight(size).saturating_mul(copies);
        if weight > self.capacity.limit.amount() {
            return false;
        }

        self.policy.prepare_insert(&mut self.arena, object);
        while !self.arena.fits(weight) {
            let victim = self.policy.select_victim(&mut self.arena);
            evicted.push(self.arena.object(victim));
            self.policy.evict(&mut self.arena, victim);
        }
        self.policy.insert(&mut self.arena, object, weight);
        true
    }

    /// Removes an object, if it is cached, for a reason other than eviction.
    pub fn remove(&mut self, object: Object) {
        if let Some(slot) = self.arena.find(object) {
            self.policy.remove(&mut self.arena, slot);
        }
    }
}
