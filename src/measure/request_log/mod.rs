//! Single requests, from logs, traces and load generators, and what they say together.

mod caches;
mod period;
mod times;
pub(crate) mod warm_up;

use std::collections::BTreeMap;

use indexmap::IndexSet;
use rustc_hash::FxHashMap;

use crate::distribution::Distribution;
use crate::measured::{Group, Measured, Operation, Purpose, RequestCounts, Traffic};
use crate::outcome::{CacheStatus, Outcome, OutcomeCounts};
use crate::text::excerpt;
use crate::text::number::rounded;
use period::{HOURS_PER_DAY, MIN_REQUESTS_FOR_RATES, Period, hour_of_day};

/// One request. In a file, `Name` is text; in a log, it is the index of that text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request<Name> {
    /// Seconds since 1970, or since the beginning of a test.
    pub(crate) at: f64,
    pub(crate) operation: Operation,
    pub(crate) outcome: Outcome,
    /// Where it comes from.
    pub(crate) location_name: Option<Name>,
    pub(crate) key: Option<Name>,
    /// The size of the response.
    pub(crate) bytes: Option<f64>,
    /// How long it took, in nanoseconds.
    pub(crate) time: Option<f64>,
    pub(crate) cache: Option<CacheStatus>,
}

impl<Name> Request<Name> {
    /// A request of which nothing else is known.
    pub(crate) fn new(at: f64, operation: Operation, outcome: Outcome) -> Request<Name> {
        Request {
            at,
            operation,
            outcome,
            location_name: None,
            key: None,
            bytes: None,
            time: None,
            cache: None,
        }
    }
}

/// Who has recorded the requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Recorder {
    /// The store, or a server before it. Locations are those of its clients.
    Server,
    /// The edge locations of a CDN, which are the locations. A miss includes the way to the store.
    Edge,
    /// The clients themselves.
    Client,
}

type Entry = Request<usize>;

/// Requests in any order.
#[derive(Clone, Debug)]
pub(crate) struct RequestLog {
    recorder: Recorder,
    shows_traffic: bool,
    entries: Vec<Entry>,
    aliases: IndexSet<String>,
    keys: IndexSet<String>,
}

/// What makes two requests of different files the same one.
#[derive(PartialEq, Eq, Hash)]
struct Identity {
    at_bits: u64,
    operation: Operation,
    location_name: Option<usize>,
    key: Option<usize>,
    time_bits: Option<u64>,
}

impl RequestLog {
    pub(crate) fn new(recorder: Recorder) -> RequestLog {
        RequestLog {
            recorder,
            shows_traffic: true,
            entries: Vec::new(),
            aliases: IndexSet::new(),
            keys: IndexSet::new(),
        }
    }

    /// For a load generator that sends as fast as it is answered.
    pub(crate) fn without_traffic(mut self) -> RequestLog {
        self.shows_traffic = false;
        self
    }

    pub(crate) fn add(&mut self, request: Request<&str>) {
        self.entries.push(Entry {
            location_name: intern(&mut self.aliases, request.location_name),
            key: intern(&mut self.keys, request.key),
            bytes: request.bytes,
            time: request.time,
            cache: request.cache,
            ..Entry::new(request.at, request.operation, request.outcome)
        });
    }

    pub(crate) fn has_times(&self) -> bool {
        self.entries.iter().any(|entry| entry.time.is_some())
    }

