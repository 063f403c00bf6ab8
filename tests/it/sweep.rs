//! Sweeps store their trials. After interruptions, damage, sharding and merging they give the same
//! bytes.

mod content;
mod damage;
mod shards;
mod slurm;

use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_test_support::fixtures::workloads::FOUR;

use crate::edgelag::{Edgelag, Folder, Ran, until};

/// Names and bytes of a sweep's results.
#[track_caller]
pub(crate) fn undisturbed(text: &str) -> Vec<(String, Vec<u8>)> {
    let folder = Folder::empty().file("s.toml", text);
    let code = folder.edgelag("run s.toml").run().code();
    assert!(matches!(code, 0 | 1 | 3), "{code}");
    folder.results("results/s")
}

fn saved_bytes(folder: &Folder) -> u64 {
    let journal = std::fs::metadata(folder.at("results/s/trials.edgelag"));
    journal.map_or(0, |file| file.len())
}

/// Ends a command by SIGKILL six times, each time after it has saved up to this number of further
/// bytes. Then it finishes.
#[track_caller]
pub(crate) fn finish_after_kills(folder: &Folder, command: impl Fn() -> Edgelag, bytes: u64) {
    let mut rng = RngStream::for_trial(20, 0).rng();
    let mut resumed = 0;
    for _ in 0..6 {
        let enough = saved_bytes(folder) + rng.random_range(0..bytes);
        let mut child = command().start();
        until("further trials", || {
            saved_bytes(folder) > enough || child.try_wait().unwrap().is_some()
        });
        child.kill().unwrap();
        resumed += u32::from(Ran::new(child).stderr().starts_with("resuming: "));
    }

    assert!(resumed > 0, "each time all was run anew");
    command().run().exits(0);
}

/// 48 trials of about 3 kB.
#[test]
fn an_interrupted_sweep_gives_the_same_results() {
    let text = FOUR
        .replace("trials = 3", "trials = 12")
        .replace("10s", "1min");
    let expected = undisturbed(&text);
    let folder = Folder::empty().file("s.toml", text);
    finish_after_kills(&folder, || folder.edgelag("run s.toml"), 20_000);
    assert!(folder.results("results/s") == expected, "the bytes differ");
}

#[test]
fn a_sweep_has_a_column_for_each_axis() {
    let folder = Folder::empty().file("s.toml", FOUR);
    folder.edgelag("run s.toml -o sweep").run().exits(0);
    let names = folder.names("sweep");
    assert!(
        names.contains(&"summary.csv".to_owned()) && !names.contains(&"trials.edgelag".to_owned())
    );

    let table = folder.text("sweep/summary.csv");
    let header = table.lines().next().unwrap();
    let axes = ",phase,namespace.kv.replication.quorum.w,client.users.arrivals.poisson";
    assert!(header.ends_with(axes), "{header}");

    let start = "s,w=2 poisson=10/s,kv,*,read,stale_rate,rate,";
    let row = table.lines().find(|row| row.starts_with(start)).unwrap();
    assert!(row.ends_with(",*,2,10"), "{row}");
}
