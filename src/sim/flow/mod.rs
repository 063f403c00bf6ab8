//! Flows in progress, the changes that link the versions of their keys, and the verdict on each
//! step. `client/flows.rs` sends their operations.

pub(crate) mod changes;
pub(crate) mod checker;
pub(crate) mod log;

use std::sync::Arc;

use edgelag_base::{FlowIx, LocationIx, RngStream, Time, Version};
use edgelag_model::case::{Case, FlowSession, FlowStep, Item, TimeGrid};
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::counters::{FlowCounters, Segmented};
use crate::event::{ClosedLoopId, FlowId};
use crate::flow::changes::Changes;
use crate::flow::log::FlowLog;
use crate::id_slab::IdSlab;
use crate::oracle::ClientId;
use crate::request_record::ChangeNumber;
use crate::requests::{Response, RowTtls};
use crate::session::users::Users;
use crate::trial::arrival::sub_cache;
use crate::trial::streams::StreamLabel;

/// All flows of a trial.
#[derive(Default)]
pub(crate) struct Flows {
    pub(crate) running: IdSlab<FlowId, RunningFlow>,
    pub(crate) changes: Changes,
    /// In the order of [`Case::flows`].
    pub(crate) counters: Vec<Segmented<FlowCounters>>,
    /// `None` unless the trial is recorded.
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

/// One user's way through the steps of a flow.
#[derive(Debug)]
pub(crate) struct RunningFlow {
    pub(crate) flow: FlowIx,
    /// Its arrival.
    pub(crate) started_at: Time,
    /// How many measured flows it stands for; 0 if it is not measured.
    pub(crate) weight: u64,
    /// For how many flows of the same key it stands; 1 unless a sample thins them.
    pub(crate) thinning: u64,
    /// Where its first step entered.
    pub(crate) entry_location: LocationIx,
    /// Its user, if the clients have sessions.
    pub(crate) user: Option<ClientId>,
    /// The session and the client of each step so far. Empty without a `user`.
    pub(crate) sessions: Vec<(FlowSession, ClientId)>,
    /// The client in a closed loop that continues when the flow ends.
    pub(crate) closed_loop: Option<ClosedLoopId>,
    /// The change to which its writes belong.
    pub(crate) change: ChangeNumber,
    /// For each [`FlowStep::item_draw`], the drawn item followed by the rest of its largest batch.
    pub(crate) items: Vec<Vec<Item>>,
    /// For each step that has succeeded, the versions that it wrote or saw, in the order of
    /// `items`.
    pub(crate) versions: Vec<Vec<Version>>,
    /// How often it has repeated a step, over all steps.
    pub(crate) retries: usize,
    pub(crate) has_fallen_back: bool,
    pub(crate) attempt: Attempt,
}

impl RunningFlow {
    /// The position of the current step.
    pub(crate) fn step(&self) -> usize {
        self.versions.len()
    }

    /// Returns the client that takes the current step, or `None` without a `user`.
    pub(crate) fn client(&self) -> Option<ClientId> {
        self.sessions.last().map(|&(_, client)| client)
    }

    /// Moves on to a later `step` at `location`. A session that starts there gets a new client.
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
    /// When it begins.
    pub(crate) starts_at: Time,
    pub(crate) location: LocationIx,
    /// The stream of its first key. It also decides what all keys share: the access delays, and the
    /// process that handles them.
    pub(crate) rng_stream: RngStream,
    /// The stream of the first attempt at the step, from which that of the next step derives.
    pub(crate) first_stream: RngStream,
    /// The number of attempts at the step before this one.
    pub(crate) prior_attempts: u8,
    /// Where its reads go, if it is the last resort.
    pub(crate) fallback: Option<StrongRead>,
    pub(crate) request: StepRequest,
    /// The operations that were answered or have failed for good.
    pub(crate) finished_parts: Vec<FinishedPart>,
}

impl Attempt {
    /// The first attempt at a step.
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

    /// The next attempt at the same step.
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

/// The operation on one key of a step, with its result.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedPart {
    /// The position of its item in [`RunningFlow::items`].
    pub(crate) nth: usize,
    pub(crate) response: Response,
}

/// What all keys of a step have in common. The arrival decides it for the first step.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StepRequest {
    pub(crate) kind: OpKind,
    pub(crate) sub_cache: u16,
    /// The times to live that the row of a trace sets.
    pub(crate) ttls: Option<RowTtls>,
}

impl StepRequest {
    /// The request of an attempt that no arrival has started.
    pub(crate) fn new(case: &Case, step: &FlowStep, rng_stream: RngStream) -> StepRequest {
        StepRequest {
            kind: step.kind,
            sub_cache: sub_cache(&case.namespaces[step.namespace], rng_stream),
            ttls: None,
        }
    }
}
