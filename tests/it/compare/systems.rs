//! Tests running one workload on several systems, and rejecting comparisons across different
//! workloads.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::fixtures::workloads::WORKLOAD;

use crate::edgelag::TestDir;

/// A user-defined system, as opposed to a preset.
const STORE: &str = indoc! {r#"
    replicas = ["FRA", "IAD", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge.ttl = "2s"
"#};

/// Creates a directory with a workload in `app.toml` and a system in `small.toml`.
fn workload_and_store() -> TestDir {
    TestDir::empty()
        .file("app.toml", WORKLOAD)
        .file("small.toml", STORE)
}

/// `--on` and `sweep.system` must produce the same results for both presets and user-defined
/// systems.
#[test]
fn on_option_matches_system_sweep() {
    let listed = format!("{WORKLOAD}[sweep]\nsystem = [\"etcd\", \"mine.toml\"]\n");
    let dir = TestDir::empty()
        .file("app.toml", WORKLOAD)
        .file("listed.toml", listed)
        .file("mine.toml", STORE);
    dir.edgelag("run app.toml --on etcd,mine.toml -o a")
        .run()
        .exits(0)
        .no_stderr();
    dir.edgelag("run listed.toml -o b")
        .run()
        .exits(0)
        .no_stderr();

    let mut by_option = dir.table("a/summary.csv");
    let mut by_key = dir.table("b/summary.csv");
    for row in by_option.iter_mut().chain(&mut by_key) {
        row.remove("scenario");
    }
    assert_eq!(by_option, by_key);

    let manifest = dir.json("a/run.json");
    let command = manifest["command"].as_str().unwrap();
    assert!(command.contains(" --on etcd,mine.toml "), "{command}");
    dir.edgelag("why a --quiet").run().exits(0);
}

#[test]
fn system_comparison_keeps_scenario_results() {
    let dir = TestDir::empty()
        .file(
            "small.toml",
            WORKLOAD.replace("keys.count = 5", "keys = 5\nsystem = 'dynamo-quorum'"),
        )
        .file("other.toml", STORE);
    dir.edgelag("run small.toml -q").run().exits(0);
    let before = dir.text("results/small/summary.csv");
    dir.edgelag("run small.toml --on other.toml,etcd -q")
        .run()
        .exits(0);
    assert_eq!(dir.text("results/small/summary.csv"), before);
    assert_eq!(dir.file_names("results"), ["small", "small-on-systems"]);
}

#[test]
fn check_and_run_report_same_system_errors() {
    let dir = workload_and_store().file(
        "app.toml",
        format!("{WORKLOAD}[fault.cut]\nwhat.partition.at = \"SIN\"\nfor = \"0s\"\n"),
    );
    for systems in ["etcd", "etcd,small", "etcd,small.toml"] {
        let on = format!("app.toml --on {systems}");
        let check = dir.edgelag(&format!("check {on}")).run().exits(2).stderr();
        let run = dir.edgelag(&format!("run {on}")).run().exits(2).stderr();
        assert_eq!(check, run);
        assert!(check.starts_with("error: "), "{check}");
    }
}

/// `check --on` prints the same notes as `run --on`. With `--resolved`, it prints each system's
/// merged scenario.
#[test]
fn check_accepts_systems() {
    let dir = workload_and_store();
    let on = "app.toml --on etcd,small.toml --set duration=3s";
    let check = dir.edgelag(&format!("check {on}")).run().exits(0);
    let compare = dir.edgelag(&format!("run {on}")).run().exits(0);
    assert_eq!(check.stderr(), compare.stderr());
    assert!(
        check.stdout().contains(" · 2 cases · "),
        "{}",
        check.stdout()
    );
    assert!(
        compare.stdout().contains("\nReport "),
        "{}",
        compare.stdout()
    );

    let resolved = dir
        .edgelag(&format!("check {on} --resolved"))
        .run()
        .exits(0)
        .stdout();
    let scenarios: Vec<&str> = resolved
        .lines()
        .filter(|line| line.starts_with("# "))
        .collect();
    assert_eq!(scenarios, ["# etcd", "# small"]);
    assert!(resolved.contains("# small.toml, line "), "{resolved}");
}

/// Runs `check --on` with `systems` and returns the case names that it prints.
fn case_names(dir: &TestDir, systems: &str) -> Vec<String> {
    let stdout = dir
        .edgelag(&format!("check app.toml --on {systems}"))
        .run()
        .exits(0)
        .stdout();
    stdout
        .lines()
        .filter_map(|line| Some(line.strip_prefix("  ")?.to_owned()))
        .collect()
}

#[test]
fn disambiguates_system_names_by_path() {
    let dir = workload_and_store().file("etcd.toml", STORE);
    std::fs::create_dir(dir.join("old")).unwrap();
    let dir = dir.file("old/small.toml", STORE);
    assert_eq!(
        case_names(&dir, "old/small.toml,small.toml"),
        ["old/small", "small"]
    );
    assert_eq!(
        case_names(&dir, "etcd,./small.toml,old/../etcd.toml"),
        ["etcd", "small", "…/etcd"]
    );

    dir.edgelag("check app.toml --on small.toml,./small.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `small` is listed twice
 --> --on:1:21
  |
1 | system="small.toml","./small.toml"
  |                     ^^^^^^^^^^^^^^

"#]]);
}

/// `why` must still work after the workload's RTT matrix is deleted, because the results embed a
/// copy.
#[test]
fn results_embed_workload_files() {
    let text = format!("{WORKLOAD}[network]\nrtt.matrix = \"rtt.csv\"\n");
    let dir = workload_and_store()
        .file("app.toml", text)
        .file("other.toml", STORE)
        .file(
            "rtt.csv",
            indoc! {"
                from,to,rtt_ms
                FRA,SIN,150
                FRA,IAD,90
                IAD,SIN,220
            "},
        );

    dir.edgelag("run app.toml --on small.toml,other.toml -o out")
        .run()
        .exits(0);
    std::fs::remove_file(dir.join("rtt.csv")).unwrap();
    dir.edgelag("why out --quiet").run().exits(0);
}

#[test]
fn comparing_different_workloads_requires_opt_in() {
    let dir = TestDir::empty().with_cards();
    dir
        .edgelag("run cards/workers-kv.toml cards/dynamodb-mrec.toml cards/etcd.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `dynamodb-mrec` and `workers-kv` have different workloads
  --> cards/dynamodb-mrec.toml:12:9
   |
12 | edges = ["aws:us-east-1", "aws:eu-west-1", "aws:ap-northeast-1"]  # ASSUMPTION
   |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
   |
   = help: locations.edges: `["aws:us-east-1", "aws:eu-west-1", "aws:ap-northeast-1"]` in `dynamodb-mrec`, `["SEA", "SJC", "DFW", "ORD", "IAD", "GRU", "LHR", "FRA", "MAD", "JNB", "DXB", "BOM", "SIN", "HKG", "NRT", "SYD"]` in `workers-kv`
   = help: namespace.kv.keys: `{ count = 1000, popularity = { zipf = 0.99 } }` in `dynamodb-mrec`, `{ popularity = { hot-spot = { keys = 0.2, operations = 0.95 } }, count = 500, size = { lognormal = { median = "288B", sigma = 1.2 } } }` in `workers-kv`
   = help: client.users.arrivals: `{ poisson = "100/s" }` in `dynamodb-mrec`, `{ poisson = "20/s" }` in `workers-kv`
   = help: client.users.mix: `{ read = 0.95, write = 0.05 }` in `dynamodb-mrec`, `{ read = 0.999, update = 0.0009, delete = 0.0001 }` in `workers-kv`
   = help: to compare systems under one workload: edgelag run SCENARIO --on SYSTEM,SYSTEM
   = help: to compare them anyway: --allow-different-workloads

"#]]);
}

/// Returns the trailing comment on the first line that starts with `prefix`.
#[track_caller]
fn source_comment<'a>(prefix: &str, text: &'a str) -> &'a str {
    let Some(line) = text.lines().find(|line| line.starts_with(prefix)) else {
        panic!("{prefix}:\n{text}");
    };
    let (_, comment) = line.rsplit_once("# ").unwrap();
    comment
}

/// `check --resolved` annotates each value with its source: a file and line, or a command-line
/// option.
#[test]
fn merged_scenario_shows_value_sources() {
    let dir = TestDir::empty().file("app.toml", "extends = \"cards/etcd.toml\"\nseed = 9\n");
    let output = dir
        .edgelag("check app.toml --resolved --set trials=3")
        .run()
        .exits(0)
        .no_stderr();
    let text = output.stdout();

    assert_eq!(source_comment("seed = 9 ", &text), "app.toml, line 2");
    assert_eq!(source_comment("trials = 3 ", &text), "--set");
    assert!(source_comment("namespace.kv.replicas = ", &text).starts_with("preset:etcd, line "));

    let merged: toml::Table = text.parse().unwrap();
    assert_eq!(merged["seed"].as_integer(), Some(9));
}
