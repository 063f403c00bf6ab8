//! Per-request state that must survive retries or be shared with hedged RPCs.
//!
//! An [`Operation`] is a single in-flight message and gets copied freely, so shared state lives in
//! a [`RequestRecord`] instead. Records are allocated lazily, so simple operations don't pay for
//! one.
//!
//! A record is freed once the client has finished and every RPC has returned, including abandoned
//! ones. Fetches and writes can outlive the record, so they copy the fields they need.

use std::iter;
use std::ops::{Index, IndexMut};

use slab::Slab;

use edgelag_base::{ClientGroupIx, LocationIx, RngStream, Time};
use edgelag_model::cache::VersionName;
use edgelag_model::replication::{LogPosition, StrongRead};

use crate::event::{ClosedLoopId, FlowId, OpId, RequestId};
use crate::oracle::ClientId;
use crate::request::{Operation, RowTtls};
use crate::trial::streams::StreamLabel;

/// Storage for the records of in-flight requests.
#[derive(Default)]
pub(crate) struct RequestRecords {
    records: Slab<RequestRecord>,
}

impl RequestRecords {
    /// Allocates a record whose current RPC is identified by `rng_stream`.
    pub(crate) fn create(&mut self, rng_stream: RngStream) -> RequestId {
        RequestId::from(self.records.insert(RequestRecord::new(rng_stream)))
    }

    /// Returns the operation's record ID, allocating a record on first use.
    pub(crate) fn attach(&mut self, operation: &mut Operation) -> RequestId {
        *operation
            .request_id
            .get_or_insert_with(|| self.create(operation.rng_stream))
    }

    /// Returns the operation's record, if one has been allocated.
    #[inline]
    pub(crate) fn for_operation(&self, operation: &Operation) -> Option<&RequestRecord> {
        Some(&self[operation.request_id?])
    }

    /// Returns the start time for measuring the operation's end-to-end latency, including retries.
    #[inline]
    pub(crate) fn latency_start(&self, operation: &Operation) -> Time {
        let earlier = self
            .for_operation(operation)
            .and_then(|record| record.earlier_attempts);
        earlier.map_or(operation.started_at, |earlier| earlier.latency_start)
    }

    /// Looks up a possibly stale ID, such as one held by a timer. IDs are reused, so the record may
    /// be missing or belong to a later request.
    pub(crate) fn get(&self, id: RequestId) -> Option<&RequestRecord> {
        self.records.get(id.into())
    }

    /// Returns the history index for the operation's current attempt, or `None` if the attempt
    /// isn't recorded.
    pub(crate) fn history(&self, operation: &Operation) -> Option<HistoryIx> {
        self.for_operation(operation)?.current.history
    }

    /// Marks the client as done with the request, and frees the record if no RPC is in flight.
    pub(crate) fn finish(&mut self, id: RequestId) {
        self[id].is_finished = true;
        self.free_if_unused(id);
    }

    /// Marks an RPC's response as received, and frees the record if it is no longer needed. Applies
    /// only to requests with a timeout or hedge timer.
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

/// State shared across a request's retries, hedged RPCs, and (for an update) get and put.
#[derive(Debug)]
pub(crate) struct RequestRecord {
    /// The issuing user, or `None` if the request isn't recorded in the history.
    pub(crate) user: Option<ClientId>,
    /// The closed-loop client to resume when the request completes.
    pub(crate) closed_loop: Option<ClosedLoopId>,
    /// The flow step that issued the request. Cleared once the request gets its response or fails.
    pub(crate) step: Option<StepPart>,
    /// Links this write to the other writes in its flow. The write may be assigned a version even
    /// after the flow gives up.
    pub(crate) change: Option<ChangePart>,
    /// The requested TTLs, which apply only to RPCs with [`Rpc::sets_ttls`].
    pub(crate) ttls: RowTtls,
    /// The number of same-key reads this request represents. Always 1 except for thinned hot-key
    /// reads.
    pub(crate) thinning: u64,
    /// Retry state, or `None` on the first attempt.
    pub(crate) earlier_attempts: Option<EarlierAttempts>,
    /// Set only while the client is waiting on an attempt that can time out or be hedged.
    pub(crate) timer: Option<AttemptTimer>,
    /// The latest attempt's original (non-hedge) RPC.
    pub(crate) current: Rpc,
    /// Hedged RPCs, plus RPCs from earlier attempts that may still take effect.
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

