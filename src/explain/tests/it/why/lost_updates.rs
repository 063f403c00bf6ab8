//! Tests when `why` chooses to explain a lost update, and whether the explanation is accurate.

use serde_json::Value;

use edgelag_explain::{Explainer, WhyQuery};
use edgelag_test_support::lab::load;

fn explain(settings: &str) -> Value {
    let scenario = load(&format!(
        "namespace.kv.keys = 10
        namespace.kv.replicas = ['IAD']
        client.users = {{ at = ['FRA', 'NRT'], namespace = 'kv', reads = '20/s', updates = '2/s' }}
        {settings}"
    ));
    let query = WhyQuery::default();
    let explainer = Explainer::record(&scenario, "updates", &query).unwrap();
    serde_json::from_str(&explainer.explain().report(None).to_json()).unwrap()
}

#[test]
fn put_overwrites_version_missed_by_get() {
    for (settings, cause) in [
        ("", "two clients modify the same version"),
        (
            "namespace.kv.cache.edge.ttl = '30s'",
            "an edge cache still has the old value",
        ),
    ] {
        let update = &explain(settings)["lost_updates"][0];
        assert_eq!(
            update["heading"],
            format!("Updates are lost because {cause}")
        );

        let [get, lost, put] =
            ["get", "lost", "put"].map(|part| update[part]["version"].as_u64().unwrap());
        assert!(get < lost && lost + 1 == put, "{update}");
        assert_eq!(update["get"]["ended_ns"], update["put"]["begun_ns"]);
    }
}

#[test]
fn threshold_determines_example() {
    for (thresholds, list, namespace) in [
        ("'stale_rate < 1%', 'lost_updates < 99%'", "reads", "kv"),
        ("'lost_updates < 1%'", "lost_updates", "kv"),
        ("'write.p99 < 1s'", "lost_updates", "kv"),
        (r#"'lost_updates{namespace="z"} < 1%'"#, "lost_updates", "z"),
        (r#"'stale_rate{namespace="z"} < 1%'"#, "reads", "z"),
    ] {
        let json = explain(&format!(
            "require = [{thresholds}]
            namespace.kv.cache.edge.ttl = '30s'
            namespace.z = {{ keys = 2, replicas = ['IAD'], cache.edge.ttl = '5s' }}
            client.z = {{ at = 'FRA', namespace = 'z', reads = '1/s', updates = '1/s' }}"
        ));
        assert_eq!(json[list][0]["namespace"], namespace, "{thresholds}");
    }
}

#[test]
fn atomic_updates_are_never_reported_lost() {
    for updates in ["'at-owner'", "{ compare-and-set = {} }"] {
        let json = explain(&format!(
            "namespace.kv.updates = {updates}\nnamespace.kv.cache.edge.ttl = '30s'"
        ));
        assert!(json["lost_updates"][0].is_null(), "{json}");
    }
}
