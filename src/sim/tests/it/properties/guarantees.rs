//! Checks the guarantees derived from a case's configuration against simulated trials.
//!
//! A threshold such as "no stale reads" or a limit on maximum staleness can pass on these
//! guarantees alone, so an unsound guarantee means a false pass.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_experiment::{self as experiment, CaseTrials, Scope, SummaryRow};
use edgelag_model::case::{Case, MetricKey, MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::{TailAssumption, rules_out, rules_out_failures, staleness_bound};
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};
use edgelag_test_support::lab;

/// Counts of the guarantees exercised, so that a test can't pass vacuously.
#[derive(Default, Debug)]
struct Coverage {
    /// Finite staleness bounds checked in namespaces with stale reads.
    bounds: u32,
    /// The number of summary rows checked that are guaranteed to be zero.
    zeros: u32,
}

fn assert_guarantees_hold(sample: &GeneratedScenario, coverage: &mut Coverage) {
    let cases = &sample.scenario().cases;
    let Ok(trials) = experiment::run(cases, 1, edgelag_sim::Execution::Partitioned, &|_| true)
    else {
        return;
    };

    let summary = experiment::summarize(&trials);
    for row in summary.rows().filter(|row| row.is_overall()) {
        if row.metric() == MetricName::StaleRate && is_ruled_out(sample.case(), row) {
            // A zero-latency update can commit just after a read, with the same timestamp. The
            // oracle breaks the tie by ordering the commit first, so allow reads that are stale by
            // 0 ns.
            assert_eq!(max_stale_by(&trials[0], row), 0, "{:?}", row.key);
            coverage.zeros += 1;
        } else if is_ruled_out(sample.case(), row) {
            assert_eq!(row.estimate.value, 0.0, "{:?}", row.key);
            coverage.zeros += 1;
        } else if let Some(bound) = finite_staleness_bound(&trials[0], row) {
            let seconds = row.estimate.value;
            assert!(
                seconds <= bound.as_secs_f64(),
                "{seconds} s > {bound}: {:?}",
                row.key
            );
            coverage.bounds += u32::from(seconds > 0.0);
        }
    }
}

fn is_ruled_out(case: &Case, row: &SummaryRow) -> bool {
    if row.metric() == MetricName::FlowFailures {
        let mut flows = case.flows.iter();
        let flow = flows.find(|flow| *row.scope() == Scope::for_flow(&flow.name));
        return flow.is_some_and(|flow| rules_out_failures(case, flow, row.stat()));
    }

    let mut namespaces = case.namespace_indices();
    let namespace = namespaces.find(|&index| row.namespace() == Some(&case.namespaces[index].name));
    namespace.is_some_and(|index| rules_out(case, index, row.metric_key()))
}

/// Returns the longest time from a commit to the start of a read that missed it, in nanoseconds,
/// for `row`'s namespace.
fn max_stale_by(trials: &CaseTrials, row: &SummaryRow) -> u64 {
    let mut names = trials
        .case
        .namespaces
        .iter()
        .map(|namespace| namespace.name.as_str());
    let position = names
        .position(|name| row.namespace() == Some(name))
        .unwrap();

    let counters = &trials.trials[0].namespaces[position].all;
    let maxima = [OpKind::Read, OpKind::Update].map(|kind| counters.op(kind).checked.max_stale_by);
    maxima.into_iter().max().unwrap()
}

/// Returns the guaranteed staleness bound if `row` reports maximum staleness and the bound is
/// finite.
fn finite_staleness_bound(trials: &CaseTrials, row: &SummaryRow) -> Option<Duration> {
    let case = trials.case;
    let mut namespaces = case.namespace_indices();
    let index = namespaces.find(|&index| row.namespace() == Some(&case.namespaces[index].name))?;

    let tail = TailAssumption::for_month(case, index, trials.longest_queue_wait());
    let is_max_staleness = row.metric() == MetricName::Staleness && row.stat() == Stat::Max;
    Some(staleness_bound(case, index, tail))
        .filter(|&bound| is_max_staleness && bound < Duration::MAX)
}

