//! Truncated, damaged and unrelated trial files.

use std::fs;

use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR;
use edgelag_test_support::snapshot::{Transcript, assert_text_like, stored};

use super::undisturbed;
use crate::edgelag::Folder;

const JOURNAL: &str = "results/s/trials.edgelag";

/// A folder as a killed sweep leaves it: the last trial is incomplete.
fn killed() -> Folder {
    let folder = Folder::empty().file("s.toml", FOUR);
    folder
        .edgelag("run s.toml --shard 1/1 -o results/s")
        .run()
        .exits(0);
    let journal = folder.bytes(JOURNAL);
    fs::write(folder.at(JOURNAL), &journal[..journal.len() / 2]).unwrap();
    folder
}

/// Each byte belongs to a mark, a length, a checksum or the data. If one is wrong, that trial runs
/// again.
#[test]
#[ignore = "slow"]
fn damaged_trials_are_run_again() {
    let expected = undisturbed(FOUR);
    let whole = killed();
    let bytes = whole.bytes(JOURNAL);
    let second = (0..bytes.len())
        .filter(|&at| bytes[at..].starts_with(b"edgelag1"))
        .nth(1)
        .expect("the journal has a second record");

    let cut = bytes[..bytes.len() - 7].to_vec();
    let changed = |at: usize| {
        let mut bytes = bytes.clone();
        bytes[at] ^= 0x55;
        bytes
    };
    let noise = [
        &bytes[..second],
        &b"edgelag1 and then nothing"[..],
        &bytes[second..],
    ]
    .concat();
    let doubled = [&bytes[..], &bytes[second..]].concat();

    for damaged in [
        cut,
        changed(second + 2),
        changed(second + 9),
        changed(second + 20),
        changed(second + 60),
        noise,
        doubled,
    ] {
        let folder = Folder::empty().file("s.toml", FOUR);
        fs::create_dir_all(folder.at("results/s")).unwrap();
        fs::write(folder.at(JOURNAL), damaged).unwrap();
        let resumed = folder.edgelag("run s.toml").run().exits(0);

        // The number of usable trials depends on the damage.
        assert_text_like(
            resumed.stderr(),
            str![[r#"
resuming: [..] of 12 trials already finished

"#]],
        );
        assert!(folder.results("results/s") == expected, "the bytes differ");
    }
}

/// A file without the header of a journal may be a damaged journal or belong to another program. It
/// is not overwritten.
#[test]
fn a_file_without_a_header_is_not_overwritten() {
    let damaged = {
        let mut bytes = killed().bytes(JOURNAL);
        bytes[30] ^= 0x55;
        bytes
    };
    for bytes in [&b"edgelag1"[..], b"notes of mine", &damaged] {
        let folder = Folder::empty().file("s.toml", FOUR);
        fs::create_dir_all(folder.at("results/s")).unwrap();
        fs::write(folder.at(JOURNAL), bytes).unwrap();
        let ran = folder.edgelag("run s.toml").run().exits(2);
        ran.stderr_eq(str![[r#"
error: results/s/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, or replace it with --force

"#]]);
        folder
            .edgelag("report results/s -o m")
            .run()
            .exits(2)
            .stderr_eq(str![[r#"
error: results/s/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, and run this shard again

"#]]);

        assert!(folder.bytes(JOURNAL) == bytes, "it is lost");
        folder
            .edgelag("run s.toml --force")
            .run()
            .exits(0)
            .says_nothing();
    }
}

#[test]
fn an_empty_file_counts_as_missing() {
    let folder = Folder::empty().file("s.toml", FOUR);
    fs::create_dir_all(folder.at("results/s")).unwrap();
    fs::write(folder.at(JOURNAL), "").unwrap();
    folder.edgelag("run s.toml").run().exits(0).says_nothing();
}

/// A shard of another scenario is neither used nor deleted.
#[test]
fn trials_of_another_scenario_are_refused() {
    let folder = killed();
    let before = folder.bytes(JOURNAL);

    let mut messages = Transcript::default();
    for args in ["--seed 9", "--trials 4", "--set namespace.kv.keys.count=6"] {
        let ran = folder.edgelag(&format!("run s.toml {args}")).run().exits(2);
        ran.add_stderr_to(&mut messages, args);
    }
    messages.assert_like(stored(
        "sweep/damage/trials_of_another_scenario_are_refused",
    ));

    folder
        .edgelag("run s.toml --shard 1/2 -o results/s")
        .run()
        .exits(2)
        .stderr_like(str![[r#"
error: results/s/trials.edgelag contains [..] trials from shard 1 of 1
  = note: they were written by `edgelag run s.toml --seed 3 --trials 3`
  = note: this command is `edgelag run s.toml --seed 3 --trials 3`
  = help: rerun the first command to resume it
  = help: or choose another folder with --out, or delete the file to start again

"#]]);
    assert!(folder.bytes(JOURNAL) == before);
}
