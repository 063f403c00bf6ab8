//! Lays a sheet out as tables.

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_experiment::{MetricValue, Missing, Solution, Status, are_different};
use edgelag_model::case::{MetricKey, MetricName, MetricSelector, Period, Stage, Stat};

use super::sheet::{Axis, Cell, Role, Series, Sheet};
use super::table::{Mark, Table, TableCell, TableColumn, TableRow};
use super::verdict::used;
use super::{DecidedRun, Extent};
use crate::charts::table::Gauge;
use crate::charts::values::for_drawing;
use crate::text::format::capitalized;
use crate::text::numbers::{UNCERTAIN, amount, limit};

/// Of more cases, a table lists only the best [`ROWS_IF_CUT`].
const MAX_ROWS: usize = 30;
const ROWS_IF_CUT: usize = 20;

/// Two settings with more values each are listed, not crossed.
const MAX_GRID_SIDE: usize = 10;
/// Each metric takes a grid of its own, so with more of them, the cases are listed.
const MAX_GRIDS: usize = 3;

const PERCENTILES: [Stat; 5] = [Stat::P50, Stat::P90, Stat::P99, Stat::P99_9, Stat::Max];

/// Follows the name of a latency if many requests fail.
pub(super) const FOOTNOTE: char = '*';

/// The tables of a run. `breakdown` must be that of the sheet.
pub(super) fn usual(run: &DecidedRun, sheet: &Sheet, breakdown: Option<&Sheet>) -> Vec<Table> {
    let layout = Layout::new(run, sheet);
    if sheet.axis == Axis::Cases {
        return layout
            .grids()
            .unwrap_or_else(|| vec![layout.by_subject(&rows(run, sheet))]);
    }

    let is_broken_down = |it: &Series| breakdown.is_some_and(|by| by.find(&it.selection).is_some());
    let mut listed = Vec::new();
    let mut times = Vec::new();
    for series in &sheet.series {
        match series.role {
            Role::Objective | Role::Threshold(_) => listed.push(series),
            _ if series.has_harm() => listed.push(series),
            _ if is_broken_down(series) => {}
            Role::Default if has_percentiles(run, series) => times.push(series),
            _ => listed.push(series),
        }
    }

    let mut tables = vec![layout.by_metric(&listed), layout.percentiles(&times)];
    if let Some(breakdown) = breakdown {
        let layout = Layout {
            sheet: breakdown,
            ..layout
        };
        let table = match breakdown.axis {
            Axis::Phases => layout.by_phase(),
            _ => layout.by_subject(&(0..breakdown.subjects.len()).collect_vec()),
        };
        tables.insert(0, table);
    }
    tables.retain(|table| !table.rows.is_empty());
    tables
}

/// All metrics of all cases.
pub(super) fn everything(run: &DecidedRun, sheet: &Sheet) -> Vec<Table> {
    let layout = Layout {
        is_verbose: true,
        ..Layout::new(run, sheet)
    };
    if sheet.axis == Axis::Cases {
        return vec![layout.by_subject(&(0..sheet.subjects.len()).collect_vec())];
    }

    let mut tables = vec![layout.by_metric(&sheet.series.iter().collect_vec())];
    if let Some(phases) = sheet
        .breakdown(run, Extent::Everything)
        .filter(|it| it.axis == Axis::Phases)
    {
        tables.push(
            Layout {
                sheet: &phases,
                ..layout
            }
            .by_phase(),
        );
    }
    tables
}

/// The meaning of each mark that occurs.
pub(super) fn legend(tables: &[Table]) -> Vec<String> {
    let rows = || tables.iter().flat_map(|table| &table.rows);
    let cells = rows().flat_map(|row| &row.cells);
    let marks: Vec<Mark> = rows()
        .filter_map(|it| it.mark)
        .chain(cells.filter_map(|it| it.mark))
        .collect();

    let mut legend = Vec::new();
    for mark in Mark::ALL.into_iter().filter(|it| marks.contains(it)) {
        legend.push(format!("{} {}", mark.symbol(), mark.meaning()));
    }

    if rows()
        .flat_map(|row| &row.cells)
        .any(|it| it.text.starts_with(UNCERTAIN))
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
        .flat_map(|it| &it.columns)
        .map(|it| &it.heading);
    let mut labels = headings.chain(rows().map(|row| &row.name));
    if labels.any(|label| label.ends_with(FOOTNOTE)) {
        legend.push(format!("{FOOTNOTE} successful requests only"));
    }
    legend
}

