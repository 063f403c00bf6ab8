//! The immutable context shared by all simulations in a trial: the case, RNG streams, and network.

pub(crate) mod arrival;
pub(crate) mod detours;
pub(crate) mod error;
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
use edgelag_model::case::{Case, Delays, Namespace, Plateau, TimeGrid, TrafficStream};
use edgelag_model::faults::{Fault, Occurrence};
use edgelag_model::network::{Leg, Network};
use edgelag_model::replication::{Message, Participant};

use crate::trial::detours::Detours;
use crate::trial::error::{ExceededLimit, Overrun, TrialError};
use crate::trial::key_choice::ClientKeys;
use crate::trial::request_rates::ReadRates;
use crate::trial::sample::DrawnSample;
use crate::trial::sampled_keys::SampledKeys;
use crate::trial::streams::{StreamLabel, Streams};
use value_sizes::ValueSizes;

/// The number of events between cancellation checks.
pub(crate) const CANCEL_CHECK_INTERVAL: u64 = 1 << 14;

/// A progress callback that returns `false` to cancel.
///
/// The argument is the fraction of the work completed since the previous call. The fractions sum to
/// 1.
pub type OnProgress<'a> = dyn Fn(f64) -> bool + Sync + 'a;

/// Selects which of a trial's operations a simulation runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OpScope {
    Everything,
    /// Only writes. Valid only if reads can't affect writes.
    Writes,
    /// Only reads, which run against the recorded write log.
    Reads,
}

/// The immutable context for one trial of a case.
pub(crate) struct Trial<'a> {
    /// The case that is simulated, which may be a shortened one.
    pub(crate) case: &'a Case,
    /// The plateaus that the case's windows stand for. Empty unless it's a shortened one.
    pub(crate) plateaus: &'a [Plateau],
    pub(crate) number: u32,
    /// Cached from [`Case::starts_at`], which scans every namespace.
    pub(crate) starts_at: Time,
    /// Cached from [`Case::traffic_end`], which scans every namespace.
    pub(crate) traffic_end: Time,
    /// The root from which all of the trial's RNG streams derive.
    pub(crate) rng_stream: RngStream,
    pub(crate) streams: Streams,
    /// A shortcut to the case's network, since every message needs it.
    pub(crate) network: &'a Network,
    /// The key distribution per client group.
    pub(crate) keys: Vec<ClientKeys<'a>>,
    /// The traffic subset to simulate, or `None` to simulate all traffic.
    pub(crate) sample: Option<DrawnSample<'a>>,
    /// Every key's weight in an unsampled trial. Always 1, except in tests of metric weighting.
    pub(crate) default_weight: u64,
    /// Each client group's distribution over the sampled keys. Empty in an unsampled trial.
    pub(crate) sampled_keys: Vec<SampledKeys>,
    /// Keys for which at least one client group simulates only a weighted subset of reads
    /// (thinning).
    hot_keys: FxHashSet<(NamespaceIx, KeyId)>,
    /// Indexed by namespace.
    read_rates: Vec<ReadRates>,
    /// Indexed by namespace.
    pub(crate) sizes: Vec<ValueSizes<'a>>,
    pub(crate) detours: Detours,
    /// An upper bound on read latency per station, ignoring faults and the extreme tail. See
    /// [`read_times::slowest_reads`].
    pub(crate) slowest_reads: Vec<Duration>,
    /// All fault occurrences, sorted by fault and then by time.
    pub(crate) faults: Vec<Occurrence>,
    pub(crate) grid: Arc<TimeGrid>,
    pub(crate) garbage_collection: GarbageCollection,
    /// Cached from [`Case::max_timers`], which scans every traffic stream.
    pub(crate) max_timers: u64,
    on_progress: &'a OnProgress<'a>,
}

impl<'a> Trial<'a> {
    /// Sets up a trial, drawing its faults and sample. `number` is zero-based.
    pub(crate) fn new(case: &'a Case, number: u32, on_progress: &'a OnProgress<'a>) -> Trial<'a> {
        let (grid, plateaus) = match &case.plan.fast_forward {
            Some(skip) => (TimeGrid::new(case).shortened(skip), &skip.plateaus[..]),
            None => (TimeGrid::new(case), &[][..]),
        };
        let case = case.simulated();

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
            plateaus,
            number,
            starts_at: case.starts_at(),
            traffic_end: case.traffic_end(),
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
            grid: Arc::new(grid),
            faults,
            garbage_collection: GarbageCollection::Never,
            max_timers: case.max_timers(),
            on_progress,
        }
    }

