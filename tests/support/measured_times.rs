//! Times from a known distribution with two humps and a heavy tail, and their log.

use edgelag_base::dist::{Dist, DistSpec, WeightedSpec};
use edgelag_base::{Duration, RngStream};

/// A log-normal part of the distribution of the measured times. Times are in ms.
pub struct MixtureComponent {
    pub weight: f64,
    pub median: f64,
    pub sigma: f64,
}

/// The distribution has two humps, and a heavy tail with a Pareto distribution.
pub const MODES: [MixtureComponent; 2] = [
    MixtureComponent {
        weight: 0.8,
        median: 10.0,
        sigma: 0.25,
    },
    MixtureComponent {
        weight: 0.18,
        median: 90.0,
        sigma: 0.12,
    },
];
pub const TAIL_WEIGHT: f64 = 0.02;
pub const TAIL_MIN: f64 = 140.0;
pub const TAIL_SHAPE: f64 = 2.5;

/// Samples of the distribution in nanoseconds.
pub fn samples(count: usize) -> Vec<u64> {
    let mut components = Vec::new();
    for MixtureComponent {
        weight,
        median,
        sigma,
    } in MODES
    {
        let median = Duration::from_millis_f64(median);
        let dist = Dist::new(DistSpec::Lognormal { median, sigma }).unwrap();
        components.push(WeightedSpec { weight, of: dist });
    }
    let tail = DistSpec::Pareto {
        min: Duration::from_millis_f64(TAIL_MIN),
        shape: TAIL_SHAPE,
    };
    components.push(WeightedSpec {
        weight: TAIL_WEIGHT,
        of: Dist::new(tail).unwrap(),
    });

    let distribution = Dist::new(DistSpec::Mixture(components)).unwrap();
    let mut rng = RngStream::for_trial(5, 0).rng();
    (0..count)
        .map(|_| distribution.sample(&mut rng).as_nanos())
        .collect()
}

/// A log of pgbench with one transaction each 10 ms.
pub fn log(samples: &[u64]) -> String {
    let mut log = String::new();
    for (number, nanos) in samples.iter().enumerate() {
        let latency_micros = nanos / 1000;
        let second = 1_800_000_000 + number / 100;
        let micros = number % 100 * 10_000;
        log += &format!("0 {number} {latency_micros} 0 {second} {micros}\n");
    }
    log
}
