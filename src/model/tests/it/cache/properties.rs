//! Checks eviction policy invariants on the synthetic traces.

use std::collections::{BTreeMap, BTreeSet};

use rand::RngExt;

use edgelag_base::{Bytes, RngStream};
use edgelag_model::cache::{BoundedCache, Capacity, CapacityLimit, EvictionSpec, Object};

use super::traces::{Request, Trace, traces};
use super::{access, new_cache, object, parse_eviction};

/// Returns the traces in which every object has size 1.
fn unit_size_traces() -> impl Iterator<Item = Trace> {
    traces()
        .into_iter()
        .filter(|trace| trace.requests.iter().all(|request| request.size == 1))
}

/// Replays `trace` through a cache of `limit` bytes and counts the hits.
fn count_hits(trace: &Trace, policy: &str, limit: u64) -> usize {
    let mut cache = new_cache(policy, limit);
    trace
        .requests
        .iter()
        .filter(|&&request| access(&mut cache, request))
        .count()
}

/// The cache must hold exactly the objects that were stored and not yet evicted or removed, and
/// must never exceed its limit.
#[test]
fn content_equals_stored_minus_removed_objects() {
    for trace in traces() {
        for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
            check_against_model(&trace, policy, CapacityLimit::Bytes(trace.limits[1]));
            check_against_model(&trace, policy, CapacityLimit::Entries(50));
        }
    }
}

fn check_against_model(trace: &Trace, policy: &str, limit: CapacityLimit) {
    let mut cache = BoundedCache::new(Capacity {
        limit,
        eviction: parse_eviction(policy),
    });
    let mut rng = RngStream::for_trial(1, 0).named(policy).rng();
    let mut model: BTreeMap<u64, u64> = BTreeMap::new();
    let mut evicted = Vec::new();
    let id = |object: Object| u64::from(object.key().0);

    for &Request { key, size } in trace.requests.iter().take(2_000) {
        let target = object(key);
        let is_cached = cache.contains(target);
        assert_eq!(is_cached, model.contains_key(&id(target)), "{policy}");

        if is_cached {
            cache.record_use(target);
        } else if cache.store(target, Bytes::new(size), 1, &mut evicted) {
            model.insert(id(target), size);
        }
        for victim in evicted.drain(..) {
            assert!(
                model.remove(&id(victim)).is_some(),
                "{policy} drops what is not there"
            );
        }

        if rng.random_range(0..10) == 0 {
            let dropped = object(rng.random_range(1..200));
            cache.remove(dropped);
            model.remove(&id(dropped));
        }

        let expected_usage = match limit {
            CapacityLimit::Bytes(_) => model.values().sum::<u64>(),
            CapacityLimit::Entries(_) => model.len() as u64,
        };
        assert_eq!(cache.used(), expected_usage, "{policy}");
        assert_eq!(cache.objects().count(), model.len(), "{policy}");
        assert!(
            expected_usage <= limit.amount(),
            "{policy} holds {expected_usage}"
        );
    }

    assert_eq!(
        cache.objects().map(id).collect::<BTreeSet<_>>(),
        model.into_keys().collect()
    );

    cache.clear();
    assert_eq!(cache.used(), 0);
    assert_eq!(cache.objects().count(), 0);
}

/// Checks LRU's stack property: with equal-sized objects, a larger cache always holds a superset of
/// a smaller cache's contents. See R. L. Mattson et al., "Evaluation techniques for storage
/// hierarchies," IBM Systems Journal 9(2), 1970.
#[test]
fn lru_has_stack_property() {
    for trace in unit_size_traces() {
        let mut caches = trace.limits.map(|limit| new_cache("lru", limit));
        for &request in &trace.requests {
            let hits: Vec<bool> = caches
                .iter_mut()
                .map(|cache| access(cache, request))
                .collect();
            assert!(hits.is_sorted(), "{}", trace.name);
        }
    }
}

/// Belady's MIN evicts the object needed furthest in the future, which is optimal for equal-sized
/// objects. See L. A. Belady, "A study of replacement algorithms for a virtual-storage computer,"
/// IBM Systems Journal 5(2), 1966.
#[test]
fn no_policy_beats_belady() {
    for trace in unit_size_traces() {
        for limit in [trace.limits[0], trace.limits[2]] {
            let optimal_hits = belady_hits(&trace, limit as usize);
            for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
                let hits = count_hits(&trace, policy, limit);
                assert!(
                    hits <= optimal_hits && hits > optimal_hits / 10,
                    "{}: {policy} {hits}, {optimal_hits}",
                    trace.name
                );
            }
        }
    }
}

fn belady_hits(trace: &Trace, limit: usize) -> usize {
    let mut next_use = vec![usize::MAX; trace.requests.len()];
    let mut seen: BTreeMap<u32, usize> = BTreeMap::new();
    for (index, Request { key, .. }) in trace.requests.iter().enumerate().rev() {
        next_use[index] = seen.insert(*key, index).unwrap_or(usize::MAX);
    }

    // Entries sort by next use. Including the key prevents collisions between objects that are
    // never used again.
    let mut cache: BTreeSet<(usize, u32)> = BTreeSet::new();
    let mut hits = 0;
    for (index, &Request { key, .. }) in trace.requests.iter().enumerate() {
        hits += usize::from(cache.remove(&(index, key)));
        cache.insert((next_use[index], key));
        if cache.len() > limit {
            cache.pop_last();
        }
    }

    hits
}

/// A cache that fits every object never evicts, so each object must miss only on its first access.
#[test]
fn large_cache_misses_each_object_once() {
    for trace in traces() {
        let distinct_keys: BTreeSet<u32> =
            trace.requests.iter().map(|request| request.key).collect();
        let repeat_requests = trace.requests.len() - distinct_keys.len();
        for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
            assert_eq!(
                count_hits(&trace, policy, 1 << 40),
                repeat_requests,
                "{policy}"
            );
        }
    }
}

#[test]
fn oversized_object_is_rejected_without_eviction() {
    for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
        let mut cache = new_cache(policy, 10);
        let mut evicted = Vec::new();
        for key in 1..=10 {
            assert!(cache.store(object(key), Bytes::new(1), 1, &mut evicted));
        }
        assert!(!cache.store(object(11), Bytes::new(11), 1, &mut evicted));
        assert!(evicted.is_empty());
        assert_eq!(cache.objects().count(), 10);
        assert!(cache.store(object(12), Bytes::new(10), 1, &mut evicted));
        assert_eq!(evicted.len(), 10, "{policy}");
        assert_eq!(cache.used(), 10, "{policy}");
    }
}
