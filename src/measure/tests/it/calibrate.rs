//! Tests calibration, which turns measurement files into a valid scenario fragment.

mod accounting;
mod damage;
mod formats;
mod guesses;
mod hostile;
mod specimens;
mod variations;

use indoc::formatdoc;

use edgelag_measure::{
    Fragment, LocationAliases, MeasurementFile, ReadError, ReadPurpose, fragment,
};
use edgelag_test_support::lab::load_with_file;
use edgelag_test_support::measured_times::{log, samples};

fn try_calibrate(name: &str, text: &str) -> Result<Fragment, ReadError> {
    let file = MeasurementFile::read(name, text.as_bytes(), ReadPurpose::Calibration)?;
    fragment(vec![file], &LocationAliases::new())
}

/// Returns the scenario fragment for a measurement file, after checking that it loads in a scenario
/// with a replica at each of its locations.
#[track_caller]
fn calibrate(name: &str, text: &str) -> String {
    let text = match try_calibrate(name, text) {
        Ok(fragment) => fragment.text,
        Err(error) => panic!("{name}: {error}"),
    };
    let sites = text
        .lines()
        .filter_map(|line| line.strip_prefix("[site.")?.strip_suffix(']'));
    let mut replicas: Vec<&str> = sites
        .filter(|site| *site != "store")
        .chain(["FRA"])
        .collect();
    replicas.sort_unstable();
    replicas.dedup();

    let scenario = formatdoc! {"
        extends = 'measured.toml'
        duration = '20s'
        locations.edges = ['FRA']
        network.rtt.constant = '10ms'
        [namespace.store]
        keys.count = 10
        replicas = {replicas:?}
        replication.quorum = {{ r = 1, w = 1 }}
        [client.more]
        at = 'FRA'
        namespace = 'store'
        arrivals.poisson = '1/s'
    "};

    load_with_file(&scenario, &text);
    text
}

/// Checks that the quantile table preserves the first two moments of the service time, which
/// determine queueing delay (Pollaczek–Khinchine). Interpolating linearly from the last quantile to
/// the maximum would double the second moment.
///
/// A linear segment from a to b has a second moment of (a² + ab + b²) / 3.
#[test]
fn quantile_table_does_not_inflate_tail() {
    for count in [300, 3_000, 100_000] {
        let samples = samples(count);
        let text = calibrate("pgbench.log", &log(&samples));
        let mut mean = 0.0;
        let mut second_moment = 0.0;
        for &[(from, a), (to, b)] in quantile_table(&text).array_windows() {
            mean += (to - from) * (a + b) / 2.0;
            second_moment += (to - from) * (a * a + a * b + b * b) / 3.0;
        }

        let millis = samples.iter().map(|&nanos| nanos as f64 / 1e6);
        let true_mean = millis.clone().sum::<f64>() / count as f64;
        let true_second_moment = millis.map(|time| time * time).sum::<f64>() / count as f64;
        assert!(
            (mean / true_mean - 1.0).abs() < 0.02,
            "{count}: mean {mean} for {true_mean}"
        );
        assert!(
            (second_moment / true_second_moment - 1.0).abs() < 0.1,
            "{count}: squares {second_moment} for {true_second_moment}"
        );
    }
}

/// Parses each `{ at = …, value = "…" }` in a fragment into a (quantile level, milliseconds) pair.
fn quantile_table(text: &str) -> Vec<(f64, f64)> {
    let mut points = Vec::new();
    for entry in text.split("at = ").skip(1) {
        let Some((q, rest)) = entry.split_once(", value = \"") else {
            continue;
        };
        let (time, _) = rest.split_once('"').unwrap();
        points.push((q.parse().unwrap(), parse_millis(time)));
    }
    points
}

/// Parses a single-unit duration, such as `1.5s`, into milliseconds.
fn parse_millis(text: &str) -> f64 {
    let number_end = text.find(|c: char| c.is_ascii_alphabetic()).unwrap();
    let unit = match &text[number_end..] {
        "us" => 1e-3,
        "ms" => 1.0,
        "s" => 1e3,
        unit => panic!("{unit}"),
    };
    text[..number_end].parse::<f64>().unwrap() * unit
}
