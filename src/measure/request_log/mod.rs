//! Aggregates individual requests from logs, traces, and load generators into rates, latencies, key
//! popularity, and value sizes.

mod caches;
mod period;
mod times;
pub(crate) mod warm_up;

use std::collections::BTreeMap;

use indexmap::IndexSet;
use rustc_hash::FxHashMap;

use crate::distribution::Distribution;
use crate::measurements::{
    Measurements, Operation, ReadPurpose, RequestCounts, RequestGroup, Traffic,
};
use crate::outcome::{CacheStatus, Outcome, OutcomeCounts};
use crate::text::excerpt;
use crate::text::number::rounded;
use period::{HOURS_PER_DAY, MIN_REQUESTS_FOR_RATES, Period, hour_of_day};

/// A logged request. `Name` is a string during parsing and an interned index inside a `RequestLog`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request<Name> {
    /// Timestamp in seconds since the Unix epoch or the start of the load test.
    pub(crate) at: f64,
    pub(crate) operation: Operation,
    pub(crate) outcome: Outcome,
    /// The location that sent the request.
    pub(crate) location_name: Option<Name>,
    pub(crate) key: Option<Name>,
    /// Response size.
    pub(crate) bytes: Option<f64>,
    /// Latency in nanoseconds.
    pub(crate) latency: Option<f64>,
    pub(crate) cache: Option<CacheStatus>,
}

impl<Name> Request<Name> {
    /// Creates a request with all optional fields unset.
    pub(crate) fn new(at: f64, operation: Operation, outcome: Outcome) -> Request<Name> {
        Request {
            at,
            operation,
            outcome,
            location_name: None,
            key: None,
            bytes: None,
            latency: None,
            cache: None,
        }
    }
}

/// The vantage point from which a log was recorded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LogOrigin {
    /// The store or a server in front of it. Logged locations are client locations.
    Server,
    /// A CDN. Logged locations are its edges, and miss latency includes the round trip to the
    /// store.
    Edge,
    /// The clients that issued the requests.
    Client,
}

type Entry = Request<usize>;

/// An unordered collection of requests, with interned location names and keys.
#[derive(Clone, Debug)]
pub(crate) struct RequestLog {
    origin: LogOrigin,
    reports_traffic: bool,
    entries: Vec<Entry>,
    location_names: IndexSet<String>,
    keys: IndexSet<String>,
}

/// The fields compared to detect duplicate requests across files.
#[derive(PartialEq, Eq, Hash)]
struct DedupKey {
    at_bits: u64,
    operation: Operation,
    location_name: Option<usize>,
    key: Option<usize>,
    latency_bits: Option<u64>,
}

impl RequestLog {
    pub(crate) fn new(origin: LogOrigin) -> RequestLog {
        RequestLog {
            origin,
            reports_traffic: true,
            entries: Vec::new(),
            location_names: IndexSet::new(),
            keys: IndexSet::new(),
        }
    }

    /// Disables traffic reporting. Use this for a closed-loop load generator, whose request rate
    /// only reflects how fast the server responds.
    pub(crate) fn without_traffic(mut self) -> RequestLog {
        self.reports_traffic = false;
        self
    }

    pub(crate) fn add(&mut self, request: Request<&str>) {
        self.entries.push(Entry {
            location_name: intern(&mut self.location_names, request.location_name),
            key: intern(&mut self.keys, request.key),
            bytes: request.bytes,
            latency: request.latency,
            cache: request.cache,
            ..Entry::new(request.at, request.operation, request.outcome)
        });
    }

    pub(crate) fn has_latencies(&self) -> bool {
        self.entries.iter().any(|entry| entry.latency.is_some())
    }

