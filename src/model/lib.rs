//! The components of the simulated system, and the validated [`case::Case`] that combines them.
//!
//! The oracle, which records what really happened, is in a higher crate. So no cache or replication
//! policy can act on knowledge that a real system would lack.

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
