//! A fault injector that records file system operations and fails a chosen one.

use std::cell::RefCell;
use std::io::{Error, Result};
use std::sync::{Arc, Mutex, MutexGuard};

use rustix::io::Errno;

use super::Step;

/// A fault to inject into a single file system operation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskFailure {
    /// The zero-based index of the operation to fail.
    pub(crate) step: usize,
    pub(crate) error: Errno,
    /// Whether a failing write first writes half its bytes, simulating a torn write.
    pub(crate) writes_half: bool,
}

#[derive(Debug, Default)]
struct DiskState {
    failure: Option<DiskFailure>,
    /// Every operation attempted so far.
    steps: Vec<Step>,
}

/// A per-thread fault injector. Each `Directory` and its files keep the injector from the thread
/// that opened the directory, so faults still fire on other threads.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultInjector(Arc<Mutex<DiskState>>);

thread_local! {
    static INJECTOR: RefCell<FaultInjector> = RefCell::default();
}

impl FaultInjector {
    /// Installs a fresh injector for the current thread. Every operation succeeds except the one
    /// that `failure` selects.
    pub(crate) fn install(failure: Option<DiskFailure>) -> FaultInjector {
        let injector = FaultInjector::default();
        injector.state().failure = failure;
        INJECTOR.set(injector.clone());
        injector
    }

    pub(in crate::results_dir) fn for_this_thread() -> FaultInjector {
        INJECTOR.with_borrow(FaultInjector::clone)
    }

    /// Returns every operation attempted so far, including the failed one.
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

    /// Delays a torn write's error by one step, so that the current write is partial and the next
    /// one fails. Returns `false` if no torn write is due.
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
