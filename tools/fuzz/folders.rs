//! Damages results folders and the stored trials of sweeps, then runs the commands that read them.
//! Each command is a process of its own.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use edgelag_core::base::Rng;
use rand::RngExt;
use sha2::{Digest, Sha256};

use crate::corpus::ROOT;
use crate::judge::Finding;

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

/// Valid results and shares, which are copied and damaged repeatedly.
pub(crate) struct Folders {
    root: PathBuf,
    sound: Vec<(PathBuf, Vec<u8>)>,
    tried: u64,
}

impl Folders {
    pub(crate) fn new() -> Folders {
        let root = Path::new(ROOT).join(format!("target/fuzz/folders-{}", std::process::id()));
        let mut folders = Folders {
            root,
            sound: Vec::new(),
            tried: 0,
        };
        folders.clear();
        folders.write("plan.toml", SCENARIO.as_bytes());
        for command in [
            "run @/plan.toml --quiet --out @/results",
            "run @/plan.toml --quiet --shard 1/2 --out @/shares/1",
            "run @/plan.toml --quiet --shard 2/2 --out @/shares/2",
        ] {
            let output = folders.carry_out(command);
            assert!(
                output.status.success(),
                "{command}: {}",
                String::from_utf8_lossy(&output.stderr)
            );
        }
        for folder in ["results", "shares/1", "shares/2"] {
            for entry in fs::read_dir(folders.root.join(folder)).expect("it was written") {
                let path = entry.expect("it can be read").path();
                folders
                    .sound
                    .push((path.clone(), fs::read(path).expect("it was written")));
            }
        }
        folders.sound.sort();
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
        let command = COMMANDS[rng.random_range(0..COMMANDS.len())];
        let is_read = |path: &Path| {
            let name = path
                .strip_prefix(&self.root)
                .unwrap_or(path)
                .to_string_lossy();
            command.contains(name.split('/').next().unwrap_or_default())
        };
        let read: Vec<usize> = (0..self.sound.len())
            .filter(|&at| is_read(&self.sound[at].0))
            .collect();
        let damaged = [0; 2].map(|_| read[rng.random_range(0..read.len())]);
        for (at, (path, bytes)) in self.sound.iter().enumerate() {
            let mut bytes = bytes.clone();
            if damaged.contains(&at) {
                damage(path, &mut bytes, rng);
            }
            fs::create_dir_all(path.parent().expect("it is in a folder")).expect("there is room");
            fs::write(path, bytes).expect("there is room");
        }
        let output = self.carry_out(command);
        let what = self.wrong(&output)?;
        Some(Finding {
            what: format!("{command}: {what}"),
        })
    }

    /// Reports violations: a panic, a signal, which also ends commands at their time limit, or a
    /// change outside the folder.
    fn wrong(&self, output: &Output) -> Option<String> {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let top: Vec<String> = fs::read_dir(&self.root)
            .expect("it is there")
            .map(|entry| {
                entry
                    .expect("it can be read")
                    .file_name()
                    .to_string_lossy()
                    .into_owned()
            })
            .filter(|name| {
                !["plan.toml", "secret", "results", "shares", "merged"].contains(&name.as_str())
            })
            .collect();
        match output.status.code() {
            // 5: `report` has left out damaged trials, and says so.
            None | Some(6..) => Some(format!("{}: {stderr}", output.status)),
            _ if !top.is_empty() => Some(format!("it wrote {}", top.join(", "))),
            _ if fs::read(self.root.join("secret")).is_ok_and(|is| is == OUTSIDE.as_bytes()) => {
                None
            }
            _ => Some("it changed a file outside".to_owned()),
        }
    }

    fn carry_out(&self, command: &str) -> Output {
        let command = command.replace('@', &self.root.to_string_lossy());
        let program = std::env::current_exe()
            .expect("the system names it")
            .with_file_name("edgelag");
        let mut limited = Command::new("sh");
        limited
            .args(["-c", r#"ulimit -t "$0"; exec "$@""#, MOST_TIME])
            .arg(program)
            .args(command.split(' '));
        limited
            .stdin(Stdio::null())
            .output()
            .expect("there is a shell")
    }

    fn write(&self, name: &str, bytes: &[u8]) {
        fs::create_dir_all(&self.root).expect("there is room");
        fs::write(self.root.join(name), bytes).expect("there is room");
    }

    fn clear(&self) {
        let _ = fs::remove_dir_all(&self.root);
    }
}

impl Drop for Folders {
    fn drop(&mut self) {
        self.clear();
    }
}

fn damage(path: &Path, bytes: &mut Vec<u8>, rng: &mut Rng) {
    if path
        .extension()
        .is_some_and(|extension| extension == "edgelag")
        && rng.random_bool(0.8)
    {
        return damage_entry(bytes, rng);
    }
    if path
        .extension()
        .is_some_and(|extension| extension == "json")
        && rng.random_bool(0.8)
    {
        return damage_json(bytes, rng);
    }
    damage_bytes(bytes, rng);
}

/// Changes the content of an entry and corrects its length and checksum, as an attacker would.
fn damage_entry(bytes: &mut Vec<u8>, rng: &mut Rng) {
    let marks: Vec<usize> = (0..bytes.len().saturating_sub(HEAD))
        .filter(|&at| bytes[at..].starts_with(MARK))
        .collect();
    let Some(&at) = marks.get(rng.random_range(0..marks.len().max(1))) else {
        return;
    };
    let length = u64::from_le_bytes(std::array::from_fn(|byte| bytes[at + 8 + byte])) as usize;
    let end = (at + HEAD + length).min(bytes.len());
    let mut held = bytes[at + HEAD..end].to_vec();
    damage_bytes(&mut held, rng);
    let length = (held.len() as u64).to_le_bytes();
    let hash = Sha256::new()
        .chain_update(length)
        .chain_update(&held)
        .finalize();
    let entry = [MARK, &length, &hash[..16], &held].concat();
    bytes.splice(at..end, entry);
}

/// Replaces a value.
fn damage_json(bytes: &mut Vec<u8>, rng: &mut Rng) {
    const VALUES: [&str; 12] = [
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
    let text = String::from_utf8_lossy(bytes).into_owned();
    let begins: Vec<usize> = text.match_indices(": ").map(|(at, _)| at + 2).collect();
    let Some(&begin) = begins.get(rng.random_range(0..begins.len().max(1))) else {
        return;
    };
    let line = text[begin..]
        .find('\n')
        .map_or(text.len(), |length| begin + length);
    let end = line - usize::from(text[..line].ends_with(','));
    let value = VALUES[rng.random_range(0..VALUES.len())];
    *bytes = format!("{}{value}{}", &text[..begin], &text[end..]).into_bytes();
}

fn damage_bytes(bytes: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.random_range(1..4) {
        let at = rng.random_range(0..=bytes.len());
        match rng.random_range(0..4) {
            0 => bytes.truncate(at),
            1 => bytes.insert(at, rng.random()),
            2 => {
                let piece = bytes[at..(at + 64).min(bytes.len())].to_vec();
                bytes.splice(at..at, piece);
            }
            _ => {
                if let Some(byte) = bytes.get_mut(at) {
                    *byte = *[0, 1, 0x7F, 0x80, 0xFF, rng.random()]
                        .get(rng.random_range(0..6))
                        .unwrap_or(&0);
                }
            }
        }
    }
}
