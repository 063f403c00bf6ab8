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

/// Runs scenarios through the library and compares results with expected values.
mod lab;

/// Generates random scenarios, and shrinks those in which a law fails.
mod generator;

/// Reads and generates files of the repository.
mod repository;

/// Builds scenario texts.
mod scenario_text;

/// Compares whole messages and outputs with snapshots.
mod snapshot;

/// Agreement of independent measurements.
mod agreement;
/// The answer with which a command begins.
mod answers;
/// Arrival times of operations.
mod arrivals;
/// Worked examples with operations at fixed times.
mod by_hand;
/// Caches of limited capacity.
mod cache;
/// Measurements as a part of a scenario.
mod calibrate;
/// Scenarios with exact results.
mod closed_forms;
/// Exit codes, streams and the results folder, tested with the built program.
mod command;
/// Comparisons of variants.
mod compare;
/// Monthly costs.
mod cost;
/// Coverage of confidence intervals.
mod coverage;
/// Error messages.
mod diagnostics;
/// Random draws.
mod distributions;
/// Links and pages of the documentation.
mod docs;
/// Equality of results between executions.
mod executions;
/// Values that expire.
mod expiry;
/// What happens during and after faults.
mod faults;
/// Steps that follow one another.
mod flows;
/// The game's page, and the results stored in it.
mod game;
/// Goals, their checks, and the search.
mod goals;
/// The published results and the README's output.
mod goldens;
/// Exported histories, verified independently.
mod histories;
/// Untrusted folders and files.
mod hostile;
/// Isolated writes.
mod isolated;
/// Invariants of every scenario.
mod laws;
/// The lessons of the playground.
mod lessons;
/// The public interface of the library.
mod library;
/// Replicas that merge writes.
mod merging;
/// Descriptions of metrics, and those in the terms of users.
mod metrics;
/// Policies that a program defines.
mod own_policy;
/// The published fits of the PBS paper.
mod pbs;
/// Percentiles over all trials, and the network that these share.
mod percentiles;
/// Results of single locations, the map, and the propagation of single writes.
mod places;
/// What planners write: total rates, peaks, choices of replicas, own writes, and `edgelag new`.
mod planning;
/// The playground's engine, natively and for browsers.
mod playground;
/// Invariants of replication policies.
mod policies;
/// Presets compared with published figures.
mod presets;
/// Measurements of the staleness of a real store.
mod probe;
/// Queues, timeouts and retries.
mod queues;
/// Recordings for the moving world.
mod recording;
/// The guide's reference, generated from the program.
mod reference;
/// Comparison with an independent simulator.
mod refsim;
/// Replayed traces.
mod replay;
/// The report page and its charts.
mod report;
/// Weighted samples of large traffic.
mod sampling;
/// `serve`: Workers and wrangler on the simulated store.
mod serve;
/// Shares lie between 0 and 1.
mod shares;
/// Replicated stores: failover, lag, positions in the log and routing.
mod stores;
/// Sweeps: stored trials, shares and resuming.
mod sweep;
/// The value `"off"`.
mod switched_off;
/// Output for people and for CI services.
mod terminal;
/// Formulas beside the results.
mod theory;
/// Rules for the source tree.
mod tidy;
/// The values of single trials.
mod trials;
/// Trials that run too long.
mod unending;
/// Predictions beside measurements.
mod validate;
/// Estimates during a run, and runs that end when these are precise enough.
mod watch;
/// `why`: explanations of stale reads.
mod why;
