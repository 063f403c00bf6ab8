//! Parses tables of percentiles, ratios, and rates, either handwritten or exported from a Grafana
//! panel as CSV.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::columns::{Column, CountUnit, RequestAmount};
use super::decimal_mark::{DecimalMark, normalize_number};
use super::windows::{DashboardMetric, Weight, Window, Windows};
use crate::error::FormatError;
use crate::measurements::{Measurements, Operation, RequestGroup};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{SECOND, duration};
use crate::text::table::{Row, Table};
use crate::text::{SkipReason, excerpt};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "dashboard table",
    recognizes: |text| {
        Table::new(text).is_some_and(|table| {
            table
                .columns
                .iter()
                .any(|name| Column::from_header(name).is_metric())
        })
    },
    read,
};

/// Caps the table width, because some steps are quadratic in the column count. Real dashboards stay
/// within this limit.
const MAX_COLUMNS: usize = 200;
/// Placeholders that mark a cell as having no data.
const MISSING: [&str; 6] = ["", "-", "–", "n/a", "N/A", "null"];

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let table = Table::new(input.text).ok_or(FormatError::Empty)?;
    if table.columns.len() > MAX_COLUMNS {
        return Err(FormatError::Invalid(format!(
            "it has more than {MAX_COLUMNS} columns"
        )));
    }

    let mut measurements = Measurements::default();
    let layout = Layout::new(&table, &mut measurements)?;
    let mut windows = Windows::default();
    let lines = table.read_rows(|row| layout.add(row, &mut windows));

    windows.add_to(&mut measurements, input.purpose)?;
    Ok(ParsedFile::new(lines, measurements))
}

/// A table's inferred column types and number format.
struct Layout {
    columns: Vec<Column>,
    /// The table-wide decimal mark, or `None` if the cells are all ambiguous or contradict each
    /// other.
    decimal_mark: Option<DecimalMark>,
}

