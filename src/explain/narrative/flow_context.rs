//! Looks up the key names and step details needed to describe a failed flow.

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, Flow, FlowFailure, FlowStep};
use edgelag_model::workload::OpKind;
use edgelag_sim::Record;

use crate::analysis::{DecisiveWrite, FlowExplanation, StepFacts};

/// A failed flow and the case it ran in.
#[derive(Clone, Copy)]
pub(super) struct FlowContext<'a> {
    pub(super) case: &'a Case,
    pub(super) facts: &'a FlowExplanation,
}

impl<'a> FlowContext<'a> {
    /// Returns the flow's scenario definition.
    pub(super) fn spec(&self) -> &'a Flow {
        &self.case.flows[self.facts.flow().flow]
    }

    pub(super) fn cause(&self) -> FlowFailure {
        self.facts.flow().cause
    }

    /// Returns true if the last step is an update that erased an earlier step's change.
    pub(super) fn is_overwrite(&self) -> bool {
        self.cause() == FlowFailure::ReadYourWrites
            && self.spec().steps[self.facts.last.step].kind == OpKind::Update
    }

    /// Returns how long a superseded version stays available to the last step (its `keep` setting).
    pub(super) fn retention(&self) -> Duration {
        let requirement = self.spec().steps[self.facts.last.step].requirement;
        let keep = requirement.and_then(|requirement| requirement.keep);
        keep.unwrap_or(Duration::ZERO)
    }

    /// Returns the time at which a cache fetched a version too new for the last step. Returns
    /// `None` unless that fetch happened before the step started.
    pub(super) fn earlier_fetch_time(&self) -> Option<Time> {
        let last = &self.facts.last;
        let age = self.facts.flow().required_retention?;
        let fetched_at = last.write?.committed_at + age;
        if age > Duration::ZERO && fetched_at < last.operation.started_at {
            Some(fetched_at)
        } else {
            None
        }
    }

    /// Returns true if the last step is checked against a step that uses a different key.
    pub(super) fn has_two_keys(&self) -> bool {
        self.facts.flow().change.is_some()
    }

    /// Returns the display name for a step's key. Ambiguous names become `namespace/name`, and
    /// unnamed keys use the namespace name.
    pub(super) fn key_label(&self, step: usize) -> String {
        let steps = &self.spec().steps;
        let flow_step = &steps[step];
        let namespace = &self.case.namespaces[flow_step.namespace].name;
        let name_collides = |other: &FlowStep| {
            other.key_name == flow_step.key_name && other.namespace != flow_step.namespace
        };

        match &flow_step.key_name {
            None => namespace.clone(),
            Some(name) if steps.iter().any(name_collides) => format!("{namespace}/{name}"),
            Some(name) => name.clone(),
        }
    }

    /// Returns one step per key, paired with the write to that key that broke the flow. Sorts by
    /// commit time, and puts steps with no committed write last.
    pub(super) fn decisive_writes(&self) -> Vec<(&'a StepFacts, Option<DecisiveWrite>)> {
        let mut keys = Vec::new();
        if let Some(earlier) = &self.facts.earlier
            && self.has_two_keys()
        {
            keys.push((earlier, earlier.write));
        }
        keys.push((&self.facts.last, self.facts.last.write));

        keys.sort_by_key(|&(step, write)| match write {
            Some(write) => (
                write.committed_at,
                self.write_step_index(step, &write.record),
            ),
            None => (Time::NEVER, None),
        });
        keys
    }

    /// Searches the flow that issued `write` for its first write to `step`'s key. Returns that
    /// write's step index, which breaks ties between simultaneous commits.
    fn write_step_index(&self, step: &StepFacts, write: &Record) -> Option<usize> {
        let writer = self.case.client_groups[write.client.client_group].step?;
        self.case.flows[writer.flow].first_step_writing(self.spec().steps[step.step].key)
    }
}
