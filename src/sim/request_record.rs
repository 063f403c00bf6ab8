//! What is known about a client's request from its first attempt to its last consequence.
//!
//! An [`Operation`] is one message on its way, and is copied freely. What must survive a retry, or
//! is shared with hedged copies, stands in the request's [`RequestRecord`]. A request gets its
//! record when it first needs one, so that plain operations cost nothing here.
//!
//! A record lives until its client is done and every RPC has returned, including those that the
//! client has stopped waiting for. Fetches and writes, which can last longer, copy what they need.

use std::iter;
use std::ops::{Index, IndexMut};

use slab::Slab;

use edgelag_base::{ClientGroupIx, LocationIx, RngStream, Time};
use edgelag_model::cache::VersionName;
use edgelag_model::replication::{LogPosition, StrongRead};

use crate::event::{ClosedLoopId, FlowId, OpId, RequestId};
use crate::oracle::ClientId;
use crate::requests::{Operation, RowTtls};
use crate::trial::streams::StreamLabel;

/// The records of all requests in progress that have one.
#[derive(Default)]
pub(crate) struct RequestRecords {
    records: Slab<RequestRecord>,
}

impl RequestRecords {
    /// Creates the record of a request whose current RPC has this random stream.
    pub(crate) fn create(&mut self, rng_stream: RngStream) -> RequestId {
        RequestId::from(self.records.insert(RequestRecord::new(rng_stream)))
    }

    /// The id of an operation's record, which is created if the operation has none yet.
    pub(crate) fn attach(&mut self, operation: &mut Operation) -> RequestId {
        *operation
            .request_id
            .get_or_insert_with(|| self.create(operation.rng_stream))
    }

    /// The record of an operation; `None` if it has needed none so far.
    #[inline]
    pub(crate) fn for_operation(&self, operation: &Operation) -> Option<&RequestRecord> {
        Some(&self[operation.request_id?])
    }

    /// The time from which the latency of an operation counts, over all its attempts.
    #[inline]
    pub(crate) fn latency_start(&self, operation: &Operation) -> Time {
        let earlier = self
            .for_operation(operation)
            .and_then(|record| record.earlier_attempts);
        earlier.map_or(operation.started_at, |earlier| earlier.latency_start)
    }

    /// The record with an id that may be outdated, such as that of a timer. It may be gone, or
    /// belong to a later request.
    pub(crate) fn get(&self, id: RequestId) -> Option<&RequestRecord> {
        self.records.get(id.into())
    }

    /// The position of an operation's current attempt in the history; `None` if it is not recorded.
    pub(crate) fn history(&self, operation: &Operation) -> Option<HistoryIx> {
        self.for_operation(operation)?.current.history
    }

    /// Records that the client has its final result.
    pub(crate) fn finish(&mut self, id: RequestId) {
        self[id].is_finished = true;
        self.free_if_unused(id);
    }

    /// Records that the response to an RPC with timers has reached the client.
    pub(crate) fn end_rpc(&mut self, id: RequestId, rpc: RngStream) {
        self[id].rpc_mut(rpc).is_in_flight = false;
        self.free_if_unused(id);
    }

    fn free_if_unused(&mut self, id: RequestId) {
        if self[id].is_finished && !self[id].has_rpc_in_flight() {
            self.records.remove(id.into());
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }
}

impl Index<RequestId> for RequestRecords {
    type Output = RequestRecord;

    #[inline]
    fn index(&self, id: RequestId) -> &RequestRecord {
        &self.records[id.into()]
    }
}

impl IndexMut<RequestId> for RequestRecords {
    #[inline]
    fn index_mut(&mut self, id: RequestId) -> &mut RequestRecord {
        &mut self.records[id.into()]
    }
}

/// The state of a request, across its retries, its hedged copies, and the get and put of an update.
#[derive(Debug)]
pub(crate) struct RequestRecord {
    /// Who sends it; `None` if the history does not record it.
    pub(crate) user: Option<ClientId>,
    /// The client in a closed loop that continues when the request ends.
    pub(crate) closed_loop: Option<ClosedLoopId>,
    /// The step of a flow to which it belongs, until it has its own response or failure.
    pub(crate) step: Option<StepPart>,
    /// The change of its flow. A write can get its version after the flow has given up.
    pub(crate) change: Option<ChangePart>,
    /// The times to live that it sets; [`Rpc::sets_ttls`] says where they apply.
    pub(crate) ttls: RowTtls,
    /// For how many reads of its key it stands; 1 unless it is a thinned read of a hot key.
    pub(crate) thinning: u64,
    /// `None` during the first attempt.
    pub(crate) earlier_attempts: Option<EarlierAttempts>,
    /// `None` unless the client waits for an attempt that has a timeout or may be hedged.
    pub(crate) timer: Option<AttemptTimer>,
    /// The original RPC of the latest attempt.
    pub(crate) current: Rpc,
    /// Hedged copies, and RPCs of earlier attempts that may still have effects.
    others: Vec<Rpc>,
    is_finished: bool,
}

impl RequestRecord {
    fn new(rng_stream: RngStream) -> RequestRecord {
        RequestRecord {
            user: None,
            closed_loop: None,
            step: None,
            change: None,
            ttls: RowTtls::default(),
            thinning: 1,
            earlier_attempts: None,
            timer: None,
            current: Rpc::new(rng_stream, None),
            others: Vec::new(),
            is_finished: false,
        }
    }

