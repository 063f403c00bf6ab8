//! Checks edge caches backed by a quorum store against the reference simulator's `edge` model
//! (`"read": "quorum"`).

use edgelag_test_support::lab::{CaseResult, run};

use super::{Quorum, Reference, TrialSeconds, assert_matches_reference, quorum_store};

/// A quorum store behind read-through edge caches. The coordinator and the writers are at the
/// origin.
struct EdgeStore {
    edges: u32,
    /// Reads per second at each edge.
    read_rate: u32,
    write_rate: &'static str,
    keys: &'static str,
    cache: &'static str,
    quorum: Quorum,
    /// The edge-to-origin delay. `down` is the return leg.
    up: &'static str,
    down: &'static str,
    /// The origin-to-replica delay. `back` is the return leg.
    out: &'static str,
    back: &'static str,
    seconds: TrialSeconds,
}

impl EdgeStore {
    fn run(&self) -> CaseResult {
        let edges: Vec<String> = (1..=self.edges).map(|edge| format!("e{edge}")).collect();
        let EdgeStore {
            up,
            down,
            out,
            back,
            ..
        } = self;
        let legs = format!(
            "request = {up}, response = {down}, write_request = {out}, read_request = {out}, \
             write_ack = {back}, read_response = {back}"
        );
        let text = quorum_store(&legs, "{ at = 'origin' }", self.quorum, self.seconds)
            .keys(self.keys)
            .with(&format!("cache.edge = {}", self.cache))
            .readers(&edges.join(" "), &format!("{}/s", self.read_rate))
            .writers("origin", self.write_rate);
        run(&text.text())
    }
}

/// With a zero TTL and no coalescing, every read goes to a strict quorum, so none is stale.
///
/// ```json
/// {"model": "edge", "coalesce": false, "edges": 2, "read_rate": 20, "write_rate": 2, "keys": 20,
/// "zipf": 0.8, "ttl_ms": 0, "d_up": {"exp": 20}, "d_down": {"exp": 20}, "store": {"n": 3, "w": 2,
/// "r": 2, "read": "quorum", "rep_out": {"exp": 10}, "rep_back": {"exp": 10}}, "warmup_ms":
/// 10000.0, "duration_ms": 300000.0}
/// ```
#[test]
fn ttl0_strict_uncoalesced() {
    let result = EdgeStore {
        edges: 2,
        read_rate: 20,
        write_rate: "2/s",
        keys: "count = 20, popularity.zipf = 0.8",
        cache: r#"{ ttl = "0ms", coalesce = false }"#,
        quorum: Quorum { n: 3, r: 2, w: 2 },
        up: r#"{ exponential.mean = "20ms" }"#,
        down: r#"{ exponential.mean = "20ms" }"#,
        out: r#"{ exponential.mean = "10ms" }"#,
        back: r#"{ exponential.mean = "10ms" }"#,
        seconds: TrialSeconds {
            warmup: 10,
            measured: 300,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.0, 0.0),
        Reference("lat_mean", 58.173_085_6, 0.172_446_778),
        Reference("lat_p50", 52.263_610_2, 0.159_638_212),
        Reference("lat_p99", 152.631_632, 0.953_353_417),
        Reference("wlat_mean", 18.366_502_3, 0.138_762_967),
        Reference("wlat_p50", 16.770_586_5, 0.179_920_478),
        Reference("wlat_p99", 46.773_457_8, 1.165_241_97),
    ];
    assert_matches_reference("ttl0-strict-own-fetches", &result, &reference);
}

