//! Accounts for each line of a file: it is read, or skipped for a reason.

use std::fmt;

use edgelag_base::words::pluralize;

use super::excerpt;

/// Why a line adds nothing to the measurements.
#[derive(Debug)]
pub(crate) enum SkipReason {
    /// The line is understood, and has nothing that edgelag needs. The text says what such lines
    /// are: `other metrics`.
    Unneeded(&'static str),
    /// The line may contain a measurement that is now missing. The text says what is wrong.
    Unreadable(String),
}

impl SkipReason {
    pub(crate) fn unreadable(reason: impl fmt::Display) -> SkipReason {
        SkipReason::Unreadable(reason.to_string())
    }

    /// A field is not what the format has there, such as `a date`.
    pub(crate) fn invalid(field: &str, expected: &str) -> SkipReason {
        SkipReason::Unreadable(format!("`{}` is not {expected}", excerpt(field)))
    }
}

/// Lines that were skipped for the same kind of reason.
#[derive(Clone, Debug)]
struct SkippedLines {
    count: usize,
    /// The number of the first one, from 1.
    first_line_number: usize,
    first_excerpt: String,
    /// Why the first one was skipped.
    reason: String,
}

/// What became of the lines of a file. Headers and empty lines count as read.
#[derive(Clone, Debug, Default)]
pub struct LineCount {
    read: usize,
    empty: usize,
    unreadable: Option<SkippedLines>,
    /// One entry for each of the few reasons of a format.
    unneeded: Vec<SkippedLines>,
}

impl LineCount {
    /// For a format that is read as a whole, or not at all.
    pub(crate) fn all_read(text: &str) -> LineCount {
        LineCount {
            read: text.lines().count(),
            ..LineCount::default()
        }
    }

    /// The number of lines that were read.
    pub fn read(&self) -> usize {
        self.read + self.empty
    }

    /// The number of lines that could not be read.
    pub fn unreadable(&self) -> usize {
        self.unreadable.as_ref().map_or(0, |lines| lines.count)
    }

    /// The number of lines that are understood but not needed, such as those of other metrics.
    pub fn unneeded(&self) -> usize {
        self.unneeded.iter().map(|lines| lines.count).sum()
    }

    fn total(&self) -> usize {
        self.read() + self.unreadable() + self.unneeded()
    }

    /// The share of the unreadable lines among all that can have measurements. Empty and unneeded
    /// lines do not dilute it.
    pub(crate) fn unreadable_fraction(&self) -> f64 {
        self.unreadable() as f64 / (self.read + self.unreadable()).max(1) as f64
    }

    /// `200 lines`, or `190 of 200 lines read`.
    pub(crate) fn summary(&self) -> String {
        let total = pluralize(self.total(), "line");
        if self.read() == self.total() {
            return total;
        }
        format!("{} of {total} read", self.read())
    }

    /// How many lines are unreadable, with the first example; `None` if there is none.
    pub(crate) fn describe_unreadable(&self) -> Option<String> {
        let lines = self.unreadable.as_ref()?;
        Some(format!(
            "{} of {} cannot be read; in line {} (`{}`), {}",
            lines.count,
            pluralize(self.total(), "line"),
            lines.first_line_number,
            lines.first_excerpt,
            lines.reason
        ))
    }

    /// For each kind of unneeded lines: how many there are, with the first example.
    pub(crate) fn describe_unneeded(&self) -> impl Iterator<Item = String> {
        self.unneeded.iter().map(|lines| {
            format!(
                "skipped {} with {}, such as line {}: `{}`",
                pluralize(lines.count, "line"),
                lines.reason,
                lines.first_line_number,
                lines.first_excerpt
            )
        })
    }

    fn skip(&mut self, number: usize, line: &str, skip: SkipReason) {
        let first = |reason| SkippedLines {
            count: 1,
            first_line_number: number,
            first_excerpt: excerpt(line),
            reason,
        };

        match skip {
            SkipReason::Unreadable(reason) => match &mut self.unreadable {
                Some(lines) => lines.count += 1,
                None => self.unreadable = Some(first(reason)),
            },
            SkipReason::Unneeded(reason) => {
                let mut kinds = self.unneeded.iter_mut();
                match kinds.find(|lines| lines.reason == reason) {
                    Some(lines) => lines.count += 1,
                    None => self.unneeded.push(first(reason.to_owned())),
                }
            }
        }
    }
}

/// Gives each line that is not empty to `read_line`, and counts what became of it.
pub(crate) fn read_lines<'t>(
    text: &'t str,
    mut read_line: impl FnMut(&'t str) -> Result<(), SkipReason>,
) -> LineCount {
    let mut count = LineCount::default();
    for (index, line) in text.lines().enumerate() {
        if line.trim().is_empty() {
            count.empty += 1;
            continue;
        }

        match read_line(line) {
            Ok(()) => count.read += 1,
            Err(skip) => count.skip(index + 1, line, skip),
        }
    }
    count
}

/// The first lines that are not empty. They show the format even if some are damaged.
pub(crate) fn sample_lines(text: &str) -> impl Iterator<Item = &str> + Clone {
    const SAMPLE_SIZE: usize = 200;

    let lines = text.lines().filter(|line| !line.trim().is_empty());
    lines.take(SAMPLE_SIZE)
}
