//! Tests the diagnostics for invalid cache capacities.

use snapbox::str;

use edgelag_test_support::lab::try_load;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

const BASE: &str = r#"duration = "100s"
locations.edges = ["SIN", "FRA"]
[namespace.kv]
keys = { count = 10, size = "1kB" }
replicas = ["FRA"]
replication.single = {}
cache.edge = { ttl = "60s", sub_caches = 2 }
[namespace.other]
keys = { count = 10 }
replicas = ["IAD"]
replication.single = {}
OTHER
[client.users]
at = ["SIN"]
namespace = "kv"
arrivals.poisson = "20/s"
[client.others]
at = ["SIN", "GRU"]
per_location = true
namespace = "other"
arrivals.poisson = "20/s"
[site.edge]
"#;

/// Returns the load errors for `BASE` with `site` added to `[site.edge]` and `other` added to
/// `[namespace.other]`.
#[track_caller]
fn errors(site: &str, other: &str) -> String {
    let text = format!("{}{site}\n", BASE.replace("OTHER", other));
    try_load(&text, "").expect_err("it is invalid")
}

#[test]
fn invalid_capacity_errors_suggest_fix() {
    let at = |cache: &str| format!("at = \"SIN\"\ncapacity = {cache}");

    let mut messages = Transcript::default();
    for cache in [
        "{}",
        r#"{ bytes = "1MB", entries = 5 }"#,
        "{ entries = 1 }",
        r#"{ entries = 5, eviction = "lri" }"#,
        r#"{ entries = 5, eviction = "arc" }"#,
        "{ bytes = 5 }",
    ] {
        messages.add(cache, errors(&at(cache), ""));
    }

    messages.assert_eq(stored(
        "diagnostics/capacity/invalid_capacities_are_refused_with_a_valid_alternative",
    ));

    assert_text(
        errors("at = \"GRU\"\ncapacity.entries = 5", ""),
        str![[r#"
error: the capacity has no effect: no namespace is cached at these locations
  --> case.toml:24:1
   |
24 | capacity.entries = 5
   | ^^^^^^^^
   |
   = help: add a cache to a namespace that is read there: cache.edge = { ttl = "60s" }

"#]],
    );

    let other = r#"cache.edge = { ttl = "1s" }"#;
    assert_text(
        errors(&at("{ entries = 5 }"), other),
        str![[r#"
error: `kv` and `other` share this cache, but have 2 and 1 sub-caches
  --> case.toml:24:12
   |
24 | capacity = { entries = 5 }
   |            ^^^^^^^^^^^^^^^
   |
   = help: set the same `sub_caches` for both; a sub-cache is one machine, used by all namespaces

"#]],
    );
}
