//! Tests `validate`, which compares predictions with measurements. The measurements here are
//! synthetic, so their true quantiles are known.

use indoc::indoc;
use snapbox::str;

use edgelag_measure::{
    LocationAliases, MeasurementFile, Observation, ReadPurpose, ValidatedMetric, ValidationStatus,
    observations,
};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::measurement_files::{HISTORY_COLUMNS, STALE_HISTORY};
use edgelag_test_support::snapshot::{assert_text, stored};

use crate::edgelag::{CommandOutput, TestDir, run_and_interrupt};

/// A single replica in Frankfurt with exponential service times (mean 10 ms). Clients in Singapore
/// have an 80 ms RTT.
const SCENARIO: &str = r#"
seed = 3
trials = 4
warmup = "1s"
duration = "201s"
[locations]
edges = ["FRA", "SIN"]
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["FRA"]
replication.single = {}
[site.store]
at = "FRA"
concurrency = 1000
service.read.exponential.mean = "10ms"
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "400/s"
mix = { read = 1 }
"#;

/// Maps an RTT and a quantile (0 to 1) to the client-observed latency. The RTT and latency are in
/// milliseconds.
type QuantileFn = fn(f64, f64) -> f64;

const PERCENTILES: [(&str, f64); 6] = [
    ("p10", 0.1),
    ("p25", 0.25),
    ("p50", 0.5),
    ("p90", 0.9),
    ("p95", 0.95),
    ("p99", 0.99),
];

fn exponential_quantile(mean: f64, q: f64) -> f64 {
    -mean * (1.0 - q).ln()
}

fn modeled_latency(rtt: f64, q: f64) -> f64 {
    rtt + exponential_quantile(10.0, q)
}

/// Renders a CSV of read latency percentiles for FRA and SIN, with a sample size of `count` per
/// row.
fn percentile_csv(distribution: QuantileFn, count: u32) -> String {
    let header = PERCENTILES.map(|(name, _)| format!(",{name}_ms")).concat();
    let rows = [("FRA", 0.0), ("SIN", 80.0)].map(|(location, rtt)| {
        let values = PERCENTILES
            .map(|(_, q)| format!(",{:.2}", distribution(rtt, q)))
            .concat();
        format!("{location},read,{count}{values}\n")
    });
    format!("location,operation,count{header}\n{}", rows.concat())
}

fn run_validate(measurements: &str) -> CommandOutput {
    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("measured.csv", measurements);
    dir.edgelag("validate s.toml measured.csv").run()
}

fn parse_observations(table: &str) -> Vec<Observation> {
    let file = MeasurementFile::read("a.csv", table.as_bytes(), ReadPurpose::Validation).unwrap();
    observations(vec![file], &LocationAliases::new())
        .unwrap()
        .values
}

/// A malformed row must be an error. Skipping it would bias the result, since values like `>900`
/// and `timeout` tend to be the slowest.
#[test]
fn rejects_malformed_row() {
    let good = "location,operation,count,p50_ms,p99_ms\nFRA,read,1000,6.93,\n";
    run_validate(&format!("\u{feff}{good}")).exits(0);

    for row in [
        "SIN,read,1000,>900,timeout",
        "SIN,read,1000,900",
        "SIN,read,many,900,2000",
        "SIN,raed,1000,900,2000",
    ] {
        let ran = run_validate(&format!("{good}{row}\n")).exits(2).no_stdout();
        assert!(ran.stderr().contains("line 3"), "{}", ran.stderr());
    }
}

/// The chart uses the verdict as its title and has 12 bar pairs (2 locations × 6 percentiles).
#[test]
fn chart_shows_measured_and_predicted_values() {
    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("measured.csv", percentile_csv(modeled_latency, 50_000));
    let ran = dir
        .edgelag("validate s.toml measured.csv --chart new/chart.svg")
        .run()
        .exits(0)
        .stdout_eq(stored("validate/agreement"));
    let verdict = "The simulation fits your measurements: 12 values agree.";
    assert!(ran.stdout().starts_with(verdict));

    let chart = dir.text("new/chart.svg");
    assert!(chart.contains("The simulation fits your measurements"));
    assert!(chart.contains("<title>SIN read p50: measured "), "{chart}");
    assert_eq!(chart.matches("<title>").count(), 12);
    assert!(!chart.contains("Only in the table"));
}

