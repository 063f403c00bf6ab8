//! Property tests for replicas that merge concurrent writes.

use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{fields, one_of};
use edgelag_test_support::generator::{Feature, Scenarios, policy};

/// Merge rules, each paired with an operation mix it supports.
const RULES: [(&str, &str); 3] = [
    (
        "siblings",
        "read = 0.6, write = 0.1, update = 0.2, delete = 0.1",
    ),
    ("counter", "read = 0.6, write = 0.2, update = 0.2"),
    ("set", "read = 0.6, write = 0.2, update = 0.1, delete = 0.1"),
];

/// Returns a scenario generator that covers every merge rule.
fn merge_scenarios() -> Scenarios {
    let rules = RULES.map(|(rule, mix)| {
        fields(&format!(
            "namespace.kv.conflicts = '{rule}', client.users.mix = {{ {mix} }}"
        ))
    });
    Scenarios::simple()
        .allow(&[Feature::Sessions])
        .without("client.users.mix")
        .with(one_of(rules))
        // Merging requires a coordinator that is itself a replica and writes to all the others.
        .without("namespace.kv.replication.quorum.coordinator")
        .without("namespace.kv.replication.quorum.writes_to")
}

/// With R + W > N, every committed write appears in at least one of the R responses, so the merged
/// result can't miss it.
#[test]
#[ignore = "slow"]
fn merging_strict_quorum_is_never_stale() {
    let scenarios = merge_scenarios()
        .policies(&[policy::strict_quorum])
        .sometimes(Feature::ReadRepair, 80);

    let mut checked = 0;
    scenarios.check(90, |sample| {
        for trial in sample.trials() {
            let counters = &trial.namespaces[0];
            for kind in [OpKind::Read, OpKind::Update] {
                assert_eq!(counters.all.op(kind).checked.stale, 0);
            }
            let (kept, total) = counters.updates_kept.as_fraction();
            assert_eq!(kept, total);

            // Read-your-writes (index 0) holds because a completed write is committed. Monotonic
            // reads holds only if the earlier read returned no uncommitted write, so it isn't
            // checked.
            let sessions = counters.all.sessions.reads;
            assert_eq!(sessions.violated[0], 0);
            checked += sessions.checked[0];
        }
    });
    assert!(checked > 1_000, "{checked}");
}

/// Trials are independent and use separate RNG streams, so the thread count can't affect results.
#[test]
#[ignore = "slow"]
fn results_do_not_depend_on_threads() {
    let scenarios = merge_scenarios()
        .replicas(3..=3)
        .policies(&[policy::multi_primary, policy::gossip, policy::quorum])
        .sometimes(Feature::ReadRepair, 80)
        .always(Feature::Caches);

    scenarios.check(30, |sample| {
        let serial = format!("{:?}", sample.run(1)[0].trials);
        let parallel = format!("{:?}", sample.run(4)[0].trials);
        assert!(serial == parallel, "threads change the results");
    });
}

/// A replica recovers the writes it missed during an outage through hinted handoff, anti-entropy,
/// or sloppy quorum fallback nodes.
#[test]
fn outages_lose_no_updates() {
    let scenarios = merge_scenarios()
        .replicas(4..=4)
        .policies(&[
            policy::multi_primary,
            policy::gossip,
            |_| fields("replication.quorum = { r = 2, w = 2, hints = {} }"),
            |_| fields("replication.quorum = { n = 3, r = 2, w = 2, hints = {}, sloppy = true }"),
        ])
        .with_in_context(|context| {
            let outage = format!(
                "what.replica-down.at = '{}', start = '3s', for = '4s'",
                context.replicas[0]
            );
            fields(&format!("fault.outage = {{ {outage} }}"))
        });

    scenarios.check(30, |sample| {
        for trial in sample.trials() {
            let (kept, total) = trial.namespaces[0].updates_kept.as_fraction();
            assert_eq!(kept, total);
        }
    });
}
