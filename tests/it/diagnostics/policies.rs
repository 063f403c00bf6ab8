//! Tests the diagnostics for invalid replication, conflict, limit, and fault settings. A message
//! should state the problem, the valid values, and the fix.

use indoc::formatdoc;
use snapbox::str;

use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use super::{assert_error, check_invalid, edit_small};

const POLICY: &str = "replication.quorum = { r = 1, w = 2 }";

/// Edits the small scenario: replaces its policy with `namespace` and appends `clients` to its
/// client group.
fn scenario_with(namespace: &str, clients: &str) -> String {
    edit_small(&[
        (POLICY, namespace),
        ("write = 0.1 }", &format!("write = 0.1 }}\n{clients}")),
    ])
}

/// Substitutes the invalid `policy` into the small scenario and returns the resulting errors.
#[track_caller]
fn policy_errors(policy: &str) -> String {
    check_invalid(scenario_with(&format!("replication.{policy}"), "")).stderr()
}

#[test]
fn invalid_consensus_settings() {
    let mut messages = Transcript::default();
    for parameters in [
        r#"leader = "FRA", lease = "2s""#,
        r#"leader = "GRU""#,
        r#"leader = "FRA", witnesses = ["FRA"]"#,
        r#"leader = "FRA", learners = ["FRA"]"#,
        r#"leader = "FRA", witnesses = ["IAD"], learners = ["IAD"]"#,
        r#"leader = "FRA", election_timeout = "0s""#,
        r#"leader = "FRA", bounds.age = "1s""#,
    ] {
        let policy = format!("consensus = {{ {parameters} }}");
        messages.add(&policy, policy_errors(&policy));
    }

    messages.assert_eq(stored("diagnostics/policies/invalid_consensus_settings"));
}

#[test]
fn invalid_quorum_settings() {
    let mut messages = Transcript::default();
    for parameters in [
        "r = 1, w = 1, sloppy = true",
        "n = 2, r = 1, w = 1, sloppy = true",
        "n = 4, r = 1, w = 1",
        r#"n = 2, r = 1, w = 1, scope = "local""#,
        r#"r = 2, w = 2, hedge = "5ms""#,
        r#"r = 1, w = 2, reads_to = "random", hedge.quantile = 1"#,
        r#"r = 1, w = 2, regions = [["FRA"]]"#,
        r#"r = 1, w = 1, scope = "local", regions = [["FRA"]]"#,
        r#"r = 1, w = 1, scope = "local", regions = [["FRA", "IAD"], ["IAD", "SIN"]]"#,
        r#"r = 1, w = 1, scope = "local", regions = [["FRA", "IAD", "SIN"], []]"#,
        r#"r = 2, w = 1, scope = "local", regions = [["FRA", "IAD"], ["SIN"]]"#,
        r#"r = 1, w = 1, writes_to = "random", hints = {}"#,
        r#"r = 1, w = 1, anti_entropy = { every = "1s", fan_out = 3 }"#,
    ] {
        let policy = format!("quorum = {{ {parameters} }}");
        messages.add(&policy, policy_errors(&policy));
    }

    messages.assert_eq(stored("diagnostics/policies/invalid_quorum_settings"));
}

#[test]
fn invalid_settings_for_other_policies() {
    let mut messages = Transcript::default();
    for policy in [
        r#"primary-backup = { primary = "FRA", bounds = {} }"#,
        r#"primary-backup = { primary = "FRA", read_from = "primary", bounds.age = "1s" }"#,
        r#"primary-backup = { primary = "FRA", fan_out.tree = 0 }"#,
        r#"primary-backup = { primary = "FRA", fan_out.pull = "0s" }"#,
        r#"primary-backup = { primary = "FRA", fan_out.pull = "1s", lag.constant = "1s" }"#,
        r#"multi-primary = { fan_out.pull = "1s", lag.constant = "1s" }"#,
        "multi-primary = { fan_out.tree = 2 }",
        r#"gossip = { every = "1s", fan_out = 3 }"#,
        r#"stores = { ack = "first", repair.missed = 0.1 }"#,
    ] {
        messages.add(policy, policy_errors(policy));
    }

    messages.assert_eq(stored(
        "diagnostics/policies/invalid_settings_of_other_policies",
    ));
}

