//! Tests expiry rules (no TTL, sliding TTL, capped TTL, and periodic refresh) in every cache tier,
//! along with root-cause attribution for stale reads.
//!
//! Network latency is zero unless a test sets it. λ and μ are the read and write rates per key, per
//! second.

use edgelag_model::case::MetricName;
use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::caches::twenty_keys;
use edgelag_test_support::lab::{
    CaseResult, agrees, agrees_within, load, rows, run, run_with_execution, try_load,
};
use edgelag_test_support::scenario_text::scenario;

use super::naive::{self, Rules};

/// Returns three configurations that apply `rules` to the local, edge, and upper tier,
/// respectively. The upper tier sits behind a pass-through edge.
fn in_each_tier(rules: &str) -> [String; 3] {
    [
        format!("cache.local = {{ {rules} }}"),
        format!("cache.edge = {{ {rules} }}"),
        format!(
            "cache.edge = {{ ttl = '0s', coalesce = false }}, \
             cache.upper = {{ {rules}, at = ['origin'] }}"
        ),
    ]
}

pub(super) fn stale_rate(result: &CaseResult) -> IntervalEstimate {
    result.read("stale_rate", "rate")
}

/// Returns the fraction of all reads that were stale because of `cause`.
fn caused_by(result: &CaseResult, cause: Cause) -> IntervalEstimate {
    let mut points = result.curves.causes.iter();
    let point = points.find(|point| point.cause == cause);
    point.expect("the cause occurs").read_fraction
}

fn has_cause(result: &CaseResult, cause: Cause) -> bool {
    let mut points = result.curves.causes.iter();
    points.any(|point| point.cause == cause && point.read_fraction.value > 0.0)
}

/// Returns the longest time, in seconds, between a value being overwritten and a read returning it.
fn max_stale_secs(result: &CaseResult) -> f64 {
    let nanos = result
        .per_trial(|counters| counters.stale_by.max())
        .max()
        .flatten();
    nanos.expect("reads are stale") as f64 / 1e9
}

/// With sliding TTL T, a read misses when the key has been idle for over T, which has probability
/// e^(−λT). Misses are always fresh. A hit is fresh if the previous read was fresh and no write has
/// happened since. The fresh fraction therefore solves f = e^(−λT) + f λ/(λ + μ) (1 − e^(−(λ+μ)T)).
///
/// In the first example, 97.8% of reads are stale, versus 2.2% with a fixed TTL.
#[test]
#[ignore = "slow"]
fn hit_resets_sliding_ttl() {
    struct Example {
        reads: f64,
        writes: f64,
        ttl: f64,
        seconds: u32,
    }
    let examples = [
        Example {
            reads: 0.05,
            writes: 1.0 / 3600.0,
            ttl: 180.0,
            seconds: 43_200,
        },
        Example {
            reads: 0.5,
            writes: 0.1,
            ttl: 4.0,
            seconds: 1_000,
        },
    ];

    for Example {
        reads,
        writes,
        ttl,
        seconds,
    } in examples
    {
        let misses = f64::exp(-reads * ttl);
        let stays_fresh = reads / (reads + writes) * (1.0 - f64::exp(-(reads + writes) * ttl));
        let expected = 1.0 - misses / (1.0 - stays_fresh);

        for caches in in_each_tier(&format!("sliding_ttl = '{ttl}s'")) {
            let result = run(&twenty_keys(&caches, reads, writes, seconds).text());
            agrees_within(0.02, &caches, stale_rate(&result), expected, 0.0);
            agrees_within(0.02, &caches, result.origin_fraction(), misses, 0.0);
        }
    }
}

