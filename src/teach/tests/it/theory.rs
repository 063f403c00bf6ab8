//! Tests the closed-form predictions shown next to simulated results.
//!
//! Expected values were computed independently of edgelag, from the published formulas in
//! `closed_forms/`. Rates are per second unless noted.

use edgelag_experiment as experiment;
use edgelag_teach::theory::{TheoryRow, compare_with_theory};
use edgelag_test_support::lab::{self, load, metric_key};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Runs a single-case scenario and returns its closed-form predictions.
fn theory(text: &ScenarioText) -> Vec<TheoryRow> {
    let scenario = load(&text.text());
    let trials = lab::run_cases(&scenario);
    compare_with_theory(
        &scenario.cases[0],
        &experiment::summarize(&trials).cases()[0],
    )
}

/// Asserts that a prediction matches `expected` to a relative error of 1e-6. `names` selects the
/// operation, metric, and statistic, as in `"read latency p99"`.
#[track_caller]
fn assert_formula(rows: &[TheoryRow], names: &str, expected: f64) {
    let [op, metric, stat] = names.split(' ').collect::<Vec<_>>()[..] else {
        panic!("`{names}` are not three names");
    };
    let target = metric_key(op, metric, stat);
    let Some(row) = rows.iter().find(|row| row.simulated.metric_key() == target) else {
        panic!("no theory for {names}");
    };
    assert!(
        (row.theory / expected - 1.0).abs() < 1e-6,
        "{names}: {} for {expected}",
        row.theory
    );
}

/// Builds a scenario with a single replica behind an edge cache. The caller adds the clients.
fn cache_scenario(cache: &str) -> ScenarioText {
    scenario()
        .trials(3)
        .times("0s", "300s")
        .replicas("origin", "single = {}")
        .with(&format!("cache.edge = {{ {cache} }}"))
}

#[test]
fn caches_with_ttl() {
    let text = cache_scenario("ttl = '60s'")
        .readers("edge", "0.5/s")
        .writers("origin", "0.05/s");
    let rows = theory(&text);
    assert_formula(&rows, "read hit_ratio rate", 0.967_741_935_483_871);
    assert_formula(&rows, "read stale_rate rate", 0.661_221_634_957_375_5);
    assert_formula(&rows, "read behind mean", 1.451_612_903_225_806_5);
    assert_formula(
        &rows,
        "read origin_requests rate",
        0.016_129_032_258_064_516,
    );
}

#[test]
fn caches_with_slow_fetches() {
    let text = cache_scenario("ttl = '5s'")
        .network("legs = { request = '50ms', response = '80ms' }")
        .readers("edge", "2/s")
        .writers("origin", "0.2/s");
    let rows = theory(&text);
    assert_formula(&rows, "read stale_rate rate", 0.335_737_307_765_086_65);
}

#[test]
fn caches_with_zipf_keys() {
    let text = cache_scenario("ttl = '10s'")
        .keys("count = 1_000, popularity.zipf = 0.9")
        .readers("edge", "100/s");
    let rows = theory(&text);
    assert_formula(&rows, "read hit_ratio rate", 0.671_678_009_441_932_9);
    assert_formula(&rows, "read origin_requests rate", 32.832_199_055_806_726);
}

/// Checks the TTL cache formula on a million keys. The expected value was summed in Python: Σ p ·
/// 200pT / (1 + 200pT), with TTL T = 10 s and popularity p ∝ k^(−0.99) at rank k.
#[test]
fn formulas_hold_for_many_keys() {
    let text = cache_scenario("ttl = '10s'")
        .keys("count = 1_000_000, popularity.zipf = 0.99")
        .readers("edge", "200/s");
    let rows = theory(&text);
    assert_formula(&rows, "read hit_ratio rate", 0.366_223_965_850_910_1);
}

/// Checks the predicted hit ratio for a cache that holds 500 of 10,000 keys, with Zipf popularity
/// (exponent 0.8).
#[test]
fn bounded_caches() {
    for (eviction, hit_ratio) in [
        ("lru", 0.331_186_233_742_238_16),
        ("fifo", 0.293_747_161_825_754_06),
    ] {
        let text = cache_scenario("ttl = '1000000s'").keys("count = 10_000, popularity.zipf = 0.8");
        let site = format!("at = 'edge', capacity = {{ entries = 500, eviction = '{eviction}' }}");
        let rows = theory(&text.readers("edge", "20/s").table("site.edge", &site));
        assert_formula(&rows, "read hit_ratio rate", hit_ratio);
    }
}

