//! Clients: arrivals and results of their operations, timeouts, retries, hedged reads, failover
//! and flows.

pub(crate) mod arrivals;
mod closed_loop;
mod drawn_writes;
mod failover;
mod flows;
mod hot_reads;
mod operation;
pub(crate) mod replay;
pub(crate) mod replayed_reads;
mod response;
mod retries;
mod schedule;
pub(crate) mod selection;
mod timeouts_and_hedges;

use std::sync::Arc;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, TimeGrid};

use crate::cache::Caches;
use crate::client::arrivals::ArrivalQueue;
use crate::client::closed_loop::ClosedLoops;
use crate::client::hot_reads::HotReads;
use crate::client::retries::RetryBudgets;
use crate::client::timeouts_and_hedges::ClientTimers;
use crate::context::Context;
use crate::effect::{Commit, Effects};
use crate::event::{ClientEvent, OpId, ResponseId};
use crate::flow::Flows;
use crate::group::ReplicaGroup;
use crate::id_slab::IdSlab;
use crate::meter::Meter;
use crate::operations::Operations;
use crate::request_record::{RequestRecords, WriteTags};
use crate::requests::{Operation, Response, StartedWrite};
use crate::server::station::Stations;
use crate::session::history::Record;
use crate::session::recorder::Recorder;
use crate::trial::Trial;
use crate::trial::arrival::NextArrival;
use selection::OpFilter;

/// All clients of a trial.
pub(crate) struct Clients {
    /// The next operations of all clients that are not in a closed loop.
    pub(crate) arrivals: ArrivalQueue,
    hot_reads: HotReads,
    /// The writes that a sample has drawn in advance.
    drawn_writes: Vec<NextArrival>,
    /// Operations that wait for an event, a cache or the replicas.
    ops: IdSlab<OpId, Operation>,
    /// Responses on their way to their clients.
    responses: IdSlab<ResponseId, Response>,
    requests: RequestRecords,
    pub(crate) flows: Flows,
    /// Records sessions and the history of operations; `None` if the case needs neither.
    pub(crate) recorder: Option<Box<Recorder>>,
    closed_loops: ClosedLoops,
    timers: ClientTimers,
    retry_budgets: RetryBudgets,
}

impl Clients {
    pub(crate) fn new(case: &Case, grid: &Arc<TimeGrid>, arrivals: ArrivalQueue) -> Clients {
        Clients {
            arrivals,
            hot_reads: HotReads::default(),
            drawn_writes: Vec::new(),
            ops: IdSlab::default(),
            responses: IdSlab::default(),
            flows: Flows::new(case, grid),
            recorder: Recorder::for_sessions(case),
            requests: RequestRecords::default(),
            closed_loops: ClosedLoops::default(),
            timers: ClientTimers::new(case),
            retry_budgets: RetryBudgets::new(case),
        }
    }

    /// What other subsystems may know about the operations in progress.
    #[inline]
    pub(crate) fn operations<'w>(&'w self, trial: &'w Trial<'w>) -> Operations<'w> {
        Operations {
            trial,
            in_flight: &self.ops,
            requests: &self.requests,
            users: self.recorder.as_ref().map(|recorder| &recorder.users),
        }
    }

    #[inline]
    pub(crate) fn namespace_for(&self, op: OpId) -> NamespaceIx {
        self.ops[op].namespace
    }

    /// Whether all operations and flows have ended and left nothing behind.
    pub(crate) fn is_idle(&self) -> bool {
        self.ops.is_empty()
            && self.responses.is_empty()
            && self.requests.is_empty()
            && self.flows.running.is_empty()
    }

    /// Stores an operation until an event needs it.
    #[inline]
    fn insert_op(&mut self, operation: Operation) -> OpId {
        self.ops.insert(operation)
    }

    /// Removes a stored operation.
    #[inline(always)]
    fn remove_op(&mut self, id: OpId) -> Operation {
        self.ops.remove(id)
    }
}

/// The clients at work, with everything that they may read and change.
pub(crate) struct ClientHandler<'w, 'a> {
    pub(crate) clients: &'w mut Clients,
    pub(crate) context: &'w mut Context<'a>,
    pub(crate) stations: &'w mut Stations<'a>,
    pub(crate) meters: &'w mut [Meter<'a>],
    pub(crate) effects: &'w mut Effects,
    pub(crate) groups: &'w [ReplicaGroup<'a>],
    pub(crate) caches: &'w Caches<'a>,
}

impl ClientHandler<'_, '_> {
    /// Schedules the first of the selected operations that don't come from the arrival queue.
    pub(crate) fn start(&mut self, filter: OpFilter) {
        self.clients.closed_loops.start(self.context);
        self.clients.hot_reads = HotReads::new(self.context.trial, filter);
        self.start_hot_reads();
        self.schedule_drawn_writes(filter);
    }

    #[inline]
    pub(crate) fn handle(&mut self, event: ClientEvent) {
        match event {
            ClientEvent::AtLocation(op) => self.arrive_at_location(op),
            ClientEvent::Response(id) => {
                let response = self.clients.responses.remove(id);
                self.receive(&response);
            }
            ClientEvent::ThinkTimeOver(client) => self.start_next_operation(client),
            ClientEvent::Retry(op) | ClientEvent::PutDue(op) => self.start_deferred(op),
            ClientEvent::StepDue(flow) => self.request_key(flow, 0),
            ClientEvent::HotRead(read) => self.issue_hot_read(read),
            ClientEvent::EntryChanged(cache, key) => self.redraw_hot_reads(cache, key),
            ClientEvent::DrawnWrite(write) => self.start_drawn_write(write),
            ClientEvent::Timeout(timer) => self.time_out(timer),
            ClientEvent::HedgeTimer(timer) => self.send_hedge(timer),
        }
    }

    /// Records the version that a write has got, for the history and for its flow.
    pub(crate) fn record_issued(&mut self, write: &StartedWrite, tags: &WriteTags) {
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = tags.history
        {
            recorder.record_version(history, write.version);
        }
        if let Some(change) = tags.change {
            let case = self.context.trial.case;
            self.clients.flows.changes.link_version(
                case,
                self.groups,
                tags.client_group,
                change,
                write.key,
                write.version,
            );
        }
    }

    /// Records the commit of a write. Returns its record, unless it has none or was already
    /// complete.
    pub(crate) fn record_commit(&mut self, commit: &Commit) -> Option<Record> {
        self.clients
            .recorder
            .as_mut()?
            .record_commit(commit.history?, commit.write.at)
    }

    #[inline]
    fn operations(&self) -> Operations<'_> {
        self.clients.operations(self.context.trial)
    }
}
