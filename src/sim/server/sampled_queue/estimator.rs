//! Estimates a queue's current load from sampled requests.
//!
//! A short moving average is noisy, and a long one misses a sudden shift such as a failover. The
//! estimator uses change-point detection instead: its window grows while the load looks constant
//! and is truncated when the load changes. The algorithm is ADWIN (Bifet and Gavaldà, "Learning
//! from time-changing data with adaptive windowing," SDM 2007), with a test for Poisson rates.

use std::ops::AddAssign;

/// The number of requests between change-point tests.
const BUCKET_REQUESTS: u64 = 16;

/// The number of buckets of each size that the exponential histogram retains. Once a size has two
/// extra buckets, its two oldest merge.
const BUCKETS_PER_SIZE: usize = 4;

/// The z-score above which a load change is significant. The false positive rate is one in a few
/// million tests.
const CRITICAL_Z_SCORE: f64 = 5.0;

/// Running sums for estimating the load over an interval.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Totals {
    requests: u64,
    /// The interval length in seconds, scaled by the known traffic multiplier.
    exposure: f64,
    work: f64,
    /// The sum of squared per-request work times the cluster size, which estimates the variance of `work`.
    sum_squares: f64,
}

impl Totals {
    /// Returns the work per second, normalized by the known traffic multiplier.
    pub(super) fn rate(self) -> f64 {
        self.work / self.nonzero_exposure()
    }

    pub(super) fn standard_error(self) -> f64 {
        self.sum_squares.sqrt() / self.nonzero_exposure()
    }

    /// Returns the size-biased mean work per sampled request, which sets the scale of the sampling
    /// noise.
    pub(super) fn quantum(self) -> f64 {
        self.sum_squares / self.work.max(f64::MIN_POSITIVE)
    }

    fn nonzero_exposure(self) -> f64 {
        self.exposure.max(1e-9)
    }

    fn weighted(self, weight: f64) -> Totals {
        Totals {
            requests: self.requests,
            exposure: weight * self.exposure,
            work: weight * self.work,
            sum_squares: weight * weight * self.sum_squares,
        }
    }

    fn without(self, part: Totals) -> Totals {
        Totals {
            requests: self.requests - part.requests,
            exposure: self.exposure - part.exposure,
            work: (self.work - part.work).max(0.0),
            sum_squares: (self.sum_squares - part.sum_squares).max(0.0),
        }
    }

    /// Returns the squared z-score for the difference between two rates.
    ///
    /// The test compares square roots, a variance-stabilizing transform that makes even small
    /// Poisson counts approximately normal.
    fn squared_z_score(self, other: Totals) -> f64 {
        let difference = self.rate().sqrt() - other.rate().sqrt();
        let inverse_exposure = 1.0 / self.nonzero_exposure() + 1.0 / other.nonzero_exposure();
        let variance = self.quantum().max(other.quantum()) * inverse_exposure / 4.0;
        difference * difference / variance
    }
}

impl AddAssign for Totals {
    fn add_assign(&mut self, other: Totals) {
        self.requests += other.requests;
        self.exposure += other.exposure;
        self.work += other.work;
        self.sum_squares += other.sum_squares;
    }
}

pub(super) struct LoadEstimator {
    /// How many requests arrive together, at least 1. That multiplies the variance of their work.
    cluster_size: f64,
    /// Oldest first.
    buckets: Vec<Totals>,
    open_bucket: Totals,
    /// Totals since the last change point or restart.
    pub(super) window: Totals,
    /// The windows before each restart, with exponentially decaying weights.
    history: Totals,
    pub(super) lifetime: Totals,
}

impl LoadEstimator {
    pub(super) fn new(cluster_size: f64) -> LoadEstimator {
        LoadEstimator {
            cluster_size,
            buckets: Vec::new(),
            open_bucket: Totals::default(),
            window: Totals::default(),
            history: Totals::default(),
            lifetime: Totals::default(),
        }
    }

    /// Records a request. `exposure` is the time since the previous one in seconds, scaled by the
    /// traffic multiplier.
    pub(super) fn record(&mut self, exposure: f64, work: f64) {
        let request = Totals {
            requests: u64::from(work > 0.0),
            exposure,
            work,
            sum_squares: self.cluster_size * work * work,
        };
        self.open_bucket += request;
        self.window += request;
        self.lifetime += request;

        if self.open_bucket.requests == BUCKET_REQUESTS {
            self.buckets.push(std::mem::take(&mut self.open_bucket));
            self.truncate_at_change_point();
            self.merge_buckets();
        }
    }

    /// Returns the totals for roughly the newest eighth of the window.
    ///
    /// Under a steady drift, the whole window trails the load by about ten standard errors before a
    /// change is detected. This part trails it by less than one of its own.
    pub(super) fn recent(&self) -> Totals {
        const MIN_REQUESTS: u64 = 256;

        let mut recent = self.open_bucket;
        for &bucket in self.buckets.iter().rev() {
            if recent.requests >= MIN_REQUESTS && recent.exposure >= self.window.exposure / 8.0 {
                break;
            }
            recent += bucket;
        }
        recent
    }

    /// Returns the totals for the current window and the last few before it. They are less noisy
    /// than one window, but lag behind a changing load.
    pub(super) fn smoothed(&self) -> Totals {
        let mut totals = self.history;
        totals += self.window;
        totals
    }

    pub(super) fn restart(&mut self) {
        const DECAY: f64 = 2.0 / 3.0;

        *self = LoadEstimator {
            history: self.smoothed().weighted(DECAY),
            lifetime: self.lifetime,
            ..LoadEstimator::new(self.cluster_size)
        };
    }

    fn truncate_at_change_point(&mut self) {
        let mut recent = Totals::default();
        let mut best_score = CRITICAL_Z_SCORE * CRITICAL_Z_SCORE;
        let mut change = None;
        for (index, &bucket) in self.buckets.iter().enumerate().skip(1).rev() {
            recent += bucket;
            let score = recent.squared_z_score(self.window.without(recent));
            if score > best_score {
                best_score = score;
                change = Some((index, recent));
            }
        }

        if let Some((index, recent)) = change {
            self.buckets.drain(..index);
            self.window = recent;
        }
    }

    fn merge_buckets(&mut self) {
        let mut newest = self.buckets.len() - 1;
        while let Some(oldest) = newest.checked_sub(BUCKETS_PER_SIZE + 1)
            && self.buckets[oldest].requests == self.buckets[newest].requests
        {
            let second = self.buckets.remove(oldest + 1);
            self.buckets[oldest] += second;
            newest = oldest;
        }
    }
}

#[cfg(test)]
mod tests {
    use edgelag_base::RngStream;
    use edgelag_base::dist::standard_exponential;

    use super::*;

    #[test]
    fn window_starts_at_last_change_point() {
        let mut rng = RngStream::for_trial(1, 0).rng();
        let mut estimator = LoadEstimator::new(1.0);
        for (rate, requests) in [(0.5, 100_000), (0.9, 500), (0.2, 50_000), (0.22, 50_000)] {
            for _ in 0..requests {
                estimator.record(standard_exponential(&mut rng) / rate, 1.0);
            }

            let window = estimator.window;
            assert!(
                (window.rate() - rate).abs() < 4.0 * window.standard_error(),
                "{window:?}"
            );
            assert!(
                window.requests.abs_diff(requests) < requests / 4,
                "{window:?}"
            );
            assert!(estimator.buckets.len() < 80);
        }
    }
}
