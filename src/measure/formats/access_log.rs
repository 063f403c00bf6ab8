//! Parses nginx (`ngx_http_log_module`) and Apache (`mod_log_config`) access logs in the common or
//! combined format.
//!
//! Neither format includes latency, so operators append it as a custom field. The parser has to
//! infer that field's position and unit: 14 ms is `0.014` in nginx but `14000` in Apache.

use std::net::IpAddr;

use edgelag_model::workload::AccessLine;

use crate::measurements::{Measurements, Operation};
use crate::outcome::{CacheStatus, Outcome};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::{MICROSECOND, SECOND, duration, parse_amount};
use crate::text::table::words;
use crate::text::{SkipReason, excerpt, read_lines, sample_lines};

pub(super) const FORMAT: Format = Format {
    name: "access log",
    recognizes: |text| sample_lines(text).any(|line| Line::parse(line).is_ok()),
    read: |input| Ok(read(input)),
};

fn read(input: &Input) -> ParsedFile {
    let latency_field = LatencyField::detect(input.text);
    let mut requests = RequestLog::new(LogOrigin::Server);

    let lines = read_lines(input.text, |text| {
        let line = Line::parse(text)?;
        let custom_fields = line.custom_fields();
        let operation = Operation::from_name(line.method);

        requests.add(Request {
            location_name: Some(line.client),
            key: line.path,
            bytes: line.bytes,
            latency: latency_field
                .as_ref()
                .and_then(|field| field.extract(&custom_fields)),
            cache: custom_fields
                .iter()
                .find_map(|field| CacheStatus::parse(field.value)),
            ..Request::new(line.timestamp, operation, Outcome::from_status(line.status))
        });
        Ok(())
    });

    let mut measurements = Measurements::default();
    match latency_field {
        Some(field) => field.explain(&mut measurements),
        None => measurements.add_note(
            "this log has no times; add `$upstream_response_time` (nginx) or `%D` (Apache) to its \
             format",
        ),
    }
    ParsedFile::new(lines, measurements).with_requests(requests)
}

/// A log entry, such as:
///
/// `192.0.2.1 - - [21/Dec/2026:08:40:09 +0530] "GET /a HTTP/1.1" 200 512 "-" "curl" 0.014`
struct Line<'l> {
    client: &'l str,
    /// Unix time in seconds.
    timestamp: f64,
    method: &'l str,
    path: Option<&'l str>,
    status: u16,
    bytes: Option<f64>,
    /// The unparsed custom fields at the end of the line.
    rest: &'l str,
}

/// A custom log field, either bare (`0.014`) or named (`urt="0.014"`).
struct Field<'l> {
    name: Option<&'l str>,
    value: &'l str,
}

impl Field<'_> {
    /// Returns whether the field's name rules it out as a latency, as in `request_length`.
    fn has_non_latency_name(&self) -> bool {
        const KEYWORDS: [&str; 8] = ["length", "bytes", "size", "port", "id", "pid", "ttl", "age"];

        words(self.name.unwrap_or_default()).any(|word| {
            KEYWORDS
                .iter()
                .any(|keyword| word.eq_ignore_ascii_case(keyword))
        })
    }
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, SkipReason> {
        let wrong_format = || SkipReason::unreadable("the line is not in access log format");
        let line = AccessLine::split(line).ok_or_else(wrong_format)?;
        let (status, rest) = line.response.split_once(' ').ok_or_else(wrong_format)?;
        let (bytes, rest) = rest.split_once(' ').unwrap_or((rest, ""));

        Ok(Line {
            client: client_address(line.sender),
            timestamp: line
                .seconds()
                .ok_or_else(|| SkipReason::invalid(line.date, "a date"))?
                as f64,
            method: line.method,
            path: line.path,
            status: status
                .parse()
                .map_err(|_| SkipReason::invalid(status, "a status"))?,
            bytes: match bytes {
                "-" => None,
                _ => Some(parse_amount(bytes)?),
            },
            rest: skip_user_agent(rest),
        })
    }

    /// Parses the trailing custom fields and returns them in reverse order.
    fn custom_fields(&self) -> Vec<Field<'l>> {
        let mut fields = Vec::new();
        let mut rest = self.rest.trim();
        while !rest.is_empty() {
            let start = last_field_start(rest);
            let text = &rest[start..];
            let (name, value) = match text.split_once('=') {
                Some((name, value)) => (Some(name), value),
                None => (None, text),
            };

            let value = value.trim_matches('"');
            fields.push(Field { name, value });
            rest = rest[..start].trim_end();
        }
        fields
    }
}

/// Extracts the client's IP address, which may follow a virtual host name. Falls back to the first
/// word.
fn client_address(sender: &str) -> &str {
    let mut words = sender.split(' ');
    let address = words.clone().find(|word| word.parse::<IpAddr>().is_ok());
    address.or(words.next()).unwrap_or_default()
}

/// Skips the combined format's quoted referrer and user agent. The common format has neither, so
/// its text is returned unchanged.
fn skip_user_agent(text: &str) -> &str {
    let Some(quoted) = text.strip_prefix('"') else {
        return text;
    };
    let Some((_referrer, rest)) = quoted.split_once("\" \"") else {
        return text;
    };
    // Find the closing quote, ignoring any that Apache escaped inside the user agent.
    let end = rest
        .match_indices('"')
        .map(|(index, _)| index)
        .find(|&index| !rest[..index].ends_with('\\'));
    end.map_or("", |end| &rest[end + 1..])
}

/// Returns the byte offset of the last space-separated field. A list of per-attempt values, such as
/// `0.1, 0.2 : 0.3`, counts as one field.
fn last_field_start(text: &str) -> usize {
    for (index, _) in text.rmatch_indices(' ') {
        let before = &text[..index];
        let after = &text[index + 1..];
        if !before.ends_with(',') && !before.ends_with(" :") && !after.starts_with(": ") {
            return index + 1;
        }
    }
    0
}

