//! Writes the results of a run into a folder and prints them.

use std::path::Path;
use std::process::ExitCode;

use edgelag_api::ResultsDocument;
use edgelag_api::pipeline::{Allotment, Detail, Pipeline, TrialStore};
use edgelag_experiment::{Assessment, Conformity, Results, Status, overall_status};
use edgelag_report::{Bundle, ResultFile, junit, markdown};

use crate::args::{OutputArgs, ResultFormat};
use crate::failure::CliError;
use crate::folder::ResultsFolder;
use crate::output::{print_document, print_json, print_message, print_results};
use crate::signals::Signals;
use crate::source::Loaded;
use crate::stdout;

/// The locked folder for the results of a scenario.
pub(crate) struct ResultsWriter<'a> {
    loaded: &'a Loaded,
    pub(crate) args: &'a OutputArgs,
    /// The command that reproduces the run.
    command: String,
    pub(crate) folder: ResultsFolder,
}

/// Everything that a run puts out.
struct Rendered {
    files: Vec<ResultFile>,
    manifest: Vec<u8>,
    /// The text for standard output, in the requested format.
    text: String,
    exit_code: ExitCode,
}

impl<'a> ResultsWriter<'a> {
    pub(crate) fn open(
        loaded: &'a Loaded,
        command: String,
        args: &'a OutputArgs,
        folder: &Path,
    ) -> Result<Self, CliError> {
        Ok(ResultsWriter {
            loaded,
            args,
            command,
            folder: args.open(folder)?,
        })
    }

    /// Computes the results of the trials, writes their files and prints the answer. Returns its
    /// exit code.
    ///
    /// A signal before the first file is written calls `on_signal` and ends the program.
    pub(crate) fn write<S: TrialStore<Error: From<CliError>>>(
        &mut self,
        pipeline: &Pipeline,
        allotment: &Allotment,
        store: &S,
        signals: &Signals,
        on_signal: impl Fn() + Sync,
    ) -> Result<ExitCode, S::Error> {
        let before_exit = || {
            self.folder.remove_lock_file();
            on_signal();
        };
        let render = || self.render(pipeline, allotment, store);
        let rendered = signals.exit_on_signal_during(render, before_exit)??;

        self.folder.replace(&rendered.files, &rendered.manifest)?;
        match self.args.format {
            ResultFormat::Human if self.args.quiet => {}
            ResultFormat::Human => print_results(&rendered.text)?,
            ResultFormat::Json => print_json(&rendered.text)?,
            ResultFormat::Junit | ResultFormat::Markdown => print_document(&rendered.text)?,
        }
        Ok(rendered.exit_code)
    }

    /// Computes everything in memory.
    fn render<S: TrialStore<Error: From<CliError>>>(
        &self,
        pipeline: &Pipeline,
        allotment: &Allotment,
        store: &S,
    ) -> Result<Rendered, S::Error> {
        let detail = if self.args.each_trial {
            Detail::EachTrial
        } else {
            Detail::Estimates
        };
        let findings = pipeline.findings(allotment, store, detail)?;

        let inputs = self.loaded.stored_inputs()?;
        let bundle = Bundle {
            name: &self.loaded.name,
            warnings: &self.loaded.warnings,
            inputs: &inputs,
            command: &self.command,
            ..findings.bundle(&self.loaded.scenario)
        };
        let (files, manifest) = pipeline.on_threads(|| bundle.files(self.args.png));

        Ok(Rendered {
            text: self.text(&bundle, files.len() + 1),
            exit_code: exit_code_of_goals(bundle.results),
            files,
            manifest,
        })
    }

    /// The text for standard output. `file_count` includes the manifest.
    fn text(&self, bundle: &Bundle, file_count: usize) -> String {
        let report = bundle.report();
        match self.args.format {
            ResultFormat::Human if self.args.quiet => String::new(),
            ResultFormat::Human => stdout::to_text(
                self.args,
                bundle,
                self.folder.directory().path(),
                file_count,
            ),
            ResultFormat::Json => {
                let json = serde_json::to_string_pretty(&ResultsDocument::new(bundle));
                json.expect("results are valid JSON") + "\n"
            }
            ResultFormat::Junit => {
                if report.checks().next().is_none() && !bundle.partial {
                    print_message(
                        "note: the scenario has no goals, so the report has no tests that can fail",
                    );
                }
                junit(&report)
            }
            ResultFormat::Markdown => markdown(&report),
        }
    }
}

/// With an objective, one case that meets its goals is enough; otherwise all must meet them.
fn exit_code_of_goals(results: &Results) -> ExitCode {
    let cases = &results.assessments;
    let status = if cases.iter().any(|case| case.objective.is_some()) {
        cases.iter().map(Assessment::status).min()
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
