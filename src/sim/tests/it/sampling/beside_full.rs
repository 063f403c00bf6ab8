//! Samples beside full runs: every metric of the summary agrees, in 30 scenarios that are sampled
//! with a tenth of their work. The scenarios are in `beside_full.toml`.

use std::fmt;
use std::ops::RangeInclusive;

use edgelag_base::{KeyId, Time};
use edgelag_experiment::{self as experiment, CaseMetrics, MetricValue, Missing, Summary};
use edgelag_model::case::{
    Case, LocationFilter, MetricKey, MetricName, MetricSelector, Period, Sample, Stage, Stat,
};
use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{RESOLUTION, load_with};
use edgelag_test_support::repository;

const FULL_TRIALS: u32 = 6;
/// Sampled trials are cheap, and a bias shows only against a narrow interval.
const SAMPLED_TRIALS: u32 = 20;
/// The size of a sample, as a share of all operations, unless the scenario sets it.
const SAMPLED_SHARE: f64 = 0.1;
/// A plan adds up to half of its size to the coarsest sample, for the rarely used keys.
const MOST_EXCESS: f64 = 1.5;
/// A difference of this many joint margins is no chance: it has over five standard errors.
const GROSS: f64 = 2.5;
/// About this many metrics miss together, such as the hits of a run, of a phase and of a location.
const RELATED_METRICS: f64 = 3.0;
/// A maximum that is not shown as "at least" may be too low by this share.
const SLACK_OF_MAXIMA: f64 = 0.2;

/// One metric of one scenario.
struct Pair {
    name: String,
    full: MetricValue,
    sampled: MetricValue,
}

impl Pair {
    /// The difference, in units of the margin of its joint 95% interval. Intervals need not be
    /// symmetric, so each contributes the side that faces the other (G. Y. Zou, A. Donner,
    /// Construction of confidence limits about effect measures, Statistics in Medicine 27, 2008).
    fn distance(&self) -> f64 {
        let mut values = [&self.full, &self.sampled];
        values.sort_by(|a, b| a.value().total_cmp(&b.value()));
        let [lower, higher] = values;

        let difference = higher.value() - lower.value();
        if difference <= RESOLUTION * higher.value() {
            return 0.0;
        }
        let above = range(lower).end() - lower.value();
        let below = higher.value() - range(higher).start();
        difference / above.hypot(below)
    }
}

impl fmt::Display for Pair {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}: distance {:.2}", self.name, self.distance())?;
        for (run, value) in [("full", &self.full), ("sampled", &self.sampled)] {
            let (low, high) = range(value).into_inner();
            write!(f, ", {run} {:.5} ({low:.5} to {high:.5})", value.value())?;
        }
        Ok(())
    }
}

/// What the summary claims about the true value: an interval, or for a maximum what it leaves open.
fn range(value: &MetricValue) -> RangeInclusive<f64> {
    match value.estimate.interval {
        Some((low, high)) => low..=high,
        None => value.value()..=value.value() * (1.0 + SLACK_OF_MAXIMA),
    }
}

/// Each metric for the whole run, for each phase, and for the last location of the first clients.
fn selections(case: &Case) -> Vec<(String, MetricSelector)> {
    let last = case.populations[0]
        .at
        .last()
        .expect("clients are somewhere");
    let city = &case.locations[*last].name;
    let others = [
        MetricKey::staleness(Stat::P50),
        MetricKey::staleness(Stat::P99),
        MetricKey::WRITE_P50,
        MetricKey::FLOW_P50,
        MetricKey::FLOW_P99,
        MetricKey::FLOW_RETRIES,
        MetricKey::DOWNTIME,
        MetricKey::rate(OpKind::Read, MetricName::WaitingReads),
        MetricKey::rate(OpKind::Read, MetricName::PrimaryReads),
        MetricKey::THROUGHPUT,
        MetricKey::rate(OpKind::Read, MetricName::Polls),
        MetricKey::rate(OpKind::Read, MetricName::MonotonicReadsViolations),
    ];
    let main = MetricKey::DEFAULTS
        .into_iter()
        .filter(|it| it.harm().is_none())
        .chain(others);

    let mut all = Vec::new();
    for metric in MetricKey::all()
        .filter(|it| it.harm().is_some())
        .chain(main)
    {
        let normal = MetricSelector::new(metric).in_period(Period::Normal);
        let at_location = normal
            .clone()
            .at_locations(LocationFilter::One(city.clone()));
        all.push((metric.to_string(), normal));
        all.push((format!("{metric} in {city}"), at_location));

        for period in [
            Period::stage(Stage::Before),
            Period::stage(Stage::During),
            Period::stage(Stage::After),
        ] {
            let name = format!("{metric} {period:?}");
            all.push((name, MetricSelector::new(metric).in_period(period)));
        }
    }

    all
}

