//! A control variate for percentiles of latencies. They vary between trials mostly because each
//! trial draws detours for its network. What the same few operations take in the network of each
//! trial, and on average over thousands of networks, follows from message delays alone. The
//! difference is the luck of the trials, and is subtracted.
//!
//! The coefficient is 1, not estimated: two to ten trials would fit it to their own noise, and
//! intervals would be too narrow. It is right wherever latencies consist of such delays. Elsewhere,
//! as with queues, long faults or retries, the computed percentiles differ from the measured ones,
//! and [`SampledEstimate::with_control`] does not use them.

use edgelag_core::base::{KeyId, LocationIx, ReplicaIx, Rng, RngStream, Span, parallel};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::network::{Leg, TrialNetwork};
use edgelag_core::model::replication::{Exchange, ExchangeKind, ReadPath};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::Observations;
use edgelag_core::stats::SampledEstimate;

/// Percentiles of a namespace, computed from message delays.
pub struct LatencyControl {
    operations: Vec<Operation>,
    /// The ways that their messages take.
    ways: Vec<Way>,
    /// Number of locations of the case.
    locations: usize,
    /// Measured time of a trial in seconds.
    seconds: f64,
    /// For the network of each trial: see [`LatencyControl::percentiles`].
    trials: Vec<Vec<f64>>,
    /// The means over independent batches of networks.
    batches: Vec<Vec<f64>>,
}

/// An operation that replicas answer. In all networks it has the same random numbers.
struct Operation {
    kind: ExchangeKind,
    from: LocationIx,
    /// Operations per second for which it stands: answered by replicas, and by caches in no time.
    rates: [f64; 2],
    /// Between client and coordinator.
    access: RoundTrip,
    /// Between the coordinator and each replica asked.
    asked: Vec<RoundTrip>,
    /// Number of answers that the coordinator waits for.
    needed: usize,
}

/// A message and its answer. Only the random part is the same in all networks.
struct RoundTrip {
    /// The index of its way.
    way: usize,
    random: Span,
}

/// The legs and ends of round trips.
type Way = ([Leg; 2], [LocationIx; 2]);

/// Operations for each population, location and kind.
const OPERATIONS: u64 = 8;
/// Number of ways that are searched for an equal one.
const RECENT_WAYS: usize = 64;
const BATCHES: u64 = 16;
/// Networks in a batch.
const NETWORKS: u32 = 256;
/// The share of cached reads may differ this much between trials.
const CACHED_MARGIN: f64 = 0.03;
const SHARES: [f64; 6] = [0.5, 0.9, 0.95, 0.99, 0.999, 0.9999];

impl LatencyControl {
    /// For the trials with these numbers; `None` if all have the same network. Also with faults:
    /// they slow only some operations down, and by how much differs between trials in other ways
    /// than in the networks. The same holds for uncertain inputs.
    pub fn new(
        case: &Case,
        namespace: usize,
        numbers: &[u32],
        trials: &[Observations],
    ) -> Option<Self> {
        if !case.faults.is_empty() || !case.uncertainty.inputs.is_empty() {
            return None;
        }
        let stream = RngStream::of_trial(case.seed, u32::MAX).named("control");
        let mut ways = Vec::new();
        let mut control = LatencyControl {
            operations: operations(case, namespace, trials, stream, &mut ways),
            ways,
            locations: case.locations.len(),
            seconds: case.horizon.since(case.warmup).as_secs_f64(),
            trials: Vec::new(),
            batches: Vec::new(),
        };
        let network = |number| RngStream::of_trial(case.seed, number).named("detours");
        let of_trial = |&number: &u32| {
            control.percentiles(&TrialNetwork::of_trial(&case.network, network(number)))
        };
        control.trials = numbers.iter().map(of_trial).collect();
        if control.trials.windows(2).all(|pair| pair[0] == pair[1]) {
            return None;
        }
        let batches: Vec<RngStream> = (0..BATCHES).map(|batch| stream.substream(batch)).collect();
        control.batches = parallel::map(&batches, |&stream| control.means(case, stream));
        Some(control)
    }

    /// Removes the luck of the trials' networks from a percentile at one location, or over all of
    /// them.
    pub fn apply(
        &self,
        op: OpKind,
        location: Option<usize>,
        share: f64,
        estimate: SampledEstimate,
    ) -> SampledEstimate {
        let kind = match op {
            OpKind::Read => ExchangeKind::Read,
            OpKind::Write | OpKind::Delete => ExchangeKind::Write,
            OpKind::Update | OpKind::List => return estimate,
        };
        let Some(at) = SHARES.iter().position(|&other| other == share) else {
            return estimate;
        };
        let at = self.scope(kind, location) + at;
        let [trials, batches] = [&self.trials, &self.batches]
            .map(|rows| rows.iter().map(|row| row[at]).collect::<Vec<f64>>());
        estimate.with_control(&trials, &batches)
    }

    /// The position of the first percentile of a kind of operation at one location, or over all of
    /// them.
    fn scope(&self, kind: ExchangeKind, location: Option<usize>) -> usize {
        (kind as usize * (self.locations + 1) + location.unwrap_or(self.locations)) * SHARES.len()
    }

