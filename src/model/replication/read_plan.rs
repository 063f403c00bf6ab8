//! How a policy serves reads.
//!
//! A policy declares one [`ReadPlan`]. Both the messages of a read and the assumptions of the fast
//! paths and observers follow from it, so they cannot disagree.

use edgelag_base::Duration;

use super::bounds::StalenessBounds;
use super::first_responses::FirstResponses;

/// How a read is served once it has reached its coordinator.
#[derive(Clone, Debug)]
pub(super) enum ReadPlan {
    /// The serving replica immediately returns its stored version. The policy never sees the read.
    Local,
    /// The coordinator asks replicas and returns the newest version among the first responses. The
    /// policy never sees the read.
    FirstOf(FirstResponses),
    /// The serving replica responds after steps that the policy runs itself. These reads are always
    /// simulated with events.
    Steps(ReadSteps),
}

/// What the serving replica does before it responds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadSteps {
    /// Checks that it is within these staleness bounds. If not, it waits or redirects the read.
    CheckBounds(StalenessBounds),
    /// Has a majority confirm its leadership. Concurrent reads share a confirmation.
    ConfirmLeader,
    /// Replicates the read through the log, like a write.
    AppendToLog,
    /// Asks the leader what has committed, and waits until it has applied all of that.
    SyncWithLeader,
    /// Looks up the version that was current this long ago, waiting for the log if necessary.
    LookBack(Duration),
}

impl ReadPlan {
    #[inline]
    pub(super) fn path(&self) -> ReadPath {
        match self {
            ReadPlan::Local => ReadPath::Local,
            ReadPlan::FirstOf(plan) if plan.may_need_extra_steps() => ReadPath::AfterStep,
            ReadPlan::FirstOf(_) => ReadPath::Collected,
            ReadPlan::Steps(steps) => match steps {
                ReadSteps::CheckBounds(_) => ReadPath::Local,
                ReadSteps::ConfirmLeader | ReadSteps::AppendToLog => ReadPath::AfterStep,
                ReadSteps::SyncWithLeader | ReadSteps::LookBack(_) => ReadPath::OtherVersion,
            },
        }
    }

    #[inline]
    pub(super) fn coupling(&self) -> Option<Coupling> {
        match self {
            ReadPlan::Local => None,
            ReadPlan::FirstOf(plan) => plan.repairs().then_some(Coupling::Repairs),
            ReadPlan::Steps(steps) => Some(match steps {
                ReadSteps::CheckBounds(_) | ReadSteps::SyncWithLeader => Coupling::Waits,
                ReadSteps::ConfirmLeader => Coupling::SharedConfirmations,
                ReadSteps::AppendToLog => Coupling::Ordered,
                ReadSteps::LookBack(_) => Coupling::Past,
            }),
        }
    }

    #[inline]
    pub(super) fn steps(&self) -> Option<ReadSteps> {
        match self {
            ReadPlan::Local | ReadPlan::FirstOf(_) => None,
            ReadPlan::Steps(steps) => Some(*steps),
        }
    }
}

/// How reads are served, as derived from the policy's read plan.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadPath {
    /// Replicas send their versions to the coordinator, which returns the newest of the first
    /// responses.
    Collected,
    /// The coordinating replica returns its stored version immediately.
    Local,
    /// A replica returns its stored version after another step.
    AfterStep,
    /// A replica returns an earlier version, or waits for a later one.
    OtherVersion,
}

/// Why reads and writes must be simulated together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Coupling {
    /// Reads cause writes.
    Repairs,
    /// Reads wait for writes.
    Waits,
    /// Reads pass through the log.
    Ordered,
    /// Reads return earlier states.
    Past,
    /// Reads wait for earlier reads, because members request one confirmation of the leadership at
    /// a time.
    SharedConfirmations,
}
