//! The arrivals that lead to writes, where a sample draws them for each key in advance.

use std::ops::Range;

use rand::RngExt;

use edgelag_base::{Duration, KeyId, PopulationIx, Rng, RngStream, Time};
use edgelag_model::case::{Case, Namespace, Population, Stream};
use edgelag_model::workload::{Mix, OpKind};

use crate::trial::arrival::{Arrival, NextArrival, sub_cache};
use crate::trial::key_choice::{ClientKeys, KeyChoice};

/// A rate that follows the day counts as constant for a quarter of an hour.
const STEP_OF_A_DAY: Duration = Duration::from_secs(900);
/// Times of more than ten days have longer steps.
const MAX_STEPS: u64 = 1_000;

/// Clients whose regular arrivals include writes, or flows that write. They are either all Poisson
/// arrivals of a population, or its periodic ones at one location.
#[derive(Clone)]
pub(crate) struct Writers<'a> {
    population: PopulationIx,
    pub(crate) clients: &'a Population,
    namespace: &'a Namespace,
    streams: Vec<&'a Stream>,
    choice: KeyChoice<'a>,
    /// The share of their arrivals that lead to a write.
    share: f64,
    /// The kinds of those arrivals.
    kinds: Mix,
}

impl<'a> Writers<'a> {
    /// Those of a case with Poisson arrivals. `keys` has the choices of all populations.
    pub(crate) fn poisson(case: &'a Case, keys: &[ClientKeys<'a>]) -> Vec<Writers<'a>> {
        let is_poisson = |it: &&Stream| it.is_regular() && it.process.is_poisson();

        let mut all = Vec::new();
        for (position, clients) in case.populations.iter().enumerate() {
            let population = PopulationIx::from_position(position);
            let streams = clients.streams.iter().filter(is_poisson);
            all.extend(Writers::new(case, population, streams, &keys[population]));
        }
        all
    }

    /// Those of a case with periodic arrivals.
    pub(crate) fn periodic(case: &'a Case, keys: &[ClientKeys<'a>]) -> Vec<Writers<'a>> {
        let is_periodic = |it: &&Stream| it.process.period().is_some();

        let mut all = Vec::new();
        for (position, clients) in case.populations.iter().enumerate() {
            let population = PopulationIx::from_position(position);
            for stream in clients.streams.iter().filter(is_periodic) {
                all.extend(Writers::new(case, population, [stream], &keys[population]));
            }
        }
        all
    }

    fn new(
        case: &'a Case,
        population: PopulationIx,
        streams: impl IntoIterator<Item = &'a Stream>,
        keys: &ClientKeys<'a>,
    ) -> Option<Writers<'a>> {
        let clients = &case.populations[population];
        let streams: Vec<_> = streams
            .into_iter()
            .filter(|it| it.per_second > 0.0)
            .collect();
        if streams.is_empty() || clients.is_triggered() {
            return None;
        }

        let writes = |kind| f64::from(is_notable_arrival(case, clients, kind));
        let keys_of = case
            .step_of(clients)
            .map_or(OpKind::Write, |step| step.kind);
        let shares = OpKind::ALL.map(|kind| clients.mix.share(kind) * writes(kind));
        Some(Writers {
            population,
            clients,
            namespace: &case.namespaces[clients.namespace],
            streams,
            choice: *keys.of(keys_of),
            share: shares.iter().sum(),
            kinds: clients.mix.reweighted(writes)?,
        })
    }

    pub(crate) fn is_periodic(&self) -> bool {
        self.streams[0].process.period().is_some()
    }

    /// The share of all their arrivals that lead to a write of this key.
    pub(crate) fn share_of(&self, key: KeyId) -> f64 {
        let share = self.choice.share(key, Time::ZERO);
        if share.at_home.is_none() {
            return self.share * share.everywhere;
        }

        let rate: f64 = self
            .streams
            .iter()
            .map(|stream| stream.per_second * share.at(stream.location))
            .sum();
        self.share * rate / self.per_second()
    }

    /// Their mean arrivals per second, of all kinds and keys.
    pub(crate) fn per_second(&self) -> f64 {
        self.streams.iter().map(|stream| stream.per_second).sum()
    }

    /// Draws the kind and the location of an arrival that leads to a write.
    pub(crate) fn draw(
        &self,
        key: KeyId,
        at: Time,
        rng_stream: RngStream,
        rng: &mut Rng,
    ) -> NextArrival {
        let share = self.choice.share(key, Time::ZERO);
        let rates = self
            .streams
            .iter()
            .map(|stream| stream.process.rate_at(at) * share.at(stream.location));
        let stream = self.streams[draw_position(rates, rng)];

        NextArrival {
            arrival: Arrival {
                at,
                rng_stream,
                key,
                sub_cache: sub_cache(self.namespace, rng_stream),
                kind: self.kinds.sample(rng),
            },
            population: self.population,
            location: stream.location,
        }
    }

    /// Their arrivals of all kinds and keys in a time.
    pub(crate) fn expected_in(&self, times: Range<Time>) -> ExpectedArrivals {
        let nanos = times.end.since(times.start).as_nanos();
        let steps = if self.streams.iter().any(|it| it.process.follows_day()) {
            nanos.div_ceil(STEP_OF_A_DAY.as_nanos()).min(MAX_STEPS)
        } else {
            1
        };
        let step = Duration::from_nanos(nanos / steps);

        let mut sum = 0.0;
        let mut arrivals = vec![sum];
        let mut middle = times.end.earlier_by(step.half());
        for _ in 0..steps {
            let rate: f64 = self
                .streams
                .iter()
                .map(|it| it.process.rate_at(middle))
                .sum();
            sum += rate * step.as_secs_f64();
            arrivals.push(sum);
            middle = middle.earlier_by(step);
        }

        ExpectedArrivals {
            end: times.end,
            step,
            arrivals,
        }
    }
}

