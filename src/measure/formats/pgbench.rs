//! Parses pgbench's per-transaction and aggregated logs.
//!
//! Both use space-separated fields, with latencies in microseconds. See "Per-Transaction Logging"
//! and "Aggregated Logging" in <https://www.postgresql.org/docs/current/pgbench.html>.

use itertools::Itertools;

use crate::distribution::Distribution;
use crate::measurements::{Measurements, Operation, RequestGroup, TimeKind, Traffic};
use crate::outcome::Outcome;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{
    MICROSECOND, mean_far_from_median, median, parse_amount, rounded, unix_seconds,
};
use crate::text::{SkipReason, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "pgbench log",
    recognizes: |text| Layout::from_text(text).is_some(),
    read: |input| {
        Ok(match Layout::from_text(input.text) {
            Some(layout) if layout.is_aggregated => read_intervals(input, layout),
            layout => read_transactions(input, layout),
        })
    },
};

/// A log's line layout, which depends on the options passed to pgbench.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Layout {
    field_count: usize,
    is_aggregated: bool,
}

impl Layout {
    /// Returns the most common layout among the file's first lines.
    fn from_text(text: &str) -> Option<Layout> {
        let layouts = sample_lines(text).filter_map(Layout::from_line).sorted();
        let (_, most_frequent) = layouts.dedup_with_count().max()?;
        Some(most_frequent)
    }

    fn from_line(line: &str) -> Option<Layout> {
        const MIN_FIELDS: usize = 6;
        /// Cutoff for classifying the first field, which is a Unix timestamp in aggregated logs and
        /// a client ID in per-transaction logs.
        const MIN_TIMESTAMP: u64 = 1_000_000_000;

        let numbers: Vec<u64> = line.split_whitespace().map(str::parse).try_collect().ok()?;
        if numbers.len() >= MIN_FIELDS {
            Some(Layout {
                field_count: numbers.len(),
                is_aggregated: numbers[0] >= MIN_TIMESTAMP,
            })
        } else {
            None
        }
    }
}

fn split(line: &str, layout: Option<Layout>) -> Vec<&str> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    match layout {
        Some(layout) if layout.field_count == fields.len() => fields,
        _ => Vec::new(),
    }
}

fn layout_mismatch() -> SkipReason {
    SkipReason::unreadable("the field count differs from most lines")
}

fn read_transactions(input: &Input, layout: Option<Layout>) -> ParsedFile {
    let mut requests = RequestLog::new(LogOrigin::Server);
    let lines = read_lines(input.text, |line| {
        requests.add(parse_transaction(&split(line, layout))?);
        Ok(())
    });

    let mut measurements = Measurements::default();
    measurements.add_note(
        "script 0 counts as reads, the others as writes; times exclude `--rate` schedule lag",
    );
    ParsedFile::new(lines, measurements).with_requests(requests)
}

fn parse_transaction<'l>(fields: &[&'l str]) -> Result<Request<&'l str>, SkipReason> {
    let &[
        _client,
        _number,
        time,
        script,
        seconds,
        micros,
        ref rest @ ..,
    ] = fields
    else {
        return Err(layout_mismatch());
    };

    let at = unix_seconds(parse_amount(seconds)? + parse_amount(micros)? / 1e6)?;
    let operation = if parse_amount(script)? == 0.0 {
        Operation::Read
    } else {
        Operation::Write
    };
    if matches!(time, "skipped" | "failed" | "serialization" | "deadlock") {
        return Ok(Request::new(at, operation, Outcome::Failed));
    }

    // With `--rate`, pgbench measures latency from the scheduled start and logs the schedule lag in
    // an extra field. Subtract the lag to get the service time.
    let lag = rest.first().map_or(Ok(0.0), |lag| parse_amount(lag))?;
    Ok(Request {
        latency: Some((parse_amount(time)? - lag).max(0.0) * MICROSECOND),
        ..Request::new(at, operation, Outcome::Succeeded)
    })
}

/// Totals for one reporting interval in an aggregated log.
struct Interval {
    /// Unix time in seconds.
    start: f64,
    transactions: f64,
    /// Total latency in nanoseconds, excluding schedule lag.
    sum: f64,
    min: f64,
}

impl Interval {
    fn parse(fields: &[&str]) -> Result<Interval, SkipReason> {
        let &[start, transactions, sum, _squares, min, _max, ref rest @ ..] = fields else {
            return Err(layout_mismatch());
        };
        let total_lag = match rest {
            [sum, _squares, _min, _max, ..] => parse_amount(sum)?,
            _ => 0.0,
        };

        Ok(Interval {
            start: parse_amount(start)?,
            transactions: parse_amount(transactions)?,
            sum: (parse_amount(sum)? - total_lag).max(0.0) * MICROSECOND,
            min: parse_amount(min)? * MICROSECOND,
        })
    }
}

fn read_intervals(input: &Input, layout: Layout) -> ParsedFile {
    let mut intervals = Vec::new();
    let lines = read_lines(input.text, |line| {
        intervals.push(Interval::parse(&split(line, Some(layout)))?);
        Ok(())
    });

    let mut measurements = Measurements::default();
    measurements.add_note("an aggregated log has only sums: the latency distribution is a guess");

    let count: f64 = intervals.iter().map(|interval| interval.transactions).sum();
    if count > 0.0 {
        let sum: f64 = intervals.iter().map(|interval| interval.sum).sum();
        let active_intervals = intervals
            .iter()
            .filter(|interval| interval.transactions > 0.0);
        let min = active_intervals
            .map(|interval| interval.min)
            .fold(f64::INFINITY, f64::min);

        let times = Distribution::from_summary(min, sum / count, Some(count));
        let group = RequestGroup::without_location(Operation::Any);
        measurements.add_latencies(TimeKind::Service, group, Some(times));
        add_traffic(&intervals, count, &mut measurements);
    }
    ParsedFile::new(lines, measurements)
}

fn add_traffic(intervals: &[Interval], count: f64, measurements: &mut Measurements) {
    // Each thread logs the same intervals, so deduplicate by start time.
    let starts = intervals
        .iter()
        .map(|interval| interval.start)
        .sorted_by(f64::total_cmp);
    let starts: Vec<f64> = starts.dedup().collect();
    let steps = starts.iter().tuple_windows().map(|(a, b)| b - a);
    let Some(length) = median(steps.collect()) else {
        measurements.add_note("a single interval does not show its length, so there is no rate");
        return;
    };

    let mut traffic = Traffic::for_period(length * starts.len() as f64);
    traffic.add(RequestGroup::without_location(Operation::Any), count);
    measurements.traffic = Some(traffic);

    let counts: Vec<f64> = intervals
        .iter()
        .map(|interval| interval.transactions)
        .collect();
    if let Some(skew) = mean_far_from_median(&counts) {
        measurements.warn(format!(
            "the traffic is uneven: an interval has {} transactions on average, but the median is {}",
            rounded(skew.mean),
            rounded(skew.median)
        ));
    }
}
