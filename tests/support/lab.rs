//! Runs scenarios through the library and compares results with expected values.

use indoc::indoc;

use edgelag_experiment::{self as experiment, CaseTrials, CurvePoint, Curves, Row, Scope, Summary};
use edgelag_model::case::{Case, MetricDefinition, MetricKey, MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_scenario::{self as scenario, Scenario, Setting};
use edgelag_sim::counters::{NamespaceTally, Observations, StationTally};
use edgelag_sim::{Execution, History, record_trial};
use edgelag_stats as stats;
use edgelag_stats::Estimate;

use crate::cards;

/// Number of trials for comparisons with expected values.
pub const TRIALS: u32 = 20;
/// The 97.5% quantile of Student's t with 19 degrees of freedom (any printed table).
const T_975: f64 = 2.093_024;
/// Relative resolution of histograms.
pub const RESOLUTION: f64 = 0.001;

/// The results of one case of a scenario with one namespace.
pub struct Finding {
    pub label: String,
    pub curves: Curves,
    summary: Summary,
    tallies: Vec<NamespaceTally>,
    station_scopes: Vec<Scope>,
    /// By trial and station.
    stations: Vec<Vec<StationTally>>,
}

/// Loads a valid scenario. The only file that it may name is `rtt.csv`.
#[track_caller]
pub fn load(text: &str) -> Scenario {
    load_with_file(text, RTT_CSV)
}

/// As [`load`], for a scenario that names another file.
#[track_caller]
pub fn load_with_file(text: &str, file: &str) -> Scenario {
    match try_load(text, file) {
        Ok(scenario) => scenario,
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// As [`load`], with settings such as `trials=5`.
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

/// Loads a scenario or returns its error messages. Every file that it names, except for
/// the workloads of cards, has the content `file`.
pub fn try_load(text: &str, file: &str) -> Result<Scenario, String> {
    let loaded = scenario::load("case.toml", text.as_bytes(), &[], &|name| {
        cards::open(name).or_else(|_| Ok(file.into()))
    });
    loaded.map_err(|failure| failure.to_string())
}

/// Round trips in milliseconds from a leader to five locations, including its own.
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

/// The measurements of the trials of a scenario of one case.
#[track_caller]
pub fn trials(text: &str) -> Vec<Observations> {
    match experiment::run(&load(text).cases, 1, Execution::Direct, &|_| true) {
        Ok(mut outcomes) => outcomes.remove(0).trials,
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// The first trial of a scenario of one case.
#[track_caller]
pub fn trial(text: &str) -> Observations {
    trials(text).remove(0)
}

/// The operations of the first trial of a case.
#[track_caller]
pub fn first_history(case: &Case) -> History {
    let (_, history) = record_trial(case, 0).expect("nothing waits");
    history
}

/// All measurements of a trial as a text, but for the number of events, in which executions differ.
pub fn without_events(observations: &Observations) -> String {
    let mut observations = observations.clone();
    observations.events = 0;
    format!("{observations:?}")
}

/// The estimates of a scenario of one case.
#[track_caller]
pub fn rows(text: &str) -> Vec<Row> {
    let scenario = load(text);
    match experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true) {
        Ok(outcomes) => all_rows(&outcomes),
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// The trials of all cases.
#[track_caller]
pub fn outcomes(scenario: &Scenario) -> Vec<CaseTrials<'_>> {
    experiment::run(&scenario.cases, 2, Execution::Direct, &|_| true).expect("the trials end")
}

/// The estimates of all cases.
pub fn all_rows(outcomes: &[CaseTrials]) -> Vec<Row> {
    experiment::summarize(outcomes).rows().cloned().collect()
}

/// The metric with this name. Fails the test if there is none.
#[track_caller]
pub fn metric_named(name: &str) -> MetricName {
    let Some(metric) = MetricDefinition::from_name(name) else {
        panic!("there is no metric `{name}`");
    };
    metric.id
}

/// The measure with these names in `summary.csv`. Fails the test if there is none.
#[track_caller]
pub fn measure(op: &str, metric: &str, stat: &str) -> MetricKey {
    let metric = metric_named(metric);
    let Some(&op) = metric
        .definition()
        .ops
        .iter()
        .find(|known| known.name() == op)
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

/// Finds estimates by their names in `summary.csv`.
pub trait FindByName {
    /// The estimate of the only case over all locations. Fails the test if the names are no
    /// [`measure`].
    fn find(&self, namespace: &str, op: &str, metric: &str, stat: &str) -> Option<Estimate>;
}

impl FindByName for Summary {
    #[track_caller]
    fn find(&self, namespace: &str, op: &str, metric: &str, stat: &str) -> Option<Estimate> {
        let scope = match namespace {
            "*" => Scope::ALL,
            name => Scope::for_namespace(name),
        };
        let row = self.get("", &scope, measure(op, metric, stat))?;
        Some(row.estimate)
    }
}

/// Runs a scenario of one case.
pub fn run(text: &str) -> Finding {
    run_all(&load(text)).pop().expect("a scenario has a case")
}

/// Runs a scenario of one case in the given execution.
pub fn run_by(execution: Execution, text: &str) -> Finding {
    let scenario = load(text);
    let outcomes = experiment::run(&scenario.cases, 2, execution, &|_| true);
    Finding::new(outcomes.expect("it applies").remove(0))
}

/// Runs all cases of a scenario.
pub fn run_all(scenario: &Scenario) -> Vec<Finding> {
    outcomes(scenario).into_iter().map(Finding::new).collect()
}

impl Finding {
    fn new(outcome: CaseTrials) -> Finding {
        Finding {
            label: outcome.case.label.clone(),
            curves: experiment::curves(&outcome).remove(0),
            summary: experiment::summarize(std::slice::from_ref(&outcome)),
            station_scopes: outcome
                .case
                .stations
                .iter()
                .map(|station| Scope::from_station(outcome.case, station))
                .collect(),
            stations: outcome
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
            tallies: outcome
                .trials
                .into_iter()
                .map(|mut trial| trial.namespaces.remove(0).total)
                .collect(),
        }
    }

    pub fn read(&self, metric: &str, stat: &str) -> Estimate {
        self.metric("read", metric, stat)
    }

    /// Asserts that a statistic of the reads [`agrees`] with its expected value.
    #[track_caller]
    pub fn assert_reads(&self, metric: &str, stat: &str, expected: f64) {
        agrees(
            &format!("{metric} {stat}"),
            self.read(metric, stat),
            expected,
        );
    }

    pub fn write(&self, metric: &str, stat: &str) -> Estimate {
        self.metric("write", metric, stat)
    }

    /// The share of these operations that succeeded.
    pub fn availability(&self, op: &str) -> Estimate {
        complement(self.metric(op, "error_rate", "rate"))
    }

    /// The share of flows that missed their own write. Only one client may have such flows.
    #[track_caller]
    pub fn missed_own_writes(&self) -> Estimate {
        let wanted = measure("*", "flow_failures", "read_your_writes");
        let mut rows = self.summary.rows();
        let mut is_wanted = |row: &&Row| row.is_overall() && row.measure() == wanted;
        let row = rows.find(&mut is_wanted).expect("no flow reads its write");
        assert!(rows.find(is_wanted).is_none(), "several flows do");
        row.estimate
    }

    pub fn metric(&self, op: &str, metric: &str, stat: &str) -> Estimate {
        self.summary
            .get(&self.label, &self.curves.scope(), measure(op, metric, stat))
            .unwrap_or_else(|| panic!("no row {op} {metric} {stat}"))
            .estimate
    }

    /// A statistic of the link or of the only station of a location.
    pub fn site(&self, location: &str, metric: &str, stat: &str) -> Estimate {
        if metric == "egress" {
            return self.of_servers(&Scope::ALL.at(location), metric, stat);
        }
        self.of_servers(
            &self.station_scopes[self.only_station(location)],
            metric,
            stat,
        )
    }

    /// A statistic of the station with this scope.
    pub fn of_servers(&self, scope: &Scope, metric: &str, stat: &str) -> Estimate {
        self.summary
            .get(&self.label, scope, measure("*", metric, stat))
            .unwrap_or_else(|| panic!("no row {scope:?} {metric} {stat}"))
            .estimate
    }

    fn only_station(&self, location: &str) -> usize {
        let is_there =
            |&position: &usize| self.station_scopes[position].location() == Some(location);
        let found: Vec<usize> = (0..self.station_scopes.len()).filter(is_there).collect();
        assert_eq!(found.len(), 1, "stations at {location}");
        found[0]
    }

    /// The share of the requests to the only station of a location that had to wait.
    pub fn waits(&self, location: &str) -> Estimate {
        let station = self.only_station(location);
        let tallies = self.stations.iter().map(|trial| &trial[station]);
        let waited = tallies.map(|tally| {
            let all = tally.waits.count();
            (all - tally.waits.count_up_to(0), all)
        });
        stats::share(&waited.collect::<Vec<_>>(), u64::MAX).expect("something was counted")
    }

    /// The counts of each trial.
    pub fn each<T>(&self, of: impl Fn(&NamespaceTally) -> T) -> impl Iterator<Item = T> {
        self.tallies.iter().map(of)
    }

    /// A share without a row in the summary.
    pub fn share(&self, of: impl Fn(&NamespaceTally) -> (u64, u64)) -> Estimate {
        let counts: Vec<(u64, u64)> = self.each(of).collect();
        stats::share(&counts, u64::MAX).expect("something was counted")
    }

    /// A ratio of a sum and a count without a row in the summary.
    pub fn ratio(&self, of: impl Fn(&NamespaceTally) -> (f64, u64)) -> Estimate {
        let sums: Vec<(f64, u64)> = self.each(of).collect();
        stats::ratio(&sums).expect("something was counted")
    }

    /// The share of reads forwarded to the replicas.
    pub fn origin_fraction(&self) -> Estimate {
        self.share(|tally| (tally.all.origin_requests, reads(tally)))
    }

    /// The share of reads that miss at least `versions`.
    pub fn behind_by(&self, versions: usize) -> Estimate {
        match versions {
            0 => panic!("all reads are"),
            _ => complement(at(&self.curves.behind, (versions - 1) as f64)),
        }
    }

    /// The share of reads that are overdue by more than `seconds`.
    pub fn overdue_by(&self, seconds: f64) -> Estimate {
        let nanos = (seconds * 1e9) as u64;
        self.share(|tally| {
            (
                tally.overdue.count() - tally.overdue.count_up_to(nanos),
                reads(tally),
            )
        })
    }

    /// The share of random reads that are stale `millis` after a commit.
    pub fn stale_after(&self, millis: f64) -> Estimate {
        let nanos = (millis * 1e6) as u64;
        self.share(|tally| {
            let later = &tally.thresholds.later;
            let fresh_by_then = if nanos == 0 {
                0
            } else {
                later.count_up_to(nanos)
            };
            (
                later.count() - fresh_by_then,
                later.count() + tally.thresholds.at_once,
            )
        })
    }

    /// The share of fresh reads at one point of the visibility curve of a source. Takes the nearest
    /// point within 0.1%, because points between configured delays are moved to where counts are
    /// exact.
    pub fn fresh_at(&self, source: &str, from: &str, seconds: f64) -> Estimate {
        let off = |at: f64| (at - seconds).abs();
        let points = self
            .curves
            .visibility
            .iter()
            .filter(|p| (p.source, p.from) == (source, from));
        let found = points.filter(|p| off(p.at) <= 1e-9 + 1.1e-3 * seconds);
        let found = found.min_by(|a, b| off(a.at).total_cmp(&off(b.at)));
        found
            .unwrap_or_else(|| panic!("no {source} at {seconds} s"))
            .fresh
    }
}

/// Number of reads and of stale reads, including the reads of updates.
pub fn count_stale(tally: &NamespaceTally) -> (u64, u64) {
    let [read, update] = [OpKind::Read, OpKind::Update].map(|kind| tally.all.op(kind).checked);
    (read.reads + update.reads, read.stale + update.stale)
}

/// Number of checked reads.
pub fn reads(tally: &NamespaceTally) -> u64 {
    tally.all.op(OpKind::Read).checked.reads
}

/// A point of a curve over integers; the last one beyond its end.
fn at(curve: &[CurvePoint], wanted: f64) -> Estimate {
    let point = curve.iter().rfind(|point| point.at <= wanted);
    point.expect("curves begin at 0").estimate
}

/// The complementary share.
pub fn complement(share: Estimate) -> Estimate {
    Estimate {
        value: 1.0 - share.value,
        interval: share.interval.map(|(lo, hi)| (1.0 - hi, 1.0 - lo)),
        ..share
    }
}

/// Converts to milliseconds.
pub fn millis(seconds: Estimate) -> Estimate {
    Estimate {
        value: seconds.value * 1e3,
        interval: seconds.interval.map(|(lo, hi)| (lo * 1e3, hi * 1e3)),
        ..seconds
    }
}

/// The standard error over trials. Uses the longer side of the interval, because it may be cut at 0
/// or 1.
pub fn standard_error(estimate: &Estimate) -> f64 {
    assert_eq!(estimate.trials, TRIALS);
    let (lo, hi) = estimate.interval.expect("many trials have an interval");
    (hi - estimate.value).max(estimate.value - lo) / T_975
}

/// Asserts agreement within four standard errors, and within 0.5% unless the value is small.
#[track_caller]
pub fn agrees(what: &str, estimate: Estimate, expected: f64) {
    agrees_but_for(what, estimate, expected, 0.0);
}

/// As [`agrees`], for values from a histogram.
#[track_caller]
pub fn agrees_in_resolution(what: &str, estimate: Estimate, expected: f64) {
    agrees_but_for(what, estimate, expected, RESOLUTION * expected);
}

/// As [`agrees`], with a known systematic deviation of at most `slack`.
#[track_caller]
pub fn agrees_but_for(what: &str, estimate: Estimate, expected: f64, slack: f64) {
    agrees_within(0.005, what, estimate, expected, slack);
}

/// As [`agrees`], with another relative tolerance.
#[track_caller]
pub fn agrees_within(share: f64, what: &str, estimate: Estimate, expected: f64, slack: f64) {
    let off = (estimate.value - expected).abs();
    let error = standard_error(&estimate);
    let z = if off == 0.0 { 0.0 } else { off / error };
    let comparison = format!(
        "{what}: {:.7} for {expected:.7}, z = {z:.2}, {:+.3}%",
        estimate.value,
        (estimate.value / expected - 1.0) * 100.0
    );
    println!("{comparison}");

    assert!(off <= 4.0 * error + slack, "{comparison}");
    assert!(
        expected < 0.01 || off <= share * expected + slack,
        "{comparison}"
    );
}

/// Asserts agreement within the resolution of histograms.
#[track_caller]
pub fn assert_near(value: f64, expected: f64) {
    let is_near = (value - expected).abs() <= RESOLUTION * expected;
    assert!(is_near, "{value} instead of {expected}");
}
