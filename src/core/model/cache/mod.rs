//! Read caches in tiers. A cache is a client of the replicas, not a replica.

mod admission;
mod capacity;
mod entries;
mod eviction;
mod invalidation;
mod local;
mod snapshot;
mod spec;
mod ttl_cache;

pub use admission::AdmissionSpec;
pub use capacity::{BoundedCache, Capacity, Limit};
pub use eviction::{EvictionSpec, Object};
pub use local::{LocalCache, LocalEntry, LocalSpec};
pub use snapshot::{CacheEntry, Lookup, Snapshot};
pub use spec::{PurgeBy, PurgeSpec, TierSpec, Ttl, TtlFrom};
pub use ttl_cache::Cache;
