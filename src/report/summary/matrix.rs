//! Collects the values of the summary's table, before any formatting.
//!
//! The matrix has one *series* per row. Each series has one cell per *entry*, which is a case, a
//! phase, or a namespace. Whatever dimensions remain become groups of rows.

use std::cmp::Ordering;
use std::iter::zip;

use itertools::Itertools;

use edgelag_experiment::{MetricValue, MissingReason, Status, are_different, has_gap};
use edgelag_model::case::{
    LocationFilter, MetricKey, MetricName, MetricSelector, Phase, Polarity, Stage, Stat, Threshold,
    TimeCoverage, TimeFilter,
};
use edgelag_scenario::text::escape;

use super::derived::Derived;
use super::rows::{self, MAX_PARTS, MetricRole};
use super::{DecidedRun, Verbosity};
use crate::text::format::capitalized;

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
    /// Normal operation, followed by each incident of a single case.
    Phases,
    /// Each namespace of a single case, followed by an entry for what they share.
    Namespaces,
}

/// One of the cases, phases, or namespaces being compared.
pub(super) struct MatrixEntry {
    pub(super) case: usize,
    pub(super) name: String,
    part: Part,
}

/// The part of a case that an entry describes.
#[derive(PartialEq)]
enum Part {
    Whole,
    Phase(Phase),
    Namespace(String),
    AllNamespaces,
}

/// One metric's values, with one cell per matrix entry.
pub(super) struct Series<'a> {
    pub(super) selector: MetricSelector,
    pub(super) role: MetricRole<'a>,
    pub(super) section: Section,
    pub(super) cells: Vec<Cell>,
}

/// A group of rows, in table order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Section {
    Main,
    /// The totals of one of the outages that `any_of` tried. See `DecidedRun::worst_outage`.
    Outage,
    /// The recovery from each entry's incident.
    Recovery,
    /// Normal operation, in a comparison whose other rows show each case's worst phase.
    Normal,
}

#[derive(Clone)]
pub(super) struct Cell {
    /// The metric selector for this specific cell.
    pub(super) selector: MetricSelector,
    pub(super) value: Result<MetricValue, MissingReason>,
    /// The threshold verdict, or `None` if no threshold applies.
    pub(super) status: Option<Status>,
}

/// The position of a cell in a matrix.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct CellId {
    pub(super) series: usize,
    pub(super) entry: usize,
}

