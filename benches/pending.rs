//! Benchmarks the event queue with the classic hold model: pop the earliest event, then reschedule
//! it after a random delay.
//!
//! Queue sizes range from one location's worth of events to far more than any scenario needs. The
//! cost per event should grow slowly with size. See `benches/README.md` for results.

use divan::Bencher;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, Rng, RngStream};
use edgelag_sim::event_queue::{EventQueue, Priority};

fn main() {
    divan::main();
}

/// A dummy payload the same size as a real simulator event. An assertion in `sim` pins the real
/// event's size.
type Event = [u64; 3];

/// A power of two, so that index wraparound doesn't add a division to the benchmark.
const DELAY_COUNT: usize = 1 << 16;

/// Exponential delays with a 50 ms mean, precomputed to keep the RNG out of the timed loop.
struct Delays {
    samples: Vec<Duration>,
    cursor: usize,
}

impl Delays {
    fn new(mut rng: Rng) -> Delays {
        let mut draw = || standard_exponential(&mut rng);
        Delays {
            samples: (0..DELAY_COUNT)
                .map(|_| Duration::from_millis_f64(50.0 * draw()))
                .collect(),
            cursor: 0,
        }
    }

    fn next(&mut self) -> Duration {
        self.cursor = (self.cursor + 1) % DELAY_COUNT;
        self.samples[self.cursor]
    }
}

/// Pops the earliest event and reschedules it. Peeks first to mimic the simulator, which checks
/// whether a client operation arrives before the next event.
fn hold(pending: &mut EventQueue<Event>, delays: &mut Delays) -> bool {
    let due = pending.peek();
    let event = pending.pop().expect("as many are put in as taken out");
    pending.schedule_after(delays.next(), Priority(0), event);
    due.is_some()
}

#[divan::bench(args = [30, 1_000, 100_000, 10_000_000], sample_count = 20, sample_size = 200_000)]
fn hold_at(bencher: Bencher, size: usize) {
    let mut delays = Delays::new(RngStream::for_trial(1, 0).rng());
    let mut pending = EventQueue::default();
    for number in 0..size {
        pending.schedule_after(delays.next(), Priority(0), [number as u64; 3]);
    }
    // Warm up until the pending events' remaining delays reach their steady-state distribution.
    for _ in 0..2 * size {
        hold(&mut pending, &mut delays);
    }
    bencher.bench_local(|| hold(&mut pending, &mut delays));
}
