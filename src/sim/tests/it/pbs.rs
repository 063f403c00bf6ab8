//! Reproduces the published fits of PBS (P. Bailis et al., Probabilistically Bounded Staleness for
//! Practical Partial Quorums, PVLDB 5(8), 2012, sections 3.1 and 5.3 to 5.6) with
//! `scenarios/pbs.toml`. The expected values come from the paper's own model, sampled independently
//! of this program with more trials than in the paper. Values printed in the paper lie within its
//! sampling error of them. For YMMR this needs the shape 3.5 instead of the 3.35 in the paper's
//! Table 3: see the scenario. Times are in milliseconds.

use std::collections::BTreeMap;

use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    CaseResult, TRIALS, agrees, complement, load_with, millis, reads, run_all, standard_error,
};

const SCENARIO: &str = include_str!("../../../../scenarios/pbs.toml");

/// Rows of N, R, W, metric and value.
type Table = &'static str;

const LNKD_SSD: Table = "\
    3,1,1,Lr_p99.9,0.6549
    3,1,1,Lw_p99.9,0.6549
    3,1,1,t_p99.9,1.9719
    3,1,1,P_consistent_t0,0.9736037
    3,1,2,Lr_p99.9,0.6549
    3,1,2,P_consistent_t0,0.9783074
    3,2,1,Lr_p99.9,1.6323
    3,2,1,Lw_p99.9,0.6549
    3,2,1,t_p99.9,0
    3,2,2,Lr_p99.9,1.6323
    3,2,2,t_p99.9,0
    3,3,1,Lw_p99.9,0.6549
    3,3,1,t_p99.9,0
    3,1,3,Lr_p99.9,0.6549
    3,1,3,Lw_p99.9,4.113
    3,1,3,t_p99.9,0
    3,1,1,P_consistent_t0,0.973604
    3,1,1,P_consistent_t5,0.999994
    3,2,1,P_stale_t0,0.000586
    3,1,1,Lw_p50,0.4889
    3,1,1,Lw_p99.9,0.6549
";

const LNKD_DISK: Table = "\
    3,1,1,Lr_p99.9,0.6549
    3,1,1,P_consistent_t0,0.436829
    3,1,2,Lr_p99.9,0.6549
    3,1,2,Lw_p99.9,20.9534
    3,1,2,t_p99.9,48.337
    3,1,2,P_consistent_t0,0.7129682
    3,2,1,Lr_p99.9,1.6323
    3,2,1,t_p99.9,14.1349
    3,2,2,Lr_p99.9,1.6323
    3,2,2,Lw_p99.9,20.9534
    3,2,2,t_p99.9,0
    3,3,1,t_p99.9,0
    3,1,3,Lr_p99.9,0.6549
    3,1,3,t_p99.9,0
    3,1,1,Lw_p50,1.5048
    3,1,1,P_consistent_t0,0.436829
    3,1,1,P_consistent_t10,0.92618
    2,1,1,P_consistent_t0,0.57584
    3,1,1,P_consistent_t0,0.43699
    10,1,1,P_consistent_t0,0.21038
";

const YMMR: Table = "\
    3,1,1,Lr_p99.9,5.597
    3,1,1,Lw_p99.9,10.7676
    3,1,1,t_p99.9,1459.1609
    3,1,1,P_consistent_t0,0.892988
    3,1,2,Lr_p99.9,5.597
    3,1,2,t_p99.9,1435.5087
    3,2,1,Lw_p99.9,10.7676
    3,2,1,P_consistent_t0,0.9909522
    3,3,1,Lr_p99.9,219.2267
    3,3,1,Lw_p99.9,10.7676
    3,1,3,Lr_p99.9,5.597
    3,1,3,Lw_p99.9,1863.3576
    3,1,3,t_p99.9,0
    3,1,1,P_consistent_t0,0.892988
    3,1,1,t_p99.9,1459.2
";

const WAN: Table = "\
    3,1,1,Lr_p99.9,3.4341
    3,1,1,t_p99.9,116.0124
    3,1,1,P_consistent_t0,0.3336305
    3,1,2,Lr_p99.9,3.4341
    3,1,2,Lw_p99.9,167.6381
    3,1,2,t_p99.9,0
    3,2,1,Lr_p99.9,151.2956
    3,2,2,Lr_p99.9,151.2956
    3,2,2,Lw_p99.9,167.6381
    3,2,2,t_p99.9,0
    3,3,1,t_p99.9,0
    3,1,3,Lr_p99.9,3.4341
    3,1,3,Lw_p99.9,241.5576
    3,1,3,t_p99.9,0
    3,1,1,P_consistent_t0,0.33363
";

