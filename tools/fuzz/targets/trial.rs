//! The harness shared by the `scenario` and `trace` fuzz targets.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use edgelag_fuzz_support::{Input, check_load, check_run, peak_memory_kib};
use edgelag_scenario::Scenario;
use edgelag_sim::{Execution, run_trial};

/// Overrides for the scenario's own limits, which an input could otherwise raise to demand
/// unbounded work.
const LIMITS: [&str; 3] = [
    "limits.cases=30",
    "limits.timers=20000",
    "limits.waiting=20000",
];

/// The number of progress reports allowed before a trial is canceled.
const MAX_REPORTS: u32 = 12;

/// `check_executions_agree` skips trials that exceed this operation count. Checking one large trial
/// would take as long as fuzzing thousands of other inputs.
const MAX_OPERATIONS: f64 = 20_000.0;

/// CPU time allowed before a run is canceled.
const RUN_BUDGET: Duration = Duration::from_millis(200);

const MAX_MEMORY_KIB: u64 = 1 << 20;

/// Loads `input` and simulates it briefly, panicking if any fuzz oracle fails.
pub fn check_and_run(input: &Input) {
    let Some(scenario) = check_load(input, &LIMITS) else {
        return;
    };
    check_run(&scenario, RUN_BUDGET);
    check_executions_agree(&scenario);

    // Check peak memory here. libFuzzer polls it only once a second and could miss a spike before
    // the next `check_load` resets it.
    let memory_kib = peak_memory_kib();
    assert!(
        memory_kib <= MAX_MEMORY_KIB,
        "the run took {memory_kib} KiB"
    );
}

/// Asserts that partitioned and sequential execution give identical results for the first trial,
/// provided both finish.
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
        // Ignore event counts, since partitioned execution computes some reads inline with fewer
        // events.
        partitioned.events = sequential.events;
        assert!(
            partitioned.to_bytes() == sequential.to_bytes(),
            "the executions differ"
        );
    }
}
