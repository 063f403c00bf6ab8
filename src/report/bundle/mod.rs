//! Generates the files in a results directory.

pub(crate) mod checksums;
pub(crate) mod manifest;

use edgelag_experiment::{Comparison, Decision, ExperimentResults};
use edgelag_scenario::Scenario;

use crate::charts::Chart;
use crate::contents::{Report, ResultFile};
use crate::files;
use crate::files::scenario_input::ScenarioInput;
use crate::page::{PAGE, PageContent};
use crate::summary::junit::junit;
use crate::summary::visuals::{self, Visuals};
use crate::summary::{DecidedRun, RunSummary, Verbosity};
use checksums::Checksums;
use manifest::manifest_json;

/// Everything needed to generate a results directory.
#[derive(Clone, Copy, Debug)]
pub struct Bundle<'a> {
    /// The scenario name, derived from the file name.
    pub name: &'a str,
    pub scenario: &'a Scenario,
    /// Scenario warnings that aren't already in the summary.
    pub warnings: &'a [String],
    /// The command line that reproduces the run.
    pub command: &'a str,
    /// The run's estimates and curves.
    pub results: &'a ExperimentResults,
    /// The differences between variants, if the run compares them.
    pub comparison: Option<&'a Comparison>,
    /// The input files that the scenario references.
    pub inputs: &'a [ScenarioInput],
    /// Whether the run ended before all trials finished.
    pub partial: bool,
}

impl<'a> Bundle<'a> {
    /// Creates a bundle for a completed run, leaving the name and other metadata empty.
    pub fn new(scenario: &'a Scenario, results: &'a ExperimentResults) -> Bundle<'a> {
        Bundle {
            name: "",
            scenario,
            warnings: &[],
            command: "",
            results,
            comparison: None,
            inputs: &[],
            partial: false,
        }
    }

    /// Evaluates the results against the scenario to decide the run's outcome.
    pub fn decision(&self) -> Decision<'a> {
        self.results.decide(self.scenario)
    }

    /// Builds the human-readable summary. `decision` must come from [`Bundle::decision`].
    pub fn summary(&self, decision: &Decision, verbosity: Verbosity) -> RunSummary {
        RunSummary::new(&self.decided_run(decision), verbosity)
    }

    /// Renders the threshold checks as JUnit XML that agrees with the verdict in `decision`.
    pub fn junit(&self, decision: &Decision) -> String {
        junit(&self.decided_run(decision))
    }

    /// Returns the input data for tables and charts.
    pub fn report(&self) -> Report<'a> {
        Report {
            scenario: self.name,
            title: &self.scenario.title,
            results: self.results,
            comparison: self.comparison,
            cases: &self.scenario.cases,
            axes: &self.scenario.axes,
            any_of: &self.scenario.any_of,
        }
    }

    /// Renders the results directory as `(files, manifest)`, where `files` holds the tables,
    /// charts, and HTML page.
    ///
    /// # Panics
    /// Panics if the page renderer can't parse the generated manifest, which would be a bug.
    pub fn files(
        &self,
        decision: &Decision,
        visuals: &Visuals,
        with_png: bool,
    ) -> (Vec<ResultFile>, Vec<u8>) {
        let mut files = self.report().tables();
        for chart in &visuals.charts {
            files.push((format!("{}.svg", chart.name), chart.to_svg().into_bytes()));
            if with_png && let Some(png) = chart.to_png() {
                files.push((format!("{}.png", chart.name), png));
            }
        }

        let names: Vec<String> = files
            .iter()
            .map(|(name, _)| name.clone())
            .chain([PAGE.into()])
            .collect();
        let mut manifest = self.manifest(decision, visuals, &names);
        let content = PageContent::parse(&manifest_json(&manifest))
            .expect("the page reads what was just written");
        files.push((PAGE.to_owned(), content.to_html()));

        let mut checksums = Checksums::default();
        checksums.add(&files);
        checksums.store_in(&mut manifest);
        (files, manifest_json(&manifest))
    }

    /// Builds the charts that depend only on the results. `decision` must come from
    /// [`Bundle::decision`].
    pub fn visuals(&self, decision: &Decision) -> Visuals {
        Visuals::new(&self.decided_run(decision))
    }

    /// Builds the visuals for an interactive page, which adds metric tiles to a single-case run.
    pub fn interactive_visuals(&self, decision: &Decision) -> Visuals {
        Visuals::with_tiles(&self.decided_run(decision))
    }

    /// Builds a bar table comparing candidate fixes, one per case. Returns `None` if there are no
    /// results.
    pub fn fixes_chart(&self, decision: &Decision) -> Option<Chart> {
        visuals::fixes(&self.decided_run(decision))
    }

    fn decided_run<'d>(&'d self, decision: &'d Decision) -> DecidedRun<'d> {
        DecidedRun::new(
            self.name,
            self.scenario,
            self.results,
            decision,
            self.partial,
        )
    }
}

impl Report<'_> {
    /// Renders every nonempty CSV table, in output order.
    pub fn tables(&self) -> Vec<ResultFile> {
        files::tables::tables(self)
    }
}
