//! Lays out a `MetricMatrix` as summary tables.

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_experiment::{MetricValue, MissingReason, Solution, Status, are_different};
use edgelag_model::case::{MetricKey, MetricName, MetricSelector, Stage, Stat, TimeFilter};

use super::matrix::{Axis, Cell, MetricMatrix, MetricRole, Series};
use super::table::{SummaryTable, TableCell, TableColumn, TableRow, VerdictMark};
use super::verdict::threshold_usage;
use super::{DecidedRun, Verbosity};
use crate::charts::table::Gauge;
use crate::charts::values::round_for_chart;
use crate::text::format::capitalized;
use crate::text::numbers::{UNCERTAIN, amount, limit};

/// A table with more cases than this shows only the best [`TRUNCATED_ROWS`].
const MAX_ROWS: usize = 30;
const TRUNCATED_ROWS: usize = 20;

/// Maximum rows or columns in a two-parameter sweep grid. Larger sweeps use one row per case.
const MAX_GRID_SIDE: usize = 10;
/// Each metric needs its own grid, so sweeps with more metrics than this use one row per case.
const MAX_GRIDS: usize = 3;

const PERCENTILES: [Stat; 5] = [Stat::P50, Stat::P90, Stat::P99, Stat::P99_9, Stat::Max];

/// Appended to latency labels when enough requests fail to bias the values.
pub(super) const FOOTNOTE: char = '*';

/// Builds a run's default tables. `breakdown` must be derived from `matrix`.
pub(super) fn standard(
    run: &DecidedRun,
    matrix: &MetricMatrix,
    breakdown: Option<&MetricMatrix>,
) -> Vec<SummaryTable> {
    let layout = Layout::new(run, matrix);
    if matrix.axis == Axis::Cases {
        return layout
            .grids()
            .unwrap_or_else(|| vec![layout.by_entry(&rows(run, matrix))]);
    }

    let is_broken_down = |series: &Series| {
        breakdown.is_some_and(|breakdown| breakdown.find(&series.selector).is_some())
    };
    let mut scalars = Vec::new();
    let mut distributions = Vec::new();
    for series in &matrix.series {
        match series.role {
            MetricRole::Objective | MetricRole::Threshold(_) => scalars.push(series),
            _ if series.has_alert() => scalars.push(series),
            _ if is_broken_down(series) => {}
            MetricRole::Default if has_percentiles(run, series) => distributions.push(series),
            _ => scalars.push(series),
        }
    }

    let mut tables = vec![
        layout.by_metric(&scalars),
        layout.percentiles(&distributions),
    ];
    if let Some(breakdown) = breakdown {
        let layout = Layout {
            matrix: breakdown,
            ..layout
        };
        let table = match breakdown.axis {
            Axis::Phases => layout.by_phase(),
            _ => layout.by_entry(&(0..breakdown.entries.len()).collect_vec()),
        };
        tables.insert(0, table);
    }
    tables.retain(|table| !table.rows.is_empty());
    tables
}

/// Builds the verbose tables, which show every metric for every case.
pub(super) fn verbose(run: &DecidedRun, matrix: &MetricMatrix) -> Vec<SummaryTable> {
    let layout = Layout {
        is_verbose: true,
        ..Layout::new(run, matrix)
    };
    if matrix.axis == Axis::Cases {
        return vec![layout.by_entry(&(0..matrix.entries.len()).collect_vec())];
    }

    let mut tables = vec![layout.by_metric(&matrix.series.iter().collect_vec())];
    if let Some(phases) = matrix
        .breakdown(run, Verbosity::Everything)
        .filter(|breakdown| breakdown.axis == Axis::Phases)
    {
        tables.push(
            Layout {
                matrix: &phases,
                ..layout
            }
            .by_phase(),
        );
    }
    tables
}

