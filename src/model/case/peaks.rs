//! The traffic of a case at its peaks, for estimates of load.

use super::{Case, Stream};
use crate::workload::Peak;

impl Case {
    /// The greatest factor by which a peak multiplies rates; 1 without peaks.
    pub fn highest_factor(&self) -> f64 {
        let factors = self.peaks.iter().map(|peak| peak.factor);
        factors.fold(1.0, f64::max)
    }

    /// The peak with the largest factor, if there are any.
    pub fn highest_peak(&self) -> Option<&Peak> {
        self.peaks
            .iter()
            .max_by(|left, right| left.factor.total_cmp(&right.factor))
    }

    /// The operations per second of a stream at the full height of a peak.
    pub fn rate_at(&self, stream: &Stream, peak: &Peak) -> f64 {
        match &stream.peak {
            Some(name) if *name == peak.name => stream.per_second / peak.mean_height(self.duration),
            Some(_) => 0.0,
            None => stream.per_second,
        }
    }
}
