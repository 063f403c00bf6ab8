//! Checks that edgelag rejects settings and commands that can't work when replicas merge concurrent
//! writes.

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::TestDir;

/// Builds the small scenario with the given conflict rule, replication policy, and operation mix.
/// `extra_settings` replaces the edge cache.
fn merging_scenario(rule: &str, replication: &str, extra_settings: &str, mix: &str) -> String {
    let text = SMALL.replace("replication.quorum = { r = 1, w = 2 }", replication);
    let text = text.replace(
        r#"cache.edge = { ttl = "2s" }"#,
        &format!("conflicts = \"{rule}\"\n{extra_settings}"),
    );
    text.replace("mix = { read = 0.9, write = 0.1 }", mix)
}

const MULTI_PRIMARY: &str = "replication.multi-primary = {}";
const MIX: &str = "mix = { read = 0.9, write = 0.1 }";

#[test]
fn rejects_settings_incompatible_with_merging() {
    let primary = r#"replication.primary-backup = { primary = "FRA", bounds = { versions = 3 } }"#;
    let quorum =
        |extra_settings: &str| format!("replication.quorum = {{ r = 1, w = 2{extra_settings} }}");
    // With expiring tombstones, replicas would resurrect and re-delete old values forever.
    let tombstones = r#"replication.gossip = { every = "1s", tombstones = "1s" }"#;
    let deletes = "mix = { read = 0.9, delete = 0.1 }";
    let tokens = format!("sessions.users = 5\n{MIX}\n[namespace.kv.token]\nwhen_behind = \"wait\"");

    let mut messages = Transcript::default();
    for (rule, replication, extra_settings, mix) in [
        ("counter", primary, "", MIX),
        ("siblings", &quorum(r#", coordinator = "local""#), "", MIX),
        ("siblings", &quorum(r#", writes_to = "random""#), "", MIX),
        ("set", MULTI_PRIMARY, "updates.compare-and-set = {}", MIX),
        ("counter", MULTI_PRIMARY, r#"updates = "at-owner""#, MIX),
        (
            "siblings",
            &quorum(""),
            "visibility.isolated_writes = 10",
            MIX,
        ),
        ("set", tombstones, "", deletes),
        ("counter", MULTI_PRIMARY, "", deletes),
        ("counter", MULTI_PRIMARY, "", &tokens),
    ] {
        TestDir::empty()
            .file(
                "s.toml",
                merging_scenario(rule, replication, extra_settings, mix),
            )
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, rule);
    }
    messages.assert_eq(stored("merging/contradictions"));
}

#[test]
fn history_export_requires_totally_ordered_versions() {
    let dir = TestDir::empty().file("s.toml", merging_scenario("set", MULTI_PRIMARY, "", MIX));
    let output = dir
        .edgelag("history export s.toml")
        .run()
        .exits(2)
        .no_stdout();
    assert_eq!(
        output.stderr(),
        "error: a history needs totally ordered versions for each key, but the replicas of \
         namespace `kv` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` or a \
         clock for this namespace\n"
    );
    dir.edgelag("run s.toml --out out").run().exits(0);
}
