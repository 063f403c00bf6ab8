//! How a sampled trial measures the full load of its servers and links.

use edgelag_model::station::ServiceKind;
use edgelag_stats::Histogram;

/// The weighted requests to a station, by [`ServiceKind`].
pub(crate) type StationDemand = [WeightedSum; ServiceKind::ALL.len()];

/// The weighted values that a limited link sends.
#[derive(Default)]
pub(crate) struct LinkDemand {
    pub(crate) bits: WeightedSum,
    /// The size of each value, in bits.
    pub(crate) sizes: Histogram,
}

/// An estimate of an amount in all traffic of the measured time.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WeightedSum {
    pub(crate) sum: f64,
    /// The sum of the squares of its terms, which is its variance.
    pub(crate) squares: f64,
}

impl WeightedSum {
    pub(super) fn add(&mut self, term: f64) {
        self.sum += term;
        self.squares += term * term;
    }
}
