//! A table of percentiles, shares and rates: the CSV of a Grafana panel, or one made by hand.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_base::words::pluralize;

use super::columns::{Column, Number, Suffix, has_long_period, unit_in};
use super::decimal_mark::{DecimalMark, plain};
use super::windows::{Measure, Weight, Window, Windows};
use crate::error::Defect;
use crate::measured::{Group, Measured, Operation, Traffic};
use crate::reading::{Format, Input, Reading};
use crate::text::number::{duration, mean_far_from_median, rounded};
use crate::text::table::{Row, Table};
use crate::text::{Skip, excerpt};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "dashboard table",
    recognizes: |text| {
        Table::new(text).is_some_and(|table| {
            table
                .columns
                .iter()
                .any(|name| Column::named(name).has_values())
        })
    },
    read,
};

/// No dashboard has more, and some work grows with the square of their number.
const MAX_COLUMNS: usize = 200;
/// What stands in a cell that was not measured.
const MISSING: [&str; 6] = ["", "-", "–", "n/a", "N/A", "null"];

fn read(input: &Input) -> Result<Reading, Defect> {
    let table = Table::new(input.text).ok_or(Defect::Empty)?;
    if table.columns.len() > MAX_COLUMNS {
        return Err(Defect::Invalid(format!(
            "it has more than {MAX_COLUMNS} columns"
        )));
    }

    let mut measured = Measured::default();
    let layout = Layout::of(&table, &mut measured)?;
    let mut windows = Windows::default();
    let mut rates: BTreeMap<Group, Vec<f64>> = BTreeMap::new();
    let mut rows_without_requests = 0;

    let lines = table.read_rows(|row| {
        let row = layout.parse(row)?;
        if let Weight::Rate(rate) = row.weight {
            rates.entry(row.group.clone()).or_default().push(rate);
        }
        if row.windows.is_empty() {
            return Err(Skip::Unneeded("no values"));
        }
        if matches!(row.weight, Weight::Count(0.0) | Weight::Rate(0.0)) {
            let mut values = row.windows.values().flat_map(|it| it.values.values());
            rows_without_requests += usize::from(values.any(|&value| value > 0.0));
            return Err(Skip::Unneeded("no requests"));
        }
        for (operation, window) in row.windows {
            windows.add(Group::new(row.group.place.as_deref(), operation), window);
        }
        Ok(())
    });

    if rows_without_requests > 0 {
        measured.warn(format!(
            "skipped {} with values, but 0 requests",
            pluralize(rows_without_requests, "row")
        ));
    }
    windows.add_to(&mut measured);
    add_traffic(rates, &mut measured);
    Ok(Reading::new(lines, measured))
}

fn add_traffic(rates: BTreeMap<Group, Vec<f64>>, measured: &mut Measured) {
    let mut traffic = Traffic::of_rates();
    for (group, rates) in rates {
        if let Some(averages) = mean_far_from_median(&rates) {
            measured.warn(format!(
                "the traffic is uneven: the mean of the rows is {}/s, but the median is {}/s",
                rounded(averages.mean),
                rounded(averages.median)
            ));
        }
        traffic.add(group, rates.iter().sum::<f64>() / rates.len() as f64);
    }
    measured.traffic = Some(traffic);
}

/// The meaning of each column.
struct Layout {
    columns: Vec<Column>,
    /// For each column, what its bare numbers are if they are parts of the reads.
    scales: Vec<Scale>,
    /// Whether the name of the column of requests says that it has rates.
    has_rates: bool,
    /// `None` if no cell shows it, or if cells disagree.
    decimal_mark: Option<DecimalMark>,
}

/// How a column states a part of the reads.
#[derive(Clone, Copy)]
enum Scale {
    Share,
    Percent,
    Count,
}

/// What one row says.
struct ParsedRow {
    group: Group,
    weight: Weight,
    /// Columns can name operations of their own.
    windows: BTreeMap<Operation, Window>,
}

