//! Turns the execution flags into a trial plan and a thread pool.

use std::io;
use std::num::NonZero;

use edgelag_base::parallel::Pool;
use edgelag_experiment::ExperimentPlan;
use edgelag_scenario::Scenario;

use crate::args::ExecutionArgs;
use crate::failure::CliError;

/// Builds a trial plan that runs every case in the requested execution mode.
pub fn plan<'a>(args: &ExecutionArgs, scenario: &'a Scenario) -> ExperimentPlan<'a> {
    ExperimentPlan {
        cases: &scenario.cases,
        execution: args.execution.unwrap_or_default(),
    }
}

/// Returns the requested thread count, which defaults to the core count.
pub fn threads(args: &ExecutionArgs) -> usize {
    args.threads.map_or_else(cores, usize::from)
}

/// Runs `work` in a new pool of `threads` threads.
///
/// # Errors
/// Fails if the OS can't spawn the threads.
pub fn with_thread_pool<R: Send>(
    threads: usize,
    work: impl FnOnce() -> R + Send,
) -> Result<R, CliError> {
    Ok(thread_pool(threads)?.install(work))
}

pub(crate) fn thread_pool(threads: usize) -> Result<Pool, CliError> {
    Pool::new(threads).map_err(|error| CliError::io("starting threads", &io::Error::other(error)))
}

/// Returns the number of cores available to this process, or 1 if it can't be determined.
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}