/// Of the 40 percentiles, only the last 10 disagree with the prediction. The truncated chart must
/// still show those 10.
#[test]
fn truncated_chart_keeps_mismatches_and_counts_omissions() {
    let mut header = "location,operation,count".to_owned();
    let mut row = "SIN,read,50000".to_owned();
    for percent in 50..90 {
        let excess = if percent >= 80 { 500.0 } else { 0.0 };
        let latency = modeled_latency(80.0, f64::from(percent) / 100.0) + excess;
        header += &format!(",p{percent}_ms");
        row += &format!(",{latency}");
    }

    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("measured.csv", format!("{header}\n{row}\n"));
    dir.edgelag("validate s.toml measured.csv --chart chart.svg")
        .run()
        .exits(1);

    let chart = dir.text("chart.svg");
    assert_eq!(chart.matches("<title>").count(), 24);
    assert!(chart.contains("<title>SIN read p85: measured "), "{chart}");
    assert!(chart.contains("Only in the table: 16 agreeing values."));
}

/// The result that a test expects from `validate`.
struct ExpectedDiagnosis {
    exit_code: i32,
    /// Text that must appear in the first output line.
    verdict: &'static str,
    /// Text that must appear somewhere in the output.
    reason: &'static str,
}

impl ExpectedDiagnosis {
    /// Asserts that `validate` reports this diagnosis when given `distribution`'s percentiles and a
    /// sample size of `count`.
    #[track_caller]
    fn assert_reported_for(&self, count: u32, distribution: QuantileFn) {
        let ExpectedDiagnosis {
            exit_code,
            verdict,
            reason,
        } = *self;
        let output = run_validate(&percentile_csv(distribution, count))
            .exits(exit_code)
            .unwrapped_stdout();
        let first_line = output.lines().next().unwrap();
        assert!(first_line.contains(verdict), "no {verdict}\n{output}");
        assert!(output.contains(reason), "no {reason}\n{output}");
    }
}

#[test]
fn small_sample_is_inconclusive() {
    let expected = ExpectedDiagnosis {
        exit_code: 3,
        verdict: "Too few samples to tell",
        reason: "Measure for longer",
    };
    expected.assert_reported_for(20, modeled_latency);
}

/// Validation must detect an unmodeled cache that serves 30% of Singapore's reads in 1 ms.
#[test]
fn detects_unmodeled_cache() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "The simulation differs in only one location: reads in SIN.",
        reason: "Something closer serves some of the reads, 25% or more",
    };
    expected.assert_reported_for(50_000, |rtt, q| {
        if rtt == 0.0 {
            modeled_latency(0.0, q)
        } else if q < 0.3 {
            1.0
        } else {
            modeled_latency(rtt, (q - 0.3) / 0.7)
        }
    });
}

/// The measurements follow an M/M/1 queue at 95% utilization, whose response time is exponential
/// with mean 10 ms / (1 − 0.95) = 200 ms.
#[test]
fn detects_saturated_store() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "The store was saturated while you measured",
        reason: "Requests waited there for 132 ms on average",
    };
    expected.assert_reported_for(50_000, |rtt, q| rtt + exponential_quantile(200.0, q));
}

#[test]
fn detects_longer_rtt() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "in only one location: reads in SIN",
        reason: "They take longer than predicted: check the round",
    };
    expected.assert_reported_for(50_000, |rtt, q| modeled_latency(1.5 * rtt, q));
}

#[test]
fn detects_slower_store() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "does not fit: reads in FRA, reads in SIN",
        reason: "They take longer than predicted: check the store's",
    };
    expected.assert_reported_for(50_000, |rtt, q| modeled_latency(rtt + 15.0, q));
}

/// `validate` must blame the tail when the slowest 2% of measured requests pay a 200 ms
/// retransmission timeout.
#[test]
fn detects_longer_tail() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "does not fit: reads in FRA, reads in SIN",
        reason: "Only the slowest requests differ",
    };
    expected.assert_reported_for(50_000, |rtt, q| {
        let retransmit_delay = if q > 0.98 { 200.0 } else { 0.0 };
        modeled_latency(rtt, q) + retransmit_delay
    });
}

