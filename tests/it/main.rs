//! Integration tests, built as a single binary with one module per topic.
//!
//! - `cargo test` runs the fast tests, which need only a Rust toolchain.
//! - Tests that are slow or need an external tool are marked `#[ignore]` with the reason. A missing
//!   tool fails the test. `.ci/run` installs the tools and runs these tests.
//! - `.config/nextest.toml` leaves the slowest of them to `.ci/run nightly`.
//!
//! Set `SNAPSHOTS=overwrite` to update snapshots and generated files instead of checking them.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

/// Harness for running the binary in a temporary directory.
mod edgelag;

/// Faults that are injected at each candidate location in turn.
mod any_of;
/// Cache reporting in `run` and `why`.
mod cache;
/// Calibrating a scenario from real measurements.
mod calibrate;
mod capacity;
/// End-to-end tests for exit codes, standard streams, and the results directory.
mod command;
/// Variant comparisons.
mod compare;
/// Monthly cost estimates.
mod cost;
/// User-defined replication policies.
mod custom_policy;
/// Scenario errors and warnings.
mod diagnostics;
/// Disabling a setting with `"off"`.
mod disabled_settings;
/// Documentation link and page checks.
mod docs;
/// Scripted user journeys.
mod flows;
/// The daily limits of a free plan.
mod free_plan;
/// The game page and its embedded results.
mod game;
/// Golden tests for the published results and README output.
mod goldens;
/// The `history export` command.
mod histories;
/// Untrusted directories and files.
mod hostile;
mod incidents;
mod json_results;
/// Playground lessons.
mod lessons;
/// The library's public API.
mod library;
/// City names in scenarios and results.
mod locations;
/// Settings and commands that are incompatible with write merging.
mod machines;
mod merging;
/// Incidents at production rates, which are sampled or fast-forwarded.
mod plateaus;
/// The playground server.
mod playground;
/// Preset runs, and comparisons with the real systems' published numbers.
mod presets;
/// Measuring staleness against a real store.
mod probe;
/// The guide's generated reference pages.
mod reference;
/// Trace replay.
mod replay;
/// The HTML report and its charts.
mod report;
/// Overloads that retries sustain.
mod retry_storms;
/// Weighted sampling for high-traffic scenarios.
mod sampling;
/// The `serve` command, which exposes the simulated store to Workers and Wrangler.
mod serve;
/// Automatic run sizing, which stops once the estimates are precise enough.
mod sizing;
/// Solving for a setting with `--minimize` and `--maximize`.
mod solve;
/// Stale reads in replicated stores: causes, narratives, and suggested fixes.
mod stores;
/// The summary at the top of a command's output.
mod summaries;
/// Sweep checkpointing, sharding, and resumption.
mod sweep;
/// Terminal and CI output.
mod terminal;
/// Scenarios that risk excessive run time.
mod termination;
/// Threshold checks and search.
mod thresholds;
/// Source tree lints.
mod tidy;
/// Per-trial values in `trials.csv`.
mod trials;
/// Validating predictions against measurements.
mod validate;
/// The `why` command, which explains stale reads.
mod verdicts;
mod why;
