//! How to read the times, locations and operations of a trace: a checked [`TraceSpec`].

use std::ops::Range;

use jiff::Timestamp;
use rustc_hash::FxHashMap;

use edgelag_base::{Duration, InputError, LocationIx, Time};

use super::date_time::parse_date_time;
use super::spec::TraceSpec;
use super::time_unit::TimeUnit;
use crate::workload::OpKind;

/// Nanoseconds since 1970.
const YEAR_2000: u64 = 946_684_800_000_000_000;
const YEAR_2200: u64 = 7_258_118_400_000_000_000;
/// Times in this range are probably counted from 1970, not from the start of a recording.
const PLAUSIBLE_DATES: Range<u64> = YEAR_2000..YEAR_2200;

/// The other format of times, for messages.
const OR_DATE: &str = "or a date such as 2026-01-31T12:00:00Z";

/// Maximum number of locations in a message.
const MAX_LISTED_LOCATIONS: usize = 8;
/// Maximum number of characters of a field in a message.
const MAX_QUOTED_CHARS: usize = 40;

/// The settings for reading one trace.
///
/// A *time of the file* is a number of nanoseconds as the file counts them. Subtracting the start
/// turns it into a time of the trial.
#[derive(Clone, PartialEq, Debug)]
pub struct TraceReader {
    pub(super) spec: TraceSpec,
    /// The time of the file at which trials start, if the scenario sets it.
    pub(super) start: Option<u64>,
    /// Whether the namespace has an edge cache, without which TTLs are not read.
    pub(super) has_cache: bool,
    /// The locations of the clients, by their exact names.
    locations: FxHashMap<Vec<u8>, LocationIx>,
    /// The locations of the clients, by their aliases in lower case. The value is `None` if several
    /// locations share the alias.
    aliases: FxHashMap<String, Option<LocationIx>>,
}

impl TraceReader {
    /// Checks the settings.
    ///
    /// A row may name its location exactly as in `locations`, or by an alias in upper or lower
    /// case. `aliases_of` returns the aliases of a name.
    ///
    /// # Errors
    /// The start time or the time scale is invalid, or a TTL column is set without a cache.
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

    /// The path of the file, relative to the scenario.
    pub fn file(&self) -> &str {
        &self.spec.file
    }

    /// The period over which rows with the same time are spread.
    pub fn resolution(&self) -> Option<Duration> {
        self.spec.resolution
    }

    /// Parses a time as the file writes it, and converts it to a time of the trial. `start` is the
    /// time of the file at which trials begin. `None` if the text is not a time or lies before
    /// `start`.
    pub(crate) fn parse_trial_time(&self, text: &str, start: u64) -> Option<Time> {
        let time = self.parse_time(text.trim().as_bytes())?;
        let since_start = time.checked_sub(start)?;
        Some(Time::ZERO + Duration::from_nanos(since_start))
    }

    /// Whether the text is a time as in the file.
    pub(crate) fn is_time(&self, text: &str) -> bool {
        self.parse_time(text.trim().as_bytes()).is_some()
    }

    /// A time of the file in its unit, and as a date if it probably is one.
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

    /// Guesses which unit the scenario should have set. Returns the name of a coarser unit in which
    /// `start`, a time of the file, would be a plausible date. For example, 1700000000 read as
    /// milliseconds lies in 1970, but read as seconds it lies in 2023.
    ///
    /// `None` if `start` is already a plausible date, or if no coarser unit makes it one.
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

    /// Parses a time of the file.
    #[inline]
    pub(super) fn parse_time(&self, text: &[u8]) -> Option<u64> {
        parse_time_in_unit(self.spec.unit, text)
    }

    /// Describes a field that is not a time. `description` is how the message refers to the field:
    /// its quoted text, or "this field" if the text may be confidential.
    pub(super) fn invalid_time_error(&self, field: &[u8], description: &str) -> InputError {
        let unit = self.spec.unit;
        let message = format!("{description} is not a time in {}", unit.name());

        // A time since 1970 in a finer unit overflows when it is read in this unit. Find the unit
        // in which the number would be a date before 2200.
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

    /// The location of the clients that a field names.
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

    /// Suggests a location that differs from `name` only in case, or else lists the locations.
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

/// The airport code in the name of a point of presence, such as `LAX1` or `SEA19-C1`: three capital
/// letters before a digit.
fn airport_code(name: &[u8]) -> Option<&[u8]> {
    let (code, rest) = name.split_at_checked(3)?;
    let is_airport = code.iter().all(u8::is_ascii_uppercase) && rest.first()?.is_ascii_digit();
    is_airport.then_some(code)
}

/// The time of the file that `start` sets, if any.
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

/// Parses a number in this unit, or a date with a time, as nanoseconds.
fn parse_time_in_unit(unit: TimeUnit, text: &[u8]) -> Option<u64> {
    unit.parse(text).or_else(|| parse_date_time(text))
}

/// Formats a field for a message: truncated and escaped.
pub(super) fn quote_field(field: &[u8]) -> String {
    let text = String::from_utf8_lossy(field);
    let prefix: String = text.chars().take(MAX_QUOTED_CHARS).collect();
    format!("`{}`", prefix.escape_debug())
}

/// The operation type for a word in the operation column. Accepts the names of edgelag, memcached's
/// protocol and Twitter's cache traces (Yang, Yue, Rashmi, OSDI 2020), HTTP and YCSB. Operations
/// that change a value after reading it are updates.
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
