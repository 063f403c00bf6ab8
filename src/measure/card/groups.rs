//! Compared values, grouped by what they measure, and their names.

use edgelag_base::dist::PercentileKey;
use edgelag_model::case::{MetricDefinition, MetricName, Stat};
use edgelag_scenario::text::escape;

use crate::observation::Observation;
use crate::validation::{Conformity, Validated};

/// The values of one metric, at one location and for one operation. There is at least one, and
/// percentiles are in ascending order.
#[derive(Clone, Copy)]
pub(super) struct Group<'v> {
    pub(super) values: &'v [Validated],
}

/// The percentiles of a group.
pub(super) struct ComparedPercentiles<'v> {
    /// In ascending order.
    pub(super) all: Vec<&'v Validated>,
    pub(super) lowest: &'v Validated,
    /// The lowest one if the median was not measured.
    pub(super) median: &'v Validated,
    pub(super) highest: &'v Validated,
}

/// Divides values in which those that belong together follow each other.
pub(super) fn groups(values: &[Validated]) -> Vec<Group<'_>> {
    values
        .chunk_by(|a, b| a.measured.is_alike(&b.measured))
        .map(|values| Group { values })
        .collect()
}

impl<'v> Group<'v> {
    /// Empty for all locations together.
    pub(super) fn location(self) -> &'v str {
        &self.first().location
    }

    pub(super) fn operation(self) -> &'static str {
        self.first().operation
    }

    pub(super) fn is_of(self, metric: MetricName) -> bool {
        self.first().metric == metric.name()
    }

    /// Whether any of its values differs from its prediction.
    pub(super) fn differs(self) -> bool {
        self.values
            .iter()
            .any(|value| value.verdict == Conformity::Fail)
    }

    /// `None` if this statistic was not measured.
    pub(super) fn stat(self, stat: Stat) -> Option<&'v Validated> {
        self.values
            .iter()
            .find(|value| value.measured.stat == stat.name())
    }

    /// `None` if it has none.
    pub(super) fn percentiles(self) -> Option<ComparedPercentiles<'v>> {
        let all: Vec<&Validated> = self
            .values
            .iter()
            .filter(|value| share_of(value).is_some())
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
        if !self.is_of(MetricName::Latency) {
            return measured_name(self.first()).replace(" p50", "");
        }

        let name = match self.location() {
            "" => format!("{}s", self.operation()),
            location => format!("{}s in {location}", self.operation()),
        };
        with_row(&name, self.first())
    }

    fn first(self) -> &'v Observation {
        &self.values[0].measured
    }
}

/// The share of requests below a percentile: 0.9 for `p90`. `None` for other statistics.
pub(super) fn share_of(value: &Validated) -> Option<f64> {
    match PercentileKey::parse(&value.measured.stat)? {
        PercentileKey::At(share) => Some(share),
        PercentileKey::Mean => None,
    }
}

/// The name of a measured value in tables and messages: `AMS read p50`, `SIN hit ratio`.
pub(super) fn measured_name(measured: &Observation) -> String {
    let stat = &measured.stat;
    let what = match MetricDefinition::from_name(measured.metric).map(|metric| metric.id) {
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
    with_row(format!("{} {what}", measured.location).trim(), measured)
}

fn with_row(name: &str, measured: &Observation) -> String {
    match &measured.row {
        Some(row) => format!("{name} ({})", escape(row)),
        None => name.to_owned(),
    }
}