fn with_caches_and_faults() -> Scenarios {
    Scenarios::any_policy()
        .allow(&[Feature::Caches, Feature::UpperTiers, Feature::Purges])
        .allow(&[Feature::StaleIfError, Feature::Outages, Feature::Faults])
        .allow(&[Feature::Failover, Feature::Sessions, Feature::Tokens])
        .sometimes(Feature::Flows, 30)
        .sometimes(Feature::ReadBacks, 30)
        .sometimes(Feature::AtomicUpdates, 30)
        .sometimes(Feature::ChangeStreams, 20)
        .sometimes(Feature::LocalCaches, 20)
        .sometimes(Feature::Servers, 20)
        .sometimes(Feature::LostDisks, 20)
}

#[test]
fn guarantees_hold_with_caches_and_faults() {
    let mut coverage = Coverage::default();
    with_caches_and_faults().check(25, |sample| assert_guarantees_hold(sample, &mut coverage));
    assert!(coverage.bounds >= 3 && coverage.zeros >= 10, "{coverage:?}");
}

#[test]
#[ignore = "slow"]
fn guarantees_hold_with_any_settings() {
    for scenarios in [with_caches_and_faults(), Scenarios::all_settings()] {
        let mut coverage = Coverage::default();
        scenarios.check(250, |sample| assert_guarantees_hold(sample, &mut coverage));
        assert!(
            coverage.bounds >= 25 && coverage.zeros >= 100,
            "{coverage:?}"
        );
    }
}

/// Crashes the leader and its nearest followers, which hold the newest writes. Losses must be ruled
/// out exactly if one of each write's copies is on another replica.
#[test]
fn writes_survive_fewer_crashes_than_copies() {
    const NEAREST_FIRST: [&str; 5] = ["IAD", "ORD", "FRA", "NRT", "SIN"];

    for (policy, copies) in [
        ("primary-backup = { promote_after = '1s' }", 1),
        ("primary-backup = { mode.semi-synchronous = 1 }", 2),
        (
            "primary-backup = { mode.semi-synchronous = 1, promote_after = '1s', replay_lag = '2s' }",
            2,
        ),
        (
            "primary-backup = { mode.semi-synchronous = 2, promote_after = '10ms', lag = '300ms' }",
            3,
        ),
        (
            "primary-backup = { mode.dynamic = 1, promote_after = '1s' }",
            2,
        ),
        ("consensus = {}", 3),
    ] {
        for crashes in 1..=3 {
            for downtime in ["20ms", "3s"] {
                let scenario = format!(
                    "trials = 2
                     duration = '12s'
                     namespace.kv = {{ keys = 1000, replicas = {NEAREST_FIRST:?}, replication.{policy} }}
                     client.users = {{ at = ['IAD', 'SIN'], writes = '100/s' }}
                     [fault.crash]
                     what.replica-down = {{ at = {:?}, disk = 'lost' }}
                     start = '3s'
                     for = '{downtime}'",
                    &NEAREST_FIRST[..crashes]
                );

                let case = &lab::load(&scenario).cases[0];
                let is_ruled_out = rules_out(case, NamespaceIx(0), MetricKey::LOST_WRITES);
                assert_eq!(is_ruled_out, crashes < copies, "{scenario}");
                if is_ruled_out {
                    let rows = lab::rows(&scenario);
                    let lost = rows
                        .iter()
                        .find(|row| row.metric_key() == MetricKey::LOST_WRITES);
                    assert_eq!(lost.unwrap().estimate.value, 0.0, "{scenario}");
                }
            }
        }
    }
}

/// The staleness bound must include exponential backoff. Retries come at 0.2, 0.6, …, 25.4, and 51
/// s, so a 30 s link failure stalls replication for 51 s.
#[test]
fn bound_includes_backoff_after_link_failure() {
    let result = lab::run(
        "trials = 2
         namespace.kv = { keys = 2000, replicas = ['FRA', 'IAD'], timeout = '1s', \
                          replication.multi-primary.fan_out = 'log' }
         client.users = { at = ['FRA', 'IAD'], reads = '20/s', writes = '5/s' }
         fault.cut = { what.partition.at = 'IAD', start = '10s', for = '30s' }",
    );

    let (longest, bound) = result.read("staleness", "max").interval.unwrap();
    assert!(longest > 45.0 && bound < 60.0, "{longest} to {bound}");
}

