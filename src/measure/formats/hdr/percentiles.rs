//! Parses HdrHistogram percentile tables, found in `.hgrm` files and at the end of wrk2 output.

use itertools::Itertools;

use crate::distribution::{Distribution, Frequency};
use crate::error::FormatError;
use crate::measurements::{Measurements, Operation, RequestGroup, TimeKind};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MICROSECOND, MILLISECOND, parse_amount};
use crate::text::{SkipReason, read_lines, sample_lines};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "HdrHistogram percentiles",
    recognizes: |text| sample_lines(text).any(is_header),
    read,
};

fn is_header(line: &str) -> bool {
    line.contains("Percentile") && line.contains("TotalCount")
}

fn fields(line: &str) -> impl Iterator<Item = &str> {
    line.split([' ', '\t', ',', '='])
        .filter(|field| !field.is_empty())
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Section {
    #[default]
    Before,
    Rows,
    After,
}

#[derive(Default)]
struct PercentileTable {
    section: Section,
    /// Latencies in the file's unit, with cumulative sample counts.
    rows: Vec<Frequency>,
    highest_q: f64,
    mean: Option<f64>,
    extra_tables: usize,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut table = PercentileTable::default();
    let lines = read_lines(input.text, |line| table.add(line));

    // Reject a truncated table. Its last count would be mistaken for the total, silently dropping
    // the tail.
    if table.highest_q < 1.0 {
        let reason = "its percentile table ends before 100%";
        return Err(FormatError::Invalid(reason.to_owned()));
    }

    let mut measurements = Measurements::default();
    let unit = table.nanos_per_unit(input.text, &mut measurements);
    for row in &mut table.rows {
        row.value *= unit;
    }
    let latencies = Distribution::from_cumulative(&table.rows, table.mean.map(|mean| mean * unit));
    measurements.add_latencies(
        TimeKind::Unknown,
        RequestGroup::without_location(Operation::Any),
        latencies,
    );

    measurements.add_note(
        "if the load generator waited for each response, p99 hides stalls; if that is corrected, \
         p90 is too high",
    );
    if table.extra_tables > 0 {
        let tables = table.extra_tables + 1;
        measurements.record_omission(format!("only the first of {tables} tables is used"));
    }
    if let Some(errors) = input.text.lines().find(|line| reports_errors(line)) {
        measurements.record_omission(format!("the times hide errors: {}", errors.trim()));
    }
    Ok(ParsedFile::new(lines, measurements))
}

/// Returns whether `line` is one of wrk2's error counts.
fn reports_errors(line: &str) -> bool {
    line.contains("Non-2xx") || line.contains("Socket errors")
}

impl PercentileTable {
    fn add(&mut self, line: &str) -> Result<(), SkipReason> {
        match self.section {
            Section::Before if is_header(line) => self.section = Section::Rows,
            Section::Rows if line.starts_with('#') => {
                self.section = Section::After;
                if let Some(rest) = line.strip_prefix("#[Mean") {
                    self.mean = Some(parse_amount(fields(rest).next().unwrap_or_default())?);
                }
            }
            Section::Rows => self.add_row(line)?,
            Section::After if line.starts_with("#[") => {}
            Section::Before | Section::After => {
                self.extra_tables += usize::from(is_header(line));
                return Err(SkipReason::Unneeded("text around the table"));
            }
        }
        Ok(())
    }

    /// Parses and appends a row such as `8.983 0.100000000000 4011 1.11`. The first three fields
    /// are the value, quantile level, and cumulative count.
    fn add_row(&mut self, line: &str) -> Result<(), SkipReason> {
        let Some((value, q, count)) = fields(line).next_tuple() else {
            return Err(SkipReason::unreadable("the row has too few fields"));
        };
        let q = parse_amount(q)?;
        let row = Frequency {
            value: parse_amount(value)?,
            count: parse_amount(count)?,
        };

        if let Some(last) = self.rows.last()
            && (row.value < last.value || row.count < last.count)
        {
            return Err(SkipReason::unreadable("the row is below the one before it"));
        }
        self.rows.push(row);
        self.highest_q = q;
        Ok(())
    }

    fn nanos_per_unit(&self, text: &str, measurements: &mut Measurements) -> f64 {
        if text.contains("Detailed Percentile spectrum") {
            // This heading identifies wrk2, which always reports milliseconds.
            return MILLISECOND;
        }

        // Guess the unit by assuming that the fastest request took less than a second.
        let (name, nanos) = match self.rows.first().map(|row| row.value) {
            Some(1e6..) => ("ns", 1.0),
            Some(1e3..) => ("µs", MICROSECOND),
            _ => ("ms", MILLISECOND),
        };
        measurements.warn(format!("the file has no unit; edgelag assumes {name}"));
        nanos
    }
}
