//! Verdicts in exit codes, tables and the page, for scenarios with known results.

use serde_json::Value;

use crate::edgelag::{Folder, Ran, SMALL};

/// One replica 40 ms away and no cache. Each read takes exactly 80 ms, and none is stale, because
/// the replica orders the writes.
const EXACT: &str = r#"seed = 7
warmup = "1s"
horizon = "41s"
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "40/s"
mix = { read = 0.9, write = 0.1 }
"#;

fn run(text: &str, goals: &str, more: &str) -> (Folder, Ran) {
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder
        .edgelag(&format!("run s.toml {more}"))
        .set(&format!("require={goals}"))
        .run();
    (folder, ran)
}

/// By hand: latency is 80 ms in every trial. A goal below 81 ms passes, one below 80 ms fails.
#[test]
fn goals_on_exact_values_pass_or_fail() {
    for (goals, code) in [
        (r#"['latency{op="read"}.p99 < 81ms', 'stale_rate == 0']"#, 0),
        (r#"['latency{op="read"}.p99 <= 79ms']"#, 1),
        (
            r#"['latency{op="read",location="SIN"}.mean > 79ms', 'latency.max < 81ms']"#,
            0,
        ),
        (r"['latency.max < 79ms', 'stale_rate == 0']", 1),
        ("['operations > 1000/s']", 1),
        ("['availability >= 99.9%']", 3),
        (
            "['availability == 100%', 'availability > 99%', 'timed_out == 0', 'retries < 0.1']",
            0,
        ),
        ("['ryw_violations == 0']", 3),
    ] {
        let (_, ran) = run(EXACT, goals, "--trials 3");
        ran.exits(code);
    }
}

/// A single trial has no interval, only the estimate and the bound for events that never occurred.
/// By hand: about 160 writes commit in 40 s, so the rate of such an event lies below 1 −
/// 0.05^(1/160) = 1.9 %.
#[test]
fn one_trial_has_estimates_and_bounds_only() {
    for (goals, code) in [
        (r#"['latency{op="read"}.p99 < 81ms']"#, 3),
        ("['latency.max < 81ms']", 0),
        ("['stale_rate == 0']", 0),
        ("['stale_rate < 10%']", 0),
        ("['stale_rate < 0.1%']", 3),
    ] {
        let (_, ran) = run(EXACT, goals, "--trials 1");
        ran.exits(code);
    }
}

/// Many reads are stale behind a TTL of 2 s. With four trials, goals near the actual rate are
/// inconclusive, and goals far from it are not.
#[test]
fn an_interval_around_the_bound_is_inconclusive() {
    let (folder, ran) = run(SMALL, "['stale_rate < 90%', 'stale_rate > 0.01%']", "");
    ran.exits(0);
    let summary = folder.text("results/s/summary.csv");
    let row = summary
        .lines()
        .find(|line| line.contains(",*,read,stale_rate,"))
        .unwrap();
    let rate: f64 = row.split(',').nth(7).unwrap().parse().unwrap();
    let (folder, ran) = run(SMALL, &format!("['stale_rate < {}']", rate * 1.02), "");
    let ran = ran.exits(3);
    assert!(
        ran.stdout().contains("? inconclusive: `stale_rate <"),
        "{}",
        ran.stdout()
    );
    assert!(
        ran.stdout().contains("more trials needed"),
        "{}",
        ran.stdout()
    );
    let row = folder
        .text("results/s/goals.csv")
        .lines()
        .nth(1)
        .unwrap()
        .to_owned();
    let cells: Vec<&str> = row.split(',').collect();
    assert_eq!((cells[13], cells[14]), ("inconclusive", "4"), "{row}");
    assert!(cells[15].parse::<u64>().unwrap() > 4, "{row}");
}

/// A namespace with special characters, in the table, the manifest, the JSON and the page.
#[test]
fn verdicts_appear_in_all_outputs() {
    let text = EXACT.replace("namespace.kv", r#"namespace."=<b>\"q\"</b>""#);
    let text = text.replace(r#"namespace = "kv""#, r#"namespace = '=<b>"q"</b>'"#);
    let goal = r#"latency{namespace="=<b>\"q\"</b>", op="read"}.p99 < 50ms"#;
    let (folder, ran) = run(&text, &format!("['{goal}']"), "--trials 2 --format json");
    let json: Value = serde_json::from_str(&ran.exits(1).stdout()).unwrap();
    assert_eq!(json["goals"][0]["verdict"], "fail");
    assert_eq!(json["goals"][0]["goal"], goal);
    assert_eq!(json["goals"][0]["bound"], 0.05);
    let manifest: Value = serde_json::from_str(&folder.text("results/s/run.json")).unwrap();
    assert_eq!(manifest["goals"]["verdict"], "fail");
    assert_eq!(manifest["goals"]["fail"], 1);
    let mut table = csv::Reader::from_path(folder.at("results/s/goals.csv")).unwrap();
    let row = table.records().next().unwrap().unwrap();
    assert_eq!(
        (&row[2], &row[3], &row[13]),
        (goal, "'=<b>\"q\"</b>", "fail")
    );
    let page = folder.text("results/s/report.html");
    assert!(page.contains("✗ fail") && !page.contains("<b>\"q\"</b>"));
    let again = folder.bytes("results/s/report.html");
    folder.edgelag("report results/s").run().exits(0);
    assert_eq!(
        folder.bytes("results/s/report.html"),
        again,
        "the page follows from run.json"
    );
}

/// Each variant of a comparison has its own verdicts: at 80 ms one passes and the other fails.
#[test]
fn each_variant_has_its_own_verdicts() {
    let variants = "[variant.near]\n\"network.rtt.constant\" = \"20ms\"\n[variant.far]\n";
    let text = format!("require = ['latency{{op=\"read\"}}.p99 < 50ms']\n{EXACT}{variants}");
    let folder = Folder::empty().file("s.toml", text);
    folder.edgelag("compare s.toml --trials 2").run().exits(1);
    let table = folder.text("results/s/goals.csv");
    let verdicts: Vec<&str> = table
        .lines()
        .skip(1)
        .filter_map(|line| line.split(',').nth(14))
        .collect();
    assert!(
        table.contains("near") && table.contains(",pass,") && table.contains(",fail,"),
        "{table} {verdicts:?}"
    );
}

/// One trial of 40 s with 16,000 reads without failures or stale reads. But no fault occurred; it
/// would last 10 s and come once a day. With the timeout of 5 s it fits twice into the trial, so
/// availability is above 1 − (1 − 0.05^(1/2)) = 22 %. Nothing was written either, so no read could
/// be stale.
#[test]
fn trials_without_faults_or_writes_do_not_prove_availability_or_freshness() {
    let writers = r#"
[client.writers]
at = "SIN"
namespace = "kv"
arrivals.poisson = "1/d"
mix = { write = 1 }
"#;
    let fault = r#"
[fault.rare]
what.site-down.at = "IAD"
rate = "1/d"
for = "10s"
"#;
    let reads = EXACT
        .replace("mix = { read = 0.9, write = 0.1 }", "")
        .replace("40/s", "400/s");
    for (more, goal, code) in [
        ("", "availability >= 99.9%", 0),
        (fault, "availability >= 99.9%", 3),
        (fault, "availability > 20%", 0),
        ("", "stale_rate < 1%", 0),
        (fault, "stale_rate < 1%", 0),
        (writers, "stale_rate < 1%", 3),
    ] {
        let (_, ran) = run(
            &format!("{reads}{more}"),
            &format!("['{goal}']"),
            "--trials 1",
        );
        ran.exits(code);
    }
}

/// Keys are overwritten while a link is slow, and caches keep the old values for an hour. Reads are
/// fresh before the fault and stale ever after. The time to recovery is beyond the horizon, in the
/// verdict, the tables and the page.
#[test]
fn a_goal_on_recovery_fails_if_trials_never_recover() {
    let text = r#"
trials = 10
horizon = "60s"
network.rtt.constant = "20ms"
[namespace.kv]
keys.count = 10
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "1h" }
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "20/s"
[client.writers]
at = "IAD"
namespace = "kv"
arrivals.bursts = { at = ["21s"], for = "1s", rate = "200/s" }
mix = { write = 1 }
[fault.slow]
what.link-slow = { from = "IAD", to = "SIN", added = "1ms" }
at = "20s"
for = "5s"
"#;
    let (folder, ran) = run(text, "['recovery < 10s']", "");
    let said = ran.exits(1).stdout();
    assert!(said.contains("beyond the horizon (> 33.9 s)"), "{said}");
    let summary = folder.text("results/s/summary.csv");
    assert!(
        summary.contains(",*,*,recovery,p50,inf,s,33.9,inf,10,10\n"),
        "{summary}"
    );
    assert!(
        folder
            .text("results/s/report.html")
            .contains("beyond the horizon")
    );
}

/// By hand: reads take one round trip to the replica. Only SIN is 80 ms away, with 1 % of the
/// reads, so the p99 of all reads together hides it.
#[test]
fn a_goal_can_apply_to_each_location() {
    let text = r#"
trials = 3
horizon = "60s"
network.rtt.constant = "80ms"
[locations]
edges = ["IAD", "SIN", "FRA", "GRU"]
[namespace.kv]
keys.count = 10
replicas = ["IAD", "FRA", "GRU"]
replication.quorum = { r = 1, w = 2 }
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "5000/s"
weights.each = { IAD = 60, FRA = 20, GRU = 19.5, SIN = 0.5 }
"#;
    let goal = |location: &str| format!("['latency{{op=\"read\"{location}}}.p99 < 50ms']");
    run(text, &goal(""), "").1.exits(0);
    let (folder, ran) = run(text, &goal(",location=\"each\""), "");
    let text = ran.exits(1).stdout().replace("\n  ", " ");
    assert!(
        text.contains("(kv · SIN · read: 80 ms; the worst of pass 3, fail 1 of 4)"),
        "{text}"
    );
    assert_eq!(folder.text("results/s/goals.csv").lines().count(), 5);
}

/// SIN cannot reach the replica within the timeout, so it has no latency. Its goal must not pass.
#[test]
fn a_location_without_answers_does_not_pass() {
    let text = r#"
trials = 3
horizon = "30s"
[locations]
edges = ["IAD", "SIN"]
[network]
rtt.geo.profile = "backbone"
[namespace.kv]
keys.count = 10
replicas = ["IAD"]
replication.single = {}
timeout = "100ms"
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "100/s"
"#;
    let (_, ran) = run(
        text,
        "['latency{op=\"read\",location=\"each\"}.p99 < 90ms']",
        "",
    );
    let text = ran.exits(3).stdout().replace("\n  ", " ");
    assert!(
        text.contains("(no data for SIN: summary.csv has no matching row"),
        "{text}"
    );
}

/// A strict quorum without a cache is never stale. The cache is faster, but fails the goal, so it
/// cannot be the answer.
#[test]
fn systems_that_fail_a_goal_are_not_ranked() {
    let strict = SMALL
        .replace("r = 1", "r = 2")
        .replace("cache.edge = { ttl = \"2s\" }", "");
    let folder = Folder::with_small().file("strict.toml", strict);
    let compare = folder.edgelag("compare small.toml strict.toml -o both");
    let text = compare
        .set("require=['stale_rate{op=\"read\"} < 0.1%']")
        .run()
        .exits(1)
        .stdout();
    assert!(
        text.starts_with("No goal fails for strict. Not ranked, because a goal fails: small\n"),
        "{text}"
    );
    assert!(!text.contains("Fastest"), "{text}");
}
