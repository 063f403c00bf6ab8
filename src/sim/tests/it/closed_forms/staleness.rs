//! Checks stale reads from TTL caches and lagging backups against closed-form results.
//!
//! Let T be the TTL, λ the read rate, and μ the write rate. The origin applies writes immediately,
//! so an entry of age x is stale with probability 1 − exp(−μx). During its first x seconds, the
//! entry is stale for an expected I(x) = x − (1 − exp(−μx))/μ. The cache formulas integrate this
//! over the renewal cycle described in `ttl.rs`.

use edgelag_model::workload::OpKind;
use edgelag_sim::counters::NamespaceCounters;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{CaseResult, agrees, agrees_with_slack, reads, run};
use edgelag_test_support::scenario_text::scenario;

use super::edge_and_origin;

/// Inputs and expected metrics for a TTL cache with instantaneous fetches. Times are in seconds,
/// and rates are per second.
struct TtlExample {
    duration: u32,
    ttl: f64,
    read_rate: f64,
    write_rate: f64,
    stale_rate: f64,
    stale_rate_given_hit: f64,
    hit_ratio: f64,
    mean_lag: f64,
    mean_stale_by_given_hit: f64,
    mean_stale_by_given_stale: f64,
    /// Element k is the probability that a read is exactly k versions behind.
    lag_pmf: [f64; 6],
    /// `(s, fraction of all reads that are stale by more than s seconds)` pairs.
    stale_by_tail: [(f64, f64); 3],
}

fn assert_matches_example(example: &TtlExample) {
    let text = edge_and_origin(
        &format!("{}s", example.duration),
        &format!("ttl = '{}s'", example.ttl),
    )
    .readers("edge", &format!("{}/s", example.read_rate))
    .writers("origin", &format!("{}/s", example.write_rate));
    let result = run(&text.text());
    result.assert_reads("stale_rate", "rate", example.stale_rate);

    let checked = |counters: &NamespaceCounters| counters.all.op(OpKind::Read).checked;
    let stale_rate_given_hit =
        result.fraction(|counters| (checked(counters).stale, counters.all.first.hits));
    agrees(
        "stale of hits",
        stale_rate_given_hit,
        example.stale_rate_given_hit,
    );
    result.assert_reads("hit_ratio", "rate", example.hit_ratio);
    result.assert_reads("behind", "mean", example.mean_lag);

    let mean_stale_by = result.ratio(|counters| {
        (
            checked(counters).stale_by as f64 / 1e9,
            counters.all.first.hits,
        )
    });
    agrees(
        "mean overdue of hits",
        mean_stale_by,
        example.mean_stale_by_given_hit,
    );
    agrees(
        "mean overdue of stale",
        result.ratio(|counters| {
            (
                checked(counters).stale_by as f64 / 1e9,
                checked(counters).stale,
            )
        }),
        example.mean_stale_by_given_stale,
    );

    assert_lag_distribution(&result, &example.lag_pmf);
    for &(seconds, fraction) in &example.stale_by_tail {
        // Allow for histogram quantization. Buckets are 0.1% wide, and the probability density of a
        // read's staleness is below 1.2/T times the hit ratio.
        let density = 1.2 * example.hit_ratio / example.ttl;
        let slack = 0.001 * seconds * density;
        agrees_with_slack("overdue", result.stale_by(seconds), fraction, slack);
    }

    let last = result
        .curves
        .stale_by
        .last()
        .expect("there are stale reads");
    assert_eq!(last.estimate.value, 1.0);

    let first = result.curves.causes[0];
    assert_eq!(first.cause, Cause::EdgeCache);
    assert_eq!(
        first.stale_read_fraction.map(|fraction| fraction.value),
        Some(1.0)
    );
}

