//! Settings and commands that are refused if replicas merge writes.

use indoc::formatdoc;

use edgelag_test_support::scenario_text::SMALL;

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

#[track_caller]
fn says(text: &str, expected: &str) {
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .prints_nothing();
    assert_eq!(ran.stderr(), expected.trim_start_matches('\n'));
}

const MULTI_PRIMARY: &str = "replication.multi-primary = {}";
const MIX: &str = "mix = { read = 0.9, write = 0.1 }";

#[test]
fn policies_that_cannot_merge() {
    let primary = r#"replication.primary-backup = { primary = "FRA", bounds = { versions = 3 } }"#;
    says(
        &small("counter", primary, "", MIX),
        r#"
error: `conflicts = "counter"` needs a replica that coordinates each write, merges it and forwards the merged value; this replication policy has none
  --> s.toml:13:13
   |
13 | conflicts = "counter"
   |             ^^^^^^^^^
   |
   = help: use multi-primary without `replay_lag`, gossip, or a quorum with `coordinator = "nearest"` that writes to all
"#,
    );

    let elsewhere = r#"coordinator = "local""#;
    let random = r#"writes_to = "random""#;
    for quorum in [elsewhere, random] {
        says(
            &small(
                "siblings",
                &format!("replication.quorum = {{ r = 1, w = 2, {quorum} }}"),
                "",
                MIX,
            ),
            r#"
error: `conflicts = "siblings"` needs a replica that coordinates each write, merges it and forwards the merged value; this replication policy has none
  --> s.toml:13:13
   |
13 | conflicts = "siblings"
   |             ^^^^^^^^^^
   |
   = help: use multi-primary without `replay_lag`, gossip, or a quorum with `coordinator = "nearest"` that writes to all
"#,
        );
    }
}

#[test]
fn updates_that_need_a_total_order() {
    says(
        &small("set", MULTI_PRIMARY, "updates.compare-and-set = {}", MIX),
        r#"
error: `compare-and-set` needs a single order of all writes, but with `conflicts = "set"` replicas merge them
  --> s.toml:14:1
   |
14 | updates.compare-and-set = {}
   | ^^^^^^^
   |
   = help: remove `conflicts` or `updates`
"#,
    );
    says(
        &small("counter", MULTI_PRIMARY, r#"updates = "at-owner""#, MIX),
        r#"
error: `at-owner` needs a single order of all writes, but with `conflicts = "counter"` replicas merge them
  --> s.toml:14:11
   |
14 | updates = "at-owner"
   |           ^^^^^^^^^^
   |
   = help: remove `conflicts` or `updates`
"#,
    );
}

#[test]
fn isolated_writes_of_replicas_that_merge() {
    says(
        &small(
            "siblings",
            "replication.quorum = { r = 1, w = 2 }",
            "visibility.isolated_writes = 10",
            MIX,
        ),
        r#"
error: isolated writes are stored unchanged, but with `conflicts = "siblings"` replicas merge them first
  --> s.toml:14:30
   |
14 | visibility.isolated_writes = 10
   |                              ^^
   |
   = help: remove `isolated_writes`; probes and reads measure visibility under this rule
"#,
    );
}

/// Replicas would take old values back and delete them again without end.
#[test]
fn tombstones_of_merged_values() {
    says(
        &small(
            "set",
            r#"replication.gossip = { every = "1s", tombstones = "1s" }"#,
            "",
            "mix = { read = 0.9, delete = 0.1 }",
        ),
        r#"
error: with `conflicts = "set"`, deletes are part of the merged value and cannot be forgotten
  --> s.toml:13:13
   |
13 | conflicts = "set"
   |             ^^^^^
   |
   = help: remove `tombstones` or `conflicts`
"#,
    );
}

#[test]
fn a_counter_that_is_deleted() {
    says(
        &small(
            "counter",
            MULTI_PRIMARY,
            "",
            "mix = { read = 0.9, delete = 0.1 }",
        ),
        r#"
error: counters cannot be deleted, but clients of this namespace have `delete` in their mix
  --> s.toml:13:13
   |
13 | conflicts = "counter"
   |             ^^^^^^^^^
   |
   = help: remove `delete` from the mix, or use `conflicts = "set"`
"#,
    );
}

#[test]
fn tokens_without_an_order_of_versions() {
    says(
        &small(
            "counter",
            MULTI_PRIMARY,
            "",
            &formatdoc! {r#"
                sessions.users = 5
                token.when_behind = "wait"
                {MIX}"#},
        ),
        r#"
error: a token names the newest version that a user has seen, but with `conflicts = "counter"` versions have no single order
  --> s.toml:20:1
   |
20 | token.when_behind = "wait"
   | ^^^^^
   |
   = help: remove `token` or `conflicts`
"#,
    );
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
        "error: a history needs a total order of the versions of a key, but the replicas of namespace \
         `kv` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` or a clock for this \
         namespace\n"
    );
    folder.edgelag("run s.toml --out out").run().exits(0);
}
