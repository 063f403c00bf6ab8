//! Tracks overload as a fluid backlog, and tells it apart from sampling noise.
//!
//! If each sampled request carries the work of 200, a few that arrive close together pile up work
//! that the real queue never has. So the backlog counts only once it's many such *quanta* deep and
//! the estimated load exceeds capacity. From then on, all of it counts until it has drained.

use edgelag_model::case::QueueBias;

use crate::server::sampled_queue::estimator::LoadEstimator;

/// The depths in quanta at which a backlog may be real, and at which it probably is.
const SUSPECT_QUANTA: f64 = 10.0;
const CONVINCING_QUANTA: f64 = 30.0;

/// Under a steady load, a real backlog keeps growing, so there's no need to suspect it early.
const STEADY_QUANTA: f64 = 50.0;

/// A bounded queue that holds fewer quanta is too short for a fluid model.
const MIN_CAPACITY_QUANTA: f64 = 60.0;

/// An estimated utilization.
#[derive(Clone, Copy, Default)]
pub(super) struct Utilization {
    pub(super) value: f64,
    error: f64,
}

impl Utilization {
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

/// The known factors on a queue's load, which the estimator doesn't have to discover.
#[derive(Clone, Copy)]
pub(super) struct Conditions {
    /// The factor by which a peak multiplies the traffic.
    pub(super) traffic: f64,
    /// The factor by which faults multiply service times.
    pub(super) slowdown: f64,
    /// The seconds of work that fit in the queue. Infinite if it's unbounded.
    pub(super) limit: f64,
}

/// One machine's unfinished work, in seconds.
pub(super) struct Backlog {
    bias: QueueBias,
    /// False if a fault, peak, cold start, or daily curve can change the load.
    is_steady: bool,
    pub(super) estimator: LoadEstimator,
    pub(super) utilization: Utilization,
    seconds: f64,
    limit: f64,
    quantum: f64,
    is_real: bool,
}

impl Backlog {
    pub(super) fn new(bias: QueueBias, is_steady: bool) -> Backlog {
        Backlog {
            bias,
            is_steady,
            estimator: LoadEstimator::default(),
            utilization: Utilization::default(),
            seconds: 0.0,
            limit: f64::INFINITY,
            quantum: 0.0,
            is_real: false,
        }
    }

    /// Catches up to a request with this much `work` at normal speed, without admitting it.
    pub(super) fn observe(&mut self, elapsed: f64, work: f64, conditions: Conditions) {
        self.estimator.record(elapsed * conditions.traffic, work);
        let window = self.estimator.window;
        let scale = conditions.traffic * conditions.slowdown;
        self.utilization = Utilization {
            value: scale * window.rate(),
            error: scale * window.standard_error(),
        };
        self.quantum = conditions.slowdown * window.quantum();
        self.limit = conditions.limit;

        self.seconds = (self.seconds - elapsed).max(0.0);
        self.is_real = self.seconds > 0.0 && (self.is_real || self.shows_overload());
    }

    /// Admits work, unless the queue is full.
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

    /// Returns the utilization for the shadow queue. That models an overload only if this can't.
    pub(super) fn shadow_utilization(&self) -> f64 {
        let ceiling = if self.is_real && self.is_too_short() {
            f64::INFINITY
        } else {
            1.0 - self.utilization.error
        };
        self.utilization.biased(self.bias).min(ceiling).max(0.0)
    }

    /// Extrapolates the current load across a gap between sampling windows.
    pub(super) fn skip(&mut self, seconds: f64) {
        let is_overloaded = match self.bias {
            QueueBias::Pessimistic => self.utilization.value >= 1.0,
            QueueBias::Optimistic => self.utilization.lower_bound() >= 1.0,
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
