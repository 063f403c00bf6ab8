//! Properties of flows, over random scenarios.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowCounters, TrialResult};
use edgelag_stats::Histogram;
use edgelag_test_support::generator::part::{SettingsStrategy, fields, set};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadSource, Reads};
use edgelag_test_support::generator::{Context, Feature, GeneratedScenario, Scenarios};

use super::counts::{failure_count, last_flow, started_count, total_failures};

/// Adds the clients `name`, after all others.
fn with_clients(sample: &GeneratedScenario, name: &str, settings: &str) -> GeneratedScenario {
    sample.with(&format!("client.{name} = {{ {settings} }}"))
}

/// Adds clients at all edges who begin ten flows a second.
fn with_flow(sample: &GeneratedScenario, steps: &str) -> GeneratedScenario {
    let settings =
        format!("at = 'edges', per_location = true, arrivals.every = '100ms', steps = [{steps}]");
    with_clients(sample, "visitors", &settings)
}

/// Caches, faults and clients who do not wait for long.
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

/// A trial without the counts that depend on how its operations are grouped into flows.
fn trial_without_flow_counters(sample: &GeneratedScenario) -> TrialResult {
    TrialResult {
        flows: Vec::new(),
        events: 0,
        ..sample.trial()
    }
}

/// Asserts that the same operations got the same responses at the same times.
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
    policy::consensus_with(context, &[Reads::Local])
        .without("replication.consensus.witnesses")
        .without("replication.consensus.arbiters")
}

/// A replica applies a log in order, so whoever finds the second write of a change there also finds
/// the first. One writer makes the changes one after the other. Without the log, the property
/// fails.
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

/// The times of flows that read this number of keys at once.
fn parallel_read_latency(sample: &GeneratedScenario, keys: i32) -> Histogram {
    let steps = format!("steps = [{{ read = 'kv', keys = {keys} }}]");
    let settings = format!("at = 'FRA', arrivals.every = '5ms', {steps}");
    let trial = with_clients(sample, "visitors", &settings).trial();
    last_flow(&trial).time.clone()
}

/// Reads that do not affect one another take independent times, and a step takes the longest. So if
/// one read ends by t with probability p, then n do with p^n. Both shares are estimated from 2,000
/// flows, and may differ by five standard errors.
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

        // The last term allows for times that are too rare to occur among the single reads.
        let tolerance = 5.0 * variance.sqrt() + 10.0 * f64::from(keys) / 2_000.0;
        assert!(
            (actual - expected).abs() <= tolerance,
            "{actual} for {expected}"
        );
        with_random_times += usize::from(p < 0.9);
    });
    assert!(with_random_times >= 8, "only {with_random_times}");
}

/// Asserts that each flow appears once in each of the counts that concern it.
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

    scenarios.check(110, |sample| {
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

        // Clients who only write cannot hedge.
        if single.is_valid() {
            assert_same_operations(&single, &flow);
        }
    });
}

/// A trial with flows that read a key again after 1 s.
fn read_twice(sample: &GeneratedScenario, keep_millis: u64) -> TrialResult {
    let second = format!("{{ read = 'kv', after = '1s', keep = '{keep_millis}ms' }}");
    // Otherwise a longer `keep` can make the trial start earlier.
    let sample = sample.with("start = 'cold'");
    with_flow(&sample, &format!("{{ read = 'kv' }}, {second}")).trial()
}

/// `keep` of the last step changes no operation.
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

/// A read that begins after a write has ended finds it, or fails.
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