impl Layout {
    fn of(table: &Table, measured: &mut Measured) -> Result<Layout, Defect> {
        let mut columns: Vec<Column> = Vec::new();
        let mut unused = Vec::new();
        let mut has_rates = false;
        for name in &table.columns {
            let mut column = Column::named(name);
            if columns.iter().any(|earlier| earlier.repeats(column)) {
                if column.has_values() {
                    let name = excerpt(name);
                    return Err(Defect::Invalid(format!(
                        "the column `{name}` measures the same as an earlier one; give each \
                         location a row"
                    )));
                }
                column = Column::Unknown;
            }

            let is_counted = matches!(column, Column::Requests | Column::OriginRequests);
            if is_counted && has_long_period(name) {
                let name = excerpt(name);
                return Err(Defect::Invalid(format!(
                    "the column `{name}` must have a rate per second, or a count"
                )));
            }

            match column {
                Column::Unknown => unused.push(format!("`{}`", excerpt(name))),
                Column::Requests => {
                    has_rates = ["rate", "rps", "qps", "/s", "per"]
                        .iter()
                        .any(|mark| name.contains(mark));
                }
                _ => {}
            }
            columns.push(column);
        }

        if !unused.is_empty() {
            measured.warn(format!(
                "these columns are not used: {}",
                unused.iter().join(", ")
            ));
        }
        if has_times_without_unit(table, &columns) {
            measured.warn("edgelag assumes that times without a unit are in ms");
        }

        let decimal_mark = decimal_mark(table, &columns, has_rates);
        let scales = (0..columns.len()).map(|at| match columns[at] {
            Column::Part(_) => Scale::of_column(table, at, decimal_mark),
            _ => Scale::Share,
        });
        Ok(Layout {
            scales: scales.collect(),
            columns,
            has_rates,
            decimal_mark,
        })
    }

    /// The cell of the column with this meaning, unless either is missing.
    fn cell<'r>(&self, row: Row<'r>, wanted: Column) -> Option<&'r str> {
        let at = self.columns.iter().position(|&column| column == wanted)?;
        row.fields.get(at).filter(|cell| !MISSING.contains(cell))
    }

    fn parse(&self, row: Row) -> Result<ParsedRow, Skip> {
        let group = Group::new(self.cell(row, Column::Place), self.operation(row)?);
        let weight = self.weight(row)?;
        let mut windows: BTreeMap<Operation, Window> = BTreeMap::new();

        for (at, cell) in row.fields.iter().enumerate() {
            if MISSING.contains(&cell) || !self.columns[at].has_values() {
                continue;
            }
            let cell = &plain(cell, self.decimal_mark)?;
            let (own_operation, measure, value) = match self.columns[at] {
                Column::Time {
                    measure,
                    operation,
                    unit,
                } => (operation, measure, duration(cell, unit)?),
                Column::Part(measure) => (None, measure, self.scales[at].share(cell, weight)?),
                Column::OriginRequests => {
                    (None, Measure::OriginRequests, Number::parse(cell)?.value)
                }
                _ => continue,
            };

            let operation = own_operation.unwrap_or(group.operation);
            let window = windows.entry(operation).or_insert_with(|| Window {
                values: BTreeMap::new(),
                weight,
            });
            window.values.insert(measure, value);
        }

        for window in windows.values() {
            window.check()?;
        }
        Ok(ParsedRow {
            group,
            weight,
            windows,
        })
    }

    fn operation(&self, row: Row) -> Result<Operation, Skip> {
        let Some(cell) = self.cell(row, Column::Operation) else {
            return Ok(Operation::Any);
        };

        let word = cell.split(' ').next().unwrap_or_default();
        let operation = Operation::named(word.trim_end_matches('s'));
        let is_total = ["all", "any", "total", "*"].contains(&cell.to_lowercase().as_str());
        match Operation::named(word).min(operation) {
            Operation::Any if !is_total => Err(Skip::invalid(cell, "a read or a write")),
            operation => Ok(operation),
        }
    }

    fn weight(&self, row: Row) -> Result<Weight, Skip> {
        let Some(cell) = self.cell(row, Column::Requests) else {
            return Ok(Weight::Unknown);
        };

        let number = Number::parse(&plain(cell, self.decimal_mark)?)?;
        match number.suffix {
            Suffix::Percent => Err(Skip::invalid(cell, "a number of requests")),
            Suffix::None if !self.has_rates => Ok(Weight::Count(number.value)),
            Suffix::None | Suffix::PerSecond => Ok(Weight::Rate(number.value)),
        }
    }
}

