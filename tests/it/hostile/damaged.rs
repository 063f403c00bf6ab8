//! Fuzzes the CLI with corrupted results directories and saved sweep trials. Each command runs in a
//! separate process.

use std::ffi::OsStr;
use std::fs;
use std::path::Path;

use rand::RngExt;

use edgelag_base::Rng;
use edgelag_fuzz_support::{corrupt_binary, for_each_seed, one_of};

use super::forged::{join_entries, split_entries};
use crate::edgelag::TestDir;

/// The CPU time limit per command. A command only reads a few small files and runs a few short
/// trials.
const CPU_LIMIT_SECS: u32 = 10;
/// The contents of a canary file outside the results directories. No command may read or modify it.
const CANARY: &str = "outside, and secret";

const SCENARIO: &str = r#"trials = 2
duration = "1s"
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 3
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "1s" }
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "50/s"
mix = { read = 0.8, write = 0.2 }
[sweep]
"namespace.kv.cache.edge.ttl" = ["1s", "2s"]
"#;

/// Commands that a user might run on someone else's results.
const COMMANDS: [&str; 5] = [
    "report results",
    "why results --quiet",
    "report shares/1 shares/2 --quiet --out merged",
    "run plan.toml --quiet --shard 1/2 --out shares/1",
    "run plan.toml --quiet --out results",
];

/// Commands that generate the valid directories to corrupt.
const SETUP_COMMANDS: [&str; 3] = [
    "run plan.toml --quiet --out results",
    "run plan.toml --quiet --shard 1/2 --out shares/1",
    "run plan.toml --quiet --shard 2/2 --out shares/2",
];

/// The only entries allowed in the working directory after a command runs.
const EXPECTED_ENTRIES: [&str; 5] = ["plan.toml", "secret", "results", "shares", "merged"];

/// The highest acceptable exit code. `report` uses it to signal partial results after skipping
/// corrupted trials.
const MAX_EXIT_CODE: i32 = 5;

/// An uncorrupted edgelag output file.
struct ValidFile {
    /// The path relative to the working directory, such as `shares/1/run.json`.
    name: String,
    bytes: Vec<u8>,
}

impl ValidFile {
    /// Returns whether `command` mentions this file's top-level directory.
    fn is_read_by(&self, command: &str) -> bool {
        let dir = self.name.split('/').next().unwrap_or_default();
        command.contains(dir)
    }
}

fn valid_files() -> Vec<ValidFile> {
    let dir = TestDir::empty().file("plan.toml", SCENARIO);
    for command in SETUP_COMMANDS {
        dir.edgelag(command).run().exits(0);
    }

    let mut files = Vec::new();
    for subdir in ["results", "shares/1", "shares/2"] {
        for name in dir.file_names(subdir) {
            let name = format!("{subdir}/{name}");
            if dir.join(&name).is_file() {
                let bytes = dir.bytes(&name);
                files.push(ValidFile { name, bytes });
            }
        }
    }
    files
}

/// Copies `files` into a fresh directory, corrupting one or two of the files that `command` reads.
fn corrupted_dir(files: &[ValidFile], command: &str, rng: &mut Rng) -> TestDir {
    let inputs: Vec<&ValidFile> = files
        .iter()
        .filter(|file| file.is_read_by(command))
        .collect();
    let targets = [&one_of(&inputs, rng).name, &one_of(&inputs, rng).name];

    let dir = TestDir::empty().file("plan.toml", SCENARIO);
    for file in files {
        let path = dir.join(&file.name);
        let mut bytes = file.bytes.clone();
        if targets.contains(&&file.name) {
            corrupt(&path, &mut bytes, rng);
        }
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
    dir
}

#[test]
#[ignore = "slow"]
fn corrupted_results_cause_no_crashes_or_stray_writes() {
    let files = valid_files();
    for_each_seed(60, |rng| {
        let command = *one_of(&COMMANDS, rng);
        let dir = corrupted_dir(&files, command, rng).file("secret", CANARY);

        let output = dir.edgelag(command).cpu_limit(CPU_LIMIT_SECS).run();
        let code = output.code();
        assert!(
            code <= MAX_EXIT_CODE,
            "`{command}` exited with {code}: {}",
            output.stderr()
        );
        for name in dir.file_names(".") {
            assert!(
                EXPECTED_ENTRIES.contains(&name.as_str()),
                "`{command}` wrote {name}"
            );
        }
        assert_eq!(dir.text("secret"), CANARY, "{command}");
    });
}

/// Corrupts a file's contents. Trial and JSON files usually get a structure-aware mutation, so that
/// they pass the initial format checks.
fn corrupt(path: &Path, bytes: &mut Vec<u8>, rng: &mut Rng) {
    match path.extension().and_then(OsStr::to_str) {
        Some("edgelag") if rng.random_bool(0.8) => corrupt_entry(bytes, rng),
        Some("json") if rng.random_bool(0.8) => corrupt_json(bytes, rng),
        _ => corrupt_binary(bytes, rng),
    }
}

/// Corrupts a random journal entry, then fixes up its length and checksum as an attacker would.
fn corrupt_entry(bytes: &mut Vec<u8>, rng: &mut Rng) {
    let mut entries = split_entries(bytes);
    let index = rng.random_range(0..entries.len());
    corrupt_binary(&mut entries[index], rng);
    *bytes = join_entries(&entries);
}

const JSON_VALUES: [&str; 12] = [
    "null",
    "-1",
    "1e308",
    "18446744073709551616",
    "\"\"",
    "\"../secret\"",
    "\"/dev/zero\"",
    "\"\\u001b[31m\"",
    "[]",
    "{}",
    "[\"../secret\", \"secret\"]",
    "\"NaN\"",
];

/// Replaces a random JSON value with one of `JSON_VALUES`. Assumes one value per line, which is how
/// edgelag formats JSON.
fn corrupt_json(bytes: &mut Vec<u8>, rng: &mut Rng) {
    let mut text = String::from_utf8_lossy(bytes).into_owned();
    let starts: Vec<usize> = text
        .match_indices(": ")
        .map(|(position, separator)| position + separator.len())
        .collect();
    if starts.is_empty() {
        return;
    }

    let start = *one_of(&starts, rng);
    let line = text[start..].lines().next().unwrap_or_default();
    let end = start + line.strip_suffix(',').unwrap_or(line).len();

    let value = *one_of(&JSON_VALUES, rng);
    text.replace_range(start..end, value);
    *bytes = text.into_bytes();
}
