//! The files of a results folder.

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

/// The data from which the files of a results folder are generated.
#[derive(Clone, Copy, Debug)]
pub struct Bundle<'a> {
    /// The scenario's name, as in its file name.
    pub name: &'a str,
    pub scenario: &'a Scenario,
    /// The warnings about the scenario, without those that the summary has.
    pub warnings: &'a [String],
    /// The command that repeats the run.
    pub command: &'a str,
    /// The estimates and curves.
    pub results: &'a ExperimentResults,
    /// The differences between variants, if they are compared.
    pub comparison: Option<&'a Comparison>,
    /// The files that the scenario names.
    pub inputs: &'a [ScenarioInput],
    /// Whether trials are missing.
    pub partial: bool,
}

impl<'a> Bundle<'a> {
    /// Complete results without a name, and with nothing besides them.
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

    /// The conclusion of the run, as data.
    pub fn decision(&self) -> Decision<'a> {
        self.results.decide(self.scenario)
    }

    /// The summary in words. `decision` must be [`Bundle::decision`].
    pub fn summary(&self, decision: &Decision, verbosity: Verbosity) -> RunSummary {
        RunSummary::new(&self.decided_run(decision), verbosity)
    }

    /// The thresholds as JUnit XML. Its tests fail exactly if the outcome of the decision does.
    pub fn junit(&self, decision: &Decision) -> String {
        junit(&self.decided_run(decision))
    }

    /// The content of tables and charts.
    pub fn report(&self) -> Report<'a> {
        Report {
            scenario: self.name,
            title: &self.scenario.title,
            results: self.results,
            comparison: self.comparison,
            cases: &self.scenario.cases,
            axes: &self.scenario.axes,
        }
    }

    /// Returns the tables, the charts and the page, and separately the manifest.
    ///
    /// # Panics
    /// Only by a bug: if the page cannot parse the manifest that this function writes.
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

    /// The charts that follow from the results alone. `decision` must be [`Bundle::decision`].
    pub fn visuals(&self, decision: &Decision) -> Visuals {
        Visuals::new(&self.decided_run(decision))
    }

    /// Returns the illustrations with a fixed set of tiles, which stay in place from run to run.
    pub fn builder_visuals(&self, decision: &Decision) -> Visuals {
        Visuals::with_fixed_tiles(&self.decided_run(decision))
    }

    /// Charts a run whose cases are fixes as a table with bars. Returns `None` without results.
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
    /// All tables, in the order of writing.
    pub fn tables(&self) -> Vec<ResultFile> {
        files::tables::tables(self)
    }
}
