//! `edgelag sweep`, `edgelag merge` and `edgelag solve`: commands that save finished trials and can be resumed.

mod executor;
mod journal;
mod merge;
mod results;
mod solve;
mod trials;
mod worker;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::args::{ScenarioArgs, Shard, SweepArgs};
use super::execution;
use super::failure::CliError;
use super::folder::{Directory, JOURNAL, default_folder};
use super::input_files::InputFile;
use super::output::{display_path, pluralize, print, print_message};
use super::rerun;
use super::signals::Signals;
use super::source::{self, Loaded, Source};
use edgelag_experiment::{CaseId, JournalHeader, Plan, StoredFile};
use edgelag_scenario::text::escape;
use journal::{Journal, OpenedJournal};
pub(super) use merge::merge;
use results::{CompleteSweep, SavedTrials};
pub(super) use solve::solve;
use trials::{RunStatus, Runner, run_missing};
pub(super) use worker::worker;

/// Runs the missing trials of a sweep or of one shard.
pub(super) fn sweep(args: &SweepArgs) -> Result<ExitCode, CliError> {
    let loaded = read(args)?;
    let until = args.until.precision(&loaded.scenario)?;
    let plan = Plan { until: until.as_ref(), ..execution::plan(&args.execution_args, &loaded.scenario) };
    let command_line = args.until.add_to(command(&args.scenario, "sweep", &loaded));
    let files = files_to_store(args, &loaded.files)?;
    let header = JournalHeader { shard: shard_numbers(args), files, ..header(&loaded, &command_line, &plan) };
    let out = results_path(args, &loaded.name)?;
    let mut folder = args.results.open(&out)?;
    let mut journal = open_journal(folder.directory(), args.results.force, header)?;
    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);
    let threads = execution::threads(&args.execution_args);
    let runner = Runner::start(args.executor, threads, &journal, &loaded.files)?;
    let (status, jobs) = run_missing(&plan, &mut journal, runner, &signals, &args.results)?;
    source::check_traces(&loaded.scenario)?;
    if let RunStatus::Interrupted(code) = status {
        return Ok(report_interruption(code, &plan, &journal));
    }
    if let Some(Shard { number, of, .. }) = args.shard {
        let trials = pluralize(journal.jobs().count(), "trial");
        if !args.results.quiet {
            print(&format!("shard {number} of {of} is complete: {trials} in {}\n", display_path(&out)))?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    let sweep = CompleteSweep {
        loaded: &loaded,
        plan: &plan,
        command: &command_line,
        saved: SavedTrials(std::slice::from_ref(&journal)),
        jobs,
        solved: None,
    };
    let code = sweep.finish(&args.results, threads, (&out, &mut folder))?;
    remove(journal)?;
    Ok(code)
}

/// Reports the saved trials and returns the exit code.
fn report_interruption(code: u8, plan: &Plan, journal: &Journal) -> ExitCode {
    let count = saved_count(plan, journal);
    print_message(&format!(
        "interrupted: {count} saved in {}; rerun the command to resume",
        display_path(&journal.path())
    ));
    ExitCode::from(code)
}

/// Deletes the saved trials after the results are written.
fn remove(journal: Journal) -> Result<(), CliError> {
    let path = journal.path();
    journal.remove().map_err(|error| CliError::io(format!("removing {}", display_path(&path)), &error))
}

/// Loads the scenario.
fn read(args: &SweepArgs) -> Result<Loaded, CliError> {
    let source = Source::read(&args.scenario.scenario)?;
    let loaded = source.load(&args.scenario.edits)?;
    let file = display_path(&args.scenario.scenario);
    let suggestion = |verb| rerun::suggestion(verb, &args.scenario.scenario, &args.scenario.edits);
    if !loaded.scenario.variants.is_empty() {
        return Err(CliError::user(format!(
            "{file} has variants; a sweep needs a [sweep] table instead\n  = help: to compare the \
             variants: {}",
            suggestion("compare")
        )));
    }
    if loaded.scenario.axes.is_empty() {
        return Err(CliError::user(format!(
            "{file} has no [sweep] table\n  = help: to run a single case: {}\n  = help: \
             or add a list or a range of values: [sweep] \"client.users.arrivals.poisson\" = {{ from = \
             \"10/s\", to = \"1000/s\", steps = 7, scale = \"log\" }}",
            suggestion("run")
        )));
    }
    Ok(loaded)
}

/// The files to store with a shard; none for a complete sweep.
fn files_to_store(args: &SweepArgs, files: &[InputFile]) -> Result<Vec<(String, StoredFile)>, CliError> {
    if args.shard.is_none() {
        return Ok(Vec::new());
    }
    files.iter().map(InputFile::for_shard).collect()
}

/// The command line that reproduces the run.
fn command(args: &ScenarioArgs, verb: &str, loaded: &Loaded) -> String {
    rerun::command(verb, &[&args.scenario], &args.edits, &loaded.scenario)
}

/// The header for all trials, without files.
fn header(loaded: &Loaded, command_line: &str, plan: &Plan) -> JournalHeader {
    JournalHeader {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        scenario: loaded.name.clone(),
        question: loaded.scenario.question.clone(),
        command: command_line.to_owned(),
        resolved: loaded.scenario.resolved.clone(),
        files: Vec::new(),
        shard: (1, 1),
        cases: CaseId::of_plan(loaded.scenario.content, plan),
    }
}

fn shard_numbers(args: &SweepArgs) -> (u32, u32) {
    args.shard.map_or((1, 1), |shard| (shard.number, shard.of))
}

fn results_path(args: &SweepArgs, name: &str) -> Result<PathBuf, CliError> {
    match (&args.results.out, args.shard) {
        (Some(out), Some(Shard { number, of, is_automatic: true })) => {
            Ok(out.join(format!("{number}-of-{of}")))
        }
        (Some(out), _) => Ok(out.clone()),
        (None, None) => default_folder(name),
        (None, Some(Shard { number, of, .. })) => {
            Ok(default_folder(&format!("{name}-shards"))?.join(format!("{number}-of-{of}")))
        }
    }
}

/// Opens the saved trials of the same run, or creates an empty file.
fn open_journal(folder: &Directory, force: bool, header: JournalHeader) -> Result<Journal, CliError> {
    let open_error = |error: std::io::Error| {
        CliError::io(format!("opening {}", display_path(&folder.path().join(JOURNAL))), &error)
    };
    let journal = match Journal::open(folder, true).map_err(open_error)? {
        OpenedJournal::Trials(journal) => *journal,
        OpenedJournal::Invalid(path) if !force => {
            return Err(invalid_journal(&path, " or replace it with --force"));
        }
        OpenedJournal::Nothing | OpenedJournal::Invalid(_) => {
            return Journal::create(folder, header).map_err(open_error);
        }
    };
    let (saved, requested) = (journal.header(), &header);
    let difference = if saved.version != requested.version {
        Some(format!("of version {} of edgelag", saved.version))
    } else if saved.shard != requested.shard {
        Some(format!("of shard {} of {}", saved.shard.0, saved.shard.1))
    } else if saved.cases != requested.cases {
        Some("of another scenario, seed or settings".to_owned())
    } else {
        None
    };
    match difference {
        None => Ok(journal),
        Some(difference) => Err(CliError::user(format!(
            "{} contains {} {difference}\n  = note: they were written by `{}`\n  = note: this command is \
             `{}`\n  = help: rerun the first command to resume it\n  = help: or choose another folder \
             with --out, or delete the file to start again",
            display_path(&journal.path()),
            pluralize(journal.jobs().count(), "trial"),
            escape(&saved.command),
            escape(&requested.command),
        ))),
    }
}

/// The error for a file with the right name but without a valid header.
fn invalid_journal(path: &Path, alternative: &str) -> CliError {
    CliError::user(format!(
        "{} is damaged, or is not a file of saved trials\n  = help: move or delete it,{alternative}",
        display_path(path)
    ))
}

/// How many trials are saved: `3 of 10 trials`.
fn saved_count(plan: &Plan, journal: &Journal) -> String {
    let (saved, all) = (journal.jobs().count(), plan.jobs().filter(|&job| journal.header().has(job)).count());
    if plan.until.is_some() {
        pluralize(saved, "trial")
    } else {
        format!("{saved} of {}", pluralize(all, "trial"))
    }
}
