//! Tests presets with non-default settings. `tools/conformance.py` checks which failures each
//! preset survives.

use edgelag_scenario::presets;

use crate::edgelag::TestDir;

const OUTAGE: &str = "start = '30s', for = '60s'";

/// Builds a scenario with 1,000 keys and one client group that sends 10 reads/s and 10 writes/s
/// from `location`.
fn app_scenario(store: &str, location: &str) -> String {
    format!(
        "namespace.kv = {{ keys = 1000, {store} }}\n\
         client.app = {{ at = '{location}', reads = '10/s', writes = '10/s' }}\n"
    )
}

#[track_caller]
fn assert_passes(scenario: &str, flags: &str, thresholds: &[&str]) {
    let dir = TestDir::empty().file("app.toml", format!("require = {thresholds:?}\n{scenario}"));
    let run = dir.edgelag(&format!("run app.toml {flags}")).run();
    assert_eq!(run.code(), 0, "{}{}", run.stdout(), run.stderr());
}

/// The client stays in the primary's availability zone, so reading from the backup costs a 1.55 ms
/// cross-zone round trip. Each read races against the preceding write's replication.
#[test]
fn client_stays_in_one_zone() {
    let scenario = "
        namespace.kv = { keys = 100_000, replicas = { FRA = 2 }, replication.primary-backup.read_from = 'random-backup' }
        client.app = { at = 'FRA', arrivals.poisson = '5/s', steps = [{ write = 'kv' }, { read = 'kv' }] }";
    assert_passes(scenario, "", &["read.p50 > 1.55ms", "flow_failures < 55%"]);
}

/// Microsoft specifies a p99 write latency of two round trips plus 10 ms.
#[test]
fn strong_cosmos_writes_take_two_round_trips() {
    let scenario = app_scenario("system = 'cosmos-strong'", "FRA");
    for rtt in [20, 150] {
        let flags = format!("--regions FRA,AMS --set network.rtt.constant={rtt}ms");
        let at_least = format!("write.p99 > {}ms", 2 * rtt + 5);
        let at_most = format!("write.p99 < {}ms", 2 * rtt + 12);
        assert_passes(&scenario, &flags, &[&at_least, &at_most]);
    }
}

/// 100 reads/s is 259.2 million reads per month. A million reads cost $0.0625, or $0.125 with
/// strong consistency.
#[test]
fn strong_dynamodb_reads_cost_twice_as_much() {
    let scenario = "
        namespace.kv = { keys = 1000, system = 'dynamodb' }
        client.app = { at = 'us-east-1', reads = '100/s' }";
    assert_passes(scenario, "", &["cost > $15.9", "cost < $16.5"]);
    assert_passes(
        scenario,
        "--set read_from=primary",
        &["cost > $31.8", "cost < 33"],
    );
}