    /// Joins the files of one log, such as those of several days or servers. Returns how many
    /// requests of each were left out because earlier files have them.
    ///
    /// Two servers can log equal requests by chance. So they are only left out of a file that, in
    /// the time that it shares with earlier ones, is mostly a copy of them or contains most of
    /// them.
    pub(crate) fn join(recorder: Recorder, parts: &[&RequestLog]) -> (RequestLog, Vec<usize>) {
        const MIN_COPIED_SHARE: f64 = 0.8;

        let compares_times = parts.iter().all(|part| part.has_times());
        let mut whole = RequestLog::new(recorder);
        let mut earlier: FxHashMap<Identity, usize> = FxHashMap::default();
        let mut left_out = Vec::new();

        for part in parts {
            let entries = whole.adopt_names(part);
            let mut seen: FxHashMap<Identity, usize> = FxHashMap::default();
            let mut new_entries = Vec::new();
            for entry in &entries {
                let identity = entry.identity(compares_times);
                let known = earlier.get(&identity).copied().unwrap_or(0);
                let occurrences = seen.entry(identity).or_default();
                *occurrences += 1;
                if *occurrences > known {
                    new_entries.push(*entry);
                }
            }

            let repeated = entries.len() - new_entries.len();
            let smaller = max_repeated(&entries, &whole.entries);
            let is_copy = repeated as f64 >= MIN_COPIED_SHARE * smaller as f64;
            left_out.push(if is_copy { repeated } else { 0 });

            for entry in if is_copy { new_entries } else { entries } {
                *earlier.entry(entry.identity(compares_times)).or_default() += 1;
                whole.entries.push(entry);
            }
        }
        (whole, left_out)
    }

    /// The entries of another log, with the indices that their names have in this one.
    fn adopt_names(&mut self, other: &RequestLog) -> Vec<Entry> {
        let mut entries = other.entries.clone();
        for entry in &mut entries {
            entry.location_name = intern(&mut self.aliases, other.location_of(entry));
            let key = entry.key.map(|key| other.keys[key].as_str());
            entry.key = intern(&mut self.keys, key);
        }
        entries
    }

    pub(crate) fn recorder(&self) -> Recorder {
        self.recorder
    }

    /// Adds traffic, times, keys and sizes to what a file says besides its requests.
    pub(crate) fn add_to(mut self, measured: &mut Measured, purpose: Purpose) {
        self.entries.sort_by(|a, b| a.at.total_cmp(&b.at));
        let moments: Vec<f64> = self.entries.iter().map(|entry| entry.at).collect();
        let Some(period) = Period::new(&moments) else {
            return;
        };

        let has_cache = self.entries.iter().any(|entry| entry.cache.is_some());
        if self.shows_traffic && (purpose == Purpose::Calibration || has_cache) {
            measured.warnings.extend(period.warnings(&moments));
            measured.warnings.extend(self.describe_absences(&period));
        }
        self.report_outcomes(measured, purpose);
        caches::add_hit_ratios(&self, &period, measured);
        match purpose {
            Purpose::Calibration => times::add_service_times(&self, &period, measured),
            Purpose::Validation => times::add_latencies(&self, measured),
        }

        measured.traffic = self.shows_traffic.then(|| self.traffic(&period));
        measured.key_uses = self.key_uses();
        measured.sizes = self.sizes();
    }

    fn location_of(&self, entry: &Entry) -> Option<&str> {
        entry
            .location_name
            .map(|location_name| self.aliases[location_name].as_str())
    }

    /// Where a request was measured, if the log has several such locations.
    fn measured_at(&self, entry: &Entry) -> Option<&str> {
        match self.recorder {
            Recorder::Edge => self.location_of(entry),
            Recorder::Server | Recorder::Client => None,
        }
    }

    fn report_outcomes(&self, measured: &mut Measured, purpose: Purpose) {
        let mut by_group: BTreeMap<Group, OutcomeCounts> = BTreeMap::new();
        for entry in &self.entries {
            let group = Group::new(self.measured_at(entry), entry.operation);
            by_group.entry(group).or_default().add(entry.outcome, 1.0);
        }
        OutcomeCounts::report(&by_group, measured, purpose);
    }