/// Write legs of rate 4, 1 and 0.1, all others of rate 1 (section 5.5).
const EXPONENTIAL: [(&str, Table); 3] = [
    (
        "250us",
        "3,1,1,P_consistent_t0,0.94304\n3,1,1,t_p99.9,1.005",
    ),
    ("1ms", "3,1,1,P_consistent_t0,0.75203"),
    ("10ms", "3,1,1,P_consistent_t0,0.41947\n3,1,1,t_p99.9,63.34"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Quorum {
    n: u32,
    r: u32,
    w: u32,
}

/// The rest of a row of a [`Table`].
struct ExpectedMetric {
    metric: &'static str,
    value: f64,
}

fn rows_by_quorum(table: Table) -> BTreeMap<Quorum, Vec<ExpectedMetric>> {
    let mut rows: BTreeMap<Quorum, Vec<ExpectedMetric>> = BTreeMap::new();
    for line in table.lines() {
        let cells: Vec<&str> = line.trim().split(',').collect();
        let [n, r, w, metric, value] = cells[..] else {
            panic!("a row has five cells: {line}");
        };

        let quorum = Quorum {
            n: n.parse().unwrap(),
            r: r.parse().unwrap(),
            w: w.parse().unwrap(),
        };
        let value = value.parse().unwrap();
        rows.entry(quorum)
            .or_default()
            .push(ExpectedMetric { metric, value });
    }
    rows
}

/// The scenario at one point of its sweep, with this number of isolated writes and half as many
/// probed ones; one operation per 10 s.
fn run_point(locations: &str, quorum: Quorum, writes: f64, overrides: &[&str]) -> CaseResult {
    let Quorum { n, r, w } = quorum;
    let replicas: Vec<String> = (1..=n).map(|replica| format!("\"r{replica}\"")).collect();
    let location_count = locations.split(',').count() as f64;
    let duration = (writes * 10.0 / f64::from(TRIALS) / location_count) as u64;
    let writes_per_trial = (writes / f64::from(TRIALS)) as u64;

    let mut settings = vec![
        format!(r#"sweep."client.pbs.at"=[[{locations}]]"#),
        format!(r#"duration="{duration}s""#),
        format!("namespace.pbs.visibility.isolated_writes={writes_per_trial}"),
        format!("namespace.pbs.replicas=[{}]", replicas.join(",")),
        format!("sweep.r=[{r}]"),
        format!("sweep.w=[{w}]"),
    ];

    settings.extend((4..=n).map(|replica| format!("locations.own.r{replica}={{}}")));
    settings.extend(overrides.iter().map(|setting| (*setting).to_owned()));
    run_all(&load_with(SCENARIO, &settings)).remove(0)
}

/// Runs each point of a table once and compares it with its rows.
fn assert_matches_table(locations: &str, table: Table, writes: f64, overrides: &[&str]) {
    for (quorum, rows) in rows_by_quorum(table) {
        let result = run_point(locations, quorum, writes, overrides);
        for ExpectedMetric { metric, value } in rows {
            let label = format!("{locations} {quorum:?} {metric}");
            assert_metric(&label, &result, metric, value);
        }

        if quorum.r + quorum.w > quorum.n {
            assert_never_stale(&result);
        }
    }
}

fn assert_metric(label: &str, result: &CaseResult, metric: &str, expected: f64) {
    let (kind, point) = metric.rsplit_once('_').expect("a metric and its point");
    match kind {
        "Lr" => assert_percentile_near(label, millis(result.read("latency", point)), expected),
        "Lw" => assert_percentile_near(label, millis(result.write("latency", point)), expected),
        "t" => assert_percentile_near(label, millis(result.read("t_visibility", point)), expected),
        "P_consistent" | "P_stale" => {
            let stale = result.stale_after(point[1..].parse().expect("milliseconds"));
            let fraction = if kind == "P_stale" {
                stale
            } else {
                complement(stale)
            };
            let deviation = (fraction.value - expected).abs();
            println!(
                "{label}: {:.6} for {expected}, off by {deviation:.6}",
                fraction.value
            );
            assert!(
                deviation <= 4.0 * standard_error(&fraction) + 0.0005,
                "{label}: {fraction:?} for {expected}"
            );
        }
        other => panic!("unknown metric {other}"),
    }
}

/// Asserts that a percentile agrees within four standard errors and 1% for the table's own
/// simulation, and within 3% in any case. Percentiles with few values in the tail have no
/// interval.
fn assert_percentile_near(label: &str, actual: IntervalEstimate, expected: f64) {
    let error = actual
        .interval
        .map_or(expected, |_| standard_error(&actual));
    let deviation = (actual.value - expected).abs();
    println!("{label}: {:.4} ± {error:.4} for {expected}", actual.value);
    assert!(
        deviation <= (4.0 * error + 0.01 * expected).min(0.03 * expected),
        "{label}: {actual:?} for {expected}"
    );
}

/// With R + W > N neither sampled reads nor probes are stale.
fn assert_never_stale(result: &CaseResult) {
    assert_eq!(result.read("fresh_at_commit", "rate").value, 1.0);
    assert_eq!(result.read("stale_rate", "rate").value, 0.0);
    let all_reads = result.fraction(|counters| (0, reads(counters)));
    assert!(all_reads.n > 100_000);
}

#[test]
#[ignore = "slow"]
fn lnkd_ssd() {
    assert_matches_table("\"lnkd-ssd\"", LNKD_SSD, 1e6, &[]);
}

/// The tail of this fit is so heavy that two million writes leave a standard error of 1.3% at
/// p99.9. Ten million keep chance well within the tolerance of 3%.
#[test]
#[ignore = "slow"]
fn before_release_lnkd_disk() {
    let isolated_writes = format!(
        "namespace.pbs.visibility.isolated_writes={}",
        10_000_000 / TRIALS
    );
    assert_matches_table("\"lnkd-disk\"", LNKD_DISK, 2e6, &[&isolated_writes]);
}

#[test]
#[ignore = "slow"]
fn ymmr() {
    assert_matches_table("\"ymmr\"", YMMR, 1e6, &[]);
}

#[test]
#[ignore = "slow"]
fn wan() {
    assert_matches_table("\"wan-1\",\"wan-2\",\"wan-3\"", WAN, 1e6, &[]);
}

#[test]
#[ignore = "slow"]
fn exponential_legs() {
    for (mean, table) in EXPONENTIAL {
        let write_request =
            format!(r#"network.legs.write_request={{ exponential.mean = "{mean}" }}"#);
        let settings = [
            &write_request,
            r#"network.legs.write_ack={ exponential.mean = "1ms" }"#,
            r#"network.legs.read_request={ exponential.mean = "1ms" }"#,
            r#"network.legs.read_response={ exponential.mean = "1ms" }"#,
        ];
        assert_matches_table("\"lnkd-ssd\"", table, 1e6, &settings);
    }
}

const RANDOM_QUORUMS: [&str; 4] = [
    r#"namespace.pbs.replication.quorum.reads_to="random""#,
    r#"namespace.pbs.replication.quorum.writes_to="random""#,
    "namespace.pbs.keys.count=1",
    "namespace.pbs.visibility.isolated_writes=0",
];

/// Asserts for each k the share of reads within k versions of the newest, with random quorums.
fn assert_k_staleness(quorum: Quorum, expected: &[(usize, f64)]) {
    let mut settings = RANDOM_QUORUMS.to_vec();
    settings.push(r#"warmup="10000s""#);
    let result = run_point("\"lnkd-ssd\"", quorum, 1e6, &settings);

    for &(k, fraction) in expected {
        let within = complement(result.behind_by(k));
        agrees(&format!("{quorum:?} within {k}"), within, fraction);
    }
}

/// A read misses each of the last k writes independently, with probability C(N − W, R)/C(N, R).
#[test]
fn versions_behind_random_quorums() {
    let one_replica = [
        (2, 0.555_555_6),
        (3, 0.703_703_7),
        (5, 0.868_312_8),
        (10, 0.982_658_5),
    ];
    assert_k_staleness(Quorum { n: 3, r: 1, w: 1 }, &one_replica);

    let two_replicas = [(1, 0.666_666_7), (2, 0.888_888_9), (5, 0.995_884_8)];
    assert_k_staleness(Quorum { n: 3, r: 1, w: 2 }, &two_replicas);
    assert_k_staleness(Quorum { n: 3, r: 2, w: 1 }, &two_replicas);
}

/// Two quorums of 30 among 100 are disjoint with probability 1.884349e-6. Among 400,000 reads this
/// occurs 0.75 times on average, and more than six times with probability below 1e-5.
#[test]
#[ignore = "slow"]
fn large_random_quorums_intersect() {
    let mut settings = RANDOM_QUORUMS.to_vec();
    settings.push("client.pbs.mix={ read = 99, write = 1 }");
    let quorum = Quorum {
        n: 100,
        r: 30,
        w: 30,
    };
    let result = run_point("\"lnkd-ssd\"", quorum, 400_000.0, &settings);

    let mut total = 0;
    let mut stale = 0;
    for checked in result.per_trial(|counters| counters.all.op(OpKind::Read).checked) {
        total += checked.reads;
        stale += checked.stale;
    }
    assert!(total > 390_000);
    assert!(stale <= 6, "{stale} of {total}");
}
