//! Decides what becomes of the trials that an earlier run has left in the folder.
//!
//! Those of the same cases are used. Others are set aside, so that a changed scenario can run at
//! once, and yet one mistaken command does not destroy hours of work: the earlier command finds
//! them again. Shards are results, not leftovers, so they are never set aside.
//!
//! Files are only renamed, and each name that they get is one that the next run looks for. So a
//! crash between any two steps loses no trial.

use std::io;

use edgelag_scenario::text::escape;

use super::journal::{Journal, JournalHeader, OpenedJournal, invalid_journal};
use crate::args::Shard;
use crate::failure::CliError;
use crate::folder::{
    Directory, EARLIER_JOURNAL, ForeignFiles, JOURNAL, Origin, SWAPPED_JOURNAL, check_replaceable,
};
use crate::output::{display_path, pluralize, print_message};

/// Opens the saved trials of the run that `header` describes, or creates an empty journal.
pub(super) fn open_journal(
    folder: &Directory,
    header: JournalHeader,
    foreign_files: ForeignFiles,
) -> Result<Journal, CliError> {
    let io_error = &CliError::on_path("opening", folder.path().join(JOURNAL));
    recover_from_swap(folder).map_err(io_error)?;

    let mut leftover_note = None;
    match Journal::open_to_write(folder).map_err(io_error)? {
        OpenedJournal::Invalid if foreign_files == ForeignFiles::Refuse => {
            return Err(invalid_journal(folder, "or replace it with --force"));
        }
        OpenedJournal::Invalid | OpenedJournal::Nothing => {}
        OpenedJournal::Trials(journal) => {
            let Some(difference) = difference(journal.header(), &header) else {
                return Ok(*journal);
            };
            if journal.header().shard.is_some() {
                return Err(other_shard(&journal, &header, &difference));
            }
            if journal.trial_count() > 0 {
                leftover_note = Some(set_aside_note(&journal, &difference));
            }
        }
    }

    let earlier_path = folder.path().join(EARLIER_JOURNAL);
    let earlier = Journal::open_to_read(folder, EARLIER_JOURNAL)
        .map_err(CliError::on_path("opening", &earlier_path))?;
    let resumes_earlier = match earlier {
        OpenedJournal::Trials(earlier) => difference(earlier.header(), &header).is_none(),
        OpenedJournal::Invalid if leftover_note.is_some() => {
            check_replaceable(&earlier_path, Origin::Unknown, foreign_files)?;
            false
        }
        OpenedJournal::Invalid | OpenedJournal::Nothing => false,
    };

    let renamed = match (&leftover_note, resumes_earlier) {
        (Some(_), true) => swap_journals(folder),
        (Some(_), false) => folder.rename(JOURNAL, EARLIER_JOURNAL),
        (None, true) => folder.rename(EARLIER_JOURNAL, JOURNAL),
        (None, false) => Ok(()),
    };
    renamed.map_err(io_error)?;
    if let Some(note) = leftover_note {
        print_message(&note);
    }

    if resumes_earlier
        && let OpenedJournal::Trials(journal) = Journal::open_to_write(folder).map_err(io_error)?
    {
        return Ok(*journal);
    }
    Journal::create(folder, header).map_err(io_error)
}

/// Exchanges the journal and the earlier one. Between the steps, one of their two names is free.
fn swap_journals(folder: &Directory) -> io::Result<()> {
    folder.rename(EARLIER_JOURNAL, SWAPPED_JOURNAL)?;
    folder.rename(JOURNAL, EARLIER_JOURNAL)?;
    folder.rename(SWAPPED_JOURNAL, JOURNAL)
}

/// If a crash has interrupted [`swap_journals`], gives the file in between the name that is free.
fn recover_from_swap(folder: &Directory) -> io::Result<()> {
    if !folder.contains(SWAPPED_JOURNAL)? {
        return Ok(());
    }

    for name in [JOURNAL, EARLIER_JOURNAL] {
        if !folder.contains(name)? {
            return folder.rename(SWAPPED_JOURNAL, name);
        }
    }
    Ok(())
}

/// Why saved trials are of no use for the requested run; `None` if they are.
fn difference(saved: &JournalHeader, requested: &JournalHeader) -> Option<String> {
    if saved.version != requested.version {
        return Some(format!("from edgelag {}", escape(&saved.version)));
    }
    // The only shard of a run has all its trials.
    let part = |header: &JournalHeader| header.shard.filter(|shard| shard.count > 1);
    if part(saved) != part(requested) {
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

fn set_aside_note(journal: &Journal, difference: &str) -> String {
    format!(
        "note: an interrupted run left {} {difference}\n  = note: {} keeps them for `{}`, \
         until others are set aside",
        pluralize(journal.trial_count(), "trial"),
        display_path(&journal.folder().join(EARLIER_JOURNAL)),
        escape(&journal.header().command),
    )
}

fn other_shard(journal: &Journal, requested: &JournalHeader, difference: &str) -> CliError {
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
    .with_help("or choose another folder with --out, or delete the file to start again")
}