#[derive(Clone, Copy, PartialEq)]
enum TimeUnit {
    /// Seconds with three decimal places, as logged by nginx.
    Seconds,
    /// A duration with a unit suffix (`12ms`), as logged by Traefik.
    Suffixed,
    /// Integer microseconds, as logged by Apache. These are easily confused with a size, port, or
    /// counter.
    Microseconds,
}

impl TimeUnit {
    /// All units, from least to most ambiguous.
    const ALL: [TimeUnit; 3] = [
        TimeUnit::Seconds,
        TimeUnit::Suffixed,
        TimeUnit::Microseconds,
    ];

    fn name(self) -> &'static str {
        match self {
            TimeUnit::Seconds => "seconds",
            TimeUnit::Suffixed => "its own unit",
            TimeUnit::Microseconds => "microseconds",
        }
    }

    /// Parses a latency into nanoseconds, summed over all attempts. Returns `None` if `value` isn't
    /// a plausible duration in this unit.
    fn parse(self, value: &str) -> Option<f64> {
        /// Values over one day are assumed to be timestamps, such as `$msec`.
        const MAX_NANOS: f64 = 86_400.0 * SECOND;

        let mut sum = 0.0;
        for attempt in value.split([',', ':']).map(str::trim) {
            let decimals = attempt.split_once('.').map(|(_, digits)| digits.len());
            sum += match (self, decimals) {
                (TimeUnit::Seconds, Some(3..)) => parse_amount(attempt).ok()? * SECOND,
                (TimeUnit::Suffixed, _) if attempt.ends_with('s') => {
                    duration(attempt, SECOND).ok()?
                }
                (TimeUnit::Microseconds, None) => parse_amount(attempt).ok()? * MICROSECOND,
                _ => return None,
            };
        }
        (sum <= MAX_NANOS).then_some(sum)
    }
}

/// The custom field that holds the request latency.
struct LatencyField {
    /// Zero-based field index, counting from the end of the line.
    position: usize,
    unit: TimeUnit,
    example: String,
}

impl LatencyField {
    const MAX_POSITIONS: usize = 16;
    /// Conventional field names in order of preference: upstream latency, then total request
    /// latency.
    const NAMES: [&str; 4] = ["urt", "upstream_response_time", "rt", "request_time"];

    /// Infers the latency field from a sample of log lines.
    ///
    /// Among the fields that look like durations, one with a conventional name wins. Otherwise, the
    /// least ambiguous unit wins, and ties go to the last field, which is usually the upstream
    /// latency.
    fn detect(text: &str) -> Option<LatencyField> {
        const SAMPLED_LINES: usize = 2000;

        // Sample the whole file. It could start with a long run of cache hits, which have no
        // upstream latency.
        let step = text.lines().count() / SAMPLED_LINES + 1;
        let lines = text.lines().step_by(step);
        let sample: Vec<Vec<Field>> = lines
            .filter_map(|line| Some(Line::parse(line).ok()?.custom_fields()))
            .collect();

        let mut candidates = Vec::new();
        for unit in TimeUnit::ALL {
            for position in 0..LatencyField::MAX_POSITIONS {
                let fields = sample.iter().filter_map(|fields| fields.get(position));
                if let Some(example) = find_latency_example(fields, unit) {
                    candidates.push((position, unit, example));
                }
            }
        }

        let (position, unit, example) = candidates.into_iter().min_by_key(|(_, _, example)| {
            let rank = LatencyField::NAMES
                .iter()
                .position(|&name| example.name == Some(name));
            rank.unwrap_or(usize::MAX)
        })?;
        let example = match example.name {
            Some(name) => format!("{name}={}", example.value),
            None => example.value.to_owned(),
        };
        Some(LatencyField {
            position,
            unit,
            example: excerpt(&example),
        })
    }

    fn explain(&self, measurements: &mut Measurements) {
        measurements.add_note(format!(
            "times are taken from the field like `{}`, in {}; they exclude the round trip to the \
             client",
            self.example,
            self.unit.name()
        ));
        if self.unit == TimeUnit::Microseconds {
            measurements.warn(format!(
                "the times are a guess: field {} from the end of each line is read as \
                 microseconds (Apache's `%D`). If it is a size, a port or a counter, they are \
                 wrong",
                self.position + 1
            ));
        }
    }

    fn extract(&self, fields: &[Field]) -> Option<f64> {
        self.unit.parse(fields.get(self.position)?.value)
    }
}

/// Returns an example latency from one column of fields, provided that most non-missing values
/// parse as durations in `unit`.
fn find_latency_example<'f, 'l>(
    fields: impl Iterator<Item = &'f Field<'l>>,
    unit: TimeUnit,
) -> Option<&'f Field<'l>> {
    /// An integer column counts as microseconds only if at least one value reaches this duration.
    /// Otherwise, the column likely holds status codes or whole seconds (`%T`), which are too
    /// coarse to use.
    const MIN_LONGEST_NANOS: f64 = 600.0 * MICROSECOND;

    let mut example = None;
    let mut matches = 0;
    let mut mismatches = 0;
    for field in fields.filter(|field| field.value != "-") {
        let nanos = match unit.parse(field.value) {
            Some(nanos) if !field.has_non_latency_name() => nanos,
            _ => {
                mismatches += 1;
                continue;
            }
        };
        matches += 1;

        let is_convincing = unit != TimeUnit::Microseconds || nanos >= MIN_LONGEST_NANOS;
        if is_convincing && example.is_none() {
            example = Some(field);
        }
    }

    if matches > mismatches { example } else { None }
}
