//! Questions about one key are answered without the reads of other keys. The answers are those of
//! the whole trial.

use edgelag_sim::inspect::trace_trial;
use edgelag_sim::{Record, Step, StepKind, trace_key};
use edgelag_test_support::fixtures::tracing::with_outages_and_caches;
use edgelag_test_support::generator::{Feature, Sample, Scenarios};

use super::popular_key;

/// Whether a read ends in this step, with or without success.
fn ends_a_read(step: &Step) -> bool {
    matches!(
        step.what,
        StepKind::Answered { .. } | StepKind::Failed { .. }
    )
}

/// What an operation has done.
fn result_of(record: &Record) -> String {
    let Record {
        location,
        kind,
        begun,
        state,
        ..
    } = record;
    format!("{location:?} {kind:?} {begun:?} {state:?}")
}

/// Compares the trace of one of the most popular keys, and the results of its operations. Returns
/// the number of compared reads if reads of other keys were left out.
fn assert_same_as_whole_trial(sample: &Sample) -> usize {
    let case = sample.case();
    let (namespace, key) = popular_key(sample);
    let whole = trace_trial(case, 0, namespace, key).expect("nothing waits");
    let alone = trace_key(case, 0, namespace, key).expect("nothing waits");
    assert_eq!(format!("{:?}", alone.trace), format!("{:?}", whole.trace));

    let alone_results: Vec<String> = alone.history.records.iter().map(result_of).collect();
    let whole_results: Vec<String> = whole
        .history
        .records
        .iter()
        .filter(|record| record.namespace == namespace && record.key == key)
        .map(result_of)
        .collect();
    assert_eq!(alone_results, whole_results);

    let keys: usize = case
        .namespaces
        .iter()
        .map(|namespace| namespace.catalog.count())
        .sum();
    if case.keys_are_independent() && keys > 1 {
        let steps = &whole.trace.steps;
        steps.iter().filter(|step| ends_a_read(step)).count()
    } else {
        0
    }
}

/// Random caches with many simultaneous events, and without updates.
#[test]
#[ignore = "slow"]
fn one_key_behaves_as_in_the_whole_trial_in_any_cache() {
    let mut compared = 0;
    Scenarios::simultaneous_events()
        .check(80, |sample| compared += assert_same_as_whole_trial(sample));
    assert!(compared > 1_000, "{compared}");
}

/// Random policies, with updates, whose writes depend on reads.
#[test]
fn one_key_behaves_as_in_the_whole_trial_under_any_policy() {
    let scenarios = with_outages_and_caches().sometimes(Feature::Outages, 25);

    let mut compared = 0;
    scenarios.check(160, |sample| compared += assert_same_as_whole_trial(sample));
    assert!(compared > 1_000, "{compared}");
}
