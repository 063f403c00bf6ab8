//! Validates a [`TraceSpec`] and parses the trace's timestamps, locations, and operation names.

use std::ops::Range;

use jiff::Timestamp;
use rustc_hash::FxHashMap;

use edgelag_base::{Duration, InputError, LocationIx, Time};

use super::date_time::parse_date_time;
use super::spec::TraceSpec;
use super::time_unit::TimeUnit;
use crate::workload::OpKind;

/// January 1, 2000, in nanoseconds since the Unix epoch.
const YEAR_2000: u64 = 946_684_800_000_000_000;
const YEAR_2200: u64 = 7_258_118_400_000_000_000;
/// Timestamps in this range are probably Unix times rather than offsets into a recording.
const PLAUSIBLE_DATES: Range<u64> = YEAR_2000..YEAR_2200;

/// An error message suffix telling the user that dates are also accepted.
const OR_DATE: &str = "or a date such as 2026-01-31T12:00:00Z";

/// The maximum number of locations to list in an error message.
const MAX_LISTED_LOCATIONS: usize = 8;
/// Error messages truncate quoted fields to this length.
const MAX_QUOTED_CHARS: usize = 40;

/// Validated settings for parsing one trace.
///
/// *Trace time* is measured in nanoseconds on the trace's own clock. *Trial time* is trace time
/// minus `start`.
#[derive(Clone, PartialEq, Debug)]
pub struct TraceReader {
    pub(super) spec: TraceSpec,
    /// The trace time at which trials start, if configured.
    pub(super) start: Option<u64>,
    /// Whether the namespace has an edge cache. If not, the `ttl` column is ignored.
    pub(super) has_cache: bool,
    /// Client locations, keyed by exact name.
    locations: FxHashMap<Vec<u8>, LocationIx>,
    /// Client locations, keyed by lowercase alias. An ambiguous alias maps to `None`.
    aliases: FxHashMap<String, Option<LocationIx>>,
}

impl TraceReader {
    /// Validates `spec` and indexes the client locations.
    ///
    /// Rows can refer to a location by its exact name or by any alias that `aliases_for` returns
    /// for that name. Aliases are case-insensitive.
    ///
    /// # Errors
    /// Fails if `start` is invalid, or if `columns.ttl` is set without an edge cache.
    pub fn new<'a>(
        spec: &TraceSpec,
        has_cache: bool,
        locations: impl Iterator<Item = (&'a str, LocationIx)>,
        aliases_for: fn(&str) -> Vec<&'static str>,
    ) -> Result<TraceReader, InputError> {
        if spec.columns.ttl.is_some() && !has_cache {
            let error =
                InputError::new("`columns.ttl` needs an edge cache; the namespace has none");
            return Err(error.help(
                "add one: cache.edge.ttl = \"60s\" (for rows without a TTL), \
                 or remove `columns.ttl`",
            ));
        }
        let start = parse_start(spec)?;

        let mut by_name = FxHashMap::default();
        let mut aliases = FxHashMap::default();
        for (name, location) in locations {
            by_name.insert(name.as_bytes().to_vec(), location);
            for alias in aliases_for(name) {
                let target = aliases
                    .entry(alias.to_lowercase())
                    .or_insert(Some(location));
                if *target != Some(location) {
                    *target = None;
                }
            }
        }

        Ok(TraceReader {
            spec: spec.clone(),
            start,
            has_cache,
            locations: by_name,
            aliases,
        })
    }

    /// Returns the trace's path, relative to the scenario.
    pub fn file(&self) -> &str {
        &self.spec.file
    }

    /// Returns the configured timestamp resolution. Tied rows are spread across this interval.
    pub fn resolution(&self) -> Option<Duration> {
        self.spec.resolution
    }

    /// Parses a trace timestamp into an offset from `start`, the trial's start time in nanoseconds
    /// on the trace's clock. Returns `None` if the timestamp is malformed or precedes `start`.
    pub(crate) fn parse_trial_time(&self, text: &str, start: u64) -> Option<Time> {
        let time = self.parse_time(text.trim().as_bytes())?;
        let since_start = time.checked_sub(start)?;
        Some(Time::ZERO + Duration::from_nanos(since_start))
    }

    /// Returns true if `text` is a valid timestamp for this trace.
    pub(crate) fn is_time(&self, text: &str) -> bool {
        self.parse_time(text.trim().as_bytes()).is_some()
    }

    /// Formats a timestamp in the trace's unit, appending the date if it looks like a Unix time.
    pub(crate) fn describe_time(&self, nanos: u64) -> String {
        let unit = self.spec.unit;
        let number = format!("{} {}", nanos as f64 / unit.nanos() as f64, unit.name());
        if nanos < YEAR_2000 {
            return number;
        }
        let Ok(date) = Timestamp::from_nanosecond(i128::from(nanos)) else {
            return number;
        };

        if date.subsec_nanosecond() == 0 {
            format!("{number} ({date})")
        } else {
            format!("{number} ({date:.3})")
        }
    }

    /// Suggests a coarser `unit` setting that would make the timestamp `start` a plausible date.
    /// For example, 1700000000 falls in 1970 as milliseconds, but in 2023 as seconds.
    ///
    /// Returns `None` if `start` is already plausible or no coarser unit helps.
    pub fn suggest_unit(&self, start: u64) -> Option<&'static str> {
        if PLAUSIBLE_DATES.contains(&start) {
            return None;
        }

