//! Benchmarks the simulation of isolated writes, which run with no other traffic to estimate time
//! to visibility. Run with `cargo bench --bench pbs`.

use divan::counter::ItemsCount;
use divan::{Bencher, black_box};

use edgelag_scenario as scenario;
use edgelag_scenario::Setting;
use edgelag_sim::{Execution, run_trial};

const EXPONENTIAL: &str = include_str!("../scenarios/bench/pbs.toml");
const LNKD_SSD: &str = include_str!("../scenarios/bench/pbs-lnkd-ssd.toml");
/// Isolated writes per trial.
const WRITES: u32 = 200_000;

fn main() {
    divan::main();
}

/// Benchmarks one trial of the scenario in `text` with quorum sizes `r` and `w`.
fn bench_trial(bencher: Bencher, text: &str, [r, w]: [u16; 2]) {
    let settings = [
        format!("namespace.pbs.visibility.isolated_writes={WRITES}"),
        format!("namespace.pbs.replication.quorum.r={r}"),
        format!("namespace.pbs.replication.quorum.w={w}"),
    ];
    let settings = settings.map(|setting| Setting::new("bench", setting));

    let no_files = |_: &str| Err("there are no files here".to_owned());
    let scenario = scenario::load("bench", text.as_bytes(), &settings, &no_files)
        .expect("it is checked by tests");

    let trial = || {
        run_trial(
            black_box(&scenario.cases[0]),
            0,
            Execution::Partitioned,
            1,
            &|_| true,
        )
    };
    bencher.counter(ItemsCount::new(WRITES)).bench(trial);
}

#[divan::bench(args = [[1, 1], [2, 1], [1, 2]])]
fn exponential(bencher: Bencher, r_w: [u16; 2]) {
    bench_trial(bencher, EXPONENTIAL, r_w);
}

#[divan::bench(args = [[1, 1], [2, 1], [1, 2]])]
fn lnkd_ssd(bencher: Bencher, r_w: [u16; 2]) {
    bench_trial(bencher, LNKD_SSD, r_w);
}
