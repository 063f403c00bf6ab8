//! Access logs of nginx (`ngx_http_log_module`) and Apache (`mod_log_config`): the common or the
//! combined format, followed by fields of the user's own.

use std::net::IpAddr;

use edgelag_model::workload::AccessLine;

use crate::measured::{Measured, Operation};
use crate::outcome::{CacheStatus, Outcome};
use crate::reading::{Format, Input, Reading};
use crate::request_log::{Recorder, Request, RequestLog};
use crate::text::number::{MICROSECOND, SECOND, amount, duration};
use crate::text::table::words;
use crate::text::{Skip, excerpt, read_lines, sample_of_lines};

pub(super) const FORMAT: Format = Format {
    name: "access log",
    recognizes: |text| sample_of_lines(text).any(|line| Line::parse(line).is_ok()),
    read: |input| Ok(read(input)),
};

fn read(input: &Input) -> Reading {
    let time_field = TimeField::find(input.text);
    let mut requests = RequestLog::new(Recorder::Server);

    let lines = read_lines(input.text, |text| {
        let line = Line::parse(text)?;
        let own_fields = line.own_fields();
        let operation = Operation::named(line.method);

        requests.add(Request {
            location_name: Some(line.client),
            key: line.path,
            bytes: line.bytes,
            time: time_field.as_ref().and_then(|field| field.of(&own_fields)),
            cache: own_fields
                .iter()
                .find_map(|field| CacheStatus::named(field.value)),
            ..Request::new(line.at, operation, Outcome::from_status(line.status))
        });
        Ok(())
    });

    let mut measured = Measured::default();
    match time_field {
        Some(field) => field.explain(&mut measured),
        None => measured.note(
            "this log has no times; add `$upstream_response_time` (nginx) or `%D` (Apache) to its \
             format",
        ),
    }
    Reading::new(lines, measured).with_requests(requests)
}

/// `192.0.2.1 - - [21/Dec/2026:08:40:09 +0530] "GET /a HTTP/1.1" 200 512 "-" "curl" 0.014`
struct Line<'l> {
    client: &'l str,
    /// Seconds since 1970.
    at: f64,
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
    fn is_named_otherwise(&self) -> bool {
        const OTHERS: [&str; 8] = ["length", "bytes", "size", "port", "id", "pid", "ttl", "age"];

        words(self.name.unwrap_or_default())
            .any(|word| OTHERS.iter().any(|other| word.eq_ignore_ascii_case(other)))
    }
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, Skip> {
        let other_format = || Skip::unreadable("the line is not in access log format");
        let line = AccessLine::split(line).ok_or_else(other_format)?;
        let (status, rest) = line.response.split_once(' ').ok_or_else(other_format)?;
        let (bytes, rest) = rest.split_once(' ').unwrap_or((rest, ""));

        Ok(Line {
            client: client_among(line.sender),
            at: line
                .seconds()
                .ok_or_else(|| Skip::invalid(line.date, "a date"))? as f64,
            method: line.method,
            path: line.path,
            status: status
                .parse()
                .map_err(|_| Skip::invalid(status, "a status"))?,
            bytes: match bytes {
                "-" => None,
                _ => Some(amount(bytes)?),
            },
            rest: after_user_agent(rest),
        })
    }

    /// The fields after the user agent, the last one first.
    fn own_fields(&self) -> Vec<Field<'l>> {
        let mut fields = Vec::new();
        let mut rest = self.rest.trim();
        while !rest.is_empty() {
            let start = start_of_last_field(rest);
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
fn client_among(sender: &str) -> &str {
    let mut words = sender.split(' ');
    let address = words.clone().find(|word| word.parse::<IpAddr>().is_ok());
    address.or(words.next()).unwrap_or_default()
}

/// The combined format has the referrer and the user agent in quotes; the common one has neither.
fn after_user_agent(text: &str) -> &str {
    let Some(quoted) = text.strip_prefix('"') else {
        return text;
    };
    let Some((_referrer, rest)) = quoted.split_once("\" \"") else {
        return text;
    };
    // Apache escapes quotes in the user agent.
    let end = rest
        .match_indices('"')
        .map(|(at, _)| at)
        .find(|&at| !rest[..at].ends_with('\\'));
    end.map_or("", |end| &rest[end + 1..])
}

/// Spaces separate fields, but not the values of several tries: `0.1, 0.2 : 0.3`.
fn start_of_last_field(text: &str) -> usize {
    for (at, _) in text.rmatch_indices(' ') {
        let before = &text[..at];
        let after = &text[at + 1..];
        if !before.ends_with(',') && !before.ends_with(" :") && !after.starts_with(": ") {
            return at + 1;
        }
    }
    0
}

#[derive(Clone, Copy, PartialEq)]
enum TimeUnit {
    /// nginx writes seconds with three decimals.
    Seconds,
    /// Traefik writes the unit after each time: `12ms`.
    Written,
    /// Apache writes whole microseconds, which look like any size, port or counter.
    Microseconds,
}

impl TimeUnit {
    /// Those that are least likely to be anything else come first.
    const ALL: [TimeUnit; 3] = [TimeUnit::Seconds, TimeUnit::Written, TimeUnit::Microseconds];

    fn name(self) -> &'static str {
        match self {
            TimeUnit::Seconds => "seconds",
            TimeUnit::Written => "its own unit",
            TimeUnit::Microseconds => "microseconds",
        }
    }

    /// The nanoseconds of all tries of a request; `None` if the value is no time in this unit.
    fn parse(self, value: &str) -> Option<f64> {
        /// Greater values are dates, such as `$msec`.
        const MAX_NANOS: f64 = 86_400.0 * SECOND;

        let mut sum = 0.0;
        for one_try in value.split([',', ':']).map(str::trim) {
            let decimals = one_try.split_once('.').map(|(_, digits)| digits.len());
            sum += match (self, decimals) {
                (TimeUnit::Seconds, Some(3..)) => amount(one_try).ok()? * SECOND,
                (TimeUnit::Written, _) if one_try.ends_with('s') => {
                    duration(one_try, SECOND).ok()?
                }
                (TimeUnit::Microseconds, None) => amount(one_try).ok()? * MICROSECOND,
                _ => return None,
            };
        }
        (sum <= MAX_NANOS).then_some(sum)
    }
}

