//! Infers what each dashboard column contains from its free-form header.
//!
//! A header matches only if the parser recognizes every word in it. Skipping unknown words could
//! misread `p99_9_ms` as p99, or `queue_p99` as request latency.

use itertools::Itertools;

use edgelag_base::dist::PercentileKey;

use super::windows::DashboardMetric;
use crate::measurements::Operation;
use crate::text::SkipReason;
use crate::text::number::{MICROSECOND, MILLISECOND, SECOND, is_amount};
use crate::text::table::words;

/// The kind of data in a column.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Column {
    Location,
    Operation,
    /// The server or process that reported the row, when several split the traffic.
    Instance,
    /// The row's timestamp.
    Date,
    Requests(CountUnit),
    /// A latency statistic. `unit` is the header's time unit in nanoseconds, if any, and applies to
    /// cells without their own unit. `operation` is set if the header names one, as in `GET p99`.
    Latency {
        metric: DashboardMetric,
        operation: Option<Operation>,
        unit: Option<f64>,
    },
    /// A subset of the row's requests, such as cache hits.
    Subset(DashboardMetric, CountUnit),
    Unknown,
}

/// How a column or cell expresses request volume.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum CountUnit {
    Count,
    /// A rate, with its period in seconds. `Per(60.0)` means requests per minute.
    Per(f64),
    Fraction,
    Percent,
}

impl Column {
    /// Classifies a column by its header, which must be lowercase.
    pub(super) fn from_header(name: &str) -> Column {
        let name = restore_decimal_points(name)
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
            _ => Column::parse_latency(&words)
                .or_else(|| Column::parse_requests(&words))
                .unwrap_or(Column::Unknown),
        }
    }

    /// Parses a latency header such as `GET latency p99 (ms)`. The header must name exactly one
    /// statistic, at most one operation, and at most one unit.
    fn parse_latency(words: &[&str]) -> Option<Column> {
        const FILLER_WORDS: [&str; 8] = [
            "latency",
            "time",
            "duration",
            "request",
            "response",
            "elapsed",
            "percentile",
            "quantile",
        ];

        let mut metrics = Vec::new();
        let mut operations = Vec::new();
        let mut units = Vec::new();
        for word in words.iter().filter(|word| !FILLER_WORDS.contains(word)) {
            if let Some(metric) = parse_statistic(word) {
                metrics.push(metric);
            } else if let Some(unit) = parse_time_unit(word) {
                units.push(unit);
            } else {
                match Operation::from_name(word.trim_end_matches('s')) {
                    Operation::Any => return None,
                    operation => operations.push(operation),
                }
            }
        }

        Some(Column::Latency {
            metric: metrics.into_iter().exactly_one().ok()?,
            operation: operations.into_iter().at_most_one().ok()?,
            unit: units.into_iter().at_most_one().ok()?,
        })
    }

    /// Parses a request volume header such as `cache hit ratio (%)` or `requests/min`. The header
    /// may start with a request subset (hits, stale reads, errors, or origin requests) and may end
    /// with a unit.
    fn parse_requests(words: &[&str]) -> Option<Column> {
        let (subset, rest) = match words {
            ["cache", "hit" | "hits", rest @ ..] | ["hit" | "hits", rest @ ..] => {
                (Some(DashboardMetric::HitRatio), rest)
            }
            ["stale", rest @ ..] => (Some(DashboardMetric::StaleRate), rest),
            [
                "error" | "errors" | "failed" | "failure" | "failures",
                rest @ ..,
            ] => (Some(DashboardMetric::ErrorRate), rest),
            ["origin", rest @ ..] => (Some(DashboardMetric::OriginRequests), rest),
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

        let allows_fraction =
            subset.is_some_and(|subset| subset != DashboardMetric::OriginRequests);
        let scale = match rest {
            [] | ["count" | "n"] => CountUnit::Count,
            ["rate" | "ratio" | "share" | "fraction"] if allows_fraction => CountUnit::Fraction,
            ["rate" | "ratio" | "share", "percent" | "pct"] | ["percent" | "pct"]
                if allows_fraction =>
            {
                CountUnit::Percent
            }
            ["rate" | "rps" | "qps"] | ["per", "s" | "sec" | "second"] => CountUnit::Per(1.0),
            ["rpm"] | ["per", "min" | "minute"] => CountUnit::Per(60.0),
            ["per", "h" | "hour"] => CountUnit::Per(3_600.0),
            ["per", "day"] => CountUnit::Per(86_400.0),
            _ => return None,
        };
        Some(subset.map_or(Column::Requests(scale), |subset| {
            Column::Subset(subset, scale)
        }))
    }

    /// Returns whether both columns report the same quantity, ignoring units. Date and instance
    /// columns never conflict.
    pub(super) fn conflicts_with(self, other: Column) -> bool {
        let without_unit = |column| match column {
            Column::Latency {
                metric, operation, ..
            } => Column::Latency {
                metric,
                operation,
                unit: None,
            },
            Column::Subset(metric, _) => Column::Subset(metric, CountUnit::Count),
            Column::Requests(_) => Column::Requests(CountUnit::Count),
            _ => column,
        };
        without_unit(self) == without_unit(other)
            && !matches!(self, Column::Date | Column::Instance)
    }

    pub(super) fn is_metric(self) -> bool {
        matches!(self, Column::Latency { .. } | Column::Subset(..))
    }
}

