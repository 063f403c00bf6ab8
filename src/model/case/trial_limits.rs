//! Limits on what only shows while a trial runs. A trial that exceeds one is stopped.

use super::Case;

/// By default, timers may fire this often in any trial, which takes about a second.
const BASE_TIMERS: f64 = 1e7;
/// By default, they may also fire this often for each operation. That is enough to retry the hint
/// of every write each 10 s for a day.
const TIMERS_PER_OPERATION: f64 = 1e4;
/// The default is at most that of the operations of a whole run.
const MAX_DEFAULT_TIMERS: f64 = 2e10;

/// The limits of each trial of a case.
#[derive(Clone, Copy, Debug)]
pub struct TrialLimits {
    /// Maximum number of requests that wait for servers at once.
    pub waiting: u64,
    /// Maximum number of operations of closed loops: a trial's share of the limit of the run.
    pub operations: u64,
    /// Maximum number of times that repeating timers fire, if the scenario sets it.
    pub timers: Option<u64>,
}

impl Case {
    /// How often the repeating timers of a trial may fire.
    pub fn max_timers(&self) -> u64 {
        if let Some(timers) = self.limits.timers {
            return timers;
        }

        let operations = self.simulated_operations() + self.max_closed_loop_operations();
        let timers = BASE_TIMERS + TIMERS_PER_OPERATION * operations;
        timers.min(MAX_DEFAULT_TIMERS) as u64
    }

    /// The expected operations of closed loops in a trial, if answers took no time.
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
