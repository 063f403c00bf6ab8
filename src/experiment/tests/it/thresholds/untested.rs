//! Guards against vacuous passes: a threshold must not pass if the run never exercised it.

use indoc::indoc;

use edgelag_experiment::{InconclusiveReason, MissingReason, Status, UntestedReason};
use edgelag_test_support::assessed::{assess, check};
use edgelag_test_support::fixtures::thresholds::{EXACT, MIX, with_cache};

#[track_caller]
fn assert_untested(reason: UntestedReason, thresholds: &[&str], text: &str) {
    for check in assess(thresholds, text).checks {
        let threshold = &check.threshold.text;
        let untested = MissingReason::Untested(reason);
        assert_eq!(
            check.inconclusive_reason,
            Some(InconclusiveReason::NoValue(untested)),
            "{threshold}"
        );
        assert_eq!(check.value, Err(untested), "{threshold}");
    }
}

#[test]
fn staleness_needs_writes() {
    let only_reads = with_cache(&EXACT.replace(MIX, ""), "5s");
    let thresholds = [
        "stale_rate == 0",
        "stale_rate < 1%",
        "behind < 1",
        "ahead_rate == 0",
    ];
    assert_untested(UntestedReason::Writes, &thresholds, &only_reads);

    for threshold in [
        "staleness.max < 9s",
        "read_your_writes_violations == 0",
        "monotonic_reads_violations == 0",
    ] {
        assert_eq!(
            check(threshold, &only_reads).status,
            Status::Inconclusive,
            "{threshold}"
        );
    }
}

#[test]
fn read_only_namespace_is_ignored_unless_selected() {
    let constants = indoc! {"
        [namespace.constants]
        keys.count = 5
        replicas = ['SIN']
        replication.single = {}
        [client.readers]
        at = 'SIN'
        namespace = 'constants'
        arrivals.poisson = '5/s'
    "};
    let text = format!("{EXACT}{constants}");

    assert_eq!(check("stale_rate == 0", &text).status, Status::Pass);
    assert_untested(
        UntestedReason::Writes,
        &["stale_rate{namespace=constants} == 0"],
        &text,
    );
}

/// A write-only workload must not pass a 500 ms staleness threshold. If reads filled the cache,
/// values could stay stale for the full 1 s TTL.
#[test]
fn cache_staleness_needs_reads() {
    let only_writes = with_cache(&EXACT.replace(MIX, "mix.write = 1"), "1s");
    assert_untested(
        UntestedReason::Reads,
        &["staleness.max < 500ms"],
        &only_writes,
    );
}

#[test]
fn incident_during_warmup_is_untested() {
    let text = with_cache(EXACT, "10ms").replace(r#"warmup = "1s""#, "warmup = '20s'");
    let text = text.replace("keys.count = 5", "keys.count = 5\ntimeout = '1s'");
    let thresholds = ["error_rate < 5%", "stale_rate < 50%", "staleness.max < 1s"];

    for incident in [
        "[fault.early]\nwhat.site-down.at = 'IAD'",
        "[peak.early]\nfactor = 4",
    ] {
        let early = format!("{text}{incident}\nstart = '1s'\nfor = '2s'\n");
        assert_untested(UntestedReason::Incident, &thresholds, &early);
    }
}

#[test]
fn measured_incident_does_not_mask_untested_one() {
    let incidents = indoc! {"
        [fault.early]
        what.site-down.at = 'IAD'
        start = '0.1s'
        for = '0.5s'
        [peak.sale]
        factor = 2
        start = '20s'
        for = '10s'
    "};
    let text = format!("{EXACT}{incidents}");

    assert_untested(UntestedReason::Incident, &["error_rate < 5%"], &text);
    assert_eq!(
        check("error_rate{during=sale} < 5%", &text).status,
        Status::Pass
    );
}

#[test]
fn untriggered_random_fault_is_inconclusive() {
    let rare = indoc! {"
        [fault.rare]
        what.site-down.at = 'IAD'
        rate = '1/d'
        for = '10s'
    "};
    let thresholds = ["error_rate == 0", "longest_outage < 1s", "read.max < 1s"];
    for check in assess(&thresholds, &format!("{EXACT}{rare}")).checks {
        assert_eq!(
            check.status,
            Status::Inconclusive,
            "{}",
            check.threshold.text
        );
    }
}

/// The clients' location is down for 30 s. At 95% confidence, 5 of 100 seeds may wrongly pass
/// `longest_outage < 30s`, so the test allows 11 (three standard deviations more). The 70 s
/// threshold must always pass, because gaps between requests can hide at most another 30 s of
/// downtime (the fault's duration).
#[test]
#[ignore = "slow"]
fn sparse_traffic_does_not_understate_outage() {
    let outage = indoc! {"
        [fault.outage]
        what.site-down.at = 'SIN'
        start = '20s'
        for = '30s'
    "};
    let thresholds = ["longest_outage < 30s", "longest_outage < 70s"];

    for rate in ["0.1/s", "1/s"] {
        let mut false_passes = 0;
        for seed in 1..=100 {
            let text = EXACT
                .replace(MIX, "")
                .replace("seed = 7", &format!("seed = {seed}"))
                .replace("41s", "200s")
                .replace("40/s", rate);
            let checks = assess(&thresholds, &format!("{text}{outage}")).checks;

            false_passes += usize::from(checks[0].status == Status::Pass);
            assert_eq!(checks[1].status, Status::Pass, "{rate}, {seed}");
        }

        assert!(false_passes <= 11, "{false_passes} at {rate}");
    }
}
