//! Describes each client group's write traffic so that sampling can pre-draw writes per key.

use std::ops::Range;

use rand::RngExt;

use edgelag_base::{ClientGroupIx, Duration, KeyId, Rng, RngStream, Time};
use edgelag_model::case::{Case, ClientGroup, Namespace, TrafficStream};
use edgelag_model::workload::{Mix, OpKind};

use crate::trial::arrival::{Arrival, NextArrival, sub_cache};
use crate::trial::key_choice::{ClientKeys, KeyChoice};

/// Diurnal rates are approximated as piecewise constant over 15-minute steps.
const DIURNAL_STEP: Duration = Duration::from_secs(900);
/// The maximum number of diurnal rate steps. Time ranges over about ten days get coarser steps.
const MAX_STEPS: u64 = 1_000;

/// Regular client traffic that produces writes, either directly or through a flow.
///
/// Each instance covers either all of a client group's Poisson streams or one periodic stream at a
/// single location.
#[derive(Clone)]
pub(crate) struct Writers<'a> {
    client_group: ClientGroupIx,
    pub(crate) clients: &'a ClientGroup,
    namespace: &'a Namespace,
    streams: Vec<&'a TrafficStream>,
    choice: KeyChoice<'a>,
    /// The fraction of arrivals that produce a write.
    write_fraction: f64,
    /// The operation mix among write-producing arrivals.
    kinds: Mix,
}

impl<'a> Writers<'a> {
    /// Returns the case's Poisson writers. `keys` is indexed by client group.
    pub(crate) fn poisson(case: &'a Case, keys: &[ClientKeys<'a>]) -> Vec<Writers<'a>> {
        let is_poisson =
            |stream: &&TrafficStream| stream.is_regular() && stream.process.is_poisson();

        let mut writers = Vec::new();
        for (position, clients) in case.client_groups.iter().enumerate() {
            let client_group = ClientGroupIx::from_position(position);
            let streams = clients.streams.iter().filter(is_poisson);
            writers.extend(Writers::new(
                case,
                client_group,
                streams,
                &keys[client_group],
            ));
        }
        writers
    }

    /// Returns the case's periodic writers, one per stream.
    pub(crate) fn periodic(case: &'a Case, keys: &[ClientKeys<'a>]) -> Vec<Writers<'a>> {
        let is_periodic = |stream: &&TrafficStream| stream.process.period().is_some();

        let mut writers = Vec::new();
        for (position, clients) in case.client_groups.iter().enumerate() {
            let client_group = ClientGroupIx::from_position(position);
            for stream in clients.streams.iter().filter(is_periodic) {
                writers.extend(Writers::new(
                    case,
                    client_group,
                    [stream],
                    &keys[client_group],
                ));
            }
        }
        writers
    }

    fn new(
        case: &'a Case,
        client_group: ClientGroupIx,
        streams: impl IntoIterator<Item = &'a TrafficStream>,
        keys: &ClientKeys<'a>,
    ) -> Option<Writers<'a>> {
        let clients = &case.client_groups[client_group];
        let streams: Vec<_> = streams
            .into_iter()
            .filter(|stream| stream.per_second > 0.0)
            .collect();
        if streams.is_empty() || clients.is_triggered() {
            return None;
        }

        let write_indicator = |kind| f64::from(may_predraw_arrival(case, clients, kind));
        let key_kind = case
            .step_for(clients)
            .map_or(OpKind::Write, |step| step.kind);
        let fractions = OpKind::ALL.map(|kind| clients.mix.fraction(kind) * write_indicator(kind));
        Some(Writers {
            client_group,
            clients,
            namespace: &case.namespaces[clients.namespace],
            streams,
            choice: *keys.for_kind(key_kind),
            write_fraction: fractions.iter().sum(),
            kinds: clients.mix.reweighted(write_indicator)?,
        })
    }

    pub(crate) fn is_periodic(&self) -> bool {
        self.streams[0].process.period().is_some()
    }

    /// Returns the fraction of all arrivals that produce a write to `key`.
    pub(crate) fn key_write_fraction(&self, key: KeyId) -> f64 {
        let fraction = self.choice.fraction(key, Time::ZERO);
        if fraction.at_home.is_none() {
            return self.write_fraction * fraction.everywhere;
        }

        let rate: f64 = self
            .streams
            .iter()
            .map(|stream| stream.per_second * fraction.at(stream.location))
            .sum();
        self.write_fraction * rate / self.per_second()
    }

    /// Returns the mean arrivals per second across all operation kinds and keys.
    pub(crate) fn per_second(&self) -> f64 {
        self.streams.iter().map(|stream| stream.per_second).sum()
    }

    /// Creates an arrival that writes `key` at time `at`, with a random operation kind and
    /// location.
    pub(crate) fn draw(
        &self,
        key: KeyId,
        at: Time,
        rng_stream: RngStream,
        rng: &mut Rng,
    ) -> NextArrival {
        let fraction = self.choice.fraction(key, Time::ZERO);
        let rates = self
            .streams
            .iter()
            .map(|stream| stream.process.rate_at(at) * fraction.at(stream.location));
        let stream = self.streams[draw_weighted_index(rates, rng)];

        NextArrival {
            arrival: Arrival {
                at,
                rng_stream,
                key,
                sub_cache: sub_cache(self.namespace, rng_stream),
                kind: self.kinds.sample(rng),
            },
            client_group: self.client_group,
            location: stream.location,
        }
    }

    /// Integrates the arrival rate over `times`, across all operation kinds and keys.
    pub(crate) fn expected_in(&self, times: Range<Time>) -> ExpectedArrivals {
        let nanos = times.end.since(times.start).as_nanos();
        let steps = if self
            .streams
            .iter()
            .any(|stream| stream.process.has_daily_cycle())
        {
            nanos.div_ceil(DIURNAL_STEP.as_nanos()).min(MAX_STEPS)
        } else {
            1
        };
        let step = Duration::from_nanos(nanos / steps);

        let mut sum = 0.0;
        let mut arrivals = vec![sum];
        let mut midpoint = times.end.earlier_by(step.half());
        for _ in 0..steps {
            let rate: f64 = self
                .streams
                .iter()
                .map(|stream| stream.process.rate_at(midpoint))
                .sum();
            sum += rate * step.as_secs_f64();
            arrivals.push(sum);
            midpoint = midpoint.earlier_by(step);
        }

        ExpectedArrivals {
            end: times.end,
            step,
            arrivals,
        }
    }
}

