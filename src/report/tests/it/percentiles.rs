//! The tables agree on percentiles, and show that all trials have the same network.

use edgelag_test_support::lab::load;
use edgelag_test_support::scenario_text::{SMALL, scenario};

use crate::locations::tables::{Row, Tables};
use crate::locations::{REQUEST, round_trip};

const GEOGRAPHIC: &str = "rtt.geo.profile = 'backbone'";

/// Without jitter, each read from Sydney takes the typical round trip, whatever the seed.
#[test]
fn all_trials_and_seeds_have_the_typical_round_trip() {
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
            // Coordinator and replica are both in Frankfurt, at most 0.1 ms apart.
            let excess = row.number("value") - round_trip;
            assert!(excess.abs() < 0.000_11, "{row:?} for {round_trip}");
        }
    }
}

/// Property: each percentile of `summary.csv` with ten values beyond it is a point of
/// `latency.csv`, with the same value and interval.
#[test]
fn the_summary_and_the_curve_agree_on_each_percentile() {
    let geographic = SMALL
        .replace(r#"rtt.constant = "80ms""#, GEOGRAPHIC)
        .replace("40/s", "400/s");
    let tables = Tables::new(&geographic);
    let curve = tables.all("latency.csv");

    let mut compared = 0;
    for row in tables.rows("summary.csv", "metric", "latency") {
        let Some(percent) = row.text("stat").strip_prefix('p') else {
            continue;
        };
        let share = percent.parse::<f64>().unwrap() / 100.0;
        if row.number("n") * (1.0 - share) < 10.0 {
            continue;
        }

        let point = point_of(&curve, &row, share);
        assert_same_number(point.text("latency_s"), row.text("value"));
        for column in ["ci_lo", "ci_hi", "n"] {
            assert_same_number(point.text(column), row.text(column));
        }
        compared += 1;
    }

    assert!(compared >= 18, "{compared}");
}

/// Compares two cells, which may both be empty. Curves of single locations have only six digits.
#[track_caller]
fn assert_same_number(of_curve: &str, of_summary: &str) {
    if of_curve != of_summary {
        let ratio = of_curve.parse::<f64>().unwrap() / of_summary.parse::<f64>().unwrap();
        assert!((ratio - 1.0).abs() < 1e-5, "{of_curve} for {of_summary}");
    }
}

/// The point at `share` of the curve that belongs to a row of the summary.
#[track_caller]
fn point_of<'a>(curve: &'a [Row], row: &Row, share: f64) -> &'a Row {
    let point = curve.iter().find(|point| {
        point.text("location") == row.text("location")
            && point.text("op") == row.text("op")
            && (point.number("share") - share).abs() < 1e-9
    });
    point.unwrap_or_else(|| panic!("no point for {row:?}"))
}
