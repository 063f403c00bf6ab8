//! Error messages for invalid replication policies, conflicts, limits and faults: the problem, the
//! valid values, and the fix.

use super::{refused, says, small};

const POLICY: &str = "replication.quorum = { r = 1, w = 2 }";

/// The small scenario with other lines of its namespace and more of its clients.
fn with(namespace: &str, clients: &str) -> String {
    small(&[
        (POLICY, namespace),
        ("write = 0.1 }", &format!("write = 0.1 }}\n{clients}")),
    ])
}

/// Expects a single error with this message.
#[track_caller]
fn policy_says(policy: &str, words: &str) {
    let error = refused(with(&format!("replication.{policy}"), "")).stderr();
    let (first, place) = error.split_once('\n').expect("there are several lines");
    assert_eq!(first, format!("error: {words}"), "{policy}");
    assert!(
        place.contains("s.toml:12:") && place.contains('^'),
        "{policy}: {error}"
    );
    assert_eq!(error.matches("error:").count(), 1, "{policy}: {error}");
}

#[test]
fn invalid_consensus_settings() {
    for (parameters, words) in [
        (
            r#"leader = "FRA", lease = "2s""#,
            "the lease of 2s is longer than the election timeout of 1s, so two leaders could be active; \
             set `lease` to at most 1s",
        ),
        (
            r#"leader = "GRU""#,
            "`GRU` is not one of the namespace's replicas",
        ),
        (
            r#"leader = "FRA", witnesses = ["FRA"]"#,
            "the leader `FRA` cannot be a witness or a learner; remove it from that list",
        ),
        (
            r#"leader = "FRA", learners = ["FRA"]"#,
            "the leader `FRA` cannot be a witness or a learner; remove it from that list",
        ),
        (
            r#"leader = "FRA", witnesses = ["IAD"], learners = ["IAD"]"#,
            "`IAD` is both a witness and a learner; remove it from one of the lists",
        ),
        (
            r#"leader = "FRA", election_timeout = "0s""#,
            "`election_timeout` must be longer than 0s",
        ),
        (
            r#"leader = "FRA", bounds.age = "1s""#,
            "`bounds` needs `reads = \"local\"`",
        ),
        (
            r#"leader = "FRA", reads = "local", bounds = { age = "1s", waits = "writer" }"#,
            "`waits = \"writer\"` needs `primary-backup`",
        ),
    ] {
        policy_says(&format!("consensus = {{ {parameters} }}"), words);
    }
}

#[test]
fn invalid_quorum_settings() {
    for (parameters, words) in [
        (
            "r = 1, w = 1, sloppy = true",
            "a sloppy quorum needs more than `n` replicas; the namespace has 3, so set `n` from 1 to 2",
        ),
        (
            "n = 2, r = 1, w = 1, sloppy = true",
            "a sloppy quorum needs hinted handoff; add `hints = {}`",
        ),
        (
            "n = 4, r = 1, w = 1",
            "`n` is 4, but the namespace has 3 replicas",
        ),
        (
            r#"n = 2, r = 1, w = 1, scope = "local""#,
            "`scope` needs a copy on each replica; the namespace has 3, so remove `n`",
        ),
        (
            r#"r = 1, w = 2, read_repair = "blocking""#,
            "blocking read repair has no effect with R = 1; set `r` to 2 or more, or remove `read_repair`",
        ),
        (
            r#"r = 2, w = 2, hedge = "5ms""#,
            "`hedge` needs another replica to ask: set `reads_to` to \"nearest\" or \"random\", and `r` below the \
             number of replicas",
        ),
        (
            r#"r = 1, w = 2, reads_to = "random", hedge.quantile = 1"#,
            "`quantile` is 1; it must be greater than 0 and less than 1",
        ),
        (
            "r = 1, w = 2, regions = [[\"FRA\"]]",
            "`regions` needs `scope = \"local\"` or \"each\"; set `scope` or remove `regions`",
        ),
        (
            r#"r = 1, w = 1, scope = "local", regions = [["FRA"]]"#,
            "2 of 3 replicas are in no region; add their locations to `regions`",
        ),
        (
            r#"r = 1, w = 1, scope = "local", regions = [["FRA", "IAD"], ["IAD", "SIN"]]"#,
            "`IAD` is in two regions",
        ),
        (
            r#"r = 1, w = 1, scope = "local", regions = [["FRA", "IAD", "SIN"], []]"#,
            "a region has no replicas; remove it",
        ),
        (
            r#"r = 2, w = 1, scope = "local", regions = [["FRA", "IAD"], ["SIN"]]"#,
            "`r` is 2; it must be from 1 to the number of replicas in the smallest region (1)",
        ),
        (
            r#"r = 1, w = 1, writes_to = "random", hints = {}"#,
            "`writes_to = \"random\"` cannot be combined with `hints` or `scope`; remove `writes_to` or the others",
        ),
        (
            r#"r = 1, w = 1, anti_entropy = { every = "1s", fan_out = 3 }"#,
            "`fan_out` is 3; it must be from 1 to the number of other replicas, 2",
        ),
    ] {
        policy_says(&format!("quorum = {{ {parameters} }}"), words);
    }
}

