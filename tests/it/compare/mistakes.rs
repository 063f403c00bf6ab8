//! Snapshot tests for the errors that invalid comparisons produce.

use indoc::indoc;
use snapbox::{IntoData, str};

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::small_with;
use crate::edgelag::{TestDir, run_and_interrupt, wait_until};

/// Asserts that `edgelag ARGS` fails with `expected` on stderr and creates no files. `s.toml`
/// contains the small scenario followed by `variants`, which starts at line 19.
#[track_caller]
fn assert_error(args: &str, variants: &str, expected: impl IntoData) {
    let dir = TestDir::with_small().file("s.toml", small_with(variants));
    let output = dir.edgelag(args).run().exits(2).no_stdout();
    output.stderr_eq(expected);
    assert_eq!(
        dir.file_names("."),
        ["s.toml", "small.toml"],
        "nothing is left behind"
    );
}

#[test]
fn rejects_single_variant() {
    assert_error(
        "run s.toml",
        "[variant.fast]\n\"namespace.kv.cache.edge.ttl\" = \"1s\"\n",
        str![[r#"
error: `fast` is the only variant; a comparison needs at least two
  --> s.toml:19:10
   |
19 | [variant.fast]
   |          ^^^^
   |
   = help: add an empty variant for the unchanged scenario: [variant.baseline]

"#]],
    );
}

#[test]
fn rejects_unknown_key_in_variant() {
    assert_error(
        "run s.toml",
        indoc! {r#"
            [variant.a]
            [variant.b]
            "namespace.kv.cache.edge.tll" = "1s"
        "#},
        str![[r#"
error: unknown key `tll`
  --> s.toml:21:1
   |
21 | "namespace.kv.cache.edge.tll" = "1s"
   | ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ not a key of `namespace.kv.cache.edge`
   |
   = help: did you mean `ttl`?
   = help: this error is in the case `b`

"#]],
    );
    assert_error(
        "run s.toml",
        indoc! {r#"
            [variant.a]
            about = "as it is"
            [variant.b]
        "#},
        str![[r#"
error: the scenario has no key `about`
  --> s.toml:20:1
   |
20 | about = "as it is"
   | ^^^^^
   |
   = help: `edgelag check FILE --resolved` prints the keys that are set
   = help: this error is in the case `a`

"#]],
    );
}

#[test]
fn rejects_invalid_value_in_variant() {
    assert_error(
        "check s.toml",
        indoc! {r#"
            [variant.a]
            [variant.b]
            "namespace.kv.replication.quorum.w" = 4
        "#},
        str![[r#"
error: `w` is 4; it must be from 1 to n, the number of replicas (3)
  --> s.toml:21:39
   |
21 | "namespace.kv.replication.quorum.w" = 4
   |                                       ^
   |
   = help: this error is in the case `b`

"#]],
    );
    assert_error(
        "check s.toml",
        "[variant.a]\n[variant.b]\n\"duration.x\" = 3\n",
        str![[r#"
error: expected a time with a unit, such as "250ms", "60s" or "1h30m", found a table
  --> s.toml:21:1
   |
21 | "duration.x" = 3
   | ^^^^^^^^^^^^ the value of `duration`
   |
   = help: this error is in the case `b`

"#]],
    );
}

#[test]
fn reports_all_variant_errors_at_once() {
    assert_error(
        "run s.toml",
        indoc! {r#"
            [variant.a]
            seed = 3
            [variant.A]
            [variant."b/../c"]
            [variant]
            d = 4
        "#},
        str![[r#"
error: `seed` cannot differ between the cases of a comparison
  --> s.toml:20:1
   |
20 | seed = 3
   | ^^^^
   |
   = help: set it at the top level of the scenario

error: this variant name differs from `a` only in capitalization
  --> s.toml:21:10
   |
21 | [variant.A]
   |          ^

error: `b/../c` is a path and cannot be used as a name
  --> s.toml:22:10
   |
22 | [variant."b/../c"]
   |          ^^^^^^^^

error: the variant `d` must be a table
  --> s.toml:24:5
   |
24 | d = 4
   |     ^
   |
   = help: put each variant's changes in its own table: [variant.NAME] ttl = "30s"

"#]],
    );
}

#[test]
fn rejects_disjoint_namespaces() {
    let other = SMALL
        .replace("namespace.kv", "namespace.log")
        .replace("\"kv\"", "\"log\"");
    let dir = TestDir::with_small().file("log.toml", other);
    let output = dir
        .edgelag("run small.toml log.toml")
        .run()
        .exits(2)
        .no_stdout();

    assert_text(
        output.stderr(),
        str![[r#"
error: `small` and `log` have no namespace name in common
 --> log.toml:9:2
  |
9 | [namespace.log]
  |  ^^^^^^^^^
  |
  = help: only namespaces with the same name are compared: `small` has kv, `log` has log
  = help: to compare systems under one workload: edgelag run SCENARIO --on SYSTEM,SYSTEM
  = help: this error is in the case `log`

"#]],
    );
}

#[test]
fn rejects_invalid_comparison_arguments() {
    let dir = TestDir::with_small();

    let mut messages = Transcript::default();
    for (args, code) in [
        ("run", 2),
        ("run small.toml preset:worker-kv", 2),
        ("run small.toml nowhere.toml", 2),
        ("run small.toml etcd", 2),
        ("run small.toml small.toml -o small.toml/out", 4),
        ("run small.toml small.toml --execution aggregate", 2),
    ] {
        dir.edgelag(args)
            .run()
            .exits(code)
            .no_stdout()
            .add_stderr_to(&mut messages, args);
    }

    messages.assert_eq(stored("compare/mistakes/invalid_arguments_of_compare"));
}

/// Trials are scheduled round-robin across variants, so even a partial run yields paired samples.
#[test]
fn interrupted_comparison_pairs_completed_trials() {
    let dir = TestDir::empty().file(
        "s.toml",
        small_with("[variant.a]\n[variant.b]\n[variant.c]\n"),
    );
    // The full run would take about a minute.
    let compare =
        || dir.edgelag("run s.toml -o out --threads 2 --trials 1000 --set duration=1000s");

    // Resume as often as needed, since the signal may arrive before every variant has completed a
    // trial.
    wait_until("a trial of each variant", || {
        run_and_interrupt(compare, "-INT", "rerun the command to resume").exits(130);
        let is_partial = dir.edgelag("report out").run().code() == 5;
        is_partial && dir.json("out/run.json")["cases"].get(2).is_some()
    });

    let manifest = dir.json("out/run.json");
    let trials: Vec<u64> = manifest["cases"]
        .as_array()
        .unwrap()
        .iter()
        .map(|case| case["trials"].as_u64().unwrap())
        .collect();
    assert_eq!(trials.len(), 3, "{trials:?}");
    assert!(
        trials.iter().all(|count| (1..1000).contains(count)),
        "{trials:?}"
    );
    assert!(dir.text("out/comparison.csv").contains(",stale_rate,"));
}
