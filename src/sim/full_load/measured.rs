//! The requests that a pass has measured at one resource, bin by bin, with their noise.

use std::ops::Range;

use crate::full_load::queue::Queue;
use crate::trial::demand::{ByKind, KINDS, Requests};

/// An estimate of the full traffic in each bin of the grid.
#[derive(Clone, Debug)]
pub(super) struct Measured {
    bins: Vec<MeasuredBin>,
}

#[derive(Clone, Copy, Debug, Default)]
struct MeasuredBin {
    requests: ByKind<f64>,
    variances: ByKind<f64>,
}

/// How often counted requests are added.
#[derive(Clone, Copy, Debug)]
pub(super) struct Factor {
    pub(super) on_amounts: f64,
    pub(super) on_variances: f64,
}

impl Factor {
    pub(super) fn new(factor: f64) -> Factor {
        Factor {
            on_amounts: factor,
            on_variances: factor * factor,
        }
    }
}

/// Seconds of work, and the variance of that estimate.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Work {
    pub(super) seconds: f64,
    pub(super) variance: f64,
}

impl Measured {
    /// No requests in this many bins.
    pub(super) fn new(bins: usize) -> Measured {
        Measured {
            bins: vec![MeasuredBin::default(); bins],
        }
    }

    pub(super) fn add(&mut self, requests: &Requests, factor: Factor) {
        for (position, counts) in &requests.bins {
            let bin = &mut self.bins[*position];
            for kind in 0..KINDS {
                bin.requests[kind] += counts.amounts[kind] as f64 * factor.on_amounts;
                bin.variances[kind] += counts.squares[kind] as f64 * factor.on_variances;
            }
        }
    }

    /// Drops the requests of one kind.
    pub(super) fn forget(&mut self, kind: usize) {
        for bin in &mut self.bins {
            bin.requests[kind] = 0.0;
            bin.variances[kind] = 0.0;
        }
    }

    /// The requests in some bins.
    pub(super) fn requests(&self, bins: Range<usize>) -> ByKind<f64> {
        let bins = &self.bins[bins];
        std::array::from_fn(|kind| bins.iter().map(|bin| bin.requests[kind]).sum())
    }

    /// The work that the requests in some bins bring to a queue.
    pub(super) fn work(&self, bins: Range<usize>, queue: &Queue) -> Work {
        let mut work = Work::default();
        for bin in &self.bins[bins] {
            for (kind, mean) in queue.means.iter().enumerate() {
                work.seconds += bin.requests[kind] * mean;
                work.variance += bin.variances[kind] * mean * mean;
            }
        }
        work
    }
}
