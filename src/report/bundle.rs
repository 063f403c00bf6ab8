//! The files of a results folder.

use crate::answer::parts::page_parts;
use crate::why;
use crate::{PAGE, PageContent, Report, ResultFile, ScenarioInput};
use edgelag_core::base::parallel;
use edgelag_core::case::SweepAxis;
use edgelag_experiment::{Comparison, Results};
use edgelag_scenario::Scenario;

/// The data from which the files of a results folder are generated.
#[derive(Clone, Copy, Debug)]
pub struct Bundle<'a> {
    /// The scenario's name, as in its file name.
    pub name: &'a str,
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The warnings about the scenario.
    pub warnings: &'a [String],
    /// The command that repeats the run.
    pub command: &'a str,
    /// The estimates and curves.
    pub results: &'a Results,
    /// The differences between variants, if they are compared.
    pub comparison: Option<&'a Comparison>,
    /// The axes of a sweep; empty without one.
    pub axes: &'a [SweepAxis],
    /// The files that the scenario names.
    pub inputs: &'a [ScenarioInput],
    /// Whether trials are missing.
    pub partial: bool,
}

impl<'a> Bundle<'a> {
    /// Complete results without a name, and with nothing besides them.
    pub fn new(scenario: &'a Scenario, results: &'a Results) -> Bundle<'a> {
        Bundle {
            name: "",
            scenario,
            warnings: &[],
            command: "",
            results,
            comparison: None,
            axes: &[],
            inputs: &[],
            partial: false,
        }
    }

    /// The content of tables and charts.
    pub fn report(&self) -> Report<'a> {
        let Bundle {
            name,
            scenario,
            results,
            ..
        } = *self;
        let finished = results
            .case_runs
            .iter()
            .map(|run| u64::from(run.trials))
            .sum();
        let asked = scenario
            .cases
            .iter()
            .map(|case| u64::from(case.trials))
            .sum();
        Report {
            scenario: name,
            title: &scenario.title,
            warnings: self.warnings,
            trials: scenario
                .cases
                .iter()
                .map(|case| case.trials)
                .max()
                .unwrap_or(0),
            results,
            comparison: self.comparison,
            axes: self.axes,
            partial: self.partial.then_some((finished, asked)),
        }
    }

    /// Returns the tables, the charts and the page, and separately the manifest.
    ///
    /// # Panics
    /// Only by a bug: if the page cannot parse the manifest that this function writes.
    pub fn files(&self, with_png: bool) -> (Vec<ResultFile>, Vec<u8>) {
        let scenario = self.scenario;
        let report = self.report();
        let explained = || {
            self.results
                .typical_read(scenario)
                .map(|read| why::typical_read(self.name, scenario, &read))
        };
        let ((mut files, charts), explained) = parallel::join(
            || report.files(with_png),
            || (!self.partial).then(explained),
        );
        let mut parts = page_parts(&report, charts);
        if let Some((explanation, part)) = explained.flatten() {
            files.extend(explanation);
            parts.extend(part);
        }
        let names: Vec<String> = files
            .iter()
            .map(|(name, _)| name.clone())
            .chain([PAGE.into()])
            .collect();
        let manifest = self.manifest(&scenario.cases, &parts, &names, &files);
        let content = PageContent::read(&manifest).expect("the page reads what was just written");
        files.push((PAGE.to_owned(), content.to_html()));
        (files, manifest)
    }
}
