//! Integration tests, built as a single binary with one module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

mod charts;
mod equal_tables;
mod executions;
mod fractions;
mod histories;
mod live_metrics;
mod locations;
mod percentiles;
