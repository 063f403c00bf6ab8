//! The k-th fastest of several independent round trips.

use edgelag_base::math::exp;

/// A request and its response, with independent exponential delays.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct RoundTrip {
    /// The mean delay of the request, in seconds.
    pub(super) request: f64,
    /// The mean delay of the response, in seconds.
    pub(super) response: f64,
}

impl RoundTrip {
    /// The probability that the response has arrived by this time.
    pub(super) fn cdf(self, time: f64) -> f64 {
        let a = self.request;
        let b = if nearly_equal(a, self.response) {
            perturb(self.response)
        } else {
            self.response
        };
        1.0 - (a * exp(-time / a) - b * exp(-time / b)) / (a - b)
    }

    /// The time by which practically all responses have arrived, where integrals can end.
    pub(super) fn upper_bound(self) -> f64 {
        const MEAN_MULTIPLIER: f64 = 60.0;

        self.request.max(self.response) * MEAN_MULTIPLIER
    }
}

/// The time until `k` of `n` round trips that start together have ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct KthFastest {
    pub(super) k: u16,
    pub(super) n: u16,
    pub(super) round_trip: RoundTrip,
}

impl KthFastest {
    /// The probability that at least `k` responses have arrived by this time.
    pub(super) fn cdf(self, time: f64) -> f64 {
        let p = self.round_trip.cdf(time);

        let mut probability = 0.0;
        for count in self.k..=self.n {
            probability +=
                binomial(self.n, count) * power(p, count) * power(1.0 - p, self.n - count);
        }
        probability
    }

    pub(super) fn mean(self) -> f64 {
        integrate(self.round_trip.upper_bound(), |time| 1.0 - self.cdf(time))
    }

    /// The inverse of [`KthFastest::cdf`], by bisection.
    pub(super) fn quantile(self, q: f64) -> f64 {
        const ITERATIONS: u32 = 60;

        let mut low = 0.0;
        let mut high = self.round_trip.upper_bound();
        for _ in 0..ITERATIONS {
            let middle = f64::midpoint(low, high);
            if self.cdf(middle) < q {
                low = middle;
            } else {
                high = middle;
            }
        }
        high
    }
}

/// Formulas for two exponential delays divide by the difference of their parameters. Equal ones are
/// the limit of different ones, so they are moved apart by this ratio.
const MIN_RELATIVE_DIFFERENCE: f64 = 1e-7;

/// Whether two parameters are too close to divide by their difference.
pub(super) fn nearly_equal(a: f64, b: f64) -> bool {
    (a / b - 1.0).abs() < MIN_RELATIVE_DIFFERENCE
}

/// A parameter that is just far enough from this one.
pub(super) fn perturb(parameter: f64) -> f64 {
    parameter * (1.0 + MIN_RELATIVE_DIFFERENCE)
}

/// The integral from 0 to `end`, by Simpson's rule.
pub(super) fn integrate(end: f64, function: impl Fn(f64) -> f64) -> f64 {
    /// With this many steps, the error is far below that of any simulation.
    const STEPS: u32 = 20_000;

    let width = end / f64::from(STEPS);
    let mut sum = 0.0;
    for step in 0..=STEPS {
        let weight = match step {
            0 | STEPS => 1.0,
            _ if step % 2 == 1 => 4.0,
            _ => 2.0,
        };
        sum += weight * function(f64::from(step) * width);
    }
    sum * width / 3.0
}

/// The number of ways to choose `k` of `n`.
pub(super) fn binomial(n: u16, k: u16) -> f64 {
    (0..k)
        .map(|i| f64::from(n - i) / f64::from(i + 1))
        .product()
}

/// Unlike `f64::powi`, whose precision is unspecified, this gives the same bits in every build.
pub(super) fn power(base: f64, exponent: u16) -> f64 {
    (0..exponent).map(|_| base).product()
}
