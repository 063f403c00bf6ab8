//! The values that a summary is made from: a series for each metric, with a cell for each subject.

use std::cmp::Ordering;

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{Assessment, MetricValue, Missing, Status, are_different, has_gap};
use edgelag_model::case::{
    Better, Case, Coverage, LocationFilter, MetricKey, MetricName, MetricSelector, Namespace,
    OpLabel, Period, Phase, Stage, Threshold,
};
use edgelag_scenario::text::escape;

use super::names::mechanism;
use super::{DecidedRun, Extent};

/// Up to this many namespaces or flows get values of their own. Of more, the worst one counts.
const MAX_PARTS: usize = 8;

/// What an incident costs in total. Tables lead with these.
const INCIDENT_TOTALS: [MetricKey; 6] = [
    MetricKey::DOWNTIME.with_op(OpLabel::READ),
    MetricKey::DOWNTIME.with_op(OpLabel::WRITE),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::READ),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::WRITE),
    MetricKey::LOST_WRITES,
    MetricKey::RECOVERY,
];

/// What the phases of a single case are compared by.
const BY_PHASE: [MetricKey; 7] = [
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
];

/// What stays in the table next to thresholds and objectives, as errors do.
const ESSENTIALS: [MetricKey; 3] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
];

/// What a fix may cost.
const TRADE_OFFS: [MetricKey; 7] = [
    MetricKey::FLOW_P99,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
    MetricKey::MONTHLY_COST,
];

/// What the report of a single case leads with, after its thresholds and harms.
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

/// Metrics by subjects.
pub(super) struct Sheet<'a> {
    pub(super) axis: Axis,
    pub(super) subjects: Vec<Subject>,
    pub(super) series: Vec<Series<'a>>,
}

/// What the subjects of a sheet are.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Axis {
    /// The only case.
    Single,
    Cases,
    /// The namespaces of the only case.
    Namespaces,
    /// The times before, during and after the faults and peaks of the only case.
    Phases,
}

impl Axis {
    /// Returns the word that introduces a subject's name. Phase names include their own.
    pub(super) fn preposition(self) -> &'static str {
        match self {
            Axis::Cases => "with ",
            Axis::Namespaces => "in ",
            Axis::Single | Axis::Phases => "",
        }
    }
}

/// A case, or a namespace or a phase of one.
#[derive(Default)]
pub(super) struct Subject {
    pub(super) case: usize,
    pub(super) name: String,
    /// How it replicates, such as `strict quorum`.
    pub(super) mechanism: String,
    namespace: Option<String>,
    period: Option<Period>,
}

/// One metric, with a cell for each subject.
pub(super) struct Series<'a> {
    pub(super) selection: MetricSelector,
    pub(super) role: Role<'a>,
    pub(super) cells: Vec<Cell>,
}

/// Why a sheet has a metric.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Role<'a> {
    Objective,
    Threshold(&'a Threshold),
    /// It is listed in `show`.
    Shown,
    /// The scenario asks for nothing.
    Default,
    /// Only because one of its values is a harm.
    Harm,
}

pub(super) struct Cell {
    /// That of the series, narrowed to the subject.
    pub(super) selection: MetricSelector,
    pub(super) value: Result<MetricValue, Missing>,
    /// Only if it was checked against a threshold.
    pub(super) status: Option<Status>,
}

