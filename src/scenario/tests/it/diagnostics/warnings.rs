//! Tests the warnings for scenarios that would produce misleading results. Each warning test also
//! checks a similar scenario that must not trigger the warning.

use snapbox::str;

use edgelag_test_support::lab::load;
use edgelag_test_support::scenario_text::{ScenarioText, scenario};
use edgelag_test_support::snapshot::assert_text;

/// Loads the scenario and returns its warnings, one per line.
fn warnings(text: &ScenarioText) -> String {
    let warnings = load(&text.text()).warnings();
    warnings
        .iter()
        .map(|warning| format!("{warning}\n"))
        .collect()
}

fn warns(text: &ScenarioText, needle: &str) -> bool {
    warnings(text).contains(needle)
}

fn slow_store_behind_ttl(ttl: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .keys("count = 100")
        .replicas("origin", "single = {}")
        .with(&format!("cache.edge.ttl = '{ttl}'"))
        .clients("users", "edge", "arrivals.poisson = '200/s'")
        .table(
            "site.store",
            "at = 'origin', concurrency = 1, service.read = '30ms'",
        )
}

/// Cache misses alone can trigger the overload warning. Each of the 100 keys gets 2 reads/s, so
/// with a 1 s TTL, one read in three misses. The offered load is 200/3 misses/s × 30 ms = 2.0.
#[test]
fn warns_when_cache_misses_overload_servers() {
    assert_text(
        warnings(&slow_store_behind_ttl("1s")),
        str![[r#"
offered load exceeds capacity: the load on the servers of origin is about 2.0, because caches miss too often; the queue grows without bound

"#]],
    );
    assert!(!warns(&slow_store_behind_ttl("10s"), "offered load"));
}

/// Builds a scenario with two `[site]` tables. The first applies to the only edge location.
fn two_sites(first: &str, second: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .keys("count = 100")
        .replicas("origin", "single = {}")
        .with("cache.edge.ttl = '10s'")
        .clients("users", "edge", "arrivals.poisson = '2/s'")
        .table("site.first", &format!("at = 'edge', {first}"))
        .table("site.second", second)
}

/// Splitting a location's settings across two tables is equivalent to putting them all in one.
#[test]
fn site_tables_for_same_location_merge() {
    let parts = [
        "service.hit = '1ms'",
        "bandwidth = '1Gbit/s'",
        "capacity.entries = 10",
    ];
    let describe_sites = |text: &ScenarioText| {
        let case = load(&text.text()).cases.remove(0);
        format!("{:?}", (case.stations, case.bandwidths, case.capacities))
    };

    for first in parts {
        for second in parts.into_iter().filter(|&part| part != first) {
            let apart = two_sites(first, &format!("at = 'edges', {second}"));
            let together = two_sites(first, &format!("at = 'edge', {first}, {second}"));
            assert_eq!(describe_sites(&apart), describe_sites(&together));
        }
    }
}

fn random_fault(rate: &str) -> ScenarioText {
    scenario()
        .trials(4)
        .times("0s", "600s")
        .keys("count = 100")
        .replicas("origin", "single = {}")
        .clients("users", "edge", "arrivals.poisson = '2/s'")
        .table(
            "fault.rare",
            &format!("what.site-down.at = 'origin', rate = '{rate}', for = '10s'"),
        )
}

/// A fault that is too rare to affect the results gets a warning. At 10 faults per day, a 10-minute
/// trial averages 0.07 faults, or about 0.3 across four trials.
#[test]
fn warns_on_rare_faults() {
    assert_text(
        warnings(&random_fault("10/d")),
        str![[r#"
fault `rare` occurs about 0.3 times across all trials, so it barely affects the results; set a longer duration, more trials, or a fixed time with `start`

"#]],
    );
    assert!(!warns(&random_fault("10/h"), "fault `rare`"));
}

fn clients_with_timeout(timeout: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .keys("count = 100")
        .replicas("origin", "single = {}")
        .with("timeout = '1s', cache.edge = { ttl = '10s', stale_if_error = '1h' }")
        .clients(
            "users",
            "edge",
            &format!("arrivals.poisson = '2/s', timeout = '{timeout}'"),
        )
}

/// Expects a warning if clients time out before cache fetches do, since a cache falls back to an
/// expired entry only after its fetch times out.
#[test]
fn warns_when_clients_time_out_before_caches() {
    assert_text(
        warnings(&clients_with_timeout("500ms")),
        str![[r#"
clients `users` time out after 500ms, before caches serve expired entries (`stale_if_error`): until an outage is detected, caches wait 1s for the replicas; shorten the timeout of namespace `store`

"#]],
    );
    assert!(!warns(&clients_with_timeout("2s"), "time out"));
}

fn daily_traffic(duration: &str) -> ScenarioText {
    scenario()
        .times("0s", duration)
        .keys("count = 100")
        .network("")
        .replicas("FRA", "single = {}")
        .with("price.reads = { each_million = 1 }")
        .clients(
            "users",
            "SIN",
            "arrivals.poisson = '1/s', day.sine = { peak = '20h', night = 0.1 }",
        )
}

#[test]
fn warns_on_monthly_cost_from_partial_day() {
    assert_text(
        warnings(&daily_traffic("1h")),
        str![[r#"
monthly costs are calculated from 1h, but the traffic of clients `users` follows the time of day; measure whole days

"#]],
    );
    assert!(!warns(&daily_traffic("48h"), "follows the time of day"));
}

fn limited_link(bandwidth: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .keys("count = 100, size = '1kB'")
        .replicas("origin", "single = {}")
        .clients("users", "edge", "arrivals.poisson = '100/s'")
        .table(
            "site.edge",
            &format!("at = 'edge', bandwidth = '{bandwidth}'"),
        )
}

/// The traffic is 100 reads/s × 1 kB = 0.8 Mbit/s, which overloads a 400 kbit/s link but not a 1
/// Mbit/s link.
#[test]
fn warns_on_overloaded_link() {
    assert_text(
        warnings(&limited_link("400kbit/s")),
        str![[r#"
offered load exceeds capacity: the load on the link of edge is 2.00; its queue grows without bound

"#]],
    );
    assert!(!warns(&limited_link("1Mbit/s"), "the load on the link"));
}

/// Builds a scenario with the given cache settings, in which a single key gets 20 reads/s and each
/// fetch takes 100 ms.
fn slow_fetches(caches: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .network("rtt.constant = '60ms'")
        .replicas("origin", "single = {}")
        .with(caches)
        .clients("users", "edge", "arrivals.poisson = '20/s'")
        .table(
            "site.store",
            "at = 'origin', concurrency = 100, service.read = '40ms'",
        )
}

/// Coalescing serializes reads of an uncacheable key, for an offered load of 20 reads/s × 100 ms =
/// 2.0. With coalescing off, the reads don't queue.
#[test]
fn warns_when_coalescing_serializes_reads() {
    let text = |rules: &str| slow_fetches(&format!("cache.edge = {{ {rules} }}"));

    assert!(warns(
        &text("ttl = '0s'"),
        "20 reads per second take 100 ms each"
    ));
    assert_text(
        warnings(&text("ttl = '0s'")),
        str![[r#"
reads of the same key of `store` wait for one another in edge: the edge cache does not store values, so they cannot share a fetch, and 20 reads per second take 100 ms each; set namespace.store.cache.edge.coalesce = false

"#]],
    );
    assert!(!warns(
        &text("ttl = '0s', coalesce = false"),
        "wait for one another"
    ));
    assert!(!warns(&text("ttl = '1s'"), "wait for one another"));
}

/// Without negative caching, reads of a missing key can't share a fetch.
#[test]
fn warns_when_coalescing_serializes_missing_key_reads() {
    let missing_key = |rules: &str| {
        slow_fetches(&format!("cache.edge = {{ ttl = '1s', {rules} }}"))
            .keys("count = 1, existing = 0")
    };

    assert_text(
        warnings(&missing_key("negative = false")),
        str![[r#"
reads of the same key of `store` wait for one another in edge: the edge cache does not store "not found", so they cannot share a fetch, and 20 reads per second take 100 ms each; set namespace.store.cache.edge.coalesce = false

"#]],
    );
    assert_text(
        warnings(&missing_key("negative_ttl = '0s'")),
        str![[r#"
reads of the same key of `store` wait for one another in edge: the edge cache does not store "not found", so they cannot share a fetch, and 20 reads per second take 100 ms each; set namespace.store.cache.edge.coalesce = false

"#]],
    );
    assert!(!warns(
        &missing_key("negative = true"),
        "wait for one another"
    ));
}

/// The coalescing warning also covers the upper tier, which receives every read when the edge TTL
/// is zero.
#[test]
fn warns_when_upper_tier_serializes_reads() {
    let upper = |edge_ttl: &str| {
        slow_fetches(&format!(
            "cache.edge = {{ ttl = '{edge_ttl}', coalesce = false }}"
        ))
        .with("cache.upper = { at = ['edge'], ttl = '0s' }")
    };

    assert_text(
        warnings(&upper("0s")),
        str![[r#"
reads of the same key of `store` wait for one another in edge: the upper cache does not store values, so they cannot share a fetch, and 20 reads per second take 100 ms each; set namespace.store.cache.upper.coalesce = false

"#]],
    );
    assert!(!warns(&upper("1s"), "wait for one another"));

    let three_tiers = upper("1s").with("cache.local = { ttl = '0s', coalesce = false }");
    assert!(!warns(&three_tiers, "wait for one another"));
}

fn service_time(time: &str) -> ScenarioText {
    scenario()
        .times("0s", "100s")
        .replicas("origin", "single = {}")
        .readers("edge", "2/s")
        .table(
            "site.store",
            &format!("at = 'origin', concurrency = 1, service.read = {{ {time} }}"),
        )
}

/// The loader warns when percentiles don't pin down a distribution. A p50 of 12 ms and a p99 of 80
/// ms allow any mean above 0.49 · 12 + 0.01 · 80 ms, and the log-normal fit gives 17 ms. With a p90
/// of 500 ms in place of the p99, the tail is unconstrained, and the fit has σ = ln(500/12) /
/// 1.2816 and a mean of 12 · exp(σ²/2) = 830 ms.
#[test]
fn warns_when_percentiles_underdetermine_distribution() {
    assert_text(
        warnings(&service_time("p50 = '12ms', p99 = '80ms'")),
        str![[r#"
`site.store.service.read`: these percentiles allow any mean above 6.7ms; edgelag assumes 17ms. The mean determines server utilization: add `mean`, or else `p90`

"#]],
    );

    assert_text(
        warnings(&service_time("p50 = '12ms', p90 = '500ms'")),
        str![[r#"
`site.store.service.read`: these percentiles allow any mean above 55ms; edgelag assumes 830ms. The mean determines server utilization: add `mean`, or else `p75`
offered load exceeds capacity: the load on the servers of origin is 1.66; the queue grows without bound

"#]],
    );

    assert_text(
        warnings(&service_time("p50 = '12ms', p99 = '80ms', mean = '20ms'")),
        str![[r#"
`site.store.service.read`: p90 may be anywhere from 12ms to 80ms; add it if the shape matters

"#]],
    );

    assert!(!warns(
        &service_time("p50 = '13ms', p90 = '20ms', p99 = '30ms'"),
        "read"
    ));
}
