//! Shares lie between 0 and 1 and within their intervals, in all tables of many random scenarios
//! with updates, retries, faults and warm-ups. Each operation is counted exactly once.

use edgelag_core::model::workload::OpKind;
use edgelag_experiment as experiment;
use edgelag_world::{Execution, record_trial};

use crate::lab::load;
use crate::places::tables::{Row, Tables};
use crate::policies::draw::{Draw, EDGES};

/// A table with intervals: the column of the estimate, and a test for rows that are shares.
type TableOfShares = (&'static str, &'static str, fn(&Row) -> bool);

const TABLES: [TableOfShares; 7] = [
    ("summary.csv", "value", |row| {
        row.text("unit") == "1" && row.text("stat") == "rate"
    }),
    ("latency_cdf.csv", "latency_s", |_| false),
    ("staleness_cdf.csv", "share_of_reads", |_| true),
    ("visibility.csv", "p_fresh", |_| true),
    ("propagation.csv", "share_of_locations", |_| true),
    ("causes.csv", "share_of_reads", |_| true),
    ("timeline.csv", "value", |row| {
        row.text("unit") == "1" && row.text("metric") != "queue_length"
    }),
];

/// The number of shares.
fn assert_shares_are_shares(text: &str) -> usize {
    let tables = Tables::of(text);
    let mut shares = 0;
    for (table, column, is_share) in TABLES {
        for row in tables.all(table) {
            let value = row.number(column);
            let place = || format!("{table}: {row:?} in\n{text}");
            let interval = match row.text("ci_lo") {
                "" => (value, value),
                _ => (row.number("ci_lo"), row.number("ci_hi")),
            };
            assert!(interval.0 <= value && value <= interval.1, "{}", place());
            if is_share(&row) {
                assert!(interval.0 >= 0.0 && interval.1 <= 1.0, "{}", place());
                shares += 1;
            }
        }
    }
    shares
}

const MIXES: [&str; 3] = [
    "{ read = 0.5, update = 0.5 }",
    "{ update = 1 }",
    "{ read = 0.4, write = 0.2, update = 0.3, delete = 0.1 }",
];

#[test]
#[ignore = "slow: 6 s"]
fn shares_lie_between_0_and_1_and_within_their_intervals() {
    let mut shares = 0;
    for index in 0..150 {
        let mut draw = Draw::new("shares", index, 2, 4);
        let policy = draw.any_policy();
        let mut more = draw.one_of(&["", "timeout = \"300ms\"\n"]).to_owned();
        more += draw.one_of(&[
            "",
            "cache.edge = { ttl = \"1s\" }\n",
            "quota.writes_per_key = \"2/s\"\n",
        ]);
        let clients = draw.one_of(&[
            "",
            "retries = { retries = 2, backoff = \"150ms\" }\n",
            "sessions = { users = 3, route_change = 0.3 }\n",
        ]);
        let mut text = draw.scenario(&policy, &more) + &draw.clients(&MIXES, clients);
        if draw.coin() {
            text += &draw.faults(&EDGES);
        }
        let warmup = draw.one_of(&["0s", "2s", "9s"]);
        let text = text
            .replace("trials = 1\n", "trials = 2\n")
            .replace("warmup = \"2s\"", &format!("warmup = \"{warmup}\""));
        shares += assert_shares_are_shares(&text);
    }
    assert!(shares > 10_000, "{shares}");
}

