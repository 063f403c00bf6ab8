//! Clients: arrivals and results of their operations, timeouts, retries, hedged reads and failover.

pub(crate) mod arrivals;
pub(crate) mod closed_loop;
pub(crate) mod failover;
pub(crate) mod joint_reads;
pub(crate) mod operation;
pub(crate) mod read_back;
pub(crate) mod replay;
pub(crate) mod replayed_reads;
pub(crate) mod retries;
pub(crate) mod selection;
pub(crate) mod timeouts_and_hedges;

use crate::client::arrivals::ArrivalQueue;
use crate::client::closed_loop::ClosedLoops;
use crate::client::joint_reads::JointReads;
use crate::client::retries::RetriedOperations;
use crate::client::timeouts_and_hedges::ClientTimers;
use crate::event::OpId;
use crate::id_slab::IdSlab;
use crate::requests::Operation;
use edgelag_core::case::Case;

/// All clients of a trial.
pub(crate) struct Clients {
    /// The next operations of all clients that are not in a closed loop.
    pub(crate) arrivals: ArrivalQueue,
    /// Operations that wait for an event or a fetch.
    pub(crate) ops: IdSlab<OpId, Operation>,
    /// Retried operations.
    pub(crate) retried: RetriedOperations,
    /// Clients in closed loops.
    pub(crate) closed_loops: ClosedLoops,
    /// Timeouts, hedged reads and retry budgets.
    pub(crate) timers: ClientTimers,
    /// Requests for several keys.
    pub(crate) joint_reads: JointReads,
    /// For each population: whether the end of its reads influences nothing. Always false in the
    /// general execution.
    pub(crate) end_ahead: Vec<bool>,
}

impl Clients {
    pub(crate) fn new(case: &Case, arrivals: ArrivalQueue) -> Clients {
        let (ops, retried, closed_loops, joint_reads) = Default::default();
        let end_ahead = vec![false; case.populations.len()];
        Clients {
            arrivals,
            ops,
            retried,
            closed_loops,
            timers: ClientTimers::new(case),
            joint_reads,
            end_ahead,
        }
    }

    /// Stores an operation until an event needs it.
    #[inline]
    pub(crate) fn keep(&mut self, operation: Operation) -> OpId {
        self.ops.insert(operation)
    }

    /// Removes a stored operation.
    #[inline(always)]
    pub(crate) fn take(&mut self, id: OpId) -> Operation {
        self.ops.remove(id)
    }
}