#[test]
fn invalid_settings_of_other_policies() {
    for (policy, words) in [
        (
            r#"primary-backup = { primary = "FRA", bounds = {} }"#,
            "the bounds have no limit: set `versions`, `age` or both",
        ),
        (
            r#"primary-backup = { primary = "FRA", read_from = "primary", bounds.age = "1s" }"#,
            "`bounds` has no effect with `read_from = \"primary\"`; remove one of them",
        ),
        (
            r#"primary-backup = { primary = "FRA", fan_out.tree = 0 }"#,
            "`tree` is 0; it must be 1 or more",
        ),
        (
            r#"primary-backup = { primary = "FRA", fan_out.pull = "0s" }"#,
            "the pull interval must be longer than 0s",
        ),
        (
            r#"primary-backup = { primary = "FRA", fan_out.pull = "1s", lag.constant = "1s" }"#,
            "`lag` has no effect with this `fan_out`, because writes travel together; remove `lag`",
        ),
        (
            r#"multi-primary = { fan_out.snapshot = "1s", lag.constant = "1s" }"#,
            "`lag` has no effect with this `fan_out`, because writes travel together; remove `lag`",
        ),
        (
            "multi-primary = { fan_out.tree = 2 }",
            "`fan_out.tree` needs a single source, but every replica accepts writes; use another `fan_out`",
        ),
        (
            r#"gossip = { every = "1s", fan_out = 3 }"#,
            "`fan_out` is 3; it must be from 1 to the number of other replicas, 2",
        ),
        (
            r#"stores = { ack = "first", repair.missed = 0.1 }"#,
            "`repair` needs a way to deliver missed writes; set `after`, `crawler` or both",
        ),
    ] {
        policy_says(policy, words);
    }
}

#[test]
fn a_lease_that_is_too_long_is_shown() {
    says(
        &with(
            r#"replication.consensus = { leader = "FRA", election_timeout = "500ms", lease = "1s" }"#,
            "",
        ),
        r#"
error: the lease of 1s is longer than the election timeout of 500ms, so two leaders could be active; set `lease` to at most 500ms
  --> s.toml:12:79
   |
12 | replication.consensus = { leader = "FRA", election_timeout = "500ms", lease = "1s" }
   |                                                                               ^^^^
"#,
    );
}

const PRIMARY: &str = r#"replication.primary-backup = { primary = "FRA" }"#;
const SESSIONS: &str = "sessions = { users = 5 }\n";

/// The policy of the small scenario, with more lines.
fn and(more: &str) -> String {
    format!("{POLICY}\n{more}")
}

/// Expects a single error with this message and help for each case.
#[track_caller]
fn demands_say(demands: &[(String, String, &str, &str)]) {
    for (namespace, clients, words, help) in demands {
        let error = refused(with(namespace, clients)).stderr();
        assert!(
            error.starts_with(&format!("error: {words}\n")) && error.contains('^'),
            "{namespace} {clients}: {error}"
        );
        let helps = error.lines().filter_map(|line| line.split_once("= help: "));
        let helps: Vec<&str> = helps.map(|(_, help)| help).collect();
        let expected: Vec<&str> = [*help]
            .into_iter()
            .filter(|help| !help.is_empty())
            .collect();
        assert_eq!(helps, expected, "{namespace} {clients}: {error}");
        assert_eq!(
            error.matches("error:").count(),
            1,
            "{namespace} {clients}: {error}"
        );
    }
}

/// Updates and versions need a single replica that orders writes.
#[test]
fn updates_that_a_policy_cannot_order() {
    demands_say(&[
        (
            and("updates = \"at-owner\""),
            String::new(),
            "`at-owner` needs one replica that orders all writes; this replication policy has none",
            "use primary-backup, consensus or a single replica, or remove `updates`",
        ),
        (
            and("updates.compare-and-set = {}"),
            String::new(),
            "`compare-and-set` needs one replica that orders all writes; this replication policy has none",
            "use primary-backup, consensus or a single replica, or remove `updates`",
        ),
        (
            format!("{PRIMARY}\nupdates.compare-and-set.retries = 101"),
            String::new(),
            "`retries` is 101; it must be from 0 to 100",
            "",
        ),
        (
            format!(
                "{PRIMARY}\nupdates.compare-and-set = {{}}\nconflicts.clock.skew.normal = \"1ms\""
            ),
            String::new(),
            "`compare-and-set` decides by the order of writes at one replica, but `conflicts` decides by clocks",
            "remove `conflicts` or `updates`",
        ),
        (
            r#"replication.primary-backup = { primary = "FRA", bounds.versions = 2 }
conflicts.clock.skew.normal = "1ms""#
                .to_owned(),
            String::new(),
            "`bounds.versions` counts versions in order of arrival, but `conflicts` orders them by clock",
            "set `bounds.age` instead, or remove `conflicts`",
        ),
    ]);
}