    /// Returns the RPC identified by `rng_stream`.
    ///
    /// # Panics
    /// Panics if the record has no such RPC.
    pub(crate) fn rpc(&self, rng_stream: RngStream) -> &Rpc {
        self.rpcs()
            .find(|rpc| rpc.rng_stream == rng_stream)
            .expect("an RPC is kept as long as it can have effects")
    }

    /// Returns a mutable reference to an RPC. See [`RequestRecord::rpc`].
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

    /// Makes `next` (a retry or an update's put) the current RPC, keeping only those earlier RPCs
    /// that are still in flight.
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

    /// Counts the RPCs that the client is still waiting on.
    pub(crate) fn count_awaited(&self) -> usize {
        self.rpcs().filter(|rpc| rpc.is_awaited).count()
    }

    /// Abandons all RPCs sent so far, so that the client ignores their responses.
    pub(crate) fn stop_waiting(&mut self) {
        self.current.is_awaited = false;
        for rpc in &mut self.others {
            rpc.is_awaited = false;
        }
    }
}

/// One round trip between a client and a location. Within a request, each RPC is identified by its
/// unique RNG stream.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rpc {
    pub(crate) rng_stream: RngStream,
    /// The history index, or `None` for hedges and unrecorded requests.
    pub(crate) history: Option<HistoryIx>,
    /// The original target location, set while the RPC is being redirected because that location is
    /// down.
    pub(crate) redirected_from: Option<LocationIx>,
    /// Whether the response is still outstanding. Tracked only for requests with timers.
    pub(crate) is_in_flight: bool,
    /// Whether the client would still accept the response. Only requests with timers abandon RPCs.
    pub(crate) is_awaited: bool,
    /// Whether this RPC uses the TTLs in `RequestRecord::ttls`. False for hedges and once the
    /// request has succeeded.
    pub(crate) sets_ttls: bool,
    /// The log position from the replica's response, used for session tokens.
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

/// A summary of a request's failed attempts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EarlierAttempts {
    pub(crate) count: u8,
    /// The start time for latency measurement: the first attempt's start, shifted forward to
    /// exclude think time between gets and puts.
    pub(crate) latency_start: Time,
}

/// Timeout and hedging state for one attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AttemptTimer {
    /// A copy of the operation as sent, used to issue a hedge or report a failure.
    pub(crate) original: OpId,
    /// Timers are never canceled, so this generation number filters out events from finished
    /// attempts.
    pub(crate) generation: u32,
}

/// Metadata that a write copies from its request record, since the write can take effect after its
/// client is gone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteTags {
    pub(crate) client_group: ClientGroupIx,
    pub(crate) ttls: RowTtls,
    pub(crate) history: Option<HistoryIx>,
    pub(crate) change: Option<ChangePart>,
}

/// An index into a trial's operation history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HistoryIx(pub(crate) u32);

/// Links a request to the flow step that issued it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepPart {
    pub(crate) flow: FlowId,
    /// The key's index within the step.
    pub(crate) key_index: u16,
    /// The RNG stream shared by all keys in the step.
    pub(crate) shared_stream: RngStream,
    /// The routing override, if this request is the step's fallback read.
    pub(crate) fallback: Option<StrongRead>,
    pub(crate) named_version: Option<VersionName>,
}

impl StepPart {
    /// Returns the RNG stream for the request's first RPC.
    pub(crate) fn first_rpc_stream(&self) -> RngStream {
        step_key_stream(self.shared_stream, self.key_index)
    }
}

/// Derives a per-key RNG stream from a step's shared stream.
pub(crate) fn step_key_stream(step: RngStream, key_index: u16) -> RngStream {
    if key_index == 0 {
        step
    } else {
        StreamLabel::ExtraKey.nth(step, key_index)
    }
}

/// Links a write to its flow's change (the set of writes that the flow makes).
#[derive(Clone, Copy, Debug)]
pub(crate) struct ChangePart {
    pub(crate) change: ChangeNumber,
    /// The key's index within the step.
    pub(crate) key_index: u16,
}

/// Identifies the set of writes made by one flow. Numbers increase in flow start order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct ChangeNumber(pub(crate) u64);

impl ChangeNumber {
    /// The change number shared by all of the trial's initial values.
    pub(crate) const INITIAL: ChangeNumber = ChangeNumber(0);

    pub(crate) fn next(self) -> ChangeNumber {
        ChangeNumber(self.0 + 1)
    }
}
