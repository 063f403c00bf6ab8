//! Property tests for flows.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowCounters, TrialResult};
use edgelag_stats::Histogram;
use edgelag_test_support::generator::part::{SettingsStrategy, fields, set};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadSource, Reads};
use edgelag_test_support::generator::{Context, Feature, GeneratedScenario, Scenarios};

use super::counts::{failure_count, last_flow, started_count, total_failures};

/// Appends a client group called `name` to the scenario.
fn with_clients(sample: &GeneratedScenario, name: &str, settings: &str) -> GeneratedScenario {
    sample.with(&format!("client.{name} = {{ {settings} }}"))
}

/// Adds a client group that starts ten flows per second at each edge.
fn with_flow(sample: &GeneratedScenario, steps: &str) -> GeneratedScenario {
    let settings =
        format!("at = 'edges', per_location = true, arrivals.every = '100ms', steps = [{steps}]");
    with_clients(sample, "visitors", &settings)
}

/// Generates scenarios that may include caches, faults, client timeouts, hedging, and retries.
fn faulty_scenarios() -> Scenarios {
    Scenarios::any_policy()
        .allow(&[
            Feature::Caches,
            Feature::Purges,
            Feature::Outages,
            Feature::Faults,
        ])
        .with_impatient_clients()
}

/// Runs a trial and clears the counters that depend on how operations are grouped into flows.
fn trial_without_flow_counters(sample: &GeneratedScenario) -> TrialResult {
    TrialResult {
        flows: Vec::new(),
        events: 0,
        ..sample.trial()
    }
}

/// Asserts that both scenarios produce identical operations, responses, and timings.
#[track_caller]
fn assert_same_operations(left: &GeneratedScenario, right: &GeneratedScenario) {
    let left = trial_without_flow_counters(left);
    let right = trial_without_flow_counters(right);
    assert_eq!(left.fingerprint, right.fingerprint);
    assert!(left.to_bytes() == right.to_bytes(), "the counts differ");
}

fn backups_with_log(context: &Context) -> SettingsStrategy {
    let options = "fan_out = 'log', read_from = 'nearest', lag.exponential.mean = '300ms'";
    policy::primary_backup_with(context, ALL_MODES, ReadSource::Nearest)
        .without("replication.primary-backup.fan_out")
        .without("replication.primary-backup.lag")
        .overridden_by(set("replication.primary-backup", fields(options)))
}

fn consensus_with_follower_reads(context: &Context) -> SettingsStrategy {
    // With `secondary`, each read chooses among the nearest followers anew.
    policy::consensus_with(context, &[Reads::Local])
        .overridden_by(set("replication.consensus.reads", "local"))
        .without("replication.consensus.witnesses")
        .without("replication.consensus.arbiters")
}

/// Checks consistent prefix reads. A single writer alternates between keys `a` and `b`, and
/// replicas apply the log in order, so a reader that sees a write to `b` also sees the preceding
/// write to `a`. As a control, removing the log must cause violations.
#[test]
#[ignore = "slow"]
fn shared_log_gives_consistent_prefix() {
    let mut failed_without_log = 0;
    let scenarios = Scenarios::any_policy()
        .policies(&[backups_with_log, consensus_with_follower_reads])
        .replace("namespace.kv.keys", fields("count = 2"));

    scenarios.check(40, |sample| {
        let writer = "arrivals.closed = { clients = 1, think = '200ms' }, at = 'FRA', \
            steps = [{ write = 'kv', key = 'a' }, { write = 'kv', key = 'b' }]";
        let readers = format!(
            "at = {:?}, per_location = true, arrivals.poisson = '30/s', \
             steps = [{{ read = 'kv', key = 'b' }}, \
             {{ read = 'kv', key = 'a', requires = 'at-least' }}]",
            sample.locations("namespace.kv.replicas")
        );
        let sample = with_clients(sample, "deploy", writer);
        let sample = with_clients(&sample, "visitors", &readers);
        assert_eq!(failure_count(&sample.trial(), FlowFailure::TooOld), 0);

        let fan_out = "namespace.kv.replication.primary-backup.fan_out";
        if sample.has(fan_out) {
            failed_without_log +=
                failure_count(&sample.without(fan_out).trial(), FlowFailure::TooOld);
        }
    });
    assert!(failed_without_log > 100, "only {failed_without_log} failed");
}

/// Returns the latency histogram for a flow that reads `keys` keys in parallel.
fn parallel_read_latency(sample: &GeneratedScenario, keys: i32) -> Histogram {
    let steps = format!("steps = [{{ read = 'kv', keys = {keys} }}]");
    let settings = format!("at = 'FRA', arrivals.every = '5ms', {steps}");
    let trial = with_clients(sample, "visitors", &settings).trial();
    last_flow(&trial).time.clone()
}

/// A step's latency is the maximum over its independent reads. If one read finishes by time t with
/// probability p, all n finish with probability p^n. The test estimates each probability from 2,000
/// flows and allows five standard errors.
#[test]
#[ignore = "slow"]
fn parallel_read_cdf_is_product_of_cdfs() {
    let mut with_random_times = 0;
    let scenarios = Scenarios::simple()
        .trials(1..=1)
        .rates(1..=2)
        .replace("namespace.kv.keys", fields("count = 30"));

    scenarios.check(30, |sample| {
        let keys = sample.pick(&[2, 3, 5]);
        let left = parallel_read_latency(sample, 1);
        let several = parallel_read_latency(sample, keys);

        let t = left.quantile(0.75).expect("flows have ended");
        let p = left.count_up_to(t) as f64 / 2_000.0;
        let actual = several.count_up_to(t) as f64 / 2_000.0;
        let expected = p.powi(keys);
        let slope = f64::from(keys) * p.powi(keys - 1);
        let variance = (expected * (1.0 - expected) + slope * slope * p * (1.0 - p)) / 2_000.0;

        // The second term covers tail latencies too rare to show up in the single-read sample.
        let tolerance = 5.0 * variance.sqrt() + 10.0 * f64::from(keys) / 2_000.0;
        assert!(
            (actual - expected).abs() <= tolerance,
            "{actual} for {expected}"
        );
        with_random_times += usize::from(p < 0.9);
    });
    assert!(with_random_times >= 8, "only {with_random_times}");
}

