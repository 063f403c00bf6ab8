//! Every kind of run can be interrupted, resumed and split into shards.

use std::time::{Duration, Instant};

use indoc::formatdoc;

use edgelag_test_support::fixtures::workloads::WORKLOAD;
use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{Folder, Ran, interrupted, signal, until};

const RESUME: &str = "rerun the command to resume";

/// The expected bytes are those of the same command without shards.
#[test]
#[ignore = "slow"]
fn shards_of_every_kind_of_run_give_its_results() {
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
        let folder = Folder::with_small()
            .file("other.toml", &cached)
            .file("app.toml", WORKLOAD)
            .file(
                "store.toml",
                "replicas = ['FRA', 'LHR', 'NRT']\nreplication = 'quorum'",
            );
        let run = format!("run {arguments} --duration 10s");
        let whole = folder.edgelag(&format!("{run} -o whole")).run();
        for shard in 1..=2 {
            let command = format!("{run} --shard {shard}/2 -o shards/{shard}");
            folder.edgelag(&command).run().exits(0);
        }

        // The shards contain all that they need.
        for name in ["other.toml", "store.toml"] {
            std::fs::remove_file(folder.at(name)).unwrap();
        }
        folder
            .edgelag("report shards -o merged")
            .run()
            .exits(whole.code());
        assert!(
            folder.results("merged") == folder.results("whole"),
            "{arguments}"
        );
    }
}

#[test]
fn saved_trials_are_only_discarded_with_force() {
    let folder = Folder::with_small();
    let long =
        || folder.edgelag("run small.toml -o out --trials 4000 --duration 1000s --threads 1");
    interrupted(long, "-INT", RESUME).exits(130);

    let short = folder
        .edgelag("run small.toml -o out")
        .run()
        .exits(2)
        .stderr();
    assert!(short.contains("--force"), "{short}");
    assert!(short.contains("--duration 1000s"), "{short}");

    let resumed = interrupted(long, "-INT", RESUME).exits(130).stderr();
    assert!(resumed.contains("resuming: "), "{resumed}");

    folder
        .edgelag("run small.toml -o out --force")
        .run()
        .exits(0);
}

/// The results of 1,000 cases take many seconds. The signal arrives when the last trial is saved.
#[test]
#[ignore = "slow"]
fn a_signal_stops_the_work_after_the_trials_within_a_second() {
    let folder = Folder::with_small();
    let run = "run small.toml --trials 1 --duration 2s --set warmup=0s --threads 1 \
               --vary seed={from=1,to=1000,steps=1000}";
    folder
        .edgelag(&format!("{run} -o out --shard 1/1"))
        .run()
        .exits(0);

    let child = folder.edgelag("report out -o merged").start();
    until("the lock", || folder.at("merged/.edgelag.lock").exists());
    std::thread::sleep(Duration::from_millis(500));
    assert_stops(child);
    assert!(folder.names("merged").is_empty());

    let all_trials = folder.bytes("out/trials.edgelag").len() as u64;
    let child = folder.edgelag(&format!("{run} -o whole")).start();
    until("the last trial", || {
        // The header of a shard is a few bytes longer.
        let journal = std::fs::metadata(folder.at("whole/trials.edgelag"));
        journal.is_ok_and(|journal| journal.len() + 8 >= all_trials)
    });
    std::thread::sleep(Duration::from_millis(500));
    let message = assert_stops(child).stderr();
    assert!(message.contains("1000 of 1000 trials saved"), "{message}");
    assert_eq!(folder.names("whole"), ["trials.edgelag"]);
}

#[track_caller]
#[expect(clippy::disallowed_methods, reason = "the promise is about real time")]
fn assert_stops(child: std::process::Child) -> Ran {
    signal(child.id(), "-TERM");
    let signaled = Instant::now();
    let ran = Ran::new(child).exits(143);
    assert!(signaled.elapsed() < Duration::from_secs(1));
    ran
}
