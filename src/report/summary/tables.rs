//! Lays out a `MetricMatrix` as summary tables.
//!
//! Metrics are rows, and entries are columns. If that's too wide for a terminal, the entries become
//! the rows (or a grid, for two settings), and only the most important metrics remain.

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_experiment::{Solution, Status};
use edgelag_model::case::{
    LocationFilter, MetricKey, MetricName, MetricSelector, Stage, Stat, TimeFilter,
};

use super::DecidedRun;
use super::derived::Derived;
use super::labels::{NEVER, NONE_SEEN};
use super::matrix::{Axis, Cell, CellId, MetricMatrix, Section, Series};
use super::rows::MetricRole;
use super::table::{SummaryTable, TableCell, TableColumn, TableRow, VerdictMark};
use super::topics;
use super::verdict::threshold_usage;
use crate::charts::table::Gauge;
use crate::charts::values::round_for_chart;
use crate::text::format::capitalized;
use crate::text::numbers::{NOT_SIMULATED, UNCERTAIN, is_uncertain, limit};

/// A table with more cases than this shows only the best [`TRUNCATED_CASES`].
const MAX_CASES: usize = 30;
const TRUNCATED_CASES: usize = 20;

/// A table that lacks the room for every metric adds unrequested ones up to this many.
const MAX_DIFFERENCES: usize = 3;

/// Maximum rows or columns in a two-parameter sweep grid. Larger sweeps use one row per case.
const MAX_GRID_SIDE: usize = 10;
/// Each metric needs its own grid, so sweeps with more metrics than this use one row per case.
const MAX_GRIDS: usize = 4;

const PERCENTILES: [Stat; 5] = [Stat::P50, Stat::P90, Stat::P99, Stat::P99_9, Stat::Max];

/// Appended to latency labels when enough requests fail to bias the values.
pub(super) const FOOTNOTE: char = '*';

/// Builds a run's default tables, which include every cell that the headline `quoted`.
pub(super) fn standard(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    quoted: &[CellId],
) -> Vec<SummaryTable> {
    let layout = Layout::new(run, matrix);
    let all_series = matrix.series.iter().collect_vec();
    if matrix.axis == Axis::Single {
        let (distributions, scalars): (Vec<_>, Vec<_>) = all_series
            .into_iter()
            .partition(|series| has_percentiles(run, series));
        let tables = [
            layout.by_metric(&scalars, &[0]),
            layout.percentiles(&distributions),
        ];
        return tables
            .into_iter()
            .filter(|table| !table.rows.is_empty())
            .collect();
    }

    let quoted_entries = quoted.iter().map(|id| id.entry);
    let mut entries = visible_entries(run, matrix);
    entries.extend(
        quoted_entries
            .clone()
            .filter(|entry| !entries.contains(entry))
            .unique()
            .collect_vec(),
    );
    if run.names.is_numeric_sweep() {
        entries.sort_unstable();
    }

    let mut choices = vec![entries.clone()];
    if run.decision.solutions.is_some() {
        // A search's intermediate steps are the first to go.
        let mut outcome = entries.clone();
        outcome.retain(|entry| {
            run.decision.chosen.contains(entry) || quoted_entries.clone().contains(entry)
        });
        choices.extend((!outcome.is_empty()).then_some(outcome));
    }
    let mut tables = choices
        .iter()
        .map(|entries| layout.by_metric(&all_series, entries));
    if let Some(table) = tables.find(SummaryTable::fits) {
        return Vec::from_iter((!table.rows.is_empty()).then_some(table));
    }

    let selection = Selection::new(run, matrix, &entries, quoted);
    layout
        .grids(&selection)
        .unwrap_or_else(|| vec![layout.transposed(&selection, &entries)])
}

/// Builds a table with one row per case, and one column per series of `matrix`.
pub(super) fn by_case(run: &DecidedRun, matrix: &MetricMatrix) -> SummaryTable {
    let series = matrix.series.iter().collect_vec();
    Layout::new(run, matrix).by_entry(&series, &visible_entries(run, matrix))
}

