//! Writes the headline: one sentence that answers the scenario's question, and one that explains it or
//! gives the next metric.
//!
//! The verdict comes first, if the run has one. The rest follows the order of `topics`. Each measured
//! number is quoted from a cell of the matrix, and the table keeps the cells that were quoted.

use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_experiment::MetricValue;
use edgelag_model::case::{MetricKey, MetricName, MetricSelector, OpLabel, Polarity};

use super::DecidedRun;
use super::claims::Claim;
use super::derived::Derived;
use super::labels::counts_events;
use super::matrix::{Axis, CellId, MetricMatrix};
use super::rows::MetricRole;
use super::text::list;
use super::topics::{self, Topic};
use crate::text::format::capitalized;
use crate::text::numbers::{UNCERTAIN, is_uncertain};

const MAX_LINES: usize = 2;

/// Writes sentences about a matrix, and remembers which cells they mention.
pub(super) struct Writer<'m> {
    pub(super) run: &'m DecidedRun<'m>,
    pub(super) matrix: &'m MetricMatrix<'m>,
    pub(super) quoted: Vec<CellId>,
}

impl<'m> Writer<'m> {
    pub(super) fn new(run: &'m DecidedRun, matrix: &'m MetricMatrix) -> Writer<'m> {
        Writer {
            run,
            matrix,
            quoted: Vec::new(),
        }
    }

    pub(super) fn headline(&mut self) -> Vec<String> {
        let mut lines = self.verdict();
        // Without a verdict, a doubt about the model follows the result that it qualifies.
        let caveat = self
            .run
            .decision
            .verdict
            .is_none()
            .then(|| self.caveat())
            .flatten();
        let room = MAX_LINES - usize::from(caveat.is_some());
        lines.truncate(room);

        let mut topics = topics::ranked(self.run, self.matrix, &self.matrix.contenders(self.run));
        if !lines.is_empty() {
            topics.retain(Topic::stands_out);
        }
        for topic in topics {
            if lines.len() < room && !self.has_quoted(topic.cells[0]) {
                lines.push(capitalized(&self.describe_topic(&topic)));
            }
        }
        lines.extend(caveat);
        if lines.is_empty() {
            lines.push("No results: no operation started after the warm-up".to_owned());
        }
        lines
    }

    /// Formats the values in `cells` as one number or range, and marks them as quoted.
    pub(super) fn quote(&mut self, cells: &[CellId]) -> String {
        // A range quotes only its ends.
        let by_badness =
            |a: &&CellId, b: &&CellId| self.matrix.cell(**a).cmp_badness(self.matrix.cell(**b));
        let ends = cells.iter().minmax_by(by_badness).into_option();
        self.quoted
            .extend(ends.into_iter().flat_map(|(&best, &worst)| [best, worst]));

        let metric = self.matrix.cell(cells[0]).selector.metric;
        let values = cells.iter().filter_map(|&id| self.value(id));
        let text = self.run.range_text(metric, values.clone());
        match values.exactly_one() {
            Ok(value)
                if is_uncertain(metric, value) && self.matrix.cell(cells[0]).status.is_none() =>
            {
                format!("{UNCERTAIN}{text}")
            }
            _ => text,
        }
    }

    /// Returns true if an earlier line quotes the same measurement, perhaps from another row.
    fn has_quoted(&self, id: CellId) -> bool {
        let measurement = |id: CellId| {
            let metric = self.matrix.cell(id).selector.metric;
            (
                metric.name,
                id.entry,
                self.value(id).map(MetricValue::value),
            )
        };
        self.quoted
            .iter()
            .any(|&other| measurement(other) == measurement(id))
    }

    fn value(&self, id: CellId) -> Option<&'m MetricValue> {
        self.matrix.cell(id).value.as_ref().ok()
    }

    /// Puts a cell into words. Reads and writes that are down alike make one claim.
    fn claim(&self, id: CellId) -> Option<Claim> {
        let mut claim = self.own_claim(id)?;
        if self.twin_outage(id).is_some() {
            let (_, rest) = claim.before.split_once(' ')?;
            claim.before = format!("reads and writes {rest}");
        }
        Some(claim)
    }

    fn own_claim(&self, id: CellId) -> Option<Claim> {
        let case = self.matrix.entries[id.entry].case;
        let (series, value) = (&self.matrix.series[id.series], self.value(id)?);

        // If a topic's worst cell is zero, so are the others, and the claim can cover them all.
        let selector = if value.value() == 0.0
            && series.role == MetricRole::Default
            && counts_events(series.metric())
        {
            &topics::subject(series)
        } else {
            &self.matrix.cell(id).selector
        };
        Some(Claim::new(self.run, case, selector, value))
    }

    /// Describes a topic's worst value, and then what to compare it with.
    fn describe_topic(&mut self, topic: &Topic) -> String {
        let worst = topic.cells[0];
        match self.matrix.axis {
            Axis::Cases => self.describe_cases(topic),
            Axis::Phases => self.describe_phases(topic),
            Axis::Namespaces if topic.differs => {
                let best = self.best_cells(topic);
                let names = best
                    .iter()
                    .map(|id| self.matrix.entries[id.entry].name.clone());
                let names = list(&names.collect_vec());
                let text = self.describe(&[worst]) + &self.cause(worst);
                format!("{text}; {} in {names}", self.quote_in_words(&best))
            }
            Axis::Single | Axis::Namespaces => self.describe(&[worst]) + &self.cause(worst),
        }
    }

    /// Returns the cells that tie for a topic's best value.
    fn best_cells(&self, topic: &Topic) -> Vec<CellId> {
        let best = self.matrix.cell(topic.cells[topic.cells.len() - 1]);
        let cells = topic.cells.iter().copied();
        cells
            .filter(|&id| self.matrix.cell(id).is_similar_to(best))
            .collect()
    }

    /// Compares a topic's worst cases with its best.
    fn describe_cases(&mut self, topic: &Topic) -> String {
        let (matrix, names) = (self.matrix, &self.run.names);
        let cases = |cells: &[CellId]| {
            names.alternatives(&cells.iter().map(|id| id.entry).sorted().collect_vec())
        };

        let worst = topic.cells[0];
        let (alike, mut best): (Vec<_>, Vec<_>) = topic.cells.iter().partition(|&&id| {
            let is_close = !topic.differs || matrix.cell(id).is_similar_to(matrix.cell(worst));
            is_close && self.claim(id) == self.claim(worst)
        });
        let mut text = match (alike.len(), matrix.entries.len()) {
            (2, 2) => "in both cases, ".to_owned(),
            (count @ 3.., total) if count == total => "in all cases, ".to_owned(),
            _ => format!("with {}, ", cases(&alike)),
        };
        text += &self.describe(&alike);
        text += &self.cause(worst);

        if topic.differs {
            let tied = self.best_cells(topic);
            best.retain(|id| tied.contains(id));
        }
        let Some(&other) = best.last() else {
            return text;
        };

        // A bare value is enough if it's zero, or if the first clause says what it measures.
        let is_zero = self.value(other).is_some_and(|value| value.value() == 0.0);
        let is_parallel = topic.differs
            && best.iter().all(|id| id.series == worst.series)
            && self.claim(worst).is_some_and(|claim| claim.after.is_some());
        if is_zero && counts_events(topic.series.metric()) || is_parallel {
            return format!(
                "{text}; {} with {}",
                self.quote_in_words(&best),
                cases(&best)
            );
        }
        best.retain(|&id| self.claim(id) == self.claim(other));
        format!("{text}; with {}, {}", cases(&best), self.describe(&best))
    }

    /// Compares a topic's worst phase with normal operation.
    fn describe_phases(&mut self, topic: &Topic) -> String {
        let (worst, metric) = (topic.cells[0], topic.series.metric());
        let mut cells = topic.cells.iter().copied();
        let normal =
            cells.find(|&id| id.entry == 0 && self.matrix.cell(id).selector.metric == metric);
        let is_zero = |id| self.value(id).is_some_and(|it| it.value() == 0.0);

        match normal.filter(|&id| topic.cells.len() > 1 && !(is_zero(id) && counts_events(metric)))
        {
            None => self.describe(&[worst]) + &self.cause(worst),
            Some(normal) if !topic.differs => {
                self.describe(&[normal]) + ", and no phase is clearly worse" + &self.cause(normal)
            }
            Some(normal) => {
                let direction = match metric.polarity() {
                    Polarity::Higher => "down",
                    Polarity::Lower | Polarity::Neither => "up",
                };
                let (text, normal) = (self.describe(&[worst]), self.quote(&[normal]));
                format!("{text}, {direction} from {normal}{}", self.cause(worst))
            }
        }
    }

    /// Like [`Writer::quote`], but puts a zero into words.
    pub(super) fn quote_in_words(&mut self, cells: &[CellId]) -> String {
        let text = self.quote(cells);
        let metric = self.matrix.cell(cells[0]).selector.metric;
        let values = cells.iter().filter_map(|&id| self.value(id)).collect_vec();

        if !counts_events(metric) || values.iter().any(|value| value.value() > 0.0) {
            text
        } else if values.iter().all(|value| value.is_guaranteed) {
            "never".to_owned()
        } else {
            "none seen".to_owned()
        }
    }

    /// States the values in `cells`, which all support the same claim.
    fn describe(&mut self, cells: &[CellId]) -> String {
        let id = cells[0];
        let Some(claim) = self.claim(id) else {
            return String::new();
        };

        let twins = cells.iter().filter_map(|&id| self.twin_outage(id));
        let cells = cells.iter().copied().chain(twins).collect_vec();

        let mut text = claim.with_value(&self.quote(&cells));
        let is_one_entry = cells.iter().all(|other| other.entry == id.entry);
        if is_one_entry {
            text += &self.aside(id);
            text += &self.extent(&cells);
        }
        text
    }

    fn cause(&self, id: CellId) -> String {
        let case = self.matrix.entries[id.entry].case;
        let selector = &self.matrix.cell(id).selector;
        let cause = self
            .value(id)
            .and_then(|value| self.run.cause(case, selector, value));
        cause.map_or_else(String::new, |cause| format!(" (cause: {cause})"))
    }

    /// Finds the cell of another metric for the same entry, namespace, and locations as `id`.
    fn sibling(&self, id: CellId, metric: MetricKey) -> Option<CellId> {
        let selector = MetricSelector {
            metric,
            ..self.matrix.series[id.series].selector.clone()
        };
        let section = self.matrix.series[id.series].section;
        let mut all = self.matrix.series.iter();
        let sibling = CellId {
            series: all.position(|it| it.selector == selector && it.section == section)?,
            ..id
        };
        (self.value(sibling)?.value() > 0.0).then_some(sibling)
    }

    fn twin_outage(&self, id: CellId) -> Option<CellId> {
        let metric = self.matrix.cell(id).selector.metric;
        let op = match (metric.name, metric.op) {
            (MetricName::LongestOutage, OpLabel::READ) => OpLabel::WRITE,
            (MetricName::LongestOutage, OpLabel::WRITE) => OpLabel::READ,
            _ => return None,
        };
        let twin = self.sibling(id, metric.with_op(op))?;

        let without_requests = |id| {
            let Claim { before, after } = self.own_claim(id)?;
            let (requests, rest) = before.split_once(' ')?;
            requests.ends_with('s').then(|| (rest.to_owned(), after))
        };
        let is_alike = self.matrix.cell(twin).is_similar_to(self.matrix.cell(id))
            && without_requests(twin)? == without_requests(id)?;
        is_alike.then_some(twin)
    }

    /// Says how far the problem in `cells` goes: how many requests fail, or how stale reads get.
    fn extent(&mut self, cells: &[CellId]) -> String {
        let id = cells[0];
        let metric = self.matrix.cell(id).selector.metric;
        if metric == MetricKey::STALE_RATE && self.matrix.axis == Axis::Single {
            let staleness = self.sibling(id, MetricKey::MAX_STALENESS);
            let staleness = staleness.filter(|_| self.sibling(id, metric).is_some());
            return staleness.map_or_else(String::new, |id| {
                format!(", for up to {}", self.quote(&[id]))
            });
        }
        if metric.name != MetricName::LongestOutage {
            return String::new();
        }

        let mut counts = Vec::new();
        for &id in cells.iter().sorted_by_key(|id| id.series) {
            let op = self.matrix.cell(id).selector.metric.op;
            if let Some(failed) = self.sibling(id, MetricKey::FAILED_REQUESTS.with_op(op))
                && matches!(op, OpLabel::Op(_))
            {
                let count = pluralize(self.quote(&[failed]), &format!("failed {}", op.name()));
                counts.push(count + &self.aside(failed));
            }
        }
        match &counts[..] {
            [] => String::new(),
            counts => format!(", with {}", counts.join(" and ")),
        }
    }

    /// Quotes the row that is derived from `measured`, as in ` (120 in the worst trial)`.
    fn aside(&mut self, measured: CellId) -> String {
        let id = CellId {
            series: measured.series + 1,
            ..measured
        };
        match self.matrix.series.get(id.series).map(|series| series.role) {
            Some(MetricRole::Derived(kind @ (Derived::WorstTrial | Derived::Elsewhere)))
                if self.value(id).is_some() =>
            {
                format!(" ({} {})", self.quote(&[id]), kind.label())
            }
            _ => String::new(),
        }
    }
}
