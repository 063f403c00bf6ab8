//! Picks the metrics worth reporting and collects their values for the summary.
//!
//! The result is a matrix with one series per metric. Each series has one cell per *entry*, which
//! is a case, namespace, or phase.

use std::cmp::Ordering;

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{Assessment, MetricValue, MissingReason, Status, are_different, has_gap};
use edgelag_model::case::{
    Case, LocationFilter, MetricKey, MetricName, MetricSelector, Namespace, OpLabel, Phase,
    Polarity, Stage, Threshold, TimeCoverage, TimeFilter,
};
use edgelag_scenario::text::escape;

use super::names::mechanism;
use super::{DecidedRun, Verbosity};

/// Maximum number of namespaces or flows to report separately. Past this limit, only the worst is
/// reported.
const MAX_PARTS: usize = 8;

/// Metrics that measure an incident's total impact. Tables list them before the other defaults.
const INCIDENT_TOTALS: [MetricKey; 6] = [
    MetricKey::DOWNTIME.with_op(OpLabel::READ),
    MetricKey::DOWNTIME.with_op(OpLabel::WRITE),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::READ),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::WRITE),
    MetricKey::LOST_WRITES,
    MetricKey::RECOVERY,
];

/// Metrics for comparing the phases of a single case.
const PHASE_METRICS: [MetricKey; 7] = [
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
];

/// The default metrics for a scenario that has thresholds or an objective but no `show` list.
const ESSENTIALS: [MetricKey; 3] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
];

/// Metrics that a suggested configuration fix might make worse.
const TRADE_OFFS: [MetricKey; 7] = [
    MetricKey::FLOW_P99,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
    MetricKey::MONTHLY_COST,
];

/// Headline metrics for a single-case report, listed after thresholds and alerts.
const HEADLINE: [MetricKey; 8] = [
    MetricKey::FLOW_FAILURES,
    MetricKey::STALE_RATE,
    MetricKey::MAX_STALENESS,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::MONTHLY_COST,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
];

/// Metric values, indexed by series and then by entry.
pub(super) struct MetricMatrix<'a> {
    pub(super) axis: Axis,
    pub(super) entries: Vec<MatrixEntry>,
    pub(super) series: Vec<Series<'a>>,
}

/// The dimension along which a matrix compares its entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Axis {
    /// A single case, with no breakdown.
    Single,
    Cases,
    /// One entry per namespace in a single case.
    Namespaces,
    /// One entry per phase in a single case: before, during, and after its faults and peaks.
    Phases,
}

impl Axis {
    /// Returns the preposition to put before an entry's name. Phase names already include one.
    pub(super) fn preposition(self) -> &'static str {
        match self {
            Axis::Cases => "with ",
            Axis::Namespaces => "in ",
            Axis::Single | Axis::Phases => "",
        }
    }
}

/// One of the cases, namespaces, or phases being compared.
#[derive(Default)]
pub(super) struct MatrixEntry {
    pub(super) case: usize,
    pub(super) name: String,
    /// The replication mechanism, such as `strict quorum`.
    pub(super) mechanism: String,
    namespace: Option<String>,
    period: Option<TimeFilter>,
}

/// One metric's values, with one cell per matrix entry.
pub(super) struct Series<'a> {
    pub(super) selector: MetricSelector,
    pub(super) role: MetricRole<'a>,
    pub(super) cells: Vec<Cell>,
}

/// The reason a metric is included in a matrix.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum MetricRole<'a> {
    Objective,
    Threshold(&'a Threshold),
    /// Listed in the scenario's `show` key.
    Shown,
    /// Included by default, without the scenario requesting it.
    Default,
    /// Included only if one of its values triggers an alert.
    Alert,
}

pub(super) struct Cell {
    /// The metric selector for this specific cell.
    pub(super) selector: MetricSelector,
    pub(super) value: Result<MetricValue, MissingReason>,
    /// The threshold verdict, or `None` if no threshold applies.
    pub(super) status: Option<Status>,
}

