//! Tests how sweeps handle truncated, corrupt, and unrelated trial journals.

use std::fs;

use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::snapshot::{Transcript, assert_text_like, stored};

use super::baseline_results;
use crate::edgelag::TestDir;

const JOURNAL: &str = "results/s/trials.edgelag";

/// Creates a directory whose journal ends mid-trial, as if the sweep had been killed.
fn killed_sweep() -> TestDir {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    dir.edgelag("run s.toml --shard 1/1 -o results/s")
        .run()
        .exits(0);
    let journal = dir.bytes(JOURNAL);
    fs::write(dir.join(JOURNAL), &journal[..journal.len() / 2]).unwrap();
    dir
}

/// A journal record consists of a magic marker, a length, a checksum, and a payload. If any field
/// is corrupt, the sweep must rerun that trial.
#[test]
#[ignore = "slow"]
fn reruns_corrupt_trials() {
    let expected = baseline_results(FOUR_POINT_SWEEP);
    let original = killed_sweep();
    let bytes = original.bytes(JOURNAL);
    let second_record = (0..bytes.len())
        .filter(|&offset| bytes[offset..].starts_with(b"edgelag1"))
        .nth(1)
        .expect("the journal has a second record");

    let truncated = bytes[..bytes.len() - 7].to_vec();
    let corrupt_at = |offset: usize| {
        let mut bytes = bytes.clone();
        bytes[offset] ^= 0x55;
        bytes
    };
    let with_garbage = [
        &bytes[..second_record],
        &b"edgelag1 and then nothing"[..],
        &bytes[second_record..],
    ]
    .concat();
    let with_duplicates = [&bytes[..], &bytes[second_record..]].concat();

    for damaged in [
        truncated,
        corrupt_at(second_record + 2),
        corrupt_at(second_record + 9),
        corrupt_at(second_record + 20),
        corrupt_at(second_record + 60),
        with_garbage,
        with_duplicates,
    ] {
        let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
        fs::create_dir_all(dir.join("results/s")).unwrap();
        fs::write(dir.join(JOURNAL), damaged).unwrap();
        let resumed = dir.edgelag("run s.toml").run().exits(0);

        // The number of recovered trials varies with the type of corruption.
        assert_text_like(
            resumed.stderr(),
            str![[r#"
resuming: [..] of 12 trials already finished

"#]],
        );
        assert!(dir.results("results/s") == expected, "the bytes differ");
    }
}

/// A file with no valid header could be a corrupt journal or another program's data, so overwriting
/// it requires `--force`.
#[test]
fn preserves_file_without_valid_header() {
    let damaged = {
        let mut bytes = killed_sweep().bytes(JOURNAL);
        bytes[30] ^= 0x55;
        bytes
    };
    for bytes in [&b"edgelag1"[..], b"notes of mine", &damaged] {
        let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
        fs::create_dir_all(dir.join("results/s")).unwrap();
        fs::write(dir.join(JOURNAL), bytes).unwrap();
        let output = dir.edgelag("run s.toml").run().exits(2);
        output.stderr_eq(str![[r#"
error: results/s/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, or replace it with --force

"#]]);
        dir.edgelag("report results/s -o m")
            .run()
            .exits(2)
            .stderr_eq(str![[r#"
error: results/s/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, and run this shard again

"#]]);

        assert!(dir.bytes(JOURNAL) == bytes, "it is lost");
        dir.edgelag("run s.toml --force").run().exits(0).no_stderr();
    }
}

#[test]
fn treats_empty_journal_as_missing() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    fs::create_dir_all(dir.join("results/s")).unwrap();
    fs::write(dir.join(JOURNAL), "").unwrap();
    dir.edgelag("run s.toml").run().exits(0).no_stderr();
}

/// The run must neither reuse nor delete the other scenario's journal.
#[test]
fn rejects_trials_from_different_scenario() {
    let dir = killed_sweep();
    let before = dir.bytes(JOURNAL);

    let mut messages = Transcript::default();
    for args in ["--seed 9", "--trials 4", "--set namespace.kv.keys.count=6"] {
        let output = dir.edgelag(&format!("run s.toml {args}")).run().exits(2);
        output.add_stderr_to(&mut messages, args);
    }
    messages.assert_like(stored(
        "sweep/damage/trials_of_another_scenario_are_refused",
    ));

    dir.edgelag("run s.toml --shard 1/2 -o results/s")
        .run()
        .exits(2)
        .stderr_like(str![[r#"
error: results/s/trials.edgelag contains [..] trials from shard 1 of 1
  = note: they were written by `edgelag run s.toml --seed 3 --trials 3`
  = note: this command is `edgelag run s.toml --seed 3 --trials 3`
  = help: rerun the first command to resume it
  = help: or choose another folder with --out, or delete the file to start again

"#]]);
    assert!(dir.bytes(JOURNAL) == before);
}
