//! Checks that percentiles are pooled across trials. The estimate must be a value that actually
//! occurs, and its confidence interval must cover the true percentile.

use std::collections::BTreeMap;
use std::f64::consts::LN_2;

use itertools::iproduct;

use edgelag_experiment::{self as experiment, Summary};
use edgelag_model::network::Profile;
use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{FindByName, load, load_with, run};
use edgelag_test_support::scenario_text::scenario;

const GEOGRAPHIC: &str = "rtt.geo.profile = 'backbone'";

fn summarize(text: &str, settings: &[String]) -> Summary {
    let scenario = load_with(text, settings);
    let trials = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true);
    experiment::summarize(&trials.expect("one thread starts"))
}

fn contains(estimate: IntervalEstimate, value: f64) -> bool {
    let interval = estimate.interval;
    interval.is_some_and(|(low, high)| low <= value && value <= high)
}

#[test]
fn geo_profile_is_reported_only_when_used() {
    let all_legs = "legs = { request = '1ms', response = '1ms', read_request = '1ms', \
                    read_response = '1ms', write_request = '1ms', write_ack = '1ms' }";
    for (network, readers, expected) in [
        (GEOGRAPHIC.to_owned(), "SYD", Some(Profile::Backbone)),
        (GEOGRAPHIC.to_owned(), "FRA", None),
        (format!("{GEOGRAPHIC}, {all_legs}"), "SYD", None),
        ("rtt.constant = '80ms'".to_owned(), "SYD", None),
    ] {
        let text = scenario()
            .times("0s", "10s")
            .network(&network)
            .replicas("FRA", "single = {}")
            .readers(readers, "1/s");

        let profile = load(&text.text()).cases[0].network.profile_in_use();
        assert_eq!(profile, expected, "{network}, readers at {readers}");
    }
}

/// Checks that the p99 staleness estimate is correct for both short and long trials.
///
/// A write waits for two 30 s batch timers whose offsets are drawn once per trial. The delay is a
/// sum of two uniform variables, so its p99 is 60 s − 30 s · √0.02 = 55.76 s. The estimator used to
/// average per-trial p99s once each trial had 1,000 samples, which gave 44.7 s.
#[test]
#[ignore = "slow"]
fn percentile_is_independent_of_duration() {
    let text = r#"
        trials = 200
        duration = "20min"
        [namespace.last]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        source = { namespace = "middle", batch = "30s" }
        [namespace.middle]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        source = { namespace = "kv", batch = "30s" }
        [namespace.kv]
        keys.count = 10
        replicas = ["IAD"]
        replication.single = {}
        [client.readers]
        at = ["IAD"]
        namespace = "last"
        arrivals.poisson = "1/min"
        [client.writers]
        at = ["IAD"]
        namespace = "kv"
        arrivals.poisson = "6/min"
        mix.write = 1
    "#;

    for duration in ["20min", "200min"] {
        let summary = summarize(text, &[format!("duration={duration}")]);
        let p99 = summary.find("last", "read", "staleness", "p99").unwrap();
        assert!(
            (p99.value - 55.76).abs() < 1.5 && contains(p99, 55.76),
            "{duration}: {p99:?}"
        );
    }
}

/// Latency is bimodal: half the users are next to the replica (about 4 ms) and half are far away
/// (over 250 ms). Averaging per-trial medians used to report 97 ms.
#[test]
fn bimodal_median_falls_in_one_mode() {
    for replica in ["FRA", "SYD"] {
        let users = "arrivals.poisson = '20/s', mix = { read = 0.9, write = 0.1 }, \
                     access.lognormal = { median = '2ms', sigma = 0.5 }";
        let text = scenario()
            .seed(3)
            .trials(6)
            .times("0s", "30s")
            .network(GEOGRAPHIC)
            .replicas(replica, "single = {}")
            .clients("users", "FRA SYD", users);

        let median = run(&text.text()).read("latency", "p50");
        assert!(median.value < 0.03 || median.value > 0.25, "{median:?}");
        assert!(contains(median, 0.1), "{median:?}");
    }
}

