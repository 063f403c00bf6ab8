//! Cross-checks the oracle against an independent checker that sees only a trial's exported
//! history.

mod checker;
mod linearizable;

use std::collections::BTreeMap;

use indoc::{formatdoc, indoc};

use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::{Execution, record_trial, run_trial};
use edgelag_test_support::generator::part::{SettingsStrategy, fields, maybe, one_of, set};
use edgelag_test_support::generator::policy::Reads;
use edgelag_test_support::generator::{
    ALL_OPERATIONS, Context, Feature, READS_AND_WRITES, Scenarios, policy,
};
use edgelag_test_support::history_checker::{Op, is_linearizable, missed, parse, violated};
use edgelag_test_support::lab::{first_history, load};

const NO_DELETES: &[&str] = &[
    READS_AND_WRITES,
    "read = 0.6, write = 0.2, update = 0.2",
    "update = 1",
];

const GUARANTEES: [&str; 4] = [
    "read_your_writes",
    "monotonic_reads",
    "monotonic_writes",
    "writes_follow_reads",
];

#[track_caller]
fn case(text: &str) -> Case {
    load(text).cases.remove(0)
}

/// Exports and parses the first trial's history twice: first with writes ending when they return,
/// then with writes ending when they commit.
fn histories(case: &Case) -> [Vec<Op>; 2] {
    let history = first_history(case);
    [WriteEnd::Return, WriteEnd::Commit].map(|write_end| {
        let mut csv = Vec::new();
        write_history(&mut csv, case, &history, write_end, HistoryColumns::Checked)
            .expect("memory can be written");
        parse(&csv)
    })
}

/// Generates scenarios with a few hundred operations, mostly from users who roam between locations.
fn with_users() -> Scenarios {
    Scenarios::simple()
        .rates(1..=6)
        .sometimes(Feature::MoreClients, 80)
        .sometimes(Feature::Sessions, 75)
        .sometimes(Feature::ReadBacks, 67)
}

fn with_caches_and_failures() -> Scenarios {
    with_users()
        .mixes(&[
            READS_AND_WRITES,
            ALL_OPERATIONS,
            "read = 0.8, update = 0.2",
            "update = 1",
        ])
        .sometimes(Feature::Caches, 67)
        .with_in_context(failure)
}

/// Generates a temporary replica outage, a request timeout that leaves some writes indeterminate,
/// or no failure at all.
fn failure(context: &Context) -> SettingsStrategy {
    let replica = context.replicas[0];
    let outage = format!("what.replica-down.at = '{replica}', start = '4s', for = '3s'");
    let failure = one_of([
        set("namespace.kv.timeout", "200ms"),
        set("fault.outage", fields(&outage)),
    ]);
    maybe(67, failure)
}

/// The oracle must match the formal definitions on every operation. Session guarantees are defined
/// by return times, while staleness is defined by commit times.
#[test]
#[ignore = "slow"]
fn oracle_matches_naive_checker_on_every_operation() {
    let mut stale_reads = 0;
    let mut indeterminate_writes = 0;
    let mut violations = [0; GUARANTEES.len()];
    with_caches_and_failures().check(240, |sample| {
        let [returns, commits] = histories(sample.case());
        indeterminate_writes += returns.iter().filter(|op| op.end == u64::MAX).count();

        for (op, violated) in returns.iter().zip(violated(&returns)) {
            assert_eq!(op.reported.violated, violated, "{op:?}");
            for (count, guarantee) in violations.iter_mut().zip(GUARANTEES) {
                *count += usize::from(violated.contains(guarantee));
            }
        }

        for (index, op) in commits.iter().enumerate().filter(|(_, op)| !op.is_write) {
            let (missed_versions, stale_by) = missed(&commits, index);
            assert_eq!(
                op.reported.missed_versions,
                missed_versions.to_string(),
                "{op:?}"
            );
            assert_eq!(op.reported.stale_by_nanos, stale_by.to_string(), "{op:?}");
            stale_reads += usize::from(missed_versions > 0);
        }
    });

    assert!(
        stale_reads > 5_000
            && indeterminate_writes > 100
            && violations.iter().all(|&count| count > 100),
        "too few: {stale_reads} stale reads, {indeterminate_writes} unknown results, {violations:?} violations"
    );
}

#[test]
#[ignore = "slow"]
fn all_policies_match_naive_checker_under_faults() {
    assert_matches_naive_checker(336);
}

