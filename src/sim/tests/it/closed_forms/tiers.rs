//! Three tiers of caches: local, edge and upper. All fetches are instant.
//!
//! In the regular setting a client reads every second, and the TTLs are 2.5 s, 7 s and 20 s. The
//! local cache stores a value at 0, serves it at 1 and 2, and asks the edge cache at 3. So it asks
//! at every multiple of 3 s, the edge cache asks at every multiple of 9 s, and the upper cache asks
//! the replica at every multiple of 27 s. All 27 reads of such a cycle return the value that the
//! replica held at its start.

use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{agrees_within, run, run_with_execution};
use edgelag_test_support::scenario_text::ScenarioText;

use super::edge_and_origin;

/// Writes per second.
const WRITES_PER_SEC: f64 = 0.05;

fn periodic_scenario(duration: &str) -> ScenarioText {
    edge_and_origin(duration, "ttl = '7s'")
        .with("cache.local.ttl = '2500ms', cache.upper = { ttl = '20s', at = ['origin'] }")
        .clients("readers", "edge", "arrivals.every = '1s'")
}

/// Of each three requests, every tier answers two.
#[test]
fn per_tier_hit_ratios_compound() {
    let text = periodic_scenario("6400s").text();
    for execution in [Execution::Sequential, Execution::Partitioned] {
        let result = run_with_execution(execution, &text);
        let requests = result.per_trial(|counters| {
            let tiers = [
                counters.all.first,
                counters.all.later_edge,
                counters.all.upper,
            ];
            (
                tiers.map(|tier| (tier.hits, tier.requests)),
                counters.all.origin_requests,
            )
        });

        let expected = ([(3_600, 5_400), (1_200, 1_800), (400, 600)], 200);
        assert_eq!(requests.collect::<Vec<_>>(), [expected; 20]);
        for (op, expected) in [
            ("local", 2.0 / 3.0),
            ("edge", 2.0 / 3.0),
            ("upper", 2.0 / 3.0),
            ("read", 26.0 / 27.0),
        ] {
            assert!(
                (result.metric(op, "hit_ratio", "rate").value - expected).abs() < 1e-12,
                "{op}"
            );
        }
    }
}

/// The share of reads whose first missed write falls between two seconds of their cycle. Both are
/// functions of the second of the read.
fn first_write_between(from: fn(u32) -> u32, until: fn(u32) -> u32) -> f64 {
    let no_write_probability = |seconds: u32| (-WRITES_PER_SEC * f64::from(seconds)).exp();
    let sum: f64 = (0..27)
        .map(|read_at| no_write_probability(from(read_at)) - no_write_probability(until(read_at)))
        .sum();
    sum / 27.0
}

/// For a read at a second of the cycle, writes before this second are blamed on the upper cache.
fn upper_cutoff(read_at: u32) -> u32 {
    match read_at {
        20.. => 0,
        _ if read_at % 9 < 7 => read_at / 9 * 9,
        // The entry of the edge has expired, but the upper cache still has the value.
        _ => read_at / 3 * 3,
    }
}

/// The same for the upper cache or the edge cache.
fn edge_cutoff(read_at: u32) -> u32 {
    if read_at < 20 || read_at % 9 < 7 {
        read_at / 3 * 3
    } else {
        0
    }
}

/// The read at second a = 9i + 3j + k of a cycle is stale if a write committed since its start: in
/// the first 9i seconds, when only the upper cache held the value; in the next 3j, when the edge
/// cache held it; or in the last k. The first write comes between x and y with probability exp(−μx)
/// − exp(−μy). A tier passes the blame on when its entry expires: the upper cache at second 20, and
/// the edge cache 7 s after it has fetched.
#[test]
fn stale_read_is_attributed_to_tier_holding_old_value() {
    let result = run(&periodic_scenario("28000s")
        .writers("origin", &format!("{WRITES_PER_SEC}/s"))
        .text());
    let stale = first_write_between(|_| 0, |read_at| read_at);
    agrees_within(0.05, "stale", result.read("stale_rate", "rate"), stale, 0.0);

    for (cause, fraction) in [
        (Cause::UpperCache, first_write_between(|_| 0, upper_cutoff)),
        (
            Cause::EdgeCache,
            first_write_between(upper_cutoff, edge_cutoff),
        ),
        (
            Cause::LocalCache,
            first_write_between(edge_cutoff, |read_at| read_at),
        ),
    ] {
        let point = result
            .curves
            .causes
            .iter()
            .find(|point| point.cause == cause)
            .expect("it occurs");
        agrees_within(0.05, cause.name(), point.read_fraction, fraction, 0.0);
    }

    // The last read of a cycle returns a value of 26 s, less than the sum of the TTLs, 29.5 s.
    let longest = result
        .per_trial(|counters| counters.overdue.max())
        .max()
        .flatten();
    let longest = longest.expect("reads are stale") as f64 / 1e9;
    assert!((25.0..=26.03).contains(&longest), "{longest}");
}

