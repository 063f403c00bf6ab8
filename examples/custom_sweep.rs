//! Finds the longest TTL that keeps the stale rate under 5% by rerunning a scenario with different
//! settings.
//!
//! Run with `cargo run --example custom_sweep`.

use edgelag::{Error, Metric, Op, Options};

const SCENARIO: &str = include_str!("../scenarios/quickstart.toml");

/// Runs the scenario with the given TTL and returns the upper confidence bound on the stale rate.
fn stale_rate(ttl_seconds: u32) -> Result<f64, Error> {
    let ttl = format!("namespace.preferences.cache.edge.ttl={ttl_seconds}s");
    let results = edgelag::run(SCENARIO, &Options::new().set(ttl))?;
    let estimate = results.metric(Metric::StaleRate).op(Op::Read).estimate()?;
    println!("TTL {ttl_seconds:>2} s: {estimate}");
    Ok(estimate.ci_hi.unwrap_or(estimate.value))
}

fn main() -> Result<(), Error> {
    // The stale rate increases monotonically with the TTL, so we can use binary search.
    let (mut good, mut bad) = (0, 60);
    while bad - good > 1 {
        let middle = u32::midpoint(good, bad);
        if stale_rate(middle)? < 0.05 {
            good = middle;
        } else {
            bad = middle;
        }
    }
    println!("The longest TTL with less than 5% stale reads is {good} s.");
    Ok(())
}
