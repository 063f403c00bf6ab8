//! The results folder: ownership, content, and the state after an interrupted run.

use std::fs;

use snapbox::str;

use edgelag_test_support::repository::has_extension;

use super::assert_complete;
use crate::edgelag::{Edgelag, Folder, interrupted, until};

/// No folder can be created below a regular file, not even by root.
#[test]
fn an_invalid_output_folder_is_an_io_error_before_the_run() {
    let folder = Folder::with_small();
    // The simulation would take minutes, so the error must come first.
    let run = folder
        .edgelag("run small.toml -o small.toml/out --set duration=100000s")
        .cpu_limit(5);
    run.run().exits(4).prints_nothing().stderr_eq(str![[r#"
error: opening small.toml/out: Not a directory (os error 20)

"#]]);
}

#[test]
fn a_run_leaves_what_its_manifest_lists() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml").run().exits(0);
    let manifest = assert_complete(&folder, "results/small");
    assert_eq!(manifest["partial"], false);
    assert_eq!(manifest["seed"], 7);
    assert_eq!(manifest["cases"][0]["trials"], 4);

    let names = folder.names("results/small");
    assert!(names.contains(&"summary.csv".to_owned()));
    assert!(names.iter().all(|name| !has_extension(name, "png")));

    // The stored scenario gives the same bytes when run again.
    let again = Folder::empty().file("small.toml", manifest["resolved"].as_str().unwrap());
    again.edgelag("run small.toml").run().exits(0);
    assert_eq!(
        again.results("results/small"),
        folder.results("results/small")
    );
}

/// A rerun replaces its own files and removes outdated ones.
#[test]
#[ignore = "slow"]
fn a_rerun_replaces_what_the_last_one_left() {
    let folder = Folder::with_small();
    folder
        .edgelag("run small.toml preset:etcd --allow-different-workloads -o out")
        .run()
        .exits(0);
    assert!(folder.names("out").contains(&"comparison.csv".to_owned()));

    fs::write(folder.at("out/notes.txt"), "mine").unwrap();
    folder
        .edgelag("run small.toml -o out --seed 8")
        .run()
        .exits(0);
    assert_eq!(folder.text("out/notes.txt"), "mine");

    fs::remove_file(folder.at("out/notes.txt")).unwrap();
    assert_eq!(assert_complete(&folder, "out")["seed"], 8);
}

/// A folder with other files is rejected unless forced. Even then only edgelag's own files
/// are replaced.
#[test]
fn a_foreign_folder_is_left_alone() {
    let folder = Folder::with_small();
    fs::create_dir(folder.at("mine")).unwrap();
    fs::write(folder.at("mine/summary.csv"), "mine").unwrap();
    fs::write(folder.at("mine/thesis.tex"), "mine").unwrap();
    folder
        .edgelag("run small.toml -o mine")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: mine contains files that are not edgelag results
  = help: choose another folder with --out, or overwrite conflicting files with --force

"#]]);

    assert_eq!(folder.names("mine"), ["summary.csv", "thesis.tex"]);
    assert_eq!(folder.text("mine/summary.csv"), "mine");
    folder
        .edgelag("run small.toml -o mine --force")
        .run()
        .exits(0);
    assert_eq!(folder.text("mine/thesis.tex"), "mine");
    assert!(
        folder
            .text("mine/summary.csv")
            .starts_with("scenario,case,")
    );
}

/// A forged manifest cannot cause a run to remove files outside the folder.
#[test]
fn a_forged_manifest_removes_nothing_elsewhere() {
    let folder = Folder::with_small().file("mine.txt", "mine");
    fs::create_dir(folder.at("out")).unwrap();

    let sha256_of_mine = "3fd30542fe3f61b14bd4a4b2dc0b6fb30fa6f63ebce52dd1778aaa8c4dc02cff";
    let names = ["../mine.txt", "..", "/etc/nothing", "sub/x"];
    let mut forged = serde_json::json!({ "edgelag": "0", "files": names });
    for name in names {
        forged["sha256"][name] = sha256_of_mine.into();
    }
    fs::write(folder.at("out/run.json"), forged.to_string()).unwrap();

    folder.edgelag("run small.toml -o out").run().exits(0);
    assert_eq!(folder.text("mine.txt"), "mine");
}

/// 4,000 trials that would take minutes.
fn long_run(folder: &Folder) -> Edgelag {
    folder.edgelag("run small.toml -o out --threads 2 --trials 4000 --set duration=2000s")
}

/// A second run into the same folder is rejected and does not affect the first.
#[test]
fn two_runs_do_not_share_a_folder() {
    let folder = Folder::with_small();
    // It must finish no trial, which the last run would keep in a file of its own.
    let endless = folder.edgelag("run small.toml -o out --threads 1 --set sample=off --trials 1");
    let mut first = endless.set("duration=1000000s").cpu_limit(20).start();
    until("the lock", || folder.at("out/.edgelag.lock").exists());
    folder
        .edgelag("run small.toml -o out")
        .run()
        .exits(4)
        .stderr_eq(str![[r#"
error: opening out: another run is writing to this folder

"#]]);
    first.kill().unwrap();
    first.wait().unwrap();

    // Files of a killed run do not block the next one.
    folder.edgelag("run small.toml -o out").run().exits(0);
    assert_complete(&folder, "out");
}

/// Ctrl-C and termination give exit code 128 + the signal. Finished trials are kept,
/// and `report` makes partial results of them.
#[test]
#[ignore = "slow"]
fn an_interrupted_run_keeps_what_it_has() {
    for (name, code) in [("-INT", 130), ("-TERM", 143)] {
        let folder = Folder::with_small();
        interrupted(|| long_run(&folder), name, "rerun the command to resume").exits(code);
        assert_eq!(folder.names("out"), ["trials.edgelag"]);

        folder.edgelag("report out -o partial").run().exits(5);
        let manifest = assert_complete(&folder, "partial");
        assert_eq!(manifest["partial"], true);
        let trials = manifest["cases"][0]["trials"].as_u64().unwrap();
        assert!((1..4000).contains(&trials), "{trials} trials were done");
        assert_eq!(manifest["cases"][0]["rounds"][0], 4000);
    }
}

/// Interrupts the only trial in each execution: no partial results are written, and the folder can
/// be used again.
#[test]
#[ignore = "slow"]
fn an_interrupted_trial_leaves_nothing() {
    for execution in ["general", "direct"] {
        for threads in [1, 2] {
            let folder = Folder::with_small();
            let run = format!(
                "run small.toml -o out --threads {threads} --trials 1 --execution {execution}"
            );
            let run = || {
                let run = folder.edgelag(&run).set("namespace.kv.visibility.writes=0");
                run.set("duration=1000000s").cpu_limit(20)
            };
            interrupted(run, "-INT", "no results written").exits(130);

            assert!(
                folder.names("out").is_empty(),
                "{execution}: {:?}",
                folder.names("out")
            );
            folder.edgelag("run small.toml -o out").run().exits(0);
        }
    }
}

/// Interrupted before the first trial has completed: nothing is written, and earlier results
/// remain.
#[test]
fn an_early_interrupt_leaves_the_last_results() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -o out").run().exits(0);
    let before = folder.results("out");
    let run =
        || folder.edgelag("run small.toml -o out --trials 2 --set duration=1000000s --threads 1");
    interrupted(run, "-INT", "no results written").exits(130);
    assert_eq!(folder.results("out"), before);
}
