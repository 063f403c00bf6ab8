//! A namespace with its own location and clients changes no metric of another namespace: random
//! draws follow from names, not from positions.

use edgelag_experiment::{self as experiment, Row};
use edgelag_sim::Execution;
use edgelag_test_support::generator::{Sample, fault};
use edgelag_test_support::lab::all_rows;

use super::observers::coupled;

/// Its name and its location come before all others.
fn with_unrelated(sample: &Sample) -> Sample {
    let namespace = "namespace.aaa = { keys.count = 3, replicas = ['aaa'], \
                     replication.quorum = { r = 1, w = 1 }, cache.edge.ttl = '1s' }, \
                     client.aaa = { at = 'aaa', namespace = 'aaa', \
                     arrivals.poisson = '20/s', mix = { read = 0.9, update = 0.1 } }";
    sample
        .preceded_by("locations.own.aaa = { latitude = -3.0, longitude = 33.0 }")
        .with(namespace)
}

/// All rows of the namespace `kv`, unless the scenario is invalid or has too many waiting requests.
fn rows_of_kv(sample: &Sample) -> Option<Vec<Row>> {
    if !sample.is_valid() {
        return None;
    }
    let cases = &sample.scenario().cases;
    let trials = experiment::run(cases, 1, Execution::Direct, &|_| true).ok()?;

    let mut rows = all_rows(&trials);
    rows.retain(|row| row.namespace() == Some("kv"));
    Some(rows)
}

#[test]
#[ignore = "slow"]
fn an_unrelated_namespace_changes_nothing() {
    let mut compared = 0;
    coupled().check(400, |sample| {
        let Some(alone) = rows_of_kv(sample) else {
            return;
        };
        let Some(beside) = rows_of_kv(&with_unrelated(sample)) else {
            return;
        };

        for (alone, beside) in alone.iter().zip(&beside) {
            assert_eq!(format!("{alone:?}"), format!("{beside:?}"));
        }
        assert_eq!(alone.len(), beside.len());
        compared += 1;
    });
    assert!(compared > 300, "only {compared} scenarios were compared");
}

/// The values of `staleness`, without their intervals, which depend on the number of faults.
fn propagation(sample: &Sample) -> Option<Vec<(&'static str, &'static str, f64)>> {
    let values = rows_of_kv(sample)?
        .into_iter()
        .filter(|row| row.metric().name() == "staleness")
        .map(|row| (row.metric().name(), row.stat().name(), row.estimate.value));
    Some(values.collect())
}

/// Each fault makes the observers check all followed writes again. If they notice every change
/// themselves, the further checks after outages of an unrelated location find nothing new.
#[test]
#[ignore = "slow"]
fn further_checks_change_no_propagation() {
    let outages = "fault.aaa = { what.site-down.at = 'aaa', rate = '10/s', for = '20ms' }";
    // With such a fault, requests have a timeout already.
    let scenarios = coupled().with_in_context(fault::site_failure);

    let mut compared = 0;
    scenarios.check(90, |sample| {
        let sample = with_unrelated(sample);
        let Some(without) = propagation(&sample) else {
            return;
        };
        let Some(with) = propagation(&sample.with(outages)) else {
            return;
        };

        assert_eq!(without, with);
        compared += usize::from(!with.is_empty());
    });
    assert!(compared > 40, "only {compared} scenarios were compared");
}
