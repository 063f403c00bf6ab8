//! Implements `edgelag run`, and merges saved trials for `edgelag report`.
//!
//! The library's [`Pipeline`] schedules trials and computes results. This module handles the side
//! effects that must stay out of the library: the results directory, the trial journal, signals,
//! and progress reporting.

mod executor;
mod journal;
pub(crate) mod merge;
mod resume;
mod stdout;
mod trials;
pub(crate) mod worker;
mod writer;

use std::path::PathBuf;
use std::process::ExitCode;

use edgelag_api::Edits;
use edgelag_api::pipeline::{Pipeline, TrialStore};
use edgelag_experiment::{PlacementSearch, TrialId};
use edgelag_model::case::Case;
use edgelag_sim::Execution;

use crate::args::{RunArgs, Shard, ShardArg};
use crate::execution;
use crate::failure::CliError;
use crate::output::{display_path, pluralize, print, print_message};
use crate::progress::{LiveTable, Progress};
use crate::results_dir::{ForeignFiles, default_dir};
use crate::signals::Signals;
use crate::source::{LoadRequest, LoadedScenario, rerun};
use journal::{Portability, StoredText};
use resume::open_journal;
use trials::{StopReason, TrialBackend, TrialRunner};
use writer::ResultsWriter;

pub use journal::JournalHeader;

/// Runs a scenario and writes its results, resuming from any saved trials.
pub(crate) fn run(args: &RunArgs) -> Result<ExitCode, CliError> {
    let mut request = LoadRequest::new(&args.cases)?;
    let mut loaded = request.load()?;

    if args.shard.is_some() && loaded.scenario.search.is_some() {
        let error = CliError::user("--shard needs all cases in advance, so it cannot search");
        return Err(error.with_help("list the values with --vary, or use an executor in Python"));
    }
    let is_fixed = |case: &Case| case.plan.rounds.fixed_trials().is_some();
    if args.shard.is_some() && !loaded.scenario.cases.iter().all(is_fixed) {
        let error = CliError::user("--shard needs a fixed number of trials");
        return Err(error.with_help("set one, such as --trials 100"));
    }

    let threads = execution::threads(&args.execution_args);
    if args.shard.is_some() && loaded.scenario.pending_placements().is_some() {
        place_replicas(&mut request, &mut loaded, threads, args)?;
    }

    let execution = args.execution_args.execution.unwrap_or_default();
    let pipeline = Pipeline::new(&loaded.scenario, execution, threads)?;
    let plan = pipeline.plan();

    let header = journal_header(args, &request, &loaded)?;
    let dir = results_path(args, &loaded.name)?;
    let mut writer = ResultsWriter::open(&loaded, header.command.clone(), &args.results, &dir)?;
    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);

    let mut simulator = TrialBackend::Threads(threads);
    if args.executor {
        simulator = TrialBackend::Executor;
        executor::send_plan(&header)?;
    }
    let foreign_files = ForeignFiles::from_force(args.results.force);
    let mut journal = open_journal(writer.dir.directory(), header, foreign_files)?;

    let progress = Progress::new(0, args.results.progress_display());
    let mut runner = TrialRunner {
        plan,
        journal: &mut journal,
        backend: simulator,
        signals: &signals,
        progress: &progress,
        live_table: LiveTable::new(&progress, &plan),
    };
    if runner.journal.trial_count() > 0 && !args.results.quiet {
        print_message(&format!(
            "resuming: {} already finished",
            runner.format_saved_count()
        ));
    }

    let outcome = match args.shard {
        Some(ShardArg { shard, .. }) => run_shard(&mut runner, shard, args),
        None => search_and_run(&request, &pipeline, &mut runner, &mut writer),
    };
    progress.finish();
    outcome.or_else(|stop| end_early(stop, &runner))
}

/// Runs the replica placement search up front, since sharding requires a fixed case list. The
/// search is deterministic, so all shards agree on the result.
fn place_replicas(
    request: &mut LoadRequest,
    loaded: &mut LoadedScenario,
    threads: usize,
    args: &RunArgs,
) -> Result<(), CliError> {
    let progress = Progress::new(
        PlacementSearch::BUDGET as u64,
        args.results.progress_display(),
    );
    let on_progress = |trials| {
        progress.advance(trials);
        true
    };
    let load = |edits: &Edits| request.load_with(edits);
    let assess = |step: &Pipeline, _: &Edits| Ok(step.assess_unsaved(threads, &on_progress)?);
    let start = Pipeline::new(&loaded.scenario, Execution::Partitioned, threads)?;
    let outcome = start.search(&request.edits, load, assess);
    progress.finish();

    if let Some(outcome) = outcome? {
        loaded.scenario = outcome.scenario;
        request.edits = outcome.edits;
    }
    Ok(())
}

