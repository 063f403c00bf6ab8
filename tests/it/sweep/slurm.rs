//! The example of a Slurm job array, tested if Slurm is installed.

use std::path::{Path, PathBuf};
use std::process::Command;

use edgelag_test_support::repository::root;

use super::undisturbed;
use crate::edgelag::{Folder, until};

const TASKS: &str = "4";

/// A hundred points with ten trials each. A shard takes seconds, which leaves time to kill it.
const HUNDRED: &str = r#"seed = 3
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

/// Standard output of a Slurm command or of the example; `None` if it cannot be run or fails.
fn output(folder: &Folder, program: impl AsRef<Path>, args: &[&str]) -> Option<String> {
    let edgelag = Path::new(env!("CARGO_BIN_EXE_edgelag")).parent()?;
    let mut command = Command::new("sh");
    command
        .args(["-c", r#"PATH="$1:$PATH"; shift; exec "$@""#, "sh"])
        .arg(edgelag)
        .arg(program.as_ref());

    let done = command
        .args(args)
        .current_dir(folder.at(""))
        .output()
        .ok()?;
    done.status
        .success()
        .then(|| String::from_utf8_lossy(&done.stdout).trim().to_owned())
}

fn example(name: &str) -> PathBuf {
    root().join("tools/slurm").join(name)
}

fn wait_for_end(folder: &Folder, job: &str) {
    let after = format!("--dependency=afterany:{job}");
    output(
        folder,
        "sbatch",
        &["--wait", "--output=/dev/null", &after, "--wrap=true"],
    )
    .expect("it ends");
}

/// Waits until a shard has stored trials: its journal has grown since its header was written.
fn wait_for_trials(folder: &Folder, shard: &str) {
    let journal = folder.at(shard).join("trials.edgelag");
    let mut sizes = std::collections::BTreeSet::new();
    until("the third trial", || {
        sizes.extend(std::fs::metadata(&journal).map(|file| file.len()));
        sizes.len() >= 3
    });
}

/// Slurm ends tasks of the array by SIGKILL. Submitting the example again resumes them and merges
/// the shards.
#[test]
#[ignore = "needs Slurm"]
fn before_release_an_interrupted_job_array_gives_the_same_results() {
    let folder = Folder::empty().file("s.toml", HUNDRED);
    let state = output(&folder, "sinfo", &["--noheader", "--format=%t"]);
    assert!(
        state.is_some_and(|state| state.contains("idle")),
        "this test needs an idle Slurm cluster, such as that of tools/slurm/one-machine.sh"
    );

    let expected = undisturbed(HUNDRED);
    let array = format!("--array=1-{TASKS}");
    let sbatch = example("sweep.sbatch").display().to_string();
    let tasks = ["--parsable", &array, &sbatch, "s.toml", "results/s-shards"];
    let killed = output(&folder, "sbatch", &tasks).expect("it takes jobs");
    wait_for_trials(&folder, "results/s-shards/1-of-4");
    output(&folder, "scancel", &["--signal=KILL", "--full", &killed]).expect("tasks are killed");
    wait_for_end(&folder, &killed);
    let complete = folder
        .text(&format!("slurm-{killed}_1.out"))
        .contains("complete");
    assert!(!complete, "task 1 was to be killed");

    let joined = output(
        &folder,
        example("submit.sh"),
        &["s.toml", TASKS, "results/s"],
    )
    .expect("it takes jobs");
    wait_for_end(&folder, &joined);

    let outputs = folder
        .names("")
        .into_iter()
        .filter(|name| name.ends_with("_1.out"));
    let said: String = outputs.map(|name| folder.text(&name)).collect();
    assert!(
        said.contains("resuming: "),
        "the second array goes on where the first was killed: {said}"
    );
    assert!(folder.results("results/s") == expected, "the bytes differ");
}
