//! Models quorum latency as an order statistic: the k-th fastest of n independent round trips.

use edgelag_base::math::exp;

/// A round trip whose two legs have independent, exponentially distributed delays.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct RoundTrip {
    /// The mean request delay, in seconds.
    pub(super) request: f64,
    /// The mean response delay, in seconds.
    pub(super) response: f64,
}

impl RoundTrip {
    /// Returns the probability that the response arrives within `time` seconds (the hypoexponential
    /// CDF).
    pub(super) fn cdf(self, time: f64) -> f64 {
        let a = self.request;
        let b = if nearly_equal(a, self.response) {
            perturb(self.response)
        } else {
            self.response
        };
        1.0 - (a * exp(-time / a) - b * exp(-time / b)) / (a - b)
    }

    /// Returns a time beyond which the tail probability is negligible, for use as an integration
    /// limit.
    pub(super) fn upper_bound(self) -> f64 {
        const MEAN_MULTIPLIER: f64 = 60.0;

        self.request.max(self.response) * MEAN_MULTIPLIER
    }
}

/// The distribution of the time until `k` of `n` parallel round trips complete.
#[derive(Clone, Copy, Debug)]
pub(super) struct KthFastest {
    pub(super) k: u16,
    pub(super) n: u16,
    pub(super) round_trip: RoundTrip,
}

impl KthFastest {
    /// Returns the probability that at least `k` responses arrive within `time` seconds.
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

    /// Inverts [`KthFastest::cdf`] by bisection.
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

/// The relative perturbation applied to nearly equal exponential parameters. The formulas divide by
/// the parameters' difference, but the singularity is removable, so a small offset approximates the
/// limit.
const MIN_RELATIVE_DIFFERENCE: f64 = 1e-7;

/// Returns whether `a` and `b` are too close to safely divide by their difference.
pub(super) fn nearly_equal(a: f64, b: f64) -> bool {
    (a / b - 1.0).abs() < MIN_RELATIVE_DIFFERENCE
}

/// Perturbs `parameter` just enough to avoid dividing by a near-zero difference.
pub(super) fn perturb(parameter: f64) -> f64 {
    parameter * (1.0 + MIN_RELATIVE_DIFFERENCE)
}

/// Integrates `function` over `[0, end]` using Simpson's rule.
pub(super) fn integrate(end: f64, function: impl Fn(f64) -> f64) -> f64 {
    /// This step count keeps the integration error far below any simulation's sampling error.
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

/// Returns the binomial coefficient, `n` choose `k`.
pub(super) fn binomial(n: u16, k: u16) -> f64 {
    (0..k)
        .map(|i| f64::from(n - i) / f64::from(i + 1))
        .product()
}

/// Raises `base` to `exponent` by repeated multiplication. The result is bit-identical across
/// builds, which `f64::powi` doesn't guarantee.
pub(super) fn power(base: f64, exponent: u16) -> f64 {
    (0..exponent).map(|_| base).product()
}