/// Returns a legend entry for each symbol used in `tables`.
pub(super) fn legend(tables: &[SummaryTable]) -> Vec<String> {
    let rows = || tables.iter().flat_map(|table| &table.rows);
    let cells = rows().flat_map(|row| &row.cells);
    let marks: Vec<VerdictMark> = rows()
        .filter_map(|row| row.mark)
        .chain(cells.filter_map(|cell| cell.mark))
        .collect();

    let mut legend = Vec::new();
    for mark in VerdictMark::ALL
        .into_iter()
        .filter(|mark| marks.contains(mark))
    {
        legend.push(format!("{} {}", mark.symbol(), mark.meaning()));
    }

    if rows()
        .flat_map(|row| &row.cells)
        .any(|cell| cell.text.starts_with(UNCERTAIN))
    {
        legend.push(format!("{UNCERTAIN} uncertain by more than half"));
    }

    if rows()
        .flat_map(|row| &row.cells)
        .any(|cell| cell.text.contains('→'))
    {
        legend.push("normal → incident".to_owned());
    }

    let headings = tables
        .iter()
        .flat_map(|table| &table.columns)
        .map(|column| &column.heading);
    let mut labels = headings.chain(rows().map(|row| &row.name));
    if labels.any(|label| label.ends_with(FOOTNOTE)) {
        legend.push(format!("{FOOTNOTE} successful requests only"));
    }
    legend
}

/// Returns the indices of the cases to show, in row order.
pub(super) fn rows(run: &DecidedRun, matrix: &MetricMatrix) -> Vec<usize> {
    let decision = run.decision;
    let mut cases: Vec<usize> = match &decision.solutions {
        Some(solutions) if solutions.all.len() > 1 => {
            solutions.all.iter().filter_map(Solution::case).collect()
        }
        _ => (0..matrix.entries.len()).collect(),
    };

    let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
    if cases.len() > MAX_ROWS {
        // The first metric breaks ties, so it decides the ranking if there's no objective or
        // threshold.
        let by_first_metric = matrix
            .series
            .first()
            .map(|series| series.ranked(&cases))
            .unwrap_or_default();
        let ranked: IndexSet<usize> = by_first_metric
            .iter()
            .map(|&(case, _)| case)
            .chain(cases)
            .collect();
        let standing = |case: usize| {
            let status = run.candidate(case).assessment.status();
            (!decision.chosen.contains(&case), status)
        };

        cases = ranked.into_iter().collect();
        cases.sort_by(|&a, &b| {
            let by_cost = cost(a).total_cmp(&cost(b));
            let by_limits = threshold_usage(run, a).total_cmp(&threshold_usage(run, b));
            standing(a).cmp(&standing(b)).then(by_cost).then(by_limits)
        });
        cases.truncate(TRUNCATED_ROWS);
        cases.sort_unstable();
    }

    if !run.names.is_numeric_sweep() {
        cases.sort_by(|&a, &b| cost(a).total_cmp(&cost(b)));
    }
    cases
}

fn has_percentiles(run: &DecidedRun, series: &Series) -> bool {
    let stats = series.metric().definition().stats;
    stats.contains(&Stat::P50) && run.candidate(0).value(with_stat(series, Stat::P50)).is_ok()
}