#[test]
fn detects_wrong_unit() {
    let expected = ExpectedDiagnosis {
        exit_code: 1,
        verdict: "reads in FRA, reads in SIN",
        reason: "Wrong unit?",
    };
    expected.assert_reported_for(50_000, |rtt, q| 1e3 * modeled_latency(rtt, q));
}

/// Generates a k6 log of 5,000 requests whose latencies are evenly spaced quantiles of the modeled
/// distribution. A prime stride (7,919) shuffles their order.
fn k6_log(rtt: f64) -> String {
    let mut log = "metric_name,timestamp,metric_value,expected_response,method\n".to_owned();
    for request in 0..5_000u32 {
        let rank = (request + 2_500) * 7_919 % 5_000;
        let millis = modeled_latency(rtt, (f64::from(rank) + 0.5) / 5e3);
        log += &format!("http_req_duration,{request},{millis},true,GET\n");
    }
    log
}

/// Covers column and location aliases, alternative units, per-location files, and raw k6 request
/// logs.
#[test]
#[ignore = "slow"]
fn accepts_equivalent_measurement_formats() {
    let [fra, sin] = [0.0, 80.0].map(|rtt| {
        [0.5, 0.9]
            .map(|q| format!("{:.0}", 1e3 * modeled_latency(rtt, q)))
            .join(";")
    });

    let table = |rows: &str| format!("Region;Method;Requests;Median (us);P90 [µs]\n{rows}");
    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file(
            "all.csv",
            table(&format!("frankfurt;GET;9000;{fra}\neast;GET;9000;{sin}\n")),
        )
        .file("from-fra.csv", table(&format!(";GET;9000;{fra}\n")))
        .file("from-sin.csv", table(&format!(";GET;9000;{sin}\n")))
        .file("k6-fra.csv", k6_log(0.0))
        .file("k6-sin.csv", k6_log(80.0));

    for (files, values) in [
        ("all.csv --location east=SIN", "4 values agree"),
        ("from-fra.csv from-sin.csv", "4 values agree"),
        ("k6-fra.csv k6-sin.csv", "16 values agree"),
    ] {
        let output = dir
            .edgelag(&format!("validate s.toml {files}"))
            .run()
            .exits(0)
            .stdout();
        assert!(
            output.contains(values) && output.contains("SIN read p90"),
            "{output}"
        );
    }

    dir.edgelag("validate s.toml all.csv")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: the scenario has no location `east`
  = help: map it to a scenario location: --location 'east=LOCATION'

"#]]);
}

