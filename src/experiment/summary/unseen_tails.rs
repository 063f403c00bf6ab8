//! Accounts for heavy-tailed delays that are too rare to show up in a run.
//!
//! If one request in a million waits 1,000 s, that adds 1 ms to the mean latency. A 100,000-request
//! run usually misses that request, so its trials agree closely on a mean that's too low. This
//! module raises the upper confidence bound to compensate.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Dist, PointMass};
use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{Case, Delays, Flow, MetricName, Stat, TypicalWeights};
use edgelag_plan::writes::ordered_lags;
use edgelag_sim::counters::STALL_TIME;
use edgelag_stats::UNSEEN_EVENTS;

use super::SummaryRow;

/// Maximum probability assigned to the unobserved tail. Delays more common than this already show
/// up in the between-trial variance.
const MAX_PROBABILITY: f64 = 1e-3;

/// A tail is ignored unless it contributes more than this fraction of the distribution's mean.
/// Exponential tails always fall below this cutoff.
const MIN_FRACTION_OF_MEAN: f64 = 0.02;

/// A heavy-tailed delay distribution that contributes to latency or flow time.
struct Tail {
    /// The discretized distribution in nanoseconds, sorted by descending value.
    points: Vec<PointMass>,
    /// The full distribution's mean, in nanoseconds.
    mean: f64,
    /// The maximum number of times a single operation or flow incurs this delay.
    draws: f64,
}

impl Tail {
    /// Discretizes `delay`. Returns `None` if its tail is negligible.
    fn new(delay: &Dist<Duration>, draws: f64) -> Option<Tail> {
        let points = delay.discretized();
        let mean = points
            .iter()
            .map(|point| point.probability * point.value)
            .sum();
        let tail = Tail {
            points,
            mean,
            draws,
        };
        (tail.unseen_seconds(1.0) > 0.0).then_some(tail)
    }

    /// Estimates how much unobserved tail delays could add to the mean, given the number of
    /// simulated `operations`.
    fn unseen_seconds(&self, operations: f64) -> f64 {
        let mut remaining = (UNSEEN_EVENTS / (self.draws * operations)).min(MAX_PROBABILITY);
        let mut nanos = 0.0;
        for point in &self.points {
            let probability = point.probability.min(remaining);
            nanos += probability * point.value;
            remaining -= probability;
        }

        if nanos > MIN_FRACTION_OF_MEAN * self.mean {
            self.draws * nanos / 1e9
        } else {
            0.0
        }
    }
}

/// All the tails in a namespace's latency, or in a flow's time.
struct Tails {
    tails: Vec<Tail>,
    weights: TypicalWeights,
}

impl Tails {
    fn widen_mean(&self, row: &mut SummaryRow) {
        if row.stat() != Stat::Mean || row.estimate.is_lower_bound() {
            return;
        }

        let simulated_ops = row.estimate.n as f64 / self.weights.weight_for(row.metric_key().op);
        let tail_seconds: f64 = self
            .tails
            .iter()
            .map(|tail| tail.unseen_seconds(simulated_ops))
            .sum();

        // If every request was served on the spot, they say nothing about the ones that travel.
        row.update_estimate(|mean| {
            mean.with_observations_if_zero(simulated_ops, STALL_TIME.as_secs_f64())
                .with_unseen_tail(tail_seconds)
        });
    }
}

/// Raises the upper confidence bound on each mean latency and mean flow time to cover unobserved
/// tail delays.
pub(super) fn cover_unseen_tails(rows: &mut [SummaryRow], case: &Case) {
    let namespaces: FxHashMap<&str, _> = case
        .namespace_indices()
        .map(|index| (&*case.namespaces[index].name, latency_tails(case, index)))
        .collect();
    let flows: FxHashMap<&str, _> = case
        .flows
        .iter()
        .map(|flow| (&*flow.name, flow_tails(case, flow)))
        .collect();

    for row in rows {
        let tails = match row.metric() {
            MetricName::Latency => row.namespace().and_then(|name| namespaces.get(name)),
            MetricName::FlowTime => row.scope().flow().and_then(|name| flows.get(name)),
            _ => None,
        };
        if let Some(tails) = tails {
            tails.widen_mean(row);
        }
    }
}

fn latency_tails(case: &Case, index: NamespaceIx) -> Tails {
    let access_tails = case
        .clients(index)
        .filter_map(|clients| Tail::new(clients.access_delay.as_ref()?, 2.0));
    Tails {
        tails: network_tails(case, 1).chain(access_tails).collect(),
        weights: case.typical_weights(index),
    }
}

fn flow_tails(case: &Case, flow: &Flow) -> Tails {
    let mut tails: Vec<Tail> = network_tails(case, flow.steps.len()).collect();
    for step in &flow.steps {
        let clients = &case.client_groups[step.client_group];
        let delays = [
            (&step.after, 1.0),
            (&clients.think, 1.0),
            (&clients.access_delay, 2.0),
        ];
        tails.extend(
            delays
                .into_iter()
                .filter_map(|(delay, draws)| Tail::new(delay.as_ref()?, draws)),
        );
    }
    Tails {
        tails,
        weights: case.typical_flow_weights(flow),
    }
}

fn network_tails(case: &Case, requests: usize) -> impl Iterator<Item = Tail> {
    let draws = f64::from(Delays::HOPS_PER_REQUEST) * requests as f64;
    let delays = case.network.random_delays();
    delays.filter_map(move |delay| Tail::new(delay, draws))
}

/// Returns how much longer than in `trials` trials a log's mean lag may be when a fault strikes.
///
/// All writes in a log share its current lag, so each trial draws only one. The trials may miss its
/// highest 3 / `trials` entirely, and then see nothing above the lag at which that tail begins.
pub(super) fn unseen_lag_seconds(case: &Case, index: NamespaceIx, trials: usize) -> f64 {
    let unseen_nanos = |lag: &Dist<Duration>| {
        let unseen = (UNSEEN_EVENTS / trials as f64).min(0.5);
        let (mut remaining, mut nanos) = (unseen, 0.0);
        for point in lag.discretized() {
            let probability = point.probability.min(remaining);
            nanos += probability * point.value;
            remaining -= probability;
            if remaining <= 0.0 {
                return nanos - unseen * point.value;
            }
        }
        nanos
    };
    let lags = ordered_lags(case, index).into_iter();
    lags.map(unseen_nanos).fold(0.0, f64::max) / 1e9
}

/// Returns the fraction of the time for which a log's lag may exceed `limit` although none of `trials`
/// trials showed it.
pub(super) fn unseen_lag_fraction(
    case: &Case,
    index: NamespaceIx,
    trials: usize,
    limit: Duration,
) -> f64 {
    let fraction_above = |lag: &Dist<Duration>| -> f64 {
        let points = lag.discretized().into_iter();
        let above = points.filter(|point| point.value > limit.as_nanos() as f64);
        above.map(|point| point.probability).sum()
    };
    let lags = ordered_lags(case, index).into_iter();
    let fraction = lags.map(fraction_above).fold(0.0, f64::max);
    fraction.min(UNSEEN_EVENTS / trials as f64)
}
