//! Words and draws what `why` found: the ranking of remedies, and the story of each stale read or
//! broken flow with its chart.

mod caches;
mod chart;
mod detour;
mod flow_context;
mod flow_sentences;
mod heading;
mod json;
mod losses;
mod not_stale;
mod read_context;
mod remedies;
mod replicas;
mod sentences;
mod terminal;
mod typical;

pub(crate) use not_stale::{without_broken_flows, without_stale_reads};
pub use remedies::label as remedy_label;
pub use typical::TypicalStory;

use edgelag_report::charts::Chart;
use edgelag_report::text::format::csv_text;
use edgelag_report::text::names::city;
use edgelag_report::{Part, ResultFile, WHY_TABLE, csv};

use crate::analysis::{Effect, Explanation, FlowExplanation, Ranking, TrialContext};
use flow_context::FlowContext;
use read_context::{ReadContext, format_time};

/// The title of the part of the page that has the remedies.
const REMEDIES_TITLE: &str = "Remedies for stale reads";
const FLOW_REMEDIES_TITLE: &str = "Remedies for broken flows";
/// For the page, which has the same figures from the run.
const OWN_TRIALS: &str =
    "This section rests on trials of its own, so its figures can differ a little from a run's.";

/// Some stale reads or broken flows of one trial, and the remedies for all.
#[derive(Clone, Copy)]
pub struct Why<'a> {
    /// The scenario's name, as in its file name.
    pub scenario: &'a str,
    pub trial_context: TrialContext<'a>,
    /// The explained reads.
    pub reads: &'a [Explanation],
    /// The explained flows; empty if reads are explained.
    pub flows: &'a [FlowExplanation],
    /// The remedies for the namespace of the first read, or for the client of the first flow, if
    /// they were tested.
    pub remedies: Option<&'a Ranking>,
}

/// What happened to one read or flow. Names are as in the scenario, not escaped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Story {
    /// Identifies the read and says how stale it was, or the flow and why it broke.
    pub heading: String,
    /// The events, in order of time.
    pub sentences: Vec<String>,
}

/// A sentence about one tested remedy, or about those that were left out.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RemedyLine {
    /// For a tested remedy, it ends with `options` in parentheses.
    pub text: String,
    /// The effect of a tested remedy.
    pub(crate) effect: Option<Effect>,
    /// Whether the remedy helps, and is something that one can set.
    pub is_recommended: bool,
    /// The `--set` options that apply the remedy.
    pub(crate) options: String,
}

impl Why<'_> {
    /// The share of stale reads and the best remedy; `None` if remedies were not tested.
    pub fn verdict(&self) -> Option<String> {
        Some(remedies::verdict(self.trial_context.case, self.remedies?))
    }

    /// A sentence for each tested remedy, the best first, and then for what was left out.
    pub fn remedy_lines(&self) -> Vec<RemedyLine> {
        let Some(ranking) = self.remedies else {
            return Vec::new();
        };

        let mut lines = Vec::new();
        for tested in &ranking.tested {
            lines.push(RemedyLine {
                text: remedies::sentence(tested, ranking.main_figure()),
                effect: Some(tested.effect),
                is_recommended: tested.is_recommended(),
                options: remedies::set_options(&tested.settings),
            });
        }
        for text in remedies::left_out(ranking) {
            lines.push(RemedyLine {
                text,
                effect: None,
                is_recommended: false,
                options: String::new(),
            });
        }
        lines
    }

    /// What an application can do about the caches of a service; empty for other systems, and if
    /// remedies were not tested.
    pub fn advice(&self) -> Vec<String> {
        let (Some(ranking), Some(read)) = (self.remedies, self.reads.first()) else {
            return Vec::new();
        };
        let Some(namespace) = ranking.target.namespace() else {
            return Vec::new();
        };
        remedies::advice(
            &self.trial_context.case.namespaces[namespace],
            read.facts.cause,
        )
    }

    /// The story of a read of the trial.
    pub fn story(&self, read: &Explanation) -> Story {
        let context = ReadContext::of(self.trial_context.case, &read.facts);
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
        let context = ReadContext::of(self.trial_context.case, &read.facts);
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
        let context = FlowContext::of(self.trial_context.case, flow);
        Story {
            heading: flow_sentences::heading(&context),
            sentences: flow_sentences::sentences(&context),
        }
    }

    /// `number` counts the explained flows from 1.
    fn flow_chart(&self, flow: &FlowExplanation, number: usize) -> Chart {
        let context = FlowContext::of(self.trial_context.case, flow);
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

    /// The table, and a chart for each story.
    pub fn files(&self) -> Vec<ResultFile> {
        let mut files = vec![self.table()];
        for chart in self.charts() {
            files.push((format!("{}.svg", chart.name), chart.to_svg().into_bytes()));
        }
        files
    }

    /// The parts of the page: each story, and the remedies. A story gets no second chart if it is
    /// among those that the page has `shown` already.
    pub fn parts(&self, shown: &[Chart]) -> Vec<Part> {
        let mut parts = Vec::new();
        for (story, chart) in self.stories().zip(self.charts()) {
            let is_new = shown.iter().all(|other| other.plot != chart.plot);
            parts.push(Part {
                title: story.heading,
                lines: story.sentences,
                chart: is_new.then_some(chart),
                ..Part::default()
            });
        }

        // The remedies for a flow refer to its steps, so they follow its story.
        if let Some(remedies) = self.remedies_part() {
            parts.insert(self.flows.len(), remedies);
        }
        parts
    }

    fn remedies_part(&self) -> Option<Part> {
        let mut lines = vec![self.verdict()?];
        for line in self.remedy_lines() {
            let mark = if line.is_recommended { "✓ " } else { "" };
            let text = line.text.replace(
                &format!("({})", line.options),
                &format!("(`{}`)", line.options),
            );
            lines.push(format!("{mark}{text}"));
        }
        if let Some(basis) = self.remedies.and_then(remedies::basis) {
            lines.push(format!("{basis} {OWN_TRIALS}"));
        }
        lines.extend(self.advice());

        let title = match self.flows {
            [] => REMEDIES_TITLE,
            _ => FLOW_REMEDIES_TITLE,
        };
        Some(Part {
            title: title.to_owned(),
            lines,
            ..Part::default()
        })
    }

    /// The remedies and the stories as JSON.
    pub fn to_json(&self) -> String {
        json::json(self)
    }

    /// One row for each sentence: the stories, then the remedies.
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

        if let Some(ranking) = self.remedies {
            let namespace = ranking.target.namespace();
            let of_all = TableRow {
                namespace: namespace.map_or("", |namespace| &case.namespaces[namespace].name),
                ..TableRow::default()
            };
            rows.push(of_all.cells(
                &case.label,
                "verdict",
                &remedies::verdict(self.trial_context.case, ranking),
            ));
            for line in self.remedy_lines() {
                let of_remedy = TableRow {
                    effect: line.effect,
                    options: &line.options,
                    ..of_all
                };
                rows.push(of_remedy.cells(&case.label, "remedy", &line.text));
            }
            for advice in self.advice() {
                rows.push(of_all.cells(&case.label, "advice", &advice));
            }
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
    effect: Option<Effect>,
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
            self.effect.map_or("", Effect::name).to_owned(),
            csv_text(self.options),
        ]
    }
}
