//! Runs the fuzz oracles as regression tests, using the seed corpus and a deterministic set of
//! mutations.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use edgelag_fuzz_support::{Input, Mutator, check_load, check_run, for_each_seed, read_corpus};

/// CPU time allowed before a run is canceled.
const RUN_BUDGET: Duration = Duration::from_secs(10);
const HANG_TIMEOUT: Duration = Duration::from_mins(5);

/// Runs the fuzz oracles on `input`. Panics with the input text if an oracle fails or the check
/// hangs.
fn check(input: Input) {
    /// Serializes checks, because the oracles measure process-wide CPU time and memory.
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _guard = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);

    let text = String::from_utf8_lossy(&input.to_bytes()).into_owned();
    let (done_tx, done_rx) = mpsc::channel();
    thread::spawn(move || {
        if let Some(scenario) = check_load(&input, &[]) {
            check_run(&scenario, RUN_BUDGET);
        }
        done_tx.send(())
    });

    match done_rx.recv_timeout(HANG_TIMEOUT) {
        Ok(()) => {}
        Err(RecvTimeoutError::Disconnected) => panic!("this input fails:\n{text}"),
        Err(RecvTimeoutError::Timeout) => panic!("this input hangs:\n{text}"),
    }
}

#[test]
fn inputs_round_trip_through_bytes() {
    for input in read_corpus() {
        assert_eq!(Input::from_bytes(&input.to_bytes()), input);
    }
}

#[test]
#[ignore = "slow"]
fn corpus_passes_oracles() {
    for input in read_corpus() {
        check(input);
    }
}

#[test]
#[ignore = "slow"]
fn mutated_scenarios_pass_oracles() {
    let corpus = read_corpus();
    let mutator = Mutator::new(&corpus);
    for_each_seed(2_000, |rng| check(mutator.generate(rng)));
}
