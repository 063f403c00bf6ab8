//! Tests the metrics reported for incidents (faults, peaks, and cold starts). A metric must mean
//! the same thing in every output, regardless of trial length.
//!
//! The test comments derive the expected values by hand.

mod combinations;
mod properties;

use std::ops::RangeInclusive;

use serde_json::Value;

use edgelag_report::{RunSummary, VerdictMark};
use edgelag_test_support::pictures;
use edgelag_test_support::repository::root;

use crate::edgelag::TestDir;
use crate::summaries::{cell, number_after, setup, stored_summary};

/// The output of one `edgelag run`.
struct Run {
    dir: TestDir,
    json: Value,
    summary: RunSummary,
    exit_code: i32,
}

impl Run {
    /// Runs a scenario from the `incidents` directory.
    fn named(name: &str, options: &str) -> Run {
        Run::new(&scenario(name), options)
    }

    fn new(scenario: &str, options: &str) -> Run {
        let dir = TestDir::empty().file("s.toml", scenario);
        let output = dir
            .edgelag(&format!("run s.toml -o out --format json {options}"))
            .run();
        assert!(!output.stdout().is_empty(), "{}", output.stderr());
        Run {
            json: output.json(),
            summary: stored_summary(&dir),
            exit_code: output.code(),
            dir,
        }
    }

    fn list(&self, name: &str) -> &[Value] {
        self.json[name].as_array().unwrap()
    }

    #[track_caller]
    fn metric(&self, case: &str, name: &str) -> &Value {
        let entry = self
            .list("metrics")
            .iter()
            .find(|entry| entry["case"] == case && entry["metric"] == name);
        entry.unwrap_or_else(|| panic!("no `{name}` in:\n{}", self.text()))
    }

    #[track_caller]
    fn assert_within(&self, case: &str, name: &str, expected: RangeInclusive<f64>) {
        let value = self.metric(case, name)["value"].as_f64();
        assert!(
            value.is_some_and(|value| expected.contains(&value)),
            "{name} is {value:?}:\n{}",
            self.text()
        );
    }

    /// Returns the first summary line that contains `needle`.
    #[track_caller]
    fn line(&self, needle: &str) -> &str {
        let line = self.summary.lines.iter().find(|line| line.contains(needle));
        line.unwrap_or_else(|| panic!("no `{needle}` in:\n{}", self.text()))
    }

    fn text(&self) -> String {
        self.summary.to_text(&[])
    }
}

fn scenario(name: &str) -> String {
    std::fs::read_to_string(root().join(format!("tests/it/incidents/{name}.toml"))).unwrap()
}

/// Overload during a cold start must fail the thresholds. Cache misses arrive at 200/s × e^(−t / 15
/// s) against a capacity of 100/s, so the backlog lasts 24 s.
#[test]
fn cold_start_counts_as_incident() {
    let run = Run::named("cold-start-averaged-away", "--require utilization<80%");

    let statuses: Vec<&Value> = run
        .list("thresholds")
        .iter()
        .map(|check| &check["status"])
        .collect();
    assert_eq!(statuses, ["fail"; 3]);
    run.assert_within("", "read.longest_outage", 20.0..=24.0);
    run.assert_within("", "utilization", 1.0..=1.1);
}

/// A replica's downtime must not inflate the staleness window, which is 100 ms of replication lag
/// plus about 48 ms from Washington to Frankfurt.
#[test]
#[ignore = "slow"]
fn down_replica_does_not_count_as_stale() {
    for options in ["", "--set fault.region.start=30s"] {
        let run = Run::named(
            "down-replica-counts-as-stale",
            &format!("--require staleness{{location=FRA}}.p99<2s {options}"),
        );
        run.assert_within("", "staleness.p99", 0.14..=0.16);
        run.assert_within("", "staleness.max", 0.14..=0.3);
        assert_eq!(run.exit_code, 0);
    }
}

/// The summary must report 30 s of write downtime while a standby is promoted. The old primary
/// later rejoins with stale data and catches up using spare capacity.
#[test]
fn failover_summary_reports_downtime() {
    let run = Run::named("failover-summary", "--trials 10");

    assert_eq!(cell(&run.summary, "Write downtime", "During"), "30 s");
    run.assert_within("", "utilization", 0.01..=0.05);
    let stale = run.list("thresholds").last().unwrap();
    assert_eq!(
        [&stale["metric"], &stale["phase"]],
        ["stale_rate", "recovery"]
    );
}

