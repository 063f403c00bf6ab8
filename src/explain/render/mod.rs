//! Renders narratives and tested fixes as text, output files, and report sections.

mod fixes;
mod json;
mod narrative;
mod not_stale;
mod terminal;
mod typical;

pub use fixes::{FixComparison, RejectedFix, TestedFix};
pub use narrative::RenderedNarrative;
pub(crate) use not_stale::{no_failed_flows_message, no_stale_reads_message};
pub use typical::TypicalNarrative;

use edgelag_experiment::Status;
use edgelag_report::charts::Chart;
use edgelag_report::text::format::csv_text;
use edgelag_report::{ReportPart, ResultFile, WHY_TABLE, csv};

use crate::analysis::{Example, LoadProblem, SelectionReason, TrialContext};
use crate::narrative::Narrative;

/// The output of `why`: examples from one trial and the fixes tested for them.
#[derive(Clone, Copy)]
pub struct WhyReport<'a> {
    /// The scenario name, taken from its file name.
    pub scenario: &'a str,
    pub trial_context: TrialContext<'a>,
    /// The examples to explain. All are the same `Example` variant.
    pub examples: &'a [Example],
    /// The failed threshold that is explained in place of any examples.
    pub load_problem: Option<&'a LoadProblem>,
    /// Fix results for the first example's namespace or flow, or `None` if no fixes were tested.
    pub fixes: Option<&'a FixComparison>,
}

impl WhyReport<'_> {
    fn narratives(&self) -> impl Iterator<Item = Narrative<'_>> {
        self.examples
            .iter()
            .map(|example| Narrative::new(self.trial_context.case, example))
    }

    /// Renders each example's narrative as text.
    pub fn rendered_narratives(&self) -> impl Iterator<Item = RenderedNarrative> {
        self.narratives().map(|narrative| narrative.render())
    }

    fn charts(&self) -> impl Iterator<Item = Chart> {
        self.narratives()
            .zip(1..)
            .map(|(narrative, number)| narrative.to_chart(format!("why-{number}")))
    }

    /// Renders the output files: a CSV table, one SVG chart per narrative, and the fix comparison
    /// chart.
    pub fn files(&self) -> Vec<ResultFile> {
        let mut files = vec![self.table()];
        let fixes_chart = self.fixes.and_then(|fixes| fixes.chart.clone());
        for chart in self.charts().chain(fixes_chart) {
            files.push((format!("{}.svg", chart.name), chart.to_svg().into_bytes()));
        }
        files
    }

    /// Builds one report section per narrative, followed by one for the fixes. Omits narrative
    /// charts that are already in `existing_charts`.
    pub fn parts(&self, existing_charts: &[Chart]) -> Vec<ReportPart> {
        let mut parts = Vec::from_iter(self.load_problem.map(|problem| ReportPart {
            title: problem.heading.clone(),
            lines: problem.sentences.clone(),
            ..ReportPart::default()
        }));
        for (narrative, chart) in self.rendered_narratives().zip(self.charts()) {
            let is_new = existing_charts.iter().all(|other| other.plot != chart.plot);
            parts.push(ReportPart {
                title: narrative.heading,
                lines: narrative.sentences,
                chart: is_new.then_some(chart),
                ..ReportPart::default()
            });
        }
        parts.extend(self.fixes.map(FixComparison::to_part));
        parts
    }

    /// Serializes the narratives and fixes as JSON.
    pub fn to_json(&self) -> String {
        json::json(self)
    }

    /// Builds the CSV table, with one row per line of text. Narratives come before fixes.
    fn table(&self) -> ResultFile {
        let case = self.trial_context.case;
        let mut rows = Vec::new();

        if let Some(problem) = self.load_problem {
            let row = TableRow::default();
            rows.push(row.cells(&case.label, "heading", &problem.heading));
            for sentence in &problem.sentences {
                rows.push(row.cells(&case.label, "sentence", sentence));
            }
        }
        for (position, (narrative, example)) in
            self.rendered_narratives().zip(self.examples).enumerate()
        {
            let row = TableRow {
                namespace: &case.namespaces[example.operation().namespace].name,
                pick: selection_label(example),
                number: Some(position + 1),
                ..TableRow::default()
            };
            rows.push(row.cells(&case.label, "heading", &narrative.heading));
            for sentence in &narrative.sentences {
                rows.push(row.cells(&case.label, "sentence", sentence));
            }
        }

        for line in self.fixes.iter().flat_map(|fixes| &fixes.summary.lines) {
            rows.push(TableRow::default().cells(&case.label, "summary", line));
        }
        for fix in self.fixes.iter().flat_map(|fixes| &fixes.tested) {
            let row = TableRow {
                status: fix.status,
                options: &fix.cli_flags().join(" "),
                ..TableRow::default()
            };
            rows.push(row.cells(&case.label, "fix", &fix.name));
        }
        csv(WHY_TABLE, rows)
    }
}

/// Returns a machine-readable label for the reason an example was selected.
fn selection_label(example: &Example) -> &'static str {
    match example {
        Example::FailedFlow(flow) => flow.flow().cause.name(),
        Example::LostUpdate(_) => "typical",
        Example::StaleRead(read) => match read.pick.reason {
            SelectionReason::Worst => "worst",
            SelectionReason::Typical => "typical",
            SelectionReason::ForCause(cause) => cause.name(),
            SelectionReason::Requested => "chosen",
            SelectionReason::Nearest => "nearest",
        },
    }
}

/// The CSV columns that tie a row to its example or fix.
#[derive(Clone, Copy, Default)]
struct TableRow<'a> {
    namespace: &'a str,
    pick: &'a str,
    number: Option<usize>,
    status: Option<Status>,
    options: &'a str,
}

impl TableRow<'_> {
    fn cells(&self, case: &str, kind: &str, sentence: &str) -> Vec<String> {
        vec![
            csv_text(case),
            csv_text(self.namespace),
            self.pick.to_owned(),
            self.number
                .map_or_else(String::new, |number| number.to_string()),
            kind.to_owned(),
            csv_text(sentence),
            self.status.map_or("", Status::name).to_owned(),
            // The usual apostrophe would open a quote in the shell that these are pasted into.
            match self.options {
                "" => String::new(),
                options => format!(" {options}"),
            },
        ]
    }
}
