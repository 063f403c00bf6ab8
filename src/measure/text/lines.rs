//! Tracks how many input lines were read or skipped, and why, so that data is never lost silently.

use std::fmt;

use edgelag_base::words::pluralize;

use super::excerpt;

/// The reason a parser skipped a line.
#[derive(Debug)]
pub(crate) enum SkipReason {
    /// The line is valid but irrelevant to edgelag. The string names the category, such as
    /// `other metrics`.
    Unneeded(&'static str),
    /// The line failed to parse, so a measurement may have been lost. The string describes the
    /// error.
    Unreadable(String),
}

impl SkipReason {
    pub(crate) fn unreadable(reason: impl fmt::Display) -> SkipReason {
        SkipReason::Unreadable(reason.to_string())
    }

    /// Creates an `Unreadable` reason for a malformed field. `expected` is a noun phrase such as
    /// `a date`.
    pub(crate) fn invalid(field: &str, expected: &str) -> SkipReason {
        SkipReason::Unreadable(format!("`{}` is not {expected}", excerpt(field)))
    }
}

/// A count of skipped lines in one category, with the first line as an example.
#[derive(Clone, Debug)]
struct SkippedLines {
    count: usize,
    /// 1-based line number.
    first_line_number: usize,
    first_excerpt: String,
    /// The reason for skipping the first line in this category.
    reason: String,
}

/// Counts of a file's read and skipped lines. Headers and blank lines count as read.
#[derive(Clone, Debug, Default)]
pub struct LineCount {
    read: usize,
    empty: usize,
    unreadable: Option<SkippedLines>,
    /// One entry per skip reason. Each format has only a few.
    unneeded: Vec<SkippedLines>,
}

impl LineCount {
    /// Counts every line as read, for formats whose parsing is all-or-nothing.
    pub(crate) fn all_read(text: &str) -> LineCount {
        LineCount {
            read: text.lines().count(),
            ..LineCount::default()
        }
    }

    /// Returns the number of lines read, including blank lines.
    pub fn read(&self) -> usize {
        self.read + self.empty
    }

    /// Returns the number of lines that failed to parse.
    pub fn unreadable(&self) -> usize {
        self.unreadable.as_ref().map_or(0, |lines| lines.count)
    }

    /// Returns the number of valid but irrelevant lines, such as lines for other metrics.
    pub fn unneeded(&self) -> usize {
        self.unneeded.iter().map(|lines| lines.count).sum()
    }

    fn total(&self) -> usize {
        self.read() + self.unreadable() + self.unneeded()
    }

    /// Returns the fraction of lines that failed to parse. The denominator excludes blank and
    /// unneeded lines, which would dilute the result.
    pub(crate) fn unreadable_fraction(&self) -> f64 {
        self.unreadable() as f64 / (self.read + self.unreadable()).max(1) as f64
    }

    /// Formats the counts as `200 lines` or `190 of 200 lines read`.
    pub(crate) fn summary(&self) -> String {
        let total = pluralize(self.total(), "line");
        if self.read() == self.total() {
            return total;
        }
        format!("{} of {total} read", self.read())
    }

    /// Formats the unreadable line count and the first error. Returns `None` if every line parsed.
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

    /// Yields one message per category of unneeded lines, giving the count and the first example.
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

/// Calls `read_line` on each non-blank line and counts the results.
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

/// Returns the leading non-blank lines, enough to detect the format even if some are corrupt.
pub(crate) fn sample_lines(text: &str) -> impl Iterator<Item = &str> + Clone {
    const SAMPLE_SIZE: usize = 200;

    let lines = text.lines().filter(|line| !line.trim().is_empty());
    lines.take(SAMPLE_SIZE)
}
