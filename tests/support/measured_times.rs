//! Synthetic latency samples and logs, drawn from a known bimodal, heavy-tailed distribution.

use edgelag_base::dist::{Dist, DistSpec, WeightedSpec};
use edgelag_base::{Duration, RngStream};

/// One log-normal component of the latency mixture. `median` is in milliseconds.
pub struct MixtureComponent {
    pub weight: f64,
    pub median: f64,
    pub sigma: f64,
}

/// The mixture's two log-normal modes. The remaining weight goes to a heavy Pareto tail.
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

/// Draws `count` latencies, in nanoseconds, from a log-normal and Pareto mixture.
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

/// Renders `samples` as a pgbench log with one transaction every 10 ms.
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
