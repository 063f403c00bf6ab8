//! `edgelag solve`: finds the best point of a sweep; finished trials are saved.

use std::path::Path;
use std::process::ExitCode;

use super::journal::Journal;
use super::results::{CompleteSweep, SavedTrials};
use super::trials::{RunStatus, Runner, report_saved_trials, run_and_save};
use super::{command, header, open_journal, remove, report_interruption};
use crate::args::SolveArgs;
use crate::execution;
use crate::failure::CliError;
use crate::folder::default_folder;
use crate::output::display_path;
use crate::progress::Progress;
use crate::signals::Signals;
use crate::source;
use crate::source::{Loaded, Source};
use edgelag_core::case::Objective;
use edgelag_experiment::{Plan, Search, Solution, TrialId};
use edgelag_scenario::why_no_rows;

/// Finds the best point of a sweep that meets all gates.
pub(crate) fn solve(args: &SolveArgs) -> Result<ExitCode, CliError> {
    let source = Source::read(&args.scenario.scenario)?;
    let loaded = source.load(&args.scenario.edits)?;
    let objective = objective(&loaded, &args.scenario.scenario)?;
    let command_line = command(&args.scenario, "solve", &loaded);
    let out = args.results.out.clone().map_or_else(|| default_folder(&loaded.name), Ok)?;
    let plan = execution::plan(&args.execution_args, &loaded.scenario);
    let mut folder = args.results.open(&out)?;
    let header = header(&loaded, &command_line, &plan);
    let mut journal = open_journal(folder.directory(), args.results.force, header)?;
    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);
    let threads = execution::threads(&args.execution_args);
    let mut search = Search::new(&plan, objective);
    let runner = Runner::start(args.executor, threads, &journal, &loaded.files)?;
    let status = run_search(&mut search, &plan, &mut journal, runner, &signals, args)?;
    source::check_traces(&loaded.scenario)?;
    if let RunStatus::Interrupted(code) = status {
        return Ok(report_interruption(code, &plan, &journal));
    }
    let solved = search.finish();
    let point_trials = |(case, trials): (usize, u32)| (0..trials).map(move |trial| TrialId { case, trial });
    let trials = solved.points.iter().map(|point| point.trials).enumerate();
    let sweep = CompleteSweep {
        loaded: &loaded,
        plan: &plan,
        command: &command_line,
        saved: SavedTrials(std::slice::from_ref(&journal)),
        jobs: trials.flat_map(point_trials).collect(),
        solved: Some(&solved),
    };
    sweep.finish(&args.results, threads, (&out, &mut folder))?;
    remove(journal)?;
    Ok(match solved.answer {
        Solution::Best(_) => ExitCode::SUCCESS,
        Solution::Infeasible(_) => ExitCode::from(1),
        Solution::Open => ExitCode::from(3),
    })
}

/// Runs the search in rounds: runs the missing trials, then analyses one point at a time.
fn run_search<'p>(
    search: &mut Search<'p>,
    plan: &'p Plan<'p>,
    journal: &mut Journal,
    runner: Runner,
    signals: &Signals,
    args: &SolveArgs,
) -> Result<RunStatus, CliError> {
    report_saved_trials(plan, journal, &args.results);
    let missing = plan.jobs().filter(|&job| !journal.has(job)).count() as u64;
    let progress = Progress::new(missing, args.results.no_progress, args.results.quiet);
    while let Some(trials) = search.next_trials() {
        let jobs: Vec<TrialId> = trials.into_iter().flatten().filter(|&job| !journal.has(job)).collect();
        let status = run_and_save(plan, journal, &jobs, runner, signals, &progress)?;
        // Trials are discarded if their trace has changed.
        if status != RunStatus::Complete || !jobs.iter().all(|&job| journal.has(job)) {
            progress.finish();
            return Ok(status);
        }
        let saved = SavedTrials(std::slice::from_ref(journal));
        search.analyse(|jobs| saved.case_trials(plan, jobs))?;
    }
    progress.finish();
    Ok(RunStatus::Complete)
}

/// The objective, which is the same for all points.
fn objective<'l>(loaded: &'l Loaded, path: &Path) -> Result<&'l Objective, CliError> {
    let scenario = &loaded.scenario;
    let file = display_path(path);
    if scenario.axes.is_empty() {
        return Err(CliError::user(format!(
            "{file} has no [sweep] table\n  = help: add lists or ranges of values: [sweep] \
             \"namespace.kv.cache.edge.ttl\" = [\"10s\", \"60s\"]"
        )));
    }
    match &scenario.cases[0].objective {
        Some(objective) => {
            match scenario
                .cases
                .iter()
                .map(|case| why_no_rows(case, &objective.rows))
                .collect::<Option<Vec<_>>>()
            {
                Some(reasons) => Err(CliError::user(format!(
                    "the objective `{}` in {file} is not reported for any point: {}",
                    objective.text, reasons[0]
                ))),
                None => Ok(objective),
            }
        }
        None => Err(CliError::user(format!(
            "{file} has no [solve] table\n  = help: add an objective, e.g. [solve] minimise = \
             'latency{{op=\"read\"}}.p99'"
        ))),
    }
}
