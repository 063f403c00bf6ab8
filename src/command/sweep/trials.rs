//! Runs the missing trials and saves each one when it finishes.

#![expect(
    clippy::disallowed_methods,
    reason = "the interval of disk flushes does not affect results"
)]

use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{io, slice};

use super::journal::{Journal, encode_entry};
use super::results::{case_trials, write_results};
use super::{executor, open_journal};
use crate::args::{RunnerArgs, Shard};
use crate::failure::CliError;
use crate::input_files::InputFile;
use crate::output::{display_path, pluralize, print_message};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::writer::ResultsWriter;
use crate::{execution, source, until};
use edgelag_core::observe::Observations;
use edgelag_experiment::{
    CaseId, JournalHeader, Plan, SearchResult, TrialId, each_trial, is_precise,
};

/// The time between disk flushes: work that a power failure can lose.
const SYNC_EVERY: Duration = Duration::from_secs(2);

/// Saves finished trials.
struct TrialWriter<'j> {
    journal: &'j mut Journal,
    last_sync: Instant,
    /// The first write error; later trials are not saved.
    result: io::Result<()>,
}

impl TrialWriter<'_> {
    fn save(&mut self, job: TrialId, entry: &[u8]) {
        if self.result.is_err() {
            return;
        }
        self.result = self.journal.add(job, entry);
        if self.result.is_ok() && self.last_sync.elapsed() > SYNC_EVERY {
            self.result = self.journal.sync();
            self.last_sync = Instant::now();
        }
    }
}

/// A sweep or a search in progress.
pub(super) struct Runner<'r> {
    plan: &'r Plan<'r>,
    args: &'r RunnerArgs,
    pub(super) journal: Journal,
    pub(super) writer: ResultsWriter<'r>,
    signals: Signals,
    progress: Progress,
}

