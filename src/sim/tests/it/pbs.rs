//! Validates the simulator by reproducing the PBS results with `scenarios/pbs.toml`. See P. Bailis
//! et al., "Probabilistically Bounded Staleness for Practical Partial Quorums," PVLDB 5(8), 2012,
//! sections 3.1 and 5.3 to 5.6.
//!
//! The expected values come from an independent Monte Carlo run of the paper's model with more
//! trials, and match the published values within the paper's sampling error. The YMMR (Yammer)
//! results match only if the write delay has a Pareto shape of 3.5 rather than the 3.35 in Table 3
//! (see the scenario file). All times are in milliseconds.

use std::collections::BTreeMap;

use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    CaseResult, TRIALS, agrees, complement, load_with, millis, reads, run_all, standard_error,
};

const SCENARIO: &str = include_str!("../../../../scenarios/pbs.toml");

/// Expected results as CSV, with the columns N, R, W, metric, and value.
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

/// Expected results for exponential delays (section 5.5), keyed by mean write delay. Write requests
/// have λ = 4, 1, or 0.1 per ms, and all other legs have λ = 1.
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

/// The metric and value columns from a [`Table`] row.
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

/// Runs one sweep point with `writes` isolated writes and half as many probed writes. Each location
/// issues one operation every 10 s.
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

/// Simulates each quorum configuration in `table` once and checks all of its expected metrics.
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

/// Asserts that a percentile is close to `expected`. The tolerance is four standard errors plus 1%
/// for sampling noise in the reference, but at most 3% in total. If the tail has too few samples
/// for a confidence interval, the tolerance is 3%.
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

/// Asserts that no sampled read or probe was stale, as R + W > N guarantees.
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

/// Reproduces the paper's LNKD-DISK results. The delays are heavy-tailed, so 2 million writes give
/// a 1.3% standard error at p99.9. Using 10 million keeps sampling noise well below the 3%
/// tolerance.
#[test]
#[ignore = "slow"]
fn lnkd_disk() {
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

/// Checks k-staleness under random quorums. Each `expected` pair gives k and the fraction of reads
/// that should return one of the latest k versions.
fn assert_k_staleness(quorum: Quorum, expected: &[(usize, f64)]) {
    let mut settings = RANDOM_QUORUMS.to_vec();
    settings.push(r#"warmup="10000s""#);
    let result = run_point("\"lnkd-ssd\"", quorum, 1e6, &settings);

    for &(k, fraction) in expected {
        let within = complement(result.behind_by(k));
        agrees(&format!("{quorum:?} within {k}"), within, fraction);
    }
}

/// A random read quorum misses each write independently with probability p = C(N − W, R)/C(N, R),
/// so it sees one of the last k with probability 1 − p^k.
#[test]
#[ignore = "slow"]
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

/// With N = 100 and R = W = 30, two random quorums are disjoint with probability 1.884349e-6. That
/// predicts 0.75 stale reads in 400,000, and the probability of more than six is about 1e-5.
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
