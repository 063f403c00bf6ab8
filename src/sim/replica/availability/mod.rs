//! Failover and recovery after replica and location outages.
//!
//! `outages` translates fault phases into per-replica changes, which `membership_changes`
//! dispatches to:
//!
//! - `election` when the leader is lost.
//! - `rebuild` when a replica restarts without its disk.
//! - `catch_up` once a replica is back up.
//!
//! `promotion` picks a primary's replacement, and `succession` moves replicas to the new leader.
//! The state lives in the namespace's `Membership` and `Terms`.

pub(crate) mod catch_up;
pub(crate) mod election;
mod failback;
pub(crate) mod membership_changes;
pub(crate) mod outages;
pub(crate) mod promotion;
pub(crate) mod rebuild;
pub(crate) mod sources;
pub(crate) mod succession;
