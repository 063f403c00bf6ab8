//! `solve` in scenarios with a known best point, or without a feasible one.

mod levers;
mod looks;
mod worst_location;

use serde_json::Value;
use snapbox::data::Inline;
use snapbox::str;

use crate::edgelag::Folder;
use crate::sweep::finish_after_kills;

/// One key behind an edge cache with instant fetches, with λ = 2 reads/s and μ = 0.1 writes/s.
/// There are λ/(1 + λT) fetches per second, and the stale share is λ(T − (1 − exp(−μT))/μ)/(1 +
/// λT): 3.2, 7.5, 15.6, 29.3 and 48.6 % for T of 1, 2, 4, 8 and 16 s (closed forms A1 and B1).
const TTL: &str = r#"seed = 5
trials = 16
horizon = "1000s"
[network]
rtt.constant = "0s"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.readers]
at = "SIN"
namespace = "kv"
arrivals.poisson = "2/s"
[client.writers]
at = "IAD"
namespace = "kv"
arrivals.poisson = "0.1/s"
mix = { write = 1 }
[sweep]
"namespace.kv.cache.edge.ttl" = { from = "1s", to = "16s", steps = 5, scale = "log" }
[solve]
minimise = 'origin_requests{op="read"}'
"#;

fn solve(text: &str, gate: &str, more: &str) -> (Folder, crate::edgelag::Ran) {
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder
        .edgelag(&format!("solve s.toml {more}"))
        .set(&format!("gates=['{gate}']"))
        .run();
    (folder, ran)
}

/// With an uncertain write rate μ, the TTL with the fewest requests differs between futures. By the
/// formulas above, for μ in the middle of 20 equal parts of its law: a TTL of 2 s keeps stale reads
/// below 27 % in all futures and is the best in 40 %; TTLs of 4 and 8 s do so in 60 and 40 %. There
/// are 0.4, 0.222 and 0.118 requests per second.
#[test]
fn the_safest_point_is_good_in_most_futures() {
    let text = TTL
        .replace(
            "\"0.1/s\"",
            "{ low = \"0.05/s\", mid = \"0.1/s\", high = \"0.4/s\" }",
        )
        .replace("1000s", "4000s")
        .replace("trials = 16", "trials = 20");
    let (_, ran) = solve(&text, "stale_rate{op=\"read\"} < 27%", "");
    let output = ran
        .stdout()
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert!(
        output.contains("wrong: ttl=2s meets all gates in 100 % of the futures"),
        "{output}"
    );
    let (_, regrets) = output.split_once("If the forecast is wrong meets").unwrap();
    // Shares of the futures in percent, and the mean regret. Chance may move one future.
    for (ttl, shares, regret) in [
        ("2s", [100.0, 40.0], 0.1485),
        ("4s", [60.0, 20.0], 0.0697),
        ("8s", [40.0, 40.0], 0.0),
    ] {
        let (_, row) = regrets.split_once(&format!("ttl={ttl} ")).unwrap();
        let found: Vec<f64> = row
            .split(' ')
            .filter_map(|word| word.parse().ok())
            .take(3)
            .collect();
        assert!(
            (found[0] - shares[0]).abs() <= 5.0 && (found[1] - shares[1]).abs() <= 5.0,
            "{ttl}: {found:?}"
        );
        assert!((found[2] - regret).abs() <= 0.01, "{ttl}: {found:?}");
    }
}

/// Each read from the replica takes a round trip, whose law has 14 of the middles of 20 equal parts
/// below 250 ms, and the mean 200 ms. The 42 reads of a trial are too few for a p99 with an
/// interval, but each future has its own.
#[test]
fn a_best_point_may_fail_in_some_futures() {
    let text = TTL
        .replace(
            "\"0s\"",
            "{ low = \"100ms\", mid = \"200ms\", high = \"300ms\" }",
        )
        .replace("1000s", "21s")
        .replace("trials = 16", "trials = 20");
    let (_, ran) = solve(&text, "latency{op=\"read\"}.p99 <= 250ms", "");
    let output = ran.exits(0).sentences();
    assert!(
        output.contains("meets all gates on average, and in 70 % of the futures: ttl="),
        "{output}"
    );
}

