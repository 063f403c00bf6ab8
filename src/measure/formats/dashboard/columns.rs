//! What the columns of a dashboard's table mean, by the words in their names.

use itertools::Itertools;

use edgelag_base::dist::PercentileKey;
use edgelag_base::parse_measured_nanos;

use super::windows::Measure;
use crate::measured::Operation;
use crate::text::Skip;
use crate::text::number::{MILLISECOND, is_amount};
use crate::text::table::words;

/// The meaning of a column.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Column {
    Place,
    Operation,
    /// The number or the rate of the requests.
    Requests,
    /// Bare numbers count in `unit` nanoseconds. `GET p99` names its operation.
    Time {
        measure: Measure,
        operation: Option<Operation>,
        unit: f64,
    },
    /// A part of the reads, as a count, a percentage or a share.
    Part(Measure),
    OriginRequests,
    /// When the row was measured.
    Date,
    Unknown,
}

impl Column {
    /// The name is in lower case.
    pub(super) fn named(name: &str) -> Column {
        let has = |wanted: &[&str]| words(name).any(|word| wanted.contains(&word));

        if let Some(measure) = words(name).find_map(measure_of_time) {
            // The percentile of anything else would pass for a latency.
            if has(&[
                "bytes",
                "size",
                "kb",
                "stale",
                "staleness",
                "age",
                "lag",
                "hit",
                "origin",
            ]) {
                return Column::Unknown;
            }
            if measure == Measure::Mean && !is_mean_of_times(name) {
                return Column::Unknown;
            }
            return Column::of_time(name, measure);
        }

        if has(&["stale"]) {
            Column::Part(Measure::StaleRate)
        } else if has(&["hit", "hits"]) {
            Column::Part(Measure::HitRatio)
        } else if has(&["origin"]) {
            Column::OriginRequests
        } else if has(&[
            "error", "errors", "failed", "failures", "timeouts", "miss", "misses",
        ]) {
            Column::Unknown
        } else if has(&["operation", "op", "method", "command", "verb"]) {
            Column::Operation
        } else if has(&[
            "location", "region", "place", "site", "pop", "colo", "city", "zone",
        ]) {
            Column::Place
        } else if has(&[
            "requests", "reqs", "req", "reads", "count", "samples", "n", "rps", "qps", "rate",
        ]) {
            Column::Requests
        } else if ["time", "timestamp", "date", "datetime", "window"].contains(&name) {
            Column::Date
        } else {
            Column::Unknown
        }
    }

    fn of_time(name: &str, measure: Measure) -> Column {
        let mut operations = words(name).map(|word| Operation::named(word.trim_end_matches('s')));

        Column::Time {
            measure,
            operation: operations.find(|&operation| operation != Operation::Any),
            unit: unit_in(name).unwrap_or(MILLISECOND),
        }
    }

    /// Whether two columns would compete for the same value.
    pub(super) fn repeats(self, other: Column) -> bool {
        match (self, other) {
            (
                Column::Time {
                    measure, operation, ..
                },
                Column::Time {
                    measure: other_measure,
                    operation: other_operation,
                    ..
                },
            ) => measure == other_measure && operation == other_operation,
            _ => self == other && self != Column::Date,
        }
    }

    pub(super) fn has_values(self) -> bool {
        matches!(
            self,
            Column::Time { .. } | Column::Part(_) | Column::OriginRequests
        )
    }
}

/// Dashboards average many things, so only a bare `avg`, or one that speaks of time, is a latency.
fn is_mean_of_times(name: &str) -> bool {
    const OF_TIMES: [&str; 6] = ["latency", "time", "duration", "response", "elapsed", "rtt"];

    let is_neutral = |word: &str| {
        let operation = Operation::named(word.trim_end_matches('s'));
        measure_of_time(word).is_some() || operation != Operation::Any
    };
    unit_in(name).is_some()
        || words(name).any(|word| OF_TIMES.contains(&word))
        || words(name).all(is_neutral)
}

/// The unit of time in the name of a column, in nanoseconds. `min` may mean the minimum.
pub(super) fn unit_in(name: &str) -> Option<f64> {
    words(name)
        .rev()
        .filter(|word| word.starts_with(char::is_alphabetic) && !word.starts_with("min"))
        .find_map(unit_named)
}

/// Whether a name says that its column counts per minute, or per a longer period.
pub(super) fn has_long_period(name: &str) -> bool {
    const PERIODS: [&str; 9] = [
        "m", "min", "minute", "h", "hr", "hour", "day", "week", "month",
    ];

    let name = name.replace('/', " per ");
    words(&name)
        .tuple_windows()
        .any(|(first, second)| first == "per" && PERIODS.contains(&second))
}

fn unit_named(word: &str) -> Option<f64> {
    let symbol = match word {
        "secs" => "s",
        "millis" | "milliseconds" | "msec" => "ms",
        "micros" | "microseconds" | "usec" => "us",
        "nanos" | "nanoseconds" => "ns",
        _ => word,
    };
    parse_measured_nanos(&format!("1{symbol}"), MILLISECOND)
}

/// `p99`, `99th`, `median`, `avg`, or `0.99` as a label of Prometheus.
fn measure_of_time(word: &str) -> Option<Measure> {
    let name = match word {
        "median" => "p50".to_owned(),
        "avg" | "average" => "mean".to_owned(),
        _ if word.starts_with("0.") => format!("p{}", word.parse::<f64>().ok()? * 100.0),
        _ => match word.strip_suffix("th") {
            Some(percent) => format!("p{percent}"),
            None => word.to_owned(),
        },
    };

    Some(match PercentileKey::parse(&name)? {
        PercentileKey::At(share) => Measure::percentile(share),
        PercentileKey::Mean => Measure::Mean,
    })
}

/// A number in a cell, such as `8 req/s`, `1.2K`, `97 %` or `1e3`.
#[derive(Clone, Copy)]
pub(super) struct Number {
    pub(super) value: f64,
    pub(super) suffix: Suffix,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Suffix {
    None,
    Percent,
    PerSecond,
}

impl Number {
    /// The cell has a decimal point, if any, and no separators.
    pub(super) fn parse(cell: &str) -> Result<Number, Skip> {
        let invalid = || Skip::invalid(cell, "a number");
        let end = cell.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (digits, rest) = cell.split_at(end.unwrap_or(cell.len()));
        if let Ok(value) = cell.parse()
            && is_amount(value)
        {
            let suffix = Suffix::None;
            return Ok(Number { value, suffix });
        }

        let rest = rest.trim_start();
        let (factor, rest) = match rest.split_at_checked(1) {
            Some(("k" | "K", rest)) => (1e3, rest),
            Some(("M", rest)) => (1e6, rest),
            _ => (1.0, rest),
        };
        let suffix = match rest.trim_start() {
            "" => Suffix::None,
            "%" => Suffix::Percent,
            "/s" | "req/s" | "ops/s" | "rps" | "qps" | "rd/s" => Suffix::PerSecond,
            _ => return Err(invalid()),
        };

        let value = digits.parse::<f64>().map_err(|_| invalid())? * factor;
        if !is_amount(value) {
            return Err(invalid());
        }
        Ok(Number { value, suffix })
    }
}