/// Generates a 55-minute nginx log at 10 reads/s, in which every 11th read is a cache miss.
fn nginx_log() -> String {
    let mut log = String::new();
    for read in 0..33_000u32 {
        let minute = read / 600;
        let second = read / 10 % 60;
        let status = if read.is_multiple_of(11) {
            "MISS"
        } else {
            "HIT"
        };
        let date = format!("01/Jan/2026:00:{minute:02}:{second:02} +0000");
        log += &format!(r#"10.0.0.1 - - [{date}] "GET /1 HTTP/1.1" 200 9 "-" "-" {status} -"#);
        log.push('\n');
    }
    log
}

/// Checks that `validate` compares cache metrics. One key with a 1 s TTL and 10 reads/s has a hit
/// ratio of λT / (1 + λT) = 10/11 (Jung et al., INFOCOM 2003).
#[test]
#[ignore = "slow"]
fn compares_hit_ratio_and_origin_load() {
    let scenario = SCENARIO
        .replace("count = 5", "count = 1")
        .replace("400/s", "10/s")
        .replace("\"SIN\"", "")
        .replace("[site.store]", "cache.edge.ttl = '1s'\n[site.store]")
        .replace("201s", "3001s");
    let good = "location,requests,cache hits,origin/s,stale reads\nFRA,90000,81500,0.92,0 %\n";
    let bad = "location,requests,hit ratio,origin/s,stale reads\nFRA,90000,0.8,2,0\n";
    let dir = TestDir::empty()
        .file("s.toml", scenario)
        .file("good.csv", good)
        .file("bad.csv", bad)
        .file("nginx-fra.log", nginx_log());

    dir.edgelag("validate s.toml good.csv").run().exits(0);

    // Make fetches instantaneous, because reads that arrive during a fetch would also miss.
    let instant_fetch = dir
        .edgelag("validate s.toml nginx-fra.log")
        .set("site.store.service.read=0s");
    let log = instant_fetch.run().exits(0).stdout();
    assert!(
        log.contains("FRA hit ratio") && log.contains("FRA origin requests"),
        "{log}"
    );

    let bad = dir
        .edgelag("validate s.toml bad.csv --format markdown")
        .run()
        .exits(1)
        .stdout();
    assert!(
        bad.contains("does not fit: FRA hit ratio, FRA origin requests."),
        "{bad}"
    );
    assert_text(bad, stored("validate/markdown"));
}

const HISTORY_HEADER: &str = "client,op,key,value,start_ns,end_ns,ok,version\n";

/// Creates a directory containing a scenario and a probe history.
///
/// In the history, the Singapore replica lags by 100 ms and is polled every 50 ms, so 2 of the 20
/// reads after each write are stale. The scenario's clients never write, so any predicted stale
/// read must come from replaying the history.
fn probe_dir() -> TestDir {
    let scenario = SCENARIO
        .replace(r#"replicas = ["FRA"]"#, "replicas = ['FRA', 'SIN']")
        .replace(
            "single = {}",
            "primary-backup = { primary = 'FRA', mode = 'asynchronous' }",
        );

    let mut history = HISTORY_HEADER.to_owned();
    for write in 1..=100 {
        let millis = write * 1_000;
        history += &format!("writer,write,k,,{millis}000000,{millis}000000,ok,{write}\n");
        for read in 0..20 {
            let millis = write * 1_000 + read * 50 + 10;
            let version = if read < 2 { write - 1 } else { write };
            history += &format!("SIN,read,k,,{millis}000000,{millis}000000,ok,{version}\n");
        }
    }
    TestDir::empty()
        .file("s.toml", scenario)
        .file("probe.csv", history)
}

/// Runs `validate` on the probe history with the given RTT, placing the writer in Frankfurt.
fn validate_probe(rtt: &str, options: &str) -> CommandOutput {
    probe_dir()
        .edgelag(&format!(
            "validate s.toml probe.csv --location writer=FRA {options}"
        ))
        .set(&format!("network.rtt.constant={rtt}"))
        .run()
}

#[test]
fn probe_clients_require_locations() {
    let ran = probe_dir().edgelag("validate s.toml probe.csv").run();
    ran.exits(2).stderr_eq(str![[r#"
error: the scenario has no location `writer`
  = help: map it to a scenario location: --location 'writer=LOCATION'

"#]]);
}

/// Validation must pass at a 200 ms RTT, which reproduces the probe's 100 ms replication lag.
#[test]
fn replays_probe_operations() {
    let same = validate_probe("200ms", "").exits(0).stdout();
    assert!(
        same.contains("SIN stale reads") && same.contains("0 points ✓"),
        "{same}"
    );

    let slower = validate_probe("800ms", "").exits(1).stdout();
    assert!(
        slower.contains("not fit: SIN stale reads, SIN write visible."),
        "{slower}"
    );
}

/// With 150 ms of lag, the replay has three stale reads (at 10, 60, and 110 ms), but the probe saw
/// two. Adding a 45 ms access delay must make the third read fresh.
#[test]
fn replay_applies_client_access_delay() {
    let direct = validate_probe("300ms", "").stdout();
    assert!(direct.contains(" 5 points"), "{direct}");

    let delayed = validate_probe("300ms", "--set client.users.access=45ms").stdout();
    assert!(delayed.contains(" 0 points ✓"), "{delayed}");
}

/// Neither the seed nor a `duration` override may affect the replay.
#[test]
#[ignore = "slow"]
fn replay_is_exact_with_constant_delays() {
    let expected = validate_probe("200ms", "").exits(0).stdout();
    for seed in 1..4 {
        let ran = validate_probe("200ms", &format!("--seed {seed} --set duration=20s")).exits(0);
        assert!(!ran.stderr().contains("replay"), "{}", ran.stderr());
        assert_eq!(ran.stdout(), expected);
    }
}

/// With a 500 s RTT, no write reaches Singapore during the replay, so time to visibility has no
/// prediction.
#[test]
fn unknown_time_to_visibility_does_not_pass() {
    let output = validate_probe("500s", "").exits(1).stdout();
    let without_prediction = output.lines().filter(|line| line.contains(" none "));
    assert_eq!(without_prediction.count(), 2, "{output}");
    assert!(!output.contains('✓'), "{output}");
}

#[test]
fn rejects_history_without_reads() {
    probe_dir()
        .file("empty.csv", HISTORY_HEADER)
        .edgelag("validate s.toml empty.csv")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: empty.csv: it has no successful reads

"#]]);
}

/// `validate` must notice a cache or local replica that exists only in the scenario. The measured
/// median in Singapore includes the 80 ms RTT. In the simulation, a cache serves most reads
/// instantly, or a local replica serves them in just the service time.
#[test]
#[ignore = "slow"]
fn detects_extra_cache_or_replica_in_scenario() {
    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file(
            "far.csv",
            "location,operation,count,p50_ms\nSIN,read,9000,86.9\n",
        )
        .file(
            "part.csv",
            indoc! {"
                location,operation,count,p10_ms,p50_ms
                FRA,read,9000,1.05,6.93
                SIN,read,9000,0.1,86.9
            "},
        );

    let replicas = r#"namespace.kv.replicas=["FRA","SIN"]"#;
    let replication =
        r#"namespace.kv.replication={primary-backup={primary="FRA",mode="asynchronous"}}"#;
    for options in [
        "far.csv --set namespace.kv.cache.edge.ttl=1min".to_owned(),
        format!("part.csv --set {replicas} --set {replication} --set site.store.at=replicas"),
    ] {
        let output = dir
            .edgelag(&format!("validate s.toml {options}"))
            .run()
            .exits(1)
            .unwrapped_stdout();
        assert!(
            output.contains("serves these reads from a nearby cache or replica"),
            "{output}"
        );
    }
}

/// Runs `validate` on a CSV whose first row matches the prediction. `columns` is appended to the
/// header. `rows` is appended to the first row, and may add cells or further rows.
fn validate_matching_row_with(columns: &str, rows: &str) -> CommandOutput {
    let matching_row = "SIN,read,9000,86.9";
    TestDir::empty()
        .file("s.toml", SCENARIO)
        .file(
            "m.csv",
            format!("location,operation,count,p50_ms{columns}\n{matching_row}{rows}\n"),
        )
        .edgelag("validate s.toml m.csv")
        .run()
}

/// Validation must not pass if any measured metric has a wrong or missing prediction, even when
/// read latency matches.
#[test]
#[ignore = "slow"]
fn unpredicted_metric_prevents_pass() {
    // The scenario has no cache, so its predicted hit ratio is 0.
    validate_matching_row_with(",hit_ratio", ",0").exits(0);
    let output = validate_matching_row_with(",hit_ratio", ",0.5")
        .exits(1)
        .stdout();
    assert!(output.contains("not fit: SIN hit ratio."), "{output}");

    let output = validate_matching_row_with("", "\nSIN,delete,9000,5000")
        .exits(3)
        .stdout();
    assert!(output.contains("does not predict SIN"), "{output}");
}

#[test]
fn failed_requests_contradict_fault_free_scenario() {
    let mut log = "offset,response-time,status-code\n".to_owned();
    for request in 0..2000 {
        let status = if request % 10 == 0 { 503 } else { 200 };
        log += &format!("{request},0.087,{status}\n");
    }

    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("SIN.csv", log);
    let ran = dir.edgelag("validate s.toml SIN.csv").run().exits(1);

    // The measured error rate is 10%, and the predicted rate is 0%.
    let output = ran.stdout();
    let row = output.lines().rfind(|line| line.contains("error rate"));
    assert!(row.unwrap().ends_with("10 points ✗"), "{output}");
}

/// A 2 s simulation has too few samples to bound p99.9, and a matching median alone is not enough
/// to pass.
#[test]
fn inconclusive_tail_percentile_prevents_pass() {
    let row = "location,operation,count,p50_ms,p99.9_ms\nSIN,read,9000000,86.9,9000\n";
    let dir = TestDir::empty().file("s.toml", SCENARIO).file("m.csv", row);
    let ran = dir.edgelag("validate s.toml m.csv --set duration=2s").run();

    let output = ran.exits(3).stdout();
    assert!(output.contains("1 value agrees"), "{output}");
    assert!(output.contains("add `--trials`"), "{output}");
}

/// `validate` must report a `--location` alias that matches nothing. Otherwise, a typo would make
/// it silently compare the file with the aggregate over all locations.
#[test]
fn reports_unused_location_alias() {
    let ran = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("far.csv", "operation,count,p50_ms\nread,9000,86.9\n")
        .edgelag("validate s.toml far.csv --location fra.csv=SIN")
        .run();
    let notes = ran.stderr();
    assert!(notes.contains("don't mention `fra.csv`"), "{notes}");
}

fn latency_estimate(millis: f64, margin: f64) -> IntervalEstimate {
    IntervalEstimate {
        value: millis / 1e3,
        interval: Some(((millis - margin) / 1e3, (millis + margin) / 1e3)),
        trials: 1,
        n: 0,
    }
}

/// Checks a measured latency of `millis` ± `margin` against a prediction of 182 ± 5 ms.
fn verdict_against_182_ms(millis: f64, margin: f64) -> ValidationStatus {
    let measured = Observation {
        row: None,
        location: "IAD".to_owned(),
        operation: "write",
        metric: "latency",
        stat: "p99".to_owned(),
        estimate: latency_estimate(millis, margin),
    };
    ValidatedMetric::new(measured, latency_estimate(182.0, 5.0)).verdict
}

/// A measurement passes if it's close to the prediction or their confidence intervals overlap.
/// Otherwise it's at best inconclusive, even if sampling noise could explain the difference.
#[test]
fn close_values_or_overlapping_intervals_pass() {
    assert_eq!(
        verdict_against_182_ms(277.0, 42.0),
        ValidationStatus::Inconclusive
    );
    assert_eq!(verdict_against_182_ms(210.0, 25.0), ValidationStatus::Pass);
    assert_eq!(verdict_against_182_ms(277.0, 10.0), ValidationStatus::Fail);
    assert_eq!(verdict_against_182_ms(190.0, 1.0), ValidationStatus::Pass);
}

/// The expected 95% confidence intervals use the textbook standard errors for n = 10,000 log-normal
/// samples: √(¼ / n) / φ(0) for the median, in z-score units, and √((exp(σ²) − 1) / n) for the
/// mean, relative to its value.
#[test]
fn percentiles_and_means_have_intervals() {
    let sigma = 0.5f64;
    let z_scores = [-1.281_552, 0.0, 1.281_552, 2.326_348];
    let [p10, p50, p90, p99] = z_scores.map(|score| 10.0 * (sigma * score).exp());
    let mean = 10.0 * (sigma * sigma / 2.0).exp();
    let text = format!(
        "operation,count,p10_ms,p50_ms,p90_ms,p99_ms,mean_ms\nread,10000,{p10},{p50},{p90},{p99},{mean}\n"
    );
    let metrics = parse_observations(&text);
    let median = 1.96 * sigma * 0.005 / 0.398_942;

    for (stat, expected) in [
        ("p50", median),
        ("mean", 0.0196 * ((sigma * sigma).exp() - 1.0).sqrt()),
    ] {
        let estimate = metrics
            .iter()
            .find(|metric| metric.stat == stat)
            .unwrap()
            .estimate;
        let (low, high) = estimate.interval.unwrap();
        let half_width = (high - low) / 2.0 / estimate.value;
        assert!(
            (half_width / expected - 1.0).abs() < 0.01,
            "{stat}: {half_width} for {expected}"
        );
    }
}

/// The column name determines whether a bare number is a count, a percentage, or a fraction. The
/// number's magnitude is irrelevant.
#[test]
fn column_name_determines_unit() {
    let cases = [
        ("location,requests,stale_pct\nSIN,1000,0.5", 0.005),
        ("location,count,stale_percent\nSIN,1000,0.5", 0.005),
        ("location,requests,hit_pct\nSIN,1000,97", 0.97),
        ("location,hit rate (%)\nSIN,1", 0.01),
        ("location,requests,hit rate\nSIN,1000,1", 1.0),
        ("location,requests,cache hits\nSIN,1000,1", 0.001),
        ("location,stale reads,reads\nSIN,1,1000", 0.001),
        ("location,stale reads,reads\nSIN,1 %,1000", 0.01),
        ("location,count,stale_rate\nSIN,1000,0.25", 0.25),
    ];
    for (text, expected) in cases {
        let metrics = parse_observations(text);
        let values: Vec<f64> = metrics.iter().map(|metric| metric.estimate.value).collect();
        assert_eq!(values, [expected], "{text}");
    }
}

/// Interrupts both long-running code paths: simulating trials for a percentile table, and replaying
/// histories.
#[test]
#[ignore = "slow"]
fn first_signal_stops_trials_and_replays() {
    let history = indoc! {"
        client,op,key,value,start_ns,end_ns,ok,version
        FRA,write,k,,1000,2000,ok,1
        SIN,read,k,,3000,4000,ok,1
    "};
    let dir = TestDir::empty()
        .file("s.toml", SCENARIO)
        .file("table.csv", percentile_csv(modeled_latency, 1_000))
        .file("history.csv", history);

    for files in [
        "table.csv".to_owned(),
        vec!["history.csv"; 20_000].join(" "),
    ] {
        let validate = || {
            let command = dir.edgelag(&format!("validate s.toml {files} --threads 1"));
            command.set("duration=1000000s").cpu_limit(20)
        };
        // Use SIGTERM. A shell's background jobs start with SIGINT ignored, so a SIGINT sent during
        // startup would be lost.
        run_and_interrupt(validate, "-TERM", "interrupted; nothing was compared")
            .exits(143)
            .no_stdout();
    }
}

/// A missing newline merges the last two rows, and the last row holds the only stale read. Ignoring
/// the merged row's extra fields would hide that read.
#[test]
fn missing_newline_does_not_hide_stale_read() {
    let [first, second, stale] = STALE_HISTORY;
    let text = format!("{HISTORY_COLUMNS},remark\n{first},\n{second},{stale},\n");
    TestDir::with_small()
        .file("h.csv", text)
        .edgelag("validate small.toml h.csv")
        .run()
        .exits(2)
        .no_stdout()
        .stderr_eq(str![[r#"
error: cannot read h.csv: line 3: it has 17 fields, but there are 9 columns

"#]]);
}

/// Every row and column must match the prediction for `validate` to pass. The predicted latency
/// from Singapore is a constant 90 ms: an 80 ms RTT plus 10 ms of service time.
#[test]
fn passes_only_if_all_values_agree() {
    let scenario = SCENARIO
        .replace("read.exponential.mean", "read")
        .replace("201s", "21s");
    for (columns, rows, code) in [
        ("p99_ms", "90,90", 0),
        ("p99_ms", "90,90\nSIN,90000,90,90", 0),
        ("p99_ms", "20,20\nSIN,90000,160,160", 1),
        ("error_rate", "90,0", 0),
        ("error_rate", "90,0.4", 1),
        ("p99_ms,p999_ms", "90,90,9000", 3),
        ("queue_p99_ms", "90,90", 3),
    ] {
        let table = format!("location,count,p50_ms,{columns}\nSIN,90000,{rows}\n");
        let dir = TestDir::empty()
            .file("a.toml", &scenario)
            .file("a.csv", &table);
        dir.edgelag("validate a.toml a.csv").run().exits(code);
    }
}

/// Checks that replayed reads go through the cache. The initial value stays cached for the whole
/// replay, so every read is stale.
#[test]
fn history_replay_uses_caches() {
    let output = validate_probe("200ms", "--set cache.edge.ttl=1h")
        .exits(1)
        .stdout();
    let mut rows = output
        .lines()
        .filter(|line| line.starts_with("SIN stale reads"));
    assert!(rows.any(|line| line.contains(" 100% ")), "{output}");
}
