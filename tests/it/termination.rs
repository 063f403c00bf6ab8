//! Tests that pathological scenarios finish or fail quickly instead of hanging the command.

use indoc::formatdoc;

use crate::edgelag::TestDir;

/// A scenario with about ten writes, where hinted handoff retries a partitioned replica every
/// nanosecond.
const ENDLESS_RETRIES: &str = r#"duration = "10s"
locations.edges = ["FRA"]
network.rtt.constant = "10ms"
[namespace.kv]
keys.count = 1
replicas = ["FRA", "IAD", "SIN"]
replication.quorum = { r = 1, w = 2, hints = { after = "1s", retry = "1ns" } }
timeout = "1s"
[client.users]
at = "FRA"
namespace = "kv"
arrivals.poisson = "1/s"
mix = { write = 1 }
[fault.x]
what.partition.at = "SIN"
start = "0s"
for = "10s"
"#;

/// The default timer limit is 10,000,000 plus 10,000 per operation, or 10,100,000 for ten
/// operations.
#[test]
#[ignore = "slow"]
fn timer_limit_error_names_retry_setting() {
    let dir = TestDir::empty().file("s.toml", ENDLESS_RETRIES);

    for command in ["run s.toml", "why s.toml"] {
        let output = dir.edgelag(command).cpu_limit(60).run();
        let stderr = output.exits(2).stderr();
        let expected = "timers fired more than 10100000 times, most often to deliver hints in \
                        namespace `kv`\n  = help: lengthen \
                        `namespace.kv.replication.quorum.hints.retry`, or raise the limit: \
                        [limits] timers = …";
        assert!(stderr.contains(expected), "{command}: {stderr}");
    }
}

/// Checks that the size estimate includes a late peak. A one-minute peak generates 50 × 1e6 × 60 =
/// 3e9 operations, for an hourly mean of about 833,400/s. Ten minutes exceeds the 2e10 limit.
#[test]
fn run_size_includes_late_peak() {
    let text = r#"trials = 4
sample = "off"
duration = "1h"
[namespace.kv]
keys.count = 100
replicas = ["IAD"]
replication.single = {}
[client.users]
at = "IAD"
namespace = "kv"
arrivals.poisson = "50/s"
[peak.sale]
start = "59min"
for = "1min"
factor = 1e6
"#;
    let dir = TestDir::empty().file("s.toml", text);

    let check = dir.edgelag("check s.toml").run();
    let stdout = check.exits(0).stdout();
    assert!(stdout.contains("833,400 operations/s in total"), "{stdout}");

    let longer_peak = "check s.toml --set peak.sale.start=50min --set peak.sale.for=10min";
    let stderr = dir.edgelag(longer_peak).run().exits(2).stderr();
    assert!(
        stderr.contains("the run would have 1.2e11 operations"),
        "{stderr}"
    );
}

/// Regression test: `check` took four minutes when it re-estimated each delay distribution's mean
/// on every use instead of caching it.
#[test]
#[ignore = "slow"]
fn check_scales_to_thousands_of_client_groups() {
    let edges: Vec<_> = edgelag_model::topology::names().take(16).collect();
    let access = r#"access.lognormal = { median = "0.2ms", sigma = 0.5 }"#;
    let clients: String = (0..1900)
        .map(|number| {
            formatdoc! {r#"
                [client.c{number}]
                at = "edges"
                per_location = true
                namespace = "kv"
                arrivals.poisson = "1/s"
                mix = {{ read = 0.9, write = 0.1 }}
                {access}
            "#}
        })
        .collect();

    let scenario = formatdoc! {r#"
        trials = 1
        duration = "20s"
        locations.edges = {edges:?}
        [namespace.kv]
        keys.count = 5
        replicas = ["FRA", "IAD", "SIN"]
        replication.quorum = {{ r = 2, w = 2 }}
        [site.s]
        at = "replicas"
        service.read.lognormal = {{ median = "1us", sigma = 1 }}
        {clients}"#};

    TestDir::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml")
        .cpu_limit(60)
        .run()
        .exits(0);
}

/// Regression test: fuzzy-matching every unknown name against all known names took 18 s, so only
/// the first few get suggestions.
#[test]
#[ignore = "slow"]
fn many_unknown_locations_are_reported_quickly() {
    let mut clients = String::new();
    for client in 0..40 {
        let locations: Vec<String> = (0..1900)
            .map(|location| format!("zz{}", client * 10_000 + location))
            .collect();
        clients += &formatdoc! {r#"
            [client.c{client}]
            at = {locations:?}
            per_location = true
            namespace = "kv"
            arrivals.poisson = "1/s"
            mix.read = 1
        "#};
    }

    let scenario = formatdoc! {r#"
        duration = "1s"
        network.rtt.constant = "0s"
        [namespace.kv]
        keys.count = 5
        replicas = ["IAD"]
        replication.single = {{}}
        {clients}
    "#};

    let check = TestDir::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml")
        .cpu_limit(25)
        .run();

    // The output is truncated to 20 of the 40 × 1,900 errors.
    let errors = check.exits(2).stderr();
    assert!(errors.ends_with("and 75980 more errors\n"), "{errors}");
}
