//! Integration tests, built as a single binary with one module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

mod defaults;
mod diagnostics;
mod equal_workloads;
mod flows;
mod generator;
mod location_groups;
mod nodes;
mod options;
mod patches;
mod planning;
mod presets;
mod replay;
mod sweep_names;
mod systems;
mod threshold_names;
mod totals;
