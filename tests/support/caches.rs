//! Scenario fixtures for cache tests.

use crate::lab::TRIALS;
use crate::scenario_text::{ScenarioText, scenario};

/// An edge cache with `stale_if_error` whose origin returns errors from 15 s to 45 s.
pub const FAILING_ORIGIN: &str = r#"
    duration = "60s"
    warmup = "0s"

    [namespace.kv]
    keys.count = 1
    replicas = ["IAD"]
    replication.single = {}
    cache.edge = { ttl = "10s", stale_if_error = "1h" }

    [client.readers]
    at = "IAD"
    namespace = "kv"
    arrivals.poisson = "20/s"

    [fault.errors]
    what.store-errors.namespaces = ["kv"]
    start = "15s"
    for = "30s"
"#;

/// Per-key read rate in [`batched`], in reads per second.
pub const READ_RATE: f64 = 2.5;
/// Per-key write rate in [`batched`], in writes per second.
pub const WRITE_RATE: f64 = 0.2;
/// Purge batch interval in [`batched`], in seconds.
pub const PERIOD: f64 = 10.0;

/// Builds a scenario with batched purges and a TTL that outlasts the trial. The clients, cache, and
/// store are colocated.
pub fn batched(keys: u32, purge: &str) -> String {
    let reads = READ_RATE * f64::from(keys);
    let writes = WRITE_RATE * f64::from(keys);
    format!(
        r#"
        trials = {TRIALS}
        duration = "20min"
        warmup = "2min"
        start = "cold"

        [namespace.kv]
        keys.count = {keys}
        replicas = ["IAD"]
        replication.single = {{}}
        cache.edge = {{ ttl = "1d", purge = {{ batch = "{PERIOD}s", {purge} }} }}

        [client]
        readers = {{ at = "IAD", namespace = "kv", arrivals.poisson = "{reads}/s" }}
        writers = {{ at = "IAD", namespace = "kv", arrivals.poisson = "{writes}/s", mix.write = 1 }}
        "#
    )
}

/// Builds a scenario with 20 equally popular keys. Both rates are per key, in operations per
/// second.
pub fn twenty_keys(caches: &str, read_rate: f64, write_rate: f64, seconds: u32) -> ScenarioText {
    scenario()
        .seed(50)
        .times("0s", &format!("{seconds}s"))
        .keys("count = 20, popularity = 'uniform'")
        .replicas("origin", "single = {}")
        .with(caches)
        .readers("app", &format!("{}/s", 20.0 * read_rate))
        .writers("origin", &format!("{}/s", 20.0 * write_rate))
}
