//! Tests that adding an isolated namespace, with a separate location and clients, leaves existing
//! metrics unchanged. This holds because random streams are keyed by name rather than by index.

use edgelag_experiment::{self as experiment, SummaryRow};
use edgelag_sim::Execution;
use edgelag_test_support::generator::{GeneratedScenario, fault};
use edgelag_test_support::lab::{all_rows, load, run_cases};

use super::observers::coupled;

/// Adds an isolated namespace, client group, and location, all called `name`. The name `aaa` comes
/// first, so that existing indices shift.
fn with_unrelated(sample: &GeneratedScenario, name: &str) -> GeneratedScenario {
    let location = format!("locations.own.{name} = {{ latitude = -3.0, longitude = 33.0 }}");
    let namespace = format!(
        "namespace.{name} = {{ keys.count = 3, replicas = ['{name}'], \
         replication.quorum = {{ r = 1, w = 1 }}, cache.edge.ttl = '1s' }}, \
         client.{name} = {{ at = '{name}', namespace = '{name}', \
         arrivals.poisson = '20/s', mix = {{ read = 0.9, update = 0.1 }} }}"
    );
    sample.preceded_by(&location).with(&namespace)
}

/// Runs the scenario and returns the summary rows for `kv`, or `None` if the scenario is invalid or
/// exceeds the pending request limit.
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

fn is_unfinished_recovery(row: &SummaryRow) -> bool {
    row.metric().name() == "recovery" && row.estimate.value.is_infinite()
}

#[test]
#[ignore = "slow"]
fn unrelated_namespace_changes_nothing() {
    let mut compared = 0;
    coupled().check(400, |sample| {
        let Some(mut expected) = kv_rows(sample) else {
            return;
        };
        let Some(actual) = kv_rows(&with_unrelated(sample, "aaa")) else {
            return;
        };

        // The lower bound of an unfinished recovery is how long the trial watched it, and faults last
        // until the last namespace's traffic ends. So take that bound from an equally long trial.
        if expected.iter().any(is_unfinished_recovery) {
            let equally_long = kv_rows(&with_unrelated(sample, "zzz")).unwrap();
            for (row, watched) in expected.iter_mut().zip(equally_long) {
                if is_unfinished_recovery(row) {
                    row.estimate.interval = watched.estimate.interval;
                }
            }
        }

        for (expected, actual) in expected.iter().zip(&actual) {
            assert_eq!(format!("{expected:?}"), format!("{actual:?}"));
        }
        assert_eq!(expected.len(), actual.len());
        compared += 1;
    });
    assert!(compared > 300, "only {compared} scenarios were compared");
}

/// The servers at the replicas are open to every namespace, but `aaa` never uses them. Its TTL
/// must not shift the window that `kv`'s recovery is judged against.
#[test]
fn unused_shared_servers_do_not_couple_recoveries() {
    let text = r#"
        seed = 285546
        trials = 1
        warmup = "2s"
        duration = "12s"
        locations.edges = ["GRU", "LHR", "SIN"]
        locations.own.aaa = { latitude = -3.0, longitude = 33.0 }
        network.rtt.geo.profile = "public-internet"

        [namespace.kv]
        keys.count = 1
        replicas = ["GRU", "SJC", "FRA"]
        replication.gossip = { every = "300ms", timing = "in-step", fan_out = 2 }

        [client.users]
        namespace = "kv"
        at = "edges"
        per_location = true
        arrivals.poisson = "4/s"
        mix = { read = 0.7, write = 0.3 }
        sessions.users = 1
        hedge.after = "400ms"

        [site.replicas]
        at = ["GRU", "SJC", "FRA"]
        concurrency = 2
        service = { read.exponential.mean = "90ms", write = "30ms" }

        [fault.first]
        what.store-errors.namespaces = ["kv"]
        start = "1400ms"
        for = "4s"
    "#;
    let unrelated = r#"
        [namespace.aaa]
        keys.count = 3
        replicas = ["aaa"]
        cache.edge.ttl = "1s"

        [client.aaa]
        namespace = "aaa"
        at = "aaa"
        reads = "20/s"
    "#;

    let recovery = |text: &str| {
        let mut rows = all_rows(&run_cases(&load(text)));
        rows.retain(|row| row.namespace() == Some("kv") && row.metric().name() == "recovery");
        rows[0].estimate
    };
    assert_eq!(recovery(text), recovery(&format!("{text}{unrelated}")));
}

/// Returns the `staleness` point estimates. Intervals are omitted because they depend on the fault
/// count.
fn staleness_values(sample: &GeneratedScenario) -> Option<Vec<(&'static str, &'static str, f64)>> {
    let values = kv_rows(sample)?
        .into_iter()
        .filter(|row| row.metric().name() == "staleness")
        .map(|row| (row.metric().name(), row.stat().name(), row.estimate.value));
    Some(values.collect())
}

/// Every fault forces the observers to recheck all tracked writes. Outages at an unrelated location
/// trigger extra rechecks, which must not change `staleness`. Any difference means the observers
/// missed a state change in the baseline run.
#[test]
#[ignore = "slow"]
fn redundant_rechecks_leave_staleness_unchanged() {
    let outages = "fault.aaa = { what.site-down.at = 'aaa', rate = '10/s', for = '20ms' }";
    // Include a site failure in the baseline so that requests have a timeout in both runs.
    let scenarios = coupled().with_in_context(fault::site_failure);

    let mut compared = 0;
    scenarios.check(90, |sample| {
        let sample = with_unrelated(sample, "aaa");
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
