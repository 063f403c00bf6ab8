//! Checks the eviction policies against their invariants and a reference implementation.

mod independent;
mod properties;
mod traces;

use edgelag_base::{Bytes, KeyId, NamespaceIx};
use edgelag_model::cache::{BoundedCache, Capacity, CapacityLimit, EvictionSpec, Object};

use self::traces::Request;

/// Parses an eviction policy name the same way the scenario loader does.
fn parse_eviction(text: &str) -> EvictionSpec {
    #[derive(serde::Deserialize)]
    struct Wrapper {
        eviction: EvictionSpec,
    }
    let wrapper: Wrapper = toml::from_str(&format!("eviction = '{text}'")).expect("it is a policy");
    wrapper.eviction
}

/// Creates an empty cache that holds up to `limit` bytes.
fn new_cache(policy: &str, limit: u64) -> BoundedCache {
    let capacity = Capacity {
        limit: CapacityLimit::Bytes(limit),
        eviction: parse_eviction(policy),
    };
    BoundedCache::new(capacity)
}

fn object(key: u32) -> Object {
    Object::new(NamespaceIx(0), KeyId(key))
}

/// Looks up an object, inserting it on a miss. Returns `true` on a hit.
fn access(cache: &mut BoundedCache, request: Request) -> bool {
    let object = object(request.key);
    let hit = cache.contains(object);
    if hit {
        cache.record_use(object);
    } else {
        cache.store(object, Bytes::new(request.size), 1, &mut Vec::new());
    }
    hit
}
