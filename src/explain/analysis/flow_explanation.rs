//! Reconstructs why a flow failed: the write that only one of two steps saw, and why the other one
//! did not.

use edgelag_base::{Time, Version};
use edgelag_model::case::{Case, FlowFailure};
use edgelag_scenario::SingleCase;
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::{FailedFlow, History, Record, trace_key_until};

use super::facts::ReadHistory;
use super::failed_read::{ActiveFault, faults_during};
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
    pub committed_at: Time,
    /// Whether it is not the write of the change, but a later one that has committed first.
    pub(crate) has_overtaken: bool,
}

/// A trial that was recorded.
#[derive(Clone, Copy)]
pub(super) struct TrialRecording<'a> {
    pub(super) case: &'a Case,
    pub(super) single_case: &'a SingleCase,
    pub(super) trial: u32,
    pub(super) history: &'a History,
    pub(super) faults: &'a [FaultPeriod],
    /// When the recording ends; [`Time::NEVER`] for the whole trial.
    pub(super) until: Time,
}

impl TrialRecording<'_> {
    /// Repeats the trial to find out why a stale read missed the write with this commit time.
    pub(super) fn trace_miss(&self, read: &Record, committed_at: Time) -> ReadHistory {
        let replay = trace_key_until(self.case, self.trial, read.namespace, read.key, self.until);
        ReadHistory::for_missed_write(
            self.case,
            self.single_case,
            self.history,
            read,
            committed_at,
            &replay.trace.steps,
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
    pub(super) fn new(recording: TrialRecording, pick: SelectedFlow) -> FlowExplanation {
        let flow = &pick.record;
        let last_step = flow.last_step();
        let violated_requirement = if flow.cause == FlowFailure::Error {
            None
        } else {
            recording.case.flows[flow.flow].steps[last_step].requirement
        };
        let Some(requirement) = violated_requirement else {
            return FlowExplanation {
                earlier: None,
                last: StepFacts::new(recording, flow, last_step, Candidates::Versions(&[])),
                faults: faults_during(flow.last(), recording.faults),
                pick,
            };
        };

        let seen = [flow.last_attempt(requirement.step).version()];
        let (earlier_candidates, last_candidates) = match &flow.change {
            // Both steps saw the same change.
            _ if flow.was_removed => (Candidates::Versions(&[]), Candidates::Versions(&[])),
            // Whichever commits first replaces the required version.
            Some(change) if flow.cause == FlowFailure::TooNew => (
                Candidates::Versions(&change.earlier_key),
                Candidates::VersionsOrLater(&change.last_key),
            ),
            Some(change) => (
                Candidates::Versions(&change.earlier_key),
                Candidates::Versions(&change.last_key),
            ),
            None if flow.cause == FlowFailure::TooNew => {
                let newer = Candidates::NewerThan(seen[0]);
                (newer, newer)
            }
            None => (Candidates::Versions(&seen), Candidates::Versions(&seen)),
        };
        let mut earlier = StepFacts::new(recording, flow, requirement.step, earlier_candidates);
        let mut last = StepFacts::new(recording, flow, last_step, last_candidates);

        match flow.cause {
            FlowFailure::TooNew => earlier.explain_staleness(recording),
            _ => last.explain_staleness(recording),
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
    pub(crate) fn step_facts(&self, step: usize) -> Option<&StepFacts> {
        self.steps().find(|facts| facts.step == step)
    }
}

impl StepFacts {
    fn new(
        recording: TrialRecording,
        flow: &FailedFlow,
        step: usize,
        candidates: Candidates,
    ) -> StepFacts {
        let operation = *flow.last_attempt(step);
        let key_ops = recording
            .history
            .records_for_key(operation.namespace, operation.key);
        let numbers = VersionNumbers::new(
            recording.case,
            operation.namespace,
            recording.history,
            &key_ops,
        );

        let mut writes = Vec::new();
        for &record in key_ops {
            let Some(committed_at) = record.committed_at() else {
                continue;
            };
            let is_same = |other: &Version| other.number() == record.version().number();
            let is_newer = |other: &Version| numbers.get(record.version()) > numbers.get(*other);

            let has_overtaken = match candidates {
                Candidates::Versions(all) | Candidates::VersionsOrLater(all)
                    if all.iter().any(is_same) =>
                {
                    false
                }
                Candidates::VersionsOrLater(versions) if versions.first().is_some_and(is_newer) => {
                    true
                }
                Candidates::NewerThan(seen) if is_newer(&seen) => false,
                _ => continue,
            };
            writes.push(DecisiveWrite {
                record,
                committed_at,
                has_overtaken,
            });
        }

        StepFacts {
            step,
            operation,
            numbers,
            write: writes
                .into_iter()
                .min_by_key(|write| (write.committed_at, write.has_overtaken)),
            stale: None,
        }
    }

    /// Whether a version of its key is that of the decisive write, or newer.
    pub fn is_new(&self, version: Version) -> bool {
        let number = self.numbers.get(version);
        self.write
            .is_some_and(|write| number >= self.numbers.get(write.record.version()))
    }

    fn explain_staleness(&mut self, recording: TrialRecording) {
        let read = &self.operation;
        let Some(write) = self.write else { return };
        if read.stale_by().is_none()
            || write.committed_at > read.started_at
            || self.is_new(read.version())
        {
            return;
        }

        self.stale = Some(recording.trace_miss(read, write.committed_at));
    }
}
