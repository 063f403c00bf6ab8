//! Tests threshold verdicts on scenarios with known results. A missing value or a configuration
//! that the real system forbids must never pass.

use indoc::indoc;

use edgelag_experiment::{InconclusiveReason, MissingReason, Status, UntestedReason};
use edgelag_model::case::MetricKey;
use edgelag_test_support::assessed::{assess, assess_all, check, check_for, metric_value};
use edgelag_test_support::fixtures::thresholds::{EXACT, with_cache, with_thresholds};
use edgelag_test_support::scenario_text::SMALL;

/// Checks threshold verdicts against known values: 40 operations/s at exactly 80 ms each.
#[test]
fn exact_values_pass_or_fail() {
    let expected = [
        ("read.p99 < 81ms", Status::Pass),
        ("read.p99 <= 79ms", Status::Fail),
        ("read{location=SIN}.mean > 79ms", Status::Pass),
        ("write.max < 79ms", Status::Fail),
        ("stale_rate == 0", Status::Pass),
        ("throughput > 35/s", Status::Pass),
        ("throughput > 45/s", Status::Fail),
        ("read.error_rate.timed_out == 0", Status::Pass),
        ("retries < 0.1", Status::Pass),
    ];
    let assessment = assess(&expected.map(|(threshold, _)| threshold), EXACT);

    assert_eq!(assessment.checks.len(), expected.len());
    for (check, (threshold, status)) in assessment.checks.iter().zip(expected) {
        assert_eq!(check.status, status, "{threshold}");
    }
    assert!((assessment.checks[0].limit_usage - 80.0 / 81.0).abs() < 0.002);
    assert_eq!(
        assessment.tightest().unwrap().threshold.text,
        "throughput > 45/s"
    );
}

/// A single trial gives no confidence interval (except an upper bound on the rate of events that
/// never occurred), so percentile thresholds are inconclusive. One observation can still fail a
/// `max` threshold, and a threshold guaranteed by the configuration still passes.
#[test]
fn one_trial_decides_only_by_bounds() {
    let text = EXACT.replace("trials = 3", "trials = 1");
    for (threshold, status) in [
        ("read.p99 < 81ms", Status::Inconclusive),
        ("read.p99 < 79ms", Status::Inconclusive),
        ("read.max < 79ms", Status::Fail),
        ("stale_rate == 0", Status::Pass),
        ("stale_rate < 0.001%", Status::Pass),
    ] {
        assert_eq!(check(threshold, &text).status, status, "{threshold}");
    }
}

#[test]
fn limit_inside_interval_is_inconclusive() {
    let rate = metric_value(&check("stale_rate < 90%", SMALL)).value();
    for factor in [0.98, 1.02] {
        let close_call = check(&format!("stale_rate < {}", rate * factor), SMALL);
        assert_eq!(
            close_call.inconclusive_reason,
            Some(InconclusiveReason::TooFewSamples),
            "{factor}"
        );
    }
}

/// The 2 s TTL plus a subsecond fetch bounds staleness below 3 s. Latency has no analytical bound.
#[test]
fn max_passes_only_with_analytical_bound() {
    let cached = with_cache(EXACT, "2s");
    let observed_max = metric_value(&check("staleness.max < 9s", &cached)).value();

    for (threshold, status) in [
        ("staleness.max < 3s".to_owned(), Status::Pass),
        (
            format!("staleness.max < {}s", observed_max + 1e-6),
            Status::Inconclusive,
        ),
        ("staleness.max < 1s".to_owned(), Status::Fail),
        ("read.max < 1h".to_owned(), Status::Inconclusive),
    ] {
        assert_eq!(check(&threshold, &cached).status, status, "{threshold}");
    }
}

