//! Tests how names in threshold expressions resolve to metrics.

use edgelag_model::case::{
    LocationFilter, METRICS, MetricKey, MetricName, Operator, Stat, Threshold,
};
use edgelag_model::workload::OpKind;
use edgelag_scenario::{Scenario, Setting};
use edgelag_test_support::fixtures::thresholds::{EXACT, with_thresholds};
use edgelag_test_support::lab;

fn thresholds(threshold: &str, text: &str) -> Vec<Threshold> {
    lab::load(&with_thresholds(&[threshold], text))
        .cases
        .remove(0)
        .thresholds
}

fn metrics(threshold: &str, text: &str) -> Vec<MetricKey> {
    let thresholds = thresholds(threshold, text);
    thresholds
        .iter()
        .map(|threshold| threshold.selector.metric)
        .collect()
}

fn error(text: &str) -> String {
    lab::try_load(text, "").unwrap_err()
}

fn load_with(text: &str, setting: Setting) -> Result<Scenario, String> {
    let no_files = |_: &str| Err("no files".to_owned());
    edgelag_scenario::load("s.toml", text.as_bytes(), &[setting], &no_files)
        .map_err(|error| error.to_string())
}

/// Users copy metric names and labels from result tables into thresholds. Every name must therefore
/// resolve, and a label that differs from its metric's name must produce an error that suggests the
/// name.
#[test]
fn metrics_are_discoverable_by_name_and_label() {
    let percentiles = [
        MetricKey::staleness(Stat::P99),
        MetricKey::read_latency(Stat::P99_9),
        MetricKey::write_latency(Stat::Mean),
    ];

    for metric in MetricKey::all().chain(percentiles) {
        let name = metric.to_string();
        assert_eq!(metrics(&format!("{name} == 0"), EXACT), [metric]);

        if metric.label() != name {
            let message = error(&with_thresholds(
                &[&format!("{} == 0", metric.label())],
                EXACT,
            ));
            // The lost-write count and rate have the same label.
            let name = name.replace("lost_writes.rate", "lost_writes");
            assert!(message.contains(&format!(" `{name}`")), "{message}");
        }
    }
}

