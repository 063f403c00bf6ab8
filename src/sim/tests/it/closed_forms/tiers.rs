//! Checks how staleness and hit ratios compound across local, edge, and upper caches.
//!
//! Most tests use a periodic scenario with one read per second, instantaneous fetches, and TTLs of
//! 2.5 s, 7 s, and 20 s. The local cache fills at 0 s, hits at 1 s and 2 s, and misses at 3 s. The
//! edge cache in turn misses every 9 s, and the upper cache every 27 s. All 27 reads in a cycle
//! therefore return the value fetched from the replica when the cycle started.

use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{agrees_within, run, run_with_execution};
use edgelag_test_support::scenario_text::ScenarioText;

use super::edge_and_origin;

const WRITES_PER_SEC: f64 = 0.05;

fn periodic_scenario(duration: &str) -> ScenarioText {
    edge_and_origin(duration, "ttl = '7s'")
        .with("cache.local.ttl = '2500ms', cache.upper = { ttl = '20s', at = ['origin'] }")
        .clients("readers", "edge", "arrivals.every = '1s'")
}

/// Each tier hits on two of every three requests it receives, so only one read in 27 reaches the
/// origin.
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

/// Returns the fraction of reads whose first missed write commits between `from(t)` and `until(t)`,
/// where t is the read time. All times are seconds into the 27 s cycle.
fn first_write_between(from: fn(u32) -> u32, until: fn(u32) -> u32) -> f64 {
    let no_write_probability = |seconds: u32| (-WRITES_PER_SEC * f64::from(seconds)).exp();
    let sum: f64 = (0..27)
        .map(|read_at| no_write_probability(from(read_at)) - no_write_probability(until(read_at)))
        .sum();
    sum / 27.0
}

/// Returns the cutoff before which a missed write is attributed to the upper cache. Both the cutoff
/// and `read_at` are seconds into the cycle.
fn upper_cutoff(read_at: u32) -> u32 {
    match read_at {
        20.. => 0,
        _ if read_at % 9 < 7 => read_at / 9 * 9,
        // The edge entry has expired, so blame shifts to the upper cache, which still holds the
        // value.
        _ => read_at / 3 * 3,
    }
}

/// Returns a cutoff in seconds into the 27 s cycle. Missed writes before the cutoff are blamed on
/// the upper or edge cache.
fn edge_cutoff(read_at: u32) -> u32 {
    if read_at < 20 || read_at % 9 < 7 {
        read_at / 3 * 3
    } else {
        0
    }
}

/// A read 9i + 3j + k seconds into a cycle is stale if any write has committed earlier in the
/// cycle. The first such write determines the cause: the upper cache for the first 9i seconds, the
/// edge cache for the next 3j, and the local cache for the last k. At write rate μ, that write
/// falls between seconds x and y with probability exp(−μx) − exp(−μy).
///
/// Blame shifts to another tier once an entry expires, which happens at second 20 for the upper
/// cache and 7 s after each fetch for the edge.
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

    // A cycle's last read returns a 26 s old value, short of the combined TTL of 29.5 s.
    let longest = result
        .per_trial(|counters| counters.stale_by.max())
        .max()
        .flatten();
    let longest = longest.expect("reads are stale") as f64 / 1e9;
    assert!((25.0..=26.03).contains(&longest), "{longest}");
}

/// The old value stays cached until 26.5 s into the cycle, when the local entry filled at 24 s
/// expires. A write at second u becomes visible after max(26.5 − u, 0) seconds, which averages
/// 26.5²/54.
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

/// Splitting 8 reads/s across four per-process caches gives each λ = 2. With TTL T = 3 s, the hit
/// ratio is λT/(1 + λT) = 6/7.
#[test]
fn local_cache_is_per_process() {
    let text =
        edge_and_origin("3000s", "ttl = '0s'").with("cache.local = { ttl = '3s', sub_caches = 4 }");
    let result = run(&text.readers("edge", "8/s").text());
    result.assert_reads("hit_ratio", "rate", 6.0 / 7.0);
}

/// A single-entry cache hits only when consecutive reads pick the same key. For independent reads
/// over four uniform keys, the hit ratio is Σp² = 4 · (1/4)².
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

/// By default, the upper cache serves an edge's background refresh from its unexpired entry, like
/// any other request. With `refresh_with_edge`, every refresh reaches the replica instead.
///
/// The 2.5 s edge entry refreshes every 3 s with stale-while-revalidate and every 2 s with
/// refresh-ahead, so the 20 s upper entry is replaced after 21 s and 20 s, respectively. The read
/// that triggers a refresh still gets the old value, so value ages range from 1 to `period`
/// seconds.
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
