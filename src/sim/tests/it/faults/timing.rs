//! Tests the default timing of incidents that omit `start` or `for`.

use edgelag_base::{Duration, Time};
use edgelag_test_support::lab::{load, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Builds a three-replica scenario with clients at replica `a`, measured from 100 s to 200 s.
fn cluster(policy: &str) -> ScenarioText {
    scenario()
        .trials(2)
        .times("100s", "200s")
        .network("rtt.constant = '10ms'")
        .replicas("a b c", policy)
        .clients("app", "a", "reads = '9/s', writes = '1/s'")
}

#[test]
fn incident_without_start_is_centered_in_measurement_window() {
    let text = cluster("multi-primary = {}")
        .table("fault.down", "what.replica-down.at = 'a', for = '20s'")
        .table("peak.sale", "factor = 2, for = '50s'");
    let case = &load(&text.text()).cases[0];

    let second = |number: u64| Time::ZERO + Duration::from_secs(number);
    let period = case.faults[0].schedule.fixed_period();
    assert_eq!(period, Some(second(140)..second(160)));
    assert_eq!(case.peaks[0].from, second(125));
}

/// A fault with neither `start` nor `for` must behave like one that started 99 s before
/// measurement, long enough for detection and failover to finish. That steady state applies from
/// time zero, even without a warm-up.
#[test]
fn untimed_fault_is_steady_state() {
    for policy in [
        "multi-primary = {}",
        "quorum = { r = 2, w = 2 }",
        "consensus.leader = 'a'",
        "primary-backup = { primary = 'a', promote_after = '30s' }",
    ] {
        let down = "what.replica-down.at = 'a'";
        let steady = cluster(policy).table("fault.down", down).text();
        let early_fault = cluster(policy).table("fault.down", &format!("{down}, start = '1s'"));

        let expected = run(&early_fault.text());
        let actual = run(&steady);
        let no_warmup = run(&steady.replace("warmup = '100s'", "warmup = '0s'"));

        for stat in ["p50", "p99"] {
            let latency = expected.write("latency", stat).value;
            assert!(latency >= 0.01, "{policy}: writes leave their location");
            assert_eq!(actual.write("latency", stat).value, latency, "{policy}");
        }
        assert_eq!(
            actual.read("stale_rate", "rate").value,
            expected.read("stale_rate", "rate").value,
            "{policy}"
        );
        assert_eq!(no_warmup.availability("write").value, 1.0, "{policy}");
        assert_eq!(no_warmup.availability("read").value, 1.0, "{policy}");
    }
}

/// Checks that a partition with no `start` or `for` never heals. If it healed when the trial ended,
/// writes still in flight would succeed.
#[test]
fn untimed_fault_outlasts_trial() {
    for retries in ["", ", retries = { retries = 2, backoff = '1s' }"] {
        let text = scenario()
            .trials(2)
            .times("0s", "20s")
            .replicas("a b c", "consensus.leader = 'a'")
            .clients("app", "a", &format!("writes = '20/s'{retries}"))
            .table("fault.split", "what.partition.at = 'a'");

        assert_eq!(run(&text.text()).availability("write").value, 0.0);
    }
}
