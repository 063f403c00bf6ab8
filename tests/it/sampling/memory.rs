//! Tests that memory use scales with the number of keys touched and doesn't grow with run length.
//!
//! Each test sets `limits.memory`, which tracks allocated bytes and aborts a run that goes over.

use crate::edgelag::TestDir;

const MANY_KEYS: &str = r#"
trials = 1
duration = "10s"
start = "cold"
locations.edges = { top = 10 }
network.rtt.geo = { profile = "backbone" }
[namespace.kv]
keys = { count = 100_000_000, popularity.zipf = 0.99 }
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = { r = 1, w = 2 }
cache.edge = { ttl = "5s" }
[client.users]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "1/s"
mix = { read = 0.7, write = 0.3 }
"#;

const LOST_DISK: &str =
    r#"fault.crash={ start = "3s", for = "2s", what.site-down = { at = "IAD", disk = "lost" } }"#;

fn assert_runs_within(limit: &str, settings: &[&str]) {
    for execution in ["partitioned", "sequential"] {
        let dir = TestDir::empty().file("keys.toml", MANY_KEYS);
        let arguments = format!("run keys.toml -o out --threads 1 --execution {execution}");
        let mut command = dir.edgelag(&arguments);
        for setting in settings {
            command = command.set(setting);
        }
        command
            .set(&format!("limits.memory={limit}"))
            .run()
            .exits(0);
    }
}

/// Each run must fit in 12 MB. Even one bit per key would take 12.5 MB.
#[test]
fn untouched_keys_use_no_memory() {
    let failover = "namespace.kv.replication={ consensus.leader = 'IAD' }";
    for settings in [
        &[][..],
        &["namespace.kv.keys.existing=0.5"],
        &["namespace.kv.price.storage.each_gb=0.5"],
        &["namespace.kv.cache.edge.purge={ by.tags = 2, soft = true }"],
        &["namespace.kv.conflicts=siblings"],
        &[LOST_DISK],
        &[LOST_DISK, failover],
    ] {
        assert_runs_within("12MB", settings);
    }
}

/// Checks that expired entries are freed. Nearly all 400,000 reads cache a new key, which would
/// take at least 12.8 MB, but by Little's law only 4,000 entries are live at once.
#[test]
#[ignore = "slow"]
fn expired_entries_are_freed() {
    let traffic = [
        "duration=100s",
        "namespace.kv.keys.popularity=uniform",
        "namespace.kv.cache.edge.ttl=1s",
        "client.users.arrivals.poisson=400/s",
        "client.users.mix={ read = 0.999, update = 0.001 }",
    ];
    assert_runs_within("12MB", &traffic);
}

/// Explaining a stale read must fit in 40 MB. It may replay a tenth of the run's 6 million reads,
/// and tracing them all would take over 100 MB.
#[test]
#[ignore = "slow"]
fn stale_read_explanation_uses_bounded_memory() {
    let dir = TestDir::empty().file("keys.toml", MANY_KEYS);
    let mut command = dir.edgelag("run keys.toml -o out --threads 1");
    for setting in [
        "duration=1000s",
        "namespace.kv.keys.count=1",
        "namespace.kv.cache.edge.ttl=1s",
        "client.users.arrivals.poisson=600/s",
        "client.users.mix={ read = 0.9999, update = 0.0001 }",
        "limits.memory=40MB",
    ] {
        command = command.set(setting);
    }

    command.run().exits(0);
}

/// Explaining a lost update must fit in 40 MB, even if no key is hot enough to end the replay early.
/// The time budget alone would allow recording 600,000 operations, which takes over 60 MB.
#[test]
#[ignore = "slow"]
fn lost_update_explanation_uses_bounded_memory() {
    let dir = TestDir::empty().file("keys.toml", MANY_KEYS);
    let mut command = dir.edgelag("run keys.toml -o out --threads 1");
    for setting in [
        "duration=1200s",
        "sample=off",
        "namespace.kv.keys={ count = 1_000, popularity = 'uniform' }",
        "client.users.arrivals.poisson=1000/s",
        "client.users.mix={ read = 0.995, update = 0.005 }",
        "limits.memory=40MB",
    ] {
        command = command.set(setting);
    }

    command.run().exits(0);
    assert!(dir.text("out/story.svg").contains("change lost"));
}

/// The run must fit in 100 MB. With tens of thousands of sampled keys, separate key tables for 200
/// client groups would take over 200 MB.
#[test]
#[ignore = "slow"]
fn client_groups_with_same_popularity_share_key_tables() {
    let mut text = r#"
trials = 1
duration = "1h"
sample = 100_000
limits.memory = "100MB"
[namespace.kv]
keys = { count = 100_000_000, popularity.zipf = 0.99 }
replicas = ["IAD"]
replication.single = {}
cache.edge.ttl = "10s"
[client]
"#
    .to_owned();
    for number in 0..200 {
        let traffic = "reads = '5/s', writes = '0.005/s'";
        text += &format!("c{number} = {{ at = 'FRA', namespace = 'kv', {traffic} }}\n");
    }

    let dir = TestDir::empty().file("s.toml", &text);
    dir.edgelag("run s.toml -o out --threads 1").run().exits(0);
}
