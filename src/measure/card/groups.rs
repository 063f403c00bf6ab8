//! Compared values, grouped by what they measure, and their names.

use edgelag_base::dist::PercentileKey;
use edgelag_model::case::{MetricDefinition, MetricName, Stat};
use edgelag_scenario::text::escape;

use crate::observation::Observation;
use crate::validation::{ValidatedMetric, ValidationStatus};

/// The values of one metric, at one location and for one operation. There is at least one, and
/// percentiles are in ascending order.
#[derive(Clone, Copy)]
pub(super) struct MetricGroup<'v> {
    pub(super) values: &'v [ValidatedMetric],
}

/// The percentiles of a group.
pub(super) struct ComparedPercentiles<'v> {
    /// In ascending order.
    pub(super) all: Vec<&'v ValidatedMetric>,
    pub(super) lowest: &'v ValidatedMetric,
    /// The lowest one if the median was not measured.
    pub(super) median: &'v ValidatedMetric,
    pub(super) highest: &'v ValidatedMetric,
}

/// Divides values in which those that belong together follow each other.
pub(super) fn groups(values: &[ValidatedMetric]) -> Vec<MetricGroup<'_>> {
    values
        .chunk_by(|a, b| a.measured.is_same_series(&b.measured))
        .map(|values| MetricGroup { values })
        .collect()
}

impl<'v> MetricGroup<'v> {
    /// Empty for all locations together.
    pub(super) fn location(self) -> &'v str {
        &self.first().location
    }

    pub(super) fn operation(self) -> &'static str {
        self.first().operation
    }

    pub(super) fn has_metric(self, metric: MetricName) -> bool {
        self.first().metric == metric.name()
    }

    /// Whether any of its values differs from its prediction.
    pub(super) fn differs(self) -> bool {
        self.values
            .iter()
            .any(|value| value.verdict == ValidationStatus::Fail)
    }

    /// `None` if this statistic was not measured.
    pub(super) fn stat(self, stat: Stat) -> Option<&'v ValidatedMetric> {
        self.values
            .iter()
            .find(|value| value.measured.stat == stat.name())
    }

    /// `None` if it has none.
    pub(super) fn percentiles(self) -> Option<ComparedPercentiles<'v>> {
        let all: Vec<&ValidatedMetric> = self
            .values
            .iter()
            .filter(|value| quantile_level(value).is_some())
            .collect();
        let lowest = *all.first()?;
        let highest = *all.last()?;

        Some(ComparedPercentiles {
            all,
            lowest,
            median: self.stat(Stat::P50).unwrap_or(lowest),
            highest,
        })
    }

    /// `reads in AMS`, `AMS hit ratio`.
    pub(super) fn name(self) -> String {
        if !self.has_metric(MetricName::Latency) {
            return display_name(self.first()).replace(" p50", "");
        }

        let name = match self.location() {
            "" => format!("{}s", self.operation()),
            location => format!("{}s in {location}", self.operation()),
        };
        with_row_label(&name, self.first())
    }

    fn first(self) -> &'v Observation {
        &self.values[0].measured
    }
}

/// The share of requests below a percentile: 0.9 for `p90`. `None` for other statistics.
pub(super) fn quantile_level(value: &ValidatedMetric) -> Option<f64> {
    match PercentileKey::parse(&value.measured.stat)? {
        PercentileKey::At(q) => Some(q),
        PercentileKey::Mean => None,
    }
}

/// The name of a measured value in tables and messages: `AMS read p50`, `SIN hit ratio`.
pub(super) fn display_name(measured: &Observation) -> String {
    let stat = &measured.stat;
    let label = match MetricDefinition::from_name(measured.metric).map(|metric| metric.id) {
        Some(MetricName::Latency) => format!("{} {stat}", measured.operation),
        Some(MetricName::ErrorRate) => format!("{} error rate", measured.operation),
        Some(MetricName::StaleRate) => "stale reads".to_owned(),
        Some(MetricName::TVisibility) => format!("write visible {stat}"),
        _ => format!(
            "{} {}",
            measured.metric.replace('_', " "),
            stat.replace("rate", "")
        ),
    };
    with_row_label(format!("{} {label}", measured.location).trim(), measured)
}

fn with_row_label(name: &str, measured: &Observation) -> String {
    match &measured.row {
        Some(row) => format!("{name} ({})", escape(row)),
        None => name.to_owned(),
    }
}
