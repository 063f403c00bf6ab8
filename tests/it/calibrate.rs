//! From measurements to a scenario, and back to the measured times.

mod accounting;
mod damage;
mod formats;
mod guesses;
mod hostile;
mod specimens;
mod variations;

use indoc::formatdoc;
use rand::RngExt;
use rand::seq::SliceRandom;
use snapbox::str;

use edgelag_base::dist::{Dist, DistSpec, WeightedSpec};
use edgelag_base::{RngStream, Span, math};
use edgelag_measure::{Fragment, MeasurementFile, Places, Purpose, ReadError, fragment};

use crate::edgelag::Folder;

/// A log-normal part of the law of the measured times. Times are in ms.
struct Hump {
    weight: f64,
    median: f64,
    sigma: f64,
}

/// The law has two humps, and a heavy tail with a Pareto distribution.
const HUMPS: [Hump; 2] = [
    Hump {
        weight: 0.8,
        median: 10.0,
        sigma: 0.25,
    },
    Hump {
        weight: 0.18,
        median: 90.0,
        sigma: 0.12,
    },
];
const TAIL_WEIGHT: f64 = 0.02;
const TAIL_MIN: f64 = 140.0;
const TAIL_SHAPE: f64 = 2.5;

/// The distribution function of the law, from the textbook formulas of its parts.
fn share_below(millis: f64) -> f64 {
    let mut share = 0.0;
    for hump in HUMPS {
        let score = math::ln(millis / hump.median) / hump.sigma;
        share += hump.weight * math::erfc(-score / std::f64::consts::SQRT_2) / 2.0;
    }
    if millis > TAIL_MIN {
        share += TAIL_WEIGHT * (1.0 - math::pow(TAIL_MIN / millis, TAIL_SHAPE));
    }
    share
}

