//! Reads and writes at the replicas.

pub(crate) mod answers;
pub(crate) mod effects;
pub(crate) mod exchange;
pub(crate) mod parked_requests;
pub(crate) mod redirection;
pub(crate) mod session_tokens;
pub(crate) mod shared_confirmations;
pub(crate) mod versions;

use std::ops::{Index, IndexMut};

use crate::event::ExchangeId;
use crate::id_slab::IdSlab;
use crate::replica::exchange::RunningExchange;
use edgelag_core::model::replication::Effects;

/// The exchanges in progress. An exchange is one read or write at the replicas.
#[derive(Default)]
pub(crate) struct Exchanges {
    /// Number of requests so far.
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
