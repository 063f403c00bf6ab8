//! Renders fix test results as terminal text, table rows, and a report section.

use itertools::Itertools;
use serde::Serialize;

use edgelag_experiment::Status;
use edgelag_report::{Chart, ReportPart, RunSummary, SummaryTable, shell_quote};
use edgelag_scenario::text::escape;

const TITLE: &str = "Fixes";

/// A comparison of candidate fixes against the unmodified case.
#[derive(Clone, Debug)]
pub struct FixComparison {
    /// The tested fixes. The recommended fix comes first, and the rest are sorted by verdict and
    /// then by the metric they aim to improve.
    pub tested: Vec<TestedFix>,
    /// Fixes that were skipped because they make the scenario invalid or exceed the budget.
    pub rejected: Vec<RejectedFix>,
    /// The standard run summary, with extra columns for trade-offs.
    pub summary: RunSummary,
    /// A bar chart that compares the fixes on the metric they aim to improve.
    pub chart: Option<Chart>,
    /// The full results, in the format of `edgelag run --format json`.
    pub results: serde_json::Value,
}

/// A scenario change and its test result.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct TestedFix {
    /// A short description, such as `purge on each write` or `TTL 30 s`. Also used as the fix's
    /// case name in the results.
    pub name: String,
    /// The `--set` assignments that apply the fix. If the case is a variant, they affect only that
    /// variant.
    pub settings: Vec<String>,
    /// The verdict across all thresholds, or `None` if there are no thresholds.
    pub status: Option<Status>,
    /// True for the recommended fix, chosen by weighing effectiveness against side effects. A fix
    /// that fails a threshold or raises error rates is never recommended.
    pub is_best: bool,
}

impl TestedFix {
    /// Creates a fix from its settings and test result.
    #[doc(hidden)]
    pub fn new(name: String, settings: Vec<String>, status: Option<Status>, is_best: bool) -> Self {
        TestedFix {
            name,
            settings,
            status,
            is_best,
        }
    }

    /// Formats the settings as shell-quoted `--set` flags.
    pub(super) fn cli_flags(&self) -> Vec<String> {
        let flag = |setting: &String| format!("--set {}", shell_quote(&escape(setting)));
        self.settings.iter().map(flag).collect()
    }
}

/// A fix that could not be run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct RejectedFix {
    /// A short description of the fix. See [`TestedFix::name`].
    pub name: String,
    /// Why the fix was skipped: a scenario error, or a hint to raise `--effort`.
    pub reason: String,
}

impl FixComparison {
    /// Renders the summary and the flags that apply the fixes. Callers must not rewrap the output.
    pub fn to_text(&self) -> String {
        let mut text = format!("{TITLE}\n{}", self.summary.results_to_text());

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

    /// Formats each table row as a sentence, for layouts too narrow for a table.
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

    /// Returns the fixes that didn't fail a threshold, or every fix if they all failed.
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
