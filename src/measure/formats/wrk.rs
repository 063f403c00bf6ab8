//! Detects `wrk --latency` output, only to warn that wrk's synthetic samples make its percentiles
//! unusable. See <https://github.com/wg/wrk>.

use crate::measurements::Measurements;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::{SkipReason, excerpt, read_lines};

pub(super) const FORMAT: Format = Format {
    name: "wrk",
    recognizes: |text| text.starts_with("Running ") && text.contains("Thread Stats"),
    read: |input| Ok(read(input)),
};

fn read(input: &Input) -> ParsedFile {
    let mut p50 = "unknown";
    let mut p99 = "unknown";
    let lines = read_lines(input.text, |line| {
        match line.trim().split_once(' ') {
            Some(("50%", time)) => p50 = time,
            Some(("99%", time)) => p99 = time,
            _ => return Err(SkipReason::Unneeded("other statistics")),
        }
        Ok(())
    });

    let mut measurements = Measurements::default();
    measurements.warn(format!(
        "wrk adds synthetic samples for each time above twice the mean, so its p99 ({}) is not a \
         measurement, and its p50 ({}) is an upper bound. Its times are excluded; use server \
         metrics, wrk2 or k6",
        excerpt(p99),
        excerpt(p50)
    ));
    ParsedFile::new(lines, measurements)
}
