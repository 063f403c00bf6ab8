//! Tests that commands replace their results atomically, by injecting a disk fault at each I/O step
//! in turn. The directory must end up with exactly the old results or exactly the new ones, and no
//! stray files.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use clap::Parser;
use rustix::io::Errno;
use tempfile::TempDir;

use edgelag_report::PAGE;

use crate::args::CoreCommand;
use crate::failure::CliError;
use crate::results_dir::{DiskFailure, FaultInjector, JOURNAL, Step};

const SCENARIO: &str = r#"trials = 2
duration = "1s"
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "50/s"
mix = { read = 0.8, write = 0.2 }
"#;
const SWEEP: &str = "[sweep]\n\"namespace.kv.cache.edge.ttl\" = [\"1s\", \"2s\"]\n";
const OBJECTIVE: &str = "minimize = 'stale_rate'\n";
const VARIANTS: &str = "[variant.a]\n[variant.b]\nnamespace.kv.keys.count = 2\n";

/// Errors to inject, in round-robin order.
const ERRORS: [Errno; 3] = [Errno::NOSPC, Errno::IO, Errno::DQUOT];

/// File contents, keyed by file name.
type DirContents = BTreeMap<String, Vec<u8>>;

#[derive(Parser)]
struct Args {
    #[command(subcommand)]
    command: CoreCommand,
}

/// A temporary directory that holds scenarios, shards, and the `out` results directory.
struct TestDir {
    root: TempDir,
}

impl TestDir {
    fn new() -> TestDir {
        let root = TempDir::new().unwrap();
        for (name, text) in [
            ("run.toml", SCENARIO.to_owned()),
            ("sweep.toml", format!("{SCENARIO}{SWEEP}")),
            ("search.toml", format!("{OBJECTIVE}{SCENARIO}{SWEEP}")),
            ("variants.toml", format!("{SCENARIO}{VARIANTS}")),
        ] {
            fs::write(root.path().join(name), text).unwrap();
        }

        let dir = TestDir { root };
        fs::create_dir(dir.out()).unwrap();
        dir
    }

    fn out(&self) -> PathBuf {
        self.root.path().join("out")
    }

    /// Runs `command`, replacing `@` with this directory's path.
    fn run(&self, command: &str) -> Result<(), CliError> {
        let line = format!("edgelag {command}").replace('@', self.root.path().to_str().unwrap());
        let args = Args::try_parse_from(line.split(' ')).unwrap();
        args.command.run().map(drop)
    }

    /// Reads every file in `out` except the trial journal.
    fn results(&self) -> DirContents {
        let mut files = DirContents::new();
        for entry in fs::read_dir(self.out()).unwrap() {
            let entry = entry.unwrap();
            let name = entry.file_name().into_string().unwrap();
            if name != JOURNAL {
                files.insert(name, fs::read(entry.path()).unwrap());
            }
        }
        files
    }

    /// Resets `out` to contain exactly `files`.
    fn restore(&self, files: &DirContents) {
        fs::remove_dir_all(self.out()).unwrap();
        fs::create_dir(self.out()).unwrap();
        for (name, bytes) in files {
            fs::write(self.out().join(name), bytes).unwrap();
        }
    }
}

/// Runs `command` once per I/O step, injecting a fault at that step. Asserts that each run leaves
/// either the complete old results, written by the `setup` commands, or the complete new ones.
#[track_caller]
fn assert_atomic(setup: &[&str], command: &str) {
    // Clear any fault that an earlier test left installed on this thread.
    FaultInjector::install(None);
    let dir = TestDir::new();
    for command in setup {
        dir.run(command).unwrap();
    }
    let mut old = dir.results();
    // Drop the HTML report so that `report` has something to change.
    old.remove(PAGE);

    dir.restore(&old);
    dir.run(command).unwrap();
    let new = dir.results();
    assert!(old != new, "{command} changes nothing");

    for step in 0.. {
        dir.restore(&old);
        let error = ERRORS[step % ERRORS.len()];
        let disk = FaultInjector::install(Some(DiskFailure {
            step,
            error,
            writes_half: step % 2 == 0,
        }));
        let result = dir.run(command);

        let steps = disk.steps();
        let Some(failed_step) = steps.get(step) else {
            result.unwrap();
            assert_covers_step_kinds(&steps, command);
            return;
        };

        let context = format!("{command}, step {step}: {failed_step:?}");
        assert_io_error(result, error, &context);
        let remaining = dir.results();
        assert!(
            remaining == old || remaining == new,
            "{context}: neither the old results nor the new ones: {:?}",
            remaining.keys()
        );
    }
}

/// Asserts that the fault injector saw an open, write, sync, and rename. A command that bypassed it
/// would otherwise pass vacuously.
#[track_caller]
fn assert_covers_step_kinds(steps: &[Step], command: &str) {
    for kind in [Step::Open, Step::Write, Step::Sync, Step::Rename] {
        assert!(
            steps.contains(&kind),
            "{command} takes no step of the kind {kind:?}"
        );
    }
}

/// Asserts that `result` is an I/O error that includes the OS message for `error`.
#[track_caller]
fn assert_io_error(result: Result<(), CliError>, error: Errno, context: &str) {
    let message = match result {
        Err(CliError::Io(message)) => message,
        other => panic!("{context}: {other:?}"),
    };
    let reason = std::io::Error::from(error).to_string();
    assert!(
        message.starts_with("error: ") && message.contains(&reason),
        "{context}: {message}"
    );
}

const RUN: &str = "run @/run.toml -q -o @/out --threads 1";

#[test]
#[ignore = "slow"]
fn run_and_why_are_atomic() {
    for command in [
        &format!("{RUN} --seed 5"),
        "run @/variants.toml -q -o @/out --threads 1",
        "run @/sweep.toml -q -o @/out --threads 1",
        "run @/search.toml -q -o @/out --threads 1",
        "why @/out -q --no-progress",
    ] {
        println!("edgelag {command}");
        assert_atomic(&[RUN], command);
    }
}

#[test]
#[ignore = "slow"]
fn shard_merge_is_atomic() {
    let setup = [
        RUN,
        "run @/sweep.toml -q --shard 1/2 -o @/shards/1 --threads 1",
        "run @/sweep.toml -q --shard 2/2 -o @/shards/2 --threads 1",
    ];
    assert_atomic(&setup, "report @/shards -q -o @/out");
}

#[test]
fn report_is_atomic() {
    assert_atomic(&[RUN], "report @/out");
}

#[test]
fn export_is_atomic() {
    let export = "history export @/run.toml --out @/out/history.csv";
    assert_atomic(&[export], &format!("{export} --seed 5 --force"));
}
