//! Which reads of a history were stale, and how long each write stayed invisible.

use std::collections::BTreeMap;

use edgelag_core::stats::{CensoredDuration, Estimate, sampled_censored, sampled_share};

use crate::history::{History, Record};

/// What the reads at one location saw of the writes.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Visibility {
    /// Time of each read in seconds.
    latencies: Vec<f64>,
    /// Stale reads and all reads, for each version that they returned. One late update causes all
    /// stale reads of a version, so only versions are independent.
    seen: Vec<(u64, u64)>,
    /// How many seconds a write was certainly invisible, and after how many it was certainly
    /// visible, or infinity. Writes that became visible by the same read are together, as they
    /// depend on each other.
    delays: Vec<Vec<[f64; 2]>>,
}

/// A successful operation, with times in seconds.
#[derive(Clone, Copy, Debug)]
struct Operation {
    start: f64,
    end: f64,
    version: u64,
}

/// The operations on one key: writes, and reads by location.
type Key = (Vec<Operation>, BTreeMap<String, Vec<Operation>>);

/// Judges the reads of each location. Writes commit at their `end_ns`. Operations without an answer
/// are left out.
///
/// # Errors
/// An operation has no version.
pub fn visibility(history: &History) -> Result<BTreeMap<String, Visibility>, String> {
    let mut locations: BTreeMap<String, Visibility> = BTreeMap::new();
    for (mut writes, reads) in keys(history)?.into_values() {
        writes.sort_by(|a, b| a.end.total_cmp(&b.end));
        for (location, reads) in reads {
            let visibility = locations.entry(location).or_default();
            visibility.add_reads(&writes, &reads);
            visibility.add_writes(&writes, &reads);
        }
    }
    Ok(locations)
}

fn keys(history: &History) -> Result<BTreeMap<&str, Key>, String> {
    let mut keys: BTreeMap<&str, Key> = BTreeMap::new();
    for record in history
        .operations
        .iter()
        .filter(|record| record.end != Record::NEVER)
    {
        let version = record
            .version
            .ok_or_else(|| format!("line {} has no version", record.line))?;
        let (writes, reads) = keys.entry(history.name(record.key)).or_default();
        let operations = if record.writes() {
            writes
        } else {
            reads
                .entry(history.location(record).to_owned())
                .or_default()
        };
        operations.push(Operation {
            start: record.start as f64 / 1e9,
            end: record.end as f64 / 1e9,
            version,
        });
    }
    Ok(keys)
}

impl Visibility {
    /// The share of stale reads: a newer version had committed before they began.
    pub fn stale(&self) -> Option<Estimate> {
        sampled_share(&self.seen, self.seen.len() as u64).map(|share| share.estimate)
    }

    /// The time in seconds in which a share of the reads ends.
    pub fn latency(&self, share: f64) -> f64 {
        let latencies: Vec<_> = self
            .latencies
            .iter()
            .map(|time| CensoredDuration::Complete(*time))
            .collect();
        sampled_censored(&[latencies], &[share])
            .first()
            .map_or(f64::NAN, |quantile| quantile.estimate.value)
    }

    /// The time in seconds after which a share of the writes is visible, counted from the commit: a
    /// 95 % interval, which includes the time between two reads. Its end is infinite if too few
    /// writes became visible.
    pub fn delay(&self, share: f64) -> (f64, f64) {
        let interval = |end: usize| {
            let duration = |delay: &[f64; 2]| {
                if delay[1].is_finite() {
                    CensoredDuration::Complete(delay[end])
                } else {
                    CensoredDuration::Censored(delay[0])
                }
            };
            let durations: Vec<Vec<_>> = self
                .delays
                .iter()
                .map(|all| all.iter().map(duration).collect())
                .collect();
            sampled_censored(&durations, &[share])
                .first()
                .and_then(|quantile| quantile.estimate.interval)
        };
        (
            interval(0).map_or(0.0, |it| it.0),
            interval(1).map_or(f64::INFINITY, |it| it.1),
        )
    }

    /// `writes` are in the order of their commits, `reads` in that of their starts.
    fn add_reads(&mut self, writes: &[Operation], reads: &[Operation]) {
        let (mut newest, mut committed) = (0, writes.iter().peekable());
        let mut seen: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
        for read in reads {
            while let Some(write) = committed.next_if(|write| write.end <= read.start) {
                newest = newest.max(write.version);
            }
            let (stale, all) = seen.entry(read.version).or_default();
            *stale += u64::from(read.version < newest);
            *all += 1;
        }
        self.seen.extend(seen.into_values());
        self.latencies
            .extend(reads.iter().map(|read| read.end - read.start));
    }

    fn add_writes(&mut self, writes: &[Operation], reads: &[Operation]) {
        // The oldest version that a read or a later one returns.
        let mut oldest: Vec<u64> = reads.iter().map(|read| read.version).collect();
        for at in (1..oldest.len()).rev() {
            oldest[at - 1] = oldest[at - 1].min(oldest[at]);
        }
        let mut by_read: BTreeMap<usize, Vec<[f64; 2]>> = BTreeMap::new();
        for write in writes {
            let first = oldest.partition_point(|version| *version < write.version);
            let since = |time: f64| (time - write.end).max(0.0);
            let invisible = first
                .checked_sub(1)
                .map_or(0.0, |last| since(reads[last].start));
            let visible = reads
                .get(first)
                .map_or(f64::INFINITY, |read| since(read.end));
            by_read.entry(first).or_default().push([invisible, visible]);
        }
        self.delays.extend(by_read.into_values());
    }
}