#[test]
#[ignore = "slow"]
fn five_hundred_trials_match_naive_checker() {
    assert_matches_naive_checker(560);
}

fn assert_matches_naive_checker(cases: usize) {
    // Start cold, because a warm-up would lengthen the history and slow down the naive checker.
    let scenarios = with_users()
        .replace("start", "cold")
        .replicas(3..=3)
        .policies(&[
            policy::single,
            policy::multi_primary,
            policy::stores,
            policy::quorum,
            policy::primary_backup,
            policy::gossip,
            |context| policy::consensus_with(context, &[Reads::Lease, Reads::Local]),
        ])
        .mixes(NO_DELETES)
        .sometimes(Feature::Failover, 80)
        .sometimes(Feature::Caches, 25)
        .with_in_context(failure)
        .with_in_context(|context| {
            let edge = context.edges[0];
            fields(&format!(
                "fault.cut = {{ what.partition.at = '{edge}', start = '8s', for = '2s' }}"
            ))
        });

    let mut not_linearizable = 0;
    let mut counts = [0; GUARANTEES.len()];
    let cases = scenarios.check(cases, |sample| {
        let [returns, _] = histories(sample.case());
        not_linearizable += usize::from(!is_linearizable(&returns));

        let violated = violated(&returns);
        for (op, violated) in returns.iter().zip(&violated) {
            assert_eq!(&op.reported.violated, violated, "{op:?}");
        }
        for (count, guarantee) in counts.iter_mut().zip(GUARANTEES) {
            *count += usize::from(violated.iter().any(|violated| violated.contains(guarantee)));
        }
    });

    // Guard against a vacuous test: each guarantee must hold in some trials and fail in others.
    let expected_range = cases * 5 / 112..cases * 100 / 112;
    assert!(
        expected_range.contains(&not_linearizable),
        "{not_linearizable} of {cases}"
    );
    assert!(
        counts.iter().all(|count| expected_range.contains(count)),
        "{counts:?} of {cases}"
    );
}

/// Exports are sorted by start time, and no write returns before it commits.
#[test]
#[ignore = "slow"]
fn histories_are_sorted() {
    with_caches_and_failures().check(60, |sample| {
        let [returns, commits] = histories(sample.case());
        for ops in [&returns, &commits] {
            assert!(ops.is_sorted_by_key(|op| op.start));
            assert!(ops.iter().all(|op| op.start <= op.end));
        }

        for (returned, committed) in returns.iter().zip(&commits) {
            if returned.is_write {
                assert!(
                    returned.end >= committed.end,
                    "a write returns after its commit"
                );
            } else {
                assert_eq!(returned.end, committed.end);
            }
        }
    });
}

/// A trial produces the same counters whether or not its history is recorded.
#[test]
#[ignore = "slow"]
fn recording_does_not_affect_results() {
    let with_sessions = with_caches_and_failures();
    let without_sessions = with_caches_and_failures().never(Feature::Sessions);
    for scenarios in [with_sessions, without_sessions] {
        scenarios.check(100, |sample| {
            let unrecorded = run_trial(sample.case(), 0, Execution::Sequential, 1, &|_| true)
                .expect("nothing is interrupted");
            let (recorded, _) = record_trial(sample.case(), 0).expect("nothing waits");
            assert!(
                format!("{unrecorded:?}") == format!("{recorded:?}"),
                "the counts differ"
            );
        });
    }
}

/// A single uncached replica serializes all operations, so every client observes the same order.
#[test]
#[ignore = "slow"]
fn single_replica_is_linearizable() {
    let scenarios = with_users()
        .replicas(1..=1)
        .policies(&[policy::quorum])
        .mixes(NO_DELETES);

    let mut operations = 0;
    scenarios.check(100, |sample| {
        let [returns, _] = histories(sample.case());
        assert!(is_linearizable(&returns));
        assert!(returns.iter().all(|op| op.reported.violated.is_empty()));
        operations += returns.len();
    });
    assert!(operations > 10_000, "{operations}");
}