/// Whether a time has a unit neither in its cell nor in the name of its column.
fn has_times_without_unit(table: &Table, columns: &[Column]) -> bool {
    let mut lacks_unit = Vec::new();
    for (name, column) in table.columns.iter().zip(columns) {
        lacks_unit.push(matches!(column, Column::Time { .. }) && unit_in(name).is_none());
    }

    let mut is_found = false;
    table.read_rows(|row| {
        for (&lacks_unit, cell) in lacks_unit.iter().zip(row.fields) {
            is_found |= lacks_unit && cell.ends_with(|c: char| c.is_ascii_digit());
        }
        Ok(())
    });
    is_found
}

/// The mark on which all numbers of a table agree.
fn decimal_mark(table: &Table, columns: &[Column], has_rates: bool) -> Option<DecimalMark> {
    let mut marks = BTreeSet::new();
    let mut has_count_with_comma = false;
    table.read_rows(|row| {
        for (&column, cell) in columns.iter().zip(row.fields) {
            if column.has_values() || column == Column::Requests {
                marks.extend(DecimalMark::shown_by(cell));
            }
            let is_bare = cell.ends_with(|c: char| c.is_ascii_digit());
            let is_count = column == Column::Requests && !has_rates && is_bare;
            has_count_with_comma |= is_count && cell.contains(',');
        }
        Ok(())
    });

    // A count is whole, so its comma separates thousands.
    if marks.is_empty() && has_count_with_comma {
        return Some(DecimalMark::Point);
    }
    marks.into_iter().exactly_one().ok()
}

impl Scale {
    /// The name of a column and all its cells decide, never a single cell.
    fn of_column(table: &Table, at: usize, decimal_mark: Option<DecimalMark>) -> Scale {
        let mut numbers = Vec::new();
        table.read_rows(|row| {
            numbers.push(Number::parse(&plain(&row.fields[at], decimal_mark)?)?);
            Ok(())
        });

        let name = &table.columns[at];
        let name_has = |marks: &[&str]| marks.iter().any(|mark| name.contains(mark));
        let has_percent_sign = numbers.iter().any(|it| it.suffix == Suffix::Percent);
        if has_percent_sign || name_has(&["%", "pct", "percent"]) {
            return Scale::Percent;
        }

        let exceeds_one = numbers.iter().any(|it| it.value > 1.0);
        let has_fractions = numbers.iter().any(|it| it.value.fract() != 0.0);
        let counts_reads = exceeds_one && name_has(&["hits", "reads"]);
        let is_relative =
            name_has(&["rat", "share", "fraction"]) || (has_fractions && !counts_reads);
        match (is_relative, exceeds_one) {
            (true, true) => Scale::Percent,
            (true, false) => Scale::Share,
            (false, _) => Scale::Count,
        }
    }

    /// The share of the reads that a cell stands for.
    fn share(self, cell: &str, weight: Weight) -> Result<f64, Skip> {
        let value = Number::parse(cell)?.value;
        let share = if value == 0.0 {
            0.0
        } else {
            match (self, weight) {
                (Scale::Share, _) => value,
                (Scale::Percent, _) => value / 100.0,
                (Scale::Count, Weight::Count(all) | Weight::Rate(all)) => value / all,
                (Scale::Count, Weight::Unknown) => {
                    return Err(Skip::unreadable(
                        "a count of reads needs the number of all requests",
                    ));
                }
            }
        };

        if share > 1.0 {
            return Err(Skip::invalid(cell, "a part of the reads"));
        }
        Ok(share)
    }
}
