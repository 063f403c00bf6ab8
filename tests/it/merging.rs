//! Settings and commands that are rejected if replicas merge writes.

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::Folder;

/// The small scenario with replicas that all accept and merge writes.
fn small(rule: &str, replication: &str, more: &str, mix: &str) -> String {
    let text = SMALL.replace("replication.quorum = { r = 1, w = 2 }", replication);
    let text = text.replace(
        r#"cache.edge = { ttl = "2s" }"#,
        &format!("conflicts = \"{rule}\"\n{more}"),
    );
    text.replace("mix = { read = 0.9, write = 0.1 }", mix)
}

const MULTI_PRIMARY: &str = "replication.multi-primary = {}";
const MIX: &str = "mix = { read = 0.9, write = 0.1 }";

#[test]
fn settings_that_contradict_merging_are_rejected() {
    let primary = r#"replication.primary-backup = { primary = "FRA", bounds = { versions = 3 } }"#;
    let quorum = |more: &str| format!("replication.quorum = {{ r = 1, w = 2{more} }}");
    // Replicas would take old values back and delete them again without end.
    let tombstones = r#"replication.gossip = { every = "1s", tombstones = "1s" }"#;
    let deletes = "mix = { read = 0.9, delete = 0.1 }";
    let tokens = format!("sessions.users = 5\n{MIX}\n[namespace.kv.token]\nwhen_behind = \"wait\"");

    let mut messages = Transcript::default();
    for (rule, replication, more, mix) in [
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
        Folder::empty()
            .file("s.toml", small(rule, replication, more, mix))
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .prints_nothing()
            .add_stderr_to(&mut messages, rule);
    }
    messages.assert_eq(stored("merging/contradictions"));
}

/// Histories need a total order of versions.
#[test]
fn features_that_need_a_total_order_are_refused() {
    let folder = Folder::empty().file("s.toml", small("set", MULTI_PRIMARY, "", MIX));
    let refused = folder
        .edgelag("history export s.toml")
        .run()
        .exits(2)
        .prints_nothing();
    assert_eq!(
        refused.stderr(),
        "error: a history needs totally ordered versions for each key, but the replicas of \
         namespace `kv` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` or a \
         clock for this namespace\n"
    );
    folder.edgelag("run s.toml --out out").run().exits(0);
}
