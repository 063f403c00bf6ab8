//! Shares of a sweep, and merging them.

use std::fs;

use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::undisturbed;
use crate::edgelag::Folder;

fn shared(of: u32) -> Folder {
    let folder = Folder::empty().file("s.toml", FOUR);
    for number in 1..=of {
        folder
            .edgelag(&format!("run s.toml --shard {number}/{of}"))
            .run()
            .exits(0)
            .says_nothing();
    }
    folder
}

/// Twelve trials in three shards of four give exactly the results of the whole sweep.
#[test]
fn three_shards_give_the_results_of_the_whole_sweep() {
    let expected = undisturbed(FOUR);
    let folder = shared(3);
    assert_eq!(
        folder.names("results/s-shards"),
        ["1-of-3", "2-of-3", "3-of-3"]
    );
    folder.edgelag("report results/s-shards").run().exits(0);
    assert!(folder.results("results/s") == expected, "the bytes differ");

    let again = folder.edgelag("run s.toml --shard 2/3").run().exits(0);
    assert!(
        again
            .stdout()
            .contains("shard 2 of 3 is complete: 4 trials"),
        "{}",
        again.stdout()
    );

    again.stdout_eq(str![[r#"
shard 2 of 3 is complete: 4 trials in results/s-shards/2-of-3

"#]]);
    folder
        .edgelag(
            "report results/s-shards/1-of-3 results/s-shards/3-of-3 results/s-shards/2-of-3 -o m",
        )
        .run()
        .exits(0);

    assert!(
        folder.results("m") == expected,
        "the order of folders does not matter"
    );
}

/// Ranges are tables, which TOML writers put after lists. The order of axes, and so of cases, must
/// not change.
#[test]
#[ignore = "slow"]
fn the_order_of_axes_survives_merging() {
    let (before, axes) = FOUR.split_once("[sweep]\n").unwrap();
    let mut axes: Vec<&str> = axes.lines().collect();
    axes.reverse();
    axes.push("client.users.mix = [{ read = 1 }, { read = 0.9, write = 0.1 }]");
    axes.push(r#"warmup = ["0s", "1s"]"#);

    let text = format!("{before}[sweep]\n{}\n", axes.join("\n"));
    let expected = undisturbed(&text);
    let folder = Folder::empty().file("s.toml", text);
    for number in [1, 2] {
        folder
            .edgelag(&format!("run s.toml --shard {number}/2"))
            .run()
            .exits(0);
    }

    folder.edgelag("report results/s-shards").run().exits(0);
    assert!(folder.results("results/s") == expected, "the bytes differ");
    let manifest = folder.json("results/s/run.json");
    let merged = manifest["resolved"].as_str().unwrap();
    let folder = folder.file("s.toml", merged);
    folder.edgelag("run s.toml -o again").run().exits(0);
    assert_eq!(
        folder.text("again/summary.csv"),
        folder.text("results/s/summary.csv")
    );
}

#[test]
#[ignore = "slow"]
fn missing_and_incomplete_shards_are_reported() {
    let folder = shared(3);
    fs::rename(folder.at("results/s-shards/2-of-3"), folder.at("away")).unwrap();
    let said = folder.edgelag("report results/s-shards").run().exits(5);
    assert!(said.stderr().contains("8 of 12 trials"), "{said:?}");

    said.stderr_eq(str![[r#"
warning: the results are partial: 8 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 3
  = help: run these shards again with --shard I/3, or in a job array with --shard auto/3
  = help: or add their folders to the command

"#]]);
    assert!(
        folder
            .text("results/s/run.json")
            .contains("\"partial\": true")
    );

    let journal = folder.bytes("away/trials.edgelag");
    fs::create_dir(folder.at("results/s-shards/cut")).unwrap();
    fs::write(
        folder.at("results/s-shards/cut/trials.edgelag"),
        &journal[..journal.len() - 1],
    )
    .unwrap();

    let said = folder.edgelag("report results/s-shards").run().exits(5);
    assert!(said.stderr().contains("11 of 12 trials"), "{said:?}");
    said.stderr_eq(str![[r#"
warning: the results are partial: 11 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 3
  = help: run these shards again with --shard I/3, or in a job array with --shard auto/3
  = help: or add their folders to the command

"#]]);

    // A complete copy supplies what the other copy lacks.
    folder
        .edgelag("report results/s-shards away")
        .run()
        .exits(0);
    assert!(
        folder.results("results/s") == undisturbed(FOUR),
        "the bytes differ"
    );
}

#[test]
fn unrelated_shards_and_folders_are_refused() {
    let folder = shared(3);
    fs::remove_dir_all(folder.at("results/s-shards/2-of-3")).unwrap();
    folder
        .edgelag("run s.toml --shard 2/3 --seed 4 -o results/s-shards/other")
        .run()
        .exits(0);

    let said = folder.edgelag("report results/s-shards").run().exits(2);
    said.stderr_eq(str![[r#"
error: results/s-shards/1-of-3/trials.edgelag and results/s-shards/other/trials.edgelag are not shards of the same run: their scenarios, seeds or settings differ

"#]]);
    folder
        .edgelag("report results")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: results is not an edgelag results folder: run.json is missing
  = help: use a folder written by `edgelag run`, by default in results/

"#]]);
    folder.edgelag("report nowhere results").run().exits(4);
}

#[test]
fn invalid_numbers_of_shards_are_refused() {
    let folder = Folder::empty().file("s.toml", FOUR);
    let mut messages = Transcript::default();
    for shard in ["0/3", "4/3", "1", "a/b", "1/0"] {
        folder
            .edgelag("run s.toml --shard")
            .arg(shard)
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, shard);
    }
    messages.assert_eq(stored("sweep/shards/invalid_numbers_of_shards_are_refused"));
}

fn latencies_of_one_point(folder: &Folder, name: &str) -> Vec<String> {
    folder
        .text(name)
        .lines()
        .filter(|line| line.starts_with("s,w=1 poisson=20/s,") && line.contains(",latency,"))
        .map(str::to_owned)
        .collect()
}

/// Shards 4 to 6 of 12 are the three trials of the second point. Its rows must be those of the
/// whole sweep, and must not get the values of the first point.
#[test]
fn partial_results_have_the_rows_of_their_points() {
    let folder = Folder::empty().file("s.toml", FOUR);
    folder.edgelag("run s.toml -o whole").run().exits(0);
    for number in 4..=6 {
        folder
            .edgelag(&format!("run s.toml --shard {number}/12"))
            .run()
            .exits(0);
    }

    folder
        .edgelag("report results/s-shards")
        .run()
        .exits(5)
        .stderr_eq(str![[r#"
warning: the results are partial: 3 of 12 trials
  = note: 9 shards missing or incomplete: 1,2,3,7,8,9,10,11,12 of 12
  = help: run these shards again with --shard I/12, or in a job array with --shard auto/12
  = help: or add their folders to the command

"#]]);

    assert!(!latencies_of_one_point(&folder, "whole/summary.csv").is_empty());
    assert_eq!(
        latencies_of_one_point(&folder, "results/s/summary.csv"),
        latencies_of_one_point(&folder, "whole/summary.csv")
    );
}

/// The variables and their first values are from the manuals of the schedulers: Kubernetes and AWS
/// Batch count from 0; the users of Slurm and HyperQueue choose.
#[test]
fn schedulers_number_the_shards() {
    let expected = undisturbed(FOUR);
    for (variable, first, shard) in [
        ("SLURM_ARRAY_TASK_ID", 1, "auto"),
        ("SLURM_ARRAY_TASK_ID", 0, "auto"),
        ("JOB_COMPLETION_INDEX", 0, "auto/2"),
        ("AWS_BATCH_JOB_ARRAY_INDEX", 0, "auto/2"),
        ("HQ_TASK_ID", 1, "auto/2"),
    ] {
        let folder = Folder::empty().file("s.toml", FOUR);
        for index in [first, first + 1] {
            let task = folder.edgelag(&format!("run s.toml --shard {shard} -o shards"));
            task.env("SLURM_ARRAY_TASK_COUNT", "2")
                .env(variable, &index.to_string())
                .run()
                .exits(0);
        }

        assert_eq!(folder.names("shards"), ["1-of-2", "2-of-2"], "{variable}");
        folder.edgelag("report shards").run().exits(0);
        assert!(
            folder.results("results/s") == expected,
            "{variable}: the bytes differ"
        );
    }
}

#[test]
fn automatic_shards_need_the_numbers_of_a_job_array() {
    let folder = Folder::empty().file("s.toml", FOUR);
    let task = |shard: &str| folder.edgelag(&format!("run s.toml --shard {shard}"));
    task("auto/2").run().exits(2).stderr_eq(str![[r#"
error: invalid value 'auto/2' for '--shard <I/N>': not running in a job array: none of HQ_TASK_ID, SLURM_ARRAY_TASK_ID, AWS_BATCH_JOB_ARRAY_INDEX, JOB_COMPLETION_INDEX is set

For more information, try '--help'.

"#]]);
    task("auto/2")
        .env("HQ_TASK_ID", "3")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: invalid value 'auto/2' for '--shard <I/N>': HQ_TASK_ID is "3"; expected a number from 0 to the number of shards, "2"

For more information, try '--help'.

"#]]);

    // The count of the Slurm job in which HyperQueue runs is not that of its tasks.
    task("auto")
        .env("SLURM_ARRAY_TASK_ID", "1")
        .env("SLURM_ARRAY_TASK_COUNT", "2")
        .env("HQ_TASK_ID", "1")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: invalid value 'auto' for '--shard <I/N>': the scheduler does not report the task count; add it, e.g. auto/20

For more information, try '--help'.

"#]]);
}

/// Merges the results while the second of two shards is missing.
fn report_of_half(folder: &Folder, format: &str) -> String {
    let ran = folder
        .edgelag(&format!("report results/s-shards --format {format}"))
        .run();
    ran.exits(5)
        .stderr_eq(str![[r#"
warning: the results are partial: 6 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 2
  = help: run these shards again with --shard I/2, or in a job array with --shard auto/2
  = help: or add their folders to the command

"#]])
        .stdout()
}

/// One of two shards has half of the twelve trials.
#[test]
fn each_format_says_that_results_are_partial() {
    let folder = Folder::empty().file("s.toml", FOUR);
    folder.edgelag("run s.toml --shard 1/2").run().exits(0);

    let notice = "Partial results: only 6 of 12 trials have finished";
    assert!(report_of_half(&folder, "human").contains(&format!("Summary\n  {notice}")));
    assert!(report_of_half(&folder, "markdown").contains(&format!("\n\n- {notice}")));

    let json: serde_json::Value = serde_json::from_str(&report_of_half(&folder, "json")).unwrap();
    assert!(json["partial"] == true && json["summary"][0] == notice);
    let junit = report_of_half(&folder, "junit");
    assert!(
        junit.contains(r#"errors="1""#) && junit.contains(&format!("message=\"{notice}")),
        "{junit}"
    );

    let page = folder.text("results/s/report.html");
    assert!(page.contains(notice) && !page.contains("interrupted"));
}

/// Its trials are so long that the sweep cannot end before it is killed.
#[test]
fn a_run_without_finished_trials_has_no_results() {
    let folder = Folder::empty().file("s.toml", FOUR.replace("10s", "1000000s"));
    let mut sweep = folder.edgelag("run s.toml").start();
    crate::edgelag::until("the file", || {
        folder.at("results/s/trials.edgelag").exists()
    });
    sweep.kill().unwrap();
    sweep.wait().unwrap();
    folder
        .edgelag("report results/s -o merged")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: no trial has finished
  = help: resume the run: edgelag run s.toml --seed 3 --trials 3

"#]]);
}
