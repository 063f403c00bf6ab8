//! The command `edgelag why`.

use std::fs;

use indoc::{formatdoc, indoc};
use serde_json::Value;
use snapbox::str;

use edgelag_test_support::repository::has_extension;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, assert_text_like, stored};

use crate::edgelag::Folder;

const RESULTS: &str = "results/small";

/// Asserts that the manifest lists all other files of [`RESULTS`].
#[track_caller]
fn assert_all_are_listed(folder: &Folder) {
    let files = folder.json("results/small/run.json")["files"].clone();
    let mut listed: Vec<String> = serde_json::from_value(files).unwrap();
    listed.push("run.json".to_owned());
    listed.sort();
    assert_eq!(listed, folder.names(RESULTS));
}

fn has_result(folder: &Folder, name: &str) -> bool {
    folder.at(RESULTS).join(name).exists()
}

/// The reads that `why` explains with these options, as JSON.
#[track_caller]
fn explained_reads(folder: &Folder, options: &str) -> Vec<Value> {
    let command = format!("why small.toml --force -o out --format json {options}");
    let output = folder.edgelag(&command).run().exits(0).json();
    output["reads"].as_array().unwrap().clone()
}

/// Explanations in a results folder are listed in its manifest. The next explanation replaces them,
/// and the next run removes them.
#[test]
#[ignore = "slow"]
fn explanations_are_part_of_the_results() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q").run().exits(0);
    let before = folder.results("results/small");
    let output = folder
        .edgelag("why results/small --count 2")
        .run()
        .exits(0)
        .stdout();
    assert!(
        output.contains("The trial's stalest read")
            && output.contains("files written to results/small"),
        "{output}"
    );

    assert!(has_result(&folder, "why.csv") && has_result(&folder, "why-2.svg"));
    assert_all_are_listed(&folder);
    for (name, bytes) in &before {
        if name == "run.json" || name == "report.html" {
            continue;
        }
        assert!(
            folder.bytes(&format!("results/small/{name}")) == *bytes,
            "{name}"
        );
    }

    let page = folder.text("results/small/report.html");
    assert!(page.contains("purge on each write: "));
    folder.edgelag("report results/small").run().exits(0);
    assert!(folder.text("results/small/report.html") == page);

    folder.edgelag("why results/small --at 10s").run().exits(0);
    assert!(has_result(&folder, "why-1.svg") && !has_result(&folder, "why-2.svg"));
    assert_all_are_listed(&folder);

    let page = folder.text("results/small/report.html");
    assert_eq!(page.matches("purge on each write: <code>").count(), 1);

    folder.edgelag("run small.toml -q").run().exits(0);
    assert_eq!(folder.results("results/small"), before);
}

/// A scenario without results gives the same explanation, in a folder that a later run may use.
#[test]
#[ignore = "slow"]
fn a_scenario_is_explained_without_a_run() {
    let folder = Folder::with_small();
    let output = folder.edgelag("why small.toml").run().exits(0).stdout();
    assert_text(&output, stored("why/small_scenario"));

    assert_all_are_listed(&folder);
    let table = folder.text("results/small/why.csv");
    let page = folder.text("results/small/report.html");
    assert!(page.contains("Reads are stale because"));

    let again = folder.edgelag("why results/small").run().exits(0).stdout();
    assert_eq!(again, output);
    assert_eq!(folder.text("results/small/why.csv"), table);

    // The run explains one read itself, without fixes.
    folder.edgelag("run small.toml -q").run().exits(0);
    assert!(!has_result(&folder, "why-2.svg"));
    let page = folder.text("results/small/report.html");
    assert!(!page.contains("purge on each write: "));

    folder
        .edgelag("why small.toml --seed 8")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: results/small contains results from a different scenario or settings
  = help: choose another folder with --out, or replace run.json and the report there with --force

"#]]);
    folder
        .edgelag("why small.toml --seed 8 -o other -q")
        .run()
        .exits(0)
        .prints_nothing();
    assert!(folder.names("other").contains(&"why-1.svg".to_owned()));
}

