//! Runs scenarios in-process and checks their estimates against expected values.
//!
//! Estimates are noisy, so the assertions allow four standard errors. For expected values of at
//! least 0.01, they also cap the relative error, so a wide confidence interval can't hide a wrong
//! value.

use indoc::indoc;

use edgelag_experiment::{
    self as experiment, CaseTrials, CurvePoint, Curves, Scope, Summary, SummaryRow,
};
use edgelag_model::case::{Case, MetricDefinition, MetricKey, MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_scenario::{self as scenario, Scenario, Setting};
use edgelag_sim::counters::{NamespaceCounters, StationCounters, TrialResult};
use edgelag_sim::{Execution, History, record_trial};
use edgelag_stats as stats;
use edgelag_stats::IntervalEstimate;

use crate::cards;

/// The trial count that the statistical assertions require.
pub const TRIALS: u32 = 20;
/// The 97.5% quantile of Student's t-distribution with 19 degrees of freedom, from standard tables.
const T_975: f64 = 2.093_024;
/// Histogram resolution, as a fraction of the recorded value.
pub const RESOLUTION: f64 = 0.001;

/// Results for one case of a single-namespace scenario.
pub struct CaseResult {
    pub label: String,
    pub curves: Curves,
    summary: Summary,
    counters: Vec<NamespaceCounters>,
    station_scopes: Vec<Scope>,
    /// Indexed by trial, then by queueing station.
    stations: Vec<Vec<StationCounters>>,
}

/// Loads a scenario, panicking if it is invalid. Any data file that the scenario references
/// resolves to `RTT_CSV`.
#[track_caller]
pub fn load(text: &str) -> Scenario {
    load_with_file(text, RTT_CSV)
}

/// Loads a scenario like [`load`], but supplies `contents` for any data file it references.
#[track_caller]
pub fn load_with_file(text: &str, contents: &str) -> Scenario {
    match try_load(text, contents) {
        Ok(scenario) => scenario,
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// Loads a scenario like [`load`], applying overrides such as `trials=5`.
#[track_caller]
pub fn load_with(text: &str, settings: &[String]) -> Scenario {
    let settings: Vec<_> = settings.iter().map(Setting::from_set).collect();
    match scenario::load("case.toml", text.as_bytes(), &settings, &|name| {
        cards::open(name).or_else(|_| Ok(RTT_CSV.into()))
    }) {
        Ok(scenario) => scenario,
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// Loads a scenario, returning the rendered diagnostics on failure. File references resolve to
/// `contents` unless they name a preset workload from `tools/cards`.
pub fn try_load(text: &str, contents: &str) -> Result<Scenario, String> {
    let result = scenario::load("case.toml", text.as_bytes(), &[], &|name| {
        cards::open(name).or_else(|_| Ok(contents.into()))
    });
    result.map_err(|failure| failure.to_string())
}

/// Round-trip times in milliseconds among five locations, with the leader at `r1`.
const RTT_CSV: &str = indoc! {"
    from,to,rtt_ms
    r1,r1,0
    r1,r2,11
    r1,r3,69
    r1,r4,78
    r1,r5,139
    r2,r3,1
    r2,r4,1
    r2,r5,1
    r3,r4,1
    r3,r5,1
    r4,r5,1
"};

/// Runs a single-case scenario and returns each trial's result.
#[track_caller]
pub fn trials(text: &str) -> Vec<TrialResult> {
    match experiment::run(&load(text).cases, 1, Execution::Partitioned, &|_| true) {
        Ok(mut cases) => cases.remove(0).trials,
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// Runs a single-case scenario and returns the first trial's result.
#[track_caller]
pub fn trial(text: &str) -> TrialResult {
    trials(text).remove(0)
}

/// Runs the first trial of `case` and returns its operation history.
#[track_caller]
pub fn first_history(case: &Case) -> History {
    let (_, history) = record_trial(case, 0).expect("nothing waits");
    history
}

/// Formats a trial result for comparison, zeroing the event count because it varies by execution
/// mode.
pub fn without_events(result: &TrialResult) -> String {
    let mut result = result.clone();
    result.events = 0;
    format!("{result:?}")
}

/// Runs a single-case scenario and returns its summary rows.
#[track_caller]
pub fn rows(text: &str) -> Vec<SummaryRow> {
    let scenario = load(text);
    match experiment::run(&scenario.cases, 2, Execution::Partitioned, &|_| true) {
        Ok(cases) => all_rows(&cases),
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// Runs every case in `scenario` and returns the trials for each.
#[track_caller]
pub fn run_cases(scenario: &Scenario) -> Vec<CaseTrials<'_>> {
    experiment::run(&scenario.cases, 2, Execution::Partitioned, &|_| true).expect("the trials end")
}

/// Summarizes `cases` and returns every summary row.
pub fn all_rows(cases: &[CaseTrials]) -> Vec<SummaryRow> {
    experiment::summarize(cases).rows().cloned().collect()
}

/// Looks up a metric by name, panicking if it doesn't exist.
#[track_caller]
pub fn metric_named(name: &str) -> MetricName {
    let Some(metric) = MetricDefinition::from_name(name) else {
        panic!("there is no metric `{name}`");
    };
    metric.id
}

/// Builds a metric key from the names used in `summary.csv`, panicking on an unknown name.
#[track_caller]
pub fn metric_key(op: &str, metric: &str, stat: &str) -> MetricKey {
    let metric = metric_named(metric);
    let Some(&op) = metric
        .definition()
        .ops
        .iter()
        .find(|candidate| candidate.name() == op)
    else {
        panic!("`{metric}` has no operation `{op}`");
    };

    let Some(stat) = Stat::from_name(stat) else {
        panic!("there is no statistic `{stat}`");
    };
    MetricKey {
        op,
        name: metric,
        stat,
    }
}

/// Extension trait for looking up estimates by the names used in `summary.csv`.
pub trait FindByName {
    /// Returns the estimate across all locations in a single-case summary. Panics if [`metric_key`]
    /// rejects the names.
    fn find(&self, namespace: &str, op: &str, metric: &str, stat: &str)
    -> Option<IntervalEstimate>;
}

impl FindByName for Summary {
    #[track_caller]
    fn find(
        &self,
        namespace: &str,
        op: &str,
        metric: &str,
        stat: &str,
    ) -> Option<IntervalEstimate> {
        let scope = match namespace {
            "*" => Scope::ALL,
            name => Scope::for_namespace(name),
        };
        let row = self.get("", &scope, metric_key(op, metric, stat))?;
        Some(row.estimate)
    }
}

/// Runs a single-case scenario.
pub fn run(text: &str) -> CaseResult {
    run_all(&load(text)).pop().expect("a scenario has a case")
}

/// Runs a single-case scenario in the given execution mode.
pub fn run_with_execution(execution: Execution, text: &str) -> CaseResult {
    let scenario = load(text);
    let cases = experiment::run(&scenario.cases, 2, execution, &|_| true);
    CaseResult::new(cases.expect("it applies").remove(0))
}

/// Runs `scenario` and returns one result per case.
pub fn run_all(scenario: &Scenario) -> Vec<CaseResult> {
    run_cases(scenario)
        .into_iter()
        .map(CaseResult::new)
        .collect()
}

impl CaseResult {
    fn new(trials: CaseTrials) -> CaseResult {
        CaseResult {
            label: trials.case.label.clone(),
            curves: experiment::curves(&trials).remove(0),
            summary: experiment::summarize(std::slice::from_ref(&trials)),
            station_scopes: trials
                .case
                .stations
                .iter()
                .map(|station| Scope::from_station(trials.case, station))
                .collect(),
            stations: trials
                .trials
                .iter()
                .map(|trial| {
                    trial
                        .stations
                        .iter()
                        .map(|station| station.total.clone())
                        .collect()
                })
                .collect(),
            counters: trials
                .trials
                .into_iter()
                .map(|mut trial| trial.namespaces.remove(0).total)
                .collect(),
        }
    }

    pub fn read(&self, metric: &str, stat: &str) -> IntervalEstimate {
        self.metric("read", metric, stat)
    }

    /// Asserts that a read statistic [`agrees`] with `expected`.
    #[track_caller]
    pub fn assert_reads(&self, metric: &str, stat: &str, expected: f64) {
        agrees(
            &format!("{metric} {stat}"),
            self.read(metric, stat),
            expected,
        );
    }

    pub fn write(&self, metric: &str, stat: &str) -> IntervalEstimate {
        self.metric("write", metric, stat)
    }

    /// Returns the fraction of `op` operations that succeeded.
    pub fn availability(&self, op: &str) -> IntervalEstimate {
        complement(self.metric(op, "error_rate", "rate"))
    }

    /// Returns the fraction of flows that violated read-your-writes. Panics unless exactly one
    /// client group reads back its writes.
    #[track_caller]
    pub fn missed_own_writes(&self) -> IntervalEstimate {
        let key = metric_key("*", "flow_failures", "read_your_writes");
        let mut rows = self.summary.rows();
        let mut is_match = |row: &&SummaryRow| row.is_overall() && row.metric_key() == key;
        let row = rows.find(&mut is_match).expect("no flow reads its write");
        assert!(rows.find(is_match).is_none(), "several flows do");
        row.estimate
    }

    pub fn metric(&self, op: &str, metric: &str, stat: &str) -> IntervalEstimate {
        self.summary
            .get(
                &self.label,
                &self.curves.scope(),
                metric_key(op, metric, stat),
            )
            .unwrap_or_else(|| panic!("no row {op} {metric} {stat}"))
            .estimate
    }

    /// Returns a statistic for the only queueing station at `location`, or for the location's link
    /// if `metric` is `egress`.
    pub fn site(&self, location: &str, metric: &str, stat: &str) -> IntervalEstimate {
        if metric == "egress" {
            return self.station_metric(&Scope::ALL.at(location), metric, stat);
        }
        self.station_metric(
            &self.station_scopes[self.only_station(location)],
            metric,
            stat,
        )
    }

    /// Returns a statistic for the station identified by `scope`.
    pub fn station_metric(&self, scope: &Scope, metric: &str, stat: &str) -> IntervalEstimate {
        self.summary
            .get(&self.label, scope, metric_key("*", metric, stat))
            .unwrap_or_else(|| panic!("no row {scope:?} {metric} {stat}"))
            .estimate
    }

    fn only_station(&self, location: &str) -> usize {
        let is_at_location =
            |&position: &usize| self.station_scopes[position].location() == Some(location);
        let matches: Vec<usize> = (0..self.station_scopes.len())
            .filter(is_at_location)
            .collect();
        assert_eq!(matches.len(), 1, "stations at {location}");
        matches[0]
    }

    /// Returns the fraction of requests that had to queue at `location`, which must have exactly
    /// one station.
    pub fn queued_fraction(&self, location: &str) -> IntervalEstimate {
        let station = self.only_station(location);
        let trial_counters = self.stations.iter().map(|trial| &trial[station]);
        let counts = trial_counters.map(|counters| {
            let total = counters.waits.count();
            (total - counters.waits.count_up_to(0), total)
        });
        stats::fraction_with_interval(&counts.collect::<Vec<_>>(), u64::MAX)
            .expect("something was counted")
    }

    /// Applies `extract` to each trial's counters.
    pub fn per_trial<T>(
        &self,
        extract: impl Fn(&NamespaceCounters) -> T,
    ) -> impl Iterator<Item = T> {
        self.counters.iter().map(extract)
    }

    /// Estimates a fraction that the summary doesn't report. `extract` returns one trial's
    /// numerator and denominator.
    pub fn fraction(&self, extract: impl Fn(&NamespaceCounters) -> (u64, u64)) -> IntervalEstimate {
        let counts: Vec<(u64, u64)> = self.per_trial(extract).collect();
        stats::fraction_with_interval(&counts, u64::MAX).expect("something was counted")
    }

    /// Estimates a ratio that the summary doesn't report. `extract` returns one trial's sum and
    /// count.
    pub fn ratio(&self, extract: impl Fn(&NamespaceCounters) -> (f64, u64)) -> IntervalEstimate {
        let sums: Vec<(f64, u64)> = self.per_trial(extract).collect();
        stats::ratio_with_interval(&sums).expect("something was counted")
    }

    /// Returns the fraction of reads forwarded to the replicas.
    pub fn origin_fraction(&self) -> IntervalEstimate {
        self.fraction(|counters| (counters.all.origin_requests, reads(counters)))
    }

    /// Returns the fraction of reads that were at least `versions` versions behind.
    pub fn behind_by(&self, versions: usize) -> IntervalEstimate {
        match versions {
            0 => panic!("all reads are"),
            _ => complement(value_at(
                &self.curves.versions_behind,
                (versions - 1) as f64,
            )),
        }
    }

    /// Returns the fraction of reads that were stale by more than `seconds`.
    pub fn stale_by(&self, seconds: f64) -> IntervalEstimate {
        let nanos = (seconds * 1e9) as u64;
        self.fraction(|counters| {
            (
                counters.stale_by.count() - counters.stale_by.count_up_to(nanos),
                reads(counters),
            )
        })
    }

    /// Estimates the probability that a random read is still stale `millis` milliseconds after a
    /// commit.
    pub fn stale_after(&self, millis: f64) -> IntervalEstimate {
        let nanos = (millis * 1e6) as u64;
        self.fraction(|counters| {
            let later = &counters.time_to_visibility.later;
            let fresh_by_then = if nanos == 0 {
                0
            } else {
                later.count_up_to(nanos)
            };
            (
                later.count() - fresh_by_then,
                later.count() + counters.time_to_visibility.at_once,
            )
        })
    }

    /// Returns the probability that a read is fresh when issued `seconds` seconds after a commit.
    /// `source` is the measurement method, such as `probe`, and `from` is the reader's location
    /// relative to the writer (`own`, `elsewhere`, or `*`).
    ///
    /// Uses the nearest visibility curve point within about 0.1% of `seconds`. An exact match may
    /// not exist, because the curve snaps points other than the configured delays to histogram
    /// bucket boundaries.
    pub fn fresh_at(&self, source: &str, from: &str, seconds: f64) -> IntervalEstimate {
        let distance = |at: f64| (at - seconds).abs();
        let points = self
            .curves
            .visibility
            .iter()
            .filter(|p| (p.source, p.from) == (source, from));
        let candidates = points.filter(|p| distance(p.at) <= 1e-9 + 1.1e-3 * seconds);
        let nearest = candidates.min_by(|a, b| distance(a.at).total_cmp(&distance(b.at)));
        nearest
            .unwrap_or_else(|| panic!("no {source} at {seconds} s"))
            .fresh
    }
}

/// Returns `(reads, stale_reads)`, including the read half of each update.
pub fn count_stale(counters: &NamespaceCounters) -> (u64, u64) {
    let [read, update] = [OpKind::Read, OpKind::Update].map(|kind| counters.all.op(kind).checked);
    (read.reads + update.reads, read.stale + update.stale)
}

/// Returns the number of reads that the oracle checked.
pub fn reads(counters: &NamespaceCounters) -> u64 {
    counters.all.op(OpKind::Read).checked.reads
}

/// Evaluates a step curve at the integer `x`, clamping to the last point.
fn value_at(curve: &[CurvePoint], x: f64) -> IntervalEstimate {
    let point = curve.iter().rfind(|point| point.at <= x);
    point.expect("curves begin at 0").estimate
}

/// Returns `1 - fraction`, with the confidence interval mirrored to match.
pub fn complement(fraction: IntervalEstimate) -> IntervalEstimate {
    IntervalEstimate {
        value: 1.0 - fraction.value,
        interval: fraction.interval.map(|(lo, hi)| (1.0 - hi, 1.0 - lo)),
        ..fraction
    }
}

/// Converts an estimate from seconds to milliseconds.
pub fn millis(seconds: IntervalEstimate) -> IntervalEstimate {
    IntervalEstimate {
        value: seconds.value * 1e3,
        interval: seconds.interval.map(|(lo, hi)| (lo * 1e3, hi * 1e3)),
        ..seconds
    }
}

/// Recovers the standard error across trials from the confidence interval. Uses the bound farther
/// from the estimate, since the other bound may be clamped at 0 or 1.
pub fn standard_error(estimate: &IntervalEstimate) -> f64 {
    assert_eq!(estimate.trials, TRIALS);
    let (lo, hi) = estimate.interval.expect("many trials have an interval");
    (hi - estimate.value).max(estimate.value - lo) / T_975
}

/// Asserts that `estimate` is within four standard errors of `expected`. If `expected` is at least
/// 0.01, the relative error must also be at most 0.5%.
#[track_caller]
pub fn agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_with_slack(label, estimate, expected, 0.0);
}

/// Asserts agreement like [`agrees`], but allows for histogram quantization error.
#[track_caller]
pub fn agrees_within_resolution(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_with_slack(label, estimate, expected, RESOLUTION * expected);
}

/// Asserts agreement like [`agrees`], but allows for a known absolute bias of up to `slack`.
#[track_caller]
pub fn agrees_with_slack(label: &str, estimate: IntervalEstimate, expected: f64, slack: f64) {
    agrees_within(0.005, label, estimate, expected, slack);
}

/// Asserts agreement like [`agrees`], but with a custom relative `tolerance` and an absolute
/// `slack`.
#[track_caller]
pub fn agrees_within(
    tolerance: f64,
    label: &str,
    estimate: IntervalEstimate,
    expected: f64,
    slack: f64,
) {
    let deviation = (estimate.value - expected).abs();
    let error = standard_error(&estimate);
    let z = if deviation == 0.0 {
        0.0
    } else {
        deviation / error
    };
    let comparison = format!(
        "{label}: {:.7} for {expected:.7}, z = {z:.2}, {:+.3}%",
        estimate.value,
        (estimate.value / expected - 1.0) * 100.0
    );
    println!("{comparison}");

    assert!(deviation <= 4.0 * error + slack, "{comparison}");
    assert!(
        expected < 0.01 || deviation <= tolerance * expected + slack,
        "{comparison}"
    );
}

/// Asserts that `value` equals `expected` to within the histogram resolution.
#[track_caller]
pub fn assert_near(value: f64, expected: f64) {
    let is_near = (value - expected).abs() <= RESOLUTION * expected;
    assert!(is_near, "{value} instead of {expected}");
}
