//! What the targets `scenario` and `trace` do with a scenario.

use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_scenario::Setting;
use edgelag_world::{Execution, run_trial};

/// A scenario may ask for any amount of work by raising its limits. These take their place.
const LIMITS: [&str; 3] = [
    "limits.cases=30",
    "limits.timers=20000",
    "limits.waiting=20000",
];

/// A trial is cancelled when it has reported its progress this often.
const MAX_REPORTS: u32 = 12;

/// Larger trials are only checked. They would take the time of thousands of inputs.
const MAX_OPERATIONS: f64 = 20_000.0;

/// Loads and checks a scenario, and runs its first trial for a short time. Every file that it names
/// has the content `file`.
///
/// # Panics
/// If both executions finish the trial, with different results.
pub fn check_and_run(text: &[u8], file: &[u8]) {
    let settings = LIMITS.map(Setting::from_set);
    let files = |_: &str| Ok(file.to_vec().into());
    let scenario = match edgelag_scenario::load("fuzz.toml", text, &settings, &files) {
        Ok(scenario) => scenario,
        Err(error) => {
            // Rendering cuts the text at the positions of the errors.
            error.to_string();
            return;
        }
    };
    scenario.warnings();

    let case = &scenario.cases[0];
    if case.simulated_operations() > MAX_OPERATIONS {
        return;
    }

    let run = |execution| {
        let reports = AtomicU32::new(0);
        let on_progress = |_| reports.fetch_add(1, Ordering::Relaxed) < MAX_REPORTS;
        run_trial(case, 0, execution, 1, &on_progress)
    };
    if let Ok(mut direct) = run(Execution::Direct)
        && let Ok(general) = run(Execution::General)
    {
        // Reads that are computed at once have fewer events.
        direct.events = general.events;
        assert!(
            direct.to_bytes() == general.to_bytes(),
            "the executions differ"
        );
    }
}
