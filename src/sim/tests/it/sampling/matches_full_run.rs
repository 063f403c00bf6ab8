//! Detects sampling bias by running 30 scenarios both in full and sampled at 10%, then comparing
//! their summary metrics.
//!
//! The scenarios are in `beside_full.toml`.

use std::fmt;
use std::ops::RangeInclusive;

use edgelag_base::{KeyId, Time};
use edgelag_experiment::{self as experiment, CaseMetrics, MetricValue, MissingReason, Summary};
use edgelag_model::case::{
    Case, LocationFilter, MetricKey, MetricName, MetricSelector, SamplingPlan, Stage, Stat,
    TimeFilter,
};
use edgelag_model::workload::OpKind;
use edgelag_plan::eligibility::may_thin_reads;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{RESOLUTION, load_with};
use edgelag_test_support::repository;

const FULL_TRIALS: u32 = 6;
/// Trials per sampled run. Detecting bias takes a narrow confidence interval, and sampled trials
/// are cheap, so we run more of them than full trials.
const SAMPLED_TRIALS: u32 = 20;
/// Fraction of operations to sample when the scenario doesn't set a sample size.
const SAMPLE_FRACTION: f64 = 0.1;
/// Maximum ratio of planned to requested sample size. The planner can exceed the requested size by
/// 50% to cover cold keys.
const MAX_SIZE_RATIO: f64 = 1.5;
/// Largest difference we attribute to noise, in combined margins of error (just over five standard
/// errors).
const MAX_DISTANCE: f64 = 2.5;
/// Approximate number of correlated metrics that exceed their margins of error together, such as
/// the overall, per-phase, and per-location hit ratios.
const CORRELATED_METRICS: f64 = 3.0;
/// How far the true maximum may exceed an observed maximum that has no confidence interval, as a
/// fraction of the observed value.
const MAXIMUM_TOLERANCE: f64 = 0.2;

/// One metric's values from a full run and a sampled run of the same scenario.
struct MetricPair {
    name: String,
    full: MetricValue,
    sampled: MetricValue,
}

impl MetricPair {
    /// Returns the difference between the two values, divided by their combined 95% margin of
    /// error.
    ///
    /// The intervals can be asymmetric, so this uses the MOVER method, which combines the two sides
    /// that face each other (G. Y. Zou, A. Donner, "Construction of confidence limits about effect
    /// measures," Statistics in Medicine 27, 2008).
    fn distance(&self) -> f64 {
        let mut values = [&self.full, &self.sampled];
        values.sort_by(|a, b| a.value().total_cmp(&b.value()));
        let [lower, higher] = values;

        let difference = higher.value() - lower.value();
        if difference <= RESOLUTION * higher.value() {
            return 0.0;
        }
        let above = plausible_range(lower).end() - lower.value();
        let below = higher.value() - plausible_range(higher).start();
        difference / above.hypot(below)
    }
}

impl fmt::Display for MetricPair {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}: distance {:.2}", self.name, self.distance())?;
        for (run, value) in [("full", &self.full), ("sampled", &self.sampled)] {
            let (low, high) = plausible_range(value).into_inner();
            write!(f, ", {run} {:.5} ({low:.5} to {high:.5})", value.value())?;
        }
        Ok(())
    }
}

/// Returns the metric's confidence interval, or a one-sided tolerance band for a maximum that has
/// no interval.
fn plausible_range(value: &MetricValue) -> RangeInclusive<f64> {
    match value.estimate.interval {
        Some((low, high)) => low..=high,
        None => value.value()..=value.value() * (1.0 + MAXIMUM_TOLERANCE),
    }
}

/// Returns labeled selectors for each compared metric: in normal operation (overall and at the
/// first client group's last location) and per incident phase.
fn selectors(case: &Case) -> Vec<(String, MetricSelector)> {
    let last = case.client_groups[0]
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
    let main = [
        MetricKey::READ_ERROR_RATE,
        MetricKey::WRITE_ERROR_RATE,
        MetricKey::rate(OpKind::Read, MetricName::NotFound),
        MetricKey::LOST_UPDATES,
        MetricKey::LOST_WRITES,
        MetricKey::LOST_WRITE_RATE,
        MetricKey::UTILIZATION,
        MetricKey::FLOW_FAILURES,
        MetricKey::for_all_ops(MetricName::FlowFallbacks, Stat::Rate),
        MetricKey::STALE_RATE,
        MetricKey::READ_P50,
        MetricKey::READ_P99,
        MetricKey::WRITE_P99,
        MetricKey::HIT_RATIO,
        MetricKey::ORIGIN_REQUESTS,
        MetricKey::MONTHLY_COST,
        MetricKey::MAX_STALENESS,
    ];

    let mut all = Vec::new();
    for metric in main.into_iter().chain(others) {
        let normal = MetricSelector::new(metric).in_period(TimeFilter::Normal);
        let at_location = normal
            .clone()
            .at_locations(LocationFilter::One(city.clone()));
        all.push((metric.to_string(), normal));
        all.push((format!("{metric} in {city}"), at_location));

        for period in [
            TimeFilter::stage(Stage::Before),
            TimeFilter::stage(Stage::During),
            TimeFilter::stage(Stage::After),
        ] {
            let name = format!("{metric} {period:?}");
            all.push((name, MetricSelector::new(metric).in_period(period)));
        }
    }

    all
}

