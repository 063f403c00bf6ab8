//! Compares the sampled keys with the theoretical distributions.

use super::*;
use crate::base::{Span, Time};

const N: u32 = 200_000;

/// The share of samples for each key.
fn shares(text: &str, now: Time) -> Vec<f64> {
    let keys: Keys = toml::from_str(text).unwrap();
    let mut rng = RngStream::of_trial(2, 0).rng();
    let mut counts = vec![0u32; keys.count()];
    (0..N).for_each(|_| counts[keys.popularity().sample(now, &mut rng).index()] += 1);
    counts
        .iter()
        .map(|&count| f64::from(count) / f64::from(N))
        .collect()
}

/// Tolerance: four standard deviations of a share p over N samples.
fn assert_close(actual: f64, p: f64) {
    let sd = (p * (1.0 - p) / f64::from(N)).sqrt();
    assert!((actual - p).abs() <= 4.0 * sd, "{actual} for {p}");
}

/// Tolerance: five standard deviations; each key contributes a variance of at most 1/4.
#[test]
fn the_number_of_distinct_keys_matches_the_prediction() {
    for text in [
        "count = 3_000",
        "count = 3_000\npopularity.zipf = 0.99",
        "count = 50_000\npopularity.zipf = 0.7",
        "count = 3_000\npopularity.hot-spot = { keys = 0.01, operations = 0.5 }",
    ] {
        let keys: Keys = toml::from_str(text).unwrap();
        let mut rng = RngStream::of_trial(3, 0).rng();
        let samples = (0..5_000).map(|_| keys.popularity().sample(Time::ZERO, &mut rng));
        let actual = samples.collect::<std::collections::BTreeSet<_>>().len() as f64;
        let predicted = keys.popularity().distinct(5_000.0, Span::ZERO);
        assert!(
            (actual - predicted).abs() < 2.5 * predicted.sqrt(),
            "{actual} for {predicted}: {text}"
        );
    }
}

/// Two of ten keys receive 90 %: 45 % each, and 1.25 % for each other key.
#[test]
fn a_hot_spot_gets_its_share() {
    let text = "count = 10\npopularity.hot-spot = { keys = '20%', operations = '90%' }";
    let shares = shares(text, Time::ZERO);
    shares[..2]
        .iter()
        .for_each(|&share| assert_close(share, 0.45));
    shares[2..]
        .iter()
        .for_each(|&share| assert_close(share, 0.0125));
}

/// After 6 s with a new key every second, key 6 is the newest of ten and the most popular; key 5
/// receives half as much.
#[test]
fn the_latest_keys_are_the_most_popular() {
    let text = "count = 10\npopularity.latest = { zipf = 1.0, every = '1s' }";
    let shares = shares(text, Time::ZERO + Span::from_nanos(6_500_000_000));
    let harmonic: f64 = (1..=10).map(|i| 1.0 / f64::from(i)).sum();
    assert_close(shares[6], 1.0 / harmonic);
    assert_close(shares[5], 0.5 / harmonic);
    assert_close(shares[7], 0.1 / harmonic);
}

/// By hand: 1, 1/2 and 1/3 of 11/6; two of four keys with 90 %.
#[test]
fn the_share_of_each_key_matches_the_distribution() {
    for (text, expected) in [
        ("count = 4", vec![0.25; 4]),
        (
            "count = 3\npopularity.zipf = 1.0",
            vec![6.0 / 11.0, 3.0 / 11.0, 2.0 / 11.0],
        ),
        (
            "count = 4\npopularity.hot-spot = { keys = '50%', operations = '90%' }",
            vec![0.45, 0.45, 0.05, 0.05],
        ),
    ] {
        let keys: Keys = toml::from_str(text).unwrap();
        for (key, expected) in (0..).zip(expected) {
            assert!(
                (keys.popularity().share(KeyId(key), Time::ZERO) - expected).abs() < 1e-15,
                "{text}: {key}"
            );
        }
    }
}

/// If popularity changes, shares per key agree with samples. This also holds before time zero: at
/// -3.5 s the newest key is the same as at 6.5 s, ten keys later.
#[test]
fn the_share_of_each_key_matches_the_samples() {
    let text = "count = 10\npopularity.latest = { zipf = 1.0, every = '1s' }";
    let keys: Keys = toml::from_str(text).unwrap();
    let later = Time::ZERO + Span::from_nanos(6_500_000_000);
    for now in [later, later.before(Span::from_nanos(10_000_000_000))] {
        let shares = shares(text, now);
        (0..10).for_each(|key| {
            assert_close(
                shares[key as usize],
                keys.popularity().share(KeyId(key), now),
            );
        });
    }
}

/// By hand: 1 + 1/2 of 25/12; two of four hot keys with 90 %, then a third key with 5 %. The long
/// distribution is summed directly.
#[test]
fn the_hottest_keys_have_their_share() {
    let share = |text: &str, keys: f64| {
        toml::from_str::<Keys>(text)
            .unwrap()
            .popularity()
            .share_of_hottest(keys)
            .unwrap()
    };
    assert!((share("count = 4\npopularity.zipf = 1.0", 0.5) - 18.0 / 25.0).abs() < 1e-12);
    assert!((share("count = 200", 0.01) - 0.01).abs() < 1e-12);
    let hot_spot = "count = 4\npopularity.hot-spot = { keys = '50%', operations = '90%' }";
    assert!((share(hot_spot, 0.25) - 0.45).abs() < 1e-12);
    assert!((share(hot_spot, 0.75) - 0.95).abs() < 1e-12);
    let total = |ranks: u32| {
        (1..=ranks)
            .rev()
            .map(|i| f64::from(i).powf(-0.9))
            .sum::<f64>()
    };
    let long = share("count = 1_000_000\npopularity.zipf = 0.9", 0.01);
    assert!(
        (long - total(10_000) / total(1_000_000)).abs() < 1e-9,
        "{long}"
    );
}

#[test]
fn a_share_of_the_keys_exists_at_first() {
    let keys: Keys = toml::from_str("count = 10_000\nexisting = '30%'").unwrap();
    let rng_stream = RngStream::of_trial(3, 0);
    let existing = (0..10_000)
        .filter(|&key| keys.exists(KeyId(key), rng_stream))
        .count();
    // 3,000 ± 4 · √(10,000 · 0.3 · 0.7)
    assert!((2_817..=3_183).contains(&existing), "{existing}");
}
