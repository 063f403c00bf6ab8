//! Logs of pgbench: <https://www.postgresql.org/docs/current/pgbench.html>, Per-Transaction Logging
//! and Aggregated Logging. Both have only whole numbers, and times in microseconds.

use itertools::Itertools;

use crate::distribution::Distribution;
use crate::measured::{Group, Measured, Operation, TimeKind, Traffic};
use crate::outcome::Outcome;
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{
    MICROSECOND, amount, mean_far_from_median, median, rounded, unix_seconds,
};
use crate::text::{Skip, read_lines, sample_of_lines};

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

/// The options of pgbench decide which fields a log has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Layout {
    fields: usize,
    is_aggregated: bool,
}

impl Layout {
    /// That of most of the first lines.
    fn from_text(text: &str) -> Option<Layout> {
        let layouts = sample_of_lines(text).filter_map(Layout::from_line).sorted();
        let (_, most_frequent) = layouts.dedup_with_count().max()?;
        Some(most_frequent)
    }

    fn from_line(line: &str) -> Option<Layout> {
        const MIN_FIELDS: usize = 6;
        /// Intervals begin with a time since 1970, transactions with the number of a client.
        const MIN_TIMESTAMP: u64 = 1_000_000_000;

        let numbers: Vec<u64> = line.split_whitespace().map(str::parse).try_collect().ok()?;
        if numbers.len() >= MIN_FIELDS {
            Some(Layout {
                fields: numbers.len(),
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
        Some(layout) if layout.fields == fields.len() => fields,
        _ => Vec::new(),
    }
}

fn other_layout() -> Skip {
    Skip::unreadable("the field count differs from most lines")
}

fn read_transactions(input: &Input, layout: Option<Layout>) -> Reading {
    let mut requests = RequestLog::new(Recorder::Server);
    let lines = read_lines(input.text, |line| {
        requests.add(parse_transaction(&split(line, layout))?);
        Ok(())
    });

    let mut measured = Measured::default();
    measured.note(
        "script 0 counts as reads, the others as writes; times exclude `--rate` schedule lag",
    );
    Reading::new(lines, measured).with_requests(requests)
}

fn parse_transaction<'l>(fields: &[&'l str]) -> Result<Request<&'l str>, Skip> {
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
        return Err(other_layout());
    };

    let at = unix_seconds(amount(seconds)? + amount(micros)? / 1e6)?;
    let operation = if amount(script)? == 0.0 {
        Operation::Read
    } else {
        Operation::Write
    };
    if matches!(time, "skipped" | "failed" | "serialization" | "deadlock") {
        return Ok(Request::new(at, operation, Outcome::Failed));
    }

    // With `--rate`, a time starts when the transaction was due, and the next field is its delay.
    let delay = rest.first().map_or(Ok(0.0), |delay| amount(delay))?;
    Ok(Request {
        time: Some((amount(time)? - delay).max(0.0) * MICROSECOND),
        ..Request::new(at, operation, Outcome::Answered)
    })
}

/// A line of an aggregated log.
struct Interval {
    /// Seconds since 1970.
    start: f64,
    transactions: f64,
    /// The sum of all times without their delays, in nanoseconds.
    sum: f64,
    least: f64,
}

impl Interval {
    fn parse(fields: &[&str]) -> Result<Interval, Skip> {
        let &[
            start,
            transactions,
            sum,
            _squares,
            least,
            _greatest,
            ref rest @ ..,
        ] = fields
        else {
            return Err(other_layout());
        };
        let delays = match rest {
            [sum, _squares, _least, _greatest, ..] => amount(sum)?,
            _ => 0.0,
        };

        Ok(Interval {
            start: amount(start)?,
            transactions: amount(transactions)?,
            sum: (amount(sum)? - delays).max(0.0) * MICROSECOND,
            least: amount(least)? * MICROSECOND,
        })
    }
}

fn read_intervals(input: &Input, layout: Layout) -> Reading {
    let mut intervals = Vec::new();
    let lines = read_lines(input.text, |line| {
        intervals.push(Interval::parse(&split(line, Some(layout)))?);
        Ok(())
    });

    let mut measured = Measured::default();
    measured.note("an aggregated log has only sums: the latency distribution is a guess");

    let count: f64 = intervals.iter().map(|one| one.transactions).sum();
    if count > 0.0 {
        let sum: f64 = intervals.iter().map(|one| one.sum).sum();
        let busy = intervals.iter().filter(|one| one.transactions > 0.0);
        let least = busy.map(|one| one.least).fold(f64::INFINITY, f64::min);

        let times = Distribution::for_summary(least, sum / count, Some(count));
        let all = Group::anywhere(Operation::Any);
        measured.add_times(TimeKind::Service, all, Some(times));
        add_traffic(&intervals, count, &mut measured);
    }
    Reading::new(lines, measured)
}

fn add_traffic(intervals: &[Interval], count: f64, measured: &mut Measured) {
    // The logs of several threads have the same intervals.
    let starts = intervals
        .iter()
        .map(|one| one.start)
        .sorted_by(f64::total_cmp);
    let starts: Vec<f64> = starts.dedup().collect();
    let steps = starts.iter().tuple_windows().map(|(a, b)| b - a);
    let Some(length) = median(steps.collect()) else {
        measured.note("a single interval does not show its length, so there is no rate");
        return;
    };

    let mut traffic = Traffic::during(length * starts.len() as f64);
    traffic.add(Group::anywhere(Operation::Any), count);
    measured.traffic = Some(traffic);

    let counts: Vec<f64> = intervals.iter().map(|one| one.transactions).collect();
    if let Some(unevenness) = mean_far_from_median(&counts) {
        measured.warn(format!(
            "the traffic is uneven: an interval has {} transactions on average, but the median is {}",
            rounded(unevenness.mean),
            rounded(unevenness.median)
        ));
    }
}
