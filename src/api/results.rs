//! Results of a run.

use std::fmt;
use std::sync::OnceLock;

use serde::ser::{Serialize, Serializer};

use super::{Estimate, Gate, Metric, Options, Query, ResultsDocument, Verdict};
use edgelag_core::case::Case;
use edgelag_experiment::{
    CaseRun, Comparison, Results as ExperimentResults, Summary, TheoryRow, overall_verdict,
};
use edgelag_report::{Bundle, ResultFile, ScenarioInput};
use edgelag_scenario::Scenario;
use edgelag_world::Execution;

/// Results of a run: estimates with intervals, verdicts on gates, and the files that the command writes.
///
/// They serialise to what `edgelag run --format json` and `edgelag compare --format json` print.
pub struct Results {
    name: String,
    command: String,
    png: bool,
    scenario: Scenario,
    findings: Findings,
    partial: bool,
    /// The files that the scenario names.
    inputs: Vec<ScenarioInput>,
    /// Created on first use.
    files: OnceLock<Vec<ResultFile>>,
}

/// The results and the comparison, without references to the scenario.
pub(super) struct Findings {
    results: ExperimentResults<'static>,
    comparison: Option<Comparison>,
    case_runs: Vec<OwnedCaseRun>,
}

/// The finished trials of a case, without a reference to it.
struct OwnedCaseRun {
    /// The position of the case in the scenario.
    case: usize,
    execution: Execution,
    trials: u32,
    fingerprint: u64,
    events: u64,
}

impl Findings {
    pub(super) fn new(
        results: ExperimentResults,
        comparison: Option<Comparison>,
        cases: &[Case],
    ) -> Findings {
        let ExperimentResults { case_runs, summary, curves, maps, gates, theory, stale_key } = results;
        let position = |case: &Case| cases.iter().position(|other| std::ptr::eq(case, other)).unwrap_or(0);
        let case_runs =
            case_runs.into_iter().map(|CaseRun { case, execution, trials, fingerprint, events }| {
                OwnedCaseRun { case: position(case), execution, trials, fingerprint, events }
            });
        let case_runs = case_runs.collect();
        Findings {
            results: ExperimentResults {
                case_runs: Vec::new(),
                summary,
                curves,
                maps,
                gates,
                theory,
                stale_key,
            },
            comparison,
            case_runs,
        }
    }
}

impl Results {
    pub(super) fn new(
        options: &Options,
        scenario: Scenario,
        findings: Findings,
        partial: bool,
        inputs: Vec<ScenarioInput>,
    ) -> Results {
        let (name, command) = (options.scenario_name().to_owned(), options.command(&scenario));
        Results {
            name,
            command,
            png: options.png,
            scenario,
            findings,
            partial,
            inputs,
            files: OnceLock::new(),
        }
    }

    /// Starts a query for estimates of a metric.
    ///
    /// ```
    /// # use edgelag::{Error, Estimate, Metric, Op, Results, Stat};
    /// fn p99(results: &Results) -> Result<Estimate, Error> {
    ///     results.metric(Metric::Latency).at("FRA").op(Op::Read).stat(Stat::P99).estimate()
    /// }
    /// ```
    pub fn metric(&self, metric: Metric) -> Query<'_> {
        Query::new(self, metric)
    }

    /// All estimates, in the order of `summary.csv`.
    pub fn estimates(&self) -> impl Iterator<Item = Estimate> + '_ {
        self.summary().rows.iter().map(Estimate::from)
    }

    /// The names of the cases: points of a sweep or variants. A single case has an empty name.
    pub fn cases(&self) -> impl Iterator<Item = &str> {
        self.scenario.cases.iter().map(|case| case.label.as_str())
    }

    /// The verdicts on the scenario's gates.
    pub fn gates(&self) -> impl Iterator<Item = Gate> + '_ {
        self.findings.results.gates.iter().map(Gate::from)
    }

    /// The verdict on all gates together; `None` without gates.
    pub fn verdict(&self) -> Option<Verdict> {
        overall_verdict(&self.findings.results.gates)
    }

    /// Warnings and notes about the scenario, such as a warm-up that is too short.
    pub fn warnings(&self) -> Vec<String> {
        [self.scenario.warnings(), self.scenario.notes.clone()].concat()
    }

    /// Whether the run was stopped before all trials ended.
    pub fn is_partial(&self) -> bool {
        self.partial
    }

    /// The content of a file that the command writes: `summary.csv`, `latency_cdf.csv`, `report.html`, `run.json`, …
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.files().find(|(known, _)| *known == name).map(|(_, content)| content)
    }

    /// All files that the command writes, by name.
    pub fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        let files = self.files.get_or_init(|| self.create_files());
        files.iter().map(|(name, content)| (name.as_str(), content.as_slice()))
    }

    /// The estimates for which a formula is known.
    pub fn theory(&self) -> &[TheoryRow] {
        &self.findings.results.theory
    }

    /// All estimates.
    #[doc(hidden)]
    pub fn summary(&self) -> &Summary {
        &self.findings.results.summary
    }

    fn create_files(&self) -> Vec<ResultFile> {
        self.with_bundle(|bundle| {
            let (mut files, manifest) = bundle.files(self.png);
            files.push(("run.json".to_owned(), manifest));
            files
        })
    }

    fn with_bundle<T>(&self, apply: impl FnOnce(&Bundle) -> T) -> T {
        let Findings { results, comparison, case_runs } = &self.findings;
        let case_runs = case_runs.iter().map(|run| CaseRun {
            case: &self.scenario.cases[run.case],
            execution: run.execution,
            trials: run.trials,
            fingerprint: run.fingerprint,
            events: run.events,
        });
        let typical_read = if self.partial { None } else { results.typical_read(&self.scenario) };
        apply(&Bundle {
            name: &self.name,
            scenario: &self.scenario,
            warnings: &self.scenario.warnings(),
            command: &self.command,
            results,
            case_runs: &case_runs.collect::<Vec<_>>(),
            comparison: comparison.as_ref(),
            axes: &self.scenario.axes,
            solved: None,
            inputs: &self.inputs,
            typical_read: typical_read.as_ref(),
            partial: self.partial,
        })
    }
}

impl Serialize for Results {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.with_bundle(|bundle| {
            ResultsDocument::new(&bundle.report(), bundle.case_runs).serialize(serializer)
        })
    }
}

impl fmt::Debug for Results {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let mut output = formatter.debug_struct("Results");
        output
            .field("scenario", &self.name)
            .field("estimates", &self.summary().rows.len())
            .finish_non_exhaustive()
    }
}
