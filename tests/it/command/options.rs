//! Tests command-line options. A `run` option that generates cases must match the equivalent
//! scenario file's results byte for byte.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_test_support::fixtures::workloads::WORKLOAD;
use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::TestDir;

#[test]
fn vary_matches_equivalent_sweep() {
    let cached = formatdoc! {r#"
        {SMALL}
        [namespace.kv.cache.upper]
        at = ["FRA"]
        ttl = "9s"
    "#};
    let sweep = indoc! {r#"
        [sweep]
        "namespace.kv.cache.upper.ttl" = ["1s", "4s"]
        seed = [1, 2]
    "#};
    let dir = TestDir::empty()
        .file("s.toml", &cached)
        .file("s-varied.toml", format!("{cached}{sweep}"));

    let varied = "run s.toml --vary upper.ttl=1s,4s --vary seed=1,2";
    dir.edgelag(varied).run().exits(0);
    dir.edgelag("run s-varied.toml -o sweep").run().exits(0);

    assert_eq!(
        dir.text("results/s-varied/summary.csv"),
        dir.text("sweep/summary.csv")
    );
    let manifest = dir.text("results/s-varied/run.json");
    assert!(manifest.contains(&format!("edgelag {varied} --trials")));
}

#[test]
fn ambiguous_key_suffix_lists_candidates() {
    TestDir::empty()
        .edgelag("check preset:workers-kv --set upper.ttl=1h --set ttl=30s")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: 2 keys end with `ttl`
 --> --set:1:1
  |
1 | ttl=30s
  | ^^^
  |
  = help: use one of them: namespace.kv.cache.edge.ttl, namespace.kv.cache.upper.ttl

"#]]);
}

/// A 5 s TTL is below both Workers KV's 30 s minimum and the preset's 10 s refresh-ahead window.
/// The run must mark that row as disallowed instead of aborting.
#[test]
fn ttl_below_minimum_marks_case_as_disallowed() {
    let summary = TestDir::empty()
        .file("s.toml", WORKLOAD)
        .edgelag("run s.toml --on workers-kv --vary ttl=5s,30s,60s")
        .run()
        .exits(0)
        .stdout();

    assert_eq!(summary.matches("✗ TTL").count(), 1, "{summary}");
    assert!(summary.contains("✗ TTL 5 s"), "{summary}");
}

#[test]
fn overriding_preset_system_prints_no_note() {
    let dir = TestDir::empty();
    dir.edgelag("new s.toml --on workers-kv").run().exits(0);

    for scenario in ["s.toml", "preset:workers-kv"] {
        let command = format!("run {scenario} --on etcd,dynamo-quorum --duration 1s --trials 1");
        let messages = dir.edgelag(&command).run().exits(0).stderr();
        assert!(!messages.contains("replaces"), "{messages}");
    }
}

#[test]
fn help_groups_list_all_commands() {
    let help = TestDir::empty().edgelag("--help").run().exits(0).stdout();
    assert!(help.ends_with("Start with `edgelag new my.toml`, then `edgelag run my.toml`.\n"));

    // Get the full command list from the shell completions. They are generated from the command
    // definitions, so they include any command missing from the help text.
    let completions = TestDir::empty()
        .edgelag("generate completions fish")
        .run()
        .stdout();

    let mut commands = Vec::new();
    for line in completions.lines() {
        if line.contains(r#"needs_command" -f -a "#) {
            // The command name is the second quoted string.
            commands.extend(line.split('"').nth(3));
        }
    }
    commands.retain(|name| !["help", "worker"].contains(name));

    assert_eq!(commands.len(), 13, "{commands:?}");
    for name in commands {
        assert!(
            help.contains(&format!("\n  {name} ")),
            "{name} is not in {help}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn no_progress_flag_suppresses_progress() {
    for command in ["run", "why"] {
        let dir = TestDir::with_small();
        for (option, has_progress) in [("", true), ("--no-progress", false)] {
            let command = dir.edgelag(&format!("{command} small.toml {option}"));
            let messages = command.env("EDGELAG_PROGRESS_MS", "0").run().stderr();
            assert_eq!(messages.contains("progress: "), has_progress, "{messages}");
        }
    }
}