fn journal_header(
    args: &RunArgs,
    request: &LoadRequest,
    loaded: &LoadedScenario,
) -> Result<JournalHeader, CliError> {
    let mut command = rerun::command(
        "run",
        &args.cases.scenarios,
        &args.cases.edits(),
        &loaded.scenario,
    );
    if args.cases.allow_different_workloads {
        command.push_str(" --allow-different-workloads");
    }

    let read_on = if args.shard.is_some() || args.executor {
        Portability::AnyMachine
    } else {
        Portability::ThisMachine
    };
    let texts = request
        .sources
        .iter()
        .map(|source| StoredText::new(source, read_on));

    let mut header = JournalHeader {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        scenario: loaded.name.clone(),
        command,
        texts: texts.collect::<Result<_, _>>()?,
        edits: request.edits.clone(),
        shard: args.shard.map(|arg| arg.shard),
        has_steps: loaded.scenario.search.is_some()
            || loaded.scenario.pending_placements().is_some()
            || loaded.scenario.can_extend(),
        cases: Vec::new(),
    };
    header.set_cases(&loaded.scenario, &request.edits);
    Ok(header)
}

/// Returns the output directory for this run or shard.
fn results_path(args: &RunArgs, name: &str) -> Result<PathBuf, CliError> {
    let out = args.results.out.clone();
    let Some(ShardArg {
        shard,
        is_automatic,
    }) = args.shard
    else {
        return out.map_or_else(|| default_dir(name), Ok);
    };

    let parent = match out {
        // Job array tasks share one command line, so give each its own subdirectory.
        Some(out) if is_automatic => out,
        Some(out) => return Ok(out),
        None => default_dir(&format!("{name}-shards"))?,
    };
    Ok(parent.join(format!("{}-of-{}", shard.number, shard.count)))
}

/// Runs the shard's remaining trials and saves them to the journal.
fn run_shard(
    runner: &mut TrialRunner,
    shard: Shard,
    args: &RunArgs,
) -> Result<ExitCode, StopReason> {
    let trials: Vec<TrialId> = runner.journal.index().trials().collect();
    runner.run_missing(&trials)?;
    runner.progress.finish();

    if !args.results.quiet {
        print(&format!(
            "shard {} of {} is complete: {} in {}\n",
            shard.number,
            shard.count,
            pluralize(trials.len(), "trial"),
            display_path(runner.journal.dir())
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs the scenario's parameter or replica placement searches, if any, then runs the final cases
/// and writes their results.
fn search_and_run(
    request: &LoadRequest,
    start: &Pipeline,
    runner: &mut TrialRunner,
    writer: &mut ResultsWriter,
) -> Result<ExitCode, StopReason> {
    let load = |edits: &Edits| Ok(request.load_with(edits)?);
    let assess = |step: &Pipeline, edits: &Edits| step.assess(&mut runner.for_step(step, edits)?);
    let Some(outcome) = start.search(&request.edits, load, assess)? else {
        return run_to_completion(start, runner, writer);
    };

    let pipeline = start.for_step(&outcome.scenario);
    run_to_completion(
        &pipeline,
        &mut runner.for_step(&pipeline, &outcome.edits)?,
        writer,
    )
}

fn run_to_completion(
    pipeline: &Pipeline,
    runner: &mut TrialRunner,
    writer: &mut ResultsWriter,
) -> Result<ExitCode, StopReason> {
    let allotment = pipeline.run_rounds(runner)?;
    runner.live_table = None;
    runner.progress.finish();

    let runner = &*runner;
    let exit_code = writer.write(pipeline, &allotment, runner, runner.signals, || {
        report_interruption(runner);
    })?;

    // Check for signals before deleting the journal, since an interrupted run must be resumable.
    runner.check_signals()?;
    let journal = &runner.journal;
    journal
        .remove()
        .map_err(CliError::on_path("removing", journal.path()))?;
    Ok(exit_code)
}

/// Cleans up after a failed or interrupted run, keeping the journal unless it is empty.
fn end_early(stop: StopReason, runner: &TrialRunner) -> Result<ExitCode, CliError> {
    if runner.journal.trial_count() == 0 {
        // Ignore errors: a leftover empty journal is harmless.
        let _ = runner.journal.remove();
    }

    match stop {
        StopReason::Failed(error) => Err(error),
        StopReason::Interrupted => {
            report_interruption(runner);
            let code = runner.signals.exit_code();
            Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
        }
    }
}

fn report_interruption(runner: &TrialRunner) {
    let journal = &runner.journal;
    if journal.trial_count() == 0 {
        print_message("interrupted before the first trial finished; no results written");
        return;
    }

    let mut message = format!(
        "interrupted: {} saved in {}; rerun the command to resume",
        runner.format_saved_count(),
        display_path(&journal.path())
    );
    // Trials that proved too short are saved too, but the longer ones replace them.
    let has_results = journal.trials().next().is_some();
    if has_results && journal.header().shard.is_none() {
        let dir = rerun::quote(&journal.dir().display().to_string());
        message.push_str(&format!(
            "\n  = help: for the results so far: edgelag report {dir}"
        ));
    }
    print_message(&message);
}
