//! Uses exported histories to check which policies are linearizable and that tokens provide their
//! session guarantees.

use edgelag_test_support::generator::part::{SettingsStrategy, fields, one_of, set};
use edgelag_test_support::generator::policy::{
    self, ALL_MODES, Mode, PolicyStrategy, ReadSource, Reads,
};
use edgelag_test_support::generator::{Context, Feature, Scenarios};
use edgelag_test_support::history_checker::is_linearizable;

use super::histories;

/// Operation mixes that satisfy the checker's preconditions: unique values and no deletes.
const MIXES: &[&str] = &[
    "read = 0.7, write = 0.3",
    "read = 0.6, write = 0.2, update = 0.2",
    "read = 0.3, write = 0.7",
];

fn linearizable_policy(context: &Context) -> SettingsStrategy {
    if context.replicas.len() == 1 {
        // With only one replica, even weakly consistent policies are linearizable.
        return one_of([
            // `replay_lag` deliberately delays a replica's own writes, which causes stale reads.
            policy::multi_primary(context).without("replication.multi-primary.replay_lag"),
            policy::quorum(context),
            policy::consensus_with(context, &[Reads::Lease, Reads::Local, Reads::Log]),
        ]);
    }

    let reads = [Reads::Lease, Reads::ReadIndex, Reads::Log, Reads::Follower];
    let consensus = policy::consensus_with(context, &reads);
    one_of([
        policy::primary_backup_with(context, ALL_MODES, ReadSource::Primary),
        policy::atomic_quorum(context),
        consensus.clone(),
        consensus,
    ])
}

/// A primary serializes all operations on a key, as does a consensus leader that holds a lease or a
/// majority. Majority quorums with blocking read repair implement ABD: a read writes its result
/// back to enough replicas that no later read can miss it (Attiya, Bar-Noy, and Dolev, J. ACM
/// 42(1), 1995).
///
/// Half of the histories include outages to exercise leader election.
#[test]
#[ignore = "slow"]
fn linearizable_policies_are_linearizable() {
    let scenarios = Scenarios::any_policy()
        .allow(&[Feature::Outages, Feature::Faults])
        .replicas(1..=5)
        .policies(&[linearizable_policy])
        .mixes(MIXES)
        .always(Feature::Sessions);

    let mut operations = 0;
    let mut indeterminate_writes = 0;
    scenarios.check(400, |sample| {
        let [returns, _] = histories(sample.case());
        assert!(is_linearizable(&returns), "the history is not linearizable");
        operations += returns.len();
        indeterminate_writes += returns.iter().filter(|op| op.end == u64::MAX).count();
    });
    assert!(
        operations > 50_000 && indeterminate_writes > 100,
        "{operations} operations, {indeterminate_writes} writes with an unknown result"
    );
}

/// Generates a quorum policy with the given read repair mode, where R and W are bare majorities.
fn majority_quorum(context: &Context, read_repair: &str) -> SettingsStrategy {
    let majority = context.replicas.len() / 2 + 1;
    let sizes = fields(&format!("r = {majority}, w = {majority}"));
    policy::quorum_with(context, sizes)
        .overridden_by(set("replication.quorum.read_repair", read_repair))
}

/// Runs 40 random scenarios under `policy` and counts the non-linearizable histories.
fn count_violations(scenarios: &Scenarios, policy: PolicyStrategy) -> usize {
    let mut violations = 0;
    scenarios.clone().policies(&[policy]).check(40, |sample| {
        let [returns, _] = histories(sample.case());
        violations += usize::from(!is_linearizable(&returns));
    });
    violations
}

/// With R + W > N, a violation requires one read to see an in-flight write that the next read
/// misses. That race is rare, so the test provokes it with a single key, slow writes, and random
/// replica selection.
#[test]
fn majorities_are_linearizable_only_with_blocking_read_repair() {
    let slow_writes = fields("write_request.exponential.mean = '1s'");
    let scenarios = Scenarios::simple()
        .rates(1..=6)
        .replicas(3..=5)
        .mixes(&["read = 0.9, write = 0.1"])
        .always(Feature::Sessions)
        .replace("network.legs", slow_writes)
        .replace("namespace.kv.keys", set("count", 1))
        .replace(
            "namespace.kv.replication.quorum.reads_to",
            one_of(["random"]),
        );

    let no_repair = count_violations(&scenarios, |context| majority_quorum(context, "none"));
    let async_repair = count_violations(&scenarios, |context| {
        majority_quorum(context, "asynchronous")
    });
    let blocking_repair =
        count_violations(&scenarios, |context| majority_quorum(context, "blocking"));

    assert!(
        no_repair >= 5 && async_repair >= 5,
        "{no_repair} and {async_repair} of 40"
    );
    assert_eq!(blocking_repair, 0);
}

/// These policies all allow a read to return an older version than an earlier read did.
#[test]
#[ignore = "slow"]
fn weak_policies_are_not_linearizable() {
    let policies: [(&str, PolicyStrategy); 5] = [
        ("asynchronous backups", |context| {
            policy::primary_backup_with(context, &[Mode::Asynchronous], ReadSource::Nearest)
        }),
        ("a log read locally", |context| {
            policy::consensus_with(context, &[Reads::Local])
        }),
        ("a log read in the past", |context| {
            policy::consensus_with(context, &[Reads::Past])
        }),
        ("many primaries", policy::multi_primary),
        ("gossip", policy::gossip),
    ];
    let scenarios = Scenarios::any_policy()
        .replicas(3..=5)
        .mixes(MIXES)
        .always(Feature::Sessions);

    for (name, policy) in policies {
        assert!(count_violations(&scenarios, policy) > 0, "{name}");
    }
}

/// A replica or cache must catch up with a user's earlier reads and writes before serving a read
/// that carries the user's session token.
#[test]
#[ignore = "slow"]
fn tokens_guarantee_read_your_writes_and_monotonic_reads() {
    let scenarios = Scenarios::any_policy()
        .mixes(MIXES)
        .always(Feature::Sessions)
        .always(Feature::Tokens)
        .sometimes(Feature::Caches, 67)
        .allow(&[Feature::Outages]);
    let with_primary = scenarios.clone().policies(&[
        |context| policy::consensus_with(context, &[Reads::Local]),
        |context| {
            let modes = [Mode::Asynchronous, Mode::SemiSynchronous];
            policy::primary_backup_with(context, &modes, ReadSource::Nearest)
        },
    ]);

    let without_primary = scenarios
        .policies(&[policy::multi_primary, policy::gossip])
        .replace(
            "namespace.kv.token.when_behind",
            one_of(["wait", "other-replica"]),
        );

    let mut operations = 0;
    for scenarios in [with_primary, without_primary] {
        scenarios.check(100, |sample| {
            let [returns, _] = histories(sample.case());
            for op in &returns {
                let violated = &op.reported.violated;
                assert!(!violated.contains("read_your_writes"), "{op:?}");
                assert!(!violated.contains("monotonic_reads"), "{op:?}");
            }
            operations += returns.len();
        });
    }

    assert!(operations > 20_000, "{operations}");
}
