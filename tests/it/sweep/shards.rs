//! Tests splitting a sweep into shards and merging their results.

use std::fs;

use snapbox::str;

use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::baseline_results;
use crate::edgelag::TestDir;

fn run_all_shards(shard_count: u32) -> TestDir {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    for number in 1..=shard_count {
        dir.edgelag(&format!("run s.toml --shard {number}/{shard_count}"))
            .run()
            .exits(0)
            .no_stderr();
    }
    dir
}

/// Running the 12 trials as three shards of four must produce byte-identical results.
#[test]
fn merged_shards_match_unsharded_sweep() {
    let expected = baseline_results(FOUR_POINT_SWEEP);
    let dir = run_all_shards(3);
    assert_eq!(
        dir.file_names("results/s-shards"),
        ["1-of-3", "2-of-3", "3-of-3"]
    );
    dir.edgelag("report results/s-shards").run().exits(0);
    assert!(dir.results("results/s") == expected, "the bytes differ");

    let rerun = dir.edgelag("run s.toml --shard 2/3").run().exits(0);
    assert!(
        rerun
            .stdout()
            .contains("shard 2 of 3 is complete: 4 trials"),
        "{}",
        rerun.stdout()
    );

    rerun.stdout_eq(str![[r#"
shard 2 of 3 is complete: 4 trials in results/s-shards/2-of-3

"#]]);
    dir.edgelag(
        "report results/s-shards/1-of-3 results/s-shards/3-of-3 results/s-shards/2-of-3 -o m",
    )
    .run()
    .exits(0);

    assert!(
        dir.results("m") == expected,
        "the order of folders does not matter"
    );
}

/// A range axis is a table, and TOML serializers emit tables after arrays. Axis order determines
/// case order, so it must survive serialization.
#[test]
#[ignore = "slow"]
fn merge_preserves_axis_order() {
    let (before, axes) = FOUR_POINT_SWEEP.split_once("[sweep]\n").unwrap();
    let mut axes: Vec<&str> = axes.lines().collect();
    axes.reverse();
    axes.push("client.users.mix = [{ read = 1 }, { read = 0.9, write = 0.1 }]");
    axes.push(r#"warmup = ["0s", "1s"]"#);

    let text = format!("{before}[sweep]\n{}\n", axes.join("\n"));
    let expected = baseline_results(&text);
    let dir = TestDir::empty().file("s.toml", text);
    for number in [1, 2] {
        dir.edgelag(&format!("run s.toml --shard {number}/2"))
            .run()
            .exits(0);
    }

    dir.edgelag("report results/s-shards").run().exits(0);
    assert!(dir.results("results/s") == expected, "the bytes differ");
    let manifest = dir.json("results/s/run.json");
    let merged = manifest["resolved"].as_str().unwrap();
    let dir = dir.file("s.toml", merged);
    dir.edgelag("run s.toml -o again").run().exits(0);
    assert_eq!(
        dir.text("again/summary.csv"),
        dir.text("results/s/summary.csv")
    );
}

#[test]
#[ignore = "slow"]
fn reports_missing_and_incomplete_shards() {
    let dir = run_all_shards(3);
    fs::rename(dir.join("results/s-shards/2-of-3"), dir.join("away")).unwrap();
    let output = dir.edgelag("report results/s-shards").run().exits(5);
    assert!(output.stderr().contains("8 of 12 trials"), "{output:?}");

    output.stderr_eq(str![[r#"
warning: the results are partial: 8 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 3
  = help: run these shards again with --shard I/3, or in a job array with --shard auto/3
  = help: or add their folders to the command

"#]]);
    assert!(dir.text("results/s/run.json").contains("\"partial\": true"));

    let journal = dir.bytes("away/trials.edgelag");
    fs::create_dir(dir.join("results/s-shards/cut")).unwrap();
    fs::write(
        dir.join("results/s-shards/cut/trials.edgelag"),
        &journal[..journal.len() - 1],
    )
    .unwrap();

    let output = dir.edgelag("report results/s-shards").run().exits(5);
    assert!(output.stderr().contains("11 of 12 trials"), "{output:?}");
    output.stderr_eq(str![[r#"
warning: the results are partial: 11 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 3
  = help: run these shards again with --shard I/3, or in a job array with --shard auto/3
  = help: or add their folders to the command

"#]]);

    // An intact copy of the shard supplies the trial that the truncated copy lost.
    dir.edgelag("report results/s-shards away").run().exits(0);
    assert!(
        dir.results("results/s") == baseline_results(FOUR_POINT_SWEEP),
        "the bytes differ"
    );
}

#[test]
fn rejects_unrelated_shards_and_directories() {
    let dir = run_all_shards(3);
    fs::remove_dir_all(dir.join("results/s-shards/2-of-3")).unwrap();
    dir.edgelag("run s.toml --shard 2/3 --seed 4 -o results/s-shards/other")
        .run()
        .exits(0);

    let output = dir.edgelag("report results/s-shards").run().exits(2);
    output.stderr_eq(str![[r#"
error: results/s-shards/1-of-3/trials.edgelag and results/s-shards/other/trials.edgelag are not shards of the same run: their scenarios, seeds or settings differ

"#]]);
    dir.edgelag("report results")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: results is not an edgelag results folder: run.json is missing
  = help: use a folder written by `edgelag run`, by default in results/

"#]]);
    dir.edgelag("report nowhere results").run().exits(4);
}

#[test]
fn rejects_invalid_shard_numbers() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    let mut messages = Transcript::default();
    for shard in ["0/3", "4/3", "1", "a/b", "1/0"] {
        dir.edgelag("run s.toml --shard")
            .arg(shard)
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, shard);
    }
    messages.assert_eq(stored("sweep/shards/invalid_numbers_of_shards_are_refused"));
}

fn second_point_latency_rows(dir: &TestDir, name: &str) -> Vec<String> {
    dir.text(name)
        .lines()
        .filter(|line| line.starts_with("s,w=1 poisson=20/s,") && line.contains(",latency,"))
        .map(str::to_owned)
        .collect()
}

/// Shards 4 through 6 of 12 hold the second sweep point's three trials. That point's rows must
/// match the full sweep, without picking up the first point's values.
#[test]
fn partial_results_map_rows_to_correct_point() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    dir.edgelag("run s.toml -o whole").run().exits(0);
    for number in 4..=6 {
        dir.edgelag(&format!("run s.toml --shard {number}/12"))
            .run()
            .exits(0);
    }

    dir.edgelag("report results/s-shards")
        .run()
        .exits(5)
        .stderr_eq(str![[r#"
warning: the results are partial: 3 of 12 trials
  = note: 9 shards missing or incomplete: 1,2,3,7,8,9,10,11,12 of 12
  = help: run these shards again with --shard I/12, or in a job array with --shard auto/12
  = help: or add their folders to the command

"#]]);

    assert!(!second_point_latency_rows(&dir, "whole/summary.csv").is_empty());
    assert_eq!(
        second_point_latency_rows(&dir, "results/s/summary.csv"),
        second_point_latency_rows(&dir, "whole/summary.csv")
    );
}

/// The variable names and base indices come from each scheduler's manual. Kubernetes and AWS Batch
/// are zero-based, while Slurm and HyperQueue let the user choose.
#[test]
#[ignore = "slow"]
fn auto_shard_uses_scheduler_task_index() {
    let expected = baseline_results(FOUR_POINT_SWEEP);
    for (variable, base_index, shard) in [
        ("SLURM_ARRAY_TASK_ID", 1, "auto"),
        ("SLURM_ARRAY_TASK_ID", 0, "auto"),
        ("JOB_COMPLETION_INDEX", 0, "auto/2"),
        ("AWS_BATCH_JOB_ARRAY_INDEX", 0, "auto/2"),
        ("HQ_TASK_ID", 1, "auto/2"),
    ] {
        let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
        for index in [base_index, base_index + 1] {
            let task = dir.edgelag(&format!("run s.toml --shard {shard} -o shards"));
            task.env("SLURM_ARRAY_TASK_COUNT", "2")
                .env(variable, &index.to_string())
                .run()
                .exits(0);
        }

        assert_eq!(dir.file_names("shards"), ["1-of-2", "2-of-2"], "{variable}");
        dir.edgelag("report shards").run().exits(0);
        assert!(
            dir.results("results/s") == expected,
            "{variable}: the bytes differ"
        );
    }
}

#[test]
fn auto_shard_requires_valid_job_array_variables() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    let task = |shard: &str| dir.edgelag(&format!("run s.toml --shard {shard}"));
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

    // When HyperQueue runs inside a Slurm job, Slurm's task count doesn't apply to HyperQueue's
    // tasks.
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

/// Runs `edgelag report` with shard 2 of 2 missing, checks the warning, and returns stdout.
fn partial_report(dir: &TestDir, format: &str) -> String {
    let output = dir
        .edgelag(&format!("report results/s-shards --format {format}"))
        .run();
    output
        .exits(5)
        .stderr_eq(str![[r#"
warning: the results are partial: 6 of 12 trials
  = note: 1 shard missing or incomplete: 2 of 2
  = help: run these shards again with --shard I/2, or in a job array with --shard auto/2
  = help: or add their folders to the command

"#]])
        .stdout()
}

/// After only shard 1 of 2 runs, every format must report that 6 of 12 trials finished.
#[test]
fn every_format_flags_partial_results() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    dir.edgelag("run s.toml --shard 1/2").run().exits(0);

    let notice = "Partial results: only 6 of 12 trials have finished";
    assert!(partial_report(&dir, "human").contains(&format!("\n\n{notice}\n")));
    assert!(partial_report(&dir, "markdown").contains(&format!("\n\n**{notice}**")));

    let json: serde_json::Value = serde_json::from_str(&partial_report(&dir, "json")).unwrap();
    assert!(json["partial"] == true && json["summary"][0] == notice);
    let junit = partial_report(&dir, "junit");
    assert!(
        junit.contains(r#"errors="1""#) && junit.contains(&format!("message=\"{notice}")),
        "{junit}"
    );

    let page = dir.text("results/s/report.html");
    assert!(page.contains(notice) && !page.contains("interrupted"));
}

/// The huge duration ensures that no trial finishes before the test kills the sweep.
#[test]
fn report_fails_without_finished_trials() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP.replace("10s", "1000000s"));
    let mut sweep = dir.edgelag("run s.toml").spawn();
    crate::edgelag::wait_until("the file", || dir.join("results/s/trials.edgelag").exists());
    sweep.kill().unwrap();
    sweep.wait().unwrap();
    dir.edgelag("report results/s -o merged")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: no trial has finished
  = help: resume the run: edgelag run s.toml --seed 3 --trials 3

"#]]);
}