/// All keys are overwritten while a link is slow. With a TTL of an hour no read is fresh again
/// before the horizon, so this is worse than a TTL of 5 s. Eight trials are enough to show it (1 −
/// 2 · 0.5^8 exceeds the 98.3 % required at each of three interim analyses).
#[test]
fn points_without_recovery_rank_last() {
    let text = r#"seed = 5
trials = 16
horizon = "60s"
network.rtt.constant = "20ms"
[namespace.kv]
keys.count = 10
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "5s" }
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
[sweep]
"namespace.kv.cache.edge.ttl" = ["1h", "5s"]
[solve]
minimise = "recovery"
"#;
    let (folder, ran) = solve(text, "availability == 100%", "");
    let output = ran.exits(0).stdout();
    assert!(
        output.contains("Best that meets all gates: ttl=5s ("),
        "{output}"
    );
    let table = folder.text("results/s/solve.csv");
    let mut table = csv::Reader::from_reader(table.as_bytes());
    let rows: Vec<csv::StringRecord> = table.records().map(Result::unwrap).collect();
    let results: Vec<(&str, &str, &str)> = rows
        .iter()
        .map(|row| (&row[3], &row[8], &row[12]))
        .collect();
    assert_eq!(results[0], ("worse", "inf", "8"));
    assert_eq!((results[1].0, results[1].2), ("best", "16"));
}

/// The longest TTL with less than 22 % stale reads is 4 s. Longer ones get only as many trials as
/// needed to exclude them.
#[test]
fn the_longest_ttl_that_meets_a_bound() {
    let (folder, ran) = solve(TTL, "stale_rate < 22%", "");
    let output = ran.exits(0).sentences();
    assert!(
        output.contains("Best that meets all gates: ttl=4s (")
            && output.contains("the lowest read origin_requests"),
        "{output}"
    );
    let table = folder.text("results/s/solve.csv");
    let mut table = csv::Reader::from_reader(table.as_bytes());
    let rows: Vec<csv::StringRecord> = table.records().map(Result::unwrap).collect();
    let results: Vec<(&str, &str, &str)> =
        rows.iter().map(|row| (&row[2], &row[3], &row[4])).collect();
    assert_eq!(
        results,
        [
            ("1", "worse", "ttl=4s"),
            ("2", "worse", "ttl=4s"),
            ("4", "best", ""),
            ("8", "infeasible", "stale_rate < 22%"),
            ("16", "infeasible", "stale_rate < 22%"),
        ]
    );
    let trials: Vec<u32> = rows.iter().map(|row| row[12].parse().unwrap()).collect();
    assert_eq!(trials[2], 16, "the best has all trials");
    assert!(
        trials.iter().sum::<u32>() < 5 * 16,
        "the others have fewer: {trials:?}"
    );
    assert!(
        rows.iter().all(|row| &row[5] == "yes"),
        "less stale costs more: all are on the front"
    );
    let found: f64 = rows[2][8].parse().unwrap();
    assert!((found / (2.0 / 9.0) - 1.0).abs() < 0.02, "{found}");
    assert!(folder.names("results/s").contains(&"pareto.svg".to_owned()));
}

/// No TTL has less than 1 % stale reads; the shortest comes closest.
#[test]
fn a_gate_that_no_point_passes_is_infeasible() {
    let (_, ran) = solve(TTL, "stale_rate < 1%", "");
    let output = ran.exits(1).stdout().replace("\n  ", " ");
    let words = "infeasible: no point meets all gates; the closest, ttl=1s, fails `stale_rate < \
                 1%` with 3.";
    assert!(output.contains(words), "{output}");
}

/// A single trial has no intervals, so the result is inconclusive.
#[test]
fn one_trial_is_inconclusive() {
    let (_, ran) = solve(TTL, "stale_rate < 22%", "--trials 1 --format json");
    let json: Value = serde_json::from_str(&ran.exits(3).stdout()).unwrap();
    assert_eq!(json["solve"]["answer"], "inconclusive");
}