impl<'a> MetricMatrix<'a> {
    /// Builds the summary's matrix, whose entries are cases, or else phases, or else namespaces.
    pub(super) fn new(run: &DecidedRun<'a>, verbosity: Verbosity) -> MetricMatrix<'a> {
        if !run.is_single_case() {
            return MetricMatrix::by_case(run, verbosity);
        }

        let case = run.candidate(0).case();
        if run.incidents.has_timed() {
            let mut matrix = MetricMatrix::build(run, Axis::Phases, phase_entries(run), verbosity);
            matrix.drop_unchanged_end_state();
            return matrix;
        }
        if rows::read_namespaces(case).count() > 1 && case.namespaces.len() <= MAX_PARTS {
            return MetricMatrix::build(run, Axis::Namespaces, namespace_entries(run), verbosity);
        }
        MetricMatrix::by_case(run, verbosity)
    }

    /// Builds a matrix with one entry per case.
    pub(super) fn by_case(run: &DecidedRun<'a>, verbosity: Verbosity) -> MetricMatrix<'a> {
        let entries = (0..run.decision.candidates.len()).map(|case| MatrixEntry {
            case,
            name: run.names.name(case),
            part: Part::Whole,
        });
        let axis = if run.is_single_case() {
            Axis::Single
        } else {
            Axis::Cases
        };
        MetricMatrix::build(run, axis, entries.collect(), verbosity)
    }

    /// Builds a single-case matrix that lists the `fixed` metrics in order, followed by any other
    /// metrics the scenario requests.
    pub(super) fn fixed(run: &DecidedRun<'a>, fixed: &[MetricKey]) -> MetricMatrix<'a> {
        let mut matrix = MetricMatrix::by_case(run, Verbosity::Everything);
        let position = |series: &Series| fixed.iter().position(|&other| other == series.metric());

        matrix.series.retain(|series| {
            let is_fixed = series.selector == series.metric().into() && position(series).is_some();
            series.role.is_requested() || is_fixed && series.role == MetricRole::Default
        });
        matrix
            .series
            .sort_by_key(|series| position(series).unwrap_or(fixed.len()));
        matrix
    }

    fn build(
        run: &DecidedRun<'a>,
        axis: Axis,
        entries: Vec<MatrixEntry>,
        verbosity: Verbosity,
    ) -> MetricMatrix<'a> {
        let mut matrix = MetricMatrix {
            axis,
            entries,
            series: Vec::new(),
        };

        for (selector, role) in rows::candidates(run, verbosity) {
            for selector in matrix.split(run, selector, role, verbosity) {
                let mut others = matrix.series.iter();
                if !role.is_checked() && others.any(|other| other.selector == selector) {
                    continue;
                }

                let is_outage_total = matches!(
                    selector.metric.name,
                    MetricName::LongestOutage | MetricName::FailedRequests
                );
                let names_outage = role == MetricRole::Default && verbosity == Verbosity::Normal;
                let worst = matrix.look_up(run, selector.clone(), role, Section::Main);
                if !(is_outage_total && names_outage && run.has_alternatives()) {
                    matrix.series.push(worst);
                    continue;
                }

                // The named outage can spare what another one hits, so it may not stand for them all.
                let named = matrix.look_up(run, selector, role, Section::Outage);
                if zip(&worst.cells, &named.cells).any(|(a, b)| a.is_worse_than(b)) {
                    matrix.series.push(worst);
                }
                matrix.series.push(named);
            }
        }

        matrix.drop_unaffected(run, verbosity);
        if verbosity != Verbosity::WithTradeOffs {
            matrix.add_other_phases(run);
            matrix.add_derived(run);
        }
        matrix.series.sort_by_key(|series| series.section);
        matrix
    }

    /// Splits a row by the dimensions that the entries don't cover.
    fn split(
        &self,
        run: &DecidedRun,
        selector: MetricSelector,
        role: MetricRole,
        verbosity: Verbosity,
    ) -> Vec<MetricSelector> {
        if role.is_checked() {
            return vec![selector];
        }

        let cases = run.cases();
        let parts = if self.axis == Axis::Namespaces && !selector.metric.is_flow_metric() {
            vec![selector.clone()]
        } else {
            rows::split_by_namespace_or_flow(&cases, selector.clone())
        };
        let sides = parts
            .into_iter()
            .flat_map(|part| rows::split_by_side(&cases, part));

        let total = (verbosity == Verbosity::Everything).then_some(selector);
        total.into_iter().chain(sides).collect()
    }

    fn look_up(
        &self,
        run: &DecidedRun,
        selector: MetricSelector,
        role: MetricRole<'a>,
        section: Section,
    ) -> Series<'a> {
        let cell = |entry: &MatrixEntry| match entry.narrow(&selector, section) {
            None => Cell::blank(selector.clone()),
            Some(selector) if entry.part == Part::Whole => {
                Cell::new(run, entry.case, selector, role, section)
            }
            Some(selector) => Cell::new(run, entry.case, selector, MetricRole::Default, section),
        };
        let mut cells = self.entries.iter().map(cell).collect_vec();

        // Verdicts, maxima, and metrics that can't be broken down have one value for the whole case.
        let is_breakdown = matches!(self.axis, Axis::Phases | Axis::Namespaces);
        let is_whole =
            role.is_checked() || selector.metric.is_maximum() || cells.iter().all(Cell::is_blank);
        if is_breakdown && is_whole && section == Section::Main {
            let whole = Cell::new(run, 0, selector.clone(), role, section);
            let entry = self.entry_for(&whole, &cells);
            if let MetricRole::Threshold(threshold) = role {
                for cell in &mut cells {
                    cell.status = cell.implied_status(threshold, whole.status);
                }
            }
            cells[entry] = whole;
        }

        Series {
            selector,
            role,
            section,
            cells,
        }
    }

    /// Finds the entry of a breakdown that a value for the `whole` case comes from.
    fn entry_for(&self, whole: &Cell, cells: &[Cell]) -> usize {
        let find = |part: Part| self.entries.iter().position(|entry| entry.part == part);
        let shared = find(Part::AllNamespaces).unwrap_or(0);

        let Ok(value) = &whole.value else {
            let mut cells = cells.iter();
            let missing = cells.position(|cell| !cell.is_blank() && cell.value == whole.value);
            return missing.unwrap_or(shared);
        };
        let entry = match (self.axis, &value.phase) {
            (Axis::Namespaces, _) => value
                .namespace
                .clone()
                .and_then(|name| find(Part::Namespace(name))),
            (_, Some(phase)) if phase.stage == Stage::Recovery => find(Part::Phase(Phase {
                stage: Stage::During,
                ..phase.clone()
            })),
            (_, Some(phase)) => find(Part::Phase(phase.clone())),
            (_, None) => (0..cells.len())
                .filter(|&entry| cells[entry].value.is_ok())
                .max_by(|&a, &b| cells[a].cmp_badness(&cells[b])),
        };
        entry.unwrap_or(shared)
    }

    /// Drops the unrequested rows that have nothing to report.
    fn drop_unaffected(&mut self, run: &DecidedRun, verbosity: Verbosity) {
        let cases = run.cases();
        let is_comparison = matches!(self.axis, Axis::Cases | Axis::Namespaces);
        let is_needed = |series: &Series| {
            let (metric, values) = (series.metric(), series.values().collect_vec());
            match verbosity {
                _ if series.role.is_requested() => true,
                Verbosity::Normal if metric.stat == Stat::P50 && !is_comparison => false,
                Verbosity::Normal => rows::applies(&cases, metric, &values),
                Verbosity::WithTradeOffs if metric.counts_failures() => {
                    values.iter().any(|value| value.value() > metric.floor())
                }
                Verbosity::WithTradeOffs => series.varies(),
                Verbosity::Everything => !values.is_empty(),
            }
        };

        let dropped = self.series.iter().filter(|series| !is_needed(series));
        let recoveries = dropped
            .filter_map(|series| self.hidden_failures(run, series))
            .collect_vec();

        if self.series.iter().any(is_needed) {
            self.series.retain(is_needed);
        } else {
            // A scenario that can affect nothing still deserves to hear that its requests were served.
            self.series.retain(|series| {
                series.metric().stat == Stat::P99 && series.values().next().is_some()
            });
        }
        self.series.extend(recoveries);
    }

    /// Returns the row for the recoveries, which have no entry, if only they had the failure that
    /// `series` counts.
    fn hidden_failures(&self, run: &DecidedRun, series: &Series) -> Option<Series<'a>> {
        let shows_failure = |series: &Series| series.cells.iter().any(Cell::shows_failure);
        if self.axis != Axis::Phases || shows_failure(series) {
            return None;
        }

        let selector = series.selector.clone();
        Some(self.look_up(run, selector, MetricRole::Default, Section::Recovery))
            .filter(shows_failure)
    }

