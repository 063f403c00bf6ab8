//! Scenario fixtures shared across crates, grouped by topic.

pub mod cost;
pub mod coverage;
pub mod flows;
pub mod thresholds;
pub mod traces;
pub mod tracing;
pub mod workloads;
