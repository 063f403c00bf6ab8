//! Random draws follow the distributions that scenarios name.

use edgelag_base::dist::{
    Dist, DistSpec, QuantileSpec, WeightedSpec, standard_exponential, standard_normal,
};
use edgelag_base::math::erfc;
use edgelag_base::{Duration, Probability, RngStream};

/// χ² over the values of `share`, the distribution function, in 1,000 equal parts. Its mean is 999
/// and its standard deviation 44.7; five of them are allowed. Then the test of Kolmogorov and
/// Smirnov at the ends of the parts: the largest difference times the root of the number of draws
/// exceeds 2.2 with a probability of 2 exp(−2 · 2.2²), 1 in 8,000.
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

/// The distribution function of the normal distribution.
fn normal_cdf(z: f64) -> f64 {
    erfc(-z / 2f64.sqrt()) / 2.0
}

/// Compares a distribution of times with its distribution function, whose unit is [`units`].
fn assert_durations_fit(spec: DistSpec<Duration>, cdf: impl Fn(f64) -> f64) {
    let name = format!("{spec:?}");
    let dist = Dist::new(spec).unwrap();
    let mut rng = RngStream::for_trial(2, 0).named(&name).rng();
    let unit = units(1.0).as_nanos() as f64;
    assert_fits(&name, cdf, || {
        dist.sample(&mut rng).as_nanos() as f64 / unit
    });
}

/// Long times, so that rounding to whole nanoseconds does not matter.
fn units(count: f64) -> Duration {
    Duration::from_nanos_f64(count * 1e12)
}

/// The distribution functions are those of any textbook, with the standard library's mathematics.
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

    // With shape 3 and mean 1, 3 x is the sum of three exponential values.
    let erlang = DistSpec::Gamma {
        shape: 3.0,
        mean: unit,
    };
    assert_durations_fit(erlang, |x| {
        1.0 - (-3.0 * x).exp() * (1.0 + 3.0 * x + 4.5 * x * x)
    });

    // With shape 1/2, x is the square of a normal value.
    let chi_square = DistSpec::Gamma {
        shape: 0.5,
        mean: unit,
    };
    assert_durations_fit(chi_square, |x| 2.0 * normal_cdf(x.sqrt()) - 1.0);
}

/// The same for distributions with limits or with several parts.
#[test]
#[ignore = "slow"]
fn bounded_and_composite_distributions_fit_cdf() {
    let [one, two, three] = [1.0, 2.0, 3.0].map(units);
    let uniform = DistSpec::Uniform {
        min: one,
        max: three,
    };
    assert_durations_fit(uniform, |x| (x - 1.0) / 2.0);

    // Without the values below 0.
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
