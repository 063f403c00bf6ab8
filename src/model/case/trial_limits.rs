//! Stops runaway trials by limiting resource use that can't be predicted up front.

use super::Case;

/// The fixed part of a trial's default timer budget. This many timer firings take about one second
/// of wall-clock time.
const BASE_TIMERS: f64 = 1e7;
/// The default timer budget per operation, enough to retry every write's hinted handoff every 10 s
/// for a day.
const TIMERS_PER_OPERATION: f64 = 1e4;
/// Caps the default timer budget. Equals the default operation limit for a whole run.
const MAX_DEFAULT_TIMERS: f64 = 2e10;

/// Per-trial resource limits. A trial that exceeds one is aborted.
#[derive(Clone, Copy, Debug)]
pub struct TrialLimits {
    /// The maximum number of requests queued for servers at once.
    pub waiting: u64,
    /// The maximum number of closed-loop operations, which is this trial's portion of the run-wide
    /// limit.
    pub operations: u64,
    /// The maximum number of repeating timer firings, if the scenario overrides the default.
    pub timers: Option<u64>,
}

impl Case {
    /// Returns the maximum number of repeating timer firings per trial.
    pub fn max_timers(&self) -> u64 {
        if let Some(timers) = self.plan.limits.timers {
            return timers;
        }

        let operations = self.simulated_operations() + self.max_closed_loop_operations();
        let timers = BASE_TIMERS + TIMERS_PER_OPERATION * operations;
        timers.min(MAX_DEFAULT_TIMERS) as u64
    }

    /// Returns the expected closed-loop operations per trial, assuming zero latency.
    fn max_closed_loop_operations(&self) -> f64 {
        let mut per_second = 0.0;
        for stream in self
            .client_groups
            .iter()
            .flat_map(|clients| &clients.streams)
        {
            if stream.is_closed_loop() {
                per_second += stream.per_second;
            }
        }
        per_second * self.simulated_span().as_secs_f64()
    }
}
