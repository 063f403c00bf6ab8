//! What is known about a read that failed.

use super::selection::{ReadSelector, TIME_TOLERANCE};
use edgelag_core::base::{Span, Time};
use edgelag_core::observe::FaultPeriod;
use edgelag_world::{History, Record};

/// One of the failed reads of a trial.
#[derive(Clone, Debug)]
pub struct FailedRead {
    /// The read; its `failure` is set.
    pub read: Record,
    /// Whether it began at the time that was asked for.
    pub is_requested: bool,
    /// The number of selected reads that failed.
    pub failed: usize,
    /// The number of selected reads, answered or not.
    pub reads: usize,
    /// The faults that were active while it waited.
    pub faults: Vec<ActiveFault>,
    /// The start of the next answered read of the key at the same location, if there is one.
    pub next_answered: Option<Time>,
}

/// A period in which a fault was active.
#[derive(Clone, Copy, Debug)]
pub struct ActiveFault {
    /// The position of the fault in the case's list.
    pub fault: usize,
    /// When it began.
    pub from: Time,
    /// When it ended.
    pub until: Time,
}

impl FailedRead {
    /// The failed read that began nearest to the selected time, or else the one in the middle of
    /// all; `None` if no selected read failed.
    pub(super) fn select(
        history: &History,
        selector: &ReadSelector,
        faults: &[FaultPeriod],
    ) -> Option<FailedRead> {
        let (failed, answered): (Vec<&Record>, Vec<&Record>) = history
            .records
            .iter()
            .filter(|record| selector.covers(record))
            .partition(|read| read.failure.is_some());

        let middle = failed.get(failed.len() / 2)?;
        let time = selector.at.unwrap_or(middle.begun);
        let distance = |read: &Record| read.begun.since(time).max(time.since(read.begun));
        let read = *failed.iter().min_by_key(|read| distance(read))?;

        let next_answered = answered
            .iter()
            .filter(|other| other.namespace == read.namespace && other.key == read.key)
            .filter(|other| other.location == read.location && other.begun > read.begun)
            .map(|other| other.begun)
            .min();

        Some(FailedRead {
            read: *read,
            is_requested: selector.at.is_some() && distance(read) <= TIME_TOLERANCE,
            failed: failed.len(),
            reads: failed.len() + answered.len(),
            faults: active_during(read, faults),
            next_answered,
        })
    }
}

/// The faults that were active while an operation waited.
pub(super) fn active_during(read: &Record, periods: &[FaultPeriod]) -> Vec<ActiveFault> {
    periods
        .iter()
        .map(|period| ActiveFault {
            fault: usize::from(period.fault),
            from: Time::ZERO + Span::from_nanos(period.from),
            until: Time::ZERO + Span::from_nanos(period.until),
        })
        .filter(|active| active.from <= read.ended && read.begun <= active.until)
        .collect()
}
