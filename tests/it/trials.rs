//! Tests the per-trial metrics in `trials.csv`.

use indoc::formatdoc;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::TestDir;

/// A `stale_rate` row, aggregated over all locations.
#[derive(Debug, PartialEq)]
struct StaleReads {
    rate: f64,
    reads: f64,
}

fn stale_reads(dir: &TestDir, path: &str) -> Vec<StaleReads> {
    dir.table(path)
        .iter()
        .filter(|row| {
            row["location"] == "*" && row["op"] == "read" && row["metric"] == "stale_rate"
        })
        .map(|row| StaleReads {
            rate: row["value"].parse().unwrap(),
            reads: row["n"].parse().unwrap(),
        })
        .collect()
}

/// The overall stale rate is, by definition, the mean of the per-trial rates weighted by read
/// count. A trial depends only on the seed and its index, so the first trial must also match a
/// one-trial run.
#[test]
fn per_trial_metrics_add_up_to_summary() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml --trials 3 --each-trial -o three")
        .run()
        .exits(0);
    dir.edgelag("run small.toml --trials 1 -o one")
        .run()
        .exits(0);

    let trials = stale_reads(&dir, "three/trials.csv");
    assert_eq!(trials.len(), 3);
    assert_ne!(trials[0], trials[1]);

    let [total] = &stale_reads(&dir, "three/summary.csv")[..] else {
        panic!("one namespace")
    };
    let reads: f64 = trials.iter().map(|trial| trial.reads).sum();
    let stale: f64 = trials.iter().map(|trial| trial.rate * trial.reads).sum();
    assert_eq!(reads, total.reads);
    assert!((stale / reads / total.rate - 1.0).abs() < 1e-4);

    assert_eq!(trials[..1], stale_reads(&dir, "one/summary.csv"));
    assert!(!dir.join("one/trials.csv").exists());
}

#[test]
fn sharded_and_unsharded_trials_match() {
    let dir = TestDir::empty().file(
        "s.toml",
        formatdoc! {r#"
            {SMALL}
            [sweep]
            duration = ["20s", "30s"]
        "#},
    );

    for command in [
        "run s.toml --each-trial -o run",
        "run s.toml --shard 1/1 -o shard",
        "report shard --each-trial -o merged",
    ] {
        dir.edgelag(command).run().exits(0);
    }

    assert_eq!(dir.text("run/trials.csv"), dir.text("merged/trials.csv"));
}
