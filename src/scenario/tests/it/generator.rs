//! Checks that the scenario generator stays in sync with the scenario format.

use edgelag_model::replication::ReplicationSpec;
use edgelag_test_support::generator::Scenarios;

/// The generator must produce every replication policy, or property tests would silently skip some.
#[test]
fn generator_covers_all_replication_policies() {
    let schema = schemars::schema_for!(ReplicationSpec);
    let variants = schema.as_value()["oneOf"].as_array().unwrap();
    let mut missing: Vec<&str> = variants
        .iter()
        .filter_map(|variant| variant["required"][0].as_str())
        .collect();

    // The generator omits `custom`, which needs Rust code, and `single`, which doesn't replicate
    // and is opt-in.
    missing.retain(|name| !["custom", "single"].contains(name));

    Scenarios::any_policy().check(100, |sample| {
        missing.retain(|name| !sample.has(&format!("namespace.kv.replication.{name}")));
    });
    assert!(
        missing.is_empty(),
        "add {missing:?} to `ALL` in tests/support/generator/policy.rs"
    );
}
