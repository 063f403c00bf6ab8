//! Summary rows and their lookup keys.

use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat, Unit};
use edgelag_stats::{IntervalEstimate, TrialEstimate, TrialVariation};

use crate::scope::Scope;

/// Uniquely identifies a row within a case. Rows with equal keys are comparable across cases.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RowKey {
    pub(crate) scope: Scope,
    pub(crate) metric_key: MetricKey,
}

/// A single metric estimate, corresponding to one row of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct SummaryRow {
    /// The case label. Empty in a single-case run.
    pub case: String,
    /// The scope and metric that identify this row within its case.
    pub key: RowKey,
    /// The point estimate and confidence interval, expressed in [`SummaryRow::unit`].
    pub estimate: IntervalEstimate,
    /// Per-trial deviations from the point estimate.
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

    /// Returns the scope that this row covers, such as a namespace at one location.
    pub fn scope(&self) -> &Scope {
        &self.key.scope
    }

    /// Returns the namespace name, or `None` for flow rows and cross-namespace rows.
    pub fn namespace(&self) -> Option<&str> {
        self.key.scope.namespace()
    }

    /// Returns the location name, or `None` if the row aggregates all locations.
    pub fn location(&self) -> Option<&str> {
        self.key.scope.location()
    }

    /// Returns true if the row isn't restricted to a location or phase.
    pub fn is_overall(&self) -> bool {
        self.key.scope.is_overall()
    }

    /// Returns the operation, metric name, and statistic as one key.
    pub fn metric_key(&self) -> MetricKey {
        self.key.metric_key
    }

    /// Returns the operation label, or the line item for a cost row.
    pub fn op(&self) -> OpLabel {
        self.key.metric_key.op
    }

    /// Returns the metric name, such as `latency`.
    pub fn metric(&self) -> MetricName {
        self.key.metric_key.name
    }

    /// Returns the statistic, such as the mean or p99.
    pub fn stat(&self) -> Stat {
        self.key.metric_key.stat
    }

    /// Returns the unit for both the point estimate and its confidence interval.
    pub fn unit(&self) -> Unit {
        self.key.metric_key.unit()
    }

    /// Clones the estimate and per-trial variation into the form that `stats` functions expect.
    pub(crate) fn to_trial_estimate(&self) -> TrialEstimate {
        TrialEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// Transforms the estimate and its per-trial variation in place.
    pub(super) fn update_estimate(&mut self, change: impl FnOnce(TrialEstimate) -> TrialEstimate) {
        let updated = change(TrialEstimate {
            estimate: self.estimate,
            variation: std::mem::take(&mut self.variation),
        });
        self.estimate = updated.estimate;
        self.variation = updated.variation;
    }
}
