//! Checks that `report` rejects forged trial journals, even when their checksums are valid.

use std::fs;

use sha2::{Digest, Sha256};
use snapbox::str;

use edgelag_base::LocationIx;
use edgelag_cli::JournalHeader;
use edgelag_cli::args::Shard;
use edgelag_experiment::{DecodedTrial, decode, encode};
use edgelag_sim::counters::TrialResult;
use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::{CommandOutput, TestDir};

const JOURNAL: &str = "results/s-shards/1-of-1/trials.edgelag";

/// Splits a trial journal into its entry payloads, without verifying checksums.
pub(super) fn split_entries(bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    let mut rest = bytes;
    while let Some((header, body)) = rest.split_at_checked(32) {
        let length = u64::from_le_bytes(header[8..16].try_into().unwrap()) as usize;
        entries.push(body[..length].to_vec());
        rest = &body[length..];
    }
    entries
}

/// Builds a trial journal, framing each entry with a valid length and checksum.
pub(super) fn join_entries(entries: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for entry in entries {
        let length = (entry.len() as u64).to_le_bytes();
        let checksum = Sha256::new()
            .chain_update(length)
            .chain_update(entry)
            .finalize();
        bytes.extend([b"edgelag1", &length[..], &checksum[..16], entry].concat());
    }
    bytes
}

/// The genuine output of a single-shard run, used as the starting point for forgeries.
struct SavedShard {
    dir: TestDir,
    /// The journal header, followed by one entry per trial.
    entries: Vec<Vec<u8>>,
}

impl SavedShard {
    fn new() -> SavedShard {
        let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
        dir.edgelag("run s.toml -q --shard 1/1").run().exits(0);
        let entries = split_entries(&dir.bytes(JOURNAL));
        SavedShard { dir, entries }
    }

    fn header(&self) -> JournalHeader {
        postcard::from_bytes(&self.entries[0]).unwrap()
    }

    fn report_with_header(&self, header: &JournalHeader) -> CommandOutput {
        self.report_with_entry(0, postcard::to_vec(header).unwrap())
    }

    /// Rewrites the journal with `entry` at `index`, then runs `report` on it.
    fn report_with_entry(&self, index: usize, entry: Vec<u8>) -> CommandOutput {
        let mut entries = self.entries.clone();
        entries[index] = entry;
        fs::write(self.dir.join(JOURNAL), join_entries(&entries)).unwrap();
        self.dir.edgelag("report results/s-shards -q").run()
    }
}

