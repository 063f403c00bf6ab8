//! Checks partial quorums against closed-form results for k-staleness (how many versions a read
//! misses) and t-visibility (how long a committed write takes to become visible).

use edgelag_test_support::lab::{
    CaseResult, RESOLUTION, agrees, agrees_with_slack, agrees_within_resolution, complement,
    millis, run, standard_error,
};
use edgelag_test_support::scenario_text::scenario;

use super::{edge_and_origin, location_names, random_quorums};

/// Simulates random quorums under Poisson traffic of 1 read/s and 2 writes/s.
fn run_random_quorums(n: usize, r: usize, w: usize) -> CaseResult {
    let clients = "arrivals.poisson = '3/s', mix = { read = 1, write = 2 }";
    run(&random_quorums(n, r, w)
        .times("1000s", "201000s")
        .clients("clients", "hub", clients)
        .text())
}

/// With N = 3 and R = W = 1, a read misses the last k writes with probability (C(N − W, R)/C(N,
/// R))^k = (2/3)^k (Bailis et al., "Probabilistically Bounded Staleness," PVLDB 5(8), 2012, §3.1).
#[test]
#[ignore = "slow"]
fn k_staleness_with_one_of_three_quorums() {
    let result = run_random_quorums(3, 1, 1);
    result.assert_reads("stale_rate", "rate", 0.666_666_666_666_666_6);

    let expected = [
        (1, 0.666_666_666_666_666_6),
        (2, 0.444_444_444_444_444_4),
        (3, 0.296_296_296_296_296_2),
        (5, 0.131_687_242_798_353_87),
        (10, 0.017_341_529_915_832_606),
    ];

    for (k, probability) in expected {
        agrees(&format!("behind by {k}"), result.behind_by(k), probability);
    }
}

/// With N = 5 and R = W = 2, a read misses the last k writes with probability 0.3^k.
#[test]
#[ignore = "slow"]
fn k_staleness_with_two_of_five_quorums() {
    let result = run_random_quorums(5, 2, 2);
    result.assert_reads("stale_rate", "rate", 0.3);
    let expected = [
        (1, 0.3),
        (2, 0.09),
        (3, 0.027),
        (5, 0.00243),
        (10, 5.9049e-6),
    ];
    for (k, probability) in expected {
        agrees(&format!("behind by {k}"), result.behind_by(k), probability);
    }
}

/// Simulates the WARS model (write, ack, read, response) on three replicas. All four delays are
/// exponential, with mean `mean_write_delay` for the write request and 1 ms for the rest. Writes
/// are 1 s apart so they don't overlap.
fn run_wars(r: u32, w: u32, mean_write_delay: &str, writes: u32, visibility: &str) -> CaseResult {
    let legs = format!(
        "legs = {{ write_request.exponential.mean = '{mean_write_delay}', \
         write_ack.exponential.mean = '1ms', read_request.exponential.mean = '1ms', \
         read_response.exponential.mean = '1ms' }}"
    );
    let text = scenario()
        .seed(20)
        .times("0s", &format!("{}s", writes / 20))
        .network(&legs)
        .replicas(
            "r1 r2 r3",
            &format!("quorum = {{ n = 3, r = {r}, w = {w}, coordinator = 'local' }}"),
        )
        .visibility(&format!("writes = 1, {visibility}"))
        .clients("writers", "hub", "arrivals.every = '1s', mix.write = 1");
    run(&text.text())
}

/// Runs the WARS model twice, measuring visibility first on workload writes and then on isolated
/// writes, which are simulated with no other traffic.
fn run_wars_tracked_and_isolated(r: u32, w: u32, mean_write_delay: &str) -> [CaseResult; 2] {
    let isolated = "delays = [], isolated_writes = 500_000";
    [
        run_wars(r, w, mean_write_delay, 2_000_000, "delays = []"),
        run_wars(r, w, mean_write_delay, 200, isolated),
    ]
}

/// The expected stale-read probability `millis` milliseconds after a commit.
struct StalePoint {
    millis: f64,
    probability: f64,
}

