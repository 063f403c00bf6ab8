//! Gives chart builders shared access to the summary table's values and each case's curves, so
//! charts agree with the table.

use itertools::Itertools;

use edgelag_experiment::{CaseResults, Curves, MetricValue};
use edgelag_model::case::{
    Case, LocationFilter, MetricKey, MetricSelector, Polarity, Threshold, Unit,
};
use edgelag_scenario::text::escape;

use crate::charts::values::{LabeledValue, Limit, bounds, round_for_chart};
use crate::summary::matrix::{MetricMatrix, Section, Series};
use crate::summary::rows::MetricRole;
use crate::summary::{DecidedRun, Verbosity, tables};
use crate::text::format::capitalized;
use crate::text::numbers::limit;

pub(super) struct ChartData<'a> {
    pub(super) run: &'a DecidedRun<'a>,
    pub(super) matrix: MetricMatrix<'a>,
    /// The case index for each summary table row.
    pub(super) rows: Vec<usize>,
}

impl<'a> ChartData<'a> {
    pub(super) fn new(run: &'a DecidedRun<'a>) -> ChartData<'a> {
        let mut matrix = MetricMatrix::by_case(run, Verbosity::Normal);
        let rows = tables::visible_entries(run, &matrix);
        matrix.series.retain(|series| {
            series.section != Section::Normal && !matches!(series.role, MetricRole::Derived(_))
        });
        matrix.merge_sides();
        ChartData { run, matrix, rows }
    }

    pub(super) fn is_chosen(&self, case: usize) -> bool {
        self.run.decision.chosen.contains(&case)
    }

    /// Returns the chosen cases, best first. Search results are ranked by their solution values.
    pub(super) fn best_first(&self) -> Vec<usize> {
        let Some(solutions) = &self.run.decision.solutions else {
            return self
                .rows
                .iter()
                .copied()
                .filter(|&case| self.is_chosen(case))
                .collect();
        };

        let sign = if solutions.minimize { 1.0 } else { -1.0 };
        let costs = solutions.all.iter().filter_map(|solution| {
            Some((
                solution.case()?,
                sign * solution.best.as_ref()?.value.number,
            ))
        });
        costs
            .sorted_by(|(_, a), (_, b)| a.total_cmp(b))
            .map(|(case, _)| case)
            .collect()
    }

    /// Returns true if `case` exceeds a limit that the modeled system imposes.
    pub(super) fn is_forbidden(&self, case: usize) -> bool {
        self.run.candidate(case).assessment.is_forbidden()
    }

    /// Picks up to `count` evenly spaced cases from the table, including the first chosen case.
    /// Skips cases that exceed a system limit, unless every case does.
    pub(super) fn representative_cases(&self, count: usize) -> Vec<usize> {
        let mut cases = self.rows.clone();
        if !cases.iter().all(|&case| self.is_forbidden(case)) {
            cases.retain(|&case| !self.is_forbidden(case));
        }

        let best = cases.iter().position(|&case| self.is_chosen(case));
        spaced_indices(cases.len(), count, best)
            .into_iter()
            .map(|index| cases[index])
            .collect()
    }

    /// Joins `sentences` into a subtitle, adding a note if the chart omits some cases.
    pub(super) fn subtitle(&self, sentences: &[&str], shown_cases: usize) -> String {
        let total = self.run.decision.candidates.len();
        let omission =
            (shown_cases < total).then(|| format!("{shown_cases} of {total} cases are shown."));
        sentences
            .iter()
            .copied()
            .chain(omission.as_deref())
            .join(" ")
    }

    /// Looks up a metric for `case`, preferring the summary table's value.
    pub(super) fn get(
        &self,
        case: usize,
        selection: impl Into<MetricSelector>,
    ) -> Option<MetricValue> {
        let selection = selection.into();
        match self.matrix.position(&selection) {
            Some(series) => self.matrix.series[series].cells[case].value.clone().ok(),
            None => self.run.candidate(case).value(selection).ok(),
        }
    }

    pub(super) fn results(&self, case: usize) -> CaseResults<'a> {
        self.run.candidate(case).cases[0]
    }

    pub(super) fn case(&self, case: usize) -> &'a Case {
        self.results(case).case
    }

    /// Finds the namespace and `any_of` alternative with the highest value for the selected metric
    /// in `case`, and returns their curves.
    pub(super) fn worst_curves(
        &self,
        case: usize,
        selection: impl Into<MetricSelector>,
    ) -> Option<&'a Curves> {
        let selection = selection.into();
        let alternatives = self.run.candidate(case).cases.iter();
        let values = alternatives
            .filter_map(|results| Some((results, results.metrics().get(&selection).ok()?)));
        let (results, worst) = values.max_by(|(_, a), (_, b)| a.value().total_cmp(&b.value()))?;
        results
            .curves
            .iter()
            .find(|curves| Some(&curves.namespace) == worst.namespace.as_ref())
    }

    /// Returns one value per location, worst first. Each location reports its worst `any_of`
    /// alternative.
    pub(super) fn by_location(&self, case: usize, selection: &MetricSelector) -> Vec<MetricValue> {
        let alternatives = self.run.candidate(case).cases.iter();
        let mut values = alternatives
            .flat_map(|results| results.metrics().by_location(selection))
            .collect_vec();
        values.sort_by(|a, b| b.value().total_cmp(&a.value()));
        if selection.metric.polarity() == Polarity::Higher {
            values.reverse();
        }
        values
            .into_iter()
            .unique_by(|value| value.location.clone())
            .collect()
    }

    /// Converts `value` for charting, with the same formatting as the summary table.
    pub(super) fn labeled_value(&self, metric: MetricKey, value: &MetricValue) -> LabeledValue {
        let number = value.value();
        let interval = self.run.interval_text(metric, value);
        LabeledValue {
            number: number.is_finite().then(|| round_for_chart(number)),
            is_at_least: value.is_lower_bound,
            text: self.run.text_without_interval(metric, value),
            bounds: if interval.is_empty() && !value.is_lower_bound {
                None
            } else {
                bounds(&value.estimate)
            },
            interval,
        }
    }

    /// Returns the labeled value for `case` in `series`, or `None` if it's missing.
    pub(super) fn cell(&self, series: &Series, case: usize) -> Option<LabeledValue> {
        Some(self.labeled_value(series.metric(), series.cells[case].value.as_ref().ok()?))
    }

    pub(super) fn title(&self, selection: &MetricSelector) -> String {
        capitalized(&self.run.title(selection, None))
    }

    /// Returns the title for a metric that is shown per location.
    pub(super) fn title_by_location(&self, selection: &MetricSelector) -> String {
        let run = self.run;
        let title =
            self.label_across_namespaces(&selection.clone().at_locations(LocationFilter::Together));
        match run.period_label(&selection.clone().at_locations(LocationFilter::Each), None) {
            Some(when) => format!("{title} {when}"),
            None => title,
        }
    }

    /// Returns the metric's label, with `(worst namespace)` appended if it reports the worst of
    /// several namespaces.
    pub(super) fn label_across_namespaces(&self, selection: &MetricSelector) -> String {
        let metric = selection.metric;
        let is_worst_namespace = selection.namespace.is_none()
            && !(metric.is_server_metric() || metric.is_additive())
            && self.case(0).namespaces.len() > 1;
        self.run.label(selection, None)
            + if is_worst_namespace {
                " (worst namespace)"
            } else {
                ""
            }
    }

    /// Builds a `case, namespace` label. Each part appears only if the run has several to tell
    /// apart, so the label may be empty.
    pub(super) fn name(&self, case: usize, namespace: &str) -> String {
        let case_name = (!self.run.is_single_case()).then(|| self.run.names.name(case));
        let namespace_name = (self.case(case).namespaces.len() > 1).then(|| escape(namespace));
        case_name.into_iter().chain(namespace_name).join(", ")
    }

    /// Returns the metric's title, with the unit appended if the tick labels don't show it.
    pub(super) fn axis_title(&self, selection: &MetricSelector) -> String {
        let unit = match selection.metric.unit() {
            Unit::Dollars => " (USD)",
            Unit::PerSecond => " (per second)",
            Unit::Bytes => " (bytes)",
            Unit::BytesPerSecond => " (bytes per second)",
            Unit::Fraction | Unit::Seconds | Unit::Count => "",
        };
        self.title(selection) + unit
    }

    /// Returns the threshold line to draw for a metric. If several thresholds apply, picks the one
    /// that the most cases fail.
    pub(super) fn limit(&self, selection: &MetricSelector) -> Option<Limit> {
        let failures = |threshold: &&Threshold| {
            let values = self.values(selection);
            values
                .filter(|value| !threshold.allows(value.value()))
                .count()
        };

        let thresholds = self.run.thresholds.iter().copied().rev();
        let metric_thresholds = thresholds
            .filter(|threshold| threshold.selector == *selection && threshold.limit.is_finite());
        let threshold = metric_thresholds.max_by_key(failures)?;

        Some(Limit {
            at: threshold.limit,
            is_minimum: threshold.operator.is_lower_bound(),
            label: format!("must be {}", limit(threshold)),
        })
    }

    pub(super) fn values(&self, selection: &MetricSelector) -> impl Iterator<Item = MetricValue> {
        let cases = 0..self.run.decision.candidates.len();
        cases.filter_map(move |case| self.get(case, selection))
    }
}

/// Picks up to `count` evenly spaced indices from `0..length`. If `required` is set, it replaces
/// the nearest pick. `count` must be at least 2.
pub(super) fn spaced_indices(length: usize, count: usize, required: Option<usize>) -> Vec<usize> {
    if length <= count {
        return (0..length).collect();
    }

    let mut positions = (0..count)
        .map(|step| step * (length - 1) / (count - 1))
        .collect_vec();
    if let Some(required) = required
        && let Some(nearest) = positions
            .iter_mut()
            .min_by_key(|position| position.abs_diff(required))
    {
        *nearest = required;
    }
    positions
}
