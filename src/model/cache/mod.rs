//! Read caches in tiers. A cache is a client of the replicas, not a replica.
//!
//! A [`Cache`] holds the entries of one namespace, and applies the rules of its [`TierSpec`]. If
//! space is limited, a [`BoundedCache`] decides which entries of all namespaces at a location stay.

mod capacity;
mod decision;
mod entries;
mod eviction;
mod fetches;
mod lifetimes;
mod rules;
mod snapshot;
mod spec;
mod tier;
mod ttl;
mod ttl_cache;

pub use capacity::{BoundedCache, Capacity, Limit};
pub use decision::{
    Action, Change, Decision, Demand, EntryChange, Fill, Freshness, Hit, Input, VersionName,
    WarmStart,
};
pub use eviction::{EvictionSpec, Object};
pub use lifetimes::Lifetimes;
pub use rules::Rules;
pub use snapshot::{KeptBy, Snapshot, TierEntry};
pub use spec::{PurgeBy, PurgeSpec, TierSpec, TtlFrom};
pub use tier::Tier;
pub use ttl::{Ttl, TtlCap};
pub use ttl_cache::{Cache, Setup};