/// Builds a table with one row per case, and only the most important metrics.
pub(super) fn comparison(run: &DecidedRun, matrix: &MetricMatrix) -> SummaryTable {
    let entries = visible_entries(run, matrix);
    Layout::new(run, matrix).transposed(&Selection::new(run, matrix, &entries, &[]), &entries)
}

/// Builds a table with all of `matrix`, however wide it gets.
pub(super) fn verbose(run: &DecidedRun, matrix: &MetricMatrix) -> SummaryTable {
    let layout = Layout {
        is_verbose: true,
        ..Layout::new(run, matrix)
    };
    let entries = (0..matrix.entries.len()).collect_vec();
    layout.by_metric(&matrix.series.iter().collect_vec(), &entries)
}

/// Returns a legend entry for each symbol in `tables` that needs one.
pub(super) fn legend(tables: &[SummaryTable]) -> Vec<String> {
    let rows = tables.iter().flat_map(|table| &table.rows);
    let columns = tables.iter().flat_map(|table| &table.columns);
    let cells = rows.clone().flat_map(|row| &row.cells);
    let has_cell = |predicate: fn(&str) -> bool| cells.clone().any(|cell| predicate(&cell.text));

    let marks = rows
        .clone()
        .map(|row| row.mark)
        .chain(columns.clone().map(|column| column.mark))
        .chain(cells.clone().map(|cell| cell.mark));
    let mut legend = [VerdictMark::Best, VerdictMark::Inconclusive]
        .into_iter()
        .filter(|&mark| marks.clone().contains(&Some(mark)))
        .map(|mark| format!("{} {}", mark.symbol(), mark.meaning()))
        .collect_vec();

    if has_cell(|text| text == NONE_SEEN) {
        let mut entry = format!("{NONE_SEEN} means none seen");
        if has_cell(|text| text == NEVER) {
            entry += &format!(", and \"{NEVER}\" means ruled out");
        }
        legend.push(entry);
    }
    if has_cell(|text| text.starts_with(UNCERTAIN)) {
        legend.push(format!("{UNCERTAIN} uncertain by more than half"));
    }

    let mut labels = columns
        .map(|column| &column.heading)
        .chain(rows.map(|row| &row.name));
    if labels.any(|label| label.ends_with(FOOTNOTE)) {
        legend.push(format!("{FOOTNOTE} successful requests only"));
    }
    legend
}

/// Returns the entries to show, in table order.
pub(super) fn visible_entries(run: &DecidedRun, matrix: &MetricMatrix) -> Vec<usize> {
    let decision = run.decision;
    let mut cases: Vec<usize> = match &decision.solutions {
        Some(solutions) if solutions.all.len() > 1 => {
            solutions.all.iter().filter_map(Solution::case).collect()
        }
        _ => (0..matrix.entries.len()).collect(),
    };
    if matrix.axis != Axis::Cases {
        return cases;
    }

    let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
    if cases.len() > MAX_CASES {
        let standing = |case: usize| {
            let status = run.candidate(case).assessment.status();
            (!decision.chosen.contains(&case), status)
        };

        // The first metric breaks ties, so it decides the ranking if there's no objective or threshold.
        if let Some(Series { cells, .. }) = matrix.series.first() {
            cases.sort_by(|&a, &b| {
                let by_presence = cells[a].value.is_err().cmp(&cells[b].value.is_err());
                by_presence.then(cells[a].cmp_badness(&cells[b]))
            });
        }
        cases.sort_by(|&a, &b| {
            let by_cost = cost(a).total_cmp(&cost(b));
            let by_limits = threshold_usage(run, a).total_cmp(&threshold_usage(run, b));
            standing(a).cmp(&standing(b)).then(by_cost).then(by_limits)
        });
        cases.truncate(TRUNCATED_CASES);
        cases.sort_unstable();
    }

    if !run.names.is_numeric_sweep() {
        cases.sort_by(|&a, &b| cost(a).total_cmp(&cost(b)));
    }
    cases
}

