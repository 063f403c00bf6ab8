//! Builds results from the journals left by shards or an interrupted run, without simulating new
//! trials.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use itertools::Itertools;

use edgelag_api::Edits;
use edgelag_api::pipeline::{Pipeline, TrialStore};
use edgelag_experiment::{ExperimentPlan, TrialId};
use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;
use edgelag_sim::Execution;
use edgelag_sim::counters::TrialResult;

use super::journal::{Journal, JournalHeader, OpenedJournal, invalid_journal};
use super::writer::ResultsWriter;
use crate::args::{OutputArgs, Shard};
use crate::execution::cores;
use crate::failure::{CliError, PARTIAL};
use crate::output::{display_path, pluralize, print_message};
use crate::results_dir::{Directory, JOURNAL, MANIFEST, default_dir};
use crate::signals::Signals;

/// Returns `true` if `path` contains a journal. Also checks immediate subdirectories, unless `path`
/// has a manifest.
pub(crate) fn has_saved_trials(path: &Path) -> bool {
    let Ok(dir) = Directory::open(path) else {
        return false;
    };

    // Treat an unreadable directory as empty. The command reports the error later, when it reads
    // the contents.
    let has_journal = |dir: &Directory| dir.contains(JOURNAL).unwrap_or(false);
    if has_journal(&dir) {
        return true;
    }
    if dir.contains(MANIFEST).unwrap_or(false) {
        return false;
    }
    dir.subdirs().unwrap_or_default().iter().any(has_journal)
}

/// Merges the journals in `dirs` and writes the results, marking them partial if any trials are
/// missing.
pub(crate) fn merge(dirs: &[PathBuf], args: &OutputArgs) -> Result<ExitCode, CliError> {
    let mut journals = open_all(dirs)?;
    check_same_run(&journals)?;

    let header = journals[0].header().clone();
    let loaded = header.load(&display_path(&journals[0].path()))?;
    let start = Pipeline::new(&loaded.scenario, Execution::Partitioned, cores())?;
    let solved_scenario = replay_search(&start, &mut journals)?;
    let pipeline = start.for_step(solved_scenario.as_ref().unwrap_or(&loaded.scenario));

    let first = &journals[0];
    let mut store = SavedTrials::new(&journals, pipeline.plan().cases)?;
    let allotment = pipeline.run_rounds(&mut store)?;
    let hint = resume_hint(first, &pipeline.plan(), &store);
    if allotment.trial_count() == 0 {
        // When comparing variants, a trial counts only once every variant has finished it.
        let problem = if store.journal_by_trial.is_empty() {
            "no trial has finished"
        } else {
            "no trial has finished in all variants"
        };
        return Err(CliError::user(format!("{problem}\n{hint}")));
    }

    let dir = match (&args.out, header.shard) {
        (Some(out), _) => out.clone(),
        (None, Some(_)) => default_dir(&loaded.name)?,
        (None, None) => first.dir().to_owned(),
    };
    let mut writer = ResultsWriter::open(&loaded, header.command.clone(), args, &dir)?;
    let signals = Signals::listen()?;

    let on_signal = || print_message("interrupted; no results written");
    let exit_code = writer.write(&pipeline, &allotment, &store, &signals, on_signal)?;
    if !allotment.is_partial {
        return Ok(exit_code);
    }

    let finished_count = allotment.trial_count();
    let plan = pipeline.plan();
    let planned_count: u64 = plan
        .cases
        .iter()
        .map(|case| u64::from(case.plan.rounds.last()))
        .sum();
    print_message(&format!(
        "warning: the results are partial: {finished_count} of {planned_count} trials\n{hint}"
    ));
    Ok(ExitCode::from(PARTIAL))
}

/// Replays a search (over parameters or replica placements) as far as the saved trials allow, then
/// switches the journals to the cases it selected. Returns the resulting scenario, or `None` if
/// there is no search.
fn replay_search(start: &Pipeline, journals: &mut [Journal]) -> Result<Option<Scenario>, CliError> {
    let header = journals[0].header().clone();
    let load = |edits: &Edits| header.request()?.load_with(edits);
    let assess = |step: &Pipeline, edits: &Edits| {
        for journal in &mut *journals {
            journal.set_cases(step.scenario(), edits);
        }

        let assessments = step.assess(&mut SavedTrials::new(journals, step.plan().cases)?)?;
        let is_screening = step.scenario().placements.is_some() && !step.scenario().can_extend();
        if assessments.is_none() && is_screening {
            let error = CliError::user("the search for a placement has no results yet");
            return Err(error.with_help(format!("resume the run: {}", escape(&header.command))));
        }
        Ok(assessments)
    };
    let Some(outcome) = start.search(&header.edits, load, assess)? else {
        return Ok(None);
    };

    for journal in journals {
        journal.set_cases(&outcome.scenario, &outcome.edits);
    }
    Ok(Some(outcome.scenario))
}

/// A read-only trial store backed by one or more journals.
struct SavedTrials<'a> {
    cases: &'a [Case],
    journal_by_trial: BTreeMap<TrialId, &'a Journal>,
}