/// Replaces each underscore between two digits with a decimal point. Many tools disallow dots in
/// names and spell p99.9 as `p99_9`.
fn restore_decimal_points(name: &str) -> String {
    let mut restored = name.to_owned();
    for (index, _) in name.match_indices('_') {
        let is_digit = |c: char| c.is_ascii_digit();
        if name[..index].ends_with(is_digit) && name[index + 1..].starts_with(is_digit) {
            restored.replace_range(index..=index, ".");
        }
    }
    restored
}

/// Parses a time unit such as `ms` and returns its length in nanoseconds.
fn parse_time_unit(word: &str) -> Option<f64> {
    Some(match word {
        "s" | "sec" | "secs" | "seconds" => SECOND,
        "ms" | "msec" | "millis" | "milliseconds" => MILLISECOND,
        // Accept both the micro sign (U+00B5) and the Greek letter mu (U+03BC).
        "us" | "µs" | "μs" | "usec" | "micros" | "microseconds" => MICROSECOND,
        "ns" | "nanos" | "nanoseconds" => 1.0,
        _ => return None,
    })
}

/// Parses a latency statistic such as `p99`, `99th`, `median`, `avg`, or the Prometheus quantile
/// label `0.99`.
fn parse_statistic(word: &str) -> Option<DashboardMetric> {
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
        PercentileKey::At(q) => DashboardMetric::percentile(q),
        PercentileKey::Mean => DashboardMetric::Mean,
    })
}

/// A request volume parsed from a cell such as `8 req/s`, `1.2K`, `97%`, or `1e3`.
#[derive(Clone, Copy)]
pub(super) enum RequestAmount {
    Count(f64),
    PerSecond(f64),
    Fraction(f64),
}

impl RequestAmount {
    fn new(value: f64, scale: CountUnit) -> RequestAmount {
        match scale {
            CountUnit::Count => RequestAmount::Count(value),
            CountUnit::Per(seconds) => RequestAmount::PerSecond(value / seconds),
            CountUnit::Fraction => RequestAmount::Fraction(value),
            CountUnit::Percent => RequestAmount::Fraction(value / 100.0),
        }
    }

    /// Parses a cell, falling back to the column's `scale` if the cell has no unit. The cell must
    /// already be normalized: `.` as the decimal mark and no thousands separators.
    pub(super) fn parse(cell: &str, scale: CountUnit) -> Result<RequestAmount, SkipReason> {
        let invalid = || SkipReason::invalid(cell, "a number");
        let end = cell.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (digits, rest) = cell.split_at(end.unwrap_or(cell.len()));
        if let Ok(value) = cell.parse()
            && is_amount(value)
        {
            return Ok(RequestAmount::new(value, scale));
        }

        let rest = rest.trim_start();
        let (factor, rest) = match rest.split_at_checked(1) {
            Some(("k" | "K", rest)) => (1e3, rest),
            Some(("M", rest)) => (1e6, rest),
            _ => (1.0, rest),
        };
        let scale = match rest.trim_start() {
            "" => scale,
            "%" => CountUnit::Percent,
            "/s" | "req/s" | "ops/s" | "rps" | "qps" | "rd/s" => CountUnit::Per(1.0),
            _ => return Err(invalid()),
        };

        let value = digits.parse::<f64>().map_err(|_| invalid())? * factor;
        if !is_amount(value) {
            return Err(invalid());
        }
        Ok(RequestAmount::new(value, scale))
    }
}
