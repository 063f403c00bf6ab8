//! A fluid queue model that distinguishes real overload from sampling noise.
//!
//! At a sample weight of 200, a 1 ms request adds 200 ms of work, which we call a *quantum*. A few
//! closely spaced arrivals then create a backlog that the real queue never has. The model therefore
//! ignores the backlog until its depth in quanta and the estimated load indicate an overload. From
//! then on, the full backlog counts until it drains (hysteresis).

use edgelag_model::case::QueueBias;

use crate::server::sampled_queue::estimator::{LoadEstimator, Totals};

/// The backlog depth, in quanta, above which an overload is plausible.
const SUSPECT_QUANTA: f64 = 10.0;
/// The backlog depth, in quanta, above which an overload is likely.
const CONVINCING_QUANTA: f64 = 30.0;

/// The minimum backlog, in quanta (weighted requests), that counts as an overload under steady
/// load. Such a backlog keeps growing, so detection can afford to wait.
const STEADY_QUANTA: f64 = 50.0;

/// The smallest queue capacity, in quanta, that the fluid model can represent accurately.
const MIN_CAPACITY_QUANTA: f64 = 60.0;

/// A utilization estimate and its standard error.
#[derive(Clone, Copy, Default)]
pub(super) struct Utilization {
    pub(super) value: f64,
    error: f64,
}

impl Utilization {
    fn new(totals: Totals, scale: f64) -> Utilization {
        Utilization {
            value: scale * totals.rate(),
            error: scale * totals.standard_error(),
        }
    }

    fn upper_bound(self) -> f64 {
        self.value + 2.0 * self.error
    }

    pub(super) fn lower_bound(self) -> f64 {
        self.value - 2.0 * self.error
    }

    fn biased(self, bias: QueueBias) -> f64 {
        match bias {
            QueueBias::Pessimistic => self.value + self.error,
            QueueBias::Optimistic => self.value - self.error,
        }
    }
}

/// A queue's current operating conditions, which are known exactly rather than estimated.
#[derive(Clone, Copy)]
pub(super) struct Conditions {
    /// The traffic multiplier from active peaks.
    pub(super) traffic: f64,
    /// The service time multiplier from active faults.
    pub(super) slowdown: f64,
    /// Whether requests that a fault held up are arriving all at once.
    pub(super) is_burst: bool,
    /// The queue capacity in seconds of work, or infinity if the queue is unbounded.
    pub(super) limit: f64,
}

/// One machine's unfinished work, in seconds.
pub(super) struct Backlog {
    bias: QueueBias,
    /// False if a fault, peak, cold start, or daily curve can change the load.
    is_steady: bool,
    pub(super) estimator: LoadEstimator,
    pub(super) utilization: Utilization,
    /// The load multiplier from active peaks and slowdowns.
    scale: f64,
    seconds: f64,
    limit: f64,
    quantum: f64,
    is_real: bool,
}

impl Backlog {
    pub(super) fn new(bias: QueueBias, is_steady: bool, cluster_size: f64) -> Backlog {
        Backlog {
            bias,
            is_steady,
            estimator: LoadEstimator::new(cluster_size),
            utilization: Utilization::default(),
            scale: 1.0,
            seconds: 0.0,
            limit: f64::INFINITY,
            quantum: 0.0,
            is_real: false,
        }
    }

    /// Drains the backlog for `elapsed` seconds and updates the load estimate with a new request,
    /// without enqueuing it. `work` excludes any slowdown.
    pub(super) fn observe(&mut self, elapsed: f64, work: f64, conditions: Conditions) {
        self.estimator.record(elapsed * conditions.traffic, work);

        // A short, overloaded queue rejects requests based on the load estimate alone, so the
        // estimate has to keep up as a cold cache fills.
        let window = if !self.is_steady && self.is_real && self.is_too_short() {
            self.estimator.recent()
        } else {
            self.estimator.window
        };
        self.scale = conditions.traffic * conditions.slowdown;
        self.utilization = Utilization::new(window, self.scale);
        self.quantum = conditions.slowdown * self.estimator.window.quantum();
        self.limit = conditions.limit;

        self.seconds = (self.seconds - elapsed).max(0.0);
        let shows_burst = conditions.is_burst && self.shows_burst();
        self.is_real = self.seconds > 0.0 && (self.is_real || shows_burst || self.shows_overload());
    }