impl<'a> MetricMatrix<'a> {
    /// Builds a matrix with one entry per case.
    pub(super) fn new(run: &DecidedRun<'a>, verbosity: Verbosity) -> MetricMatrix<'a> {
        let entries = run.cases().into_iter().enumerate();
        let entries = entries.map(|(position, case)| MatrixEntry {
            case: position,
            name: run.names.name(position),
            mechanism: case
                .namespaces
                .iter()
                .map(mechanism)
                .all_equal_value()
                .unwrap_or_default(),
            ..MatrixEntry::default()
        });
        let axis = if run.is_single_case() {
            Axis::Single
        } else {
            Axis::Cases
        };

        let mut matrix =
            MetricMatrix::build(run, axis, entries.collect(), select_metrics(run, verbosity));
        if axis == Axis::Cases && verbosity != Verbosity::Everything {
            matrix.drop_equal_defaults();
        }
        matrix
    }

    /// Builds the headline metrics for a single-case run, most important first. Metrics that are
    /// split by partition side report the worse side.
    pub(super) fn headline(run: &DecidedRun<'a>) -> MetricMatrix<'a> {
        let base = MetricMatrix::new(run, Verbosity::Normal);
        let notable = base.series.into_iter().filter(|series| {
            series.role != MetricRole::Default
                || series.has_alert()
                || series.metric().name == MetricName::LongestOutage
        });
        let mut metrics = notable
            .map(|series| (series.selector, series.role))
            .collect_vec();

        let has_downtime = metrics
            .iter()
            .any(|(selector, _)| selector.metric.name == MetricName::LongestOutage);
        // Skip latency if there's an outage, since survivorship bias makes it look too good.
        let is_latency = |metric: &MetricKey| metric.name == MetricName::Latency;
        let others = HEADLINE
            .into_iter()
            .filter(|metric| !has_downtime || !is_latency(metric));

        for metric in others {
            if metrics
                .iter()
                .all(|(selector, _)| selector.metric != metric)
            {
                let sides = split_by_side(&run.cases(), metric.into());
                metrics.extend(sides.into_iter().map(|side| (side, MetricRole::Default)));
            }
        }

        let mut matrix = MetricMatrix::build(run, Axis::Single, base.entries, metrics);
        matrix.merge_sides();
        matrix
    }

    /// Builds a single-case matrix that lists the `fixed` metrics in order, even if they have no
    /// value, followed by any other metrics the scenario requests.
    pub(super) fn fixed(run: &DecidedRun<'a>, fixed: &[MetricKey]) -> MetricMatrix<'a> {
        let mut requested = select_metrics(run, Verbosity::Normal);
        requested.retain(|(_, role)| !matches!(role, MetricRole::Default | MetricRole::Alert));

        let mut all = Vec::new();
        for &metric in fixed {
            let selector = MetricSelector::from(metric);
            if let Some(index) = requested.iter().position(|(other, _)| *other == selector) {
                all.push(requested.remove(index));
            } else {
                let sides = split_by_side(&run.cases(), selector);
                all.extend(sides.into_iter().map(|side| (side, MetricRole::Shown)));
            }
        }
        all.extend(requested);

        let mut matrix = MetricMatrix::build(run, Axis::Single, vec![MatrixEntry::default()], all);
        matrix.merge_sides();
        matrix
    }

    /// Breaks a single case down by phase if it has timed incidents. Otherwise, breaks it down by
    /// namespace if clients read from several and the default metrics are split by namespace.
    /// Returns `None` if neither applies.
    ///
    /// `self` must come from [`MetricMatrix::new`].
    pub(super) fn breakdown(
        &self,
        run: &DecidedRun<'a>,
        verbosity: Verbosity,
    ) -> Option<MetricMatrix<'a>> {
        if self.axis != Axis::Single {
            return None;
        }

        // Treat threshold metrics as ordinary ones, because thresholds apply only to the whole
        // case.
        let metrics = self.series.iter().map(|series| {
            let role = if series.role == MetricRole::Shown {
                MetricRole::Shown
            } else {
                MetricRole::Default
            };
            (series.selector.clone(), role)
        });

        let case = run.candidate(0).case();
        if run.incidents.has_timed() {
            let phase_selectors = PHASE_METRICS
                .into_iter()
                .flat_map(|metric| split(&[case], metric.into()));
            let mut metrics: Vec<_> = metrics
                .chain(phase_selectors.map(|selector| (selector, MetricRole::Default)))
                .collect();
            metrics.retain(|(selector, _)| {
                let has_phases = match selector.metric.coverage() {
                    TimeCoverage::Phase => true,
                    TimeCoverage::Incident => {
                        run.incidents.has_multiple() && selector.metric != MetricKey::RECOVERY
                    }
                    TimeCoverage::Case | TimeCoverage::SteadyCase => false,
                };
                has_phases && selector.period == TimeFilter::Worst
            });

            let mut matrix = MetricMatrix::build(run, Axis::Phases, phase_entries(run), metrics);
            if verbosity != Verbosity::Everything {
                matrix.drop_unchanged_end_state();
            }
            return Some(matrix);
        }

        let is_split = self.series.iter().any(|series| {
            series.role == MetricRole::Default && series.selector.namespace.is_some()
        });
        if !is_split || read_namespaces(case).count() < 2 {
            return None;
        }
        let joined = metrics.filter_map(|(mut selector, role)| {
            selector.namespace.take()?;
            Some((selector, role))
        });
        Some(MetricMatrix::build(
            run,
            Axis::Namespaces,
            namespace_entries(case),
            joined.collect(),
        ))
    }

    /// Looks up each metric for each entry. Skips duplicates (except thresholds) and unrequested
    /// metrics that have nothing to report.
    fn build(
        run: &DecidedRun<'a>,
        axis: Axis,
        entries: Vec<MatrixEntry>,
        metrics: Vec<(MetricSelector, MetricRole<'a>)>,
    ) -> MetricMatrix<'a> {
        let mut all_series: Vec<Series> = Vec::new();
        for (selector, role) in metrics {
            let is_duplicate = all_series.iter().any(|series| series.selector == selector);
            if is_duplicate && !matches!(role, MetricRole::Threshold(_)) {
                continue;
            }

            let cells = entries
                .iter()
                .map(|entry| Cell::new(run, entry, &selector, role));
            let series = Series {
                cells: cells.collect(),
                selector,
                role,
            };
            let is_needed = match role {
                MetricRole::Objective | MetricRole::Threshold(_) | MetricRole::Shown => true,
                MetricRole::Default if series.metric().coverage() == TimeCoverage::Incident => {
                    // Report lost writes even when the count is zero, as long as every case put
                    // writes at risk.
                    let risks_writes = series.metric() == MetricKey::LOST_WRITES
                        && series.cells.iter().all(|cell| cell.value.is_ok());
                    risks_writes || series.values().any(|value| value.value() > 0.0)
                }
                MetricRole::Default => series.values().next().is_some(),
                MetricRole::Alert => series.has_alert(),
            };
            all_series.extend(is_needed.then_some(series));
        }

        MetricMatrix {
            axis,
            entries,
            series: all_series,
        }
    }

    /// Drops the post-incident steady state if it matches the pre-incident one.
    fn drop_unchanged_end_state(&mut self) {
        let position = |stage| {
            self.entries
                .iter()
                .position(|entry| entry.period == Some(TimeFilter::stage(stage)))
        };
        let (Some(before), Some(after)) = (position(Stage::Before), position(Stage::After)) else {
            return;
        };

        let has_changed =
            |series: &Series| match (&series.cells[before].value, &series.cells[after].value) {
                (Ok(before), Ok(after)) => {
                    series.metric().is_time_average()
                        && !before.overlaps(after)
                        && are_different(series.metric(), before, after)
                }
                (Err(_), Ok(_)) => true,
                (_, Err(_)) => false,
            };
        if !self.series.iter().any(has_changed) {
            self.entries.remove(after);
            for series in &mut self.series {
                series.cells.remove(after);
            }
        }
    }

    /// Drops default metrics that are about the same in every case, unless that would empty the
    /// matrix. Always keeps incident totals and metrics that trigger an alert.
    fn drop_equal_defaults(&mut self) {
        let is_informative = |series: &&Series| {
            series.role != MetricRole::Default
                || series.has_alert()
                || series.varies()
                || series.metric().coverage() == TimeCoverage::Incident
        };
        let informative = self.series.iter().filter(is_informative);
        let informative = informative
            .map(Series::side_agnostic_selector)
            .collect_vec();
        if !informative.is_empty() {
            self.series
                .retain(|series| informative.contains(&series.side_agnostic_selector()));
        }
    }

    /// Merges the two sides of a partition, keeping the worse value per case and metric. Different
    /// policies fail on different sides, so reporting a fixed side would bias the comparison.
    pub(super) fn merge_sides(&mut self) {
        let mut merged: Vec<Series> = Vec::new();
        for mut series in self.series.drain(..) {
            if !matches!(series.selector.locations, LocationFilter::Side(_)) {
                merged.push(series);
                continue;
            }

            series.selector = series.side_agnostic_selector();
            let Some(other) = merged
                .iter_mut()
                .find(|other| other.selector == series.selector)
            else {
                merged.push(series);
                continue;
            };
            for (worst, cell) in other.cells.iter_mut().zip(series.cells) {
                if cell.badness() > worst.badness() {
                    *worst = cell;
                }
            }
        }
        self.series = merged;
    }

    /// Finds the series for `selector`. In a namespace breakdown, a selector for any one namespace
    /// matches the series that spans them all.
    pub(super) fn find(&self, selector: &MetricSelector) -> Option<&Series<'a>> {
        let mut selector = selector.clone();
        if self.axis == Axis::Namespaces {
            selector.namespace.take()?;
        }
        self.series
            .iter()
            .find(|series| series.selector == selector)
    }

    /// Returns the first series for `metric` and its value. Assumes a single-entry matrix.
    pub(super) fn only_value(&self, metric: MetricKey) -> Option<(&Series<'a>, &MetricValue)> {
        let series = self
            .series
            .iter()
            .find(|series| series.metric() == metric)?;
        Some((series, series.values().next()?))
    }

    /// Returns the entries still worth considering: the objective's winners, or else the cases that
    /// don't fail. Returns every entry if all cases fail or the matrix doesn't compare cases.
    pub(super) fn contenders(&self, run: &DecidedRun) -> Vec<usize> {
        let all = 0..self.entries.len();
        if self.axis != Axis::Cases {
            return all.collect();
        }
        if !run.decision.chosen.is_empty() {
            return run.decision.chosen.clone();
        }

        let fails = |case: usize| run.candidate(case).assessment.status() == Status::Fail;
        let all_fail = all.clone().all(fails);
        all.filter(|&case| all_fail || !fails(case)).collect()
    }
}

impl Series<'_> {
    pub(super) fn metric(&self) -> MetricKey {
        self.selector.metric
    }

