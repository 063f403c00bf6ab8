//! A simulated disk on which one step fails.

use std::cell::RefCell;
use std::io::{Error, Result};
use std::sync::{Arc, Mutex};

use super::Step;

/// The planned failure and the steps so far.
#[derive(Debug, Default)]
struct Plan {
    /// The number of the failing step, from 0.
    failing_step: Option<usize>,
    error: Option<rustix::io::Errno>,
    /// Half of the bytes are written before the failure.
    is_short: bool,
    steps: Vec<Step>,
}

/// The disk of a thread. It applies to all folders that the thread opens and to their files,
/// whichever thread uses them.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultInjector(Arc<Mutex<Plan>>);

thread_local! {
    static DISK: RefCell<FaultInjector> = RefCell::default();
}

impl FaultInjector {
    pub(in crate::folder) fn of_this_thread() -> FaultInjector {
        DISK.with_borrow(FaultInjector::clone)
    }

    /// Installs a disk for this thread on which the given step fails; a write fails after half of
    /// its bytes if `is_short`.
    pub(crate) fn fail_at(step: usize, error: rustix::io::Errno, is_short: bool) -> FaultInjector {
        let plan = Plan {
            failing_step: Some(step),
            error: Some(error),
            is_short,
            steps: Vec::new(),
        };
        let disk = FaultInjector(Arc::new(Mutex::new(plan)));
        DISK.set(disk.clone());
        disk
    }

    /// All steps so far.
    pub(crate) fn steps(&self) -> Vec<Step> {
        self.0.lock().unwrap().steps.clone()
    }

    pub(in crate::folder) fn step(&self, step: Step) -> Result<()> {
        let mut plan = self.0.lock().unwrap();
        let at = plan.steps.len();
        plan.steps.push(step);
        match plan.error.filter(|_| plan.failing_step == Some(at)) {
            Some(error) => Err(Error::from(error)),
            None => Ok(()),
        }
    }

    pub(in crate::folder) fn bytes_to_write(&self, bytes: usize) -> Result<usize> {
        let is_half = {
            let plan = self.0.lock().unwrap();
            plan.is_short && plan.failing_step == Some(plan.steps.len()) && bytes > 1
        };
        if is_half {
            let mut plan = self.0.lock().unwrap();
            plan.steps.push(Step::Write);
            plan.failing_step = plan.failing_step.map(|at| at + 1);
            plan.is_short = false;
            Ok(bytes / 2)
        } else {
            self.step(Step::Write).map(|()| bytes)
        }
    }
}
