//! Intervals that stay valid under interim analyses, while trials are still being added.

use super::SampledEstimate;
use super::estimate::CONFIDENCE;

/// The number of interim analyses of an estimate, each with more trials, until the verdict is
/// final.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InterimAnalyses {
    /// Those after the first one.
    further: u32,
}

impl InterimAnalyses {
    /// A single analysis, without adjustment.
    pub const ONE: InterimAnalyses = InterimAnalyses { further: 0 };

    /// Creates a plan with `count` analyses, at least one.
    pub fn new(count: u32) -> InterimAnalyses {
        InterimAnalyses {
            further: count.saturating_sub(1),
        }
    }

    /// The number of analyses.
    pub fn count(self) -> u32 {
        self.further + 1
    }

    /// The confidence of each interval, so that all intervals together contain the truth with at
    /// least 95 %. The allowed error is divided evenly (Bonferroni's inequality; Jennison and
    /// Turnbull, Group Sequential Methods, 2000, §2). This holds for any dependence between the
    /// analyses.
    pub fn adjusted_confidence(self) -> f64 {
        self.adjust(CONFIDENCE)
    }

    pub(super) fn adjust(self, confidence: f64) -> f64 {
        1.0 - (1.0 - confidence) / f64::from(self.count())
    }
}

impl SampledEstimate {
    /// The same estimate in one of several analyses. Its interval and those of differences are
    /// wider.
    #[must_use]
    pub fn with_interim_interval(mut self, analyses: InterimAnalyses) -> SampledEstimate {
        if analyses != InterimAnalyses::ONE {
            self.variation.analyses = analyses;
            let interval = |_| self.variation.interval(self.estimate.value, CONFIDENCE);
            self.estimate.interval = self.estimate.interval.and_then(interval);
        }
        self
    }
}
