//! How to read a trace: a checked [`TraceSpec`].

use jiff::Timestamp;
use rustc_hash::FxHashMap;

use super::date_time::date_time;
use super::spec::{TimeUnit, TraceSpec};
use crate::base::{LocationIx, Problem, Span, Time};
use crate::model::workload::OpKind;

/// The settings for reading one trace.
#[derive(Clone, PartialEq, Debug)]
pub struct TraceReader {
    pub(super) spec: TraceSpec,
    start: Option<u64>,
    locations: FxHashMap<Vec<u8>, LocationIx>,
    /// Their other names in lower case; `None` if several locations share a name.
    other_names: FxHashMap<String, Option<LocationIx>>,
    pub(super) has_cache: bool,
}

impl TraceReader {
    /// Checks the settings. Rows can contain the names of `locations` and, in upper or lower case,
    /// those that `names_of` returns for them.
    ///
    /// # Errors
    /// The start time or the time scale is invalid, or a TTL column is set without a cache.
    pub fn new<'p>(
        spec: &TraceSpec,
        has_cache: bool,
        locations: impl Iterator<Item = (&'p str, LocationIx)>,
        names_of: fn(&str) -> Vec<&'static str>,
    ) -> Result<TraceReader, Problem> {
        if spec.columns.ttl.is_some() && !has_cache {
            let help = "add one: cache.edge.ttl = \"60s\" (for rows without a TTL), or remove `columns.ttl`";
            let problem = Problem::new("`columns.ttl` needs an edge cache; the namespace has none");
            return Err(problem.help(help));
        }
        let read = |start: &String| {
            let time = read_time(spec.unit, start.trim().as_bytes());
            time.ok_or_else(|| {
                format!(
                    "`start` is `{start}`; this is not a time in {} {OR_DATE}",
                    spec.unit.name()
                )
            })
        };
        let start = spec
            .start
            .as_ref()
            .map(read)
            .transpose()
            .map_err(Problem::new)?;
        if !(1e-9..=1e9).contains(&spec.time_scale) {
            return Err(Problem::new(format!(
                "`time_scale` is {}; it must lie between 1e-9 and 1e9",
                spec.time_scale
            )));
        }
        let (mut by_name, mut other_names) = (FxHashMap::default(), FxHashMap::default());
        for (name, location) in locations {
            by_name.insert(name.as_bytes().to_vec(), location);
            for other in names_of(name) {
                let known = other_names
                    .entry(other.to_lowercase())
                    .or_insert(Some(location));
                *known = known.filter(|known| *known == location);
            }
        }
        Ok(TraceReader {
            spec: spec.clone(),
            start,
            locations: by_name,
            other_names,
            has_cache,
        })
    }

    /// The time in the file that corresponds to a simulated time, in seconds.
    pub fn recorded_seconds(&self, simulated: Span) -> f64 {
        simulated.as_secs_f64() / self.spec.time_scale
    }

    /// The path of the file, relative to the scenario.
    pub fn file(&self) -> &str {
        &self.spec.file
    }

    /// The period over which rows with the same time are spread, in simulated time.
    pub fn resolution(&self) -> Option<Span> {
        self.spec
            .resolution
            .map(|resolution| self.simulated(resolution))
    }

    /// The simulated time that corresponds to a time in the file.
    pub fn simulated(&self, recorded: Span) -> Span {
        self.scaled(recorded.as_nanos()).since(Time::ZERO)
    }

    /// The time in the trial of a time as written in the file, if trials start at `start`.
    pub fn time_in_trial(&self, text: &str, start: u64) -> Option<Time> {
        Some(self.scaled(self.time(text.trim().as_bytes())?.checked_sub(start)?))
    }

    /// Whether the text is a time as in the file.
    pub fn is_time(&self, text: &str) -> bool {
        self.time(text.trim().as_bytes()).is_some()
    }

    /// A time of the file in its unit, and as a date if it probably is one.
    pub fn describe_time(&self, nanos: u64) -> String {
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

    /// The unit in which a trace probably begins, if it is coarser: one in which this start time is
    /// a time of our days since 1970.
    pub fn probable_unit(&self, start: u64) -> Option<&'static str> {
        let unit = self.spec.unit;
        let is_recent = |nanos: u64| (YEAR_2000..YEAR_2200).contains(&nanos);
        let is_probable = |other: &TimeUnit| {
            other.nanos() > unit.nanos()
                && (start / unit.nanos())
                    .checked_mul(other.nanos())
                    .is_some_and(is_recent)
        };
        let coarser = [TimeUnit::Seconds, TimeUnit::Millis, TimeUnit::Micros]
            .into_iter()
            .find(is_probable);
        coarser.filter(|_| !is_recent(start)).map(TimeUnit::name)
    }

