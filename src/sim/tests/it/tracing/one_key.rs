//! Questions about one key are answered without the reads of other keys. The answers are those of
//! the whole trial.

use edgelag_sim::inspect::trace_trial;
use edgelag_sim::{Record, StepKind, TraceStep, trace_key};
use edgelag_test_support::fixtures::tracing::with_outages_and_caches;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};

use super::popular_key;

/// Whether a read ends in this step, with or without success.
fn completes_read(step: &TraceStep) -> bool {
    matches!(
        step.kind,
        StepKind::ReadCompleted { .. } | StepKind::Failed { .. }
    )
}

/// What an operation has done.
fn format_record(record: &Record) -> String {
    let Record {
        location,
        kind,
        started_at: begun,
        state,
        ..
    } = record;
    format!("{location:?} {kind:?} {begun:?} {state:?}")
}

/// Compares the trace of one of the most popular keys, and the results of its operations. Returns
/// the number of compared reads if reads of other keys were left out.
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

/// Random caches with many simultaneous events, and without updates.
#[test]
#[ignore = "slow"]
fn single_key_matches_full_trial_for_any_cache() {
    let mut compared = 0;
    Scenarios::simultaneous_events()
        .check(80, |sample| compared += assert_matches_full_trial(sample));
    assert!(compared > 1_000, "{compared}");
}

/// Random policies, with updates, whose writes depend on reads.
#[test]
fn single_key_matches_full_trial_for_any_policy() {
    let scenarios = with_outages_and_caches().sometimes(Feature::Outages, 25);

    let mut compared = 0;
    scenarios.check(160, |sample| compared += assert_matches_full_trial(sample));
    assert!(compared > 1_000, "{compared}");
}
