//! Tests scenario and variant comparisons: common random numbers, reported differences, and invalid
//! input.

mod mistakes;
mod one_summary;
mod systems;

use indoc::{formatdoc, indoc};
use serde_json::Value;
use snapbox::str;

use edgelag_experiment::{self as experiment, CaseTrials};
use edgelag_model::workload::OpKind;
use edgelag_scenario::{self as scenario, Scenario, WorkloadPolicy};
use edgelag_sim::counters::NamespaceCounters;
use edgelag_test_support::lab::{self, run_cases};
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::{TableRow, TestDir};

const HEADER: &str = "namespace,location,op,metric,stat,unit,a,b,value_a,value_b,difference,\
                      ci_lo,ci_hi,verdict,phase";

/// Appends `extra_toml` to the small scenario.
fn small_with(extra_toml: &str) -> String {
    format!("{SMALL}{extra_toml}")
}

/// Two uncached variants: a partial quorum and a strict quorum.
const QUORUMS: &str = r#"
[variant.weak]
"namespace.kv.cache" = {}
"namespace.kv.replication" = { quorum = { r = 1, w = 1 } }
[variant.strict]
"namespace.kv.cache" = {}
"namespace.kv.replication" = { quorum = { r = 2, w = 2 } }
"#;

/// Reads `comparison.csv` from `results_dir`, asserting that it has the expected header.
#[track_caller]
fn read_comparison(dir: &TestDir, results_dir: &str) -> Vec<TableRow> {
    let name = format!("{results_dir}/comparison.csv");
    assert_eq!(dir.text(&name).lines().next(), Some(HEADER));
    dir.table(&name)
}

/// Returns whether `row` reports `metric` for reads across all locations.
fn is_global_read_row(row: &TableRow, metric: &str) -> bool {
    row["location"] == "*" && row["op"] == "read" && row["metric"] == metric
}

#[test]
fn identical_variants_differ_by_exactly_zero() {
    let twins = small_with("[variant.a]\n[variant.b]\n");
    let dir = TestDir::with_small().file("twins.toml", twins);
    for (args, out) in [
        ("small.toml small.toml", "small-vs-small-2"),
        ("twins.toml", "twins"),
    ] {
        let output = dir.edgelag(&format!("run {args} -v")).run().exits(0);
        let warning = if out == "twins" {
            "warning: the variants `a` and `b` are identical\n"
        } else {
            ""
        };
        assert_eq!(output.stderr(), warning);

        let rows = read_comparison(&dir, &format!("results/{out}"));
        assert!(rows.len() > 50, "{}", rows.len());
        for row in rows {
            assert_eq!(row["value_a"], row["value_b"], "{row:?}");
            assert_eq!(row["difference"], "0", "{row:?}");
            assert!(["0", ""].contains(&row["ci_lo"].as_str()), "{row:?}");
            assert_eq!(row["ci_lo"], row["ci_hi"], "{row:?}");
            assert_eq!(row["verdict"], "identical", "{row:?}");
        }

        assert!(
            output.stdout().contains("\n\nIn both cases, "),
            "{}",
            output.stdout()
        );
    }
}

/// Operation counts for one trial.
#[derive(Debug, Default, PartialEq)]
struct Arrivals {
    /// One count per client location and operation kind, in the case's location order.
    by_location: Vec<u64>,
    reads_by_time: Vec<u64>,
    writes_by_time: Vec<u64>,
}

fn arrivals(counters: &NamespaceCounters) -> Arrivals {
    let mut arrivals = Arrivals::default();
    for location in counters.locations.iter().flatten() {
        let counts = OpKind::ALL.map(|op| location.op(op).latency.count());
        arrivals.by_location.extend(counts);
    }
    for (slice, reads) in counters.timeline.iter().zip(&counters.all.timeline) {
        arrivals.reads_by_time.push(reads.stale.of);
        arrivals.writes_by_time.push(slice.counts.writes);
    }
    arrivals
}

/// Loads the small scenario plus `variants` with the `backbone` network profile, which has random
/// delays.
fn load_on_backbone(variants: &str) -> Scenario {
    lab::load_with(
        &small_with(variants),
        &["network.rtt.geo.profile=backbone".to_owned()],
    )
}