/// What a sample does not reduce, of `"keys"`, `"time"` and `"reads"`.
fn kept_by(sample: &Sample, case: &Case) -> Vec<&'static str> {
    let samples_keys = sample
        .items
        .iter()
        .all(|it| 2 * it.drawn_count() <= u64::from(it.count));
    let samples_time = sample.periods.iter().any(|period| period.weight > 1);
    let thins_reads = case.populations.iter().any(|clients| {
        let popularity = case.namespaces[clients.namespace].catalog.popularity();
        let hottest = clients.reads_per_second() * popularity.share(KeyId(0), Time::ZERO);
        let thinned = sample.namespaces[clients.namespace.index()].thinned_reads;
        case.may_thin_reads_of(clients) && hottest >= 2.0 * thinned
    });

    let mut kept = Vec::new();
    if !samples_keys {
        kept.push("keys");
    }
    if !samples_time {
        kept.push("time");
    }
    if !thins_reads {
        kept.push("reads");
    }
    kept
}

fn case_of(text: &str, trials: u32, sample: &str) -> Case {
    let settings = [format!("trials={trials}"), format!("sample={sample}")];
    load_with(text, &settings).cases.remove(0)
}

fn summary_of(case: &Case) -> Summary {
    let cases = std::slice::from_ref(case);
    match experiment::run(cases, 2, Execution::Direct, &|_| true) {
        Ok(outcomes) => experiment::summarize(&outcomes),
        Err(error) => panic!("{error}"),
    }
}

/// The comparisons of a group of scenarios.
#[derive(Default)]
struct Findings {
    pairs: Vec<Pair>,
    /// What no chance explains.
    faults: Vec<String>,
}

impl Findings {
    fn compare(&mut self, name: &str, mut scenario: toml::Table) {
        let keeps: Vec<String> = match scenario.remove("keeps") {
            Some(list) => list.try_into().expect("it is a list of words"),
            None => Vec::new(),
        };
        let own_size = scenario.remove("sample").and_then(|it| it.as_integer());
        let text = scenario.to_string();
        let full = case_of(&text, FULL_TRIALS, "\"off\"");
        let size = match own_size {
            Some(size) => size as f64,
            None => (SAMPLED_SHARE * full.operations()).round(),
        };
        let sampled = case_of(&text, SAMPLED_TRIALS, &size.to_string());

        let Some(sample) = &sampled.sample else {
            self.faults.push(format!("{name} is not sampled"));
            return;
        };
        let kept = kept_by(sample, &sampled);
        println!(
            "{name}: {:.0} of {:.0} operations",
            sample.operations,
            full.operations()
        );
        if kept != keeps || sample.operations > MOST_EXCESS * size {
            self.faults.push(format!(
                "{name} keeps {kept:?}, with {:.0} operations",
                sample.operations
            ));
        }

        let full_summary = summary_of(&full);
        let sampled_summary = summary_of(&sampled);
        let of_full = CaseMetrics::new(&full, &full_summary.cases()[0]);
        let of_sample = CaseMetrics::new(&sampled, &sampled_summary.cases()[0]);
        for (metric, selection) in selections(&full) {
            let name = format!("{name}, {metric}");
            self.add(name, of_full.get(&selection), of_sample.get(&selection));
        }
    }

    fn add(
        &mut self,
        name: String,
        full: Result<MetricValue, Missing>,
        sampled: Result<MetricValue, Missing>,
    ) {
        match (full, sampled) {
            // Equal constants, such as no failures, would only make the misses look fewer.
            (Ok(full), Ok(sampled)) if full.value() == sampled.value() => {}
            (Ok(full), Ok(sampled)) => self.pairs.push(Pair {
                name,
                full,
                sampled,
            }),
            (Err(_), Err(_)) => {}
            (full, sampled) => {
                let full = full.map(|metric| metric.value());
                let sampled = sampled.map(|metric| metric.value());
                self.faults
                    .push(format!("{name}: full {full:?}, sampled {sampled:?}"));
            }
        }
    }
}

/// Of n joint 95% intervals, 0.05 n miss by chance, with the binomial variance 0.0475 n times the
/// number that miss together. Three standard deviations more are allowed, and no gross miss.
fn assert_group_agrees(group: &str) {
    let path = repository::root().join("src/sim/tests/it/sampling/beside_full.toml");
    let text = std::fs::read_to_string(path).expect("it is there");
    let groups: toml::Table = text.parse().expect("it is TOML");

    let mut findings = Findings::default();
    for (name, scenario) in groups[group].as_table().expect("a group is a table") {
        let scenario = scenario.as_table().expect("a scenario is a table");
        findings.compare(name, scenario.clone());
    }

    let Findings { pairs, mut faults } = findings;
    let mut misses = 0;
    for pair in &pairs {
        println!("{pair}");
        misses += u32::from(pair.distance() > 1.0);
        if pair.distance() > GROSS {
            faults.push(pair.to_string());
        }
    }

    let count = pairs.len() as f64;
    let allowed = 0.05 * count + 3.0 * (RELATED_METRICS * 0.0475 * count).sqrt();
    println!("{group}: {misses} of {count} figures miss");
    assert!(faults.is_empty(), "{faults:#?}");
    assert!(f64::from(misses) <= allowed, "{misses} of {count} miss");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn caches_agree() {
    assert_group_agrees("caches");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn purges_and_polls_agree() {
    assert_group_agrees("purges");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn quorums_and_owners_agree() {
    assert_group_agrees("quorums");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn logs_sessions_and_flows_agree() {
    assert_group_agrees("logs");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn uneven_traffic_agrees() {
    assert_group_agrees("traffic");
}

#[test]
#[ignore = "slow: five scenarios in full"]
fn faults_and_overload_agree() {
    assert_group_agrees("trouble");
}
