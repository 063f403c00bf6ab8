//! Invariants of caches that are purged by writes.

use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::Observations;
use edgelag_experiment::Row;

use super::MIXES;
use super::draw::Draw;
use crate::lab::{rows, trials};

/// With leases, a cache holds no value that was read before the arrival of a purge, and the only
/// store has a write when it commits. A hit therefore misses a write for at most the time of a
/// purge: half the round trip, one jitter and the purge delay. A coalesced read also misses commits
/// during the way of the answer: half the round trip and two jitters, within the origin and to the
/// edge.
#[test]
#[ignore = "slow: 4 s"]
fn reads_with_leases_are_overdue_by_at_most_a_purge() {
    let (mut stale_reads, mut beyond_without) = (0, 0);
    for index in 0..100 {
        let mut draw = Draw::new("lease", index);
        let (edges, rtt, jitter, delay) = (
            draw.from(1, 4),
            draw.from(0, 400),
            draw.from(0, 300),
            draw.from(0, 500),
        );
        let edges = draw.cities(edges);
        let sub_caches = draw.one_of(&[1, 1, 3]);
        let by = draw.one_of(&["by = \"key\"", "by.tags = 2"]);
        let cache = format!(
            "replication.quorum = {{ r = 1, w = 1 }}\ncache.edge = {{ ttl = \"1h\", sub_caches = {sub_caches}, \
             purge = {{ {by}, delay.uniform = {{ min = \"0ms\", max = \"{delay}ms\" }}, lease = true }} }}"
        );
        let text = format!(
            "seed = {index}\ntrials = 2\nhorizon = \"10s\"\n[locations]\nedges = {edges}\n\
             [network]\nrtt.constant = \"{rtt}ms\"\n\
             jitter.uniform = {{ min = \"0ms\", max = \"{jitter}ms\" }}\n{}{}",
            draw.namespace(1, &cache),
            draw.clients("{ read = 0.8, write = 0.2 }")
        );
        let most =
            (u64::from(rtt) / 2 + 1 + u64::from(jitter) + u64::from(delay.max(jitter))) * 1_000_000;
        let longest = |text: &str| -> Vec<(u64, u64)> {
            let overdue = |trial: &Observations| {
                let overdue = &trial.namespaces[0].overdue;
                (overdue.count(), overdue.max().unwrap_or(0))
            };
            trials(text).iter().map(overdue).collect()
        };
        for (count, longest) in longest(&text) {
            stale_reads += count;
            assert!(
                longest <= most,
                "{longest} ns are more than {most} ns in\n{text}"
            );
        }
        let without = text.replace("lease = true", "lease = false");
        beyond_without += longest(&without)
            .iter()
            .filter(|(_, longest)| *longest > most)
            .count();
    }
    assert!(
        stale_reads > 1_000,
        "the bound was not tried: {stale_reads} stale reads"
    );
    assert!(
        beyond_without > 10,
        "the bound holds without a lease but for {beyond_without} trials"
    );
}

/// Purges that never arrive change only the number of sent messages.
#[test]
#[ignore = "slow: 3 s"]
fn lost_purges_change_nothing() {
    let mut sent = 0;
    for index in 0..40 {
        let mut draw = Draw::new("all lost", index);
        let (head, policy, cache) = (draw.head(), draw.any_policy(3), draw.any_cache());
        let namespace = draw.namespace(3, &format!("{policy}\n{cache}"));
        let mix = draw.one_of(&MIXES);
        let clients = draw.clients(mix);
        let none = format!("{head}{namespace}{clients}");
        let by = draw.one_of(&["by = \"key\"", "by.tags = 2"]);
        let lost = none.replace(
            "sub_caches",
            &format!("purge = {{ {by}, loss = \"100%\" }}, sub_caches"),
        );
        for (none, lost) in trials(&none).iter().zip(&trials(&lost)) {
            assert_eq!(none.fingerprint, lost.fingerprint, "{lost:?}");
        }
        let split_purges = |text: &str| -> (Vec<Row>, Vec<Row>) {
            rows(text)
                .into_iter()
                .partition(|row| row.metric.ends_with("_purges"))
        };
        let ((purges, lost), (_, none)) = (split_purges(&lost), split_purges(&none));
        assert_eq!(lost, none);
        sent += purges.iter().filter(|row| row.estimate.value > 0.0).count();
    }
    assert!(sent >= 40, "purges were sent in {sent} rows only");
}

/// Without expiry a cache keeps its first value forever. A purge can only replace it by a later
/// value from the only store, so no read returns an older version. (With several replicas a later
/// read may return an older version. With a TTL, the purged value might have been refreshed at a
/// better time.)
#[test]
fn without_expiry_purges_make_no_read_staler() {
    let (mut before, mut after) = (0, 0);
    for index in 0..60 {
        let mut draw = Draw::new("purge", index);
        let (head, clients) = (draw.head(), draw.clients("{ read = 0.8, write = 0.2 }"));
        let upper = draw.one_of(&[
            "",
            "cache.upper = { ttl = \"1h\", at = [\"FRA\", \"SIN\"] }\n",
        ]);
        let edge = "replication.quorum = { r = 1, w = 1 }\ncache.edge = { ttl = \"1h\" }\n";
        let none = format!(
            "{head}{}{clients}",
            draw.namespace(1, &format!("{edge}{upper}"))
        );
        let by = draw.one_of(&["by = \"key\"", "by.tags = 2"]);
        let (loss, lease) = (draw.one_of(&["0", "0.3"]), draw.one_of(&["true", "false"]));
        let purge = format!("ttl = \"1h\", purge = {{ {by}, loss = {loss}, lease = {lease} }}");
        let purged = none.replace("ttl = \"1h\"", &purge);
        for (none, now) in trials(&none).iter().zip(&trials(&purged)) {
            let judged = |trial: &Observations| trial.namespaces[0].all.op(OpKind::Read).judged;
            let (none, now) = (judged(none), judged(now));
            assert_eq!(none.reads, now.reads, "{purged}");
            assert!(
                now.stale <= none.stale,
                "{} > {} in\n{purged}",
                now.stale,
                none.stale
            );
            assert!(now.behind <= none.behind, "{purged}");
            assert!(now.overdue <= none.overdue, "{purged}");
            before += none.stale;
            after += now.stale;
        }
    }
    assert!(
        before > 1_000 && after * 4 < before * 3,
        "{before} stale reads without purges, {after} with them"
    );
}

/// With one tag per key, the messages are the same as for purges by key, although the simulation
/// groups keys by tag.
#[test]
fn one_tag_per_key_equals_purges_by_key() {
    for index in 0..30 {
        let mut draw = Draw::new("tags", index);
        let (head, policy, cache) = (draw.head(), draw.any_policy(3), draw.any_cache());
        let namespace = draw.namespace(3, &format!("{policy}\n{cache}"));
        let by_key = format!(
            "{head}{namespace}{}",
            draw.clients("{ read = 0.7, write = 0.3 }")
        )
        .replace(
            "sub_caches",
            "purge = { by = \"key\", loss = 0.1 }, sub_caches",
        );
        let by_tag = by_key.replace("by = \"key\"", "by.tags = 30");
        assert_eq!(rows(&by_key), rows(&by_tag), "{by_tag}");
    }
}
