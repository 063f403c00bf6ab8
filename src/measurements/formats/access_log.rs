//! Access logs of nginx (`ngx_http_log_module`) and Apache (`mod_log_config`).

use std::net::IpAddr;

use jiff::Timestamp;

use crate::{Input, Kind, Measured, Observation, Request, Requests};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let all = || input.text.lines().filter_map(request);
    // The last of the user's fields with a time usually is that of the upstream server. nginx
    // writes seconds with three decimals, Apache whole microseconds. If all are small, they are
    // seconds, which say nothing.
    let has_time = |at: usize, is_time: fn(&str, f64) -> bool| {
        let mut own = all().take(1000).map(|(_, own)| own);
        own.any(|own| {
            own.rsplit(' ')
                .nth(at)
                .is_some_and(|text| nanos_of(text).is_some_and(|time| is_time(text, time)))
        })
    };
    let column = (0..9).find(|&at| has_time(at, |text, _| text.contains('.')));
    let column = column.or_else(|| (0..9).find(|&at| has_time(at, |_, time| time > 60e3)));
    let (mut requests, mut hits, mut reads) = (Requests::default(), 0.0, 0.0);
    for (request, own) in all() {
        if let Some(is_hit) = own
            .split(' ')
            .find_map(is_hit)
            .filter(|_| request.operation == "GET")
        {
            (hits, reads) = (hits + f64::from(u8::from(is_hit)), reads + 1.0);
        }
        let time = request
            .time
            .and(column)
            .and_then(|at| nanos_of(own.rsplit(' ').nth(at)?));
        requests.add(&Request { time, ..request });
    }
    let mut measured = requests.measured(Kind::Service);
    let seconds = measured.traffic.first()?.seconds;
    if reads > 0.0 {
        measured.note(format!(
            "a cache answered {:.1} % of the reads",
            hits / reads * 100.0
        ));
        measured
            .others
            .push(Observation::share("hit_ratio", "", hits / reads, reads));
        measured.others.push(Observation::share(
            "origin_requests",
            "",
            (reads - hits) / seconds,
            reads,
        ));
    }
    measured.note(if measured.times.is_empty() {
        "this log has no times; add `$upstream_response_time` (nginx) or `%D` (Apache) to its \
         format"
    } else {
        "the times are those of the server: the round trip to the client is not in them"
    });
    Some(measured)
}

/// A request, with a time of 0 if it was answered without an error, and the user's own fields after
/// the user agent.
fn request(line: &str) -> Option<(Request<'_>, String)> {
    let (client, rest) = line.split_once(" [")?;
    let (date, rest) = rest.split_once("] \"")?;
    let (request, rest) = rest.split_once("\" ")?;
    let mut words = request.split(' ');
    let (operation, key) = (words.next()?, words.next().unwrap_or_default());
    let mut fields = rest.splitn(3, ' ');
    let is_error = fields.next()? >= "400";
    let bytes = fields
        .next()
        .and_then(|bytes| bytes.parse().ok())
        .filter(|_| !is_error);
    let own = fields.next().unwrap_or_default();
    let own = if own.starts_with('"') {
        own.splitn(5, '"').nth(4).unwrap_or_default()
    } else {
        own
    };
    // The name of a virtual host can stand before the address.
    let place = client
        .split(' ')
        .find(|word| word.parse::<IpAddr>().is_ok())
        .unwrap_or(client);
    let time = (!is_error).then_some(0.0);
    // Several tries are separated by commas.
    Some((
        Request {
            at: seconds(date)?,
            place,
            operation,
            key,
            bytes,
            time,
        },
        own.trim().replace(", ", ","),
    ))
}

/// The value of a field such as `urt="0.014"`.
fn value(field: &str) -> &str {
    field
        .rsplit('=')
        .next()
        .unwrap_or_default()
        .trim_matches('"')
}

/// The sum of the times of all tries in nanoseconds.
fn nanos_of(field: &str) -> Option<f64> {
    let nanos =
        |time: &str| Some(time.parse::<f64>().ok()? * if time.contains('.') { 1e9 } else { 1e3 });
    value(field).split(',').map(nanos).sum()
}

/// Whether a cache answered at once, if this is a `$upstream_cache_status` of nginx.
fn is_hit(field: &str) -> Option<bool> {
    match value(field) {
        "HIT" | "STALE" | "UPDATING" => Some(true),
        "MISS" | "EXPIRED" | "REVALIDATED" | "BYPASS" => Some(false),
        _ => None,
    }
}

/// Seconds since 1970 of a date such as `21/Dec/2026:08:40:09 +0530`.
fn seconds(date: &str) -> Option<f64> {
    let timestamp = Timestamp::strptime("%d/%b/%Y:%H:%M:%S %z", date).ok()?;
    let seconds = u64::try_from(timestamp.as_second()).ok()?;
    Some(seconds as f64)
}
