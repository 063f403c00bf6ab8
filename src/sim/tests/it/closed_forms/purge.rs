//! Checks stale reads caused by delayed or lost cache purges against closed-form results.
//!
//! The model has read rate λ, write rate μ, instantaneous fetches, and no expiry. Each write's
//! purge is lost with probability p and otherwise arrives δ after the commit, so purges arrive at
//! rate μ' = μ(1 − p).
//!
//! For a given read, let A ~ Exp(μ') be the time since the last purge arrived, and let G ~ Exp(λ)
//! be the gap from that purge to the read that refills the cache. The read hits if G < A, so the
//! entry's age X satisfies P(hit, X > x) = P(A > G + x) = exp(−μ'x) λ/(λ + μ').
//!
//! The entry is stale if any write since the fill has a lost or in-flight purge, so it is fresh
//! with probability exp(−μ' min(X, δ) − μpX). Integrating over X gives:
//!
//! stale = λ/(λ + μ') · ((1 − a)/(2 − p) + pa), with a = exp(−μ(2 − p)δ).

use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{
    CaseResult, agrees, agrees_with_slack, agrees_within, run, run_with_execution,
};
use edgelag_test_support::scenario_text::ScenarioText;

use super::edge_and_origin;

/// A network that delays purges from the origin by 250 ms but leaves fetches instantaneous.
const NETWORK: &str = "rtt.constant = '0s', link = [{ from = ['origin'], to = ['edge'], legs = { \
                       request = '250ms' } }]";

fn purge_scenario(duration: &str, purge: &str, read_rate: &str, write_rate: &str) -> ScenarioText {
    edge_and_origin(
        duration,
        &format!("ttl = '10000000s', purge = {{ {purge} }}"),
    )
    .network(NETWORK)
    .readers("edge", read_rate)
    .writers("origin", write_rate)
}

/// Simulates per-key purges with λ = 2, μ = 0.2, and δ = 1 s (750 ms of purge delay plus 250 ms in
/// transit).
fn run_purge_by_key(extra_fields: &str) -> CaseResult {
    let purge = format!("by = 'key', delay.constant = '750ms'{extra_fields}");
    run(&purge_scenario("200000s", &purge, "2/s", "0.2/s").text())
}

/// Checks the module's stale rate formula with no purge loss (p = 0). Only one location has
/// readers, so each write sends exactly one purge.
#[test]
#[ignore = "slow"]
fn reads_are_stale_until_purge_arrives() {
    for lease in ["", ", lease = true"] {
        let result = run_purge_by_key(lease);
        result.assert_reads("stale_rate", "rate", 0.149_854_524_529_254_85);
        result.assert_reads("hit_ratio", "rate", 0.909_090_909_090_909_1);
        agrees("purges", result.write("edge_purges", "rate"), 0.2);

        // The 1 s purge delay bounds how stale a read can be.
        assert!(
            result
                .per_trial(|counters| counters.stale_by.max())
                .all(|longest| longest <= Some(1_000_000_000))
        );
    }
}

/// Checks the stale rate at purge loss probabilities of 0.1 and 1. When every purge is lost, all
/// reads after the first write are stale. The slack allows for trials whose first write comes late.
#[test]
#[ignore = "slow"]
fn lost_purges_leave_stale_entries() {
    let result = run_purge_by_key(", loss = '10%'");
    result.assert_reads("stale_rate", "rate", 0.215_389_791_664_892_22);
    result.assert_reads("hit_ratio", "rate", 0.917_431_192_660_550_4);

    // Start cold: when no purge ever arrives, warming up would simulate an entire TTL.
    let text = purge_scenario("200000s", "loss = 1", "2/s", "0.2/s").text();
    let result = run(&format!("start = 'cold'\n{text}"));
    agrees_with_slack("stale", result.read("stale_rate", "rate"), 1.0, 1e-4);
    agrees("purges", result.write("edge_purges", "rate"), 0.2);
}

/// Six keys share three tags, with per-key read rate λ = 2 and write rate μ = 0.2. An entry is
/// purged at rate τ = 2μ, but only writes to its own key make it stale. With purge delay δ, the
/// stale rate is λ/(λ + τ) · μ/(μ + τ) · (1 − exp(−(μ + τ)δ)).
#[test]
#[ignore = "slow"]
fn tag_purge_evicts_unwritten_keys() {
    let text = purge_scenario(
        "40000s",
        "by.tags = 3, delay.constant = '750ms'",
        "12/s",
        "1.2/s",
    );
    let result = run(&text.keys("count = 6, popularity = 'uniform'").text());
    result.assert_reads("stale_rate", "rate", 0.125_330_101_084_992_68);
    result.assert_reads("hit_ratio", "rate", 0.833_333_333_333_333_4);
}

