//! Compares variants: the difference of each estimate from that of the first variant, paired by
//! trial.

use edgelag_model::case::Case;
use edgelag_stats::{Difference, Outcomes, difference};

use crate::summary::{CaseSummary, Summary, SummaryRow};
use crate::trials::CaseTrials;

/// The differences between the variants of a run.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// Each other variant compared with the first, in the order of the variants and of the first
    /// one's estimates.
    pub rows: Vec<MetricComparison>,
}

/// One metric of two variants.
#[derive(Clone, PartialEq, Debug)]
pub struct MetricComparison {
    /// The estimate of the first variant.
    pub a: SummaryRow,
    /// The estimate of the other variant.
    pub b: SummaryRow,
    /// `b` minus `a`.
    pub difference: Difference,
    /// The verdict on the difference.
    pub verdict: DifferenceVerdict,
}

edgelag_base::named! {
    /// The direction of a difference. It calls neither variant better: one that fails operations
    /// can have the lower latency and fewer stale reads.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum DifferenceVerdict {
        /// The other variant has the lower value: the interval of the difference is below 0.
        Lower = "b lower",
        /// The other variant has the higher value.
        Higher = "b higher",
        /// No significant difference: the interval contains 0, or there is no interval.
        NotSignificant = "no significant difference",
        /// Equal in every trial.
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

/// One side of a comparison.
pub(crate) struct ComparisonSide<'c> {
    pub(crate) case: &'c Case,
    /// The combined fingerprint of its trials.
    pub(crate) fingerprint: u64,
}

/// Compares each variant with the first one, in the namespaces, locations and metrics that both
/// have. All variants must have the same trials; `summary` must be their summary.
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

/// As [`compare`], without the trials themselves.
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
