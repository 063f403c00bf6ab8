//! Benchmarks each execution mode in simulated operations per second. Run with
//! `cargo bench --bench world`.

use divan::counter::ItemsCount;
use divan::{Bencher, black_box};

use edgelag_model::case::Case;
use edgelag_scenario::{self as scenario, Scenario, Setting};
use edgelag_sim::{Execution, run_trial};

const GLOBAL_KV: &str = include_str!("../scenarios/bench/global-kv.toml");
const QUORUM: &str = include_str!("../scenarios/bench/quorum.toml");
const HITS: &str = include_str!("../scenarios/bench/hits.toml");

const EXECUTION_MODES: [Execution; 2] = [Execution::Sequential, Execution::Partitioned];

fn main() {
    divan::main();
}

fn load(text: &str, settings: &[&str]) -> Scenario {
    let settings: Vec<_> = settings
        .iter()
        .map(|&setting| Setting::new("bench", setting))
        .collect();
    let no_files = |_: &str| Err("there are no files here".to_owned());
    scenario::load("bench", text.as_bytes(), &settings, &no_files).expect("it is checked by tests")
}

/// Estimates how many operations one trial starts.
fn estimate_operations(case: &Case) -> u64 {
    let rate: f64 = case
        .client_groups
        .iter()
        .map(edgelag_model::case::ClientGroup::operations_per_second)
        .sum();
    (rate * case.plan.duration.as_nanos() as f64 / 1e9) as u64
}

/// Benchmarks one single-threaded trial of the scenario's only case.
fn bench_trial(bencher: Bencher, scenario: &Scenario, execution: Execution) {
    let case = &scenario.cases[0];
    let trial = || run_trial(black_box(case), 0, execution, 1, &|_| true);
    bencher
        .counter(ItemsCount::new(estimate_operations(case)))
        .bench_local(trial);
}

/// Benchmarks uncached reads and writes against three replicas.
#[divan::bench(args = EXECUTION_MODES, sample_count = 20, sample_size = 1)]
fn quorum(bencher: Bencher, execution: Execution) {
    bench_trial(bencher, &load(QUORUM, &[]), execution);
}

/// Benchmarks cache hits on a single key at a single location.
#[divan::bench(args = EXECUTION_MODES, sample_count = 20, sample_size = 1)]
fn hits(bencher: Bencher, execution: Execution) {
    bench_trial(bencher, &load(HITS, &[]), execution);
}

/// Benchmarks a scaled-down global scenario: 30 locations for 10 s instead of 300 for 60 s.
#[divan::bench(args = EXECUTION_MODES, sample_count = 10, sample_size = 1)]
fn global_kv(bencher: Bencher, execution: Execution) {
    const EDGES: &str = "locations.edges=[\"AKL\", \"AMS\", \"ARN\", \"ATH\", \"BOM\", \"CDG\", \
                         \"CPT\", \"DEL\", \"DFW\", \"DXB\", \"EWR\", \"EZE\", \"FCO\", \"FRA\", \
                         \"GRU\", \"HKG\", \"IAD\", \"ICN\", \"JNB\", \"KIX\", \"LAX\", \"LHR\", \
                         \"MAD\", \"MEL\", \"NRT\", \"ORD\", \"SCL\", \"SEA\", \"SIN\", \"SYD\"]";
    bench_trial(
        bencher,
        &load(GLOBAL_KV, &[EDGES, "duration=10s"]),
        execution,
    );
}
