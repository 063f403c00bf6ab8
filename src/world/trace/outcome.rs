//! The trace of a key, and the result of a single operation.

use crate::trace::{RequestTrace, Step, StepKind};
use edgelag_core::base::{Failure, Time, Version};
use edgelag_core::truth::Verdict;

/// Everything that happened to one key in a trial.
#[derive(Clone, Debug)]
pub struct KeyTrace {
    /// The steps in order of time.
    pub steps: Vec<Step>,
}

/// The result of an operation in a repeated run of its trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OperationEnd {
    /// When the operation received its response or failed.
    pub ended: Time,
    /// The response, or the reason for the failure.
    pub result: Result<ReadResult, Failure>,
}

/// The result of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResult {
    /// The version.
    pub version: Version,
    /// The verdict: whether the read was stale.
    pub verdict: Verdict,
    /// When the read began.
    pub begun: Time,
}

impl OperationEnd {
    /// The result of the operation `wanted`, if `step` ends it.
    pub(crate) fn of(wanted: RequestTrace, step: &Step) -> Option<OperationEnd> {
        let result = match step.what {
            StepKind::Answered {
                trace_id,
                begun,
                snapshot,
                verdict,
                ..
            } if trace_id == wanted => Ok(ReadResult {
                version: snapshot.version,
                verdict,
                begun,
            }),
            StepKind::Failed { trace_id, failure } if trace_id == wanted => Err(failure),
            _ => return None,
        };
        Some(OperationEnd {
            ended: step.at,
            result,
        })
    }
}