    /// Adds rows for the phases that the entries leave out, where their values differ.
    fn add_other_phases(&mut self, run: &DecidedRun) {
        let section = match self.axis {
            Axis::Phases => Section::Recovery,
            Axis::Cases if run.incidents.has_timed() => Section::Normal,
            Axis::Single | Axis::Cases | Axis::Namespaces => return,
        };

        let mut added = Vec::new();
        for main in self.series.iter().unique_by(|series| &series.selector) {
            let has_parts = main.role.is_checked()
                && self
                    .series
                    .iter()
                    .any(|it| it.metric() == main.metric() && !it.role.is_checked());
            if has_parts
                || !main.metric().is_time_average()
                || main.selector.period != TimeFilter::Worst
            {
                continue;
            }

            let other = self.look_up(run, main.selector.clone(), MetricRole::Default, section);
            let differs = if section == Section::Recovery {
                // A verdict that comes from the recovery is in the table already.
                let mut phases = main.values().flat_map(|value| &value.phase);
                let mut cells = other.cells.iter();
                let is_worse = phases.all(|phase| phase.stage != Stage::Recovery)
                    && cells.any(|cell| cell.is_worse_than(&main.cells[0]));
                is_worse || self.hidden_failures(run, main).is_some()
            } else {
                other.values().any(|value| value.value() > 0.0)
                    && zip(&main.cells, &other.cells).any(|(a, b)| a.is_worse_than(b))
            };
            added.extend(differs.then_some(other));
        }
        self.series.extend(added);
    }

