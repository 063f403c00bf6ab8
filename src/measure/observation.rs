//! A measured value that a simulation can predict.

use serde::Serialize;

use edgelag_model::case::{MetricDefinition, MetricName, Unit};
use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;

/// A measured value of a metric.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Observation {
    /// The location; empty for all together.
    pub location: String,
    /// `read` or `write`.
    pub operation: &'static str,
    /// The metric, as in `edgelag list metrics`.
    pub metric: &'static str,
    /// The statistic: `p50`, `mean`, `rate`, …
    pub stat: String,
    /// Its time, instance or number, if a table has several rows for the same requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub row: Option<String>,
    /// The value in the unit of the metric. It has no interval if the number of samples is unknown.
    pub estimate: IntervalEstimate,
}

impl Observation {
    /// Whether both have the same metric, location, operation and row.
    pub(crate) fn is_same_series(&self, other: &Observation) -> bool {
        self.metric == other.metric
            && self.operation == other.operation
            && self.location == other.location
            && self.row == other.row
    }

    /// The unit of the value, as in `edgelag list metrics`.
    pub fn unit(&self) -> Unit {
        MetricDefinition::from_name(self.metric).map_or(Unit::Seconds, |metric| metric.unit)
    }

    /// The statistic `rate` of a metric of reads.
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

/// A share of `count` requests with the interval of Wilson (JASA 22, 1927), which also holds near 0
/// and 1.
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

/// A value without an interval that rests on `count` requests.
pub(crate) fn point_estimate(value: f64, count: Option<f64>) -> IntervalEstimate {
    IntervalEstimate {
        value,
        interval: None,
        trials: 1,
        n: count.unwrap_or(0.0) as u64,
    }
}
