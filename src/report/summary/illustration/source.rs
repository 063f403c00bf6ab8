//! What pictures are made from: the values of the table, and the curves of the cases.

use itertools::Itertools;

use edgelag_experiment::{CaseResults, Curves, MetricValue};
use edgelag_model::case::{
    Better, Case, LocationFilter, MetricKey, MetricSelector, Threshold, Unit,
};
use edgelag_scenario::text::escape;

use crate::charts::values::{Limit, Value, bounds, for_drawing};
use crate::summary::sheet::{Series, Sheet};
use crate::summary::{DecidedRun, Extent, tables};
use crate::text::format::capitalized;
use crate::text::numbers::limit;

pub(super) struct Source<'a> {
    pub(super) run: &'a DecidedRun<'a>,
    pub(super) sheet: Sheet<'a>,
    /// The cases of the table, in its order.
    pub(super) rows: Vec<usize>,
}

impl<'a> Source<'a> {
    pub(super) fn new(run: &'a DecidedRun<'a>) -> Source<'a> {
        let mut sheet = Sheet::new(run, Extent::Usual);
        let rows = tables::rows(run, &sheet);
        sheet.merge_sides();
        Source { run, sheet, rows }
    }

    pub(super) fn is_chosen(&self, case: usize) -> bool {
        self.run.decision.chosen.contains(&case)
    }

    /// The chosen cases, the best first. Those of a search are ranked by their solutions.
    pub(super) fn best_first(&self) -> Vec<usize> {
        let Some(solutions) = &self.run.decision.solutions else {
            return self
                .rows
                .iter()
                .copied()
                .filter(|&it| self.is_chosen(it))
                .collect();
        };

        let sign = if solutions.minimize { 1.0 } else { -1.0 };
        let solved = solutions
            .all
            .iter()
            .filter_map(|it| Some((it.case()?, sign * it.best.as_ref()?.value.number)));
        solved
            .sorted_by(|(_, a), (_, b)| a.total_cmp(b))
            .map(|(case, _)| case)
            .collect()
    }

    /// Whether the system of a case does not allow its settings.
    pub(super) fn is_forbidden(&self, case: usize) -> bool {
        self.run.candidate(case).assessment.is_forbidden()
    }

    /// At most `count` cases that span the table, including the best one.
    pub(super) fn few_cases(&self, count: usize) -> Vec<usize> {
        let mut cases = self.rows.clone();
        if !cases.iter().all(|&case| self.is_forbidden(case)) {
            cases.retain(|&case| !self.is_forbidden(case));
        }

        let best = cases.iter().position(|&case| self.is_chosen(case));
        spread(cases.len(), count, best)
            .into_iter()
            .map(|it| cases[it])
            .collect()
    }

    /// A subtitle from sentences, which says so if a picture leaves out cases.
    pub(super) fn subtitle(&self, sentences: &[&str], shown_cases: usize) -> String {
        let all = self.run.decision.candidates.len();
        let omission =
            (shown_cases < all).then(|| format!("{shown_cases} of {all} cases are shown."));
        sentences
            .iter()
            .copied()
            .chain(omission.as_deref())
            .join(" ")
    }

    /// The value of a case, as the table has it if it has the metric.
    pub(super) fn get(
        &self,
        case: usize,
        selection: impl Into<MetricSelector>,
    ) -> Option<MetricValue> {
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

    /// The curves with the highest value of a metric among the namespaces of a case, and among the
    /// alternatives of an `any_of`.
    pub(super) fn curves_behind(
        &self,
        case: usize,
        selection: impl Into<MetricSelector>,
    ) -> Option<&'a Curves> {
        let selection = selection.into();
        let alternatives = self.run.candidate(case).cases.iter();
        let values = alternatives.filter_map(|it| Some((it, it.metrics().get(&selection).ok()?)));
        let (results, worst) = values.max_by(|(_, a), (_, b)| a.value().total_cmp(&b.value()))?;
        results
            .curves
            .iter()
            .find(|it| Some(&it.namespace) == worst.namespace.as_ref())
    }

    /// The value at each location, the worst first. Of the alternatives of an `any_of`, the worst
    /// one counts.
    pub(super) fn by_location(&self, case: usize, selection: &MetricSelector) -> Vec<MetricValue> {
        let alternatives = self.run.candidate(case).cases.iter();
        let mut values = alternatives
            .flat_map(|it| it.metrics().by_location(selection))
            .collect_vec();
        values.sort_by(|a, b| b.value().total_cmp(&a.value()));
        if selection.metric.better() == Better::Higher {
            values.reverse();
        }
        values
            .into_iter()
            .unique_by(|it| it.location.clone())
            .collect()
    }

    /// A value as the table has it.
    pub(super) fn value(&self, metric: MetricKey, value: &MetricValue) -> Value {
        let number = value.value();
        let interval = self.run.interval_text(metric, value);
        Value {
            number: number.is_finite().then(|| for_drawing(number)),
            is_at_least: value.is_at_least,
            text: self.run.text_without_interval(metric, value),
            bounds: if interval.is_empty() && !value.is_at_least {
                None
            } else {
                bounds(&value.estimate)
            },
            interval,
        }
    }

    /// The value of a case in a series.
    pub(super) fn cell(&self, series: &Series, case: usize) -> Option<Value> {
        Some(self.value(series.metric(), series.cells[case].value.as_ref().ok()?))
    }

    pub(super) fn title(&self, selection: &MetricSelector) -> String {
        capitalized(&self.run.title(selection, None))
    }

    /// The name of a metric whose values are those of single locations.
    pub(super) fn title_by_location(&self, selection: &MetricSelector) -> String {
        let run = self.run;
        let title =
            self.label_across_namespaces(&selection.clone().at_locations(LocationFilter::Together));
        match run.when(&selection.clone().at_locations(LocationFilter::Each), None) {
            Some(when) => format!("{title} {when}"),
            None => title,
        }
    }

    /// The name of a metric, which says so if its values are those of the worst namespace.
    pub(super) fn label_across_namespaces(&self, selection: &MetricSelector) -> String {
        let metric = selection.metric;
        let is_of_worst = selection.namespace.is_none()
            && !(metric.is_of_sites() || metric.is_additive())
            && self.case(0).namespaces.len() > 1;
        self.run.label(selection, None)
            + if is_of_worst {
                " (worst namespace)"
            } else {
                ""
            }
    }

    /// The name of a namespace of a case, without what all of them share; may be empty.
    pub(super) fn name(&self, case: usize, namespace: &str) -> String {
        let of_case = (!self.run.is_single()).then(|| self.run.names.name(case));
        let of_namespace = (self.case(case).namespaces.len() > 1).then(|| escape(namespace));
        of_case.into_iter().chain(of_namespace).join(", ")
    }

    /// The title with the unit that the ticks of an axis lack.
    pub(super) fn axis_title(&self, selection: &MetricSelector) -> String {
        let unit = match selection.metric.unit() {
            Unit::Dollars => " (USD)",
            Unit::PerSecond => " (per second)",
            Unit::Bytes => " (bytes)",
            Unit::BytesPerSecond => " (bytes per second)",
            Unit::Share | Unit::Seconds | Unit::Count => "",
        };
        self.title(selection) + unit
    }

    /// The threshold on a metric; of several, the one that the most cases fail.
    pub(super) fn limit(&self, selection: &MetricSelector) -> Option<Limit> {
        let failures = |threshold: &&Threshold| {
            let values = self.values(selection);
            values
                .filter(|value| !threshold.allows(value.value()))
                .count()
        };

        let thresholds = self.run.thresholds.iter().copied().rev();
        let of_metric = thresholds
            .filter(|threshold| threshold.selection == *selection && threshold.limit.is_finite());
        let threshold = of_metric.max_by_key(failures)?;

        Some(Limit {
            at: threshold.limit,
            is_minimum: threshold.operator.sets_minimum(),
            label: format!("must be {}", limit(threshold)),
        })
    }

    pub(super) fn values(&self, selection: &MetricSelector) -> impl Iterator<Item = MetricValue> {
        let cases = 0..self.run.decision.candidates.len();
        cases.filter_map(move |case| self.get(case, selection))
    }
}

/// At most `count` evenly spaced positions in a list, of which the nearest gives way to `needed`.
/// `count` must be at least 2.
pub(super) fn spread(length: usize, count: usize, needed: Option<usize>) -> Vec<usize> {
    if length <= count {
        return (0..length).collect();
    }

    let mut positions = (0..count)
        .map(|it| it * (length - 1) / (count - 1))
        .collect_vec();
    if let Some(needed) = needed
        && let Some(nearest) = positions.iter_mut().min_by_key(|it| it.abs_diff(needed))
    {
        *nearest = needed;
    }
    positions
}
