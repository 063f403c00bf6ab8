//! Finds keys whose cache entries expire in phase because flows always read them together.
//!
//! One user fills both entries, so equal TTLs keep them synchronized. Entries with independent
//! initial ages would take thousands of TTLs to synchronize, and would serve a mix of old and new
//! values until then.
//!
//! The phase lock can break if the second key is slower to fetch. With a 60 s TTL and an extra 10
//! ms per fetch, its expiry drifts through a full cycle in 6,000 TTLs.

use edgelag_base::{Duration, KeyId, NamespaceIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup, Flow, FlowStep};
use edgelag_model::network::Leg;
use edgelag_model::replication::ReplicaOpKind;
use edgelag_model::station::ServiceKind;
use edgelag_model::workload::OpKind;

use crate::event::CacheId;

/// The first of two keys that a flow reads and always caches together. The second is the *trailing*
/// key.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeadingKey {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    /// Delay between a flow's read of this key and its read of the trailing key.
    pub(super) lead: Duration,
}

impl LeadingKey {
    /// Returns the steady-state probability that the trailing key's entry in `cache` expires in
    /// phase with this key's entry. Both keys get λ = `rate` reads per second.
    ///
    /// Suppose the trailing fetch takes δ longer. With probability δλ, a user refills only the
    /// leading key, and with roughly that probability again, the entries fail to resynchronize.
    /// They therefore stay in phase for 1 / (δλ)² refills, then spend TTL / δ refills drifting
    /// through a full cycle.
    pub(super) fn in_phase_probability(&self, case: &Case, cache: CacheId, rate: f64) -> f64 {
        let leading = CacheId {
            namespace: self.namespace,
            ..cache
        };
        let drift = (fetch_seconds(case, cache) - fetch_seconds(case, leading)).max(0.0);

        let rules = case.namespaces[cache.namespace].tier(cache.tier);
        let ttl = rules.map_or(0.0, |rules| rules.lifetimes().mean_uncapped.as_secs_f64());
        1.0 / (1.0 + drift * rate * rate * ttl)
    }
}

/// Estimates the cache's fetch latency.
fn fetch_seconds(case: &Case, cache: CacheId) -> f64 {
    let namespace = &case.namespaces[cache.namespace];
    let from = cache.host(namespace);
    let round_trip = |to| {
        2.0 * case
            .network
            .median_delay(Leg::Request, from, to)
            .as_secs_f64()
    };

    match (namespace.upstream_tier(cache.tier), &namespace.upper) {
        (Some(Tier::Upper), Some(upper)) => return round_trip(upper.location_for(from)),
        (Some(_), _) => return 0.0,
        (None, _) => {}
    }

    let mut seconds = 0.0;
    for candidate in
        namespace
            .policy
            .possible_routes(ReplicaOpKind::Read, from, &namespace.placement)
    {
        let at = candidate.route.coordinator();
        let service = namespace.read_station(at).and_then(|station| {
            case.stations[station].mean_service[ServiceKind::ReplicaRead as usize]
        });
        seconds += candidate.fraction * (round_trip(at) + service.unwrap_or(0.0));
    }
    seconds
}

/// Among keys always read together with `key` through `cache`, finds the one that a flow reads
/// first. It must precede `key`.
pub(super) fn leading_key(case: &Case, cache: CacheId, key: KeyId) -> Option<LeadingKey> {
    for flow in &case.flows {
        for (index, step) in flow.steps.iter().enumerate() {
            let item = step.key.item_for(key);
            if step.namespace != cache.namespace || step.key.for_item(item) != key {
                continue;
            }

            for (position, earlier) in flow.steps[..index].iter().enumerate() {
                if let Some(lead) = constant_wait(&flow.steps[position + 1..=index])
                    && are_cached_alike(case, cache, earlier, step)
                    && are_only_read_together(case, cache, earlier, step)
                {
                    return Some(LeadingKey {
                        namespace: earlier.namespace,
                        key: earlier.key.for_item(item),
                        lead,
                    });
                }
            }
        }
    }
    None
}

/// Sums the delays before each of `steps`, or returns `None` if any delay is random.
fn constant_wait(steps: &[FlowStep]) -> Option<Duration> {
    let mut sum = Duration::ZERO;
    for after in steps.iter().filter_map(|step| step.after.as_ref()) {
        sum += after.as_constant()?;
    }
    Some(sum)
}

/// Returns true if the two steps read different keys of the same item at the user's location,
/// through caches with equal mean TTLs and a single sub-cache each.
fn are_cached_alike(case: &Case, cache: CacheId, a: &FlowStep, b: &FlowStep) -> bool {
    let ttl_for = |step: &FlowStep| {
        let rules = case.namespaces[step.namespace].tier(cache.tier)?;
        let is_plain_read = step.kind == OpKind::Read && step.at.is_empty();
        if is_plain_read && rules.sub_caches == 1 {
            Some(rules.lifetimes().mean_uncapped)
        } else {
            None
        }
    };

    !use_same_key(a, b)
        && (a.item_draw, a.keys) == (b.item_draw, b.keys)
        && ttl_for(a).is_some()
        && ttl_for(a) == ttl_for(b)
}

/// Returns true if every client group at the cache's location reads both steps' keys or neither.
fn are_only_read_together(case: &Case, cache: CacheId, a: &FlowStep, b: &FlowStep) -> bool {
    let reads_both = |flow: &Flow| {
        [a, b].into_iter().all(|target| {
            flow.steps
                .iter()
                .filter(|step| step.kind == OpKind::Read)
                .any(|step| use_same_key(step, target))
        })
    };

    case.client_groups.iter().all(|clients| {
        let reads_one = reads_key(case, clients, a) || reads_key(case, clients, b);
        if !reads_one || !clients.at.contains(&cache.location) {
            return true;
        }
        clients
            .step
            .is_some_and(|step| reads_both(&case.flows[step.flow]))
    })
}

/// Returns true if `clients` may read `target`'s key. A client group without `steps` uses every key
/// in its namespace.
fn reads_key(case: &Case, clients: &ClientGroup, target: &FlowStep) -> bool {
    let has_gets = clients
        .streams
        .iter()
        .any(|stream| stream.gets_per_second() > 0.0);
    let step_key = case.step_for(clients).map(|step| step.key);

    clients.namespace == target.namespace
        && has_gets
        && step_key.is_none_or(|key| key.keys_per_item == 1 || key == target.key)
}

fn use_same_key(a: &FlowStep, b: &FlowStep) -> bool {
    a.namespace == b.namespace && a.key == b.key
}
