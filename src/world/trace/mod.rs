//! Traces: everything that happens to one key in one trial, step by step. Tracing does not change
//! the trial.

pub(crate) mod outcome;
pub(crate) mod step;

pub use outcome::{KeyTrace, OperationEnd, ReadResult};
pub use step::{Payload, ReplicaChange, RequestTrace, Step, StepKind, Tier};
pub(crate) use step::{Subject, tier_of};

use edgelag_core::base::{KeyId, NamespaceIx};

/// Records the steps of one key.
pub(crate) struct Tracer {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    pub(crate) recording: Recording,
}

/// The data that a tracer records.
pub(crate) enum Recording {
    /// All steps so far.
    Steps(Vec<Step>),
    /// Only the result of one operation; `None` until the operation ends.
    End(RequestTrace, Option<OperationEnd>),
}

impl Tracer {
    /// Creates a tracer that records all steps of a key.
    pub(crate) const fn of_steps(namespace: NamespaceIx, key: KeyId) -> Tracer {
        Tracer {
            namespace,
            key,
            recording: Recording::Steps(Vec::new()),
        }
    }

    /// The recorded steps; empty if only the end of an operation was recorded.
    pub(crate) fn into_steps(self) -> Vec<Step> {
        match self.recording {
            Recording::Steps(steps) => steps,
            Recording::End(..) => Vec::new(),
        }
    }

    /// Whether the traced key belongs to a namespace.
    pub(crate) fn is_in(&self, namespace: NamespaceIx) -> bool {
        self.namespace == namespace
    }

    pub(crate) fn note(&mut self, step: Step) {
        match &mut self.recording {
            Recording::Steps(steps) => steps.push(step),
            Recording::End(wanted, end) => *end = end.or(OperationEnd::of(*wanted, &step)),
        }
    }

    pub(crate) fn watches(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        (self.namespace, self.key) == (namespace, key)
    }
}
