//! `edgelag sweep`, `edgelag merge` and `edgelag solve`: commands that save finished trials and can
//! be resumed.

mod executor;
mod journal;
mod merge;
mod results;
mod solve;
mod trials;
mod worker;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::args::{Shard, SweepArgs};
use super::execution;
use super::failure::CliError;
use super::folder::{Directory, JOURNAL, default_folder};
use super::output::{display_path, pluralize, print};
use super::rerun;
use super::source::{self, Loaded};
use super::writer::ResultsWriter;
use edgelag_experiment::{JournalHeader, Plan};
use edgelag_scenario::text::escape;
use journal::{Journal, OpenedJournal};
pub(super) use merge::merge;
pub(super) use solve::solve;
use trials::Runner;
pub(super) use worker::worker;

/// Runs the missing trials of a sweep or of one shard.
pub(super) fn sweep(args: &SweepArgs) -> Result<ExitCode, CliError> {
    let loaded = read(args)?;
    let until = args.until.precision(&loaded.scenario)?;
    let plan = Plan {
        until: until.as_ref(),
        ..execution::plan(&args.runner.execution_args, &loaded.scenario)
    };
    let command = rerun::command(
        "sweep",
        &[&args.scenario.scenario],
        &args.scenario.edits,
        &loaded.scenario,
    );
    let (out, output) = (results_path(args, &loaded.name)?, &args.runner.results);
    let writer = ResultsWriter::open(&loaded, args.until.add_to(command), output, out)?;
    let mut runner = Runner::start(writer, &plan, args.shard, &args.runner)?;
    let jobs = runner.run_missing()?;
    if let Some(code) = runner.interruption()? {
        return Ok(code);
    }
    let Some(Shard { number, of, .. }) = args.shard else {
        return runner.finish(&jobs, None);
    };
    if !output.quiet {
        let trials = pluralize(runner.journal.jobs().count(), "trial");
        let out = display_path(runner.writer.folder.directory().path());
        print(&format!(
            "shard {number} of {of} is complete: {trials} in {out}\n"
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Loads the scenario.
fn read(args: &SweepArgs) -> Result<Loaded, CliError> {
    let loaded = source::scenario(&args.scenario)?;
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
            "{file} has no [sweep] table\n  = help: to run a single case: {}\n  = help: or add a \
             list or a range of values: [sweep] \"client.users.arrivals.poisson\" = {{ from = \
             \"10/s\", to = \"1000/s\", steps = 7, scale = \"log\" }}",
            suggestion("run")
        )));
    }
    Ok(loaded)
}

/// The folder of the results; `None` for the default one of the scenario.
fn results_path(args: &SweepArgs, name: &str) -> Result<Option<PathBuf>, CliError> {
    let out = args.runner.results.out.clone();
    match args.shard {
        Some(Shard {
            number,
            of,
            is_automatic,
        }) if is_automatic || out.is_none() => {
            let parent = out.map_or_else(|| default_folder(&format!("{name}-shards")), Ok)?;
            Ok(Some(parent.join(format!("{number}-of-{of}"))))
        }
        _ => Ok(out),
    }
}

/// Opens the saved trials of the same run, or creates an empty file.
fn open_journal(
    folder: &Directory,
    force: bool,
    header: JournalHeader,
) -> Result<Journal, CliError> {
    let open_error = &CliError::on_path("opening", folder.path().join(JOURNAL));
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
            "{} contains {} {difference}\n  = note: they were written by `{}`\n  = note: this \
             command is `{}`\n  = help: rerun the first command to resume it\n  = help: or choose \
             another folder with --out, or delete the file to start again",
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
        "{} is damaged, or is not a file of saved trials\n  = help: move or delete \
         it,{alternative}",
        display_path(path)
    ))
}
