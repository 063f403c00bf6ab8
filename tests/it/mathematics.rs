//! The program's own mathematical functions and random numbers.

use edgelag_core::base::math::{cos_of_turns, erfc, exp, ln, power_of_ten};
use edgelag_core::base::{Probability, RngStream, Span, Time};
use edgelag_core::dist::{
    Dist, DistSpec, QuantileSpec, WeightedSpec, poisson, standard_exponential, standard_normal,
};
use edgelag_core::model::workload::PopularitySpec;

/// For each function, the 40 points with the largest errors among 200,000 to 300,000 over its whole
/// range, and 40 others. Computed with mpmath 1.3 and 40 digits: x, the nearest number to the
/// result, and the rest in units in the last place (for the cosine, in units of 2⁻⁵³).
const VALUES: &str = include_str!("mathematics/values.csv");

#[test]
fn functions_have_the_stated_errors() {
    let mut found = 0;
    for row in VALUES.lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        let [x, value, rest] = [1, 2, 3].map(|at| cells[at].parse::<f64>().unwrap());
        let unit = value.abs().next_up() - value.abs();
        let (result, unit, bound) = match cells[0] {
            "exp" => (exp(x), unit, 0.6),
            "ln" => (ln(x), unit, 1.1),
            "cos_of_turns" => (cos_of_turns(x), f64::EPSILON / 2.0, 4.0),
            other => panic!("no function {other}"),
        };
        let error = ((result - value) / unit - rest).abs();
        assert!(error < bound, "{row}: {result:?} is wrong by {error} units");
        found += 1;
    }
    assert_eq!(found, 240);
}

/// Limits of the definitions.
#[test]
fn functions_are_exact_where_they_must_be() {
    assert_eq!(
        [exp(0.0), exp(f64::NEG_INFINITY), exp(f64::INFINITY)],
        [1.0, 0.0, f64::INFINITY]
    );
    assert_eq!(
        [ln(1.0), ln(0.0), ln(f64::INFINITY)],
        [0.0, f64::NEG_INFINITY, f64::INFINITY]
    );
    assert!(ln(-1.0).is_nan() && ln(f64::NAN).is_nan() && exp(f64::NAN).is_nan());
    assert_eq!(
        [
            cos_of_turns(0.25),
            cos_of_turns(-7.75),
            cos_of_turns(1e9 + 0.75)
        ],
        [0.0; 3]
    );
    for k in -22..=22 {
        assert_eq!(power_of_ten(k), format!("1e{k}").parse::<f64>().unwrap());
    }
}

/// The compiler evaluates constants with its own implementation of IEEE 754, in software. Its bits
/// are the same.
#[test]
fn results_follow_the_standard_for_floating_point_numbers() {
    const fn checksum(from: f64) -> u64 {
        let (mut sum, mut x) = (0u64, from);
        while x < 700.0 {
            sum = sum.rotate_left(7) ^ exp(x).to_bits();
            sum = sum.rotate_left(7) ^ ln(x.abs()).to_bits();
            sum = sum.rotate_left(7) ^ cos_of_turns(x).to_bits();
            x += 0.613;
        }
        sum
    }
    const FROM: f64 = -700.0;
    const AT_COMPILE_TIME: u64 = checksum(FROM);
    assert_eq!(checksum(std::hint::black_box(FROM)), AT_COMPILE_TIME);
}

/// FNV-1a over the bits of 100,000 results of each function, and of as many random numbers. Fixed
/// on 2026-12-20. These bits are the same on every platform, with and without optimisation, and in
/// loops that use vector instructions.
#[test]
fn results_have_the_same_bits_everywhere() {
    let hash = |values: &[f64]| {
        let bytes = values
            .iter()
            .flat_map(|value| value.to_bits().to_le_bytes());
        bytes.fold(0xCBF2_9CE4_8422_2325, |hash: u64, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01B3)
        })
    };
    let points: Vec<f64> = (0..100_000)
        .map(|step| f64::from(step) * 0.013 - 650.0)
        .collect();
    let all = |function: fn(f64) -> f64| points.iter().map(|x| function(*x)).collect::<Vec<f64>>();
    let mut block = points.clone();
    block.iter_mut().for_each(|x| *x = exp(*x));
    assert_eq!(hash(&block), hash(&all(exp)));
    let mut rng = RngStream::of_trial(1, 0).rng();
    let mut draws = |draw: fn(&mut edgelag_core::base::Rng) -> f64| {
        (0..100_000).map(|_| draw(&mut rng)).collect::<Vec<f64>>()
    };
    let hashes = [
        hash(&all(exp)),
        hash(&all(|x| ln(x.abs()))),
        hash(&all(cos_of_turns)),
        hash(&draws(standard_exponential)),
        hash(&draws(standard_normal)),
    ];
    assert_eq!(hashes, HASHES, "{hashes:#X?}");
}

