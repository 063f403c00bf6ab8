//! Coverage of confidence intervals in runs that end when these are narrow enough.

use edgelag_api::pipeline::{Detail, MemoryStore, Pipeline};
use edgelag_sim::Execution;
use edgelag_test_support::fixtures::coverage::{MANY_SEEDS, STALE_RATE, behind_a_ttl, covers};
use edgelag_test_support::lab::{FindByName, load_with};

/// The stale rate of [`behind_a_ttl`], with trials added from four on
/// until its interval is narrow enough. Whoever looks repeatedly and stops at a narrow interval
/// stops too often at a wrong one, so 95 % intervals would hold the truth less often.
#[test]
#[ignore = "slow"]
fn before_release_intervals_contain_the_true_value_if_their_width_ends_the_run() {
    let mut held = 0;
    let mut trials = 0;
    for seed in 1..=MANY_SEEDS {
        let text = behind_a_ttl("3600s", "0.05/s").trials(4).text();
        let scenario = load_with(&text, &[format!("seed={seed}")]);
        let until =
            edgelag_scenario::precision(r#"stale_rate{op="read"} ± 2%"#, &scenario.cases[0])
                .unwrap();
        let pipeline = Pipeline::new(&scenario, Execution::Direct, Some(&until), 2).unwrap();
        let mut store = MemoryStore::new(pipeline.plan(), 2, &|_| true);
        let allotment = pipeline.allot(&mut store).unwrap();
        let findings = pipeline
            .findings(&allotment, &store, Detail::Estimates)
            .unwrap();
        let stale = findings
            .results
            .summary
            .find("kv", "read", "stale_rate", "rate")
            .unwrap();
        let (lo, hi) = stale.interval.expect("four trials have an interval");

        assert!(hi - lo <= 0.04, "{lo} to {hi}");
        held += u32::from(covers(stale.interval, STALE_RATE));
        trials += stale.trials;
    }

    println!("{held} held, {trials} trials");
    assert!(f64::from(held) >= 0.93 * f64::from(MANY_SEEDS), "{held}");
}
