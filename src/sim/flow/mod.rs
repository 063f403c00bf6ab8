//! Tracks running flows (scripted user journeys), links the versions they write across keys, and
//! checks each step's reads. `client/flows.rs` issues the operations.

pub(crate) mod changes;
pub(crate) mod checker;
pub(crate) mod log;

use std::sync::Arc;

use edgelag_base::{FlowIx, LocationIx, RngStream, Time, Version};
use edgelag_model::case::{Case, FlowSession, FlowStep, Item, TimeGrid};
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::counters::{FlowCounters, Segmented};
use crate::event::id_slab::IdSlab;
use crate::event::{ClosedLoopId, FlowId};
use crate::flow::changes::Changes;
use crate::flow::log::FlowLog;
use crate::oracle::ClientId;
use crate::request::record::ChangeNumber;
use crate::request::{Response, RowTtls};
use crate::session::users::Users;
use crate::trial::arrival::sub_cache;
use crate::trial::streams::StreamLabel;

/// Per-trial flow state.
#[derive(Default)]
pub(crate) struct Flows {
    pub(crate) running: IdSlab<FlowId, RunningFlow>,
    pub(crate) changes: Changes,
    /// Per-flow counters, parallel to [`Case::flows`].
    pub(crate) counters: Vec<Segmented<FlowCounters>>,
    /// Present only when the trial is being recorded.
    pub(crate) log: Option<Box<FlowLog>>,
}

impl Flows {
    pub(crate) fn new(case: &Case, grid: &Arc<TimeGrid>) -> Flows {
        Flows {
            counters: FlowCounters::per_flow(case, grid),
            ..Flows::default()
        }
    }
}

/// One user's progress through a flow.
#[derive(Debug)]
pub(crate) struct RunningFlow {
    pub(crate) flow: FlowIx,
    pub(crate) started_at: Time,
    /// Sampling weight: the number of measured flows this one represents, or 0 if it isn't
    /// measured.
    pub(crate) weight: u64,
    /// The thinning factor: how many flows on the same key this flow represents. Equals 1 unless
    /// sampling skips some of that key's flows.
    pub(crate) thinning: u64,
    /// The location where the first step entered the system.
    pub(crate) entry_location: LocationIx,
    /// The user running the flow, or `None` if the clients have no sessions.
    pub(crate) user: Option<ClientId>,
    /// The session and client used by each step so far. Empty if `user` is `None`.
    pub(crate) sessions: Vec<(FlowSession, ClientId)>,
    /// The closed-loop client to resume when the flow ends.
    pub(crate) closed_loop: Option<ClosedLoopId>,
    /// The change number that tags this flow's writes.
    pub(crate) change: ChangeNumber,
    /// The items the flow accesses, one list per [`FlowStep::item_draw`]. Each list starts with the
    /// randomly drawn item and is long enough for the largest batch that uses it.
    pub(crate) items: Vec<Vec<Item>>,
    /// The versions each successful step read or wrote, in `items` order.
    pub(crate) versions: Vec<Vec<Version>>,
    /// Total retries across all steps.
    pub(crate) retries: usize,
    pub(crate) has_fallen_back: bool,
    pub(crate) attempt: Attempt,
}

impl RunningFlow {
    /// Returns the current step's index.
    pub(crate) fn step(&self) -> usize {
        self.versions.len()
    }

    /// Returns the client running the current step, or `None` if the flow has no `user`.
    pub(crate) fn client(&self) -> Option<ClientId> {
        self.sessions.last().map(|&(_, client)| client)
    }

    /// Assigns a session and client to a follow-up `step` at `location`, creating a client if the
    /// session is new.
    pub(crate) fn enter_session(
        &mut self,
        step: &FlowStep,
        location: LocationIx,
        users: &mut Users,
    ) {
        let Some(user) = self.user else { return };

        let session = step.session(self.entry_location, location);
        let client = match self.sessions.iter().find(|(other, _)| *other == session) {
            Some(&(_, client)) => client,
            None => {
                users
                    .anonymous(step.client_group, user.home, self.started_at)
                    .client
            }
        };
        self.sessions.push((session, client));
    }
}

/// One attempt at a step.
#[derive(Debug)]
pub(crate) struct Attempt {
    pub(crate) starts_at: Time,
    pub(crate) location: LocationIx,
    /// The RNG stream for the step's first key. It also determines the access delays and the
    /// serving process, which all keys in the step share.
    pub(crate) rng_stream: RngStream,
    /// The first attempt's RNG stream, which seeds the next step's stream.
    pub(crate) first_stream: RngStream,
    pub(crate) prior_attempts: u8,
    /// The strong read's target. Set only if the final attempt falls back to a strong read.
    pub(crate) fallback: Option<StrongRead>,
    pub(crate) request: StepRequest,
    /// Operations that have received a response or failed permanently.
    pub(crate) finished_parts: Vec<FinishedPart>,
}

impl Attempt {
    /// Creates a step's first attempt.
    pub(crate) fn first(
        starts_at: Time,
        location: LocationIx,
        rng_stream: RngStream,
        request: StepRequest,
    ) -> Attempt {
        Attempt {
            starts_at,
            location,
            rng_stream,
            first_stream: rng_stream,
            prior_attempts: 0,
            fallback: None,
            request,
            finished_parts: Vec::new(),
        }
    }

    /// Creates the next attempt at the same step, with a fresh RNG stream.
    pub(crate) fn retry(&self, case: &Case, step: &FlowStep, starts_at: Time) -> Attempt {
        let rng_stream = StreamLabel::RepeatedStep.stream(self.rng_stream);
        Attempt {
            starts_at,
            rng_stream,
            prior_attempts: self.prior_attempts + 1,
            request: StepRequest::new(case, step, rng_stream),
            finished_parts: Vec::new(),
            ..*self
        }
    }
}

/// A completed operation on one of a step's keys.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedPart {
    /// The item's index within its batch in [`RunningFlow::items`].
    pub(crate) nth: usize,
    pub(crate) response: Response,
}

/// Request parameters shared by all keys in a step. The first step takes them from the arrival
/// event that started the flow.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepRequest {
    pub(crate) kind: OpKind,
    pub(crate) sub_cache: u16,
    /// TTLs set by the trace row, if any.
    pub(crate) ttls: Option<RowTtls>,
}

impl StepRequest {
    /// Builds the request for an attempt that isn't triggered by a workload arrival, such as a
    /// retry or a later step.
    pub(crate) fn new(case: &Case, step: &FlowStep, rng_stream: RngStream) -> StepRequest {
        StepRequest {
            kind: step.kind,
            sub_cache: sub_cache(&case.namespaces[step.namespace], rng_stream),
            ttls: None,
        }
    }
}
