//! A namespace with its own location and clients changes no metric of another namespace: random
//! draws follow from names, not from positions.

use edgelag_experiment::{self as experiment, SummaryRow};
use edgelag_sim::Execution;
use edgelag_test_support::generator::{GeneratedScenario, fault};
use edgelag_test_support::lab::all_rows;

use super::observers::coupled;

/// Its name and its location come before all others.
fn with_unrelated(sample: &GeneratedScenario) -> GeneratedScenario {
    let namespace = "namespace.aaa = { keys.count = 3, replicas = ['aaa'], \
                     replication.quorum = { r = 1, w = 1 }, cache.edge.ttl = '1s' }, \
                     client.aaa = { at = 'aaa', namespace = 'aaa', \
                     arrivals.poisson = '20/s', mix = { read = 0.9, update = 0.1 } }";
    sample
        .preceded_by("locations.own.aaa = { latitude = -3.0, longitude = 33.0 }")
        .with(namespace)
}

/// All rows of the namespace `kv`, unless the scenario is invalid or has too many waiting requests.
fn kv_rows(sample: &GeneratedScenario) -> Option<Vec<SummaryRow>> {
    if !sample.is_valid() {
        return None;
    }
    let cases = &sample.scenario().cases;
    let trials = experiment::run(cases, 1, Execution::Partitioned, &|_| true).ok()?;

    let mut rows = all_rows(&trials);
    rows.retain(|row| row.namespace() == Some("kv"));
    Some(rows)
}

#[test]
#[ignore = "slow"]
fn unrelated_namespace_changes_nothing() {
    let mut compared = 0;
    coupled().check(400, |sample| {
        let Some(expected) = kv_rows(sample) else {
            return;
        };
        let Some(actual) = kv_rows(&with_unrelated(sample)) else {
            return;
        };

        for (expected, actual) in expected.iter().zip(&actual) {
            assert_eq!(format!("{expected:?}"), format!("{actual:?}"));
        }
        assert_eq!(expected.len(), actual.len());
        compared += 1;
    });
    assert!(compared > 300, "only {compared} scenarios were compared");
}

/// The values of `staleness`, without their intervals, which depend on the number of faults.
fn staleness_values(sample: &GeneratedScenario) -> Option<Vec<(&'static str, &'static str, f64)>> {
    let values = kv_rows(sample)?
        .into_iter()
        .filter(|row| row.metric().name() == "staleness")
        .map(|row| (row.metric().name(), row.stat().name(), row.estimate.value));
    Some(values.collect())
}

/// Each fault makes the observers check all followed writes again. If they notice every change
/// themselves, the further checks after outages of an unrelated location find nothing new.
#[test]
#[ignore = "slow"]
fn redundant_rechecks_leave_staleness_unchanged() {
    let outages = "fault.aaa = { what.site-down.at = 'aaa', rate = '10/s', for = '20ms' }";
    // With such a fault, requests have a timeout already.
    let scenarios = coupled().with_in_context(fault::site_failure);

    let mut compared = 0;
    scenarios.check(90, |sample| {
        let sample = with_unrelated(sample);
        let Some(baseline) = staleness_values(&sample) else {
            return;
        };
        let Some(with_outages) = staleness_values(&sample.with(outages)) else {
            return;
        };

        assert_eq!(baseline, with_outages);
        compared += usize::from(!with_outages.is_empty());
    });
    assert!(compared > 40, "only {compared} scenarios were compared");
}