/// With no TTL, a read misses only if a write purged the entry after the previous read, so the miss
/// ratio is μ/(λ + μ).
#[test]
#[ignore = "slow"]
fn entries_without_ttl_last_until_purged() {
    let reads = 0.5;
    let writes = 0.1;
    for caches in in_each_tier("ttl = 'never', purge = {}") {
        let result = run(&twenty_keys(&caches, reads, writes, 1_000).text());
        let misses = writes / (reads + writes);
        agrees_within(0.02, &caches, result.origin_fraction(), misses, 0.0);
        assert!(!has_cause(&result, Cause::EdgeCache));
        assert!(stale_rate(&result).value <= 0.0);
    }
}

/// An entry filled at time zero goes stale at the first write and never recovers, so the stale rate
/// over a duration H is 1 − (1 − e^(−μH)) / (μH). The fill actually happens about 0.2 s in, which
/// shifts the result by under 0.1%.
#[test]
fn key_stays_stale_without_ttl_or_purge() {
    let text = twenty_keys("cache.local.ttl = 'never'", 5.0, 0.01, 300).top_level("start = 'cold'");
    let expected = 1.0 - (1.0 - f64::exp(-3.0)) / 3.0;
    agrees_within(
        0.06,
        "stale",
        stale_rate(&run(&text.text())),
        expected,
        0.001,
    );
}

/// With refresh interval P, entry age is uniform on [0, P), giving a stale rate of 1 − (1 −
/// e^(−μP)) / (μP). Each cache polls each key once per interval, regardless of the read rate.
#[test]
#[ignore = "slow"]
fn timer_refreshes_all_entries() {
    for (interval, processes) in [(30.0, 1.0), (5.0, 3.0)] {
        let writes = 0.05;
        let expected = 1.0 - (1.0 - f64::exp(-writes * interval)) / (writes * interval);
        let polls = 20.0 * processes / interval;

        let rules = format!("refresh_every = '{interval}s', sub_caches = {processes}");
        for caches in in_each_tier(&rules) {
            let result = run(&twenty_keys(&caches, 0.5, writes, 900).text());
            agrees_within(0.03, &caches, stale_rate(&result), expected, 0.0);
            for metric in ["polls", "origin_requests"] {
                let actual = result.read(metric, "rate").value;
                assert!((actual - polls).abs() < 1e-9, "{caches}: {actual} {metric}");
            }
        }
    }
}

/// Polling 20 keys every 10 s takes 2 requests/s, or about 5.2 million per month. The 100 reads/s
/// are served in-process and cost nothing.
#[test]
fn local_cache_bills_polls_but_not_hits() {
    let caches = "cache.local.refresh_every = '10s', price.reads.each_million = 1";
    let rows = rows(&twenty_keys(caches, 5.0, 0.01, 100).text());
    let mut costs = rows.iter().filter(|row| row.metric() == MetricName::Cost);
    let cost = costs.next().expect("there is a price").estimate.value;
    assert!((cost - 5.184).abs() < 0.1, "{cost}");
}

fn sliding(sliding_ttl: f64, rules: Rules) -> Rules {
    Rules {
        sliding_ttl,
        ..rules
    }
}

fn capped(ttl: f64) -> Rules {
    Rules {
        is_capped: true,
        ..Rules::ttl(ttl)
    }
}

/// These rule combinations have no closed form, so the reference model supplies the expected
/// values. The slack covers its standard error of up to 0.2 percentage points.
#[test]
#[ignore = "slow"]
fn combined_rules_match_reference_model() {
    let refreshed_on_read = Rules {
        stale_while_revalidate: 100.0,
        ..Rules::ttl(10.0)
    };
    let polled = Rules {
        refresh_every: 6.0,
        ..Rules::NO_TTL
    };

    for tiers in [
        vec![sliding(3.0, Rules::ttl(20.0))],
        vec![sliding(3.0, refreshed_on_read)],
        vec![sliding(4.0, polled)],
        vec![capped(12.0), Rules::ttl(20.0)],
        vec![capped(f64::INFINITY), Rules::ttl(15.0)],
        vec![capped(8.0), capped(12.0), Rules::ttl(30.0)],
        vec![Rules::ttl(3.0), sliding(6.0, Rules::ttl(40.0))],
        vec![capped(60.0), sliding(6.0, Rules::ttl(40.0))],
        vec![polled, Rules::ttl(10.0)],
    ] {
        let expected = naive::simulate(&tiers, 0.5, 0.05);
        for caches in tier_configs(&tiers) {
            let result = run(&twenty_keys(&caches, 0.5, 0.05, 600).text());
            agrees_within(0.05, &caches, stale_rate(&result), expected.stale, 0.002);
            let first_tier = caches.split(['.', ' ']).nth(1).unwrap();
            let hits = result.metric(first_tier, "hit_ratio", "rate");
            agrees_within(0.02, &caches, hits, expected.hits, 0.002);
        }
    }
}