    fn traffic(&self, period: &Period) -> Traffic {
        let recorded_hours = period.recorded_hours();
        let mut by_location: BTreeMap<Option<&str>, RequestCounts> = BTreeMap::new();
        for entry in &self.entries {
            let counts = by_location.entry(self.location_of(entry)).or_default();
            counts.add(entry.operation, 1.0);

            if let Some(recorded_hours) = &recorded_hours {
                let hour = hour_of_day(entry.at);
                counts.by_hour.resize(HOURS_PER_DAY, 0.0);
                counts.by_hour[hour] += 1.0 / recorded_hours[hour];
            }
        }

        let mut traffic = Traffic::during(period.seconds());
        for (location_name, counts) in by_location {
            traffic
                .by_location
                .insert(location_name.map(str::to_owned), counts);
        }
        traffic
    }

    /// All rates are means over the whole period, which is wrong for a location whose files cover
    /// only a part of it. The log cannot tell that from users who come and go.
    fn describe_absences(&self, period: &Period) -> Option<String> {
        /// Smaller senders are single users.
        const MIN_SHARE_OF_REQUESTS: f64 = 0.05;
        const MIN_SHARE_OF_TIME: f64 = 0.8;

        let mut moments_by_location: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
        for entry in &self.entries {
            if let Some(location_name) = self.location_of(entry) {
                moments_by_location
                    .entry(location_name)
                    .or_default()
                    .push(entry.at);
            }
        }

        let mut rates = Vec::new();
        for (location_name, moments) in moments_by_location {
            let requests = moments.len() as f64;
            if moments.len() < MIN_REQUESTS_FOR_RATES
                || requests < MIN_SHARE_OF_REQUESTS * self.entries.len() as f64
            {
                continue;
            }
            let seconds = Period::new(&moments)?.seconds();
            if seconds > 0.0 && seconds < MIN_SHARE_OF_TIME * period.seconds() {
                rates.push(format!(
                    "{} has {}/s instead of {}/s",
                    excerpt(location_name),
                    rounded(requests / period.seconds()),
                    rounded(requests / seconds)
                ));
            }
        }

        if rates.is_empty() {
            return None;
        }
        Some(format!(
            "some locations have requests in only part of the log, but rates are averaged over \
             all of it: {}",
            rates.join(", ")
        ))
    }

    fn key_uses(&self) -> Vec<u64> {
        let mut uses = vec![0; self.keys.len()];
        for key in self.entries.iter().filter_map(|entry| entry.key) {
            uses[key] += 1;
        }
        uses
    }

    /// Only the response to a read contains a value.
    fn sizes(&self) -> Option<Distribution> {
        let sizes = self
            .entries
            .iter()
            .filter(|entry| entry.operation != Operation::Write)
            .filter(|entry| entry.outcome == Outcome::Answered)
            .filter_map(|entry| entry.bytes);
        Distribution::from_samples(sizes.filter(|&bytes| bytes > 0.0))
    }
}

impl Entry {
    fn identity(&self, with_time: bool) -> Identity {
        let time = if with_time { self.time } else { None };
        Identity {
            at_bits: self.at.to_bits(),
            operation: self.operation,
            location_name: self.location_name,
            key: self.key,
            time_bits: time.map(f64::to_bits),
        }
    }
}

/// How many requests two logs can share: those of the one with fewer in the time that both cover.
fn max_repeated(a: &[Entry], b: &[Entry]) -> usize {
    let first = |log: &[Entry]| log.iter().map(|it| it.at).fold(f64::INFINITY, f64::min);
    let last = |log: &[Entry]| log.iter().map(|it| it.at).fold(0.0, f64::max);
    let shared = first(a).max(first(b))..=last(a).min(last(b));

    // One file of a log ends in the second in which the next one begins, which shows no copy.
    if shared.start() >= shared.end() {
        return a.len().min(b.len());
    }
    let count = |log: &[Entry]| log.iter().filter(|it| shared.contains(&it.at)).count();
    count(a).min(count(b))
}

/// The index of a name, which is added if it is new. An empty name is none.
fn intern(names: &mut IndexSet<String>, name: Option<&str>) -> Option<usize> {
    let name = name.filter(|name| !name.is_empty())?;
    let known = names.get_index_of(name);
    Some(known.unwrap_or_else(|| names.insert_full(name.to_owned()).0))
}
