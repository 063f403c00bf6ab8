//! Scenarios with caches.

use crate::lab::TRIALS;
use crate::scenario_text::{ScenarioText, scenario};

/// The store answers with errors from 15 s to 45 s.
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

/// Reads per key and second in [`batched`].
pub const READ_RATE: f64 = 2.5;
/// Writes per key and second in [`batched`].
pub const WRITE_RATE: f64 = 0.2;
/// Seconds between batches of purges in [`batched`].
pub const PERIOD: f64 = 10.0;

/// Readers, writers, cache and store are in one location. The TTL never ends.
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

/// Twenty keys with these rates each, for a number of seconds.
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
