//! The k-th fastest of several independent round trips.

use edgelag_core::base::math::exp;

/// Steps of numeric integration. The error is far below that of any simulation.
const STEPS: u32 = 20_000;
/// Integration ends after this many times the longer mean.
const MEANS: f64 = 60.0;

/// A request and its answer, with independent exponential delays that have these means.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct RoundTrip(pub(super) [f64; 2]);

impl RoundTrip {
    /// The probability that the answer has arrived by this time.
    pub(super) fn arrived(self, time: f64) -> f64 {
        let [a, b] = self.0;
        // Equal means are the limit of different ones.
        let b = if (a / b - 1.0).abs() < 1e-7 {
            b * (1.0 + 1e-7)
        } else {
            b
        };
        1.0 - (a * exp(-time / a) - b * exp(-time / b)) / (a - b)
    }

    /// The time at which practically all answers have arrived.
    pub(super) fn end(self) -> f64 {
        self.0[0].max(self.0[1]) * MEANS
    }

    /// The probability that at least k of n answers have arrived.
    pub(super) fn have_arrived(self, k: u16, n: u16, time: f64) -> f64 {
        let arrived = self.arrived(time);
        let exactly = |count: u16| {
            binomial(n, count) * power(arrived, count) * power(1.0 - arrived, n - count)
        };
        (k..=n).map(exactly).sum()
    }

    /// The mean time until k of n answers have arrived.
    pub(super) fn mean(self, k: u16, n: u16) -> f64 {
        integral(self.end(), |time| 1.0 - self.have_arrived(k, n, time))
    }

    /// The time until which k of n answers have arrived with this probability.
    pub(super) fn quantile(self, k: u16, n: u16, probability: f64) -> f64 {
        let (mut low, mut high) = (0.0, self.end());
        for _ in 0..60 {
            let middle = f64::midpoint(low, high);
            if self.have_arrived(k, n, middle) < probability {
                low = middle;
            } else {
                high = middle;
            }
        }
        high
    }
}

/// The integral from 0 to `end`, by Simpson's rule.
pub(super) fn integral(end: f64, function: impl Fn(f64) -> f64) -> f64 {
    let step = end / f64::from(STEPS);
    let weighted = (0..=STEPS).map(|at| {
        let weight = if at == 0 || at == STEPS {
            1.0
        } else {
            f64::from(2 + 2 * (at % 2))
        };
        weight * function(f64::from(at) * step)
    });
    weighted.sum::<f64>() * step / 3.0
}

/// The number of ways to choose `k` of `n`.
pub(super) fn binomial(n: u16, k: u16) -> f64 {
    (0..k)
        .map(|at| f64::from(n - at) / f64::from(at + 1))
        .product()
}

/// A power with a whole exponent.
pub(super) fn power(base: f64, exponent: u16) -> f64 {
    (0..exponent).map(|_| base).product()
}
