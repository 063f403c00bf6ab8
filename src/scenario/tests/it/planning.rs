//! What planners write: total rates, peaks, choices of replicas, and users who read their own
//! writes.

mod combinations;
mod own_writes;
mod peaks;
mod total_rates;

use edgelag_test_support::lab::try_load;

/// A store in Frankfurt and users in four locations. The text ends in the table of the users, who
/// have no traffic yet.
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

/// The messages about an invalid scenario.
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
