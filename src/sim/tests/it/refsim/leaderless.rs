//! Checks uncached quorum replication against the `leaderless` reference model.

use edgelag_test_support::lab::{CaseResult, run};

use super::{Quorum, Reference, TrialSeconds, assert_matches_reference, quorum_store};

/// A quorum scenario whose clients are colocated with their coordinator.
struct Leaderless {
    reads_per_second: u32,
    writes_per_second: u32,
    keys: &'static str,
    quorum: Quorum,
    /// The write request delay. The reference model calls this field and the next three W, A, R,
    /// and S, respectively.
    write_request: &'static str,
    write_ack: &'static str,
    read_request: &'static str,
    read_response: &'static str,
    seconds: TrialSeconds,
}

impl Leaderless {
    fn run(&self) -> CaseResult {
        let legs = format!(
            "write_request = {}, write_ack = {}, read_request = {}, read_response = {}",
            self.write_request, self.write_ack, self.read_request, self.read_response
        );
        let text = quorum_store(&legs, "'local'", self.quorum, self.seconds)
            .keys(self.keys)
            .readers("hub", &format!("{}/s", self.reads_per_second))
            .writers("hub", &format!("{}/s", self.writes_per_second));
        run(&text.text())
    }
}

/// Checks hot, uncached keys, where reads and writes constantly overlap.
///
/// ```json
/// {"model": "leaderless", "n": 5, "r": 2, "w": 2, "read_rate": 200, "write_rate": 40, "keys": 50, "zipf":
/// 1.0, "W": {"lognormal": [30, 0.6]}, "A": {"lognormal": [30, 0.6]}, "R": {"lognormal": [10, 0.5]}, "S":
/// {"lognormal": [10, 0.5]}, "warmup_ms": 2000.0, "duration_ms": 120000.0}
/// ```
#[test]
#[ignore = "slow"]
fn leaderless_n5r2w2_busy_lognormal() {
    let result = Leaderless {
        reads_per_second: 200,
        writes_per_second: 40,
        keys: "count = 50, popularity.zipf = 1.0",
        quorum: Quorum { n: 5, r: 2, w: 2 },
        write_request: r#"{ lognormal = { median = "30ms", sigma = 0.6 } }"#,
        write_ack: r#"{ lognormal = { median = "30ms", sigma = 0.6 } }"#,
        read_request: r#"{ lognormal = { median = "10ms", sigma = 0.5 } }"#,
        read_response: r#"{ lognormal = { median = "10ms", sigma = 0.5 } }"#,
        seconds: TrialSeconds {
            warmup: 2,
            measured: 120,
        },
    }
    .run();

    let recorded = [
        Reference("stale_rate", 0.000_289_750_085, 3.744_244_9e-05),
        Reference("mean_k", 0.000_289_750_085, 3.744_244_9e-05),
        Reference("mean_delta_ms", 0.003_115_582_24, 0.000_621_437_699),
        Reference("P_k0", 0.999_710_25, 3.744_244_9e-05),
        Reference("P_k1", 0.000_289_750_085, 3.744_244_9e-05),
        Reference("lat_mean", 18.083_209_6, 0.013_095_301_5),
        Reference("lat_p50", 17.782_141_8, 0.014_183_659_6),
        Reference("lat_p99", 28.001_126_2, 0.066_841_255_8),
        Reference("wlat_mean", 54.042_925_3, 0.101_285_545),
        Reference("wlat_p50", 52.685_601_6, 0.103_954_103),
        Reference("wlat_p99", 91.133_583, 0.588_353_068),
    ];
    assert_matches_reference("leaderless-n5r2w2-busy-lognormal", &result, &recorded);
}

/// Checks that a strict quorum (R + W > N) serves no stale reads, even on hot keys.
///
/// ```json
/// {"model": "leaderless", "n": 3, "r": 2, "w": 2, "read_rate": 200, "write_rate": 50, "keys": 5, "W":
/// {"exp": 30}, "A": {"exp": 30}, "R": {"exp": 10}, "S": {"exp": 10}, "warmup_ms": 1000.0, "duration_ms":
/// 60000.0}
/// ```
#[test]
fn leaderless_n3r2w2_strict() {
    let result = Leaderless {
        reads_per_second: 200,
        writes_per_second: 50,
        keys: "count = 5",
        quorum: Quorum { n: 3, r: 2, w: 2 },
        write_request: r#"{ exponential.mean = "30ms" }"#,
        write_ack: r#"{ exponential.mean = "30ms" }"#,
        read_request: r#"{ exponential.mean = "10ms" }"#,
        read_response: r#"{ exponential.mean = "10ms" }"#,
        seconds: TrialSeconds {
            warmup: 1,
            measured: 60,
        },
    }
    .run();

    let recorded = [
        Reference("stale_rate", 0.0, 0.0),
        Reference("lat_mean", 18.221_154_9, 0.036_313_251_4),
        Reference("lat_p50", 16.748_091_3, 0.031_015_006_6),
        Reference("lat_p99", 45.380_710_3, 0.314_879_688),
        Reference("wlat_mean", 54.785_549_8, 0.188_068_517),
        Reference("wlat_p50", 50.446_699_2, 0.251_729_046),
        Reference("wlat_p99", 136.040_091, 1.855_254_64),
    ];
    assert_matches_reference("leaderless-n3r2w2-strict", &result, &recorded);
}

