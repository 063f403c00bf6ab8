//! Properties of flows, over random scenarios.

use edgelag_model::case::FlowFailure;
use edgelag_sim::counters::{FlowTally, Observations};
use edgelag_stats::Histogram;
use edgelag_test_support::generator::part::{Part, fields, set};
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadFrom, Reads};
use edgelag_test_support::generator::{Context, Feature, Sample, Scenarios};

use super::counts::{all_failed, begun, failed, last_flow};

/// Adds the clients `name`, after all others.
fn with_clients(sample: &Sample, name: &str, settings: &str) -> Sample {
    sample.with(&format!("client.{name} = {{ {settings} }}"))
}

/// Adds clients at all edges who begin ten flows a second.
fn with_flow(sample: &Sample, steps: &str) -> Sample {
    let settings =
        format!("at = 'edges', per_location = true, arrivals.every = '100ms', steps = [{steps}]");
    with_clients(sample, "visitors", &settings)
}

/// Caches, faults and clients who do not wait for long.
fn troubled() -> Scenarios {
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
fn operations_of(sample: &Sample) -> Observations {
    Observations {
        flows: Vec::new(),
        events: 0,
        ..sample.trial()
    }
}

/// Asserts that the same operations got the same responses at the same times.
#[track_caller]
fn assert_same_operations(one: &Sample, other: &Sample) {
    let one = operations_of(one);
    let other = operations_of(other);
    assert_eq!(one.fingerprint, other.fingerprint);
    assert!(one.to_bytes() == other.to_bytes(), "the counts differ");
}

fn backups_with_log(context: &Context) -> Part {
    let options = "fan_out = 'log', read_from = 'nearest', lag.exponential.mean = '300ms'";
    policy::primary_backup_with(context, ALL_MODES, ReadFrom::Nearest)
        .without("replication.primary-backup.fan_out")
        .without("replication.primary-backup.lag")
        .overridden_by(set("replication.primary-backup", fields(options)))
}

fn followers_that_answer(context: &Context) -> Part {
    policy::consensus_with(context, &[Reads::Local])
        .without("replication.consensus.witnesses")
        .without("replication.consensus.arbiters")
}

/// A replica applies a log in order, so whoever finds the second write of a change there also finds
/// the first. One writer makes the changes one after the other. Without the log, the property
/// fails.
#[test]
#[ignore = "slow"]
fn in_one_log_a_later_write_never_appears_without_an_earlier_one() {
    let mut failed_without_log = 0;
    let scenarios = Scenarios::any_policy()
        .policies(&[backups_with_log, followers_that_answer])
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
        assert_eq!(failed(&sample.trial(), FlowFailure::TooOld), 0);

        let fan_out = "namespace.kv.replication.primary-backup.fan_out";
        if sample.has(fan_out) {
            failed_without_log += failed(&sample.without(fan_out).trial(), FlowFailure::TooOld);
        }
    });
    assert!(failed_without_log > 100, "only {failed_without_log} failed");
}

/// The times of flows that read this number of keys at once.
fn times_to_read(sample: &Sample, keys: i32) -> Histogram {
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
fn parallel_reads_multiply_their_distribution_functions() {
    let mut with_random_times = 0;
    let scenarios = Scenarios::simple()
        .trials(1..=1)
        .rates(1..=2)
        .replace("namespace.kv.keys", fields("count = 30"));

    scenarios.check(30, |sample| {
        let keys = sample.pick(&[2, 3, 5]);
        let one = times_to_read(sample, 1);
        let several = times_to_read(sample, keys);

        let t = one.quantile(0.75).expect("flows have ended");
        let p = one.count_up_to(t) as f64 / 2_000.0;
        let found = several.count_up_to(t) as f64 / 2_000.0;
        let expected = p.powi(keys);
        let slope = f64::from(keys) * p.powi(keys - 1);
        let variance = (expected * (1.0 - expected) + slope * slope * p * (1.0 - p)) / 2_000.0;

        // The last term allows for times that are too rare to occur among the single reads.
        let tolerance = 5.0 * variance.sqrt() + 10.0 * f64::from(keys) / 2_000.0;
        assert!(
            (found - expected).abs() <= tolerance,
            "{found} for {expected}"
        );
        with_random_times += usize::from(p < 0.9);
    });
    assert!(with_random_times >= 8, "only {with_random_times}");
}

/// Asserts that each flow appears once in each of the counts that concern it.
fn assert_counts_add_up(tally: &FlowTally) {
    let outcomes = tally.outcomes();
    assert_eq!(tally.time.count(), outcomes.succeeded);
    assert_eq!(tally.retries.iter().sum::<u64>(), outcomes.succeeded);

    for cause in FlowFailure::ALL {
        let at_steps = tally.steps.iter().map(|step| step.failed[cause as usize]);
        assert_eq!(at_steps.sum::<u64>(), outcomes.failed[cause as usize]);
    }
}

#[test]
#[ignore = "slow"]
fn each_flow_that_begins_succeeds_or_fails() {
    let mut causes = [0; FlowFailure::ALL.len()];
    let scenarios = troubled()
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

        for (flow, tally) in regular.case().flows.iter().zip(&trial.flows) {
            assert_counts_add_up(tally);
            if flow.name == "visitors" {
                assert_eq!(tally.outcomes().count(), regular.regular_operations());
            }
            for (sum, count) in causes.iter_mut().zip(tally.outcomes().failed) {
                *sum += count;
            }
        }
    });
    assert!(causes.iter().all(|&count| count > 50), "{causes:?}");
}

#[test]
#[ignore = "slow"]
fn a_flow_of_one_step_is_a_single_operation() {
    troubled().check(40, |sample| {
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
fn read_twice(sample: &Sample, keep_millis: u64) -> Observations {
    let second = format!("{{ read = 'kv', after = '1s', keep = '{keep_millis}ms' }}");
    // Otherwise a longer `keep` can make the trial start earlier.
    let sample = sample.with("start = 'cold'");
    with_flow(&sample, &format!("{{ read = 'kv' }}, {second}")).trial()
}

/// `keep` of the last step changes no operation.
#[test]
#[ignore = "slow"]
fn a_longer_keep_only_saves_flows() {
    let mut saved = 0;
    troubled().check(30, |sample| {
        let keep = sample.pick(&[30, 200, 1_000]);
        let short = read_twice(sample, 0);
        let long = read_twice(sample, keep);
        assert_eq!(short.fingerprint, long.fingerprint);

        assert!(all_failed(&long) <= all_failed(&short));
        saved += all_failed(&short) - all_failed(&long);
    });
    assert!(saved > 300, "only {saved} were saved");
}

fn leader_that_confirms(context: &Context) -> Part {
    policy::consensus_with(context, &[Reads::ReadIndex, Reads::Log])
}

/// A read that begins after a write has ended finds it, or fails.
#[test]
fn stores_with_fresh_reads_never_miss_an_own_write() {
    let mut succeeded = 0;
    let scenarios = Scenarios::any_policy()
        .policies(&[policy::single, policy::strict_quorum, leader_that_confirms])
        .allow(&[Feature::Outages, Feature::Faults]);

    scenarios.check(40, |sample| {
        let op = sample.pick(&["write", "update", "delete"]);
        let steps = format!("{{ {op} = 'kv' }}, {{ read = 'kv', at = ['SIN', 'GRU'] }}");
        let trial = with_flow(sample, &steps).trial();

        assert_eq!(all_failed(&trial), failed(&trial, FlowFailure::Error));
        succeeded += begun(&trial) - all_failed(&trial);
    });
    assert!(succeeded > 5_000, "only {succeeded} succeeded");
}
