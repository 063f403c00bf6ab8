//! Defines the meaning, unit, statistics, and range of every metric in `summary.csv`.
//!
//! This table is the single source of truth for thresholds, confidence bounds,
//! `edgelag list metrics`, the HTML report, and the README.

mod columns;
mod conditions;
mod key;
mod table;

pub use columns::{OpLabel, Stat, Unit};
pub use conditions::{Prerequisite, TestedBy};
pub use key::{MetricKey, WRITE_KINDS};
pub use table::{METRICS, MetricName};

/// The `location` label value that evaluates each location separately.
pub const EACH_LOCATION: &str = "each";

/// The time span that each value of a metric covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TimeCoverage {
    /// One value per phase (such as normal operation or an incident), because an average across
    /// phases would depend on the trial length.
    Phase,
    /// One value per incident, including its recovery.
    Incident,
    /// One value per case.
    Case,
    /// One value per case, known only once a trial ends. Cases with incidents don't report it.
    SteadyCase,
}

/// Whether lower or higher values of a metric are better.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Polarity {
    /// Lower values are better.
    Lower,
    /// Higher values are better.
    Higher,
    /// The metric describes the workload, so neither direction is better.
    Neither,
}

/// The rule for reducing a selector's matching rows to one value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Aggregation {
    /// Takes the worst value across operations and namespaces.
    Worst,
    /// Pools operations within each namespace, then takes the worst namespace.
    Pooled,
    /// Sums across operations and namespaces.
    Sum,
}

/// How much a metric matters to a reader, most severe first. A summary's headline reports the most
/// severe metric that has something to show.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Severity {
    /// Applies only if the system never recovers.
    NoRecovery,
    /// Applies only if closed-loop clients lose over half of their throughput.
    Collapse,
    /// Applies only if demand exceeds capacity.
    Overload,
    LostWrites,
    Downtime,
    Errors,
    FailedFlows,
    LostUpdates,
    StaleReads,
    NotFound,
    HitRatio,
    OriginRequests,
    Cost,
    Latency,
    /// All other metrics, and those whose condition doesn't hold.
    Minor,
}

/// The kind of event that counts as one independent sample when estimating a fraction.
///
/// Operation outcomes are often correlated: one slow write can cause a thousand stale reads. When a
/// fraction is 0 in every trial, its upper confidence bound must therefore use the independent
/// event count instead of the operation count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IndependenceUnit {
    /// Each trial is one sample. All means and percentiles use this unit.
    Trials,
    /// Each operation is an independent sample, e.g., under random message loss.
    Operations,
    /// Each write is one sample, since it can cause many stale reads.
    Writes,
    /// Each fetch is one sample, since it can produce many cache hits.
    Fetches,
    /// Each write burst is one sample, since a failover loses all unreplicated writes at once.
    Bursts,
    /// Each data change that could break a flow is one sample, since a single change, such as a
    /// deployment, can affect many flows.
    Changes,
}

/// Static metadata for one metric in `summary.csv`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MetricDefinition {
    /// The identifier used in code.
    pub id: MetricName,
    /// The name used in `summary.csv`.
    pub name: &'static str,
    /// The lowercase display name used in summaries.
    pub label: &'static str,
    /// A one-sentence definition with no trailing period.
    pub meaning: &'static str,
    /// The unit of measurement.
    pub unit: Unit,
    /// The statistics reported across all locations, or empty if the metric is per-location only.
    /// Thresholds default to the first.
    pub stats: &'static [Stat],
    /// The statistics reported per location, or empty if the metric has no per-location breakdown.
    pub location_stats: &'static [Stat],
    pub coverage: TimeCoverage,
    /// The operation types this metric is reported for. See [`MetricDefinition::default_op`].
    pub ops: &'static [OpLabel],
    pub aggregation: Aggregation,
    /// The direction that counts as better when comparing values.
    pub polarity: Polarity,
    pub severity: Severity,
    /// The event that counts as one independent sample. Applies only to fractions.
    pub independence_unit: IndependenceUnit,
    /// Whether the metric describes flows, which can span namespaces. Flow metrics are attributed
    /// to the user's location.
    pub is_flow_metric: bool,
    /// Whether the metric is a plain request or byte count, and thus insensitive to short queueing
    /// delays.
    pub counts_traffic: bool,
    /// The feature that a case must use for this metric to be reported.
    pub requires: Prerequisite,
    /// The conditions that a run must exercise before a threshold on this metric can pass.
    pub tested_by: TestedBy,
}

impl MetricDefinition {
    /// Looks up a metric by its `summary.csv` name.
    pub fn from_name(name: &str) -> Option<&'static MetricDefinition> {
        METRICS.iter().find(|metric| metric.name == name)
    }

    /// Returns the statistics available at `location`, or across all locations for `None`.
    /// Thresholds default to the first.
    pub fn stats_at(&self, location: Option<&str>) -> &'static [Stat] {
        if location.is_some() || self.stats.is_empty() {
            self.location_stats
        } else {
            self.stats
        }
    }

    /// Describes the default statistic's range for the reference manual.
    pub fn range(&self) -> &'static str {
        match self.unit {
            Unit::Seconds => "0 s or more",
            Unit::PerSecond => "0/s or more",
            Unit::Bytes => "0 B or more",
            Unit::BytesPerSecond => "0 B/s or more",
            Unit::Dollars => "$0 or more",
            Unit::Fraction if self.id == MetricName::Utilization => "0 or more",
            Unit::Fraction => "0 to 1",
            Unit::Count => "0 or more",
        }
    }

    /// Returns the statistic to use when a selector doesn't specify one.
    pub fn default_stat(&self, location: Option<&str>) -> Stat {
        self.stats_at(location)[0]
    }

    /// Returns the operation to use when a selector doesn't specify one.
    ///
    /// The default is `OpLabel::All` if it comes first in [`MetricDefinition::ops`]. Otherwise, the
    /// result is `None`, which selects every per-operation row.
    pub fn default_op(&self) -> Option<OpLabel> {
        self.ops.first().copied().filter(|&op| op == OpLabel::All)
    }
}