/// With R + W > N, every read sees all committed writes, which rules out stale reads and
/// read-your-writes violations. Without read repair, though, one read can return an in-flight write
/// that the next read misses.
#[test]
#[ignore = "slow"]
fn strict_quorum_is_fresh_but_not_linearizable() {
    let strict_quorums = with_users()
        .replicas(2..=5)
        .policies(&[|context| policy::minimal_quorum(context, 1)])
        .mixes(NO_DELETES);
    // Make it likely that a user reads a key twice during one in-flight write.
    let slow_writes = strict_quorums
        .clone()
        .mixes(&["read = 0.9, write = 0.1"])
        .replace(
            "network.legs",
            fields("write_request.exponential.mean = '1s'"),
        )
        .replace("namespace.kv.keys", set("count", 1))
        .replace("client.users.sessions", fields("users = 1"))
        .with(set("namespace.kv.replication.quorum.reads_to", "random"));

    let mut not_linearizable = 0;
    let mut non_monotonic_reads = 0;
    for (scenarios, cases) in [(strict_quorums, 100), (slow_writes, 30)] {
        scenarios.check(cases, |sample| {
            let [returns, commits] = histories(sample.case());
            for (index, read) in commits.iter().enumerate().filter(|(_, op)| !op.is_write) {
                let (missed_versions, _) = missed(&commits, index);
                assert_eq!(missed_versions, 0, "{read:?}");
            }

            for op in &returns {
                let violated = &op.reported.violated;
                assert!(!violated.contains("read_your_writes"), "{op:?}");
                non_monotonic_reads += usize::from(violated.contains("monotonic_reads"));
            }
            not_linearizable += usize::from(!is_linearizable(&returns));
        });
    }

    assert!(
        not_linearizable > 0 && non_monotonic_reads > 0,
        "{not_linearizable} are not linearizable, {non_monotonic_reads} reads went back"
    );
}

/// Asserts that `count` is within five standard deviations of the Binomial(`total`, `probability`)
/// mean.
#[track_caller]
fn assert_binomial(count: u32, total: u32, probability: f64) {
    let expected = f64::from(total) * probability;
    let sigma = (expected * (1.0 - probability)).sqrt();
    assert!(
        (f64::from(count) - expected).abs() < 5.0 * sigma,
        "{count} for {expected}"
    );
}

/// Users that spread evenly would load the small locations with traffic that the scenario doesn't give them.
#[test]
fn roaming_keeps_each_share_of_the_traffic() {
    let case = case(indoc! {r#"
        trials = 1
        duration = "200s"
        namespace.kv = { keys = 1, replicas = ["FRA"] }
        [client.users]
        at = { FRA = 80, SIN = 15, IAD = 5 }
        reads = "200/s"
        sessions = { users = 200, route_change = 0.5 }
    "#});

    let records = first_history(&case).records;
    for (name, share) in [("FRA", 0.8), ("SIN", 0.15), ("IAD", 0.05)] {
        let entered = records
            .iter()
            .filter(|record| case.locations[record.location].name == name);
        let fraction = entered.count() as f64 / records.len() as f64;
        assert!((fraction - share).abs() < 0.02, "{name}: {fraction}");
    }
}

/// With three locations and `route_change = 0.2`, a user stays put with probability 0.8 per
/// operation and moves to each of the other locations with probability 0.1. A move starts from the
/// user's last location if sessions are sticky, and from the home location otherwise. Operations
/// must be spread evenly across the 12 users.
#[test]
fn users_move_with_configured_probability() {
    for sticky in [true, false] {
        let case = case(&formatdoc! {r#"
            trials = 1
            duration = "1000s"
            network.rtt.constant = "0s"
            [namespace.kv]
            keys.count = 1
            replicas = ["FRA"]
            replication.quorum = {{ r = 1, w = 1 }}
            [client.users]
            at = ["FRA", "SIN", "IAD"]
            per_location = true
            namespace = "kv"
            arrivals.poisson = "30/s"
            sessions = {{ users = 4, route_change = 0.2, sticky = {sticky} }}
        "#});

        let history = first_history(&case);
        let mut last_locations = BTreeMap::new();
        let mut ops_per_user = BTreeMap::new();
        let mut moves = [0u32; 3];
        for record in &history.records {
            let origin = if sticky {
                last_locations
                    .insert(record.client, record.location)
                    .unwrap_or(record.client.home)
            } else {
                record.client.home
            };
            moves[(record.location.index() + 3 - origin.index()) % 3] += 1;
            *ops_per_user.entry(record.client).or_insert(0u32) += 1;
        }

        let total: u32 = moves.iter().sum();
        assert_binomial(moves[0], total, 0.8);
        assert_binomial(moves[1], total, 0.1);
        assert_binomial(moves[2], total, 0.1);

        assert_eq!(ops_per_user.len(), 12);
        for count in ops_per_user.into_values() {
            assert_binomial(count, total, 1.0 / 12.0);
        }
    }
}