impl<'r> Runner<'r> {
    /// Opens the saved trials in the folder of the results.
    pub(super) fn start(
        writer: ResultsWriter<'r>,
        plan: &'r Plan<'r>,
        shard: Option<Shard>,
        args: &'r RunnerArgs,
    ) -> Result<Self, CliError> {
        let (loaded, output) = (writer.loaded, &args.results);
        let files = loaded
            .files
            .iter()
            .filter(|_| shard.is_some())
            .map(InputFile::for_shard);
        let header = JournalHeader {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            scenario: loaded.name.clone(),
            question: loaded.scenario.question.clone(),
            command: writer.command.clone(),
            resolved: loaded.scenario.merged_toml.clone(),
            files: files.collect::<Result<_, _>>()?,
            shard: shard.map_or((1, 1), |shard| (shard.number, shard.of)),
            cases: CaseId::of_plan(loaded.scenario.content, plan),
        };
        let journal = open_journal(writer.folder.directory(), output.force, header)?;
        let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);
        if args.executor {
            executor::send_plan(journal.header(), &loaded.files)?;
        }
        if journal.jobs().next().is_some() && !output.quiet {
            print_message(&format!(
                "resuming: {} already finished",
                saved_count(plan, &journal)
            ));
        }
        let planned = (0..plan.analyses().count()).flat_map(|analysis| plan.jobs_for(analysis));
        let missing = planned.filter(|&job| journal.lacks(job)).count();
        let progress = Progress::new(missing as u64, output.no_progress, output.quiet);
        Ok(Runner {
            plan,
            args,
            journal,
            writer,
            signals,
            progress,
        })
    }

    /// Runs all missing trials; with a requested precision, case by case until it is reached.
    /// Returns the trials that count, ordered by case.
    pub(super) fn run_missing(&mut self) -> Result<Vec<TrialId>, CliError> {
        let (plan, mut jobs) = (self.plan, Vec::new());
        let mut imprecise = vec![true; plan.cases.len()];
        for analysis in 0..plan.analyses().count() {
            jobs.extend(
                plan.jobs_for(analysis)
                    .into_iter()
                    .filter(|job| imprecise[job.case]),
            );
            jobs.sort_unstable();
            let (true, Some(until)) = (self.run(&jobs)?, plan.until) else {
                return Ok(jobs);
            };
            for jobs in jobs.chunk_by(|a, b| a.case == b.case) {
                let (imprecise, saved) =
                    (&mut imprecise[jobs[0].case], slice::from_ref(&self.journal));
                *imprecise = *imprecise && !is_precise(until, &case_trials(saved, plan, jobs)?);
            }
            if !imprecise.contains(&true) {
                break;
            }
        }
        self.progress.finish();
        let imprecise = imprecise.iter().filter(|&&imprecise| imprecise).count();
        until::report(
            jobs.len(),
            (imprecise, plan.cases.len()),
            self.args.results.quiet,
        );
        Ok(jobs)
    }

    /// Runs and saves those of the trials that are missing. Returns whether the run can continue.
    pub(super) fn run(&mut self, jobs: &[TrialId]) -> Result<bool, CliError> {
        let Runner {
            plan,
            args,
            journal,
            signals,
            progress,
            ..
        } = self;
        let jobs: Vec<TrialId> = jobs
            .iter()
            .copied()
            .filter(|&job| journal.lacks(job))
            .collect();
        let header = journal.header().clone();
        let writer = Mutex::new(TrialWriter {
            journal,
            last_sync: Instant::now(),
            result: Ok(()),
        });
        let lock = || writer.lock().unwrap_or_else(PoisonError::into_inner);
        let on_progress = |fraction| {
            progress.add(fraction);
            signals.exit_code().is_none() && (fraction != 0.0 || lock().result.is_ok())
        };
        let save = |job, entry: &[u8]| lock().save(job, entry);
        if args.executor {
            executor::request(&header, &jobs, &on_progress, &save)
                .map_err(|error| CliError::io("running trials on the executor", &error))?;
        } else {
            simulate(
                plan,
                &header,
                &jobs,
                execution::threads(&args.execution_args),
                &on_progress,
                &save,
            )?;
        }
        let TrialWriter {
            journal, result, ..
        } = writer.into_inner().unwrap_or_else(PoisonError::into_inner);
        result.and_then(|()| journal.sync()).map_err(|error| {
            let (path, saved) = (display_path(&journal.path()), saved_count(plan, journal));
            CliError::io(format!("writing {path} ({saved} saved)"), &error)
        })?;
        // Trials are discarded if their trace has changed.
        Ok(signals.exit_code().is_none() && jobs.iter().all(|&job| journal.has(job)))
    }

    /// Ends the trials. After a signal, it reports the saved ones and returns the exit code.
    pub(super) fn interruption(&self) -> Result<Option<ExitCode>, CliError> {
        self.progress.finish();
        source::check_traces(&self.writer.loaded.scenario)?;
        let Some(code) = self.signals.exit_code() else {
            return Ok(None);
        };
        let (count, path) = (
            saved_count(self.plan, &self.journal),
            display_path(&self.journal.path()),
        );
        print_message(&format!(
            "interrupted: {count} saved in {path}; rerun the command to resume"
        ));
        Ok(Some(ExitCode::from(code)))
    }

    /// Writes the results of the given trials, deletes the saved trials, and returns the exit code
    /// of the goals.
    pub(super) fn finish(
        mut self,
        jobs: &[TrialId],
        solved: Option<&SearchResult>,
    ) -> Result<ExitCode, CliError> {
        let write = || {
            write_results(
                slice::from_ref(&self.journal),
                self.plan,
                jobs,
                solved,
                &mut self.writer,
            )
        };
        let code = execution::on_threads(execution::threads(&self.args.execution_args), write)??;
        self.journal
            .remove()
            .map_err(CliError::on_path("removing", self.journal.path()))?;
        Ok(code)
    }
}

/// How many trials are saved: `3 of 10 trials`.
fn saved_count(plan: &Plan, journal: &Journal) -> String {
    let (saved, all) = (
        journal.jobs().count(),
        plan.jobs().filter(|&job| journal.header().has(job)).count(),
    );
    match plan.until {
        Some(_) => pluralize(saved, "trial"),
        None => format!("{saved} of {}", pluralize(all, "trial")),
    }
}

/// Runs trials in this process and passes each one to `save` as an entry of the journal.
pub(super) fn simulate(
    plan: &Plan,
    header: &JournalHeader,
    jobs: &[TrialId],
    threads: usize,
    on_progress: &(dyn Fn(f64) -> bool + Sync),
    save: &(dyn Fn(TrialId, &[u8]) + Sync),
) -> Result<(), CliError> {
    let save_trial = |job: TrialId, observations: Observations| {
        // The results of a trace that has changed belong to another case.
        let mut traces = plan.cases[job.case]
            .populations
            .iter()
            .filter_map(|clients| clients.trace.as_ref());
        if traces.all(|trace| trace.broken_reason().is_none()) {
            save(job, &encode_entry(header, job, &observations));
        }
    };
    each_trial(plan, jobs, threads, on_progress, &save_trial).map_err(CliError::from_run)
}