/// A write is visible immediately if the key is uncached, which has probability μ/(λ + μ).
/// Otherwise it waits for the next purge: its own after δ, or an earlier one still in flight. The
/// mean time from commit to visibility is λ/(λ + μ) · (1 − exp(−μδ))/μ.
#[test]
#[ignore = "slow"]
fn write_becomes_visible_at_next_purge() {
    let text = purge_scenario("100000s", "delay.constant = '750ms'", "2/s", "0.2/s");
    let result = run(&text.visibility("delays = [], writes = 1").text());
    result.assert_reads("staleness", "mean", 0.823_951_122_372_809_9);
}

/// Returns the TOML settings for a cache tier whose TTL is so long that only purges invalidate
/// entries.
fn purge_only_tier(soft: bool, revalidation: &str) -> String {
    format!("ttl = '1000d', stale_while_revalidate = '{revalidation}', purge = {{ soft = {soft} }}")
}

/// Writes soft-purge n = 4 edges and their shared upper cache. Each edge sees read rate λ = 1 and
/// write rate μ = 0.1, for nλ/μ reads per write in total. Purges and fetches are instantaneous, and
/// nothing expires.
///
/// The first read at each edge after a write is stale and triggers revalidation. That read precedes
/// the next write with probability λ/(λ + μ), so edge-only revalidation costs nλ/(λ + μ) stale
/// reads per write.
///
/// If the upper cache also serves stale while revalidating, the first edge recaches the old value
/// and serves it λ/μ more times before the next write. The cost rises to nλ/(nλ + μ) · (1 + λ/μ +
/// (n − 1)λ/(λ + μ)).
#[test]
fn soft_purged_upper_cache_refills_edge_with_stale_value() {
    const N: f64 = 4.0;
    const READ_RATE: f64 = 1.0;
    const WRITE_RATE: f64 = 0.1;
    let read_probability = READ_RATE / (READ_RATE + WRITE_RATE);
    let stale_with_refill = N * READ_RATE / (N * READ_RATE + WRITE_RATE)
        * (1.0 + READ_RATE / WRITE_RATE + (N - 1.0) * read_probability);

    for (soft, upper_revalidation, stale_per_write) in [
        (true, "1000d", stale_with_refill),
        (true, "0s", N * read_probability),
        (false, "1000d", 0.0),
    ] {
        let edge = purge_only_tier(soft, "1000d");
        let upper = purge_only_tier(soft, upper_revalidation);
        let text = edge_and_origin("3000s", &edge)
            .with(&format!("cache.upper = {{ {upper}, at = ['origin'] }}"))
            .readers("a b c d", &format!("{READ_RATE}/s"))
            .writers("origin", &format!("{WRITE_RATE}/s"));

        let result = run(&text.text());
        let expected = stale_per_write / (N * READ_RATE / WRITE_RATE);
        agrees_within(
            0.02,
            upper_revalidation,
            result.read("stale_rate", "rate"),
            expected,
            0.0,
        );
    }
}

/// A write every 100 s purges the edge immediately and the upper cache δ = 0.7 s later. Reads
/// arrive at 1/s.
///
/// If the upper cache holds the old value, reads between the two purges are stale and blamed on the
/// upper cache. Any such read also refills the edge, which takes the blame until the next write.
///
/// An edge refilled between the purges stops fetching, which leaves the upper cache empty. The
/// upper cache therefore holds a value at commit time only if no read fell between the previous
/// write's purges, which has probability q = exp(−δ).
#[test]
#[ignore = "slow"]
fn stale_read_is_attributed_to_tier_holding_old_value() {
    let text = edge_and_origin("31000s", "ttl = '1000d', purge = {}")
        .with("cache.upper = { ttl = '1000d', at = ['origin'], purge.delay.constant = '700ms' }")
        .readers("edge", "1/s")
        .clients(
            "writers",
            "origin",
            "arrivals.every = '100s', mix.write = 1",
        )
        .text();

    let q = (-0.7f64).exp();
    for execution in [Execution::Sequential, Execution::Partitioned] {
        let result = run_with_execution(execution, &text);
        for (cause, reads) in [
            (Cause::UpperCache, q * 0.7),
            (Cause::EdgeCache, q * (1.0 - q) * 99.3),
        ] {
            let point = result
                .curves
                .causes
                .iter()
                .find(|point| point.cause == cause)
                .expect("it occurs");
            agrees_within(0.06, cause.name(), point.read_fraction, reads / 100.0, 0.0);
        }

        // A second edge purge after 1 s (delayed double delete) clears the stale refill. The upper
        // cache is now populated at every commit, so any read during its 0.7 s purge delay is stale
        // and leaves the edge stale until the second purge.
        let result = run_with_execution(
            execution,
            &text.replace("purge = {}", "purge = { repeat_after = '1s' }"),
        );
        let expected = (0.7 + (1.0 - q) * 0.3) / 100.0;
        agrees_within(
            0.06,
            "stale",
            result.read("stale_rate", "rate"),
            expected,
            0.0,
        );
        agrees_with_slack("purges", result.write("edge_purges", "rate"), 0.02, 1e-9);
    }
}
