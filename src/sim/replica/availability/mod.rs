//! Outages of replicas and locations, and their consequences: elections, catch-up and rebuilding.
//!
//! `outages` turns the phases of a fault into changes of single replicas, and `membership_changes`
//! passes each change on: to `election` if the leader is lost, to `rebuild` if a replica returns
//! without its disk, and to `catch_up` once it is up. `promotion` decides who replaces a primary,
//! and `succession` makes the replicas follow a new leader. Their state is the `Membership` and the
//! `Terms` of the namespace.

pub(crate) mod catch_up;
pub(crate) mod election;
mod failback;
pub(crate) mod membership_changes;
pub(crate) mod outages;
pub(crate) mod promotion;
pub(crate) mod rebuild;
pub(crate) mod sources;
pub(crate) mod succession;
