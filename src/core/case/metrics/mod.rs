//! The metrics of `summary.csv`: meaning, unit, statistics and range. Gates, confidence bounds,
//! `edgelag metrics`, the page and the README use this table. `tests/it/metrics.rs` compares it
//! with published results and the README.

mod key_metrics;
mod table;

pub use key_metrics::{KEY_METRICS, KeyMetric, QuantityKind};
pub use table::{METRICS, MetricName};

/// Whether lower or higher values of a metric are better.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Better {
    /// Lower values are better.
    Lower,
    /// Higher values are better.
    Higher,
    /// The metric describes the workload, not its quality.
    Neither,
}

/// The kind of event that counts as independent for a share.
///
/// One event often decides the outcome of many operations: a single slow write can cause a thousand
/// stale reads. So if a share is 0 in all trials, its upper confidence bound depends on the number
/// of these events, not on the number of operations.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Independent {
    /// Trials, as for every mean and percentile.
    Trials,
    /// Operations, for example if each one can lose its own message.
    Operations,
    /// Writes: a single write can cause many stale reads.
    Writes,
    /// Fetches: a single fetch can cause many hits.
    Fetches,
    /// Writes or operations, whichever are fewer: both stale reads and failures matter.
    WritesOrOperations,
}

/// Which failed operations a metric ignores.
///
/// A system that fails can look better in such a metric than a system that works. So comparisons
/// give no verdict when such failures occur.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IgnoredFailures {
    /// None: the metric counts failures.
    None,
    /// Failures of the operation that it measures. For example, latency covers only answered
    /// operations.
    SameOperation,
    /// Failures of any operation. For example, reads are fresher if writes fail. Failures of other
    /// operations matter only if the variant that fails has the better value.
    AnyOperation,
    /// Failures of a rare operation, which hardly change a share of all operations.
    RareOperation,
}

/// A metric of `summary.csv`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metric {
    /// Its name in `summary.csv`.
    pub name: &'static str,
    /// Its definition, as a sentence without a full stop.
    pub meaning: &'static str,
    /// Unit of its values: `s`, `1`, `1/s`, `B`, `B/s` or `USD`.
    pub unit: &'static str,
    /// Statistics over all locations; empty if it exists only for single locations. The first one
    /// is the default in gates.
    pub stats: &'static [&'static str],
    /// Statistics for single locations; empty if it exists only for all locations together.
    pub at_locations: &'static [&'static str],
    /// Operations that it is reported for. If the first one is `*`, it is the default in gates.
    pub ops: &'static [&'static str],
    /// How comparisons rank its values.
    pub better: Better,
    /// For a share: the independent events behind it.
    pub independent: Independent,
    /// The failures that it ignores.
    pub ignored_failures: IgnoredFailures,
}

/// Joins an operation, a metric and a statistic to a name for tables, such as `read latency p99`.
/// The operation `*` and the statistic `rate` are left out.
pub fn name_in_tables(op_metric_stat: &[&'static str; 3]) -> String {
    let mut words = op_metric_stat.to_vec();
    words.retain(|&word| word != "*" && word != "rate");
    words.join(" ")
}

impl Metric {
    /// The metric with this name in `summary.csv`, if there is one.
    pub fn from_name(name: &str) -> Option<&'static Metric> {
        METRICS.iter().find(|metric| metric.name == name)
    }

    /// The statistics for a location, or for all. The first one is the default in gates.
    pub fn stats_at(&self, location: Option<&str>) -> &'static [&'static str] {
        if location.is_some() || self.stats.is_empty() {
            self.at_locations
        } else {
            self.stats
        }
    }

    /// Whether a statistic is a share, from 0 to 1.
    pub fn is_share(&self, stat: &str) -> bool {
        self.unit == "1" && stat == "rate"
    }

    /// The range of its default statistic, in words for the reference.
    pub fn range(&self) -> &'static str {
        if self.is_share(self.default_stat(None)) {
            return "0 to 1";
        }

        match self.unit {
            "s" => "0 s or more",
            "1/s" => "0 /s or more",
            "B" => "0 B or more",
            "B/s" => "0 B/s or more",
            "USD" => "0 USD or more",
            _ => "0 or more",
        }
    }

    /// The statistic that is used if none is named.
    pub fn default_stat(&self, location: Option<&str>) -> &'static str {
        self.stats_at(location)[0]
    }
}
