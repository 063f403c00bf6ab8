//! Decides what becomes of the trials that an earlier run has left in the folder.
//!
//! Those of the same cases are used. Others are set aside, so that a changed scenario can run at
//! once, and yet one mistaken command does not destroy hours of work: the earlier command finds
//! them again. Shards are results, not leftovers, so they are never set aside.

use edgelag_scenario::text::escape;

use super::journal::{Journal, JournalHeader, OpenedJournal, invalid_journal};
use crate::args::Shard;
use crate::failure::CliError;
use crate::folder::{Directory, EARLIER_JOURNAL, JOURNAL, UNFINISHED_JOURNAL};
use crate::output::{display_path, pluralize, print_message};

/// What to do with a file that has the name of the journal, but is none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ForeignFile {
    Refuse,
    Replace,
}

/// Opens the saved trials of the run that `header` describes, or creates an empty journal.
pub(super) fn open_journal(
    folder: &Directory,
    header: JournalHeader,
    foreign_file: ForeignFile,
) -> Result<Journal, CliError> {
    let io_error = &CliError::on_path("opening", folder.path().join(JOURNAL));
    let mut leftover = None;
    match Journal::open_to_write(folder).map_err(io_error)? {
        OpenedJournal::Invalid if foreign_file == ForeignFile::Refuse => {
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
                leftover = Some(set_aside_note(&journal, &difference));
            }
        }
    }

    let earlier_error = CliError::on_path("opening", folder.path().join(EARLIER_JOURNAL));
    let resumes_earlier = matches!(
        Journal::open_to_read(folder, EARLIER_JOURNAL).map_err(earlier_error)?,
        OpenedJournal::Trials(earlier) if difference(earlier.header(), &header).is_none()
    );
    if resumes_earlier {
        folder
            .rename(EARLIER_JOURNAL, UNFINISHED_JOURNAL)
            .map_err(io_error)?;
    }
    if let Some(note) = leftover {
        folder.rename(JOURNAL, EARLIER_JOURNAL).map_err(io_error)?;
        print_message(&note);
    }
    if resumes_earlier {
        folder
            .rename(UNFINISHED_JOURNAL, JOURNAL)
            .map_err(io_error)?;
        if let OpenedJournal::Trials(journal) = Journal::open_to_write(folder).map_err(io_error)? {
            return Ok(*journal);
        }
    }
    Journal::create(folder, header).map_err(io_error)
}

/// Why saved trials are of no use for the requested run; `None` if they are.
fn difference(saved: &JournalHeader, requested: &JournalHeader) -> Option<String> {
    if saved.version != requested.version {
        return Some(format!("of version {} of edgelag", escape(&saved.version)));
    }
    // The only shard of a run has all its trials.
    let part = |header: &JournalHeader| header.shard.filter(|shard| shard.count > 1);
    if part(saved) != part(requested) {
        return Some(match saved.shard {
            Some(Shard { number, count }) => format!("of shard {number} of {count}"),
            None => "of a run without shards".to_owned(),
        });
    }
    if saved.cases != requested.cases {
        return Some("of another scenario, seed or settings".to_owned());
    }
    None
}

fn set_aside_note(journal: &Journal, difference: &str) -> String {
    format!(
        "note: an interrupted run has left {} {difference}\n  = note: {} keeps them for `{}`, \
         until others are set aside",
        pluralize(journal.trial_count(), "trial"),
        display_path(&journal.folder().join(EARLIER_JOURNAL)),
        escape(&journal.header().command),
    )
}

fn other_shard(journal: &Journal, requested: &JournalHeader, difference: &str) -> CliError {
    CliError::user(format!(
        "{} contains {} {difference}\n  = note: they were written by `{}`\n  = note: this command \
         is `{}`\n  = help: rerun the first command to resume it\n  = help: or choose another \
         folder with --out, or delete the file to start again",
        display_path(&journal.path()),
        pluralize(journal.trial_count(), "trial"),
        escape(&journal.header().command),
        escape(&requested.command),
    ))
}
