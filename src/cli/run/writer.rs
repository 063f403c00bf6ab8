//! Writes the results of a run into a folder and prints them.

use std::path::Path;
use std::process::ExitCode;

use edgelag_api::pipeline::{Allotment, Detail, Pipeline, TrialStore};
use edgelag_report::{Bundle, ResultFile};

use super::stdout::Printout;
use crate::args::OutputArgs;
use crate::failure::CliError;
use crate::folder::ResultsFolder;
use crate::signals::Signals;
use crate::source::Loaded;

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
    printout: Printout,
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

    /// Computes the results of the trials, writes their files and prints the summary. Returns its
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
        Ok(rendered.printout.print()?)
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
            ..findings.bundle(pipeline.scenario())
        };
        let (files, manifest) = pipeline.on_threads(|| findings.files(&bundle, self.args.png));

        Ok(Rendered {
            printout: Printout::new(self.args, &bundle, self.folder.directory().path()),
            files,
            manifest,
        })
    }
}
