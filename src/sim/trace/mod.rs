//! Traces: everything that happens to one key in one trial, step by step. Tracing does not change
//! the trial.

pub(crate) mod step;

use edgelag_base::{KeyId, NamespaceIx, Version};

use crate::oracle::Verdict;

pub use step::{Payload, ReplicaChange, RequestTrace, Step, StepKind};

/// Everything that happened to one key in a trial.
#[derive(Clone, Debug)]
pub struct KeyTrace {
    /// The steps in order of time.
    pub steps: Vec<Step>,
}

/// The result of a read that has not failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResult {
    /// The version that the read returned.
    pub version: Version,
    /// Whether that version was stale.
    pub verdict: Verdict,
}

/// Records the steps of one key.
pub(crate) struct Tracer {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    steps: Vec<Step>,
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
    pub(crate) fn watches(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.namespace == namespace && self.key == key
    }

    /// Whether the traced key belongs to a namespace.
    pub(crate) fn is_in(&self, namespace: NamespaceIx) -> bool {
        self.namespace == namespace
    }

    /// Appends a step. The caller has checked that it concerns the traced key.
    pub(crate) fn note(&mut self, step: Step) {
        self.steps.push(step);
    }

    /// The recorded steps, in order of time.
    pub(crate) fn into_steps(self) -> Vec<Step> {
        self.steps
    }
}
