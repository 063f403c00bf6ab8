//! Names of the keys and steps of a failed flow, as they appear in sentences.

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, Flow, FlowFailure, FlowStep};
use edgelag_model::workload::OpKind;
use edgelag_sim::Record;

use crate::analysis::{DecisiveWrite, FlowExplanation, StepFacts};

/// The context of all sentences about one flow.
#[derive(Clone, Copy)]
pub(super) struct FlowContext<'a> {
    pub(super) case: &'a Case,
    pub(super) facts: &'a FlowExplanation,
}

impl<'a> FlowContext<'a> {
    /// The flow as the scenario defines it.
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

    /// For how long the last step can still have a version that was replaced.
    pub(super) fn retention(&self) -> Duration {
        let requirement = self.spec().steps[self.facts.last.step].requirement;
        let keep = requirement.and_then(|requirement| requirement.keep);
        keep.unwrap_or(Duration::ZERO)
    }

    /// When a cache fetched too new a version, if that was before the last step began.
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

    /// Whether the last step is held against another key than its own.
    pub(super) fn has_two_keys(&self) -> bool {
        self.facts.flow().change.is_some()
    }

    /// What the key of a step is called: by its name in the scenario if that is unambiguous, or by
    /// its namespace.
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

    /// A step for each key with its decisive write, in the order of the commits. A write that never
    /// committed comes last.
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

    /// The position of a write in its change, which orders commits at the same instant.
    fn write_step_index(&self, step: &StepFacts, write: &Record) -> Option<usize> {
        let writer = self.case.client_groups[write.client.client_group].step?;
        self.case.flows[writer.flow].first_step_writing(self.spec().steps[step.step].key)
    }
}
