//! Checks that percentiles are consistent across tables and that every trial uses the same network.

use edgelag_test_support::lab::load;
use edgelag_test_support::scenario_text::{SMALL, scenario};

use crate::locations::tables::{Row, Tables};
use crate::locations::{REQUEST, round_trip};

const GEOGRAPHIC: &str = "rtt.geo.profile = 'backbone'";

/// With jitter disabled, every read from Sydney takes the median round-trip time regardless of the
/// seed.
#[test]
fn round_trip_is_constant_across_trials_and_seeds() {
    for seed in [1, 2] {
        let text = scenario()
            .seed(seed)
            .trials(3)
            .times("0s", "10s")
            .network(&format!("{GEOGRAPHIC}, jitter.constant = '0ms'"))
            .replicas("FRA", "single = {}")
            .readers("SYD", "20/s");
        let tables = Tables::new(&text.text());

        let round_trip = round_trip(&load(&text.text()).cases[0], REQUEST, "SYD", "FRA");
        for row in tables.rows("summary.csv", "metric", "latency") {
            // Allow 0.1 ms for the hop between the coordinator and the replica, both in Frankfurt.
            let excess = row.number("value") - round_trip;
            assert!(excess.abs() < 0.000_11, "{row:?} for {round_trip}");
        }
    }
}

/// Every `summary.csv` percentile with at least ten samples in its tail must appear in
/// `latency.csv` with the same value and confidence interval.
#[test]
fn summary_percentiles_match_latency_curve() {
    let geographic = SMALL
        .replace(r#"rtt.constant = "80ms""#, GEOGRAPHIC)
        .replace("40/s", "400/s");
    let tables = Tables::new(&geographic);
    let curve = tables.all("latency.csv");

    let mut comparisons = 0;
    for row in tables.rows("summary.csv", "metric", "latency") {
        let Some(percent) = row.text("stat").strip_prefix('p') else {
            continue;
        };
        let q = percent.parse::<f64>().unwrap() / 100.0;
        if row.number("n") * (1.0 - q) < 10.0 {
            continue;
        }

        let point = find_point(&curve, &row, q);
        assert_same_number(point.text("latency_s"), row.text("value"));
        for column in ["ci_lo", "ci_hi", "n"] {
            assert_same_number(point.text(column), row.text(column));
        }
        comparisons += 1;
    }

    assert!(comparisons >= 18, "{comparisons}");
}

/// Asserts that two cells are both empty or hold the same number, allowing for the six-digit
/// rounding of per-location curves.
#[track_caller]
fn assert_same_number(curve_cell: &str, summary_cell: &str) {
    if curve_cell != summary_cell {
        let ratio = curve_cell.parse::<f64>().unwrap() / summary_cell.parse::<f64>().unwrap();
        assert!(
            (ratio - 1.0).abs() < 1e-5,
            "{curve_cell} for {summary_cell}"
        );
    }
}

/// Finds the curve point at quantile `q` with the same location and operation as the summary `row`.
#[track_caller]
fn find_point<'a>(curve: &'a [Row], row: &Row, q: f64) -> &'a Row {
    let point = curve.iter().find(|point| {
        point.text("location") == row.text("location")
            && point.text("op") == row.text("op")
            && (point.number("share") - q).abs() < 1e-9
    });
    point.unwrap_or_else(|| panic!("no point for {row:?}"))
}
