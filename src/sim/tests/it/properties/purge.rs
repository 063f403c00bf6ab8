//! Property tests for purge-on-write cache invalidation.

use edgelag_test_support::generator::part::{
    SettingsStrategy, all, fields, maybe, millis, one_of, set,
};
use edgelag_test_support::generator::{GeneratedScenario, READS_AND_WRITES};

use super::{
    MAX_JITTER, RTT, assert_no_staler, cache_scenarios, one_store, one_store_with_bounded_delays,
    stale_read_count,
};

fn by_key_or_tag() -> SettingsStrategy {
    one_of([set("by", "key"), set("by.tags", 2)])
}

/// Returns a copy of `sample` with the purge `settings` applied to the edge tier and any upper
/// tier.
fn with_purges(sample: &GeneratedScenario, settings: &str) -> GeneratedScenario {
    let purged = sample.with(&format!("namespace.kv.cache.edge.purge = {{ {settings} }}"));
    if !sample.has("namespace.kv.cache.upper") {
        return purged;
    }
    purged.with(&format!(
        "namespace.kv.cache.upper.purge = {{ {settings} }}"
    ))
}

/// Leases stop a cache from keeping a value read before a purge arrived, and the single store has
/// every committed write. A hit is therefore stale by at most the purge latency: RTT/2 + jitter +
/// purge delay.
///
/// A coalesced read can also miss writes that commit while the response is in flight. That takes
/// RTT/2 plus two jitter terms, one inside the origin and one on the hop to the edge.
#[test]
#[ignore = "slow"]
fn leases_bound_staleness_by_purge_latency() {
    let edge = all([
        fields("ttl = '1h', purge.lease = true, purge.delay.uniform.min = '0ms'"),
        set("purge.delay.uniform.max", millis(0..=500)),
        set("purge", by_key_or_tag()),
        maybe(33, set("sub_caches", 3)),
    ]);
    let scenarios = one_store_with_bounded_delays().replace("namespace.kv.cache.edge", edge);

    let mut stale_reads = 0;
    let mut violations_without_lease = 0;
    scenarios.check(100, |sample| {
        let jitter = sample.millis(MAX_JITTER);
        let delay = sample.millis("namespace.kv.cache.edge.purge.delay.uniform.max");
        let bound = (sample.millis(RTT) / 2 + 1 + jitter + delay.max(jitter)) * 1_000_000;

        for trial in sample.trials() {
            let stale_by = &trial.namespaces[0].stale_by;
            stale_reads += stale_by.count();
            let longest = stale_by.max().unwrap_or(0);
            assert!(longest <= bound, "{longest} ns are more than {bound} ns");
        }

        for trial in with_purges(sample, "lease = false").trials() {
            if trial.namespaces[0].stale_by.max().unwrap_or(0) > bound {
                violations_without_lease += 1;
            }
        }
    });

    assert!(
        stale_reads > 1_000,
        "the bound was not tried: {stale_reads} stale reads"
    );
    assert!(
        violations_without_lease > 10,
        "the bound holds without a lease but for {violations_without_lease} trials"
    );
}

/// At 100% purge loss, every metric except the purge counts must match a run without purges.
#[test]
#[ignore = "slow"]
fn lost_purges_change_nothing() {
    let mut rows_with_purges = 0;
    cache_scenarios().check(40, |unpurged| {
        let by = unpurged.pick(&["by = 'key'", "by.tags = 2"]);
        let all_lost = with_purges(unpurged, &format!("{by}, loss = '100%'"));
        for (unpurged, all_lost) in unpurged.trials().iter().zip(&all_lost.trials()) {
            assert_eq!(unpurged.fingerprint, all_lost.fingerprint);
        }

        let mut expected = unpurged.rows();
        expected.retain(|row| !row.metric().name().ends_with("_purges"));
        let (purges, others): (Vec<_>, Vec<_>) = all_lost
            .rows()
            .into_iter()
            .partition(|row| row.metric().name().ends_with("_purges"));
        assert_eq!(others, expected);

        rows_with_purges += purges.iter().filter(|row| row.estimate.value > 0.0).count();
    });

    assert!(
        rows_with_purges >= 40,
        "purges were sent in {rows_with_purges} rows only"
    );
}

/// Checks that purges never make reads staler, given one replica and no cache expiry. An unpurged
/// cache serves its first value forever, and a purge can only replace that value with one at least
/// as new.
///
/// Both conditions matter. With multiple replicas, a refetch could return an older version. With a
/// TTL, the unpurged entry could happen to refresh at a better time.
#[test]
#[ignore = "slow"]
fn purges_never_increase_staleness_without_expiry() {
    let purge = all([
        by_key_or_tag(),
        maybe(50, set("loss", 0.3)),
        maybe(50, set("lease", true)),
    ]);
    let tier = all([set("ttl", "1h"), set("purge", purge)]);
    let upper = all([tier.clone(), set("at", vec!["FRA", "SIN"])]);
    let caches = all([set("edge", tier), maybe(50, set("upper", upper))]);

    let mut stale_without_purges = 0;
    let mut stale_with_purges = 0;
    one_store()
        .replace("namespace.kv.cache", caches)
        .check(60, |purged| {
            // Start cold, because prewarmed entries can be up to an hour old and some would expire
            // mid-trial.
            let purged = purged.with("start = 'cold'");
            let unpurged = purged
                .without("namespace.kv.cache.edge.purge")
                .without("namespace.kv.cache.upper.purge");
            for (unpurged, purged) in unpurged.trials().iter().zip(&purged.trials()) {
                assert_no_staler(purged, unpurged);
                stale_without_purges += stale_read_count(unpurged);
                stale_with_purges += stale_read_count(purged);
            }
        });

    assert!(
        stale_without_purges > 1_000 && stale_with_purges * 4 < stale_without_purges * 3,
        "{stale_without_purges} stale reads without purges, {stale_with_purges} with them"
    );
}

/// Purging by tag makes the simulator group keys, but with one tag per key it must send the same
/// messages as purging by key.
#[test]
#[ignore = "slow"]
fn one_tag_per_key_equals_purges_by_key() {
    cache_scenarios()
        .mixes(&[READS_AND_WRITES])
        .check(30, |sample| {
            // Generated namespaces have at most 30 keys, so every key gets a unique tag.
            let by_tag = with_purges(sample, "by.tags = 30, loss = 0.1");
            let by_key = with_purges(sample, "by = 'key', loss = 0.1");
            assert_eq!(by_key.rows(), by_tag.rows());
        });
}
