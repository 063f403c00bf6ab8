//! When keys are independent, tracing a single key skips reads of other keys. These tests check
//! that the shortcut gives the same results as a full trial.

use edgelag_sim::inspect::trace_trial;
use edgelag_sim::{Record, StepKind, TraceStep, trace_key};
use edgelag_test_support::fixtures::tracing::with_outages_and_caches;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};

use super::popular_key;

/// Returns whether `step` completes a read, successfully or not.
fn completes_read(step: &TraceStep) -> bool {
    matches!(
        step.kind,
        StepKind::ReadCompleted { .. } | StepKind::Failed { .. }
    )
}

/// Formats an operation's location, kind, start time, and state for comparison.
fn format_record(record: &Record) -> String {
    let Record {
        location,
        kind,
        started_at,
        state,
        ..
    } = record;
    format!("{location:?} {kind:?} {started_at:?} {state:?}")
}

/// Asserts that a hot key has the same trace and operation results in isolation as in the full
/// trial. Returns the number of reads compared, or 0 if no other key's reads could be skipped.
fn assert_matches_full_trial(sample: &GeneratedScenario) -> usize {
    let case = sample.case();
    let (namespace, key) = popular_key(sample);
    let full = trace_trial(case, 0, namespace, key).expect("nothing waits");
    let isolated = trace_key(case, 0, namespace, key).expect("nothing waits");
    assert_eq!(format!("{:?}", isolated.trace), format!("{:?}", full.trace));

    let isolated_results: Vec<String> =
        isolated.history.records.iter().map(format_record).collect();
    let full_results: Vec<String> = full
        .history
        .records
        .iter()
        .filter(|record| record.namespace == namespace && record.key == key)
        .map(format_record)
        .collect();
    assert_eq!(isolated_results, full_results);

    let keys: usize = case
        .namespaces
        .iter()
        .map(|namespace| namespace.catalog.count())
        .sum();
    if case.keys_are_independent() && keys > 1 {
        let steps = &full.trace.steps;
        steps.iter().filter(|step| completes_read(step)).count()
    } else {
        0
    }
}

/// Compares single-key and full trials for random cache configurations with many simultaneous
/// events and no read-modify-write updates.
#[test]
#[ignore = "slow"]
fn single_key_matches_full_trial_for_any_cache() {
    let mut compared = 0;
    Scenarios::simultaneous_events()
        .check(80, |sample| compared += assert_matches_full_trial(sample));
    assert!(compared > 1_000, "{compared}");
}

/// Compares single-key and full trials for random policies with read-modify-write updates, which
/// make writes depend on reads.
#[test]
#[ignore = "slow"]
fn single_key_matches_full_trial_for_any_policy() {
    let scenarios = with_outages_and_caches().sometimes(Feature::Outages, 25);

    let mut compared = 0;
    scenarios.check(160, |sample| compared += assert_matches_full_trial(sample));
    assert!(compared > 1_000, "{compared}");
}