fn stale_after(millis: f64, probability: f64) -> StalePoint {
    StalePoint {
        millis,
        probability,
    }
}

/// Checks `result` against the closed form for WARS with exponential delays (Bailis et al., PVLDB
/// 5(8), 2012, §5.1).
///
/// A read at time t after the commit is stale with probability
/// `exp(−Rλt) · E[exp(−Rλc)] · E[exp(−λs)]`. Here 1/λ is the mean write request delay, c is the
/// commit latency, and s sums the read request delays to the R fastest responders.
///
/// `expected` must start with the points for 0 ms and 1 ms.
fn assert_matches_wars(
    result: &CaseResult,
    decay_per_milli: f64,
    expected: &[StalePoint],
    p999_millis: f64,
) {
    for &StalePoint {
        millis: t,
        probability,
    } in expected
    {
        // Allow for the probability decaying across one histogram bucket, which is 0.1% wide.
        let slack = RESOLUTION * t * decay_per_milli * probability;
        agrees_with_slack(
            &format!("stale after {t} ms"),
            result.stale_after(t),
            probability,
            slack,
        );
    }

    // The plotted curve and the summary must report the same values.
    let in_curve = complement(result.fresh_at("threshold", "*", 0.0));
    agrees("at once", in_curve, expected[0].probability);
    let in_summary = complement(result.read("fresh_at_commit", "rate"));
    agrees("at once", in_summary, expected[0].probability);

    let after_1_ms = complement(result.fresh_at("threshold", "*", 0.001));
    let slack = RESOLUTION * decay_per_milli * expected[1].probability;
    agrees_with_slack("1 ms", after_1_ms, expected[1].probability, slack);

    agrees_within_resolution(
        "t at 99.9%",
        millis(result.read("t_visibility", "p99.9")),
        p999_millis,
    );
}

#[test]
#[ignore = "slow"]
fn t_visibility_with_slow_writes() {
    let expected = [
        stale_after(0.0, 0.580_440_955_983_159_4),
        stale_after(1.0, 0.525_204_695_934_126),
        stale_after(5.0, 0.352_055_235_956_697_24),
        stale_after(10.0, 0.213_532_294_520_102_42),
        stale_after(20.0, 0.078_554_141_180_111_11),
    ];
    for result in run_wars_tracked_and_isolated(1, 1, "10ms") {
        assert_matches_wars(&result, 0.1, &expected, 63.637_880_836_189_154);
    }
}

#[test]
#[ignore = "slow"]
fn t_visibility_with_fast_writes() {
    let expected = [
        stale_after(0.0, 0.057_053_273_984_490_93),
        stale_after(1.0, 0.001_044_967_163_719_948_1),
        stale_after(5.0, 1.175_955_623_451_13e-10),
        stale_after(10.0, 2.423_825_193_103_289_6e-19),
        stale_after(20.0, 1.029_726_807_320_331_7e-36),
    ];
    for result in run_wars_tracked_and_isolated(1, 1, "250us") {
        assert_matches_wars(&result, 4.0, &expected, 1.010_996_365_661_380_7);
    }
}

#[test]
#[ignore = "slow"]
fn t_visibility_with_majority_reads() {
    let expected = [
        stale_after(0.0, 0.242_697_560_293_628_3),
        stale_after(1.0, 0.198_703_956_309_391_2),
        stale_after(5.0, 0.089_283_442_854_492_41),
        stale_after(10.0, 0.032_845_543_063_173_076),
        stale_after(20.0, 0.004_445_160_873_514_886),
    ];
    for result in run_wars_tracked_and_isolated(2, 1, "10ms") {
        assert_matches_wars(&result, 0.2, &expected, 27.459_080_301_639);
    }
}

#[test]
#[ignore = "slow"]
fn t_visibility_with_majority_writes() {
    let expected = [
        stale_after(0.0, 0.286_779_128_450_177_56),
        stale_after(1.0, 0.259_488_486_133_461_4),
        stale_after(5.0, 0.173_940_333_970_700_24),
        stale_after(10.0, 0.105_500_145_513_884_6),
        stale_after(20.0, 0.038_811_334_575_153_71),
    ];
    for result in run_wars_tracked_and_isolated(1, 2, "10ms") {
        assert_matches_wars(&result, 0.1, &expected, 56.587_123_321_936_964);
    }
}

