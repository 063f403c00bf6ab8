//! Station tasks and their continuations.

use edgelag_base::{NamespaceIx, RngStream};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{Message, Participant};
use edgelag_model::station::ServiceKind;

use crate::event::hold::Hold;
use crate::event::{FetchId, GroupId, Waiter};
use crate::event_queue::Priority;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::oracle::ResponseSource;
use crate::trial::sample::SampleWeightKey;

/// A request that needs a server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task {
    pub(crate) work: ServiceKind,
    /// The RNG stream used to draw the service time.
    pub(crate) rng_stream: RngStream,
    /// The completion event's priority.
    pub(crate) priority: Priority,

    pub(crate) weight_key: SampleWeightKey,
}

/// The continuation to run when a server finishes a task.
#[derive(Debug)]
pub(crate) enum Job {
    Cache(NamespaceIx, CacheJob),
    Replica(GroupId, ReplicaJob),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum CacheJob {
    /// Serves a cache hit.
    Hit(Waiter, ReadResponse, ResponseSource),
    /// Stores a fetch result in the cache.
    Fill(FetchId, ReadResponse),
}

#[derive(Debug)]
pub(crate) enum ReplicaJob {
    /// Runs a request at its coordinator.
    Coordinate(Hold),
    /// Delivers a message to a replica op participant.
    Deliver(Hold, Participant, Message),
    /// Stores a catch-up write that was sent in the given term.
    StoreMissed(ReceivedWrite, Term),
}

impl Job {
    /// Returns `true` if a crash at the job's location aborts it. A `caches_only` crash spares
    /// replica jobs.
    pub(super) fn is_lost_in_crash(&self, caches_only: bool) -> bool {
        match self {
            Job::Cache(..) => true,
            Job::Replica(..) => !caches_only,
        }
    }
}

/// The result of submitting a task.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Submission {
    /// The task has no service time at this location, so the caller must run the job inline.
    Immediate,
    /// The task is queued or in service, and its job will run on completion.
    Accepted,
    /// The queue is full.
    Rejected,
}
