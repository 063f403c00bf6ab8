//! Replicas that merge writes: invariants over random scenarios, and exact error messages for
//! unsupported combinations.

use edgelag_core::model::workload::OpKind;
use edgelag_experiment as experiment;
use edgelag_world::Execution;

use crate::edgelag::{Folder, SMALL};
use crate::lab::{load, trials};
use crate::laws::draw::Draw;

const RULES: [(&str, &str); 3] = [
    (
        "siblings",
        "{ read = 0.6, write = 0.1, update = 0.2, delete = 0.1 }",
    ),
    ("counter", "{ read = 0.6, write = 0.2, update = 0.2 }"),
    (
        "set",
        "{ read = 0.6, write = 0.2, update = 0.1, delete = 0.1 }",
    ),
];

/// A random scenario with `n` replicas, a merge rule and a policy.
fn scenario(draw: &mut Draw, n: u16, policy: &str) -> String {
    let (rule, mix) = draw.one_of(&RULES);
    let sessions = draw.one_of(&["", "sessions = { users = 3 }\n"]);
    let head = draw.head();
    let namespace = draw.namespace(n, &format!("{policy}\nconflicts = \"{rule}\""));
    format!("{head}{namespace}{}{sessions}", draw.clients(mix))
}

/// R + W > N: one of the R answers includes each committed write, and answers are merged. No read
/// misses a committed write or anything that its user has seen.
#[test]
#[ignore = "slow: 3 s"]
fn a_strict_quorum_that_merges_is_never_stale() {
    let mut judged = 0;
    for index in 0..90 {
        let mut draw = Draw::new("strict quorum that merges", index);
        let n = draw.from(1, 5);
        let w = draw.from(1, n);
        let r = draw.from(n - w + 1, n);
        let reads_to = draw.one_of(&["all", "nearest", "random"]);
        let repair = if r > 1 {
            draw.one_of(&["none", "asynchronous", "blocking"])
        } else {
            "none"
        };
        let policy = format!(
            "replication.quorum = {{ r = {r}, w = {w}, reads_to = \"{reads_to}\", read_repair = \"{repair}\" }}"
        );
        let text = scenario(&mut draw, n, &policy);
        for trial in trials(&text) {
            let tally = &trial.namespaces[0];
            for kind in [OpKind::Read, OpKind::Update] {
                assert_eq!(tally.all.op(kind).judged.stale, 0, "{text}");
            }
            let (kept, all) = tally.updates_kept.as_fraction();
            assert_eq!(kept, all, "{text}");
            let sessions = tally.all.sessions.reads;
            // A completed write has committed, and so has the result of a read that is not ahead.
            assert_eq!(sessions.broken[0], 0, "{text}");
            judged += sessions.judged[0];
        }
    }
    assert!(judged > 1_000, "{judged}");
}

/// Trials are independent and have their own random streams, so results do not depend on the number
/// of threads.
#[test]
fn results_do_not_depend_on_threads() {
    for index in 0..30 {
        let mut draw = Draw::new("threads of replicas that merge", index);
        let policy = draw.one_of(&[
            "replication.multi-primary = {}",
            "replication.gossip = { every = \"500ms\" }",
            "replication.quorum = { r = 2, w = 1, read_repair = \"asynchronous\" }",
        ]);
        let cache = draw.any_cache();
        let text = scenario(&mut draw, 3, &format!("{policy}\n{cache}"));
        let scenario = load(&text);
        let observed = |threads| {
            let outcomes = experiment::run(&scenario.cases, threads, Execution::Direct, &|_| true);
            format!("{:?}", outcomes.expect("threads can be started")[0].trials)
        };
        assert!(observed(1) == observed(4), "{text}");
    }
}

/// Failed replicas miss writes and receive them later by hints, anti-entropy or fallback nodes.
#[test]
fn outages_lose_no_update() {
    for index in 0..30 {
        let mut draw = Draw::new("outages of replicas that merge", index);
        let policy = draw.one_of(&[
            "replication.multi-primary = {}",
            "replication.gossip = { every = \"500ms\" }",
            "replication.quorum = { r = 2, w = 2, hints = {} }",
            "replication.quorum = { n = 3, r = 2, w = 2, hints = {}, sloppy = true }",
        ]);
        let text = scenario(&mut draw, 4, policy).replace(
            "[client.users]",
            "outages = [{ replicas = [\"FRA\"], at = \"3s\", for = \"4s\" }]\n[client.users]",
        );
        let with_it = text
            .lines()
            .any(|line| line.starts_with("replicas") && line.contains("FRA"));
        if !with_it {
            continue;
        }
        for trial in trials(&text) {
            let (kept, all) = trial.namespaces[0].updates_kept.as_fraction();
            assert_eq!(kept, all, "{text}");
        }
    }
}

/// The small scenario with replicas that all accept and merge writes.
fn small(rule: &str, replication: &str, more: &str, mix: &str) -> String {
    let text = SMALL.replace("replication.quorum = { r = 1, w = 2 }", replication);
    let text = text.replace(
        "cache.edge = { ttl = \"2s\" }",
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
   = help: use multi-primary, gossip, or a quorum with `coordinator = "nearest"` that writes to all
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
   = help: use multi-primary, gossip, or a quorum with `coordinator = "nearest"` that writes to all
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
        &small("counter", MULTI_PRIMARY, "updates = \"at-owner\"", MIX),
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
            "replication.gossip = { every = \"1s\", tombstones = \"1s\" }",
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
            &format!("sessions.users = 5\ntoken.when_behind = \"wait\"\n{MIX}"),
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
    let refused = |command: &str| {
        let ran = folder.edgelag(command).run().exits(2).prints_nothing();
        ran.stderr().clone()
    };
    assert_eq!(
        refused("export history s.toml"),
        "error: a history needs a total order of the versions of a key, but the replicas of namespace \
         `kv` merge concurrent versions\n  = help: set `conflicts = \"arrival\"` or a clock for this \
         namespace\n"
    );
    folder.edgelag("run s.toml --out out").run().exits(0);
}
