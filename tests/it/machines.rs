//! Tests of machines that fail, lead, and get their share of the keys, against closed forms.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::edgelag::TestDir;
use crate::json_results::run;

#[track_caller]
fn assert_near(actual: f64, expected: f64, tolerance: f64) {
    assert!(
        (actual - expected).abs() <= tolerance,
        "{actual} is not within {tolerance} of {expected}"
    );
}

/// Returns the value that `threshold` checks.
fn checked_value(text: &str, threshold: &str, options: &str) -> f64 {
    let results = run(text, &format!("--require {threshold} {options}"));
    let check = &results["thresholds"][0];
    check["value"].as_f64().unwrap_or_else(|| panic!("{check}"))
}

fn utilization(text: &str, options: &str) -> f64 {
    checked_value(text, "utilization<99%", options)
}

fn summary(text: &str, options: &str) -> String {
    let dir = TestDir::empty().file("s.toml", text);
    let output = dir.edgelag(&format!("run s.toml {options}")).run();
    output.unwrapped_stdout()
}

/// Each of the 12 machines serves 7,200 × 2 / 12 = 1,200 of its 2,000 reads per second.
const TWELVE_MACHINES: &str = indoc! {r#"
    trials = 4
    duration = "10s"
    client.app = { at = "IAD", reads = "7200/s" }

    [namespace.db]
    keys = 10_000_000
    replicas = { IAD = 3 }
    replication.quorum.reads_to = "nearest"
    machines = 4
    concurrency = 2
    service = "1ms"
"#};

/// A dead machine's 1,200 reads per second go to two others, or to all eight in the other replicas.
#[test]
fn survivors_take_the_load_of_a_dead_machine() {
    let text = format!(
        "{TWELVE_MACHINES}[fault.node]\nwhat.replica-down = {{ at = 'IAD.2', machine_count = 1 }}"
    );

    assert_near(utilization(TWELVE_MACHINES, ""), 0.6, 0.01);
    assert_near(utilization(&text, "--set db.layout=shards"), 0.9, 0.015);
    assert_near(utilization(&text, "--set db.layout=ranges"), 0.675, 0.015);
}

/// Compares a sample with a full run, with `options` for both. One machine is down for a minute, and
/// then stores the writes that it missed in the time that its two servers are idle.
fn assert_sample_matches_a_full_run(options: &str) {
    let text = indoc! {r#"
        trials = 4
        duration = "160s"
        client.app = { at = "IAD", reads = "3600/s", writes = "2000/s" }
        fault.node = { what.replica-down = { at = "IAD.2", machine_count = 1 }, start = "30s", for = "60s" }

        [namespace.db]
        keys.count = 100_000
        replicas = { IAD = 3 }
        replication = "multi-primary"
        machines = 4
        concurrency = 2
        service.exponential.mean = "1ms"
    "#};
    let values = |sample: &str| {
        let thresholds = "--require utilization<99% --require read.p99<1s --require recovery<1s";
        let results = run(
            text,
            &format!("{options} --set sample={sample} {thresholds}"),
        );
        [0, 1, 2].map(|position| {
            let check = &results["thresholds"][position];
            check["value"].as_f64().unwrap_or_else(|| panic!("{check}"))
        })
    };

    let pairs = values("200000").into_iter().zip(values("off"));
    for ((sampled, full), tolerance) in pairs.zip([0.03, 0.15, 0.15]) {
        assert_near(sampled, full, tolerance * full);
    }
}

#[test]
#[ignore = "slow"]
fn sample_of_ranges_matches_a_full_run() {
    assert_sample_matches_a_full_run(
        "--set db.layout=ranges --set db.keys.count=10000000 --set app.reads=4800/s",
    );
}

#[test]
#[ignore = "slow"]
fn sample_of_shards_matches_a_full_run() {
    assert_sample_matches_a_full_run("");
}

#[test]
#[ignore = "slow"]
fn sample_of_skewed_shards_matches_a_full_run() {
    assert_sample_matches_a_full_run("--set namespace.db.keys.popularity.zipf=0.9");
}

#[test]
#[ignore = "slow"]
fn sample_with_a_slow_machine_matches_a_full_run() {
    assert_sample_matches_a_full_run(
        "--set fault.disk.what.site-slow={at='IAD.3',machine_count=2,factor=1.4} \
         --set fault.disk.start=30s --set fault.disk.for=60s",
    );
}

/// The sample has about as many keys as there are machines. The dead primary takes 50 writes per
/// second, and is replaced after 10 s.
#[test]
#[ignore = "slow"]
fn sample_finds_one_of_thousands_of_machines() {
    let options = "--set db.machines=2000 --set app.writes=100000/s --set sample=50000";

    assert_near(
        checked_value(FIFTY_PRIMARIES, "write.failed_requests<1", options),
        500.0,
        100.0,
    );
}

#[test]
fn slow_machine_is_the_busiest() {
    let text = format!(
        "{TWELVE_MACHINES}[fault.disk]\nwhat.site-slow = {{ at = 'IAD.2', machine_count = 1, factor = 1.5 }}"
    );

    assert_near(utilization(&text, ""), 0.9, 0.015);
}

/// A key loses its quorum if both dead machines hold it: the same shard, or two independent draws.
#[test]
fn two_dead_machines_fail_the_keys_that_they_share() {
    let text = format!(
        "{TWELVE_MACHINES}[fault.nodes]\nwhat.replica-down = {{ at = ['IAD.1', 'IAD.2'], machine_count = 1 }}"
    );

    for (layout, expected) in [("shards", 1.0 / 4.0), ("ranges", 1.0 / 16.0)] {
        let options = format!("--set db.layout={layout} --set app.reads=2000/s");
        assert_near(
            checked_value(&text, "error_rate<1%", &options),
            expected,
            0.006,
        );
    }
}

/// Of the 35 ways to put three copies on seven nodes, 5 include any given two.
#[test]
fn ranges_go_to_arbitrary_nodes() {
    for nodes in ["'IAD.1', 'IAD.2'", "'IAD.2', 'IAD.5'"] {
        let text = formatdoc! {"
            trials = 4
            duration = '20s'
            client.app = {{ at = 'IAD', reads = '500/s' }}
            fault.two.what.replica-down.at = [{nodes}]

            [namespace.db]
            system = 'cassandra-local-quorum'
            keys = 70_000
            replicas = {{ IAD = 7 }}
            replication.quorum.n = 3
        "};
        assert_near(checked_value(&text, "error_rate<1%", ""), 5.0 / 35.0, 0.01);
    }
}

/// In 2,000 random assignments of 1,000 keys to 50 machines, the 90th percentile of the fullest is 34
/// keys. Each key takes 5.5 reads per second × 10 ms / 4 servers = 1.375%.
#[test]
fn few_keys_fill_one_machine() {
    let text = indoc! {r#"
        trials = 4
        duration = "30s"
        client.users = { at = "IAD", reads = "5500/s" }

        [namespace.kv]
        keys = 1000
        replicas = ["IAD"]
        machines = 50
        concurrency = 4
        service = "10ms"
    "#};

    assert_near(utilization(text, "") / 0.01375, 34.0, 2.0);
}

const THREE_NODES: &str = indoc! {r#"
    trials = 4
    duration = "10s"
    client.app = { at = "us-east-1", reads = "6000/s", writes = "300/s" }

    [namespace.db]
    system = "cockroachdb"
    keys = 1_000_000
    replicas = { us-east-1 = 3 }
    concurrency = 8
    service = "1ms"
"#};

/// Each node stores every write, and serves the reads of the keys that it leads.
#[test]
fn leaders_spread_over_the_live_nodes() {
    let expected = |nodes: f64| (6000.0 / nodes + 300.0) * 0.001 / 8.0;
    assert_near(utilization(THREE_NODES, ""), expected(3.0), 0.005);

    for node in 1..=3 {
        let text = format!("{THREE_NODES}[fault.node]\nwhat.replica-down.at = 'us-east-1.{node}'");
        assert_near(utilization(&text, ""), expected(2.0), 0.005);
    }

    let one_leader = "--set db.replication.consensus.balance_leaders=false";
    assert_near(utilization(THREE_NODES, one_leader), expected(1.0), 0.01);
}

#[test]
fn reporting_the_commit_index_is_not_a_read() {
    let options = "--set db.replication.consensus.balance_leaders=false \
                   --set db.replication.consensus.reads=follower";

    assert_near(
        utilization(THREE_NODES, options),
        2300.0 * 0.001 / 8.0,
        0.005,
    );
}

#[test]
fn losing_a_node_interrupts_only_its_keys() {
    let text = format!(
        "{THREE_NODES}[fault.node]\nwhat.replica-down.at = 'us-east-1.2'\nstart = '10s'\nfor = '20s'"
    );

    let summary = summary(
        &text,
        "--set duration=80s --set app.reads=100/s --set app.writes=50/s",
    );
    assert!(summary.contains("of 33% of the keys"), "{summary}");
}

const FIFTY_PRIMARIES: &str = indoc! {r#"
    trials = 4
    duration = "60s"
    client.app = { at = "IAD", reads = "300/s", writes = "1000/s", timeout = "500ms" }

    [namespace.db]
    keys = 10_000_000
    replicas = { IAD = 2 }
    replication.primary-backup = { mode = "asynchronous", lag = "200ms", promote_after = "10s" }
    machines = 50

    [fault.primary]
    what.replica-down = { at = "IAD.1", machine_count = 1 }
    start = "15s"
    for = "25s"
"#};

/// The dead primary takes 20 writes per second, of which the last 200 ms are lost.
#[test]
fn one_of_fifty_primaries_is_an_outage() {
    assert_near(
        checked_value(FIFTY_PRIMARIES, "write.longest_outage<1s", ""),
        10.5,
        1.0,
    );
    assert_near(
        checked_value(FIFTY_PRIMARIES, "write.failed_requests<1", ""),
        200.0,
        30.0,
    );
    assert_near(
        checked_value(FIFTY_PRIMARIES, "lost_writes<1", ""),
        4.0,
        3.5,
    );

    let summary = summary(FIFTY_PRIMARIES, "");
    assert!(summary.contains("of 2% of the keys are down"), "{summary}");
    assert!(summary.contains("1 of 50 machines in"), "{summary}");
}

#[test]
fn taking_down_all_machines_equals_taking_down_the_replica() {
    let text = FIFTY_PRIMARIES.replace(
        "machines = 50",
        "machines = 5\nconcurrency = 4\nservice = '1ms'",
    );
    let metrics = |text: &str, options: &str| -> Value { run(text, options)["metrics"].take() };

    for layout in ["shards", "ranges"] {
        let options = format!("--set db.layout={layout} --set app.writes=50/s");
        assert_eq!(
            metrics(
                &text.replace("machine_count = 1", "machine_count = 5"),
                &options
            ),
            metrics(&text.replace(", machine_count = 1 }", " }"), &options)
        );
    }
}

#[test]
fn dividing_the_keys_changes_nothing_before_the_fault() {
    let calm = indoc! {r#"
        trials = 4
        duration = "30s"
        client.app = { at = "FRA", reads = "400/s", writes = "100/s" }

        [namespace.db]
        keys = { count = 300, popularity.zipf = 0.8 }
        replicas = ["IAD", "FRA"]
        replication.primary-backup = { mode = "asynchronous", read_from = "nearest", lag = "100ms" }
        machines = 3
        concurrency = 1
        service.exponential.mean = "2ms"
    "#};
    let faulty = format!(
        "{}[fault.node]\nwhat.replica-down = {{ at = 'FRA', machine_count = 1 }}\nstart = '30s'\nfor = '2s'",
        calm.replace("\"30s\"", "\"40s\"")
    );

    let (expected, actual) = (run(calm, ""), run(&faulty, ""));
    for name in ["stale_rate", "utilization"] {
        let highest = |results: &Value, phase: &str| {
            let rows = results["estimates"].as_array().unwrap().iter();
            rows.filter(|row| row["metric"] == name && row["phase"] == phase)
                .map(|row| row["value"].as_f64().unwrap())
                .reduce(f64::max)
                .unwrap()
        };
        let expected = highest(&expected, "*");
        assert_near(highest(&actual, "before"), expected, 0.02 * expected);
    }
}

/// The reads are more frequent, but the writes are what loads one machine beyond its capacity.
#[test]
fn busiest_machine_is_found_whichever_requests_load_it() {
    let text = indoc! {r#"
        trials = 4
        duration = "20s"
        client.readers = { at = "IAD", reads = "3000/s" }
        client.writers = { at = "IAD", writes = "250/s", keys.popularity.zipf = 1.2 }

        [namespace.db]
        keys = 10_000
        replicas = ["IAD"]
        machines = 10
        concurrency = 1
        service = { read = "0.1ms", write = "8ms" }
    "#};

    // The hottest of these keys gets 21% of the writes, and a tenth of the others adds 8%.
    let with_reads = utilization(text, "");
    assert!(with_reads > 0.29 * 250.0 * 0.008, "{with_reads}");
    assert_near(
        with_reads - utilization(text, "--set readers.reads=1/s"),
        0.03,
        0.03,
    );
}

/// The follower misses 100 × 20 writes, which take 10 s to send.
#[test]
fn groups_share_the_catch_up_rate() {
    let text = indoc! {r#"
        trials = 2
        duration = "80s"
        client.app = { at = "IAD", writes = "100/s" }
        fault.follower = { what.replica-down.at = "FRA", start = "10s", for = "20s" }

        [namespace.db]
        keys = 1_000_000
        replicas = { IAD = 3, FRA = 1 }
        catch_up.rate = "200/s"
    "#};

    for balances in [false, true] {
        let options =
            format!("--set namespace.db.replication.consensus.balance_leaders={balances}");
        assert_near(checked_value(text, "recovery<1s", &options), 10.5, 1.5);
    }
}

/// The dead primary takes 1,000 writes per second, of which the last 20 ms are lost.
#[test]
#[ignore = "slow"]
fn lost_writes_of_one_primary_are_known_at_production_rates() {
    let text = indoc! {r#"
        client.app = { at = "IAD", reads = "12000/s", writes = "3000/s", timeout = "500ms" }
        fault.node = { what.replica-down = { at = "IAD.1", machine_count = 1 }, for = "30min" }

        [namespace.db]
        keys = 10_000_000
        replicas = { IAD = 2 }
        replication.primary-backup = { mode = "asynchronous", lag = "20ms", promote_after = "5s" }
        machines = 3
        concurrency = 1
        service = "50us"
    "#};

    assert_near(checked_value(text, "lost_writes<100", ""), 20.0, 8.0);
}

#[test]
fn impossible_machine_faults_are_rejected() {
    for (fault, message) in [
        (
            "replica-down = { at = 'IAD.1', machine_count = 0 }",
            "at least 1",
        ),
        (
            "replica-down = { at = 'IAD.1', machine_count = 5 }",
            "but `db` has 4",
        ),
        (
            "site-slow = { at = 'IAD.1', machine_count = 1, added = '1s' }",
            "cannot be combined",
        ),
    ] {
        let dir = TestDir::empty().file(
            "s.toml",
            format!("{TWELVE_MACHINES}[fault.f]\nwhat.{fault}"),
        );
        let output = dir.edgelag("check s.toml").run();
        assert!(output.stderr().contains(message), "{}", output.stderr());
    }
}

/// The fault would give the keys separate logs, and so change these results even before it starts.
#[test]
fn machine_faults_reject_what_relies_on_one_log() {
    let deploy = "client.deploy = { at = 'IAD', arrivals.every = '1s', \
                  steps = [{ write = 'db', key = 'a' }, { write = 'db', key = 'b' }] }\n\
                  client.visit = { at = 'IAD', arrivals.every = '1s', \
                  steps = [{ read = 'db', key = 'b' }, { read = 'db', key = 'a' }] }";
    let users = "client.users = { at = 'IAD', reads = '1/s', writes = '1/s', sessions.users = 1 }";
    let with_token =
        FIFTY_PRIMARIES.replace("machines = 50", "machines = 50\ntoken.when_behind = 'wait'");

    for text in [
        format!("{deploy}\n{FIFTY_PRIMARIES}"),
        format!("{users}\n{with_token}"),
    ] {
        let dir = TestDir::empty().file("s.toml", text);
        let errors = dir.edgelag("check s.toml").run();
        let errors = errors.stderr();
        assert!(errors.contains("can't follow single machines"), "{errors}");
    }
}