    /// Merges log files, such as one per day or per server. Returns the merged log and the number
    /// of duplicates dropped from each file.
    ///
    /// Two servers can log identical requests by coincidence, so a file is deduplicated only if it
    /// looks like a copy of earlier files. Its duplicate count must reach 80% of the maximum
    /// possible (see `max_duplicates`).
    pub(crate) fn merge(origin: LogOrigin, parts: &[&RequestLog]) -> (RequestLog, Vec<usize>) {
        const MIN_DUPLICATE_FRACTION: f64 = 0.8;

        let compare_latencies = parts.iter().all(|part| part.has_latencies());
        let mut merged_log = RequestLog::new(origin);
        let mut merged_counts: FxHashMap<DedupKey, usize> = FxHashMap::default();
        let mut dropped_counts = Vec::new();

        for part in parts {
            let entries = merged_log.reintern_entries(part);
            let mut part_counts: FxHashMap<DedupKey, usize> = FxHashMap::default();
            let mut new_entries = Vec::new();
            for entry in &entries {
                let dedup_key = entry.dedup_key(compare_latencies);
                let merged_count = merged_counts.get(&dedup_key).copied().unwrap_or(0);
                let occurrences = part_counts.entry(dedup_key).or_default();
                *occurrences += 1;
                if *occurrences > merged_count {
                    new_entries.push(*entry);
                }
            }

            let duplicates = entries.len() - new_entries.len();
            let possible_duplicates = max_duplicates(&entries, &merged_log.entries);
            let is_copy = duplicates as f64 >= MIN_DUPLICATE_FRACTION * possible_duplicates as f64;
            dropped_counts.push(if is_copy { duplicates } else { 0 });

            for entry in if is_copy { new_entries } else { entries } {
                *merged_counts
                    .entry(entry.dedup_key(compare_latencies))
                    .or_default() += 1;
                merged_log.entries.push(entry);
            }
        }
        (merged_log, dropped_counts)
    }

    /// Returns a copy of `other`'s entries with their locations and keys re-interned in this log.
    fn reintern_entries(&mut self, other: &RequestLog) -> Vec<Entry> {
        let mut entries = other.entries.clone();
        for entry in &mut entries {
            entry.location_name = intern(&mut self.location_names, other.location_name(entry));
            let key = entry.key.map(|key| other.keys[key].as_str());
            entry.key = intern(&mut self.keys, key);
        }
        entries
    }

    pub(crate) fn origin(&self) -> LogOrigin {
        self.origin
    }

    /// Aggregates the requests and adds their traffic, latencies, key counts, and sizes to the
    /// file's other measurements.
    pub(crate) fn add_to(mut self, measurements: &mut Measurements, purpose: ReadPurpose) {
        self.entries.sort_by(|a, b| a.at.total_cmp(&b.at));
        let timestamps: Vec<f64> = self.entries.iter().map(|entry| entry.at).collect();
        let Some(period) = Period::new(&timestamps) else {
            return;
        };

        let has_cache = self.entries.iter().any(|entry| entry.cache.is_some());
        if self.reports_traffic && (purpose == ReadPurpose::Calibration || has_cache) {
            measurements.warnings.extend(period.warnings(&timestamps));
            measurements
                .warnings
                .extend(self.describe_partial_coverage(&period));
        }
        self.report_outcomes(measurements, purpose);
        caches::add_hit_ratios(&self, &period, measurements);
        match purpose {
            ReadPurpose::Calibration => times::add_service_times(&self, &period, measurements),
            ReadPurpose::Validation => times::add_latencies(&self, measurements),
        }

        measurements.traffic = self.reports_traffic.then(|| self.traffic(&period));
        measurements.key_access_counts = self.key_uses();
        measurements.sizes = self.value_sizes();
    }

    fn location_name(&self, entry: &Entry) -> Option<&str> {
        entry
            .location_name
            .map(|location_name| self.location_names[location_name].as_str())
    }

    /// Returns the edge that measured `entry`, or `None` if this isn't a CDN log.
    fn edge_location(&self, entry: &Entry) -> Option<&str> {
        match self.origin {
            LogOrigin::Edge => self.location_name(entry),
            LogOrigin::Server | LogOrigin::Client => None,
        }
    }

    fn report_outcomes(&self, measurements: &mut Measurements, purpose: ReadPurpose) {
        let mut by_group: BTreeMap<RequestGroup, OutcomeCounts> = BTreeMap::new();
        for entry in &self.entries {
            let group = RequestGroup::new(self.edge_location(entry), entry.operation);
            by_group.entry(group).or_default().add(entry.outcome, 1.0);
        }
        OutcomeCounts::report(&by_group, measurements, purpose);
    }

