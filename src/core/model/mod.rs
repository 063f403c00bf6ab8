//! The parts of the simulated system.
//!
//! The parts do not depend on each other; the package `world` combines them. They do not depend on
//! the module `truth` either, which records what really happened. So no cache or replication policy
//! can act on knowledge that a real system would lack.

pub mod cache;
pub mod conflicts;
pub mod faults;
pub mod hedge_delay;
pub mod network;
pub mod price;
pub mod quota;
pub mod replication;
pub mod site;
pub mod topology;
pub mod workload;
