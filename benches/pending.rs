//! Cost of a pending event in the hold model: remove the earliest event, then insert one after a
//! random delay. Sizes range from the events of one location to far more than any scenario has. The
//! cost should grow slowly; benches/README.md lists measurements.

use divan::Bencher;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, Rng, RngStream};
use edgelag_sim::event_queue::{EventQueue, Priority};

fn main() {
    divan::main();
}

/// As large as an event of a trial; `sim` asserts that size.
type Event = [u64; 3];

/// A power of two, because a division per delay would affect the measurement.
const DELAY_COUNT: usize = 1 << 16;

/// Delays with a mean of 50 ms, drawn in advance to exclude the random generator from the
/// measurement.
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

/// The simulator also inspects the next event before it removes it, because an arrival may come
/// first.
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
    // After some operations per event, the remaining times reach their steady distribution.
    for _ in 0..2 * size {
        hold(&mut pending, &mut delays);
    }
    bencher.bench_local(|| hold(&mut pending, &mut delays));
}
