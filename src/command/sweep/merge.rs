//! `edgelag merge`: combines the shards of a sweep.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;

use super::invalid_journal;
use super::journal::{Journal, OpenedJournal};
use super::results::write_results;
use crate::args::MergeArgs;
use crate::execution::{cores, on_threads};
use crate::failure::CliError;
use crate::folder::{Directory, JOURNAL};
use crate::input_files::InputFile;
use crate::output::{display_path, pluralize, print_message};
use crate::source::Loaded;
use crate::writer::ResultsWriter;
use edgelag_experiment::{CaseId, JournalHeader, Plan, TrialId};
use edgelag_world::Execution;

/// The exit code if trials are missing.
const PARTIAL: u8 = 5;

/// Computes the results of the shards; they are partial if trials are missing.
pub(crate) fn merge(args: &MergeArgs) -> Result<ExitCode, CliError> {
    let journals = journals(&args.shards)?;
    let first = journals[0].header().clone();
    check_same_sweep(&journals)?;
    let loaded = load(&first, &display_path(&journals[0].path()))?;
    let plan = Plan {
        cases: &loaded.scenario.cases,
        execution: Execution::Direct,
        until: None,
    };
    if CaseId::of_plan(loaded.scenario.content, &plan) != first.cases {
        let problem =
            "these trials are of an interrupted sweep with --until, so trials may be missing";
        return Err(CliError::user(format!(
            "{problem}\n  = help: resume it: {}",
            first.command
        )));
    }
    let (jobs, missing): (Vec<_>, Vec<_>) = plan
        .jobs()
        .partition(|&job| journals.iter().any(|journal| journal.has(job)));
    if jobs.is_empty() {
        return Err(CliError::user(format!(
            "no trial has finished\n{}",
            describe_missing(&first, &missing)
        )));
    }
    let finished = jobs.len();
    let mut writer = ResultsWriter::open(
        &loaded,
        first.command.clone(),
        &args.results,
        args.results.out.clone(),
    )?;
    let code = on_threads(cores(), || {
        write_results(&journals, &plan, &jobs, None, &mut writer)
    })??;
    if missing.is_empty() {
        return Ok(code);
    }
    let (all, shards) = (finished + missing.len(), describe_missing(&first, &missing));
    print_message(&format!(
        "warning: the results are partial: {finished} of {all} trials\n{shards}"
    ));
    Ok(ExitCode::from(PARTIAL))
}

/// Lists the shards of missing trials as schedulers read them: `2,7`.
fn describe_missing(header: &JournalHeader, missing: &[TrialId]) -> String {
    let shards: BTreeSet<u32> = missing.iter().map(|&job| header.shard_of(job)).collect();
    let numbers: Vec<String> = shards.iter().map(u32::to_string).collect();
    format!(
        "  = note: {} missing or incomplete: {} of {of}\n  = help: run these shards again with \
         --shard I/{of}, or in a job array with --shard auto/{of}\n  = help: or add their folders \
         to the command",
        pluralize(shards.len(), "shard"),
        numbers.join(","),
        of = header.shard.1
    )
}

/// Opens the shards in these folders, or in their subfolders.
fn journals(folders: &[PathBuf]) -> Result<Vec<Journal>, CliError> {
    let mut journals = Vec::new();
    for folder in folders {
        let read_error = &CliError::on_path("reading", folder);
        let open = |folder: &Directory| match Journal::open(folder, false).map_err(read_error)? {
            OpenedJournal::Trials(journal) => Ok(Some(*journal)),
            OpenedJournal::Invalid(path) => {
                Err(invalid_journal(&path, " and run this shard again"))
            }
            OpenedJournal::Nothing => Ok(None),
        };
        let directory = Directory::open(folder).map_err(read_error)?;
        let mut shards: Vec<Journal> = open(&directory)?.into_iter().collect();
        if shards.is_empty() {
            for folder in directory.folders().map_err(read_error)? {
                shards.extend(open(&folder)?);
            }
        }
        if shards.is_empty() {
            return Err(CliError::user(format!(
                "{} contains no shard of a sweep: {JOURNAL} is missing there and in its \
                 subfolders\n  = help: run a shard: edgelag sweep FILE --shard I/N",
                display_path(folder)
            )));
        }
        journals.extend(shards);
    }
    journals.sort_by_key(|journal| journal.header().shard);
    journals.dedup_by(|a, b| a.path() == b.path());
    Ok(journals)
}

/// Checks that these are shards of one sweep, and that copies of a shard are identical.
fn check_same_sweep(journals: &[Journal]) -> Result<(), CliError> {
    let first = &journals[0];
    for journal in &journals[1..] {
        let (a, b) = (first.header(), journal.header());
        let difference = if a.version != b.version {
            format!(
                "they were written by versions {} and {} of edgelag",
                a.version, b.version
            )
        } else if a.shard.1 != b.shard.1 {
            format!("one is of {} shards, the other of {}", a.shard.1, b.shard.1)
        } else if a.cases != b.cases || a.resolved != b.resolved || a.files != b.files {
            "their scenarios, seeds or settings differ".to_owned()
        } else if a.command != b.command || a.scenario != b.scenario {
            format!("they were written by `{}` and `{}`", a.command, b.command)
        } else {
            continue;
        };
        let (a, b) = (display_path(&first.path()), display_path(&journal.path()));
        return Err(CliError::user(format!(
            "{a} and {b} are not shards of the same sweep: {difference}"
        )));
    }
    for pair in journals
        .windows(2)
        .filter(|pair| pair[0].header().shard == pair[1].header().shard)
    {
        let read_error = &CliError::on_path("reading", pair[1].path());
        for job in pair[0].jobs() {
            let [a, b] = [
                pair[0].bytes(job).map_err(read_error)?,
                pair[1].bytes(job).map_err(read_error)?,
            ];
            if b.is_some() && a != b {
                return Err(CliError::user(format!(
                    "{} and {} contain the same shard, but differ in trial {}",
                    display_path(&pair[0].path()),
                    display_path(&pair[1].path()),
                    job.trial
                )));
            }
        }
    }
    Ok(())
}

/// Loads the scenario that is stored in a header. `origin` names the header in errors.
pub(super) fn load(header: &JournalHeader, origin: &str) -> Result<Loaded, CliError> {
    let files: Vec<InputFile> = header
        .files
        .iter()
        .map(InputFile::of_shard)
        .collect::<Result<_, _>>()?;
    let open_file = |name: &str| {
        let file = files.iter().find(|file| file.name == name);
        file.map(|file| file.content.clone())
            .ok_or_else(|| "it is not stored with the shards".to_owned())
    };
    let loaded = edgelag_scenario::load(
        &header.scenario,
        header.resolved.as_bytes(),
        &[],
        &open_file,
    );
    let mut loaded = Loaded::new(header.scenario.clone(), loaded, false)?;
    loaded.scenario.question.clone_from(&header.question);
    loaded.scenario.merged_toml.clone_from(&header.resolved);
    loaded.files = files;
    let plan = Plan {
        cases: &loaded.scenario.cases,
        execution: Execution::Direct,
        until: None,
    };
    // With `--until`, the header has more trials than the scenario.
    let ids = |cases: &[(CaseId, u32)]| cases.iter().map(|case| case.0).collect::<Vec<_>>();
    if ids(&CaseId::of_plan(loaded.scenario.content, &plan)) != ids(&header.cases) {
        return Err(CliError::user(format!(
            "{origin} was written by another build of edgelag {}\n  = help: use the same program \
             on all machines",
            header.version
        )));
    }
    Ok(loaded)
}
