//! Reconstructs why a flow failed: the write that only one of two steps saw, and why the other one
//! did not.

use edgelag_base::{Time, Version};
use edgelag_model::case::{Case, FlowFailure};
use edgelag_scenario::SingleCase;
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::{FailedFlow, History, Record, trace_key_until};

use super::facts::ReadHistory;
use super::failed_read::{ActiveFault, active_during};
use super::flow_selection::SelectedFlow;
use super::numbers::VersionNumbers;

/// The story of one failed flow.
#[derive(Debug)]
pub struct FlowExplanation {
    /// The flow and the reason for its selection.
    pub pick: SelectedFlow,
    /// The step against which the last one is held; `None` if the flow has failed.
    pub earlier: Option<StepFacts>,
    /// The step that failed.
    pub last: StepFacts,
    /// If the flow has failed: the faults that were active during its last attempt.
    pub(crate) faults: Vec<ActiveFault>,
}

/// A step of a failed flow, and the write to its key that matters.
#[derive(Debug)]
pub struct StepFacts {
    /// Its position in the flow, from 0.
    pub(crate) step: usize,
    /// Its last attempt.
    pub operation: Record,
    /// The numbers by which the story calls the versions of its key.
    pub(crate) numbers: VersionNumbers,
    /// The write that only one of the two steps saw, or the part of such a change that has this
    /// key. `None` if it never committed.
    pub write: Option<DecisiveWrite>,
    /// Why the step missed that write, if it is a read that began after the commit.
    pub stale: Option<ReadHistory>,
}

/// A write that only one of two steps saw.
#[derive(Clone, Copy, Debug)]
pub struct DecisiveWrite {
    /// The write.
    pub(crate) record: Record,
    /// When it committed.
    pub committed: Time,
    /// Whether it is not the write of the change, but a later one that has committed first.
    pub(crate) has_overtaken: bool,
}

/// A trial that was recorded.
#[derive(Clone, Copy)]
pub(super) struct Evidence<'a> {
    pub(super) case: &'a Case,
    pub(super) single_case: &'a SingleCase,
    pub(super) trial: u32,
    pub(super) history: &'a History,
    pub(super) faults: &'a [FaultPeriod],
    /// When the recording ends; [`Time::NEVER`] for the whole trial.
    pub(super) until: Time,
}

impl Evidence<'_> {
    /// Repeats the trial to find out why a stale read missed the write with this commit time.
    pub(super) fn trace_miss(&self, read: &Record, committed: Time) -> ReadHistory {
        let traced = trace_key_until(self.case, self.trial, read.namespace, read.key, self.until);
        ReadHistory::for_missed(
            self.case,
            self.single_case,
            self.history,
            read,
            committed,
            &traced.trace.steps,
        )
    }
}

