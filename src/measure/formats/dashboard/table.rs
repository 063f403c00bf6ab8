//! A table of percentiles, shares and rates: the CSV of a Grafana panel, or one made by hand.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::columns::{Amount, Column, Scale};
use super::decimal_mark::{DecimalMark, plain};
use super::windows::{Measure, Weight, Window, Windows};
use crate::error::Defect;
use crate::measured::{Group, Measured, Operation};
use crate::reading::{Format, Input, Reading};
use crate::text::number::{SECOND, duration};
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
    let layout = Layout::new(&table, &mut measured)?;
    let mut windows = Windows::default();
    let lines = table.read_rows(|row| layout.add(row, &mut windows));

    windows.add_to(&mut measured, input.purpose)?;
    Ok(Reading::new(lines, measured))
}

/// The meaning of each column.
struct Layout {
    columns: Vec<Column>,
    /// `None` if no cell shows it, or if cells disagree.
    decimal_mark: Option<DecimalMark>,
}

impl Layout {
    fn new(table: &Table, measured: &mut Measured) -> Result<Layout, Defect> {
        let mut columns: Vec<Column> = Vec::new();
        let mut unused = Vec::new();
        for name in &table.columns {
            let mut column = Column::named(name);
            if columns.iter().any(|earlier| earlier.repeats(column)) {
                if column.has_values() {
                    let name = excerpt(name);
                    return Err(Defect::Invalid(format!(
                        "the column `{name}` has the same metric as an earlier one; give each \
                         location a row"
                    )));
                }
                column = Column::Unknown;
            }

            if column == Column::Unknown {
                unused.push(format!("`{}`", excerpt(name)));
            }
            columns.push(column);
        }

        if !unused.is_empty() {
            measured.leave_out(format!("these columns are not used: {}", unused.join(", ")));
        }
        Ok(Layout {
            decimal_mark: decimal_mark(table, &columns),
            columns,
        })
    }

    /// The cells of a row that are not missing, each with its meaning.
    fn cells<'r>(&self, row: Row<'r>) -> impl Iterator<Item = (Column, &'r str)> {
        let cells = self.columns.iter().copied().zip(row.fields);
        cells.filter(|(_, cell)| !MISSING.contains(cell))
    }

    /// The text in the columns with this meaning; empty if there is none.
    fn text(&self, row: Row, wanted: Column) -> String {
        self.cells(row)
            .filter(|&(column, _)| column == wanted)
            .map(|(_, cell)| cell)
            .join(" ")
    }

    fn add(&self, row: Row, windows: &mut Windows) -> Result<(), Skip> {
        let operation = self.operation(row)?;
        let empty = Window {
            date: self.text(row, Column::Date),
            instance: self.text(row, Column::Instance),
            method: self.text(row, Column::Operation),
            weight: self.weight(row)?,
            repeats_traffic: false,
            values: BTreeMap::new(),
        };
        let location_name = self.text(row, Column::Location);
        if let Some(total) = [&empty.instance, &location_name]
            .into_iter()
            .find(|it| is_total(it))
        {
            return Err(Skip::invalid(total, "one instance or location"));
        }

        // A column can name an operation of its own, but the traffic of the row counts once.
        let mut by_operation = BTreeMap::from([(operation, empty.clone())]);
        for (column, cell) in self.cells(row) {
            let (own, measure, value) = match column {
                Column::Time {
                    measure,
                    operation,
                    unit,
                } => (operation, measure, self.nanos(cell, unit)?),
                Column::Part(measure, scale) => (
                    None,
                    measure,
                    self.part(cell, measure, scale, empty.weight)?,
                ),
                _ => continue,
            };
            let window = by_operation
                .entry(own.unwrap_or(operation))
                .or_insert_with(|| Window {
                    repeats_traffic: true,
                    ..empty.clone()
                });
            if window.values.insert(measure, value).is_some() {
                return Err(Skip::unreadable("two columns have the same metric"));
            }
        }

        for window in by_operation.values() {
            window.check()?;
        }
        for (operation, window) in by_operation {
            windows.add(Group::new(Some(&location_name), operation), window);
        }
        Ok(())
    }

    fn operation(&self, row: Row) -> Result<Operation, Skip> {
        let cell = &self.text(row, Column::Operation);
        let word = cell.split(' ').next().unwrap_or_default();
        let operation = Operation::named(word.trim_end_matches('s'));
        match Operation::named(word).min(operation) {
            Operation::Any if !cell.is_empty() && !is_total(cell) => {
                Err(Skip::invalid(cell, "a read or a write"))
            }
            operation => Ok(operation),
        }
    }

    fn weight(&self, row: Row) -> Result<Weight, Skip> {
        for (column, cell) in self.cells(row) {
            if let Column::Requests(scale) = column {
                return match Amount::parse(&plain(cell, self.decimal_mark)?, scale)? {
                    Amount::Count(count) => Ok(Weight::Count(count)),
                    Amount::PerSecond(rate) => Ok(Weight::Rate(rate)),
                    Amount::Share(_) => Err(Skip::invalid(cell, "a request count")),
                };
            }
        }
        Ok(Weight::Unknown)
    }

    fn nanos(&self, cell: &str, unit: Option<f64>) -> Result<f64, Skip> {
        let nanos = duration(&plain(cell, self.decimal_mark)?, unit.unwrap_or(SECOND))?;
        if unit.is_none() && nanos > 0.0 && !cell.ends_with(char::is_alphabetic) {
            return Err(Skip::invalid(
                cell,
                "a time with a unit; name its column like `p99_ms`",
            ));
        }
        Ok(nanos)
    }

    /// The origin requests per second in a cell, or for other measures their share of `all`
    /// requests.
    fn part(&self, cell: &str, measure: Measure, scale: Scale, all: Weight) -> Result<f64, Skip> {
        let amount = Amount::parse(&plain(cell, self.decimal_mark)?, scale)?;
        if measure == Measure::OriginRequests {
            return match amount {
                Amount::PerSecond(rate) => Ok(rate),
                _ => Err(Skip::invalid(cell, "a rate; name its column `origin_rps`")),
            };
        }

        let share = match (amount, all) {
            (Amount::Count(0.0) | Amount::PerSecond(0.0), _) => Some(0.0),
            (Amount::Share(share), _) => Some(share),
            (Amount::Count(part), Weight::Count(all)) if part.fract() == 0.0 => Some(part / all),
            (Amount::PerSecond(part), Weight::Rate(all)) => Some(part / all),
            _ => None,
        };
        share.filter(|&share| share <= 1.0).ok_or_else(|| {
            Skip::invalid(
                cell,
                "a fraction of the row's requests; name its column like `hit_ratio` or `hit_pct`",
            )
        })
    }
}

fn is_total(cell: &str) -> bool {
    ["all", "any", "total", "*"]
        .iter()
        .any(|total| cell.eq_ignore_ascii_case(total))
}

/// The mark on which all numbers of a table agree.
fn decimal_mark(table: &Table, columns: &[Column]) -> Option<DecimalMark> {
    let mut marks = BTreeSet::new();
    let mut has_count_with_comma = false;
    table.read_rows(|row| {
        for (&column, cell) in columns.iter().zip(row.fields) {
            if column.has_values() || matches!(column, Column::Requests(_)) {
                marks.extend(DecimalMark::shown_by(cell));
            }
            let is_bare = cell.ends_with(|c: char| c.is_ascii_digit());
            let is_count = column == Column::Requests(Scale::Count) && is_bare;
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
