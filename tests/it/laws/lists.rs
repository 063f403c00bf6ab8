//! Lists of keys in random scenarios.

use edgelag_core::case::OpLabel;
use edgelag_core::model::workload::OpKind;

use super::{assert_same_rows, cached};
use crate::generator::part::{all, fields, maybe, one_of, set};
use crate::generator::{Feature, Scenarios};

/// Without caches, a list of a single key is a read: under every replication policy, with outages
/// and retries, it has the same latency, version and failures.
#[test]
#[ignore = "slow: 4 s"]
fn a_list_of_one_key_is_a_read_past_the_caches() {
    let readers = all([
        fields("at = 'edges', namespace = 'kv', arrivals.poisson = '8/s', mix.read = 1"),
        maybe(50, fields("retries = { retries = 2, backoff = '20ms' }")),
    ]);
    let scenarios = Scenarios::any_policy()
        .allow(&[Feature::Outages])
        .mixes(&["write = 1", "write = 0.5, update = 0.4, delete = 0.1"])
        .replace("client.askers", readers);

    let mut stale = 0;
    let mut failed = 0;
    scenarios.check(150, |with_reads| {
        let with_lists = with_reads
            .without("client.askers.mix")
            .with("client.askers = { mix.list = 1, keys_per_list = 1 }");
        let reading = with_reads.trial();
        let listing = with_lists.trial();

        let reads = reading.namespaces[0].all.op(OpKind::Read);
        let lists = listing.namespaces[0].all.op(OpKind::List);
        assert_eq!(format!("{reads:?}"), format!("{lists:?}"));

        stale += lists.judged.stale;
        failed += lists.failed.iter().sum::<u64>();
    });

    assert!(
        stale > 500 && failed > 100,
        "tried on {stale} stale keys and {failed} failures"
    );
}

/// Whatever fails, queues or times out, clients get one answer or failure to each request: one
/// every 100 ms for 10 s at each edge.
#[test]
fn each_list_ends_exactly_once() {
    let writers = "at = 'edges', namespace = 'kv', arrivals.poisson = '5/s', mix.write = 1";
    let scenarios = Scenarios::any_policy()
        .sometimes(Feature::Caches, 75)
        .allow(&[Feature::LocalCaches, Feature::Outages, Feature::Faults])
        .allow(&[Feature::Servers, Feature::BoundedQueues])
        .sometimes(Feature::Bandwidth, 25)
        .with_impatient_clients()
        .with_regular_arrivals()
        .mixes(&["read = 0.5, list = 0.5"])
        .with(set("client.users.keys_per_list", 3))
        .with(maybe(25, set("namespace.kv.cache.lists", "0s")))
        .replace("client.writers", fields(writers));

    let mut all_lists = 0;
    let mut failed = 0;
    scenarios.check(160, |sample| {
        let trial = sample.trial();
        let reads = trial.namespaces[0].all.op(OpKind::Read);
        let lists = trial.namespaces[0].all.op(OpKind::List);
        assert_eq!(
            reads.started() + lists.started(),
            sample.regular_operations()
        );

        all_lists += lists.started();
        failed += lists.failed.iter().sum::<u64>();
    });

    assert!(
        all_lists > 20_000 && failed > 500,
        "tried on {all_lists} lists, {failed} of which failed"
    );
}

/// Lists pass the caches for values and change nothing in them or at replicas. So all other
/// operations have the same results without them.
#[test]
fn lists_do_not_affect_other_operations() {
    let listers = all([
        fields("at = 'edges', namespace = 'kv', arrivals.poisson = '20/s', mix.list = 1"),
        set("keys_per_list", one_of([1, 3, 10])),
    ]);
    cached()
        .replace("client.listers", listers)
        .check(60, |with_lists| {
            let without_lists = with_lists.without("client.listers");
            assert_same_rows(&without_lists, with_lists, |row| row.op() != OpLabel::LIST);
        });
}