/// The writes to a key among which the first to commit is decisive.
#[derive(Clone, Copy)]
enum Candidates<'a> {
    Versions(&'a [Version]),
    /// These versions, which are in order, and all later ones.
    VersionsOrLater(&'a [Version]),
    NewerThan(Version),
}

impl FlowExplanation {
    /// Explains a selected flow. If a read of it is stale, repeats the trial to trace its key.
    pub(super) fn new(evidence: Evidence, pick: SelectedFlow) -> FlowExplanation {
        let flow = &pick.record;
        let last_step = flow.last_step();
        let violated = if flow.cause == FlowFailure::Error {
            None
        } else {
            evidence.case.flows[flow.flow].steps[last_step].requirement
        };
        let Some(requirement) = violated else {
            return FlowExplanation {
                earlier: None,
                last: StepFacts::new(evidence, flow, last_step, Candidates::Versions(&[])),
                faults: active_during(flow.last(), evidence.faults),
                pick,
            };
        };

        let seen = [flow.result_of(requirement.step).version()];
        let (of_earlier, of_last) = match &flow.change {
            // Both steps saw the same change.
            _ if flow.was_removed => (Candidates::Versions(&[]), Candidates::Versions(&[])),
            // Whichever commits first replaces the required version.
            Some(change) if flow.cause == FlowFailure::TooNew => (
                Candidates::Versions(&change.of_earlier_key),
                Candidates::VersionsOrLater(&change.of_last_key),
            ),
            Some(change) => (
                Candidates::Versions(&change.of_earlier_key),
                Candidates::Versions(&change.of_last_key),
            ),
            None if flow.cause == FlowFailure::TooNew => {
                let newer = Candidates::NewerThan(seen[0]);
                (newer, newer)
            }
            None => (Candidates::Versions(&seen), Candidates::Versions(&seen)),
        };
        let mut earlier = StepFacts::new(evidence, flow, requirement.step, of_earlier);
        let mut last = StepFacts::new(evidence, flow, last_step, of_last);

        match flow.cause {
            FlowFailure::TooNew => earlier.explain_staleness(evidence),
            _ => last.explain_staleness(evidence),
        }
        FlowExplanation {
            pick,
            earlier: Some(earlier),
            last,
            faults: Vec::new(),
        }
    }

    /// What the trial has recorded of the flow.
    pub fn flow(&self) -> &FailedFlow {
        &self.pick.record
    }

    /// The step against which the last one is held, if any, and the last one.
    pub fn steps(&self) -> impl Iterator<Item = &StepFacts> {
        self.earlier.iter().chain([&self.last])
    }

    /// Whether the step at this position is the one of the two that has the older version.
    pub(crate) fn is_behind(&self, step: usize) -> bool {
        match (&self.earlier, self.flow().cause) {
            (None, _) => false,
            (Some(earlier), FlowFailure::TooNew) => step == earlier.step,
            (Some(_), _) => step == self.last.step,
        }
    }

    /// The one of [`FlowExplanation::steps`] with this position, if any.
    pub(crate) fn of_step(&self, step: usize) -> Option<&StepFacts> {
        self.steps().find(|facts| facts.step == step)
    }
}

impl StepFacts {
    fn new(
        evidence: Evidence,
        flow: &FailedFlow,
        step: usize,
        candidates: Candidates,
    ) -> StepFacts {
        let operation = *flow.result_of(step);
        let of_key = evidence.history.of_key(operation.namespace, operation.key);
        let numbers = VersionNumbers::new(
            evidence.case,
            operation.namespace,
            evidence.history,
            &of_key,
        );

        let mut writes = Vec::new();
        for &record in of_key {
            let Some(committed) = record.committed() else {
                continue;
            };
            let is_same = |other: &Version| other.number() == record.version().number();
            let is_newer = |other: &Version| numbers.of(record.version()) > numbers.of(*other);

            let has_overtaken = match candidates {
                Candidates::Versions(all) | Candidates::VersionsOrLater(all)
                    if all.iter().any(is_same) =>
                {
                    false
                }
                Candidates::VersionsOrLater(all) if all.first().is_some_and(is_newer) => true,
                Candidates::NewerThan(seen) if is_newer(&seen) => false,
                _ => continue,
            };
            writes.push(DecisiveWrite {
                record,
                committed,
                has_overtaken,
            });
        }

        StepFacts {
            step,
            operation,
            numbers,
            write: writes
                .into_iter()
                .min_by_key(|write| (write.committed, write.has_overtaken)),
            stale: None,
        }
    }

    /// Whether a version of its key is that of the decisive write, or newer.
    pub fn is_new(&self, version: Version) -> bool {
        let number = self.numbers.of(version);
        self.write
            .is_some_and(|write| number >= self.numbers.of(write.record.version()))
    }

    fn explain_staleness(&mut self, evidence: Evidence) {
        let read = &self.operation;
        let Some(write) = self.write else { return };
        if read.overdue().is_none() || write.committed > read.begun || self.is_new(read.version()) {
            return;
        }

        self.stale = Some(evidence.trace_miss(read, write.committed));
    }
}