    /// Returns the selector with its partition side erased, so that both sides compare equal.
    fn side_agnostic_selector(&self) -> MetricSelector {
        let mut selector = self.selector.clone();
        if let LocationFilter::Side(locations) = &mut selector.locations {
            locations.clear();
        }
        selector
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &MetricValue> {
        self.cells.iter().flat_map(|cell| &cell.value)
    }

    pub(super) fn has_alert(&self) -> bool {
        self.cells.iter().any(|cell| cell.alert_ratio().is_some())
    }

    /// Ranks `entries` from best to worst, skipping any without a value.
    pub(super) fn ranked(&self, entries: &[usize]) -> Vec<(usize, &MetricValue)> {
        let with_value = |&entry: &usize| Some((entry, self.cells[entry].value.as_ref().ok()?));
        let badness = |entry: usize| self.cells[entry].badness();

        let mut ranked: Vec<_> = entries.iter().filter_map(with_value).collect();
        ranked.sort_by(|&(a, _), &(b, _)| {
            badness(a)
                .partial_cmp(&badness(b))
                .unwrap_or(Ordering::Equal)
        });
        ranked
    }

    /// Returns true if `a` and `b` are practically equivalent, ignoring sampling error.
    pub(super) fn are_similar(&self, a: &MetricValue, b: &MetricValue) -> bool {
        a.is_guaranteed == b.is_guaranteed && !has_gap(self.metric(), a.value(), b.value())
    }

    /// Returns true if the cells differ noticeably, even if the difference could be noise.
    pub(super) fn varies(&self) -> bool {
        let ranked = self.ranked(&(0..self.cells.len()).collect_vec());
        let Some(&(_, best)) = ranked.first() else {
            return false;
        };
        ranked.len() < self.cells.len()
            || ranked
                .iter()
                .any(|(_, value)| !self.are_similar(best, value))
    }

    /// Returns true if any of `entries` differs significantly from the best or worst one.
    pub(super) fn differs(&self, entries: &[usize]) -> bool {
        let ranked = self.ranked(entries);
        let mut extremes = ranked.first().into_iter().chain(ranked.last());
        extremes.any(|(_, extreme)| {
            ranked
                .iter()
                .any(|(_, value)| are_different(self.metric(), extreme, value))
        })
    }
}

impl Cell {
    fn new(
        run: &DecidedRun,
        entry: &MatrixEntry,
        selector: &MetricSelector,
        role: MetricRole,
    ) -> Cell {
        let candidate = run.candidate(entry.case);
        let Assessment {
            checks, objective, ..
        } = &candidate.assessment;

        // Variants can define different thresholds, so check that `threshold` applies to this case.
        if let MetricRole::Threshold(threshold) = role
            && let Some(position) = candidate
                .case()
                .thresholds
                .iter()
                .position(|other| other == threshold)
        {
            let check = &checks[position];
            return Cell {
                selector: check.threshold.selector.clone(),
                value: check.value.clone(),
                status: Some(check.status),
            };
        }

        let mut selector = selector.clone();
        selector.namespace = entry.namespace.clone().or(selector.namespace);
        selector.period = entry.period.clone().unwrap_or(selector.period);
        let value = match objective {
            Some(value) if role == MetricRole::Objective => value.clone(),
            _ => candidate.value(&selector),
        };
        Cell {
            selector,
            value,
            status: None,
        }
    }