/// Returns a cache configuration for each way to assign the rule sets, in order, to the local,
/// edge, and upper tiers. A lone rule set is never assigned to the upper tier.
fn tier_configs(tiers: &[Rules]) -> Vec<String> {
    let names: &[&[&str]] = match tiers.len() {
        1 => &[&["local"], &["edge"]],
        2 => &[&["local", "edge"], &["local", "upper"], &["edge", "upper"]],
        _ => &[&["local", "edge", "upper"]],
    };

    let mut configs = Vec::new();
    for names in names {
        let mut tables = Vec::new();
        for (&name, rules) in names.iter().zip(tiers) {
            let location = if name == "upper" {
                ", at = ['origin']"
            } else {
                ""
            };
            tables.push(format!("cache.{name} = {{ {}{location} }}", rules.text()));
        }
        configs.push(tables.join(", "));
    }

    configs
}

fn run_node_and_resolver(ttl_capped: bool) -> CaseResult {
    let node = format!("cache.edge = {{ ttl = '5s', ttl_capped = {ttl_capped} }}");
    let resolver = "cache.upper = { ttl = '30s', at = ['origin'] }";
    run(&twenty_keys(&format!("{node}, {resolver}"), 5.0, 0.2, 120).text())
}

/// As in DNS, a node (the edge tier) caches responses for 5 s, capped by what remains of the 30 s
/// TTL at its resolver (the upper tier). Each resolver cycle has 5/s × 30 s + 1 reads and six node
/// misses, for a 96.0% hit ratio. The cap bounds staleness at 30 s rather than 35 s.
#[test]
fn capped_entry_expires_with_upstream_entry() {
    let with_cap = run_node_and_resolver(true);
    let max_staleness = max_stale_secs(&with_cap);
    assert!((29.0..=30.03).contains(&max_staleness), "{max_staleness}");
    agrees(
        "hits",
        with_cap.metric("edge", "hit_ratio", "rate"),
        1.0 - 6.0 / 151.0,
    );

    let without_cap = run_node_and_resolver(false);
    assert!(max_stale_secs(&without_cap) > 30.5);
}

/// After a purge, the downstream tier refills from the upstream tier, which can serve the old value
/// for up to 60 s. Once the upstream entry expires, stale reads must be attributed to the
/// downstream tier. With a one-hour TTL, that tier accounts for about 95% of stale reads.
#[test]
#[ignore = "slow"]
fn cause_moves_downstream_after_upstream_expiry() {
    for (ttl, writes, seconds) in [(3_600.0, 1.0 / 1_200.0, 21_600), (90.0, 0.02, 3_000)] {
        let purged = Rules {
            is_purged: true,
            ..Rules::ttl(ttl)
        };
        let tiers = [purged, Rules::ttl(60.0)];
        let expected = naive::simulate(&tiers, 0.1, writes);

        let causes = [
            (Cause::LocalCache, Cause::EdgeCache),
            (Cause::LocalCache, Cause::UpperCache),
            (Cause::EdgeCache, Cause::UpperCache),
        ];
        for (caches, (first, second)) in tier_configs(&tiers).iter().zip(causes) {
            let result = run(&twenty_keys(caches, 0.1, writes, seconds).text());
            let by_first = expected.stale - expected.stale_by_second;
            let by_second = expected.stale_by_second;
            agrees_within(0.2, caches, caused_by(&result, first), by_first, 0.002);
            agrees_within(0.05, caches, caused_by(&result, second), by_second, 0.0002);
        }
    }
}

