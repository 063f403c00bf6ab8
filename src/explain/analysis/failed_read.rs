//! What is known about a read that failed.

use edgelag_base::{Duration, Time};
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::{History, Record};

use super::selection::{ReadSelector, TIME_TOLERANCE};

/// One of the failed reads of a trial.
#[derive(Clone, Debug)]
pub(crate) struct FailedRead {
    /// The read; its `failure` is set.
    pub(crate) read: Record,
    /// Whether it began at the time that was asked for.
    pub(crate) is_at_requested_time: bool,
    /// The number of selected reads that failed; of a sample, those that it stands for.
    pub(crate) failed_reads: u64,
    /// The number of selected reads, answered or not.
    pub(crate) total_reads: u64,
    /// The faults that were active while it waited.
    pub(crate) faults: Vec<ActiveFault>,
    /// The start of the next answered read of the key at the same location, if there is one.
    pub(crate) next_success_at: Option<Time>,
}

/// A period in which a fault was active.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ActiveFault {
    /// The position of the fault in the case's list.
    pub(crate) fault: usize,
    /// When it began.
    pub(crate) from: Time,
    /// When it ended.
    pub(crate) until: Time,
}

impl FailedRead {
    /// The failed read that began nearest to the selected time, or else the one in the middle of
    /// all; `None` if no selected read failed.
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

/// The faults that were active while an operation waited.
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
