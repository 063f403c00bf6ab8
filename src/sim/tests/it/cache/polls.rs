//! Checks that pull replication polls count toward load and cost.

use edgelag_sim::Execution;
use edgelag_test_support::lab;

/// Builds a feature flag scenario with four replicas. Every poll interval in these tests divides
/// the 6,000 s measurement window, so poll counts are exact regardless of phase.
fn flags_scenario(replication: &str, extra: &str) -> String {
    format!(
        r#"
        trials = 2
        duration = "6600s"
        warmup = "600s"
        [namespace.flags]
        keys.count = 1
        replicas = ["IAD", "FRA", "SIN", "SJC"]
        replication.{replication}
        {extra}
        [client.admin]
        at = ["IAD"]
        namespace = "flags"
        arrivals.poisson = "1/min"
        mix.write = 1
        "#
    )
}

fn pull_policy(interval: &str) -> String {
    format!("primary-backup = {{ primary = 'IAD', fan_out.pull = '{interval}' }}")
}

#[track_caller]
fn assert_polls(text: &str, expected: f64) {
    for execution in [Execution::Partitioned, Execution::Sequential] {
        let polls = lab::run_with_execution(execution, text)
            .read("polls", "rate")
            .value;
        assert!((polls - expected).abs() < 1e-12, "{polls} for {expected}");
    }
}

#[test]
fn each_backup_polls_once_per_interval() {
    assert_polls(&flags_scenario(&pull_policy("30s"), ""), 0.1);
    assert_polls(&flags_scenario(&pull_policy("600s"), ""), 0.005);
}

/// Four replicas each poll three peers, for 12 polls every 30 s.
#[test]
fn each_primary_polls_every_peer() {
    assert_polls(
        &flags_scenario("multi-primary.fan_out.pull = '30s'", ""),
        0.4,
    );
}

/// Two overlapping outages keep one of the three backups down for 1,500 s, which removes 50 of the
/// 600 polls.
#[test]
fn down_backup_does_not_poll() {
    let faults = r#"
        [fault.outage]
        what.replica-down.at = "SIN"
        start = "1000s"
        for = "1000s"
        [fault.site]
        what.site-down.at = "SIN"
        start = "1500s"
        for = "1000s"
        "#;
    assert_polls(&flags_scenario(&pull_policy("30s"), faults), 550.0 / 6000.0);
}

#[test]
fn push_replication_reports_no_polls() {
    let push_policy = "primary-backup = { primary = 'IAD' }";
    let rows = lab::rows(&flags_scenario(push_policy, ""));
    let polls = lab::metric_named("polls");
    assert!(rows.iter().all(|row| row.metric_key().name != polls));
}

/// There are no client reads, so the whole bill comes from polls: 0.1/s, or 259,200 per month.
#[test]
fn poll_is_billed_as_uncached_read() {
    let price = "price = { reads.each_million = 10, origin_requests.each_million = 100 }";
    let result = lab::run(&flags_scenario(&pull_policy("30s"), price));

    for (item, expected) in [("reads", 2.592), ("origin_requests", 25.92)] {
        let cost = result.metric(item, "cost", "per_month").value;
        assert!((cost - expected).abs() < 1e-9, "{item}: {cost}");
    }
}
