//! Oversamples writes to keys that rarely change, since most sampling windows would miss them.
//!
//! Time sampling simulates one window per period. Periods are paired up, and a key can be *split*
//! across a pair: one window is forced to have a write in or near it, and the other to have none.
//! If 1% of real windows have a write, the two windows represent 1% and 99% of the pair's time.
//! This is stratified sampling, so counts stay unbiased and the key's weights still sum to the full
//! duration.
//!
//! Rare purge losses are stratified the same way. After a key's writes are drawn, a window either
//! loses one of their purges or loses none, and is weighted accordingly.

use edgelag_base::NamespaceIx;
use edgelag_base::math::{exp_m1, ln_1p};

use crate::case::{CacheGroup, Case};

/// An event is rare if its expected count per padded sampling window is below this cutoff. At the
/// cutoff, about 40% of windows contain the event without oversampling.
const RARE_BELOW: f64 = 0.5;

/// Parameters for oversampling rare writes. Requires equal-length periods with no incidents.
#[derive(Clone, Copy, Debug)]
pub struct RareWrites {
    /// The sampling window length in seconds, including the extra time simulated before and after
    /// it.
    pub padded_window: f64,
    /// The number of real windows that each sampled window represents.
    pub windows: f64,
}

impl RareWrites {
    /// Returns true if a write `rate` (per key per second) is nonzero and low enough to need
    /// oversampling.
    pub fn is_rare(self, rate: f64) -> bool {
        rate > 0.0 && rate * self.padded_window < RARE_BELOW
    }

    /// Returns the probability of splitting a key across a pair of periods, which forces a write in
    /// one period's window and none in the other's. Returns 0 unless writes are rare.
    ///
    /// The key gets `rate` writes per second and represents `stratum_size` keys. The probability is
    /// just high enough to bring each write's weight down to 1, where possible.
    pub fn split_probability(self, rate: f64, stratum_size: f64) -> f64 {
        if !self.is_rare(rate) {
            return 0.0;
        }
        (2.0 * self.windows * stratum_size * occurrence_probability(rate * self.padded_window))
            .min(1.0)
    }

    /// Returns a key's oversampling factor: its simulated write rate divided by its real `rate`.
    /// The factor is at least 1.
    pub fn boost(self, rate: f64, stratum_size: f64) -> f64 {
        if !self.is_rare(rate) {
            return 1.0;
        }
        self.split_probability(rate, stratum_size)
            / (2.0 * occurrence_probability(rate * self.padded_window))
    }

    /// Returns true if lost purges are possible but rare, even in sampling windows where the key is
    /// written. `rate` is in writes/s, and `hazard` is the total [`LossyPurge::hazard`] per write.
    pub fn has_rare_losses(self, rate: f64, hazard: f64) -> bool {
        rate > 0.0 && hazard > 0.0 && self.expected_losses(rate, hazard) < RARE_BELOW
    }

    /// Returns the oversampling factor (see [`RareWrites::boost`]) for writes whose purge is lost,
    /// assuming a single-key stratum.
    pub fn loss_boost(self, rate: f64, hazard: f64) -> f64 {
        let write_factor = self.boost(rate, 1.0);
        if !self.has_rare_losses(rate, hazard) {
            return write_factor;
        }
        let loss_factor = 0.5 / occurrence_probability(self.expected_losses(rate, hazard));
        self.windows.min(write_factor * loss_factor)
    }

    fn expected_losses(self, rate: f64, hazard: f64) -> f64 {
        (rate * self.padded_window).max(1.0) * hazard
    }
}

/// A purge that can be lost and is sent once per write, with no batching or repeats.
#[derive(Clone, Copy, Debug)]
pub struct LossyPurge {
    /// The namespace whose writes trigger the purge.
    pub namespace: NamespaceIx,
    /// The caches that the purge targets.
    pub caches: CacheGroup,
    /// The loss probability p, expressed as −ln(1 − p) so that independent losses are additive.
    pub hazard: f64,
}

impl Case {
    /// Lists the [`LossyPurge`]s that each write to the namespace triggers.
    pub fn lossy_purges(&self, index: NamespaceIx) -> Vec<LossyPurge> {
        let lossy = |caches: CacheGroup| {
            let (_, purge) = caches.purge(&self.namespaces[index])?;
            purge.has_independent_loss().then(|| LossyPurge {
                namespace: index,
                caches,
                hazard: -ln_1p(-purge.loss.as_f64()),
            })
        };
        self.purged_caches(index)
            .into_iter()
            .filter_map(lossy)
            .collect()
    }
}

/// Returns the probability that a Poisson count with mean `expected` is at least 1.
pub fn occurrence_probability(expected: f64) -> f64 {
    -exp_m1(-expected)
}
