//! Tables of percentiles (`.hgrm`), with which the output of wrk2 ends, too.

use itertools::Itertools;

use crate::distribution::{Distribution, Frequency};
use crate::error::Defect;
use crate::measured::{Group, Measured, Operation, TimeKind};
use crate::reading::{Format, Input, Reading};
use crate::text::number::{MICROSECOND, MILLISECOND, amount};
use crate::text::{Skip, read_lines, sample_of_lines};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "HdrHistogram percentiles",
    recognizes: |text| sample_of_lines(text).any(is_header),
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
enum Part {
    #[default]
    Before,
    Rows,
    After,
}

#[derive(Default)]
struct Percentiles {
    part: Part,
    /// Values in the unit of the file, each with the number of samples up to there.
    rows: Vec<Frequency>,
    highest_share: f64,
    mean: Option<f64>,
    further_tables: usize,
}

fn read(input: &Input) -> Result<Reading, Defect> {
    let mut table = Percentiles::default();
    let lines = read_lines(input.text, |line| table.add(line));

    // Counts would pass for all samples, and the tail would be missing.
    if table.highest_share < 1.0 {
        let reason = "its percentile table ends before 100%";
        return Err(Defect::Invalid(reason.to_owned()));
    }

    let mut measured = Measured::default();
    let unit = table.nanos_per_unit(input.text, &mut measured);
    for row in &mut table.rows {
        row.value *= unit;
    }
    let times = Distribution::for_cumulative(&table.rows, table.mean.map(|mean| mean * unit));
    measured.add_times(TimeKind::Unknown, Group::anywhere(Operation::Any), times);

    measured.note(
        "if the load generator waited for each response, p99 hides stalls; if that is corrected, \
         p90 is too high",
    );
    if table.further_tables > 0 {
        let tables = table.further_tables + 1;
        measured.leave_out(format!("only the first of {tables} tables is used"));
    }
    if let Some(errors) = input.text.lines().find(|line| reports_errors(line)) {
        measured.leave_out(format!("the times hide errors: {}", errors.trim()));
    }
    Ok(Reading::new(lines, measured))
}

/// The lines in which wrk2 counts failed requests.
fn reports_errors(line: &str) -> bool {
    line.contains("Non-2xx") || line.contains("Socket errors")
}

impl Percentiles {
    fn add(&mut self, line: &str) -> Result<(), Skip> {
        match self.part {
            Part::Before if is_header(line) => self.part = Part::Rows,
            Part::Rows if line.starts_with('#') => {
                self.part = Part::After;
                if let Some(rest) = line.strip_prefix("#[Mean") {
                    self.mean = Some(amount(fields(rest).next().unwrap_or_default())?);
                }
            }
            Part::Rows => self.add_row(line)?,
            Part::After if line.starts_with("#[") => {}
            Part::Before | Part::After => {
                self.further_tables += usize::from(is_header(line));
                return Err(Skip::Unneeded("text around the table"));
            }
        }
        Ok(())
    }

    /// `8.983 0.100000000000 4011 1.11`
    fn add_row(&mut self, line: &str) -> Result<(), Skip> {
        let Some((value, share, count)) = fields(line).next_tuple() else {
            return Err(Skip::unreadable("the row has too few fields"));
        };
        let share = amount(share)?;
        let row = Frequency {
            value: amount(value)?,
            count: amount(count)?,
        };

        if let Some(last) = self.rows.last()
            && (row.value < last.value || row.count < last.count)
        {
            return Err(Skip::unreadable("the row is below the one before it"));
        }
        self.rows.push(row);
        self.highest_share = share;
        Ok(())
    }

    fn nanos_per_unit(&self, text: &str, measured: &mut Measured) -> f64 {
        if text.contains("Detailed Percentile spectrum") {
            // wrk2 always writes milliseconds.
            return MILLISECOND;
        }

        // A store that always needs more than a second is improbable.
        let (name, nanos) = match self.rows.first().map(|row| row.value) {
            Some(1e6..) => ("ns", 1.0),
            Some(1e3..) => ("µs", MICROSECOND),
            _ => ("ms", MILLISECOND),
        };
        measured.warn(format!("the file has no unit; edgelag assumes {name}"));
        nanos
    }
}