    /// Returns [`Case::simulated_span`] in constant time.
    pub(crate) fn simulated_span(&self) -> Duration {
        self.traffic_end.since(self.starts_at)
    }

    /// Returns `true` if reads of `key` may be thinned.
    #[inline]
    pub(crate) fn thins_reads(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        !self.hot_keys.is_empty() && self.hot_keys.contains(&(namespace, key))
    }

    /// Returns `true` if the caller has canceled the trial.
    ///
    /// A long loop inside a single event or draw polls this every [`CANCEL_CHECK_INTERVAL`]
    /// iterations and exits early. The main loop then reports the cancellation.
    pub(crate) fn is_canceled(&self) -> bool {
        !(self.on_progress)(0.0)
    }

    /// Builds the error that aborts this trial when it exceeds a limit.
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

    /// Returns the namespace's RNG stream, for draws that aren't tied to an operation.
    pub(crate) fn stream(&self, namespace: &Namespace) -> RngStream {
        namespace_stream(self.rng_stream, namespace)
    }

    /// Returns the RNG stream that decides which keys exist initially. A namespace fed by a change
    /// stream shares its source's RNG stream, so both start with the same values.
    pub(crate) fn existence_stream(&self, index: NamespaceIx) -> RngStream {
        self.stream(&self.case.namespaces[self.case.ultimate_source(index)])
    }

    /// Draws the one-way network delay for a request or response. Returns `None` if `from` and `to`
    /// are the same location.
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

    /// Returns the RNG stream label for a response's delay.
    ///
    /// If the network models each direction as half of one round trip, this is the request's label,
    /// so both halves use the same draw.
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

    /// Draws the network delay from a replica op's coordinator to `replica`.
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

    /// Draws the network delay from `replica` back to the replica op's coordinator.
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

    /// Draws the network delay for a message between two participants in a replica op.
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

/// Derives a fault's RNG stream from the trial's `root` stream.
pub(crate) fn fault_stream(case: &Case, root: RngStream, fault: &Fault) -> RngStream {
    let stream = root.named("fault").named(&fault.name);
    match fault.location {
        Some(location) => stream.named(&case.locations[location].name),
        None => stream,
    }
}

/// Draws a trial's fault occurrences, sorted by fault and then by time.
fn draw_faults(case: &Case, root: RngStream) -> Vec<Occurrence> {
    if case.faults.is_empty() {
        return Vec::new();
    }

    // Generate faults beyond the trial's end so that they don't clear early for the last
    // operations. Double the margin, since the namespace timeout doesn't start until a request
    // reaches the serving location.
    let delays = case
        .namespace_indices()
        .map(|index| Delays::planned(case, index));
    let margin = delays
        .map(|delays| (delays.operation + delays.timeout) * 2)
        .max();
    let active_period = case.starts_at()
        ..case
            .traffic_end()
            .max(case.plan.duration + margin.unwrap_or_default());

    let mut occurrences = Vec::new();
    for (index, fault) in (0..=u16::MAX).zip(&case.faults) {
        let stream = fault_stream(case, root, fault);
        occurrences.extend(fault.occurrences(index, stream, active_period.clone()));
    }
    occurrences
}

/// A protocol message between two participants in a replica op.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct MemberMessage {
    pub(crate) from: Participant,
    pub(crate) to: Participant,
    pub(crate) message: Message,
}

impl MemberMessage {
    /// Returns the message's network leg, which selects its delay distribution.
    #[inline]
    pub(crate) fn leg(self) -> Leg {
        match self.message {
            Message::Store
            | Message::Relay
            | Message::Hint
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

    /// Returns the RNG stream that decides whether the message is lost.
    pub(crate) fn loss_stream(self, replica_op: RngStream) -> RngStream {
        self.delay_stream(replica_op)
            .substream(self.leg() as u64)
            .substream(stream_label(self.from) << 32 | stream_label(self.to))
    }

    /// Returns the RNG stream for the message's delay. Apply and leader confirmation messages get
    /// separate streams, because they share a route with other messages in the same replica op.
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