/// Asserts that the latency, retry, and per-step failure counters sum to the flow's outcome totals.
fn assert_counts_add_up(counters: &FlowCounters) {
    let outcomes = counters.outcomes();
    assert_eq!(counters.time.count(), outcomes.succeeded);
    assert_eq!(counters.retries.iter().sum::<u64>(), outcomes.succeeded);

    for cause in FlowFailure::ALL {
        let at_steps = counters
            .steps
            .iter()
            .map(|step| step.failed[cause as usize]);
        assert_eq!(at_steps.sum::<u64>(), outcomes.failed[cause as usize]);
    }
}

#[test]
#[ignore = "slow"]
fn every_started_flow_succeeds_or_fails() {
    let mut causes = [0; FlowFailure::ALL.len()];
    let scenarios = faulty_scenarios()
        .always(Feature::Flows)
        .allow(&[Feature::SecondNamespace, Feature::ChangeStreams]);

    scenarios.check(300, |sample| {
        if !sample.has("client.visitors.steps") {
            return;
        }
        let regular = sample
            .without("client.visitors.arrivals")
            .with("client.visitors.arrivals.every = '100ms'");
        let trial = regular.trial();

        for (flow, counters) in regular.case().flows.iter().zip(&trial.flows) {
            assert_counts_add_up(counters);
            if flow.name == "visitors" {
                assert_eq!(counters.outcomes().count(), regular.regular_operations());
            }
            for (sum, count) in causes.iter_mut().zip(counters.outcomes().failed) {
                *sum += count;
            }
        }
    });
    assert!(causes.iter().all(|&count| count > 50), "{causes:?}");
}

#[test]
#[ignore = "slow"]
fn single_step_flow_matches_plain_operation() {
    faulty_scenarios().check(40, |sample| {
        let op = sample.pick(&["read", "write", "update", "delete"]);
        let single = sample
            .without("client.users.mix")
            .with(&format!("client.users.mix.{op} = 1"));
        let single = with_clients(
            &single,
            "others",
            "at = 'edges', per_location = true, namespace = 'kv', \
            arrivals.poisson = '5/s', mix = { read = 0.5, write = 0.5 }",
        );
        let flow = single
            .without("client.users.mix")
            .without("client.users.namespace")
            .with(&format!("client.users.steps = [{{ {op} = 'kv' }}]"));

        // The scenario is invalid if it enables hedging for write-only clients.
        if single.is_valid() {
            assert_same_operations(&single, &flow);
        }
    });
}

/// Runs a trial with a flow that reads the same key twice, 1 s apart.
fn read_twice(sample: &GeneratedScenario, keep_millis: u64) -> TrialResult {
    let second = format!("{{ read = 'kv', after = '1s', keep = '{keep_millis}ms' }}");
    // Start cold so that a longer `keep` can't move the trial's start time earlier.
    let sample = sample.with("start = 'cold'");
    with_flow(&sample, &format!("{{ read = 'kv' }}, {second}")).trial()
}

/// Checks that retaining overwritten versions for longer (`keep`) never adds flow failures. Setting
/// `keep` on the last step affects only the flow's outcome, so both trials run identical
/// operations.
#[test]
#[ignore = "slow"]
fn longer_keep_never_adds_failures() {
    let mut saved = 0;
    faulty_scenarios().check(30, |sample| {
        let keep = sample.pick(&[30, 200, 1_000]);
        let short = read_twice(sample, 0);
        let long = read_twice(sample, keep);
        assert_eq!(short.fingerprint, long.fingerprint);

        assert!(total_failures(&long) <= total_failures(&short));
        saved += total_failures(&short) - total_failures(&long);
    });
    assert!(saved > 300, "only {saved} were saved");
}

fn consensus_with_confirmed_reads(context: &Context) -> SettingsStrategy {
    policy::consensus_with(context, &[Reads::ReadIndex, Reads::Log])
}

/// With a single replica, a strict quorum, or consensus with confirmed reads, a read that starts
/// after a write completes must either see the write or return an error.
#[test]
fn strong_reads_guarantee_read_your_writes() {
    let mut succeeded = 0;
    let scenarios = Scenarios::any_policy()
        .policies(&[
            policy::single,
            policy::strict_quorum,
            consensus_with_confirmed_reads,
        ])
        .allow(&[Feature::Outages, Feature::Faults]);

    scenarios.check(40, |sample| {
        let op = sample.pick(&["write", "update", "delete"]);
        let steps = format!("{{ {op} = 'kv' }}, {{ read = 'kv', at = ['SIN', 'GRU'] }}");
        let trial = with_flow(sample, &steps).trial();

        assert_eq!(
            total_failures(&trial),
            failure_count(&trial, FlowFailure::Error)
        );
        succeeded += started_count(&trial) - total_failures(&trial);
    });
    assert!(succeeded > 5_000, "only {succeeded} succeeded");
}