/// Checks a single key whose writes come in faster than they propagate to all replicas.
///
/// ```json
/// {"model": "leaderless", "n": 3, "r": 1, "w": 1, "read_rate": 50, "write_rate": 20, "W": {"exp": 40},
/// "A": {"exp": 5}, "R": {"exp": 5}, "S": {"exp": 5}, "warmup_ms": 1000.0, "duration_ms": 1000000.0}
/// ```
#[test]
#[ignore = "slow"]
fn leaderless_n3r1w1_one_busy_key() {
    let result = Leaderless {
        reads_per_second: 50,
        writes_per_second: 20,
        keys: "count = 1",
        quorum: Quorum { n: 3, r: 1, w: 1 },
        write_request: r#"{ exponential.mean = "40ms" }"#,
        write_ack: r#"{ exponential.mean = "5ms" }"#,
        read_request: r#"{ exponential.mean = "5ms" }"#,
        read_response: r#"{ exponential.mean = "5ms" }"#,
        seconds: TrialSeconds {
            warmup: 1,
            measured: 1000,
        },
    }
    .run();

    let recorded = [
        Reference("stale_rate", 0.234_809_703, 0.001_367_134_19),
        Reference("mean_k", 0.276_678_105, 0.001_674_938_31),
        Reference("mean_delta_ms", 6.296_018_28, 0.050_120_121),
        Reference("P_k0", 0.765_190_297, 0.001_367_134_19),
        Reference("P_k1", 0.197_788_373, 0.001_322_171_86),
        Reference("P_k2", 0.032_617_458_1, 0.000_471_888_308),
        Reference("P_k3", 0.004_008_663_76, 0.000_119_655_736),
        Reference("lat_mean", 4.813_154_59, 0.006_329_753_63),
        Reference("lat_p50", 4.209_441_55, 0.010_201_561_1),
        Reference("lat_p99", 14.453_490_6, 0.049_709_199_8),
        Reference("wlat_mean", 17.830_651, 0.044_535_886),
        Reference("wlat_p50", 14.160_894_6, 0.042_550_211),
        Reference("wlat_p99", 66.705_765_5, 0.357_824_616),
    ];
    assert_matches_reference("leaderless-n3r1w1-one-busy-key", &result, &recorded);
}

/// Checks high-variance delays, which reorder write commits and deliveries.
///
/// ```json
/// {"model": "leaderless", "n": 3, "r": 2, "w": 1, "read_rate": 100, "write_rate": 50, "keys": 20, "zipf":
/// 0.7, "W": {"lognormal": [50, 1.2]}, "A": {"lognormal": [10, 0.5]}, "R": {"lognormal": [10, 0.8]}, "S":
/// {"lognormal": [10, 0.8]}, "warmup_ms": 5000.0, "duration_ms": 400000.0}
/// ```
#[test]
#[ignore = "slow"]
fn leaderless_n3r2w1_zipf_wide_lognormal() {
    let result = Leaderless {
        reads_per_second: 100,
        writes_per_second: 50,
        keys: "count = 20, popularity.zipf = 0.7",
        quorum: Quorum { n: 3, r: 2, w: 1 },
        write_request: r#"{ lognormal = { median = "50ms", sigma = 1.2 } }"#,
        write_ack: r#"{ lognormal = { median = "10ms", sigma = 0.5 } }"#,
        read_request: r#"{ lognormal = { median = "10ms", sigma = 0.8 } }"#,
        read_response: r#"{ lognormal = { median = "10ms", sigma = 0.8 } }"#,
        seconds: TrialSeconds {
            warmup: 5,
            measured: 400,
        },
    }
    .run();

    let recorded = [
        Reference("stale_rate", 0.023_842_675_1, 0.000_458_511_569),
        Reference("mean_k", 0.024_296_296_3, 0.000_488_516_109),
        Reference("mean_delta_ms", 1.098_807_63, 0.028_402_121_6),
        Reference("P_k0", 0.976_157_325, 0.000_458_511_569),
        Reference("P_k1", 0.023_397_810_5, 0.000_431_978_196),
        Reference("P_k2", 0.000_436_108_071, 5.069_430_89e-05),
        Reference("P_k3", 8.756_541_42e-06, 7.854_592_07e-06),
        Reference("lat_mean", 24.845_100_3, 0.027_225_582_4),
        Reference("lat_p50", 22.899_016_9, 0.032_332_683),
        Reference("lat_p99", 58.705_294_9, 0.196_874_183),
        Reference("wlat_mean", 37.352_575, 0.092_766_064_6),
        Reference("wlat_p50", 30.100_341_9, 0.063_167_471_2),
        Reference("wlat_p99", 140.074_904, 1.300_366_02),
    ];
    assert_matches_reference("leaderless-n3r2w1-zipf-wide-lognormal", &result, &recorded);
}
