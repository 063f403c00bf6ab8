//! Checks that defaults and shorthands match their explicit forms, and that no-op settings are
//! rejected.

use indoc::formatdoc;

use edgelag_test_support::lab::{trial, try_load};

const THREE_REPLICAS: &str = "replicas = ['SIN', 'FRA', 'IAD']";

fn scenario(namespace: &str) -> String {
    formatdoc! {"
        duration = '5s'
        client.users = {{ at = 'FRA', reads = '50/s', writes = '10/s' }}
        [namespace.kv]
        {}", namespace.replace("; ", "\n")}
}

#[track_caller]
fn assert_same_trial(short: &str, long: &str) {
    let long = scenario(long).replace("{ at =", "{ namespace = 'kv', at =");
    assert!(
        trial(&scenario(short)).to_bytes() == trial(&long).to_bytes(),
        "{short}"
    );
}

#[track_caller]
fn assert_one_error(namespace: &str, expected: &str) {
    let Err(errors) = try_load(&scenario(&format!("keys = 5; {namespace}")), "") else {
        panic!("`{namespace}` is accepted");
    };
    assert!(errors.contains(expected), "{errors}");
    assert_eq!(errors.matches("error: ").count(), 1, "{errors}");
}

#[test]
fn short_forms_equal_long_forms() {
    assert_same_trial(
        "keys = 40; replicas = ['SIN']; service = '4ms'",
        "keys.count = 40; replicas = ['SIN']; replication.single = {}; \
         service = { read = '4ms', write = '4ms' }",
    );
    assert_same_trial(
        "keys = 4; replicas = ['SIN']; cache.edge = { ttl = '1s', service.exponential.mean = '1ms' }",
        "keys = 4; replicas = ['SIN']; cache.edge.ttl = '1s'; \
         cache.edge.service = { hit.exponential.mean = '1ms', fill.exponential.mean = '1ms' }",
    );
}

#[test]
fn bare_policy_uses_defaults() {
    for (name, parameters) in [
        ("quorum", "r = 2, w = 2"),
        ("primary-backup", "primary = 'SIN'"),
        ("consensus", "leader = 'SIN'"),
        ("multi-primary", ""),
    ] {
        assert_same_trial(
            &format!("keys = 4; {THREE_REPLICAS}; replication = '{name}'"),
            &format!("keys = 4; {THREE_REPLICAS}; replication.{name} = {{ {parameters} }}"),
        );
    }
}

#[test]
fn default_majority_depends_on_n_and_scope() {
    let six = "keys = 4; replicas = ['SIN', 'NRT', 'HKG', 'FRA', 'AMS', 'LHR']";
    let local = "scope = 'local', regions = [['SIN', 'NRT', 'HKG'], ['FRA', 'AMS', 'LHR']]";

    for (parameters, majority) in [("n = 6", 4), ("n = 5", 3), ("n = 1", 1), (local, 2)] {
        let sizes = format!("r = {majority}, w = {majority}");
        assert_same_trial(
            &format!("{six}; replication.quorum = {{ {parameters} }}"),
            &format!("{six}; replication.quorum = {{ {parameters}, {sizes} }}"),
        );
    }
}

#[test]
fn default_leader_skips_witnesses() {
    let consensus =
        format!("keys = 4; {THREE_REPLICAS}; replication.consensus.witnesses = ['SIN']");
    assert_same_trial(
        &consensus,
        &format!("{consensus}; replication.consensus.leader = 'FRA'"),
    );
}

#[test]
fn settings_without_obvious_default_are_required() {
    assert_one_error(THREE_REPLICAS, "missing key `replication`");
    assert_one_error(
        &format!("{THREE_REPLICAS}; replication = 'gossip'"),
        "needs a value",
    );
    assert_one_error(
        &format!(
            "{THREE_REPLICAS}; replication.quorum = {{ scope = 'local', regions = [['SIN'], ['FRA', 'IAD']] }}"
        ),
        "a majority is 1 in one region and 2 in another",
    );
    assert_one_error(
        "replicas = ['SIN']; [namespace.other]; keys = 1; replicas = ['SIN']",
        "missing key `namespace`",
    );
}

#[test]
fn rejects_no_op_server_settings() {
    for (settings, expected) in [
        (
            "concurrency = 2",
            "`concurrency` has no effect without `service`",
        ),
        (
            "concurrency = 2; queue = 1",
            "`concurrency` has no effect without `service`",
        ),
        (
            "queue = 1",
            "`queue` has no effect without `concurrency` and `service`",
        ),
        (
            "service = '1ms'; queue = 1",
            "`queue` has no effect without `concurrency`",
        ),
        ("service = '1ms'; concurrency = 0", "`concurrency` is 0"),
        ("service = {}", "`service` sets no time"),
        ("service.raed = '1ms'", "did you mean `read`"),
        ("service.hit = '1ms'", "unknown key `hit`"),
        (
            "cache.edge = { ttl = '1s', concurrency = 2 }",
            "`concurrency` has no effect without `service`",
        ),
        (
            "cache.local = { ttl = '1s', service = '1ms' }",
            "local caches have no servers",
        ),
        (
            "cache.edge = { ttl = '1s', sub_caches = 3, capacity.entries = 2 }",
            "too small for 3",
        ),
        (
            "[site.x]; at = 'SIN'; concurrency = 2",
            "`concurrency` has no effect without `service`",
        ),
        (
            "[site.x]; at = 'FRA'; service = '1ms'",
            "no replica or cache",
        ),
    ] {
        assert_one_error(&format!("replicas = ['SIN']; {settings}"), expected);
    }
}
