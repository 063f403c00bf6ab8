//! Estimates time to visibility without simulating traffic, using the Monte Carlo method from PBS
//! (Bailis et al., PVLDB 5(8), 2012, section 5.1).
//!
//! Each sample pairs one write with one read, isolated from all other operations, so it depends
//! only on network delays and the replication policy.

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
use crate::request::message::Endpoints;
use crate::trial::streams::StreamLabel;
use crate::trial::{OnProgress, Trial};

/// A placeholder key. Isolated operations never interact, so any key works.
const ANY_KEY: KeyId = KeyId(0);

const PAIRS_PER_PROGRESS_REPORT: u64 = 1 << 14;

/// The number of isolated write-read pairs that cost as much CPU as one fully simulated operation.
const PAIRS_PER_OPERATION: f64 = 10.0;

/// Estimates the fraction of a trial's CPU time (0 to 1) spent on traffic rather than isolated
/// writes.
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

/// Returns the number of isolated write-read pairs that a trial samples, across all namespaces.
fn pair_count(case: &Case) -> f64 {
    case.namespaces
        .iter()
        .map(|namespace| namespace.visibility.isolated_writes as f64)
        .sum()
}

/// Samples every namespace's isolated writes into `result`. Returns `false` if the trial was
/// canceled.
pub(crate) fn draw(trial: &Trial, result: &mut TrialResult, on_progress: &OnProgress) -> bool {
    let progress_step = PAIRS_PER_PROGRESS_REPORT as f64 / pair_count(trial.case);

    for (position, namespace) in trial.case.namespaces.iter().enumerate() {
        let visibility = &namespace.visibility;
        if visibility.isolated_writes == 0 {
            continue;
        }

        let mut sampler = PairSampler::new(trial, NamespaceIx::from_position(position));
        let delays = &trial.case.plan.namespaces[position].observation.delays;
        let visibility_times = &mut result.namespaces[position].total.time_to_visibility;
        for pair_index in 0..visibility.isolated_writes {
            if pair_index.is_multiple_of(PAIRS_PER_PROGRESS_REPORT) && !on_progress(progress_step) {
                return false;
            }
            visibility_times.record(sampler.draw_time_to_visibility(pair_index), delays, 1);
        }
    }
    true
}

/// A generator of write-read pairs for one namespace.
struct PairSampler<'a> {
    namespace: &'a Namespace,
    /// Write coordinators, weighted by write rate.
    writers: Weighted<Coordinator<'a>>,
    /// Read routes per probe location, weighted by traffic fraction.
    readers: Vec<Weighted<ReadRoute<'a>>>,
    /// Round-robin cursor into `readers`.
    last_reader: usize,
    /// The RNG stream from which each write-read pair derives its own.
    rng_stream: RngStream,
    /// RNG for writer selection, route selection, and reader-to-coordinator delays.
    rng: Rng,
    /// The write in the current write-read pair.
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

    /// Samples a write and a read. Returns how long after the commit the read must start to be
    /// fresh.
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

    /// Samples a read against the current write and returns the time to visibility.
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

struct Coordinator<'a> {
    /// A route through this coordinator.
    route: Route<'a>,
    /// One round-trip sampler per replica.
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

/// Returns a namespace's write coordinators, weighted by write rate.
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

/// One route that a location's reads can take.
struct ReadRoute<'a> {
    coordinator: Coordinator<'a>,
    /// The reader-to-coordinator delay, or `None` if they are colocated.
    hop: Option<LinkDelay<'a>>,
}

/// Returns the read routes from `location`, weighted by traffic fraction.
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

/// A list that supports weighted random selection using the alias method.
struct Weighted<T> {
    items: Vec<T>,
    /// `None` with fewer than two items, in which case `choose` doesn't advance the RNG.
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