        let number = start / self.spec.unit.nanos();
        for unit in [TimeUnit::Seconds, TimeUnit::Millis, TimeUnit::Micros] {
            if unit.nanos() > self.spec.unit.nanos()
                && let Some(nanos) = number.checked_mul(unit.nanos())
                && PLAUSIBLE_DATES.contains(&nanos)
            {
                return Some(unit.name());
            }
        }
        None
    }

    /// Parses a timestamp into nanoseconds on the trace's clock.
    #[inline]
    pub(super) fn parse_time(&self, text: &[u8]) -> Option<u64> {
        parse_time_in_unit(self.spec.unit, text)
    }

    /// Builds the error for an invalid timestamp. `description` identifies the field in the
    /// message: pass the quoted field text, or "this field" if quoting could leak a secret.
    pub(super) fn invalid_time_error(&self, field: &[u8], description: &str) -> InputError {
        let unit = self.spec.unit;
        let message = format!("{description} is not a time in {}", unit.name());

        // A Unix timestamp can overflow if the configured unit is too large, such as seconds
        // instead of milliseconds. Look for a smaller unit that yields a date before 2200.
        let likely_unit = [TimeUnit::Millis, TimeUnit::Micros, TimeUnit::Nanos]
            .into_iter()
            .find(|finer| finer.parse(field).is_some_and(|nanos| nanos < YEAR_2200));
        match likely_unit {
            Some(finer) if finer != unit => {
                let name = finer.name();
                InputError::new(format!(
                    "{message}; it may be in {name}; set unit = \"{name}\""
                ))
            }
            _ => InputError::new(format!("{message} {OR_DATE}")),
        }
    }

    /// Resolves a name, alias, or CDN point of presence code to a client location.
    pub(super) fn find_location(&self, name: &[u8]) -> Result<LocationIx, InputError> {
        if let Some(&location) = self.locations.get(name) {
            return Ok(location);
        }
        if let Some(location) = self.find_alias(name) {
            return Ok(location);
        }
        if let Some(airport) = airport_code(name) {
            return self.find_location(airport);
        }

        if name.is_empty() {
            return Err(InputError::new("the location is missing"));
        }
        Err(InputError::new(format!(
            "{} is not a client location; {}",
            quote_field(name),
            self.suggest_location(name)
        )))
    }

    fn find_alias(&self, name: &[u8]) -> Option<LocationIx> {
        let alias = str::from_utf8(name).ok()?.to_lowercase();
        *self.aliases.get(&alias)?
    }

    /// Builds the hint for an unknown location: a case-insensitive match if there is one, or else a
    /// list of valid names.
    fn suggest_location(&self, name: &[u8]) -> String {
        let mut candidates: Vec<&[u8]> = self.locations.keys().map(Vec::as_slice).collect();
        candidates.sort_unstable();

        let lowercase = String::from_utf8_lossy(name).to_lowercase();
        for candidate in &candidates {
            if String::from_utf8_lossy(candidate).to_lowercase() == lowercase {
                return format!("did you mean {}?", quote_field(candidate));
            }
        }

        let quoted_names: Vec<String> = candidates
            .iter()
            .take(MAX_LISTED_LOCATIONS)
            .map(|name| quote_field(name))
            .collect();
        let mut text = format!("the client locations are {}", quoted_names.join(", "));
        if candidates.len() > quoted_names.len() {
            text += &format!(" and {} more", candidates.len() - quoted_names.len());
        }
        text
    }
}

/// Extracts the airport code from a point of presence name like `LAX1` or `SEA19-C1`. The name must
/// start with three uppercase letters and a digit.
fn airport_code(name: &[u8]) -> Option<&[u8]> {
    let (code, rest) = name.split_at_checked(3)?;
    let is_airport = code.iter().all(u8::is_ascii_uppercase) && rest.first()?.is_ascii_digit();
    is_airport.then_some(code)
}

/// Parses the optional `start` setting into nanoseconds on the trace's clock.
fn parse_start(spec: &TraceSpec) -> Result<Option<u64>, InputError> {
    let Some(text) = &spec.start else {
        return Ok(None);
    };

    match parse_time_in_unit(spec.unit, text.trim().as_bytes()) {
        Some(start) => Ok(Some(start)),
        None => Err(InputError::new(format!(
            "`start` is `{text}`; this is not a time in {} {OR_DATE}",
            spec.unit.name()
        ))),
    }
}

/// Parses either a numeric timestamp in `unit` or an RFC 3339 date into nanoseconds.
fn parse_time_in_unit(unit: TimeUnit, text: &[u8]) -> Option<u64> {
    unit.parse(text).or_else(|| parse_date_time(text))
}

/// Truncates, escapes, and quotes a field for use in an error message.
pub(super) fn quote_field(field: &[u8]) -> String {
    let text = String::from_utf8_lossy(field);
    let prefix: String = text.chars().take(MAX_QUOTED_CHARS).collect();
    format!("`{}`", prefix.escape_debug())
}

/// Parses an operation name, ignoring case. Read-modify-write operations map to updates.
///
/// Recognizes the names used by edgelag, HTTP, YCSB, memcached, and Twitter's cache traces (Yang,
/// Yue, and Rashmi, OSDI 2020).
pub fn operation_kind(word: &[u8]) -> Option<OpKind> {
    const WORDS: [(OpKind, &[&str]); 4] = [
        (OpKind::Read, &["read", "get", "gets", "head", "select"]),
        (
            OpKind::Write,
            &[
                "write", "set", "put", "post", "add", "replace", "insert", "upsert",
            ],
        ),
        (
            OpKind::Update,
            &[
                "update",
                "cas",
                "append",
                "prepend",
                "incr",
                "decr",
                "patch",
                "readmodifywrite",
            ],
        ),
        (OpKind::Delete, &["delete", "del", "remove"]),
    ];

    for (kind, names) in WORDS {
        if names
            .iter()
            .any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
        {
            return Some(kind);
        }
    }
    None
}
