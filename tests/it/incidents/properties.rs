//! Property tests over random scenarios with faults, peaks, and cold starts.

use indoc::formatdoc;
use rand::seq::IndexedRandom;
use serde_json::Value;

use edgelag_base::RngStream;
use edgelag_model::case::{MetricKey, MetricName, TimeCoverage};
use edgelag_report::amount;
use edgelag_report::text::format::capitalized;
use edgelag_report::text::numbers::precise;
use edgelag_test_support::generator::seeds;

use super::Run;

const POLICIES: [&str; 4] = [
    "primary-backup = { lag = '200ms', fan_out = 'log', promote_after = '8s' }",
    "consensus = { leader = 'IAD' }",
    "quorum = { r = 1, w = 2, hints = {} }",
    "multi-primary = {}",
];

const INCIDENTS: [&str; 7] = [
    "fault.f = { what.replica-down = { at = 'IAD', disk = 'lost' }, for = '20s', START }",
    "fault.f = { what.replica-down.at = 'IAD', START }",
    "fault.f = { what.partition.at = ['SIN'], for = '15s', START }",
    "fault.f = { what.site-slow = { at = 'IAD', factor = 20 }, for = '10s', START }",
    "fault.f = { what.site-down.at = 'FRA', for = '20s', START }",
    "peak.p = { factor = 8, for = '10s', START }",
    "start = 'cold'",
];

