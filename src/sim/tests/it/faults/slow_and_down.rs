//! Checks the effects of slowdowns and site failures against hand-computed results.

use snapbox::str;

use edgelag_base::Failure;
use edgelag_experiment as experiment;
use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{load, trial};
use edgelag_test_support::scenario_text::scenario;
use edgelag_test_support::snapshot::assert_text;

/// Builds a single-server scenario with one concurrent slowdown per `(name, factor)` pair.
fn slow_server(faults: &[(&str, f64)]) -> String {
    let mut text = scenario()
        .trials(1)
        .times("0s", "10s")
        .replicas("here", "single = {}")
        .clients("users", "here", "arrivals.every = '10ms'")
        .table(
            "site.store",
            "at = 'here', concurrency = 1, service.read = '4ms'",
        );
    for (name, factor) in faults {
        let slow = format!("what.site-slow = {{ at = 'here', factor = {factor:?} }}");
        let fields = format!("{slow}, start = '1s', for = '1004ms'");
        text = text.table(&format!("fault.{name}"), &fields);
    }
    text.text()
}

/// Requests arrive every 10 ms and take 4 ms, or 16 ms under the 4× slowdown. The server starts 63
/// requests during the 1,004 ms fault, regardless of arrival offset, and request k (zero-based)
/// waits 6k ms. The next request waits 63 × (16 − 10) = 378 ms, and the backlog then drains by 6 ms
/// per request. Concurrent slowdowns multiply, so two 2× faults give the same result.
#[test]
fn slowdown_delays_requests_started_during_fault() {
    let waited_during: u128 = (0..63).map(|k| 6 * k).sum();
    let waited_after: u128 = (0..63).map(|k| 378 - 6 * k).sum();
    let busy_nanos = 63 * 16_000_000 + 937 * 4_000_000;

    for faults in [&[("one", 4.0)][..], &[("one", 2.0), ("two", 2.0)]] {
        let trial = trial(&slow_server(faults));
        let station = &trial.stations[0];
        assert_eq!(station.waits.count(), 1_000);
        assert_eq!(
            station.waits.sum() / 1_000_000,
            waited_during + waited_after
        );
        // Round up, because the trial may end partway through the last 4 ms request.
        assert_eq!(station.busy.next_multiple_of(4_000_000), busy_nanos);
    }
}

/// During the slowdown, requests arrive every 10 ms and take 16 ms, so the warning must report a
/// load of 1.6.
#[test]
fn warns_about_overload_from_slowdown() {
    let warnings = load(&slow_server(&[("one", 4.0)])).warnings().concat();
    assert!(
        warnings.contains("servers of here is 1.60 during `fault.one`"),
        "{warnings}"
    );
    assert_text(
        &warnings,
        str![
            "offered load exceeds capacity: the load on the servers of here is 1.60 during \
             `fault.one`; the queue grows until the fault endsone trial gives no confidence \
             intervals; set `trials` to 2 or more"
        ],
    );
}

/// A response joins the link's queue every 50 ms and takes 100 ms to transmit, so response k has a
/// latency of 100 + 50k ms. When the site fails at 10 s, the link has sent 99 of 200 responses. The
/// other 101 are dropped and don't count as egress. Another 40 reads fail during the outage.
///
/// The remaining 160 reads start over with an empty queue. Local clients can use the site as soon
/// as it recovers, even though other locations had marked it down.
#[test]
fn site_failure_drops_queued_responses() {
    let text = scenario()
        .trials(1)
        .times("0s", "20s")
        .keys("count = 1, size = '1kB'")
        .replicas("here", "single = {}")
        .clients("users", "here", "arrivals.every = '50ms'")
        .table("site.store", "at = 'here', bandwidth = '10kB/s'")
        .table(
            "fault.down",
            "what.site-down.at = 'here', start = '10s', for = '2s'",
        );

    let trial = trial(&text.text());
    let reads = trial.namespaces[0].all.op(OpKind::Read);
    let millis = |count: u128| (0..count).map(|k| 100 + 50 * k).sum::<u128>();
    assert_eq!(reads.latency.count(), 99 + 160);
    assert_eq!(reads.latency.sum() / 1_000_000, millis(99) + millis(160));
    assert_eq!(reads.failed.iter().sum::<u64>(), 101 + 40);
    assert_eq!(trial.egress[0].total, (99 + 160) * 1_000);
}

/// Remote clients see dropped responses as timeouts. The link completes nine responses in the
/// second before the failure, and the tenth is cut off.
#[test]
fn dropped_responses_time_out_at_remote_clients() {
    let text = scenario()
        .trials(1)
        .times("0s", "20s")
        .keys("count = 1, size = '1kB'")
        .replicas("NRT", "single = {}")
        .with("timeout = '5s'")
        .clients(
            "users",
            "FRA",
            "arrivals.bursts = { at = ['9s'], for = '1s', rate = '100/s' }",
        )
        .table("site.store", "at = 'NRT', bandwidth = '10kB/s'")
        .table(
            "fault.down",
            "what.site-down.at = 'NRT', start = '10s', for = '2s'",
        );

    let trial = trial(&text.text());
    let reads = trial.namespaces[0].all.op(OpKind::Read);
    assert_eq!(reads.latency.count(), 9);
    assert_eq!(
        reads.failed.iter().sum::<u64>(),
        reads.failed[Failure::TimedOut as usize]
    );
    assert!(reads.failed.iter().sum::<u64>() > 50, "about 100 began");
}

/// A zero added delay is valid, so a sweep can include the healthy baseline. The RTT is 80 ms at
/// zero and 180 ms with 50 ms added in each direction.
#[test]
fn slow_link_accepts_zero_added_delay() {
    let text = scenario()
        .trials(1)
        .times("0s", "100s")
        .network("rtt.constant = '80ms'")
        .namespace("kv")
        .keys("count = 10")
        .replicas("IAD", "single = {}")
        .visibility("")
        .clients("users", "FRA", "arrivals.poisson = '1/s'")
        .table(
            "fault.slow",
            "what.link-slow = { added = '10ms' }, start = '20s', for = '40s'",
        )
        .table(
            "sweep",
            "'fault.slow.what.link-slow.added' = ['0ms', '50ms']",
        );

    let scenario = load(&text.text());
    let results =
        experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).expect("it runs");
    for (case, expected) in [(0, 80.0), (1, 180.0)] {
        let reads = results[case].trials[0].namespaces[0].all.op(OpKind::Read);
        let slowest = reads.latency.max().expect("there are reads") as f64 / 1e6;
        assert!((slowest / expected - 1.0).abs() < 0.01, "{slowest} ms");
    }
}