/// A quantile of the law in ms, by bisection.
fn law_quantile(share: f64) -> f64 {
    let mut low = 0.0;
    let mut high = 1e6;
    for _ in 0..100 {
        let middle = f64::midpoint(low, high);
        if share_below(middle) < share {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}

/// Samples of the law in nanoseconds.
fn samples(count: usize) -> Vec<u64> {
    let mut parts = Vec::new();
    for Hump {
        weight,
        median,
        sigma,
    } in HUMPS
    {
        let median = Span::from_millis_f64(median);
        let of = Dist::new(DistSpec::Lognormal { median, sigma }).unwrap();
        parts.push(WeightedSpec { weight, of });
    }
    let tail = DistSpec::Pareto {
        min: Span::from_millis_f64(TAIL_MIN),
        shape: TAIL_SHAPE,
    };
    parts.push(WeightedSpec {
        weight: TAIL_WEIGHT,
        of: Dist::new(tail).unwrap(),
    });

    let law = Dist::new(DistSpec::Mixture(parts)).unwrap();
    let mut rng = RngStream::of_trial(5, 0).rng();
    (0..count)
        .map(|_| law.sample(&mut rng).as_nanos())
        .collect()
}

/// The quantiles of the law in the middle of `count` equal shares, in nanoseconds and in a random
/// order. Unlike [`samples`], they have exactly the tail of the law.
fn stratified_samples(count: u32) -> Vec<u64> {
    let mut samples: Vec<u64> = (0..count)
        .map(|index| law_quantile((f64::from(index) + 0.5) / f64::from(count)))
        .map(|millis| (millis * 1e6) as u64)
        .collect();
    samples.shuffle(&mut RngStream::of_trial(5, 0).rng());
    samples
}

/// A log of pgbench with one transaction each 10 ms.
fn log(samples: &[u64]) -> String {
    let mut log = String::new();
    for (number, nanos) in samples.iter().enumerate() {
        let latency_micros = nanos / 1000;
        let second = 1_800_000_000 + number / 100;
        let micros = number % 100 * 10_000;
        log += &format!("0 {number} {latency_micros} 0 {second} {micros}\n");
    }
    log
}

/// A store in Frankfurt, which needs only what was measured.
const STORE: &str = r#"
extends = "measured.toml"
trials = 4
horizon = "1000s"
network.rtt.constant = "0s"
[namespace.store]
keys.count = 10
replicas = ["FRA"]
replication.single = {}
[client.users]
at = "FRA"
namespace = "store"
arrivals.poisson = "250/s"
mix = { read = 1 }
weights = "off"
"#;

/// Calibrates with a file and runs a scenario that extends the result. Returns percentiles of its
/// reads in ms.
fn simulated(file: &str, text: &str, scenario: &str) -> impl Fn(&str) -> f64 + use<> {
    let folder = Folder::empty().file(file, text).file("s.toml", scenario);
    let written = folder
        .edgelag(&format!("calibrate {file} -o measured.toml"))
        .run()
        .exits(0);
    written.stderr_eq(str![[r#"
created measured.toml; use it in a scenario: extends = "measured.toml"

"#]]);
    folder.edgelag("run s.toml -o out -q").run().exits(0);

    let summary = folder.text("out/summary.csv");
    move |stat| {
        let start = format!("s,,store,*,read,latency,{stat},");
        let line = summary
            .lines()
            .find_map(|line| line.strip_prefix(&start))
            .expect("reads have a latency");
        line.split(',').next().unwrap().parse::<f64>().unwrap() * 1e3
    }
}

/// A million simulated reads have the quantiles of the law up to p99, whether the store or the
/// network needs the time. Beyond, 100,000 samples differ from the law by chance, so p99.9 is that
/// of the samples.
#[test]
fn a_law_with_two_humps_survives_calibration_and_simulation() {
    let mut samples = samples(100_000);
    let millis = samples
        .iter()
        .map(|&nanos| format!(" {:.3}", nanos as f64 / 1e6));
    let round_trips = format!("fra.example :{}\n", millis.collect::<String>());
    let far = STORE
        .replace(r#"at = "FRA""#, r#"at = "SIN""#)
        .replace(r#"network.rtt.constant = "0s""#, "");
    let by_store = simulated("pgbench.log", &log(&samples), STORE);
    let by_network = simulated("fping-sin.txt", &round_trips, &far);
    samples.sort_unstable();

    let own = samples[99_900] as f64 / 1e6;
    let [p50, p90, p95, p99] = [0.5, 0.9, 0.95, 0.99].map(law_quantile);
    for (stat, expected) in [
        ("p50", p50),
        ("p90", p90),
        ("p95", p95),
        ("p99", p99),
        ("p99.9", own),
    ] {
        for simulated in [by_store(stat), by_network(stat)] {
            assert!(
                (simulated / expected - 1.0).abs() < 0.05,
                "{stat}: {simulated} ms for {expected} ms"
            );
        }
    }
}

/// Sorted latencies in seconds of one trial of a queue with two servers and 58 requests a second.
/// Each request takes the server that is free first, and needs the time of any sample.
fn latencies_at_two_servers(samples: &[u64], trial: u32) -> Vec<f64> {
    let mut rng = RngStream::of_trial(6, trial).rng();
    let mut now = 0.0;
    let mut free_at = [0.0f64; 2];
    let mut latencies = Vec::new();
    while now < 1000.0 {
        now -= math::ln(1.0 - rng.random::<f64>()) / 58.0;
        let server = usize::from(free_at[1] < free_at[0]);
        let service = samples[rng.random_range(0..samples.len())] as f64 / 1e9;
        free_at[server] = free_at[server].max(now) + service;
        latencies.push(free_at[server] - now);
    }
    latencies
}

/// Near the limit of a store, waits depend on the whole distribution. Expected are those of a plain
/// simulation of the queue, over as many trials of the same length.
///
/// The few longest samples decide the p99. So the samples are not left to chance, and each side
/// pools 60 trials.
#[test]
#[ignore = "slow: 8 s"]
fn waits_near_the_limit_of_a_store_follow_from_the_samples() {
    const TRIALS: u32 = 60;
    let samples = stratified_samples(100_000);
    let mut latencies: Vec<f64> = (0..TRIALS)
        .flat_map(|trial| latencies_at_two_servers(&samples, trial))
        .collect();
    latencies.sort_unstable_by(f64::total_cmp);

    let busy = STORE
        .replace("250/s", "58/s")
        .replace("trials = 4", &format!("trials = {TRIALS}"))
        + "[site.store]\nservers = 2\n";
    let simulated = simulated("pgbench.log", &log(&samples), &busy);

    for (stat, percent, tolerance) in [("p50", 50, 0.05), ("p99", 99, 0.2)] {
        let expected = 1e3 * latencies[latencies.len() * percent / 100];
        let simulated = simulated(stat);
        assert!(
            (simulated / expected - 1.0).abs() < tolerance,
            "{stat}: {simulated} ms for {expected} ms"
        );
    }
}

/// Waits for a server depend on the first two moments of its service time (Pollaczek and
/// Khinchine). A straight line from the last quantile to the maximum would double the second one.
/// Between quantiles a and b, the mean of the squares is (a² + ab + b²) / 3.
#[test]
fn no_tail_is_invented() {
    for count in [300, 3_000, 100_000] {
        let samples = samples(count);
        let text = calibrated("pgbench.log", &log(&samples));
        let mut mean = 0.0;
        let mut squares = 0.0;
        for &[(from, a), (to, b)] in quantile_table(&text).array_windows() {
            mean += (to - from) * (a + b) / 2.0;
            squares += (to - from) * (a * a + a * b + b * b) / 3.0;
        }

        let millis = samples.iter().map(|&nanos| nanos as f64 / 1e6);
        let true_mean = millis.clone().sum::<f64>() / count as f64;
        let true_squares = millis.map(|time| time * time).sum::<f64>() / count as f64;
        assert!(
            (mean / true_mean - 1.0).abs() < 0.02,
            "{count}: mean {mean} for {true_mean}"
        );
        assert!(
            (squares / true_squares - 1.0).abs() < 0.1,
            "{count}: squares {squares} for {true_squares}"
        );
    }
}

/// The share and the time in ms of each `{ at = …, value = "…" }` in a part of a scenario.
fn quantile_table(text: &str) -> Vec<(f64, f64)> {
    let mut points = Vec::new();
    for entry in text.split("at = ").skip(1) {
        let Some((share, rest)) = entry.split_once(", value = \"") else {
            continue;
        };
        let (time, _) = rest.split_once('"').unwrap();
        points.push((share.parse().unwrap(), parse_millis(time)));
    }
    points
}

/// Milliseconds of a time with one unit.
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

fn try_calibrate(name: &str, text: &str) -> Result<Fragment, ReadError> {
    let file = MeasurementFile::read(name, text.as_bytes(), Purpose::Calibration)?;
    fragment(vec![file], &Places::new())
}

/// The part of a scenario for a file. A scenario with replicas at its sites can be loaded.
#[track_caller]
fn calibrated(name: &str, text: &str) -> String {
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
        horizon = '20s'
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

    let folder = Folder::empty()
        .file("measured.toml", &text)
        .file("s.toml", scenario);
    folder.edgelag("check s.toml").run().exits(0);
    text
}
