//! Corrects confidence intervals for repeated testing.
//!
//! Every look at the results is another opportunity for a wrong verdict. To keep 95% confidence
//! across five looks, each one uses a 99% interval.

/// The number of times an estimate is tested as trials accumulate toward a final verdict.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InterimAnalyses {
    /// Number of analyses beyond the first, so that `Default` yields a single analysis.
    extra: u32,
}

impl InterimAnalyses {
    /// A single analysis, which needs no correction.
    pub const ONE: InterimAnalyses = InterimAnalyses { extra: 0 };

    /// Creates a plan with `count` analyses. Treats 0 as 1.
    pub const fn new(count: u32) -> InterimAnalyses {
        InterimAnalyses {
            extra: count.saturating_sub(1),
        }
    }

    /// Returns the number of interim analyses plus the final analysis.
    pub fn count(self) -> u32 {
        self.extra + 1
    }

    /// Returns the per-analysis confidence level needed for an overall level of `confidence`.
    ///
    /// Uses the Bonferroni correction, which splits the error rate evenly and holds however the
    /// analyses are correlated (Jennison and Turnbull, Group Sequential Methods, 2000, §2).
    pub(crate) fn adjust(self, confidence: f64) -> f64 {
        1.0 - (1.0 - confidence) / f64::from(self.count())
    }
}
