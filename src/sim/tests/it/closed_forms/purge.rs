//! Caches purged by writes. Fetches are instant and nothing expires. Reads have rate λ, writes rate
//! μ. A purge arrives δ after its commit unless it is lost, with probability p. Purges arrive with
//! rate μ' = μ(1 − p).
//!
//! At a read, let P be the last arrival of a purge and A the time since then, which is exponential
//! with rate μ'. The first read after P fills the cache, an exponential time G with rate λ later.
//! The read is a hit if G < A, and P(hit, age X of the entry > x) = P(A > G + x) = exp(−μ'x) λ/(λ +
//! μ'). The entry is stale if since the fill a write committed whose purge was lost, or one within
//! δ whose purge has not yet arrived. It is fresh with probability exp(−μ' min(X, δ) − μpX).
//! Integrating over X,
//!
//! stale = λ/(λ + μ') · ((1 − a)/(2 − p) + pa), with a = exp(−μ(2 − p)δ).

use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{
    CaseResult, agrees, agrees_with_slack, agrees_within, run, run_with_execution,
};
use edgelag_test_support::scenario_text::ScenarioText;

use super::edge_and_origin;

/// A purge takes 250 ms of network delay from the origin. Requests and responses take no time.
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

/// λ = 2, μ = 0.2 and δ = 1, of which 0.75 is the delay of the purge itself.
fn run_purge_by_key(extra_fields: &str) -> CaseResult {
    let purge = format!("by = 'key', delay.constant = '750ms'{extra_fields}");
    run(&purge_scenario("200000s", &purge, "2/s", "0.2/s").text())
}

/// p = 0. Each write sends one message, to the only location with readers.
#[test]
#[ignore = "slow"]
fn reads_are_stale_until_purge_arrives() {
    for lease in ["", ", lease = true"] {
        let result = run_purge_by_key(lease);
        result.assert_reads("stale_rate", "rate", 0.149_854_524_529_254_85);
        result.assert_reads("hit_ratio", "rate", 0.909_090_909_090_909_1);
        agrees("purges", result.write("edge_purges", "rate"), 0.2);

        // No read is overdue by more than the time of a purge.
        assert!(
            result
                .per_trial(|counters| counters.overdue.max())
                .all(|longest| longest <= Some(1_000_000_000))
        );
    }
}

/// p = 0.1 and p = 1. With p = 1 all reads after the first write are stale, except in trials with a
/// late first write.
#[test]
#[ignore = "slow"]
fn lost_purges_leave_stale_entries() {
    let result = run_purge_by_key(", loss = '10%'");
    result.assert_reads("stale_rate", "rate", 0.215_389_791_664_892_22);
    result.assert_reads("hit_ratio", "rate", 0.917_431_192_660_550_4);

    // With no purge arriving, a warm start would simulate a whole TTL first.
    let text = purge_scenario("200000s", "loss = 1", "2/s", "0.2/s").text();
    let result = run(&format!("start = 'cold'\n{text}"));
    agrees_with_slack("stale", result.read("stale_rate", "rate"), 1.0, 1e-4);
    agrees("purges", result.write("edge_purges", "rate"), 0.2);
}

/// Six keys on three tags, each read twice and written μ = 0.2 times per second. Purges drop an
/// entry with rate τ = 2μ; its own writes make it stale: λ/(λ + τ) · μ/(μ + τ) · (1 − exp(−(μ +
/// τ)δ)).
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

/// The edge serves a write immediately if it has no entry, with probability μ/(λ + μ). Otherwise it
/// does so when the next purge arrives: its own after δ, or that of a write shortly before. The
/// mean time is λ/(λ + μ) · (1 − exp(−μδ))/μ after the commit.
#[test]
#[ignore = "slow"]
fn write_becomes_visible_at_next_purge() {
    let text = purge_scenario("100000s", "delay.constant = '750ms'", "2/s", "0.2/s");
    let result = run(&text.visibility("delays = [], writes = 1").text());
    result.assert_reads("staleness", "mean", 0.823_951_122_372_809_9);
}

/// The rules of a cache whose entries end only by purges.
fn purge_only_tier(soft: bool, revalidation: &str) -> String {
    format!("ttl = '1000d', stale_while_revalidate = '{revalidation}', purge = {{ soft = {soft} }}")
}

/// Soft purges at n = 4 edges and their upper cache, with λ = 1 and μ = 0.1 for each edge and key.
/// Nothing expires, and purges and fetches are instant. After a write, the first read at each edge
/// gets the old value and refreshes the entry. An edge is read before the next write with
/// probability λ/(λ + μ).
///
/// If only edges revalidate, all other reads are fresh. If the upper cache does too, it also passes
/// its old value on to the first edge that asks. This edge keeps it until the next write, for λ/μ
/// further reads. So nλ/μ reads between two writes include nλ/(λ + μ) or nλ/(nλ + μ) · (1 + λ/μ +
/// (n − 1)λ/(λ + μ)) stale ones.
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

/// Every 100 s a write purges the edge cache at once, and the upper cache δ = 0.7 s later. Reads
/// have rate 1. If none comes within δ, with probability q = exp(−δ), the upper cache is filled
/// after its purge and has a value when the next write commits. Only then are reads stale: those
/// within δ, and if there is one, all others until the next write, which the edge cache answers.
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

        // A second purge of the edge cache 1 s after the write ends that. Stale are the reads
        // within δ, and if there is one, those until the second purge. The upper cache always has a
        // value when the next write commits.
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