/// With slow fetches, a hot key keeps missing while its fetch is in flight. The approximation for
/// this effect has no published values, so the test checks it against the simulation.
#[test]
#[ignore = "slow"]
fn bounded_caches_with_slow_fetches() {
    for eviction in ["lru", "fifo"] {
        let site = format!("at = 'edge', capacity = {{ entries = 200, eviction = '{eviction}' }}");
        let text = cache_scenario("ttl = '1000000s'")
            .network("legs = { request = '200ms', response = '100ms' }")
            .keys("count = 2_000, popularity.zipf = 1.0")
            .readers("edge", "500/s")
            .table("site.edge", &site);

        let rows = theory(&text);
        let [row] = &rows[..] else { panic!("{rows:?}") };
        assert!(
            (row.simulated.estimate.value - row.theory).abs() < 0.003,
            "{eviction}: {row:?}"
        );
    }
}

/// Checks the purge formulas against `closed_forms/purge.rs`, with no expiry, read rate λ = 2,
/// write rate μ = 0.2, and a 1 s purge delay.
#[test]
fn caches_with_purges() {
    for (loss, stale, hit_ratio) in [
        ("0%", 0.149_854_524_529_254_85, 0.909_090_909_090_909_1),
        ("10%", 0.215_389_791_664_892_22, 0.917_431_192_660_550_4),
    ] {
        let purge = format!("purge = {{ delay.constant = '1s', lease = true, loss = '{loss}' }}");
        let text =
            cache_scenario(&format!("ttl = '10000000s', {purge}")).top_level("start = 'cold'");
        // With an effectively infinite TTL, a cold cache takes time to reach steady state, so no
        // formula applies.
        let rows = theory(&text.readers("edge", "2/s").writers("origin", "0.2/s"));
        assert_eq!(rows, []);

        let text = cache_scenario(&format!("ttl = '100s', {purge}"));
        let rows = theory(&text.readers("edge", "2/s").writers("origin", "0.2/s"));
        // An entry expires before it is purged with probability at most e^(−18), far below the
        // tolerance.
        assert_formula(&rows, "read stale_rate rate", stale);
        assert_formula(&rows, "read hit_ratio rate", hit_ratio);
    }
}

/// Checks the read-your-writes formula for users who read their own writes back after d = 10 s. The
/// total read rate is λ = 0.5/s, and the TTL is T = 60 s.
#[test]
fn read_your_writes_with_ttl_cache() {
    let steps = "steps = [{ write = 'store' }, { read = 'store', at = 'edge', after = '10s' }]";
    let text = cache_scenario("ttl = '60s'").readers("edge", "0.4/s");
    let users = format!("arrivals.poisson = '0.1/s', {steps}");
    let rows = theory(&text.clients("users", "origin", &users));
    assert_formula(
        &rows,
        "* flow_failures read_your_writes",
        0.806_451_612_903_225_8,
    );
}

/// Checks the partial quorum formulas. Message delays are exponential, with mean `write_mean` for
/// write requests and 1 ms for everything else.
#[test]
fn partial_quorums() {
    struct Point {
        r: u16,
        w: u16,
        write_mean: &'static str,
        stale_at_commit: f64,
        visible_p999: f64,
    }
    let points = [
        Point {
            r: 1,
            w: 1,
            write_mean: "10ms",
            stale_at_commit: 0.580_440_955_983_159_4,
            visible_p999: 0.063_637_880_836_189_15,
        },
        Point {
            r: 1,
            w: 1,
            write_mean: "250us",
            stale_at_commit: 0.057_053_273_984_490_93,
            visible_p999: 0.001_010_996_365_661_380_7,
        },
        Point {
            r: 2,
            w: 1,
            write_mean: "10ms",
            stale_at_commit: 0.242_697_560_293_628_3,
            visible_p999: 0.027_459_080_301_639,
        },
        Point {
            r: 1,
            w: 2,
            write_mean: "10ms",
            stale_at_commit: 0.286_779_128_450_177_56,
            visible_p999: 0.056_587_123_321_936_964,
        },
    ];
    let other_legs = "write_ack.exponential.mean = '1ms', read_request.exponential.mean = '1ms', \
                  read_response.exponential.mean = '1ms'";

    for point in points {
        let mean = point.write_mean;
        let legs = format!("legs = {{ write_request.exponential.mean = '{mean}', {other_legs} }}");
        let rows = theory(&quorum(point.r, point.w, &legs));

        let fresh_at_commit = 1.0 - point.stale_at_commit;
        assert_formula(&rows, "read fresh_at_commit rate", fresh_at_commit);
        assert_formula(&rows, "read t_visibility p99.9", point.visible_p999);
    }
}

