//! Which reads of a history were stale, and how long each write stayed invisible.

use std::collections::BTreeMap;

use edgelag_sim::counters::Fraction;
use edgelag_stats::{CensoredDuration, IntervalEstimate, censored_quantiles, estimate_fraction};

use crate::history::MeasuredHistory;

/// Each write is followed at each location that reads its key. A history may have this many such
/// pairs, and one more for each operation. Each takes 24 bytes.
const MAX_TRACKED_WRITES: usize = 10_000_000;

/// What the reads at one location saw of the writes.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Visibility {
    /// Time of each read in seconds.
    latencies: Vec<f64>,
    /// The share of stale reads, for each version that they returned. One late update causes all
    /// stale reads of a version, so only versions are independent.
    stale_by_version: Vec<Fraction>,
    /// Writes that became visible by the same read are together, as they depend on each other.
    delays: Vec<Vec<DelayBounds>>,
}

/// Bounds on the time from the commit of a write until it is visible for good, in seconds.
#[derive(Clone, Copy, PartialEq, Debug)]
struct DelayBounds {
    /// The start of the last read that missed it.
    at_least: f64,
    /// The end of the next read; `None` if there is none.
    at_most: Option<f64>,
}

/// A successful operation, with times in nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Operation {
    start: i64,
    end: i64,
    version: u64,
}

/// The successful operations on one key.
#[derive(Debug, Default)]
struct KeyOperations<'h> {
    /// In the order of their commits.
    writes: Vec<Operation>,
    /// By location, in the order of their starts.
    reads: BTreeMap<&'h str, Vec<Operation>>,
}

/// Checks the reads of each location. Writes commit at their `end_ns`. Operations without a
/// response are left out; [`MeasuredHistory::skipped`] counts them.
///
/// # Errors
/// A successful operation has no version, or there are too many writes for the number of locations.
pub fn visibility(history: &MeasuredHistory) -> Result<BTreeMap<String, Visibility>, String> {
    let keys = group_by_key(history)?;

    let tracked_writes: usize = keys
        .values()
        .map(|key| key.writes.len().saturating_mul(key.reads.len()))
        .fold(0, usize::saturating_add);
    if tracked_writes > MAX_TRACKED_WRITES + history.operations.len() {
        return Err(format!(
            "it has {tracked_writes} pairs of a write and a location that reads its key, which is \
             too many; name each client by its location, or use a part of the history"
        ));
    }

    let mut locations: BTreeMap<String, Visibility> = BTreeMap::new();
    for key in keys.values() {
        for (&location, reads) in &key.reads {
            let visibility = locations.entry(location.to_owned()).or_default();
            visibility.add_reads(&key.writes, reads);
            visibility.add_writes(&key.writes, reads);
        }
    }
    Ok(locations)
}

fn group_by_key(history: &MeasuredHistory) -> Result<BTreeMap<&str, KeyOperations<'_>>, String> {
    let mut keys: BTreeMap<&str, KeyOperations> = BTreeMap::new();
    for record in history
        .operations
        .iter()
        .filter(|record| record.has_succeeded())
    {
        let Some(version) = record.version else {
            return Err(format!("line {} has no version", record.line));
        };
        let operation = Operation {
            start: record.start,
            end: record.end,
            version,
        };

        let key = keys.entry(history.name(record.key)).or_default();
        if record.is_write() {
            key.writes.push(operation);
        } else {
            let location = history.location(record);
            key.reads.entry(location).or_default().push(operation);
        }
    }

    for key in keys.values_mut() {
        key.writes.sort_by_key(|write| write.end);
    }
    Ok(keys)
}

/// The seconds between two times; 0 if they are in the other order. Unix times in nanoseconds have
/// more digits than a float, so they are subtracted first.
fn seconds_between(earlier: i64, later: i64) -> f64 {
    later.max(earlier).abs_diff(earlier) as f64 / 1e9
}

impl Visibility {
    /// The share of stale reads: a newer version had committed before they began.
    pub fn stale_rate(&self) -> Option<IntervalEstimate> {
        let counts: Vec<_> = self
            .stale_by_version
            .iter()
            .map(|stale| stale.as_pair())
            .collect();
        estimate_fraction(&counts, counts.len() as u64).map(|rate| rate.estimate)
    }

    /// The time in seconds in which a share of the reads ends.
    pub fn latency(&self, q: f64) -> f64 {
        let latencies: Vec<_> = self
            .latencies
            .iter()
            .map(|time| CensoredDuration::Complete(*time))
            .collect();
        censored_quantiles(&[latencies], &[q])
            .first()
            .map_or(f64::NAN, |quantile| quantile.estimate.value)
    }

    /// The time in seconds after which a share of the writes is visible, counted from the commit: a
    /// 95% interval, which includes the time between two reads. Its end is infinite if too few
    /// writes became visible.
    pub fn time_to_visibility(&self, q: f64) -> (f64, f64) {
        let best_case = self.delay_interval(q, |at_least, _| at_least);
        let worst_case = self.delay_interval(q, |_, at_most| at_most);
        (
            best_case.map_or(0.0, |(low, _)| low),
            worst_case.map_or(f64::INFINITY, |(_, high)| high),
        )
    }

    /// The interval of a quantile, if each delay is the one of its bounds that `choose` returns.
    fn delay_interval(&self, q: f64, pick_bound: fn(f64, f64) -> f64) -> Option<(f64, f64)> {
        let mut clusters = Vec::new();
        for delays in &self.delays {
            let durations = delays.iter().map(|delay| match delay.at_most {
                Some(at_most) => CensoredDuration::Complete(pick_bound(delay.at_least, at_most)),
                None => CensoredDuration::Censored(delay.at_least),
            });
            clusters.push(durations.collect());
        }
        censored_quantiles(&clusters, &[q])
            .first()?
            .estimate
            .interval
    }

    fn add_reads(&mut self, writes: &[Operation], reads: &[Operation]) {
        let mut uncommitted = writes.iter().peekable();
        let mut newest = 0;
        let mut stale_by_version: BTreeMap<u64, Fraction> = BTreeMap::new();

        for read in reads {
            while let Some(write) = uncommitted.next_if(|write| write.end <= read.start) {
                newest = newest.max(write.version);
            }

            let stale = stale_by_version.entry(read.version).or_default();
            stale.count(read.version < newest);
            self.latencies.push(seconds_between(read.start, read.end));
        }
        self.stale_by_version.extend(stale_by_version.into_values());
    }

    fn add_writes(&mut self, writes: &[Operation], reads: &[Operation]) {
        // The oldest version that a read or a later one returns.
        let mut oldest: Vec<u64> = reads.iter().map(|read| read.version).collect();
        for i in (1..oldest.len()).rev() {
            oldest[i - 1] = oldest[i - 1].min(oldest[i]);
        }

        let mut by_read: BTreeMap<usize, Vec<DelayBounds>> = BTreeMap::new();
        // Version 0 is the initial value, even if the history shows who wrote it.
        for write in writes.iter().filter(|write| write.version > 0) {
            let first_fresh = oldest.partition_point(|&version| version < write.version);
            let (before, after) = reads.split_at(first_fresh);

            by_read.entry(first_fresh).or_default().push(DelayBounds {
                at_least: before
                    .last()
                    .map_or(0.0, |read| seconds_between(write.end, read.start)),
                at_most: after
                    .first()
                    .map(|read| seconds_between(write.end, read.end)),
            });
        }
        self.delays.extend(by_read.into_values());
    }
}
