//! Flows in the options, the output and the files of `run`, `check` and `why`.

use indoc::formatdoc;
use serde_json::Value;

use edgelag_test_support::fixtures::flows::{DEPLOYMENT, SIGNUP, UNCACHED_SITE, client};
use edgelag_test_support::phrases::assert_says;

use crate::edgelag::Folder;

#[test]
fn varied_steps_have_short_names() {
    let folder = Folder::empty().file("s.toml", UNCACHED_SITE);
    let ran = folder.edgelag("run s.toml --vary keep=0s,10s -o out").run();
    let summary = ran.exits(0).stdout();
    assert!(summary.contains("keep 10 s"), "{summary}");

    let ran = folder
        .edgelag("check s.toml --resolved --set keep=5s")
        .run();
    let resolved = ran.exits(0).stdout();
    assert!(resolved.contains("# s.toml, line 23; --set"), "{resolved}");
}

/// Two retries are the faster choice only because the slow flows fail.
#[test]
fn the_search_and_the_files_have_flows() {
    let text = formatdoc! {"
        require = ['flow_failures < 5%']
        minimize = 'flow_time.p99'
        {SIGNUP}[sweep]
        'client.signup.steps.2.retries.retries' = [2, 3]
    "};
    let folder = Folder::empty().file("s.toml", &text);
    let ran = folder
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);

    let document = ran.json();
    let [chosen] = &document["chosen"].as_array().unwrap()[..] else {
        panic!("{document}");
    };
    assert!(chosen.as_str().unwrap().ends_with('3'), "{chosen}");
    assert_eq!(document["thresholds"][0]["namespace"], "client.signup");

    let summary = folder.text("out/summary.csv");
    assert!(
        summary.contains(",client.signup,*,*,flow_failures,rate,0.5"),
        "{summary}"
    );
    let thresholds = folder.text("out/thresholds.csv");
    assert!(
        thresholds.contains(",flow_failures,client.signup,*,*,0.5"),
        "{thresholds}"
    );
}

#[test]
fn why_tells_that_a_value_was_removed() {
    let steps = "{ write = 'a' }, { read = 'a', after = '3s', requires = 'same' }";
    let folder = Folder::empty();
    let scenario = format!(
        "duration = '1min'
        namespace.a = {{ keys.count = 1, replicas = ['IAD'], replication.single = {{}} }}
        {}expires.constant = '1s'",
        client("users", "every = '5s'", steps)
    );
    std::fs::write(folder.at("expiry.toml"), scenario).unwrap();

    let story = folder.edgelag("why expiry.toml").run().exits(0).stdout();
    let story = story.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(story.contains("was deleted or has expired"), "{story}");
}

#[test]
#[ignore = "slow"]
fn the_command_explains_a_flow_unless_an_option_selects_reads() {
    let folder = Folder::empty().file("d.toml", DEPLOYMENT);
    let why = |options: &str| folder.edgelag(&format!("why d.toml {options}")).run();

    let text = why("-o flow").exits(0).stdout();
    assert!(text.contains("A typical failed flow: visitors"), "{text}");
    assert_says(&text, &["\nFixes\n", "keep old versions for"]);
    for name in ["flow/why-1.svg", "flow/report.html"] {
        assert_says(&folder.text(name), &["Flows fail because"]);
    }
    assert_says(&folder.text("flow/why.csv"), &["assets,too_new,1,heading"]);

    let json = why("-o flow --format json").json();
    assert_eq!(json["flows"][0]["cause"], "too_new");
    assert_eq!(
        json["flows"][0]["steps"][0]["attempts"][0]["stale_cause"],
        "edge_cache"
    );
    assert_eq!(json["reads"], Value::Array(Vec::new()));

    let text = why("-o read --namespace pages").exits(0).stdout();
    assert!(text.contains("A typical stale read"), "{text}");
    assert!(!text.contains("failed flow"), "{text}");

    let text = why("-o kept --set client.visitors.steps.2.keep=1h")
        .exits(0)
        .stdout();
    assert!(text.starts_with("No flow failed in trial 0: "), "{text}");
    assert_says(&text, &["A typical stale read"]);

    let error = why("-o none --client visitor").exits(2).stderr();
    assert_says(
        &error,
        &[
            "unknown client with steps `visitor`",
            "did you mean `visitors`?",
        ],
    );
}

#[test]
fn a_scenario_without_steps_has_no_client_to_select() {
    let folder = Folder::with_small();
    let ran = folder.edgelag("why small.toml --client users").run();
    assert_says(
        &ran.exits(2).stderr(),
        &["no client of this scenario has `steps`"],
    );
}

#[test]
fn the_page_of_a_run_shows_a_failed_flow() {
    let folder = Folder::empty().file("d.toml", DEPLOYMENT);
    folder.edgelag("run d.toml -q -o out").run().exits(0);
    assert_says(
        &folder.text("out/report.html"),
        &["A typical failed flow: visitors"],
    );
}
