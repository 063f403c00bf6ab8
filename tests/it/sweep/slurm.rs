//! End-to-end test for the Slurm job array example. Requires a Slurm installation.

use std::path::{Path, PathBuf};
use std::process::Command;

use edgelag_test_support::repository::root;

use super::baseline_results;
use crate::edgelag::{TestDir, wait_until};

const TASK_COUNT: &str = "4";

/// A 100-point sweep with 10 trials per point. Each shard runs for seconds, long enough for the
/// test to kill it.
const LARGE_SWEEP: &str = r#"seed = 3
trials = 10
duration = "2h"
sample = "off"
require = ['latency{op="read"}.p99 < 70ms', 'stale_rate < 20%']
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "1s" }
visibility.writes = 0
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "20/s"
mix = { read = 0.9, write = 0.1 }
[sweep]
"client.users.arrivals.poisson" = { from = "1/s", to = "20/s", steps = 10, scale = "log" }
"namespace.kv.cache.edge.ttl" = { from = "0.1s", to = "1s", steps = 10 }
"#;

/// Runs a Slurm command or example script with `edgelag` on the `PATH` and returns its trimmed
/// stdout. Returns `None` if the command can't start or fails.
fn run_command(dir: &TestDir, program: impl AsRef<Path>, args: &[&str]) -> Option<String> {
    let bin_dir = Path::new(env!("CARGO_BIN_EXE_edgelag")).parent()?;
    let mut command = Command::new("sh");
    command
        .args(["-c", r#"PATH="$1:$PATH"; shift; exec "$@""#, "sh"])
        .arg(bin_dir)
        .arg(program.as_ref());

    let output = command.args(args).current_dir(dir.join("")).output().ok()?;
    output
        .status
        .success()
        .then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn example_path(name: &str) -> PathBuf {
    root().join("tools/slurm").join(name)
}

fn wait_for_job(dir: &TestDir, job: &str) {
    let dependency = format!("--dependency=afterany:{job}");
    run_command(
        dir,
        "sbatch",
        &["--wait", "--output=/dev/null", &dependency, "--wrap=true"],
    )
    .expect("it ends");
}

/// Waits for a shard to save some trials by watching its journal grow past the header.
fn wait_for_trials(dir: &TestDir, shard: &str) {
    let journal = dir.join(shard).join("trials.edgelag");
    let mut sizes = std::collections::BTreeSet::new();
    wait_until("the third trial", || {
        sizes.extend(std::fs::metadata(&journal).map(|file| file.len()));
        sizes.len() >= 3
    });
}

/// Has Slurm send SIGKILL to the array's tasks, then resubmits the example, which must resume the
/// shards and merge them.
#[test]
#[ignore = "needs Slurm"]
fn interrupted_job_array_gives_same_results() {
    let dir = TestDir::empty().file("s.toml", LARGE_SWEEP);
    let state = run_command(&dir, "sinfo", &["--noheader", "--format=%t"]);
    assert!(
        state.is_some_and(|state| state.contains("idle")),
        "this test needs an idle Slurm cluster, such as that of tools/slurm/one-machine.sh"
    );

    let expected = baseline_results(LARGE_SWEEP);
    let array = format!("--array=1-{TASK_COUNT}");
    let sbatch = example_path("sweep.sbatch").display().to_string();
    let sbatch_args = ["--parsable", &array, &sbatch, "s.toml", "results/s-shards"];
    let array_job = run_command(&dir, "sbatch", &sbatch_args).expect("it takes jobs");
    wait_for_trials(&dir, "results/s-shards/1-of-4");
    run_command(&dir, "scancel", &["--signal=KILL", "--full", &array_job])
        .expect("tasks are killed");
    wait_for_job(&dir, &array_job);
    let complete = dir
        .text(&format!("slurm-{array_job}_1.out"))
        .contains("complete");
    assert!(!complete, "task 1 was to be killed");

    let merge_job = run_command(
        &dir,
        example_path("submit.sh"),
        &["s.toml", TASK_COUNT, "results/s"],
    )
    .expect("it takes jobs");
    wait_for_job(&dir, &merge_job);

    let log_files = dir
        .file_names("")
        .into_iter()
        .filter(|name| name.ends_with("_1.out"));
    let logs: String = log_files.map(|name| dir.text(&name)).collect();
    assert!(
        logs.contains("resuming: "),
        "the second array goes on where the first was killed: {logs}"
    );
    assert!(dir.results("results/s") == expected, "the bytes differ");
}