    fn add_derived(&mut self, run: &DecidedRun) {
        for series in std::mem::take(&mut self.series) {
            let kinds = match series.section {
                Section::Main | Section::Outage => Derived::for_metric(series.metric()),
                Section::Recovery | Section::Normal => &[],
            };
            let derived = kinds.iter().map(|&kind| {
                let cells = zip(&series.cells, &self.entries).map(|(cell, entry)| {
                    let candidate = run.candidate(entry.case);
                    let measured = cell.value.as_ref().ok();
                    let value = measured.and_then(|it| kind.value(candidate, series.metric(), it));
                    Cell {
                        value: value.ok_or(MissingReason::NotSimulated),
                        ..Cell::blank(cell.selector.clone())
                    }
                });
                Series {
                    selector: series.selector.clone(),
                    role: MetricRole::Derived(kind),
                    section: series.section,
                    cells: cells.collect(),
                }
            });
            let derived = derived
                .filter(|series| series.values().next().is_some())
                .collect_vec();

            self.series.push(series);
            self.series.extend(derived);
        }
    }

    /// Drops the steady state after the incidents, unless it has something to report.
    fn drop_unchanged_end_state(&mut self) {
        let end_state = Part::Phase(Phase::for_all(Stage::After));
        let mut entries = self.entries.iter();
        let Some(after @ 1..) = entries.position(|entry| entry.part == end_state) else {
            return;
        };

        let has_changed = |series: &Series| {
            let (before, after) = (&series.cells[0], &series.cells[after]);
            let mut failures = series.cells.iter().filter(|cell| cell.shows_failure());
            match (&before.value, &after.value) {
                _ if after.shows_failure() && failures.nth(1).is_none() => true,
                _ if after.status.is_some_and(|status| status != Status::Pass) => true,
                (Ok(before), Ok(after)) => {
                    series.metric().is_time_average()
                        && !before.overlaps(after)
                        && are_different(series.metric(), before, after)
                }
                (Err(_), Ok(_)) => true,
                (_, Err(_)) => false,
            }
        };
        if self.series.iter().any(has_changed) {
            return;
        }

        self.entries.remove(after);
        for series in &mut self.series {
            // The two steady states are alike, so the one that remains can stand for both.
            let cell = series.cells.remove(after);
            if cell.selector.period == TimeFilter::Worst && !cell.is_blank() {
                series.cells[0] = cell;
            }
        }
    }

    /// Merges the two sides of a partition, keeping the worse value per case and metric. Different
    /// policies fail on different sides, so reporting a fixed side would bias the comparison.
    pub(super) fn merge_sides(&mut self) {
        let mut merged: Vec<Series> = Vec::new();
        for mut series in self.series.drain(..) {
            let LocationFilter::Side(locations) = &mut series.selector.locations else {
                merged.push(series);
                continue;
            };

            locations.clear();
            let is_other_side = |other: &&mut Series| {
                other.selector == series.selector && other.section == series.section
            };
            let Some(other) = merged.iter_mut().find(is_other_side) else {
                merged.push(series);
                continue;
            };
            for (worst, cell) in other.cells.iter_mut().zip(series.cells) {
                if cell.cmp_badness(worst).is_gt() {
                    *worst = cell;
                }
            }
        }
        self.series = merged;
    }

