//! Forged trials with valid checksums.

use std::fs;

use edgelag_command::JournalHeader;
use edgelag_command::args::Shard;
use edgelag_core::observe::{Observations, SpreadSample};
use edgelag_experiment::{CaseId, decode, encode};
use sha2::{Digest, Sha256};
use snapbox::str;

use crate::edgelag::Folder;
use crate::snapshot::assert_text;

const JOURNAL: &str = "results/s-shards/1-of-1/trials.edgelag";

/// The entries of a trial file.
fn entries(bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    let mut rest = bytes;
    while let Some((head, behind)) = rest.split_at_checked(32) {
        let length = u64::from_le_bytes(head[8..16].try_into().unwrap()) as usize;
        entries.push(behind[..length].to_vec());
        rest = &behind[length..];
    }
    entries
}

fn joined(entries: &[Vec<u8>]) -> Vec<u8> {
    let entry = |bytes: &Vec<u8>| {
        let length = (bytes.len() as u64).to_le_bytes();
        let checksum = Sha256::new()
            .chain_update(length)
            .chain_update(bytes)
            .finalize();
        [b"edgelag1", &length[..], &checksum[..16], bytes].concat()
    };
    entries.iter().flat_map(entry).collect()
}

/// A shard and its entries, starting with the header.
fn shard() -> (Folder, Vec<Vec<u8>>) {
    let folder = Folder::empty().file("s.toml", crate::sweep::FOUR);
    folder.edgelag("run s.toml -q --shard 1/1").run().exits(0);
    let entries = entries(&folder.bytes(JOURNAL));
    (folder, entries)
}

/// Merges shares after replacing one entry.
fn merge_with(
    (folder, entries): &(Folder, Vec<Vec<u8>>),
    at: usize,
    entry: Vec<u8>,
) -> crate::edgelag::Ran {
    let mut entries = entries.clone();
    entries[at] = entry;
    fs::write(folder.at(JOURNAL), joined(&entries)).unwrap();
    folder.edgelag("report results/s-shards -q").run()
}

/// The scenario name determines the results folder, so it must not lead outside `results`.
#[test]
fn a_share_cannot_choose_the_results_folder() {
    let shard = shard();
    let header: JournalHeader = postcard::from_bytes(&shard.1[0]).unwrap();
    for scenario in [
        "../outside",
        "..",
        "",
        "a/b",
        shard.0.at("outside").to_str().unwrap(),
    ] {
        let forged = JournalHeader {
            scenario: scenario.to_owned(),
            ..header.clone()
        };
        let ran = merge_with(&shard, 0, postcard::to_stdvec(&forged).unwrap());
        let errors = ran.exits(2).prints_nothing().stderr();
        let name = format!("`{scenario}`");
        assert_text(
            errors.replace(&name, "`[NAME]`"),
            str![[r#"
error: `[NAME]` is not a valid folder name
  = help: choose a results folder with --out

"#]],
        );
        assert_eq!(shard.0.names("."), ["results", "s.toml"], "{scenario}");
        assert_eq!(shard.0.names("results"), ["s-shards"], "{scenario}");
    }
}

#[test]
fn invalid_shares_are_refused() {
    let shard = shard();
    let header: JournalHeader = postcard::from_bytes(&shard.1[0]).unwrap();
    for (number, count) in [(0, 0), (0, 1), (2, 1), (1, u32::MAX)] {
        let forged = JournalHeader {
            shard: Some(Shard { number, count }),
            ..header.clone()
        };
        let ran = merge_with(&shard, 0, postcard::to_stdvec(&forged).unwrap());
        ran.exits(2).stderr_eq(str![[r#"
error: results/s-shards/1-of-1/trials.edgelag is damaged, or is not a file of saved trials
  = help: move or delete it, and run this shard again

"#]]);
    }
}

/// Control characters are escaped.
#[test]
fn names_in_a_share_are_escaped() {
    let shard = shard();
    let header: JournalHeader = postcard::from_bytes(&shard.1[0]).unwrap();
    fs::create_dir(shard.0.at("results/s-shards/other")).unwrap();
    let other = "results/s-shards/other/trials.edgelag";
    fs::write(shard.0.at(other), joined(&shard.1)).unwrap();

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
        let ran = merge_with(&shard, 0, postcard::to_stdvec(&forged).unwrap()).exits(2);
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
    let shard = shard();
    let (case, trial, honest): (CaseId, u32, Observations) = decode(&shard.1[1]).unwrap();
    let change = |change: &dyn Fn(&mut Observations)| {
        let mut trial = honest.clone();
        change(&mut trial);
        trial
    };
    let (no_slices, nanos): (Vec<u64>, u64) = (Vec::new(), 1_000);

    for (what, forged) in [
        ("no namespace", change(&|trial| trial.namespaces.clear())),
        (
            "a place too few",
            change(&|trial| drop(trial.namespaces[0].locations.pop())),
        ),
        (
            "coarse for fine",
            change(&|trial| {
                let place = trial.namespaces[0]
                    .locations
                    .iter()
                    .flatten()
                    .next()
                    .unwrap()
                    .clone();
                trial.namespaces[0].all = *place;
            }),
        ),
        (
            "no slices",
            change(&|trial| trial.namespaces[0].timeline = forged(&(nanos, 1.0f64, &no_slices))),
        ),
        (
            "a pulse",
            change(&|trial| {
                trial.namespaces[0].fine_timeline = Some(forged(&(nanos, nanos, &no_slices)));
            }),
        ),
        (
            "a fault",
            change(&|trial| trial.faults = forged(&Vec::from([(7u16, 0u64, 1u64)]))),
        ),
        (
            "a write from nowhere",
            change(&|trial| {
                let mut write = trial.namespaces[0].spread.by_time_taken()[0].clone();
                write.from = edgelag_core::base::LocationIx(77);
                let spread: SpreadSample = forged(&Vec::from([write]));
                trial.namespaces[0].spread = spread;
            }),
        ),
    ] {
        let ran = merge_with(&shard, 1, encode(case, trial, &forged));
        assert!(
            ran.stderr().contains("does not match its scenario"),
            "{what}: {}",
            ran.stderr()
        );
        ran.exits(2).prints_nothing();
    }

    merge_with(&shard, 1, encode(case, trial, &honest)).exits(0);
}

/// Of three copies of a shard, the one in the middle lacks the trial in which the others differ.
#[test]
fn copies_of_a_shard_must_agree_whatever_lies_between_them() {
    let (folder, entries) = shard();
    let (case, trial, mut observations) = decode(&entries[1]).unwrap();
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