const HASHES: [u64; 5] = [
    0x94E9A013DA293EBF,
    0x40F19F0346563D9D,
    0x8FD7FC1FD814BDB6,
    0xD326643ED753F092,
    0x1E90213BAEDD2725,
];

/// χ² over the values of `share`, the distribution function, in 1,000 equal parts. Its mean is 999
/// and its standard deviation 44.7; five of them are allowed. Then the test of Kolmogorov and
/// Smirnov at the ends of the parts: the largest difference times the root of the number of draws
/// exceeds 2.2 with a probability of 2 exp(−2 · 2.2²), 1 in 8,000.
fn follows(name: &str, share: impl Fn(f64) -> f64, mut draw: impl FnMut() -> f64) {
    const PARTS: usize = 1_000;
    const DRAWS: u32 = 10_000_000;
    let mut counts = vec![0u32; PARTS];
    (0..DRAWS).for_each(|_| counts[((share(draw()) * PARTS as f64) as usize).min(PARTS - 1)] += 1);
    let expected = f64::from(DRAWS) / PARTS as f64;
    let chi_square: f64 = counts
        .iter()
        .map(|count| (f64::from(*count) - expected).powi(2) / expected)
        .sum();
    assert!(
        (chi_square - 999.0).abs() < 5.0 * 44.7,
        "{name}: {chi_square}"
    );
    let mut sum = 0.0;
    let differences = (1..).zip(&counts).map(|(part, count)| {
        sum += f64::from(*count);
        (sum - f64::from(part) * expected).abs()
    });
    let largest = differences.fold(0.0, f64::max) / f64::from(DRAWS).sqrt();
    assert!(largest < 2.2, "{name}: {largest}");
}

/// The distribution function of the normal distribution.
fn normal(z: f64) -> f64 {
    erfc(-z / 2f64.sqrt()) / 2.0
}

/// Compares a distribution of times with its distribution function, whose unit is [`units`].
fn times_follow(spec: DistSpec<Span>, share: impl Fn(f64) -> f64) {
    let (name, dist) = (format!("{spec:?}"), Dist::new(spec).unwrap());
    let mut rng = RngStream::of_trial(2, 0).named(&name).rng();
    let unit = units(1.0).as_nanos() as f64;
    follows(&name, share, || {
        dist.sample(&mut rng).as_nanos() as f64 / unit
    });
}

/// Long times, so that rounding to whole nanoseconds does not matter.
fn units(count: f64) -> Span {
    Span::from_nanos_f64(count * 1e12)
}

/// The distribution functions are those of any textbook, with the standard library's mathematics.
#[test]
#[ignore = "slow: 8 s"]
fn draws_follow_their_distribution() {
    let mut rng = RngStream::of_trial(2, 0).rng();
    follows(
        "exponential",
        |x| -(-x).exp_m1(),
        || standard_exponential(&mut rng),
    );
    follows("normal", normal, || standard_normal(&mut rng));
    let unit = units(1.0);
    times_follow(
        DistSpec::Lognormal {
            median: unit,
            sigma: 0.7,
        },
        |x| normal(x.ln() / 0.7),
    );
    times_follow(
        DistSpec::Weibull {
            scale: unit,
            shape: 1.7,
        },
        |x| -(-x.powf(1.7)).exp_m1(),
    );
    times_follow(
        DistSpec::Pareto {
            min: unit,
            shape: 2.5,
        },
        |x| 1.0 - x.powf(-2.5),
    );
    // With shape 3 and mean 1, 3 x is the sum of three exponential values; with shape 1/2, x is the
    // square of a normal value.
    let three = |x: f64| 1.0 - (-3.0 * x).exp() * (1.0 + 3.0 * x + 4.5 * x * x);
    times_follow(
        DistSpec::Gamma {
            shape: 3.0,
            mean: unit,
        },
        three,
    );
    times_follow(
        DistSpec::Gamma {
            shape: 0.5,
            mean: unit,
        },
        |x| 2.0 * normal(x.sqrt()) - 1.0,
    );
}