/// Returns true if a single case shows `series` as a row of percentiles.
fn has_percentiles(run: &DecidedRun, series: &Series) -> bool {
    let stats = series.metric().definition().stats;
    series.role == MetricRole::Default
        && stats.contains(&Stat::P50)
        && run.candidate(0).value(with_stat(series, Stat::P50)).is_ok()
}

fn with_stat(series: &Series, stat: Stat) -> MetricSelector {
    MetricSelector {
        metric: series.metric().with_stat(stat),
        ..series.selector.clone()
    }
}

/// The series to show if there is no room for all of them, as positions in the matrix.
struct Selection {
    /// Those that the scenario requests, that the headline quotes, or that show failures.
    required: IndexSet<usize>,
    /// The others that differ between the entries, most severe first.
    optional: Vec<usize>,
}

impl Selection {
    fn new(
        run: &DecidedRun,
        matrix: &MetricMatrix,
        entries: &[usize],
        quoted: &[CellId],
    ) -> Selection {
        let all = matrix.series.iter();
        let mut required: IndexSet<usize> = all.positions(|it| it.role.is_requested()).collect();
        required.extend(quoted.iter().map(|id| id.series));

        let mut optional = Vec::new();
        for topic in topics::ranked(run, matrix, entries) {
            let series = topic.cells[0].series;
            if topic.is_failure() {
                required.insert(series);
            } else if topic.differs && !required.contains(&series) {
                optional.push(series);
            }
        }

        // The headline names a hot key as the cause of any utilization that it quotes.
        let hot_keys = matrix.series.iter().positions(|series| {
            series.role == MetricRole::Derived(Derived::HottestKey)
                && required
                    .iter()
                    .any(|&it| matrix.series[it].selector == series.selector)
        });
        required.extend(hot_keys.collect_vec());
        Selection { required, optional }
    }

    /// Returns the required series and the first `extra` optional ones, in table order.
    fn series<'m>(&self, matrix: &'m MetricMatrix<'m>, extra: usize) -> Vec<&'m Series<'m>> {
        let positions = self.required.iter().chain(self.optional.iter().take(extra));
        positions.sorted().map(|&it| &matrix.series[it]).collect()
    }
}

#[derive(Clone, Copy)]
struct Layout<'a> {
    run: &'a DecidedRun<'a>,
    matrix: &'a MetricMatrix<'a>,
    /// True if enough requests fail to make latencies misleading.
    has_errors: bool,
    is_verbose: bool,
}

