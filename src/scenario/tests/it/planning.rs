//! Tests the capacity-planning settings: total rates, peaks, replica combinations, and users who
//! read their own writes.

mod combinations;
mod own_writes;
mod peaks;
mod total_rates;

use edgelag_test_support::lab::try_load;

/// A scenario with a store in Frankfurt and users in four locations. It ends inside
/// `[client.users]` so that tests can append the traffic settings.
const FOUR_CITIES: &str = r#"
trials = 2
duration = "60s"
locations.edges = ["FRA", "IAD", "SIN", "NRT"]
network.rtt.constant = "20ms"
[namespace.kv]
keys.count = 100
replicas = ["FRA"]
replication.single = {}
[client.users]
at = "edges"
namespace = "kv"
"#;

/// Loads an invalid scenario and returns its error messages. Panics if loading succeeds.
#[track_caller]
fn load_errors(text: &str) -> String {
    try_load(text, "time,key\n1,a\n").expect_err("the scenario is invalid")
}

#[track_caller]
fn assert_close(actual: f64, expected: f64) {
    assert!(
        (actual - expected).abs() <= 1e-9 * expected.abs(),
        "{actual} instead of {expected}"
    );
}