/// Returns true if sampling may pre-draw this arrival, which holds for writes, flows that write,
/// and rare flows.
pub(crate) fn may_predraw_arrival(case: &Case, clients: &ClientGroup, kind: OpKind) -> bool {
    match clients.step {
        Some(step) => {
            case.flows[step.flow].writing_steps().next().is_some() || case.oversamples(step.flow)
        }
        None => kind != OpKind::Read,
    }
}

/// Draws an index with probability proportional to its weight. Returns 0 if all weights are zero.
pub(super) fn draw_weighted_index(
    weights: impl Iterator<Item = f64> + Clone,
    rng: &mut Rng,
) -> usize {
    let mut remaining = rng.random::<f64>() * weights.clone().sum::<f64>();
    let is_reached = |weight: f64| {
        remaining -= weight;
        remaining < 0.0
    };
    weights.into_iter().position(is_reached).unwrap_or(0)
}

/// Cumulative expected arrivals over a time range, measured backward from `end`.
pub(crate) struct ExpectedArrivals {
    pub(crate) end: Time,
    /// The step size of the piecewise-constant rate approximation.
    step: Duration,
    /// Element `i` is the expected arrival count in the last `i` steps.
    arrivals: Vec<f64>,
}

impl ExpectedArrivals {
    pub(crate) fn total(&self) -> f64 {
        self.arrivals[self.arrivals.len() - 1]
    }

    /// Returns the time `t` such that `t..end` has an expected count of `arrivals`, or `None` if
    /// `arrivals` is at least the total.
    pub(crate) fn time_before(&self, arrivals: f64) -> Option<Time> {
        let next = self.arrivals.partition_point(|&sum| sum <= arrivals);
        let whole_steps = next.checked_sub(1)?;
        let lower = self.arrivals[whole_steps];
        let upper = self.arrivals.get(next)?;

        let steps = whole_steps as f64 + (arrivals - lower) / (upper - lower);
        let before = self.step.mul_f64(steps);
        Some(self.end.earlier_by(before))
    }
}