/// The cases that a table lists, in its order.
pub(super) fn rows(run: &DecidedRun, sheet: &Sheet) -> Vec<usize> {
    let decision = run.decision;
    let mut cases: Vec<usize> = match &decision.solutions {
        Some(solutions) if solutions.all.len() > 1 => {
            solutions.all.iter().filter_map(Solution::case).collect()
        }
        _ => (0..sheet.subjects.len()).collect(),
    };

    let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
    if cases.len() > MAX_ROWS {
        // Without a question, the first metric says which cases are the best.
        let by_first = sheet
            .series
            .first()
            .map(|it| it.ranked(&cases))
            .unwrap_or_default();
        let ranked: IndexSet<usize> = by_first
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
            let by_limits = used(run, a).total_cmp(&used(run, b));
            standing(a).cmp(&standing(b)).then(by_cost).then(by_limits)
        });
        cases.truncate(ROWS_IF_CUT);
        cases.sort_unstable();
    }

    if !run.names.is_ordered() {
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
        ..series.selection.clone()
    }
}

#[derive(Clone, Copy)]
struct Layout<'a> {
    run: &'a DecidedRun<'a>,
    sheet: &'a Sheet<'a>,
    /// Whether so many requests fail that latencies are misleading.
    has_errors: bool,
    is_verbose: bool,
}

