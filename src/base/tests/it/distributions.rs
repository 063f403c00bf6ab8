//! Goodness-of-fit tests for the distributions available in scenarios.

use edgelag_base::dist::{
    Dist, DistSpec, QuantileSpec, WeightedSpec, standard_exponential, standard_normal,
};
use edgelag_base::math::erfc;
use edgelag_base::{Duration, Probability, RngStream};

/// Asserts that samples from `draw` fit `cdf`, using two tests over 1,000 equiprobable bins.
///
/// - Chi-squared: the statistic must be within five standard deviations (5 × 44.7) of its mean,
///   999.
/// - Kolmogorov-Smirnov, at the bin edges: √n times the largest CDF error must be below 2.2. A
///   correct sampler fails with probability 2 exp(−2 · 2.2²), or 1 in 8,000.
fn assert_fits(name: &str, cdf: impl Fn(f64) -> f64, mut draw: impl FnMut() -> f64) {
    const BINS: usize = 1_000;
    const DRAWS: u32 = 10_000_000;

    let mut counts = vec![0u32; BINS];
    for _ in 0..DRAWS {
        let bin = (cdf(draw()) * BINS as f64) as usize;
        counts[bin.min(BINS - 1)] += 1;
    }

    let expected = f64::from(DRAWS) / BINS as f64;
    let mut chi_square = 0.0;
    let mut cumulative_excess: f64 = 0.0;
    let mut largest_excess: f64 = 0.0;
    for count in counts {
        let excess = f64::from(count) - expected;
        chi_square += excess * excess / expected;
        cumulative_excess += excess;
        largest_excess = largest_excess.max(cumulative_excess.abs());
    }

    assert!(
        (chi_square - 999.0).abs() < 5.0 * 44.7,
        "{name}: {chi_square}"
    );
    let distance = largest_excess / f64::from(DRAWS).sqrt();
    assert!(distance < 2.2, "{name}: {distance}");
}

/// Evaluates the standard normal CDF.
fn normal_cdf(z: f64) -> f64 {
    erfc(-z / 2f64.sqrt()) / 2.0
}

/// Asserts that durations sampled from `spec` fit `cdf`, which takes its argument in [`units`].
fn assert_durations_fit(spec: DistSpec<Duration>, cdf: impl Fn(f64) -> f64) {
    let name = format!("{spec:?}");
    let dist = Dist::new(spec).unwrap();
    let mut rng = RngStream::for_trial(2, 0).named(&name).rng();
    let unit = units(1.0).as_nanos() as f64;
    assert_fits(&name, cdf, || {
        dist.sample(&mut rng).as_nanos() as f64 / unit
    });
}

/// Returns `count` × 1,000 s. The large unit makes nanosecond rounding negligible.
fn units(count: f64) -> Duration {
    Duration::from_nanos_f64(count * 1e12)
}

/// Checks samples against textbook CDFs, evaluated with `std` math functions.
#[test]
#[ignore = "slow"]
fn basic_distributions_fit_cdf() {
    let mut rng = RngStream::for_trial(2, 0).rng();
    assert_fits(
        "exponential",
        |x| -(-x).exp_m1(),
        || standard_exponential(&mut rng),
    );
    assert_fits("normal", normal_cdf, || standard_normal(&mut rng));

    let unit = units(1.0);
    let lognormal = DistSpec::Lognormal {
        median: unit,
        sigma: 0.7,
    };
    assert_durations_fit(lognormal, |x| normal_cdf(x.ln() / 0.7));

    let weibull = DistSpec::Weibull {
        scale: unit,
        shape: 1.7,
    };
    assert_durations_fit(weibull, |x| -(-x.powf(1.7)).exp_m1());

    let pareto = DistSpec::Pareto {
        min: unit,
        shape: 2.5,
    };
    assert_durations_fit(pareto, |x| 1.0 - x.powf(-2.5));

    // For shape 3 and mean 1, 3x is a sum of three standard exponentials (an Erlang distribution).
    let erlang = DistSpec::Gamma {
        shape: 3.0,
        mean: unit,
    };
    assert_durations_fit(erlang, |x| {
        1.0 - (-3.0 * x).exp() * (1.0 + 3.0 * x + 4.5 * x * x)
    });

    // A gamma variate with shape 1/2 and mean 1 is a squared standard normal.
    let chi_square = DistSpec::Gamma {
        shape: 0.5,
        mean: unit,
    };
    assert_durations_fit(chi_square, |x| 2.0 * normal_cdf(x.sqrt()) - 1.0);
}

#[test]
#[ignore = "slow"]
fn bounded_and_composite_distributions_fit_cdf() {
    let [one, two, three] = [1.0, 2.0, 3.0].map(units);
    let uniform = DistSpec::Uniform {
        min: one,
        max: three,
    };
    assert_durations_fit(uniform, |x| (x - 1.0) / 2.0);

    // The normal distribution is truncated at zero.
    let truncated_cdf =
        |x: f64| (normal_cdf(x - 1.0) - normal_cdf(-1.0)) / (1.0 - normal_cdf(-1.0));
    assert_durations_fit(DistSpec::Normal { mean: one, sd: one }, truncated_cdf);

    let exponential = |mean| Dist::new(DistSpec::Exponential { mean }).unwrap();
    let shifted = DistSpec::Shifted {
        by: one,
        rest: Box::new(exponential(one)),
    };
    assert_durations_fit(shifted, |x| -(1.0 - x).exp_m1());

    let component = |weight, mean| WeightedSpec {
        weight,
        of: exponential(mean),
    };
    let mixture = DistSpec::Mixture(vec![component(1.0, one), component(3.0, two)]);
    assert_durations_fit(mixture, |x| {
        1.0 - (-x).exp() / 4.0 - (-x / 2.0).exp() * 0.75
    });

    let point = |at, value| QuantileSpec {
        at: Probability::new(at).unwrap(),
        value,
    };
    let quantiles = DistSpec::Quantiles(vec![
        point(0.0, Duration::ZERO),
        point(0.8, one),
        point(1.0, three),
    ]);
    assert_durations_fit(quantiles, |x| {
        if x < 1.0 {
            0.8 * x
        } else {
            0.8 + (x - 1.0) / 10.0
        }
    });
}