    /// Adds `work` seconds to the backlog, unless the backlog has already reached both the queue
    /// capacity and `MIN_CAPACITY_QUANTA`.
    pub(super) fn add(&mut self, work: f64) {
        if self.seconds < self.ceiling() {
            self.seconds += work;
        }
    }

    /// Returns the wait in seconds, or `None` if the queue is full.
    pub(super) fn wait(&self) -> Option<f64> {
        if !self.is_real || self.is_too_short() {
            return Some(0.0);
        }
        (self.seconds < self.limit).then_some(self.seconds)
    }

    /// Returns the utilization at which to run the shadow queue. The result exceeds 1 only if the
    /// queue is overloaded and its capacity is too small for the fluid model.
    pub(super) fn shadow_utilization(&self) -> f64 {
        let ceiling = if self.is_real && self.is_too_short() {
            f64::INFINITY
        } else {
            1.0 - self.utilization.error
        };
        self.utilization.biased(self.bias).min(ceiling).max(0.0)
    }

    /// Extrapolates the current load across a gap between sampling windows.
    ///
    /// A gap amplifies noise: misreading a 70% load as 107% for 12 minutes invents a 50 s backlog.
    /// An uncertain overload therefore counts only if the preceding windows don't rule it out.
    pub(super) fn skip(&mut self, seconds: f64) {
        let smoothed = Utilization::new(self.estimator.smoothed(), self.scale);
        let is_certain = self.utilization.lower_bound() >= 1.0;
        let is_possible = self.utilization.value >= 1.0 && smoothed.upper_bound() >= 1.0;
        let is_overloaded = match self.bias {
            QueueBias::Pessimistic => is_certain || is_possible,
            QueueBias::Optimistic => is_certain,
        };
        if is_overloaded || self.utilization.value < 1.0 {
            self.seconds = (self.seconds + (self.utilization.value - 1.0) * seconds)
                .clamp(0.0, self.ceiling());
            self.is_real |= is_overloaded;
        }
    }

    pub(super) fn clear(&mut self) {
        self.estimator.restart();
        self.utilization = Utilization::default();
        self.seconds = 0.0;
    }

    fn shows_burst(&self) -> bool {
        match self.bias {
            QueueBias::Pessimistic => true,
            QueueBias::Optimistic => self.seconds > SUSPECT_QUANTA * self.quantum,
        }
    }

    fn shows_overload(&self) -> bool {
        let quanta = self.seconds / self.quantum;
        if self.is_steady && quanta < STEADY_QUANTA {
            return false;
        }

        let is_certain = self.utilization.lower_bound() >= 1.0;
        let is_possible = self.utilization.biased(self.bias) >= 1.0;
        match self.bias {
            QueueBias::Pessimistic => is_certain || (is_possible && quanta > SUSPECT_QUANTA),
            QueueBias::Optimistic => is_certain && quanta > CONVINCING_QUANTA,
        }
    }

    fn ceiling(&self) -> f64 {
        self.limit.max(MIN_CAPACITY_QUANTA * self.quantum)
    }

    fn is_too_short(&self) -> bool {
        self.limit < MIN_CAPACITY_QUANTA * self.quantum
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the wait after a 10-minute gap, given the load in each 1 s window before it. A window
    /// has `requests` requests, so its relative error is 1 / √requests.
    fn wait_after_gap(loads: &[f64], requests: u32) -> f64 {
        let conditions = Conditions {
            traffic: 1.0,
            slowdown: 1.0,
            is_burst: false,
            limit: f64::INFINITY,
        };
        let spacing = 1.0 / f64::from(requests);

        let mut backlog = Backlog::new(QueueBias::Pessimistic, false, 1.0);
        for load in loads {
            backlog.estimator.restart();
            for _ in 0..requests {
                backlog.observe(spacing, load * spacing, conditions);
            }
        }
        backlog.skip(600.0);
        backlog.wait().unwrap()
    }

    #[test]
    fn gap_ignores_one_noisy_window() {
        assert_eq!(wait_after_gap(&[0.65, 0.65, 0.65, 0.65, 1.05], 36), 0.0);
    }

    #[test]
    fn gap_extends_plausible_or_certain_overload() {
        assert!(wait_after_gap(&[0.8, 0.9, 0.85, 0.95, 1.05], 36) > 29.0);
        assert!(wait_after_gap(&[0.65, 0.65, 0.65, 0.65, 1.05], 10_000) > 29.0);
    }
}
