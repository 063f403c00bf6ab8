//! Decides whether to resume from the trials that an earlier run left in the results directory.
//!
//! Saved trials are reused if the edgelag version, shard, and cases all match. Mismatched trials
//! may represent hours of work, so they're only discarded with `--force`. A mismatched shard
//! journal is never discarded, because it is that shard's only output.

use edgelag_scenario::text::escape;

use super::journal::{Journal, JournalHeader, OpenedJournal, invalid_journal};
use crate::args::Shard;
use crate::failure::CliError;
use crate::output::{display_path, pluralize};
use crate::results_dir::{Directory, ForeignFiles, JOURNAL};

/// Opens the journal that matches `header`, or creates an empty one.
pub(super) fn open_journal(
    dir: &Directory,
    header: JournalHeader,
    foreign_files: ForeignFiles,
) -> Result<Journal, CliError> {
    let io_error = &CliError::on_path("opening", dir.path().join(JOURNAL));

    match Journal::open_for_append(dir).map_err(io_error)? {
        OpenedJournal::Invalid if foreign_files == ForeignFiles::Reject => {
            return Err(invalid_journal(dir, "or replace it with --force"));
        }
        OpenedJournal::Invalid | OpenedJournal::Missing => {}
        OpenedJournal::Valid(journal) => {
            let Some(difference) = describe_mismatch(journal.header(), &header) else {
                return Ok(*journal);
            };
            let is_protected = journal.trial_count() > 0 && foreign_files == ForeignFiles::Reject;
            if is_protected || journal.header().shard.is_some() {
                return Err(conflict_error(&journal, &header, &difference));
            }
        }
    }

    Journal::create(dir, header).map_err(io_error)
}

/// Describes why the requested run can't reuse the saved trials, or returns `None` if it can.
fn describe_mismatch(saved: &JournalHeader, requested: &JournalHeader) -> Option<String> {
    if saved.version != requested.version {
        return Some(format!("from edgelag {}", escape(&saved.version)));
    }
    // Shard 1/1 contains every trial, so treat it as an unsharded run.
    let effective_shard = |header: &JournalHeader| header.shard.filter(|shard| shard.count > 1);
    if effective_shard(saved) != effective_shard(requested) {
        return Some(match saved.shard {
            Some(Shard { number, count }) => format!("from shard {number} of {count}"),
            None => "from an unsharded run".to_owned(),
        });
    }
    if saved.cases != requested.cases {
        return Some("from a different scenario, seed or settings".to_owned());
    }
    None
}

fn conflict_error(journal: &Journal, requested: &JournalHeader, difference: &str) -> CliError {
    let alternative = match journal.header().shard {
        Some(_) => "or choose another folder with --out, or delete the file to start again",
        None => "or choose another folder with --out, or discard the trials with --force",
    };

    CliError::user(format!(
        "{} contains {} {difference}",
        display_path(&journal.path()),
        pluralize(journal.trial_count(), "trial")
    ))
    .with_note(format!(
        "they were written by `{}`",
        escape(&journal.header().command)
    ))
    .with_note(format!("this command is `{}`", escape(&requested.command)))
    .with_help("rerun the first command to resume it")
    .with_help(alternative)
}
