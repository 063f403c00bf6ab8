//! The single source of truth for how a policy serves reads.
//!
//! Fast paths and observers predict a read's behavior without sending its messages. Deriving both
//! the predictions and the messages from one [`ReadPlan`] keeps them in sync.

use edgelag_base::Duration;

use super::bounds::StalenessBounds;
use super::first_responses::FirstResponses;

/// The strategy for serving a read after it reaches its coordinator.
#[derive(Clone, Debug)]
pub(super) enum ReadPlan {
    /// The serving replica returns its stored version immediately, bypassing the protocol.
    Local,
    /// Scatter-gather: the coordinator queries replicas and returns the newest version among the
    /// first responses, bypassing the protocol.
    FirstOf(FirstResponses),
    /// The protocol runs extra steps before the serving replica responds. These reads always
    /// require event-driven simulation.
    Steps(ReadSteps),
}

/// Extra work that the serving replica does before responding to a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadSteps {
    /// Checks the staleness bounds, and blocks or redirects the read if the replica is too far
    /// behind.
    CheckBounds(StalenessBounds),
    /// Confirms leadership with a majority. Concurrent reads are batched into one confirmation.
    ConfirmLeader,
    /// Replicates the read through the log, like a write.
    AppendToLog,
    /// Fetches the leader's commit index and waits until the replica has applied the log up to it.
    SyncWithLeader,
    /// Reads the version that was current this long ago, waiting for the log to catch up if needed.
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

/// A coarse classification of a policy's read plan.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadPath {
    /// The coordinator gathers versions from replicas and returns the newest among the first
    /// responses.
    Collected,
    /// The serving replica returns its stored version, immediately unless it exceeds a staleness
    /// bound.
    Local,
    /// The read returns a stored version, but may first need an extra step, such as leadership
    /// confirmation, a hedged request, or blocking read repair.
    AfterStep,
    /// A replica returns a historical version or blocks until a newer one arrives.
    OtherVersion,
}

/// A dependency that forces reads and writes to be simulated together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Coupling {
    /// Reads trigger writes through read repair.
    Repairs,
    /// Reads block on writes.
    Waits,
    /// Reads are ordered through the log.
    Ordered,
    /// Reads return historical versions.
    Past,
    /// Reads queue behind earlier reads, because each replica has at most one leadership
    /// confirmation in flight.
    SharedConfirmations,
}
