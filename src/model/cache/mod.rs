//! Tiered read caches. Caches act as clients of the replicas and take no part in replication.
//!
//! A [`Cache`] stores one namespace's entries according to its [`TierSpec`]. When capacity is
//! limited, a [`BoundedCache`] handles eviction across all namespaces at a location.

mod capacity;
mod decision;
mod entries;
mod eviction;
mod fetches;
mod lifetimes;
mod read_response;
mod rules;
mod spec;
mod tier;
mod ttl;
mod ttl_cache;

pub use capacity::{BoundedCache, Capacity, CapacityLimit};
pub use decision::{
    CacheAction, CacheChange, CacheDecision, CacheInput, EntryChange, ExpiryState, Fill, Hit,
    LookupMode, VersionName, WarmStart,
};
pub use eviction::{EvictionSpec, Object};
pub use lifetimes::Lifetimes;
pub use read_response::{KeptBy, ReadResponse, TierEntry};
pub use rules::TierRules;
pub use spec::{PurgeBy, PurgeSpec, TierSpec, TtlFrom};
pub use tier::Tier;
pub use ttl::{Ttl, TtlCap};
pub use ttl_cache::{Cache, CacheSetup};
