//! Damages results folders and the stored trials of sweeps, then runs the commands that read them.
//! Each command is a process of its own.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use edgelag_core::base::Rng;
use rand::RngExt;
use sha2::{Digest, Sha256};

use crate::corpus::{ROOT, read_files};
use crate::judge::Finding;
use crate::process::edgelag;
use crate::random::{damage_binary, one_of};

/// CPU time limit of a command in seconds. Each one reads a few small files and runs a few short
/// trials.
const MOST_TIME: &str = "10";
/// A file outside the folder that commands must neither read nor change.
const OUTSIDE: &str = "outside, and secret";

const SCENARIO: &str = r#"trials = 2
horizon = "1s"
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

/// Size of the header of each entry in a file of trials: mark, length, checksum
/// (`src/command/run/journal/entries.rs`).
const MARK: &[u8] = b"edgelag1";
const HEAD: usize = 32;

/// Commands that a recipient of results may run; `@` is the folder.
const COMMANDS: [&str; 5] = [
    "report @/results",
    "why @/results --quiet",
    "report @/shares/1 @/shares/2 --quiet --out @/merged",
    "run @/plan.toml --quiet --shard 1/2 --out @/shares/1",
    "run @/plan.toml --quiet --out @/results",
];

/// Commands that write the valid folders.
const PREPARATIONS: [&str; 3] = [
    "run @/plan.toml --quiet --out @/results",
    "run @/plan.toml --quiet --shard 1/2 --out @/shares/1",
    "run @/plan.toml --quiet --shard 2/2 --out @/shares/2",
];

/// All that the folder may contain after a command.
const EXPECTED_ENTRIES: [&str; 5] = ["plan.toml", "secret", "results", "shares", "merged"];

/// The highest exit code that is no crash: `report` has left out damaged trials, and says so.
const LAST_EXIT_CODE: i32 = 5;

/// A file as edgelag wrote it.
struct ValidFile {
    /// From the root of the folders, such as `shares/1/run.json`.
    name: String,
    bytes: Vec<u8>,
}

impl ValidFile {
    /// Whether a command names the topmost folder of this file.
    fn is_read_by(&self, command: &str) -> bool {
        let folder = self.name.split('/').next().unwrap_or_default();
        command.contains(folder)
    }
}

/// Valid results and shares, which are copied and damaged repeatedly.
pub(crate) struct Folders {
    root: PathBuf,
    files: Vec<ValidFile>,
    tried: u64,
}

impl Folders {
    pub(crate) fn new() -> Folders {
        let root = Path::new(ROOT).join(format!("target/fuzz/folders-{}", std::process::id()));
        let mut folders = Folders {
            root,
            files: Vec::new(),
            tried: 0,
        };

        folders.clear();
        folders.write("plan.toml", SCENARIO.as_bytes());
        for command in PREPARATIONS {
            let output = folders.carry_out(command);
            let stderr = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success(), "{command}: {stderr}");
        }

