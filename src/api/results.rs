//! Results of a run.

use std::fmt;
use std::sync::OnceLock;

use serde::ser::{Serialize, Serializer};

use edgelag_experiment::{Decision, SolvedValue, Summary};
use edgelag_report::{Bundle, Chart, ResultFile, ScenarioInput};
use edgelag_scenario::{Scenario, parse_selector};

use crate::document::ResultsDocument;
use crate::error::Error;
use crate::estimate::Estimate;
use crate::options::Options;
use crate::pipeline::RunOutput;
use crate::query::{Query, look_up};
use crate::threshold_check::ThresholdCheck;
use crate::{Metric, Status};

/// Results of a run: estimates with confidence intervals, threshold checks, and output files.
///
/// They serialize to what `edgelag run --format json` prints.
pub struct Results {
    name: String,
    command: String,
    png: bool,
    scenario: Scenario,
    output: RunOutput,
    /// The files that the scenario references.
    inputs: Vec<ScenarioInput>,
    /// Created on first use.
    files: OnceLock<Vec<ResultFile>>,
}

impl Results {
    pub(super) fn new(
        options: &Options,
        scenario: Scenario,
        output: RunOutput,
        inputs: Vec<ScenarioInput>,
    ) -> Results {
        Results {
            name: options.edits.results_name(options.scenario_name()),
            command: options.command(&scenario),
            png: options.png,
            scenario,
            output,
            inputs,
            files: OnceLock::new(),
        }
    }

    /// The comparison of `why`, which no command of `run` repeats.
    pub(super) fn for_fixes(scenario: Scenario, output: RunOutput) -> Results {
        Results {
            name: "fixes".to_owned(),
            command: String::new(),
            png: false,
            scenario,
            output,
            inputs: Vec::new(),
            files: OnceLock::new(),
        }
    }

    /// Starts a query for estimates of a metric.
    ///
    /// ```
    /// # use edgelag_api::{Error, Estimate, Metric, Op, Results, Stat};
    /// fn p99(results: &Results) -> Result<Estimate, Error> {
    ///     results.metric(Metric::Latency).at("FRA").op(Op::Read).stat(Stat::P99).estimate()
    /// }
    /// ```
    pub fn metric(&self, metric: Metric) -> Query<'_> {
        Query::new(&self.scenario.cases, self.summary(), metric)
    }

    /// Looks up a metric as a threshold names it, such as `write.p99` or
    /// `stale_rate{location="FRA"}`. Returns one estimate for each case that has a value.
    ///
    /// # Errors
    /// If `metric` is malformed, or names something that a case lacks.
    pub fn get(&self, metric: &str) -> Result<Vec<Estimate>, Error> {
        let mut estimates = Vec::new();
        for case in &self.scenario.cases {
            let selector = parse_selector(metric, case).map_err(Error::InvalidMetric)?;
            estimates.extend(look_up(case, self.summary(), &selector));
        }
        Ok(estimates)
    }

    /// All estimates, in the order of `summary.csv`.
    pub fn estimates(&self) -> impl Iterator<Item = Estimate> + '_ {
        self.summary().reported_rows().map(Estimate::from)
    }

    /// The case names: sweep points or variants. A single case has an empty name.
    pub fn cases(&self) -> impl Iterator<Item = &str> {
        self.scenario.cases.iter().map(|case| case.label.as_str())
    }

    /// The check of each threshold in each case, in the order of `thresholds.csv`.
    pub fn thresholds(&self) -> impl Iterator<Item = ThresholdCheck> + '_ {
        ThresholdCheck::all(&self.output.results)
    }

    /// The overall threshold status, matching the exit code of `edgelag run`; `None` without
    /// thresholds.
    pub fn status(&self) -> Option<Status> {
        self.output.results.decide(&self.scenario).verdict
    }

    /// If the objective is a setting: its value for each system, variant or point of a sweep.
    pub fn solved(&self) -> Vec<SolvedValue> {
        self.output.results.decide(&self.scenario).solved_values()
    }

    /// Warnings and notes about the scenario, such as a warm-up that is too short.
    pub fn warnings(&self) -> Vec<String> {
        [self.scenario.warnings(), self.scenario.notes.clone()].concat()
    }

    /// Whether the run was stopped before all trials ended.
    pub fn is_partial(&self) -> bool {
        self.output.is_partial
    }

    /// The content of a file that the command writes: `summary.csv`, `latency.csv`,
    /// `report.html`, `run.json`, …
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.files()
            .find(|(file_name, _)| *file_name == name)
            .map(|(_, content)| content)
    }

    /// All files that the command writes, by name.
    pub fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        let files = self.files.get_or_init(|| {
            let (mut files, manifest) =
                self.with_bundle(|bundle| self.output.files(bundle, self.png));
            files.push(("run.json".to_owned(), manifest));
            files
        });
        files
            .iter()
            .map(|(name, content)| (name.as_str(), content.as_slice()))
    }

    /// The charts of the report, in its order. `decision` must be [`Bundle::decision`].
    #[doc(hidden)]
    pub fn charts(&self, decision: &Decision) -> Vec<Chart> {
        self.with_bundle(|bundle| self.output.narrative.visuals(bundle, decision).charts)
    }

    /// All estimates.
    #[doc(hidden)]
    pub fn summary(&self) -> &Summary {
        &self.output.results.summary
    }

    /// Applies a function to the data behind the summary, the charts and the files.
    #[doc(hidden)]
    pub fn with_bundle<T>(&self, apply: impl FnOnce(&Bundle) -> T) -> T {
        apply(&Bundle {
            name: &self.name,
            warnings: &self.scenario.run_warnings(),
            command: &self.command,
            inputs: &self.inputs,
            ..self.output.bundle(&self.scenario)
        })
    }
}

impl Serialize for Results {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.with_bundle(|bundle| ResultsDocument::new(bundle).serialize(serializer))
    }
}

impl fmt::Debug for Results {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter
            .debug_struct("Results")
            .field("scenario", &self.name)
            .field("estimates", &self.summary().reported_rows().count())
            .finish_non_exhaustive()
    }
}
