//! Checks for sampling bias by comparing a sampled run against a full run.

use edgelag_stats::IntervalEstimate;

use crate::lab::{CaseResult, load, run, standard_error};

/// Results from running the same scenario with and without sampling.
pub struct SamplingComparison {
    full: CaseResult,
    sampled: CaseResult,
}

impl SamplingComparison {
    /// Runs the scenario once in full and once with sample size `sample`. `text` must not set the
    /// `sample` key itself.
    pub fn run(text: &str, sample: u32) -> SamplingComparison {
        let sampled = format!("sample = {sample}\n{text}");
        assert!(load(&sampled).cases[0].plan.sample.is_some(), "{sampled}");
        SamplingComparison {
            full: run(&format!("sample = \"off\"\n{text}")),
            sampled: run(&sampled),
        }
    }

    /// Asserts that the full and sampled estimates agree within four standard errors of their
    /// difference, plus `slack` times the full estimate.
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
