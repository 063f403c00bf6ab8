//! Generates random resource limits for replica and cache locations: servers, bandwidth, and cache
//! capacity.

use edgelag_model::cache::EvictionSpec;

use super::part::{SettingsStrategy, all, fields, instead, maybe, one_of, set};
use super::{Clock, Context, Feature};

pub(super) fn sites(context: &Context) -> SettingsStrategy {
    // List the replica locations explicitly by default, because the "replicas" group would also
    // cover any namespaces that a property test adds.
    let mut replicas = SettingsStrategy::from(context.replicas.clone());
    let mut edges = SettingsStrategy::from("edges");
    if context.allows(Feature::Rarities) {
        replicas = instead(33, context.some_cities(), "replicas".into());
        edges = instead(33, context.some_cities(), edges);
    }

    let stores = site(context, replicas, ["read", "write"]);
    let caches = site(context, edges, ["hit", "fill"]);
    all([
        set("site.replicas", stores),
        // Mark this site optional, since the loader may reject it if there are no caches.
        maybe(100, set("site.edges", caches)),
    ])
}

/// Generates dedicated servers for a namespace's replicas.
pub(super) fn dedicated_servers(context: &Context) -> SettingsStrategy {
    let settings = all([
        servers(context, ["read", "write"]),
        maybe(30, set("machines", one_of([2, 3]))),
    ]);
    maybe(50, context.feature(Feature::Servers, settings))
}

/// Generates dedicated servers and capacity for a namespace's edge or upper cache tier.
pub(super) fn dedicated_cache(context: &Context) -> SettingsStrategy {
    let settings = servers(context, ["hit", "fill"]);
    all([
        maybe(50, context.feature(Feature::Servers, settings)),
        maybe(
            50,
            context.feature(Feature::Capacity, set("capacity", capacity())),
        ),
    ])
}

/// Generates a `site` table with random resource limits, including servers for the two
/// `request_kinds`. Omits the table if no limit is chosen.
fn site(context: &Context, at: SettingsStrategy, request_kinds: [&str; 2]) -> SettingsStrategy {
    let bandwidth = match context.clock {
        Clock::Seconds => "100kbit/s".into(),
        Clock::Coarse => one_of(["100Mbit/s", "10Mbit/s"]),
    };
    let settings = all([
        context.feature(Feature::Servers, servers(context, request_kinds)),
        context.feature(Feature::Bandwidth, set("bandwidth", bandwidth)),
        context.feature(Feature::Capacity, set("capacity", capacity())),
    ]);
    settings.with_prerequisites(set("at", at))
}

fn servers(context: &Context, request_kinds: [&str; 2]) -> SettingsStrategy {
    let (concurrency, service) = match context.clock {
        Clock::Seconds => (one_of([1, 2, 3]), realistic_service()),
        // At high concurrency, requests never queue.
        Clock::Coarse => (
            one_of([1_000, 1_000, 1_000, 100, 20, 12, 3, 1]),
            context.delay(),
        ),
    };
    let [reads, writes] = request_kinds.map(|request| set(request, service.clone()));
    let both = all([reads.clone(), writes.clone()]);

    all([
        set("concurrency", concurrency),
        set("service", one_of([reads, writes, both.clone(), both])),
        context.feature(Feature::BoundedQueues, set("queue", one_of([0, 2, 3]))),
    ])
}

fn realistic_service() -> SettingsStrategy {
    one_of([
        one_of(["5ms", "10ms", "30ms"]),
        set("exponential.mean", one_of(["20ms", "90ms"])),
        fields("pareto = { min = '5ms', shape = 1.2 }"),
    ])
}

fn capacity() -> SettingsStrategy {
    let eviction = one_of(EvictionSpec::ALL.map(EvictionSpec::name));
    all([
        one_of([set("entries", one_of([2, 3, 8])), set("bytes", "10kB")]),
        maybe(60, set("eviction", eviction)),
    ])
}
