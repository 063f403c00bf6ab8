//! Runs a scenario in full and sampled, and compares their estimates.

use edgelag_stats::Estimate;

use crate::lab::{Finding, load, run, standard_error};

/// Two runs of one scenario.
pub struct Comparison {
    full: Finding,
    sampled: Finding,
}

impl Comparison {
    /// Runs a scenario without the key `sample` in full, and with a sample of this size.
    pub fn run(text: &str, sample: u32) -> Comparison {
        let sampled = format!("sample = {sample}\n{text}");
        assert!(load(&sampled).cases[0].sample.is_some(), "{sampled}");
        Comparison {
            full: run(&format!("sample = \"off\"\n{text}")),
            sampled: run(&sampled),
        }
    }

    /// Asserts that both estimates agree within four standard errors of their difference, plus the
    /// share `slack` of the full one.
    #[track_caller]
    pub fn assert_alike(&self, what: &str, slack: f64, of: impl Fn(&Finding) -> Estimate) {
        let full = of(&self.full);
        let sampled = of(&self.sampled);
        let error = standard_error(&full).hypot(standard_error(&sampled));

        let values = format!("{what}: {} for {} ± {error}", sampled.value, full.value);
        println!("{values}");
        let tolerance = 4.0 * error + slack * full.value;
        assert!((sampled.value - full.value).abs() <= tolerance, "{values}");
    }
}