/// The same for distributions with limits or with several parts.
#[test]
#[ignore = "slow: 4 s"]
fn draws_of_combined_distributions_follow_them() {
    let [one, two, three] = [1.0, 2.0, 3.0].map(units);
    times_follow(
        DistSpec::Uniform {
            min: one,
            max: three,
        },
        |x| (x - 1.0) / 2.0,
    );
    // Without the values below 0.
    let positive = |x: f64| (normal(x - 1.0) - normal(-1.0)) / (1.0 - normal(-1.0));
    times_follow(DistSpec::Normal { mean: one, sd: one }, positive);
    let exponential = |mean| Dist::new(DistSpec::Exponential { mean }).unwrap();
    let shifted = DistSpec::Shifted {
        by: one,
        rest: Box::new(exponential(one)),
    };
    times_follow(shifted, |x| -(1.0 - x).exp_m1());
    let part = |weight, mean| WeightedSpec {
        weight,
        of: exponential(mean),
    };
    let mixture = DistSpec::Mixture(vec![part(1.0, one), part(3.0, two)]);
    times_follow(mixture, |x| {
        1.0 - (-x).exp() / 4.0 - (-x / 2.0).exp() * 0.75
    });
    let point = |at, value| QuantileSpec {
        at: Probability::new(at).unwrap(),
        value,
    };
    let quantiles = DistSpec::Quantiles(vec![
        point(0.0, Span::ZERO),
        point(0.8, one),
        point(1.0, three),
    ]);
    times_follow(quantiles, |x| {
        if x < 1.0 {
            0.8 * x
        } else {
            0.8 + (x - 1.0) / 10.0
        }
    });
}

/// χ² of ten million keys. The i-th of n keys has the probability i^-s / (1 + 2^-s + … + n^-s).
/// Neighbours are pooled until at least 1,000 are expected.
#[test]
fn keys_follow_the_law_of_zipf() {
    const DRAWS: u32 = 10_000_000;
    let mut rng = RngStream::of_trial(5, 0).rng();
    for (count, exponent) in [(10u32, 1.0), (1_000, 0.8), (1_000_000, 0.99)] {
        let popularity = PopularitySpec::Zipf(exponent).for_key_count(count).unwrap();
        let mut counts = vec![0u32; count as usize];
        (0..DRAWS).for_each(|_| counts[popularity.sample(Time::ZERO, &mut rng).index()] += 1);
        let weight = |rank: u32| f64::from(rank).powf(-exponent);
        let total: f64 = (1..=count).map(weight).sum();
        let (mut chi_square, mut parts, mut pool) = (0.0, 0.0, (0.0, 0.0));
        for (rank, drawn) in (1..).zip(counts) {
            pool = (
                pool.0 + f64::from(drawn),
                pool.1 + f64::from(DRAWS) * weight(rank) / total,
            );
            if pool.1 >= 1_000.0 {
                chi_square += (pool.0 - pool.1).powi(2) / pool.1;
                (parts, pool) = (parts + 1.0, (0.0, 0.0));
            }
        }
        let freedom: f64 = parts - 1.0;
        let off = (chi_square - freedom) / (2.0 * freedom).sqrt();
        assert!(
            off.abs() < 5.0,
            "{count} keys, s = {exponent}: {chi_square} for {freedom}"
        );
    }
}

/// χ² of a million counts, with probabilities from the recurrence `next(k)` = P(k + 1) / P(k).
/// Counts with an expected number below ten are pooled.
fn counts_follow(
    name: &str,
    at_zero: f64,
    next: impl Fn(f64) -> f64,
    mut draw: impl FnMut() -> u64,
) {
    const DRAWS: u32 = 1_000_000;
    let mut counts = vec![0u32; 1_000];
    (0..DRAWS).for_each(|_| counts[draw() as usize] += 1);
    let (mut share, mut chi_square, mut parts) = (at_zero, 0.0, 0.0);
    let mut rest = (f64::from(DRAWS), f64::from(DRAWS));
    let mut add = |count: f64, expected: f64| {
        chi_square += (count - expected).powi(2) / expected;
        parts += 1.0;
    };
    for (k, count) in counts.into_iter().enumerate() {
        let expected = share * f64::from(DRAWS);
        if expected >= 10.0 {
            add(count.into(), expected);
            rest = (rest.0 - f64::from(count), rest.1 - expected);
        }
        share *= next(k as f64);
    }
    if rest.1 >= 1.0 {
        add(rest.0, rest.1);
    }
    let freedom: f64 = parts - 1.0;
    assert!(
        (chi_square - freedom).abs() < 5.0 * (2.0 * freedom).sqrt(),
        "{name}: {chi_square} for {freedom}"
    );
}

#[test]
fn counts_follow_their_distribution() {
    let mut rng = RngStream::of_trial(3, 0).rng();
    for mean in [0.3f64, 1.0, 5.0, 40.0] {
        let name = format!("Poisson {mean}");
        counts_follow(
            &name,
            (-mean).exp(),
            |k| mean / (k + 1.0),
            || poisson(mean, &mut rng),
        );
    }
    assert_eq!(poisson(0.0, &mut rng), 0);
}