impl<'a> Layout<'a> {
    fn new(run: &'a DecidedRun<'a>, matrix: &'a MetricMatrix<'a>) -> Layout<'a> {
        let is_high_error_rate = |series: &Series| {
            let metric = series.metric();
            metric.name == MetricName::ErrorRate
                && series.values().any(|rate| rate.value() >= metric.floor())
        };
        Layout {
            run,
            matrix,
            has_errors: matrix.series.iter().any(is_high_error_rate),
            is_verbose: false,
        }
    }

    /// Builds a table with one row per series and one column per index in `entries`.
    fn by_metric(&self, all_series: &[&Series], entries: &[usize]) -> SummaryTable {
        let mut columns = vec![TableColumn::titled("SLO")];
        columns.extend(entries.iter().map(|&entry| TableColumn {
            mark: self.mark(entry),
            note: self.note(entry).to_owned(),
            ..TableColumn::titled(&self.matrix.entries[entry].name)
        }));

        // A single case has room to say more about its value, or about its only incident.
        let detailed = match (self.matrix.axis, entries) {
            (Axis::Single, &[entry]) | (Axis::Phases, &[_, entry]) => Some(entry),
            _ => None,
        };
        columns.extend([
            TableColumn::titled("95% CI"),
            TableColumn::for_text("Main cause"),
        ]);

        let mut rows = Vec::new();
        let groups: IndexSet<String> = all_series.iter().map(|it| self.group(it)).collect();
        for group in groups {
            let members = all_series
                .iter()
                .filter(|series| self.group(series) == group);
            let outage = members
                .clone()
                .find(|series| series.section == Section::Outage);
            rows.extend(outage.and_then(|series| self.outage_row(series, entries)));

            for series in members {
                let mut cells = vec![TableCell::plain(self.requirement(series))];
                cells.extend(entries.iter().map(|&entry| self.entry_cell(series, entry)));
                let details = detailed.map(|entry| self.details(series, entry));
                cells.extend(details.unwrap_or_default().map(TableCell::plain));
                rows.push(TableRow {
                    group: group.clone(),
                    mark: None,
                    name: self.row_name(series),
                    cells,
                });
            }
        }

        let mut table = SummaryTable::new(columns, rows);
        table.corner = self.corner(entries);
        let value_columns = 1 + entries.len();
        (value_columns..=table.columns.len())
            .rev()
            .map(|count| table.select(0..count).without_empty_columns())
            .find_or_last(SummaryTable::fits)
            .unwrap_or_default()
    }

    /// Returns the confidence interval and the main cause of a value.
    fn details(&self, series: &Series, entry: usize) -> [String; 2] {
        let cell = &series.cells[entry];
        let Ok(value) = &cell.value else {
            return Default::default();
        };

        let interval = match cell.status {
            // The cell itself shows the interval.
            Some(Status::Inconclusive) => String::new(),
            _ => self.run.interval_text(series.metric(), value),
        };
        // A hot key has a row of its own.
        let cause = match series.role {
            MetricRole::Derived(_) => None,
            _ if series.metric() == MetricKey::UTILIZATION => None,
            _ => self.run.cause(0, &cell.selector, value),
        };
        [interval, cause.unwrap_or_default()]
    }

    /// Builds the row that names the location whose loss the next rows describe.
    fn outage_row(&self, series: &Series, entries: &[usize]) -> Option<TableRow> {
        let location = |&entry: &usize| {
            let (case, cell) = (self.matrix.entries[entry].case, &series.cells[entry]);
            let position = self.run.worst_outage(case).position;
            let any_of = self.run.scenario.any_of_group(position)?;
            let name = any_of.locations.get(position - any_of.cases.start)?;

            // Of several incidents, only one moves between the locations.
            let incident = match &cell.selector.period {
                TimeFilter::Phase(phase) => phase.incident.as_ref(),
                TimeFilter::Worst | TimeFilter::Normal => None,
            };
            let mut targets = self.run.candidate(case).cases.iter().map(|results| {
                let all = results.case.incidents().into_iter();
                let own = all.filter(|it| incident.is_none_or(|name| *name == it.name));
                own.map(|it| it.locations).collect_vec()
            });
            (!cell.is_blank() && !targets.all_equal()).then(|| self.run.names.location(name))
        };

        let names = entries.iter().map(location).collect_vec();
        names.iter().any(Option::is_some).then(|| {
            let names = [None].into_iter().chain(names.clone()).chain([None, None]);
            TableRow {
                group: self.group(series),
                mark: None,
                name: "Failed location".to_owned(),
                cells: names
                    .map(|name| TableCell::plain(name.unwrap_or_default()))
                    .collect(),
            }
        })
    }

    /// Builds a single-case percentile table with one row per duration metric.
    fn percentiles(&self, all_series: &[&Series]) -> SummaryTable {
        let mut rows = Vec::new();
        for series in all_series {
            let cells = PERCENTILES.map(|stat| {
                let selector = with_stat(series, stat);
                self.cell(&Cell {
                    value: self.run.candidate(0).value(&selector),
                    selector,
                    status: None,
                })
            });
            let label =
                series.metric().label_without_stat() + &self.run.qualifiers(&series.selector, None);
            rows.push(TableRow {
                name: self.heading(series.metric(), &label),
                cells: cells.to_vec(),
                ..TableRow::default()
            });
        }

        let columns = PERCENTILES.map(|stat| TableColumn::titled(stat.name()));
        SummaryTable::new(columns.to_vec(), rows)
    }

    /// Builds a table with one row per entry, and as many of the selected series as fit.
    fn transposed(&self, selection: &Selection, entries: &[usize]) -> SummaryTable {
        (0..=MAX_DIFFERENCES)
            .rev()
            .map(|extra| self.by_entry(&selection.series(self.matrix, extra), entries))
            .find_or_last(SummaryTable::fits)
            .unwrap_or_default()
    }

    /// Builds a table with one row per index in `entries` and one column per series.
    fn by_entry(&self, all_series: &[&Series], entries: &[usize]) -> SummaryTable {
        let rows = entries.iter().map(|&entry| {
            let mut cells = vec![TableCell::plain(self.note(entry).to_owned())];
            for series in all_series {
                let mut cell = self.entry_cell(series, entry);
                // The row's own mark says enough about a pass.
                cell.mark.take_if(|mark| *mark == VerdictMark::Pass);
                cell.gauge = self.gauge(series, entry, entries);
                cells.push(cell);
            }
            TableRow {
                mark: self.mark(entry),
                name: self.matrix.entries[entry].name.clone(),
                cells,
                ..TableRow::default()
            }
        });

        let mut columns = vec![TableColumn::for_text("")];
        columns.extend(all_series.iter().map(|series| self.column(series)));

        let mut table = SummaryTable::new(columns, rows.collect()).without_empty_columns();
        table.has_cases_as_rows = true;
        table.corner = self.corner(entries);
        table
    }

    /// Builds one pivot table per metric. Returns `None` unless the run is a small sweep over two
    /// numeric parameters with few metrics.
    fn grids(&self, selection: &Selection) -> Option<Vec<SummaryTable>> {
        let grid = self.run.names.grid()?;
        let required = selection.required.len();
        if grid.rows.len().max(grid.columns.len()) > MAX_GRID_SIDE
            || required > MAX_GRIDS
            || self.run.decision.solutions.is_some()
        {
            return None;
        }

        let mut tables = Vec::new();
        let extra = MAX_DIFFERENCES.saturating_sub(required);
        for series in selection.series(self.matrix, extra) {
            let cell = |case: &Option<usize>| {
                let case = (*case)?;
                let mut cell = self.cell(&series.cells[case]);

                // The first grid shows each case's overall verdict. If the case doesn't pass and
                // this metric has a threshold, show the metric's own verdict so it isn't blamed for
                // another metric's failure.
                let tightest = self.run.candidate(case).assessment.tightest();
                let keeps_own_mark = series.cells[case].status.is_some()
                    && tightest.is_some_and(|check| check.status != Status::Pass);
                if tables.is_empty() && !keeps_own_mark {
                    cell.mark = self.mark(case);
                }
                Some(cell)
            };
            let rows = grid
                .rows
                .iter()
                .zip(&grid.cases)
                .map(|(name, cases)| TableRow {
                    name: name.clone(),
                    cells: cases
                        .iter()
                        .map(|case| cell(case).unwrap_or_default())
                        .collect(),
                    ..TableRow::default()
                });

            let columns = grid.columns.iter().map(TableColumn::titled);
            let mut table = SummaryTable::new(columns.collect(), rows.collect());
            table.corner = self.column(series).full_heading();
            tables.push(table);
        }
        (!tables.is_empty() && tables.iter().all(SummaryTable::fits)).then_some(tables)
    }

    /// Says which entries and which phase a table shows, unless that's all of them.
    fn corner(&self, entries: &[usize]) -> String {
        let total = self.matrix.entries.len();
        let is_truncated = entries.len() < total && self.run.decision.solutions.is_none();
        let shows_worst_phases = self.matrix.axis == Axis::Cases && self.run.incidents.has_phases();
        let notes = [
            is_truncated.then(|| format!("{} of {total} cases", entries.len())),
            shows_worst_phases.then(|| "worst phase".to_owned()),
        ];
        capitalized(&notes.into_iter().flatten().join(", "))
    }

    /// Splits a series' filters into those that its group shares, and the rest.
    fn split_filters(&self, series: &Series) -> (MetricSelector, MetricSelector) {
        let mut shared = MetricSelector::new(series.metric());
        let mut own = series.selector.clone();
        if !series.role.is_checked() && self.matrix.axis != Axis::Single {
            shared.namespace = own.namespace.take();
            if matches!(own.locations, LocationFilter::Side(_)) {
                std::mem::swap(&mut shared.locations, &mut own.locations);
            }
        }
        (shared, own)
    }

    fn group(&self, series: &Series) -> String {
        let (shared, _) = self.split_filters(series);
        let heading = section_name(series.section).to_owned() + &self.run.qualifiers(&shared, None);
        capitalized(heading.trim_start())
    }

    fn row_name(&self, series: &Series) -> String {
        let (_, selector) = self.split_filters(series);
        let label = match (series.role, self.matrix.axis) {
            (MetricRole::Derived(derived), _) => return format!("  {}", derived.label()),
            (_, Axis::Single) => self.run.title(&selector, series.values().next()),
            _ => self.label(&selector),
        };
        self.heading(series.metric(), &label)
    }

    fn column(&self, series: &Series) -> TableColumn {
        let suffix = match series.role {
            MetricRole::Derived(derived) => derived.label(),
            _ if series.section == Section::Outage => "",
            _ => section_name(series.section),
        };
        let label = format!("{} {suffix}", self.label(&series.selector));
        TableColumn {
            note: self.requirement(series),
            ..TableColumn::titled(self.heading(series.metric(), label.trim_end()))
        }
    }

    /// Labels a metric, with its phase only if the scenario picked one.
    fn label(&self, selector: &MetricSelector) -> String {
        match selector.period {
            TimeFilter::Phase(_) => self.run.title(selector, None),
            TimeFilter::Worst | TimeFilter::Normal => self.run.label(selector, None),
        }
    }

    fn heading(&self, metric: MetricKey, label: &str) -> String {
        let mut heading = capitalized(label);
        if self.has_errors && metric.name == MetricName::Latency {
            heading.push(FOOTNOTE);
        }
        heading
    }

    /// Formats the series' threshold or objective, such as `< 5 s` or `minimize`. Returns an empty
    /// string if it has neither.
    fn requirement(&self, series: &Series) -> String {
        match (series.role, self.run.decision.objective) {
            (MetricRole::Threshold(threshold), _) => limit(threshold),
            (MetricRole::Objective, Some(objective)) => objective.sense().to_owned(),
            _ => String::new(),
        }
    }

    /// Formats a value with its verdict. Appends the range that a verdict rests on if the value alone
    /// would mislead, and flags very uncertain values that have no threshold.
    fn cell(&self, cell: &Cell) -> TableCell {
        let metric = cell.selector.metric;
        let mut table_cell = TableCell::plain(self.run.cell_text(cell));
        table_cell.mark = cell.status.map(VerdictMark::from);
        let Ok(value) = &cell.value else {
            return table_cell;
        };

        table_cell.interval = self.run.interval_text(metric, value);
        if cell.status.is_none() {
            table_cell.text = self.run.text_without_interval(metric, value);
        }
        let shows_bound = value.is_lower_bound && (self.is_verbose || cell.status.is_some());
        let needs_range = |status| status == Status::Inconclusive || is_uncertain(metric, value);
        if (shows_bound || cell.status.is_some_and(needs_range))
            && let Some(range) = self.run.undecided_range(metric, value)
        {
            table_cell.text += &format!(" ({range})");
        }
        table_cell
    }

    fn entry_cell(&self, series: &Series, entry: usize) -> TableCell {
        let cell = &series.cells[entry];
        let is_inapplicable = cell.value.as_ref().is_err_and(|it| it.is_inapplicable());
        let needs_reason =
            cell.status.is_some() || series.role.is_requested() && series.values().next().is_none();
        if is_inapplicable && !needs_reason {
            // Next to other cases, an empty cell would look like a clean result.
            let is_compared =
                self.matrix.axis == Axis::Cases && !matches!(series.role, MetricRole::Derived(_));
            return TableCell::plain(if is_compared { NOT_SIMULATED } else { "" }.to_owned());
        }

        // Name the phase of a verdict that readers would otherwise blame on the incident itself.
        let mut table_cell = self.cell(cell);
        let phase = cell.value.iter().find_map(|value| value.phase.as_ref());
        if let Some(phase) = phase.filter(|_| series.selector.period == TimeFilter::Worst) {
            let is_misleading = match (self.matrix.axis, phase.stage) {
                (Axis::Phases, Stage::Recovery) => series.section == Section::Main,
                (Axis::Cases, Stage::Before | Stage::Recovery | Stage::After) => {
                    cell.status == Some(Status::Fail)
                }
                _ => false,
            };
            if is_misleading {
                table_cell.text += &format!(" {}", self.run.incidents.describe_phase(phase));
            }
        }
        table_cell
    }

    /// Builds a case's inline bar. The series that split one metric, such as by side or operation,
    /// share a scale: their largest finite value or threshold.
    fn gauge(&self, series: &Series, case: usize, visible_cases: &[usize]) -> Option<Gauge> {
        if self.matrix.axis != Axis::Cases {
            return None;
        }

        let value_for =
            |series: &Series, case: usize| Some(series.cells[case].value.as_ref().ok()?.value());
        let limit = |series: &Series| match series.role {
            MetricRole::Threshold(threshold) => Some(threshold.limit),
            _ => None,
        };
        let quantity = |series: &Series| (series.metric().name, series.metric().stat);
        let siblings = self
            .matrix
            .series
            .iter()
            .filter(|other| quantity(other) == quantity(series));
        let values = siblings.flat_map(|other| {
            let values = visible_cases
                .iter()
                .filter_map(|&case| value_for(other, case));
            values.chain(limit(other))
        });
        let full_scale = values
            .filter(|value| value.is_finite())
            .fold(f64::MIN_POSITIVE, f64::max);

        let fraction = |value: f64| round_for_chart((value / full_scale).min(1.0));
        Some(Gauge {
            value: fraction(value_for(series, case)?),
            threshold: limit(series).map(fraction),
        })
    }

    fn note(&self, entry: usize) -> &'static str {
        match self
            .mark(entry)
            .map(|_| &self.run.candidate(entry).assessment)
        {
            Some(assessment) if assessment.is_forbidden() => "not allowed",
            Some(assessment) if assessment.is_ruled_out() => "overloaded",
            _ => "",
        }
    }

    fn mark(&self, entry: usize) -> Option<VerdictMark> {
        if self.matrix.axis != Axis::Cases {
            return None;
        }

        let assessment = &self.run.candidate(entry).assessment;
        if self.run.decision.chosen.contains(&entry) {
            Some(VerdictMark::Best)
        } else if assessment.checks.is_empty() && !assessment.is_ruled_out() {
            None
        } else {
            Some(assessment.status().into())
        }
    }
}

fn section_name(section: Section) -> &'static str {
    match section {
        Section::Main => "",
        Section::Outage => "the worst outage",
        Section::Recovery => "while recovering",
        Section::Normal => "in normal operation",
    }
}
