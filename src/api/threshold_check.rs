//! Checks of thresholds as users of the library get them.

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{Assessment, Check, MetricValue, Status};
use edgelag_model::case::Unit;

/// The result of one threshold for one case, as in `thresholds.csv`. Reports the worst namespace or
/// location.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ThresholdCheck {
    /// Sweep point or variant; empty if there is only one.
    pub case: String,
    /// The threshold as written. `error_rate < 1%` has two checks: for reads and for writes.
    pub threshold: String,
    /// Name of the metric in thresholds, such as `read.p99`.
    pub metric: String,
    /// Human-readable metric name, such as `read p99`.
    pub label: String,
    /// Namespace of the value, or `client.NAME` for flows; `None` for all together, or without a
    /// value.
    pub namespace: Option<String>,
    /// Location of the value; `None` for all together, or without a value.
    pub location: Option<String>,
    /// Time that the value covers, such as `during`; `None` for the whole run.
    pub phase: Option<String>,
    /// The value of the metric; `None` if the case has none.
    pub value: Option<f64>,
    /// Whether the value is only a lower bound, because the run was too short.
    pub is_at_least: bool,
    /// Unit of the value and the limit: `1`, `s`, `1/s`, `B`, `B/s` or `USD`.
    pub unit: &'static str,
    /// Whether the value is a ratio, from 0 to 1.
    pub is_share: bool,
    /// Lower bound of the 95% confidence interval.
    pub ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval.
    pub ci_hi: Option<f64>,
    /// How the value must compare with the limit: `<`, `<=`, `>`, `>=` or `==`.
    pub operator: &'static str,
    /// Limit of the metric.
    pub limit: f64,
    /// Whether the case passes the threshold.
    pub status: Status,
    /// Why the value alone does not determine the status: `too_few_samples`, `not_guaranteed`,
    /// `not_simulated`, `no_price`, `untested`, `no_responses`, `overloaded`, or `not_allowed` if
    /// the case exceeds a limit of its system.
    pub reason: Option<&'static str>,
    /// Number of trials behind the value.
    pub trials: u32,
}

impl ThresholdCheck {
    /// The checks of all thresholds, case by case.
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
        let interval = value.and_then(|value| value.estimate.interval);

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