/// A quickstart-like scenario with eight edge caches. The slowest location issues an eighth of the
/// writes, which puts the write p90 next to a gap in the latency distribution.
const EIGHT_LOCATIONS: &str = r#"
    trials = 5
    warmup = "4s"
    duration = "34s"
    locations.edges = ["SJC", "IAD", "LHR", "FRA", "NRT", "SYD", "GRU", "JNB"]
    network.rtt.geo.profile = "backbone"
    [namespace.kv]
    keys = { count = 10, popularity.zipf = 0.99 }
    replicas = ["IAD", "FRA", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge.ttl = "2s"
    visibility = { delays = [], writes = 0 }
    [client.users]
    at = "edges"
    per_location = true
    namespace = "kv"
    arrivals.poisson = "16/s"
    mix = { read = 0.9, write = 0.1 }
    access.lognormal = { median = "2ms", sigma = 0.5 }
"#;

/// Coverage over 1,000 runs must be between 92% and 98%. A separately seeded run 300 times as long
/// provides the reference values.
#[test]
#[ignore = "slow"]
fn latency_intervals_cover_true_percentiles() {
    const RUNS: u32 = 1_000;
    const PERCENTILES: [(&str, &str); 7] = [
        ("read", "p50"),
        ("read", "p90"),
        ("read", "p99"),
        ("read", "p99.9"),
        ("write", "p50"),
        ("write", "p90"),
        ("write", "p99"),
    ];
    let long_run = summarize(EIGHT_LOCATIONS, &["seed=0".into(), "duration=9004s".into()]);

    let mut covered: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    for seed in 1..=RUNS {
        let summary = summarize(EIGHT_LOCATIONS, &[format!("seed={seed}")]);
        for (op, stat) in PERCENTILES {
            let true_value = long_run.find("kv", op, "latency", stat).unwrap().value;
            let estimate = summary.find("kv", op, "latency", stat).unwrap();
            *covered.entry((op, stat)).or_default() += u32::from(contains(estimate, true_value));
        }
    }

    println!("{covered:?}");
    let has_nominal_coverage = covered.values().all(|runs| (920..=980).contains(runs));
    assert!(has_nominal_coverage, "{covered:?}");
}

/// A replica that is 100 times as slow for a tenth of the time, in episodes as long as a trial.
const RANDOMLY_SLOW: &str = r#"
trials = 4
warmup = "0s"
duration = "60s"
network.rtt.constant = "0s"
namespace.kv = { keys = 1, replicas = ["FRA"], service = "1ms", concurrency = 100 }
client.users = { at = "FRA", reads = "20/s" }
fault.slow = { what.site-slow = { at = "FRA", factor = 100 }, for = "60s", rate = "160/day" }
"#;

/// Most runs see little or nothing of the fault, and their trials then agree closely on 1 ms.
#[test]
fn intervals_allow_for_random_faults_that_trials_missed() {
    const RUNS: u32 = 200;
    const TRUE_P99: f64 = 0.1;
    const TRUE_MEAN: f64 = 0.9 * 0.001 + 0.1 * 0.1;

    let (mut missed_faults, mut low_p99s) = (0, 0);
    for seed in 1..=RUNS {
        let summary = summarize(RANDOMLY_SLOW, &[format!("seed={seed}")]);
        let [p99, mean] =
            ["p99", "mean"].map(|stat| summary.find("kv", "read", "latency", stat).unwrap());

        let is_too_low = |(_, high): (f64, f64)| high < 0.99 * TRUE_P99;
        low_p99s += u32::from(p99.interval.is_some_and(is_too_low));
        if mean.value < 0.001_001 {
            missed_faults += 1;
            assert!(contains(mean, TRUE_MEAN), "seed {seed}: {mean:?}");
        }
    }

    assert!(missed_faults > RUNS / 4, "{missed_faults}");
    assert!(low_p99s <= RUNS / 40, "{low_p99s}");
}

/// A backup that pulls once a second, and is down for a tenth of the time, for 50 s on average.
const RANDOMLY_DOWN: &str = r#"
trials = 4
warmup = "10s"
network.rtt.constant = "0s"
client.users = { at = ["IAD", "SIN"], reads = "1/s", writes = "2/s" }
fault.outage = { what.replica-down.at = "SIN", rate = "192/day" }
[namespace.kv]
keys = 1000
replicas = ["IAD", "SIN"]
replication.primary-backup.fan_out.pull = "1s"
"#;

/// A write is stale for the rest of the outage, and then until the next pull. A trial that starts or
/// ends during an outage sees only part of that, or nothing.
#[test]
#[ignore = "slow"]
fn staleness_intervals_allow_for_outages_that_trials_cut_off() {
    const RUNS: u32 = 100;

    // The p95 is the median of the time left in an outage, and the mean is a tenth of its mean.
    let outages = [
        ("'50s'", 25.0, 2.5),
        ("{ exponential.mean = '50s' }", 50.0 * LN_2, 5.0),
    ];
    let (mut bounded, mut too_low) = (0, 0);
    for ((outage, p95, mean), duration) in iproduct!(outages, ["70s", "400s"]) {
        for seed in 1..=RUNS {
            let settings = [
                format!("seed={seed}"),
                format!("duration='{duration}'"),
                format!("fault.outage.for={outage}"),
            ];
            let summary = summarize(RANDOMLY_DOWN, &settings);

            for (stat, outage_seconds) in [("p95", p95), ("mean", mean)] {
                let estimate = summary.find("kv", "read", "staleness", stat).unwrap();
                let high = estimate.interval.map_or(f64::INFINITY, |(_, high)| high);
                bounded += u32::from(high.is_finite());
                too_low += u32::from(high < outage_seconds + 0.5);
            }
        }
    }

    // Of these 8 × 100 intervals, 2.5% may end below the true value.
    assert!(too_low <= 8 * RUNS / 40, "{too_low}");
    assert!(bounded > RUNS, "{bounded}");
}
