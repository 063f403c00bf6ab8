//! Tests the results directory: which files a run writes, which it may overwrite, and what an
//! interrupted run leaves behind.

use std::fs;

use snapbox::str;

use edgelag_test_support::repository::has_extension;

use super::assert_complete;
use crate::edgelag::{Edgelag, TestDir, run_and_interrupt, wait_until};

/// The output path is nested under a regular file, so creating it fails even as root.
#[test]
fn invalid_output_dir_fails_before_run() {
    let dir = TestDir::with_small();
    // The simulation would take minutes, so the test hits its CPU limit unless the error is
    // reported up front.
    let run = dir
        .edgelag("run small.toml -o small.toml/out --set duration=100000s")
        .cpu_limit(5);
    run.run().exits(4).no_stdout().stderr_eq(str![[r#"
error: opening small.toml/out: Not a directory (os error 20)

"#]]);
}

#[test]
fn output_files_match_manifest() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml").run().exits(0);
    let manifest = assert_complete(&dir, "results/small");
    assert_eq!(manifest["partial"], false);
    assert_eq!(manifest["seed"], 7);
    assert_eq!(manifest["cases"][0]["trials"], 4);

    let names = dir.file_names("results/small");
    assert!(names.contains(&"summary.csv".to_owned()));
    assert!(names.iter().all(|name| !has_extension(name, "png")));

    // Rerunning the manifest's resolved scenario reproduces the results byte for byte.
    let rerun_dir = TestDir::empty().file("small.toml", manifest["resolved"].as_str().unwrap());
    rerun_dir.edgelag("run small.toml").run().exits(0);
    assert_eq!(
        rerun_dir.results("results/small"),
        dir.results("results/small")
    );
}

/// A rerun overwrites the previous results and deletes obsolete ones, but keeps the user's files.
#[test]
#[ignore = "slow"]
fn rerun_replaces_previous_results() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml preset:etcd --allow-different-workloads -o out")
        .run()
        .exits(0);
    assert!(dir.file_names("out").contains(&"comparison.csv".to_owned()));

    fs::write(dir.join("out/notes.txt"), "mine").unwrap();
    dir.edgelag("run small.toml -o out --seed 8").run().exits(0);
    assert_eq!(dir.text("out/notes.txt"), "mine");

    fs::remove_file(dir.join("out/notes.txt")).unwrap();
    assert_eq!(assert_complete(&dir, "out")["seed"], 8);
}

/// Writing to a directory with user files requires `--force`, which overwrites only files with
/// conflicting names.
#[test]
fn dir_with_user_files_requires_force() {
    let dir = TestDir::with_small();
    fs::create_dir(dir.join("mine")).unwrap();
    fs::write(dir.join("mine/summary.csv"), "mine").unwrap();
    fs::write(dir.join("mine/thesis.tex"), "mine").unwrap();
    dir.edgelag("run small.toml -o mine")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: mine contains files that are not edgelag results
  = help: choose another folder with --out, or overwrite conflicting files with --force

"#]]);

    assert_eq!(dir.file_names("mine"), ["summary.csv", "thesis.tex"]);
    assert_eq!(dir.text("mine/summary.csv"), "mine");
    dir.edgelag("run small.toml -o mine --force").run().exits(0);
    assert_eq!(dir.text("mine/thesis.tex"), "mine");
    assert!(dir.text("mine/summary.csv").starts_with("scenario,case,"));
}

/// Guards against path traversal through the manifest's file list.
#[test]
fn forged_manifest_cannot_delete_outside_files() {
    let dir = TestDir::with_small().file("mine.txt", "mine");
    fs::create_dir(dir.join("out")).unwrap();

    let checksum = "3fd30542fe3f61b14bd4a4b2dc0b6fb30fa6f63ebce52dd1778aaa8c4dc02cff";
    let names = ["../mine.txt", "..", "/etc/nothing", "sub/x"];
    let mut forged = serde_json::json!({ "edgelag": "0", "files": names });
    for name in names {
        forged["sha256"][name] = checksum.into();
    }
    fs::write(dir.join("out/run.json"), forged.to_string()).unwrap();

    dir.edgelag("run small.toml -o out").run().exits(0);
    assert_eq!(dir.text("mine.txt"), "mine");
}

/// Builds a 4,000-trial `run` command that would take minutes to finish.
fn long_run(dir: &TestDir) -> Edgelag {
    dir.edgelag("run small.toml -o out --threads 2 --trials 4000 --set duration=2000s")
}

/// The first run locks the directory, so a second run fails instead of interfering with it.
#[test]
fn rejects_concurrent_run_in_same_dir() {
    let dir = TestDir::with_small();
    // This run must not complete a trial, because a saved trial would interfere with the final run
    // below.
    let endless = dir.edgelag("run small.toml -o out --threads 1 --set sample=off --trials 1");
    let mut first = endless.set("duration=1000000s").cpu_limit(20).spawn();
    wait_until("the lock", || dir.join("out/.edgelag.lock").exists());
    dir.edgelag("run small.toml -o out")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening out: another run is writing to this folder

"#]]);
    first.kill().unwrap();
    first.wait().unwrap();

    // The killed run's stale lock file must not block the next run.
    dir.edgelag("run small.toml -o out").run().exits(0);
    assert_complete(&dir, "out");
}

/// On SIGINT or SIGTERM, the run saves its completed trials and exits with 128 + the signal number.
/// `report` can then build partial results from those trials.
#[test]
#[ignore = "slow"]
fn interrupted_run_keeps_completed_trials() {
    for (name, code) in [("-INT", 130), ("-TERM", 143)] {
        let dir = TestDir::with_small();
        run_and_interrupt(|| long_run(&dir), name, "rerun the command to resume").exits(code);
        assert_eq!(dir.file_names("out"), ["trials.edgelag"]);

        dir.edgelag("report out -o partial").run().exits(5);
        let manifest = assert_complete(&dir, "partial");
        assert_eq!(manifest["partial"], true);
        let trials = manifest["cases"][0]["trials"].as_u64().unwrap();
        assert!((1..4000).contains(&trials), "{trials} trials were done");
        assert_eq!(manifest["cases"][0]["rounds"][0], 4000);
    }
}

/// In both execution modes, interrupting a run's only trial must leave the directory empty and
/// reusable.
#[test]
#[ignore = "slow"]
fn interrupted_trial_leaves_no_files() {
    for execution in ["sequential", "partitioned"] {
        for threads in [1, 2] {
            let dir = TestDir::with_small();
            let run = format!(
                "run small.toml -o out --threads {threads} --trials 1 --execution {execution}"
            );
            let run = || {
                let run = dir.edgelag(&run).set("namespace.kv.visibility.writes=0");
                run.set("duration=1000000s").set("sample=off").cpu_limit(20)
            };
            run_and_interrupt(run, "-INT", "no results written").exits(130);

            assert!(
                dir.file_names("out").is_empty(),
                "{execution}: {:?}",
                dir.file_names("out")
            );
            dir.edgelag("run small.toml -o out").run().exits(0);
        }
    }
}

/// The signal arrives before any trial completes, so the run has nothing to write.
#[test]
fn early_interrupt_keeps_previous_results() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -o out").run().exits(0);
    let before = dir.results("out");
    let run = || {
        let run = dir.edgelag("run small.toml -o out --trials 2 --threads 1");
        run.set("duration=1000000s").set("sample=off")
    };
    run_and_interrupt(run, "-INT", "no results written").exits(130);
    assert_eq!(dir.results("out"), before);
}