fn with_stat(series: &Series, stat: Stat) -> MetricSelector {
    MetricSelector {
        metric: series.metric().with_stat(stat),
        ..series.selector.clone()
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
        let has_errors = matrix.series.iter().any(is_high_error_rate);
        Layout {
            run,
            matrix,
            has_errors,
            is_verbose: false,
        }
    }

    /// Builds a single-case table with one row per metric, showing its value, confidence interval,
    /// threshold, and main cause.
    fn by_metric(&self, all_series: &[&Series]) -> SummaryTable {
        let mut rows = Vec::new();
        for series in all_series {
            let cell = &series.cells[0];
            let value = cell.value.as_ref().ok();
            let texts = [
                self.with_bound(self.run.cell_text(cell), cell),
                value
                    .map(|value| self.run.interval_text(series.metric(), value))
                    .unwrap_or_default(),
                self.requirement(series),
                self.run
                    .cause(0, &cell.selector)
                    .unwrap_or_default()
                    .to_owned(),
            ];
            rows.push(TableRow {
                mark: cell.status.map(VerdictMark::from),
                name: self.heading(series.metric(), &self.run.title(&cell.selector, value)),
                cells: texts.map(TableCell::plain).to_vec(),
            });
        }

        let columns = vec![
            TableColumn::titled("value"),
            TableColumn::titled("95% CI"),
            TableColumn::titled("threshold"),
            TableColumn::for_text("main cause"),
        ];
        SummaryTable::new(columns, rows).without_empty_columns()
    }

    /// Builds a single-case percentile table with one row per duration metric.
    fn percentiles(&self, all_series: &[&Series]) -> SummaryTable {
        let mut rows = Vec::new();
        for series in all_series
            .iter()
            .unique_by(|series| with_stat(series, Stat::P50))
        {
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
                mark: None,
                name: self.heading(series.metric(), &label),
                cells: cells.to_vec(),
            });
        }
        SummaryTable::new(
            PERCENTILES
                .map(|stat| TableColumn::titled(stat.name()))
                .to_vec(),
            rows,
        )
    }

    /// Builds a table with one row per metric and one column per phase.
    fn by_phase(&self) -> SummaryTable {
        let cell = |cell: &Cell| match cell.value {
            Err(MissingReason::NotSimulated) => TableCell::default(),
            _ => self.cell(cell),
        };
        let rows = self.matrix.series.iter().map(|series| TableRow {
            mark: None,
            name: self.heading(series.metric(), &self.run.label(&series.selector, None)),
            cells: series.cells.iter().map(cell).collect(),
        });

        let phases = self.matrix.entries.iter();
        let columns =
            phases.map(|phase| TableColumn::titled(capitalized(&phase.name.replace(" the ", " "))));
        SummaryTable::new(columns.collect(), rows.collect()).without_empty_columns()
    }

    /// Builds a table with one row per index in `entries` and one column per metric.
    fn by_entry(&self, entries: &[usize]) -> SummaryTable {
        let all_entries = &self.matrix.entries;
        let has_mechanisms = !all_entries.iter().map(|entry| &entry.mechanism).all_equal();

        let mut rows = Vec::new();
        for &entry in entries {
            let mechanism = if self
                .run
                .candidate(all_entries[entry].case)
                .assessment
                .is_forbidden()
                && self.matrix.axis == Axis::Cases
            {
                "not allowed"
            } else if has_mechanisms {
                &all_entries[entry].mechanism
            } else {
                ""
            };
            let mut cells = vec![TableCell::plain(mechanism.to_owned())];
            cells.extend(self.matrix.series.iter().map(|series| TableCell {
                gauge: self.gauge(series, entry, entries),
                ..self.entry_cell(series, entry)
            }));

            rows.push(TableRow {
                mark: self.mark(entry),
                name: all_entries[entry].name.clone(),
                cells,
            });
        }

        let mut columns = vec![TableColumn::for_text("")];
        let mut shows_worst_phases = false;
        for series in &self.matrix.series {
            // Show "worst phase" once, in the corner cell, instead of in every header.
            let mut column = self.column(series);
            if series.selector.period == TimeFilter::Worst {
                shows_worst_phases |= !std::mem::take(&mut column.period).is_empty();
            }
            columns.push(column);
        }

        let mut table = SummaryTable::new(columns, rows).without_empty_columns();
        table.has_cases_as_rows = true;
        let is_truncated =
            entries.len() < all_entries.len() && self.run.decision.solutions.is_none();
        let notes = [
            is_truncated.then(|| format!("best {} of {}", entries.len(), all_entries.len())),
            shows_worst_phases.then(|| "worst phase".to_owned()),
        ];
        table.corner = capitalized(&notes.into_iter().flatten().join(", "));
        table
    }

    /// Builds a case's inline bar. The columns that split one metric, such as by side or operation,
    /// share a scale: their largest finite value or threshold.
    fn gauge(&self, series: &Series, case: usize, visible_cases: &[usize]) -> Option<Gauge> {
        if self.is_verbose || self.matrix.axis != Axis::Cases {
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

    /// Builds one pivot table per metric. Returns `None` unless the run is a small sweep over two
    /// numeric parameters with few metrics.
    fn grids(&self) -> Option<Vec<SummaryTable>> {
        let grid = self.run.names.grid()?;
        let is_small = grid.rows.len().max(grid.columns.len()) <= MAX_GRID_SIDE;
        if !is_small
            || self.matrix.series.len() > MAX_GRIDS
            || self.run.decision.solutions.is_some()
        {
            return None;
        }

        let mut tables = Vec::new();
        for (position, series) in self.matrix.series.iter().enumerate() {
            let cell = |case: &Option<usize>| {
                let case = (*case)?;
                let mut cell = self.entry_cell(series, case);

                // The first grid shows each case's overall verdict. If the case doesn't pass and
                // this metric has a threshold, show the metric's own verdict so it isn't blamed for
                // another metric's failure.
                let tightest = self.run.candidate(case).assessment.tightest();
                let keeps_own_mark = series.cells[case].status.is_some()
                    && tightest.is_some_and(|check| check.status != Status::Pass);
                if position == 0 && !keeps_own_mark {
                    cell.mark = self.mark(case);
                }
                Some(cell)
            };
            let rows = grid
                .rows
                .iter()
                .zip(&grid.cases)
                .map(|(name, cases)| TableRow {
                    mark: None,
                    name: name.clone(),
                    cells: cases
                        .iter()
                        .map(|case| cell(case).unwrap_or_default())
                        .collect(),
                });

            let columns = grid.columns.iter().map(TableColumn::titled);
            let mut table = SummaryTable::new(columns.collect(), rows.collect());
            table.corner = self.column(series).full_heading();
            tables.push(table);
        }
        Some(tables)
    }

    fn column(&self, series: &Series) -> TableColumn {
        TableColumn {
            period: self
                .run
                .period_label(&series.selector, None)
                .unwrap_or_default()
                .replace(" the ", " "),
            threshold: self.requirement(series),
            ..TableColumn::titled(
                self.heading(series.metric(), &self.run.label(&series.selector, None)),
            )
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

    /// Formats a value. Appends the confidence interval if the verdict is inconclusive, and flags
    /// very uncertain values that have no threshold.
    fn cell(&self, cell: &Cell) -> TableCell {
        let metric = cell.selector.metric;
        let mut table_cell = TableCell::plain(self.run.cell_text(cell));
        if let Ok(value) = &cell.value {
            table_cell.interval = self.run.interval_text(metric, value);
            if cell.status == Some(Status::Inconclusive) && !table_cell.interval.is_empty() {
                table_cell.text += &format!(" ({})", table_cell.interval);
            } else if cell.status.is_none() {
                table_cell.text = self.run.text_without_interval(metric, value);
            }
        }
        table_cell.text = self.with_bound(table_cell.text, cell);
        table_cell
    }

    fn entry_cell(&self, series: &Series, entry: usize) -> TableCell {
        let cell = &series.cells[entry];
        let mut table_cell = self.cell(cell);

        if let Ok(value) = &cell.value
            && let Some(phase) = &value.phase
        {
            // Name the phase that failed, or readers will assume the failure happened during the
            // incident.
            if cell.status == Some(Status::Fail) && phase.stage != Stage::During {
                table_cell.text += &format!(" {}", self.run.incidents.describe_phase(phase));
            }
            if let Some(before) = self.baseline_latency(cell, value, entry) {
                table_cell.text = format!("{before} → {}", table_cell.text);
            }
        }

        table_cell.mark = cell
            .status
            .filter(|&status| status != Status::Pass)
            .map(VerdictMark::from);
        table_cell
    }

    /// Formats the pre-incident latency if it's significantly lower than `worst`. Cases that look
    /// the same during an incident can still differ in normal operation.
    fn baseline_latency(&self, cell: &Cell, worst: &MetricValue, entry: usize) -> Option<String> {
        let metric = cell.selector.metric;
        let selector = cell
            .selector
            .clone()
            .in_period(TimeFilter::stage(Stage::Before));
        let before = self
            .run
            .candidate(self.matrix.entries[entry].case)
            .value(selector)
            .ok()?;
        (metric.name == MetricName::Latency
            && before.value() < worst.value()
            && are_different(metric, &before, worst))
        .then(|| self.run.text_without_interval(metric, &before))
    }

    /// Appends the upper bound to an observed maximum, as in `4.8 s (≤ 15 s)`, if the cell has a
    /// threshold or `-v` is set.
    fn with_bound(&self, text: String, cell: &Cell) -> String {
        match &cell.value {
            Ok(value)
                if value.is_lower_bound
                    && !value.is_unbounded()
                    && (self.is_verbose || cell.status.is_some()) =>
            {
                format!(
                    "{text} (≤ {})",
                    amount(cell.selector.metric, value.range().1)
                )
            }
            _ => text,
        }
    }

    fn mark(&self, entry: usize) -> Option<VerdictMark> {
        let assessment = &self
            .run
            .candidate(self.matrix.entries[entry].case)
            .assessment;
        if self.matrix.axis != Axis::Cases {
            None
        } else if self.run.decision.chosen.contains(&entry) {
            Some(VerdictMark::Best)
        } else if assessment.checks.is_empty() && !assessment.is_ruled_out() {
            None
        } else {
            Some(assessment.status().into())
        }
    }
}