/// After a purge, the cache refills from the lagging backup and keeps the stale value for up to a
/// minute. The backup is stale for only 2 s after each write, so at most 1 − e^(−2μ) of all reads
/// can be blamed on it. Later stale reads must be blamed on the cache.
#[test]
fn cause_moves_to_cache_after_replica_catches_up() {
    let writes = 0.01;
    let text = scenario()
        .times("0s", "600s")
        .keys("count = 20, popularity = 'uniform'")
        .replicas(
            "origin app",
            "primary-backup = { primary = 'origin', lag = '2s' }",
        )
        .network("rtt.constant = '1ms'")
        .with("cache.edge = { ttl = '60s', purge = {} }")
        .readers("app", "40/s")
        .writers("origin", &format!("{}/s", 20.0 * writes))
        .text();

    for execution in [Execution::Sequential, Execution::Partitioned] {
        let result = run_with_execution(execution, &text);
        let lagging_fraction = 1.0 - f64::exp(-2.0 * writes);
        let by_replica = caused_by(&result, Cause::ReplicaBehind).value;
        assert!(
            (0.5..1.1).contains(&(by_replica / lagging_fraction)),
            "{by_replica}"
        );
        assert!(caused_by(&result, Cause::EdgeCache).value > 10.0 * by_replica);
    }
}

/// Runs a single-tier scenario with extra clients that write at the cache's location.
fn run_tier_with_editors(tier: &str, rules: &str) -> CaseResult {
    let text = twenty_keys(&format!("cache.{tier} = {{ {rules} }}"), 1.0, 0.1, 50)
        .top_level("start = 'cold'")
        .network("rtt.constant = '200ms'")
        .clients("editors", "app", "arrivals.poisson = '2/s', mix.write = 1")
        .text();
    run(&text)
}

/// Without servers or faults, a local cache has the same hits, fetches, and stale rate as an edge
/// cache with the same rules.
#[test]
fn lone_local_cache_matches_edge_cache() {
    for rules in [
        "ttl = '10s', refresh_ahead = '3s', write_through = 1",
        "ttl = '2s', stale_while_revalidate = '5s', sub_caches = 3",
        "ttl = '0s', coalesce = false",
        "ttl = 'never', sliding_ttl = '2s', purge = { lease = true }",
    ] {
        let local = run_tier_with_editors("local", rules);
        let edge = run_tier_with_editors("edge", rules);

        let local_lookups: Vec<_> = local.per_trial(|counters| counters.all.first).collect();
        let edge_lookups: Vec<_> = edge.per_trial(|counters| counters.all.first).collect();
        assert_eq!(local_lookups, edge_lookups, "{rules}");

        let local_fetches: Vec<_> = local
            .per_trial(|counters| counters.all.origin_requests)
            .collect();
        let edge_fetches: Vec<_> = edge
            .per_trial(|counters| counters.all.origin_requests)
            .collect();
        assert_eq!(local_fetches, edge_fetches, "{rules}");

        assert_eq!(
            stale_rate(&local).value.to_bits(),
            stale_rate(&edge).value.to_bits(),
            "{rules}"
        );
    }
}

/// Fetches take 200 ms, so a poll is almost always in flight when the 1 s sliding TTL expires. The
/// poll's response must not resurrect the entry. A read can then hit only within 1.2 s of the
/// previous read, so the hit ratio is below 1 − e^(−0.012).
#[test]
fn polls_do_not_keep_idle_entry_alive() {
    let caches = "cache.local = { sliding_ttl = '1s', refresh_every = '100ms' }";
    let text = twenty_keys(caches, 0.01, 0.001, 500).network("rtt.constant = '200ms'");
    let result = run(&text.text());

    let hits = result.read("hit_ratio", "rate").value;
    assert!(hits < 0.02, "{hits}");
    // Reads arrive at 0.2/s, and each triggers at most five back-to-back polls.
    let polls = result.read("polls", "rate").value;
    assert!((0.5..1.1).contains(&polls), "{polls}");
}

