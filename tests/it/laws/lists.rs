//! Lists of keys in random scenarios.

use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::OpTally;
use edgelag_experiment::Row;

use super::draw::Draw;
use super::{MIXES, assert_same};
use crate::lab::{rows, trial};
use crate::policies;
use crate::policies::draw::EDGES;
use crate::queues::{impatience, site};

/// Without caches, a list of a single key is a read: under every replication policy, with outages
/// and retries, it has the same latency, version and failures.
#[test]
#[ignore = "slow: 4 s"]
fn a_list_of_one_key_is_a_read_past_the_caches() {
    let (mut stale, mut failed) = (0, 0);
    for index in 0..150 {
        let mut draw = policies::draw::Draw::new("lists", index, 2, 5);
        let policy = draw.any_policy();
        let outages = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let head = draw.scenario(&policy, &outages);
        let writers = draw.clients(
            &[
                "{ write = 1 }",
                "{ write = 0.5, update = 0.4, delete = 0.1 }",
            ],
            "",
        );
        let retries = draw.one_of(&["", "retries = { retries = 2, backoff = \"20ms\" }\n"]);
        let with = |operation: &str| {
            format!(
                "{head}{writers}[client.askers]\nat = {EDGES:?}\nnamespace = \"kv\"\narrivals.poisson = \"8/s\"\n\
                 {retries}mix.{operation}\n"
            )
        };
        let (read, list) = (with("read = 1"), with("list = 1\nkeys_per_list = 1"));
        let of = |text: &str, kind| -> OpTally { trial(text).namespaces[0].all.op(kind).clone() };
        let (read, listed) = (of(&read, OpKind::Read), of(&list, OpKind::List));
        assert_eq!(
            format!("{read:?}"),
            format!("{listed:?}"),
            "scenario {index}:\n{list}"
        );
        stale += listed.judged.stale;
        failed += listed.failed.iter().sum::<u64>();
    }
    assert!(
        stale > 500 && failed > 100,
        "tried on {stale} stale keys and {failed} failures"
    );
}

/// Whatever fails, queues or times out, clients get one answer or failure to each request: one
/// every 100 ms for 10 s at each of three locations.
#[test]
fn each_list_ends_exactly_once() {
    let (mut lists, mut failed) = (0, 0);
    for index in 0..150 {
        let mut draw = policies::draw::Draw::new("lists that fail", index, 2, 5);
        let policy = draw.any_policy();
        let cache = draw.one_of(&[
            "",
            "cache = { edge.ttl = \"1s\", lists = \"0s\" }\n",
            "cache = { edge = { ttl = \"2s\", sub_caches = 2 }, local.ttl = \"1s\" }\n",
            "cache = { edge.ttl = \"1s\", upper = { ttl = \"1s\", at = [\"SIN\"] } }\n",
        ]);
        let outages = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let head = draw.scenario(&policy, &format!("{cache}{outages}"));
        let faults = if draw.coin() {
            draw.faults(&EDGES)
        } else {
            String::new()
        };
        let site = if draw.coin() {
            site(&mut draw, true, &head)
        } else {
            String::new()
        };
        let text = format!(
            "{head}[client.writers]\nat = {EDGES:?}\nnamespace = \"kv\"\narrivals.poisson = \"5/s\"\nmix.write = 1\n\
             [client.listers]\nat = {EDGES:?}\nnamespace = \"kv\"\narrivals.every = \"100ms\"\n\
             mix = {{ read = 0.5, list = 0.5 }}\nkeys_per_list = 3\n{}{faults}{site}",
            impatience(&mut draw)
        );
        let trial = trial(&text);
        let [reads, listed] =
            [OpKind::Read, OpKind::List].map(|kind| trial.namespaces[0].all.op(kind));
        assert_eq!(
            reads.started() + listed.started(),
            300,
            "scenario {index}:\n{text}"
        );
        lists += listed.started();
        failed += listed.failed.iter().sum::<u64>();
    }
    assert!(
        lists > 20_000 && failed > 500,
        "tried on {lists} lists, {failed} of which failed"
    );
}

/// Lists pass the caches for values and change nothing in them or at replicas. So all other
/// operations have the same results without them.
#[test]
fn lists_do_not_affect_other_operations() {
    for index in 0..60 {
        let mut draw = Draw::new("without lists", index);
        let (head, policy, cache) = (draw.head(), draw.any_policy(3), draw.any_cache());
        let namespace = draw.namespace(3, &format!("{policy}\n{cache}"));
        let mix = draw.one_of(&MIXES);
        let without = format!("{head}{namespace}{}", draw.clients(mix));
        let keys = draw.one_of(&["1", "3", "10"]);
        let with = format!(
            "{without}[client.listers]\nat = \"edges\"\nnamespace = \"kv\"\narrivals.poisson = \"20/s\"\n\
             mix.list = 1\nkeys_per_list = {keys}\n"
        );
        let others = |text: &str| -> Vec<Row> {
            // Lists count as useful operations.
            rows(text)
                .into_iter()
                .filter(|row| row.op != "list" && row.metric != "useful")
                .collect()
        };
        assert_same(others(&without), others(&with), &with);
    }
}