/// Coalescing allows stale reads even with a strict quorum, because a read can join a fetch whose
/// response is already in flight. The TTL is 1 ns because edgelag, unlike the reference, doesn't
/// coalesce at a zero TTL.
///
/// ```json
/// {"model": "edge", "edges": 2, "read_rate": 20, "write_rate": 2, "keys": 20, "zipf": 0.8,
/// "ttl_ms": 0, "d_up": {"exp": 20}, "d_down": {"exp": 20}, "store": {"n": 3, "w": 2, "r": 2,
/// "read": "quorum", "rep_out": {"exp": 10}, "rep_back": {"exp": 10}}, "warmup_ms": 10000.0,
/// "duration_ms": 1000000.0}
/// ```
#[test]
#[ignore = "slow"]
fn ttl0_strict_coalesced() {
    let result = EdgeStore {
        edges: 2,
        read_rate: 20,
        write_rate: "2/s",
        keys: "count = 20, popularity.zipf = 0.8",
        cache: r#"{ ttl = "1ns", coalesce = true }"#,
        quorum: Quorum { n: 3, r: 2, w: 2 },
        up: r#"{ exponential.mean = "20ms" }"#,
        down: r#"{ exponential.mean = "20ms" }"#,
        out: r#"{ exponential.mean = "10ms" }"#,
        back: r#"{ exponential.mean = "10ms" }"#,
        seconds: TrialSeconds {
            warmup: 10,
            measured: 1000,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.000_152_860_962, 2.768_582_15e-05),
        Reference("mean_k", 0.000_152_860_962, 2.768_582_15e-05),
        Reference("mean_delta_ms", 0.003_290_154_01, 0.000_869_365_058),
        Reference("P_k0", 0.999_847_139, 2.768_582_15e-05),
        Reference("P_k1", 0.000_152_860_962, 2.768_582_15e-05),
        Reference("delayed", 0.091_086_169_1, 0.000_779_019_739),
        Reference("miss", 0.908_968_942, 0.000_773_806_566),
        Reference("lat_mean", 56.254_527_2, 0.089_728_603_8),
        Reference("lat_p50", 50.787_146_7, 0.094_404_071_8),
        Reference("lat_p99", 151.685_817, 0.555_062_088),
        Reference("wlat_mean", 18.228_637, 0.072_055_618_3),
        Reference("wlat_p50", 16.746_761_7, 0.089_316_706_8),
        Reference("wlat_p99", 45.082_031_8, 0.614_028_211),
    ];
    assert_matches_reference("ttl0-strict-coalesced", &result, &reference);
}

/// Uses a single key and edge with a partial quorum, so even a cache miss can return a stale value.
///
/// ```json
/// {"model": "edge", "edges": 1, "read_rate": 5, "write_rate": 0.5, "ttl_ms": 5000, "d_up":
/// {"lognormal": [40, 0.3]}, "d_down": {"lognormal": [40, 0.3]}, "store": {"n": 3, "w": 1, "r": 1,
/// "read": "quorum", "rep_out": {"lognormal": [30, 1.0]}, "rep_back": {"lognormal": [30, 0.5]}},
/// "warmup_ms": 100000.0, "duration_ms": 20000000.0}
/// ```
#[test]
#[ignore = "slow"]
fn ttl5s_partial_one_key() {
    let result = EdgeStore {
        edges: 1,
        read_rate: 5,
        write_rate: "0.5/s",
        keys: "count = 1",
        cache: r#"{ ttl = "5000ms", coalesce = true }"#,
        quorum: Quorum { n: 3, r: 1, w: 1 },
        up: r#"{ lognormal = { median = "40ms", sigma = 0.3 } }"#,
        down: r#"{ lognormal = { median = "40ms", sigma = 0.3 } }"#,
        out: r#"{ lognormal = { median = "30ms", sigma = 1.0 } }"#,
        back: r#"{ lognormal = { median = "30ms", sigma = 0.5 } }"#,
        seconds: TrialSeconds {
            warmup: 100,
            measured: 20000,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.607_342_757, 0.002_908_040_57),
        Reference("mean_k", 1.209_970_48, 0.009_422_099_15),
        Reference("mean_delta_ms", 1205.93955, 7.421_720_32),
        Reference("P_k0", 0.392_657_243, 0.002_908_040_57),
        Reference("P_k1", 0.271_039_303, 0.002_284_377_14),
        Reference("P_k2", 0.173_897_687, 0.001_658_754_21),
        Reference("P_k3", 0.094_599_757_9, 0.001_389_913_14),
        Reference("hit", 0.938_203_782, 0.000_207_252_855),
        Reference("delayed", 0.024_290_848_2, 0.000_199_571_139),
        Reference("miss", 0.037_505_370_3, 5.266_124_01e-05),
        Reference("lat_mean", 6.496_361_63, 0.023_344_242_2),
        Reference("lat_p50", 0.0, 0.0),
        Reference("lat_p99", 145.226_445, 0.438_176_882),
        Reference("wlat_mean", 46.037_069_8, 0.090_746_444_7),
        Reference("wlat_p50", 42.909_054_4, 0.092_637_812_4),
        Reference("wlat_p99", 105.690_063, 0.878_601_505),
    ];
    assert_matches_reference("ttl5s-partial-one-key", &result, &reference);
}

