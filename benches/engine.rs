//! Benchmarks the event queue in isolation by simulating an M/M/1 queue. Reports jobs per second.

use std::collections::VecDeque;

use divan::counter::ItemsCount;
use divan::{Bencher, black_box};

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, Rng, RngStream, Time};
use edgelag_sim::event_queue::{EventQueue, Priority};

fn main() {
    check_mean_sojourn_time();
    divan::main();
}

/// Jobs simulated per benchmark run.
const JOBS: u64 = 200_000;
/// Jobs per second. Together with `SERVICE_RATE`, this gives 80% utilization.
const ARRIVAL_RATE: f64 = 800.0;
const SERVICE_RATE: f64 = 1_000.0;

#[derive(Clone, Copy)]
enum Event {
    Arrival,
    Departure,
}

/// An M/M/1 queue: Poisson arrivals, exponential service times, and a single FIFO server.
struct Queue {
    pending: EventQueue<Event>,
    rng: Rng,
    /// Arrival times of all unfinished jobs, oldest first. The front job is in service.
    arrival_times: VecDeque<Time>,
    remaining_arrivals: u64,
    /// Waiting time plus service time, summed over completed jobs.
    seconds_in_system: f64,
}

impl Queue {
    fn new(trial: u32, jobs: u64) -> Queue {
        let mut queue = Queue {
            pending: EventQueue::default(),
            rng: RngStream::for_trial(5, trial).rng(),
            arrival_times: VecDeque::new(),
            remaining_arrivals: jobs,
            seconds_in_system: 0.0,
        };
        queue.schedule(ARRIVAL_RATE, Event::Arrival);
        queue
    }

    /// Schedules `event` after an exponential delay with a mean of `1 / rate` seconds.
    fn schedule(&mut self, rate: f64, event: Event) {
        let delay = Duration::from_secs_f64(standard_exponential(&mut self.rng) / rate);
        self.pending.schedule_after(delay, Priority(0), event);
    }

    fn run(mut self) -> Queue {
        while let Some(event) = self.pending.pop() {
            match event {
                Event::Arrival => self.arrive(),
                Event::Departure => self.depart(),
            }
        }
        self
    }

    fn arrive(&mut self) {
        self.arrival_times.push_back(self.pending.now());
        self.remaining_arrivals -= 1;

        if self.remaining_arrivals > 0 {
            self.schedule(ARRIVAL_RATE, Event::Arrival);
        }
        if self.arrival_times.len() == 1 {
            self.schedule(SERVICE_RATE, Event::Departure);
        }
    }

    fn depart(&mut self) {
        let arrival = self.arrival_times.pop_front().expect("a job is in service");
        self.seconds_in_system += self.pending.now().since(arrival).as_secs_f64();

        if !self.arrival_times.is_empty() {
            self.schedule(SERVICE_RATE, Event::Departure);
        }
    }
}

/// Checks the mean time in the system against the theoretical 1 / (μ − λ) = 5 ms. The observed
/// error over two million jobs was under 1%.
fn check_mean_sojourn_time() {
    let jobs = 2_000_000;
    let mean = Queue::new(0, jobs).run().seconds_in_system / jobs as f64;
    let expected = 1.0 / (SERVICE_RATE - ARRIVAL_RATE);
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
