//! Fuzz oracles. No input may cause a panic, use excessive time or memory, or produce an invalid
//! estimate.

use std::time::Duration;

use edgelag_base::SourceFile;
use edgelag_experiment::{Summary, run, summarize};
use edgelag_model::case::MetricName;
use edgelag_scenario::{Scenario, Setting, load};
use edgelag_sim::Execution;

use crate::input::Input;
use crate::process::{cpu_time, peak_memory_kib, reset_peak_memory};

/// CPU time limit for loading one scenario.
const MAX_LOAD_TIME: Duration = Duration::from_secs(5);
/// Limit on peak memory growth while loading one scenario.
const MAX_LOAD_MEMORY_KIB: u64 = 256 << 10;
/// `check_run` skips scenarios that exceed this operation count, summed over all cases and trials.
const MAX_OPERATIONS: f64 = 50_000.0;
/// `check_run` skips scenarios that exceed this key count in any namespace. Allocating 100 million
/// keys takes seconds.
const MAX_KEYS: usize = 5_000_000;
/// CPU time a run may take to stop after it is canceled.
const CANCELLATION_GRACE_PERIOD: Duration = Duration::from_secs(10);

/// Loads `input` with extra `--set` overrides and checks resource usage. Returns `None` if the
/// scenario is invalid.
///
/// # Panics
/// Panics if loading exceeds the CPU time or memory limit. Both measurements are process-wide.
pub fn check_load(input: &Input, overrides: &[&str]) -> Option<Scenario> {
    reset_peak_memory();
    let memory_before = peak_memory_kib();
    let started_at = cpu_time();
    let scenario = load_input(input, overrides);
    let time = cpu_time().saturating_sub(started_at);
    let memory_kib = peak_memory_kib().saturating_sub(memory_before);

    assert!(time <= MAX_LOAD_TIME, "loading took {time:?}");
    assert!(
        memory_kib <= MAX_LOAD_MEMORY_KIB,
        "loading took {memory_kib} KiB"
    );
    scenario
}

/// Loads `input` the way `edgelag check` does, exercising the warning and error reporting code too.
fn load_input(input: &Input, overrides: &[&str]) -> Option<Scenario> {
    let mut settings: Vec<_> = input.settings().iter().map(Setting::from_set).collect();
    settings.extend(overrides.iter().copied().map(Setting::from_set));
    let files = |name: &str| match input.files.get(name) {
        Some(bytes) => Ok(SourceFile::from(bytes.clone())),
        None => Err("there is no such file".to_owned()),
    };

    match load("fuzzed", &input.text, &settings, &files) {
        Ok(scenario) => {
            scenario.warnings();
            Some(scenario)
        }
        Err(failure) => {
            // Rendering slices the source text at error spans, which could panic.
            failure.to_string();
            failure.render_for_terminal(None);
            None
        }
    }
}

fn is_small(scenario: &Scenario) -> bool {
    let cases = &scenario.cases;
    let operations: f64 = cases
        .iter()
        .map(|case| case.operations() * f64::from(case.plan.rounds.last()))
        .sum();
    let has_few_keys = cases
        .iter()
        .flat_map(|case| &case.namespaces)
        .all(|namespace| namespace.catalog.count() <= MAX_KEYS);

    operations <= MAX_OPERATIONS && has_few_keys
}

/// Runs `scenario`, canceling it after `budget` of CPU time, and checks its estimates. Large
/// scenarios are skipped, and a run that returns an error still passes.
///
/// # Panics
/// Panics if an estimate is invalid or the run doesn't stop promptly after cancellation.
pub fn check_run(scenario: &Scenario, budget: Duration) {
    if !is_small(scenario) {
        return;
    }

    let started_at = cpu_time();
    let elapsed = || cpu_time().saturating_sub(started_at);
    match run(&scenario.cases, 1, Execution::Partitioned, &|_| {
        elapsed() < budget
    }) {
        Ok(trials) => check_estimates(&summarize(&trials)),
        Err(error) => {
            // Check that formatting the error doesn't panic.
            error.to_string();
        }
    }

    let time = elapsed();
    assert!(
        time <= budget + CANCELLATION_GRACE_PERIOD,
        "the run stopped only after {time:?}"
    );
}

/// Asserts that every estimate is a valid number and lies within its confidence interval.
fn check_estimates(summary: &Summary) {
    for row in summary.rows() {
        let value = row.estimate.value;
        let interval = row.estimate.interval;

        // Recovery time is the only metric allowed to be infinite.
        let never_recovers = row.metric() == MetricName::Recovery && value == f64::INFINITY;
        let is_number = value.is_finite() || never_recovers;

        // Tolerate floating-point rounding error.
        let tolerance = 1e-9 * (1.0 + value.abs());
        let is_within = interval
            .is_none_or(|(low, high)| low <= value + tolerance && value <= high + tolerance);

        assert!(
            is_number && is_within,
            "{}{{op={}}}.{} is {value} in {interval:?}",
            row.metric(),
            row.op(),
            row.stat()
        );
    }
}