impl<'a> Layout<'a> {
    fn new(run: &'a DecidedRun<'a>, sheet: &'a Sheet<'a>) -> Layout<'a> {
        let is_harmful_error_rate = |series: &Series| {
            let metric = series.metric();
            metric.name == MetricName::ErrorRate
                && series.values().any(|it| it.value() >= metric.floor())
        };
        let has_errors = sheet.series.iter().any(is_harmful_error_rate);
        Layout {
            run,
            sheet,
            has_errors,
            is_verbose: false,
        }
    }

    /// A row for each metric of the only case, with its interval, threshold and main cause.
    fn by_metric(&self, all: &[&Series]) -> Table {
        let mut rows = Vec::new();
        for series in all {
            let cell = &series.cells[0];
            let value = cell.value.as_ref().ok();
            let texts = [
                self.with_bound(self.run.cell_text(cell), cell),
                value
                    .map(|it| self.run.interval_text(series.metric(), it))
                    .unwrap_or_default(),
                self.requirement(series),
                self.run
                    .cause(0, &cell.selection)
                    .unwrap_or_default()
                    .to_owned(),
            ];
            rows.push(TableRow {
                mark: cell.status.map(Mark::from),
                name: self.heading(series.metric(), &self.run.title(&cell.selection, value)),
                cells: texts.map(TableCell::plain).to_vec(),
            });
        }

        let columns = vec![
            TableColumn::titled("value"),
            TableColumn::titled("95% CI"),
            TableColumn::titled("threshold"),
            TableColumn::for_text("main cause"),
        ];
        Table::new(columns, rows).without_empty_columns()
    }

    /// A row for each kind of time of the only case.
    fn percentiles(&self, all: &[&Series]) -> Table {
        let mut rows = Vec::new();
        for series in all.iter().unique_by(|it| with_stat(it, Stat::P50)) {
            let cells = PERCENTILES.map(|stat| {
                let selection = with_stat(series, stat);
                self.cell(&Cell {
                    value: self.run.candidate(0).value(&selection),
                    selection,
                    status: None,
                })
            });
            let label = series.metric().label_without_stat()
                + &self.run.qualifiers(&series.selection, None);
            rows.push(TableRow {
                mark: None,
                name: self.heading(series.metric(), &label),
                cells: cells.to_vec(),
            });
        }
        Table::new(
            PERCENTILES
                .map(|it| TableColumn::titled(it.name()))
                .to_vec(),
            rows,
        )
    }

    /// A row for each metric, and a column for each phase.
    fn by_phase(&self) -> Table {
        let cell = |cell: &Cell| match cell.value {
            Err(Missing::NotSimulated) => TableCell::default(),
            _ => self.cell(cell),
        };
        let rows = self.sheet.series.iter().map(|series| TableRow {
            mark: None,
            name: self.heading(series.metric(), &self.run.label(&series.selection, None)),
            cells: series.cells.iter().map(cell).collect(),
        });

        let phases = self.sheet.subjects.iter();
        let columns =
            phases.map(|it| TableColumn::titled(capitalized(&it.name.replace(" the ", " "))));
        Table::new(columns.collect(), rows.collect()).without_empty_columns()
    }

    /// A row for each of these subjects, and a column for each metric.
    fn by_subject(&self, subjects: &[usize]) -> Table {
        let all = &self.sheet.subjects;
        let has_mechanisms = !all.iter().map(|it| &it.mechanism).all_equal();

        let mut rows = Vec::new();
        for &subject in subjects {
            let mechanism = if self
                .run
                .candidate(all[subject].case)
                .assessment
                .is_forbidden()
                && self.sheet.axis == Axis::Cases
            {
                "not allowed"
            } else if has_mechanisms {
                &all[subject].mechanism
            } else {
                ""
            };
            let mut cells = vec![TableCell::plain(mechanism.to_owned())];
            cells.extend(self.sheet.series.iter().map(|series| TableCell {
                gauge: self.gauge(series, subject, subjects),
                ..self.cell_of_subject(series, subject)
            }));

            rows.push(TableRow {
                mark: self.mark(subject),
                name: all[subject].name.clone(),
                cells,
            });
        }

        let mut columns = vec![TableColumn::for_text("")];
        let mut shows_worst_phases = false;
        for series in &self.sheet.series {
            // The corner says it once for all columns.
            let mut column = self.column(series);
            if series.selection.period == Period::Worst {
                shows_worst_phases |= !std::mem::take(&mut column.period).is_empty();
            }
            columns.push(column);
        }

        let mut table = Table::new(columns, rows).without_empty_columns();
        table.has_cases_as_rows = true;
        let is_cut = subjects.len() < all.len() && self.run.decision.solutions.is_none();
        let notes = [
            is_cut.then(|| format!("best {} of {}", subjects.len(), all.len())),
            shows_worst_phases.then(|| "worst phase".to_owned()),
        ];
        table.corner = capitalized(&notes.into_iter().flatten().join(", "));
        table
    }

    /// Scales a case's value and threshold to the largest of those in its column.
    fn gauge(&self, series: &Series, case: usize, listed: &[usize]) -> Option<Gauge> {
        if self.is_verbose || self.sheet.axis != Axis::Cases {
            return None;
        }

        let value_of = |case: usize| Some(series.cells[case].value.as_ref().ok()?.value());
        let limit = match series.role {
            Role::Threshold(threshold) => Some(threshold.limit),
            _ => None,
        };
        let values = listed
            .iter()
            .filter_map(|&case| value_of(case))
            .chain(limit);
        let full = values
            .filter(|value| value.is_finite())
            .fold(f64::MIN_POSITIVE, f64::max);

        let fraction = |value: f64| for_drawing((value / full).min(1.0));
        Some(Gauge {
            value: fraction(value_of(case)?),
            threshold: limit.map(fraction),
        })
    }

    /// A grid for each metric; `None` unless two numbers vary, and few metrics do.
    fn grids(&self) -> Option<Vec<Table>> {
        let grid = self.run.names.grid()?;
        let is_small = grid.rows.len().max(grid.columns.len()) <= MAX_GRID_SIDE;
        if !is_small || self.sheet.series.len() > MAX_GRIDS || self.run.decision.solutions.is_some()
        {
            return None;
        }

        let mut tables = Vec::new();
        for (position, series) in self.sheet.series.iter().enumerate() {
            let cell = |case: &Option<usize>| {
                let case = (*case)?;
                let mut cell = self.cell_of_subject(series, case);

                // The first grid has the verdict of each case, but a threshold takes no blame for
                // others.
                let tightest = self.run.candidate(case).assessment.tightest();
                let keeps_own_mark = series.cells[case].status.is_some()
                    && tightest.is_some_and(|it| it.status != Status::Pass);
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
                        .map(|it| cell(it).unwrap_or_default())
                        .collect(),
                });

            let columns = grid.columns.iter().map(TableColumn::titled);
            let mut table = Table::new(columns.collect(), rows.collect());
            table.corner = self.column(series).full_heading();
            tables.push(table);
        }
        Some(tables)
    }

    fn column(&self, series: &Series) -> TableColumn {
        TableColumn {
            period: self
                .run
                .when(&series.selection, None)
                .unwrap_or_default()
                .replace(" the ", " "),
            threshold: self.requirement(series),
            ..TableColumn::titled(
                self.heading(series.metric(), &self.run.label(&series.selection, None)),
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

    /// Such as `< 5 s` or `minimize`; may be empty.
    fn requirement(&self, series: &Series) -> String {
        match (series.role, self.run.decision.objective) {
            (Role::Threshold(threshold), _) => limit(threshold),
            (Role::Objective, Some(objective)) => objective.sense().to_owned(),
            _ => String::new(),
        }
    }

    /// A value, with its interval if that contains its limit, or a mark if it is very wide.
    fn cell(&self, cell: &Cell) -> TableCell {
        let metric = cell.selection.metric;
        let mut shown = TableCell::plain(self.run.cell_text(cell));
        if let Ok(value) = &cell.value {
            shown.interval = self.run.interval_text(metric, value);
            if cell.status == Some(Status::Inconclusive) && !shown.interval.is_empty() {
                shown.text += &format!(" ({})", shown.interval);
            } else if cell.status.is_none() {
                shown.text = self.run.text_without_interval(metric, value);
            }
        }
        shown.text = self.with_bound(shown.text, cell);
        shown
    }

    fn cell_of_subject(&self, series: &Series, subject: usize) -> TableCell {
        let cell = &series.cells[subject];
        let mut shown = self.cell(cell);

        if let Ok(value) = &cell.value
            && let Some(phase) = &value.phase
        {
            // Readers assume that the worst phase is the incident itself.
            if cell.status == Some(Status::Fail) && phase.stage != Stage::During {
                shown.text += &format!(" {}", self.run.incidents.when(phase));
            }
            if let Some(before) = self.latency_before(cell, value, subject) {
                shown.text = format!("{before} → {}", shown.text);
            }
        }

        shown.mark = cell
            .status
            .filter(|&status| status != Status::Pass)
            .map(Mark::from);
        shown
    }

    /// Returns the latency before the incidents, if they clearly raise it. Cases that fare alike in
    /// an incident can still differ on every other day.
    fn latency_before(&self, cell: &Cell, worst: &MetricValue, subject: usize) -> Option<String> {
        let metric = cell.selection.metric;
        let selector = cell
            .selection
            .clone()
            .in_period(Period::stage(Stage::Before));
        let before = self
            .run
            .candidate(self.sheet.subjects[subject].case)
            .value(selector)
            .ok()?;
        (metric.name == MetricName::Latency
            && before.value() < worst.value()
            && are_different(metric, &before, worst))
        .then(|| self.run.text_without_interval(metric, &before))
    }

    /// Appends the bound on a maximum, such as `4.8 s (≤ 15 s)`, where a threshold or `-v` needs
    /// it.
    fn with_bound(&self, text: String, cell: &Cell) -> String {
        match &cell.value {
            Ok(value)
                if value.is_at_least
                    && !value.is_unbounded()
                    && (self.is_verbose || cell.status.is_some()) =>
            {
                format!(
                    "{text} (≤ {})",
                    amount(cell.selection.metric, value.range().1)
                )
            }
            _ => text,
        }
    }

    fn mark(&self, subject: usize) -> Option<Mark> {
        let assessment = &self
            .run
            .candidate(self.sheet.subjects[subject].case)
            .assessment;
        if self.sheet.axis != Axis::Cases {
            None
        } else if self.run.decision.chosen.contains(&subject) {
            Some(Mark::Best)
        } else if assessment.checks.is_empty() && !assessment.is_ruled_out() {
            None
        } else {
            Some(assessment.status().into())
        }
    }
}
