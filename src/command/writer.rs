//! Writes the results of a run into a folder and prints them.

use std::path::PathBuf;
use std::process::ExitCode;

use super::args::{OutputArgs, ResultFormat};
use super::failure::CliError;
use super::folder::{ResultsFolder, default_folder};
use super::output::{print_document, print_json, print_message, print_results};
use super::source::Loaded;
use super::stdout;
use edgelag_api::ResultsDocument;
use edgelag_experiment::{Conformity, Results, Status, overall_status};
use edgelag_report::{Bundle, junit, markdown};

/// The locked folder for the results of a scenario.
pub(super) struct ResultsWriter<'a> {
    pub(super) loaded: &'a Loaded,
    pub(super) args: &'a OutputArgs,
    /// The command that reproduces the run.
    pub(super) command: String,
    pub(super) folder: ResultsFolder,
}

impl<'a> ResultsWriter<'a> {
    /// Opens the folder `out`, by default that of the scenario.
    pub(super) fn open(
        loaded: &'a Loaded,
        command: String,
        args: &'a OutputArgs,
        out: Option<PathBuf>,
    ) -> Result<Self, CliError> {
        let folder = args.open(&out.map_or_else(|| default_folder(&loaded.name), Ok)?)?;
        Ok(ResultsWriter {
            loaded,
            args,
            command,
            folder,
        })
    }

    /// Writes tables, charts, report page and manifest, and prints the results. Returns the exit
    /// code of the goals.
    pub(super) fn write(&mut self, bundle: Bundle) -> Result<ExitCode, CliError> {
        let (Loaded { name, warnings, .. }, inputs) = (self.loaded, &self.loaded.stored_inputs()?);
        let bundle = Bundle {
            name,
            warnings,
            inputs,
            command: &self.command,
            ..bundle
        };
        let (files, manifest) = bundle.files(self.args.png);
        self.folder.replace(&files, &manifest)?;
        let (report, out) = (bundle.report(), self.folder.directory().path());
        if self.args.format == ResultFormat::Junit
            && report.checks().next().is_none()
            && !bundle.partial
        {
            print_message(
                "note: the scenario has no goals, so the report has no tests that can fail",
            );
        }
        match self.args.format {
            ResultFormat::Human if self.args.quiet => {}
            ResultFormat::Human => {
                print_results(&stdout::to_text(self.args, &bundle, out, files.len() + 1))?;
            }
            ResultFormat::Json => {
                let json = serde_json::to_string_pretty(&ResultsDocument::new(&bundle));
                print_json(&(json.expect("results are valid JSON") + "\n"))?;
            }
            ResultFormat::Junit => print_document(&junit(&report))?,
            ResultFormat::Markdown => print_document(&markdown(&report))?,
        }
        Ok(exit_code_of_goals(report.results))
    }
}

/// With an objective, one case that meets its goals is enough; otherwise all must meet them.
fn exit_code_of_goals(results: &Results) -> ExitCode {
    let cases = &results.assessments;
    let status = if cases.iter().any(|case| case.objective.is_some()) {
        cases
            .iter()
            .map(edgelag_experiment::Assessment::status)
            .min()
    } else {
        overall_status(cases)
    };
    match status {
        None | Some(Status::Meets) => ExitCode::SUCCESS,
        Some(Status::Misses) => ExitCode::from(1),
        Some(Status::Undecided) => ExitCode::from(3),
    }
}

/// The exit code of a verdict.
pub(super) fn exit_code(verdict: Option<Conformity>) -> ExitCode {
    match verdict {
        None | Some(Conformity::Pass) => ExitCode::SUCCESS,
        Some(Conformity::Fail) => ExitCode::from(1),
        Some(Conformity::Inconclusive) => ExitCode::from(3),
    }
}
