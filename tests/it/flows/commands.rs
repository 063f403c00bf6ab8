//! Tests flow support in `run`, `check`, and `why`: flags, terminal output, and result files.

use indoc::formatdoc;
use serde_json::Value;

use edgelag_test_support::fixtures::flows::{DEPLOYMENT, SIGNUP, UNCACHED_SITE, client};
use edgelag_test_support::phrases::assert_contains_all;

use crate::edgelag::TestDir;

#[test]
fn varied_steps_have_short_names() {
    let dir = TestDir::empty().file("s.toml", UNCACHED_SITE);
    let output = dir.edgelag("run s.toml --vary keep=0s,10s -o out").run();
    let summary = output.exits(0).stdout();
    assert!(summary.contains("keep 10 s"), "{summary}");

    let output = dir.edgelag("check s.toml --resolved --set keep=5s").run();
    let resolved = output.exits(0).stdout();
    assert!(resolved.contains("# s.toml, line 23; --set"), "{resolved}");
}

/// Minimizing flow time must pick three retries over two. Two look faster only because the slow
/// flows fail (survivorship bias).
#[test]
fn search_and_result_files_include_flows() {
    let text = formatdoc! {"
        require = ['flow_failures < 5%']
        minimize = 'flow_time.p99'
        {SIGNUP}[sweep]
        'client.signup.steps.2.retries.retries' = [2, 3]
    "};
    let dir = TestDir::empty().file("s.toml", &text);
    let output = dir
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);

    let document = output.json();
    let [winner] = &document["chosen"].as_array().unwrap()[..] else {
        panic!("{document}");
    };
    assert!(winner.as_str().unwrap().ends_with('3'), "{winner}");
    assert_eq!(document["thresholds"][0]["namespace"], "client.signup");

    let summary = dir.text("out/summary.csv");
    assert!(
        summary.contains(",client.signup,*,*,flow_failures,rate,0.5"),
        "{summary}"
    );
    let thresholds = dir.text("out/thresholds.csv");
    assert!(
        thresholds.contains(",flow_failures,client.signup,*,*,0.5"),
        "{thresholds}"
    );
}

#[test]
fn why_reports_removed_value() {
    let steps = "{ write = 'a' }, { read = 'a', after = '3s', requires = 'same' }";
    let dir = TestDir::empty();
    let scenario = format!(
        "duration = '1min'
        namespace.a = {{ keys.count = 1, replicas = ['IAD'], replication.single = {{}} }}
        {}expires.constant = '1s'",
        client("users", "every = '5s'", steps)
    );
    std::fs::write(dir.join("expiry.toml"), scenario).unwrap();

    let narrative = dir.edgelag("why expiry.toml").run().exits(0).stdout();
    let narrative = narrative.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        narrative.contains("was deleted or has expired"),
        "{narrative}"
    );
}

#[test]
#[ignore = "slow"]
fn why_explains_flow_unless_flag_selects_reads() {
    let dir = TestDir::empty().file("d.toml", DEPLOYMENT);
    let why = |options: &str| dir.edgelag(&format!("why d.toml {options}")).run();

    let text = why("-o flow").exits(0).stdout();
    assert!(text.contains("A typical failed flow: visitors"), "{text}");
    assert_contains_all(&text, &["\nFixes\n", "keep old versions for"]);
    for name in ["flow/why-1.svg", "flow/report.html"] {
        assert_contains_all(&dir.text(name), &["Flows fail because"]);
    }
    assert_contains_all(&dir.text("flow/why.csv"), &["assets,too_new,1,heading"]);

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
    assert_contains_all(&text, &["A typical stale read"]);

    let error = why("-o none --client visitor").exits(2).stderr();
    assert_contains_all(
        &error,
        &[
            "unknown client with steps or updates `visitor`",
            "did you mean `visitors`?",
        ],
    );
}

#[test]
fn why_rejects_client_flag_without_flows() {
    let dir = TestDir::with_small();
    let output = dir.edgelag("why small.toml --client users").run();
    assert_contains_all(
        &output.exits(2).stderr(),
        &["no client of this scenario has `steps`"],
    );
}

#[test]
fn html_report_shows_failed_flow() {
    let dir = TestDir::empty().file("d.toml", DEPLOYMENT);
    dir.edgelag("run d.toml -q -o out").run().exits(0);
    assert_contains_all(
        &dir.text("out/report.html"),
        &["A typical failed flow: visitors"],
    );
}
