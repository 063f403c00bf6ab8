//! The key metrics, which appear in the first table of a report and in comparisons.

use super::{Measure, MetricName, Stat};
use crate::model::workload::OpKind::{self, List, Read, Update, Write};

/// A statistic of a metric that is important enough for a name in plain words.
#[derive(Clone, Copy, Debug)]
pub struct KeyMetric {
    /// The full name, such as `read p99`.
    pub name: &'static str,
    /// The column heading; shorter than the name if the column before it gives the context.
    pub heading: &'static str,
    /// What its rows in `summary.csv` measure.
    pub measure: Measure,
    /// Selects the number format.
    pub quantity: QuantityKind,
    /// Whether it is shown for single runs too, or only in comparisons.
    pub in_single_runs: bool,
}

/// What the values of a metric measure.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuantityKind {
    /// A number from 0 to 1, shown in percent.
    Share,
    /// A time.
    Seconds,
    /// A number without a unit.
    Count,
    /// A cost in US dollars.
    Dollars,
}

impl KeyMetric {
    /// The key metric with this measure, if there is one.
    pub fn of(measure: Measure) -> Option<&'static KeyMetric> {
        KEY_METRICS
            .iter()
            .find(|key_metric| key_metric.measure == measure)
    }

    const fn new(name: &'static str, measure: Measure, quantity: QuantityKind) -> KeyMetric {
        KeyMetric {
            name,
            heading: name,
            measure,
            quantity,
            in_single_runs: true,
        }
    }

    const fn with_heading(self, heading: &'static str) -> KeyMetric {
        KeyMetric { heading, ..self }
    }

    const fn only_in_comparisons(self) -> KeyMetric {
        KeyMetric {
            in_single_runs: false,
            ..self
        }
    }
}

const fn share(name: &'static str, op: OpKind, metric: MetricName) -> KeyMetric {
    KeyMetric::new(name, Measure::rate(op, metric), QuantityKind::Share)
}

const fn seconds(name: &'static str, measure: Measure) -> KeyMetric {
    KeyMetric::new(name, measure, QuantityKind::Seconds)
}

const fn count(name: &'static str, measure: Measure) -> KeyMetric {
    KeyMetric::new(name, measure, QuantityKind::Count)
}

const fn dollars(name: &'static str, measure: Measure) -> KeyMetric {
    KeyMetric::new(name, measure, QuantityKind::Dollars)
}

/// All key metrics, in the order of tables.
pub static KEY_METRICS: [KeyMetric; 23] = [
    KeyMetric::new("useful operations", Measure::USEFUL, QuantityKind::Share)
        .with_heading("useful"),
    share("stale reads", Read, MetricName::StaleRate),
    share("stale keys in lists", List, MetricName::StaleRate).with_heading("stale in lists"),
    share("stale read-backs", Read, MetricName::StaleReadBacks).only_in_comparisons(),
    count(
        "versions behind",
        Measure::new(Read, MetricName::Behind, Stat::Mean),
    )
    .only_in_comparisons(),
    seconds("read p50", Measure::latency(Read, Stat::P50)),
    seconds("read p99", Measure::latency(Read, Stat::P99)).with_heading("p99"),
    seconds("write p50", Measure::latency(Write, Stat::P50)),
    seconds("write p99", Measure::latency(Write, Stat::P99)).with_heading("p99"),
    seconds("update p50", Measure::latency(Update, Stat::P50)),
    seconds("update p99", Measure::latency(Update, Stat::P99)).with_heading("p99"),
    share("edge hits", Read, MetricName::HitRatio),
    share("edge byte hits", Read, MetricName::ByteHitRatio).with_heading("byte hits"),
    share("fresh at commit", Read, MetricName::FreshAtCommit),
    seconds(
        "max staleness",
        Measure::new(Read, MetricName::StaleFor, Stat::Max),
    ),
    share("read availability", Read, MetricName::Availability),
    share("write availability", Write, MetricName::Availability),
    share("update availability", Update, MetricName::Availability),
    share("lost writes", Write, MetricName::LostWrites),
    share(
        "read-your-writes violations",
        Read,
        MetricName::RywViolations,
    )
    .only_in_comparisons(),
    share("lost updates", Update, MetricName::LostUpdates),
    dollars("monthly cost", Measure::MONTHLY_COST),
    share(
        "monotonic-read violations",
        Read,
        MetricName::MonotonicReadsViolations,
    )
    .only_in_comparisons(),
];
