//! Eviction policies, compared with an independent program and with their invariants.

mod independent;
mod properties;
mod traces;

use edgelag_base::{Bytes, KeyId, NamespaceIx};
use edgelag_model::cache::{BoundedCache, Capacity, EvictionSpec, Limit, Object};

use self::traces::Request;

/// Parses the name of a policy, as a scenario does.
fn eviction(text: &str) -> EvictionSpec {
    #[derive(serde::Deserialize)]
    struct Holder {
        eviction: EvictionSpec,
    }
    let holder: Holder = toml::from_str(&format!("eviction = '{text}'")).expect("it is a policy");
    holder.eviction
}

/// An empty cache with a limit in bytes.
fn room(policy: &str, limit: u64) -> BoundedCache {
    let capacity = Capacity {
        limit: Limit::Bytes(limit),
        eviction: eviction(policy),
    };
    BoundedCache::new(capacity)
}

fn object(key: u32) -> Object {
    Object::new(NamespaceIx(0), KeyId(key))
}

/// Requests an object and stores it after a miss. Returns whether it was a hit.
fn ask(room: &mut BoundedCache, request: Request) -> bool {
    let object = object(request.key);
    let hit = room.contains(object);
    if hit {
        room.record_use(object);
    } else {
        room.store(object, Bytes::new(request.size), 1, &mut Vec::new());
    }
    hit
}