/// Returns the dimensions (`"keys"`, `"time"`, or `"reads"`) that `plan` doesn't downsample by at
/// least 2×.
fn unsampled_dimensions(plan: &SamplingPlan, case: &Case) -> Vec<&'static str> {
    let samples_keys = plan
        .items
        .iter()
        .all(|items| 2 * items.drawn_count() <= u64::from(items.count));
    let samples_time = plan.periods.iter().any(|period| period.weight > 1);
    let thins_reads = case.client_groups.iter().any(|clients| {
        let popularity = case.namespaces[clients.namespace].catalog.popularity();
        let hottest = clients.reads_per_second() * popularity.fraction(KeyId(0), Time::ZERO);
        let thinned = plan.namespaces[clients.namespace.index()].thinned_read_rate;
        may_thin_reads(case, clients) && hottest >= 2.0 * thinned
    });

    let mut dimensions = Vec::new();
    if !samples_keys {
        dimensions.push("keys");
    }
    if !samples_time {
        dimensions.push("time");
    }
    if !thins_reads {
        dimensions.push("reads");
    }
    dimensions
}

fn load_case(text: &str, trials: u32, sample: &str) -> Case {
    let settings = [format!("trials={trials}"), format!("sample={sample}")];
    load_with(text, &settings).cases.remove(0)
}

fn run_and_summarize(case: &Case) -> Summary {
    let cases = std::slice::from_ref(case);
    match experiment::run(cases, 2, Execution::Partitioned, &|_| true) {
        Ok(trials) => experiment::summarize(&trials),
        Err(error) => panic!("{error}"),
    }
}

/// Accumulated comparison results for one scenario group.
#[derive(Default)]
struct Findings {
    pairs: Vec<MetricPair>,
    /// Discrepancies that sampling noise can't explain.
    failures: Vec<String>,
}

impl Findings {
    fn compare(&mut self, name: &str, mut scenario: toml::Table) {
        let expected_dimensions: Vec<String> = match scenario.remove("keeps") {
            Some(list) => list.try_into().expect("it is a list of words"),
            None => Vec::new(),
        };
        let explicit_size = scenario
            .remove("sample")
            .and_then(|value| value.as_integer());
        let text = scenario.to_string();
        let full = load_case(&text, FULL_TRIALS, "\"off\"");
        let size = match explicit_size {
            Some(size) => size as f64,
            None => (SAMPLE_FRACTION * full.operations()).round(),
        };
        let sampled = load_case(&text, SAMPLED_TRIALS, &size.to_string());

        let Some(sample) = &sampled.plan.sample else {
            self.failures.push(format!("{name} is not sampled"));
            return;
        };
        let dimensions = unsampled_dimensions(sample, &sampled);
        println!(
            "{name}: {:.0} of {:.0} operations",
            sample.operations,
            full.operations()
        );
        if dimensions != expected_dimensions || sample.operations > MAX_SIZE_RATIO * size {
            self.failures.push(format!(
                "{name} keeps {dimensions:?}, with {:.0} operations",
                sample.operations
            ));
        }

        let full_summary = run_and_summarize(&full);
        let sampled_summary = run_and_summarize(&sampled);
        let full_metrics = CaseMetrics::new(&full, &full_summary.cases()[0]);
        let sampled_metrics = CaseMetrics::new(&sampled, &sampled_summary.cases()[0]);
        for (metric, selector) in selectors(&full) {
            let name = format!("{name}, {metric}");
            self.add(
                name,
                full_metrics.get(&selector),
                sampled_metrics.get(&selector),
            );
        }
    }

    fn add(
        &mut self,
        name: String,
        full: Result<MetricValue, MissingReason>,
        sampled: Result<MetricValue, MissingReason>,
    ) {
        match (full, sampled) {
            // Skip identical values, such as a zero error rate, since they would dilute the
            // fraction of pairs that disagree.
            (Ok(full), Ok(sampled)) if full.value() == sampled.value() => {}
            (Ok(full), Ok(sampled)) => self.pairs.push(MetricPair {
                name,
                full,
                sampled,
            }),
            (Err(_), Err(_)) => {}
            (full, sampled) => {
                let full = full.map(|metric| metric.value());
                let sampled = sampled.map(|metric| metric.value());
                self.failures
                    .push(format!("{name}: full {full:?}, sampled {sampled:?}"));
            }
        }
    }
}

/// Asserts that sampled and full runs agree across the scenarios in `group`.
///
/// A *miss* is a pair of values that differ by more than their combined 95% margin of error. With n
/// pairs, we expect 0.05 n misses. The variance is the binomial 0.0475 n, inflated by
/// `CORRELATED_METRICS`. The miss count may exceed its mean by three standard deviations, but no
/// pair may exceed `MAX_DISTANCE`.
fn assert_group_agrees(group: &str) {
    let path = repository::root().join("src/sim/tests/it/sampling/beside_full.toml");
    let text = std::fs::read_to_string(path).expect("it is there");
    let groups: toml::Table = text.parse().expect("it is TOML");

    let mut findings = Findings::default();
    for (name, scenario) in groups[group].as_table().expect("a group is a table") {
        let scenario = scenario.as_table().expect("a scenario is a table");
        findings.compare(name, scenario.clone());
    }

    let Findings {
        pairs,
        mut failures,
    } = findings;
    let mut misses = 0;
    for pair in &pairs {
        println!("{pair}");
        misses += u32::from(pair.distance() > 1.0);
        if pair.distance() > MAX_DISTANCE {
            failures.push(pair.to_string());
        }
    }

    let count = pairs.len() as f64;
    let allowed = 0.05 * count + 3.0 * (CORRELATED_METRICS * 0.0475 * count).sqrt();
    println!("{group}: {misses} of {count} figures miss");
    assert!(failures.is_empty(), "{failures:#?}");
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
