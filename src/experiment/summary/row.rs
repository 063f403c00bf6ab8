//! One estimate of the summary, and what identifies it.

use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat, Unit};
use edgelag_stats::{IntervalEstimate, TrialEstimate, TrialVariation};

use crate::scope::Scope;

/// Identifies an estimate within a case. Estimates of different cases with the same key can be
/// compared.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RowKey {
    /// Where it was measured.
    pub(crate) scope: Scope,
    /// What was measured.
    pub(crate) metric_key: MetricKey,
}

/// One estimate: a row of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct SummaryRow {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// What was measured, and where.
    pub key: RowKey,
    /// The value with its confidence interval, in [`SummaryRow::unit`].
    pub estimate: IntervalEstimate,
    /// The deviations of the trials from the value.
    pub variation: TrialVariation,
}

impl SummaryRow {
    pub(crate) fn new(
        case: &str,
        scope: Scope,
        metric_key: MetricKey,
        trial_estimate: TrialEstimate,
    ) -> SummaryRow {
        SummaryRow {
            case: case.to_owned(),
            key: RowKey { scope, metric_key },
            estimate: trial_estimate.estimate,
            variation: trial_estimate.variation,
        }
    }

    /// Where it was measured.
    pub fn scope(&self) -> &Scope {
        &self.key.scope
    }

    /// The name of the namespace; `None` for all together, and for flows.
    pub fn namespace(&self) -> Option<&str> {
        self.key.scope.namespace()
    }

    /// The name of the location; `None` for all together.
    pub fn location(&self) -> Option<&str> {
        self.key.scope.location()
    }

    /// See `Scope::is_overall`.
    pub fn is_overall(&self) -> bool {
        self.key.scope.is_overall()
    }

    /// What was measured.
    pub fn metric_key(&self) -> MetricKey {
        self.key.metric_key
    }

    /// The operation, or the item of a bill.
    pub fn op(&self) -> OpLabel {
        self.key.metric_key.op
    }

    /// The metric of its measure.
    pub fn metric(&self) -> MetricName {
        self.key.metric_key.name
    }

    /// The statistic of its measure.
    pub fn stat(&self) -> Stat {
        self.key.metric_key.stat
    }

    /// The unit of the value and the interval.
    pub fn unit(&self) -> Unit {
        self.key.metric_key.unit()
    }

    /// A copy of the estimate with its variation, as the functions of `stats` take it.
    pub(crate) fn to_trial_estimate(&self) -> TrialEstimate {
        TrialEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// Replaces the estimate and its variation.
    pub(super) fn update_estimate(&mut self, change: impl FnOnce(TrialEstimate) -> TrialEstimate) {
        let updated = change(TrialEstimate {
            estimate: self.estimate,
            variation: std::mem::take(&mut self.variation),
        });
        self.estimate = updated.estimate;
        self.variation = updated.variation;
    }
}
