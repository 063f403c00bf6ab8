//! One workload on several systems, and comparisons of unlike scenarios.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_scenario as scenario;
use edgelag_scenario::Setting;

use crate::edgelag::{Folder, SMALL};
use crate::snapshot::{Transcript, assert_text, stored};

/// A workload without a system: the scenario must not need `replicas` and `replication`.
const WORKLOAD: &str = r#"seed = 7
trials = 2
horizon = "20s"
locations.edges = ["FRA", "SIN"]
[namespace.preferences]
keys.count = 5
[client.people]
at = "edges"
namespace = "preferences"
arrivals.poisson = "20/s"
mix = { read = 0.9, write = 0.1 }
sessions = { users = 5 }
"#;

fn load(text: &str, settings: &[&str]) -> Result<scenario::Scenario, scenario::text::LoadError> {
    let settings: Vec<_> = settings
        .iter()
        .map(|&setting| Setting::new("test", setting))
        .collect();
    scenario::load("app.toml", text.as_bytes(), &settings, &|_| {
        Err("there are no files here".to_owned())
    })
}

/// The locations of the replicas of the only namespace.
fn replica_names(case: &Case) -> Vec<&str> {
    let replicas = &case.namespaces[0].placement.at;
    replicas
        .iter()
        .map(|&at| case.locations[at].name.as_str())
        .collect()
}

/// Each system brings its own storage. Everything else comes from the workload, so all systems get
/// the same operations.
#[test]
fn systems_share_the_workload_and_keep_their_storage() {
    let on = r#"compare.systems=["workers-kv", "dynamodb-mrec", "cosmos-session"]"#;
    let loaded = load(WORKLOAD, &[on]).unwrap();
    for case in &loaded.cases {
        let system = &case.label;
        let preset = scenario::presets()
            .iter()
            .find(|preset| preset.name == system.as_str());
        let alone = load(preset.unwrap().text, &[]).unwrap().cases.remove(0);

        let namespace = &case.namespaces[0];
        let stored = &alone.namespaces[0];
        assert_eq!(replica_names(case), replica_names(&alone), "{system}");
        assert_eq!(
            format!("{:?}", namespace.policy),
            format!("{:?}", stored.policy),
            "{system}"
        );
        assert_eq!(namespace.edge.is_some(), stored.edge.is_some(), "{system}");
        assert_eq!(namespace.name, "preferences");
        assert_eq!(namespace.catalogue.count(), 5);

        let clients = &case.populations[0];
        assert_eq!(clients.name.as_str(), "people");
        assert_eq!(clients.at.len(), 2);
        assert_eq!(clients.mix.share(OpKind::Read), 0.9);

        // The session token belongs to the client library of the system.
        assert_eq!(clients.token.is_some(), case.label == "cosmos-session");
    }
}

/// Every preset with one namespace stores the keys of clients who are elsewhere.
#[test]
fn presets_take_workloads_of_other_places() {
    let mut names = Vec::new();
    for preset in scenario::presets() {
        let namespaces = preset.text.matches("\n[namespace.").count();
        if namespaces < 2 || !preset.text.contains("\n[change-stream") {
            names.push(preset.name);
        }
    }

    let on = format!("compare.systems={names:?}");
    match load(WORKLOAD, &[&on, "locations.edges=['AKL', 'LIM']"]) {
        Ok(loaded) => assert_eq!(loaded.cases.len(), names.len()),
        Err(error) => panic!("{error}"),
    }
}

/// IAD and aws:us-east-1 are one place, but each system knows only one of them. A fault can name
/// both.
#[test]
fn a_region_fails_under_all_its_names() {
    let on = r#"compare.systems=["redis-replicas","dynamodb-mrec"]"#;
    for (at, expected) in [("'IAD'", 1), ("['IAD', 'aws:us-east-1']", 0)] {
        let fault = format!("fault.region = {{ what.site-down.at = {at}, at = '5s', for = '5s' }}");
        let scenario = load(WORKLOAD, &[on, "locations.edges = ['IAD']", &fault]);

        let mut warnings = scenario.expect("both are known").warnings();
        warnings.retain(|warning| warning.contains("same place"));
        assert_eq!(warnings.len(), expected, "{at}");
    }
}

/// A workload needs no namespace: each system defines those that the clients name.
#[test]
fn systems_define_the_namespaces_that_clients_name() {
    let text = WORKLOAD.replace("[namespace.preferences]\nkeys.count = 5\n", "");
    assert!(!text.contains("[namespace"));
    let on = r#"compare.systems=["workers-kv", "dynamodb-mrec"]"#;
    let loaded = load(&text, &[on, "namespace.preferences.keys.count=7"]).unwrap();

    for case in &loaded.cases {
        assert_eq!(case.namespaces[0].name, "preferences");
        assert_eq!(case.namespaces[0].catalogue.count(), 7);
    }
}

