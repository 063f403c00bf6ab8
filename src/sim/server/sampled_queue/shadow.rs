//! Simulates one machine's queue at full load, using synthetic Poisson arrivals.
//!
//! With FIFO service, each wait depends only on when the servers next become free (Kiefer and
//! Wolfowitz, Transactions of the AMS 78, 1955). Sampled requests observe the queue without joining
//! it. When keeping up with simulated time would exceed its step budget, the queue runs in slow
//! motion, which preserves the wait distribution.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use rand::RngExt;

use edgelag_base::dist::{Dist, standard_exponential};
use edgelag_base::{Duration, Rng, Time};

/// The number of synthetic requests (steps) added to the simulation budget per sampled request.
pub(super) const STEPS_PER_VISIT: f64 = 12.0;

/// A utilization change above this threshold gives the queue extra simulation steps to reach its
/// new steady state. The threshold is absolute up to a utilization of 1, and relative beyond that.
const SETTLING_THRESHOLD: f64 = 0.05;
const SETTLING_STEPS_PER_SLOT: f64 = 20.0;
const MAX_STEP_BUDGET: f64 = 100_000.0;

/// The service time distribution for one request class.
#[derive(Clone, Copy)]
pub(in crate::server) struct Service<'a> {
    /// The request class ID, unique within a queue.
    pub(in crate::server) class: usize,
    /// Whether the request stores a write at a replica.
    pub(in crate::server) is_write: bool,
    /// The mean service time in seconds.
    pub(in crate::server) mean: f64,
    /// The service time distribution, or `None` if it's constant.
    pub(in crate::server) times: Option<&'a Dist<Duration>>,
}

impl Service<'_> {
    fn draw(&self, rng: &mut Rng) -> f64 {
        self.times
            .map_or(self.mean, |times| times.sample(rng).as_secs_f64())
    }
}

/// A queue's recent mix of request classes, with exponentially decaying weights.
#[derive(Default)]
pub(super) struct ServiceMix<'a> {
    classes: Vec<(Service<'a>, f64)>,
    recorded: u64,
}

impl<'a> ServiceMix<'a> {
    pub(super) fn record(&mut self, service: Service<'a>, weight: f64) {
        const HALF_LIFE: u64 = 8_192;

        match self
            .classes
            .iter_mut()
            .find(|(entry, _)| entry.class == service.class)
        {
            Some((entry, total)) => {
                *total += weight;
                entry.mean += (service.mean - entry.mean) * weight / *total;
            }
            None => self.classes.push((service, weight)),
        }

        self.recorded += 1;
        if self.recorded.is_multiple_of(HALF_LIFE) {
            for (_, weight) in &mut self.classes {
                *weight /= 2.0;
            }
        }
    }

    /// Returns the mean service time in seconds.
    pub(super) fn mean(&self) -> f64 {
        self.sum(|service| service.mean) / self.sum(|_| 1.0)
    }

    /// Returns E(S²) / E(S) for the service time S, in seconds.
    pub(super) fn length_biased_mean(&self) -> f64 {
        let second_moment = |service: &Service| {
            service.mean
                * service.times.map_or(service.mean, |times| {
                    times.length_biased_mean(Duration::MAX) / 1e9
                })
        };
        self.sum(second_moment) / self.sum(|service| service.mean)
    }

    fn sum(&self, value: impl Fn(&Service) -> f64) -> f64 {
        self.classes
            .iter()
            .map(|(service, weight)| weight * value(service))
            .sum()
    }

    fn draw(&self, rng: &mut Rng) -> f64 {
        let mut remaining = rng.random::<f64>() * self.sum(|_| 1.0);
        let chosen = self.classes.iter().find(|(_, weight)| {
            remaining -= weight;
            remaining <= 0.0
        });
        chosen.map_or(0.0, |(service, _)| service.draw(rng))
    }
}

/// A machine's current offered load.
pub(super) struct Traffic<'m, 'a> {
    pub(super) utilization: f64,
    pub(super) mix: &'m ServiceMix<'a>,
    /// The service time multiplier from active faults.
    pub(super) slowdown: f64,
    /// Catch-up writes, which occupy every idle server. Their mean service time must be positive.
    pub(super) background: Option<Service<'a>>,
}

/// A multi-server FIFO queue with its own clock. All times except `last_visit` are in seconds on
/// that clock.
#[derive(Clone)]
pub(super) struct ShadowQueue {
    concurrency: u32,
    slots: Option<u32>,
    clock: f64,
    /// A min-heap of the times at which servers become free, omitting servers that have never been
    /// used. Times are stored as `f64` bits, which preserve the order of positive values.
    free_at: BinaryHeap<Reverse<u64>>,
    /// The service start time of each waiting request.
    starts: VecDeque<f64>,
    last_visit: Time,
    step_budget: f64,
    settled_utilization: f64,
}

