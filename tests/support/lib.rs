//! Test helpers and fixtures shared across the workspace.
//!
//! Start with `lab`, which runs a scenario in-process and returns a `CaseResult` to check against
//! expected values. `ScenarioText` builds scenario TOML, `Scenarios` generates random scenarios for
//! property tests, and `Transcript` collects output for snapshot tests.

#![allow(
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    clippy::missing_errors_doc,
    clippy::return_self_not_must_use,
    reason = "a panic is how a test fails"
)]

pub mod assessed;
pub mod caches;
pub mod cards;
pub mod executions;
pub mod exported_history;
pub mod fixtures;
pub mod generator;
pub mod history_checker;
pub mod incidents;
pub mod lab;
pub mod measured_times;
pub mod measurement_files;
pub mod phrases;
pub mod pictures;
pub mod repository;
pub mod sample_comparison;
pub mod scenario_text;
pub mod snapshot;