    pub(super) fn cell(&self, id: CellId) -> &Cell {
        &self.series[id.series].cells[id.entry]
    }

    /// Returns the position of the first series for `selector`.
    pub(super) fn position(&self, selector: &MetricSelector) -> Option<usize> {
        let mut all = self.series.iter();
        all.position(|series| series.selector == *selector)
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

        // Without thresholds, an overloaded case is a result like any other.
        let fails = |case: usize| {
            let assessment = &run.candidate(case).assessment;
            match run.decision.verdict {
                Some(_) => assessment.status() == Status::Fail,
                None => assessment.is_forbidden(),
            }
        };
        let all_fail = all.clone().all(fails);
        all.filter(|&case| all_fail || !fails(case)).collect()
    }
}

impl MatrixEntry {
    /// Restricts `selector` to this entry. Returns `None` if the entry has no such value.
    fn narrow(&self, selector: &MetricSelector, section: Section) -> Option<MetricSelector> {
        let metric = selector.metric;
        let selector = selector.clone();
        match &self.part {
            Part::Whole if section == Section::Normal => {
                Some(selector.in_period(TimeFilter::Normal))
            }
            Part::Whole => Some(selector),
            Part::Phase(_) if selector.period != TimeFilter::Worst => None,
            Part::Phase(phase) => {
                let stage = match (section, metric.coverage(), phase.stage) {
                    (Section::Recovery, _, Stage::During) => Stage::Recovery,
                    (Section::Recovery, ..) => return None,
                    (_, TimeCoverage::Phase, stage)
                    | (_, TimeCoverage::Incident, stage @ Stage::During) => stage,
                    _ => return None,
                };
                Some(selector.in_period(TimeFilter::Phase(Phase {
                    stage,
                    ..phase.clone()
                })))
            }
            Part::Namespace(name) => {
                let is_shared = metric.is_flow_metric() || metric == MetricKey::MONTHLY_COST;
                (!is_shared && selector.namespace.is_none()).then(|| selector.in_namespace(name))
            }
            Part::AllNamespaces => None,
        }
    }
}

impl Series<'_> {
    pub(super) fn metric(&self) -> MetricKey {
        self.selector.metric
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &MetricValue> {
        self.cells.iter().flat_map(|cell| &cell.value)
    }

    /// Returns true if the cells differ noticeably, even if the difference could be noise.
    pub(super) fn varies(&self) -> bool {
        let cells = self.cells.iter().filter(|cell| cell.value.is_ok());
        let best = cells.min_by(|a, b| a.cmp_badness(b));
        best.is_some_and(|best| self.cells.iter().any(|cell| !cell.is_similar_to(best)))
    }
}

impl Cell {
    fn new(
        run: &DecidedRun,
        case: usize,
        selector: MetricSelector,
        role: MetricRole,
        section: Section,
    ) -> Cell {
        let candidate = run.candidate(case);
        let assessment = &candidate.assessment;

        // Variants can define different thresholds, so check that `threshold` applies to this case.
        let mut checks = assessment.checks.iter();
        if let MetricRole::Threshold(threshold) = role
            && let Some(check) = checks.find(|check| check.threshold == *threshold)
        {
            return Cell {
                selector,
                value: check.value.clone(),
                status: Some(check.status),
            };
        }

        let value = match &assessment.objective {
            Some(value) if role == MetricRole::Objective => value.clone(),
            // An outage that lacks the value could be the worst, so the cell must lack it too.
            _ if section == Section::Outage => candidate
                .value(&selector)
                .and_then(|_| run.worst_outage(case).metrics().get(&selector)),
            _ => candidate.value(&selector),
        };
        Cell {
            selector,
            value,
            status: None,
        }
    }

