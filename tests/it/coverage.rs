//! Coverage of 95 % confidence intervals: scenarios with known answers, run with 400 seeds. Between
//! 91 % and 98.25 % of the intervals must contain the true value. A correct interval fails this
//! once in some thousand runs (binomial distribution, with one point of slack for Student's
//! assumption of normality).

mod seldom;

use edgelag_api::pipeline::{Detail, MemoryStore, Pipeline};
use edgelag_core::base::LocationIx;
use edgelag_core::case::Measure;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::Observations;
use edgelag_core::stats::{Estimate, Histogram, quantiles};
use edgelag_experiment::{self as experiment, Summary};
use edgelag_world::Execution;

use crate::lab::{FindByName, all_rows, load_with, measure};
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
    let (mut held, mut paired, mut unpaired) = ([0; 3], [0.0; 3], [0.0; 3]);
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

/// Reads from Sydney at a replica in Frankfurt take the typical round trip times a detour, which
/// each trial draws. Its logarithm has a Laplace distribution with scale 0.1, cut off where packets
/// would be faster than light in glass (guide, page Network). With a = ln(least factor) the mean
/// factor is ((1 − e^(11 a)) / 2.2 + 1 / 1.8) / (1 − e^(10 a) / 2). Two trials alone would be
/// several percent off.
#[test]
fn percentiles_do_not_depend_on_the_luck_of_a_trials_network() {
    let text = scenario()
        .trials(2)
        .times("0s", "60s")
        .network("rtt.geo.profile = 'backbone', jitter.constant = '0ms'")
        .namespace("kv")
        .replicas("FRA", "quorum = { r = 1, w = 1 }")
        .visibility("")
        .readers("SYD", "50/s");
    let scenario = load_with(&text.text(), &[]);
    let case = &scenario.cases[0];
    let [from, to] = ["SYD", "FRA"].map(|name| {
        LocationIx::from_position(
            case.locations
                .iter()
                .position(|place| place.name == name)
                .unwrap(),
        )
    });
    let typical = case.network.base_round_trip(from, to).as_secs_f64();
    // The first 1,000 km take 20.5 ms, each further 100 km 1.33 ms, and light 0.979 ms for 100 km.
    let km = 1_000.0 + (typical * 1e3 - 0.75 - 20.5) / 1.33 * 100.0;
    let least = 0.979e-3 * km / 100.0 / typical;
    let factor = ((1.0 - least.powi(11)) / 2.2 + 1.0 / 1.8) / (1.0 - least.powi(10) / 2.0);
    let outcomes = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true)
        .expect("two threads start");
    let p99 = experiment::summarise(&outcomes)
        .find("kv", "read", "latency", "p99")
        .unwrap();
    let ((lo, hi), truth) = (p99.interval.unwrap(), typical * factor);
    assert!(
        (p99.value / truth - 1.0).abs() < 0.001,
        "{} for {truth}",
        p99.value
    );
    assert!(
        lo <= truth && truth <= hi && hi - lo < 0.005 * truth,
        "{lo} to {hi} for {truth}"
    );
}

/// The 99th percentiles of reads behind caches and of a quorum, with five trials for each seed. The
/// truth is unknown, so the mean over all seeds stands for it; it must agree with the mean of the
/// trials' own percentiles. Without the control variate, the squared width of intervals is at least
/// 100 times as large.
#[test]
#[ignore = "slow: 140 s"]
fn before_release_intervals_of_percentiles_hold_over_many_networks() {
    let quickstart = include_str!("../../scenarios/quickstart.toml").to_owned();
    let quorum = scenario()
        .times("0s", "30s")
        .network("rtt.geo.profile = 'backbone', jitter.constant = '0ms'")
        .namespace("kv")
        .replicas(
            "FRA IAD SIN",
            "quorum = { r = 2, w = 2, coordinator = 'local' }",
        )
        .visibility("")
        .readers("SYD GRU LHR", "50/s");
    for text in [quickstart, quorum.text()] {
        let (mut found, mut plain) = (Vec::new(), Vec::new());
        for seed in 1..=MANY_SEEDS {
            let settings = [
                format!("seed={seed}"),
                "trials=5".to_owned(),
                "horizon=60s".to_owned(),
            ];
            let scenario = load_with(&text, &settings);
            let outcomes = experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true)
                .expect("two threads start");
            let rows = all_rows(&outcomes);
            let is_p99 =
                |row: &&experiment::Row| row.is_overall() && row.measure() == Measure::READ_P99;
            found.push(
                rows.iter()
                    .find(is_p99)
                    .expect("reads have latencies")
                    .estimate,
            );
            let latency =
                |trial: &'_ Observations| trial.namespaces[0].all.op(OpKind::Read).latency.clone();
            let latencies: Vec<Histogram> = outcomes[0].trials.iter().map(latency).collect();
            plain.push(quantiles(&latencies.iter().collect::<Vec<_>>(), &[0.99])[0]);
        }
        let mean = |estimates: &[Estimate]| {
            estimates.iter().map(|it| it.value).sum::<f64>() / f64::from(MANY_SEEDS)
        };
        let (truth, of_trials) = (mean(&found), mean(&plain) / 1e9);
        let width = |estimate: &Estimate| estimate.interval.map_or(f64::NAN, |(lo, hi)| hi - lo);
        let squares =
            |estimates: &[Estimate]| estimates.iter().map(|it| width(it).powi(2)).sum::<f64>();
        let ratio = squares(&plain) / 1e18 / squares(&found);
        let deviation = |it: &Estimate| (it.value / 1e9 - of_trials).powi(2);
        let error = (plain.iter().map(deviation).sum::<f64>()).sqrt() / f64::from(MANY_SEEDS);
        let held = found.iter().filter(|it| {
            it.interval
                .is_some_and(|(lo, hi)| lo <= truth && truth <= hi)
        });
        let held = held.count() as u32;
        println!(
            "{truth} s, trials {of_trials} ± {error} s, {held} held, squared widths 1:{ratio:.0}"
        );
        assert!(
            (0.93..=0.97).contains(&(f64::from(held) / f64::from(MANY_SEEDS))),
            "{held}"
        );
        assert!(
            (truth - of_trials).abs() < 4.0 * error,
            "{truth} for {of_trials} ± {error}"
        );
        assert!(ratio > 100.0, "{ratio}");
    }
}

/// The stale rate of [`intervals_of_rates_contain_the_true_value`], with trials added from four on
/// until its interval is narrow enough. Whoever looks repeatedly and stops at a narrow interval
/// stops too often at a wrong one, so 95 % intervals would hold the truth less often.
#[test]
#[ignore = "slow: 60 s"]
fn before_release_intervals_contain_the_true_value_if_their_width_ends_the_run() {
    let (mut held, mut trials) = (0, 0);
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