#[test]
fn invalid_limits_and_outages() {
    let outage = |more: &str| and(&format!("outages = [{more}]"));
    demands_say(&[
        (
            and("quota = {}"),
            String::new(),
            "the quota has no limit: set `writes_per_key`, `requests`, `reads` or `writes`",
            "",
        ),
        (
            and("quota.requests = \"0/s\""),
            String::new(),
            "a quota must be greater than 0/s",
            "",
        ),
        (
            format!("{PRIMARY}\ncatch_up.rate = \"0/s\""),
            String::new(),
            "`rate` must be greater than 0/s",
            "",
        ),
        (
            and("catch_up = {}"),
            String::new(),
            "`catch_up` has no effect, because this policy does not resend missed writes",
            "",
        ),
        (
            and("timeout = \"0s\""),
            String::new(),
            "`timeout` must be longer than 0s",
            "",
        ),
        (
            outage(
                r#"{ replicas = ["FRA"], at = "3s", for = "3s" }, { replicas = ["FRA"], at = "4s", for = "1s" }"#,
            ),
            String::new(),
            "two outages of `FRA` overlap",
            "",
        ),
        (
            outage(r#"{ replicas = ["GRU"], at = "3s", for = "3s" }"#),
            String::new(),
            "this namespace has no replica at `GRU`",
            "",
        ),
        (
            outage(r#"{ replicas = ["FRA"], at = "22s", for = "3s" }"#),
            String::new(),
            "the outage starts after the horizon",
            "",
        ),
        (
            outage(r#"{ replicas = ["FRA"], at = "3s", for = "0s" }"#),
            String::new(),
            "`for` must be longer than 0s",
            "",
        ),
        (
            and(""),
            "retries.retries = 101".to_owned(),
            "`retries` is 101; it must be from 0 to 100",
            "",
        ),
    ]);
}

#[test]
fn tokens_that_a_policy_cannot_honour() {
    demands_say(&[
        (
            PRIMARY.to_owned(),
            "token.when_behind = \"wait\"".to_owned(),
            "`token` needs `sessions`, but these clients have none",
            "add sessions = { users = 100 }",
        ),
        (
            and(""),
            format!("{SESSIONS}token.when_behind = \"wait\""),
            "`token` needs a policy in which a single replica answers each read",
            "use primary-backup, multi-primary, gossip, or consensus with reads = \"local\"",
        ),
        (
            "replication.gossip.every = \"1s\"".to_owned(),
            format!("{SESSIONS}token.when_behind = \"primary\""),
            "`when_behind = \"primary\"` needs a policy with a primary",
            "use `when_behind = \"wait\"` or \"other-replica\"",
        ),
    ]);
}

#[test]
fn a_clock_that_drifts_too_far() {
    says(
        &with(
            &and("conflicts.clock = { skew.normal = \"1ms\", drift_ppm = 2_000 }"),
            "",
        ),
        r#"
error: `drift_ppm` is 2000 ppm; it must be from 0 to 1000
  --> s.toml:13:54
   |
13 | conflicts.clock = { skew.normal = "1ms", drift_ppm = 2_000 }
   |                                                      ^^^^^ the value of `namespace.kv.conflicts.clock.drift_ppm`
"#,
    );
}

#[test]
fn random_reads_of_a_region() {
    policy_says(
        r#"quorum = { r = 1, w = 1, scope = "local", reads_to = "random" }"#,
        "`reads_to = \"random\"` cannot be combined with `scope`; remove one of them",
    );
}

/// Isolated writes do not support hedged reads.
#[test]
fn isolated_writes_under_hedged_reads() {
    let hedged = "replication.quorum = { r = 1, w = 1, reads_to = \"nearest\", hedge = \"5ms\" }";
    let error = refused(with(
        &format!("{hedged}\nvisibility.isolated_writes = 10"),
        "",
    ))
    .stderr();
    assert!(
        error.contains("this replication policy does not support isolated writes"),
        "{error}"
    );
}

#[test]
fn one_replica_that_is_several() {
    policy_says(
        "single = {}",
        "`single` needs exactly one replica; the namespace has 3",
    );
}

#[test]
fn a_witness_that_is_named_twice() {
    policy_says(
        r#"consensus = { leader = "FRA", witnesses = ["IAD", "IAD"] }"#,
        "`IAD` is listed twice",
    );
}

/// A client in a closed loop is always the same user, while sessions draw a user for each
/// operation.
#[test]
fn a_closed_loop_of_users() {
    let closed = small(&[(
        "arrivals.poisson = \"20/s\"",
        "sessions = { users = 5 }\narrivals.closed = { clients = 2, think = \"1s\" }",
    )]);
    let error = refused(closed).stderr();
    let words = "error: closed-loop clients cannot have `sessions`";
    assert!(
        error.starts_with(words) && error.contains("help: remove `sessions`"),
        "{error}"
    );
}

/// Only the first distribution counted once, without a word.
#[test]
fn two_distributions_at_once() {
    let lag = "lag = { constant = \"1s\", exponential.mean = \"2s\" }";
    policy_says(
        &format!("primary-backup = {{ primary = \"FRA\", {lag} }}"),
        "more than one distribution: `exponential`",
    );
}
