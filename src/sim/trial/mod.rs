//! The constant data of a trial: its case, random streams and network. All simulations of the trial
//! share it.

pub(crate) mod arrival;
pub(crate) mod detours;
pub(crate) mod initial_entries;
mod item_writes;
pub(crate) mod key_choice;
mod rare_writes;
pub(crate) mod read_times;
mod read_together;
pub(crate) mod request_rates;
pub(crate) mod sample;
pub(crate) mod sampled_keys;
pub(crate) mod streams;
pub(crate) mod value_sizes;
pub(crate) mod writers;

use std::sync::Arc;

use rustc_hash::FxHashSet;

use edgelag_base::{
    Duration, GarbageCollection, KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time,
};
use edgelag_model::case::{Case, Delays, Namespace, TimeGrid, TrafficStream};
use edgelag_model::faults::{Fault, Occurrence};
use edgelag_model::network::{Leg, Network};
use edgelag_model::replication::{Message, Participant};

use crate::trial::detours::Detours;
use crate::trial::key_choice::ClientKeys;
use crate::trial::request_rates::ReadRates;
use crate::trial::sample::DrawnSample;
use crate::trial::sampled_keys::SampledKeys;
use crate::trial::streams::{StreamLabel, Streams};
use crate::trial_error::{ExceededLimit, Overrun, TrialError};
use value_sizes::ValueSizes;

/// Number of events between two checks whether the trial has been canceled.
pub(crate) const CANCEL_CHECK_INTERVAL: u64 = 1 << 14;

/// Progress callback. Receives the newly completed share of the work; the shares add up to 1.
/// Returns whether to continue.
pub type OnProgress<'a> = dyn Fn(f64) -> bool + Sync + 'a;

/// The operations of a trial that are simulated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OpScope {
    Everything,
    /// Only writes; reads cannot influence them.
    Writes,
    /// Only reads, based on the log of the writes.
    Reads,
}

/// One trial of a case.
pub(crate) struct Trial<'a> {
    pub(crate) case: &'a Case,
    pub(crate) number: u32,
    /// [`Case::starts_at`], which reads all namespaces.
    pub(crate) starts_at: Time,
    /// The root of all random streams of the trial.
    pub(crate) rng_stream: RngStream,
    pub(crate) streams: Streams,
    /// The network of the case, which each message looks up.
    pub(crate) network: &'a Network,
    /// How each population chooses keys.
    pub(crate) keys: Vec<ClientKeys<'a>>,
    /// The part of the traffic that is simulated; all of it if `None`.
    pub(crate) sample: Option<DrawnSample<'a>>,
    /// The weight of all keys if there is no sample: 1, except in tests of the counts.
    pub(crate) default_weight: u64,
    /// How each population chooses among the keys of the sample; empty without one.
    pub(crate) sampled_keys: Vec<SampledKeys>,
    /// The keys whose reads some population thins.
    hot_keys: FxHashSet<(NamespaceIx, KeyId)>,
    /// By namespace.
    read_rates: Vec<ReadRates>,
    /// By namespace.
    pub(crate) sizes: Vec<ValueSizes<'a>>,
    pub(crate) detours: Detours,
    /// By station; see [`read_times::slowest_reads`].
    pub(crate) slowest_reads: Vec<Duration>,
    /// The occurrences of all faults, sorted by fault, then by time.
    pub(crate) faults: Vec<Occurrence>,
    pub(crate) grid: Arc<TimeGrid>,
    pub(crate) garbage_collection: GarbageCollection,
    /// [`Case::max_timers`], which reads all streams.
    pub(crate) max_timers: u64,
    on_progress: &'a OnProgress<'a>,
}

