//! Tests that atomic updates are never lost.

use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{SettingsStrategy, one_of};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ALL_READS, ReadSource};
use edgelag_test_support::generator::{Context, Feature, READS_AND_UPDATES, Scenarios};

/// Generates a policy that serializes all writes through one replica.
fn ordering_policy(context: &Context) -> SettingsStrategy {
    if context.replicas.len() == 1 {
        return policy::quorum(context);
    }
    let backups = policy::primary_backup_with(context, ALL_MODES, ReadSource::Either);
    let log = policy::consensus_with(context, ALL_READS);
    one_of([backups, log.clone(), log])
}

/// A successful update always applies to the newest version at the serializing replica, because
/// either compare-and-set rejects a stale base or the owner runs the update itself. With no plain
/// writes in the mix, the final value must reflect every update, regardless of faults.
#[test]
#[ignore = "slow"]
fn cas_and_owner_updates_are_never_lost() {
    let scenarios = Scenarios::any_policy()
        .replicas(1..=5)
        .policies(&[ordering_policy])
        .always(Feature::AtomicUpdates)
        .mixes(&[READS_AND_UPDATES, "update = 1"])
        .allow(&[Feature::Outages, Feature::Caches, Feature::Retries]);

    let mut updates = 0;
    let mut retries = 0;
    scenarios.check(240, |sample| {
        let counters = &sample.trial().namespaces[0];
        assert_eq!(counters.all.updates.blind, 0);
        assert_eq!(counters.all.updates.overwritten, 0);
        let (kept, total) = counters.updates_kept.as_fraction();
        assert_eq!(kept, total);

        updates += total;
        retries += counters.all.op(OpKind::Update).retries;
    });

    assert!(
        updates > 10_000 && retries > 1_000,
        "{updates} updates, {retries} retries"
    );
}
