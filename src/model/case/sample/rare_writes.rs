//! How a sample gets enough of the writes of keys that hardly ever change.
//!
//! Such a key would have no write in nearly all windows. So periods form pairs, and the key can be
//! *split* in a pair: it is written around one window, and not around the other. Each of the two
//! then counts for the share of time that is truly like it. This is stratified sampling, so all
//! counts keep their expectation, and the weights of the key still add up to the whole time.
//!
//! Rarely lost purges get the same treatment: once the writes of a key are drawn, a window either
//! loses one of their purges or none, and counts accordingly.

use edgelag_base::NamespaceIx;
use edgelag_base::math::{exp_m1, ln_1p};

use crate::case::{CacheGroup, Case};

/// An event is rare if a padded window expects fewer. With more, over 40% of the windows
/// have one anyway.
const RARE_BELOW: f64 = 0.5;

/// The plan for the rarely written keys of a sample. All its periods are calm and equally long.
#[derive(Clone, Copy, Debug)]
pub struct RareWrites {
    /// The length of a sampling window with both its margins, in seconds.
    pub padded_window: f64,
    /// The number of windows that fit into a period.
    pub windows: f64,
}

impl RareWrites {
    /// Whether a key with this many writes per second is rarely written.
    pub fn is_rare(self, rate: f64) -> bool {
        rate > 0.0 && rate * self.padded_window < RARE_BELOW
    }

    /// The probability that a key is split in a pair, if it has this many writes per second and
    /// stands for `stratum` keys. It is just high enough that each of its writes counts once.
    pub fn split_probability(self, rate: f64, stratum_size: f64) -> f64 {
        if !self.is_rare(rate) {
            return 0.0;
        }
        (2.0 * self.windows * stratum_size * occurrence_probability(rate * self.padded_window))
            .min(1.0)
    }

    /// How many times as often such a key is written in the sample as in the traffic; at least 1.
    pub fn boost(self, rate: f64, stratum_size: f64) -> f64 {
        if !self.is_rare(rate) {
            return 1.0;
        }
        self.split_probability(rate, stratum_size)
            / (2.0 * occurrence_probability(rate * self.padded_window))
    }

    /// Whether a key with this many writes per second seldom loses a purge in a window, even if it
    /// is written there. `hazard` is the sum of [`LossyPurge::hazard`] for one write.
    pub fn has_rare_losses(self, rate: f64, hazard: f64) -> bool {
        rate > 0.0 && hazard > 0.0 && self.expected_losses(rate, hazard) < RARE_BELOW
    }

    /// As [`RareWrites::boost`], for the writes that lose a purge, and a key that stands for
    /// itself.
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

/// A purge that each write sends once and by itself, and that may be lost.
#[derive(Clone, Copy, Debug)]
pub struct LossyPurge {
    /// The namespace of the write.
    pub namespace: NamespaceIx,
    /// The receivers.
    pub caches: CacheGroup,
    /// −ln(1 − p), where p is the probability of a loss. Hazards of independent losses add up.
    pub hazard: f64,
}

impl Case {
    /// The [`LossyPurge`]s of a write to a namespace.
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

/// The probability of at least one event of a Poisson process, if this many are expected.
pub fn occurrence_probability(expected: f64) -> f64 {
    -exp_m1(-expected)
}
