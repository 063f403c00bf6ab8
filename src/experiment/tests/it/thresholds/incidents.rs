//! Checks that a long run can't hide a threshold violation during a fault or peak by averaging it
//! away.

use indoc::indoc;

use edgelag_experiment::{Check, Status};
use edgelag_model::case::{MetricKey, Phase, Stage};
use edgelag_test_support::assessed::{assess, check, metric_value};
use edgelag_test_support::fixtures::thresholds::{EXACT, with_thresholds};
use edgelag_test_support::incidents::{BURST, OUTAGE};
use edgelag_test_support::lab;

#[track_caller]
fn assert_between(check: &Check, min: f64, max: f64) {
    let value = metric_value(check).value();
    assert!((min..=max).contains(&value), "{check:?}");
}

/// Reads wait up to their 5 s timeout for the replica, so all reads in the first 55 s of the outage
/// fail. That's 550 reads, or 92% of those issued during the fault.
#[test]
fn failures_are_measured_during_fault() {
    let thresholds = [
        "read.error_rate < 1%",
        "error_rate{during=outage} < 1%",
        "failed_requests < 1000",
        "longest_outage < 30s",
        "recovery < 1s",
    ];
    let checks = assess(&thresholds, OUTAGE).checks;

    for check in &checks[..2] {
        assert_eq!(check.status, Status::Fail);
        assert_between(check, 55.0 / 60.0, 0.946);
        assert_eq!(
            metric_value(check).phase,
            Some(Phase::for_all(Stage::During))
        );
    }

    assert_eq!(checks[2].status, Status::Pass);
    assert_between(&checks[2], 510.0, 590.0);

    assert_eq!(checks[3].status, Status::Fail);
    assert_between(&checks[3], 59.5, 60.5);
    assert_eq!(checks[4].status, Status::Pass);
}

/// The verdict must come from the outage alone. The other fault, a slow link, causes no errors, so
/// pooling the two would dilute the error rate to 8% (55 s of errors in 660 s).
#[test]
#[ignore = "slow"]
fn threshold_defaults_to_worst_fault() {
    let slow = indoc! {"
        [fault.slow]
        what.link-slow = { from = 'IAD', to = 'FRA', added = '1ms' }
        start = '10min'
        for = '10min'
    "};
    let text = format!("{OUTAGE}{slow}");

    assert_eq!(
        check("error_rate{during=slow} < 1%", &text).status,
        Status::Pass
    );

    let worst_fault = check("error_rate < 20%", &text);
    assert_eq!(worst_fault.status, Status::Fail);
    assert_eq!(
        metric_value(&worst_fault)
            .phase
            .as_ref()
            .unwrap()
            .to_string(),
        "during:outage"
    );
}

/// Random outages cover a sixth of the run, so `error_rate == 0` must fail even though the peak has
/// no errors. With this seed, no outage overlaps the peak.
#[test]
fn peak_does_not_hide_random_outages() {
    let incidents = indoc! {"
        [fault.outage]
        what.site-down.at = 'IAD'
        rate = '30/h'
        for = '20s'
        [peak.sale]
        factor = 2
        start = '2s'
        for = '2s'
    "};
    let text = format!("{}{incidents}", EXACT.replace("41s", "300s"));

    assert_eq!(
        metric_value(&check("error_rate{during=sale} == 0", &text)).value(),
        0.0
    );
    assert_eq!(check("error_rate == 0", &text).status, Status::Fail);
}

/// The steady-state hit ratio is 6/7. The cache can't refill during the outage, so the ratio decays
/// linearly to zero over one TTL and averages 3/7.
#[test]
fn hit_ratio_is_checked_during_fault() {
    let text = OUTAGE.replace(
        "keys.count = 100",
        "keys.count = 100\ncache.edge.ttl = '60s'",
    );
    let hits = check("hit_ratio > 75%", &text);
    assert_eq!(hits.status, Status::Fail);
    assert_between(&hits, 0.37, 0.49);
}

/// Most reads fail during the one-minute outage, so a 2% error threshold must fail even though the
/// outage covers less than 1% of the run.
#[test]
fn location_threshold_is_checked_during_fault() {
    let during_fault = check("error_rate{location=FRA} < 2%", OUTAGE);
    assert_eq!(during_fault.status, Status::Fail);
}

#[test]
fn rejects_invalid_periods() {
    for (threshold, expected) in [
        ("error_rate{during=outrage} < 1%", "did you mean `outage`?"),
        (
            "cost{during=outage} < 1 USD",
            "`cost` is reported only for normal operation",
        ),
        (
            "error_rate{during=*} < 1%",
            "a threshold applies to every phase",
        ),
        ("lost_writes < 1%", "a count per incident"),
        ("hit_ratio{tier=uper} > 1%", "did you mean `upper`?"),
    ] {
        let error = lab::try_load(&with_thresholds(&[threshold], OUTAGE), "").unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

/// Thresholds must see the 60 s peak, when 400 reads/s at 5 ms each push utilization to 200% and
/// half are rejected.
#[test]
fn utilization_is_measured_during_peak() {
    let thresholds = [
        "utilization < 80%",
        "utilization{during=sale} < 80%",
        "error_rate < 40%",
    ];
    let checks = assess(&thresholds, BURST).checks;

    assert_between(&checks[0], 1.97, 2.03);
    assert_between(&checks[1], 1.97, 2.03);
    assert_between(&checks[2], 0.485, 0.515);

    assert_eq!(checks[0].threshold.selector.metric, MetricKey::UTILIZATION);
    assert_eq!(checks[0].status, Status::Fail);
}
