//! Error messages for the capacity of caches.

use crate::lab::try_load;

const BASE: &str = r#"horizon = "100s"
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
namespace = "other"
arrivals.poisson = "20/s"
[site.edge]
"#;

/// The error messages for a site, and for the cache of the other namespace.
#[track_caller]
fn refused(site: &str, other: &str, expected: &[&str]) {
    let text = format!("{}{site}\n", BASE.replace("OTHER", other));
    let error = try_load(&text, "").expect_err("it is invalid");
    assert!(
        expected.iter().all(|expected| error.contains(expected)),
        "{error}"
    );
}

#[test]
fn invalid_capacities_are_refused_with_a_valid_alternative() {
    let at = |cache: &str| format!("at = \"SIN\"\ncache = {cache}");
    for (cache, expected) in [
        ("{}", "`cache` sets no capacity"),
        (
            "{ bytes = \"1MB\", entries = 5 }",
            "`bytes` and `entries` cannot be combined",
        ),
        ("{ entries = 0 }", "the capacity must be greater than 0"),
        (
            "{ entries = 1 }",
            "the capacity is too small for 2 sub-caches: no value fits into one of them",
        ),
        ("{ entries = 5, eviction = \"lri\" }", "`lru`"),
        (
            "{ entries = 5, eviction = \"arc\" }",
            "available choices: fifo, lru, lfu, sieve, s3-fifo",
        ),
        (
            "{ entries = 5, admission.probability = \"100%\" }",
            "the probability is 100%",
        ),
        (
            "{ bytes = \"5kB\", admission.size-limit = \"5kB\" }",
            "has no effect",
        ),
        ("{ bytes = 5 }", "5B"),
    ] {
        refused(&at(cache), "", &["case.toml:", expected]);
    }
    refused(
        "at = \"GRU\"\ncache.entries = 5",
        "",
        &["no namespace is cached at these locations"],
    );
    let other = "cache.edge = { ttl = \"1s\" }";
    refused(
        &at("{ entries = 5 }"),
        other,
        &["`kv` and `other` share this cache, but have 2 and 1 sub-caches"],
    );
}