#[test]
#[ignore = "slow"]
fn a_read_can_be_selected_by_its_properties() {
    let folder = Folder::with_small();
    let read = &explained_reads(&folder, "--each-cause")[0];
    assert_eq!(read["pick"], read["cause"]);

    let micros = read["begun_ns"].as_u64().unwrap() / 1_000;
    let location = read["location"].as_str().unwrap();
    let options = format!(
        "--location {location} --key {} --at {micros}us",
        read["key"]
    );
    let [same] = &explained_reads(&folder, &options)[..] else {
        panic!("one read is selected");
    };

    assert_eq!(same["pick"], "chosen");
    for field in ["begun_ns", "stale_by_ns", "missed", "story"] {
        assert_eq!(same[field], read[field]);
    }
}

/// W = 2, and the second and third acknowledgments arrive simultaneously.
#[test]
fn only_the_acknowledgments_that_a_write_needs_are_named() {
    let read = &explained_reads(&Folder::with_small(), "--each-cause")[0];
    assert_eq!(
        read["missed"]["acknowledged_by"].as_array().unwrap().len(),
        2
    );
}

/// Keys of a trace have names, which may be numbers. By hand: the read of `7` at 3 s returns what
/// was written before 2 s.
#[test]
fn keys_of_a_trace_are_named() {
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

    let folder = Folder::empty().file("case.toml", text).file("t.csv", rows);
    for key in ["", " --key 7"] {
        let run = folder
            .edgelag(&format!("why case.toml{key}"))
            .run()
            .exits(0);
        assert!(
            run.stdout().contains("key 7 in Frankfurt at 3.000 s"),
            "{}",
            run.stdout()
        );
    }

    let fresh = folder
        .edgelag("why case.toml --key 8")
        .run()
        .exits(0)
        .stdout();
    assert_text(
        fresh,
        str![[r#"
No stale reads: all 1 measured reads of key 8 in trial 0 returned the newest
  version that was committed when they started, or a newer one.

"#]],
    );
}

/// By hand: the cache fetches the key in the first second, and the client writes it in the next
/// one. With a TTL of 5 s, the three later reads are stale. With 500 ms, the cache fetches the key
/// again.
#[test]
fn a_read_of_a_trace_is_selected_by_its_time_there() {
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
    let folder = Folder::empty().file("case.toml", text).file("t.csv", rows);

    let explained = folder
        .edgelag("why case.toml --at 2026-03-02T08:00:04Z")
        .run()
        .exits(0)
        .stdout();

    assert!(
        explained.contains("key 7 in Frankfurt at 3.000 s"),
        "{explained}"
    );
    assert!(explained.contains("write_through=1"), "{explained}");

    // From `date --date=2026-03-02T08:00:01Z +%s` of GNU coreutils.
    assert!(
        explained.contains("0 s is 1772438401 s (2026-03-02T08:00:01Z) in t.csv\n"),
        "{explained}"
    );
    assert_text(&explained, stored("why/read_of_a_trace"));

    let early = folder
        .edgelag("why case.toml --at 2026-03-02T08:00:00Z")
        .run()
        .exits(2);
    early.stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more (2 of 2 points, first: ttl=500ms)
 --> case.toml:1:10
  |
1 | trials = 1
  |          ^
error: --at 2026-03-02T08:00:00Z: the trial covers only 9 s of t.csv, from 1772438401 s (2026-03-02T08:00:01Z)

"#]]);

    let unmeasured =
        folder.edgelag("why case.toml --at 2026-03-02T08:00:04Z --set warmup=3500ms -o near");
    let nearest = unmeasured.run().exits(0).stdout();
    assert!(
        nearest.contains("The stale read nearest to the requested time"),
        "{nearest}"
    );
}

/// A namespace with a cache, and a client that replays the file of the same name.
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

/// A trace with a stale read of this key, and one of the key `both`.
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

/// Both namespaces have a key 0. The names say which one is meant.
#[test]
fn the_name_of_a_key_selects_its_namespace() {
    let text = formatdoc! {r#"
        trials = 1
        duration = "9s"
        start = "cold"
        {a}{b}"#,
        a = namespace_with_trace("a"),
        b = namespace_with_trace("b"),
    };
    let folder = Folder::empty()
        .file("case.toml", text)
        .file("a.csv", trace_with_key("x"))
        .file("b.csv", trace_with_key("-y"));

    for (key, of) in [
        ("x", "key x of a"),
        ("-y", "key -y of b"),
        ("both --namespace b", "key both of b"),
    ] {
        let run = folder
            .edgelag(&format!("why case.toml --key {key}"))
            .run()
            .exits(0);
        assert!(run.stdout().contains(of), "{}", run.stdout());
    }

    let mut messages = Transcript::default();
    for key in ["both", "1"] {
        folder
            .edgelag(&format!("why case.toml --key {key}"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, key);
    }
    messages.assert_eq(stored(
        "why/command/the_name_of_a_key_selects_its_namespace",
    ));
}

#[test]
fn invalid_requests_are_reported() {
    let folder = Folder::with_small();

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
        folder
            .edgelag(args)
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("why/command/invalid_requests_are_reported"));

    folder
        .edgelag("why small.toml")
        .set(r#"namespace.kv.conflicts="counter""#)
        .set("namespace.kv.cache={}")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: a history needs totally ordered versions for each key, but the replicas of namespace `kv` merge concurrent versions
  = help: set `conflicts = "arrival"` or a clock for this namespace

"#]]);
    assert_eq!(folder.names("."), ["small.toml"]);
}

/// A strict quorum has no stale reads. The command reports this and writes no files.
#[test]
fn no_stale_reads_are_not_an_error() {
    let folder = Folder::with_small();
    let output = folder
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
    assert_eq!(folder.names("."), ["small.toml"]);
}

/// Without reads, the message does not claim that reads are fresh.
#[test]
fn trials_without_reads_are_reported() {
    let folder = Folder::with_small();
    let writes = folder
        .edgelag("why small.toml")
        .set("client.users.mix={ write = 1 }")
        .run()
        .exits(0);
    writes.stdout_eq(str![[r#"
No reads to explain: no measured read in trial 0 succeeded.

"#]]);
}

/// An unsuitable folder is rejected with a suggested fix.
#[test]
#[ignore = "slow"]
fn an_unsuitable_folder_is_refused() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q").run().exits(0);

    let mut older = folder.json("results/small/run.json");
    older.as_object_mut().unwrap().remove("title");
    fs::write(folder.at("results/small/run.json"), older.to_string()).unwrap();
    folder
        .edgelag("why results/small")
        .run()
        .exits(2)
        .prints_nothing()
        .stderr_like(str![[r#"
error: in results/small: run.json: invalid, or written by another version of edgelag: missing field `title` at line 1 column [..]
  = help: run the scenario again, or choose another folder with --out

"#]]);

    assert!(!has_result(&folder, "why-2.svg"));

    folder
        .edgelag("why results/small -q -o other")
        .run()
        .exits(0)
        .prints_nothing();
    folder
        .edgelag("why small.toml -o small.toml/x")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening small.toml/x: Not a directory (os error 20)
  = help: choose another folder with --out

"#]]);
    folder
        .edgelag("why small.toml -q --seed 8 -o other")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: other contains results from a different scenario or settings
  = help: choose another folder with --out, or replace run.json and the report there with --force

"#]]);
    folder
        .edgelag("why small.toml -q --seed 8 -o other --force")
        .run()
        .exits(0)
        .prints_nothing();
}

/// Results of another version cause a warning.
#[test]
fn results_of_another_version_cause_a_warning() {
    let folder = Folder::with_small();
    folder
        .edgelag("run small.toml -q --trials 1 -o out")
        .run()
        .exits(0);

    let manifest_text = folder.text("out/run.json");
    let version = env!("CARGO_PKG_VERSION");
    fs::write(
        folder.at("out/run.json"),
        manifest_text.replacen(version, "0.0.1", 1),
    )
    .unwrap();
    folder.edgelag("why out").run().exits(0).stderr_eq(str![[r#"
warning: the results were written by edgelag 0.0.1, this is [VERSION]; trials may differ
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> small:2:10
  |
2 | trials = 1
  |          ^

"#]]);

    let mut other = folder.json("out/run.json");
    other["edgelag"] = version.into();
    other["cases"][0]["fingerprint"] = "0000000000000000".into();
    fs::write(folder.at("out/run.json"), other.to_string()).unwrap();
    folder.edgelag("why out").run().exits(0).stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> small:2:10
  |
2 | trials = 1
  |          ^
warning: the repeated trial differs from the one in the results folder; the explanation refers to the repeated trial
  = help: run the scenario again

"#]]);
}

/// Names are escaped in the text, the table and the charts.
#[test]
#[ignore = "slow"]
fn hostile_names_are_escaped() {
    let names = [
        "<script>alert(1)</script>",
        r#"=HYPERLINK("http://x")"#,
        r#"🦀 & 'co' "x" مرحبا"#,
    ];
    let [a, b, c] = names.map(|name| format!("{name:?}"));
    let own = formatdoc! {"
        [locations.own.{a}]
        [locations.own.{b}]
        [locations.own.{c}]
        [network]"};
    let text = SMALL
        .replace("[network]", &own)
        .replace("\"FRA\"", &a)
        .replace("\"SIN\"", &b)
        .replace("\"IAD\"", &c)
        .replace("namespace.kv", &format!("namespace.{a}"))
        .replace(r#"namespace = "kv""#, &format!("namespace = {a}"));

    let folder = Folder::empty().file("small.toml", text);
    let output = folder.edgelag("why small.toml").run().exits(0).stdout();
    assert!(
        output.contains(names[0]) && !output.contains('\u{1b}'),
        "{output}"
    );

    for row in folder.table("results/small/why.csv") {
        for cell in row.values() {
            assert!(!cell.starts_with(['=', '+', '-', '@']), "{cell}");
        }
    }

    let diagrams = folder
        .names("results/small")
        .into_iter()
        .filter(|name| has_extension(name, "svg"));
    for name in diagrams {
        let svg = folder.text(&format!("results/small/{name}"));
        assert!(!svg.contains("<script"), "{name}");
        // The chart of the fixes names no location.
        assert_eq!(
            svg.contains("&lt;script&gt;"),
            name != "why-fixes.svg",
            "{name}"
        );
        roxmltree::Document::parse(&svg).expect("it is well-formed");
    }

    // The suggested settings are valid.
    let json = folder
        .edgelag("why small.toml -o out --format json")
        .run()
        .exits(0)
        .json();
    let setting = json["fixes"][0]["settings"][0].as_str().unwrap();
    folder
        .edgelag("check small.toml")
        .set(setting)
        .run()
        .exits(0);
}

/// One read is explained unless more are requested.
#[test]
#[ignore = "slow"]
fn the_number_of_explained_reads_is_limited() {
    let folder = Folder::with_small();
    let count = |options: &str| explained_reads(&folder, options).len();

    assert_eq!(count(""), 1);
    assert_eq!(count("--count 2"), 2);
    assert_eq!(count("--each-cause"), count("--each-cause --count 9"));

    folder
        .edgelag("why small.toml --count 0")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: invalid value '0' for '--count <N>': 0 is not in 1..=4294967295

For more information, try '--help'.

"#]]);
}

/// Without an earlier run, the folder stores the command that explains the same reads again.
#[test]
fn the_stored_command_selects_the_same_reads() {
    let folder = Folder::with_small();
    let why = "why small.toml -q --each-cause --count 2 -o out";
    folder.edgelag(why).run().exits(0);

    let manifest = folder.text("out/run.json");
    assert!(manifest.contains("--count 2 --each-cause"), "{manifest}");
}
