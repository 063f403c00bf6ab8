//! Explains a failed flow. When two steps disagree, this module finds the write that one step saw
//! and traces why the other missed it.

use edgelag_base::{Time, Version};
use edgelag_model::case::{Case, FlowFailure};
use edgelag_scenario::SingleCase;
use edgelag_sim::counters::FaultPeriod;
use edgelag_sim::{FailedFlow, History, Record, trace_key_until};

use super::facts::ReadHistory;
use super::failed_read::{ActiveFault, faults_during};
use super::flow_selection::SelectedFlow;
use super::numbers::VersionNumbers;

/// A failed flow and the events that caused the failure.
#[derive(Debug)]
pub struct FlowExplanation {
    /// The selected flow and why it was chosen.
    pub pick: SelectedFlow,
    /// The step that `last` is checked against, or `None` if an operation error failed the flow.
    pub earlier: Option<StepFacts>,
    /// The step that failed.
    pub last: StepFacts,
    /// Faults active during the last attempt. Empty unless an operation error failed the flow.
    pub(crate) faults: Vec<ActiveFault>,
}

/// Details about a flow's failing step, or the earlier step it was checked against.
#[derive(Debug)]
pub struct StepFacts {
    /// The zero-based step index.
    pub(crate) step: usize,
    /// The step's final attempt.
    pub operation: Record,
    /// Display numbers for the key's versions.
    pub(crate) numbers: VersionNumbers,
    /// The write that only one of the two steps saw, or `None` if no such write committed. For a
    /// multi-key change, this is the write to this step's key.
    pub write: Option<DecisiveWrite>,
    /// The reason this step missed `write`. Set only for a stale read that started after the
    /// commit.
    pub stale: Option<ReadHistory>,
}

/// The write that broke a flow, because one step saw it and another didn't.
#[derive(Clone, Copy, Debug)]
pub struct DecisiveWrite {
    pub(crate) record: Record,
    /// The write's commit time.
    pub committed_at: Time,
    /// Whether this write overtook an older multi-key change by committing first on the same key.
    pub(crate) has_overtaken: bool,
}

/// A borrowed view of a recorded trial, with the inputs needed to replay it.
#[derive(Clone, Copy)]
pub(super) struct TrialRecording<'a> {
    pub(super) case: &'a Case,
    pub(super) single_case: &'a SingleCase,
    pub(super) trial: u32,
    pub(super) history: &'a History,
    pub(super) faults: &'a [FaultPeriod],
    /// The recording's end time, or [`Time::NEVER`] if it covers the whole trial.
    pub(super) until: Time,
}

impl TrialRecording<'_> {
    /// Replays the trial to trace why `read` missed the write that committed at `committed_at`.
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

/// The versions to search for the write that explains a flow's failure. The earliest commit wins.
#[derive(Clone, Copy)]
enum Candidates<'a> {
    Versions(&'a [Version]),
    /// The listed versions, which must be sorted, plus any newer ones.
    VersionsOrLater(&'a [Version]),
    NewerThan(Version),
}

impl FlowExplanation {
    /// Explains the selected flow. Replays the trial with key tracing if a stale read is involved.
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
            // The required value was deleted or expired. Both steps saw the same change, so neither
            // missed a write.
            _ if flow.was_removed => (Candidates::Versions(&[]), Candidates::Versions(&[])),
            // A later write can also overwrite the required version, if it commits first.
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

    /// Returns the failed flow's record.
    pub fn flow(&self) -> &FailedFlow {
        &self.pick.record
    }

    /// Yields the earlier step, if any, followed by the failing step.
    pub fn steps(&self) -> impl Iterator<Item = &StepFacts> {
        self.earlier.iter().chain([&self.last])
    }

    /// Returns true if `step` saw an older version than the step it's compared with.
    pub(crate) fn is_behind(&self, step: usize) -> bool {
        match (&self.earlier, self.flow().cause) {
            (None, _) => false,
            (Some(earlier), FlowFailure::TooNew) => step == earlier.step,
            (Some(_), _) => step == self.last.step,
        }
    }

    /// Finds the entry in [`FlowExplanation::steps`] whose step index is `step`.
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

    /// Returns true if `self.write` is set and `version` is at least as new.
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
