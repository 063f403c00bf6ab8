//! Queues, timeouts and retries: invariants over many random scenarios, and worked examples.

mod pools;
mod rejections;

use edgelag_experiment::{self as experiment, RunError};
use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_sim::counters::TrialResult;
use edgelag_test_support::generator::part::fields;
use edgelag_test_support::generator::{Feature, Scenarios, policy};
use edgelag_test_support::lab::{load, metric_named, rows, run, trial};
use edgelag_test_support::scenario_text::scenario;

/// Completed and failed operations by kind.
fn finished_ops(trial: &TrialResult) -> [u64; 4] {
    OpKind::ALL.map(|kind| {
        let op = trial.namespaces[0].all.op(kind);
        op.latency.count() + op.failed.iter().sum::<u64>()
    })
}

/// Scenarios with servers and links at the locations of replicas and caches.
fn with_servers() -> Scenarios {
    Scenarios::any_policy()
        .always(Feature::Servers)
        .allow(&[Feature::Bandwidth])
}

/// As [`with_servers`], with full queues and clients that do not wait.
fn overloaded() -> Scenarios {
    with_servers()
        .sometimes(Feature::BoundedQueues, 67)
        .with_impatient_clients()
}

/// Arrivals are independent of results. Each operation ends exactly once, completed or failed,
/// whatever waits, times out, is hedged or retried.
#[test]
#[ignore = "slow"]
fn every_operation_ends_exactly_once() {
    let scenarios = overloaded()
        .sometimes(Feature::Caches, 67)
        .sometimes(Feature::Faults, 33)
        .allow(&[Feature::Outages]);

    let mut operations = 0;
    let mut failed = 0;
    scenarios.check(130, |sample| {
        let mut baseline = sample.without("site");
        for table in [
            "namespace.kv",
            "namespace.kv.cache.edge",
            "namespace.kv.cache.upper",
        ] {
            for key in ["service", "concurrency", "queue"] {
                baseline = baseline.without(&format!("{table}.{key}"));
            }
        }
        let baseline = baseline
            .without("client.users.timeout")
            .without("client.users.hedge")
            .without("client.users.retries");
        if !baseline.is_valid() {
            // A fault slows the servers down.
            return;
        }
        let queued_trial = sample.trial();
        assert_eq!(finished_ops(&baseline.trial()), finished_ops(&queued_trial));

        operations += finished_ops(&queued_trial).iter().sum::<u64>();
        for kind in OpKind::ALL {
            failed += queued_trial.namespaces[0]
                .all
                .op(kind)
                .failed
                .iter()
                .sum::<u64>();
        }
    });

    assert!(
        operations > 10_000 && failed > 500,
        "{failed} of {operations} failed"
    );
}

/// R + W > N: queues change when replicas are read and written, but R and W replicas still overlap.
/// Hedged reads also ask R replicas.
#[test]
#[ignore = "slow"]
fn strict_quorum_is_never_stale_under_load() {
    let mut reads = 0;
    overloaded()
        .policies(&[policy::strict_quorum])
        .check(200, |sample| {
            let trial = sample.trial();
            for kind in OpKind::ALL {
                let checks = trial.namespaces[0].all.op(kind).checked;
                assert_eq!(checks.stale, 0);
                reads += checks.reads;
            }
        });
    assert!(reads > 5_000, "{reads}");
}

/// Little's law: the time integral of the queue length equals the sum of waiting times. Waits are
/// cut at the end of the trial. The difference is at most the longest wait times the maximum queue
/// length.
#[test]
#[ignore = "slow"]
fn queues_follow_littles_law() {
    let scenarios = with_servers()
        .replicas(2..=4)
        .always(Feature::Caches)
        .with(fields("warmup = '0s', start = 'cold'"));

    let mut total_wait = 0;
    scenarios.check(60, |sample| {
        for counters in &sample.trial().stations {
            let integral: u128 = counters.bins.iter().map(|bin| bin.queued).sum();
            let sum = counters.waits.sum();
            assert!(integral <= sum, "{integral} of {sum}");

            let max_wait = u128::from(counters.waits.max().unwrap_or(0));
            let max_shortfall = max_wait * u128::from(counters.most_queued);
            assert!(sum - integral <= max_shortfall, "{integral} of {sum}");
            total_wait += integral;
        }
    });
    assert!(total_wait > 0);
}

