//! Lays out the stories and the tested fixes as text, files, and parts of the report.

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

use crate::analysis::{Example, SelectionReason, TrialContext};
use crate::narrative::Narrative;

/// Examples from one trial, and their fixes.
#[derive(Clone, Copy)]
pub struct WhyReport<'a> {
    /// The scenario's name, as in its file name.
    pub scenario: &'a str,
    pub trial_context: TrialContext<'a>,
    /// All of one kind.
    pub examples: &'a [Example],
    /// The fixes for the first example's namespace or client, if they were tested.
    pub fixes: Option<&'a FixComparison>,
}

impl WhyReport<'_> {
    fn narratives(&self) -> impl Iterator<Item = Narrative<'_>> {
        self.examples
            .iter()
            .map(|example| Narrative::new(self.trial_context.case, example))
    }

    /// Yields the story of each example.
    pub fn rendered_narratives(&self) -> impl Iterator<Item = RenderedNarrative> {
        self.narratives().map(|narrative| narrative.render())
    }

    fn charts(&self) -> impl Iterator<Item = Chart> {
        self.narratives()
            .zip(1..)
            .map(|(narrative, number)| narrative.to_chart(format!("why-{number}")))
    }

    /// The table, a chart for each story, and that of the fixes.
    pub fn files(&self) -> Vec<ResultFile> {
        let mut files = vec![self.table()];
        let fixes_chart = self.fixes.and_then(|fixes| fixes.chart.clone());
        for chart in self.charts().chain(fixes_chart) {
            files.push((format!("{}.svg", chart.name), chart.to_svg().into_bytes()));
        }
        files
    }

    /// The parts of the page: each story, then the fixes. A story gets no second chart if it is
    /// among those that the page has `shown` already.
    pub fn parts(&self, existing_charts: &[Chart]) -> Vec<ReportPart> {
        let mut parts = Vec::new();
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

    /// The stories and the fixes as JSON.
    pub fn to_json(&self) -> String {
        json::json(self)
    }

    /// One row for each sentence: the stories, then the fixes.
    fn table(&self) -> ResultFile {
        let case = self.trial_context.case;
        let mut rows = Vec::new();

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

/// Says why an example was picked, in one word for programs.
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

/// What a row of the table is about.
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
            csv_text(self.options),
        ]
    }
}
