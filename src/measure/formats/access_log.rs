//! Access logs of nginx (`ngx_http_log_module`) and Apache (`mod_log_config`): the common or the
//! combined format, followed by fields of the user's own.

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

/// `192.0.2.1 - - [21/Dec/2026:08:40:09 +0530] "GET /a HTTP/1.1" 200 512 "-" "curl" 0.014`
struct Line<'l> {
    client: &'l str,
    /// Seconds since 1970.
    timestamp: f64,
    method: &'l str,
    path: Option<&'l str>,
    status: u16,
    bytes: Option<f64>,
    /// What follows the user agent.
    rest: &'l str,
}

/// A field of the user's own: `0.014`, or `urt="0.014"`.
struct Field<'l> {
    name: Option<&'l str>,
    value: &'l str,
}

impl Field<'_> {
    /// Whether its name says that it is not the time of the request.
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

    /// The fields after the user agent, the last one first.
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

/// The name of a virtual host can stand before the address.
fn client_address(sender: &str) -> &str {
    let mut words = sender.split(' ');
    let address = words.clone().find(|word| word.parse::<IpAddr>().is_ok());
    address.or(words.next()).unwrap_or_default()
}

/// The combined format has the referrer and the user agent in quotes; the common one has neither.
fn skip_user_agent(text: &str) -> &str {
    let Some(quoted) = text.strip_prefix('"') else {
        return text;
    };
    let Some((_referrer, rest)) = quoted.split_once("\" \"") else {
        return text;
    };
    // Apache escapes quotes in the user agent.
    let end = rest
        .match_indices('"')
        .map(|(index, _)| index)
        .find(|&index| !rest[..index].ends_with('\\'));
    end.map_or("", |end| &rest[end + 1..])
}

/// Spaces separate fields, but not the values of several tries: `0.1, 0.2 : 0.3`.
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
    /// nginx writes seconds with three decimals.
    Seconds,
    /// Traefik writes the unit after each time: `12ms`.
    Suffixed,
    /// Apache writes whole microseconds, which look like any size, port or counter.
    Microseconds,
}

impl TimeUnit {
    /// Those that are least likely to be anything else come first.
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

    /// The nanoseconds of all tries of a request; `None` if the value is no time in this unit.
    fn parse(self, value: &str) -> Option<f64> {
        /// Greater values are dates, such as `$msec`.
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

/// Which of the user's fields has the time of a request.
struct LatencyField {
    /// Counted from the end of the line.
    position: usize,
    unit: TimeUnit,
    example: String,
}

impl LatencyField {
    const MAX_POSITIONS: usize = 16;
    /// Usual names of the time of the upstream server, and then of the whole request.
    const NAMES: [&str; 4] = ["urt", "upstream_response_time", "rt", "request_time"];

    /// A field with a usual name; otherwise the last one that looks like a time, which usually is
    /// that of the upstream server.
    fn detect(text: &str) -> Option<LatencyField> {
        const SAMPLED_LINES: usize = 2000;

        // The first lines alone could all be hits of a cache, which have no upstream time.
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

/// A time among the fields at one position, if most of those with a value are times.
fn find_latency_example<'f, 'l>(
    fields: impl Iterator<Item = &'f Field<'l>>,
    unit: TimeUnit,
) -> Option<&'f Field<'l>> {
    /// Whole numbers that are all smaller are seconds (`%T`), which say nothing, or codes.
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
