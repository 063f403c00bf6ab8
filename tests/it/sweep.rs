//! Tests for sweep checkpointing. Results must be byte-identical after interruption, corruption, or
//! sharding and merging.

mod content;
mod damage;
mod shards;
mod slurm;

use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;

use crate::edgelag::{CommandOutput, Edgelag, TestDir, wait_until};

/// Runs a sweep without interruption and returns each result file's name and contents.
#[track_caller]
pub(crate) fn baseline_results(text: &str) -> Vec<(String, Vec<u8>)> {
    let dir = TestDir::empty().file("s.toml", text);
    let code = dir.edgelag("run s.toml").run().code();
    std::assert_matches!(code, 0 | 1 | 3);
    dir.results("results/s")
}

fn journal_size(dir: &TestDir) -> u64 {
    let journal = std::fs::metadata(dir.join("results/s/trials.edgelag"));
    journal.map_or(0, |file| file.len())
}

/// Starts and SIGKILLs `command` six times, then runs it to completion. Before each kill, the
/// journal grows by a random amount of up to about `max_bytes`.
#[track_caller]
pub(crate) fn finish_after_kills(dir: &TestDir, command: impl Fn() -> Edgelag, max_bytes: u64) {
    let mut rng = RngStream::for_trial(20, 0).rng();
    let mut resume_count = 0;
    for _ in 0..6 {
        let kill_at_size = journal_size(dir) + rng.random_range(0..max_bytes);
        let mut child = command().spawn();
        wait_until("further trials", || {
            journal_size(dir) > kill_at_size || child.try_wait().unwrap().is_some()
        });
        child.kill().unwrap();
        resume_count += u32::from(CommandOutput::new(child).stderr().starts_with("resuming: "));
    }

    assert!(resume_count > 0, "each time all was run anew");
    command().run().exits(0);
}

/// A sweep that is repeatedly killed and resumed must produce byte-identical results. The full
/// journal holds 48 trials of about 3 kB each, enough to outlast all six kills.
#[test]
fn interrupted_sweep_gives_same_results() {
    let text = FOUR_POINT_SWEEP
        .replace("trials = 3", "trials = 12")
        .replace("10s", "1min");
    let expected = baseline_results(&text);
    let dir = TestDir::empty().file("s.toml", text);
    finish_after_kills(&dir, || dir.edgelag("run s.toml"), 20_000);
    assert!(dir.results("results/s") == expected, "the bytes differ");
}

#[test]
fn sweep_has_column_per_axis() {
    let dir = TestDir::empty().file("s.toml", FOUR_POINT_SWEEP);
    dir.edgelag("run s.toml -o sweep").run().exits(0);
    let names = dir.file_names("sweep");
    assert!(
        names.contains(&"summary.csv".to_owned()) && !names.contains(&"trials.edgelag".to_owned())
    );

    let table = dir.text("sweep/summary.csv");
    let header = table.lines().next().unwrap();
    let axes = ",phase,any_of,namespace.kv.replication.quorum.w,client.users.arrivals.poisson";
    assert!(header.ends_with(axes), "{header}");

    let start = "s,w=2 poisson=10/s,kv,*,read,stale_rate,rate,";
    let row = table.lines().find(|row| row.starts_with(start)).unwrap();
    assert!(row.ends_with(",*,,2,10"), "{row}");
}