/// A 1 µs TTL makes stale reads possible but too rare to observe, so `stale_rate == 0` must be
/// inconclusive.
#[test]
fn zero_passes_only_if_guaranteed() {
    let cached = with_cache(&EXACT.replace("80ms", "0ms"), "1us");
    let none_seen = check("stale_rate == 0", &cached);

    assert_eq!(metric_value(&none_seen).value(), 0.0);
    assert_eq!(
        none_seen.inconclusive_reason,
        Some(InconclusiveReason::NotGuaranteed)
    );
    assert_eq!(check("stale_rate < 5%", &cached).status, Status::Pass);
}

/// Latency thresholds must be checked during the fault. The link is slow for only 1 s out of 400,
/// which whole-run statistics would hide.
#[test]
fn latency_is_checked_during_fault() {
    let text = EXACT.replace("41s", "401s")
        + "[fault.slow]\nwhat.link-slow = { from = 'SIN', to = 'IAD', added = '300ms' }\n\
           start = '100s'\nfor = '1s'";

    for stat in ["mean", "p50", "p90"] {
        let result = check(&format!("read.{stat} < 100ms"), &text);
        assert_eq!(result.status, Status::Fail, "{stat}");
    }
}

/// An error-rate threshold passes outright if operations can't fail. Adding a timeout makes the
/// verdict inconclusive: by the rule of three, 480 successful writes show only that the error rate
/// is below 3/480.
#[test]
fn infallible_operations_need_no_samples() {
    assert_eq!(
        assess(&["error_rate < 0.001%"], EXACT).status(),
        Status::Pass
    );

    let with_timeout = EXACT.replace("keys.count = 5", "keys.count = 5\ntimeout = '1s'");
    let assessment = assess(&["error_rate < 0.1%"], &with_timeout);
    let check = check_for(&assessment, MetricKey::WRITE_ERROR_RATE);
    assert_eq!(
        check.inconclusive_reason,
        Some(InconclusiveReason::TooFewSamples)
    );
}

