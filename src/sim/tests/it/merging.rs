//! Replicas that merge writes: invariants over random scenarios.

use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{fields, one_of};
use edgelag_test_support::generator::{Feature, Scenarios, policy};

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
        // Only a replica that writes to all others can merge.
        .without("namespace.kv.replication.quorum.coordinator")
        .without("namespace.kv.replication.quorum.writes_to")
}

/// R + W > N: one of the R responses includes each committed write, and responses are merged. No
/// read misses a committed write or anything that its user has seen.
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

            // A completed write has committed, and so has the result of a read that is not ahead.
            let sessions = counters.all.sessions.reads;
            assert_eq!(sessions.violated[0], 0);
            checked += sessions.checked[0];
        }
    });
    assert!(checked > 1_000, "{checked}");
}

/// Trials are independent and have their own random streams, so results do not depend on the number
/// of threads.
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

/// Failed replicas miss writes and receive them later by hints, anti-entropy or fallback nodes.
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
