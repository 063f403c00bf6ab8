//! Tests for traffic peaks. The expected counts come from integrating the piecewise linear rate by
//! hand.

use indoc::{formatdoc, indoc};

use edgelag_base::Time;
use edgelag_model::case::Case;
use edgelag_sim::{Execution, record_trial, run_trial};
use edgelag_test_support::lab::{first_history, load};
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{FOUR_CITIES, assert_close, load_errors};

/// A peak that ramps up from 10 s to 20 s, holds at 5x traffic, and ramps down from 40 s to 50 s.
const SALE: &str = indoc! {"

    [peak.sale]
    start = '10s'
    for = '40s'
    ramp = '10s'
    factor = 5
"};

/// The mean traffic multiplier under [`SALE`] for each 5 s bucket of the 60 s trial.
const FACTORS: [f64; 12] = [1.0, 1.0, 2.0, 4.0, 5.0, 5.0, 5.0, 5.0, 4.0, 2.0, 1.0, 1.0];

fn case_with(traffic: &str) -> Case {
    load(&format!("{FOUR_CITIES}{traffic}")).cases.remove(0)
}

/// Asserts that a Poisson-distributed `count` is within four standard deviations of its mean,
/// `expected`.
#[track_caller]
fn assert_poisson(count: usize, expected: f64) {
    let deviation = (count as f64 - expected).abs();
    assert!(deviation <= 4.0 * expected.sqrt(), "{count} for {expected}");
}

/// Runs `traffic` under `SALE` and checks the operation count in each 5 s bucket against
/// `expected`. Also asserts that a quarter of the operations are writes and that the case predicts
/// the same total.
#[track_caller]
fn assert_counts(traffic: &str, expected: [f64; 12]) {
    let case = case_with(&format!("{traffic}{SALE}"));
    assert_close(case.operations(), expected.iter().sum());

    let history = first_history(&case);
    let mut operations = [0; 12];
    let mut writes = [0; 12];
    for record in &history.records {
        let bucket = (record.started_at.as_secs_f64() / 5.0) as usize;
        operations[bucket] += 1;
        writes[bucket] += usize::from(record.is_write());
    }

    for (bucket, expected) in expected.into_iter().enumerate() {
        assert_poisson(operations[bucket], expected);
        assert_poisson(writes[bucket], expected / 4.0);
    }
}

#[test]
fn peak_multiplies_steady_traffic() {
    let expected = FACTORS.map(|factor| 2_000.0 * factor);
    assert_counts("reads = '300/s'\nwrites = '100/s'", expected);
    assert_counts(
        "arrivals.every = '2.5ms'\nmix = { read = 3, write = 1 }",
        expected,
    );
}

/// A peak scales the rate within bursts and leaves the gaps empty. The bursts fill alternate 5 s
/// buckets, and the peak starts with the second burst.
#[test]
fn peak_multiplies_bursts() {
    let bursts = "arrivals.bursts = { at = ['0s', '10s', '20s', '30s', '40s', '50s'], \
                  for = '5s', rate = '400/s' }\n\
                  mix = { read = 3, write = 1 }";
    let mut expected = FACTORS.map(|factor| 2_000.0 * factor);
    for pause in expected.iter_mut().skip(1).step_by(2) {
        *pause = 0.0;
    }
    assert_counts(bursts, expected);
}

/// A peak applies on top of the daily traffic curve. At midnight UTC, only Singapore (07:00 local
/// solar time) and Tokyo (09:00) send traffic. Both run at twice their mean rate, so the total
/// matches the daily mean.
#[test]
fn peak_multiplies_diurnal_traffic() {
    let mut weights = [0; 24];
    weights[4..16].fill(1);
    let traffic = formatdoc! {"
        reads = '300/s'
        writes = '100/s'
        day.hourly.weights = {weights:?}"};
    assert_counts(&traffic, FACTORS.map(|factor| 2_000.0 * factor));
}

/// A peak scales only the part of a burst that it overlaps. The bursts span 0–8 s, 20–28 s, and
/// 40–48 s, so a peak from 25 s to 45 s covers 3 s of the second and 5 s of the third.
#[test]
fn peak_can_start_mid_burst() {
    let case = case_with(indoc! {"
        arrivals.bursts = { at = ['0s', '20s', '40s'], for = '8s', rate = '400/s' }
        [peak.sale]
        start = '25s'
        for = '20s'
        factor = 3"});
    let expected = 400.0 * (24.0 + 2.0 * 8.0);
    assert_close(case.operations(), expected);
    let (_, history) = record_trial(&case, 0).unwrap();
    assert_poisson(history.records.len(), expected);
}

/// The predicted operation count excludes any part of a peak after the trial ends. This trial ends
/// halfway through the ramp-up, when the multiplier has reached 3.
#[test]
fn trial_end_truncates_peak() {
    let case = case_with(&format!(
        "reads = '100/s'{}",
        SALE.replace("start = '10s'", "start = '55s'")
    ));
    assert_close(case.operations(), 100.0 * (55.0 + 2.0 * 5.0));
}

fn read_start_times(peak: &str) -> Vec<Time> {
    let history = first_history(&case_with(&format!("reads = '20/s'{peak}")));
    history
        .records
        .iter()
        .map(|record| record.started_at)
        .collect()
}

#[test]
fn peak_preserves_baseline_arrivals() {
    let with_peak = read_start_times(SALE);
    for start in read_start_times("") {
        assert!(with_peak.binary_search(&start).is_ok());
    }
}

#[test]
fn sequential_and_partitioned_execution_agree() {
    let text = format!("{FOUR_CITIES}reads = '90/s'\nwrites = '10/s'{SALE}")
        .replace("keys.count", "cache.edge.ttl = '5s'\nkeys.count");
    let case = &load(&text).cases[0];

    let sequential = run_trial(case, 0, Execution::Sequential, 1, &|_| true).unwrap();
    let mut partitioned = run_trial(case, 0, Execution::Partitioned, 2, &|_| true).unwrap();
    partitioned.events = sequential.events;
    assert!(partitioned.to_bytes() == sequential.to_bytes());
}

/// Overload and limit warnings use the peak rate. At the baseline 120 requests/s, one server with a
/// 2 ms service time has a load of 0.24. The load averages 0.72 over the trial but hits 1.2 at the
/// peak, when 100 writes/s also exceeds the 90/s limit.
#[test]
fn load_and_limits_are_checked_at_peak() {
    let site = indoc! {"
        [site.store]
        at = 'FRA'
        concurrency = 1
        service = { read = '2ms', write = '2ms' }"};
    let limits = "limits = { writes = '90/s', source = 'the manual' }\nkeys.count";
    let text = format!("{FOUR_CITIES}reads = '100/s'\nwrites = '20/s'{SALE}{site}")
        .replace("keys.count", limits);

    assert_eq!(
        load(&text).warnings(),
        [
            "offered load exceeds capacity: the load on the servers of Frankfurt is 1.20 during \
             `peak.sale`; the queue grows as long as this load lasts",
            "system limit violated: `kv` has 100 writes/s; the limit is 90/s (the manual)"
        ]
    );
}

#[test]
fn peak_does_not_affect_closed_loops() {
    let robots = indoc! {"
        [client.robots]
        at = 'FRA'
        namespace = 'kv'
        arrivals.closed = { clients = 1, think = '1s' }"};
    let scenario = load(&format!("{FOUR_CITIES}writes = '1/s'{SALE}{robots}"));

    assert_eq!(scenario.cases[0].client_groups[1].streams.len(), 1);
    assert_eq!(
        scenario.warnings(),
        [
            "peaks do not change the traffic of clients `robots`: closed loops and traces have no \
          rate to multiply"
        ]
    );
}

#[test]
fn invalid_peaks_are_reported() {
    let valid = format!("{FOUR_CITIES}reads = '100/s'{SALE}");
    let mut messages = Transcript::default();
    for (old, new) in [
        ("factor = 5", "factor = 0.5"),
        ("ramp = '10s'", "ramp = '21s'"),
        ("start = '10s'", "start = '60s'"),
        (
            "factor = 5",
            indoc! {"
                factor = 5
                [peak.late]
                start = '49s'
                for = '1s'
                factor = 2"},
        ),
        ("reads = '100/s'", "trace.file = 'trace.csv'"),
        ("reads = '100/s'", "writes = '1e9/s'"),
    ] {
        messages.add(
            new.replace('\n', " "),
            load_errors(&valid.replace(old, new)),
        );
    }

    messages.assert_eq(stored("planning/mistakes_in_peaks"));
}
