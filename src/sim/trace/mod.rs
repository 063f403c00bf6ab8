//! Traces: everything that happens to one key in one trial, step by step. Tracing does not change
//! the trial.

pub(crate) mod step;

use edgelag_base::{KeyId, NamespaceIx, Version};

use crate::oracle::ReadCheck;

pub use step::{Payload, ReplicaChange, StepKind, TraceId, TraceStep};

/// Everything that happened to one key in a trial.
#[derive(Clone, Debug)]
pub struct KeyTrace {
    /// The steps in order of time.
    pub steps: Vec<TraceStep>,
}

/// The result of a read that has not failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResult {
    /// The version that the read returned.
    pub version: Version,
    /// Whether that version was stale.
    pub check: ReadCheck,
}

/// Records the steps of one key.
pub(crate) struct Tracer {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    steps: Vec<TraceStep>,
}

impl Tracer {
    /// Creates a tracer that records all steps of a key.
    pub(crate) const fn new(namespace: NamespaceIx, key: KeyId) -> Tracer {
        Tracer {
            namespace,
            key,
            steps: Vec::new(),
        }
    }

    /// Whether this is the traced key.
    pub(crate) fn traces_key(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.namespace == namespace && self.key == key
    }

    /// Whether the traced key belongs to a namespace.
    pub(crate) fn traces_namespace(&self, namespace: NamespaceIx) -> bool {
        self.namespace == namespace
    }

    /// Appends a step. The caller has checked that it concerns the traced key.
    pub(crate) fn record(&mut self, step: TraceStep) {
        self.steps.push(step);
    }

    /// The recorded steps, in order of time.
    pub(crate) fn into_steps(self) -> Vec<TraceStep> {
        self.steps
    }
}
