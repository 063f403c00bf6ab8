//! Checks that errors are reported together, and that typos get a "did you mean" suggestion.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::edit_small;
use crate::edgelag::TestDir;

/// The scenario has five errors: a misspelled key, an unknown location, an unknown namespace, a
/// missing unit, and an unknown metric.
#[test]
fn reports_all_error_kinds_together() {
    let text = edit_small(&[
        (
            r#"cache.edge = { ttl = "2s" }"#,
            r#"cache.edge = { tlt = "2s" }"#,
        ),
        (
            r#"replicas = ["FRA", "IAD", "SIN"]"#,
            r#"replicas = ["FRA", "IDA", "SIN"]"#,
        ),
        (r#"namespace = "kv""#, r#"namespace = "vk""#),
        (r#"duration = "22s""#, "duration = 22"),
        ("seed = 7", "require = ['stale_rat < 1%']\nseed = 7"),
    ]);

    let errors = TestDir::empty()
        .file("s.toml", text)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    assert_text(errors, stored("diagnostics/together/errors_of_all_kinds"));
}

/// Covers a setting with two mutually exclusive choices selected, a choice that is missing its
/// value, and type mismatches.
#[test]
fn reports_invalid_choices_together() {
    let namespaces = indoc! {r#"
        [namespace.c]
        replicas = ["FRA"]
        replication = { gossip = {}, quorum = { r = 1, w = 1 } }
        keys.popularity.zipf = "0.99"
        [namespace.d]
        replicas = ["FRA"]
        replication = "stores"
        keys.popularity = 3
    "#};
    let text = edit_small(&[]) + namespaces;

    let errors = TestDir::empty()
        .file("s.toml", text)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    assert_text(errors, stored("diagnostics/together/invalid_choices"));
}

/// A key path that names an unknown namespace is an error, whether it comes from `--set`, a sweep,
/// or a variant.
#[test]
fn rejects_misspelled_namespace_in_path() {
    let dir = TestDir::with_small();
    let output = dir
        .edgelag("check small.toml --set namespace.vk.cache.edge.ttl=30s --set client.user.at=FRA")
        .run();
    output.exits(2).stderr_eq(str![[r#"
error: the scenario has no namespace `vk`
 --> --set:1:11
  |
1 | namespace.vk.cache.edge.ttl=30s
  |           ^^
  |
  = help: did you mean `kv`?

"#]]);

    let mut messages = Transcript::default();
    for table in [
        "[sweep]\n\"namespace.vk.keys.count\" = [1, 2]\n",
        indoc! {r#"
            [variant.a]
            "namespace.vk.keys.count" = 1
            [variant.b]
        "#},
    ] {
        let dir = TestDir::empty().file("s.toml", edit_small(&[]) + table);
        dir.edgelag("check s.toml")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, table);
    }

    messages.assert_eq(stored(
        "diagnostics/together/a_misspelt_namespace_in_a_path",
    ));

    // A new client name is fine if the overrides add up to a complete definition.
    let overrides =
        "--set client.b.at=FRA --set client.b.namespace=kv --set client.b.arrivals.poisson=1/s";
    dir.edgelag(&format!("check small.toml {overrides}"))
        .run()
        .exits(0);
}

#[test]
fn reports_override_errors_together() {
    let output = TestDir::with_small()
        .edgelag("check small.toml --set seed=[1 --set trials=")
        .run()
        .exits(2);
    output.stderr_eq(str![[r#"
error: unclosed array
 --> --set:1:8
  |
1 | seed=[1
  |        ^ expected `]`

error: the value is missing
 --> --set:1:8
  |
1 | trials=
  |        ^
  |
  = help: for an empty string, use ""

"#]]);
}

/// The error suggests the closest metric by spelling or shared substring. It must never list every
/// metric.
#[test]
fn unknown_metric_suggests_closest_match() {
    let mut messages = Transcript::default();
    for metric in ["latnecy", "stale", "read_latency", "xyz"] {
        let text = format!("require = ['{metric} < 1s']\n{}", edit_small(&[]));
        let output = TestDir::empty()
            .file("s.toml", text)
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, metric);
        assert!(output.stderr().lines().count() < 10, "{}", output.stderr());
    }

    messages.assert_eq(stored(
        "diagnostics/together/unknown_metrics_get_the_nearest_name",
    ));
}

/// Regression test: the error used to claim that the key needed quotes.
#[test]
fn rejects_wildcards_in_keys() {
    let dir = TestDir::with_small();
    let errors = dir
        .edgelag("check small.toml --set namespace.kv.cache.*.ttl=30s")
        .run()
        .exits(2)
        .stderr();
    assert_text(
        errors,
        str![[r#"
error: wildcards are not supported in keys
 --> --set:1:20
  |
1 | namespace.kv.cache.*.ttl=30s
  |                    ^
  |
  = help: list each key; to change several keys together, set them in a variant: [variant.NAME]

"#]],
    );
}