/// Checks that 16,000 fresh, successful reads in one 40 s trial can't pass a strict error or
/// staleness threshold.
///
/// The daily 10 s fault never fires. With the 5 s timeout added, only two such faults fit in the
/// trial, so the effective sample size is 2 and the lower bound on availability is 0.05^(1/2) =
/// 22%. No writes occur either, so no read could be stale.
#[test]
fn uneventful_trial_proves_neither_availability_nor_freshness() {
    let writers = indoc! {"
        [client.writers]
        at = 'SIN'
        namespace = 'kv'
        arrivals.poisson = '1/d'
        mix = { write = 1 }
    "};

    let cached_writes = format!("{writers}[namespace.kv.cache.edge]\nttl = '1h'");

    let fault = indoc! {"
        [fault.rare]
        what.site-down.at = 'IAD'
        rate = '1/d'
        for = '10s'
    "};
    let reads = EXACT
        .replace("trials = 3", "trials = 1")
        .replace("mix = { read = 0.9, write = 0.1 }", "")
        .replace("40/s", "400/s");

    for (extra_toml, threshold, status) in [
        ("", "error_rate <= 0.1%", Status::Pass),
        (fault, "error_rate <= 0.1%", Status::Inconclusive),
        (fault, "error_rate < 80%", Status::Pass),
        ("", "stale_rate < 1%", Status::Inconclusive),
        (fault, "stale_rate < 1%", Status::Inconclusive),
        (&cached_writes, "stale_rate < 1%", Status::Inconclusive),
    ] {
        let actual = check(threshold, &format!("{reads}{extra_toml}")).status;
        assert_eq!(actual, status, "{threshold} with {extra_toml}");
    }
}

#[test]
fn missing_value_is_inconclusive_with_reason() {
    let expected = [
        ("cost < 5 USD", MissingReason::NoPrice),
        ("utilization < 50%", MissingReason::NotSimulated),
        ("hit_ratio > 1%", MissingReason::NotSimulated),
        (
            "read_your_writes_violations == 0",
            MissingReason::Untested(UntestedReason::NotExercised),
        ),
        (
            "lost_writes == 0",
            MissingReason::Untested(UntestedReason::NotExercised),
        ),
    ];
    let assessment = assess(&expected.map(|(threshold, _)| threshold), EXACT);

    for (check, (threshold, reason)) in assessment.checks.iter().zip(expected) {
        assert_eq!(
            check.inconclusive_reason,
            Some(InconclusiveReason::NoValue(reason)),
            "{threshold}"
        );
    }
    assert_eq!(assessment.status(), Status::Inconclusive);
}

/// An extra namespace with zero read latency and a price list.
const SECOND_NAMESPACE: &str = r#"[namespace.near]
keys.count = 5
replicas = ["SIN"]
replication.single = {}
price.list = "workers-kv-paid"
[client.neighbors]
at = "SIN"
namespace = "near"
arrivals.poisson = "60/s"
"#;

/// Latency thresholds must use the worst namespace, while throughput and cost sum across
/// namespaces. `kv` serves 40 ops/s at 80 ms, and `near` serves 60 ops/s at 0 ms.
#[test]
fn latency_uses_worst_namespace_but_load_and_cost_sum() {
    let thresholds = [
        "read.p50 < 50ms",
        "read{namespace=near}.p50 < 50ms",
        "throughput > 90/s",
        "cost < 1e9 USD",
        "cost{namespace=near} < 1e9 USD",
        "write.error_rate < 1%",
    ];
    let checks = assess(&thresholds, &format!("{EXACT}{SECOND_NAMESPACE}")).checks;

    assert_eq!(checks[0].status, Status::Fail);
    assert_eq!(metric_value(&checks[0]).namespace.as_deref(), Some("kv"));
    assert_eq!(checks[1].status, Status::Pass);
    assert!((metric_value(&checks[2]).value() - 100.0).abs() < 3.0);
    assert_eq!(
        checks[3].value,
        Err(MissingReason::NoPrice),
        "a part of the bill is unknown"
    );
    assert_eq!(checks[4].status, Status::Pass);
    assert_eq!(checks[5].status, Status::Pass, "nobody writes to `near`");
}

/// A write takes one 80 ms round trip and an update takes two. With 25% updates, the combined
/// median is 80 ms, the p90 is 160 ms, and the mean is 100 ms.
#[test]
fn write_metrics_include_updates() {
    let text = EXACT.replace("read = 0.9, write = 0.1", "write = 0.75, update = 0.25");
    let checks = assess(
        &["write.p50 < 1s", "write.p90 < 1s", "write.mean < 1s"],
        &text,
    )
    .checks;

    for (check, seconds) in checks.iter().zip([0.08, 0.16, 0.1]) {
        assert!(
            (metric_value(check).value() - seconds).abs() < 0.002,
            "{check:?}"
        );
    }
}

/// Both placements must fail the 150 ms threshold, because each leaves some clients over 16,000 km
/// from the replica (Paris to Sydney, Melbourne to London). That round trip takes more than 160 ms
/// at the speed of light in fiber.
#[test]
fn worst_location_decides_verdict() {
    let text = r#"trials = 3
duration = "60s"
locations.edges = ["London", "Sao Paulo", "Sydney"]
network.rtt.geo = { profile = "backbone" }
[namespace.kv]
keys.count = 100
replicas = ["Paris"]
replication.single = {}
[client.users]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "30/s"
[sweep]
"namespace.kv.replicas" = [["Paris"], ["Melbourne"]]
"#;
    let assessments = assess_all(&with_thresholds(
        &["latency{op=read,location=each}.p99 < 150ms"],
        text,
    ));

    for assessment in &assessments {
        assert_eq!(assessment.checks.len(), 1);
        assert_eq!(assessment.status(), Status::Fail);
        assert!(metric_value(&assessment.checks[0]).value() > 0.16);
    }
    assert_eq!(
        metric_value(&assessments[0].checks[0]).location.as_deref(),
        Some("SYD")
    );
}

/// Every request from SIN times out, so SIN has no latency samples.
#[test]
fn location_without_responses_is_inconclusive() {
    let text = EXACT
        .replace("keys.count = 5", "keys.count = 5\ntimeout = '50ms'")
        .replace(r#"at = "SIN""#, "at = ['IAD', 'SIN']");

    let check = check("read{location=each}.p99 < 90ms", &text);
    assert_eq!(
        check.inconclusive_reason,
        Some(InconclusiveReason::NoValue(MissingReason::NoResponses))
    );
}

/// With one server and 5 ms per read, 190 reads/s (95% offered load) must pass. At 210 reads/s
/// (105%), the case must fail even if it has no thresholds.
#[test]
#[ignore = "slow"]
fn only_unstable_queue_fails_automatically() {
    let text = r#"trials = 3
duration = "300s"
[namespace.kv]
keys.count = 10
replicas = ["IAD"]
replication.single = {}
[site.origin]
at = "IAD"
concurrency = 1
service.read = "5ms"
[client.users]
at = "IAD"
namespace = "kv"
arrivals.poisson = "100/s"
"#;
    let busy = assess(&["read.p50 < 1h"], &text.replace("100/s", "190/s"));
    assert_eq!(busy.status(), Status::Pass);

    for thresholds in [&["read.p50 < 1h"][..], &[]] {
        let overloaded = assess(thresholds, &text.replace("100/s", "210/s"));
        assert!(overloaded.overloaded.is_some());
        assert_eq!(overloaded.status(), Status::Fail);
    }
}

/// Workers KV requires a TTL of at least 30 s (the preset's `limits.min_ttl`). A 4 s TTL keeps
/// staleness under 20 s, so that case fails only because it violates the limit.
#[test]
fn forbidden_setting_fails() {
    let text = r#"extends = "cards/workers-kv.toml"
trials = 2
duration = "100s"
locations.edges = ["IAD", "FRA", "NRT"]
namespace.kv.cache.edge.refresh_ahead = "0s"
[client.users]
arrivals.poisson = "100/s"
mix = { read = 0.97, write = 0.03 }
[sweep.ttl]
keys = ["namespace.kv.cache.edge.ttl", "namespace.kv.cache.upper.ttl"]
values = ["4s", "30s"]
"#;
    let [short, long] = assess_all(&with_thresholds(&["staleness.max < 20s"], text))
        .try_into()
        .unwrap();

    assert_eq!(short.exceeded_limits[0].key, "min_ttl");
    assert_ne!(short.checks[0].status, Status::Fail);
    assert_eq!(short.status(), Status::Fail);
    assert!(!long.is_forbidden());
    assert_eq!(long.status(), Status::Fail);
}

/// In the presets, Workers KV serves stale values for its 60 s TTL, while DynamoDB replicates in a
/// second or two. This is a regression test: in short runs, the slower system used to report "no
/// data" instead of failing.
#[test]
#[ignore = "slow"]
fn slowest_system_fails_even_in_short_run() {
    let text = r#"trials = 3
duration = "70s"
locations.edges = ["IAD", "FRA", "NRT"]
namespace.kv.keys.count = 3000
sweep.system = ["workers-kv", "dynamodb-mrec"]
[client.users]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "100/s"
mix = { read = 0.9, write = 0.1 }
"#;
    let assessments = assess_all(&with_thresholds(&["staleness.p99 < 5s"], text));

    assert_eq!(assessments[0].checks[0].status, Status::Fail);
    assert_eq!(assessments[1].checks[0].status, Status::Pass);
}

/// A 41 s run can't observe the hour of staleness that the TTL allows, so passing depends on the
/// analytical bound.
#[test]
fn staleness_longer_than_run_uses_analytical_bound() {
    let text = format!("start = 'cold'\n{}", with_cache(EXACT, "1h"));
    for (threshold, status) in [
        ("staleness.max < 2h", Status::Pass),
        ("staleness.max < 30min", Status::Inconclusive),
        ("staleness.max < 5s", Status::Fail),
    ] {
        assert_eq!(check(threshold, &text).status, status, "{threshold}");
    }
}

/// A primary-backup scenario that fails over from IAD after 15 s. Tests append the rest of the
/// fault.
const PRIMARY: &str = r#"trials = 2
duration = "100s"
network.rtt.constant = "60ms"
[namespace.db]
keys.count = 1000
replicas = ["IAD", "SEA"]
replication.primary-backup = { primary = "IAD", fan_out = "log", promote_after = "15s" }
[client.east]
at = ["IAD", "FRA"]
per_location = true
namespace = "db"
arrivals.poisson = "20/s"
mix = { write = 0.5, read = 0.5 }
[fault.trouble]
start = "30s"
"#;

/// Checks that partitioning the primary fails `lost_writes == 0`, as in real systems. Redis
/// Sentinel lost 56% of acknowledged writes under Jepsen, and a 43 s partition left writes
/// unreplicated in GitHub's October 2018 incident.
#[test]
fn partitioned_primary_fails_lost_writes_threshold() {
    for (location, status) in [("IAD", Status::Fail), ("FRA", Status::Inconclusive)] {
        let text = format!("{PRIMARY}what.partition.at = ['{location}']\nfor = '43s'");
        assert_eq!(check("lost_writes == 0", &text).status, status);
    }
}

/// The threshold must apply to the total of both uncached namespaces, 36 + 60 reads/s.
#[test]
fn origin_requests_sum_across_namespaces() {
    let check = check(
        "origin_requests < 80/s",
        &format!("{EXACT}{SECOND_NAMESPACE}"),
    );
    assert_eq!(check.status, Status::Fail);
    assert!((metric_value(&check).value() - 96.0).abs() < 4.0);
}

#[test]
fn partitioned_location_has_zero_throughput() {
    let text = EXACT.replace(r#"at = "SIN""#, r#"at = ["SIN", "IAD"]"#)
        + "[fault.split]\nwhat.partition.at = 'SIN'";

    for location in ["each", "SIN"] {
        let check = check(&format!("throughput{{location={location}}} > 10/s"), &text);
        assert_eq!(check.status, Status::Fail, "{location}");
        assert_eq!(metric_value(&check).value(), 0.0);
    }
}

/// Only updates can conflict, but the conflict rate must be relative to all writes or it would
/// exceed the total error rate.
#[test]
fn write_error_causes_sum_to_total() {
    let text = EXACT
        .replace("read = 0.9, write = 0.1", "write = 0.5, update = 0.5")
        .replace(
            "keys.count = 5",
            "keys = 5\nupdates.compare-and-set.retries = 0",
        );
    let thresholds = ["write.error_rate < 99%", "write.error_rate.conflict < 99%"];
    let checks = assess(&thresholds, &text).checks;

    assert!(metric_value(&checks[0]).value() > 0.1);
    assert_eq!(
        metric_value(&checks[0]).value(),
        metric_value(&checks[1]).value()
    );
}

/// A location must report its busiest node's utilization: 160 ops/s × 4 ms = 64% at the leader.
#[test]
fn location_utilization_uses_busiest_node() {
    let text = indoc! {"
        trials = 3
        duration = '30s'
        [namespace.kv]
        keys = 100
        replicas = { Frankfurt = 3 }
        replication.consensus.leader = 'Frankfurt.2'
        service = '4ms'
        concurrency = 1
        [client.users]
        at = 'Frankfurt'
        reads = '150/s'
        writes = '10/s'
    "};

    let check = check("utilization{location=Frankfurt}.rate < 30%", text);
    assert_eq!(check.status, Status::Fail);
    assert!((metric_value(&check).value() - 0.64).abs() < 0.03);
}
