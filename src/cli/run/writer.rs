//! Writes a run's result files and prints its summary.

use std::path::Path;
use std::process::ExitCode;

use edgelag_api::pipeline::{CompletedTrials, Pipeline, ResultDetail, TrialStore};
use edgelag_report::{Bundle, ResultFile};

use super::stdout::RenderedSummary;
use crate::args::OutputArgs;
use crate::failure::CliError;
use crate::results_dir::ResultsDir;
use crate::signals::Signals;
use crate::source::LoadedScenario;

/// Writes a scenario's results while holding the lock on the results directory.
pub(crate) struct ResultsWriter<'a> {
    loaded: &'a LoadedScenario,
    pub(crate) args: &'a OutputArgs,
    /// The command that reproduces the run.
    command: String,
    pub(crate) dir: ResultsDir,
}

/// A run's complete output, buffered in memory.
struct RenderedOutput {
    files: Vec<ResultFile>,
    manifest: Vec<u8>,
    summary: RenderedSummary,
}

impl<'a> ResultsWriter<'a> {
    pub(crate) fn open(
        loaded: &'a LoadedScenario,
        command: String,
        args: &'a OutputArgs,
        dir: &Path,
    ) -> Result<Self, CliError> {
        Ok(ResultsWriter {
            loaded,
            args,
            command,
            dir: args.open(dir)?,
        })
    }

    /// Analyzes the completed trials, writes the result files, and prints the summary. Returns the
    /// exit code for the verdict.
    ///
    /// If a signal arrives before the first file is written, this calls `on_signal` and exits the
    /// process.
    pub(crate) fn write<S: TrialStore<Error: From<CliError>>>(
        &mut self,
        pipeline: &Pipeline,
        completed_trials: &CompletedTrials,
        store: &S,
        signals: &Signals,
        on_signal: impl Fn() + Sync,
    ) -> Result<ExitCode, S::Error> {
        let before_exit = || {
            self.dir.remove_lock_file();
            on_signal();
        };
        let render = || self.render(pipeline, completed_trials, store);
        let output = signals.exit_on_signal_during(render, before_exit)??;

        self.dir.replace(&output.files, &output.manifest)?;
        Ok(output.summary.print()?)
    }

    /// Renders all output in memory. This writes nothing, so a signal can safely abort it.
    fn render<S: TrialStore<Error: From<CliError>>>(
        &self,
        pipeline: &Pipeline,
        completed_trials: &CompletedTrials,
        store: &S,
    ) -> Result<RenderedOutput, S::Error> {
        let detail = if self.args.each_trial {
            ResultDetail::EachTrial
        } else {
            ResultDetail::Estimates
        };
        let findings = pipeline.aggregate(completed_trials, store, detail)?;

        let inputs = self.loaded.stored_inputs()?;
        let bundle = Bundle {
            name: &self.loaded.name,
            warnings: &self.loaded.warnings,
            inputs: &inputs,
            command: &self.command,
            ..findings.bundle(pipeline.scenario())
        };
        let (files, manifest) = pipeline.in_pool(|| findings.files(&bundle, self.args.png));

        Ok(RenderedOutput {
            summary: RenderedSummary::new(self.args, &bundle, self.dir.directory().path()),
            files,
            manifest,
        })
    }
}