/// The results directory is named after the scenario, so a forged name must not allow path
/// traversal out of `results`.
#[test]
fn rejects_path_traversal_in_scenario_name() {
    let shard = SavedShard::new();
    let absolute_path = shard.dir.join("outside");

    for scenario in [
        "../outside",
        "..",
        "",
        "a/b",
        absolute_path.to_str().unwrap(),
    ] {
        let output = shard.report_with_header(&JournalHeader {
            scenario: scenario.to_owned(),
            ..shard.header()
        });

        let errors = output.exits(2).no_stdout().stderr();
        let name = format!("`{scenario}`");
        assert_text(
            errors.replace(&name, "`[NAME]`"),
            str![[r#"
error: `[NAME]` is not a valid folder name
  = help: choose a results folder with --out

"#]],
        );
        assert_eq!(
            shard.dir.file_names("."),
            ["results", "s.toml"],
            "{scenario}"
        );
        assert_eq!(shard.dir.file_names("results"), ["s-shards"], "{scenario}");
    }
}

#[test]
fn rejects_invalid_shard_numbers() {
    let shard = SavedShard::new();
    for (number, count) in [(0, 0), (0, 1), (2, 1), (1, u32::MAX)] {
        let output = shard.report_with_header(&JournalHeader {
            shard: Some(Shard { number, count }),
            ..shard.header()
        });
        output.exits(2).stderr_eq(str![[r#"
error: results/s-shards/1-of-1/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, and run this shard again

"#]]);
    }
}

/// A forged header must not be able to inject terminal escape sequences into error messages.
#[test]
fn escapes_control_characters_in_header() {
    let shard = SavedShard::new();
    let header = shard.header();
    let other_dir = shard.dir.join("results/s-shards/other");
    fs::create_dir(&other_dir).unwrap();
    fs::write(
        other_dir.join("trials.edgelag"),
        join_entries(&shard.entries),
    )
    .unwrap();

    let payload = "\u{1b}]0;title\u{7}\u{9b}31m".to_owned();
    for forged_header in [
        JournalHeader {
            version: payload.clone(),
            ..header.clone()
        },
        JournalHeader {
            command: payload.clone(),
            ..header.clone()
        },
        JournalHeader {
            scenario: payload,
            ..header
        },
    ] {
        let output = shard.report_with_header(&forged_header).exits(2);
        let is_escaped = output
            .stderr()
            .chars()
            .all(|c| c == '\n' || !c.is_control());
        assert!(is_escaped, "{:?}", output.stderr());
    }
}

/// Reinterprets `value` as a `T` by round-tripping it through postcard.
fn reinterpret<T: serde::de::DeserializeOwned>(value: &impl serde::Serialize) -> T {
    postcard::from_bytes(&postcard::to_vec(value).unwrap()).unwrap()
}

/// `report` must reject a trial whose shape doesn't match its scenario, rather than panic.
#[test]
fn rejects_trials_with_invalid_dimensions() {
    const SLICE_NANOS: u64 = 1_000;
    const NO_SLICES: &[u64] = &[];

    let shard = SavedShard::new();
    let DecodedTrial {
        case,
        trial: number,
        result: original,
    } = decode(&shard.entries[1]).unwrap();
    let assert_rejected = |label: &str, forge: fn(&mut TrialResult)| {
        let mut trial = original.clone();
        forge(&mut trial);

        let output = shard.report_with_entry(1, encode(case, number, &trial));
        let errors = output.stderr();
        assert!(
            errors.contains("does not match its scenario"),
            "{label}: {errors}"
        );
        output.exits(2).no_stdout();
    };

    assert_rejected("no namespace", |trial| trial.namespaces.clear());
    assert_rejected("a place too few", |trial| {
        trial.namespaces[0].total.locations.pop();
    });
    assert_rejected("coarse for fine", |trial| {
        let namespace = &mut trial.namespaces[0].total;
        let location = namespace.locations.iter().flatten().next().unwrap();
        namespace.all = *location.clone();
    });
    assert_rejected("no slices", |trial| {
        trial.namespaces[0].total.timeline = reinterpret(&(SLICE_NANOS, 1.0f64, NO_SLICES));
    });
    assert_rejected("a pulse", |trial| {
        trial.namespaces[0].total.health = Some(Box::default());
    });
    assert_rejected("a fault", |trial| {
        trial.faults = reinterpret(&Vec::from([(7u16, 0u64, 1u64)]));
    });
    assert_rejected("a write from nowhere", |trial| {
        let mut write = trial.namespaces[0].total.spread.by_propagation_time()[0].clone();
        write.from = LocationIx(77);
        trial.namespaces[0].total.spread = reinterpret(&Vec::from([write]));
    });

    shard
        .report_with_entry(1, encode(case, number, &original))
        .exits(0);
}

/// Copies `a` and `c` disagree on a trial that `b` lacks, so comparing only adjacent copies would
/// miss the conflict.
#[test]
fn detects_conflict_between_nonadjacent_shard_copies() {
    let SavedShard { dir, entries } = SavedShard::new();
    let DecodedTrial {
        case,
        trial,
        result: mut observations,
    } = decode(&entries[1]).unwrap();
    observations.fingerprint ^= 1;
    let forged_entries = [entries[0].clone(), encode(case, trial, &observations)];

    for copy in ["copies/a", "copies/b", "copies/c"] {
        fs::create_dir_all(dir.join(copy)).unwrap();
    }
    let dir = dir
        .file("copies/a/trials.edgelag", join_entries(&entries))
        .file("copies/b/trials.edgelag", join_entries(&entries[..1]))
        .file("copies/c/trials.edgelag", join_entries(&forged_entries));
    let output = dir.edgelag("report copies -q").run().exits(2);
    assert_eq!(
        output.stderr(),
        format!(
            "error: copies/a/trials.edgelag and copies/c/trials.edgelag contain the same shard, \
             but differ in trial {trial}\n"
        )
    );
}
