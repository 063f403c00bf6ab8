//! Tests `single.per_key`, which stores each key only on the replica near its users.

use indoc::{formatdoc, indoc};

use edgelag_test_support::lab::{self, TRIALS, agrees_within};

/// Builds a scenario with replicas at `a` and `b` and a 100 ms RTT. `namespace` is appended to the
/// namespace table.
fn two_locations(clients: &str, namespace: &str) -> String {
    formatdoc! {"
        trials = {TRIALS}
        warmup = '10s'
        duration = '60s'
        network.rtt.constant = '100ms'
        locations.own = {{ a = {{}}, b = {{}} }}
        {clients}
        [namespace.kv]
        keys.count = 1000
        replicas = ['a', 'b']
        replication.single.per_key = true
        {namespace}
    "}
}

/// Returns the TOML for a client group at both locations, with `settings` appended.
fn users(settings: &str) -> String {
    formatdoc! {"
        [client.users]
        at = ['a', 'b']
        per_location = true
        namespace = 'kv'
        arrivals.poisson = '100/s'
        {settings}"}
}

/// Mean latency must be (1 − `at_home`) / 2 round trips. With probability 1 − `at_home`, an
/// operation picks from all keys, half of which are remote.
#[test]
#[ignore = "slow"]
fn keys_are_stored_at_home_location() {
    for at_home in [0.0, 0.8] {
        let clients = users(&formatdoc! {"
            keys.at_home = {at_home:?}
            mix = {{ read = 0.5, write = 0.5 }}"});
        let result = lab::run(&two_locations(&clients, ""));

        let expected = (1.0 - at_home) / 2.0 * 0.1;
        agrees_within(0.05, "reads", result.read("latency", "mean"), expected, 0.0);
        agrees_within(
            0.05,
            "writes",
            result.write("latency", "mean"),
            expected,
            0.0,
        );
        assert_eq!(result.read("stale_rate", "rate").value, 0.0);
    }
}

/// Location `a` issues 3/4 of the reads, so it should own 3/4 of the keys. A read is then remote
/// with probability 3/4 × 1/4 + 1/4 × 3/4. The 0.1 ms tolerance allows for two misplaced keys.
#[test]
fn default_placement_is_proportional_to_traffic() {
    let clients = "client.many = { at = 'a', namespace = 'kv', reads = '150/s' }\n\
                   client.few = { at = 'b', namespace = 'kv', reads = '50/s' }";
    let result = lab::run(&two_locations(clients, ""));

    agrees_within(0.02, "reads", result.read("latency", "mean"), 0.0375, 1e-4);
}

/// With `at-owner`, the owning replica applies each update to the key's latest value.
#[test]
#[ignore = "slow"]
fn at_owner_updates_are_never_lost() {
    let clients = users("mix = { update = 1 }");
    let lost = |updates: &str| {
        let result = lab::run(&two_locations(&clients, &format!("updates = '{updates}'")));
        result.metric("update", "lost_updates", "rate").value
    };

    assert_eq!(lost("at-owner"), 0.0);
    assert!(lost("read-then-write") > 0.0);
}

/// Replica `b` holds the only copy of half the keys, so its outage must fail half the reads. The
/// outage ends with the trial, which lets reads in the last 200 ms succeed (0.2% of all reads).
#[test]
fn outage_affects_only_owned_keys() {
    let clients = users("keys.at_home = 0.5\nmix = { read = 1 }");
    let outage = indoc! {"
        timeout = '200ms'
        [fault.outage]
        what.replica-down.at = 'b'
        start = '1s'
        for = '1h'"};
    let result = lab::run(&two_locations(&clients, outage));

    agrees_within(0.02, "answered", result.availability("read"), 0.5, 0.002);
}

/// Write tracking must work even though only one replica stores each write. Staleness is bounded by
/// the TTL plus half an RTT for the fetch.
#[test]
fn writes_are_tracked_through_caches() {
    let clients = users("mix = { read = 0.95, write = 0.05 }");
    let result = lab::run(&two_locations(&clients, "cache.edge.ttl = '5s'"));

    let p99 = result.read("staleness", "p99").value;
    assert!((4.0..5.2).contains(&p99), "{p99} s");
}