    /// The mean percentiles over a batch of networks. The detours of each pair of locations are
    /// stratified: they form a lattice with a random shift (Cranley and Patterson, SIAM Journal on
    /// Numerical Analysis 13, 1976).
    fn means(&self, case: &Case, stream: RngStream) -> Vec<f64> {
        let mut means = Vec::new();
        // By name, so that a further location does not change the detours of others.
        let labels: Vec<u64> = case
            .locations
            .iter()
            .map(|place| stream.named(&place.name).bits())
            .collect();
        // Detours take long to draw, and most pairs exchange no messages.
        let mut is_used = vec![vec![false; self.locations]; self.locations];
        for [a, b] in self
            .ways
            .iter()
            .map(|(_, ends)| ends.map(LocationIx::index))
        {
            (is_used[a][b], is_used[b][a]) = (true, true);
        }
        for network in 0..NETWORKS {
            let percentiles =
                self.percentiles(&TrialNetwork::with_detours(&case.network, |a, b| {
                    let pair = stream.substream(labels[a].wrapping_add(labels[b])).bits();
                    let step =
                        u64::from(network).wrapping_mul(pair | 1) << (u64::BITS - NETWORKS.ilog2());
                    is_used[a][b].then(|| {
                        ((pair.wrapping_add(step) >> 12) as f64 + 0.5) / (1u64 << 52) as f64
                    })
                }));
            means.resize(percentiles.len(), 0.0);
            means
                .iter_mut()
                .zip(percentiles)
                .for_each(|(mean, value)| *mean += value / f64::from(NETWORKS));
        }
        means
    }

    /// The percentiles in one network, in nanoseconds.
    fn percentiles(&self, links: &TrialNetwork) -> Vec<f64> {
        let mut percentiles = vec![0.0; self.scope(ExchangeKind::Write, None) + SHARES.len()];
        let base = |&([out, back], [a, b]): &Way| {
            links.link_delay(out, a, b).base() + links.link_delay(back, b, a).base()
        };
        let (bases, mut answers): (Vec<Span>, _) =
            (self.ways.iter().map(base).collect(), Vec::new());
        for of_kind in self.operations.chunk_by(|a, b| a.kind == b.kind) {
            let latency =
                |operation: &Operation| (operation.latency(&bases, &mut answers), operation.rates);
            let mut latencies: Vec<(Span, [f64; 2])> = of_kind.iter().map(latency).collect();
            let mut begin = 0;
            for at_location in of_kind.chunk_by(|a, b| a.from == b.from) {
                let scope = self.scope(of_kind[0].kind, Some(at_location[0].from.index()));
                let end = begin + at_location.len();
                write_percentiles(
                    &mut latencies[begin..end],
                    self.seconds,
                    &mut percentiles[scope..],
                );
                begin = end;
            }
            let scope = self.scope(of_kind[0].kind, None);
            write_percentiles(&mut latencies, self.seconds, &mut percentiles[scope..]);
        }
        percentiles
    }
}

impl RoundTrip {
    fn draw(
        legs: [Leg; 2],
        [a, b]: [LocationIx; 2],
        links: &TrialNetwork,
        rng: &mut Rng,
        ways: &mut Vec<Way>,
    ) -> RoundTrip {
        let mut random = Span::ZERO;
        for link in [
            links.link_delay(legs[0], a, b),
            links.link_delay(legs[1], b, a),
        ] {
            random += link.delay(rng) - link.base();
        }
        // The operations of a location are drawn one after another, so their ways are among the
        // last ones.
        let recent = ways.len().saturating_sub(RECENT_WAYS)..ways.len();
        let way = recent
            .rev()
            .find(|&way| ways[way] == (legs, [a, b]))
            .unwrap_or_else(|| {
                ways.push((legs, [a, b]));
                ways.len() - 1
            });
        RoundTrip { way, random }
    }
}

impl Operation {
    /// Its duration, given the time that each way takes without the random part. Uses the memory of
    /// `answers`.
    fn latency(&self, bases: &[Span], answers: &mut Vec<Span>) -> Span {
        let duration = |round_trip: &RoundTrip| round_trip.random + bases[round_trip.way];
        answers.clear();
        answers.extend(self.asked.iter().map(duration));
        answers.sort_unstable();
        let answered = self
            .needed
            .checked_sub(1)
            .and_then(|last| answers.get(last).copied());
        duration(&self.access) + answered.unwrap_or_default()
    }
}

