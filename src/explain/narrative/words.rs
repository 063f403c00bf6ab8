//! Shared phrases and formatting helpers for narratives.

use edgelag_base::{Duration, Failure, Time};
use edgelag_report::text::numbers::exact_time;
use edgelag_scenario::text::escape;
use edgelag_sim::Record;

const NOT_FOUND: &str = "\"not found\"";

/// Describes a stale read's result as a noun phrase: "the old value" or "not found".
pub(super) fn old_value(read: &Record) -> &'static str {
    if read.version().is_absent() {
        NOT_FOUND
    } else {
        "the old value"
    }
}

pub(super) fn old_label(read: &Record) -> &'static str {
    old_value(read).trim_start_matches("the ")
}

pub(super) fn new_label(write: &Record) -> &'static str {
    if write.version().is_absent() {
        "deleted"
    } else {
        "new value"
    }
}

/// Appends `key`, if any, to a lane name to disambiguate lanes in a two-key narrative.
pub(super) fn with_key(lane: &str, key: Option<&str>) -> String {
    key.map_or_else(|| lane.to_owned(), |key| format!("{lane} ({key})"))
}

/// Escapes and truncates a key for display, since trace keys can be arbitrarily long.
pub(super) fn truncate_key(key: &str) -> String {
    const MAX_CHARS: usize = 60;

    match key.char_indices().nth(MAX_CHARS) {
        Some((end, _)) => format!("{}…", escape(&key[..end])),
        None => escape(key),
    }
}

/// Describes a failure as a clause for use in a larger sentence.
pub(crate) const fn failure_reason(failure: Failure) -> &'static str {
    match failure {
        Failure::Throttled => "it hit a rate limit",
        Failure::Overloaded => "the server queue was full",
        Failure::Unavailable => "too few replicas were available",
        Failure::StoreError => "the store returned an error",
        Failure::Conflict => "another write had changed the value",
        Failure::TimedOut => "the request timed out",
    }
}

/// Formats a simulated time in seconds with millisecond precision.
pub(crate) fn format_time(time: Time) -> String {
    // Round half up. `div_euclid` keeps this correct for negative times.
    let millis = time
        .signed_nanos()
        .saturating_add(500_000)
        .div_euclid(1_000_000);

    let sign = if millis < 0 { "−" } else { "" };
    let millis = millis.unsigned_abs();
    format!("{sign}{}.{:03} s", millis / 1_000, millis % 1_000)
}

/// Formats a duration with three significant digits.
pub(crate) fn format_duration(duration: Duration) -> String {
    exact_time(duration.as_secs_f64())
}
