//! Tests interrupting, resuming, and sharding runs.

use std::time::{Duration, Instant};

use indoc::formatdoc;

use edgelag_test_support::fixtures::workloads::WORKLOAD;
use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{CommandOutput, TestDir, run_and_interrupt, signal, wait_until};

const RESUME_HINT: &str = "rerun the command to resume";

/// For every kind of run, the merged results must be byte-identical to the unsharded results.
#[test]
#[ignore = "slow"]
fn merged_shards_match_unsharded_run() {
    let cached = formatdoc! {r#"
        {SMALL}
        [namespace.kv.cache.upper]
        at = ["FRA"]
        ttl = "9s"
    "#};

    for arguments in [
        "small.toml",
        "small.toml other.toml",
        "app.toml --on etcd,store.toml --regions FRA,IAD,SIN --vary keys=5,9",
        "other.toml --vary upper.ttl=1ms,9s,20s --minimize stale_rate --trials 8",
    ] {
        let dir = TestDir::with_small()
            .file("other.toml", &cached)
            .file("app.toml", WORKLOAD)
            .file(
                "store.toml",
                "replicas = ['FRA', 'LHR', 'NRT']\nreplication = 'quorum'",
            );
        let run = format!("run {arguments} --duration 10s");
        let unsharded_run = dir.edgelag(&format!("{run} -o whole")).run();
        for shard in 1..=2 {
            let command = format!("{run} --shard {shard}/2 -o shards/{shard}");
            dir.edgelag(&command).run().exits(0);
        }

        // Shards are self-contained, so merging must work without these inputs.
        for name in ["other.toml", "store.toml"] {
            std::fs::remove_file(dir.join(name)).unwrap();
        }
        dir.edgelag("report shards -o merged")
            .run()
            .exits(unsharded_run.code());
        assert!(dir.results("merged") == dir.results("whole"), "{arguments}");
    }
}

#[test]
fn saved_trials_are_only_discarded_with_force() {
    let dir = TestDir::with_small();
    let long = || dir.edgelag("run small.toml -o out --trials 4000 --duration 1000s --threads 1");
    run_and_interrupt(long, "-INT", RESUME_HINT).exits(130);

    let short = dir.edgelag("run small.toml -o out").run().exits(2).stderr();
    assert!(short.contains("--force"), "{short}");
    assert!(short.contains("--duration 1000s"), "{short}");

    let resumed = run_and_interrupt(long, "-INT", RESUME_HINT)
        .exits(130)
        .stderr();
    assert!(resumed.contains("resuming: "), "{resumed}");

    dir.edgelag("run small.toml -o out --force").run().exits(0);
}

/// A signal must stop the run promptly even after the last trial is saved. With 1,000 cases,
/// building the results takes many seconds, so the signal lands in that phase.
#[test]
#[ignore = "slow"]
fn signal_stops_postprocessing_within_one_second() {
    let dir = TestDir::with_small();
    let run = "run small.toml --trials 1 --duration 2s --set warmup=0s --threads 1 \
               --vary seed={from=1,to=1000,steps=1000}";
    dir.edgelag(&format!("{run} -o out --shard 1/1"))
        .run()
        .exits(0);

    let child = dir.edgelag("report out -o merged").spawn();
    wait_until("the lock", || dir.join("merged/.edgelag.lock").exists());
    std::thread::sleep(Duration::from_millis(500));
    assert_stops(child);
    assert!(dir.file_names("merged").is_empty());

    let full_journal_len = dir.bytes("out/trials.edgelag").len() as u64;
    let child = dir.edgelag(&format!("{run} -o whole")).spawn();
    wait_until("the last trial", || {
        // `full_journal_len` comes from a sharded run, whose journal header is a few bytes longer.
        let journal = std::fs::metadata(dir.join("whole/trials.edgelag"));
        journal.is_ok_and(|journal| journal.len() + 8 >= full_journal_len)
    });
    std::thread::sleep(Duration::from_millis(500));
    let message = assert_stops(child).stderr();
    assert!(message.contains("1000 of 1000 trials saved"), "{message}");
    assert_eq!(dir.file_names("whole"), ["trials.edgelag"]);
}

#[track_caller]
#[expect(clippy::disallowed_methods, reason = "the promise is about real time")]
fn assert_stops(child: std::process::Child) -> CommandOutput {
    signal(child.id(), "-TERM");
    let signaled = Instant::now();
    let ran = CommandOutput::new(child).exits(143);
    assert!(signaled.elapsed() < Duration::from_secs(1));
    ran
}
