//! Updates that cannot be lost.

use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::part::{Part, one_of};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ALL_READS, ReadFrom};
use edgelag_test_support::generator::{Context, Feature, READS_AND_UPDATES, Scenarios};

/// A policy under which one replica orders all writes.
fn ordering_policy(context: &Context) -> Part {
    if context.replicas.len() == 1 {
        return policy::quorum(context);
    }
    let backups = policy::primary_backup_with(context, ALL_MODES, ReadFrom::Either);
    let log = policy::consensus_with(context, ALL_READS);
    one_of([backups, log.clone(), log])
}

/// A successful update builds on the newest version at the replica that orders writes:
/// compare-and-set rejects all others, and an owner performs the change itself. So no update has an
/// outdated base, and without other writes the final value includes all updates, whatever fails.
#[test]
fn compare_and_set_and_an_owner_lose_no_update() {
    let scenarios = Scenarios::any_policy()
        .replicas(1..=5)
        .policies(&[ordering_policy])
        .always(Feature::AtomicUpdates)
        .mixes(&[READS_AND_UPDATES, "update = 1"])
        .allow(&[Feature::Outages, Feature::Caches, Feature::Retries]);

    let mut updates = 0;
    let mut retries = 0;
    scenarios.check(240, |sample| {
        let tally = &sample.trial().namespaces[0];
        assert_eq!(tally.all.updates.blind, 0);
        assert_eq!(tally.all.updates.overwritten, 0);
        let (kept, all) = tally.updates_kept.as_fraction();
        assert_eq!(kept, all);

        updates += all;
        retries += tally.all.op(OpKind::Update).retries;
    });

    assert!(
        updates > 10_000 && retries > 1_000,
        "{updates} updates, {retries} retries"
    );
}