/// Near the bound, a point may look feasible after four trials by chance. With this seed the longer
/// TTL does, and the shorter one is set aside as worse. When the longer one then misses the gate,
/// the search returns to the shorter one, which passes.
#[test]
#[ignore = "slow: 8 s"]
fn points_set_aside_return_if_a_better_one_fails() {
    let text = r#"trials = 64
warmup = "1s"
horizon = "11s"
[namespace.kv]
keys.count = 5
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.users]
at = "FRA"
namespace = "kv"
arrivals.poisson = "20/s"
mix = { read = 0.95, write = 0.05 }
[sweep]
"namespace.kv.cache.edge.ttl" = ["200ms", "500ms"]
[solve]
minimise = 'origin_requests'
"#;
    let (folder, ran) = solve(text, r#"stale_rate{op="read"} < 2.4%"#, "--seed 5");
    let output = ran.exits(0).stdout();
    assert!(
        output.contains("Best that meets all gates: ttl=200ms ("),
        "{output}"
    );
    let table = folder.text("results/s/solve.csv");
    let mut table = csv::Reader::from_reader(table.as_bytes());
    let rows: Vec<csv::StringRecord> = table.records().map(Result::unwrap).collect();
    let results: Vec<(&str, &str)> = rows.iter().map(|row| (&row[3], &row[12])).collect();
    assert_eq!(results, [("best", "64"), ("infeasible", "64")]);
}

#[test]
fn an_objective_without_results_is_refused() {
    let text = TTL.replace("origin_requests{op=\"read\"}", "cost");
    let folder = Folder::empty().file("s.toml", text);

    folder
        .edgelag("solve s.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: the objective `cost` in s.toml is not reported for any point: `kv` has no price

"#]]);
}

#[test]
fn results_do_not_depend_on_threads() {
    let bytes = |threads: &str| {
        solve(TTL, "stale_rate < 22%", threads)
            .0
            .results("results/s")
    };
    assert!(bytes("--threads 1") == bytes("--threads 3"));
}

/// Completed trials are kept, and the result is the same.
#[test]
fn an_interrupted_search_gives_the_same_results() {
    let expected = solve(TTL, "stale_rate < 22%", "").0.results("results/s");
    let folder = Folder::empty().file("s.toml", TTL);
    let command = || {
        folder
            .edgelag("solve s.toml")
            .set("gates=['stale_rate < 22%']")
    };
    finish_after_kills(&folder, command, 8_000);
    assert!(folder.results("results/s") == expected, "the bytes differ");
    assert!(
        !folder
            .names("results/s")
            .contains(&"trials.edgelag".to_owned()),
        "they are in the results"
    );
}

/// Error messages, exact if the wording matters.
#[test]
fn invalid_searches_are_reported() {
    let says = |text: String, expected: Inline| {
        Folder::empty()
            .file("s.toml", text)
            .edgelag("solve s.toml")
            .run()
            .exits(2)
            .stderr_eq(expected);
    };
    let wanted = "minimise = 'origin_requests{op=\"read\"}'";
    says(
        TTL.replace(wanted, ""),
        str![[r#"
error: expected one of `minimise`, `maximise`, found an empty table
  --> s.toml:23:1
   |
23 | [solve]
   | ^^^^^^^ the value of `solve`

"#]],
    );
    says(
        TTL.replace("[solve]\n", "").replace(wanted, ""),
        str![[r#"
error: s.toml has no [solve] table
  = help: add an objective, e.g. [solve] minimise = 'latency{op="read"}.p99'

"#]],
    );
    says(
        TTL[..TTL.find("[sweep]").unwrap()].to_owned(),
        str![[r#"
error: s.toml has no [sweep] table
  = help: add lists or ranges of values: [sweep] "namespace.kv.cache.edge.ttl" = ["10s", "60s"]

"#]],
    );
    says(
        TTL.replace("origin_requests{op=\"read\"}", "latency.p99"),
        str![[r#"
error: this metric is reported for more than one operation
  --> s.toml:24:13
   |
24 | minimise = 'latency.p99'
   |             ^^^^^^^^^^^
   |
   = help: select one: op="read" or "write" or "update" or "delete" or "list"
   = help: this error is at the point ttl=1s of the sweep

"#]],
    );
    says(
        TTL.replace("origin_requests{op=\"read\"}", "latnecy{op=\"read\"}"),
        str![[r#"
error: unknown metric `latnecy`
  --> s.toml:24:13
   |
24 | minimise = 'latnecy{op="read"}'
   |             ^^^^^^^
   |
   = help: did you mean `latency`?
   = help: this error is at the point ttl=1s of the sweep

"#]],
    );
    says(
        TTL.replace(
            "origin_requests{op=\"read\"}",
            "stale_rate{op=\"read\"} < 1%",
        ),
        str![[r#"
error: unexpected text after the metric
  --> s.toml:24:35
   |
24 | minimise = 'stale_rate{op="read"} < 1%'
   |                                   ^^^^
   |
   = help: this error is at the point ttl=1s of the sweep

"#]],
    );
}