impl<'a> Sheet<'a> {
    /// The cases of a run.
    pub(super) fn new(run: &DecidedRun<'a>, extent: Extent) -> Sheet<'a> {
        let subjects = run.cases().into_iter().enumerate();
        let subjects = subjects.map(|(position, case)| Subject {
            case: position,
            name: run.names.name(position),
            mechanism: case
                .namespaces
                .iter()
                .map(mechanism)
                .all_equal_value()
                .unwrap_or_default(),
            ..Subject::default()
        });
        let axis = if run.is_single() {
            Axis::Single
        } else {
            Axis::Cases
        };

        let mut sheet = Sheet::fill(run, axis, subjects.collect(), metrics(run, extent));
        if axis == Axis::Cases && extent != Extent::Everything {
            sheet.drop_equal_defaults();
        }
        sheet
    }

    /// The metrics of the only case that matter most, in this order, each with its worse side.
    pub(super) fn headline(run: &DecidedRun<'a>) -> Sheet<'a> {
        let usual = Sheet::new(run, Extent::Usual);
        let notable = usual.series.into_iter().filter(|it| {
            it.role != Role::Default
                || it.has_harm()
                || it.metric().name == MetricName::LongestOutage
        });
        let mut metrics = notable.map(|it| (it.selection, it.role)).collect_vec();

        let has_downtime = metrics
            .iter()
            .any(|(selector, _)| selector.metric.name == MetricName::LongestOutage);
        // The latency of the requests that survive an outage would flatter it.
        let is_latency = |it: &MetricKey| it.name == MetricName::Latency;
        let others = HEADLINE
            .into_iter()
            .filter(|it| !has_downtime || !is_latency(it));

        for metric in others {
            if metrics.iter().all(|(it, _)| it.metric != metric) {
                let sides = by_side(&run.cases(), metric.into());
                metrics.extend(sides.into_iter().map(|it| (it, Role::Default)));
            }
        }

        let mut sheet = Sheet::fill(run, Axis::Single, usual.subjects, metrics);
        sheet.merge_sides();
        sheet
    }

    /// Lists the only case's `fixed` metrics in order, even those without a value, followed by any
    /// others that the scenario asks for.
    pub(super) fn fixed(run: &DecidedRun<'a>, fixed: &[MetricKey]) -> Sheet<'a> {
        let mut requested = metrics(run, Extent::Usual);
        requested.retain(|(_, role)| !matches!(role, Role::Default | Role::Harm));

        let mut all = Vec::new();
        for &metric in fixed {
            let selector = MetricSelector::from(metric);
            if let Some(index) = requested.iter().position(|(other, _)| *other == selector) {
                all.push(requested.remove(index));
            } else {
                let sides = by_side(&run.cases(), selector);
                all.extend(sides.into_iter().map(|side| (side, Role::Shown)));
            }
        }
        all.extend(requested);

        let mut sheet = Sheet::fill(run, Axis::Single, vec![Subject::default()], all);
        sheet.merge_sides();
        sheet
    }

    /// The only case by phase if it has faults or peaks, or else by namespace if clients read
    /// several. `self` must be [`Sheet::new`].
    pub(super) fn breakdown(&self, run: &DecidedRun<'a>, extent: Extent) -> Option<Sheet<'a>> {
        if self.axis != Axis::Single {
            return None;
        }

        // Thresholds are checked for the whole case.
        let metrics = self.series.iter().map(|series| {
            let role = if series.role == Role::Shown {
                Role::Shown
            } else {
                Role::Default
            };
            (series.selection.clone(), role)
        });

        let case = run.candidate(0).case();
        if run.incidents.are_timed() {
            let of_incidents = BY_PHASE
                .into_iter()
                .flat_map(|it| split(&[case], it.into()));
            let mut metrics: Vec<_> = metrics
                .chain(of_incidents.map(|it| (it, Role::Default)))
                .collect();
            metrics.retain(|(selector, _)| {
                let has_phases = match selector.metric.coverage() {
                    Coverage::Phase => true,
                    Coverage::Incident => {
                        run.incidents.are_several() && selector.metric != MetricKey::RECOVERY
                    }
                    Coverage::Case | Coverage::SteadyCase => false,
                };
                has_phases && selector.period == Period::Worst
            });

            let mut sheet = Sheet::fill(run, Axis::Phases, phases(run), metrics);
            if extent != Extent::Everything {
                sheet.drop_unchanged_end_state();
            }
            return Some(sheet);
        }

        let are_split = self
            .series
            .iter()
            .any(|it| it.role == Role::Default && it.selection.namespace.is_some());
        if !are_split || read_namespaces(case).count() < 2 {
            return None;
        }
        let joined = metrics.filter_map(|(mut selection, role)| {
            selection.namespace.take()?;
            Some((selection, role))
        });
        Some(Sheet::fill(
            run,
            Axis::Namespaces,
            namespaces(case),
            joined.collect(),
        ))
    }

    /// Leaves out repeated metrics, and those without anything to say that nobody asked for.
    fn fill(
        run: &DecidedRun<'a>,
        axis: Axis,
        subjects: Vec<Subject>,
        metrics: Vec<(MetricSelector, Role<'a>)>,
    ) -> Sheet<'a> {
        let mut all: Vec<Series> = Vec::new();
        for (selection, role) in metrics {
            let is_repeated = all.iter().any(|it| it.selection == selection);
            if is_repeated && !matches!(role, Role::Threshold(_)) {
                continue;
            }

            let cells = subjects
                .iter()
                .map(|it| Cell::new(run, it, &selection, role));
            let series = Series {
                cells: cells.collect(),
                selection,
                role,
            };
            let is_needed = match role {
                Role::Objective | Role::Threshold(_) | Role::Shown => true,
                Role::Default if series.metric().coverage() == Coverage::Incident => {
                    // If every case put writes at risk, losing none is a result too.
                    let risks_writes = series.metric() == MetricKey::LOST_WRITES
                        && series.cells.iter().all(|cell| cell.value.is_ok());
                    risks_writes || series.values().any(|value| value.value() > 0.0)
                }
                Role::Default => series.values().next().is_some(),
                Role::Harm => series.has_harm(),
            };
            all.extend(is_needed.then_some(series));
        }

        Sheet {
            axis,
            subjects,
            series: all,
        }
    }

    /// Drops the steady state after the incidents, unless it differs from the one before them.
    fn drop_unchanged_end_state(&mut self) {
        let position = |stage| {
            self.subjects
                .iter()
                .position(|subject| subject.period == Some(Period::stage(stage)))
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
            self.subjects.remove(after);
            for series in &mut self.series {
                series.cells.remove(after);
            }
        }
    }

    /// Unless all of them are equal, and so the only result.
    fn drop_equal_defaults(&mut self) {
        let is_telling = |it: &&Series| {
            it.role != Role::Default
                || it.has_harm()
                || it.varies()
                || it.metric().coverage() == Coverage::Incident
        };
        let telling = self.series.iter().filter(is_telling);
        let telling = telling.map(Series::on_either_side).collect_vec();
        if !telling.is_empty() {
            self.series
                .retain(|it| telling.contains(&it.on_either_side()));
        }
    }

    /// Keeps only the worse side of a partition for each case and metric. One policy fails on this
    /// side and another on that one, so a line about either would flatter some of them.
    pub(super) fn merge_sides(&mut self) {
        let mut merged: Vec<Series> = Vec::new();
        for mut series in self.series.drain(..) {
            if !matches!(series.selection.locations, LocationFilter::Side(_)) {
                merged.push(series);
                continue;
            }

            series.selection = series.on_either_side();
            let Some(other) = merged
                .iter_mut()
                .find(|it| it.selection == series.selection)
            else {
                merged.push(series);
                continue;
            };
            for (kept, cell) in other.cells.iter_mut().zip(series.cells) {
                if cell.badness() > kept.badness() {
                    *kept = cell;
                }
            }
        }
        self.series = merged;
    }

    /// The series of a metric. In a sheet of namespaces, that is the one for all of them.
    pub(super) fn find(&self, selection: &MetricSelector) -> Option<&Series<'a>> {
        let mut selection = selection.clone();
        if self.axis == Axis::Namespaces {
            selection.namespace.take()?;
        }
        self.series.iter().find(|it| it.selection == selection)
    }

    /// The first series of a metric with its value, in a sheet of one subject.
    pub(super) fn only_value(&self, metric: MetricKey) -> Option<(&Series<'a>, &MetricValue)> {
        let series = self.series.iter().find(|it| it.metric() == metric)?;
        Some((series, series.values().next()?))
    }

    /// The subjects that a reader may still choose: the chosen ones, or else those that don't fail.
    pub(super) fn focus(&self, run: &DecidedRun) -> Vec<usize> {
        let all = 0..self.subjects.len();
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
        self.selection.metric
    }

    /// Its selection, in a form that the two sides of a partition share.
    fn on_either_side(&self) -> MetricSelector {
        let mut selection = self.selection.clone();
        if let LocationFilter::Side(locations) = &mut selection.locations {
            locations.clear();
        }
        selection
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &MetricValue> {
        self.cells.iter().flat_map(|cell| &cell.value)
    }

    pub(super) fn has_harm(&self) -> bool {
        self.cells.iter().any(|cell| cell.harm().is_some())
    }

    /// Those of the subjects that have a value, the best first.
    pub(super) fn ranked(&self, subjects: &[usize]) -> Vec<(usize, &MetricValue)> {
        let value_of = |&subject: &usize| Some((subject, self.cells[subject].value.as_ref().ok()?));
        let badness = |subject: usize| self.cells[subject].badness();

        let mut ranked: Vec<_> = subjects.iter().filter_map(value_of).collect();
        ranked.sort_by(|&(a, _), &(b, _)| {
            badness(a)
                .partial_cmp(&badness(b))
                .unwrap_or(Ordering::Equal)
        });
        ranked
    }

    /// Whether two values would mean the same to a reader if they were exact.
    pub(super) fn are_alike(&self, a: &MetricValue, b: &MetricValue) -> bool {
        a.is_guaranteed == b.is_guaranteed && !has_gap(self.metric(), a.value(), b.value())
    }

    /// Whether its cells are not all alike, even if only by chance.
    pub(super) fn varies(&self) -> bool {
        let ranked = self.ranked(&(0..self.cells.len()).collect_vec());
        let Some(&(_, best)) = ranked.first() else {
            return false;
        };
        ranked.len() < self.cells.len() || ranked.iter().any(|(_, it)| !self.are_alike(best, it))
    }

    /// Whether any of the subjects clearly differs from the best or the worst of them.
    pub(super) fn differs(&self, subjects: &[usize]) -> bool {
        let ranked = self.ranked(subjects);
        let mut ends = ranked.first().into_iter().chain(ranked.last());
        ends.any(|(_, end)| {
            ranked
                .iter()
                .any(|(_, it)| are_different(self.metric(), end, it))
        })
    }
}

impl Cell {
    fn new(run: &DecidedRun, subject: &Subject, selection: &MetricSelector, role: Role) -> Cell {
        let candidate = run.candidate(subject.case);
        let Assessment {
            checks, objective, ..
        } = &candidate.assessment;

        // A variant can lack the threshold of another one.
        if let Role::Threshold(threshold) = role
            && let Some(position) = candidate
                .case()
                .thresholds
                .iter()
                .position(|it| it == threshold)
        {
            let check = &checks[position];
            return Cell {
                selection: check.threshold.selection.clone(),
                value: check.value.clone(),
                status: Some(check.status),
            };
        }

        let mut selection = selection.clone();
        selection.namespace = subject.namespace.clone().or(selection.namespace);
        selection.period = subject.period.clone().unwrap_or(selection.period);
        let value = match objective {
            Some(value) if role == Role::Objective => value.clone(),
            _ => candidate.value(&selection),
        };
        Cell {
            selection,
            value,
            status: None,
        }
    }

    /// Orders the cells of a metric from the best value to the worst; `None` without a value.
    fn badness(&self) -> Option<(f64, bool)> {
        let value = self.value.as_ref().ok()?;
        let number = match self.selection.metric.better() {
            Better::Higher => -value.value(),
            Better::Lower | Better::Neither => value.value(),
        };
        Some((number, !value.is_guaranteed))
    }

    /// How many times its value is the least that is a harm; `None` if it is less, or if a
    /// threshold says what is acceptable.
    pub(super) fn harm(&self) -> Option<f64> {
        let least = self.selection.metric.harm()?.least();
        let times = self.value.as_ref().ok()?.value() / least;
        (times >= 1.0 && self.status.is_none()).then_some(times)
    }
}

/// The metrics that a sheet may have, in the order of the table.
fn metrics<'a>(run: &DecidedRun<'a>, extent: Extent) -> Vec<(MetricSelector, Role<'a>)> {
    let decision = run.decision;
    let cases = run.cases();

    let mut metrics = Vec::new();
    if let Some(objective) = decision.objective
        && !(extent == Extent::WithTradeOffs
            && run
                .thresholds
                .iter()
                .any(|it| it.selection == objective.selection))
    {
        metrics.push((objective.selection.clone(), Role::Objective));
    }
    for &threshold in &run.thresholds {
        metrics.push((threshold.selection.clone(), Role::Threshold(threshold)));
    }
    for selection in decision.shown() {
        let parts = split(&cases, selection.clone());
        metrics.extend(parts.into_iter().map(|it| (it, Role::Shown)));
    }

    let defaults = match extent {
        Extent::Everything => MetricKey::all().collect(),
        Extent::Usual if run.asks_nothing() => defaults(run),
        Extent::Usual if decision.shown().is_empty() => ESSENTIALS.to_vec(),
        Extent::Usual => Vec::new(),
        Extent::WithTradeOffs => TRADE_OFFS.to_vec(),
    };
    let harms = MetricKey::all().filter(|it| it.harm().is_some() && !defaults.contains(it));
    let harms: Vec<_> = harms.map(|it| (it, Role::Harm)).collect();

    let totals = if run.incidents.are_timed() && extent == Extent::Usual {
        INCIDENT_TOTALS.to_vec()
    } else {
        Vec::new()
    };
    for (metric, role) in totals
        .into_iter()
        .map(|metric| (metric, Role::Default))
        .chain(harms)
        .chain(defaults.into_iter().map(|it| (it, Role::Default)))
    {
        // A threshold on the worst namespace covers each of them.
        if metrics.iter().all(|(it, _)| *it != metric.into()) {
            if extent == Extent::Everything {
                let on_both_sides = by_namespace_or_flow(&cases, metric.into());
                metrics.extend(on_both_sides.into_iter().map(|it| (it, role)));
            }
            metrics.extend(
                split(&cases, metric.into())
                    .into_iter()
                    .map(|it| (it, role)),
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
        metrics.retain(|&it| it != MetricKey::ORIGIN_REQUESTS);
    }

    // A closed loop sends less when responses are slow, so its throughput is a result.
    let mut closed_loops = run.cases().into_iter().flat_map(Case::closed_loop_clients);
    if !(run.is_single() || run.incidents.are_timed()) || closed_loops.next().is_some() {
        metrics.push(MetricKey::THROUGHPUT);
    }
    metrics
}

/// A selection for each namespace, flow and side, so that none hides the others.
fn split(cases: &[&Case], selection: MetricSelector) -> Vec<MetricSelector> {
    let parts = by_namespace_or_flow(cases, selection).into_iter();
    parts.flat_map(|part| by_side(cases, part)).collect()
}

/// The two sides of a partition fare so differently that their mean describes neither.
fn by_side(cases: &[&Case], selection: MetricSelector) -> Vec<MetricSelector> {
    let is_share_by_location = matches!(
        selection.metric.name,
        MetricName::ErrorRate | MetricName::StaleRate
    );
    match cases.iter().map(|case| case.sides()).all_equal_value() {
        Ok(Some(sides))
            if is_share_by_location && selection.locations == LocationFilter::Together =>
        {
            sides
                .map(|side| selection.clone().at_locations(side))
                .to_vec()
        }
        _ => vec![selection],
    }
}

fn by_namespace_or_flow(cases: &[&Case], selection: MetricSelector) -> Vec<MetricSelector> {
    let metric = selection.metric;
    let is_narrowed = selection.namespace.is_some() || selection.flow.is_some();
    let is_of_whole =
        matches!(metric, MetricKey::MONTHLY_COST | MetricKey::THROUGHPUT) || metric.is_of_sites();
    if is_narrowed || is_of_whole {
        return vec![selection];
    }

    let is_of_reads = metric.row_keys().iter().all(|it| it.op == OpLabel::READ);
    let mut parts = IndexSet::new();
    for case in cases {
        if metric.is_of_flows() && case.flows.len() > 1 {
            parts.extend(
                case.flows
                    .iter()
                    .map(|it| selection.clone().of_flow(&it.name)),
            );
        } else if metric.is_of_flows() || case.namespaces.len() == 1 {
            return vec![selection];
        } else if is_of_reads {
            parts.extend(read_namespaces(case).map(|it| selection.clone().in_namespace(it)));
        } else {
            parts.extend(
                case.namespaces
                    .iter()
                    .map(|it| selection.clone().in_namespace(&it.name)),
            );
        }
    }

    if !(1..=MAX_PARTS).contains(&parts.len()) {
        return vec![selection];
    }
    parts.into_iter().collect()
}

fn read_namespaces(case: &Case) -> impl Iterator<Item = &str> {
    let indices = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    indices
        .filter(|&index| case.clients(index).any(|it| it.reads_per_second() > 0.0))
        .map(|index| case.namespaces[index].name.as_str())
}

fn namespaces(case: &Case) -> Vec<Subject> {
    let subjects = case.namespaces.iter().map(|namespace| Subject {
        name: escape(&namespace.name),
        mechanism: mechanism(namespace),
        namespace: Some(namespace.name.clone()),
        ..Subject::default()
    });
    subjects.collect()
}

fn phases(run: &DecidedRun) -> Vec<Subject> {
    let results = run.candidate(0).cases.iter();
    let phases = results
        .flat_map(|results| results.summary.judged_phases.iter().flatten())
        .unique();

    // Each incident is followed by its own recovery.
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
        .map(|phase| Subject {
            name: run.incidents.when(phase),
            period: Some(Period::Phase(phase.clone())),
            ..Subject::default()
        })
        .collect()
}