/// The option, the key in the scenario, and a system of one's own give the same results.
#[test]
fn systems_can_be_named_on_the_command_line_and_in_the_scenario() {
    let listed = format!("{WORKLOAD}[compare]\nsystems = [\"etcd\", \"mine.toml\"]\n");
    let folder = Folder::empty()
        .file("app.toml", WORKLOAD)
        .file("listed.toml", listed)
        .file("mine.toml", SMALL);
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
    let folder = Folder::with_small().file("other.toml", SMALL);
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
    let folder = Folder::with_small().file(
        "app.toml",
        format!("{WORKLOAD}[fault.cut]\nwhat.cut-off.at = \"SIN\"\n"),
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
    let folder = Folder::with_small().file("app.toml", WORKLOAD);
    let on = "app.toml --on etcd,small.toml --set horizon=3s";
    let check = folder.edgelag(&format!("check {on}")).run().exits(0);
    let compare = folder.edgelag(&format!("run {on}")).run().exits(0);
    assert_eq!(check.stderr(), compare.stderr());
    assert!(
        check.stdout().contains(" · 2 cases · "),
        "{}",
        check.stdout()
    );
    assert!(
        compare.stdout().contains("\nReport: "),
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
    let folder = Folder::with_small()
        .file("app.toml", WORKLOAD)
        .file("etcd.toml", SMALL);
    std::fs::create_dir(folder.at("old")).unwrap();
    let folder = folder.file("old/small.toml", SMALL);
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
 --> --on:1:32
  |
1 | compare.systems=["small.toml", "./small.toml"]
  |                                ^^^^^^^^^^^^^^

"#]]);
}

/// The results contain the files of the workload, so `why` needs no others.
#[test]
fn results_contain_the_files_of_the_workload() {
    let text = format!("{WORKLOAD}[network]\nrtt.matrix = \"rtt.csv\"\n");
    let folder = Folder::with_small()
        .file("app.toml", text)
        .file("other.toml", SMALL)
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
    let folder = Folder::with_small();
    folder
        .edgelag("run preset:workers-kv preset:dynamodb-mrec preset:etcd")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: `dynamodb-mrec` and `workers-kv` have different workloads
  --> preset:dynamodb-mrec:29:9
   |
29 | edges = ["aws:us-east-1", "aws:eu-west-1", "aws:ap-northeast-1"]  # ASSUMPTION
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

#[test]
fn a_scenario_that_hides_the_system_of_a_variant_is_warned_of() {
    let text = formatdoc! {r#"
        {SMALL}[variant.current]
        [variant.mrec]
        extends = "preset:dynamodb-mrec"
        [variant.same]
    "#};
    let warnings = load(&text, &[]).unwrap().warnings();
    assert_text(
        warnings.join("\n"),
        str![[r#"
the variant `mrec` keeps `namespace.kv.replication` of the scenario instead of that of preset:dynamodb-mrec; to compare systems under one workload, use `edgelag run SCENARIO --on SYSTEM,…`
the variants `current` and `same` are equal
"#]],
    );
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
    let folder = Folder::empty().file("app.toml", "extends = \"preset:etcd\"\nseed = 9\n");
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

/// Mistakes in the list of systems.
#[test]
fn wrong_systems_are_reported() {
    let mut messages = Transcript::default();
    for systems in ["[]", r#"["etcd", "etcd"]"#, r#"["etcd", "dynamodb-mrecc"]"#] {
        let error = load(WORKLOAD, &[&format!("compare.systems={systems}")]).unwrap_err();
        messages.add(systems, error.to_string());
    }
    messages.assert_eq(stored("compare/systems/wrong_systems_are_reported"));
}

/// The complete text of each variant.
fn merged_variants(text: &str, settings: &[&str]) -> Vec<String> {
    let variants = load(text, settings).unwrap().variants;
    variants
        .into_iter()
        .map(|variant| variant.merged_toml)
        .collect()
}

/// A law: a variant that extends a preset is the scenario on this system. The presets have clients
/// `users` with writes and sessions, skewed keys in `kv`, a network and a warm-up; none of them may
/// reach a scenario with the same names.
#[test]
fn a_variant_that_extends_a_preset_equals_the_scenario_on_it() {
    let only_reads = &WORKLOAD[..WORKLOAD.find("mix =").unwrap()];
    let with_names_of_presets = only_reads
        .replace("preferences", "kv")
        .replace("people", "users");

    let systems = ["redis-replicas", "workers-kv", "cosmos-session"];
    let mut variants = String::new();
    for name in systems {
        variants += &formatdoc! {r#"
            [variant.{name}]
            extends = "preset:{name}"
        "#};
    }

    for workload in [with_names_of_presets.as_str(), WORKLOAD] {
        let extended = merged_variants(&format!("{workload}{variants}"), &[]);
        let on_systems = merged_variants(workload, &[&format!("compare.systems={systems:?}")]);
        assert_eq!(extended, on_systems);

        for text in extended {
            assert_eq!(text.contains(".mix]"), workload.contains("mix"), "{text}");
        }
    }
}

#[test]
fn costs_of_a_reduced_load_come_with_advice() {
    let on = r#"compare.systems=["dynamodb-mrec", "redis-replicas"]"#;
    for (setting, is_reduced) in [
        ("client.people.arrivals.poisson='1/s'", true),
        ("horizon='9s'", false),
    ] {
        let notes = load(WORKLOAD, &[on, setting]).unwrap().notes.join("\n");
        let has_advice = notes.contains("multiply those of requests and traffic");
        assert_eq!(has_advice, is_reduced, "{notes}");
    }
}

/// It must not matter whether the file or a setting gives users their sessions.
#[test]
fn sessions_from_a_setting_get_the_token_of_the_system() {
    let text = WORKLOAD.replace("sessions = { users = 5 }", "");
    let settings = [
        "compare.systems = ['etcd', 'cosmos-session']",
        "client.people.sessions.users = 5",
    ];
    let scenario = load(&text, &settings).unwrap();

    assert!(scenario.cases[0].populations[0].token.is_none());
    assert!(scenario.cases[1].populations[0].token.is_some());
}

/// Spanner has the key `consensus.reads`.
#[test]
fn the_short_key_reads_is_the_rate_of_the_only_client() {
    let settings = [
        "compare.systems = ['etcd', 'spanner']",
        "reads = '100/s'",
        "writes = '2/s'",
    ];
    for case in load(WORKLOAD, &settings).unwrap().cases {
        let reads = case.populations[0].reads_per_second();
        assert!((reads - 100.0).abs() < 1e-9, "{reads}");
    }
}
