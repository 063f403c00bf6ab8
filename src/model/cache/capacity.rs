//! Enforces a cache's size limit by evicting objects. All namespaces in the cache compete for the
//! same capacity.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, InputError};

use super::eviction::{Arena, EvictionPolicy, EvictionSpec, Object};

/// Cache capacity. Set either `bytes` or `entries`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CapacitySpec {
    /// Maximum total size of the cached values, such as `"1GiB"`. Value sizes follow `keys.size`; a
    /// cached "not found" counts as much as the value would.
    bytes: Option<Bytes>,
    /// Maximum number of entries. With 0, the cache stores nothing; concurrent misses can still
    /// share a fetch.
    entries: Option<u64>,
    /// Eviction policy used when the cache is full; least recently used by default.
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

/// A cache's size limit and eviction policy.
#[derive(Clone, Copy, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "CapacitySpec")]
#[schemars(with = "CapacitySpec")]
pub struct Capacity {
    /// The maximum cache size.
    pub limit: CapacityLimit,
    /// The policy that selects victims when the cache is full.
    pub eviction: EvictionSpec,
}

/// A cache size limit, in bytes or entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CapacityLimit {
    /// Maximum total size in bytes.
    Bytes(u64),
    /// Maximum object count.
    Entries(u64),
}

impl CapacityLimit {
    /// Returns the limit as a raw byte or object count.
    pub const fn amount(self) -> u64 {
        match self {
            CapacityLimit::Bytes(amount) | CapacityLimit::Entries(amount) => amount,
        }
    }

    /// Returns the capacity an object consumes: `size` under a byte limit, or 1 under an entry
    /// limit.
    const fn weight(self, size: Bytes) -> u64 {
        match self {
            CapacityLimit::Bytes(_) => size.as_u64(),
            CapacityLimit::Entries(_) => 1,
        }
    }
}

/// Tracks which objects are resident in a size-limited cache. Only IDs and weights are stored here.
/// The caller owns the values and drops them on eviction.
#[derive(Debug)]
pub struct BoundedCache {
    capacity: Capacity,
    arena: Arena,
    policy: Box<dyn EvictionPolicy>,
}

impl BoundedCache {
    /// Creates an empty cache. Memory is allocated lazily as objects are stored.
    pub fn new(capacity: Capacity) -> BoundedCache {
        let limit = capacity.limit.amount();
        BoundedCache {
            capacity,
            arena: Arena::new(limit),
            policy: capacity.eviction.create_policy(limit),
        }
    }

    /// Removes all objects and resets the eviction policy's state.
    pub fn clear(&mut self) {
        *self = BoundedCache::new(self.capacity);
    }

    /// Returns whether `object` is cached, without recording an access.
    pub fn contains(&self, object: Object) -> bool {
        self.arena.find(object).is_some()
    }

    /// Iterates over the cached objects in arbitrary order.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.arena.objects()
    }

    /// Returns the capacity in use, in bytes or entries depending on the limit.
    pub fn used(&self) -> u64 {
        self.arena.used_weight()
    }

    /// Reports an access to the eviction policy. Does nothing if `object` isn't cached.
    #[inline]
    pub fn record_use(&mut self, object: Object) {
        if let Some(slot) = self.arena.find(object) {
            self.policy.record_use(&mut self.arena, slot);
        }
    }

    /// Warms the CPU cache for a later [`BoundedCache::record_use`]. Pass the otherwise meaningless
    /// result to [`std::hint::black_box`] so that the load isn't optimized away.
    #[inline]
    pub fn prefetch(&self, object: Object) -> u64 {
        self.arena.prefetch(object)
    }

    /// Inserts `object`, which must not already be cached, and appends any victims to `evicted`.
    /// Returns `false` if the object exceeds the total capacity.
    ///
    /// Under sampling, the object represents `copies` identical objects and is charged for all of
    /// them.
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

    /// Removes `object` if it is cached. The policy doesn't treat this as an eviction.
    pub fn remove(&mut self, object: Object) {
        if let Some(slot) = self.arena.find(object) {
            self.policy.remove(&mut self.arena, slot);
        }
    }
}