/// Asserts that reads are exactly k versions behind with probability `pmf[k]`, and checks the
/// matching tail probabilities.
fn assert_lag_distribution(result: &CaseResult, pmf: &[f64]) {
    let mut tail = 1.0;
    for (versions, fraction) in pmf.iter().enumerate() {
        tail -= fraction;
        agrees(
            &format!("lag > {versions}"),
            result.behind_by(versions + 1),
            tail,
        );
        let point_mass = result.fraction(|counters| {
            (
                counters.all.behind_by(versions),
                counters.all.behind_up_to(100),
            )
        });
        agrees(&format!("lag = {versions}"), point_mass, *fraction);
    }
}

/// The expected values use λ = 0.5, μ = 0.05, and T = 60 in these formulas:
///
/// - P(stale) = λI(T)/(1 + λT)
/// - P(lag = k | hit) = P(Gamma(k + 1) ≤ μT)/(μT)
/// - P(stale by more than s | hit) = I(T − s)/T
#[test]
#[ignore = "slow"]
fn long_ttl_staleness_matches_closed_form() {
    assert_matches_example(&TtlExample {
        duration: 8_000_000,
        ttl: 60.0,
        read_rate: 0.5,
        write_rate: 0.05,
        stale_rate: 0.661_221_634_957_375_5,
        stale_rate_given_hit: 0.683_262_356_122_621_3,
        hit_ratio: 0.967_741_935_483_871,
        mean_lag: 1.451_612_903_225_806_5,
        mean_stale_by_given_hit: 16.334_752_877_547_572,
        mean_stale_by_given_stale: 23.906_999_604_433_153,
        lag_pmf: [
            0.338_778_365_042_624_5,
            0.258_339_266_622_111_04,
            0.186_067_715_765_534_38,
            0.113_796_164_908_957_66,
            0.059_592_501_766_525_12,
            0.027_070_303_881_065_638,
        ],
        stale_by_tail: [
            (0.0, 0.661_221_634_957_375_5),
            (15.0, 0.437_225_556_310_278_9),
            (30.0, 0.233_267_793_596_267_68),
        ],
    });
}

/// Checks the staleness formulas at 10 reads/s, 1 write/s, and a 1 s TTL.
#[test]
#[ignore = "slow"]
fn short_ttl_staleness_matches_closed_form() {
    assert_matches_example(&TtlExample {
        duration: 60_000,
        ttl: 1.0,
        read_rate: 10.0,
        write_rate: 1.0,
        stale_rate: 0.334_435_855_610_402_1,
        stale_rate_given_hit: 0.367_879_441_171_442_33,
        hit_ratio: 0.909_090_909_090_909_1,
        mean_lag: 0.454_545_454_545_454_53,
        mean_stale_by_given_hit: 0.132_120_558_828_557_67,
        mean_stale_by_given_stale: 0.359_140_914_229_522_55,
        lag_pmf: [
            0.665_564_144_389_597_9,
            0.240_219_197_870_104_8,
            0.073_001_270_064_903_8,
            0.017_261_960_796_503_46,
            0.003_327_133_479_403_375_4,
            0.000_540_168_015_983_357_3,
        ],
        stale_by_tail: [
            (0.0, 0.334_435_855_610_402_1),
            (0.25, 0.202_151_411_582_740_6),
            (0.5, 0.096_846_054_284_212_2),
        ],
    });
}

/// Simulates an edge cache with the one-way delays in `legs`, read rate λ = 2, and write rate μ =
/// 0.2.
fn run_with_legs(cache: &str, legs: &str) -> CaseResult {
    let text = edge_and_origin("400000s", cache)
        .network(&format!("legs = {{ {legs} }}"))
        .readers("edge", "2/s")
        .writers("origin", "0.2/s");
    run(&text.text())
}

/// Checks the stale rate when coalesced fetches take d1 = 0.05 s to reach the origin and d2 = 0.08
/// s to return. Only writes committed before a read starts count, which gives λI(T + d2)/(1 +
/// λ(d1 + d2 + T)). Here λ = 2, μ = 0.2, and T = 5 (see the module docs).
#[test]
#[ignore = "slow"]
fn stale_rate_with_constant_fetch_delay() {
    let result = run_with_legs("ttl = '5s'", "request = '50ms', response = '80ms'");
    result.assert_reads("stale_rate", "rate", 0.335_737_307_765_086_65);
    agrees(
        "to the origin",
        result.origin_fraction(),
        0.088_809_946_714_031_97,
    );
}

