//! Property tests and worked examples for queues, timeouts, and retries.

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

/// Counts the operations of each kind that either completed or failed.
fn finished_ops(trial: &TrialResult) -> [u64; 4] {
    OpKind::ALL.map(|kind| {
        let op = trial.namespaces[0].all.op(kind);
        op.latency.count() + op.failed.iter().sum::<u64>()
    })
}

/// Generates scenarios that model servers, and sometimes bandwidth limits, at replica and cache
/// locations.
fn with_servers() -> Scenarios {
    Scenarios::any_policy()
        .always(Feature::Servers)
        .allow(&[Feature::Bandwidth])
}

/// Extends [`with_servers`] with bounded queues and clients that give up early.
fn overloaded() -> Scenarios {
    with_servers()
        .sometimes(Feature::BoundedQueues, 67)
        .with_impatient_clients()
}

/// Queueing, timeouts, hedging, and retries must neither drop nor double-count an operation.
/// Arrivals are open-loop, so a baseline without those features must finish the same number of
/// operations.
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
            // The baseline is invalid if a fault slows down the servers we just removed.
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

/// With R + W > N, read and write quorums intersect no matter how long requests queue. Hedging
/// preserves this, because a hedged read also queries R replicas.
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

/// By Little's law, the queue length integrated over time equals the total wait time. The integral
/// stops when the trial ends, so it can fall short by up to the longest wait times the peak queue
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

/// Requests arrive every 2 ms and take 4 ms to serve, so the single server stays busy and request k
/// (zero-based) waits 2k ms. Sending a 1,000 B value at 1 MB/s adds 1 ms of latency.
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

    // The offered load is twice the capacity, minus up to 4 ms of boundary effects.
    let utilization = result.site("here", "utilization", "rate").value;
    assert!((1.96..=2.0).contains(&utilization), "{utilization}");

    // The server sends 1,000 B every 4 ms.
    let egress = result.site("here", "egress", "rate").value;
    assert!((egress / 250_000.0 - 1.0).abs() < 0.03, "{egress}");
}

/// Hinted handoff must not duplicate an in-flight write. Writes arrive every 2 s and take 1.5 s at
/// the slow replica. Each write's hint comes due after 0.3 s and is rechecked every 0.2 s, yet the
/// replica must serve the write only once.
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

/// Reproduces a metastable failure (Bronson et al., HotOS 2021).
///
/// Clients send 600 requests/s to a server that handles 1,000/s, and a 3 s outage builds a backlog.
/// While responses miss the 50 ms timeout, four retries amplify the load to 3,000/s, so the server
/// never recovers. A 10% retry budget caps the load at 660/s, which drains the backlog at 340/s.
#[test]
#[ignore = "slow"]
fn unbudgeted_retries_sustain_overload() {
    assert!(availability_with_retries("", false) > 0.9999);
    assert!(availability_with_retries("", true) < 0.05);
    assert!(availability_with_retries(", budget = '10%'", true) > 0.9999);
}

/// A trial stops once its backlog exceeds `limits.waiting`, and reports the overloaded location.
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
    let warning = "offered load exceeds capacity: the load on the servers of Frankfurt is 2.00; the \
                   queue grows without bound";
    let warnings = scenario.warnings();
    assert!(warnings.contains(&warning.to_owned()), "{warnings:?}");

    let results = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
    let stopped_by = results[0].trials[0].stopped_by.as_deref();
    assert_eq!(stopped_by, Some("the servers of Frankfurt"));

    // A traffic peak's backlog could still drain, so hitting the queue limit doesn't prove
    // sustained overload. The run returns an error instead.
    let text = text.table("peak.sale", "start = '0.1s', for = '0.1s', factor = 2");
    let scenario = load(&text.text());
    let result = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true);
    let Err(RunError::Overrun(overrun)) = result else {
        panic!("the run was not stopped")
    };
    assert_eq!(overrun.trial, 0);
    assert!(overrun.to_string().contains("most of them at Frankfurt,"));
    assert!(overrun.to_string().contains("more than 1000 requests"));
}

/// The burst starts 1 s before the outage and its first request arrives slightly later, leaving
/// time to serve nine 0.1 s requests. The rest are still queued when the outage hits and never get
/// a response.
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

/// Anti-entropy must terminate even if a key's first write reaches at most one replica.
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