impl Layout {
    fn new(table: &Table, measurements: &mut Measurements) -> Result<Layout, FormatError> {
        let mut columns: Vec<Column> = Vec::new();
        let mut unused = Vec::new();
        for name in &table.columns {
            let mut column = Column::from_header(name);
            if columns.iter().any(|earlier| earlier.conflicts_with(column)) {
                if column.is_metric() {
                    let name = excerpt(name);
                    return Err(FormatError::Invalid(format!(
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
            measurements
                .record_omission(format!("these columns are not used: {}", unused.join(", ")));
        }
        Ok(Layout {
            decimal_mark: infer_decimal_mark(table, &columns),
            columns,
        })
    }

    /// Iterates over a row's cells and their column types, skipping missing values.
    fn cells<'r>(&self, row: Row<'r>) -> impl Iterator<Item = (Column, &'r str)> {
        let cells = self.columns.iter().copied().zip(row.fields);
        cells.filter(|(_, cell)| !MISSING.contains(cell))
    }

    /// Joins the row's cells of type `kind` with spaces. Returns an empty string if there are none.
    fn text(&self, row: Row, kind: Column) -> String {
        self.cells(row)
            .filter(|&(column, _)| column == kind)
            .map(|(_, cell)| cell)
            .join(" ")
    }

    fn add(&self, row: Row, windows: &mut Windows) -> Result<(), SkipReason> {
        let operation = self.operation(row)?;
        let template = Window {
            date: self.text(row, Column::Date),
            instance: self.text(row, Column::Instance),
            method: self.text(row, Column::Operation),
            weight: self.weight(row)?,
            repeats_traffic: false,
            values: BTreeMap::new(),
        };
        let location_name = self.text(row, Column::Location);
        if let Some(total) = [&template.instance, &location_name]
            .into_iter()
            .find(|name| is_total(name))
        {
            return Err(SkipReason::invalid(total, "one instance or location"));
        }

        // Headers like `GET p99` split a row into one window per operation. To avoid double
        // counting, only this initial window adds to the request rate.
        let mut by_operation = BTreeMap::from([(operation, template.clone())]);
        for (column, cell) in self.cells(row) {
            let (column_operation, metric, value) = match column {
                Column::Latency {
                    metric,
                    operation,
                    unit,
                } => (operation, metric, self.nanos(cell, unit)?),
                Column::Subset(metric, scale) => (
                    None,
                    metric,
                    self.parse_subset(cell, metric, scale, template.weight)?,
                ),
                _ => continue,
            };
            let window = by_operation
                .entry(column_operation.unwrap_or(operation))
                .or_insert_with(|| Window {
                    repeats_traffic: true,
                    ..template.clone()
                });
            if window.values.insert(metric, value).is_some() {
                return Err(SkipReason::unreadable("two columns have the same metric"));
            }
        }

        for window in by_operation.values() {
            window.validate()?;
        }
        for (operation, window) in by_operation {
            windows.add(RequestGroup::new(Some(&location_name), operation), window);
        }
        Ok(())
    }

    fn operation(&self, row: Row) -> Result<Operation, SkipReason> {
        let cell = &self.text(row, Column::Operation);
        let word = cell.split(' ').next().unwrap_or_default();
        let operation = Operation::from_name(word.trim_end_matches('s'));
        match Operation::from_name(word).min(operation) {
            Operation::Any if !cell.is_empty() && !is_total(cell) => {
                Err(SkipReason::invalid(cell, "a read or a write"))
            }
            operation => Ok(operation),
        }
    }

    fn weight(&self, row: Row) -> Result<Weight, SkipReason> {
        for (column, cell) in self.cells(row) {
            if let Column::Requests(scale) = column {
                return match RequestAmount::parse(
                    &normalize_number(cell, self.decimal_mark)?,
                    scale,
                )? {
                    RequestAmount::Count(count) => Ok(Weight::Count(count)),
                    RequestAmount::PerSecond(rate) => Ok(Weight::Rate(rate)),
                    RequestAmount::Fraction(_) => Err(SkipReason::invalid(cell, "a request count")),
                };
            }
        }
        Ok(Weight::Unknown)
    }

    fn nanos(&self, cell: &str, unit: Option<f64>) -> Result<f64, SkipReason> {
        let nanos = duration(
            &normalize_number(cell, self.decimal_mark)?,
            unit.unwrap_or(SECOND),
        )?;
        if unit.is_none() && nanos > 0.0 && !cell.ends_with(char::is_alphabetic) {
            return Err(SkipReason::invalid(
                cell,
                "a time with a unit; name its column like `p99_ms`",
            ));
        }
        Ok(nanos)
    }

    /// Parses a cell that counts a subset of requests. Returns requests per second for
    /// `OriginRequests`, and a fraction of `total` otherwise.
    fn parse_subset(
        &self,
        cell: &str,
        metric: DashboardMetric,
        scale: CountUnit,
        total: Weight,
    ) -> Result<f64, SkipReason> {
        let amount = RequestAmount::parse(&normalize_number(cell, self.decimal_mark)?, scale)?;
        if metric == DashboardMetric::OriginRequests {
            return match amount {
                RequestAmount::PerSecond(rate) => Ok(rate),
                _ => Err(SkipReason::invalid(
                    cell,
                    "a rate; name its column `origin_rps`",
                )),
            };
        }

        let fraction = match (amount, total) {
            (RequestAmount::Count(0.0) | RequestAmount::PerSecond(0.0), _) => Some(0.0),
            (RequestAmount::Fraction(fraction), _) => Some(fraction),
            (RequestAmount::Count(part), Weight::Count(total)) if part.fract() == 0.0 => {
                Some(part / total)
            }
            (RequestAmount::PerSecond(part), Weight::Rate(total)) => Some(part / total),
            _ => None,
        };
        fraction.filter(|&fraction| fraction <= 1.0).ok_or_else(|| {
            SkipReason::invalid(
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

/// Infers the table-wide decimal mark. Returns `None` if the numeric cells are all ambiguous or
/// contradict each other.
fn infer_decimal_mark(table: &Table, columns: &[Column]) -> Option<DecimalMark> {
    let mut marks = BTreeSet::new();
    let mut has_count_with_comma = false;
    table.read_rows(|row| {
        for (&column, cell) in columns.iter().zip(row.fields) {
            if column.is_metric() || matches!(column, Column::Requests(_)) {
                marks.extend(DecimalMark::infer(cell));
            }
            let is_bare = cell.ends_with(|c: char| c.is_ascii_digit());
            let is_count = column == Column::Requests(CountUnit::Count) && is_bare;
            has_count_with_comma |= is_count && cell.contains(',');
        }
        Ok(())
    });

    // Counts are integers, so a comma in a count must be a thousands separator.
    if marks.is_empty() && has_count_with_comma {
        return Some(DecimalMark::Point);
    }
    marks.into_iter().exactly_one().ok()
}