    /// Parses a time of the file, in nanoseconds.
    #[inline]
    pub(super) fn time(&self, text: &[u8]) -> Option<u64> {
        read_time(self.spec.unit, text)
    }

    /// The message for an invalid time. It quotes the text only if the file is known to be a trace
    /// or the text resembles a time, because a scenario can name any file of the user.
    pub(super) fn invalid_time(&self, text: &[u8], is_known_trace: bool) -> String {
        let unit = self.spec.unit;
        let resembles_a_time = text
            .iter()
            .all(|byte| byte.is_ascii_digit() || b" .:+-TZ".contains(byte));
        let shown = if is_known_trace || resembles_a_time {
            quoted(text)
        } else {
            "this field".to_owned()
        };
        let problem = format!("{shown} is not a time in {}", unit.name());
        // Times since 1970 in a finer unit exceed the range of this one.
        let finer = [TimeUnit::Millis, TimeUnit::Micros, TimeUnit::Nanos];
        let recent = |finer: &TimeUnit| finer.read(text).is_some_and(|nanos| nanos < YEAR_2200);
        match finer.into_iter().find(recent) {
            Some(finer) if finer != unit => {
                format!(
                    "{problem}; it may be in {0}; set unit = \"{0}\"",
                    finer.name()
                )
            }
            _ => format!("{problem} {OR_DATE}"),
        }
    }

    /// The start time of the trial within the file, if the scenario sets it.
    pub(super) fn start(&self) -> Option<u64> {
        self.start
    }

    /// Converts a time after the start in the file to a time in the trial.
    #[inline]
    pub(super) fn scaled(&self, nanos: u64) -> Time {
        let span = match self.spec.time_scale {
            1.0 => Span::from_nanos(nanos),
            scale => Span::from_nanos_f64(nanos as f64 * scale),
        };
        Time::ZERO + span
    }

    pub(super) fn location(&self, name: &[u8]) -> Result<LocationIx, String> {
        let other_name = || {
            let name = std::str::from_utf8(name).ok()?.to_lowercase();
            self.other_names.get(&name).copied().flatten()
        };
        let location = self.locations.get(name).copied().or_else(other_name);
        location.ok_or_else(|| self.unknown_location(name))
    }

    /// The message for an unknown location.
    fn unknown_location(&self, name: &[u8]) -> String {
        if name.is_empty() {
            return "the location is missing".to_owned();
        }
        let lower = |name: &[u8]| String::from_utf8_lossy(name).to_lowercase();
        let mut known: Vec<&[u8]> = self.locations.keys().map(Vec::as_slice).collect();
        known.sort_unstable();
        let hint = if let Some(similar) = known.iter().find(|known| lower(known) == lower(name)) {
            format!("did you mean {}?", quoted(similar))
        } else {
            let listed: Vec<String> = known
                .iter()
                .take(LISTED_LOCATIONS)
                .map(|known| quoted(known))
                .collect();
            let more = known.len() - listed.len();
            let more = if more > 0 {
                format!(" and {more} more")
            } else {
                String::new()
            };
            format!("their locations are {}{more}", listed.join(", "))
        };
        format!("{} is not a location of the clients; {hint}", quoted(name))
    }
}

/// The other format of times, for messages.
const OR_DATE: &str = "or a date such as 2026-01-31T12:00:00Z";

/// Nanoseconds since 1970.
const YEAR_2000: u64 = 946_684_800_000_000_000;
const YEAR_2200: u64 = 7_258_118_400_000_000_000;

/// Parses a number in this unit, or a date with a time.
fn read_time(unit: TimeUnit, text: &[u8]) -> Option<u64> {
    unit.read(text).or_else(|| date_time(text))
}

/// Maximum number of locations in a message.
const LISTED_LOCATIONS: usize = 8;

/// Formats a field for a message: truncated and escaped.
pub(super) fn quoted(field: &[u8]) -> String {
    let text: String = String::from_utf8_lossy(field).chars().take(40).collect();
    format!("`{}`", text.escape_debug())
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
    let contains = |words: &[&str]| {
        words
            .iter()
            .any(|known| word.eq_ignore_ascii_case(known.as_bytes()))
    };
    WORDS
        .iter()
        .find(|(_, words)| contains(words))
        .map(|&(kind, _)| kind)
}