/// At 2,000 writes/s, a 30 s outage fails about 60,000 writes. Async replication also loses the
/// last 228 ms of writes (200 ms of lag plus 28 ms in flight).
#[test]
#[ignore = "slow"]
fn failover_comparison_reports_downtime_and_lost_writes() {
    let run = Run::named("failover", "");

    for case in ["async", "sync"] {
        assert_eq!(cell(&run.summary, case, "Write downtime"), "30 s");
        let thousands = number_after(cell(&run.summary, case, "Failed writes"), "");
        assert!((57.0..=60.0).contains(&thousands), "{}", run.text());
    }
    assert_eq!(cell(&run.summary, "sync", "Lost writes"), "never");
    let lost = number_after(cell(&run.summary, "async", "Lost writes"), "");
    assert!((370.0..=530.0).contains(&lost), "{lost}");
}

/// Peak utilization should be 40%: the coalesced fetch reaches the server 30 ms into a 50 ms burst
/// and keeps the server busy for the remaining 20 ms.
#[test]
fn comparison_reports_peak_utilization() {
    let run = Run::named(
        "highest-utilization-below-peak",
        "--vary coalesce=false,true",
    );
    run.assert_within("coalesce=true", "utilization", 0.37..=0.41);
}

/// Every cache miss times out, but must still count against the hit ratio. Each key gets 0.06 reads
/// per TTL, so the hit ratio is 0.06 / 1.06 = 5.7%.
#[test]
fn failed_reads_are_cache_misses() {
    let run = Run::named("hit-ratio-ignores-failed-reads", "");
    run.assert_within("", "hit_ratio", 0.054..=0.06);
}

