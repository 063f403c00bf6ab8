//! The work that stations do, and what happens when it's done.

use edgelag_base::{NamespaceIx, RngStream};
use edgelag_model::cache::ReadResponse;
use edgelag_model::replication::{Message, Participant};
use edgelag_model::station::ServiceKind;

use crate::event::{FetchId, Waiter};
use crate::event_queue::Priority;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::Hold;
use crate::oracle::ResponseSource;
use crate::trial::sample::SampleWeightKey;

/// A request that needs a server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task {
    pub(crate) work: ServiceKind,
    /// The random stream of the service time.
    pub(crate) rng_stream: RngStream,
    /// The priority of the event that ends the service.
    pub(crate) priority: Priority,

    pub(crate) weight_key: SampleWeightKey,
}

/// What happens when a server has finished a task.
#[derive(Debug)]
pub(crate) enum Job {
    Cache(NamespaceIx, CacheJob),
    Replica(NamespaceIx, ReplicaJob),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum CacheJob {
    /// A cache serves a hit.
    Hit(Waiter, ReadResponse, ResponseSource),
    /// A cache stores the result of a fetch.
    Fill(FetchId, ReadResponse),
}

#[derive(Debug)]
pub(crate) enum ReplicaJob {
    /// A replica carries out a request that it coordinates.
    Coordinate(Hold),
    /// A member of an exchange handles a message.
    Deliver(Hold, Participant, Message),
    /// A replica stores a write that it has missed, and that was sent in this term.
    StoreMissed(ReceivedWrite, Term),
}

impl Job {
    /// Whether the job is lost if its site goes down, or with `caches_only` the caches of its site.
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
    /// The task takes no time at this location. The caller carries out the job itself.
    Immediate,
    /// The task waits or is in service. Its job is carried out later.
    Accepted,
    /// The queue is full.
    Rejected,
}
