//! Simulates one queue alone, with Poisson arrivals at its full load.
//!
//! Service is in order of arrival, so the times at which the servers become free determine each wait
//! (Kiefer and Wolfowitz, Transactions of the AMS 78, 1955).

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use edgelag_base::Rng;
use edgelag_base::dist::standard_exponential;

use crate::full_load::queue::Queue;
use crate::trial::full_load::SteadyQueue;

/// The wait of one request in this many is kept. Neighbors wait nearly equally long.
const KEPT_WAITS: u64 = 4;

/// Lets a queue settle, and then observes this many requests; at least 1. Its load must be below
/// its capacity.
pub(super) fn simulate(queue: &Queue, requests: u64, rng: Rng) -> SteadyQueue {
    let mut lone = LoneQueue {
        queue,
        rng,
        now: 0.0,
        ends: BinaryHeap::new(),
        starts: VecDeque::new(),
    };
    for _ in 0..queue.settling_requests() {
        lone.arrive();
    }

    let mut steady = SteadyQueue::default();
    for request in 0..requests {
        let wait = lone.arrive();
        // Little's law.
        steady.queued += queue.rate() * wait / requests as f64;
        steady.most_queued = steady.most_queued.max(lone.starts.len() as u64);
        if request.is_multiple_of(KEPT_WAITS) {
            steady.waits.push(wait as f32);
        }
    }
    steady
}

/// All times are in seconds.
struct LoneQueue<'a> {
    queue: &'a Queue<'a>,
    rng: Rng,
    now: f64,
    /// When each server that was used has done all that it has accepted. The bits of positive
    /// floats sort as their values do.
    ends: BinaryHeap<Reverse<u64>>,
    /// When each waiting request is served.
    starts: VecDeque<f64>,
}

impl LoneQueue<'_> {
    /// Lets the next request arrive, and returns its wait.
    fn arrive(&mut self) -> f64 {
        self.now += standard_exponential(&mut self.rng) / self.queue.rate();
        while self.starts.front().is_some_and(|&at| at <= self.now) {
            self.starts.pop_front();
        }

        let mut starts = self.now;
        if self.ends.len() >= self.queue.servers as usize
            && let Some(Reverse(free)) = self.ends.pop()
        {
            starts = starts.max(f64::from_bits(free));
        }
        if starts > self.now {
            self.starts.push_back(starts);
        }

        let ends = starts + self.queue.draw_service(&mut self.rng);
        self.ends.push(Reverse(ends.to_bits()));
        starts - self.now
    }
}
