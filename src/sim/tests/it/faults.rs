//! What happens during and after faults. `closed_forms/faults.rs` has those with formulas, and
//! `stores/failover.rs` the change of a primary.

mod catch_up;
mod outages;
mod phases;
mod slow_and_down;
mod timing;