impl<'a> SavedTrials<'a> {
    /// Indexes the trials in `journals`, failing if two copies of a trial differ. Any journal may
    /// be incomplete, so each duplicate is checked against the first journal that contains that
    /// trial.
    fn new(journals: &'a [Journal], cases: &'a [Case]) -> Result<SavedTrials<'a>, CliError> {
        let mut journal_by_trial = BTreeMap::new();
        for journal in journals {
            for trial in journal.trials() {
                match journal_by_trial.entry(trial) {
                    Entry::Vacant(entry) => {
                        entry.insert(journal);
                    }
                    Entry::Occupied(entry) => check_same_trial(entry.get(), journal, trial)?,
                }
            }
        }
        Ok(SavedTrials {
            cases,
            journal_by_trial,
        })
    }
}

impl TrialStore for SavedTrials<'_> {
    type Error = CliError;

    fn run_missing(&mut self, _trials: &[TrialId]) -> Result<(), CliError> {
        Ok(())
    }

    fn has(&self, trial: TrialId) -> bool {
        self.journal_by_trial.contains_key(&trial)
    }

    fn read(&self, trial: TrialId) -> Result<TrialResult, CliError> {
        self.journal_by_trial[&trial].read(trial, &self.cases[trial.case])
    }
}

/// Formats a hint on how to run the missing trials. Shard numbers use job array syntax, such as
/// `2,7`.
fn resume_hint(first: &Journal, plan: &ExperimentPlan, store: &SavedTrials) -> String {
    let Some(Shard { count, .. }) = first.header().shard else {
        return format!("  = help: resume the run: {}", first.header().command);
    };

    let missing = plan.first_round().filter(|&trial| !store.has(trial));
    let shards: BTreeSet<u32> = missing
        .map(|trial| first.index().shard_for(trial))
        .collect();
    format!(
        "  = note: {} missing or incomplete: {} of {count}\n  = help: run these shards again with \
         --shard I/{count}, or in a job array with --shard auto/{count}\n  = help: or add their \
         folders to the command",
        pluralize(shards.len(), "shard"),
        shards.iter().join(","),
    )
}

/// Opens all journals in `dirs`, sorted by shard. Fails unless each directory yields at least one.
fn open_all(dirs: &[PathBuf]) -> Result<Vec<Journal>, CliError> {
    let mut journals = Vec::new();
    for dir in dirs {
        journals.extend(open_in(dir)?);
    }
    journals.sort_by_key(|journal| (journal.header().shard, journal.path()));
    journals.dedup_by_key(|journal| journal.path());
    Ok(journals)
}

/// Opens the journal in `path`, falling back to the journals in its immediate subdirectories.
fn open_in(path: &Path) -> Result<Vec<Journal>, CliError> {
    let read_error = &CliError::on_path("reading", path);
    let dir = Directory::open(path).map_err(read_error)?;
    if let Some(journal) = journal_in(&dir, path)? {
        return Ok(vec![journal]);
    }

    let mut journals = Vec::new();
    for subdir in dir.subdirs().map_err(read_error)? {
        journals.extend(journal_in(&subdir, path)?);
    }
    if journals.is_empty() {
        return Err(CliError::user(format!(
            "{} contains no shard: {JOURNAL} is missing there and in its subfolders",
            display_path(path)
        ))
        .with_help("run a shard: edgelag run FILE --shard I/N"));
    }
    Ok(journals)
}

/// Opens the journal in `dir`, if any. I/O errors are reported against `user_path`, the path from
/// the command line.
fn journal_in(dir: &Directory, user_path: &Path) -> Result<Option<Journal>, CliError> {
    let opened = Journal::open_read_only(dir).map_err(CliError::on_path("reading", user_path))?;
    match opened {
        OpenedJournal::Valid(journal) => Ok(Some(*journal)),
        OpenedJournal::Invalid => Err(invalid_journal(dir, "and run this shard again")),
        OpenedJournal::Missing => Ok(None),
    }
}

fn check_same_run(journals: &[Journal]) -> Result<(), CliError> {
    let first = &journals[0];
    for journal in &journals[1..] {
        if let Some(difference) = run_mismatch(first.header(), journal.header()) {
            return Err(CliError::user(format!(
                "{} and {} are not shards of the same run: {difference}",
                display_path(&first.path()),
                display_path(&journal.path())
            )));
        }
    }
    Ok(())
}

/// Describes why two journals can't be merged, or returns `None` if they belong to the same run.
fn run_mismatch(a: &JournalHeader, b: &JournalHeader) -> Option<String> {
    let shard_count = |header: &JournalHeader| header.shard.map_or(1, |shard| shard.count);

    if a.version != b.version {
        Some(format!(
            "they were written by edgelag versions {} and {}",
            a.version, b.version
        ))
    } else if shard_count(a) != shard_count(b) {
        Some(format!(
            "one run has {} shards, the other {}",
            shard_count(a),
            shard_count(b)
        ))
    } else if a.cases != b.cases {
        Some("their scenarios, seeds or settings differ".to_owned())
    } else if a.command != b.command || a.scenario != b.scenario {
        Some(format!(
            "they were written by `{}` and `{}`",
            a.command, b.command
        ))
    } else {
        None
    }
}

/// Checks that two copies of a shard hold identical results for trial `id`.
fn check_same_trial(first: &Journal, second: &Journal, id: TrialId) -> Result<(), CliError> {
    if first.read_payload(id)? == second.read_payload(id)? {
        return Ok(());
    }
    Err(CliError::user(format!(
        "{} and {} contain the same shard, but differ in trial {}",
        display_path(&first.path()),
        display_path(&second.path()),
        id.trial
    )))
}
