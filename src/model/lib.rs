//! Models the components of a geo-replicated key-value store: its network, replicas, caches,
//! workload, and faults.
//!
//! Start reading at [`case::Case`], the validated configuration that ties the components together.
//! From there, `Network` models the links between locations, `Cache` decides whether a read is
//! served or fetched, and `Fault` describes what breaks and when.
//!
//! The oracle, which records the ground truth, lives in a downstream crate. This keeps caches and
//! replication policies from using information that a real system wouldn't have.

pub mod cache;
pub mod case;
pub mod conflicts;
pub mod faults;
pub mod hedge_delay;
pub mod network;
pub mod price;
pub mod quota;
pub mod replication;
pub mod retransmission;

pub mod station;
pub mod topology;
pub mod workload;