/// By hand: one server gets a request every 2 ms and needs 4 ms for each, so it is never idle after
/// the first arrival. Request k, counted from 0, waits 2k ms. Values of 1,000 B leave at 1 MB/s, in
/// 1 ms.
#[test]
fn waits_grow_at_overloaded_server() {
    let text = scenario()
        .top_level("start = 'cold'")
        .trials(2)
        .times("0s", "200ms")
        .replicas("here", "single = {}")
        .clients("users", "here", "arrivals.every = '2ms'")
        .table(
            "site.store",
            "at = 'here', concurrency = 1, service.read = '4ms', bandwidth = '1MB/s'",
        );

    let result = run(&text.text());
    let reads_per_trial = result.read("throughput", "rate").n as f64 / 2.0;
    let mean_wait = 0.002 * (reads_per_trial - 1.0) / 2.0;

    let wait = result.site("here", "queue_wait", "mean").value;
    assert!(
        (wait / mean_wait - 1.0).abs() < 1e-3,
        "{wait} for {mean_wait}"
    );
    let latency = result.read("latency", "mean").value;
    assert!(
        (latency / (mean_wait + 0.005) - 1.0).abs() < 1e-3,
        "{latency}"
    );

    // Demand is twice the capacity, less up to 4 ms at the start and the end.
    let utilization = result.site("here", "utilization", "rate").value;
    assert!((1.96..=2.0).contains(&utilization), "{utilization}");

    // One value every 4 ms.
    let egress = result.site("here", "egress", "rate").value;
    assert!((egress / 250_000.0 - 1.0).abs() < 0.03, "{egress}");
}

/// By hand: a write every 2 s, which a server stores within 1.5 s. After 0.3 s it counts as missed
/// and is checked every 0.2 s, but because it is still in progress it is served only once.
#[test]
fn hint_is_not_sent_for_in_flight_write() {
    let text = scenario()
        .trials(1)
        .times("0s", "100s")
        .keys("count = 5")
        .replicas(
            "here slow",
            "quorum = { r = 1, w = 1, hints = { after = '300ms', retry = '200ms' } }",
        )
        .clients("users", "here", "arrivals.every = '2s', mix.write = 1")
        .table(
            "site.slow",
            "at = 'slow', concurrency = 1, service.write = '1500ms'",
        );

    let result = trial(&text.text());
    let served: u64 = result
        .stations
        .iter()
        .map(|counters| counters.waits.count())
        .sum();
    assert_eq!(served, finished_ops(&result).iter().sum::<u64>());
}

fn availability_with_retries(budget: &str, has_outage: bool) -> f64 {
    const OUTAGE: &str = "what.replica-down.at = 'here', start = '10s', for = '3s'";
    let retries = format!("retries = {{ retries = 4, backoff = '10ms'{budget} }}");
    let text = scenario()
        .trials(2)
        .times("50s", "60s")
        .keys("count = 10")
        .replicas("here", "single = {}")
        .clients(
            "users",
            "here",
            &format!("arrivals.poisson = '600/s', timeout = '50ms', {retries}"),
        )
        .table(
            "site.store",
            "at = 'here', concurrency = 1, service.read = '1ms'",
        );
    let text = if has_outage {
        text.table("fault.outage", OUTAGE)
    } else {
        text
    };
    let rows = rows(&text.text());
    let error_row = rows
        .iter()
        .find(|row| row.location().is_some() && row.metric() == metric_named("error_rate"));
    1.0 - error_row.expect("reads may fail").estimate.value
}

