//! Tests the daily limits of the Workers KV Free plan. At an even rate of r per day, a limit of n runs
//! out after n/r of the day.

use indoc::formatdoc;

use crate::edgelag::TestDir;

const HOUR: f64 = 3_600.0;

/// Returns a namespace on the Free plan, with one client of the same name.
fn free(name: &str, settings: &str, traffic: &str) -> String {
    formatdoc! {"
        [namespace.{name}]
        system = 'workers-kv'
        price.list = 'workers-kv-free'
        {settings}
        [client.{name}]
        namespace = '{name}'
        at = 'FRA'
        {traffic}
    "}
}

/// Asserts that requests of kind `op` are blocked from about `hour` o'clock on. Pass 24 for never.
#[track_caller]
fn assert_blocked_from(text: &str, op: &str, hour: f64) {
    let dir = TestDir::empty().file("s.toml", text);
    let json = dir.edgelag("run s.toml --format json").run().json();

    let mut rows = json["estimates"].as_array().unwrap().iter();
    let row = rows.find(|row| row["metric"] == "blocked_time" && row["op"] == op);
    let start = 24.0 - row.unwrap()["value"].as_f64().unwrap() / HOUR;
    assert!((start / hour - 1.0).abs() < 0.04, "{op}s from {start}");
}

#[test]
fn writes_run_out_and_reads_go_on() {
    let text = free("kv", "keys = 1000", "reads = '5000/d'\nwrites = '8300/d'");
    assert_blocked_from(&text, "write", 24.0 * 1_000.0 / 8_300.0);
    assert_blocked_from(&text, "read", 24.0);
}

#[test]
#[ignore = "slow"]
fn cached_reads_count_unless_the_cache_is_local() {
    let traffic = "reads = '432000/d'";
    let at_edge = free("kv", "keys = 1\ncache.edge.ttl = '1h'", traffic);
    assert_blocked_from(&at_edge, "read", 24.0 * 100_000.0 / 432_000.0);

    let in_process = free("kv", "keys = 1\ncache.local.ttl = '1min'", traffic);
    assert_blocked_from(&in_process, "read", 24.0);
}

#[test]
fn namespaces_share_the_limits() {
    let writer = free("a", "keys = 1000", "writes = '800/d'");
    assert_blocked_from(&writer, "write", 24.0);

    let updater = free("b", "keys = 1000", "updates = '3200/d'");
    assert_blocked_from(&(writer + &updater), "write", 6.0);
}

#[test]
fn rejects_what_the_limits_would_get_wrong() {
    let text = free("kv", "keys = 1000", "writes = '800/d'");
    for (option, message) in [
        ("--on workers-kv,dynamodb", "the system is another"),
        ("--set duration=1h", "measures whole days"),
        ("--set peak.sale={for='1h',factor=2}", "cannot be combined"),
        (
            "--set namespace.kv.cache.local.refresh_every=1min",
            "don't count the requests",
        ),
    ] {
        let dir = TestDir::empty().file("s.toml", &text);
        let output = dir
            .edgelag(&format!("check s.toml {option}"))
            .run()
            .exits(2);
        assert!(output.stderr().contains(message), "{}", output.stderr());
    }
}
