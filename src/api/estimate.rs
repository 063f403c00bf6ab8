//! Estimates as users of the library get them.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{Scope, SummaryRow};
use edgelag_model::case::MetricKey;
use edgelag_report::format_estimate;
use edgelag_stats as stats;

/// One estimate over all trials, a row of `summary.csv`.
///
/// It prints with its unit and interval, such as `12.3 ms (11.9–12.7 ms)`.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Estimate {
    /// Sweep point or variant; empty if there is only one.
    pub case: String,
    /// Namespace; `*` for all namespaces together; `client.NAME` for the flows of a client.
    pub namespace: String,
    /// Location; `*` for all locations together.
    pub location: String,
    /// Operation, or cost item for costs; `*` for all.
    pub op: &'static str,
    /// Name of the metric.
    pub metric: &'static str,
    /// Name of the statistic.
    pub stat: &'static str,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s` or `USD`.
    pub unit: &'static str,
    /// Value.
    #[schemars(with = "Option<f64>")]
    pub value: f64,
    /// Lower bound of the 95% confidence interval.
    pub ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval.
    pub ci_hi: Option<f64>,
    /// Number of trials behind it.
    pub trials: u32,
    /// Number of operations, writes or other items behind it; in a sampled run, those that the
    /// sample stands for.
    pub n: u64,
    /// `before`, `during`, `recovery`, `after`, or `busiest_hour`; `during:NAME` or `recovery:NAME`
    /// for one of several incidents; `*` for a value that has no phase.
    pub phase: String,
    /// The typed form of `op`, `metric` and `stat`, which selects the format.
    #[serde(skip)]
    measure: MetricKey,
}

impl Estimate {
    /// The 95% confidence interval; `None` if it cannot be computed.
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