/// Until the local entry of second 24 expires at 26.5, some cache holds the old value. A write at
/// second u of a cycle is visible after 26.5 − u, or at once in the last half second: 26.5²/54 on
/// average.
#[test]
#[ignore = "slow"]
fn write_becomes_visible_when_last_tier_expires() {
    let text = periodic_scenario("15000s")
        .writers("origin", "0.05/s")
        .visibility("delays = [], writes = 1")
        .text();
    for execution in [Execution::Sequential, Execution::Partitioned] {
        let mean_window = run_with_execution(execution, &text).read("staleness", "mean");
        agrees_within(0.03, "visible", mean_window, 26.5 * 26.5 / 54.0, 0.0);
    }
}

/// Four processes share λ = 8 reads per second, so each has 2. With T = 3 each hits in λT/(1 + λT)
/// = 6/7 of its reads.
#[test]
fn local_cache_is_per_process() {
    let text =
        edge_and_origin("3000s", "ttl = '0s'").with("cache.local = { ttl = '3s', sub_caches = 4 }");
    let result = run(&text.readers("edge", "8/s").text());
    result.assert_reads("hit_ratio", "rate", 6.0 / 7.0);
}

/// A cache of one entry hits if the previous read was for the same key: Σp² for independent reads,
/// here 4 · (1/4)².
#[test]
#[ignore = "slow"]
fn full_local_cache_evicts() {
    let text = edge_and_origin("3000s", "ttl = '0s'")
        .with("cache.local = { ttl = '100s', capacity.entries = 1 }")
        .keys("count = 4, popularity = 'uniform'")
        .readers("edge", "10/s");
    let hits = run(&text.text()).read("hit_ratio", "rate");
    agrees_within(0.01, "local hits", hits, 0.25, 0.0);
}

/// A background refresh of an edge cache is an ordinary request: the upper cache answers it from a
/// fresh entry. An edge entry of 2.5 s is renewed by every third read, at 3 s, or with
/// refresh-ahead by every second one. So the upper entry of 20 s is replaced at 21 s, or at 20 s.
/// Each read returns the value before the renewal that it starts. So it is 1 to 21 s old, or 1 to
/// 20 s. If the upper cache refreshes with the edge, each renewal reaches the replica.
#[test]
#[ignore = "slow"]
fn background_refresh_hits_upper_cache() {
    for (refresh, with_edge, period) in [
        ("stale_while_revalidate = '10s'", false, 21),
        ("refresh_ahead = '1s'", false, 20),
        ("stale_while_revalidate = '10s'", true, 3),
        ("refresh_ahead = '1s'", true, 2),
    ] {
        let upper = if with_edge {
            "cache.upper = { ttl = '20s', at = ['origin'], refresh_with_edge = true }"
        } else {
            "cache.upper = { ttl = '20s', at = ['origin'] }"
        };
        let text = edge_and_origin("11000s", &format!("ttl = '2500ms', {refresh}"))
            .with(upper)
            .clients("readers", "edge", "arrivals.every = '1s'")
            .writers("origin", &format!("{WRITES_PER_SEC}/s"));
        let result = run(&text.text());

        let stale_per_period: f64 = (1..=period)
            .map(|age| 1.0 - (-WRITES_PER_SEC * f64::from(age)).exp())
            .sum();
        let stale = stale_per_period / f64::from(period);
        agrees_within(0.05, refresh, result.read("stale_rate", "rate"), stale, 0.0);

        let requests = result
            .per_trial(|counters| counters.all.origin_requests as f64)
            .sum::<f64>();
        let expected = 20.0 * 10_000.0 / f64::from(period);
        assert!(
            (requests / expected - 1.0).abs() < 0.01,
            "{refresh}: {requests}, not {expected}"
        );
    }
}
