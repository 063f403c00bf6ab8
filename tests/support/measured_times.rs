//! Times from a known distribution with two humps and a heavy tail, and their log.

use edgelag_base::dist::{Dist, DistSpec, WeightedSpec};
use edgelag_base::{Duration, RngStream};

/// A log-normal part of the distribution of the measured times. Times are in ms.
pub struct Hump {
    pub weight: f64,
    pub median: f64,
    pub sigma: f64,
}

/// The distribution has two humps, and a heavy tail with a Pareto distribution.
pub const HUMPS: [Hump; 2] = [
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
pub const TAIL_WEIGHT: f64 = 0.02;
pub const TAIL_MIN: f64 = 140.0;
pub const TAIL_SHAPE: f64 = 2.5;

/// Samples of the distribution in nanoseconds.
pub fn samples(count: usize) -> Vec<u64> {
    let mut parts = Vec::new();
    for Hump {
        weight,
        median,
        sigma,
    } in HUMPS
    {
        let median = Duration::from_millis_f64(median);
        let of = Dist::new(DistSpec::Lognormal { median, sigma }).unwrap();
        parts.push(WeightedSpec { weight, of });
    }
    let tail = DistSpec::Pareto {
        min: Duration::from_millis_f64(TAIL_MIN),
        shape: TAIL_SHAPE,
    };
    parts.push(WeightedSpec {
        weight: TAIL_WEIGHT,
        of: Dist::new(tail).unwrap(),
    });

    let distribution = Dist::new(DistSpec::Mixture(parts)).unwrap();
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
