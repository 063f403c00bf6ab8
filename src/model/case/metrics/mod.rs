//! The metrics of `summary.csv`: meaning, unit, statistics and range. Thresholds, confidence
//! bounds, `edgelag list metrics`, the page and the README use this table.

mod columns;
mod conditions;
mod key;
mod table;

pub use columns::{OpLabel, Stat, Unit};
pub use conditions::{Prerequisite, TestedBy};
pub use key::{MetricKey, WRITE_KINDS};
pub use table::{METRICS, MetricName};

/// The `location` label that selects every location separately.
pub const EACH_LOCATION: &str = "each";

/// The time that a metric's values describe.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TimeCoverage {
    /// Each phase has its own value, because an average across phases would depend on the trial
    /// length.
    Phase,
    /// Each incident has one value, which includes its recovery.
    Incident,
    /// The case has one value.
    Case,
    /// The value is known only at the end of a trial, so a case with incidents has none.
    SteadyCase,
}

/// Whether lower or higher values of a metric are better.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Polarity {
    /// Lower values are better.
    Lower,
    /// Higher values are better.
    Higher,
    /// The metric describes the workload, not its quality.
    Neither,
}

/// How the rows that a selector matches combine into one value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Aggregation {
    /// The worst operation in the worst namespace counts.
    Worst,
    /// A namespace's operations form one sample, and the worst namespace counts.
    Pooled,
    /// Operations and namespaces add up.
    Sum,
}

/// From which share a metric is a harm: something that every summary reports without being asked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AlertLevel {
    /// From the first occurrence.
    Any,
    /// From 1%.
    OnePercent,
    /// From 90%, above which the wait in a queue grows steeply.
    Saturation,
}

impl AlertLevel {
    /// The lowest share that is a harm, above 0 and below 1.
    pub fn min_fraction(self) -> f64 {
        match self {
            AlertLevel::Any => f64::MIN_POSITIVE,
            AlertLevel::OnePercent => 0.01,
            AlertLevel::Saturation => 0.9,
        }
    }
}

/// The kind of event that counts as independent for a share.
///
/// One event often decides the outcome of many operations: a single slow write can cause a thousand
/// stale reads. So if a share is 0 in all trials, its upper confidence bound depends on the number
/// of these events, not on the number of operations.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IndependenceUnit {
    /// Trials, as for every mean and percentile.
    Trials,
    /// Operations, for example if each one can lose its own message.
    Operations,
    /// Writes: a single write can cause many stale reads.
    Writes,
    /// Fetches: a single fetch can cause many hits.
    Fetches,
    /// Bursts of writes: a single failover loses all writes that have not been replicated.
    Bursts,
    /// Changes that could make a flow fail: a single deployment can affect many flows.
    Changes,
}

/// A metric of `summary.csv`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MetricDefinition {
    /// Its name in code.
    pub id: MetricName,
    /// Its name in `summary.csv`.
    pub name: &'static str,
    /// What summaries call it, in lower case.
    pub label: &'static str,
    /// Its definition, as a sentence without a full stop.
    pub meaning: &'static str,
    /// Unit of its values.
    pub unit: Unit,
    /// Statistics over all locations; empty if it exists only for single locations. The first one
    /// is the default in thresholds.
    pub stats: &'static [Stat],
    /// Statistics for single locations; empty if it exists only for all locations together.
    pub location_stats: &'static [Stat],
    pub coverage: TimeCoverage,
    /// Operations that it is reported for. See [`MetricDefinition::default_op`].
    pub ops: &'static [OpLabel],
    pub aggregation: Aggregation,
    /// How comparisons rank its values.
    pub polarity: Polarity,
    /// `None` if no value is a harm.
    pub alert_level: Option<AlertLevel>,
    /// For a share: the independent events behind it.
    pub independence_unit: IndependenceUnit,
    /// Whether it describes the flows of a client, which can span namespaces. Its locations are
    /// those of the users.
    pub is_flow_metric: bool,
    /// Whether it only counts requests or bytes, so that short waits in queues don't change it.
    pub counts_traffic: bool,
    /// The feature without which a case has no rows for it.
    pub requires: Prerequisite,
    /// What a run needs before a threshold on it can pass.
    pub tested_by: TestedBy,
}

impl MetricDefinition {
    /// The metric with this name in `summary.csv`, if there is one.
    pub fn from_name(name: &str) -> Option<&'static MetricDefinition> {
        METRICS.iter().find(|metric| metric.name == name)
    }

    /// The statistics for a location, or for all. The first one is the default in thresholds.
    pub fn stats_at(&self, location: Option<&str>) -> &'static [Stat] {
        if location.is_some() || self.stats.is_empty() {
            self.location_stats
        } else {
            self.stats
        }
    }

    /// The range of its default statistic, in words for the reference.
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

    /// The statistic that is used if none is named.
    pub fn default_stat(&self, location: Option<&str>) -> Stat {
        self.stats_at(location)[0]
    }

    /// What a selection without an operation means: the row for all operations together, if that is
    /// the first of [`MetricDefinition::ops`]. Otherwise `None`, which selects the row of each
    /// operation.
    pub fn default_op(&self) -> Option<OpLabel> {
        self.ops.first().copied().filter(|&op| op == OpLabel::All)
    }
}