    /// Returns a sort key that orders cells from best to worst, or `None` if the value is missing.
    fn badness(&self) -> Option<(f64, bool)> {
        let value = self.value.as_ref().ok()?;
        let number = match self.selector.metric.polarity() {
            Polarity::Higher => -value.value(),
            Polarity::Lower | Polarity::Neither => value.value(),
        };
        Some((number, !value.is_guaranteed))
    }

    /// Returns the value as a multiple of the metric's alert level. Returns `None` if the value is
    /// below that level, or if a threshold already defines what's acceptable.
    pub(super) fn alert_ratio(&self) -> Option<f64> {
        let alert_level = self.selector.metric.alert_level()?.min_fraction();
        let ratio = self.value.as_ref().ok()?.value() / alert_level;
        (ratio >= 1.0 && self.status.is_none()).then_some(ratio)
    }
}

/// Lists the metrics to consider for a matrix, in table order.
fn select_metrics<'a>(
    run: &DecidedRun<'a>,
    verbosity: Verbosity,
) -> Vec<(MetricSelector, MetricRole<'a>)> {
    let decision = run.decision;
    let cases = run.cases();

    let mut metrics = Vec::new();
    if let Some(objective) = decision.objective
        && !(verbosity == Verbosity::WithTradeOffs
            && run
                .thresholds
                .iter()
                .any(|threshold| threshold.selector == objective.selector))
    {
        metrics.push((objective.selector.clone(), MetricRole::Objective));
    }
    for &threshold in &run.thresholds {
        metrics.push((threshold.selector.clone(), MetricRole::Threshold(threshold)));
    }
    for selector in decision.shown_metrics() {
        let parts = split(&cases, selector.clone());
        metrics.extend(parts.into_iter().map(|part| (part, MetricRole::Shown)));
    }

    let defaults = match verbosity {
        Verbosity::Everything => MetricKey::all().collect(),
        Verbosity::Normal if run.is_exploratory() => defaults(run),
        Verbosity::Normal if decision.shown_metrics().is_empty() => ESSENTIALS.to_vec(),
        Verbosity::Normal => Vec::new(),
        Verbosity::WithTradeOffs => TRADE_OFFS.to_vec(),
    };
    let alerts = MetricKey::all()
        .filter(|metric| metric.alert_level().is_some() && !defaults.contains(metric));
    let alerts: Vec<_> = alerts.map(|metric| (metric, MetricRole::Alert)).collect();

    let totals = if run.incidents.has_timed() && verbosity == Verbosity::Normal {
        INCIDENT_TOTALS.to_vec()
    } else {
        Vec::new()
    };
    for (metric, role) in totals
        .into_iter()
        .map(|metric| (metric, MetricRole::Default))
        .chain(alerts)
        .chain(
            defaults
                .into_iter()
                .map(|metric| (metric, MetricRole::Default)),
        )
    {
        // Skip metrics that are already listed. A threshold on the worst namespace covers every
        // namespace.
        if metrics
            .iter()
            .all(|(selector, _)| *selector != metric.into())
        {
            if verbosity == Verbosity::Everything {
                let combined_sides = split_by_namespace_or_flow(&cases, metric.into());
                metrics.extend(combined_sides.into_iter().map(|selector| (selector, role)));
            }
            metrics.extend(
                split(&cases, metric.into())
                    .into_iter()
                    .map(|selector| (selector, role)),
            );
        }
    }

    metrics
}

