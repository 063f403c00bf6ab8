//! Lists of keys, compared with reads of the same keys.

use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::Estimate;
use edgelag_experiment as experiment;
use edgelag_world::Execution;
use indoc::indoc;

use crate::lab::{Finding, agrees_within, load_with_file, run};
use crate::scenario_text::{ScenarioText, scenario};

/// 500 keys, each written at μ = 0.05/s, in lists of 50. Messages take no time.
fn listed(horizon: &str, cache: &str) -> ScenarioText {
    scenario()
        .seed(20)
        .times("0s", horizon)
        .keys("count = 500")
        .replicas("origin", "single = {}")
        .with(&format!("cache = {{ {cache} }}"))
        .writers("origin", "25/s")
}

fn shares(found: &Finding) -> [Estimate; 3] {
    ["stale_rate", "newer_than_read", "older_than_read"]
        .map(|metric| found.figure("list", metric, "rate"))
}

/// Each key is also read at λ = 0.1/s through a cache with T = 10 s. The cache has an entry for
/// λT/(1 + λT) = 1/2 of the time. Its age is uniform in [0, T), so the key has been written since
/// with probability 1 − (1 − e^(−μT))/(μT). Lists ask the replica, so they always have the newest
/// version.
#[test]
fn a_list_is_newer_than_cached_values() {
    let text = listed("400s", "edge.ttl = '10s', lists = '0s'")
        .readers("edge", "50/s")
        .clients(
            "listers",
            "edge",
            "arrivals.poisson = '2/s', mix.list = 1, keys_per_list = 50",
        );
    let [stale, newer, older] = shares(&run(&text.text()));
    agrees_within(0.01, "newer", newer, 0.5 * 0.213_061_319_425_266_85, 0.0);
    assert_eq!(stale.value, 0.0);
    assert_eq!(older.value, 0.0);
}

/// A location keeps each list for T = 10 s, and there is no other cache. Each of the ten lists is
/// requested at λ = 0.1/s, so half of the requests get a kept list, whose age is uniform in [0, T).
/// Its keys are as outdated as the entries above.
#[test]
fn a_kept_list_misses_later_writes() {
    let text = listed("4000s", "lists = '10s'").clients(
        "listers",
        "edge",
        "arrivals.poisson = '1/s', mix.list = 1, keys_per_list = 50",
    );
    let [stale, newer, older] = shares(&run(&text.text()));
    agrees_within(0.02, "stale", stale, 0.5 * 0.213_061_319_425_266_85, 0.0);
    assert_eq!(newer.value, 0.0);
    assert_eq!(older.value, stale.value);
}

/// By hand: x and y are written at 22 s. The edge cache has held x since 10 s, and keeps it until
/// 30 s. All three keys are listed once a second, after a random part p of the first second, and
/// kept for 5 s: until p + 20, p + 25 and so on. So the lists at p + 22, p + 23 and p + 24 miss
/// both writes. Reads of x then miss its write as well, but those of y do not. The lists from p +
/// 25 to p + 29 have the new x, which reads still miss.
#[test]
fn each_listed_key_is_judged_by_itself() {
    let text = scenario()
        .trials(1)
        .times("0s", "40s")
        .top_level("start = 'cold'")
        .keys("count = 3")
        .replicas("origin", "single = {}")
        .with("cache = { edge.ttl = '20s', lists = '5s' }")
        .clients("users", "edge", "trace = { file = 't.csv', start = '0' }")
        .clients(
            "listers",
            "edge",
            "arrivals.every = '1s', mix.list = 1, keys_per_list = 3",
        );

    let scenario = load_with_file(
        &text.text(),
        indoc! {"
            time,key,op
            10,x,get
            22,x,set
            22,y,set
        "},
    );

    let outcomes =
        experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).expect("a thread starts");
    let all = &outcomes[0].trials[0].namespaces[0].all;
    let judged = all.op(OpKind::List).judged;
    assert_eq!(judged.reads, 40 * 3);
    assert_eq!(judged.stale, 3 * 2);
    assert_eq!(judged.behind, 3 * 2);
    assert_eq!(all.lists.newer, 5);
    assert_eq!(all.lists.older, 3);
}

/// By hand: a list every 100 ms, measured for 1,000 s, is 25.92 million lists in a month of
/// 2,592,000 s. The first million is free, and each further million costs 5 USD, however many keys
/// the lists return.
#[test]
fn lists_are_billed_as_requests() {
    let text = scenario()
        .times("10s", "1010s")
        .trials(1)
        .replicas("origin", "single = {}")
        .with("price.list = 'workers-kv-paid'")
        .clients(
            "listers",
            "origin",
            "arrivals.every = '100ms', mix.list = 1",
        );
    let cost = run(&text.text()).figure("lists", "cost", "per_month").value;
    assert!((cost - 24.92 * 5.0).abs() < 1e-9, "{cost}");
}

/// Lists return names. A value of 1 MB would occupy the link of a replica for a second, but each of
/// the replicas that a quorum asks answers after the round trip of 20 ms.
#[test]
fn lists_use_no_bandwidth() {
    let text = scenario()
        .trials(1)
        .times("0s", "100s")
        .network("rtt.constant = '20ms'")
        .keys("count = 10, size = '1MB'")
        .replicas(
            "r1 r2 r3",
            "quorum = { r = 2, w = 2, coordinator = 'local' }",
        )
        .with("timeout = '10s'")
        .table("site.all", "at = ['r1', 'r2', 'r3'], bandwidth = '1MB/s'")
        .clients("listers", "hub", "arrivals.poisson = '5/s', mix.list = 1");

    let found = run(&text.text());
    let longest = found
        .each(|tally| tally.all.op(OpKind::List).latency.max())
        .flatten()
        .max();
    assert_eq!(longest, Some(20_000_000));
}