    fn traffic(&self, period: &Period) -> Traffic {
        let recorded_hours = period.recorded_hours();
        let mut by_location: BTreeMap<Option<&str>, RequestCounts> = BTreeMap::new();
        for entry in &self.entries {
            let counts = by_location.entry(self.location_name(entry)).or_default();
            counts.add(entry.operation, 1.0);

            if let Some(recorded_hours) = &recorded_hours {
                let hour = hour_of_day(entry.at);
                counts.by_hour.resize(HOURS_PER_DAY, 0.0);
                counts.by_hour[hour] += 1.0 / recorded_hours[hour];
            }
        }

        let mut traffic = Traffic::for_period(period.seconds());
        for (location_name, counts) in by_location {
            traffic
                .by_location
                .insert(location_name.map(str::to_owned), counts);
        }
        traffic
    }

    /// Returns a warning if a high-traffic location is active during only part of the log.
    ///
    /// Rates are averaged over the whole period, so missing files understate a location's rate. We
    /// can only warn, because missing files look the same as a location whose users were idle.
    fn describe_partial_coverage(&self, period: &Period) -> Option<String> {
        /// Locations below this share of requests are skipped, since each may be a single user.
        const MIN_REQUEST_FRACTION: f64 = 0.05;
        const MIN_TIME_COVERAGE: f64 = 0.8;

        let mut timestamps_by_location: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
        for entry in &self.entries {
            if let Some(location_name) = self.location_name(entry) {
                timestamps_by_location
                    .entry(location_name)
                    .or_default()
                    .push(entry.at);
            }
        }

        let mut rates = Vec::new();
        for (location_name, timestamps) in timestamps_by_location {
            let requests = timestamps.len() as f64;
            if timestamps.len() < MIN_REQUESTS_FOR_RATES
                || requests < MIN_REQUEST_FRACTION * self.entries.len() as f64
            {
                continue;
            }
            let seconds = Period::new(&timestamps)?.seconds();
            if seconds > 0.0 && seconds < MIN_TIME_COVERAGE * period.seconds() {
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

    /// Returns the value size distribution. Writes are excluded because their responses carry no
    /// value.
    fn value_sizes(&self) -> Option<Distribution> {
        let sizes = self
            .entries
            .iter()
            .filter(|entry| entry.operation != Operation::Write)
            .filter(|entry| entry.outcome == Outcome::Succeeded)
            .filter_map(|entry| entry.bytes);
        Distribution::from_samples(sizes.filter(|&bytes| bytes > 0.0))
    }
}

impl Entry {
    fn dedup_key(&self, include_latency: bool) -> DedupKey {
        let latency = if include_latency { self.latency } else { None };
        DedupKey {
            at_bits: self.at.to_bits(),
            operation: self.operation,
            location_name: self.location_name,
            key: self.key,
            latency_bits: latency.map(f64::to_bits),
        }
    }
}

/// Returns an upper bound on the requests two logs share. Counts only their overlapping time range,
/// or the full logs if the ranges are disjoint or merely touch.
fn max_duplicates(a: &[Entry], b: &[Entry]) -> usize {
    let first = |log: &[Entry]| {
        log.iter()
            .map(|entry| entry.at)
            .fold(f64::INFINITY, f64::min)
    };
    let last = |log: &[Entry]| log.iter().map(|entry| entry.at).fold(0.0, f64::max);
    let overlap = first(a).max(first(b))..=last(a).min(last(b));

    // A rotated log ends in the same second that the next one starts. Duplicates in that second
    // don't mean that one log is a copy, so use the full log lengths.
    if overlap.start() >= overlap.end() {
        return a.len().min(b.len());
    }
    let count = |log: &[Entry]| {
        log.iter()
            .filter(|entry| overlap.contains(&entry.at))
            .count()
    };
    count(a).min(count(b))
}

/// Interns `name` and returns its index, or `None` if the name is missing or empty.
fn intern(names: &mut IndexSet<String>, name: Option<&str>) -> Option<usize> {
    let name = name.filter(|name| !name.is_empty())?;
    let existing_index = names.get_index_of(name);
    Some(existing_index.unwrap_or_else(|| names.insert_full(name.to_owned()).0))
}
