//! The execution and the number of threads of a run.

use std::io;
use std::num::NonZero;

use edgelag_base::parallel::Pool;
use edgelag_experiment::TrialPlan;
use edgelag_scenario::Scenario;

use crate::args::ExecutionArgs;
use crate::failure::CliError;

/// All cases with the requested execution.
pub fn plan<'a>(args: &ExecutionArgs, scenario: &'a Scenario) -> TrialPlan<'a> {
    TrialPlan {
        cases: &scenario.cases,
        execution: args.execution.unwrap_or_default(),
    }
}

/// The requested number of threads, by default the number of cores.
pub fn threads(args: &ExecutionArgs) -> usize {
    args.threads.map_or_else(cores, usize::from)
}

/// Does work that shares `threads` threads.
///
/// # Errors
/// The OS fails to start the threads.
pub fn with_thread_pool<R: Send>(
    threads: usize,
    work: impl FnOnce() -> R + Send,
) -> Result<R, CliError> {
    Ok(thread_pool(threads)?.install(work))
}

pub(crate) fn thread_pool(threads: usize) -> Result<Pool, CliError> {
    Pool::new(threads).map_err(|error| CliError::io("starting threads", &io::Error::other(error)))
}

/// The number of cores that this process may use; 1 if the system does not say.
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}
