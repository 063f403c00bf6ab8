//! `redis-benchmark --csv`:
//! <https://redis.io/docs/latest/operate/oss_and_stack/management/optimization/benchmarks/>.

use serde::Deserialize;

use crate::distribution::{Distribution, Quantile};
use crate::error::Defect;
use crate::measured::{Group, Measured, Operation, Purpose, TimeKind};
use crate::reading::{Format, Input, Reading};
use crate::text::Skip;
use crate::text::number::{MILLISECOND, duration};
use crate::text::table::Table;

pub(super) const FORMAT: Format = Format {
    name: "redis-benchmark",
    recognizes: |text| Table::has_columns(text, &["test", "rps"]) || has_only_rates(text),
    read,
};

/// Old versions write no header, and only `"GET","529.24"` for each test.
fn has_only_rates(text: &str) -> bool {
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

fn read(input: &Input) -> Result<Reading, Defect> {
    if has_only_rates(input.text) {
        let reason = "this version of redis-benchmark writes no times; use version 7 or later";
        return Err(Defect::Invalid(reason.to_owned()));
    }

    let table = Table::new(input.text).ok_or(Defect::Empty)?;
    let mut measured = Measured::default();
    let lines = table.read_rows(|row| {
        let line: Line = row.parse()?;
        let command = line.test.split(' ').next().unwrap_or_default();
        if !command
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "_.".contains(c))
        {
            return Err(Skip::invalid(command, "a command"));
        }
        let operation = Operation::named(command);
        if operation == Operation::Any {
            return Err(Skip::Unneeded("other commands"));
        }

        let times = line.times()?;
        measured.add_times(TimeKind::Client, Group::anywhere(operation), Some(times));
        Ok(())
    });

    if input.purpose == Purpose::Validation && lines.unneeded() > 0 {
        measured.leave_out("commands that neither read nor write a key are excluded");
    }
    measured.note(
        "a fixed number of clients ran one test after the other: there is no rate and no \
         read/write mix",
    );
    Ok(Reading::new(lines, measured))
}

impl Line<'_> {
    fn times(&self) -> Result<Distribution, Skip> {
        let mut percentiles = Vec::new();
        for (share, field) in [
            (0.5, self.p50_latency_ms),
            (0.95, self.p95_latency_ms),
            (0.99, self.p99_latency_ms),
        ] {
            if let Some(millis) = field {
                percentiles.push(Quantile::new(share, duration(millis, MILLISECOND)?));
            }
        }

        let mean = self.avg_latency_ms.map(|mean| duration(mean, MILLISECOND));
        Distribution::for_percentiles(percentiles, mean.transpose()?, None)
            .ok_or_else(|| Skip::unreadable("there is no time"))
    }
}