/// Returns true if a sample may draw such an arrival in advance: a write, a flow with a write, or
/// a rare flow.
pub(crate) fn is_notable_arrival(case: &Case, clients: &Population, kind: OpKind) -> bool {
    match clients.step {
        Some(step) => {
            case.flows[step.flow].writing_steps().next().is_some() || case.oversamples(step.flow)
        }
        None => kind != OpKind::Read,
    }
}

/// Draws a position with a probability in proportion to its weight; 0 if all weights are zero.
pub(super) fn draw_position(weights: impl Iterator<Item = f64> + Clone, rng: &mut Rng) -> usize {
    let mut left = rng.random::<f64>() * weights.clone().sum::<f64>();
    let is_reached = |weight: f64| {
        left -= weight;
        left < 0.0
    };
    weights.into_iter().position(is_reached).unwrap_or(0)
}

/// The expected arrivals in a time, counted back from its end.
pub(crate) struct ExpectedArrivals {
    pub(crate) end: Time,
    /// The length of the steps in which the rate counts as constant.
    step: Duration,
    /// The expected arrivals in the last 0, 1, 2, … steps.
    arrivals: Vec<f64>,
}

impl ExpectedArrivals {
    pub(crate) fn total(&self) -> f64 {
        self.arrivals[self.arrivals.len() - 1]
    }

    /// The time after which this number of arrivals is expected; `None` if there are fewer.
    pub(crate) fn time_before(&self, arrivals: f64) -> Option<Time> {
        let next = self.arrivals.partition_point(|&sum| sum <= arrivals);
        let whole_steps = next.checked_sub(1)?;
        let passed = self.arrivals[whole_steps];
        let reached = self.arrivals.get(next)?;

        let steps = whole_steps as f64 + (arrivals - passed) / (reached - passed);
        let before = self.step.mul_f64(steps);
        Some(self.end.earlier_by(before))
    }
}
