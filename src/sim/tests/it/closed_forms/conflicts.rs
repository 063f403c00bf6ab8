//! Checks lost updates and last-writer-wins conflicts against closed forms.

use rand::RngExt;

use edgelag_base::{Duration, LocationIx, RngStream, Time};
use edgelag_model::conflicts::{Clocks, ConflictsSpec};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, agrees, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

use super::blind_updates;

/// The probability that another update commits during the D = 0.3 s between an update's read and
/// its commit: 1 − exp(−LD), for L = 2 updates/s.
const CONFLICT_PROBABILITY: f64 = 0.451_188_363_905_973_6;

/// Builds a scenario in which clients increment one counter by read-modify-write, taking 0.3 s from
/// read to commit.
fn counter_scenario(duration: &str, arrivals: &str) -> ScenarioText {
    scenario()
        .seed(8)
        .times("100s", duration)
        .network("legs.write_request.constant = '300ms'")
        .replicas("here", "quorum = { r = 1, w = 1 }")
        .clients(
            "users",
            "here",
            &format!("arrivals.{arrivals}, mix.update = 1"),
        )
}

/// Returns the fraction of increments reflected in the counter's final value.
fn kept_updates(result: &CaseResult) -> IntervalEstimate {
    result.fraction(|counters| counters.updates_kept.as_fraction())
}

/// Read-modify-write updates arrive at L = 2/s and take D = 0.3 s from read to commit. Each is
/// blindly overwritten with probability 1 − exp(−LD), and 1/(1 + LD) of the increments survive.
#[test]
#[ignore = "slow"]
fn open_loop_loses_concurrent_updates() {
    let result = run(&counter_scenario("100000s", "poisson = '2/s'").text());
    let overwritten = result.fraction(|counters| {
        (
            counters.all.updates.overwritten,
            counters.all.updates.committed,
        )
    });
    agrees("blind", blind_updates(&result), CONFLICT_PROBABILITY);
    agrees("overwritten", overwritten, CONFLICT_PROBABILITY);
    agrees("kept", kept_updates(&result), 0.625);
}

/// Think time between an update's read and write opens a race window (D = 0.3 s), just as network
/// delay does. Think time must not count toward latency or timeouts.
#[test]
#[ignore = "slow"]
fn updates_are_lost_while_clients_think() {
    let result = run(r#"
        seed = 8
        trials = 20
        warmup = "100s"
        duration = "100000s"
        locations.own.here = {}
        network.legs.write_request.constant = "1ms"
        [namespace.store]
        keys.count = 1
        replicas = ["here"]
        replication.quorum = { r = 1, w = 1 }
        visibility = { delays = [], writes = 0 }
        [client.users]
        at = "here"
        namespace = "store"
        arrivals.poisson = "2/s"
        mix.update = 1
        think = "299ms"
        timeout = "100ms"
        "#);

    agrees("blind", blind_updates(&result), CONFLICT_PROBABILITY);
    agrees("kept", kept_updates(&result), 0.625);

    let latency = result.metric("update", "latency", "p99").value;
    assert!((latency / 0.001 - 1.0).abs() < 0.002, "{latency}");
    assert_eq!(result.availability("update").value, 1.0);
}

/// Two closed-loop clients update one counter, with a mean think time of 0.5 s (λ = 2) and D = 0.3
/// s from read to commit. An update must miss the other client's commit with probability λD/(1 +
/// λD).
#[test]
#[ignore = "slow"]
fn closed_loop_loses_concurrent_updates() {
    let result =
        run(&counter_scenario("60000s", "closed = { clients = 2, think = '500ms' }").text());
    agrees("blind", blind_updates(&result), 0.375);
}

/// Asserts that clock skew inverts the timestamps of two writes at different nodes with probability
/// `expected`. Clock offsets are resampled for each pair of writes.
#[track_caller]
fn assert_inversion_rate(skew: &str, gap_nanos: impl Fn(RngStream) -> u64, expected: f64) {
    const PAIRS: u32 = 400_000;
    let spec: ConflictsSpec =
        toml::from_str(&format!("clock.skew = {skew}")).expect("it is a rule");
    let duration = Time::ZERO + Duration::from_secs(10);
    let [here, there] = [LocationIx(0), LocationIx(1)];

    let mut inversions = 0;
    for pair in 0..PAIRS {
        let rng_stream = RngStream::for_trial(9, 0).substream(pair.into());
        let offsets = [rng_stream.named("a"), rng_stream.named("b")].into_iter();
        let mut clocks = Clocks::new(&spec, offsets, Time::ZERO, duration, std::iter::empty())
            .expect("they order writes");

        let first = Time::ZERO + Duration::from_secs(5);
        let second = first + Duration::from_nanos(gap_nanos(rng_stream));
        inversions +=
            u32::from(clocks.stamp(here, here, first) > clocks.stamp(there, there, second));
    }

    // The pairs are independent, so the binomial standard error applies. Rounding timestamps to
    // microseconds has a negligible effect.
    let actual = f64::from(inversions) / f64::from(PAIRS);
    let std_error = (expected * (1.0 - expected) / f64::from(PAIRS)).sqrt();
    assert!(
        (actual - expected).abs() < 4.0 * std_error,
        "{actual} for {expected}"
    );
}

/// Checks the probability that clock skew reverses two writes' timestamps:
/// - Gap g = 10 ms, normal offsets with σ = 5 ms: Φ(−g/(σ√2)).
/// - Gap g = 10 ms, uniform offsets up to ε = 8 ms: (1 − g/2ε)²/2.
/// - Exponential gap with mean 1/μ = 20 ms, σ = 5 ms: 1/2 − exp(μ²s²/2)Φ(−μs), where s = σ√2.
#[test]
#[ignore = "slow"]
fn clock_skew_inverts_timestamps() {
    let exponential =
        |rng_stream: RngStream| (-20e6 * (1.0 - rng_stream.rng().random::<f64>()).ln()) as u64;
    let fixed = |_| 10_000_000;

    assert_inversion_rate("{ normal = '5ms' }", fixed, 0.078_649_603_525_142_58);
    assert_inversion_rate("{ uniform = '8ms' }", fixed, 0.070_312_5);
    assert_inversion_rate("{ normal = '5ms' }", exponential, 0.114_826_726_134_501_57);
}

fn superseded_writes(rule: &str, rtt: &str) -> u64 {
    let text = scenario()
        .times("0s", "100s")
        .network(&format!("rtt.constant = '{rtt}'"))
        .replicas("a b c", "multi-primary = {}")
        .with(&format!("conflicts.{rule}.skew.uniform = '50ms'"))
        .visibility("")
        .clients(
            "users",
            "a b c",
            "arrivals.poisson = '3/s', mix = { read = 1, write = 1 }",
        );
    let result = run(&text.text());
    result
        .per_trial(|counters| counters.superseded.hits)
        .sum::<u64>()
}

/// Three locations write one key with clock offsets of up to 50 ms. With physical clocks, a new
/// write can lose to an older one. A hybrid logical clock advances past every timestamp it
/// receives, so a write never loses to one that its node has already seen.
#[test]
fn hybrid_clocks_preserve_causal_order() {
    assert!(superseded_writes("clock", "0s") > 0);
    assert_eq!(superseded_writes("hybrid-clock", "0s"), 0);
    assert!(superseded_writes("hybrid-clock", "100ms") > 0);
}
