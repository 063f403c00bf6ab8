//! The public representation of a threshold check.

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{Assessment, Check, MetricValue, Status};
use edgelag_model::case::Unit;

/// The result of checking one case against one threshold, as in `thresholds.csv`. The value comes
/// from the worst namespace or location.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ThresholdCheck {
    /// Sweep point or variant. Empty if the scenario has a single case.
    pub case: String,
    /// The threshold as written. `error_rate < 1%` produces two checks, one for reads and one for
    /// writes.
    pub threshold: String,
    /// Metric name in threshold syntax, such as `read.p99`.
    pub metric: String,
    /// Human-readable metric name, such as `read p99`.
    pub label: String,
    /// Namespace where the value was measured, or `client.NAME` for flows. `None` if the value is
    /// missing or covers all namespaces.
    pub namespace: Option<String>,
    /// Location where the value was measured. `None` if the value is missing or covers all
    /// locations.
    pub location: Option<String>,
    /// Phase that the value covers, such as `during`. `None` for the whole run.
    pub phase: Option<String>,
    /// Estimated value, or `None` if unavailable for this case.
    pub value: Option<f64>,
    /// True if the value is only a lower bound because the run was too short (right-censoring).
    pub is_at_least: bool,
    /// Unit for `value` and `limit`: `1`, `s`, `1/s`, `B`, `B/s`, or `USD`.
    pub unit: &'static str,
    /// True if the value is a ratio between 0 and 1.
    pub is_share: bool,
    /// Lower bound of the 95% confidence interval.
    pub ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval.
    pub ci_hi: Option<f64>,
    /// Comparison operator: `<`, `<=`, `>`, `>=`, or `==`.
    pub operator: &'static str,
    /// Limit that the value is checked against.
    pub limit: f64,
    /// Verdict for this check.
    pub status: Status,
    /// Reason for a status that doesn't follow from the value alone: `too_few_samples`,
    /// `not_guaranteed`, `not_simulated`, `no_price`, `untested`, `no_responses`, `overloaded`, or
    /// `not_allowed` (the case exceeds a system limit).
    pub reason: Option<&'static str>,
    /// Number of trials used for the estimate.
    pub trials: u32,
}

impl ThresholdCheck {
    /// Iterates over all threshold checks, grouped by case.
    pub(crate) fn all(
        results: &edgelag_experiment::ExperimentResults,
    ) -> impl Iterator<Item = ThresholdCheck> {
        results
            .checks()
            .map(|(assessment, check)| ThresholdCheck::new(assessment, check))
    }

    fn new(assessment: &Assessment, check: &Check) -> ThresholdCheck {
        let threshold = &check.threshold;
        let metric = threshold.selector.metric;
        let value = check.value.as_ref().ok();
        let interval = value.and_then(MetricValue::confidence_interval);

        ThresholdCheck {
            case: assessment.case.clone(),
            threshold: threshold.text.clone(),
            metric: metric.to_string(),
            label: metric.label(),
            namespace: value.and_then(MetricValue::namespace_label),
            location: value.and_then(|value| value.location.clone()),
            phase: value.and_then(|value| Some(value.phase.as_ref()?.to_string())),
            value: value.map(|value| value.estimate.value),
            is_at_least: value.is_some_and(|value| value.is_lower_bound),
            unit: metric.unit().name(),
            is_share: metric.unit() == Unit::Fraction,
            ci_lo: interval.map(|(low, _)| low),
            ci_hi: interval.map(|(_, high)| high),
            operator: threshold.operator.symbol(),
            limit: threshold.limit,
            status: assessment.status_for(check),
            reason: assessment.reason_for(check),
            trials: assessment.trials,
        }
    }
}
