//! A simulated disk on which one step fails.

use std::cell::RefCell;
use std::io::{Error, Result};
use std::sync::{Arc, Mutex, MutexGuard};

use rustix::io::Errno;

use super::Step;

/// The failure of one step.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskFailure {
    /// The number of the step, from 0.
    pub(crate) step: usize,
    pub(crate) error: Errno,
    /// If the step is a write: whether half of its bytes are written before the failure.
    pub(crate) writes_half: bool,
}

#[derive(Debug, Default)]
struct DiskState {
    failure: Option<DiskFailure>,
    /// All steps so far.
    steps: Vec<Step>,
}

/// The disk of a thread. It applies to all folders that the thread opens and to their files,
/// whichever thread uses them.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultInjector(Arc<Mutex<DiskState>>);

thread_local! {
    static INJECTOR: RefCell<FaultInjector> = RefCell::default();
}

impl FaultInjector {
    /// Gives this thread a new disk, on which nothing fails except the given step.
    pub(crate) fn install(failure: Option<DiskFailure>) -> FaultInjector {
        let injector = FaultInjector::default();
        injector.state().failure = failure;
        INJECTOR.set(injector.clone());
        injector
    }

    pub(in crate::results_dir) fn for_this_thread() -> FaultInjector {
        INJECTOR.with_borrow(FaultInjector::clone)
    }

    /// All steps so far, also the one that failed.
    pub(crate) fn steps(&self) -> Vec<Step> {
        self.state().steps.clone()
    }

    pub(in crate::results_dir) fn step(&self, step: Step) -> Result<()> {
        let mut state = self.state();
        let index = state.steps.len();
        state.steps.push(step);

        match state.failure {
            Some(failure) if failure.step == index => Err(Error::from(failure.error)),
            _ => Ok(()),
        }
    }

    pub(in crate::results_dir) fn bytes_to_write(&self, bytes: usize) -> Result<usize> {
        let is_short_write = bytes > 1 && self.postpone_failure();
        self.step(Step::Write)?;
        Ok(if is_short_write { bytes / 2 } else { bytes })
    }

    /// If the next step is to fail after half of its bytes, moves the failure to the step after it,
    /// which writes the rest. Returns whether it has done so.
    fn postpone_failure(&self) -> bool {
        let mut state = self.state();
        let next_step = state.steps.len();

        match &mut state.failure {
            Some(failure) if failure.writes_half && failure.step == next_step => {
                failure.step += 1;
                failure.writes_half = false;
                true
            }
            _ => false,
        }
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().unwrap()
    }
}
