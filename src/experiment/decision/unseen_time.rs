//! How much of an outage can pass unseen. Only operations show it, so it may begin
//! before the first one that gets no response, and end after the last one.

use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, Incident, MetricKey, OpLabel, Population, Stat, Timing};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::ThinTraffic;
use edgelag_stats::Estimate;

/// −ln 0.05, for a confidence of 95%.
const LOG_OF_RISK: f64 = 3.0;

/// The seconds by which a measure of `longest_outage` may be too short, with 95% confidence.
///
/// With Poisson arrivals, the unseen parts at both ends of an outage are exponential. So in each of
/// n trials, their sum exceeds x mean pauses with probability (1 + x)ⁿ exp(−nx). For c = −ln 0.05 /
/// n and x = c + √(2c), that is below 5%.
pub(super) fn unseen_seconds(
    case: &Case,
    incidents: &[Incident],
    namespace: NamespaceIx,
    measure: MetricKey,
    time: &Estimate,
) -> f64 {
    // For a maximum, it is enough that one trial sees the whole time.
    let chances = if measure.stat == Stat::Max {
        time.trials
    } else {
        1
    };
    let exponent = LOG_OF_RISK / f64::from(chances.max(1));
    let pauses = exponent + (2.0 * exponent).sqrt();

    let weights = case.typical_weights(namespace);
    let means = if measure.op == OpLabel::READ {
        weights.reads
    } else {
        weights.writes
    };
    let weight = means.of_simulated;

    let mut unseen: f64 = 0.0;
    for incident in incidents {
        // A fault may cut off only the clients at its own locations.
        let mut rate = operations_per_second(case, namespace, measure.op, None);
        for &location in &incident.locations {
            let local_rate = operations_per_second(case, namespace, measure.op, Some(location));
            if local_rate > 0.0 {
                rate = rate.min(local_rate);
            }
        }

        if rate > 0.0 {
            // A sample has fewer operations, and ignores the times that this alone can cause.
            let simulated = rate / weight;
            let ignored = ThinTraffic::blind_seconds(1.0 / simulated, weight) - time.value;
            let seconds = (pauses / simulated).max(ignored);
            unseen = unseen.max(seconds.min(longest_seconds(case, incident)));
        }
    }
    unseen
}

/// The reads, or else the writes, that start at one location or, with `None`, at all together.
fn operations_per_second(
    case: &Case,
    namespace: NamespaceIx,
    op: OpLabel,
    location: Option<LocationIx>,
) -> f64 {
    let mut rate = 0.0;
    for clients in case.clients(namespace) {
        let share = share_of_arrivals(case, clients);
        for stream in &clients.streams {
            if location.is_some_and(|location| location != stream.location) {
                continue;
            }
            let per_second = if op == OpLabel::Op(OpKind::Read) {
                stream.reads_per_second()
            } else {
                stream.writes_per_second()
            };
            rate += share * per_second;
        }
    }
    rate
}

/// The share of a population's operations that arrive at times of their own. The keys of a step
/// arrive together, and a step that repeats the kind of an earlier one follows that closely.
fn share_of_arrivals(case: &Case, clients: &Population) -> f64 {
    let Some(position) = clients.step else {
        return 1.0;
    };
    let steps = &case.flows[position.flow].steps;
    let step = &steps[position.index];

    let is_repetition = steps[..position.index].iter().any(|earlier| {
        earlier.namespace == step.namespace && earlier.kind == step.kind && earlier.at == step.at
    });
    if is_repetition {
        return 0.0;
    }
    1.0 / f64::from(step.keys)
}

/// The longest time for which an incident can be continuously active.
fn longest_seconds(case: &Case, incident: &Incident) -> f64 {
    let Timing::Fixed(periods) = &incident.timing else {
        return case.duration.since(Time::ZERO).as_secs_f64();
    };

    periods
        .iter()
        .map(|period| period.end.since(period.start))
        .max()
        .map_or(0.0, Duration::as_secs_f64)
}
