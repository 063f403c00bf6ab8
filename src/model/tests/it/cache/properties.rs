//! Invariants of every eviction policy on every trace.

use std::collections::{BTreeMap, BTreeSet};

use rand::RngExt;

use edgelag_base::{Bytes, RngStream};
use edgelag_model::cache::{BoundedCache, Capacity, EvictionSpec, Limit, Object};

use super::traces::{Request, Trace, traces};
use super::{ask, eviction, object, room};

/// The traces whose objects all have the same size.
fn traces_of_one_size() -> impl Iterator<Item = Trace> {
    traces()
        .into_iter()
        .filter(|trace| trace.requests.iter().all(|request| request.size == 1))
}

/// The number of hits of a policy in a cache of this size.
fn hits(trace: &Trace, policy: &str, limit: u64) -> usize {
    let mut room = room(policy, limit);
    trace
        .requests
        .iter()
        .filter(|&&request| ask(&mut room, request))
        .count()
}

/// Stored objects minus evicted and removed objects equal the content of the cache, which never
/// exceeds the limit.
#[test]
fn content_equals_stored_minus_removed_objects() {
    for trace in traces() {
        for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
            follows_its_own_account(&trace, policy, Limit::Bytes(trace.limits[1]));
            follows_its_own_account(&trace, policy, Limit::Entries(50));
        }
    }
}

fn follows_its_own_account(trace: &Trace, policy: &str, limit: Limit) {
    let mut room = BoundedCache::new(Capacity {
        limit,
        eviction: eviction(policy),
    });
    let mut rng = RngStream::for_trial(1, 0).named(policy).rng();
    let mut held: BTreeMap<u64, u64> = BTreeMap::new();
    let mut evicted = Vec::new();
    let name = |object: Object| u64::from(object.key().0);

    for &Request { key, size } in trace.requests.iter().take(2_000) {
        let asked = object(key);
        let is_held = room.contains(asked);
        assert_eq!(is_held, held.contains_key(&name(asked)), "{policy}");

        if is_held {
            room.record_use(asked);
        } else if room.store(asked, Bytes::new(size), 1, &mut evicted) {
            held.insert(name(asked), size);
        }
        for gone in evicted.drain(..) {
            assert!(
                held.remove(&name(gone)).is_some(),
                "{policy} drops what is not there"
            );
        }

        if rng.random_range(0..10) == 0 {
            let dropped = object(rng.random_range(1..200));
            room.remove(dropped);
            held.remove(&name(dropped));
        }

        let counted = match limit {
            Limit::Bytes(_) => held.values().sum::<u64>(),
            Limit::Entries(_) => held.len() as u64,
        };
        assert_eq!(room.used(), counted, "{policy}");
        assert_eq!(room.objects().count(), held.len(), "{policy}");
        assert!(counted <= limit.amount(), "{policy} holds {counted}");
    }

    assert_eq!(
        room.objects().map(name).collect::<BTreeSet<_>>(),
        held.into_keys().collect()
    );

    room.clear();
    assert_eq!(room.used(), 0);
    assert_eq!(room.objects().count(), 0);
}

/// The stack property (R. L. Mattson and others, Evaluation techniques for storage hierarchies, IBM
/// Systems Journal 9(2), 1970): for objects of one size, a larger LRU cache contains everything
/// that a smaller one contains.
#[test]
fn a_larger_lru_cache_never_misses_what_a_smaller_one_hits() {
    for trace in traces_of_one_size() {
        let mut rooms = trace.limits.map(|limit| room("lru", limit));
        for &request in &trace.requests {
            let hits: Vec<bool> = rooms.iter_mut().map(|room| ask(room, request)).collect();
            assert!(hits.is_sorted(), "{}", trace.name);
        }
    }
}

/// MIN evicts the object whose next request is farthest in the future (L. A. Belady, A study of
/// replacement algorithms for a virtual-storage computer, IBM Systems Journal 5(2), 1966). For
/// objects of one size no policy has more hits.
#[test]
fn no_policy_has_more_hits_than_belady() {
    for trace in traces_of_one_size() {
        for limit in [trace.limits[0], trace.limits[2]] {
            let most = hits_of_min(&trace, limit as usize);
            for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
                let hits = hits(&trace, policy, limit);
                assert!(
                    hits <= most && hits > most / 10,
                    "{}: {policy} {hits}, {most}",
                    trace.name
                );
            }
        }
    }
}

fn hits_of_min(trace: &Trace, limit: usize) -> usize {
    let mut next = vec![usize::MAX; trace.requests.len()];
    let mut seen: BTreeMap<u32, usize> = BTreeMap::new();
    for (at, Request { key, .. }) in trace.requests.iter().enumerate().rev() {
        next[at] = seen.insert(*key, at).unwrap_or(usize::MAX);
    }

    // Sorted by the time of the next request. Objects without one have unique values.
    let mut held: BTreeSet<(usize, u32)> = BTreeSet::new();
    let mut hits = 0;
    for (at, &Request { key, .. }) in trace.requests.iter().enumerate() {
        hits += usize::from(held.remove(&(at, key)));
        held.insert((next[at], key));
        if held.len() > limit {
            held.pop_last();
        }
    }

    hits
}

/// A cache that is never full evicts nothing under any policy.
#[test]
fn a_cache_that_fits_everything_misses_each_object_once() {
    for trace in traces() {
        let different: BTreeSet<u32> = trace.requests.iter().map(|request| request.key).collect();
        let repeated = trace.requests.len() - different.len();
        for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
            assert_eq!(hits(&trace, policy, 1 << 40), repeated, "{policy}");
        }
    }
}

/// Objects larger than the cache are not stored and evict nothing.
#[test]
fn objects_larger_than_the_cache_evict_nothing() {
    for policy in EvictionSpec::ALL.map(EvictionSpec::name) {
        let mut room = room(policy, 10);
        let mut evicted = Vec::new();
        for key in 1..=10 {
            assert!(room.store(object(key), Bytes::new(1), 1, &mut evicted));
        }
        assert!(!room.store(object(11), Bytes::new(11), 1, &mut evicted));
        assert!(evicted.is_empty());
        assert_eq!(room.objects().count(), 10);
        assert!(room.store(object(12), Bytes::new(10), 1, &mut evicted));
        assert_eq!(evicted.len(), 10, "{policy}");
        assert_eq!(room.used(), 10, "{policy}");
    }
}
