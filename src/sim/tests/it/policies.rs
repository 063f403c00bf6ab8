//! Invariants of replication policies, verified on many random scenarios of all policies, many with
//! outages. Each test explains why its invariant holds.

mod convergence;
mod elsewhere;
mod partitions;
mod updates;

use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{all, number, set};
use edgelag_test_support::generator::{
    ALL_OPERATIONS, Feature, GeneratedScenario, READS_AND_WRITES, Scenarios, policy,
};
use edgelag_test_support::lab::count_stale;

use crate::properties::{assert_no_staler, stale_read_count};

/// Scenarios of any policy, with outages in half of them and other faults in half of them.
fn fault_scenarios() -> Scenarios {
    Scenarios::any_policy().allow(&[Feature::Outages, Feature::Faults])
}

/// Asserts that each operation of regular arrivals completes or fails exactly once. Returns the
/// number of failures.
fn assert_each_operation_ends(sample: &GeneratedScenario) -> u64 {
    let trial = sample.trial();
    let mut responses = 0;
    let mut failures = 0;
    for kind in OpKind::ALL {
        let counters = trial.namespaces[0].all.op(kind);
        responses += counters.latency.count();
        failures += counters.failed.iter().sum::<u64>();
    }

    assert_eq!(
        responses + failures,
        sample.regular_operations(),
        "{failures} failed"
    );
    failures
}

/// R + W > N: the R replicas that answer include one of the W that had the write when it committed.
/// Repairs do not affect this: acknowledgments and responses of hedged reads count once per
/// replica, however often it received the request.
#[test]
#[ignore = "slow"]
fn strict_quorum_with_repair_is_never_stale() {
    let scenarios = fault_scenarios()
        .replicas(2..=6)
        .policies(&[policy::strict_quorum]);

    let mut all_reads = 0;
    scenarios.check(150, |sample| {
        let (reads, stale) = count_stale(&sample.trial().namespaces[0]);
        assert_eq!(stale, 0, "of {reads} reads");
        all_reads += reads;
    });
    assert!(all_reads > 10_000, "{all_reads}");
}

/// Arrivals every 100 ms with a random phase: exactly 100 in 10 s at each location. Each operation
/// completes or fails exactly once, whatever is down, rejected or retried.
#[test]
#[ignore = "slow"]
fn operations_end_exactly_once_under_faults() {
    let scenarios = fault_scenarios()
        .sometimes(Feature::WriteQuotas, 33)
        .sometimes(Feature::ReadQuotas, 33)
        .sometimes(Feature::AtomicUpdates, 67)
        .allow(&[Feature::Retries])
        .with_regular_arrivals();

    let mut failed = 0;
    scenarios.check(200, |sample| failed += assert_each_operation_ends(sample));
    assert!(failed > 1_000, "hardly anything failed: {failed}");
}

/// `age = T`: a response at t includes everything that the primary held at t − T. If a version that
/// committed at c is missed, the primary received it after t − T and before its commit, so c > t −
/// T, and the read began at t or earlier. `versions = K`: a response at t is at most K versions
/// behind the primary, which had all versions committed at the start of the read.
#[test]
fn reads_respect_staleness_bounds() {
    let scenarios = Scenarios::any_policy()
        .policies(&[
            policy::bounded_backups,
            policy::bounded_backups,
            policy::bounded_backups,
            policy::bounded_followers,
        ])
        .mixes(&[READS_AND_WRITES, ALL_OPERATIONS])
        .sometimes(Feature::Outages, 33);

    let mut max_stale_by = 0;
    let mut max_behind = 0;
    scenarios.check(150, |sample| {
        let trial = sample.trial();
        let stale_by = trial.namespaces[0].overdue.max().unwrap_or(0);
        let behind = trial.namespaces[0].all.max_versions_behind() as u64;

        for policy in ["primary-backup", "consensus"] {
            let age = format!("namespace.kv.replication.{policy}.bounds.age");
            if sample.has(&age) {
                assert!(
                    stale_by <= sample.millis(&age) * 1_000_000,
                    "{stale_by} ns overdue"
                );
            }

            let versions = format!("namespace.kv.replication.{policy}.bounds.versions");
            if sample.has(&versions) {
                assert!(
                    behind <= sample.number(&versions),
                    "{behind} versions behind"
                );
            }
        }

        max_stale_by = max_stale_by.max(stale_by);
        max_behind = max_behind.max(behind);
    });

    assert!(
        max_stale_by > 200_000_000 && max_behind >= 4,
        "the bounds were not tried: {max_stale_by} ns, {max_behind} versions"
    );
}

/// Repairs and anti-entropy only deliver versions to replicas earlier. With the same seed, a read
/// asks the same replicas and gets their responses at the same times, and writes do not depend on
/// reads or commit earlier. So no read becomes more stale.
#[test]
#[ignore = "slow"]
fn repairs_never_make_reads_staler() {
    let scenarios = Scenarios::any_policy()
        .replicas(3..=5)
        .policies(&[|context| {
            let r = number(2..=context.replicas.len());
            policy::quorum_with(context, all([set("r", r), set("w", number(1..=2))]))
        }])
        .mixes(&[READS_AND_WRITES])
        .never(Feature::ReadRepair)
        .never(Feature::AntiEntropy)
        .never(Feature::Hints)
        .never(Feature::HedgedQuorums);

    let mut stale_without_repair = 0;
    let mut stale_with_repair = 0;
    scenarios.check(80, |sample| {
        let unrepaired = sample.trial();
        for repair in [
            "read_repair = 'asynchronous'",
            "read_repair = 'blocking'",
            sample.pick(&[
                "anti_entropy.every = '20ms'",
                "anti_entropy.every = '300ms'",
            ]),
        ] {
            let repaired = sample
                .with(&format!("namespace.kv.replication.quorum.{repair}"))
                .trial();
            assert_no_staler(&repaired, &unrepaired);
            stale_without_repair += stale_read_count(&unrepaired);
            stale_with_repair += stale_read_count(&repaired);
        }
    });
    assert!(
        stale_with_repair < stale_without_repair,
        "{stale_with_repair} of {stale_without_repair} stale reads are left"
    );
}