/// Draws the operations of a namespace, ordered by kind and location.
fn operations(
    case: &Case,
    index: usize,
    trials: &[Observations],
    stream: RngStream,
    ways: &mut Vec<Way>,
) -> Vec<Operation> {
    let Namespace {
        policy,
        placement,
        capabilities,
        catalogue,
        ..
    } = &case.namespaces[index];
    let links = TrialNetwork::of_trial(&case.network, stream);
    let clients = case
        .populations
        .iter()
        .filter(|clients| clients.namespace.index() == index);
    let arrivals =
        clients.flat_map(|clients| clients.streams.iter().map(move |stream| (clients, stream)));
    let kinds = arrivals.flat_map(|it| [(it, ExchangeKind::Read), (it, ExchangeKind::Write)]);
    let mut operations = Vec::new();
    for (((clients, arrivals), kind), number) in
        kinds.flat_map(|it| (0..OPERATIONS).map(move |number| (it, number)))
    {
        let stream = stream.named(&clients.name).substream(number);
        let (from, mut rng) = (arrivals.location, stream.rng());
        let coordinator = policy.coordinator(kind, from, placement);
        let mut access = RoundTrip::draw(
            [Leg::Request, Leg::Response],
            [from, coordinator],
            &links,
            &mut rng,
            ways,
        );
        if coordinator == from {
            access.random = Span::ZERO;
        }
        if let Some(delay) = &clients.access_delay {
            access.random += delay.sample(&mut rng) + delay.sample(&mut rng);
        }
        let mut asked = Vec::new();
        let mut ask = |replica: ReplicaIx, legs| {
            let ends = [coordinator, placement.at[replica]];
            asked.push(RoundTrip::draw(legs, ends, &links, &mut rng, ways));
        };
        let needed = match kind {
            ExchangeKind::Read if capabilities.reads == ReadPath::Local => 0,
            ExchangeKind::Read => {
                let key = KeyId((stream.bits() % catalogue.count() as u64) as u32);
                let exchange = Exchange::new(key, kind, coordinator, stream);
                policy.for_each_read_target(&exchange, placement, |replica| {
                    ask(replica, [Leg::ReadRequest, Leg::ReadResponse]);
                })
            }
            ExchangeKind::Write => {
                placement
                    .replicas()
                    .for_each(|replica| ask(replica, [Leg::WriteRequest, Leg::WriteAck]));
                policy.needed_acks(placement.count())
            }
        };
        let rates = match kind {
            ExchangeKind::Read => {
                let misses = share_of_misses(case, index, trials, from);
                [misses, 1.0 - misses].map(|share| share * arrivals.reads_per_second())
            }
            ExchangeKind::Write => [arrivals.writes_per_second(), 0.0],
        };
        operations.push(Operation {
            kind,
            from,
            rates,
            access,
            asked,
            needed: usize::from(needed),
        });
    }
    operations.retain(|operation: &Operation| operation.rates != [0.0, 0.0]);
    operations.sort_by_key(|operation| (operation.kind as usize, operation.from));
    operations
}

/// The share of reads from a location for which the replicas are asked. With an upper tier,
/// latencies also depend on its caches, so there is no control for reads.
fn share_of_misses(
    case: &Case,
    namespace: usize,
    trials: &[Observations],
    location: LocationIx,
) -> f64 {
    let tallies = trials
        .iter()
        .filter_map(|trial| trial.namespaces[namespace].locations[location].as_ref());
    let (asked, reads) = tallies.fold((0, 0), |(asked, reads), tally| {
        let judged = [OpKind::Read, OpKind::Update].map(|op| tally.op(op).judged.reads);
        (asked + tally.origin_requests, reads + judged[0] + judged[1])
    });
    let has_upper = case.namespaces[namespace].upper.is_some();
    if has_upper {
        0.0
    } else {
        (asked as f64 / reads.max(1) as f64).min(1.0)
    }
}

/// Writes the percentiles of latencies with their rates. The location mix of a trial, and so the
/// rank of a percentile, varies as the number of its operations allows. The mean over the likely
/// ranks is what trials with this network show on average, also between near and far locations. A
/// percentile close to the share of cached reads is not a number: from trial to trial, it is the
/// latency of a cache or of the replicas.
fn write_percentiles(latencies: &mut [(Span, [f64; 2])], seconds: f64, percentiles: &mut [f64]) {
    latencies.sort_unstable_by_key(|(latency, _)| *latency);
    let [asked, cached] =
        [0, 1].map(|at| latencies.iter().map(|(_, rates)| rates[at]).sum::<f64>());
    let total = asked + cached;
    // The latencies below the ranks of one percentile are usually below those of the next.
    let (mut rest, mut skipped) = (&*latencies, cached);
    for (percentile, share) in percentiles.iter_mut().zip(SHARES) {
        // Uniformly distributed ranks with the variance of a binomial distribution.
        let margin = (3.0 * share * (1.0 - share) / (total * seconds)).sqrt();
        let (first, last) = (
            (share - margin).max(0.0) * total,
            (share + margin).min(1.0) * total,
        );
        if skipped > first {
            (rest, skipped) = (&*latencies, cached);
        }
        while let [(_, [rate, _]), later @ ..] = rest
            && skipped + rate <= first
        {
            (rest, skipped) = (later, skipped + rate);
        }
        let (mut below, mut sum) = (skipped, 0.0);
        for (latency, [rate, _]) in rest {
            if below >= last {
                break;
            }
            sum +=
                latency.as_nanos() as f64 * ((below + rate).min(last) - below.max(first)).max(0.0);
            below += rate;
        }
        let is_cached = cached > 0.0 && (cached / total - share).abs() < CACHED_MARGIN + margin;
        *percentile = if is_cached {
            f64::NAN
        } else {
            sum / (last - first)
        };
    }
}
