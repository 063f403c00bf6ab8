//! Scenarios that tests of several crates use, by topic.

pub mod cost;
pub mod coverage;
pub mod flows;
pub mod thresholds;
pub mod traces;
pub mod tracing;
pub mod workloads;
