//! Turns a run's progress into whole percents, so that the page hears at most a hundred times.

use std::sync::atomic::{AtomicU8, Ordering};

pub(super) struct Progress<'a> {
    percent: AtomicU8,
    on_percent: &'a (dyn Fn() + Sync),
}

impl<'a> Progress<'a> {
    pub(super) fn new(on_percent: &'a (dyn Fn() + Sync)) -> Progress<'a> {
        Progress {
            percent: AtomicU8::new(0),
            on_percent,
        }
    }

    /// Reports each percent up to `fraction`, from 0 to 1, that hasn't been reported yet.
    pub(super) fn advance_to(&self, fraction: f64) {
        let percent = (100.0 * fraction) as u8;
        for _ in self.percent.fetch_max(percent, Ordering::Relaxed)..percent {
            (self.on_percent)();
        }
    }
}
