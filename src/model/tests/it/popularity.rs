//! Tests that sampled keys follow the configured popularity distribution.

use edgelag_base::{Duration, Probability, RngStream, Time};
use edgelag_model::workload::PopularitySpec;

/// Runs a χ² goodness-of-fit test on ten million draws. With n keys, rank i has probability i^-s /
/// (1 + 2^-s + … + n^-s). Adjacent ranks share a bin until its expected count reaches 1,000.
#[test]
fn keys_follow_zipf_distribution() {
    const DRAWS: u32 = 10_000_000;
    let mut rng = RngStream::for_trial(5, 0).rng();
    for (count, exponent) in [(10u32, 1.0), (1_000, 0.8), (1_000_000, 0.99)] {
        let popularity = PopularitySpec::Zipf(exponent).for_key_count(count).unwrap();
        let mut counts = vec![0u32; count as usize];
        for _ in 0..DRAWS {
            counts[popularity.sample(Time::ZERO, &mut rng)] += 1;
        }

        let weight = |rank: u32| f64::from(rank).powf(-exponent);
        let total: f64 = (1..=count).map(weight).sum();
        let mut chi_square = 0.0;
        let mut bins: f64 = 0.0;
        let mut observed_in_bin = 0.0;
        let mut expected_in_bin = 0.0;
        for (rank, observed) in (1..).zip(counts) {
            observed_in_bin += f64::from(observed);
            expected_in_bin += f64::from(DRAWS) * weight(rank) / total;
            if expected_in_bin >= 1_000.0 {
                chi_square += (observed_in_bin - expected_in_bin).powi(2) / expected_in_bin;
                bins += 1.0;
                observed_in_bin = 0.0;
                expected_in_bin = 0.0;
            }
        }

        let degrees_of_freedom = bins - 1.0;
        let z_score = (chi_square - degrees_of_freedom) / (2.0 * degrees_of_freedom).sqrt();
        assert!(
            z_score.abs() < 5.0,
            "{count} keys, s = {exponent}: {chi_square} for {degrees_of_freedom}"
        );
    }
}

#[test]
fn hot_spot_covering_all_keys_is_uniform() {
    let distinct = |spec: PopularitySpec| {
        spec.for_key_count(100)
            .unwrap()
            .expected_distinct(50.0, Duration::ZERO)
    };
    let hot_spot = PopularitySpec::HotSpot {
        keys: Probability::ONE,
        operations: Probability::ZERO,
    };
    assert_eq!(distinct(hot_spot), distinct(PopularitySpec::Uniform));
}
