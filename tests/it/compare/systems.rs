//! One workload on several systems, and comparisons of unlike scenarios.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::fixtures::workloads::WORKLOAD;

use crate::edgelag::Folder;

/// A system of one's own.
const STORE: &str = indoc! {r#"
    replicas = ["FRA", "IAD", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge.ttl = "2s"
"#};

/// A folder with the workload `app.toml` and the system `small.toml`.
fn workload_and_store() -> Folder {
    Folder::empty()
        .file("app.toml", WORKLOAD)
        .file("small.toml", STORE)
}

/// The option, the key in the scenario, and a system of one's own give the same results.
#[test]
fn systems_can_be_named_on_the_command_line_and_in_the_scenario() {
    let listed = format!("{WORKLOAD}[sweep]\nsystem = [\"etcd\", \"mine.toml\"]\n");
    let folder = Folder::empty()
        .file("app.toml", WORKLOAD)
        .file("listed.toml", listed)
        .file("mine.toml", STORE);
    folder
        .edgelag("run app.toml --on etcd,mine.toml -o a")
        .run()
        .exits(0)
        .says_nothing();
    folder
        .edgelag("run listed.toml -o b")
        .run()
        .exits(0)
        .says_nothing();

    let mut by_option = folder.table("a/summary.csv");
    let mut by_key = folder.table("b/summary.csv");
    for row in by_option.iter_mut().chain(&mut by_key) {
        row.remove("scenario");
    }
    assert_eq!(by_option, by_key);

    let manifest = folder.json("a/run.json");
    let command = manifest["command"].as_str().unwrap();
    assert!(command.contains(" --on etcd,mine.toml "), "{command}");
    folder.edgelag("why a --quiet").run().exits(0);
}

#[test]
fn results_of_systems_do_not_replace_those_of_the_scenario() {
    let folder = Folder::empty()
        .file(
            "small.toml",
            WORKLOAD.replace("keys.count = 5", "keys = 5\nsystem = 'dynamo-quorum'"),
        )
        .file("other.toml", STORE);
    folder.edgelag("run small.toml -q").run().exits(0);
    let before = folder.text("results/small/summary.csv");
    folder
        .edgelag("run small.toml --on other.toml,etcd -q")
        .run()
        .exits(0);
    assert_eq!(folder.text("results/small/summary.csv"), before);
    assert_eq!(folder.names("results"), ["small", "small-on-systems"]);
}

/// `check --on` shows what `run --on` would complain about.
#[test]
fn check_refuses_the_systems_that_run_refuses() {
    let folder = workload_and_store().file(
        "app.toml",
        format!("{WORKLOAD}[fault.cut]\nwhat.partition.at = \"SIN\"\nfor = \"0s\"\n"),
    );
    for systems in ["etcd", "etcd,small", "etcd,small.toml"] {
        let on = format!("app.toml --on {systems}");
        let check = folder
            .edgelag(&format!("check {on}"))
            .run()
            .exits(2)
            .stderr();
        let run = folder.edgelag(&format!("run {on}")).run().exits(2).stderr();
        assert_eq!(check, run);
        assert!(check.starts_with("error: "), "{check}");
    }
}

/// `check --on` has the notes of `run --on`, and shows the merged scenario of each system.
#[test]
fn check_accepts_systems() {
    let folder = workload_and_store();
    let on = "app.toml --on etcd,small.toml --set duration=3s";
    let check = folder.edgelag(&format!("check {on}")).run().exits(0);
    let compare = folder.edgelag(&format!("run {on}")).run().exits(0);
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

    let resolved = folder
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

/// The cases that `check` lists for these systems.
fn case_names(folder: &Folder, systems: &str) -> Vec<String> {
    let checked = folder
        .edgelag(&format!("check app.toml --on {systems}"))
        .run()
        .exits(0)
        .stdout();
    checked
        .lines()
        .filter_map(|line| Some(line.strip_prefix("  ")?.to_owned()))
        .collect()
}

/// Files of the same name are called by their paths.
#[test]
fn systems_of_the_same_name_have_different_names() {
    let folder = workload_and_store().file("etcd.toml", STORE);
    std::fs::create_dir(folder.at("old")).unwrap();
    let folder = folder.file("old/small.toml", STORE);
    assert_eq!(
        case_names(&folder, "old/small.toml,small.toml"),
        ["old/small", "small"]
    );
    assert_eq!(
        case_names(&folder, "etcd,./small.toml,old/../etcd.toml"),
        ["etcd", "small", "…/etcd"]
    );

    folder
        .edgelag("check app.toml --on small.toml,./small.toml")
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

/// The results contain the files of the workload, so `why` needs no others.
#[test]
fn results_contain_the_files_of_the_workload() {
    let text = format!("{WORKLOAD}[network]\nrtt.matrix = \"rtt.csv\"\n");
    let folder = workload_and_store()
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

    folder
        .edgelag("run app.toml --on small.toml,other.toml -o out")
        .run()
        .exits(0);
    std::fs::remove_file(folder.at("rtt.csv")).unwrap();
    folder.edgelag("why out --quiet").run().exits(0);
}

#[test]
fn unlike_scenarios_are_not_compared_unawares() {
    let folder = Folder::empty().with_cards();
    folder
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

/// The comment on the line that begins with `start`.
#[track_caller]
fn source_of<'a>(start: &str, text: &'a str) -> &'a str {
    let Some(line) = text.lines().find(|line| line.starts_with(start)) else {
        panic!("{start}:\n{text}");
    };
    let (_, comment) = line.rsplit_once("# ").unwrap();
    comment
}

/// `check --resolved` names the file and line, or the option, behind each value.
#[test]
fn the_merged_scenario_names_its_sources() {
    let folder = Folder::empty().file("app.toml", "extends = \"cards/etcd.toml\"\nseed = 9\n");
    let ran = folder
        .edgelag("check app.toml --resolved --set trials=3")
        .run()
        .exits(0)
        .says_nothing();
    let text = ran.stdout();

    assert_eq!(source_of("seed = 9 ", &text), "app.toml, line 2");
    assert_eq!(source_of("trials = 3 ", &text), "--set");
    assert!(source_of("namespace.kv.replicas = ", &text).starts_with("preset:etcd, line "));

    let merged: toml::Table = text.parse().unwrap();
    assert_eq!(merged["seed"].as_integer(), Some(9));
}
