//! Groups validation results by metric and builds their display names.

use edgelag_base::dist::PercentileKey;
use edgelag_model::case::{MetricDefinition, MetricName, Stat};
use edgelag_scenario::text::escape;

use crate::observation::Observation;
use crate::validation::{ValidatedMetric, ValidationStatus};

/// The results for one metric, location, operation, and input row. A group is never empty, and its
/// percentiles are in ascending order.
#[derive(Clone, Copy)]
pub(super) struct MetricGroup<'v> {
    pub(super) values: &'v [ValidatedMetric],
}

/// A group's percentile results, excluding other statistics such as the mean.
pub(super) struct ComparedPercentiles<'v> {
    /// Sorted from lowest to highest percentile.
    pub(super) all: Vec<&'v ValidatedMetric>,
    pub(super) lowest: &'v ValidatedMetric,
    /// The p50 result, or `lowest` if p50 wasn't measured.
    pub(super) median: &'v ValidatedMetric,
    pub(super) highest: &'v ValidatedMetric,
}

/// Splits `values` into metric groups. Each group's values must already be adjacent.
pub(super) fn groups(values: &[ValidatedMetric]) -> Vec<MetricGroup<'_>> {
    values
        .chunk_by(|a, b| a.measured.is_same_series(&b.measured))
        .map(|values| MetricGroup { values })
        .collect()
}

impl<'v> MetricGroup<'v> {
    /// Returns the location name, or an empty string for an aggregate over all locations.
    pub(super) fn location(self) -> &'v str {
        &self.first().location
    }

    pub(super) fn operation(self) -> &'static str {
        self.first().operation
    }

    pub(super) fn has_metric(self, metric: MetricName) -> bool {
        self.first().metric == metric.name()
    }

    /// Returns `true` if any value in the group failed validation.
    pub(super) fn differs(self) -> bool {
        self.values
            .iter()
            .any(|value| value.verdict == ValidationStatus::Fail)
    }

    /// Returns the result for `stat`, or `None` if it wasn't measured.
    pub(super) fn stat(self, stat: Stat) -> Option<&'v ValidatedMetric> {
        self.values
            .iter()
            .find(|value| value.measured.stat == stat.name())
    }

    /// Returns the group's percentiles, or `None` if none were measured.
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

    /// Returns a display name, such as `reads in AMS` or `AMS hit ratio`.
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

/// Returns a percentile's quantile level (0.9 for `p90`), or `None` for any other statistic.
pub(super) fn quantile_level(value: &ValidatedMetric) -> Option<f64> {
    match PercentileKey::parse(&value.measured.stat)? {
        PercentileKey::At(q) => Some(q),
        PercentileKey::Mean => None,
    }
}

/// Formats a measurement's name for tables and messages, such as `AMS read p50` or `SIN hit ratio`.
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