#[test]
fn rejects_lease_longer_than_election_timeout() {
    assert_error(
        &scenario_with(
            r#"replication.consensus = { leader = "FRA", election_timeout = "500ms", lease = "1s" }"#,
            "",
        ),
        str![[r#"
error: the lease of 1s is longer than the election timeout of 500ms, so two leaders could be active; set `lease` to at most 500ms
  --> s.toml:12:79
   |
12 | replication.consensus = { leader = "FRA", election_timeout = "500ms", lease = "1s" }
   |                                                                               ^^^^

"#]],
    );
}

const PRIMARY: &str = r#"replication.primary-backup = { primary = "FRA" }"#;
const SESSIONS: &str = "sessions = { users = 5 }\n";

/// Appends `lines` to the small scenario's policy line.
fn quorum_with(lines: &str) -> String {
    format!("{POLICY}\n{lines}")
}

/// Collects the errors for each `(namespace lines, client lines)` pair into a transcript.
#[track_caller]
fn error_transcript(cases: &[(String, String)]) -> Transcript {
    let mut messages = Transcript::default();
    for (namespace, clients) in cases {
        let errors = check_invalid(scenario_with(namespace, clients)).stderr();
        messages.add(format!("{namespace}\n{clients}"), errors);
    }
    messages
}

/// Both `at-owner` and `compare-and-set` updates require a policy in which one replica orders all
/// writes.
#[test]
fn rejects_updates_without_write_ordering() {
    let cases = [
        (quorum_with(r#"updates = "at-owner""#), String::new()),
        (quorum_with("updates.compare-and-set = {}"), String::new()),
        (
            format!("{PRIMARY}\nupdates.compare-and-set.retries = 101"),
            String::new(),
        ),
        (
            formatdoc! {r#"
                {PRIMARY}
                updates.compare-and-set = {{}}
                conflicts.clock.skew.normal = "1ms""#},
            String::new(),
        ),
    ];
    error_transcript(&cases).assert_eq(stored(
        "diagnostics/policies/updates_that_a_policy_cannot_order",
    ));
}

#[test]
fn invalid_limits() {
    let cases = [
        (quorum_with("quota = {}"), String::new()),
        (quorum_with(r#"quota.requests = "0/s""#), String::new()),
        (format!("{PRIMARY}\ncatch_up.rate = \"0/s\""), String::new()),
        (quorum_with("catch_up = {}"), String::new()),
        (quorum_with(r#"timeout = "0s""#), String::new()),
        (quorum_with(""), "retries.retries = 101".to_owned()),
    ];
    error_transcript(&cases).assert_eq(stored("diagnostics/policies/invalid_limits"));
}

#[test]
fn rejects_unsupported_session_tokens() {
    let cases = [
        (
            quorum_with(r#"token.when_behind = "wait""#),
            SESSIONS.to_owned(),
        ),
        (
            "replication.gossip.every = '1s'\ntoken.when_behind = 'primary'".to_owned(),
            SESSIONS.to_owned(),
        ),
        (
            format!("{PRIMARY}\ntoken.when_behind = 'wait'"),
            format!("{SESSIONS}hedge.after = '10ms'"),
        ),
    ];
    error_transcript(&cases).assert_eq(stored(
        "diagnostics/policies/tokens_that_a_policy_cannot_honor",
    ));
}

#[test]
fn rejects_excessive_clock_drift() {
    assert_error(
        &scenario_with(
            &quorum_with(r#"conflicts.clock = { skew.normal = "1ms", drift_ppm = 2_000 }"#),
            "",
        ),
        str![[r#"
error: `drift_ppm` is 2000 ppm; it must be from 0 to 1000
  --> s.toml:13:54
   |
13 | conflicts.clock = { skew.normal = "1ms", drift_ppm = 2_000 }
   |                                                      ^^^^^ the value of `namespace.kv.conflicts.clock.drift_ppm`

"#]],
    );
}

#[test]
fn rejects_isolated_writes_with_hedged_reads() {
    let hedged_policy =
        "replication.quorum = { r = 1, w = 1, reads_to = \"nearest\", hedge = \"5ms\" }";
    let error = check_invalid(scenario_with(
        &format!("{hedged_policy}\nvisibility.isolated_writes = 10"),
        "",
    ))
    .stderr();
    assert_text(
        &error,
        str![[r#"
error: isolated writes need direct reads from replicas, but this namespace has caches
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10
   |                              ^^
   |
   = help: remove `isolated_writes`; probes and reads measure visibility behind caches

error: this replication policy does not support isolated writes
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10
   |                              ^^
   |
   = help: remove `isolated_writes`; probes and reads measure visibility under this policy

"#]],
    );
}

#[test]
fn rejects_single_policy_with_multiple_replicas() {
    assert_text(
        policy_errors("single = {}"),
        str![[r#"
error: `single` needs exactly one replica, or `per_key = true`; the namespace has 3
  --> s.toml:12:1
   |
12 | replication.single = {}
   | ^^^^^^^^^^^

"#]],
    );
}

#[test]
fn rejects_duplicate_witness() {
    assert_text(
        policy_errors(r#"consensus = { leader = "FRA", witnesses = ["IAD", "IAD"] }"#),
        str![[r#"
error: `IAD` is listed twice
  --> s.toml:12:55
   |
12 | replication.consensus = { leader = "FRA", witnesses = ["IAD", "IAD"] }
   |                                                       ^^^^^^^^^^^^^^

"#]],
    );
}

/// The two settings conflict: a closed-loop client is one fixed user, but `sessions` picks a random
/// user per operation.
#[test]
fn rejects_closed_loop_with_sessions() {
    let scenario = edit_small(&[(
        r#"arrivals.poisson = "40/s""#,
        "sessions = { users = 5 }\narrivals.closed = { clients = 2, think = \"1s\" }",
    )]);
    check_invalid(scenario).stderr_eq(str![[r#"
error: closed-loop clients cannot have `sessions`
  --> s.toml:18:1
   |
18 | arrivals.closed = { clients = 2, think = "1s" }
   | ^^^^^^^^
   |
   = help: remove `sessions`, or use open arrivals: arrivals.poisson = "10/s"

"#]]);
}

/// Regression test: the parser used to silently ignore every distribution but the first.
#[test]
fn rejects_multiple_distributions() {
    let lag = r#"lag = { constant = "1s", exponential.mean = "2s" }"#;
    assert_text(
        policy_errors(&format!(r#"primary-backup = {{ primary = "FRA", {lag} }}"#)),
        str![[r#"
error: more than one distribution: `exponential`
  --> s.toml:12:55
   |
12 | replication.primary-backup = { primary = "FRA", lag = { constant = "1s", exponential.mean = "2s" } }
   |                                                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ the value of `namespace.kv.replication.primary-backup.lag`

"#]],
    );
}