fn defaults(run: &DecidedRun) -> Vec<MetricKey> {
    let mut metrics = MetricKey::DEFAULTS.to_vec();

    // Without caches, every read is an origin request.
    let mut namespaces = run.cases().into_iter().flat_map(|case| &case.namespaces);
    if !namespaces.any(Namespace::has_caches) {
        metrics.retain(|&metric| metric != MetricKey::ORIGIN_REQUESTS);
    }

    // Closed-loop clients slow down as latency rises, so their throughput is worth reporting.
    let mut closed_loops = run.cases().into_iter().flat_map(Case::closed_loop_clients);
    if !(run.is_single_case() || run.incidents.has_timed()) || closed_loops.next().is_some() {
        metrics.push(MetricKey::THROUGHPUT);
    }
    metrics
}

/// Splits `selector` by namespace, flow, and partition side where applicable, so that an aggregate
/// doesn't hide their differences.
fn split(cases: &[&Case], selector: MetricSelector) -> Vec<MetricSelector> {
    let parts = split_by_namespace_or_flow(cases, selector).into_iter();
    parts.flat_map(|part| split_by_side(cases, part)).collect()
}

/// Splits an error rate or stale rate by partition side. The sides behave so differently that their
/// average represents neither.
fn split_by_side(cases: &[&Case], selector: MetricSelector) -> Vec<MetricSelector> {
    let is_per_location_rate = matches!(
        selector.metric.name,
        MetricName::ErrorRate | MetricName::StaleRate
    );
    match cases
        .iter()
        .map(|case| case.partition_sides())
        .all_equal_value()
    {
        Ok(Some(sides))
            if is_per_location_rate && selector.locations == LocationFilter::Together =>
        {
            sides
                .map(|side| selector.clone().at_locations(side))
                .to_vec()
        }
        _ => vec![selector],
    }
}

