//! Follows a read along its route without events: to the coordinator, to the replicas and back.
//! Each delay, service time and loss comes from the random stream that events would use for it, so
//! both executions find the same times.

use edgelag_core::base::{LocationIx, ReplicaIx, RngStream, Span, Time, Version};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::model::network::Leg;
use edgelag_core::model::replication::{
    Exchange, ExchangeKind, Message, Participant, ReadPath, Route,
};
use edgelag_core::model::site::ServiceKind;

use crate::faults::connections::patience;
use crate::faults::{Faults, Transmission};
use crate::message::Endpoints;
use crate::namespace::NamespaceState;
use crate::requests::Request;
use crate::service::station::{Service, Stations};
use crate::trial::streams::Purpose;
use crate::trial::{MemberMessage, Trial};

/// What a read at the replicas returns, and when, if no further write reaches them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReadOutcome {
    pub(super) snapshot: Snapshot,
    /// When the coordinator sends its response.
    pub(super) replied: Time,
    /// When the response reaches the requester.
    pub(super) answered: Time,
    pub(super) coordinator: LocationIx,
    /// The number of replicas that the coordinator waits for.
    pub(super) needed: u16,
    /// When the last message to or from a replica arrives. This can be after `answered`.
    pub(super) last_message: Time,
}

/// A replica's answer to a read.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReplicaAnswer {
    /// When it reaches the coordinator.
    pub(super) arrives: Time,
    /// When the replica reads its version.
    pub(super) read_at: Time,
    pub(super) replica: ReplicaIx,
}

/// What happens on the way of a read. The buffers are reused for the next read.
#[derive(Default)]
pub(super) struct ReadSteps {
    /// The answers that are not lost, in the order of their arrival.
    pub(super) answers: Vec<ReplicaAnswer>,
    /// The work that the read causes at servers.
    pub(super) services: Vec<Service>,
}

/// A read, and everything that it meets on its route.
pub(super) struct ReadCalculation<'w> {
    pub(super) trial: &'w Trial<'w>,
    pub(super) stations: &'w Stations<'w>,
    /// `None` while no fault is active.
    pub(super) faults: Option<&'w Faults<'w>>,
    pub(super) namespace: &'w NamespaceState<'w>,
    pub(super) request: Request,
    pub(super) steps: &'w mut ReadSteps,
}

/// The result of asking the replicas, apart from their answers.
struct AskedReplicas {
    needed: u16,
    last_message: Time,
}

impl ReadCalculation<'_> {
    /// Computes the read, which is sent at `begun`, and records its steps. Returns `None` if a fault
    /// keeps the response from the requester.
    #[inline(always)]
    pub(super) fn outcome(mut self, begun: Time) -> Option<ReadOutcome> {
        self.steps.answers.clear();
        self.steps.services.clear();

        let route = self.namespace.route(ExchangeKind::Read, self.request);
        let coordinator = route.coordinator();

        let reached = self.send_request(coordinator, begun)?;
        if self.faults.is_some() && !self.is_accepted(&route.exchange(), reached) {
            return None;
        }

        let started = if route.serving_replica().is_some() {
            let rng_stream = Purpose::Service.of(self.request.rng_stream);
            self.serve(coordinator, reached, rng_stream)
        } else {
            reached
        };
        let asked = self.ask_replicas(&route, started);

        let awaited = self.steps.answers.get(..usize::from(asked.needed))?;
        let replied = awaited.last()?.arrives;
        let snapshot = self.newest_of(awaited)?;
        let answered = self.send_response(coordinator, replied)?;

        Some(ReadOutcome {
            snapshot,
            replied,
            answered,
            coordinator,
            needed: asked.needed,
            last_message: asked.last_message,
        })
    }

    /// Whether the coordinator starts a read that reaches it at `reached`.
    fn is_accepted(&self, read: &Exchange, reached: Time) -> bool {
        let namespace = self.namespace;
        if let Some(faults) = self.faults
            && faults.answers_with_error(namespace.index, self.request.rng_stream)
        {
            return false;
        }

        namespace.is_up(Participant::Coordinator, read.coordinator)
            && !namespace.lease_expired(read, reached)
            && !namespace.spec.policy.rejects(read, &namespace.placement)
    }

    /// Records the answers of the replicas, which the coordinator asks at `started`.
    #[inline(always)]
    fn ask_replicas(&mut self, route: &Route, started: Time) -> AskedReplicas {
        let needs_no_message = self.namespace.spec.capabilities.reads == ReadPath::Local;
        let mut last_message = started;

        let needed = route.for_each_asked(|replica| {
            if needs_no_message {
                self.steps.answers.push(ReplicaAnswer {
                    arrives: started,
                    read_at: started,
                    replica,
                });
            } else if let Some(ends) = self.ask_replica(route.coordinator(), replica, started) {
                last_message = last_message.max(ends);
            }
        });
        // Stable, because answers of the same instant arrive in the order of their requests.
        self.steps
            .answers
            .sort_by_key(|answer| (answer.arrives, answer.read_at));

        AskedReplicas {
            needed,
            last_message,
        }
    }

    /// Asks one replica by a message, and records its answer unless that is lost. Returns the time
    /// of the last step that takes place; `None` if the request is lost.
    #[inline]
    fn ask_replica(
        &mut self,
        coordinator: LocationIx,
        replica: ReplicaIx,
        sent: Time,
    ) -> Option<Time> {
        let reached = self.send_to_replica(coordinator, replica, sent)?;

        // The arrival counts even if the replica is down now, because it may be up by then.
        let node = Participant::Replica(replica);
        if self.faults.is_some() && !self.namespace.is_up(node, coordinator) {
            return Some(reached);
        }

        let read_at = self.serve_at_replica(replica, reached);
        let Some(arrives) = self.send_from_replica(replica, coordinator, read_at) else {
            return Some(read_at);
        };

        self.steps.answers.push(ReplicaAnswer {
            arrives,
            read_at,
            replica,
        });
        Some(arrives)
    }

    /// The newest version among some answers, as of the earliest time at which one was read.
    #[inline(always)]
    fn newest_of(&self, answers: &[ReplicaAnswer]) -> Option<Snapshot> {
        let replicas = &self.namespace.replicas;

        let version = answers
            .iter()
            .map(|answer| replicas.read(answer.replica, self.request.key, answer.read_at))
            .max()?;
        let read_at = answers.iter().map(|answer| answer.read_at).min()?;
        Some(Snapshot::of_replica(version, read_at))
    }
}