/// Three scenarios that once exceeded 100 %: increments kept of 413 %, because only one of two
/// replicas had the writes, and lost updates that had committed during the warm-up.
#[test]
fn shares_that_once_exceeded_1() {
    let uncommitted = r#"
        trials = 3
        horizon = "60s"
        warmup = "10s"
        [locations]
        edges = ["FRA", "SIN"]
        [network]
        rtt.constant = "20ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA", "IAD"]
        replication.quorum = { r = 1, w = 2 }
        timeout = "500ms"
        [client.users]
        at = "edges"
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix.update = 1
        retries.retries = 2
        [fault.y]
        what.site-down = { at = "IAD", disk = "lost" }
        at = "20s"
        for = "30s"
        "#;
    let slow_clients = r#"
        trials = 3
        warmup = "10s"
        horizon = "7min"
        [locations]
        edges = ["DFW", "GRU", "HKG"]
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.stores.ack = "all"
        [client.users]
        at = "edges"
        namespace = "kv"
        arrivals.poisson = "1/s"
        mix.update = 1
        access.constant = "1s"
        "#;
    let short = r#"
        seed = 4
        trials = 2
        warmup = "2s"
        horizon = "4s"
        network.rtt.constant = "1s"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA"]
        replication.single = {}
        [client.u]
        at = ["SIN", "IAD"]
        namespace = "kv"
        arrivals.poisson = "3/s"
        mix.update = 1
        "#;
    for text in [uncommitted, slow_clients, short] {
        assert!(assert_shares_are_shares(text) > 0);
    }
}

/// Reads with a token wait at most 100 ms for the replica to catch up, and have no other reason to
/// fail. The summary reports these failures and matches the history. The same holds for other
/// failures.
#[test]
fn each_operation_is_either_answered_or_failed() {
    let mut failed = 0;
    for index in 0..150 {
        let mut draw = Draw::new("ended", index, 2, 4);
        let (policy, session) = match index % 3 {
            0 => (
                "multi-primary = { fan_out = \"per-key\", lag.constant = \"2s\" }".to_owned(),
                "sessions = { users = 1, route_change = 0.3 }\n\
                 token = { when_behind = \"wait\", timeout = \"100ms\" }\n",
            ),
            _ => (draw.any_policy(), ""),
        };
        let more = match index % 3 {
            0 => "",
            _ => draw.one_of(&[
                "",
                "timeout = \"100ms\"\n",
                "quota.writes_per_key = \"1/s\"\n",
            ]),
        };
        let mut text = draw.scenario(&policy, more)
            + &draw.clients(
                &[
                    "{ read = 0.7, write = 0.3 }",
                    "{ read = 0.6, write = 0.2, delete = 0.2 }",
                ],
                session,
            );
        if index % 3 == 2 {
            text += &draw.faults(&EDGES);
        }
        failed += assert_all_have_ended(&text);
    }
    assert!(failed > 1_000, "{failed}");
}

/// The number of failures.
fn assert_all_have_ended(text: &str) -> usize {
    let scenario = load(text);
    let outcomes =
        experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).expect("a thread starts");
    let summary = experiment::summarise(&outcomes);
    let (_, history) = record_trial(&scenario.cases[0], 0).expect("nothing waits");
    let mut all_failed = 0;
    for op in OpKind::ALL {
        let of = |metric: &str| summary.find("", "kv", op.name(), metric, "rate");
        let records = history
            .records
            .iter()
            .filter(|record| record.kind == op && record.measured);
        let (begun, failed) = (
            records.clone().count(),
            records.filter(|r| r.failure.is_some()).count(),
        );
        if begun == 0 {
            continue;
        }
        let Some(answered) = of("availability") else {
            assert_eq!(
                failed,
                0,
                "no row reports the failures of {} in\n{text}",
                op.name()
            );
            continue;
        };
        let failures = edgelag_core::base::Failure::ALL
            .into_iter()
            .filter_map(|failure| of(failure.name()));
        let sum = answered.value + failures.map(|failure| failure.value).sum::<f64>();
        assert!(
            (sum - 1.0).abs() < 1e-9,
            "{sum} of {} in\n{text}",
            op.name()
        );
        assert_eq!(answered.n, begun as u64, "{text}");
        let share = failed as f64 / begun as f64;
        assert!(
            (1.0 - answered.value - share).abs() < 1e-9,
            "{answered:?} for {share} in\n{text}"
        );
        all_failed += failed;
    }
    all_failed
}
