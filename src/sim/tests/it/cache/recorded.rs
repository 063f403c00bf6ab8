//! Checks that recording a trial's history doesn't change its metrics.

use indoc::formatdoc;

use edgelag_model::cache::EvictionSpec;
use edgelag_sim::{Execution, record_trial, run_trial};
use edgelag_test_support::lab::{load, without_events};

/// Compares metrics with and without history recording under every eviction policy. The scenarios
/// include writes, deletes, TTL expiry, and replicas at one or two of the three locations.
#[test]
#[ignore = "slow"]
fn recording_does_not_change_metrics() {
    let replications = [
        "replicas = [\"FRA\"]\nreplication.single = {}",
        "replicas = [\"FRA\", \"SIN\"]\n\
         replication.quorum = { r = 1, w = 1, reads_to = \"nearest\" }",
        "replicas = [\"FRA\", \"SIN\"]\n\
         replication.quorum = { r = 1, w = 1, reads_to = \"random\" }",
        "replicas = [\"FRA\", \"SIN\"]\nreplication.primary-backup.primary = \"FRA\"",
    ];

    let policies = EvictionSpec::ALL.map(EvictionSpec::name);
    for (policy, replication) in policies.into_iter().zip(replications.into_iter().cycle()) {
        let capacity = format!("entries = 20, eviction = '{policy}'");
        let text = formatdoc! {r#"
            seed = 9
            trials = 1
            warmup = "5s"
            duration = "60s"
            locations.edges = ["FRA", "SIN", "SJC"]
            network.rtt.constant = "43ms"
            [namespace.kv]
            keys = {{ count = 200, popularity.zipf = 0.9, existing = 0.9 }}
            {replication}
            cache.edge.ttl = "7s"
            visibility.writes = 0
            [client.users]
            at = "edges"
            per_location = true
            namespace = "kv"
            arrivals.poisson = "100/s"
            mix = {{ read = 0.9, write = 0.07, delete = 0.03 }}
            [site.all]
            at = "edges"
            capacity = {{ {capacity} }}
        "#};

        let case = &load(&text).cases[0];
        let (recorded, _) = record_trial(case, 0).expect("nothing waits");
        for execution in [Execution::Sequential, Execution::Partitioned] {
            let measured = run_trial(case, 0, execution, 1, &|_| true).expect("nothing waits");
            assert_eq!(measured.fingerprint, recorded.fingerprint, "{capacity}");
            assert!(
                without_events(&measured) == without_events(&recorded),
                "{capacity}"
            );
        }
    }
}