/// The 3x case must fail as overloaded: 303 requests/s at 20 ms each need 6.06 servers per replica,
/// but there are only 4.
#[test]
#[ignore = "slow"]
fn overloaded_case_fails_sweep_and_reports_demand() {
    let run = Run::named("junit-omits-failing-cases", "");

    run.assert_within("traffic=3x", "utilization", 1.49..=1.55);
    assert_eq!(
        run.metric("traffic=3x", "read.p99")["missing"],
        "overloaded"
    );
    run.line("1 of 2 cases passes: traffic 1x");

    let junit = run
        .dir
        .edgelag("run s.toml --format junit")
        .run()
        .exits(1)
        .stdout();
    assert!(junit.contains(r#"tests="2" failures="1""#), "{junit}");
}

/// With R + W > N, every output must report a stale rate of exactly zero, so any stale read in the
/// cached variant is significant.
#[test]
fn never_is_exact_zero_in_every_file() {
    let run = Run::named("never-has-an-interval", "");
    let first_stale_row = |file| {
        run.dir
            .table(file)
            .into_iter()
            .find(|row| row["metric"] == "stale_rate")
            .unwrap()
    };

    assert_eq!(cell(&run.summary, "strict", "Stale"), "never");
    assert_eq!(first_stale_row("out/summary.csv")["ci_hi"], "0");
    assert_eq!(first_stale_row("out/comparison.csv")["verdict"], "b higher");
}

/// With or without incidents, 30 days of 1,000 reads/s at $0.50 per million must cost $1,296.
#[test]
#[ignore = "slow"]
fn incidents_do_not_change_cost() {
    for options in ["", "--set fault=off --set peak.sale={factor=3,for='30s'}"] {
        let run = Run::named("outage-halves-the-bill", options);
        run.assert_within("", "cost", 1_280.0..=1_312.0);
        assert_eq!(run.exit_code, 1);
    }
}

/// After failover, the new leader is a 30 or 60 ms round trip from the clients, so latency goes up
/// in every trial. The summary must report the increase, but the system still counts as recovered.
#[test]
fn disjoint_intervals_show_clear_difference() {
    let run = Run::named(
        "sixteen-times-is-no-clear-difference",
        "--show read.p50,write.p50",
    );

    assert!(run.line("Read latency p50 is ").ends_with(", up from 2 ms"));
    run.assert_within("", "recovery", 0.0..=5.0);
}

#[test]
fn sloppy_quorum_is_not_labeled_strict() {
    let run = Run::named("sloppy-quorum-called-strict", "");
    assert!(setup(&run.summary, "System").starts_with("sloppy quorum"));
}

/// Staleness must stay under 20 s when one namespace feeds changes to another. A change waits up to
/// 5 s for its batch, plus a few retransmissions at 1 s intervals.
#[test]
fn undelivered_change_has_bounded_staleness() {
    let run = Run::named("staleness-of-53400-days", "");
    run.assert_within("", "staleness.max", 5.0..=20.0);
}

/// The terminal output and the chart must both show a 5-minute TTL as `300 s`.
#[test]
fn terminal_and_chart_format_durations_identically() {
    let dir = TestDir::empty().file("s.toml", scenario("two-formatters"));
    let text = dir
        .edgelag("why s.toml --out out")
        .run()
        .exits(0)
        .unwrapped_stdout();

    assert!(text.contains("300 s"), "{text}");
    let chart = pictures::words(&dir.text("out/why-1.svg")).replace('\u{a0}', " ");
    assert!(chart.contains("300 s"), "{chart}");
}

/// The 15 s threshold must fail: with two caches and a 60 s TTL, 1 − (15/60)² = 94% of staleness
/// windows exceed it.
#[test]
fn small_sample_can_fail_percentile_threshold() {
    let run = Run::named("unmarked-violation", "");
    let staleness = &run.summary.tables[0].rows[0].cells[2];
    assert_eq!(
        (staleness.text.as_str(), staleness.mark),
        ("60 s", Some(VerdictMark::Fail))
    );
}

/// The p99 time to visibility must be just under 60 s, since an entry's remaining TTL at commit is
/// uniform from 0 to 60 s.
#[test]
#[ignore = "slow"]
fn t_visibility_is_measured_behind_cache() {
    let run = Run::named(
        "visibility-metrics-have-no-value",
        "--require t_visibility.p99<2min",
    );
    run.assert_within("", "t_visibility.p99", 58.5..=60.0);
    assert_eq!(run.exit_code, 0);
}

/// Five attempts per read push the load to three times capacity, so the storm sustains itself (a
/// metastable failure). Without retries, the fault leaves a backlog of 2,667 reads, which drains in
/// 6.7 s at 400/s.
#[test]
#[ignore = "slow"]
fn retry_storm_never_recovers() {
    let run = Run::new(
        include_str!("../../scenarios/retry-storm.toml"),
        "--trials 4",
    );

    assert!(run.line("can't catch up").starts_with("With four-retries"));
    assert_eq!(
        cell(&run.summary, "four-retries", "Recovery"),
        "does not recover"
    );
    // The queue drains in 6.7 s. The confidence interval also accounts for the bin width.
    let recovery = run.metric("no-retries", "recovery");
    assert!(
        recovery["ci_lo"].as_f64() < Some(7.0)
            && recovery["ci_hi"].as_f64() < Some(10.0)
            && recovery["value"].as_f64() > Some(6.2),
        "{recovery}"
    );
    assert_eq!(run.exit_code, 0);
}

/// The steady-state hit ratio is 6/7. Entries expire uniformly over 10 minutes, so on average 90%
/// remain during the 2-minute outage, and 1 − 6/7 × 0.9 = 23% of reads fail.
#[test]
fn outage_behind_cache_counts_as_downtime() {
    let scenario = "
        [namespace]
        kv = { keys = 2000, replicas = ['IAD'], timeout = '200ms', cache.edge.ttl = '10min' }
        [client]
        app = { at = 'FRA', reads = '20/s' }
        [fault]
        store = { what.replica-down.at = 'IAD', for = '2min' }";
    let run = Run::new(scenario, "");

    run.assert_within("", "read.longest_outage", 119.0..=121.0);
    run.line("Reads are partly down for 120 s");
    let percent = number_after(cell(&run.summary, "Read errors", "During"), "");
    assert!((21.0..=25.0).contains(&percent), "{percent}");
}

/// Thresholds must use the busiest hour's rate. With twice the traffic of other hours and a 1/s
/// daily mean, that rate is 2 × 24/25 = 1.92/s.
#[test]
fn busiest_hour_is_reported_as_phase() {
    let mut hours = [1; 24];
    hours[12] = 2;
    let run = Run::new(
        &format!(
            "namespace.kv = {{ keys = 10, replicas = ['IAD'] }}
        client.app = {{ at = 'LHR', reads = '1/s', day.hourly.weights = {hours:?} }}"
        ),
        "--require origin_requests<1.5/s",
    );

    assert_eq!(run.metric("", "origin_requests")["phase"], "busiest_hour");
    run.assert_within("", "origin_requests", 1.65..=2.0);
    assert_eq!(run.exit_code, 1);
}
