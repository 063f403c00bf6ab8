//! Intervals that stay valid under interim analyses, while trials are still being added.

/// The number of interim analyses of an estimate, each with more trials, until the verdict is
/// final.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InterimAnalyses {
    /// The number of analyses minus one, so that the derived default is a single analysis.
    extra: u32,
}

impl InterimAnalyses {
    /// A single analysis, without adjustment.
    pub const ONE: InterimAnalyses = InterimAnalyses { extra: 0 };

    /// Creates a plan with `count` analyses, at least one.
    pub fn new(count: u32) -> InterimAnalyses {
        InterimAnalyses {
            extra: count.saturating_sub(1),
        }
    }

    /// The number of analyses, including the final one.
    pub fn count(self) -> u32 {
        self.extra + 1
    }

    /// The confidence that each interval needs for all of them together to have `confidence`. The
    /// allowed error is divided evenly (Bonferroni's inequality; Jennison and Turnbull, Group
    /// Sequential Methods, 2000, §2). This holds for any dependence between the analyses.
    pub(crate) fn adjust(self, confidence: f64) -> f64 {
        1.0 - (1.0 - confidence) / f64::from(self.count())
    }
}
