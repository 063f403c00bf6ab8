//! Replicas that merge writes: invariants over random scenarios, and exact error messages for
//! unsupported combinations.

use indoc::formatdoc;

use edgelag_model::workload::OpKind;

use crate::edgelag::{Folder, SMALL};
use crate::generator::part::{fields, one_of};
use crate::generator::{Feature, Scenarios, policy};

/// Each rule, and operations that it supports.
const RULES: [(&str, &str); 3] = [
    (
        "siblings",
        "read = 0.6, write = 0.1, update = 0.2, delete = 0.1",
    ),
    ("counter", "read = 0.6, write = 0.2, update = 0.2"),
    ("set", "read = 0.6, write = 0.2, update = 0.1, delete = 0.1"),
];

/// Scenarios whose replicas merge writes by any rule.
fn merging() -> Scenarios {
    let rules = RULES.map(|(rule, mix)| {
        fields(&format!(
            "namespace.kv.conflicts = '{rule}', client.users.mix = {{ {mix} }}"
        ))
    });
    Scenarios::simple()
        .allow(&[Feature::Sessions])
        .without("client.users.mix")
        .with(one_of(rules))
        // Only a replica that writes to all others can merge.
        .without("namespace.kv.replication.quorum.coordinator")
        .without("namespace.kv.replication.quorum.writes_to")
}

/// R + W > N: one of the R answers includes each committed write, and answers are merged. No read
/// misses a committed write or anything that its user has seen.
#[test]
#[ignore = "slow: 3 s"]
fn a_strict_quorum_that_merges_is_never_stale() {
    let scenarios = merging()
        .policies(&[policy::strict_quorum])
        .sometimes(Feature::ReadRepair, 80);

    let mut judged = 0;
    scenarios.check(90, |sample| {
        for trial in sample.trials() {
            let tally = &trial.namespaces[0];
            for kind in [OpKind::Read, OpKind::Update] {
                assert_eq!(tally.all.op(kind).judged.stale, 0);
            }
            let (kept, all) = tally.updates_kept.as_fraction();
            assert_eq!(kept, all);

            // A completed write has committed, and so has the result of a read that is not ahead.
            let sessions = tally.all.sessions.reads;
            assert_eq!(sessions.broken[0], 0);
            judged += sessions.judged[0];
        }
    });
    assert!(judged > 1_000, "{judged}");
}

/// Trials are independent and have their own random streams, so results do not depend on the number
/// of threads.
#[test]
fn results_do_not_depend_on_threads() {
    let scenarios = merging()
        .replicas(3..=3)
        .policies(&[policy::multi_primary, policy::gossip, policy::quorum])
        .sometimes(Feature::ReadRepair, 80)
        .always(Feature::Caches);

    scenarios.check(30, |sample| {
        let alone = format!("{:?}", sample.run(1)[0].trials);
        let parallel = format!("{:?}", sample.run(4)[0].trials);
        assert!(alone == parallel, "threads change the results");
    });
}

/// Failed replicas miss writes and receive them later by hints, anti-entropy or fallback nodes.
#[test]
fn outages_lose_no_update() {
    let scenarios = merging()
        .replicas(4..=4)
        .policies(&[
            policy::multi_primary,
            policy::gossip,
            |_| fields("replication.quorum = { r = 2, w = 2, hints = {} }"),
            |_| fields("replication.quorum = { n = 3, r = 2, w = 2, hints = {}, sloppy = true }"),
        ])
        .with_in_context(|context| {
            let outage = format!(
                "replicas = ['{}'], at = '3s', for = '4s'",
                context.replicas[0]
            );
            fields(&format!("namespace.kv.outages = [{{ {outage} }}]"))
        });

    scenarios.check(30, |sample| {
        for trial in sample.trials() {
            let (kept, all) = trial.namespaces[0].updates_kept.as_fraction();
            assert_eq!(kept, all);
        }
    });
}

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
