//! The parts of the simulated system.
//!
//! They do not depend on each other; `world` combines them. They cannot see `truth` either, so no
//! cache or replication policy can act on knowledge that a real one would lack.

pub mod cache;
pub mod conflicts;
pub mod faults;
pub mod network;
pub mod price;
pub mod quota;
pub mod replication;
pub mod site;
pub mod topology;
pub mod workload;
