//! Random subsets of replicas, chosen in one pass and without allocation (selection sampling;
//! Knuth, TAOCP 2, algorithm 3.4.2 S).

use rand::RngExt;

use edgelag_base::Rng;

/// Decides for one candidate after the other whether it belongs to a random subset of a given size.
/// All subsets of this size are equally likely.
pub(super) struct SelectionSampler {
    /// The number of candidates still to choose.
    pub(super) needed: u16,
    /// The number of candidates still to come.
    pub(super) remaining: u16,
}

impl SelectionSampler {
    /// Decides whether the next candidate is chosen. Always draws one random number, even if the
    /// answer is certain.
    #[inline]
    pub(super) fn accept_next(&mut self, rng: &mut Rng) -> bool {
        let is_chosen = rng.random_range(0..self.remaining) < self.needed;

        self.remaining -= 1;
        if is_chosen {
            self.needed -= 1;
        }
        is_chosen
    }
}
