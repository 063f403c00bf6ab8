//! Widens the intervals of mean times to cover delays that are too rare for a run to draw.
//!
//! If one request in a million waits 1,000 s, that adds 1 ms to the mean latency. A run of 100,000
//! requests usually has no such request, so its trials agree closely on a mean that's too low.

use edgelag_base::Duration;
use edgelag_base::dist::{Dist, PointMass};
use edgelag_model::case::{Case, Delays, MetricName, Stat, TypicalWeights};

use super::SummaryRow;

/// With 95% confidence, an event that never occurred was expected at most this often.
const RULE_OF_THREE: f64 = 3.0;

/// More frequent delays show up in the variation between trials.
const MAX_PROBABILITY: f64 = 1e-3;

/// A tail matters if it carries more than this fraction of its distribution's mean. An exponential
/// tail never does.
const MIN_FRACTION_OF_MEAN: f64 = 0.02;

/// The tail of one of the delays that a time consists of.
struct Tail {
    /// In nanoseconds, largest first.
    points: Vec<PointMass>,
    /// The mean of the whole distribution, in nanoseconds.
    mean: f64,
    /// The most draws from the distribution that one operation or flow waits for.
    draws: f64,
}

impl Tail {
    /// Returns `None` if the tail is too light to matter.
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

    /// Returns what the longest delays that this many operations may have missed add to their mean.
    fn unseen_seconds(&self, operations: f64) -> f64 {
        let mut remaining = (RULE_OF_THREE / (self.draws * operations)).min(MAX_PROBABILITY);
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

/// Widens the intervals of all mean latencies and mean flow times.
pub(super) fn cover_unseen_tails(rows: &mut [SummaryRow], case: &Case) {
    let network_tails = |requests: usize| {
        case.network.random_delays().filter_map(move |delay| {
            Tail::new(delay, f64::from(Delays::HOPS_PER_REQUEST) * requests as f64)
        })
    };

    for index in case.namespace_indices() {
        let access_tails = case
            .clients(index)
            .filter_map(|clients| Tail::new(clients.access_delay.as_ref()?, 2.0));
        let tails: Vec<Tail> = network_tails(1).chain(access_tails).collect();
        let name = &case.namespaces[index].name;
        let latency_rows = rows
            .iter_mut()
            .filter(|row| row.metric() == MetricName::Latency && row.namespace() == Some(name));
        widen_means(latency_rows, &tails, case.typical_weights(index));
    }

    for flow in &case.flows {
        let mut tails: Vec<Tail> = network_tails(flow.steps.len()).collect();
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
        let flow_time_rows = rows.iter_mut().filter(|row| {
            row.metric() == MetricName::FlowTime && row.scope().flow() == Some(&flow.name)
        });
        widen_means(flow_time_rows, &tails, case.typical_flow_weights(flow));
    }
}

fn widen_means<'a>(
    rows: impl Iterator<Item = &'a mut SummaryRow>,
    tails: &[Tail],
    weights: TypicalWeights,
) {
    if tails.is_empty() {
        return;
    }

    for row in rows.filter(|row| row.stat() == Stat::Mean && !row.estimate.is_lower_bound()) {
        let simulated_ops = row.estimate.n as f64 / weights.weight_for(row.metric_key().op);
        let tail_seconds = tails
            .iter()
            .map(|tail| tail.unseen_seconds(simulated_ops))
            .sum();
        row.update_estimate(|mean| mean.with_unseen_tail(tail_seconds));
    }
}
