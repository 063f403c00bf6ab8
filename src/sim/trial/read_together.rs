//! Keys that a location only ever reads together, in the steps of flows.
//!
//! The same visitor fills their entries, so with equal TTLs they also expire together. Entries with
//! independent ages would need thousands of TTLs to fall into step, and would mix old and new
//! values until then. But if the second key takes longer to fetch, its expiry slips a little with
//! every TTL, and eventually passes through all phases.

use edgelag_base::{Duration, KeyId, NamespaceIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup, Flow, FlowStep};
use edgelag_model::network::Leg;
use edgelag_model::replication::ReplicaOpKind;
use edgelag_model::station::ServiceKind;
use edgelag_model::workload::OpKind;

use crate::event::CacheId;

/// The key with whose entry that of another key is always filled.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeadingKey {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    /// How much earlier flows read it.
    pub(super) lead: Duration,
}

impl LeadingKey {
    /// Returns the long-run probability that an entry of `cache` expires together with this key's,
    /// if both are read `rate` times per second.
    ///
    /// Say its fetch takes δ longer. A visitor refills only the leading key with probability δλ, and
    /// the entry then escapes for good with about the same probability. So it stays in step for
    /// 1 / (δλ)² TTLs, and then needs TTL / δ of them to drift all the way around.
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

/// Estimates how long a cache takes to fetch a key.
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

/// The first key that is read whenever `key` is read through this cache, and never without it.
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

/// The sum of the waits before these steps; `None` if any is random.
fn constant_wait(steps: &[FlowStep]) -> Option<Duration> {
    let mut sum = Duration::ZERO;
    for after in steps.iter().filter_map(|step| step.after.as_ref()) {
        sum += after.as_constant()?;
    }
    Some(sum)
}

/// Whether two steps read different keys where the user is, through single caches with one TTL.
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

/// Whether all clients at the location of a cache that read the key of either step read both.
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

/// Whether these clients read the key of a step. Those without `steps` use all keys.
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
