//! Tests eventual consistency: replicas must converge once traffic stops and faults heal.

use edgelag_sim::inspect::final_versions;
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadSource, Reads};
use edgelag_test_support::generator::{Feature, Scenarios};

use super::fault_scenarios;

/// Tests the policies that eventually deliver every write to every replica, even after an outage.
/// All replicas must end the trial on the same version, and no committed version may be newer.
#[test]
#[ignore = "slow"]
fn replicas_converge_to_newest_version() {
    assert_convergence(fault_scenarios().policies(&[
        policy::multi_primary,
        policy::gossip,
        policy::quorum_with_anti_entropy,
        |context| policy::primary_backup_with(context, ALL_MODES, ReadSource::Nearest),
        |context| policy::consensus_with(context, &[Reads::Lease, Reads::Local]),
    ]));
}

/// A recovered central store catches up on every write it missed, including writes still in flight
/// when it came back.
#[test]
#[ignore = "slow"]
fn stores_converge_after_faults() {
    let stores = fault_scenarios().policies(&[policy::stores]);
    assert_convergence(stores.always(Feature::StoreRepairs));
}

#[track_caller]
fn assert_convergence(scenarios: Scenarios) {
    let scenarios = scenarios
        .replicas(2..=6)
        .mixes(&["read = 0.2, write = 0.8"]);

    let mut written_keys = 0;
    scenarios.check(200, |sample| {
        for versions in final_versions(sample.case(), 0).expect("it exceeds no limit") {
            let held = &versions.per_replica;
            assert!(
                held.iter().all(|&other| other == held[0]),
                "{held:?} differ"
            );
            assert!(!versions.is_outdated, "{held:?} are outdated");
            written_keys += usize::from(held[0].number() > 0);
        }
    });
    assert!(written_keys > 500, "{written_keys}");
}