/// Probes issue real reads, and must reproduce the probabilities in
/// `t_visibility_with_slow_writes`.
#[test]
#[ignore = "slow"]
fn probes_match_time_to_visibility() {
    let result = run_wars(1, 1, "10ms", 1_000_000, r#"delays = ["0ms", "1ms", "5ms"]"#);
    for (seconds, probability) in [
        (0.0, 0.580_440_955_983_159_4),
        (0.001, 0.525_204_695_934_126),
        (0.005, 0.352_055_235_956_697_24),
    ] {
        let probed = complement(result.fresh_at("probe", "own", seconds));
        agrees(&format!("stale after {seconds} s"), probed, probability);
    }
}

/// A cached read 10 s after a remote write finds an entry that predates the write with probability
/// λ(T − 10)/(1 + λT), given a read rate of λ = 0.5/s and a TTL of T = 60 s. The test uses probes
/// for these reads because probes don't modify the cache.
#[test]
fn remote_cache_hides_new_write() {
    let text = edge_and_origin("300000s", "ttl = '60s'")
        .visibility("delays = ['10s'], writes = 1, from = 'edge'")
        .readers("edge", "0.5/s")
        .writers("origin", "0.05/s");
    let result = run(&text.text());
    agrees(
        "stale",
        complement(result.fresh_at("probe", "elsewhere", 10.0)),
        0.806_451_612_903_225_8,
    );
}

/// With R = 1, the stale-read probability is 0.58044 exp(−0.1 t), so the median time to visibility
/// is 10 ln 1.160882 ms. The density there is 0.05 per ms, so a median over 2,000,000 samples has a
/// standard error of √(1/4/2e6) / 0.05 = 0.00707 ms.
#[test]
#[ignore = "slow"]
fn t_visibility_interval_has_expected_width() {
    let result = run_wars(1, 1, "10ms", 2_000_000, "delays = []");
    let median = millis(result.read("t_visibility", "p50"));
    agrees_within_resolution("t at 50%", median, 1.491_801);
    let error = standard_error(&median);
    // Twenty trials estimate the standard error to within a factor of 2 with over 99.9% confidence
    // (χ², 19 degrees of freedom).
    assert!(
        (0.00707 / 2.0..0.00707 * 2.0).contains(&error),
        "{error} for 0.00707"
    );
}

/// A write reaches all ten backups after the maximum of ten exponential delays with mean 20 ms.
/// That maximum has mean Σ 20/i over i = 1..10 and p99 −20 ln(1 − 0.99^(1/10)).
#[test]
#[ignore = "slow"]
fn broadcast_ends_at_slowest_backup() {
    let backups = location_names("b", 10);
    let text = scenario()
        .seed(20)
        .times("0s", "40000s")
        .network("legs.write_request.exponential.mean = '20ms'")
        .replicas(
            &format!("primary {backups}"),
            "primary-backup.primary = 'primary'",
        )
        .visibility("delays = [], writes = 1")
        .readers(&backups, "0/s")
        .clients("writers", "primary", "arrivals.every = '2s', mix.write = 1");

    let result = run(&text.text());
    agrees(
        "all of them",
        millis(result.read("staleness", "mean")),
        58.579_365_079_365_076,
    );
    agrees_within_resolution(
        "p99",
        millis(result.read("staleness", "p99")),
        138.064_735_889_521_96,
    );

    let curve = &result.curves.propagation;
    let near_10_ms = curve
        .iter()
        .find(|point| point.at >= 0.01)
        .expect("some take longer");

    // Each backup receives the write by time t with probability 1 − exp(−t / 20 ms). Histogram
    // counts are exact only at bucket boundaries, so this curve point isn't at exactly 10 ms.
    assert!(near_10_ms.at < 0.0101, "{}", near_10_ms.at);
    agrees_within_resolution(
        "within 10 ms",
        near_10_ms.estimate,
        1.0 - (-near_10_ms.at / 0.02).exp(),
    );
}