/// Serves 200 Zipf-distributed keys from three edges.
///
/// ```json
/// {"model": "edge", "edges": 3, "read_rate": 50, "write_rate": 5, "keys": 200, "zipf": 0.9,
/// "ttl_ms": 30000, "d_up": {"lognormal": [20, 0.3]}, "d_down": {"lognormal": [20, 0.3]}, "store":
/// {"n": 3, "w": 2, "r": 1, "read": "quorum", "rep_out": {"lognormal": [15, 0.4]}, "rep_back":
/// {"lognormal": [15, 0.4]}}, "warmup_ms": 100000.0, "duration_ms": 1500000.0}
/// ```
#[test]
#[ignore = "slow"]
fn ttl30s_zipf_three_edges() {
    let result = EdgeStore {
        edges: 3,
        read_rate: 50,
        write_rate: "5/s",
        keys: "count = 200, popularity.zipf = 0.9",
        cache: r#"{ ttl = "30000ms", coalesce = true }"#,
        quorum: Quorum { n: 3, r: 1, w: 2 },
        up: r#"{ lognormal = { median = "20ms", sigma = 0.3 } }"#,
        down: r#"{ lognormal = { median = "20ms", sigma = 0.3 } }"#,
        out: r#"{ lognormal = { median = "15ms", sigma = 0.4 } }"#,
        back: r#"{ lognormal = { median = "15ms", sigma = 0.4 } }"#,
        seconds: TrialSeconds {
            warmup: 100,
            measured: 1500,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.498_400_569, 0.001_460_846_75),
        Reference("mean_k", 2.409_805_82, 0.024_397_431_1),
        Reference("mean_delta_ms", 6323.20181, 25.826_105_6),
        Reference("P_k0", 0.501_599_431, 0.001_460_846_75),
        Reference("P_k1", 0.157_629_44, 0.001_225_629_08),
        Reference("P_k2", 0.081_063_508_1, 0.001_005_692_73),
        Reference("P_k3", 0.051_134_127_8, 0.000_853_952_726),
        Reference("hit", 0.895_004_952, 0.000_122_661_345),
        Reference("delayed", 0.001_960_318_1, 3.683_290_62e-05),
        Reference("miss", 0.103_038_511, 0.000_127_054_66),
        Reference("lat_mean", 6.955_488_07, 0.009_676_082_69),
        Reference("lat_p50", 0.0, 0.0),
        Reference("lat_p99", 80.874_837_1, 0.068_407_406_1),
        Reference("wlat_mean", 31.746_179_4, 0.035_541_646_8),
        Reference("wlat_p50", 31.146_772_4, 0.045_198_034_2),
        Reference("wlat_p99", 48.864_732_4, 0.180_858_788),
    ];
    assert_matches_reference("ttl30s-zipf-three-edges", &result, &reference);
}

