//! What charts are made from: the values of the table, and the curves of the cases.

use edgelag_experiment::{CaseResults, Curves, FigureValue};
use edgelag_model::case::{Case, Figure, Goal, Selection, Unit};

use crate::charts::Chart;
use crate::charts::values::{Limit, Value, for_drawing};
use crate::summary::sheet::Sheet;
use crate::summary::{DecidedRun, Extent, tables};
use crate::text::format::capitalised;
use crate::text::numbers::{interval, limit};

pub(super) struct Source<'a> {
    pub(super) run: &'a DecidedRun<'a>,
    pub(super) sheet: Sheet<'a>,
    /// The cases of the table, in its order.
    pub(super) rows: Vec<usize>,
}

/// A chart, or what is said in its place.
#[expect(
    clippy::large_enum_variant,
    reason = "a run has only a few, and most are charts"
)]
pub(super) enum Shown {
    Chart(Chart),
    /// Its values do not differ.
    Sentence(String),
}

impl<'a> Source<'a> {
    pub(super) fn new(run: &'a DecidedRun<'a>) -> Source<'a> {
        let sheet = Sheet::new(run, Extent::Usual);
        let rows = tables::rows(run, &sheet);
        Source { run, sheet, rows }
    }

    /// The metrics of the table, in its order.
    pub(super) fn tabled(&self) -> impl Iterator<Item = Selection> {
        self.sheet.series.iter().map(|it| it.selection.clone())
    }

    /// The value of a case, as the table has it if it has the metric.
    pub(super) fn get(&self, case: usize, selection: impl Into<Selection>) -> Option<FigureValue> {
        let selection = selection.into();
        match self.sheet.find(&selection) {
            Some(series) => series.cells[case].value.clone().ok(),
            None => self.run.candidate(case).value(selection).ok(),
        }
    }

    pub(super) fn results(&self, case: usize) -> CaseResults<'a> {
        self.run.candidate(case).cases[0]
    }

    pub(super) fn case(&self, case: usize) -> &'a Case {
        self.results(case).case
    }

    /// The curves of the namespace whose value of a figure the summary has.
    pub(super) fn curves_behind(&self, case: usize, figure: Figure) -> Option<&'a Curves> {
        let namespace = self.get(case, figure)?.namespace;
        let mut curves = self.results(case).curves.iter();
        curves.find(|curves| {
            namespace
                .as_ref()
                .is_none_or(|name| *name == curves.namespace)
        })
    }

    /// A value as the table has it.
    pub(super) fn value(&self, figure: Figure, value: &FigureValue) -> Value {
        let number = value.value();
        Value {
            number: number.is_finite().then(|| for_drawing(number)),
            is_at_least: value.is_at_least,
            text: self.run.value_text(figure, value),
            interval: interval(figure, value),
        }
    }

    /// The name of a figure as the title of an axis, with the unit that its ticks lack.
    pub(super) fn title(&self, selection: &Selection) -> String {
        let unit = match selection.figure.unit() {
            Unit::Dollars => " in USD",
            Unit::PerSecond => " per second",
            Unit::Bytes => " in bytes",
            Unit::BytesPerSecond => " in bytes per second",
            Unit::Share | Unit::Seconds | Unit::Count => "",
        };
        capitalised(&self.run.title(selection, None)) + unit
    }

    /// The limit for a figure; of several, the one that most cases miss.
    pub(super) fn limit(&self, selection: &Selection) -> Option<Limit> {
        let misses = |goal: &&Goal| {
            let values = self.values(selection);
            values.filter(|value| !goal.allows(value.value())).count()
        };

        let goals = self.run.goals.iter().copied().rev();
        let of_figure = goals.filter(|goal| goal.selection == *selection && goal.limit.is_finite());
        let goal = of_figure.max_by_key(misses)?;

        Some(Limit {
            at: goal.limit,
            is_minimum: goal.operator.sets_minimum(),
            label: format!("must be {}", limit(goal)),
        })
    }

    /// The first two of the figures that differ between the cases, and of which at least `least`
    /// cases have a value.
    pub(super) fn two_that_vary(
        &self,
        candidates: impl Iterator<Item = Selection>,
        least: usize,
    ) -> Vec<Selection> {
        let mut found = Vec::new();
        for selection in candidates {
            if found.len() < 2 && !found.contains(&selection) && self.varies(&selection, least) {
                found.push(selection);
            }
        }
        found
    }

    /// Whether at least `least` cases have a value of a figure, and these do not all read the same.
    pub(super) fn varies(&self, selection: &Selection, least: usize) -> bool {
        let texts: Vec<String> = self
            .values(selection)
            .map(|value| self.run.value_text(selection.figure, &value))
            .collect();
        texts.len() >= least && texts.iter().any(|text| *text != texts[0])
    }

    fn values(&self, selection: &Selection) -> impl Iterator<Item = FigureValue> {
        let cases = 0..self.run.decision.candidates.len();
        cases.filter_map(move |case| self.get(case, selection))
    }
}
