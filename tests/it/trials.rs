//! `trials.csv`: the values of single trials.

use indoc::formatdoc;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::Folder;

/// A row about the stale reads at all locations.
#[derive(Debug, PartialEq)]
struct StaleReads {
    share: f64,
    reads: f64,
}

fn stale_reads(folder: &Folder, table: &str) -> Vec<StaleReads> {
    folder
        .table(table)
        .iter()
        .filter(|row| {
            row["location"] == "*" && row["op"] == "read" && row["metric"] == "stale_rate"
        })
        .map(|row| StaleReads {
            share: row["value"].parse().unwrap(),
            reads: row["n"].parse().unwrap(),
        })
        .collect()
}

/// By definition, a share over all trials is the mean of their shares, weighted by their reads. A
/// trial depends only on the seed and its number, so the first one is a run with one trial.
#[test]
fn single_trials_add_up_to_the_summary() {
    let folder = Folder::with_small();
    folder
        .edgelag("run small.toml --trials 3 --each-trial -o three")
        .run()
        .exits(0);
    folder
        .edgelag("run small.toml --trials 1 -o one")
        .run()
        .exits(0);

    let trials = stale_reads(&folder, "three/trials.csv");
    assert_eq!(trials.len(), 3);
    assert_ne!(trials[0], trials[1]);

    let [all] = &stale_reads(&folder, "three/summary.csv")[..] else {
        panic!("one namespace")
    };
    let reads: f64 = trials.iter().map(|trial| trial.reads).sum();
    let stale: f64 = trials.iter().map(|trial| trial.share * trial.reads).sum();
    assert_eq!(reads, all.reads);
    assert!((stale / reads / all.share - 1.0).abs() < 1e-4);

    assert_eq!(trials[..1], stale_reads(&folder, "one/summary.csv"));
    assert!(!folder.at("one/trials.csv").exists());
}

#[test]
fn a_shard_has_the_same_trials_as_a_run() {
    let folder = Folder::empty().file(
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
        folder.edgelag(command).run().exits(0);
    }

    assert_eq!(
        folder.text("run/trials.csv"),
        folder.text("merged/trials.csv")
    );
}
