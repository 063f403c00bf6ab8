//! Picks a random subset of replicas in one pass without allocating, using selection sampling
//! (Knuth, TAOCP vol. 2, section 3.4.2, Algorithm S).

use rand::RngExt;

use edgelag_base::Rng;

/// A streaming sampler that accepts or rejects each candidate in turn, producing a uniformly random
/// subset of a fixed size.
pub(super) struct SelectionSampler {
    /// The number of candidates still to be selected.
    pub(super) needed: u16,
    /// Number of candidates not yet considered.
    pub(super) remaining: u16,
}

impl SelectionSampler {
    /// Returns whether to include the next candidate. Always consumes one random number, even when
    /// the outcome is forced.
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