fn split_by_namespace_or_flow(cases: &[&Case], selector: MetricSelector) -> Vec<MetricSelector> {
    let metric = selector.metric;
    let is_narrowed = selector.namespace.is_some() || selector.flow.is_some();
    let is_case_wide = matches!(metric, MetricKey::MONTHLY_COST | MetricKey::THROUGHPUT)
        || metric.is_server_metric();
    if is_narrowed || is_case_wide {
        return vec![selector];
    }

    let is_read_metric = metric.row_keys().iter().all(|key| key.op == OpLabel::READ);
    let mut parts = IndexSet::new();
    for case in cases {
        if metric.is_flow_metric() && case.flows.len() > 1 {
            parts.extend(
                case.flows
                    .iter()
                    .map(|flow| selector.clone().in_flow(&flow.name)),
            );
        } else if metric.is_flow_metric() || case.namespaces.len() == 1 {
            return vec![selector];
        } else if is_read_metric {
            parts.extend(read_namespaces(case).map(|name| selector.clone().in_namespace(name)));
        } else {
            parts.extend(
                case.namespaces
                    .iter()
                    .map(|namespace| selector.clone().in_namespace(&namespace.name)),
            );
        }
    }

    if !(1..=MAX_PARTS).contains(&parts.len()) {
        return vec![selector];
    }
    parts.into_iter().collect()
}

fn read_namespaces(case: &Case) -> impl Iterator<Item = &str> {
    let indices = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    indices
        .filter(|&index| {
            case.clients(index)
                .any(|group| group.reads_per_second() > 0.0)
        })
        .map(|index| case.namespaces[index].name.as_str())
}

fn namespace_entries(case: &Case) -> Vec<MatrixEntry> {
    let entries = case.namespaces.iter().map(|namespace| MatrixEntry {
        name: escape(&namespace.name),
        mechanism: mechanism(namespace),
        namespace: Some(namespace.name.clone()),
        ..MatrixEntry::default()
    });
    entries.collect()
}

fn phase_entries(run: &DecidedRun) -> Vec<MatrixEntry> {
    let results = run.candidate(0).cases.iter();
    let phases = results
        .flat_map(|results| results.summary.checked_phases.iter().flatten())
        .unique();

    // Sort each recovery phase directly after its incident.
    let incidents = run.candidate(0).case().timed_incidents();
    let chronological = |phase: &&Phase| {
        let incident = incidents
            .iter()
            .find(|incident| Some(&incident.name) == phase.incident.as_ref());
        let group = if phase.stage == Stage::Recovery {
            Stage::During
        } else {
            phase.stage
        };
        (
            group,
            incident.map(|incident| incident.periods()[0].start),
            phase.stage,
        )
    };

    phases
        .sorted_by_key(chronological)
        .map(|phase| MatrixEntry {
            name: run.incidents.describe_phase(phase),
            period: Some(TimeFilter::Phase(phase.clone())),
            ..MatrixEntry::default()
        })
        .collect()
}