    fn blank(selector: MetricSelector) -> Cell {
        Cell {
            selector,
            value: Err(MissingReason::NotSimulated),
            status: None,
        }
    }

    /// Returns the verdict on this part of a case, if it follows from the verdict on the `whole`.
    fn implied_status(&self, threshold: &Threshold, whole: Option<Status>) -> Option<Status> {
        let (low, high) = self.value.as_ref().ok()?.range();
        whole.filter(|status| match status {
            Status::Pass => true,
            Status::Fail => !threshold.allows(low) && !threshold.allows(high),
            Status::Inconclusive => false,
        })
    }

    pub(super) fn is_blank(&self) -> bool {
        self.value == Err(MissingReason::NotSimulated) && self.status.is_none()
    }

    /// Returns true if the cell counts failures, and any were observed.
    fn shows_failure(&self) -> bool {
        let is_positive = self.value.as_ref().is_ok_and(|it| it.value() > 0.0);
        is_positive && self.selector.metric.counts_failures()
    }

    /// Orders cells from best to worst, after those without a value.
    pub(super) fn cmp_badness(&self, other: &Cell) -> Ordering {
        let badness = |cell: &Cell| {
            let value = cell.value.as_ref().ok()?;
            let number = match cell.selector.metric.polarity() {
                Polarity::Higher => -value.value(),
                Polarity::Lower | Polarity::Neither => value.value(),
            };
            Some((number, !value.is_guaranteed))
        };
        let order = badness(self).partial_cmp(&badness(other));
        order.unwrap_or(Ordering::Equal)
    }

    /// Returns true if both cells have a value, and this one is worse by more than noise.
    pub(super) fn is_worse_than(&self, other: &Cell) -> bool {
        let (Ok(a), Ok(b)) = (&self.value, &other.value) else {
            return false;
        };
        self.cmp_badness(other).is_gt() && are_different(self.selector.metric, a, b)
    }

    /// Returns true if both cells have practically the same value, ignoring sampling error.
    pub(super) fn is_similar_to(&self, other: &Cell) -> bool {
        let (Ok(a), Ok(b)) = (&self.value, &other.value) else {
            return false;
        };
        a.is_guaranteed == b.is_guaranteed && !has_gap(self.selector.metric, a.value(), b.value())
    }
}

fn namespace_entries(run: &DecidedRun) -> Vec<MatrixEntry> {
    let namespaces = run.candidate(0).case().namespaces.iter();
    let parts = namespaces.map(|namespace| {
        let name = &namespace.name;
        (escape(name), Part::Namespace(name.clone()))
    });
    parts
        .chain([("Overall".to_owned(), Part::AllNamespaces)])
        .map(|(name, part)| MatrixEntry {
            case: 0,
            name,
            part,
        })
        .collect()
}

fn phase_entries(run: &DecidedRun) -> Vec<MatrixEntry> {
    let candidate = run.candidate(0);
    let normal = candidate.cases[0].summary.normal_phase.clone();
    let normal = normal.unwrap_or(Phase::for_all(Stage::Before));

    let incidents = candidate.case().timed_incidents();
    let start = |phase: &Phase| {
        let mut incidents = incidents.iter();
        let incident = incidents.find(|incident| Some(&incident.name) == phase.incident.as_ref());
        incident.and_then(|incident| Some(incident.periods().first()?.start))
    };
    let results = candidate.cases.iter();
    let phases = results
        .flat_map(|results| results.summary.checked_phases.iter().flatten())
        .filter(|phase| phase.stage != Stage::Recovery && **phase != normal)
        .unique()
        .sorted_by_key(|phase| (phase.stage, start(phase)));

    let others = phases.map(|phase| {
        let name = capitalized(&run.incidents.describe_phase(phase));
        (name, phase.clone())
    });
    std::iter::once(("Normal".to_owned(), normal.clone()))
        .chain(others)
        .map(|(name, phase)| MatrixEntry {
            case: 0,
            name,
            part: Part::Phase(phase),
        })
        .collect()
}