/// 600 requests a second for a server that handles 1,000. During an outage of 3 s requests
/// accumulate. With a timeout of 50 ms and four retries, clients send 3,000 requests a second as
/// long as responses are late. This exceeds the capacity, so the overload persists (a metastable
/// failure: Bronson et al., HotOS 2021). With a retry budget of 10% they send 660, and the backlog
/// shrinks by 340 a second.
#[test]
#[ignore = "slow"]
fn unbudgeted_retries_sustain_overload() {
    assert!(availability_with_retries("", false) > 0.9999);
    assert!(availability_with_retries("", true) < 0.05);
    assert!(availability_with_retries(", budget = '10%'", true) > 0.9999);
}

/// A queue that grows without bound stops the run at the limit, and the message names the location.
#[test]
fn runaway_queue_stops_trial() {
    let text = scenario()
        .trials(1)
        .times("0s", "1h")
        .network("")
        .keys("count = 10")
        .replicas("FRA", "single = {}")
        .visibility("")
        .clients("users", "SIN", "arrivals.poisson = '2000/s'")
        .table(
            "site.store",
            "at = 'FRA', concurrency = 1, service.read = '1ms'",
        )
        .table("limits", "waiting = 1000");

    let scenario = load(&text.text());
    let warning = "offered load exceeds capacity: the load on the servers of FRA is 2.00; the \
                   queue grows without bound";
    let warnings = scenario.warnings();
    assert!(warnings.contains(&warning.to_owned()), "{warnings:?}");

    let results = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
    let stopped_by = results[0].trials[0].stopped_by.as_deref();
    assert_eq!(stopped_by, Some("the servers of FRA"));

    // The backlog of a peak might drain, so it is no proof of an overload.
    let text = text.table("peak.sale", "start = '0.1s', for = '0.1s', factor = 2");
    let scenario = load(&text.text());
    let result = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true);
    let Err(RunError::Overrun(overrun)) = result else {
        panic!("the run was not stopped")
    };
    assert_eq!(overrun.trial, 0);
    assert!(overrun.to_string().contains("most of them at FRA,"));
    assert!(overrun.to_string().contains("more than 1000 requests"));
}

/// In one second the server completes nine requests of 0.1 s each; the first one arrived soon after
/// the start. The others wait when the site fails, and never get a response.
#[test]
fn outage_drops_queued_requests() {
    let text = scenario()
        .trials(1)
        .times("1s", "30s")
        .keys("count = 10")
        .replicas("NRT", "single = {}")
        .with("timeout = '5s'")
        .clients(
            "users",
            "FRA",
            "arrivals.bursts = { at = ['9s'], for = '1s', rate = '100/s' }",
        )
        .table(
            "site.store",
            "at = 'NRT', concurrency = 1, service.read = '100ms'",
        )
        .table(
            "fault.down",
            "what.site-down.at = 'NRT', start = '10s', for = '2s'",
        );

    let trial = trial(&text.text());
    let reads = trial.namespaces[0].all.op(OpKind::Read);
    assert_eq!(reads.latency.count(), 9);
    assert!(reads.failed.iter().sum::<u64>() > 50, "about 100 began");
}

/// The first write of a key reaches only one replica or none. Anti-entropy still terminates.
#[test]
fn anti_entropy_terminates_after_lost_write() {
    for (replication, fault) in [
        (
            "gossip = { every = '500ms' }",
            "site-down = { at = 'FRA', disk = 'lost' }",
        ),
        (
            "quorum = { r = 2, w = 2, coordinator = 'local', anti_entropy.every = '2s' }",
            "partition.at = ['SIN']",
        ),
    ] {
        let clients = "arrivals.poisson = '20/s', mix = { read = 0.5, write = 0.5 }";
        let text = scenario()
            .trials(1)
            .times("0s", "10s")
            .network("rtt.constant = '50ms'")
            .keys("count = 100")
            .replicas("FRA NRT IAD", replication)
            .clients("users", "FRA NRT IAD SIN", clients)
            .table(
                "fault.harm",
                &format!("what.{fault}, start = '5s', for = '1s'"),
            );

        let trial = trial(&text.text());
        let finished_count: u64 = finished_ops(&trial).iter().sum();
        assert!(finished_count > 500, "about 800 began");
    }
}
