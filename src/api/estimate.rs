//! The public representation of a metric estimate.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{Scope, SummaryRow};
use edgelag_model::case::MetricKey;
use edgelag_report::format_estimate;
use edgelag_stats as stats;

/// A metric estimate aggregated over all trials. Corresponds to a row in `summary.csv`.
///
/// The text form includes the unit and confidence interval, as in `12.3 ms (11.9–12.7 ms)`.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Estimate {
    /// Sweep point or variant. Empty if the scenario has a single case.
    pub case: String,
    /// Namespace name, `*` for all namespaces combined, or `client.NAME` for a client group's
    /// flows.
    pub namespace: String,
    /// Location name, or `*` for all locations combined.
    pub location: String,
    /// Operation, or line item for cost metrics. `*` means all.
    pub op: &'static str,
    /// Metric name.
    pub metric: &'static str,
    /// Statistic name.
    pub stat: &'static str,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s`, or `USD`.
    pub unit: &'static str,
    /// Point estimate.
    #[schemars(with = "Option<f64>")]
    pub value: f64,
    /// Lower bound of the 95% confidence interval.
    pub ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval.
    pub ci_hi: Option<f64>,
    /// Number of trials used for the estimate.
    pub trials: u32,
    /// Number of observations, such as operations or writes. Sampled runs report the count that the
    /// sample represents.
    pub n: u64,
    /// Phase that the value covers: `before`, `during`, `recovery`, `after`, or `busiest_hour`.
    /// With multiple incidents, `during:NAME` and `recovery:NAME` identify a specific one. `*`
    /// means no phase applies.
    pub phase: String,
    /// Typed equivalent of `op`, `metric`, and `stat`. `Display` uses it to format the value.
    #[serde(skip)]
    measure: MetricKey,
}

impl Estimate {
    /// Returns the 95% confidence interval as `(low, high)`, or `None` if it can't be computed.
    pub fn interval(&self) -> Option<(f64, f64)> {
        self.ci_lo.zip(self.ci_hi)
    }

    pub(crate) fn new(
        case: &str,
        scope: &Scope,
        measure: MetricKey,
        estimate: stats::IntervalEstimate,
    ) -> Estimate {
        let stats::IntervalEstimate {
            value,
            interval,
            trials,
            n,
        } = estimate;
        Estimate {
            case: case.to_owned(),
            namespace: scope.namespace_or_star().to_owned(),
            location: scope.location_or_star().to_owned(),
            op: measure.op.name(),
            metric: measure.name.name(),
            stat: measure.stat.name(),
            unit: measure.unit().name(),
            value,
            ci_lo: interval.map(|(low, _)| low),
            ci_hi: interval.map(|(_, high)| high),
            trials,
            n,
            phase: scope.phase_or_star(),
            measure,
        }
    }
}

impl From<&SummaryRow> for Estimate {
    fn from(row: &SummaryRow) -> Estimate {
        Estimate::new(&row.case, row.scope(), row.metric_key(), row.estimate)
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let estimate = stats::IntervalEstimate {
            value: self.value,
            interval: self.interval(),
            trials: self.trials,
            n: self.n,
        };
        let text = format_estimate(&estimate, self.measure.unit());
        formatter.pad(&text)
    }
}