impl<'a> Trial<'a> {
    /// Prepares the trial with this number, from 0.
    pub(crate) fn new(case: &'a Case, number: u32, on_progress: &'a OnProgress<'a>) -> Trial<'a> {
        let rng_stream = RngStream::for_trial(case.seed, number);
        let faults = draw_faults(case, rng_stream);
        let keys: Vec<ClientKeys> = case
            .client_groups
            .iter()
            .map(|clients| ClientKeys::new(case, clients, rng_stream))
            .collect();

        let sample = DrawnSample::draw(case, &keys, rng_stream);
        let sampled_keys = match &sample {
            Some(sample) => SampledKeys::for_client_groups(case, &keys, sample),
            None => Vec::new(),
        };

        let mut hot_keys = FxHashSet::default();
        for (clients, sampled) in case.client_groups.iter().zip(&sampled_keys) {
            let crowd_keys = clients.streams.iter().filter_map(TrafficStream::key);
            for key in sampled.hot.iter().map(|hot| hot.key).chain(crowd_keys) {
                hot_keys.insert((clients.namespace, key));
            }
        }

        let sizes = case
            .namespaces
            .iter()
            .map(|namespace| ValueSizes::new(namespace, namespace_stream(rng_stream, namespace)))
            .collect();

        Trial {
            case,
            number,
            starts_at: case.starts_at(),
            rng_stream,
            streams: Streams::new(case, rng_stream),
            network: &case.network,
            keys,
            sample,
            default_weight: 1,
            sampled_keys,
            hot_keys,
            read_rates: ReadRates::for_namespaces(case),
            sizes,
            detours: Detours::new(case),
            slowest_reads: read_times::slowest_reads(case),
            grid: Arc::new(TimeGrid::new(case)),
            faults,
            garbage_collection: GarbageCollection::Never,
            max_timers: case.max_timers(),
            on_progress,
        }
    }

    /// Whether any reads of a key may be thinned.
    #[inline]
    pub(crate) fn thins_reads(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        !self.hot_keys.is_empty() && self.hot_keys.contains(&(namespace, key))
    }

    /// Whether the caller has canceled the trial. Long loops within one event or draw check this
    /// every [`CANCEL_CHECK_INTERVAL`] rounds. They then end early, and the main loop reports the
    /// cancellation.
    pub(crate) fn is_canceled(&self) -> bool {
        !(self.on_progress)(0.0)
    }

    /// The error that stops this trial.
    #[cold]
    pub(crate) fn overrun(&self, excess: ExceededLimit) -> TrialError {
        let case = match self.case.label.as_str() {
            "" => String::new(),
            label => format!(" of the case {label}"),
        };
        TrialError::Overrun(Box::new(Overrun {
            trial: self.number,
            case,
            excess,
        }))
    }

    /// The random stream of a namespace, for draws that belong to no operation.
    pub(crate) fn stream(&self, namespace: &Namespace) -> RngStream {
        namespace_stream(self.rng_stream, namespace)
    }

    /// The random stream that decides which keys exist at the start. A namespace that is fed by a
    /// change stream uses its source's, so that both start with the same values.
    pub(crate) fn existence_stream(&self, index: NamespaceIx) -> RngStream {
        self.stream(&self.case.namespaces[self.case.ultimate_source(index)])
    }

    /// The network delay of a request or a response; `None` within one location.
    #[inline]
    pub(crate) fn hop(
        &self,
        leg: Leg,
        from: LocationIx,
        to: LocationIx,
        rng_stream: RngStream,
    ) -> Option<Duration> {
        (from != to).then(|| self.network.delay(leg, from, to, rng_stream))
    }

    /// The purpose of the draw for the delay of a response: that of its request, if both take half
    /// of one round trip.
    #[inline]
    pub(crate) fn response_label(
        &self,
        response: StreamLabel,
        leg: Leg,
        from: LocationIx,
        to: LocationIx,
    ) -> StreamLabel {
        if !self.network.halves_round_trips(leg, to, from) {
            return response;
        }
        match response {
            StreamLabel::CoordinatorDown => StreamLabel::CoordinatorUp,
            StreamLabel::UpperDown => StreamLabel::UpperUp,
            StreamLabel::FromReplica => StreamLabel::ToReplica,
            _ => response,
        }
    }

    /// The network delay from the coordinator of an exchange to a replica.
    #[inline]
    pub(crate) fn delay_to_replica(
        &self,
        namespace: &Namespace,
        leg: Leg,
        coordinator: LocationIx,
        replica: ReplicaIx,
        replica_op: RngStream,
    ) -> Duration {
        let at = namespace.placement.at[replica];
        let rng_stream = StreamLabel::ToReplica.nth(replica_op, replica.0);
        self.network.delay(leg, coordinator, at, rng_stream)
    }

    /// The network delay from a replica to the coordinator of an exchange.
    #[inline]
    pub(crate) fn delay_from_replica(
        &self,
        namespace: &Namespace,
        leg: Leg,
        replica: ReplicaIx,
        coordinator: LocationIx,
        replica_op: RngStream,
    ) -> Duration {
        let at = namespace.placement.at[replica];
        let label = self.response_label(StreamLabel::FromReplica, leg, at, coordinator);
        let rng_stream = label.nth(replica_op, replica.0);
        self.network.delay(leg, at, coordinator, rng_stream)
    }

    /// The network delay of a message between two participants of an exchange.
    #[inline]
    pub(crate) fn member_delay(
        &self,
        namespace: &Namespace,
        coordinator: LocationIx,
        message: MemberMessage,
        replica_op: RngStream,
    ) -> Duration {
        let leg = message.leg();
        let rng_stream = message.delay_stream(replica_op);

        match (message.from, message.to) {
            (Participant::Coordinator, Participant::Replica(replica)) => {
                self.delay_to_replica(namespace, leg, coordinator, replica, rng_stream)
            }
            (Participant::Replica(replica), Participant::Coordinator) => {
                self.delay_from_replica(namespace, leg, replica, coordinator, rng_stream)
            }
            (Participant::Replica(from), Participant::Replica(to)) => {
                let at = &namespace.placement.at;
                let rng_stream = StreamLabel::BetweenReplicas
                    .nth(rng_stream, from.0)
                    .substream(u64::from(to.0));
                self.network.delay(leg, at[from], at[to], rng_stream)
            }
            (Participant::Coordinator, Participant::Coordinator) => {
                unreachable!("a coordinator sends no message to itself")
            }
        }
    }
}

/// The random stream of a fault in the trial with the stream `root`.
pub(crate) fn fault_stream(case: &Case, root: RngStream, fault: &Fault) -> RngStream {
    let stream = root.named("fault").named(&fault.name);
    match fault.location {
        Some(location) => stream.named(&case.locations[location].name),
        None => stream,
    }
}

/// Draws when the faults occur in a trial, sorted by fault, then by time.
fn draw_faults(case: &Case, root: RngStream) -> Vec<Occurrence> {
    if case.faults.is_empty() {
        return Vec::new();
    }

    // The last operations must not see a fault heal. A namespace's timeout starts only when the
    // request reaches its location, hence the factor of two.
    let delays = case
        .namespace_indices()
        .map(|index| Delays::planned(case, index));
    let margin = delays
        .map(|delays| (delays.operation + delays.timeout) * 2)
        .max();
    let active_period = case.starts_at()
        ..case
            .traffic_end()
            .max(case.duration + margin.unwrap_or_default());

    let mut occurrences = Vec::new();
    for (index, fault) in (0..=u16::MAX).zip(&case.faults) {
        let stream = fault_stream(case, root, fault);
        occurrences.extend(fault.occurrences(index, stream, active_period.clone()));
    }
    occurrences
}

/// A message between two participants of an exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct MemberMessage {
    pub(crate) from: Participant,
    pub(crate) to: Participant,
    pub(crate) message: Message,
}

