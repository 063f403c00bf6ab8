//! What charts are made from: the decision with its words, and the curves of its cases.

use edgelag_experiment::{CaseSummary, Curves, FigureValue, Figures, Profile};
use edgelag_model::case::{Case, Figure, Goal, Selection, Unit};

use crate::charts::Chart;
use crate::charts::values::{Limit, Value, for_drawing};
use crate::summary::DecidedRun;
use crate::summary::wording::Wording;
use crate::text::format::capitalised;
use crate::text::numbers::{PER_MONTH, interval, limit};

/// Cases are positions in the profiles of the decision.
pub(super) struct Source<'a> {
    pub(super) run: DecidedRun<'a>,
    pub(super) wording: Wording<'a>,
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
    pub(super) fn of(run: DecidedRun<'a>) -> Source<'a> {
        Source {
            run,
            wording: run.wording(),
        }
    }

    pub(super) fn profile(&self, case: usize) -> &'a Profile {
        &self.run.decision.profiles[case]
    }

    pub(super) fn case(&self, case: usize) -> &'a Case {
        &self.run.scenario.cases[self.profile(case).position]
    }

    pub(super) fn summary(&self, case: usize) -> Option<&'a CaseSummary> {
        self.run.results.summary.case(&self.case(case).label)
    }

    pub(super) fn figures(&self, case: usize) -> Option<Figures<'a>> {
        Some(Figures::new(self.case(case), self.summary(case)?))
    }

    /// The curves of each namespace.
    pub(super) fn curves(&self, case: usize) -> impl Iterator<Item = &'a Curves> {
        let label = &self.case(case).label;
        self.run
            .results
            .curves
            .iter()
            .filter(move |curves| curves.case == *label)
    }

    /// The curves of the namespace whose value of a figure the answer has.
    pub(super) fn curves_behind(&self, case: usize, figure: Figure) -> Option<&'a Curves> {
        let namespace = self.profile(case).value(figure)?.namespace.as_deref();
        let mut curves = self.curves(case);
        curves.find(|curves| namespace.is_none_or(|name| name == curves.namespace))
    }

    /// A value as the table has it.
    pub(super) fn value(&self, selection: &Selection, value: &FigureValue) -> Value {
        let number = value.value();
        Value {
            number: number.is_finite().then(|| for_drawing(number)),
            is_at_least: value.is_at_least,
            text: self.wording.value(selection, value).replace(PER_MONTH, ""),
            interval: interval(selection.figure, value),
        }
    }

    /// The name of a figure as the title of an axis, with the unit that its ticks lack.
    pub(super) fn title(&self, selection: &Selection) -> String {
        let unit = match selection.figure.unit() {
            Unit::Dollars => " in USD per month",
            Unit::PerSecond => " per second",
            Unit::Bytes => " in bytes",
            Unit::BytesPerSecond => " in bytes per second",
            Unit::Share | Unit::Seconds | Unit::Count => "",
        };
        capitalised(&self.wording.label_with_period(selection)) + unit
    }

    /// The limit for a figure; of several, the one that most cases miss.
    pub(super) fn limit(&self, selection: &Selection) -> Option<Limit> {
        let decision = self.run.decision;
        let misses = |goal: &&Goal| {
            let values = decision
                .profiles
                .iter()
                .filter_map(|case| case.value(selection));
            values.filter(|value| !goal.allows(value.value())).count()
        };

        let of_figure = decision
            .goals
            .iter()
            .rev()
            .filter(|goal| goal.selection == *selection && goal.limit.is_finite());
        let goal = of_figure.max_by_key(misses)?;

        Some(Limit {
            at: goal.limit,
            is_minimum: goal.operator.sets_minimum(),
            label: format!("goal {}", limit(goal).replace(PER_MONTH, "")),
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
        let values = self
            .run
            .decision
            .profiles
            .iter()
            .filter_map(|profile| profile.value(selection));
        let texts: Vec<String> = values
            .map(|value| self.wording.value(selection, value))
            .collect();

        texts.len() >= least && texts.iter().any(|text| *text != texts[0])
    }
}