/// Common random numbers give every variant the same operations, even though the variants differ in
/// caching, replication policy, and replica locations.
#[test]
fn variants_share_arrivals() {
    let scenario = load_on_backbone(indoc! {r#"
        [variant.cached]
        [variant.strict]
        "namespace.kv.cache" = {}
        "namespace.kv.replication.quorum" = { r = 2, w = 2 }
        [variant.primary]
        "namespace.kv.replication" = { primary-backup = { primary = "IAD" } }
        "namespace.kv.replicas" = ["IAD", "GRU"]
        [variant.preset]
        system = "primary-backup"
        "namespace.kv.replication.primary-backup.lag" = "100ms"
    "#});

    let case_trials = run_cases(&scenario);
    for other in &case_trials[1..] {
        assert_eq!(other.numbers, [0, 1, 2, 3]);
        for (first_trial, other_trial) in case_trials[0].trials.iter().zip(&other.trials) {
            let expected = arrivals(&first_trial.namespaces[0]);
            assert_eq!(
                arrivals(&other_trial.namespaces[0]),
                expected,
                "{}",
                other.case.label
            );
            assert!(expected.by_location.iter().sum::<u64>() > 500);
        }
    }
}

/// Returns the total write latency per trial.
fn write_latency_sums(case_trials: &CaseTrials) -> Vec<u128> {
    case_trials
        .trials
        .iter()
        .map(|trial| trial.namespaces[0].all.op(OpKind::Write).latency.sum())
        .collect()
}

/// Both variants must draw the same link delays, so removing the cache, which writes bypass, can't
/// change write latency.
#[test]
fn variants_share_link_delays() {
    let scenario = load_on_backbone(indoc! {r#"
        [variant.one]
        "namespace.kv.replication.quorum.w" = 2
        [variant.two]
        "namespace.kv.replication.quorum.w" = 2
        "namespace.kv.cache" = {}
    "#});
    let case_trials = run_cases(&scenario);
    assert_eq!(
        write_latency_sums(&case_trials[0]),
        write_latency_sums(&case_trials[1])
    );
}

/// Finds the JSON comparison row that reports `metric` and `stat` for reads across all locations.
#[track_caller]
fn global_read_row<'a>(rows: &'a [Value], metric: &str, stat: &str) -> &'a Value {
    rows.iter()
        .filter(|row| row["location"] == "*" && row["op"] == "read")
        .find(|row| row["metric"] == metric && row["stat"] == stat)
        .unwrap_or_else(|| panic!("no {metric}"))
}

#[test]
fn verdicts_appear_in_text_tables_and_json() {
    let dir = TestDir::empty().file("q.toml", small_with(QUORUMS));
    let output = dir.edgelag("run q.toml -v").run().exits(0).no_stderr();
    let stdout = output.stdout();

    for line in [
        "With weak, ~1.4% of reads are stale (cause: replication lag); never with strict\n",
        "Run      4 trials of 22 s\n",
        "Report   results/q/report.html\n",
    ] {
        assert!(stdout.contains(line), "`{line}` is not in:\n{stdout}");
    }

    let json = dir
        .edgelag("run q.toml --format json")
        .run()
        .exits(0)
        .no_stderr()
        .stdout();
    let document: Value = serde_json::from_str(&json).expect("it is JSON");
    assert_eq!(document["seed"], 7);
    assert_eq!(document["trials"], 4);
    assert_eq!(document["variants"], serde_json::json!(["weak", "strict"]));

    let rows = document["comparison"].as_array().unwrap();
    let table = read_comparison(&dir, "results/q");
    assert_eq!(rows.len(), table.len());

    let stale = global_read_row(rows, "stale_rate", "rate");
    let number = |key: &str| stale[key].as_f64().unwrap();
    assert_eq!(stale["verdict"], "b lower");
    assert_eq!(number("difference"), number("value_b") - number("value_a"));
    assert!(number("ci_lo") < number("difference"));
    assert!(number("ci_hi") < 0.0);

    assert_eq!(
        global_read_row(rows, "latency", "p50")["verdict"],
        "b higher"
    );
    assert_eq!(
        global_read_row(rows, "fresh_at_commit", "rate")["verdict"],
        "b higher"
    );
    assert_eq!(
        global_read_row(rows, "throughput", "rate")["verdict"],
        "identical",
        "they are the same operations"
    );

    // `comparison.csv` must agree with `summary.csv`.
    let summary = dir.table("results/q/summary.csv");
    let comparison_row = table
        .iter()
        .find(|row| is_global_read_row(row, "stale_rate"))
        .unwrap();
    for (case, column) in [("weak", "value_a"), ("strict", "value_b")] {
        let summary_row = summary
            .iter()
            .find(|row| row["case"] == case && is_global_read_row(row, "stale_rate"));
        assert_eq!(comparison_row[column], summary_row.unwrap()["value"]);
    }
}

#[test]
fn only_significant_differences_have_direction() {
    let text = small_with(indoc! {r#"
        [variant.usual]
        [variant.busy]
        "client.users.arrivals" = { poisson = "60/s" }
        [variant.alike]
        namespace.kv.cache.edge.ttl = "2001ms"
    "#});

    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("run s.toml").run().exits(0).no_stderr();
    let rows = read_comparison(&dir, "results/s");
    let row_for = |variant: &str, metric: &str| {
        rows.iter()
            .find(|row| row["b"] == variant && is_global_read_row(row, metric))
            .unwrap_or_else(|| panic!("no {metric} of {variant}"))
    };

    for metric in ["throughput", "origin_requests", "hit_ratio"] {
        assert_eq!(row_for("busy", metric)["verdict"], "b higher", "{metric}");
    }

    let alike = row_for("alike", "stale_rate");
    assert_eq!(alike["verdict"], "no significant difference");
}

#[test]
fn comparison_is_independent_of_thread_count() {
    let dir = TestDir::empty().file("q.toml", small_with(QUORUMS));
    dir.edgelag("run q.toml --threads 1 -o one -q")
        .run()
        .exits(0)
        .no_stdout();
    dir.edgelag("run q.toml --threads 2 -o two -q")
        .run()
        .exits(0)
        .no_stdout();

    let one = dir.results("one");
    let two = dir.results("two");
    assert!(one.iter().any(|(name, _)| name == "comparison.csv"));

    for ((name, a), (other, b)) in one.iter().zip(&two) {
        assert!(name == other && a == b, "{name} differs from {other}");
    }
    assert_eq!(one.len(), two.len());
}

/// Collects the string field `key` from each object in a JSON array.
fn string_fields<'a>(list: &'a Value, key: &str) -> Vec<&'a str> {
    let entries = list.as_array().unwrap();
    entries
        .iter()
        .map(|entry| entry[key].as_str().unwrap())
        .collect()
}

/// Returns the rows that start with `prefix`, with the prefix stripped.
fn rows_with_prefix(prefix: &str, table: &str) -> Vec<String> {
    table
        .lines()
        .filter_map(|row| row.strip_prefix(prefix))
        .map(str::to_owned)
        .collect()
}

/// `run.json` stores each variant's resolved scenario, which must reproduce that variant's results
/// when run on its own.
#[test]
fn manifest_reproduces_each_variant() {
    let text = small_with(indoc! {r#"
        [variant.own]
        [variant.preset]
        system = "workers-kv"
        "namespace.kv.cache.edge.ttl" = "20s"
    "#})
    .replace("replicas = [\"FRA\", \"IAD\", \"SIN\"]\n", "")
    .replace("replication.quorum = { r = 1, w = 2 }\n", "")
    .replace("[variant.own]", "[variant.own]\nreplicas = ['FRA']");
    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("run s.toml --trials 3 --set duration=12s --set network.rtt.geo.profile=backbone")
        .run()
        .exits(0);

    let manifest = dir.json("results/s/run.json");
    assert_eq!(
        string_fields(&manifest["cases"], "case"),
        string_fields(&manifest["variants"], "name")
    );

    let resolved = manifest["variants"][1]["resolved"].as_str().unwrap();
    assert!(
        resolved.contains("[namespace.kv.cache.upper]"),
        "{resolved}"
    );

    let rerun_dir = TestDir::empty().file("preset.toml", resolved);
    rerun_dir.edgelag("run preset.toml").run().exits(0);

    let standalone_rows =
        rows_with_prefix("preset,,", &rerun_dir.text("results/preset/summary.csv"));
    let variant_rows = rows_with_prefix("s,preset,", &dir.text("results/s/summary.csv"));
    assert!(!standalone_rows.is_empty());
    assert_eq!(variant_rows, standalone_rows);
}

/// Creates a directory with `small.toml` and `other.toml`, which differ in seed, trial count, and
/// TTL.
fn two_files() -> TestDir {
    let other = SMALL
        .replace("seed = 7\ntrials = 4\n", "seed = 8\ntrials = 9\n")
        .replace(r#"ttl = "2s""#, r#"ttl = "1s""#);
    TestDir::with_small().file("other.toml", other)
}

#[test]
fn all_files_use_seed_from_first_file() {
    let dir = two_files();
    let output = dir.edgelag("run small.toml other.toml").run().exits(0);
    assert_text(
        output.stderr(),
        str![[r#"
note: all variants run with `seed` = 7, the value of `small`; `other` has 8

"#]],
    );

    let manifest = dir.json("results/small-vs-other/run.json");
    assert_eq!(manifest["cases"][1]["trials"], 9);
    assert!(
        manifest["variants"][1]["resolved"]
            .as_str()
            .unwrap()
            .starts_with("seed = 7\ntrials = 9\n")
    );
    assert!(
        manifest.get("resolved").is_none(),
        "there is no one scenario"
    );
}

#[test]
fn overrides_apply_to_all_files() {
    let dir = two_files();
    let settings = "--seed 3 --trials 2 --set namespace.kv.cache.edge.ttl=4s -o out";
    let output = dir
        .edgelag(&format!("run small.toml other.toml -v {settings}"))
        .run()
        .exits(0);
    assert_eq!(output.stderr(), "");
    assert!(
        output.stdout().contains("Run      2 trials of ")
            && dir.text("out/run.json").contains("\"seed\": 3"),
        "{}",
        output.stdout()
    );

    let rows = read_comparison(&dir, "out");
    assert!(
        rows.iter().all(|row| row["verdict"] == "identical"),
        "the setting makes them the same"
    );
}

#[test]
fn compares_files_at_common_locations() {
    let dir = TestDir::with_small().with_cards();
    let output = dir
        .edgelag("run cards/dynamo-quorum.toml small.toml --trials 2 --allow-different-workloads")
        .run()
        .exits(0);
    assert_eq!(
        output.stderr(),
        "note: all variants run with `seed` = 1, the value of `dynamo-quorum`; `small` has 7\n\
         note: the variants are measured over different periods: `dynamo-quorum` from 10 s to 130 \
         s, `small` from 2 s to 22 s\n"
    );

    let rows = read_comparison(&dir, "results/dynamo-quorum-vs-small");
    let mut locations: Vec<&str> = rows.iter().map(|row| row["location"].as_str()).collect();
    locations.sort_unstable();
    locations.dedup();
    assert_eq!(locations, ["*", "FRA", "SIN"]);
}

/// Every read takes one constant round trip, so any difference is statistically significant. The
/// summary should still mention only differences above 5%.
#[test]
fn summary_omits_small_differences() {
    let text = indoc! {r#"
        trials = 2
        duration = "20s"
        [namespace.kv]
        keys.count = 5
        replicas = ["IAD"]
        replication.single = {}
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "50/s"
        [variant.near]
        "network.rtt" = { constant = "100ms" }
        [variant.far]
        "network.rtt" = { constant = "FAR" }
    "#};

    for (far, summary) in [
        ("104ms", "In both cases, read latency p50 is 100–104 ms"),
        (
            "106ms",
            "With far, read latency p50 is 106 ms; 100 ms with near",
        ),
    ] {
        let dir = TestDir::empty().file("case.toml", text.replace("FAR", far));
        let output = dir.edgelag("run case.toml").run().exits(0);
        assert!(output.stdout().contains(summary), "{}", output.stdout());
    }
}

/// Overriding a swept key, or a table that contains it, must yield the same cases as if that sweep
/// axis didn't exist.
#[test]
fn override_replaces_sweep_axis() {
    let seeds = small_with("[sweep]\nseed = [3, 4]\n");
    let cases_for = |text: &str, setting: &str| {
        let scenario = edgelag_test_support::lab::load_with(text, &[setting.to_owned()]);
        format!("{:?}", scenario.cases)
    };

    for key in [
        "'namespace.kv.cache.edge.ttl'",
        "namespace.kv.cache.edge.ttl",
    ] {
        let both = format!("{seeds}{key} = ['1s', '2s']\n");
        for setting in [
            "ttl=3s",
            "namespace.kv.cache.edge={ ttl = '3s' }",
            "namespace.kv.cache.edge=off",
        ] {
            assert_eq!(cases_for(&both, setting), cases_for(&seeds, setting));
        }
    }
}

#[test]
fn override_keeps_other_keys_in_joint_axis() {
    for name in ["x", "x.y", "'x.y'"] {
        let axis = "{ keys = ['seed', 'trials'], values = [3, 4] }";
        let text = small_with(&format!("[sweep]\n{name} = {axis}\n"));
        let cases = edgelag_test_support::lab::load_with(&text, &["trials=9".to_owned()]).cases;

        let values: Vec<_> = cases
            .iter()
            .map(|case| (case.seed, case.plan.rounds.first()))
            .collect();
        assert_eq!(values, [(3, 9), (4, 9)]);
    }
}

#[test]
fn override_pins_swept_table() {
    let text = small_with("[sweep]\nnamespace.kv.cache.edge = [{ ttl = '1s' }, { ttl = '2s' }]\n");
    let scenario = edgelag_test_support::lab::load_with(&text, &["ttl=3s".to_owned()]);
    assert_eq!(scenario.cases.len(), 1);
}

#[test]
fn rejects_key_both_set_and_varied() {
    TestDir::with_small()
        .edgelag("check small.toml --vary ttl=1s,2s --set ttl=3s")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `namespace.kv.cache.edge.ttl` is both set and varied
 --> --vary:1:1
  |
1 | ttl=1s,2s
  | ^^^
  |
  = help: list all of its values in one place

"#]]);
}

/// A comparison matches namespaces by name and lists any unmatched ones in a note.
#[test]
fn reports_unmatched_namespaces() {
    let second = indoc! {r#"
        [namespace.log]
        keys.count = 5
        replicas = ["IAD"]
        replication.quorum = { r = 1, w = 1 }
    "#};
    let dir = TestDir::with_small().file("two.toml", small_with(second));
    let output = dir.edgelag("run small.toml two.toml").run().exits(0);
    assert_text(
        output.stderr(),
        str![[r#"
note: not compared, because the other variant has no namespace of that name: `log` of `two`

"#]],
    );

    let rows = read_comparison(&dir, "results/small-vs-two");
    assert!(rows.iter().all(|row| row["namespace"] == "kv"));
}

#[test]
fn run_and_check_treat_variants_as_cases() {
    let dir = TestDir::empty().file("q.toml", small_with(QUORUMS));
    dir.edgelag("run q.toml").run().exits(0).no_stderr();
    let files = dir.file_names("results/q");
    assert!(files.contains(&"comparison.csv".to_owned()));

    let stdout = dir
        .edgelag("check q.toml")
        .run()
        .exits(0)
        .no_stderr()
        .stdout();
    assert!(stdout.contains("2 cases"), "{stdout}");
    assert!(stdout.ends_with("  weak\n  strict\n"), "{stdout}");

    // `--set` can target a single variant.
    dir.edgelag(
        "run q.toml -o out --set \
             variant.weak.\"namespace.kv.replication\"={quorum={r=2,w=2}}",
    )
    .run()
    .exits(0);
    let rows = read_comparison(&dir, "out");
    assert!(rows.iter().all(|row| row["verdict"] == "identical"));
}

#[test]
fn library_compares_in_memory_scenarios() {
    let no_files = |_: &str| Err("there are no files here".to_owned());
    let text = |name| scenario::SourceText {
        name,
        path: name,
        bytes: SMALL.as_bytes(),
        files: &no_files,
    };
    let scenario =
        scenario::load_side_by_side(&[text("a"), text("b"), text("c")], &[], WorkloadPolicy::Any)
            .unwrap();
    let case_trials = run_cases(&scenario);
    let comparison = experiment::compare(&case_trials, &experiment::summarize(&case_trials));

    assert!(
        comparison
            .rows
            .iter()
            .all(|row| row.difference.value == 0.0)
    );
    assert_eq!(comparison.rows.last().unwrap().b.case, "c");
}

#[test]
fn overrides_take_precedence_over_variants() {
    let ttl = "namespace.kv.cache.edge.ttl";
    let text = small_with(&formatdoc! {"
        [variant.a]
        {ttl} = '1s'
        [variant.b]
        {ttl} = '5s'
    "});
    let scenario = lab::load_with(&text, &[format!("{ttl}=30s")]);

    assert_eq!(scenario.cases.len(), 2);
    for case in &scenario.cases {
        let edge = case.namespaces[0].edge.as_ref().expect("it has a cache");
        assert_eq!(edge.ttl.mean.as_secs_f64(), 30.0, "{}", case.label);
    }
}

#[test]
fn compares_swept_file_with_plain_file() {
    let sweep = "[sweep]\n\"namespace.kv.cache.edge.ttl\" = [\"1s\", \"2s\"]\n";
    let dir = TestDir::with_small().file("swept.toml", small_with(sweep));

    let output = dir.edgelag("run small.toml swept.toml -o out").run();
    output.exits(0);
    assert_eq!(
        string_fields(&dir.json("out/run.json")["cases"], "case"),
        ["small", "swept ttl=1s", "swept ttl=2s"]
    );
}