        for folder in ["results", "shares/1", "shares/2"] {
            let files = read_files(&folders.root.join(folder)).expect("edgelag has written it");
            for (name, bytes) in files {
                let name = format!("{folder}/{name}");
                folders.files.push(ValidFile { name, bytes });
            }
        }
        folders
    }

    pub(crate) fn tried(&self) -> u64 {
        self.tried
    }

    /// Damages one or two files and runs a command on them.
    pub(crate) fn try_one(&mut self, rng: &mut Rng) -> Option<Finding> {
        self.tried += 1;
        self.clear();
        self.write("plan.toml", SCENARIO.as_bytes());
        self.write("secret", OUTSIDE.as_bytes());

        let command = *one_of(&COMMANDS, rng);
        let read: Vec<&ValidFile> = self
            .files
            .iter()
            .filter(|file| file.is_read_by(command))
            .collect();
        let damaged = [&one_of(&read, rng).name, &one_of(&read, rng).name];

        for file in &self.files {
            let mut bytes = file.bytes.clone();
            if damaged.contains(&&file.name) {
                damage(Path::new(&file.name), &mut bytes, rng);
            }
            self.write(&file.name, &bytes);
        }

        let violation = self.violation(&self.carry_out(command))?;
        Some(Finding {
            what: format!("{command}: {violation}"),
        })
    }

    /// Describes a panic, a signal, which also ends commands at their time limit, or a change
    /// outside the folder.
    fn violation(&self, output: &Output) -> Option<String> {
        let has_crashed = output
            .status
            .code()
            .is_none_or(|code| code > LAST_EXIT_CODE);
        if has_crashed {
            let stderr = String::from_utf8_lossy(&output.stderr);
            return Some(format!("{}: {stderr}", output.status));
        }

        let unexpected = self.unexpected_entries();
        if !unexpected.is_empty() {
            return Some(format!("it wrote {}", unexpected.join(", ")));
        }

        let secret = fs::read(self.root.join("secret"));
        if !secret.is_ok_and(|bytes| bytes == OUTSIDE.as_bytes()) {
            return Some("it changed a file outside".to_owned());
        }
        None
    }

    fn unexpected_entries(&self) -> Vec<String> {
        let mut unexpected = Vec::new();
        for entry in fs::read_dir(&self.root).expect("the folder exists") {
            let name = entry.expect("the folder can be read").file_name();
            let name = name.to_string_lossy();
            if !EXPECTED_ENTRIES.contains(&name.as_ref()) {
                unexpected.push(name.into_owned());
            }
        }
        unexpected
    }

    /// Runs edgelag with a limit of CPU time.
    fn carry_out(&self, command: &str) -> Output {
        let command = command.replace('@', &self.root.to_string_lossy());
        Command::new("sh")
            .args(["-c", r#"ulimit -t "$0"; exec "$@""#, MOST_TIME])
            .arg(edgelag())
            .args(command.split(' '))
            .stdin(Stdio::null())
            .output()
            .expect("there is a shell")
    }

    fn write(&self, name: &str, bytes: &[u8]) {
        let path = self.root.join(name);
        let folder = path.parent().expect("the file is in a folder");
        fs::create_dir_all(folder).expect("the folder can be created");
        fs::write(path, bytes).expect("the file can be written");
    }

    fn clear(&self) {
        // At first it does not exist.
        let _ = fs::remove_dir_all(&self.root);
    }
}

impl Drop for Folders {
    fn drop(&mut self) {
        self.clear();
    }
}

/// Damages a file, usually in a way that gets past the first checks of its format.
fn damage(path: &Path, bytes: &mut Vec<u8>, rng: &mut Rng) {
    match path.extension().and_then(OsStr::to_str) {
        Some("edgelag") if rng.random_bool(0.8) => damage_entry(bytes, rng),
        Some("json") if rng.random_bool(0.8) => damage_json(bytes, rng),
        _ => damage_binary(bytes, rng),
    }
}

/// Changes the content of an entry and corrects its length and checksum, as an attacker would.
fn damage_entry(bytes: &mut Vec<u8>, rng: &mut Rng) {
    let starts: Vec<usize> = (0..bytes.len().saturating_sub(HEAD))
        .filter(|&start| bytes[start..].starts_with(MARK))
        .collect();
    if starts.is_empty() {
        return;
    }

    let start = *one_of(&starts, rng);
    let length = std::array::from_fn(|byte| bytes[start + MARK.len() + byte]);
    let end = (start + HEAD + u64::from_le_bytes(length) as usize).min(bytes.len());

    let mut content = bytes[start + HEAD..end].to_vec();
    damage_binary(&mut content, rng);
    bytes.splice(start..end, entry(&content));
}

/// A valid entry with this content.
fn entry(content: &[u8]) -> Vec<u8> {
    let length = (content.len() as u64).to_le_bytes();
    let hash = Sha256::new()
        .chain_update(length)
        .chain_update(content)
        .finalize();
    [MARK, &length, &hash[..16], content].concat()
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

/// Replaces a value. edgelag writes each on a line of its own.
fn damage_json(bytes: &mut Vec<u8>, rng: &mut Rng) {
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