/// With jitter, a write's ack can arrive after a newer write's purge. Write-through then caches the
/// old value until the next write, so staleness lasts seconds even though purges take milliseconds.
#[test]
fn lease_does_not_bound_write_through_staleness() {
    let result = lab::run(
        "trials = 2
         duration = '10min'
         network.jitter = { p50 = '1ms', p99 = '20ms' }
         client.users = { at = ['FRA', 'SIN'], reads = '100/s', writes = '10/s' }
         [namespace.kv]
         keys = 500
         replicas = ['IAD']
         cache.edge = { ttl = '10min', write_through = 1, purge.lease = true }",
    );

    let (_, bound) = result.read("staleness", "max").interval.unwrap();
    assert!((600.0..700.0).contains(&bound), "{bound}");
}

/// Checks that the staleness bound covers the worst replication lag expected in a month. The
/// maximum of n exponential lags is roughly ln(n) times the mean. With four backups, n is 1e7 at 1
/// write/s and 5e10 at 5,000 writes/s.
#[test]
fn bound_covers_monthly_maximum() {
    for (writes, monthly_maximum) in [(1, 16.2), (5_000, 24.7)] {
        let result = lab::run(&format!(
            "trials = 2
             duration = '5s'
             network.rtt.constant = '0s'
             client.users = {{ at = 'FRA', reads = '10/s', writes = '{writes}/s' }}
             [namespace.kv]
             keys = 100_000
             replicas = ['IAD', 'FRA', 'SIN', 'NRT', 'SYD']
             replication.primary-backup.lag.exponential.mean = '1s'"
        ));

        let (_, bound) = result.read("staleness", "max").interval.unwrap();
        assert!(
            (monthly_maximum..1.2 * monthly_maximum).contains(&bound),
            "{bound} at {writes}/s"
        );
    }
}

/// The upper tier refreshes every second, but its TTL is 60 s, so `ttl_capped` still lets the edge
/// cache an entry for the full 8 s.
#[test]
fn upstream_polling_does_not_shorten_capped_tier_bound() {
    let result = lab::run(
        "trials = 2
         namespace.kv = { keys = 1, replicas = ['IAD'], cache.edge = { ttl = '8s', ttl_capped = true }, \
                          cache.upper = { ttl = '60s', refresh_every = '1s', at = ['FRA'] } }
         client.users = { at = 'LHR', reads = '50/s', writes = '1/s' }",
    );

    let (longest, bound) = result.read("staleness", "max").interval.unwrap();
    assert!(
        longest > 8.0 && (9.0..11.0).contains(&bound),
        "{longest} to {bound}"
    );
}

/// Each write lands on one of two replicas and reaches the other only through anti-entropy. A 5 s
/// trial must already show the steady-state stale rate.
#[test]
fn anti_entropy_staleness_is_stationary_and_unbounded() {
    let stale_rate = |duration: &str| {
        let result = lab::run(&format!(
            "trials = 20
             duration = '{duration}'
             namespace.kv = {{ keys = 100, replicas = ['FRA', 'IAD'], replication.quorum = \
                               {{ r = 1, w = 1, writes_to = 'random', anti_entropy.every = '60s' }} }}
             client.users = {{ at = ['FRA', 'IAD'], reads = '20/s', writes = '1/s' }}"
        ));
        let (_, bound) = result.read("staleness", "max").interval.unwrap();
        assert_eq!(bound, f64::INFINITY);
        result.read("stale_rate", "rate")
    };

    let (short, long) = (stale_rate("5s"), stale_rate("10min"));
    lab::agrees_within(0.2, "stale reads", short, long.value, 0.0);
}
