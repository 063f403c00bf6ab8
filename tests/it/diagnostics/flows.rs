//! Snapshot tests for flow validation errors. Each mistake must produce one error, even if it
//! affects several steps.

use indoc::{formatdoc, indoc};

use edgelag_test_support::snapshot::{Transcript, stored};

use super::check_invalid;
use crate::edgelag::TestDir;

/// A website scenario with a deploy flow. It ends inside `[client.visitors]` so that each test can
/// append its own `steps`.
const WEBSITE: &str = r#"duration = "60s"
namespace.pages = { keys.count = 10, replicas = ["IAD"], replication.single = {} }
namespace.assets = { keys.count = 10, replicas = ["IAD"], replication.single = {} }
[client.deploy]
at = "IAD"
arrivals.every = "10s"
steps = [{ write = "assets" }, { write = "pages" }]
[client.visitors]
at = "FRA"
arrivals.poisson = "5/s"
"#;

/// Renders `steps` for a page read followed by an asset read, adding `settings` to the second step.
fn visit(settings: &str) -> String {
    format!(r#"steps = [{{ read = "pages" }}, {{ read = "assets", {settings} }}]"#)
}

/// Asserts that the scenario fails with exactly one error, including a help line, and returns the
/// message.
#[track_caller]
fn single_error(text: &str) -> String {
    let message = check_invalid(text).stderr();
    let errors = message.lines().filter(|line| line.starts_with("error"));
    assert_eq!(errors.count(), 1, "{message}");
    assert!(message.contains("= help: "), "{message}");
    message
}

/// Appends each suffix to a fresh copy of `WEBSITE` and collects the resulting errors.
#[track_caller]
fn errors_with(suffixes: &[impl AsRef<str>]) -> Transcript {
    let mut messages = Transcript::default();
    for suffix in suffixes.iter().map(AsRef::as_ref) {
        messages.add(suffix, single_error(&format!("{WEBSITE}{suffix}\n")));
    }
    messages
}

#[test]
fn rejects_invalid_step_lists() {
    let too_many = format!("steps = [\n{}]", "{ read = 'pages' },".repeat(21));
    errors_with(&[
        "",
        "steps = []",
        &too_many,
        "steps = { read = 'pages' }",
        "steps = ['pages', 'assets']",
        "steps = [{ read = 'pages' }, { after = '1s' }]",
        "steps = [{ read = 'pages', write = 'assets' }]",
        "steps = [{ read = 'pages', after = '1s' }]",
        "steps = [{ read = 'pages', at = 'SIN' }]",
        "steps = [{ write = 'page' }, { read = 'page' }]",
        "steps = [{ write = 'pages' }, { read = 'pages', aftr = '1s' }, { read = 'pages', aftr = '1s' }]",
        "steps = [{ write = 'pages' }, { read = 'pages', at = 'Tokio' }, { read = 'pages', at = 'Tokio' }]",
    ])
    .assert_eq(stored("diagnostics/flows/invalid_lists_of_steps"));
}

#[test]
fn rejects_requirements_without_effect() {
    let mut messages = errors_with(&[
        "steps = [{ read = 'pages', requires = 'same' }]",
        "steps = [{ write = 'pages', keep = '1s' }, { write = 'assets', keep = '1s' }]",
        &visit("requires = 'at-least', keep = '1s'"),
        &visit("requires = 'nothing', by_version = true"),
        &visit("requires = 'pages'"),
    ]);

    let unlinked = WEBSITE.replace(r#", { write = "pages" }"#, "") + &visit("keep = '1s'");
    messages.add("no flow writes both", single_error(&unlinked));
    messages.assert_eq(stored("diagnostics/flows/requirements_without_effect"));
}

#[test]
fn rejects_impossible_steps() {
    errors_with(&[
        visit("at = 'SIN', retries.backoff = '1s'"),
        visit("at = ['FRA', 'SIN'], fallback = 'primary'"),
        visit("session = 'tablet', by_version = true"),
        visit("keys = 11"),
    ])
    .assert_eq(stored(
        "diagnostics/flows/steps_that_ask_for_the_impossible",
    ));
}

/// Flows with excessive delays or operation counts must be rejected. The numbers in the expected
/// errors are derived by hand:
///
/// - Seven retries back off for 1 + 2 + 4 + 8 + 16 + 20 + 20 = 71 s.
/// - One read followed by 100 keys with 100 retries each sends up to 1 + 100 × 101 operations.
/// - With 10 keys, 40 step retries, and 30 client retries, the bound is (1 + 10 × 41) × 31.
#[test]
fn rejects_unbounded_flows() {
    errors_with(&[
        visit("retries = 3"),
        visit("retries = 'forever'"),
        visit("retries.retries = 'forever'"),
        visit("retries.retries = 1000"),
        visit("retries.retries = inf"),
        visit("retries = { backoff = '30s' }"),
        visit("retries = { budget = '10%' }"),
        visit("retries = { retries = 7, backoff = '1s' }"),
        visit("after = '2min'"),
        visit("keys = 1000"),
        visit("keys = 100, retries.retries = 100"),
        visit("keys = 10, retries.retries = 40") + "\nretries.retries = 30",
    ])
    .assert_eq(stored("diagnostics/flows/flows_without_bounds"));
}

/// Returns the website scenario with `count` extra flows of 20 steps each.
fn with_flows(count: usize) -> String {
    let steps = "{ read = 'pages' },".repeat(20);
    let mut text = format!("{WEBSITE}steps = [{{ read = 'pages' }}]\n");
    for number in 0..count {
        text += &formatdoc! {"
            [client.c{number}]
            at = 'FRA'
            arrivals.every = '1s'
            steps = [{steps}]
        "};
    }
    text
}

/// A scenario may have at most 2,000 steps. The 100th extra flow brings the total to 2,003.
#[test]
fn limits_total_step_count() {
    edgelag_test_support::lab::load(&with_flows(99));
    let message = single_error(&with_flows(100));
    assert!(message.starts_with("error: the steps of all clients exceed the limit of 2000"));
}

#[test]
fn rejects_client_settings_incompatible_with_steps() {
    errors_with(
        &[
            "namespace = 'pages'",
            "mix = { read = 1 }",
            "reads = '5/s'\nwrites = '1/s'",
            "think = '1s'",
            "expires = '1h'",
            "primary_after_write = '1s'",
        ]
        .map(|keys| format!("{}\n{keys}", visit("after = '1s'"))),
    )
    .assert_eq(stored("diagnostics/flows/keys_of_clients"));
}

/// Two namespaces with different key counts must produce a single error, even though the deploy and
/// visitor flows use them in opposite order.
#[test]
fn rejects_mismatched_key_counts() {
    let mut messages =
        errors_with(&["steps = [{ read = 'pages', key = 'a' }, { read = 'pages', key = 'b' }]"]);

    let more_assets = WEBSITE.replace("assets = { keys.count = 10", "assets = { keys.count = 20");
    messages.add(
        "20 assets",
        single_error(&(more_assets + &visit("keys = 2"))),
    );
    messages.assert_eq(stored("diagnostics/flows/numbers_of_keys"));
}

#[test]
fn rejects_paths_to_missing_steps() {
    let text = format!("{WEBSITE}{}\n", visit("keep = '1s'"));
    let dir = TestDir::empty().file("s.toml", &text);

    let mut messages = Transcript::default();
    for options in [
        "--set client.visitors.steps.0.keep=1h",
        "--vary client.visitors.steps.9.keep=1s,2s",
        "--set client.visitors.steps.keep=1h",
        "--set steps.2.after=1s",
        "--set client.visitors.reads=5/s",
        "--set client.visitor.at=SIN",
    ] {
        let output = dir.edgelag(&format!("check s.toml {options}")).run();
        output.exits(2).add_stderr_to(&mut messages, options);
    }

    let variant = indoc! {"
        [variant.a]
        [variant.b]
        client.visitors.steps.3.keep = '1h'"};
    messages.add(variant, single_error(&(text + variant)));
    messages.assert_eq(stored("diagnostics/flows/paths_to_missing_steps"));
}