/// Which of the user's fields has the time of a request.
struct TimeField {
    /// Counted from the end of the line.
    position: usize,
    unit: TimeUnit,
    example: String,
}

impl TimeField {
    const MAX_POSITIONS: usize = 16;
    /// Usual names of the time of the upstream server, and then of the whole request.
    const NAMES: [&str; 4] = ["urt", "upstream_response_time", "rt", "request_time"];

    /// A field with a usual name; otherwise the last one that looks like a time, which usually is
    /// that of the upstream server.
    fn find(text: &str) -> Option<TimeField> {
        const SAMPLED_LINES: usize = 2000;

        // The first lines alone could all be hits of a cache, which have no upstream time.
        let step = text.lines().count() / SAMPLED_LINES + 1;
        let lines = text.lines().step_by(step);
        let sample: Vec<Vec<Field>> = lines
            .filter_map(|line| Some(Line::parse(line).ok()?.own_fields()))
            .collect();

        let mut candidates = Vec::new();
        for unit in TimeUnit::ALL {
            for position in 0..TimeField::MAX_POSITIONS {
                let fields = sample.iter().filter_map(|fields| fields.get(position));
                if let Some(example) = example_of_time(fields, unit) {
                    candidates.push((position, unit, example));
                }
            }
        }

        let (position, unit, example) = candidates.into_iter().min_by_key(|(_, _, example)| {
            let rank = TimeField::NAMES
                .iter()
                .position(|&name| example.name == Some(name));
            rank.unwrap_or(usize::MAX)
        })?;
        let example = match example.name {
            Some(name) => format!("{name}={}", example.value),
            None => example.value.to_owned(),
        };
        Some(TimeField {
            position,
            unit,
            example: excerpt(&example),
        })
    }

    fn explain(&self, measured: &mut Measured) {
        measured.note(format!(
            "times are taken from the field like `{}`, in {}; they exclude the round trip to the \
             client",
            self.example,
            self.unit.name()
        ));
        if self.unit == TimeUnit::Microseconds {
            measured.warn(format!(
                "the times are a guess: field {} from the end of each line is read as \
                 microseconds (Apache's `%D`). If it is a size, a port or a counter, they are \
                 wrong",
                self.position + 1
            ));
        }
    }

    fn of(&self, fields: &[Field]) -> Option<f64> {
        self.unit.parse(fields.get(self.position)?.value)
    }
}

/// A time among the fields at one position, if most of those with a value are times.
fn example_of_time<'f, 'l>(
    fields: impl Iterator<Item = &'f Field<'l>>,
    unit: TimeUnit,
) -> Option<&'f Field<'l>> {
    /// Whole numbers that are all smaller are seconds (`%T`), which say nothing, or codes.
    const MIN_LONGEST_NANOS: f64 = 600.0 * MICROSECOND;

    let mut example = None;
    let mut times = 0;
    let mut others = 0;
    for field in fields.filter(|field| field.value != "-") {
        let nanos = match unit.parse(field.value) {
            Some(nanos) if !field.is_named_otherwise() => nanos,
            _ => {
                others += 1;
                continue;
            }
        };
        times += 1;

        let is_convincing = unit != TimeUnit::Microseconds || nanos >= MIN_LONGEST_NANOS;
        if is_convincing && example.is_none() {
            example = Some(field);
        }
    }

    if times > others { example } else { None }
}
