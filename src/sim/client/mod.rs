//! Clients: arrivals and results of their operations, timeouts, retries, hedged reads, failover
//! and flows.

pub(crate) mod arrivals;
mod closed_loop;
mod failover;
mod flows;
pub(crate) mod hot_reads;
mod last_writes;
mod operation;
pub(crate) mod replay;
pub(crate) mod replayed_reads;
mod retries;
pub(crate) mod selection;
mod timeouts_and_hedges;

use edgelag_model::case::Case;

use crate::client::arrivals::{ArrivalQueue, NextArrival};
use crate::client::closed_loop::ClosedLoops;
use crate::client::hot_reads::HotReads;
use crate::client::retries::RetryBudgets;
use crate::client::timeouts_and_hedges::ClientTimers;
use crate::event::OpId;
use crate::id_slab::IdSlab;
use crate::request_record::RequestRecords;
use crate::requests::Operation;

/// All clients of a trial.
pub(crate) struct Clients {
    /// The next operations of all clients that are not in a closed loop.
    pub(crate) arrivals: ArrivalQueue,
    pub(crate) hot_reads: HotReads,
    /// The writes in the gaps of a sample.
    last_writes: Vec<NextArrival>,
    /// Operations that wait for an event or a fetch.
    pub(crate) ops: IdSlab<OpId, Operation>,
    pub(crate) requests: RequestRecords,
    pub(crate) closed_loops: ClosedLoops,
    timers: ClientTimers,
    retry_budgets: RetryBudgets,
}

impl Clients {
    pub(crate) fn new(case: &Case, arrivals: ArrivalQueue) -> Clients {
        Clients {
            arrivals,
            hot_reads: HotReads::default(),
            last_writes: Vec::new(),
            ops: IdSlab::default(),
            requests: RequestRecords::default(),
            closed_loops: ClosedLoops::default(),
            timers: ClientTimers::new(case),
            retry_budgets: RetryBudgets::new(case),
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