impl ShadowQueue {
    pub(super) fn new(concurrency: u32, slots: Option<u32>) -> ShadowQueue {
        ShadowQueue {
            concurrency,
            slots,
            clock: 0.0,
            free_at: BinaryHeap::new(),
            starts: VecDeque::new(),
            last_visit: Time::MIN,
            step_budget: 0.0,
            settled_utilization: 0.0,
        }
    }

    pub(super) fn clear(&mut self) {
        self.free_at.clear();
        self.starts.clear();
    }

    /// Advances the queue to `now`, simulating as much elapsed time as the step budget allows.
    pub(super) fn advance(&mut self, now: Time, traffic: &Traffic, rng: &mut Rng) {
        let capacity = f64::from(self.concurrency) / traffic.slowdown;
        let rate = traffic.utilization * capacity / traffic.mix.mean();
        let step_rate = rate
            + traffic
                .background
                .map_or(0.0, |write| capacity / write.mean);

        self.refill_budget(traffic.utilization);
        let elapsed = now
            .since(std::mem::replace(&mut self.last_visit, now))
            .as_secs_f64();
        if !step_rate.is_normal() {
            self.clear();
            return;
        }

        // Poisson arrivals see time averages (PASTA), so stop at a fixed time rather than at an
        // arrival.
        let seconds = elapsed.min(self.step_budget / step_rate);
        self.step_budget -= seconds * step_rate;
        let end = self.clock + seconds;
        loop {
            let arrival = self.clock + standard_exponential(rng) / rate;
            self.run_until(arrival.min(end), traffic, rng);
            if self.clock >= end {
                return;
            }
            if !self.is_full() {
                self.enqueue(traffic.slowdown * traffic.mix.draw(rng));
            }
        }
    }

    /// Returns a new arrival's wait in seconds, given `extra_work` more seconds of work ahead of
    /// it. Returns `None` if the queue is full.
    pub(super) fn wait(&self, extra_work: f64) -> Option<f64> {
        (!self.is_full()).then(|| (self.first_free() + extra_work - self.clock).max(0.0))
    }

    pub(super) fn length(&self) -> u64 {
        self.starts.len() as u64
    }

    fn refill_budget(&mut self, utilization: f64) {
        self.step_budget += STEPS_PER_VISIT;
        if (utilization - self.settled_utilization).abs()
            > SETTLING_THRESHOLD * utilization.max(1.0)
        {
            self.settled_utilization = utilization;
            let target_length = if utilization > 1.0 {
                self.slots.map_or(0, u64::from)
            } else {
                0
            };
            let slots = u64::from(self.concurrency) + self.length().abs_diff(target_length);
            self.step_budget += SETTLING_STEPS_PER_SLOT * slots as f64;
        }
        self.step_budget = self.step_budget.min(MAX_STEP_BUDGET);
    }

    fn run_until(&mut self, time: f64, traffic: &Traffic, rng: &mut Rng) {
        /// A service time floor, which bounds the loop below when most draws are far below the
        /// mean.
        const MIN_FRACTION_OF_MEAN: f64 = 0.01;

        while let Some(write) = traffic.background
            && self.first_free().max(self.clock) < time
        {
            self.enqueue(traffic.slowdown * write.draw(rng).max(MIN_FRACTION_OF_MEAN * write.mean));
        }

        self.clock = time;
        while self.starts.front().is_some_and(|&start| start <= time) {
            self.starts.pop_front();
        }
    }

    fn enqueue(&mut self, service: f64) {
        let start = self.first_free().max(self.clock);
        if start > self.clock {
            self.starts.push_back(start);
        }

        // Rounding up guarantees progress, even if the service time is below the clock's precision.
        let end = Reverse((start + service).next_up().to_bits());
        if self.free_at.len() < self.concurrency as usize {
            self.free_at.push(end);
        } else if let Some(mut server) = self.free_at.peek_mut() {
            *server = end;
        }
    }

    fn first_free(&self) -> f64 {
        match self.free_at.peek() {
            Some(&Reverse(bits)) if self.free_at.len() == self.concurrency as usize => {
                f64::from_bits(bits)
            }
            _ => f64::NEG_INFINITY,
        }
    }

    fn is_full(&self) -> bool {
        self.slots.is_some_and(|slots| {
            self.length() >= u64::from(slots) && self.first_free() > self.clock
        })
    }
}
