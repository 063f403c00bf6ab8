//! Tests behavior during faults and recovery. See `closed_forms/faults.rs` for analytical checks
//! and `stores/failover.rs` for primary failover.

mod catch_up;
mod outages;
mod phases;
mod slow_and_down;
mod timing;