/// Metric names round-trip: the name written to a result file parses back to the same metric.
#[test]
#[ignore = "slow"]
fn every_summary_row_works_as_threshold() {
    for definition in METRICS {
        for op in definition.ops {
            for stat in definition.stats_at(None) {
                let threshold = format!(r#"{}{{op="{op}"}}.{stat} == 0"#, definition.name);
                let [metric] = metrics(&threshold, EXACT).try_into().unwrap();
                assert_eq!(
                    metrics(&format!("{metric} == 0"), EXACT),
                    [metric],
                    "{threshold}"
                );
            }
        }
    }
}

/// Synonyms for staleness must produce an error that suggests `staleness.max`. Regression test: a
/// name copied from an older result table used to suggest `t_visibility`, which the scenario
/// doesn't measure.
#[test]
fn staleness_synonyms_suggest_staleness_max() {
    for threshold in [
        "visible_everywhere.p99 < 5s",
        "visible everywhere p99 < 5s",
        "max_staleness < 5s",
        "stale_for < 5s",
    ] {
        let message = error(&with_thresholds(&[threshold], EXACT));
        assert!(message.contains("`staleness.max`"), "{message}");
    }
}

#[test]
fn name_selects_operations_and_statistic() {
    for (threshold, expected) in [
        ("stale_rate < 1%", &[MetricKey::STALE_RATE][..]),
        ("hit_ratio > 1%", &[MetricKey::HIT_RATIO]),
        ("utilization < 80%", &[MetricKey::UTILIZATION]),
        ("cost{op=*}.per_month < 5 USD", &[MetricKey::MONTHLY_COST]),
        ("latency{op=write}.p99 < 1s", &[MetricKey::WRITE_P99]),
        ("read.latency.p99 < 1s", &[MetricKey::READ_P99]),
        ("write.error_rate < 1%", &[MetricKey::WRITE_ERROR_RATE]),
        ("staleness < 1s", &[MetricKey::MAX_STALENESS]),
        (
            "latency.p50 < 1s",
            &[MetricKey::READ_P50, MetricKey::WRITE_P50],
        ),
        (
            "error_rate < 1%",
            &[MetricKey::READ_ERROR_RATE, MetricKey::WRITE_ERROR_RATE],
        ),
        ("error_rate{op=write} < 1%", &[MetricKey::WRITE_ERROR_RATE]),
    ] {
        assert_eq!(metrics(threshold, EXACT), expected, "{threshold}");
    }

    let only_reads = EXACT.replace("read = 0.9, write = 0.1", "read = 1");
    assert_eq!(
        metrics("error_rate < 1%", &only_reads),
        [MetricKey::READ_ERROR_RATE]
    );
}

/// A threshold on updates must count only updates. Otherwise, the many successful writes would mask
/// the failed updates.
#[test]
fn update_threshold_excludes_other_writes() {
    let mixed = EXACT.replace("write = 0.1", "write = 0.09, update = 0.01");
    let update_error_rate = MetricKey::rate(OpKind::Update, MetricName::ErrorRate);

    let [threshold] = thresholds("error_rate{op=update} < 1%", &mixed)
        .try_into()
        .unwrap();
    assert_eq!(threshold.selector.metric, update_error_rate);
    assert_eq!(threshold.operator, Operator::Less);
    assert_eq!(threshold.limit, 0.01);
}

/// The error for `availability > 99.9%` must suggest `error_rate < 0.1%`. Swapping only the metric
/// name would invert the threshold's meaning.
#[test]
fn complement_suggestion_inverts_limit() {
    for (threshold, expected) in [
        ("availability > 99.9%", "error_rate < 0.1%"),
        ("success rate > 99.9%", "error_rate < 0.1%"),
        ("miss_ratio < 5%", "hit_ratio > 95%"),
    ] {
        let message = error(&with_thresholds(&[threshold], EXACT));
        assert!(message.contains(&format!("use `{expected}`")), "{message}");
    }
}

/// Thresholds reuse the metric names in `summary.csv`, with an optional operation prefix. Latency
/// is the exception, since it has shorthands like `read.p99`.
#[test]
fn threshold_names_match_result_files() {
    for metric in MetricKey::all() {
        let name = metric.to_string();
        let id = metric.name;
        let is_short_for_latency = id == MetricName::Latency;
        let has_metric = name.split('.').any(|word| word == id.name());
        assert!(has_metric || is_short_for_latency, "{name}");
    }
}

#[test]
fn suggestions_preserve_meaning() {
    for (input, name) in [
        ("timed_out", "error_rate.timed_out"),
        ("too_new", "flow_failures.too_new"),
        ("timeouts", "error_rate.timed_out"),
        ("failed_flows", "flow_failures"),
        ("write_error_rate", "write.error_rate"),
        ("stale", "stale_rate"),
        ("p99_latency", "read.p99"),
    ] {
        let message = error(&with_thresholds(&[&format!("{input} == 0")], EXACT));
        assert!(
            message.contains(&format!("did you mean `{name}`?")),
            "{message}"
        );
    }
}

/// `error_rate < 1` is rejected as a likely typo for `1%`. Taken literally, it would pass unless
/// every request failed.
#[test]
fn rejects_missing_percent_sign() {
    let message = error(&with_thresholds(&["error_rate < 1"], EXACT));
    assert!(message.contains("use 1% or 100%"), "{message}");
    assert_eq!(thresholds("read.error_rate < 100%", EXACT)[0].limit, 1.0);
}

#[test]
fn labels_can_precede_or_follow_statistic() {
    for threshold in [
        "read{location=Singapore}.p99 < 1s",
        r#"read.p99{location="SIN"} < 1s"#,
    ] {
        let selection = thresholds(threshold, EXACT).remove(0).selector;
        assert_eq!(selection.metric, MetricKey::READ_P99);
        assert_eq!(selection.locations, LocationFilter::One("SIN".to_owned()));
    }
}

#[test]
fn flags_add_thresholds_and_replace_objective() {
    let text = with_thresholds(
        &["stale_rate < 1%"],
        &format!("maximize = 'throughput'\n{EXACT}"),
    );

    let require_flag = Setting::require(&["read.p99 < 1s".to_owned()]);
    let thresholds = load_with(&text, require_flag)
        .unwrap()
        .cases
        .remove(0)
        .thresholds;
    assert_eq!(thresholds.len(), 2);
    assert_eq!(thresholds[1].text, "read.p99 < 1s");

    let scenario = load_with(&text, Setting::minimize("stale_rate")).unwrap();
    let objective = scenario.cases[0].objective.as_ref().unwrap();
    assert!(objective.minimize);
    assert_eq!(objective.selector.metric, MetricKey::STALE_RATE);

    // The carets must line up with the bad name even though the threshold contains quotes.
    let invalid_flag = Setting::require(&[r#"stale_rate{location="SNI"} < 1%"#.to_owned()]);
    let message = load_with(&text, invalid_flag).unwrap_err();
    assert!(message.contains("--require:1:31"), "{message}");
    assert!(message.contains(" ^^^^^\n"), "{message}");
}

#[test]
fn objective_must_be_single_metric() {
    for (top, tables, expected) in [
        (
            "minimize = 'stale_rate'\nmaximize = 'throughput'",
            "",
            "cannot be combined",
        ),
        (
            "minimize = 'latency.p99'",
            "",
            "select one: `read.p99` or `write.p99`",
        ),
        (
            "minimize = 'stale_rate < 1%'",
            "",
            "unexpected text after the metric",
        ),
        (
            "minimize = 'stale_rate'",
            "[variant.a]\n[variant.b]\nminimize = 'cost'",
            "`a` and `b` have different objectives",
        ),
    ] {
        let message = error(&format!("{top}\n{EXACT}{tables}\n"));
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn tier_label_rejects_operation() {
    for metric in [
        r#"hit_ratio{tier="edge", op="bogus"}"#,
        r#"write.hit_ratio{tier="edge"}"#,
    ] {
        let message = error(&with_thresholds(&[&format!("{metric} > 50%")], EXACT));
        assert!(message.contains("can't be combined"), "{message}");
    }
}
