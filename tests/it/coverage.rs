//! Coverage of 95 % confidence intervals: scenarios with known answers, run with 400 seeds. Between
//! 91 % and 98.25 % of the intervals must contain the true value. A correct interval fails this
//! once in some thousand runs (binomial distribution, with one point of slack for Student's
//! assumption of normality).

mod seldom;

use edgelag_api::pipeline::{Detail, MemoryStore, Pipeline};
use edgelag_core::stats::Estimate;
use edgelag_experiment::{self as experiment, Summary};
use edgelag_world::Execution;

use crate::lab::{FindByName, load_with, measure};
use crate::scenario_text::{ScenarioText, scenario};

const SEEDS: u32 = 400;
/// With these, 93 % and 97 % are 2.9 standard errors from 95 %.
const MANY_SEEDS: u32 = 1000;

/// The number of seeds whose interval contains each true value.
fn held<const N: usize>(
    text: &str,
    of: impl Fn(&Summary) -> [Estimate; N],
    truth: [f64; N],
) -> [u32; N] {
    let mut held = [0; N];
    for seed in 1..=SEEDS {
        let scenario = load_with(text, &[format!("seed={seed}")]);
        let outcomes = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true)
            .expect("two threads start");
        let found = of(&experiment::summarise(&outcomes));
        for ((estimate, truth), held) in found.iter().zip(truth).zip(&mut held) {
            let (lo, hi) = estimate.interval.expect("ten trials have an interval");
            *held += u32::from(lo <= truth && truth <= hi);
        }
    }
    held
}

#[track_caller]
fn promised(what: &str, held: u32) {
    let share = f64::from(held) / f64::from(SEEDS);
    assert!(
        (0.91..=0.9825).contains(&share),
        "{what}: {share} of the intervals hold the truth"
    );
}

/// Reads at `edge` behind a TTL of 60 s, with 0.5 reads/s.
fn behind_a_ttl(horizon: &str, writes: &str) -> ScenarioText {
    scenario()
        .trials(10)
        .times("600s", horizon)
        .network("rtt.constant = '0ms', legs.request = '0ms'")
        .namespace("kv")
        .replicas("origin", "quorum = { r = 1, w = 1 }")
        .with("cache.edge.ttl = '60s'")
        .visibility("writes = 0")
        .readers("edge", "0.5/s")
        .writers("origin", writes)
}

/// Stale reads behind a TTL of 60 s with 0.5 reads/s and 0.05 writes/s: 0.66122 of all reads, and
/// hits l T / (1 + l T) = 30 / 31. One write makes many reads stale. Intervals that treat reads as
/// independent would contain the true value less than half of the time.
#[test]
#[ignore = "slow: 5 s"]
fn intervals_of_rates_contain_the_true_value() {
    let figures = |summary: &Summary| {
        ["stale_rate", "hit_ratio"]
            .map(|metric| summary.find("kv", "read", metric, "rate").unwrap())
    };
    let [stale, hits] = held(
        &behind_a_ttl("3600s", "0.05/s").text(),
        figures,
        [0.661_221_634_957, 30.0 / 31.0],
    );
    promised("stale rate", stale);
    promised("hit ratio", hits);
}

