//! `trials.csv`: the values of single trials.

use indoc::formatdoc;

use crate::edgelag::{Folder, SMALL};

/// The value and the number of operations in each row about stale reads over all locations.
fn stale_reads(table: &str) -> Vec<(f64, f64)> {
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let header = reader.headers().unwrap().clone();
    let column = |name: &str| header.iter().position(|it| it == name).unwrap();
    let rows = reader.records().map(Result::unwrap);
    let rows = rows.filter(|row| {
        ["location", "op", "metric"].map(|it| &row[column(it)]) == ["*", "read", "stale_rate"]
    });
    rows.map(|row| {
        (
            row[column("value")].parse().unwrap(),
            row[column("n")].parse().unwrap(),
        )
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

    let trials = stale_reads(&folder.text("three/trials.csv"));
    let [(share, reads)] = stale_reads(&folder.text("three/summary.csv"))[..] else {
        panic!("one namespace")
    };
    assert_eq!(
        (trials.len(), trials.iter().map(|trial| trial.1).sum()),
        (3, reads)
    );
    assert!(
        (trials
            .iter()
            .map(|(share, reads)| share * reads)
            .sum::<f64>()
            / reads
            / share
            - 1.0)
            .abs()
            < 1e-4
    );
    assert_eq!(trials[..1], stale_reads(&folder.text("one/summary.csv")));
    assert!(trials[0] != trials[1] && !folder.at("one/trials.csv").exists());
}

#[test]
fn a_shard_has_the_same_trials_as_a_run() {
    let folder = Folder::empty().file(
        "s.toml",
        formatdoc! {r#"
            {SMALL}
            [sweep]
            horizon = ["20s", "30s"]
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
