//! End-to-end tests for the `edgelag why` command.

use std::fs;

use indoc::{formatdoc, indoc};
use serde_json::Value;
use snapbox::str;

use edgelag_test_support::repository::has_extension;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, assert_text_like, stored};

use crate::edgelag::TestDir;

const RESULTS: &str = "results/small";

/// Asserts that the manifest lists exactly the files in [`RESULTS`], apart from itself.
#[track_caller]
fn assert_manifest_is_complete(dir: &TestDir) {
    let files = dir.json("results/small/run.json")["files"].clone();
    let mut manifest_files: Vec<String> = serde_json::from_value(files).unwrap();
    manifest_files.push("run.json".to_owned());
    manifest_files.sort();
    assert_eq!(manifest_files, dir.file_names(RESULTS));
}

fn has_result(dir: &TestDir, name: &str) -> bool {
    dir.join(RESULTS).join(name).exists()
}

/// Runs `why` with `options` and returns the `reads` array from its JSON output.
#[track_caller]
fn explained_reads(dir: &TestDir, options: &str) -> Vec<Value> {
    let command = format!("why small.toml --force -o out --format json {options}");
    let output = dir.edgelag(&command).run().exits(0).json();
    output["reads"].as_array().unwrap().clone()
}

/// `why` adds its files to the results manifest. A later `why` replaces them, and a later `run`
/// deletes them.
#[test]
#[ignore = "slow"]
fn manifest_tracks_explanation_files() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q").run().exits(0);
    let before = dir.results("results/small");
    let output = dir
        .edgelag("why results/small --count 2")
        .run()
        .exits(0)
        .stdout();
    assert!(
        output.contains("The trial's stalest read")
            && output.contains("files written to results/small"),
        "{output}"
    );

    assert!(has_result(&dir, "why.csv") && has_result(&dir, "why-2.svg"));
    assert_manifest_is_complete(&dir);
    for (name, bytes) in &before {
        if name == "run.json" || name == "report.html" {
            continue;
        }
        assert!(
            dir.bytes(&format!("results/small/{name}")) == *bytes,
            "{name}"
        );
    }

    let page = dir.text("results/small/report.html");
    assert!(page.contains("purge on each write: "));
    dir.edgelag("report results/small").run().exits(0);
    assert!(dir.text("results/small/report.html") == page);

    dir.edgelag("why results/small --at 10s").run().exits(0);
    assert!(has_result(&dir, "why-1.svg") && !has_result(&dir, "why-2.svg"));
    assert_manifest_is_complete(&dir);

    let page = dir.text("results/small/report.html");
    assert_eq!(page.matches("purge on each write: <code>").count(), 1);

    dir.edgelag("run small.toml -q").run().exits(0);
    assert_eq!(dir.results("results/small"), before);
}

/// `why` gives the same explanation for a scenario file as for its results directory, and a later
/// `run` can reuse that directory.
#[test]
#[ignore = "slow"]
fn explains_scenario_without_prior_run() {
    let dir = TestDir::with_small();
    let output = dir.edgelag("why small.toml").run().exits(0).stdout();
    assert_text(&output, stored("why/small_scenario"));

    assert_manifest_is_complete(&dir);
    let table = dir.text("results/small/why.csv");
    let page = dir.text("results/small/report.html");
    assert!(page.contains("Reads are stale because"));

    let second_output = dir.edgelag("why results/small").run().exits(0).stdout();
    assert_eq!(second_output, output);
    assert_eq!(dir.text("results/small/why.csv"), table);

    // `run` explains one read too, but suggests no fixes.
    dir.edgelag("run small.toml -q").run().exits(0);
    assert!(!has_result(&dir, "why-2.svg"));
    let page = dir.text("results/small/report.html");
    assert!(!page.contains("purge on each write: "));

    dir.edgelag("why small.toml --seed 8")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: results/small contains results from a different scenario or settings
  = help: choose another folder with --out, or replace run.json and the report there with --force

"#]]);
    dir.edgelag("why small.toml --seed 8 -o other -q")
        .run()
        .exits(0)
        .no_stdout();
    assert!(dir.file_names("other").contains(&"why-1.svg".to_owned()));
}

#[test]
#[ignore = "slow"]
fn selects_read_by_location_key_and_time() {
    let dir = TestDir::with_small();
    let read = &explained_reads(&dir, "--each-cause")[0];
    assert_eq!(read["pick"], read["cause"]);

    let micros = read["begun_ns"].as_u64().unwrap() / 1_000;
    let location = read["location"].as_str().unwrap();
    let options = format!(
        "--location {location} --key {} --at {micros}us",
        read["key"]
    );
    let [selected_read] = &explained_reads(&dir, &options)[..] else {
        panic!("one read is selected");
    };

    assert_eq!(selected_read["pick"], "chosen");
    for field in ["begun_ns", "stale_by_ns", "missed", "story"] {
        assert_eq!(selected_read[field], read[field]);
    }
}

