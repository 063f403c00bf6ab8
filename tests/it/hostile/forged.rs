//! Forged trials with valid checksums.

use std::fs;

use sha2::{Digest, Sha256};
use snapbox::str;

use edgelag_base::LocationIx;
use edgelag_cli::JournalHeader;
use edgelag_cli::args::Shard;
use edgelag_experiment::{DecodedTrial, decode, encode};
use edgelag_sim::counters::Observations;
use edgelag_test_support::fixtures::workloads::FOUR;
use edgelag_test_support::snapshot::assert_text;

use crate::edgelag::{Folder, Ran};

const JOURNAL: &str = "results/s-shards/1-of-1/trials.edgelag";

/// The entries of a trial file.
pub(super) fn entries(bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    let mut rest = bytes;
    while let Some((head, behind)) = rest.split_at_checked(32) {
        let length = u64::from_le_bytes(head[8..16].try_into().unwrap()) as usize;
        entries.push(behind[..length].to_vec());
        rest = &behind[length..];
    }
    entries
}

/// A trial file with these entries, each with its length and checksum.
pub(super) fn joined(entries: &[Vec<u8>]) -> Vec<u8> {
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

/// The only shard of a run, as the program has written it.
struct SavedShard {
    folder: Folder,
    /// The header, and then the trials.
    entries: Vec<Vec<u8>>,
}

impl SavedShard {
    fn new() -> SavedShard {
        let folder = Folder::empty().file("s.toml", FOUR);
        folder.edgelag("run s.toml -q --shard 1/1").run().exits(0);
        let entries = entries(&folder.bytes(JOURNAL));
        SavedShard { folder, entries }
    }

    fn header(&self) -> JournalHeader {
        postcard::from_bytes(&self.entries[0]).unwrap()
    }

    fn report_with_header(&self, header: &JournalHeader) -> Ran {
        self.report_with_entry(0, postcard::to_stdvec(header).unwrap())
    }

    /// Runs `report` after replacing one entry.
    fn report_with_entry(&self, position: usize, entry: Vec<u8>) -> Ran {
        let mut entries = self.entries.clone();
        entries[position] = entry;
        fs::write(self.folder.at(JOURNAL), joined(&entries)).unwrap();
        self.folder.edgelag("report results/s-shards -q").run()
    }
}

/// The scenario name determines the results folder, so it must not lead outside `results`.
#[test]
fn a_share_cannot_choose_the_results_folder() {
    let shard = SavedShard::new();
    let absolute = shard.folder.at("outside");

    for scenario in ["../outside", "..", "", "a/b", absolute.to_str().unwrap()] {
        let ran = shard.report_with_header(&JournalHeader {
            scenario: scenario.to_owned(),
            ..shard.header()
        });

        let errors = ran.exits(2).prints_nothing().stderr();
        let name = format!("`{scenario}`");
        assert_text(
            errors.replace(&name, "`[NAME]`"),
            str![[r#"
error: `[NAME]` is not a valid folder name
  = help: choose a results folder with --out

"#]],
        );
        assert_eq!(shard.folder.names("."), ["results", "s.toml"], "{scenario}");
        assert_eq!(shard.folder.names("results"), ["s-shards"], "{scenario}");
    }
}

#[test]
fn invalid_shares_are_refused() {
    let shard = SavedShard::new();
    for (number, count) in [(0, 0), (0, 1), (2, 1), (1, u32::MAX)] {
        let ran = shard.report_with_header(&JournalHeader {
            shard: Some(Shard { number, count }),
            ..shard.header()
        });
        ran.exits(2).stderr_eq(str![[r#"
error: results/s-shards/1-of-1/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, and run this shard again

"#]]);
    }
}

/// Control characters are escaped.
#[test]
fn names_in_a_share_are_escaped() {
    let shard = SavedShard::new();
    let header = shard.header();
    let other = shard.folder.at("results/s-shards/other");
    fs::create_dir(&other).unwrap();
    fs::write(other.join("trials.edgelag"), joined(&shard.entries)).unwrap();

    let title = "\u{1b}]0;title\u{7}\u{9b}31m".to_owned();
    for forged in [
        JournalHeader {
            version: title.clone(),
            ..header.clone()
        },
        JournalHeader {
            command: title.clone(),
            ..header.clone()
        },
        JournalHeader {
            scenario: title,
            ..header
        },
    ] {
        let ran = shard.report_with_header(&forged).exits(2);
        let is_harmless = ran.stderr().chars().all(|c| c == '\n' || !c.is_control());
        assert!(is_harmless, "{:?}", ran.stderr());
    }
}

/// Converts a value between types through their file format.
fn forged<T: serde::de::DeserializeOwned>(like: &impl serde::Serialize) -> T {
    postcard::from_bytes(&postcard::to_stdvec(like).unwrap()).unwrap()
}

/// Invalid dimensions, which would cause a panic.
#[test]
fn trials_with_invalid_dimensions_are_refused() {
    const SLICE_NANOS: u64 = 1_000;
    const NO_SLICES: &[u64] = &[];

    let shard = SavedShard::new();
    let DecodedTrial {
        case,
        trial: number,
        observations: honest,
    } = decode(&shard.entries[1]).unwrap();
    let assert_refused = |what: &str, forge: fn(&mut Observations)| {
        let mut trial = honest.clone();
        forge(&mut trial);

        let ran = shard.report_with_entry(1, encode(case, number, &trial));
        let errors = ran.stderr();
        assert!(
            errors.contains("does not match its scenario"),
            "{what}: {errors}"
        );
        ran.exits(2).prints_nothing();
    };

    assert_refused("no namespace", |trial| trial.namespaces.clear());
    assert_refused("a place too few", |trial| {
        trial.namespaces[0].total.locations.pop();
    });
    assert_refused("coarse for fine", |trial| {
        let namespace = &mut trial.namespaces[0].total;
        let location = namespace.locations.iter().flatten().next().unwrap();
        namespace.all = *location.clone();
    });
    assert_refused("no slices", |trial| {
        trial.namespaces[0].total.timeline = forged(&(SLICE_NANOS, 1.0f64, NO_SLICES));
    });
    assert_refused("a pulse", |trial| {
        trial.namespaces[0].total.health = Some(Box::default());
    });
    assert_refused("a fault", |trial| {
        trial.faults = forged(&Vec::from([(7u16, 0u64, 1u64)]));
    });
    assert_refused("a write from nowhere", |trial| {
        let mut write = trial.namespaces[0].total.spread.by_time_taken()[0].clone();
        write.from = LocationIx(77);
        trial.namespaces[0].total.spread = forged(&Vec::from([write]));
    });

    shard
        .report_with_entry(1, encode(case, number, &honest))
        .exits(0);
}

/// Of three copies of a shard, the one in the middle lacks the trial in which the others differ.
#[test]
fn copies_of_a_shard_must_agree_whatever_lies_between_them() {
    let SavedShard { folder, entries } = SavedShard::new();
    let DecodedTrial {
        case,
        trial,
        mut observations,
    } = decode(&entries[1]).unwrap();
    observations.fingerprint ^= 1;
    let changed = [entries[0].clone(), encode(case, trial, &observations)];

    for copy in ["copies/a", "copies/b", "copies/c"] {
        fs::create_dir_all(folder.at(copy)).unwrap();
    }
    let folder = folder
        .file("copies/a/trials.edgelag", joined(&entries))
        .file("copies/b/trials.edgelag", joined(&entries[..1]))
        .file("copies/c/trials.edgelag", joined(&changed));
    let refused = folder.edgelag("report copies -q").run().exits(2);
    assert_eq!(
        refused.stderr(),
        format!(
            "error: copies/a/trials.edgelag and copies/c/trials.edgelag contain the same shard, \
             but differ in trial {trial}\n"
        )
    );
}
