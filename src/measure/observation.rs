//! Measured metric values and their confidence intervals.

use serde::Serialize;

use edgelag_model::case::{MetricDefinition, MetricName, Unit};
use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;

/// A measured metric value that can be compared against a simulation.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Observation {
    /// The location name, or an empty string for an aggregate over all locations.
    pub location: String,
    /// The operation name: `read` or `write`.
    pub operation: &'static str,
    /// The metric name, as shown by `edgelag list metrics`.
    pub metric: &'static str,
    /// The statistic, such as `p50`, `mean`, or `rate`.
    pub stat: String,
    /// The source row's label (timestamp, instance, or row number). Set only when a table has
    /// multiple rows for the same location and operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub row: Option<String>,
    /// The value, in the metric's unit. The confidence interval is absent if the sample size is
    /// unknown.
    pub estimate: IntervalEstimate,
}

impl Observation {
    /// Returns true if both observations have the same metric, location, operation, and row.
    pub(crate) fn is_same_series(&self, other: &Observation) -> bool {
        self.metric == other.metric
            && self.operation == other.operation
            && self.location == other.location
            && self.row == other.row
    }

    /// Returns the metric's unit, as shown by `edgelag list metrics`.
    pub fn unit(&self) -> Unit {
        MetricDefinition::from_name(self.metric).map_or(Unit::Seconds, |metric| metric.unit)
    }

    /// Creates a `rate` observation for a read metric.
    pub(crate) fn for_reads(
        metric: MetricName,
        location_name: Option<&str>,
        estimate: IntervalEstimate,
    ) -> Observation {
        Observation {
            location: location_name.unwrap_or_default().to_owned(),
            operation: OpKind::Read.name(),
            metric: metric.name(),
            stat: "rate".to_owned(),
            row: None,
            estimate,
        }
    }
}

/// Estimates a proportion, given the `fraction` observed in a sample of `count` requests. If
/// `count` is known, attaches a 95% Wilson score interval (Wilson, JASA 22, 1927), which remains
/// valid near 0 and 1.
pub(crate) fn proportion_estimate(fraction: f64, count: Option<f64>) -> IntervalEstimate {
    let mut estimate = point_estimate(fraction, count);
    if let Some(count) = count {
        let weight = 1.96 * 1.96 / count;
        let center = (fraction + weight / 2.0) / (1.0 + weight);
        let margin =
            (weight * (fraction * (1.0 - fraction) + weight / 4.0)).sqrt() / (1.0 + weight);
        estimate.interval = Some((
            (center - margin).min(fraction),
            (center + margin).max(fraction),
        ));
    }
    estimate
}

/// Creates an estimate with sample size `count` and no confidence interval.
pub(crate) fn point_estimate(value: f64, count: Option<f64>) -> IntervalEstimate {
    IntervalEstimate {
        value,
        interval: None,
        trials: 1,
        n: count.unwrap_or(0.0) as u64,
    }
}
