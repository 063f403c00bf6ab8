//! Computes the stale-read rate and time to visibility from a recorded history.
//!
//! Reads only poll the store, so time to visibility is interval-censored. If the last stale read
//! starts 40 ms after a commit and the next read ends at 95 ms, we only know that the write became
//! visible between 40 and 95 ms.

use std::collections::BTreeMap;

use edgelag_sim::counters::Fraction;
use edgelag_stats::{CensoredDuration, IntervalEstimate, censored_quantiles, estimate_fraction};

use crate::history::MeasuredHistory;

/// Caps memory use by tracking at most this many (write, reader location) pairs, plus one per
/// operation. Each pair takes 24 bytes.
const MAX_TRACKED_WRITES: usize = 10_000_000;

/// Staleness, read latency, and time to visibility as observed from one location.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Visibility {
    /// Read latencies, in seconds.
    latencies: Vec<f64>,
    /// The stale-read fraction, grouped by the version returned. All stale reads of a version stem
    /// from one late update, so each version counts as one independent sample.
    stale_by_version: Vec<Fraction>,
    /// Each write's time to visibility, clustered by the first read after the last one to miss the
    /// write. Delays in a cluster are correlated because they end at the same read.
    delays: Vec<Vec<DelayBounds>>,
}

/// Bounds on when a write became permanently visible, in seconds since its commit.
#[derive(Clone, Copy, PartialEq, Debug)]
struct DelayBounds {
    /// The start time of the last read that missed the write.
    at_least: f64,
    /// When the read after the last stale one ended, or `None` if there was none (right-censored).
    at_most: Option<f64>,
}

/// A successful read or write. Timestamps are in nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Operation {
    start: i64,
    end: i64,
    version: u64,
}

/// The successful operations on one key.
#[derive(Debug, Default)]
struct KeyOperations<'h> {
    /// Sorted by commit time.
    writes: Vec<Operation>,
    /// Grouped by location and sorted by start time.
    reads: BTreeMap<&'h str, Vec<Operation>>,
}

/// Computes visibility statistics for each location that has reads.
///
/// A write's `end_ns` is treated as its commit time. Operations with no response are ignored and
/// counted by [`MeasuredHistory::skipped`].
///
/// # Errors
/// Fails if a successful operation has no version, or if there are too many (write, location) pairs
/// to track.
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

/// Returns `later - earlier` in seconds, saturating at 0. Subtracts before converting because
/// nanosecond Unix timestamps exceed `f64` precision.
fn seconds_between(earlier: i64, later: i64) -> f64 {
    later.max(earlier).abs_diff(earlier) as f64 / 1e9
}

impl Visibility {
    /// Estimates the stale-read rate. A read is stale if a newer version committed before the read
    /// started.
    pub fn stale_rate(&self) -> Option<IntervalEstimate> {
        let counts: Vec<_> = self
            .stale_by_version
            .iter()
            .map(|stale| stale.as_pair())
            .collect();
        estimate_fraction(&counts, counts.len() as u64).map(|rate| rate.estimate)
    }

    /// Returns the read latency at quantile `q`, in seconds.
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

    /// Returns a 95% confidence interval for the time to visibility at quantile `q`, in seconds
    /// since commit.
    ///
    /// The interval includes the uncertainty from gaps between reads. The upper bound is infinite
    /// if too few writes became visible.
    pub fn time_to_visibility(&self, q: f64) -> (f64, f64) {
        let best_case = self.delay_interval(q, |at_least, _| at_least);
        let worst_case = self.delay_interval(q, |_, at_most| at_most);
        (
            best_case.map_or(0.0, |(low, _)| low),
            worst_case.map_or(f64::INFINITY, |(_, high)| high),
        )
    }

    /// Returns the confidence interval for quantile `q`, using `pick_bound` to resolve each delay
    /// to its lower or upper bound.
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
        // Suffix minimum: `oldest[i]` is the oldest version returned by `reads[i..]`.
        let mut oldest: Vec<u64> = reads.iter().map(|read| read.version).collect();
        for i in (1..oldest.len()).rev() {
            oldest[i - 1] = oldest[i - 1].min(oldest[i]);
        }

        let mut by_read: BTreeMap<usize, Vec<DelayBounds>> = BTreeMap::new();
        // Skip version 0. It is the initial value, even if the history includes a write for it.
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
