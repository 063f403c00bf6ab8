//! Words and draws what `why` found: the story of each stale read or failed flow with its chart,
//! and the tested fixes.

mod caches;
mod chart;
mod detour;
mod fixes;
mod flow_context;
mod flow_sentences;
mod heading;
mod json;
mod losses;
mod not_stale;
mod read_context;
mod replicas;
mod sentences;
mod terminal;
mod typical;

pub use fixes::{FixComparison, RejectedFix, TestedFix};
pub(crate) use not_stale::{without_failed_flows, without_stale_reads};
pub use typical::TypicalStory;

use edgelag_experiment::Status;
use edgelag_report::charts::Chart;
use edgelag_report::text::format::csv_text;
use edgelag_report::text::names::city;
use edgelag_report::{Part, ResultFile, WHY_TABLE, csv};

use crate::analysis::{Explanation, FlowExplanation, TrialContext};
use flow_context::FlowContext;
use read_context::{ReadContext, format_time};

/// Some stale reads or failed flows of one trial, and the fixes for all.
#[derive(Clone, Copy)]
pub struct Why<'a> {
    /// The scenario's name, as in its file name.
    pub scenario: &'a str,
    pub trial_context: TrialContext<'a>,
    /// The explained reads.
    pub reads: &'a [Explanation],
    /// The explained flows; empty if reads are explained.
    pub flows: &'a [FlowExplanation],
    /// The fixes for the namespace of the first read, or for the client of the first flow, if
    /// they were tested.
    pub fixes: Option<&'a FixComparison>,
}

/// What happened to one read or flow. Names are as in the scenario, not escaped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Story {
    /// Identifies the read and says how stale it was, or the flow and why it failed.
    pub heading: String,
    /// The events, in order of time.
    pub sentences: Vec<String>,
}

impl Why<'_> {
    /// The story of a read of the trial.
    pub fn story(&self, read: &Explanation) -> Story {
        let context = ReadContext::new(self.trial_context.case, &read.facts);
        Story {
            heading: heading::heading(&context, read.pick),
            sentences: sentences::sentences(&context, &read.elsewhere),
        }
    }

    /// The chart of a read of the trial, as SVG.
    pub fn diagram(&self, read: &Explanation) -> String {
        self.chart(read, 1).to_svg()
    }

    /// `number` counts the explained reads from 1.
    fn chart(&self, read: &Explanation, number: usize) -> Chart {
        let context = ReadContext::new(self.trial_context.case, &read.facts);
        let subtitle = format!(
            "The read in {} at {}, key {}{}, to scale",
            city(&context.case.locations[read.facts.read.location]),
            format_time(read.facts.read.begun),
            context.key_name(),
            context.of_namespace()
        );
        chart::chart(&context, format!("why-{number}"), subtitle)
    }

    /// The story of a flow of the trial.
    pub fn flow_story(&self, flow: &FlowExplanation) -> Story {
        let context = FlowContext::new(self.trial_context.case, flow);
        Story {
            heading: flow_sentences::heading(&context),
            sentences: flow_sentences::sentences(&context),
        }
    }

    /// `number` counts the explained flows from 1.
    fn flow_chart(&self, flow: &FlowExplanation, number: usize) -> Chart {
        let context = FlowContext::new(self.trial_context.case, flow);
        let subtitle = format!(
            "The flow of {} at {}, to scale",
            context.spec().name,
            format_time(flow.flow().first().begun)
        );
        chart::flow::chart(&context, format!("why-{number}"), subtitle)
    }

    /// The story of each explained flow or read.
    fn stories(&self) -> impl Iterator<Item = Story> {
        let of_flows = self.flows.iter().map(|flow| self.flow_story(flow));
        of_flows.chain(self.reads.iter().map(|read| self.story(read)))
    }

    /// The chart of each story.
    pub fn charts(&self) -> Vec<Chart> {
        let mut charts = Vec::new();
        for flow in self.flows {
            charts.push(self.flow_chart(flow, charts.len() + 1));
        }
        for read in self.reads {
            charts.push(self.chart(read, charts.len() + 1));
        }
        charts
    }

    /// The table, a chart for each story, and that of the fixes.
    pub fn files(&self) -> Vec<ResultFile> {
        let mut files = vec![self.table()];
        let of_fixes = self.fixes.and_then(|it| it.chart.clone());
        for chart in self.charts().into_iter().chain(of_fixes) {
            files.push((format!("{}.svg", chart.name), chart.to_svg().into_bytes()));
        }
        files
    }

    /// The parts of the page: the fixes, then each story. A story gets no second chart if it is
    /// among those that the page has `shown` already.
    pub fn parts(&self, shown: &[Chart]) -> Vec<Part> {
        let mut parts = Vec::from_iter(self.fixes.map(FixComparison::to_part));
        for (story, chart) in self.stories().zip(self.charts()) {
            let is_new = shown.iter().all(|other| other.plot != chart.plot);
            parts.push(Part {
                title: story.heading,
                lines: story.sentences,
                chart: is_new.then_some(chart),
                ..Part::default()
            });
        }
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

        let of_flows = self
            .flows
            .iter()
            .map(FlowExplanation::flow)
            .map(|flow| (flow.last().namespace, flow.cause.name()));
        let of_reads = self
            .reads
            .iter()
            .map(|read| (read.facts.read.namespace, heading::pick_name(read.pick)));
        let subjects = of_flows.chain(of_reads);

        for (position, (story, (namespace, pick))) in self.stories().zip(subjects).enumerate() {
            let of_story = TableRow {
                namespace: &case.namespaces[namespace].name,
                pick,
                number: Some(position + 1),
                ..TableRow::default()
            };
            rows.push(of_story.cells(&case.label, "heading", &story.heading));
            for sentence in &story.sentences {
                rows.push(of_story.cells(&case.label, "sentence", sentence));
            }
        }

        for line in self.fixes.iter().flat_map(|it| &it.summary.lines) {
            rows.push(TableRow::default().cells(&case.label, "summary", line));
        }
        for fix in self.fixes.iter().flat_map(|it| &it.tested) {
            let of_fix = TableRow {
                status: fix.status,
                options: &fix.options().join(" "),
                ..TableRow::default()
            };
            rows.push(of_fix.cells(&case.label, "fix", &fix.name));
        }
        csv(WHY_TABLE, rows)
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
