//! What the targets `scenario` and `trace` do with a scenario.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use edgelag_fuzz_support::{Input, check_load, check_run, peak_memory_kib};
use edgelag_scenario::Scenario;
use edgelag_sim::{Execution, run_trial};

/// A scenario may ask for any amount of work by raising its limits. These take their place.
const LIMITS: [&str; 3] = [
    "limits.cases=30",
    "limits.timers=20000",
    "limits.waiting=20000",
];

/// A trial is canceled when it has reported its progress this often.
const MAX_REPORTS: u32 = 12;

/// Larger trials are only checked. They would take the time of thousands of inputs.
const MAX_OPERATIONS: f64 = 20_000.0;

/// Runs are canceled after this much CPU time.
const RUN_BUDGET: Duration = Duration::from_millis(200);

const MAX_MEMORY_KIB: u64 = 1 << 20;

/// Loads a scenario and runs it briefly. Panics if an oracle fails.
pub fn check_and_run(input: &Input) {
    let Some(scenario) = check_load(input, &LIMITS) else {
        return;
    };
    check_run(&scenario, RUN_BUDGET);
    check_executions_agree(&scenario);

    // libFuzzer reads the peak only once per second, and the next `check_load` resets it.
    let memory_kib = peak_memory_kib();
    assert!(
        memory_kib <= MAX_MEMORY_KIB,
        "the run took {memory_kib} KiB"
    );
}

/// If both executions finish the first trial, their results must be equal.
fn check_executions_agree(scenario: &Scenario) {
    let case = &scenario.cases[0];
    if case.simulated_operations() > MAX_OPERATIONS {
        return;
    }

    let run = |execution| {
        let reports = AtomicU32::new(0);
        let on_progress = |_| reports.fetch_add(1, Ordering::Relaxed) < MAX_REPORTS;
        run_trial(case, 0, execution, 1, &on_progress)
    };
    if let Ok(mut partitioned) = run(Execution::Partitioned)
        && let Ok(sequential) = run(Execution::Sequential)
    {
        // Reads that are computed at once have fewer events.
        partitioned.events = sequential.events;
        assert!(
            partitioned.to_bytes() == sequential.to_bytes(),
            "the executions differ"
        );
    }
}
