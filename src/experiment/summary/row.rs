//! One estimate of the summary, and what identifies it.

use edgelag_model::case::{MetricKey, MetricName, OpLabel, Stat, Unit};
use edgelag_stats::{Estimate, SampledEstimate, TrialVariation};

use crate::scope::Scope;

/// Identifies an estimate within a case. Estimates of different cases with the same key can be
/// compared.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RowKey {
    /// Where it was measured.
    pub(crate) scope: Scope,
    /// What was measured.
    pub(crate) measure: MetricKey,
}

/// One estimate: a row of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct Row {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// What was measured, and where.
    pub key: RowKey,
    /// The value with its confidence interval, in [`Row::unit`].
    pub estimate: Estimate,
    /// The deviations of the trials from the value.
    pub variation: TrialVariation,
}

impl Row {
    pub(crate) fn new(
        case: &str,
        scope: Scope,
        measure: MetricKey,
        sampled: SampledEstimate,
    ) -> Row {
        Row {
            case: case.to_owned(),
            key: RowKey { scope, measure },
            estimate: sampled.estimate,
            variation: sampled.variation,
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
    pub fn measure(&self) -> MetricKey {
        self.key.measure
    }

    /// The operation, or the item of a bill.
    pub fn op(&self) -> OpLabel {
        self.key.measure.op
    }

    /// The metric of its measure.
    pub fn metric(&self) -> MetricName {
        self.key.measure.name
    }

    /// The statistic of its measure.
    pub fn stat(&self) -> Stat {
        self.key.measure.stat
    }

    /// The unit of the value and the interval.
    pub fn unit(&self) -> Unit {
        self.key.measure.unit()
    }

    /// A copy of the estimate with its variation, as the functions of `stats` take it.
    pub(crate) fn sampled(&self) -> SampledEstimate {
        SampledEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// Replaces the estimate and its variation.
    pub(super) fn change(&mut self, change: impl FnOnce(SampledEstimate) -> SampledEstimate) {
        let changed = change(SampledEstimate {
            estimate: self.estimate,
            variation: std::mem::take(&mut self.variation),
        });
        self.estimate = changed.estimate;
        self.variation = changed.variation;
    }
}
