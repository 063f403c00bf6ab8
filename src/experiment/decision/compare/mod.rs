//! Compares variants: the difference of each estimate from that of the first variant, paired by
//! trial.

mod unanswered;

use crate::summary::{CaseSummary, Row, Summary};
use crate::trials::CaseTrials;
use edgelag_core::case::{Better, Case};
use edgelag_core::stats::{Difference, Outcomes, difference};
pub use unanswered::{ENOUGH_ANSWERED, FailingVariant, Unanswered};

/// The differences between the variants of a run.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// Each other variant compared with the first, in the order of the variants and of the first
    /// one's estimates.
    pub rows: Vec<Compared>,
}

/// One metric of two variants.
#[derive(Clone, PartialEq, Debug)]
pub struct Compared {
    /// The estimate of the first variant.
    pub a: Row,
    /// The estimate of the other variant.
    pub b: Row,
    /// `b` minus `a`.
    pub difference: Difference,
    /// The verdict on the difference.
    pub verdict: DifferenceVerdict,
    /// Failures that this metric ignores. If there are any, neither variant is called better.
    pub unanswered: Option<Unanswered>,
}

edgelag_core::named! {
    /// The verdict on a difference.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum DifferenceVerdict {
        /// The first variant is significantly better: the interval of the difference does not
        /// contain 0.
        A = "a better",
        /// The other variant is significantly better.
        B = "b better",
        /// A significant difference in a metric without a better direction, or one that failures
        /// distort.
        Differ = "differ",
        /// No significant difference: the interval contains 0, or there is no interval.
        NotSignificant = "no significant difference",
        /// Equal in every trial.
        Identical = "identical",
    }
}

impl DifferenceVerdict {
    /// `is_identical` if the variants are known to be equal in this metric.
    fn of(better: Better, difference: &Difference, is_identical: bool) -> DifferenceVerdict {
        match (difference.interval, better) {
            _ if is_identical => DifferenceVerdict::Identical,
            (Some((0.0, 0.0)), _) => DifferenceVerdict::Identical,
            (Some((lo, hi)), _) if lo <= 0.0 && hi >= 0.0 => DifferenceVerdict::NotSignificant,
            (None, _) => DifferenceVerdict::NotSignificant,
            (Some(_), Better::Neither) => DifferenceVerdict::Differ,
            (Some((lo, _)), better) if (lo > 0.0) == (better == Better::Lower) => {
                DifferenceVerdict::A
            }
            (Some(_), _) => DifferenceVerdict::B,
        }
    }
}

/// One side of a comparison.
pub(crate) struct Side<'c> {
    pub(crate) case: &'c Case,
    /// The combined fingerprint of its trials.
    pub(crate) fingerprint: u64,
}

/// Compares each variant with the first one, in the namespaces, locations and metrics that both
/// have. All variants must have the same trials; `summary` must be their summary.
pub fn compare(outcomes: &[CaseTrials], summary: &Summary) -> Comparison {
    let mut sides = Vec::new();
    for outcome in outcomes {
        sides.push(Side {
            case: outcome.case,
            fingerprint: outcome.fingerprint(),
        });
    }
    compare_sides(&sides, summary)
}

/// As [`compare`], without the trials themselves.
pub(crate) fn compare_sides(sides: &[Side], summary: &Summary) -> Comparison {
    let mut rows = Vec::new();
    let Some((first, others)) = sides.split_first() else {
        return Comparison { rows };
    };
    let first_rows = summary
        .case(&first.case.label)
        .map_or(&[][..], CaseSummary::rows);
    for other in others {
        let first_row = rows.len();
        let are_same_runs = first.fingerprint == other.fingerprint;
        let outcomes = if are_same_runs {
            Outcomes::Identical
        } else {
            Outcomes::MayDiffer
        };
        for a in first_rows {
            let Some(b) = summary.get(&other.case.label, a.scope(), a.measure()) else {
                continue;
            };
            let difference = difference(&a.sampled(), &b.sampled(), outcomes);
            let is_identical =
                are_same_runs && a.estimate == b.estimate && a.variation == b.variation;
            let verdict =
                DifferenceVerdict::of(a.metric().definition().better, &difference, is_identical);
            rows.push(Compared {
                a: a.clone(),
                b: b.clone(),
                difference,
                verdict,
                unanswered: None,
            });
        }
        unanswered::mark(&mut rows[first_row..]);
        // A closed loop asks less during a fault, so fewer of its operations fail or wait.
        let is_closed = |side: &Side| side.case.closed_loop_clients().next().is_some();
        let can_fail = rows[first_row..].iter().any(|row| row.unanswered.is_some());
        for row in rows[first_row..]
            .iter_mut()
            .filter(|_| can_fail && is_closed(first) != is_closed(other))
        {
            row.withdraw_verdict();
        }
    }
    Comparison { rows }
}
