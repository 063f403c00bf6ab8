//! What the columns of a dashboard's table mean. Every word of a name must be understood: one that
//! is ignored could turn `p99_9_ms` into p99, or `queue_p99` into a latency.

use itertools::Itertools;

use edgelag_base::dist::PercentileKey;

use super::windows::Measure;
use crate::measured::Operation;
use crate::text::Skip;
use crate::text::number::{MICROSECOND, MILLISECOND, SECOND, is_amount};
use crate::text::table::words;

/// The meaning of a column.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Column {
    Location,
    Operation,
    /// One of several servers or processes that share the traffic.
    Instance,
    /// When the row was measured.
    Date,
    Requests(Scale),
    /// Bare numbers count in `unit` nanoseconds. `GET p99` names its operation.
    Time {
        measure: Measure,
        operation: Option<Operation>,
        unit: Option<f64>,
    },
    /// Some of the requests, such as the hits.
    Part(Measure, Scale),
    Unknown,
}

/// What a number of requests is.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Scale {
    Count,
    /// Per this many seconds.
    Per(f64),
    Share,
    Percent,
}

impl Column {
    /// The name is in lower case.
    pub(super) fn named(name: &str) -> Column {
        let name = with_decimal_points(name)
            .replace('/', " per ")
            .replace('%', " percent ");
        let words: Vec<&str> = words(&name).collect();

        match words[..] {
            ["location" | "region" | "place" | "site" | "pop" | "colo" | "city" | "zone"] => {
                Column::Location
            }
            ["operation" | "op" | "method" | "command" | "verb"] => Column::Operation,
            ["instance" | "host" | "pod" | "node" | "server"] => Column::Instance,
            ["time" | "timestamp" | "date" | "datetime" | "window"] => Column::Date,
            _ => Column::from_time(&words)
                .or_else(|| Column::from_requests(&words))
                .unwrap_or(Column::Unknown),
        }
    }

    /// One statistic, and at most one operation and one unit: `GET latency p99 (ms)`.
    fn from_time(words: &[&str]) -> Option<Column> {
        const NEUTRAL: [&str; 8] = [
            "latency",
            "time",
            "duration",
            "request",
            "response",
            "elapsed",
            "percentile",
            "quantile",
        ];

        let mut measures = Vec::new();
        let mut operations = Vec::new();
        let mut units = Vec::new();
        for word in words.iter().filter(|word| !NEUTRAL.contains(word)) {
            if let Some(measure) = measure_of_time(word) {
                measures.push(measure);
            } else if let Some(unit) = unit_named(word) {
                units.push(unit);
            } else {
                match Operation::named(word.trim_end_matches('s')) {
                    Operation::Any => return None,
                    operation => operations.push(operation),
                }
            }
        }

        Some(Column::Time {
            measure: measures.into_iter().exactly_one().ok()?,
            operation: operations.into_iter().at_most_one().ok()?,
            unit: units.into_iter().at_most_one().ok()?,
        })
    }

    /// Which requests, and then how they are counted: `cache hit ratio (%)`, `requests/min`.
    fn from_requests(words: &[&str]) -> Option<Column> {
        let (part, rest) = match words {
            ["cache", "hit" | "hits", rest @ ..] | ["hit" | "hits", rest @ ..] => {
                (Some(Measure::HitRatio), rest)
            }
            ["stale", rest @ ..] => (Some(Measure::StaleRate), rest),
            [
                "error" | "errors" | "failed" | "failure" | "failures",
                rest @ ..,
            ] => (Some(Measure::ErrorRate), rest),
            ["origin", rest @ ..] => (Some(Measure::OriginRequests), rest),
            [] => return None,
            _ => (None, words),
        };
        let rest = match rest {
            [
                "requests" | "request" | "reqs" | "req" | "reads" | "read" | "ops" | "samples",
                rest @ ..,
            ] => rest,
            _ => rest,
        };

        let is_share = part.is_some_and(|part| part != Measure::OriginRequests);
        let scale = match rest {
            [] | ["count" | "n"] => Scale::Count,
            ["rate" | "ratio" | "share" | "fraction"] if is_share => Scale::Share,
            ["rate" | "ratio" | "share", "percent" | "pct"] | ["percent" | "pct"] if is_share => {
                Scale::Percent
            }
            ["rate" | "rps" | "qps"] | ["per", "s" | "sec" | "second"] => Scale::Per(1.0),
            ["rpm"] | ["per", "min" | "minute"] => Scale::Per(60.0),
            ["per", "h" | "hour"] => Scale::Per(3_600.0),
            ["per", "day"] => Scale::Per(86_400.0),
            _ => return None,
        };
        Some(part.map_or(Column::Requests(scale), |part| Column::Part(part, scale)))
    }

