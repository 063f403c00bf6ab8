//! Access to a run's estimates, verdicts, and output files.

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

/// The results of a run: estimates with confidence intervals, threshold checks, and output files.
///
/// Serializing this type produces the same document as `edgelag run --format json`.
pub struct Results {
    name: String,
    command: String,
    png: bool,
    scenario: Scenario,
    output: RunOutput,
    /// The files that the scenario references.
    inputs: Vec<ScenarioInput>,
    /// Output files, rendered lazily.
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

    /// Wraps the fix comparison from `why`. `command` stays empty because no `edgelag run`
    /// invocation reproduces it.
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

    /// Looks up a metric using threshold syntax, such as `write.p99` or
    /// `stale_rate{location="FRA"}`. Returns one estimate per case, skipping cases with no value.
    ///
    /// # Errors
    /// Fails if `metric` is malformed or refers to something that one of the cases doesn't define.
    pub fn get(&self, metric: &str) -> Result<Vec<Estimate>, Error> {
        let mut estimates = Vec::new();
        for case in &self.scenario.cases {
            let selector = parse_selector(metric, case).map_err(Error::InvalidMetric)?;
            estimates.extend(look_up(case, self.summary(), &selector));
        }
        Ok(estimates)
    }

    /// Iterates over all estimates in `summary.csv` order.
    pub fn estimates(&self) -> impl Iterator<Item = Estimate> + '_ {
        self.summary().reported_rows().map(Estimate::from)
    }

    /// Iterates over the case names, one per sweep point or variant. A single-case scenario yields
    /// one empty name.
    pub fn cases(&self) -> impl Iterator<Item = &str> {
        self.scenario.cases.iter().map(|case| case.label.as_str())
    }

    /// Iterates over the checks for every threshold and case, in `thresholds.csv` order.
    pub fn thresholds(&self) -> impl Iterator<Item = ThresholdCheck> + '_ {
        ThresholdCheck::all(&self.output.results)
    }

    /// Returns the overall verdict, or `None` if there are no thresholds. The verdict matches the
    /// `edgelag run` exit code.
    pub fn status(&self) -> Option<Status> {
        self.output.results.decide(&self.scenario).verdict
    }

    /// Returns the search result for each system, variant, or sweep point. The list is empty unless
    /// the objective minimizes or maximizes a setting, such as `ttl`.
    pub fn solved(&self) -> Vec<SolvedValue> {
        self.output.results.decide(&self.scenario).solved_values()
    }

    /// Returns warnings and notes about the scenario, such as an insufficient warm-up.
    pub fn warnings(&self) -> Vec<String> {
        [self.scenario.warnings(), self.scenario.notes.clone()].concat()
    }

    /// Returns `true` if the run was stopped before all trials completed.
    pub fn is_partial(&self) -> bool {
        self.output.is_partial
    }

    /// Returns the contents of the named output file, such as `summary.csv`, `latency.csv`,
    /// `report.html`, or `run.json`.
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.files()
            .find(|(file_name, _)| *file_name == name)
            .map(|(_, content)| content)
    }

    /// Iterates over every file the CLI would write, as `(name, contents)` pairs.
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

    /// Builds the report's charts in display order. `decision` must come from [`Bundle::decision`].
    #[doc(hidden)]
    pub fn charts(&self, decision: &Decision) -> Vec<Chart> {
        self.with_bundle(|bundle| self.output.narrative.visuals(bundle, decision).charts)
    }

    /// Returns the underlying table of estimates.
    #[doc(hidden)]
    pub fn summary(&self) -> &Summary {
        &self.output.results.summary
    }

    /// Calls `apply` with the data used to render the summary, charts, and output files.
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
