//! Runs a scenario in full and sampled, and compares their estimates.

use edgelag_stats::IntervalEstimate;

use crate::lab::{CaseResult, load, run, standard_error};

/// Two runs of one scenario.
pub struct SamplingComparison {
    full: CaseResult,
    sampled: CaseResult,
}

impl SamplingComparison {
    /// Runs a scenario without the key `sample` in full, and with a sample of this size.
    pub fn run(text: &str, sample: u32) -> SamplingComparison {
        let sampled = format!("sample = {sample}\n{text}");
        assert!(load(&sampled).cases[0].sample.is_some(), "{sampled}");
        SamplingComparison {
            full: run(&format!("sample = \"off\"\n{text}")),
            sampled: run(&sampled),
        }
    }

    /// Asserts that both estimates agree within four standard errors of their difference, plus the
    /// share `slack` of the full one.
    #[track_caller]
    pub fn assert_agree(
        &self,
        label: &str,
        slack: f64,
        extract: impl Fn(&CaseResult) -> IntervalEstimate,
    ) {
        let full = extract(&self.full);
        let sampled = extract(&self.sampled);
        let error = standard_error(&full).hypot(standard_error(&sampled));

        let message = format!("{label}: {} for {} ± {error}", sampled.value, full.value);
        println!("{message}");
        let tolerance = 4.0 * error + slack * full.value;
        assert!((sampled.value - full.value).abs() <= tolerance, "{message}");
    }
}
