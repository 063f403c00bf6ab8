//! Parses `redis-benchmark --csv` output. See
//! <https://redis.io/docs/latest/operate/oss_and_stack/management/optimization/benchmarks/>.

use serde::Deserialize;

use crate::distribution::{Distribution, Quantile};
use crate::error::FormatError;
use crate::measurements::{Measurements, Operation, ReadPurpose, RequestGroup, TimeKind};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::SkipReason;
use crate::text::number::{MILLISECOND, duration};
use crate::text::table::Table;

pub(super) const FORMAT: Format = Format {
    name: "redis-benchmark",
    recognizes: |text| Table::has_columns(text, &["test", "rps"]) || is_legacy_format(text),
    read,
};

/// Detects the legacy format, which has no header and reports only throughput per test, as in
/// `"GET","529.24"`.
fn is_legacy_format(text: &str) -> bool {
    let Some(table) = Table::new(text) else {
        return false;
    };
    text.starts_with('"') && table.columns.len() == 2 && table.columns[1].parse::<f64>().is_ok()
}

#[derive(Deserialize)]
struct Line<'l> {
    test: &'l str,
    avg_latency_ms: Option<&'l str>,
    p50_latency_ms: Option<&'l str>,
    p95_latency_ms: Option<&'l str>,
    p99_latency_ms: Option<&'l str>,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    if is_legacy_format(input.text) {
        let reason = "this version of redis-benchmark writes no times; use version 7 or later";
        return Err(FormatError::Invalid(reason.to_owned()));
    }

    let table = Table::new(input.text).ok_or(FormatError::Empty)?;
    let mut measurements = Measurements::default();
    let lines = table.read_rows(|row| {
        let line: Line = row.parse()?;
        let command = line.test.split(' ').next().unwrap_or_default();
        if !command
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "_.".contains(c))
        {
            return Err(SkipReason::invalid(command, "a command"));
        }
        let operation = Operation::from_name(command);
        if operation == Operation::Any {
            return Err(SkipReason::Unneeded("other commands"));
        }

        let times = line.latencies()?;
        measurements.add_latencies(
            TimeKind::Client,
            RequestGroup::without_location(operation),
            Some(times),
        );
        Ok(())
    });

    if input.purpose == ReadPurpose::Validation && lines.unneeded() > 0 {
        measurements.record_omission("commands that neither read nor write a key are excluded");
    }
    measurements.add_note(
        "a fixed number of clients ran one test after the other: there is no rate and no \
         read/write mix",
    );
    Ok(ParsedFile::new(lines, measurements))
}

impl Line<'_> {
    fn latencies(&self) -> Result<Distribution, SkipReason> {
        let mut percentiles = Vec::new();
        for (q, field) in [
            (0.5, self.p50_latency_ms),
            (0.95, self.p95_latency_ms),
            (0.99, self.p99_latency_ms),
        ] {
            if let Some(millis) = field {
                percentiles.push(Quantile::new(q, duration(millis, MILLISECOND)?));
            }
        }

        let mean = self.avg_latency_ms.map(|mean| duration(mean, MILLISECOND));
        Distribution::from_percentiles(percentiles, mean.transpose()?, None)
            .ok_or_else(|| SkipReason::unreadable("there is no time"))
    }
}
