//! Runs a scenario and prints the stale rate and p99 read latency per location.
//!
//! Run with `cargo run --example run_and_print`.

use edgelag::{Error, Metric, Op, Options, Stat};

const SCENARIO: &str = r#"
duration = "120s"

[namespace.settings]
keys.count = 100
replicas = ["FRA", "IAD"]
replication.quorum = { r = 1, w = 2 }
cache.edge.ttl = "10s"

[client.users]
at = ["FRA", "SIN", "GRU"]
namespace = "settings"
arrivals.poisson = "150/s"
mix = { read = 0.98, write = 0.02 }
"#;

fn main() -> Result<(), Error> {
    let results = edgelag::run(SCENARIO, &Options::new().trials(10))?;
    for location in ["FRA", "SIN", "GRU"] {
        let stale = results
            .metric(Metric::StaleRate)
            .op(Op::Read)
            .at(location)
            .estimate()?;
        let p99 = results
            .metric(Metric::Latency)
            .op(Op::Read)
            .at(location)
            .stat(Stat::P99)
            .estimate()?;
        println!("{location}: {stale} of reads are stale; p99 latency {p99}");
    }
    Ok(())
}
