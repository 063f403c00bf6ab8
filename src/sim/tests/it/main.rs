//! Simulator integration tests, built as a single binary with one module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

mod agreement;
mod arrivals;
mod cache;
mod closed_forms;
mod executions;
mod expiry;
mod faults;
mod flows;
mod garbage_collection;
mod guarantees;
mod hand_computed;
mod isolated;
mod merging;
mod pbs;
mod policies;
mod properties;
mod queues;
mod refsim;
mod sampling;
mod schedules;
mod stores;
mod termination;
mod trace_ttl;
mod tracing;
mod user_metrics;
