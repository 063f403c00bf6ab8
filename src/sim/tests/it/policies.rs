//! Property tests across all replication policies, often with outages injected. Each test documents
//! why its invariant holds.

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

/// Returns a scenario generator covering all policies. Outages and other faults each appear in half
/// the scenarios.
fn fault_scenarios() -> Scenarios {
    Scenarios::any_policy().allow(&[Feature::Outages, Feature::Faults])
}

/// Asserts that every operation completes or fails exactly once, and returns the failure count.
/// `sample` must use fixed-interval arrivals.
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

/// With R + W > N, every read quorum intersects every write quorum. Repair and hedging can send a
/// replica duplicate requests, but its ack or response counts only once, so the quorums still
/// intersect.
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

/// One arrival every 100 ms gives exactly 100 operations per location in 10 s, regardless of phase.
/// Outages, rejections, and retries must not drop or double-count any of them.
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

/// With `age = T`, a response at time t includes everything the primary had at t − T. A missed
/// version reached the primary, and therefore committed, after t − T. The read started no later
/// than t, so it is stale by at most T.
///
/// With `versions = K`, a response trails the primary by at most K versions, and the primary has
/// every version committed before the read started.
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
        let stale_by = trial.namespaces[0].stale_by.max().unwrap_or(0);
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

/// Read repair and anti-entropy can only deliver a version sooner. With common random numbers, each
/// read queries the same replicas with the same timing. Writes don't depend on reads and commit no
/// earlier, so no read can get staler.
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