/// With W = 2, only two acks count, even though the third arrives at the same instant as the
/// second.
#[test]
fn lists_only_acks_needed_for_quorum() {
    let read = &explained_reads(&TestDir::with_small(), "--each-cause")[0];
    assert_eq!(
        read["missed"]["acknowledged_by"].as_array().unwrap().len(),
        2
    );
}

/// Trace keys are identified by name, even if the name is a number. The read of `7` at 3 s is stale
/// because it misses the write at 2 s.
#[test]
fn identifies_trace_keys_by_name() {
    let text = indoc! {r#"
        trials = 1
        duration = "9s"
        start = "cold"
        [namespace.kv]
        replicas = ["FRA"]
        replication.single = {}
        cache.edge.ttl = "5s"
        [client.users]
        at = "FRA"
        namespace = "kv"
        trace = { file = "t.csv", start = "0" }
    "#};

    let rows = indoc! {"
        time,key,op
        1,8,get
        1,7,get
        2,7,set
        3,7,get
    "};

    let dir = TestDir::empty().file("case.toml", text).file("t.csv", rows);
    for key in ["", " --key 7"] {
        let run = dir.edgelag(&format!("why case.toml{key}")).run().exits(0);
        assert!(
            run.stdout().contains("key 7 in Frankfurt at 3.000 s"),
            "{}",
            run.stdout()
        );
    }

    let fresh = dir.edgelag("why case.toml --key 8").run().exits(0).stdout();
    assert_text(
        fresh,
        str![[r#"
No stale reads: all 1 measured reads of key 8 in trial 0 returned the newest
  version that was committed when they started, or a newer one.

"#]],
    );
}

/// `--at` accepts a timestamp from the trace. The cache fetches the key at 08:00:01, and the client
/// overwrites it a second later. A 5 s TTL makes the next three reads stale, while a 500 ms TTL
/// forces a refetch.
#[test]
fn selects_trace_read_by_timestamp() {
    let text = indoc! {r#"
        trials = 1
        duration = "9s"
        start = "cold"
        [namespace.kv]
        replicas = ["FRA"]
        replication.single = {}
        cache.edge.ttl = "5s"
        [client.users]
        at = "FRA"
        namespace = "kv"
        trace.file = "t.csv"
        [sweep]
        "namespace.kv.cache.edge.ttl" = ["500ms", "5s"]
    "#};

    let rows = indoc! {"
        time,key,op
        2026-03-02T08:00:01Z,7,get
        2026-03-02T08:00:02Z,7,set
        2026-03-02T08:00:03Z,7,get
        2026-03-02T08:00:04Z,7,get
        2026-03-02T08:00:05Z,7,get
    "};
    let dir = TestDir::empty().file("case.toml", text).file("t.csv", rows);

    let explanation = dir
        .edgelag("why case.toml --at 2026-03-02T08:00:04Z")
        .run()
        .exits(0)
        .stdout();

    assert!(
        explanation.contains("key 7 in Frankfurt at 3.000 s"),
        "{explanation}"
    );
    assert!(explanation.contains("write_through=1"), "{explanation}");

    // The Unix timestamp comes from GNU `date --date=2026-03-02T08:00:01Z +%s`.
    assert!(
        explanation.contains("0 s is 1772438401 s (2026-03-02T08:00:01Z) in t.csv\n"),
        "{explanation}"
    );
    assert_text(&explanation, stored("why/read_of_a_trace"));

    let before_trace = dir
        .edgelag("why case.toml --at 2026-03-02T08:00:00Z")
        .run()
        .exits(2);
    before_trace.stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more (2 of 2 points, first: ttl=500ms)
 --> case.toml:1:10
  |
1 | trials = 1
  |          ^
error: --at 2026-03-02T08:00:00Z: the trial covers only 9 s of t.csv, from 1772438401 s (2026-03-02T08:00:01Z)

"#]]);

    let during_warmup =
        dir.edgelag("why case.toml --at 2026-03-02T08:00:04Z --set warmup=3500ms -o near");
    let nearest = during_warmup.run().exits(0).stdout();
    assert!(
        nearest.contains("The stale read nearest to the requested time"),
        "{nearest}"
    );
}

/// Returns TOML for a cached namespace and a client that replays `{name}.csv` against it.
fn namespace_with_trace(name: &str) -> String {
    formatdoc! {r#"
        [namespace.{name}]
        replicas = ["FRA"]
        replication.single = {{}}
        cache.edge.ttl = "5s"
        [client.{name}]
        at = "FRA"
        namespace = "{name}"
        trace = {{ file = "{name}.csv", start = "0" }}
    "#}
}

/// Builds a trace with two stale reads: one for the given key and one for the key `both`.
fn trace_with_key(own_key: &str) -> String {
    formatdoc! {"
        time,key,op
        1,{own_key},get
        1,both,get
        2,{own_key},set
        2,both,set
        3,{own_key},get
        3,both,get
    "}
}

/// Key index 0 exists in both namespaces, so `why` must infer the namespace from the key name.
#[test]
fn key_name_selects_namespace() {
    let text = formatdoc! {r#"
        trials = 1
        duration = "9s"
        start = "cold"
        {a}{b}"#,
        a = namespace_with_trace("a"),
        b = namespace_with_trace("b"),
    };
    let dir = TestDir::empty()
        .file("case.toml", text)
        .file("a.csv", trace_with_key("x"))
        .file("b.csv", trace_with_key("-y"));

    for (key, expected) in [
        ("x", "key x of a"),
        ("-y", "key -y of b"),
        ("both --namespace b", "key both of b"),
    ] {
        let run = dir
            .edgelag(&format!("why case.toml --key {key}"))
            .run()
            .exits(0);
        assert!(run.stdout().contains(expected), "{}", run.stdout());
    }

    let mut messages = Transcript::default();
    for key in ["both", "1"] {
        dir.edgelag(&format!("why case.toml --key {key}"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, key);
    }
    messages.assert_eq(stored(
        "why/command/the_name_of_a_key_selects_its_namespace",
    ));
}

#[test]
fn rejects_invalid_queries() {
    let dir = TestDir::with_small();

    let mut messages = Transcript::default();
    for args in [
        "why small.toml --location FRB",
        "why small.toml --namespace k",
        "why small.toml --key 5",
        "why small.toml --at 5",
        "why small.toml --at 5s --each-cause",
        "why small.toml --trial 4",
        "why small.toml --location IAD",
        "why nothing.toml",
        "why .",
    ] {
        dir.edgelag(args)
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("why/command/invalid_requests_are_reported"));

    dir
        .edgelag("why small.toml")
        .set(r#"namespace.kv.conflicts="counter""#)
        .set("namespace.kv.cache={}")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: a history needs totally ordered versions for each key, but the replicas of namespace `kv` merge concurrent versions
  = help: set `conflicts = "arrival"` or a clock for this namespace

"#]]);
    assert_eq!(dir.file_names("."), ["small.toml"]);
}

/// A strict quorum never serves a stale read, so `why` reports that, succeeds, and writes no files.
#[test]
fn succeeds_without_stale_reads() {
    let dir = TestDir::with_small();
    let output = dir
        .edgelag("why small.toml")
        .set("namespace.kv.cache={}")
        .set("namespace.kv.replication.quorum.r=2")
        .run()
        .exits(0)
        .stdout();

    assert_text_like(
        output,
        str![[r#"
No stale reads: all [..] measured reads in trial 0 returned the newest version
  that was committed when they started, or a newer one.

"#]],
    );
    assert_eq!(dir.file_names("."), ["small.toml"]);
}

/// If a trial has no reads, `why` must say so rather than call them all fresh.
#[test]
fn reports_trial_without_reads() {
    let dir = TestDir::with_small();
    let output = dir
        .edgelag("why small.toml")
        .set("client.users.mix={ write = 1 }")
        .run()
        .exits(0);
    output.stdout_eq(str![[r#"
No reads to explain: no measured read in trial 0 succeeded.

"#]]);
}

#[test]
#[ignore = "slow"]
fn rejects_unusable_directory_with_hint() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q").run().exits(0);

    let mut old_manifest = dir.json("results/small/run.json");
    old_manifest.as_object_mut().unwrap().remove("title");
    fs::write(dir.join("results/small/run.json"), old_manifest.to_string()).unwrap();
    dir
        .edgelag("why results/small")
        .run()
        .exits(2)
        .no_stdout()
        .stderr_like(str![[r#"
error: in results/small: run.json: invalid, or written by another version of edgelag: missing field `title` at line 1 column [..]
  = help: run the scenario again, or choose another folder with --out

"#]]);

    assert!(!has_result(&dir, "why-2.svg"));

    dir.edgelag("why results/small -q -o other")
        .run()
        .exits(0)
        .no_stdout();
    dir.edgelag("why small.toml -o small.toml/x")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening small.toml/x: Not a directory (os error 20)
  = help: choose another folder with --out

"#]]);
    dir.edgelag("why small.toml -q --seed 8 -o other")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: other contains results from a different scenario or settings
  = help: choose another folder with --out, or replace run.json and the report there with --force

"#]]);
    dir.edgelag("why small.toml -q --seed 8 -o other --force")
        .run()
        .exits(0)
        .no_stdout();
}

#[test]
fn warns_on_version_or_fingerprint_mismatch() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q --trials 1 -o out")
        .run()
        .exits(0);

    let manifest_text = dir.text("out/run.json");
    let version = env!("CARGO_PKG_VERSION");
    fs::write(
        dir.join("out/run.json"),
        manifest_text.replacen(version, "0.0.1", 1),
    )
    .unwrap();
    dir.edgelag("why out").run().exits(0).stderr_eq(str![[r#"
warning: the results were written by edgelag 0.0.1, this is [VERSION]; trials may differ
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> small:2:10
  |
2 | trials = 1
  |          ^

"#]]);

    let mut manifest = dir.json("out/run.json");
    manifest["edgelag"] = version.into();
    manifest["cases"][0]["fingerprint"] = "0000000000000000".into();
    fs::write(dir.join("out/run.json"), manifest.to_string()).unwrap();
    dir.edgelag("why out").run().exits(0).stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> small:2:10
  |
2 | trials = 1
  |          ^
warning: the repeated trial differs from the one in the results folder; the explanation refers to the repeated trial
  = help: run the scenario again

"#]]);
}

/// User-supplied names must not allow injection into the terminal output, the CSV file, or the SVG
/// charts.
#[test]
#[ignore = "slow"]
fn escapes_malicious_names() {
    let names = [
        "<script>alert(1)</script>",
        r#"=HYPERLINK("http://x")"#,
        r#"🦀 & 'co' "x" مرحبا"#,
    ];
    let [a, b, c] = names.map(|name| format!("{name:?}"));
    let custom_locations = formatdoc! {"
        [locations.own.{a}]
        [locations.own.{b}]
        [locations.own.{c}]
        [network]"};
    let text = SMALL
        .replace("[network]", &custom_locations)
        .replace("\"FRA\"", &a)
        .replace("\"SIN\"", &b)
        .replace("\"IAD\"", &c)
        .replace("namespace.kv", &format!("namespace.{a}"))
        .replace(r#"namespace = "kv""#, &format!("namespace = {a}"));

    let dir = TestDir::empty().file("small.toml", text);
    let output = dir.edgelag("why small.toml").run().exits(0).stdout();
    assert!(
        output.contains(names[0]) && !output.contains('\u{1b}'),
        "{output}"
    );

    for row in dir.table("results/small/why.csv") {
        for cell in row.values() {
            assert!(!cell.starts_with(['=', '+', '-', '@']), "{cell}");
        }
    }

    let diagrams = dir
        .file_names("results/small")
        .into_iter()
        .filter(|name| has_extension(name, "svg"));
    for name in diagrams {
        let svg = dir.text(&format!("results/small/{name}"));
        assert!(!svg.contains("<script"), "{name}");
        // Every chart except `why-fixes.svg` includes location names.
        assert_eq!(
            svg.contains("&lt;script&gt;"),
            name != "why-fixes.svg",
            "{name}"
        );
        roxmltree::Document::parse(&svg).expect("it is well-formed");
    }

    // A suggested setting must still parse when it contains a malicious name.
    let json = dir
        .edgelag("why small.toml -o out --format json")
        .run()
        .exits(0)
        .json();
    let setting = json["fixes"][0]["settings"][0].as_str().unwrap();
    dir.edgelag("check small.toml").set(setting).run().exits(0);

    // The table's options can be pasted into a shell, and are no formula to a spreadsheet.
    let rows = dir.table("out/why.csv");
    assert!(
        rows.iter()
            .any(|row| row["settings"].starts_with(" --set "))
    );
}

/// `--count` sets how many reads `why` explains. It defaults to 1 and must be positive.
#[test]
#[ignore = "slow"]
fn count_option_limits_explained_reads() {
    let dir = TestDir::with_small();
    let count = |options: &str| explained_reads(&dir, options).len();

    assert_eq!(count(""), 1);
    assert_eq!(count("--count 2"), 2);
    assert_eq!(count("--each-cause"), count("--each-cause --count 9"));

    dir.edgelag("why small.toml --count 0")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: invalid value '0' for '--count <N>': 0 is not in 1..=4294967295

For more information, try '--help'.

"#]]);
}

/// With no prior run, the manifest records a `why` command that reproduces the same read selection.
#[test]
fn manifest_command_preserves_read_selection() {
    let dir = TestDir::with_small();
    let why = "why small.toml -q --each-cause --count 2 -o out";
    dir.edgelag(why).run().exits(0);

    let manifest = dir.text("out/run.json");
    assert!(manifest.contains("--count 2 --each-cause"), "{manifest}");
}
