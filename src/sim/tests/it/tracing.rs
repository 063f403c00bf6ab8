//! Checks that tracing a key doesn't perturb the simulation.

mod one_key;

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::tracing::with_outages_and_caches;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};

/// Picks a random key from among each namespace's three most popular keys.
fn popular_key(sample: &GeneratedScenario) -> (NamespaceIx, KeyId) {
    let mut keys = Vec::new();
    for (position, namespace) in sample.case().namespaces.iter().enumerate() {
        for key in 0..namespace.catalog.count().min(3) {
            keys.push((NamespaceIx::from_position(position), KeyId(key as u32)));
        }
    }
    sample.pick(&keys)
}

/// Asserts that a trial has the same result and history with and without tracing. Returns the
/// number of traced steps.
fn assert_tracing_is_transparent(sample: &GeneratedScenario) -> usize {
    let (baseline, history) = record_trial(sample.case(), 0).expect("nothing waits");
    let (namespace, key) = popular_key(sample);
    let traced = trace_trial(sample.case(), 0, namespace, key).expect("nothing waits");

    assert_eq!(baseline.fingerprint, traced.result.fingerprint);
    assert_eq!(baseline.events, traced.result.events);
    assert!(
        format!("{baseline:?}") == format!("{:?}", traced.result),
        "the counts differ"
    );
    assert!(
        format!("{history:?}") == format!("{:?}", traced.history),
        "the histories differ"
    );
    traced.trace.steps.len()
}

/// Checks that tracing leaves results unchanged for every replication policy, with and without
/// faults.
#[test]
#[ignore = "slow"]
fn tracing_changes_nothing_under_any_policy() {
    let scenarios = with_outages_and_caches()
        .allow(&[Feature::Sessions])
        .sometimes(Feature::LocalCaches, 35);

    let mut steps = 0;
    scenarios.check(120, |sample| steps += assert_tracing_is_transparent(sample));
    assert!(steps > 10_000, "{steps}");
}

/// Checks that tracing leaves results unchanged for random cache configurations with many
/// simultaneous events.
#[test]
#[ignore = "slow"]
fn tracing_changes_nothing_in_any_cache() {
    let mut steps = 0;
    Scenarios::simultaneous_events()
        .check(120, |sample| steps += assert_tracing_is_transparent(sample));
    assert!(steps > 10_000, "{steps}");
}