/// Read latency is the second order statistic of three round trips, whose legs are exponential with
/// rates of 0.2 and 0.1 per millisecond.
#[test]
fn quorum_latency() {
    let legs = "write_request.exponential.mean = '1ms', write_ack.exponential.mean = '1ms', \
                read_request.exponential.mean = '5ms', read_response.exponential.mean = '10ms'";
    let rows = theory(&quorum(2, 2, &format!("legs = {{ {legs} }}")));
    assert_formula(&rows, "read latency mean", 0.0135);
    assert_formula(&rows, "read latency p50", 0.012_279_471_772_995_155);
    assert_formula(&rows, "read latency p99", 0.035_099_460_003_168_87);
    // R + W > N, so read and write quorums overlap.
    assert_formula(&rows, "read fresh_at_commit rate", 1.0);
}

fn quorum(r: u16, w: u16, network: &str) -> ScenarioText {
    let policy = format!("quorum = {{ r = {r}, w = {w}, coordinator = 'local' }}");
    let users = "arrivals.poisson = '10/s', mix = { read = 1, write = 1 }";
    scenario()
        .trials(3)
        .times("0s", "10s")
        .replicas("a b c", &policy)
        .network(network)
        .visibility("delays = [], writes = 0, isolated_writes = 1_000")
        .clients("users", "here", users)
}

/// Checks the lost-update formulas at 2 updates/s, with a 0.3 s race window between each update's
/// read and its commit.
#[test]
fn lost_updates() {
    let text = scenario()
        .trials(3)
        .times("0s", "100s")
        .replicas("origin", "single = {}")
        .network("rtt.constant = '300ms'");
    let rows = theory(&text.clients("fans", "far", "arrivals.poisson = '2/s', mix.update = 1"));
    assert_formula(&rows, "update increments_kept rate", 0.625);
    assert_formula(
        &rows,
        "update overwritten_updates rate",
        0.451_188_363_905_973_6,
    );
}

/// Checks the queueing formulas on an M/M/5 queue with an offered load of 4 erlangs.
#[test]
fn multi_server_queue() {
    let text = scenario()
        .trials(3)
        .times("0s", "100s")
        .replicas("origin", "single = {}")
        .readers("origin", "4/s");
    let site = "at = 'origin', concurrency = 5, service.read.exponential.mean = '1s'";
    let rows = theory(&text.table("site.store", site));
    assert_formula(&rows, "* queue_wait mean", 0.554_112_554_112_554_1);
    assert_formula(&rows, "* queue_wait p99", 4.014_782_739_385_915);
    assert_formula(&rows, "* queue_length mean", 2.216_450_216_450_216_4);
    assert_formula(&rows, "* utilization rate", 0.8);
}

/// A scenario that violates any one of the formulas' assumptions must get no predictions.
#[test]
fn unsupported_scenarios_have_no_theory() {
    let baseline = || {
        cache_scenario("ttl = '5s'")
            .readers("edge", "2/s")
            .writers("origin", "0.2/s")
    };
    assert_eq!(theory(&baseline()).len(), 4);

    let with_others = |fields: &str| baseline().clients("others", "edge", fields);
    let refreshing = cache_scenario("ttl = '5s', refresh_ahead = '1s'").readers("edge", "2/s");
    let down = "what.site-down.at = ['origin'], start = '10s', for = '10s'";
    let variants = [
        ("periodic reads", with_others("arrivals.every = '1s'")),
        ("a timeout", baseline().with("timeout = '1s'")),
        ("a local cache", baseline().with("cache.local.ttl = '1s'")),
        (
            "updates",
            with_others("arrivals.poisson = '1/s', mix.update = 1"),
        ),
        (
            "access delays",
            with_others("arrivals.poisson = '1/s', access.constant = '50ms'"),
        ),
        ("refreshes", refreshing),
        ("a cold start", baseline().top_level("start = 'cold'")),
        ("a fault", baseline().table("fault.down", down)),
    ];

    for (change, text) in variants {
        assert_eq!(theory(&text), [], "{change}");
    }
}
