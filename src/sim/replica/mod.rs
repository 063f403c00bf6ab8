//! Reads and writes at the replicas.
//!
//! `exchange` takes a request to its coordinator and the response back. At the coordinator, the
//! request may wait: in `parked_requests` during an outage, in `shared_confirmations` for the
//! leader, in `session_tokens` for its replica. `versions` rejects it, or numbers a write. Then the
//! replication policy takes over, and `effects` does what it says, with `messages` between the
//! participants, `waiting` for replicas that are behind, and `commits` of writes. `departures`
//! decides whether a message leaves before its sender fails, and `replay` when a follower applies a
//! write. `answers` hands the result of a read to its requester.

pub(crate) mod answers;
mod availability;
pub(crate) mod commits;
pub(crate) mod departures;
pub(crate) mod effects;
pub(crate) mod exchange;
pub(crate) mod messages;
pub(crate) mod parked_requests;
mod replay;
pub(crate) mod session_tokens;
pub(crate) mod shared_confirmations;
pub(crate) mod versions;
mod waiting;

use std::ops::{Index, IndexMut};

use edgelag_model::replication::Effects;

use crate::event::ExchangeId;
use crate::id_slab::IdSlab;
use crate::replica::exchange::RunningExchange;

/// The exchanges in progress. An exchange is one read or write at the replicas.
#[derive(Default)]
pub(crate) struct Exchanges {
    /// Number of requests so far, with those that needed no exchange; wraps.
    pub(crate) requests: u32,
    pub(crate) running: IdSlab<ExchangeId, RunningExchange>,
    /// A reusable buffer for the effects of a policy.
    pub(crate) effects: Effects,
}

impl Index<ExchangeId> for Exchanges {
    type Output = RunningExchange;

    #[inline]
    fn index(&self, id: ExchangeId) -> &RunningExchange {
        &self.running[id]
    }
}

impl IndexMut<ExchangeId> for Exchanges {
    #[inline]
    fn index_mut(&mut self, id: ExchangeId) -> &mut RunningExchange {
        &mut self.running[id]
    }
}
