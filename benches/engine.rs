//! Throughput of an M/M/1 queue built on the pending-event set alone, in jobs per second.

use std::collections::VecDeque;

use divan::counter::ItemsCount;
use divan::{Bencher, black_box};

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, Rng, RngStream, Time};
use edgelag_sim::event_queue::{Pending, Priority};

fn main() {
    check();
    divan::main();
}

/// Jobs per sample.
const JOBS: u64 = 200_000;
/// Arrivals and services per second; the utilization is 80%.
const ARRIVALS: f64 = 800.0;
const SERVICES: f64 = 1_000.0;

#[derive(Clone, Copy)]
enum Event {
    Arrives,
    Leaves,
}

/// M/M/1: Poisson arrivals, exponential services, one server, first come first served.
struct Queue {
    pending: Pending<Event>,
    rng: Rng,
    /// Arrival times of the jobs in the system, the earliest first.
    waiting: VecDeque<Time>,
    /// Number of remaining arrivals.
    to_come: u64,
    /// Total time in the system of all completed jobs.
    seconds_in_system: f64,
}

impl Queue {
    fn new(trial: u32, jobs: u64) -> Queue {
        let mut queue = Queue {
            pending: Pending::default(),
            rng: RngStream::for_trial(5, trial).rng(),
            waiting: VecDeque::new(),
            to_come: jobs,
            seconds_in_system: 0.0,
        };
        queue.schedule(ARRIVALS, Event::Arrives);
        queue
    }

    /// Schedules an event after an exponential time with this rate per second.
    fn schedule(&mut self, rate: f64, event: Event) {
        let delay = Duration::from_secs_f64(standard_exponential(&mut self.rng) / rate);
        self.pending.schedule_after(delay, Priority(0), event);
    }

    fn run(mut self) -> Queue {
        while let Some(event) = self.pending.pop() {
            match event {
                Event::Arrives => self.arrive(),
                Event::Leaves => self.leave(),
            }
        }
        self
    }

    fn arrive(&mut self) {
        self.waiting.push_back(self.pending.now());
        self.to_come -= 1;

        if self.to_come > 0 {
            self.schedule(ARRIVALS, Event::Arrives);
        }
        if self.waiting.len() == 1 {
            self.schedule(SERVICES, Event::Leaves);
        }
    }

    fn leave(&mut self) {
        let arrival = self.waiting.pop_front().expect("a job is in service");
        self.seconds_in_system += self.pending.now().since(arrival).as_secs_f64();

        if !self.waiting.is_empty() {
            self.schedule(SERVICES, Event::Leaves);
        }
    }
}

/// The mean time in the system is 1 / (mu - lambda) = 5 ms; over two million jobs it was within
/// 1%.
fn check() {
    let jobs = 2_000_000;
    let mean = Queue::new(0, jobs).run().seconds_in_system / jobs as f64;
    let expected = 1.0 / (SERVICES - ARRIVALS);
    assert!(
        (mean / expected - 1.0).abs() < 0.03,
        "{mean} s in the system, expected {expected} s"
    );
}

#[divan::bench(sample_count = 20, sample_size = 1)]
fn m_m_1(bencher: Bencher) {
    bencher
        .counter(ItemsCount::new(JOBS))
        .with_inputs(|| Queue::new(1, JOBS))
        .bench_local_values(|queue| black_box(queue.run().seconds_in_system));
}
