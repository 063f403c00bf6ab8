//! Property tests for replica failures and failover.

use std::collections::BTreeMap;

use edgelag_base::{Duration, KeyId, NamespaceIx, ReplicaIx, Time};
use edgelag_model::case::Case;
use edgelag_model::faults::{DiskState, FaultEffect, LinkImpairment};
use edgelag_sim::inspect::{TracedTrial, final_versions, trace_trial};
use edgelag_sim::{Payload, StepKind};
use edgelag_test_support::generator::part::{SettingsStrategy, all, fields, one_of, set};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadSource, Reads};
use edgelag_test_support::generator::{Context, Feature, Scenarios};

const NAMESPACE: NamespaceIx = NamespaceIx(0);

/// Generates write-heavy, single-key scenarios with replica, link, and disk failures.
fn failure_scenarios() -> Scenarios {
    Scenarios::any_policy()
        .mixes(&["read = 0.2, write = 0.8"])
        .always(Feature::Failover)
        .always(Feature::Faults)
        .never(Feature::Bounds)
        .allow(&[Feature::Outages, Feature::LostDisks])
        .allow(&[Feature::ReplicaLags])
        .without("fault.first")
        .without("namespace.kv.keys")
        .with(set("namespace.kv.keys.count", 1))
        .with_in_context(partition_and_crash)
}

/// Adds writers at the first replica and partitions it off. A random replica then crashes during or
/// after the partition.
fn partition_and_crash(context: &Context) -> SettingsStrategy {
    let replica = context.replicas[0];
    all([
        fields(&format!(
            "client.near = {{ at = '{replica}', namespace = 'kv', arrivals.poisson = '8/s', \
             mix.write = 1 }}, \
             fault.cut = {{ what.partition.at = '{replica}', start = '2s', for = '1500ms' }}"
        )),
        set(
            "fault.crash.what.site-down.at",
            one_of(context.replicas.clone()),
        ),
        set("fault.crash.what.site-down.disk", one_of(["kept", "lost"])),
        set("fault.crash.start", one_of(["3s", "3600ms", "5s"])),
        set("fault.crash.for", one_of(["100ms", "2s"])),
    ])
}

fn primary_backup(context: &Context) -> SettingsStrategy {
    policy::primary_backup_with(context, ALL_MODES, ReadSource::Either)
}

fn trace(case: &Case) -> TracedTrial {
    trace_trial(case, 0, NAMESPACE, KeyId(0)).expect("it exceeds no limit")
}

/// A constant network delay lets us infer each message's departure time from its arrival. The
/// sender must be up at departure and must not have lost its disk since queuing the message.
#[test]
#[ignore = "slow"]
fn down_replica_sends_no_messages() {
    let one_way = Duration::from_millis(10);
    let scenarios = failure_scenarios()
        .without("network")
        .with(set("network.rtt.constant", "20ms"));

    let mut held_back = 0;
    scenarios.check(200, |sample| {
        let case = sample.case();
        if case.faults.iter().any(|fault| is_slowdown(&fault.effect)) {
            return;
        }
        let replicas = &case.namespaces[0].placement.at;
        let traced = trace(case);

        for step in &traced.trace.steps {
            let StepKind::Sent {
                from,
                to,
                arrives: Some(arrives),
                payload: Payload::Member(_) | Payload::FromCoordinator(_),
                ..
            } = step.kind
            else {
                continue;
            };

            let departed_at = arrives.earlier_by(one_way);
            if from == to || departed_at <= step.at {
                continue;
            }

            for period in &traced.result.faults {
                let effect = &case.faults[usize::from(period.fault)].effect;
                let Some(disk) = effect.takes_down(from, NAMESPACE, replicas) else {
                    continue;
                };
                let [down, up] =
                    [period.from, period.until].map(|at| Time::ZERO + Duration::from_nanos(at));
                if step.at < down && down < departed_at {
                    assert!(
                        disk == DiskState::Kept && up <= departed_at,
                        "{step:?} in {period:?}"
                    );
                    held_back += 1;
                }
            }
        }
    });
    assert!(held_back > 50, "{held_back}");
}

fn is_slowdown(effect: &FaultEffect) -> bool {
    matches!(
        effect,
        FaultEffect::Slow { .. }
            | FaultEffect::Link {
                impairment: LinkImpairment::Slow { .. },
                ..
            }
    )
}

