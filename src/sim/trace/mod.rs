//! Traces every event that affects one key in a trial. Tracing never changes the trial's behavior.

pub(crate) mod step;

use edgelag_base::{KeyId, NamespaceIx, Version};

use crate::oracle::ReadCheck;

pub use step::{Payload, ReplicaChange, StepKind, TraceId, TraceStep};

/// Everything that happened to one key in a trial.
#[derive(Clone, Debug)]
pub struct KeyTrace {
    /// The steps in chronological order.
    pub steps: Vec<TraceStep>,
}

/// The result of a successful read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResult {
    /// The version that the read returned.
    pub version: Version,
    /// The oracle's staleness check for this read.
    pub check: ReadCheck,
}

/// Collects trace steps for one key.
pub(crate) struct Tracer {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    steps: Vec<TraceStep>,
}

impl Tracer {
    pub(crate) const fn new(namespace: NamespaceIx, key: KeyId) -> Tracer {
        Tracer {
            namespace,
            key,
            steps: Vec::new(),
        }
    }

    /// Returns `true` if `key` in `namespace` is the traced key.
    pub(crate) fn traces_key(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.namespace == namespace && self.key == key
    }

    /// Returns `true` if the traced key belongs to `namespace`.
    pub(crate) fn traces_namespace(&self, namespace: NamespaceIx) -> bool {
        self.namespace == namespace
    }

    /// Appends a step. The caller must ensure that the step involves the traced key.
    pub(crate) fn record(&mut self, step: TraceStep) {
        self.steps.push(step);
    }

    /// Returns the recorded steps in chronological order.
    pub(crate) fn into_steps(self) -> Vec<TraceStep> {
        self.steps
    }
}
