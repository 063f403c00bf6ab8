//! Tested fixes as text, as rows of a table, and as a part of the page.

use itertools::Itertools;
use serde::Serialize;

use edgelag_experiment::Status;
use edgelag_report::{Chart, ReportPart, RunSummary, SummaryTable, shell_quote};
use edgelag_scenario::text::escape;

const TITLE: &str = "Fixes";

/// The fixes for one target, run side by side with the unchanged case.
#[derive(Clone, Debug)]
pub struct FixComparison {
    /// The best fix comes first, then the others that pass, ordered by effect.
    pub tested: Vec<TestedFix>,
    /// Those that the scenario doesn't accept, or that exceed the budget.
    pub rejected: Vec<RejectedFix>,
    /// The ordinary summary of the comparison, with the trade-offs as further columns.
    pub summary: RunSummary,
    /// What each fix leaves of the target, as bars.
    pub chart: Option<Chart>,
    /// The results of the comparison, as `edgelag run --format json` prints them.
    pub results: serde_json::Value,
}

/// A scenario change and its test result.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct TestedFix {
    /// What is changed, in words: `purge on each write`, `TTL 30 s`. It is also the name of its
    /// case in the results.
    pub name: String,
    /// The assignments for `--set` that apply it; for a variant, to this variant only.
    pub settings: Vec<String>,
    /// Whether it passes all thresholds; `None` without any.
    pub status: Option<Status>,
    /// Whether it is the least disruptive fix that solves the problem. A fix that fails a threshold
    /// or causes errors never is.
    pub is_best: bool,
}

impl TestedFix {
    /// A fix with its verdict.
    #[doc(hidden)]
    pub fn new(name: String, settings: Vec<String>, status: Option<Status>, is_best: bool) -> Self {
        TestedFix {
            name,
            settings,
            status,
            is_best,
        }
    }

    /// Its settings as command-line flags.
    pub(super) fn cli_flags(&self) -> Vec<String> {
        let flag = |setting: &String| format!("--set {}", shell_quote(&escape(setting)));
        self.settings.iter().map(flag).collect()
    }
}

/// A fix that could not be run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct RejectedFix {
    /// As [`TestedFix::name`].
    pub name: String,
    /// The error that the scenario has with it.
    pub reason: String,
}

impl FixComparison {
    /// The summary, and the options that apply the fixes. Lines must not be broken any further.
    pub fn to_text(&self) -> String {
        let mut text = self.summary.results_to_text(TITLE);

        text.push('\n');
        for fix in self.suggested_fixes() {
            text += &format!("  {}\n", escape(&fix.name));
            for flag in fix.cli_flags() {
                text += &format!("    {flag}\n");
            }
        }
        for line in self.rejection_lines() {
            text += &textwrap::indent(&textwrap::fill(&line, 98), "  ");
            text.push('\n');
        }
        text
    }

    /// A sentence for each row of the table, for layouts that have no room for one.
    pub fn describe_rows(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for table in &self.summary.tables {
            for row in &table.rows {
                let cells = table.columns.iter().zip(&row.cells);
                let mut values =
                    cells
                        .filter(|(column, _)| !column.is_text)
                        .map(|(column, cell)| {
                            format!("{} {}", column.heading.to_lowercase(), cell.text)
                        });
                sentences.push(format!("{}: {}", row.name, values.join(", ")));
            }
        }
        sentences
    }

    pub(super) fn to_part(&self) -> ReportPart {
        let mut lines = self.summary.lines.clone();
        for fix in self.suggested_fixes() {
            lines.push(format!("{}: `{}`", fix.name, fix.cli_flags().join(" ")));
        }
        lines.extend(self.rejection_lines());

        ReportPart {
            title: TITLE.to_owned(),
            lines,
            table: self.summary.tables.first().map(SummaryTable::to_grid),
            chart: self.chart.clone(),
        }
    }

    /// The fixes that don't fail; all of them, if all do.
    fn suggested_fixes(&self) -> impl Iterator<Item = &TestedFix> {
        let fails = |fix: &TestedFix| fix.status == Some(Status::Fail);
        let all_fail = self.tested.iter().all(fails);
        self.tested
            .iter()
            .filter(move |fix| all_fail || !fails(fix))
    }

    fn rejection_lines(&self) -> impl Iterator<Item = String> {
        let line =
            |fix: &RejectedFix| escape(&format!("Not tested: {} ({})", fix.name, fix.reason));
        self.rejected.iter().map(line)
    }
}