/// Starting the TTL at the origin read removes the response delay from the formula. The stale rate
/// drops to λI(T)/(1 + λ(d1 + T)), where d1 is the request delay.
#[test]
#[ignore = "slow"]
fn ttl_from_origin_lowers_stale_rate() {
    let result = run_with_legs(
        "ttl = '5s', ttl_from = 'origin'",
        "request = '50ms', response = '80ms'",
    );
    result.assert_reads("stale_rate", "rate", 0.331_422_919_974_272_37);
}

/// Request and response delays are exponential with means m1 = 0.1 s and m2 = 0.2 s. The stale rate
/// is λ(T + m2 − (1 − exp(−μT)/(1 + μ m2))/μ)/(1 + λ(m1 + m2 + T)).
#[test]
#[ignore = "slow"]
fn stale_rate_with_exponential_fetch_delay() {
    let legs = "request.exponential.mean = '100ms', response.exponential.mean = '200ms'";
    let result = run_with_legs("ttl = '5s'", legs);
    result.assert_reads("stale_rate", "rate", 0.339_422_613_703_118_7);
    agrees(
        "to the origin",
        result.origin_fraction(),
        0.086_206_896_551_724_14,
    );
}

/// Reads and writes share a Zipf popularity p ∝ i^-0.9 over 1,000 keys. The stale rate must be Σ p
/// · λpI(T)/(1 + λpT), where I(T) is an entry's expected stale time at write rate μp. Here λ = 50,
/// μ = 5, and T = 30.
#[test]
#[ignore = "slow"]
fn zipf_stale_rate_matches_per_key_sum() {
    let text = edge_and_origin("6000s", "ttl = '30s'")
        .keys("count = 1000, popularity.zipf = 0.9")
        .readers("edge", "50/s")
        .writers("origin", "5/s");
    let result = run(&text.text());
    result.assert_reads("stale_rate", "rate", 0.319_033_946_298_281_86);
    result.assert_reads("hit_ratio", "rate", 0.727_238_448_550_415_6);
}

/// With replication lag δ = 2 s and write rate μ = 0.1, the number of versions missing from the
/// backup is Poisson with mean μδ. A backup read is therefore stale with probability 1 − exp(−μδ).
#[test]
#[ignore = "slow"]
fn backup_misses_in_flight_writes() {
    let text = scenario()
        .seed(20)
        .times("100s", "2700000s")
        .network("legs.write_request = '2s'")
        .replicas("primary backup", "primary-backup.primary = 'primary'")
        .readers("backup", "0.2/s")
        .writers("primary", "0.1/s");

    let result = run(&text.text());
    result.assert_reads("stale_rate", "rate", 0.181_269_246_922_018_18);
    result.assert_reads("behind", "mean", 0.2);

    assert_lag_distribution(
        &result,
        &[
            0.818_730_753_077_981_8,
            0.163_746_150_615_596_4,
            0.016_374_615_061_559_638,
        ],
    );

    // No read can be stale by more than the 2 s lag.
    let stale_rate = result.fraction(|counters| (counters.stale_by.count(), reads(counters)));
    assert!(stale_rate.value > 0.0);
    let within_lag = result.fraction(|counters| {
        (
            counters.stale_by.count_up_to(2_000_000_000),
            counters.stale_by.count(),
        )
    });
    assert_eq!(within_lag.value, 1.0);

    let last = result.curves.causes.last().expect("there are stale reads");
    assert_eq!(last.cause, Cause::ReplicaBehind);
    assert_eq!(
        last.stale_read_fraction.map(|fraction| fraction.value),
        Some(1.0)
    );
}
