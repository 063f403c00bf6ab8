//! The last arrival of many messages with random delays, drawn without simulating them.
//!
//! If messages leave as a Poisson process with the rate λ during a time w, and their delays D are
//! independent, the number that arrive later than x after the end of this time is Poisson, too
//! (the M/G/∞ queue: S. M. Ross, Stochastic processes, 2nd ed., 1996, section 2.3). Its mean is
//! λ (G(x) − G(x + w)), where G(x) = E max(D − x, 0). So the last one arrives at the x for which
//! this mean equals a standard exponential number.

use super::sampler::{Dist, standard_exponential};
use crate::{Duration, RngStream};

/// The number of draws that stand for a distribution. Each trial draws its own, so their error is
/// random, and part of the intervals.
const DRAWS: usize = 1 << 17;
/// The number of draws between two knots, far from the ends.
const DRAWS_PER_KNOT: usize = 2_048;

/// A distribution of delays, prepared for [`Stragglers::last_arrival`].
#[derive(Clone, Debug)]
pub struct Stragglers {
    /// From the shortest delay to the longest.
    knots: Vec<Knot>,
}

/// A point of G, in nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Knot {
    delay: f64,
    excess: f64,
}

impl Stragglers {
    /// Prepares a distribution, with draws from `stream`.
    pub fn new(delays: &Dist<Duration>, stream: RngStream) -> Stragglers {
        let mut draws = vec![0.0; DRAWS];
        delays.sample_into(&mut stream.rng(), &mut draws);
        for draw in &mut draws {
            *draw = draw.min(Duration::MAX.as_nanos() as f64);
        }
        draws.sort_unstable_by(|a, b| b.total_cmp(a));

        // Knots are denser in the tails, where the slope of G changes quickly.
        let mut knots = Vec::new();
        let mut excess = 0.0;
        let mut next_knot = 0;
        for (rank, &delay) in draws.iter().enumerate() {
            if rank > 0 {
                excess += (draws[rank - 1] - delay) * rank as f64 / DRAWS as f64;
            }
            if rank == next_knot {
                knots.push(Knot { delay, excess });
                let to_nearer_end = rank.min(DRAWS - 1 - rank);
                next_knot += (to_nearer_end / 8).clamp(1, DRAWS_PER_KNOT);
            }
        }
        knots.reverse();
        Stragglers { knots }
    }

    /// Draws when the last message arrives, if `expected` messages leave at random times within
    /// `window`. The result counts from the start of the window; `None` if no message leaves.
    pub fn last_arrival(
        &self,
        expected_count: f64,
        window: Duration,
        stream: RngStream,
    ) -> Option<Duration> {
        let width = window.as_nanos().max(1) as f64;
        let target_fraction = standard_exponential(&mut stream.rng()) / expected_count;
        if target_fraction.is_nan() || target_fraction >= 1.0 {
            return None;
        }

        // The share of the messages that arrive later than this after the end of the window.
        let in_flight_fraction =
            |knot: &Knot| (knot.excess - self.excess_over(knot.delay + width)) / width;
        let position = self
            .knots
            .partition_point(|knot| in_flight_fraction(knot) > target_fraction);
        let position = position.min(self.knots.len() - 1);
        let late = &self.knots[position];
        let (early_delay, early_fraction) = match position.checked_sub(1) {
            Some(early) => (
                self.knots[early].delay,
                in_flight_fraction(&self.knots[early]),
            ),
            None => (late.delay - width, 1.0),
        };

        let progress =
            (early_fraction - target_fraction) / (early_fraction - in_flight_fraction(late));
        let after_end = early_delay + progress.clamp(0.0, 1.0) * (late.delay - early_delay);
        Some(Duration::from_nanos_f64(width + after_end))
    }

    /// G at a delay that is not below the first knot.
    fn excess_over(&self, delay: f64) -> f64 {
        let position = self.knots.partition_point(|knot| knot.delay <= delay);
        let (Some(before), Some(after)) = (position.checked_sub(1), self.knots.get(position))
        else {
            return 0.0;
        };

        let before = &self.knots[before];
        let progress = (delay - before.delay) / (after.delay - before.delay);
        before.excess + progress * (after.excess - before.excess)
    }
}
