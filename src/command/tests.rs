//! Fault injection: each command runs on a disk on which one step fails. Afterwards the folder
//! holds either the old results or the new ones, complete, and no other files.

use std::collections::BTreeMap;
use std::fs;

use clap::Parser;
use rustix::io::Errno;

use super::Command;
use super::failure::CliError;
use super::folder::{FaultInjector, Step};

const SCENARIO: &str = r#"trials = 2
horizon = "1s"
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
const SOLVE: &str = "minimise = 'stale'\n";
const VARIANTS: &str = "[variant.a]\n[variant.b]\nnamespace.kv.keys.count = 2\n";

type FolderContents = BTreeMap<String, Vec<u8>>;

#[derive(Parser)]
struct Args {
    #[command(subcommand)]
    command: Command,
}

/// A temporary folder with scenarios, results and shards.
struct TestFolder(tempfile::TempDir);

impl TestFolder {
    fn new(name: &str) -> TestFolder {
        let folder = TestFolder(tempfile::TempDir::with_prefix(name).unwrap());
        let write = |name: &str, text: String| fs::write(folder.0.path().join(name), text).unwrap();
        write("run.toml", SCENARIO.to_owned());
        write("sweep.toml", format!("{SCENARIO}{SWEEP}"));
        write("solve.toml", format!("{SOLVE}{SCENARIO}{SWEEP}"));
        write("compare.toml", format!("{SCENARIO}{VARIANTS}"));
        folder
    }

    /// Runs a command in which `@` stands for the folder.
    fn run(&self, command: &str) -> Result<(), CliError> {
        let command = command.replace('@', self.0.path().to_str().unwrap());
        let args =
            Args::try_parse_from(std::iter::once("edgelag").chain(command.split(' '))).unwrap();
        args.command.run().map(drop)
    }

    /// All result files, without the saved trials.
    fn results(&self) -> FolderContents {
        let entries = fs::read_dir(self.0.path().join("out"))
            .unwrap()
            .map(|entry| entry.unwrap());
        let files = entries.map(|entry| {
            (
                entry.file_name().into_string().unwrap(),
                fs::read(entry.path()).unwrap(),
            )
        });
        files.filter(|(name, _)| name != "trials.edgelag").collect()
    }

    fn put(&self, files: &FolderContents) {
        let out = self.0.path().join("out");
        let _ = fs::remove_dir_all(&out);
        fs::create_dir_all(&out).unwrap();
        for (name, bytes) in files {
            fs::write(out.join(name), bytes).unwrap();
        }
    }
}

/// Repeats a command, each time with the next step failing, until no step fails. Each time, the
/// folder must hold either all old results or all new ones.
#[track_caller]
fn assert_atomic(name: &str, before: &[&str], command: &str) {
    let folder = TestFolder::new(name);
    // Another test may have left its disk in this thread.
    FaultInjector::fail_at(usize::MAX, Errno::IO, false);
    fs::create_dir_all(folder.0.path().join("out")).unwrap();
    for command in before {
        folder.run(command).unwrap();
    }
    // `report` must have something to change.
    let old: FolderContents = folder
        .results()
        .into_iter()
        .filter(|(name, _)| name != "report.html")
        .collect();
    folder.put(&old);
    folder.run(command).unwrap();
    let new = folder.results();
    assert!(old != new, "{command} changes nothing");
    let errors = [Errno::NOSPC, Errno::IO, Errno::DQUOT];
    for step in 0.. {
        folder.put(&old);
        let (error, is_short) = (errors[step % 3], step % 2 == 0);
        let disk = FaultInjector::fail_at(step, error, is_short);
        let result = folder.run(command);
        let steps = disk.steps();
        if steps.len() <= step {
            result.unwrap();
            for kind in [Step::Open, Step::Write, Step::Sync, Step::Rename] {
                assert!(
                    steps.contains(&kind),
                    "{command} takes no step of the kind {kind:?}"
                );
            }
            return;
        }
        let context = format!("{command}, step {step}: {:?}", steps[step]);
        match result {
            Err(CliError::Io(message)) => {
                let reason = std::io::Error::from(error).to_string();
                assert!(
                    message.starts_with("error: ") && message.contains(&reason),
                    "{context}: {message}"
                );
            }
            other => panic!("{context}: {other:?}"),
        }
        let remaining = folder.results();
        let names = remaining.keys().collect::<Vec<_>>();
        assert!(
            remaining == old || remaining == new,
            "{context}: neither the old results nor the new ones: {names:?}"
        );
    }
}

const RUN: &str = "run @/run.toml -q -o @/out --threads 1";

#[test]
fn run_replaces_all_results_or_none() {
    assert_atomic("run", &[RUN], &format!("{RUN} --seed 5"));
}

#[test]
fn compare_replaces_all_results_or_none() {
    assert_atomic(
        "compare",
        &[RUN],
        "run @/compare.toml -q -o @/out --threads 1",
    );
}

#[test]
fn sweep_replaces_all_results_or_none() {
    assert_atomic("sweep", &[RUN], "run @/sweep.toml -q -o @/out --threads 1");
}

#[test]
fn solve_replaces_all_results_or_none() {
    assert_atomic("solve", &[RUN], "run @/solve.toml -q -o @/out --threads 1");
}

#[test]
fn merge_replaces_all_results_or_none() {
    let shard =
        |number| format!("run @/sweep.toml -q --shard {number}/2 -o @/shards/{number} --threads 1");
    assert_atomic(
        "merge",
        &[RUN, &shard(1), &shard(2)],
        "report @/shards -q -o @/out",
    );
}

#[test]
fn why_replaces_all_results_or_none() {
    assert_atomic("why", &[RUN], "why @/out -q --no-progress");
}

#[test]
fn report_replaces_all_results_or_none() {
    assert_atomic("report", &[RUN], "report @/out");
}

#[test]
fn export_replaces_all_results_or_none() {
    let export = "history export @/run.toml --out @/out/history.csv";
    assert_atomic("export", &[export], &format!("{export} --seed 5"));
}
