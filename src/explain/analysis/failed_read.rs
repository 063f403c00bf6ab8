//! Selects a failed read and finds the faults that overlapped it.

use edgelag_base::{Duration, Time};
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::{History, Record};

use super::selection::{ReadSelector, TIME_TOLERANCE};

/// A failed read, with the context needed to explain it.
#[derive(Clone, Debug)]
pub(crate) struct FailedRead {
    /// The read's record, which always has a `failure`.
    pub(crate) read: Record,
    /// Whether the read started at the requested time, within `TIME_TOLERANCE`.
    pub(crate) is_at_requested_time: bool,
    /// Number of matching reads that failed, scaled by sampling weight.
    pub(crate) failed_reads: u64,
    /// Weighted number of matching reads, including failures.
    pub(crate) total_reads: u64,
    /// Faults active while the read was in flight.
    pub(crate) faults: Vec<ActiveFault>,
    /// Start time of the next successful read with the same key and location.
    pub(crate) next_success_at: Option<Time>,
}

/// One active period of a fault.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ActiveFault {
    /// Index into the case's faults.
    pub(crate) fault: usize,
    pub(crate) from: Time,
    pub(crate) until: Time,
}

impl FailedRead {
    /// Selects the failed read that started closest to `selector.at`, or the middle one if no time
    /// is given. Returns `None` if no matching read failed.
    pub(super) fn select(
        history: &History,
        selector: &ReadSelector,
        faults: &[FaultPeriod],
    ) -> Option<FailedRead> {
        let mut failures = Vec::new();
        let mut successes = Vec::new();
        let mut failed_reads = 0;
        let mut total_reads = 0;
        for (position, read) in history.records.iter().enumerate() {
            let weight = history.weight(position);
            if weight == 0 || !selector.covers(read) {
                continue;
            }

            total_reads += weight;
            if read.failure().is_some() {
                failures.push(read);
                failed_reads += weight;
            } else {
                successes.push(read);
            }
        }

        let middle = failures.get(failures.len() / 2)?;
        let time = selector.at.unwrap_or(middle.started_at);
        let distance = |read: &Record| read.started_at.since(time).max(time.since(read.started_at));
        let read = *failures.iter().min_by_key(|read| distance(read))?;

        let next_success_at = successes
            .iter()
            .filter(|other| other.namespace == read.namespace && other.key == read.key)
            .filter(|other| other.location == read.location && other.started_at > read.started_at)
            .map(|other| other.started_at)
            .min();

        Some(FailedRead {
            read: *read,
            is_at_requested_time: selector.at.is_some() && distance(read) <= TIME_TOLERANCE,
            failed_reads,
            total_reads,
            faults: faults_during(read, faults),
            next_success_at,
        })
    }
}

/// Returns the faults that were active while `operation` was in flight.
pub(super) fn faults_during(operation: &Record, periods: &[FaultPeriod]) -> Vec<ActiveFault> {
    periods
        .iter()
        .map(|period| ActiveFault {
            fault: usize::from(period.fault),
            from: Time::ZERO + Duration::from_nanos(period.from),
            until: Time::ZERO + Duration::from_nanos(period.until),
        })
        .filter(|fault| fault.from <= operation.ended_at() && operation.started_at <= fault.until)
        .collect()
}
