//! Isolated writes: pairs of one write and one read that meet no other operation. They are drawn
//! directly from the network delays and the replication policy, without simulated traffic. This is
//! the Monte Carlo method of PBS (Bailis et al., PVLDB 5(8), 2012, section 5.1).

use std::collections::BTreeMap;

use rand_distr::Distribution;
use rand_distr::weighted::WeightedAliasIndex;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Rng, RngStream};
use edgelag_model::case::{Case, ClientGroup, Namespace};
use edgelag_model::network::{Leg, LinkDelay};
use edgelag_model::replication::{IsolatedWrite, PossibleRoute, ReplicaOpKind, Route};

use super::round_trips::{Legs, RoundTripSampler};
use super::time_to_visibility::VisibilityCalculator;
use crate::counters::TrialResult;
use crate::message::Endpoints;
use crate::trial::streams::StreamLabel;
use crate::trial::{OnProgress, Trial};

/// The key of an isolated operation has no influence, because the operation meets no other.
const ANY_KEY: KeyId = KeyId(0);

/// Number of pairs between two progress reports.
const PAIRS_PER_PROGRESS_REPORT: u64 = 1 << 14;

/// Number of pairs that take as much computing time as one operation of simulated traffic.
const PAIRS_PER_OPERATION: f64 = 10.0;

/// The share of a trial's computing time that its traffic takes, 0 to 1. Isolated writes take the
/// rest.
pub(crate) fn traffic_cpu_fraction(case: &Case) -> f64 {
    let operations_per_second: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();
    let operations = operations_per_second * case.simulated_span().as_secs_f64();

    let traffic_in_pairs = operations * PAIRS_PER_OPERATION;
    traffic_in_pairs / (traffic_in_pairs + pair_count(case)).max(1.0)
}

/// The number of pairs of a trial, over all namespaces.
fn pair_count(case: &Case) -> f64 {
    case.namespaces
        .iter()
        .map(|namespace| namespace.visibility.isolated_writes as f64)
        .sum()
}

/// Draws the isolated writes of all namespaces. Returns `false` if the trial was canceled.
pub(crate) fn draw(trial: &Trial, result: &mut TrialResult, on_progress: &OnProgress) -> bool {
    let progress_step = PAIRS_PER_PROGRESS_REPORT as f64 / pair_count(trial.case);

    for (position, namespace) in trial.case.namespaces.iter().enumerate() {
        let visibility = &namespace.visibility;
        if visibility.isolated_writes == 0 {
            continue;
        }

        let mut sampler = PairSampler::new(trial, NamespaceIx::from_position(position));
        let visibility_times = &mut result.namespaces[position].total.thresholds;
        for pair_index in 0..visibility.isolated_writes {
            if pair_index.is_multiple_of(PAIRS_PER_PROGRESS_REPORT) && !on_progress(progress_step) {
                return false;
            }
            visibility_times.record(
                sampler.draw_time_to_visibility(pair_index),
                &visibility.delays,
                1,
            );
        }
    }
    true
}

/// Draws the pairs of one namespace.
struct PairSampler<'a> {
    namespace: &'a Namespace,
    /// The coordinators of writes, weighted by their rates.
    writers: Weighted<Coordinator<'a>>,
    /// For each probing location, the routes of its reads, weighted by their shares.
    readers: Vec<Weighted<ReadRoute<'a>>>,
    /// The index of the location that read last. The locations take turns.
    last_reader: usize,
    /// The stream from which that of each pair derives.
    rng_stream: RngStream,
    /// Chooses writers and routes, and draws the delays from readers to their coordinators.
    rng: Rng,
    /// The write of the current pair.
    write: IsolatedWrite,
    calculator: VisibilityCalculator,
}

impl<'a> PairSampler<'a> {
    fn new(trial: &'a Trial, index: NamespaceIx) -> PairSampler<'a> {
        let namespace = &trial.case.namespaces[index];
        let rng_stream = trial.stream(namespace).named("isolated writes");

        let readers = namespace
            .visibility
            .from
            .iter()
            .map(|&location| read_routes(trial, namespace, location, rng_stream.named("readers")))
            .collect();

        PairSampler {
            namespace,
            writers: write_coordinators(trial, index, rng_stream.named("writers")),
            readers,
            last_reader: 0,
            rng_stream,
            rng: rng_stream.named("pairs").rng(),
            write: IsolatedWrite::new(namespace.placement.count()),
            calculator: VisibilityCalculator::new(namespace),
        }
    }

    /// Draws the pair with this number. Returns the time after the commit of its write from which
    /// its read is fresh.
    #[inline]
    fn draw_time_to_visibility(&mut self, pair_index: u64) -> Duration {
        let pair_stream = self.rng_stream.substream(pair_index);
        self.draw_write(StreamLabel::Policy.stream(pair_stream));
        self.draw_read(StreamLabel::TimeToVisibility.stream(pair_stream))
    }

    #[inline]
    fn draw_write(&mut self, rng_stream: RngStream) {
        let writer = self.writers.choose(&mut self.rng);
        let replica_op = writer.route.for_request(ANY_KEY, rng_stream).replica_op();

        self.namespace.policy.compute_isolated_write(
            &replica_op,
            &self.namespace.placement,
            &mut self.write,
            |replica| writer.round_trips[replica].take(),
        );
    }

    /// Draws a read of the current write, and returns its threshold.
    #[inline]
    fn draw_read(&mut self, rng_stream: RngStream) -> Duration {
        self.last_reader += 1;
        if self.last_reader >= self.readers.len() {
            self.last_reader = 0;
        }

        let ReadRoute { coordinator, hop } = self.readers[self.last_reader].choose(&mut self.rng);
        let route = coordinator.route.for_request(ANY_KEY, rng_stream);
        let hop_delay = hop.map_or(Duration::ZERO, |hop| hop.delay(&mut self.rng));
        let at_coordinator = self.write.committed_at + hop_delay;

        self.calculator
            .time_to_visibility(&route, at_coordinator, &self.write.applied_at, |replica| {
                coordinator.round_trips[replica].take()
            })
            .expect("an isolated write reaches every replica that stores its key")
    }
}

/// A coordinator of writes or reads.
struct Coordinator<'a> {
    /// A route that leads to it.
    route: Route<'a>,
    /// The round trips to each replica.
    round_trips: Vec<RoundTripSampler<'a>>,
}

