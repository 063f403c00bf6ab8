//! Compares each variant with the baseline (the first variant), using paired per-trial differences.

use edgelag_model::case::Case;
use edgelag_stats::{Difference, Outcomes, difference};

use crate::summary::{CaseSummary, Summary, SummaryRow};
use crate::trials::CaseTrials;

/// The metric differences between a run's variants.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// One row per non-baseline variant and metric, ordered by variant and then by the baseline's
    /// row order.
    pub rows: Vec<MetricComparison>,
}

/// A comparison of one metric between the baseline and another variant.
#[derive(Clone, PartialEq, Debug)]
pub struct MetricComparison {
    /// The baseline's estimate.
    pub a: SummaryRow,
    /// The other variant's estimate.
    pub b: SummaryRow,
    /// `b` minus `a`.
    pub difference: Difference,
    /// Whether the difference is significant, and in which direction.
    pub verdict: DifferenceVerdict,
}

edgelag_base::named! {
    /// The direction of a variant's difference from the baseline.
    ///
    /// The verdict deliberately avoids "better" and "worse": a variant can get lower latency and
    /// fewer stale reads just by failing requests.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum DifferenceVerdict {
        /// The variant is significantly lower than the baseline: the difference's confidence
        /// interval lies below 0.
        Lower = "b lower",
        /// The variant is significantly higher than the baseline.
        Higher = "b higher",
        /// The difference's confidence interval contains 0 or couldn't be computed.
        NotSignificant = "no significant difference",
        /// The two variants had the same value in every trial.
        Identical = "identical",
    }
}

impl DifferenceVerdict {
    fn new(difference: &Difference) -> DifferenceVerdict {
        match difference.interval {
            Some((0.0, 0.0)) => DifferenceVerdict::Identical,
            Some((_, high)) if high < 0.0 => DifferenceVerdict::Lower,
            Some((low, _)) if low > 0.0 => DifferenceVerdict::Higher,
            _ => DifferenceVerdict::NotSignificant,
        }
    }
}

/// A variant to compare, without its trial data.
pub(crate) struct ComparisonSide<'c> {
    pub(crate) case: &'c Case,
    /// The combined fingerprint of the case's trials.
    pub(crate) fingerprint: u64,
}

/// Compares each variant with the first one on every namespace, location, and metric that they have
/// in common.
///
/// All variants must have run the same trials, and `summary` must be built from those trials.
pub fn compare(variants: &[CaseTrials], summary: &Summary) -> Comparison {
    let mut sides = Vec::new();
    for trials in variants {
        sides.push(ComparisonSide {
            case: trials.case,
            fingerprint: trials.fingerprint(),
        });
    }
    compare_sides(&sides, summary)
}

/// Compares variants like [`compare`], but needs only their fingerprints instead of their trial
/// data.
pub(crate) fn compare_sides(sides: &[ComparisonSide], summary: &Summary) -> Comparison {
    let mut rows = Vec::new();
    let Some((baseline, others)) = sides.split_first() else {
        return Comparison { rows };
    };
    let baseline_rows: Vec<&SummaryRow> = summary
        .case(&baseline.case.label)
        .into_iter()
        .flat_map(CaseSummary::reported_rows)
        .collect();
    for other in others {
        let fingerprints_match = baseline.fingerprint == other.fingerprint;
        let outcomes = if fingerprints_match {
            Outcomes::Identical
        } else {
            Outcomes::MayDiffer
        };
        for &a in &baseline_rows {
            let Some(b) = summary
                .case(&other.case.label)
                .and_then(|case| case.get_reported(a.scope(), a.metric_key()))
            else {
                continue;
            };
            let difference = difference(&a.to_trial_estimate(), &b.to_trial_estimate(), outcomes);
            let is_identical =
                fingerprints_match && a.estimate == b.estimate && a.variation == b.variation;
            let verdict = if is_identical {
                DifferenceVerdict::Identical
            } else {
                DifferenceVerdict::new(&difference)
            };
            rows.push(MetricComparison {
                a: a.clone(),
                b: b.clone(),
                difference,
                verdict,
            });
        }
    }
    Comparison { rows }
}
