//! Estimates the CPU cost of one trial.

use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup, SamplingPlan};

/// Estimates one trial's cost in events. The estimate depends only on the scenario, so an event
/// budget gives the same results on every machine.
///
/// The coefficients were fitted to measured CPU times. One event takes about 0.1 µs.
pub(crate) fn estimate_events(case: &Case, sample: Option<&SamplingPlan>) -> f64 {
    /// The cost of sending and handling one message, in events.
    const PER_MESSAGE: f64 = 4.0;

    let mut operations = 0.0;
    let mut messages = 0.0;
    for clients in &case.client_groups {
        let namespace = &case.namespaces[clients.namespace];
        let replicas = f64::from(namespace.placement.count());
        let writes = clients.writes_per_second();

        operations += clients.operations_per_second();
        messages += writes * (2.0 * replicas + namespace.visibility.readers.len() as f64);
    }

    // In an unsampled trial, most reads take a fast path unless events must run in time order.
    let per_read = if sample.is_some() || case.needs_time_order() {
        2.0 * PER_MESSAGE
    } else {
        2.0
    };
    let per_operation = per_read + PER_MESSAGE * messages / operations.max(f64::MIN_POSITIVE);
    let simulated_ops = sample.map_or_else(|| case.operations(), |sample| sample.operations);

    let closed_loop_ops = case.closed_loop_operations();
    queue_overhead(case, sample) * per_operation * (simulated_ops + closed_loop_ops)
        + 2.0 * PER_MESSAGE * simulated_polls(case, simulated_ops)
        + overhead(case)
}

/// Converts a trial's actual event count to the cost unit used by [`estimate_events`].
pub(crate) fn measured_work(case: &Case, events: f64) -> f64 {
    /// The cost of sampling a key and initializing its state.
    const PER_SAMPLED_KEY: f64 = 20.0;

    let case = case.simulated();

    // Events cost more in a single global queue, and more still when they carry sampling weights.
    let simulation = match &case.plan.sample {
        Some(_) => 4.0 * events + PER_SAMPLED_KEY * case.simulated_keys() as f64,
        None if case.needs_time_order() => 2.0 * events,
        None => events,
    };
    queue_overhead(case, case.plan.sample.as_deref()) * simulation + overhead(case)
}

/// Returns the per-event cost multiplier. Simulating queues in a sampled trial roughly doubles the
/// cost.
fn queue_overhead(case: &Case, sample: Option<&SamplingPlan>) -> f64 {
    if sample.is_some() && case.has_queues() {
        2.0
    } else {
        1.0
    }
}

/// Returns the fixed cost of setting up, saving, and analyzing a trial.
fn overhead(case: &Case) -> f64 {
    /// The cost of one namespace's counters at one location.
    const PER_COUNTER_SET: f64 = 4_000.0;

    PER_COUNTER_SET * ((case.locations.len() + 1) * case.namespaces.len()) as f64
}

/// Estimates an upper bound on `refresh_every` fetches in a trial that simulates `simulated_ops`
/// operations.
fn simulated_polls(case: &Case, simulated_ops: f64) -> f64 {
    let mut polls = 0.0;
    for index in case.namespace_indices() {
        let namespace = &case.namespaces[index];
        let seconds = case
            .plan
            .duration
            .since(case.plan.namespaces[index].starts_at)
            .as_secs_f64();
        let rates = case.clients(index).map(ClientGroup::operations_per_second);
        let operations = seconds * rates.sum::<f64>();

        for tier in Tier::ALL {
            let Some(rules) = namespace.tier(tier) else {
                continue;
            };
            let Some(interval) = rules.refresh_every else {
                continue;
            };

            let caches = namespace.visibility.readers.len() as f64 * f64::from(rules.sub_caches);
            let limit = namespace.dedicated_limited_caches(tier);
            let keys = namespace.catalog.count() as f64;
            let entries = caches * limit.map_or(keys, |limit| limit.entries.min(keys));
            polls += entries.min(operations) * seconds / interval.as_secs_f64();
        }
    }
    polls * simulated_ops / case.operations().max(1.0)
}