impl<'a> Coordinator<'a> {
    fn new(
        trial: &'a Trial,
        namespace: &Namespace,
        route: Route<'a>,
        legs: Legs,
        rng_stream: RngStream,
    ) -> Coordinator<'a> {
        let mut round_trips = Vec::new();
        for (replica, &location) in (0..).zip(&namespace.placement.at) {
            let endpoints = Endpoints::new(route.coordinator(), location);
            let replica_stream = rng_stream.substream(replica);
            round_trips.push(RoundTripSampler::new(
                trial,
                legs,
                endpoints,
                replica_stream,
            ));
        }
        Coordinator { route, round_trips }
    }
}

/// The coordinators that the writes of a namespace reach, weighted by the rate of these writes.
fn write_coordinators<'a>(
    trial: &'a Trial,
    index: NamespaceIx,
    rng_stream: RngStream,
) -> Weighted<Coordinator<'a>> {
    struct Load<'a> {
        route: Route<'a>,
        writes_per_second: f64,
    }

    let namespace = &trial.case.namespaces[index];
    let Namespace {
        policy, placement, ..
    } = namespace;

    let mut loads: BTreeMap<LocationIx, Load> = BTreeMap::new();
    for stream in trial
        .case
        .clients(index)
        .flat_map(|clients| &clients.streams)
    {
        let routes = policy.possible_routes(ReplicaOpKind::Write, stream.location, placement);
        for PossibleRoute {
            route,
            fraction: share,
        } in routes
        {
            let load = loads.entry(route.coordinator()).or_insert(Load {
                route,
                writes_per_second: 0.0,
            });
            load.writes_per_second += share * stream.writes_per_second();
        }
    }

    let mut coordinators = Vec::new();
    let mut rates = Vec::new();
    for (location, load) in loads {
        if load.writes_per_second > 0.0 {
            let stream = rng_stream.substream(trial.streams.location(location));
            coordinators.push(Coordinator::new(
                trial,
                namespace,
                load.route,
                Legs::WRITE,
                stream,
            ));
            rates.push(load.writes_per_second);
        }
    }
    Weighted::new(coordinators, rates)
}

/// One of the routes of a location's reads.
struct ReadRoute<'a> {
    coordinator: Coordinator<'a>,
    /// Delay to the coordinator; `None` if it is at the same location.
    hop: Option<LinkDelay<'a>>,
}

/// The routes that the reads of a location take, weighted by their shares.
fn read_routes<'a>(
    trial: &'a Trial,
    namespace: &'a Namespace,
    location: LocationIx,
    rng_stream: RngStream,
) -> Weighted<ReadRoute<'a>> {
    let Namespace {
        policy, placement, ..
    } = namespace;
    let stream = rng_stream.substream(trial.streams.location(location));

    let mut routes = Vec::new();
    let mut fractions = Vec::new();
    for candidate in policy.possible_routes(ReplicaOpKind::Read, location, placement) {
        let to = candidate.route.coordinator();
        routes.push(ReadRoute {
            coordinator: Coordinator::new(trial, namespace, candidate.route, Legs::READ, stream),
            hop: (to != location).then(|| trial.network.link_delay(Leg::Request, location, to)),
        });
        fractions.push(candidate.fraction);
    }
    Weighted::new(routes, fractions)
}

/// Alternatives that are chosen at random, in proportion to their weights.
struct Weighted<T> {
    items: Vec<T>,
    /// `None` if there is nothing to choose. Then no random number is drawn.
    alias_table: Option<WeightedAliasIndex<f64>>,
}

impl<T> Weighted<T> {
    fn new(items: Vec<T>, weights: Vec<f64>) -> Weighted<T> {
        let alias_table = if weights.len() > 1 {
            Some(WeightedAliasIndex::new(weights).expect("all weights are positive"))
        } else {
            None
        };
        Weighted { items, alias_table }
    }

    #[inline]
    fn choose(&mut self, rng: &mut Rng) -> &mut T {
        let index = self
            .alias_table
            .as_ref()
            .map_or(0, |alias_table| alias_table.sample(rng));
        &mut self.items[index]
    }
}