/// Slow, uncoalesced fetches can complete out of order, letting an older response overwrite a newer
/// one.
///
/// ```json
/// {"model": "edge", "coalesce": false, "edges": 2, "read_rate": 10, "write_rate": 1, "keys": 10,
/// "ttl_ms": 2000, "d_up": {"exp": 200}, "d_down": {"exp": 200}, "store": {"n": 3, "w": 1, "r": 2,
/// "read": "quorum", "rep_out": {"exp": 50}, "rep_back": {"exp": 20}}, "warmup_ms": 10000.0,
/// "duration_ms": 4000000.0}
/// ```
#[test]
#[ignore = "slow"]
fn ttl2s_slow_origin_uncoalesced() {
    let result = EdgeStore {
        edges: 2,
        read_rate: 10,
        write_rate: "1/s",
        keys: "count = 10",
        cache: r#"{ ttl = "2000ms", coalesce = false }"#,
        quorum: Quorum { n: 3, r: 2, w: 1 },
        up: r#"{ exponential.mean = "200ms" }"#,
        down: r#"{ exponential.mean = "200ms" }"#,
        out: r#"{ exponential.mean = "50ms" }"#,
        back: r#"{ exponential.mean = "20ms" }"#,
        seconds: TrialSeconds {
            warmup: 10,
            measured: 4000,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.065_931_767_9, 0.000_807_752_109),
        Reference("mean_k", 0.071_029_477, 0.000_890_795_908),
        Reference("mean_delta_ms", 50.962_358_9, 0.745_659_083),
        Reference("P_k0", 0.934_068_232, 0.000_807_752_109),
        Reference("P_k1", 0.061_146_252_5, 0.000_761_808_5),
        Reference("P_k2", 0.004_490_223_75, 0.000_152_210_41),
        Reference("P_k3", 0.000_278_389_567, 4.415_830_9e-05),
        Reference("hit", 0.598_541_912, 0.000_640_474_487),
        Reference("miss", 0.401_509_39, 0.000_641_691_332),
        Reference("lat_mean", 185.657_729, 0.492_715_937),
        Reference("lat_p50", 0.0, 0.0),
        Reference("lat_p99", 1181.19404, 3.540_989_89),
        Reference("wlat_mean", 31.967_745_5, 0.150_676_752),
        Reference("wlat_p50", 27.453_981_6, 0.216_357_297),
        Reference("wlat_p99", 101.086_549, 1.026_898_57),
    ];
    assert_matches_reference("ttl2s-slow-origin-own-fetches", &result, &reference);
}

/// Combines request coalescing with five replicas and mostly uniform delay distributions.
///
/// ```json
/// {"model": "edge", "edges": 2, "read_rate": 20, "write_rate": 4, "keys": 8, "zipf": 1.1,
/// "ttl_ms": 1000, "d_up": {"uniform": [10, 90]}, "d_down": {"uniform": [10, 90]}, "store": {"n":
/// 5, "w": 3, "r": 2, "read": "quorum", "rep_out": {"exp": 40}, "rep_back": {"uniform": [5, 25]}},
/// "warmup_ms": 10000.0, "duration_ms": 2000000.0}
/// ```
#[test]
#[ignore = "slow"]
fn ttl1s_five_replicas_coalesced() {
    let result = EdgeStore {
        edges: 2,
        read_rate: 20,
        write_rate: "4/s",
        keys: "count = 8, popularity.zipf = 1.1",
        cache: r#"{ ttl = "1000ms", coalesce = true }"#,
        quorum: Quorum { n: 5, r: 2, w: 3 },
        up: r#"{ uniform = { min = "10ms", max = "90ms" } }"#,
        down: r#"{ uniform = { min = "10ms", max = "90ms" } }"#,
        out: r#"{ exponential.mean = "40ms" }"#,
        back: r#"{ uniform = { min = "5ms", max = "25ms" } }"#,
        seconds: TrialSeconds {
            warmup: 10,
            measured: 2000,
        },
    }
    .run();

    let reference = [
        Reference("stale_rate", 0.248_612_699, 0.001_457_133_12),
        Reference("mean_k", 0.369_417_178, 0.003_271_535_47),
        Reference("mean_delta_ms", 94.926_341_3, 0.624_822_692),
        Reference("P_k0", 0.751_387_301, 0.001_457_133_12),
        Reference("P_k1", 0.164_252_869, 0.001_031_423_96),
        Reference("P_k2", 0.057_810_728_6, 0.001_071_938_7),
        Reference("P_k3", 0.019_000_083_5, 0.000_534_201_77),
        Reference("hit", 0.678_176_637, 0.000_498_772_318),
        Reference("delayed", 0.089_999_307_2, 0.000_439_242_007),
        Reference("miss", 0.231_850_301, 0.000_345_747_585),
        Reference("lat_mean", 37.245_569_7, 0.057_510_944),
        Reference("lat_p50", 0.0, 0.0),
        Reference("lat_p99", 194.176_393, 0.196_488_012),
        Reference("wlat_mean", 46.810_124_6, 0.082_538_419_7),
        Reference("wlat_p50", 43.187_519, 0.130_572_493),
        Reference("wlat_p99", 106.027_989, 0.856_347_069),
    ];
    assert_matches_reference("ttl1s-five-replicas-coalesced", &result, &reference);
}