/// Messages. Each method returns when its message arrives; `None` if it is lost.
impl ReadCalculation<'_> {
    #[inline]
    fn send_request(&self, coordinator: LocationIx, sent: Time) -> Option<Time> {
        let ends = Endpoints::new(self.request.from, coordinator);
        self.hop(Leg::Request, ends, Purpose::CoordinatorUp, sent)
    }

    #[inline]
    fn send_response(&self, coordinator: LocationIx, sent: Time) -> Option<Time> {
        let ends = Endpoints::new(coordinator, self.request.from);
        let purpose =
            self.trial
                .answer_purpose(Purpose::CoordinatorDown, Leg::Response, ends.from, ends.to);
        self.hop(Leg::Response, ends, purpose, sent)
    }

    /// A message between the requester and the coordinator, which takes no time within a location.
    #[inline]
    fn hop(&self, leg: Leg, ends: Endpoints, purpose: Purpose, sent: Time) -> Option<Time> {
        if ends.from == ends.to && self.faults.is_none() {
            return Some(sent);
        }

        let rng_stream = purpose.of(self.request.rng_stream);
        let delay = self.trial.hop(leg, ends.from, ends.to, rng_stream);
        self.arrival(ends, sent, delay.unwrap_or_default(), || rng_stream)
    }

    #[inline]
    fn send_to_replica(
        &self,
        coordinator: LocationIx,
        replica: ReplicaIx,
        sent: Time,
    ) -> Option<Time> {
        let spec = self.namespace.spec;
        let rng_stream = self.request.rng_stream;
        let ends = Endpoints::new(coordinator, spec.placement.at[replica]);
        let message = MemberMessage {
            from: Participant::Coordinator,
            to: Participant::Replica(replica),
            message: Message::Read,
        };

        let delay =
            self.trial
                .delay_to_replica(spec, Leg::ReadRequest, coordinator, replica, rng_stream);
        self.arrival(ends, sent, delay, || message.loss_stream(rng_stream))
    }

    #[inline]
    fn send_from_replica(
        &self,
        replica: ReplicaIx,
        coordinator: LocationIx,
        sent: Time,
    ) -> Option<Time> {
        let spec = self.namespace.spec;
        let rng_stream = self.request.rng_stream;
        let ends = Endpoints::new(spec.placement.at[replica], coordinator);
        let message = MemberMessage {
            from: Participant::Replica(replica),
            to: Participant::Coordinator,
            // The version has no influence on whether the message is lost.
            message: Message::ReadReply {
                by: replica,
                version: Version::absent(0),
                read_at: sent,
            },
        };

        let delay = self.trial.delay_from_replica(
            spec,
            Leg::ReadResponse,
            replica,
            coordinator,
            rng_stream,
        );
        self.arrival(ends, sent, delay, || message.loss_stream(rng_stream))
    }

    /// Applies the active faults to a message that normally takes `delay`. The stream that decides
    /// whether it is lost is only derived if there are any.
    #[inline(always)]
    fn arrival(
        &self,
        ends: Endpoints,
        sent: Time,
        delay: Span,
        loss_stream: impl FnOnce() -> RngStream,
    ) -> Option<Time> {
        let Some(faults) = self.faults else {
            return Some(sent + delay);
        };

        let transmission = Transmission {
            from: ends.from,
            to: ends.to,
            at: sent,
            delay,
            rng_stream: loss_stream(),
            patience: patience(self.namespace.spec),
        };
        let extra_delay = faults.extra_delay(transmission).ok()?;
        Some(sent + (delay + extra_delay))
    }
}

/// Services. Each method returns when the value has been read, if the request does not wait for a
/// server.
impl ReadCalculation<'_> {
    #[inline]
    fn serve_at_replica(&mut self, replica: ReplicaIx, reached: Time) -> Time {
        let location = self.namespace.spec.placement.at[replica];
        if !self.stations.exists_at(location) {
            return reached;
        }

        let rng_stream = Purpose::Service
            .nth(self.request.rng_stream, replica.0)
            .substream(ServiceKind::ReplicaRead as u64);
        self.serve(location, reached, rng_stream)
    }

    fn serve(&mut self, location: LocationIx, reached: Time, rng_stream: RngStream) -> Time {
        let work = ServiceKind::ReplicaRead;
        let Some(mut duration) = self.stations.service_time(location, work, rng_stream) else {
            return reached;
        };
        if let Some(faults) = self.faults {
            duration = faults.slowed_service(location, duration);
        }

        let ends = reached + duration;
        self.steps.services.push(Service {
            location,
            begins: reached,
            ends,
        });
        ends
    }
}
