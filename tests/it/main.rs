//! The integration tests: one binary with a module per topic.
//!
//! - `cargo test` runs the quick tests, which need only Rust.
//! - A test that is slow, or needs another program, is `#[ignore]`d with that reason, and fails if
//!   the program is missing. `.ci/run` installs the programs and runs these tests.
//! - The longest tests begin with `before_release_`. Only `tools/before-release.sh` runs them.
//!
//! `SNAPSHOTS=overwrite` renews snapshots and generated files instead of comparing them.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

/// Runs the command in a temporary folder.
mod edgelag;

/// Faults that strike each location in turn.
mod any_of;
/// What `run` and `why` say about caches.
mod cache;
/// Measurements as a part of a scenario.
mod calibrate;
mod capacity;
/// Exit codes, streams and the results folder, tested with the built program.
mod command;
/// Comparisons of variants.
mod compare;
/// Monthly costs.
mod cost;
/// Policies that a program defines.
mod custom_policy;
/// Error messages.
mod diagnostics;
/// The value `"off"`.
mod disabled_settings;
/// Links and pages of the documentation.
mod docs;
/// Steps that follow one another.
mod flows;
/// The game's page, and the results stored in it.
mod game;
/// The published results and the README's output.
mod goldens;
/// The command `history export`.
mod histories;
/// Untrusted folders and files.
mod hostile;
mod incidents;
mod json_results;
/// The lessons of the playground.
mod lessons;
/// The public interface of the library.
mod library;
/// Cities in scenarios and results.
mod locations;
/// Settings and commands that are rejected if replicas merge writes.
mod merging;
/// The playground's server.
mod playground;
/// Runs and cards of presets.
mod presets;
/// Measurements of the staleness of a real store.
mod probe;
/// The guide's reference, generated from the program.
mod reference;
/// Replayed traces.
mod replay;
/// The report page and its charts.
mod report;
/// Weighted samples of large traffic.
mod sampling;
/// `serve`: Workers and wrangler on the simulated store.
mod serve;
/// Runs that end when their estimates are precise enough.
mod sizing;
/// Searches for the value of a setting.
mod solve;
/// Causes, stories and fixes of stale reads in replicated stores.
mod stores;
/// The summary that a command prints first.
mod summaries;
/// Sweeps: stored trials, shares and resuming.
mod sweep;
/// Output for people and for CI services.
mod terminal;
/// Scenarios that could keep a command busy for too long.
mod termination;
/// Thresholds, their checks, and the search.
mod thresholds;
/// Rules for the source tree.
mod tidy;
/// The values of single trials.
mod trials;
/// Predictions beside measurements.
mod validate;
/// `why`: explanations of stale reads.
mod why;