    /// The RPC with this random stream.
    ///
    /// # Panics
    /// If the request has not sent it.
    pub(crate) fn rpc(&self, rng_stream: RngStream) -> &Rpc {
        self.rpcs()
            .find(|rpc| rpc.rng_stream == rng_stream)
            .expect("an RPC is kept as long as it can have effects")
    }

    /// Like [`RequestRecord::rpc`].
    pub(crate) fn rpc_mut(&mut self, rng_stream: RngStream) -> &mut Rpc {
        iter::once(&mut self.current)
            .chain(&mut self.others)
            .find(|rpc| rpc.rng_stream == rng_stream)
            .expect("an RPC is kept as long as it can have effects")
    }

    fn rpcs(&self) -> impl Iterator<Item = &Rpc> {
        iter::once(&self.current).chain(&self.others)
    }

    fn has_rpc_in_flight(&self) -> bool {
        self.rpcs().any(|rpc| rpc.is_in_flight)
    }

    /// The request continues with another RPC: a retry, or the put of an update.
    pub(crate) fn continue_with(&mut self, next: Rpc) {
        let previous = std::mem::replace(&mut self.current, next);
        self.others.retain(|rpc| rpc.is_in_flight);
        if previous.is_in_flight {
            self.others.push(previous);
        }
    }

    /// Adds a hedged copy of the current RPC.
    pub(crate) fn add_hedge(&mut self, rng_stream: RngStream) {
        self.others.push(Rpc {
            sets_ttls: false,
            ..Rpc::new(rng_stream, None)
        });
    }

    /// The number of RPCs whose responses the client waits for.
    pub(crate) fn count_awaited(&self) -> usize {
        self.rpcs().filter(|rpc| rpc.is_awaited).count()
    }

    /// The client ignores the responses to all RPCs so far.
    pub(crate) fn stop_waiting(&mut self) {
        self.current.is_awaited = false;
        for rpc in &mut self.others {
            rpc.is_awaited = false;
        }
    }
}

/// One message of a client to a location, and its response. Each has a random stream of its own,
/// which identifies it within its request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rpc {
    pub(crate) rng_stream: RngStream,
    /// `None` if the request is not recorded, and for hedged copies.
    pub(crate) history: Option<HistoryIx>,
    /// While another location serves it: the location that it went to first, which is down.
    pub(crate) redirected_from: Option<LocationIx>,
    /// Whether its response has yet to reach the client. Only tracked for requests with timers.
    pub(crate) is_in_flight: bool,
    /// Whether the client would accept its response. Only timers make a client stop waiting.
    pub(crate) is_awaited: bool,
    /// Whether the TTLs of the request apply: not to hedged copies, and not after its success.
    pub(crate) sets_ttls: bool,
    /// The position in the log that a replica has sent with its response, for a session token.
    pub(crate) position: LogPosition,
}

impl Rpc {
    pub(crate) fn new(rng_stream: RngStream, history: Option<HistoryIx>) -> Rpc {
        Rpc {
            rng_stream,
            history,
            redirected_from: None,
            is_in_flight: false,
            is_awaited: true,
            sets_ttls: true,
            position: LogPosition::START,
        }
    }
}

/// The failed attempts of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EarlierAttempts {
    pub(crate) count: u8,
    /// The time from which the latency counts: the start of the first attempt, plus all think times
    /// between gets and puts since.
    pub(crate) latency_start: Time,
}

/// The timeout and the hedging of one attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AttemptTimer {
    /// A copy of the operation as its client sent it, to hedge it or to let it fail.
    pub(crate) original: OpId,
    /// Tells its events from those of attempts that have ended: timers are never canceled.
    pub(crate) generation: u32,
}

/// What a write takes along from its record, because it can take effect after its client is gone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteTags {
    pub(crate) client_group: ClientGroupIx,
    pub(crate) ttls: RowTtls,
    pub(crate) history: Option<HistoryIx>,
    pub(crate) change: Option<ChangePart>,
}

/// The index of a record in the history of a trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HistoryIx(pub(crate) u32);

/// The position of a request in a step of a flow.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepPart {
    pub(crate) flow: FlowId,
    /// The position of its key among those of the step.
    pub(crate) key_index: u16,
    /// The random stream that all keys of the step share.
    pub(crate) shared_stream: RngStream,
    /// Where it goes, if it is the last resort of its step.
    pub(crate) fallback: Option<StrongRead>,
    pub(crate) named_version: Option<VersionName>,
}

impl StepPart {
    /// The random stream of its first RPC.
    pub(crate) fn first_rpc_stream(&self) -> RngStream {
        step_key_stream(self.shared_stream, self.key_index)
    }
}

/// The random stream of the `nth` key of a step.
pub(crate) fn step_key_stream(step: RngStream, key_index: u16) -> RngStream {
    if key_index == 0 {
        step
    } else {
        StreamLabel::ExtraKey.nth(step, key_index)
    }
}

/// The position of a write in the change of its flow.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ChangePart {
    pub(crate) change: ChangeNumber,
    /// The position of its key among those of its step.
    pub(crate) key_index: u16,
}

/// Identifies the writes of one flow. A flow that begins later has a greater number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct ChangeNumber(pub(crate) u64);

impl ChangeNumber {
    /// The values with which a trial begins. They all belong together.
    pub(crate) const INITIAL: ChangeNumber = ChangeNumber(0);

    pub(crate) fn next(self) -> ChangeNumber {
        ChangeNumber(self.0 + 1)
    }
}