/// Each write's parent is the version its primary held at the time. Following parents back from the
/// final version gives the surviving history. A measured commit must count as lost if and only if
/// it is off that chain.
#[test]
#[ignore = "slow"]
fn lost_writes_match_commits_outside_surviving_history() {
    let mut losses = 0;
    let mut promotions = 0;
    failure_scenarios()
        .policies(&[primary_backup])
        .check(300, |sample| {
            let case = sample.case();
            let placement = &case.namespaces[0].placement;
            let traced = trace(case);

            let mut replica_versions: BTreeMap<ReplicaIx, u32> = BTreeMap::new();
            let mut parents = BTreeMap::new();
            let mut lost = Vec::new();
            for step in &traced.trace.steps {
                match step.kind {
                    StepKind::Applied {
                        replica,
                        stored_version: new,
                    }
                    | StepKind::RolledBack {
                        replica,
                        stored_version: new,
                        ..
                    } => {
                        replica_versions.insert(replica, new.number());
                    }
                    StepKind::Issued { at, version, .. } => {
                        let primary = placement
                            .replicas()
                            .find(|&replica| placement.at[replica] == at);
                        let parent =
                            replica_versions.get(&primary.expect("a primary is a replica"));
                        parents.insert(version.number(), parent.copied().unwrap_or(0));
                    }
                    StepKind::Committed { version } if case.measures_commit(NAMESPACE, step.at) => {
                        lost.push(version.number());
                    }
                    StepKind::Promoted { .. } => promotions += 1,
                    _ => {}
                }
            }

            let mut surviving = replica_versions.values().copied().max().unwrap_or(0);
            while surviving > 0 {
                lost.retain(|&version| version != surviving);
                surviving = parents[&surviving];
            }
            let lost_count = traced.result.namespaces[0].lost_writes;
            assert_eq!(lost_count, lost.len() as u64, "{lost:?}");
            losses += usize::from(lost_count > 0);
        });
    assert!(losses > 30 && promotions > 100, "{losses}, {promotions}");
}

/// Under any policy, a commit after warm-up must count as lost if it is newer than every replica's
/// final version.
#[test]
#[ignore = "slow"]
fn write_missing_from_all_replicas_is_lost() {
    // Write only at the replica that loses its disk at the end, so that later writes elsewhere
    // can't mask the loss.
    let scenarios = failure_scenarios()
        .mixes(&["read = 1"])
        .with_in_context(|context| {
            let at = context.replicas[0];
            fields(&format!(
                "fault.last_cut = {{ what.partition.at = '{at}', start = '11s', for = '1s' }}, \
             fault.last_disk = {{ what.site-down = {{ at = '{at}', disk = 'lost' }}, \
             start = '11900ms', for = '1s' }}"
            ))
        });

    let mut total_lost = 0;
    scenarios.check(200, |sample| {
        let versions = final_versions(sample.case(), 0).expect("it exceeds no limit");
        let newest = versions[0].per_replica.iter().copied().max();

        let traced = trace(sample.case());
        let mut count = 0;
        for step in &traced.trace.steps {
            if let StepKind::Committed { version } = step.kind {
                count += u64::from(Some(version) > newest && step.at >= sample.case().plan.warmup);
            }
        }
        assert!(traced.result.namespaces[0].lost_writes >= count);
        total_lost += count;
    });
    assert!(total_lost > 50, "{total_lost}");
}

/// Faults clear when the trial ends, so replicas must converge despite leader changes and lost
/// writes.
#[test]
#[ignore = "slow"]
fn replicas_converge_after_failovers() {
    let scenarios = failure_scenarios().policies(&[
        primary_backup,
        primary_backup,
        policy::multi_primary,
        |context| policy::consensus_with(context, &[Reads::Lease, Reads::Local]),
    ]);

    let mut cases_with_writes = 0;
    scenarios.check(300, |sample| {
        let versions = final_versions(sample.case(), 0).expect("it exceeds no limit");
        let held = &versions[0].per_replica;
        assert!(held.iter().all(|&other| other == held[0]), "{held:?}");
        cases_with_writes += usize::from(held[0].number() > 0);
    });
    assert!(cases_with_writes > 200, "{cases_with_writes}");
}