/// Periodic refreshes and TTL caps bound staleness even for a trial's final writes. The reported
/// maximum and its interval must respect the bound, and the scenario must load without warnings.
#[test]
fn timers_and_caps_bound_staleness() {
    for (caches, bound) in [
        ("cache.local.refresh_every = '10s'", 10.0),
        (
            "cache = { local.refresh_every = '4s', edge.refresh_every = '6s' }",
            10.0,
        ),
        (
            "cache = { local = { ttl = 'never', ttl_capped = true }, edge.ttl = '5s' }",
            5.0,
        ),
    ] {
        let text = twenty_keys(caches, 2.0, 0.1, 100).visibility("delays = [], writes = 1");
        let warnings = load(&text.text()).warnings();
        assert!(warnings.is_empty(), "{caches}: {warnings:?}");

        let max_staleness = run(&text.text()).read("staleness", "max");
        assert!(
            max_staleness.value <= bound * 1.01,
            "{caches}: {max_staleness:?}"
        );
        let (_, upper_bound) = max_staleness.interval.unwrap();
        assert!(upper_bound <= bound * 1.01, "{caches}: {max_staleness:?}");
    }
}

/// Write-through values and values fetched during an upper tier outage have no upstream entry to
/// inherit an expiry from. They must still expire.
#[test]
fn cap_applies_to_values_that_bypass_next_tier() {
    let local = "cache.local = { ttl = 'never', ttl_capped = true, write_through = 1 }";
    let caches = format!("{local}, cache.upper = {{ ttl = '2s', at = ['middle'] }}");
    let down = "what.site-down.at = 'middle', start = '10s', for = '10s', detection_time = '0s'";

    let text = twenty_keys(&caches, 2.0, 0.1, 60)
        .clients("editors", "app", "arrivals.poisson = '1/s', mix.write = 1")
        .top_level("locations.own.middle = {}")
        .table("fault.down", down);
    let seconds = max_stale_secs(&run(&text.text()));
    assert!((1.9..=2.01).contains(&seconds), "{seconds}");
}

/// `ttl_capped` can't bound staleness if the upstream tier has no TTL, even if that tier refreshes
/// periodically.
#[test]
fn cap_without_upstream_ttl_is_unbounded() {
    let caches =
        "cache = { local = { ttl = 'never', ttl_capped = true }, edge.refresh_every = '2s' }";
    let result = run(&twenty_keys(caches, 2.0, 0.1, 60).text());
    assert!(result.read("staleness", "max").is_lower_bound());
}

#[test]
fn rejects_invalid_rules() {
    for (caches, message) in [
        ("cache.local.sub_caches = 2", "missing key `ttl`"),
        (
            "cache.edge.sliding_ttl = '0s'",
            "`sliding_ttl` must be longer than 0s",
        ),
        (
            "cache.edge.refresh_every = '0s'",
            "`refresh_every` must be 1ms or longer",
        ),
        (
            "cache.edge = { ttl = '1s', ttl_capped = true }",
            "`ttl_capped` has no effect",
        ),
        (
            "cache.local = { ttl = '1s', concurrency = 5 }",
            "local caches have no servers",
        ),
        (
            "cache.local = { ttl = '1s', at = ['app'] }",
            "`at` applies only to the upper tier",
        ),
        (
            "cache.local = { ttl = 'never', refresh_ahead = '1s' }",
            "entries never expire",
        ),
    ] {
        let text = twenty_keys(caches, 1.0, 0.1, 10).text();
        let error = try_load(&text, "").err().unwrap_or_default();
        assert!(error.contains(message), "{caches}: {error}");
    }
}