/// Generates a random scenario that runs for `duration` seconds and has one incident. A fault or
/// peak starts at 40 s.
fn random_scenario(seed: u64, duration: u32) -> String {
    let mut rng = RngStream::for_trial(90, seed as u32).rng();
    let mut pick = |options: &[&'static str]| *options.choose(&mut rng).unwrap();

    let incident = INCIDENTS[seed as usize % INCIDENTS.len()].replace("START", "start = '40s'");
    let cache = if incident.contains("cold") {
        "{ edge.ttl = '5s' }"
    } else {
        pick(&["'off'", "{ edge.ttl = '2s' }"])
    };
    let policy = POLICIES[seed as usize / INCIDENTS.len() % POLICIES.len()];
    let keys = pick(&["50", "200"]);
    let service = pick(&["2ms", "5ms"]);
    let retries = pick(&["'off'", "{ retries = 1, backoff = '100ms' }"]);

    formatdoc! {"
        seed = {seed}
        trials = 10
        duration = '{duration}s'
        {incident}
        [namespace.kv]
        keys = {keys}
        replicas = ['IAD', 'FRA', 'SIN']
        replication.{policy}
        cache = {cache}
        concurrency = 2
        service = '{service}'
        price.reads.each_million = 0.5
        [client.app]
        at = ['IAD', 'FRA', 'SIN']
        reads = '60/s'
        writes = '15/s'
        timeout = '800ms'
        retries = {retries}
    "}
}

fn metric_key(entry: &Value) -> MetricKey {
    MetricKey::all()
        .find(|key| entry["metric"] == key.to_string())
        .unwrap()
}

/// Returns a metric's value and confidence interval width. Returns `None` for observed maxima and
/// lower bounds, which are expected to grow with trial length.
fn value_and_width(entry: &Value) -> Option<(f64, f64)> {
    if metric_key(entry).is_maximum() {
        return None;
    }
    Some((
        entry["value"].as_f64()?,
        entry["ci_hi"].as_f64()? - entry["ci_lo"].as_f64()?,
    ))
}

/// A peak that adds 0.1% more traffic only moves the phase boundaries. Regardless of its timing, it
/// must not hide errors or change an incident's totals. The tolerance is the sum of both confidence
/// interval widths, plus 25%. Two widths are over six standard errors of the difference, so with 18 degrees of
/// freedom, 1,000 comparisons fail by chance in less than 1 run of 200.
#[test]
#[ignore = "slow"]
fn harmless_peak_does_not_change_damage() {
    const PEAKS: [(u32, u32); 5] = [(0, 140), (30, 100), (42, 90), (2, 43), (45, 2)];

    let (mut comparisons, mut mismatches) = (0, Vec::new());
    for seed in seeds(28) {
        let scenario = random_scenario(seed, 180);
        // Skip scenarios that already have a peak, since peaks can't overlap.
        if scenario.contains("peak.") {
            continue;
        }

        let (start, length) = PEAKS[seed as usize % PEAKS.len()];
        let peak =
            format!("peak.blip = {{ factor = 1.001, start = '{start}s', for = '{length}s' }}");
        let baseline = Run::new(&scenario, "");
        let with_peak = Run::new(&format!("{peak}\n{scenario}"), "");

        for entry in baseline.list("metrics") {
            let is_total = metric_key(entry).coverage() == TimeCoverage::Incident;
            if !is_total && metric_key(entry).name != MetricName::ErrorRate {
                continue;
            }
            let other = with_peak.metric("", entry["metric"].as_str().unwrap());
            let Some(((a, a_width), (b, b_width))) =
                value_and_width(entry).zip(value_and_width(other))
            else {
                continue;
            };

            // Allow a higher error rate, because a short peak is measured as its own phase and may
            // cover only a fault's worst seconds.
            let change = if is_total { (a - b).abs() } else { a - b };
            comparisons += 1;
            if change > a_width + b_width + 0.25 * a.max(b) {
                mismatches.push(format!("seed {seed}: {entry} became {b}"));
            }
        }
    }

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
    assert!(comparisons > 150, "only {comparisons} values");
}

/// An unrelated namespace that never recovers stretches the recovery from 5 s to 200 s. That must
/// not dilute the burst of load, stale reads, errors, or latency that follows the partition. The
/// expected values come from the run without that namespace.
#[test]
#[ignore = "slow"]
fn slow_recovery_does_not_dilute_a_fast_one() {
    const NEVER_RECOVERS: &str = "
        client.slow = { at = ['IAD', 'FRA'], namespace = 'slow', reads = '100/s', writes = '5/s' }
        [namespace.slow]
        keys = 1000
        replicas = ['IAD', 'FRA', 'SIN']
        replication.quorum = { r = 1, w = 1 }
        timeout = '1s'";
    let busy = "replicas = ['IAD'], concurrency = 1, service = '3ms', queue = 100";
    let lagging = "replicas = ['IAD', 'FRA'], replication.primary-backup.lag = '10ms'";
    let cached = "replicas = ['IAD'], cache.edge.ttl = '10s'";

    for (store, metric, stat) in [
        (busy, "utilization", "rate"),
        (busy, "error_rate", "rate"),
        (lagging, "stale_rate", "rate"),
        (cached, "latency", "p99"),
    ] {
        let scenario = format!(
            "trials = 4
             duration = '240s'
             fault.cut = {{ what.partition.at = 'FRA', start = '20s', for = '20s' }}
             namespace.kv = {{ keys = 200, {store} }}
             client.app = {{ at = ['IAD', 'FRA'], namespace = 'kv', reads = '200/s', writes = '20/s' }}"
        );
        let in_recovery = |scenario: &str| {
            let run = Run::new(scenario, "");
            let row = run.list("estimates").iter().find(|row| {
                let key = ["namespace", "metric", "stat", "phase"].map(|column| &row[column]);
                key == ["kv", metric, stat, "recovery"]
            });
            row.unwrap()["value"].as_f64().unwrap()
        };

        let alone = in_recovery(&scenario);
        let together = in_recovery(&format!("{scenario}\n{NEVER_RECOVERS}"));
        assert!(
            alone > 0.0 && (together / alone - 1.0).abs() < 0.1,
            "{metric} went from {alone} to {together}"
        );
    }
}

/// Reads to a crashed replica time out in two bursts: for 250 ms after the crash, and for 50 ms
/// just before its detection a second later. With a 1 s timeout, they are down for over 2 s, as a
/// run without sampling confirms. A sample has only a few reads from the second burst.
#[test]
#[ignore = "slow"]
fn sampled_downtime_allows_for_a_brief_burst() {
    let scenario = "
        require = ['read.longest_outage < 1.8s']
        trials = 8
        duration = '10min'
        sample = 20_000
        fault.crash = { what.site-down.at = 'SIN', start = '180s', for = '30s' }
        client.users = { at = ['NRT', 'LHR', 'SYD'], reads = '320/s', writes = '3/s' }
        [namespace.kv]
        keys = { count = 10_000, popularity.hot-spot = { keys = 0.01, operations = 0.8 } }
        replicas = ['IAD', 'FRA', 'SIN']
        replication.primary-backup.primary = 'IAD'
        timeout = '1s'";

    assert_eq!(Run::new(scenario, "--set sample=off").exit_code, 1);
    for seed in 1..=8 {
        let run = Run::new(scenario, &format!("--seed {seed}"));
        assert_ne!(run.exit_code, 0, "seed {seed}: {}", run.text());
    }
}

#[test]
#[ignore = "slow"]
fn metric_values_agree_across_outputs() {
    for seed in seeds(21) {
        let metrics = "utilization,stale_rate,origin_requests,cost";
        let run = Run::new(
            &random_scenario(seed, 150),
            "--require utilization<10% --require stale_rate<0.0123% \
             --require origin_requests<1/s --require cost<1USD",
        );

        for (name, check) in metrics.split(',').zip(run.list("thresholds")) {
            let entry = run.metric("", name);
            assert_eq!(check["value"], entry["value"], "seed {seed}: {check}");
            assert_in_csv(&run, entry);
            assert_in_summary(&run, entry);
        }
        assert_load_chart_reaches(
            &run,
            run.metric("", "utilization")["value"].as_f64().unwrap(),
        );
    }
}

fn assert_in_csv(run: &Run, entry: &Value) {
    let rows = run.dir.table("out/summary.csv");
    let metric_rows = rows.iter().filter(|row| {
        metric_key(entry).names() == [&row["op"], &row["metric"], &row["stat"]]
            && (row["location"] == "*" || metric_key(entry).is_server_metric())
    });
    let worst = metric_rows
        .map(|row| row["value"].parse().unwrap())
        .fold(0.0, f64::max);
    assert!(
        (worst - entry["value"].as_f64().unwrap()).abs() <= 1e-8 * worst,
        "{worst} in the CSV: {entry}"
    );
}

fn assert_in_summary(run: &Run, entry: &Value) {
    let key = metric_key(entry);
    let value = entry["value"].as_f64().unwrap();
    let label = capitalized(&key.label());

    // The summary prints extra digits when a value is close to its threshold.
    let texts = [amount(key, value), precise(key.unit(), value)];
    let mut rows = run.summary.tables.iter().flat_map(|table| &table.rows);
    let row = rows.find(|row| row.name.starts_with(&label)).unwrap();
    let mut verdicts = row.cells.iter().filter(|cell| cell.mark.is_some());
    let has_value = verdicts.any(|cell| texts.iter().any(|text| cell.text.starts_with(text)));
    assert!(has_value || value == 0.0, "{entry}\n{}", run.text());
}

/// The table has the busiest minute, so the chart may show a shorter and higher peak.
fn assert_load_chart_reaches(run: &Run, utilization: f64) {
    let points = run
        .dir
        .table("out/timeline.csv")
        .into_iter()
        .filter(|row| row["metric"] == "utilization");
    let peak = points
        .map(|row| row["value"].parse().unwrap())
        .fold(0.0, f64::max);
    assert!(utilization - peak <= 1e-5 * peak, "{peak}\n{}", run.text());
}
