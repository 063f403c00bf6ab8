//! Property tests for the write path under every replication policy, with and without faults.

use std::collections::BTreeMap;

use edgelag_base::{Duration, Failure, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::workload::OpKind;
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::{ReplicaChange, StepKind};
use edgelag_test_support::generator::part::{fields, set};
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios, policy};

const DELAY: Duration = Duration::from_millis(700);

/// The moment a write becomes readable at a replica.
#[derive(Debug)]
struct Arrival {
    replica: LocationIx,
    at: Time,
    coordinator: LocationIx,
    /// Time elapsed since the coordinator accepted the write.
    age: Duration,
}

/// Generates single-key scenarios with a cold start and no warmup.
fn scenarios() -> Scenarios {
    Scenarios::any_policy()
        .allow(&[
            Feature::Outages,
            Feature::Faults,
            Feature::Failover,
            Feature::SloppyQuorums,
            Feature::Merging,
        ])
        .replace("namespace.kv.keys", set("count", 1))
        .with(fields("start = 'cold', warmup = '0s'"))
}

/// Generates scenarios where storing a write takes [`DELAY`] on one replica and is instant on the
/// rest.
fn with_slow_disk() -> Scenarios {
    scenarios()
        .with(fields(
            "site.slow.service.write = '700ms', site.slow.concurrency = 1000",
        ))
        .with_in_context(|context| set("site.slow.at", context.replica()))
}

/// Traces one trial and collects each write's arrival at each replica. Skips writes that a new
/// leader inherits, since failover time covers their delay.
fn arrivals(sample: &GeneratedScenario) -> Vec<Arrival> {
    let case = sample.case();
    let locations = &case.namespaces[0].placement.at;
    let traced = trace_trial(case, 0, NamespaceIx(0), KeyId(0)).expect("no queue overflows");

    let mut issued = BTreeMap::new();
    let mut served = BTreeMap::new();
    let mut arrivals: Vec<Arrival> = Vec::new();
    for step in traced.trace.steps {
        match step.kind {
            StepKind::Issued { at, version, .. } => {
                issued.insert(version, (at, step.at));
            }
            StepKind::Applied {
                replica,
                stored_version: held,
            } => {
                if served.insert(replica, held) != Some(held)
                    && let Some(&(coordinator, accepted_at)) = issued.get(&held)
                {
                    arrivals.push(Arrival {
                        replica: locations[replica],
                        at: step.at,
                        coordinator,
                        age: step.at.since(accepted_at),
                    });
                }
            }
            StepKind::Changed {
                replica,
                change: ReplicaChange::Elected,
            } => {
                arrivals.retain(|arrival| {
                    (arrival.replica, arrival.at) != (locations[replica], step.at)
                });
            }
            _ => {}
        }
    }
    arrivals
}

#[test]
#[ignore = "slow"]
fn replica_stores_version_before_serving_it() {
    let mut checked = 0;
    with_slow_disk().check(200, |sample| {
        let slow = sample.case().stations[0].at;
        // A coordinator stores its local copy before accepting the write, so that copy's `age`
        // excludes the disk delay.
        let stores_first = sample.case().namespaces[0].policy.coordinator_stores();

        for arrival in arrivals(sample) {
            if arrival.replica == slow && !(stores_first && arrival.coordinator == slow) {
                assert!(arrival.age >= DELAY, "{arrival:?}");
                checked += 1;
            }
        }
    });
    assert!(checked > 2_000, "{checked}");
}

#[test]
#[ignore = "slow"]
fn stored_writes_count_toward_busy_time() {
    with_slow_disk().check(200, |sample| {
        let case = sample.case();
        let is_counted = |arrival: &&Arrival| {
            arrival.replica == case.stations[0].at && arrival.at <= case.plan.duration
        };
        let stored = arrivals(sample).iter().filter(is_counted).count() as u128;

        let charged = sample.trial().stations[0].busy / u128::from(DELAY.as_nanos());
        assert!(charged >= stored, "{charged} of {stored}");
    });
}

#[test]
#[ignore = "slow"]
fn writes_never_arrive_before_lag_elapses() {
    let policies: [(policy::PolicyStrategy, &str); 3] = [
        (policy::primary_backup, "primary-backup"),
        (policy::multi_primary, "multi-primary"),
        (policy::consensus, "consensus"),
    ];

    for (policy, name) in policies {
        let table = format!("namespace.kv.replication.{name}");
        let scenarios = scenarios()
            .policies(&[policy])
            .sometimes(Feature::LostDisks, 30);

        let mut checked = 0;
        scenarios.check(100, |sample| {
            let sample = sample
                .without(&format!("{table}.per_replica"))
                .without(&format!("{table}.lag"))
                .with(&format!("{table}.lag = '700ms'"));
            // Polling followers don't support `lag`.
            if !sample.is_valid() {
                return;
            }

            for arrival in arrivals(&sample)
                .iter()
                .filter(|arrival| arrival.replica != arrival.coordinator)
            {
                assert!(arrival.age >= DELAY, "{arrival:?}");
                checked += 1;
            }
        });
        assert!(checked > 1_000, "{name}: {checked}");
    }
}

/// At 50% load, a 60-token bucket is empty with probability roughly e^(−1.26 × 60).
#[test]
fn steady_load_at_half_quota_is_not_throttled() {
    let scenarios = Scenarios::any_policy()
        .without("client.users.arrivals")
        .without("client.users.mix")
        .without("client.users.per_location")
        .with(fields("client.users.writes = '1/s', duration = '200s'"));

    for limit in [
        "writes = '60/30s'",
        "requests = '120/min'",
        "writes_per_key = '600/5min'",
    ] {
        let quota = fields(&format!("namespace.kv.quota.{limit}"));
        scenarios.clone().with(quota).check(15, |sample| {
            let trial = sample.trial();
            let writes = trial.namespaces[0].all.op(OpKind::Write);
            assert!(writes.started() > 100);
            assert_eq!(writes.failed[Failure::Throttled as usize], 0);
        });
    }
}
