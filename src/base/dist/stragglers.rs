//! Samples when the last of many randomly delayed messages arrives, without simulating each
//! message.
//!
//! Suppose messages are sent as a Poisson process with rate λ over a window of length w, with
//! independent delays D. That is an M/G/∞ queue, so the number still in flight at time x past the
//! window is also Poisson (S. M. Ross, Stochastic Processes, 2nd ed., 1996, section 2.3). The mean
//! count is `λ (G(x) − G(x + w))`, where `G(x) = E[max(D − x, 0)]` is the expected excess delay.
//!
//! Inverse transform sampling then gives the last arrival: set that mean equal to a standard
//! exponential draw and solve for x. For example, with 1,000 expected messages and a draw of 2, x
//! is the time when 0.2% of the messages are expected to be outstanding.

use super::sampler::{Dist, standard_exponential};
use crate::{Duration, RngStream};

/// Sample size for the empirical delay distribution. Each trial resamples it, so the sampling error
/// is independent across trials and shows up in the confidence intervals.
const DRAWS: usize = 1 << 17;
/// The maximum number of sorted draws between interpolation knots. The tails use closer spacing.
const DRAWS_PER_KNOT: usize = 2_048;

/// A delay distribution, precomputed as a lookup table for [`Stragglers::last_arrival`].
#[derive(Clone, Debug)]
pub struct Stragglers {
    /// A piecewise linear approximation of the expected excess delay G, sorted by increasing delay.
    knots: Vec<Knot>,
}

/// An interpolation point where `excess = E[max(D − delay, 0)]` for a random delay D. Both fields
/// are in nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Knot {
    delay: f64,
    excess: f64,
}

impl Stragglers {
    /// Builds the lookup table by sampling `delays` with `stream`.
    pub fn new(delays: &Dist<Duration>, stream: RngStream) -> Stragglers {
        let mut draws = vec![0.0; DRAWS];
        delays.sample_into(&mut stream.rng(), &mut draws);
        for draw in &mut draws {
            *draw = draw.min(Duration::MAX.as_nanos() as f64);
        }
        draws.sort_unstable_by(|a, b| b.total_cmp(a));

        // The expected excess changes slope quickly in the tails, so space the knots more closely
        // there.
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

    /// Samples when the last message arrives, relative to the start of `window`. Messages are sent
    /// during the window as a Poisson process, `expected_count` of them on average. Returns `None`
    /// if no messages are sent.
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

        // The fraction of messages still in flight at time `window + knot.delay`.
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

    /// Interpolates the expected excess, `E[max(D − delay, 0)]`. Requires `delay` to be at or above
    /// the first knot.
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