impl MemberMessage {
    /// The kind of trip, which selects the distribution of the delay.
    #[inline]
    pub(crate) fn leg(self) -> Leg {
        match self.message {
            Message::Store
            | Message::Relay
            | Message::Apply
            | Message::Spread
            | Message::Repair(_)
            | Message::Revive(_) => Leg::WriteRequest,
            Message::Stored { .. } => Leg::WriteAck,
            Message::ReadReply { .. } | Message::ReadIndexReply(_) | Message::LeaderConfirmed => {
                Leg::ReadResponse
            }
            Message::Read | Message::ReadIndex | Message::ConfirmLeader | Message::Pull { .. } => {
                Leg::ReadRequest
            }
            Message::CaughtUp | Message::Timer(_) => {
                unreachable!("messages from a member to itself do not travel")
            }
        }
    }

    /// The random stream that decides whether the message is lost.
    pub(crate) fn loss_stream(self, replica_op: RngStream) -> RngStream {
        self.delay_stream(replica_op)
            .substream(self.leg() as u64)
            .substream(stream_label(self.from) << 32 | stream_label(self.to))
    }

    /// The random stream for the delay. It differs between messages that travel the same way in one
    /// exchange.
    #[inline]
    fn delay_stream(self, replica_op: RngStream) -> RngStream {
        match self.message {
            Message::Apply => StreamLabel::Applied.stream(replica_op),
            Message::ConfirmLeader | Message::LeaderConfirmed => {
                StreamLabel::Confirmed.stream(replica_op)
            }
            _ => replica_op,
        }
    }
}

fn stream_label(participant: Participant) -> u64 {
    match participant {
        Participant::Coordinator => 0,
        Participant::Replica(replica) => 1 + u64::from(replica.0),
    }
}

fn namespace_stream(trial: RngStream, namespace: &Namespace) -> RngStream {
    trial.named("namespace").named(&namespace.name)
}
