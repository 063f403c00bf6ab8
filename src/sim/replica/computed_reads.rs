//! A fast path that computes replica reads without simulating their messages.
//!
//! A trial partitioned by location simulates all writes first and has no faults, timeouts, or
//! server queues. A read therefore depends only on its network delays and the recorded replica
//! history. Each delay is drawn from the RNG stream its message would have used, so timings match
//! sequential execution exactly.

use edgelag_base::{Duration, LocationIx, ReplicaIx, Time};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;
use edgelag_model::replication::{ReadPath, ReplicaOpKind};

use super::ReplicaHandler;
use crate::context::effect::{Effect, Effects, ReplicaRead};
use crate::event::id_slab::IdSlab;
use crate::event::priority;
use crate::event::{ComputedReadId, Event, Requester};
use crate::group::ReplicaGroup;
use crate::request::Request;
use crate::trial::Trial;
use crate::trial::streams::StreamLabel;

/// The result of a read computed without simulating its messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReadOutcome {
    pub(crate) response: ReadResponse,
    /// When the response reaches the requester.
    pub(crate) completes_at: Time,
    pub(crate) is_from_leader: bool,
}

/// The timing of one replica's read response.
#[derive(Clone, Copy, Debug)]
struct ReplicaResponse {
    /// When the response reaches the coordinator.
    arrives_at: Time,
    /// When the replica performs its local read.
    read_at: Time,
    replica: ReplicaIx,
}

impl ReplicaHandler<'_, '_> {
    /// Computes a read's outcome and schedules its response. Updates the metrics for measured
    /// reads.
    pub(super) fn schedule_computed(&mut self, read: &ReplicaRead, rank: u32) {
        let trial = self.context.trial;
        let outcome =
            self.replica_ops
                .computed
                .compute(trial, self.group, read.request, self.context.now());

        if let Some(reader) = read.measured_at {
            let key = read.request.key;
            let weight = self.weight(read.requester, key);
            self.meter.count_origin_response(
                reader,
                key,
                outcome.response,
                outcome.is_from_leader,
                read.strong,
                weight,
            );
        }

        let id = self
            .replica_ops
            .computed
            .pending
            .insert((read.requester, outcome.response));
        let rank = priority::response_rank(rank);
        self.context.schedule_ranked(
            outcome.completes_at,
            priority::unless_probe(priority::READ_RESPONSE, read.request.is_probe),
            rank,
            Event::ComputedRead(id),
        );
    }
}

/// Holds responses to fast-path reads until their delivery time.
#[derive(Default)]
pub(crate) struct ComputedReads {
    pending: IdSlab<ComputedReadId, (Requester, ReadResponse)>,
    /// A scratch buffer, reused to avoid allocations.
    responses: Vec<ReplicaResponse>,
}

impl ComputedReads {
    /// Delivers a pending response to its requester.
    pub(crate) fn deliver(&mut self, id: ComputedReadId, effects: &mut Effects) {
        let (requester, response) = self.pending.remove(id);
        effects.emit(Effect::FromReplicas(requester, response));
    }

    /// Computes the outcome of a read sent at `started_at`. Updates no counters.
    pub(crate) fn compute(
        &mut self,
        trial: &Trial,
        group: &ReplicaGroup,
        request: Request,
        started_at: Time,
    ) -> ReadOutcome {
        let route = group.route(ReplicaOpKind::Read, request);
        let coordinator = route.coordinator();
        let (request_delay, response_delay) = coordinator_delays(trial, request, coordinator);

        let responses = &mut self.responses;
        responses.clear();
        let quorum = route.for_each_queried(|replica| {
            responses.push(query_replica(
                trial,
                request,
                coordinator,
                replica,
                started_at + request_delay,
            ));
        });
        // The sort must be stable: simultaneous responses arrive in request order.
        responses.sort_by_key(|response| (response.arrives_at, response.read_at));

        let (last, earlier) = responses[..usize::from(quorum)]
            .split_last()
            .expect("a read waits for at least one replica");

        // Report the quorum's newest version and its earliest read time.
        let replicas = &group.replicas;
        let mut version = replicas.read(last.replica, request.key, last.read_at);
        let mut read_at = last.read_at;
        for response in earlier {
            version = version.max(replicas.read(response.replica, request.key, response.read_at));
            read_at = read_at.min(response.read_at);
        }

        ReadOutcome {
            response: ReadResponse::from_replica(version, read_at),
            completes_at: last.arrives_at + response_delay,
            is_from_leader: group.hosts_leader(coordinator),
        }
    }
}

/// Returns the `(request, response)` network delays between the requester and the coordinator.
#[inline]
fn coordinator_delays(
    trial: &Trial,
    request: Request,
    coordinator: LocationIx,
) -> (Duration, Duration) {
    let Request {
        from, rng_stream, ..
    } = request;
    if from == coordinator {
        return (Duration::ZERO, Duration::ZERO);
    }

    let up_stream = StreamLabel::CoordinatorUp.stream(rng_stream);
    let down_stream = trial
        .response_label(
            StreamLabel::CoordinatorDown,
            Leg::Response,
            coordinator,
            from,
        )
        .stream(rng_stream);

    let up = trial.hop(Leg::Request, from, coordinator, up_stream);
    let down = trial.hop(Leg::Response, coordinator, from, down_stream);
    (up.unwrap_or_default(), down.unwrap_or_default())
}

/// Computes the response timing for a query that the coordinator sends to `replica` at `sent_at`.
#[inline]
fn query_replica(
    trial: &Trial,
    request: Request,
    coordinator: LocationIx,
    replica: ReplicaIx,
    sent_at: Time,
) -> ReplicaResponse {
    let spec = &trial.case.namespaces[request.namespace];
    if spec.policy.read_path() == ReadPath::Local {
        return ReplicaResponse {
            arrives_at: sent_at,
            read_at: sent_at,
            replica,
        };
    }

    let stream = request.rng_stream;
    let request_delay =
        trial.delay_to_replica(spec, Leg::ReadRequest, coordinator, replica, stream);
    let response_delay =
        trial.delay_from_replica(spec, Leg::ReadResponse, replica, coordinator, stream);
    ReplicaResponse {
        arrives_at: sent_at + request_delay + response_delay,
        read_at: sent_at + request_delay,
        replica,
    }
}