/// Stale reads behind a TTL T with read rate l and write rate m: of the 1 + l T reads of a cycle, l
/// (T − (1 − e^(−m T)) / m) are stale. For l = 0.5/s and m = 0.05/s that is 0.661222 with 60 s and
/// 0.334436 with 20 s (the fetch time of 10 ms changes both by less than 0.001). Also exponential
/// latencies with means of 10 and 12 ms, whose medians differ by 2 ln 2 ms. Unpaired variants would
/// have wider intervals.
#[test]
#[ignore = "slow: 18 s"]
fn intervals_of_differences_contain_the_true_value() {
    let text = r#"
        trials = 10
        warmup = "600s"
        horizon = "3600s"
        locations.own = { edge = {}, origin = {} }
        network.rtt.constant = "0ms"
        network.legs.request = "0ms"
        network.legs.read_request.exponential.mean = "10ms"
        [namespace.kv]
        keys.count = 1
        replicas = ["origin"]
        replication.quorum = { r = 1, w = 1 }
        cache.edge = { ttl = "60s" }
        visibility.writes = 0
        [namespace.plain]
        keys.count = 1
        replicas = ["origin"]
        replication.quorum = { r = 1, w = 1, coordinator = "local" }
        visibility.writes = 0
        [client.readers]
        at = "edge"
        namespace = "kv"
        arrivals.poisson = "0.5/s"
        [client.writers]
        at = "origin"
        namespace = "kv"
        arrivals.poisson = "0.05/s"
        mix = { write = 1 }
        [client.others]
        at = "edge"
        namespace = "plain"
        arrivals.poisson = "0.5/s"
        [variant.long]
        [variant.short]
        namespace.kv.cache.edge.ttl = "20s"
        network.legs.read_request.exponential.mean = "12ms"
    "#;

    let stale = |ttl: f64| 0.5 * (ttl - (1.0 - (-0.05 * ttl).exp()) / 0.05) / (1.0 + 0.5 * ttl);
    let wanted = [
        ("kv", "stale_rate", "rate", stale(20.0) - stale(60.0)),
        ("plain", "latency", "mean", 0.002),
        ("plain", "latency", "p50", 0.002 * std::f64::consts::LN_2),
    ];

    let mut held = [0; 3];
    let mut paired = [0.0; 3];
    let mut unpaired = [0.0; 3];
    for seed in 1..=SEEDS {
        let scenario = load_with(text, &[format!("seed={seed}")]);
        let outcomes = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true)
            .expect("two threads start");
        let comparison = experiment::compare(&outcomes, &experiment::summarise(&outcomes));
        for (at, (namespace, metric, stat, truth)) in wanted.into_iter().enumerate() {
            let of_it = |row: &&experiment::Compared| {
                *row.a.scope() == experiment::Scope::of_namespace(namespace)
                    && row.a.measure() == measure("read", metric, stat)
            };
            let row = comparison.rows.iter().find(of_it).expect("it was measured");
            let (lo, hi) = row
                .difference
                .interval
                .expect("ten trials have an interval");
            held[at] += u32::from(lo <= truth && truth <= hi);

            let half = |row: &experiment::Row| {
                row.estimate
                    .interval
                    .map_or(0.0, |(_, hi)| hi - row.estimate.value)
            };
            paired[at] += (hi - lo) / 2.0;
            unpaired[at] += half(&row.a).hypot(half(&row.b));
        }
    }

    for (at, (_, metric, stat, _)) in wanted.into_iter().enumerate() {
        println!(
            "{metric} {stat}: {} held, {} as wide",
            held[at],
            paired[at] / unpaired[at]
        );
        promised(&format!("difference of {metric} {stat}"), held[at]);
        assert!(
            paired[at] < 0.95 * unpaired[at],
            "{metric}: {} of {}",
            paired[at],
            unpaired[at]
        );
    }
}

/// Latencies that are exponential with mean 10 ms: median 10 ln 2, 99th percentile 10 ln 100, in
/// ms.
#[test]
#[ignore = "slow: 9 s"]
fn intervals_of_percentiles_contain_the_true_value() {
    let text = scenario()
        .trials(10)
        .times("0s", "3000s")
        .network("legs.read_request.exponential.mean = '10ms'")
        .namespace("kv")
        .replicas("there", "quorum = { r = 1, w = 1, coordinator = 'local' }")
        .visibility("")
        .readers("here", "1/s");

    let figures = |summary: &Summary| {
        ["mean", "p50", "p99"].map(|stat| summary.find("kv", "read", "latency", stat).unwrap())
    };
    let truth = [0.01, 0.01 * std::f64::consts::LN_2, 0.01 * 100f64.ln()];
    let [mean, median, p99] = held(&text.text(), figures, truth);
    promised("mean", mean);
    promised("median", median);
    promised("99th percentile", p99);
}

/// The stale rate of [`intervals_of_rates_contain_the_true_value`], with trials added from four on
/// until its interval is narrow enough. Whoever looks repeatedly and stops at a narrow interval
/// stops too often at a wrong one, so 95 % intervals would hold the truth less often.
#[test]
#[ignore = "slow: 60 s"]
fn before_release_intervals_contain_the_true_value_if_their_width_ends_the_run() {
    let mut held = 0;
    let mut trials = 0;
    for seed in 1..=MANY_SEEDS {
        let text = behind_a_ttl("3600s", "0.05/s").trials(4).text();
        let scenario = load_with(&text, &[format!("seed={seed}")]);
        let until = edgelag_scenario::precision("stale_rate{op=\"read\"} ± 2%", &scenario.cases[0])
            .unwrap();
        let pipeline = Pipeline::new(&scenario, Execution::Direct, Some(&until), 2).unwrap();
        let mut store = MemoryStore::new(pipeline.plan(), 2, &|_| true);
        let allotment = pipeline.allot(&mut store).unwrap();
        let findings = pipeline
            .findings(&allotment, &store, Detail::Estimates)
            .unwrap();
        let stale = findings
            .results
            .summary
            .find("kv", "read", "stale_rate", "rate")
            .unwrap();
        let (lo, hi) = stale.interval.expect("four trials have an interval");

        assert!(hi - lo <= 0.04, "{lo} to {hi}");
        held += u32::from(lo <= 0.661_221_634_957 && 0.661_221_634_957 <= hi);
        trials += stale.trials;
    }

    println!("{held} held, {trials} trials");
    assert!(f64::from(held) >= 0.93 * f64::from(MANY_SEEDS), "{held}");
}