#[test]
fn preferred_leader_fails_back_without_errors() {
    for preset in [
        "spanner",
        "cockroachdb",
        "cockroachdb-global",
        "dynamodb-mrsc",
    ] {
        let scenario = app_scenario(
            &format!("system = '{preset}', replicas = ['IAD', 'SJC', 'FRA']"),
            "IAD",
        ) + &format!("fault.outage = {{ what.replica-down.at = 'IAD', {OUTAGE} }}");
        let dir = TestDir::empty().file("app.toml", scenario);
        dir.edgelag("run app.toml --duration 10min --trials 2 -o out")
            .run()
            .exits(0);

        let rows = dir.table("out/summary.csv");
        let values = |metric: &str, stat: &str, phases: &[&str]| -> Vec<f64> {
            rows.iter()
                .filter(|row| {
                    row["op"] == "write" && row["metric"] == metric && row["stat"] == stat
                })
                .filter(|row| phases.contains(&row["phase"].as_str()))
                .map(|row| row["value"].parse().unwrap())
                .collect()
        };
        let ratio =
            values("latency", "p50", &["after"])[0] / values("latency", "p50", &["before"])[0];
        assert!((ratio - 1.0).abs() < 0.03, "{preset}: {ratio}");
        let errors = values("error_rate", "rate", &["recovery", "after"]);
        assert!(
            errors.iter().all(|&rate| rate == 0.0),
            "{preset}: {errors:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn fitted_delays_apply_to_any_workload() {
    assert_passes(
        &app_scenario("system = 'redis-replicas'", "IAD"),
        "",
        &["read.p50 > 0.38ms", "read.p50 < 0.5ms"],
    );
    assert_passes(
        &app_scenario("system = 'vercel-edge-config'", "FRA"),
        "--set keys=50",
        &["read.p99 > 12ms"],
    );
}

/// Each key gets 0.01 writes/s per writer. With no other writer, the embedded replica is stale only
/// during each write's 0.11 s return trip. The app writes once a second and each write triggers a
/// sync, so a peer's writes show up after about 1 s instead of half the sync interval.
#[test]
fn embedded_replica_syncs_on_write() {
    let scenario = "
        namespace.kv = { keys = 100, system = 'turso-embedded' }
        client.app = { at = 'SYD', reads = '50/s', writes = '1/s' }\n";
    assert_passes(scenario, "", &["stale_rate < 0.15%"]);

    let with_peer = format!("{scenario}client.peer = {{ at = 'FRA', writes = '1/s' }}");
    assert_passes(&with_peer, "", &["stale_rate > 1%", "stale_rate < 1.4%"]);
}

/// With `w=1`, a partitioned primary keeps acknowledging 10 writes/s until it steps down after 8.5
/// s, so it loses about 85 writes.
#[test]
#[ignore = "slow"]
fn mongodb_trades_durability_and_freshness_for_speed() {
    let scenario = app_scenario(
        "system = 'mongodb-majority', replicas = ['IAD', 'SJC', 'FRA']",
        "IAD",
    );
    assert_passes(&scenario, "", &["write.p50 > 50ms"]);
    assert_passes(&scenario, "--set w=1", &["write.p50 < 5ms"]);
    assert_passes(
        &scenario,
        "--set consensus.reads=secondary",
        &["read.p50 > 50ms"],
    );

    let partitioned =
        format!("{scenario}fault.split = {{ what.partition.at = ['IAD'], {OUTAGE} }}");
    assert_passes(&partitioned, "", &["lost_writes == 0"]);
    assert_passes(
        &partitioned,
        "--set w=1",
        &["lost_writes > 70", "lost_writes < 100"],
    );
}

/// ZooKeeper 3.8 was measured at 5.7 ± 0.8% and 20.5 ± 1.9% stale reads in this setup.
#[test]
fn zookeeper_matches_its_measured_stale_rates() {
    let scenario = "
        network.rtt.between = { IAD = { FRA = '300ms', SIN = '1.2s' }, FRA.SIN = '1.2s' }
        namespace.kv = { keys = 20, system = 'zookeeper', replicas = ['IAD', 'FRA', 'SIN'] }
        client.writers = { at = 'IAD', writes = '8/s' }
        client.readers = { at = ['FRA', 'SIN'], reads = '40/s' }";
    let thresholds = [
        "stale_rate{location=FRA} > 4.9%",
        "stale_rate{location=FRA} < 6.5%",
        "stale_rate{location=SIN} > 18.6%",
        "stale_rate{location=SIN} < 22.4%",
    ];
    assert_passes(scenario, "", &thresholds);
}

/// Under heavy load, the verdict is inconclusive until the user sets `concurrency`. The preset's
/// two vCPUs commit about 1,100 writes/s, so 800/s is heavy load and 2,000/s is an overload.
#[test]
#[ignore = "slow"]
fn busy_queue_requires_explicit_capacity() {
    let scenario = app_scenario("system = 'postgres-async'", "IAD");
    let dir = TestDir::empty().file("app.toml", &scenario);
    for rate in [800, 2000] {
        let flags = format!("--duration 20s --trials 3 --set client.app.writes={rate}/s");
        let summary = dir
            .edgelag(&format!("run app.toml --require write.p99<1s {flags}"))
            .run()
            .unwrapped_stdout();
        assert!(
            summary.contains("INCONCLUSIVE") && summary.contains("`concurrency`"),
            "{summary}"
        );

        assert_passes(
            &scenario,
            &format!("{flags} --set concurrency=5"),
            &["write.p99 < 1s"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn every_preset_accepts_custom_replicas() {
    let layouts = "[['LHR'], ['LHR', 'SYD'], ['LHR', 'SYD', 'GRU'], { LHR = 1 }, { LHR = 5 }, { LHR = 3, SYD = 2 }]";
    for preset in presets() {
        let scenario = app_scenario(&format!("system = '{}'", preset.name), "LHR")
            + &format!("sweep.replicas = {layouts}");
        TestDir::empty()
            .file("app.toml", scenario)
            .edgelag("check app.toml")
            .run()
            .exits(0);
    }
}

#[test]
fn replicas_and_regions_are_equivalent() {
    for preset in [
        "spanner",
        "cassandra-one",
        "cosmos-session",
        "dynamodb-mrsc",
        "mongodb-majority",
    ] {
        let dir = TestDir::empty().file(
            "app.toml",
            app_scenario(&format!("system = '{preset}'"), "LHR"),
        );
        let estimates = |flags: &str| {
            let command = format!("run app.toml --trials 2 --duration 20s --format json {flags}");
            dir.edgelag(&command).run().exits(0).json()["estimates"].clone()
        };
        assert_eq!(
            estimates("--regions LHR,SYD,GRU"),
            estimates("--set replicas=['LHR','SYD','GRU']"),
            "{preset}"
        );
    }
}

#[test]
fn preset_conflict_points_at_user_line() {
    for store in [
        "system = 'zookeeper', replication.consensus.reads = 'log'",
        "system = 'yugabytedb-follower', replication.consensus.election_timeout = '1s'",
        "system = 'cassandra-local-quorum', replicas = { LHR = 3, SYD = 5 }",
        "system = 'dynamodb', conflicts = 'siblings'",
    ] {
        let dir = TestDir::empty().file("app.toml", app_scenario(store, "LHR"));
        let errors = dir.edgelag("check app.toml").run().stderr();
        assert!(
            errors.contains("app.toml:1") && !errors.contains("preset:"),
            "{errors}"
        );
    }
}

#[test]
fn busy_queue_with_assumed_capacity_never_wins() {
    let dir = TestDir::empty().file("app.toml", app_scenario("system = 'cockroachdb'", "IAD"));
    let flags = "--set client.app.writes=6000/s --duration 4s --trials 2 --minimize cost";
    let run = dir
        .edgelag(&format!(
            "run app.toml --on cockroachdb,dynamodb-mrec {flags} --format json"
        ))
        .run();
    assert_eq!(run.json()["chosen"], serde_json::json!(["dynamodb-mrec"]));
}

#[test]
#[ignore = "slow"]
fn strong_cosmos_reads_stay_fresh_and_survive_write_region_loss() {
    let scenario = "
        namespace.kv = { keys = 5, system = 'cosmos-strong', replicas = ['IAD', 'ORD', 'SJC'] }
        client.app = { at = ['IAD', 'SJC'], reads = '100/s', writes = '10/s' }";
    let with_fault = |fault| {
        format!("{scenario}\nfault.f = {{ what.{fault}, {OUTAGE}, detection_time = '100ms' }}")
    };
    assert_passes(
        &with_fault("partition.at = ['SJC']"),
        "",
        &["stale_rate < 0.1%"],
    );
    assert_passes(
        &with_fault("replica-down.at = 'IAD'"),
        "",
        &["error_rate{op=read} < 5%"],
    );
}

#[test]
#[ignore = "slow"]
fn cosmos_session_writes_stay_in_their_region() {
    for placement in [
        "replicas = { FRA = 1, IAD = 1 }",
        "replicas = ['IAD', 'FRA'], replication.primary-backup.primary = 'FRA'",
    ] {
        assert_passes(
            &app_scenario(&format!("system = 'cosmos-session', {placement}"), "FRA"),
            "",
            &["write.p99 < 10ms"],
        );
    }
}

/// With Poisson writes at rate w per key, a read waits longer than x with probability
/// 1 - exp(-w (500 ms - x)). At w = 0.1/s, the 99th percentile is 400 ms.
#[test]
fn global_table_reads_wait_out_clock_uncertainty() {
    let scenario = "
        namespace.kv = { keys = 100, system = 'cockroachdb-global' }
        client.app = { at = 'gcp:europe-west1', reads = '200/s', writes = '10/s' }";
    assert_passes(
        scenario,
        "",
        &["read.p50 < 2ms", "read.p99 > 385ms", "read.p99 < 415ms"],
    );
}

/// A DynamoDB item lives in one partition, which serves at most 1,000 writes/s or 6,000 reads/s. A
/// run that exceeds either limit must not pass.
#[test]
#[ignore = "slow"]
fn hot_dynamodb_item_never_passes() {
    for preset in ["dynamodb", "dynamodb-mrec", "dynamodb-mrsc"] {
        for (traffic, is_allowed) in [
            ("writes = '1800/s'", true),
            ("writes = '2200/s'", false),
            ("reads = '13000/s'", false),
        ] {
            let scenario = format!(
                "namespace.kv = {{ keys = 2, system = '{preset}' }}\n\
                 client.app = {{ at = 'us-east-1', {traffic} }}"
            );
            let run = TestDir::empty()
                .file("app.toml", scenario)
                .edgelag("run app.toml --duration 3s --require error_rate<1%")
                .run();
            assert_eq!(run.code() == 0, is_allowed, "{}", run.stdout());
        }
    }
}

/// With the 800 ms commit wait, a write from Sydney normally takes just under 1 s. Failover to a
/// more distant leader adds latency, which must not count as an outage.
#[test]
fn commit_wait_is_not_downtime() {
    let scenario = app_scenario(
        "system = 'cockroachdb-global', replicas = ['SJC', 'FRA', 'LHR']",
        "SYD",
    ) + &format!("fault.outage = {{ what.replica-down.at = 'SJC', {OUTAGE} }}");
    assert_passes(&scenario, "", &["write.longest_outage < 15s"]);
}

#[test]
fn hot_item_limit_follows_size_consistency_and_time() {
    for (setting, is_allowed) in [
        ("seed=2", true),
        ("keys.size=2KiB", false),
        ("read_from=primary", false),
        ("client.app.day.sine={peak='20h',night=0.1}", false),
    ] {
        let scenario = "
            namespace.kv = { keys = 1, system = 'dynamodb' }
            client.app = { at = 'us-east-1', reads = '5000/s', writes = '900/s' }";
        let run = TestDir::empty()
            .file("app.toml", scenario)
            .edgelag(&format!("check app.toml --set {setting}"))
            .run();
        assert_eq!(
            !run.stderr().contains("for one key"),
            is_allowed,
            "{setting}: {}",
            run.stderr()
        );
    }
}

/// Each node stores all 400 writes/s and serves at most all 100 reads/s, at 1 ms each, so it's at
/// most 50% busy. Cassandra throttles hints (`hinted_handoff_throttle`), so replaying the 24,000
/// missed writes must not overload the recovered node.
#[test]
#[ignore = "slow"]
fn cassandra_hints_do_not_overload_recovered_node() {
    let scenario = format!(
        "client.app = {{ at = 'FRA', reads = '100/s', writes = '400/s' }}
        fault.outage = {{ what.replica-down.at = 'FRA.1', {OUTAGE} }}
        [namespace.kv]
        system = 'cassandra-local-quorum'
        keys = 100_000
        replicas = ['FRA']
        concurrency = 1
        service = {{ read = '1ms', write = '1ms' }}"
    );
    assert_passes(&scenario, "", &["utilization < 60%", "read.p99 < 50ms"]);
}

/// Both vendors document that a crash loses the commits that the primary hasn't shipped. With the
/// presets' 1 ms shipping delay, that's 0.5 writes on average at 500 writes/s.
#[test]
#[ignore = "slow"]
fn asynchronous_databases_lose_writes_in_a_crash() {
    for preset in ["mysql-replicas", "postgres-async"] {
        let scenario = format!(
            "namespace.kv = {{ keys = 100_000, system = '{preset}', concurrency = 16 }}
            client.app = {{ at = 'IAD', writes = '500/s' }}
            fault.crash = {{ what.replica-down = {{ at = 'IAD', disk = 'lost' }}, start = '2s', for = '1s' }}"
        );
        let flags = "--trials 100 --duration 6s --set sample=off";
        assert_passes(&scenario, flags, &["lost_writes > 0.1"]);
    }
}