    /// Whether two columns would compete for the same value.
    pub(super) fn repeats(self, other: Column) -> bool {
        let without_unit = |column| match column {
            Column::Time {
                measure, operation, ..
            } => Column::Time {
                measure,
                operation,
                unit: None,
            },
            Column::Part(measure, _) => Column::Part(measure, Scale::Count),
            Column::Requests(_) => Column::Requests(Scale::Count),
            _ => column,
        };
        without_unit(self) == without_unit(other)
            && !matches!(self, Column::Date | Column::Instance)
    }

    pub(super) fn has_values(self) -> bool {
        matches!(self, Column::Time { .. } | Column::Part(..))
    }
}

/// Names often can't contain a point, so p99.9 becomes `p99_9`.
fn with_decimal_points(name: &str) -> String {
    let mut joined = name.to_owned();
    for (at, _) in name.match_indices('_') {
        let is_digit = |c: char| c.is_ascii_digit();
        if name[..at].ends_with(is_digit) && name[at + 1..].starts_with(is_digit) {
            joined.replace_range(at..=at, ".");
        }
    }
    joined
}

/// In nanoseconds.
fn unit_named(word: &str) -> Option<f64> {
    Some(match word {
        "s" | "sec" | "secs" | "seconds" => SECOND,
        "ms" | "msec" | "millis" | "milliseconds" => MILLISECOND,
        // The micro sign and the Greek letter are different characters.
        "us" | "µs" | "μs" | "usec" | "micros" | "microseconds" => MICROSECOND,
        "ns" | "nanos" | "nanoseconds" => 1.0,
        _ => return None,
    })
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

/// The requests in a cell, such as `8 req/s`, `1.2K`, `97%` or `1e3`.
#[derive(Clone, Copy)]
pub(super) enum Amount {
    Count(f64),
    PerSecond(f64),
    Share(f64),
}

impl Amount {
    fn new(value: f64, scale: Scale) -> Amount {
        match scale {
            Scale::Count => Amount::Count(value),
            Scale::Per(seconds) => Amount::PerSecond(value / seconds),
            Scale::Share => Amount::Share(value),
            Scale::Percent => Amount::Share(value / 100.0),
        }
    }

    /// The cell has a decimal point, if any, and no separators. A bare number has the `scale` of its
    /// column.
    pub(super) fn parse(cell: &str, scale: Scale) -> Result<Amount, Skip> {
        let invalid = || Skip::invalid(cell, "a number");
        let end = cell.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (digits, rest) = cell.split_at(end.unwrap_or(cell.len()));
        if let Ok(value) = cell.parse()
            && is_amount(value)
        {
            return Ok(Amount::new(value, scale));
        }

        let rest = rest.trim_start();
        let (factor, rest) = match rest.split_at_checked(1) {
            Some(("k" | "K", rest)) => (1e3, rest),
            Some(("M", rest)) => (1e6, rest),
            _ => (1.0, rest),
        };
        let scale = match rest.trim_start() {
            "" => scale,
            "%" => Scale::Percent,
            "/s" | "req/s" | "ops/s" | "rps" | "qps" | "rd/s" => Scale::Per(1.0),
            _ => return Err(invalid()),
        };

        let value = digits.parse::<f64>().map_err(|_| invalid())? * factor;
        if !is_amount(value) {
            return Err(invalid());
        }
        Ok(Amount::new(value, scale))
    }
}
