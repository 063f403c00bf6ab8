//! Typed keys for reported values, such as `read.p99`.

use std::fmt;

use edgelag_base::Failure;

use super::{
    Aggregation, METRICS, MetricDefinition, MetricName, OpLabel, Polarity, Severity, Stat,
    TimeCoverage, Unit,
};
use crate::case::FlowFailure;
use crate::price::CostItem;
use crate::workload::OpKind;

/// The operations that metrics count as writes.
pub const WRITE_KINDS: [OpKind; 3] = [OpKind::Write, OpKind::Update, OpKind::Delete];

/// Identifies a reported value by operation (or operation group), metric, and statistic.
///
/// The `Display` impl writes the key's shortest form in threshold syntax.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct MetricKey {
    /// One of [`MetricDefinition::ops`], or a group of them. See [`MetricKey::row_keys`].
    pub op: OpLabel,
    pub name: MetricName,
    /// One of the statistics in [`MetricDefinition::stats_at`].
    pub stat: Stat,
}

impl MetricKey {
    pub const STALE_RATE: Self = Self::rate(OpKind::Read, MetricName::StaleRate);
    pub const MAX_STALENESS: Self = Self::staleness(Stat::Max);
    pub const LOST_WRITES: Self =
        Self::new(OpKind::Write, MetricName::LostWrites, Stat::PerIncident);
    pub const LOST_WRITE_RATE: Self = Self::LOST_WRITES.with_stat(Stat::Rate);
    pub const LOST_UPDATES: Self = Self::rate(OpKind::Update, MetricName::LostUpdates);

    pub const READ_P50: Self = Self::read_latency(Stat::P50);
    pub const READ_P99: Self = Self::read_latency(Stat::P99);
    pub const WRITE_P50: Self = Self::write_latency(Stat::P50);
    pub const WRITE_P99: Self = Self::write_latency(Stat::P99);

    pub const READ_ERROR_RATE: Self = Self::rate(OpKind::Read, MetricName::ErrorRate);
    pub const WRITE_ERROR_RATE: Self = Self::READ_ERROR_RATE.with_op(OpLabel::AllWrites);
    pub const DOWNTIME: Self = Self::for_all_ops(MetricName::LongestOutage, Stat::PerIncident);
    pub const FAILED_REQUESTS: Self =
        Self::for_all_ops(MetricName::FailedRequests, Stat::PerIncident);
    pub const RECOVERY: Self = Self::for_all_ops(MetricName::Recovery, Stat::PerIncident);

    pub const THROUGHPUT: Self = Self::for_all_ops(MetricName::Throughput, Stat::Rate);
    pub const HIT_RATIO: Self = Self::rate(OpKind::Read, MetricName::HitRatio);
    pub const ORIGIN_REQUESTS: Self = Self::rate(OpKind::Read, MetricName::OriginRequests);
    pub const UTILIZATION: Self = Self::for_all_ops(MetricName::Utilization, Stat::Rate);
    pub const MONTHLY_COST: Self = Self::for_all_ops(MetricName::Cost, Stat::PerMonth);

    pub const FLOW_FAILURES: Self = Self::for_all_ops(MetricName::FlowFailures, Stat::Rate);
    pub const FLOW_RETRIES: Self = Self::for_all_ops(MetricName::FlowRetries, Stat::Mean);
    pub const FLOW_CHANGES: Self = Self::for_all_ops(MetricName::FlowChanges, Stat::Rate);
    pub const FLOW_P50: Self = Self::flow_time(Stat::P50);
    pub const FLOW_P99: Self = Self::flow_time(Stat::P99);

    pub const fn new(op: OpKind, name: MetricName, stat: Stat) -> Self {
        Self {
            op: OpLabel::Op(op),
            name,
            stat,
        }
    }

    pub const fn for_all_ops(name: MetricName, stat: Stat) -> Self {
        Self {
            op: OpLabel::All,
            name,
            stat,
        }
    }

    /// Creates a key for an operation group. If the metric covers only one operation in the group,
    /// the key is normalized to it, so `staleness` and `read.staleness` compare equal.
    pub fn for_group(op: OpLabel, name: MetricName, stat: Stat) -> Self {
        let key = Self { op, name, stat };
        match key.row_keys()[..] {
            [row_key] => row_key,
            _ => key,
        }
    }

    pub const fn rate(op: OpKind, name: MetricName) -> Self {
        Self::new(op, name, Stat::Rate)
    }

    pub const fn mean(op: OpKind, name: MetricName) -> Self {
        Self::new(op, name, Stat::Mean)
    }

    pub const fn latency(op: OpKind, stat: Stat) -> Self {
        Self::new(op, MetricName::Latency, stat)
    }

    pub const fn read_latency(stat: Stat) -> Self {
        Self::latency(OpKind::Read, stat)
    }

    /// Selects the latency of writes, updates, and deletes combined.
    pub const fn write_latency(stat: Stat) -> Self {
        Self::read_latency(stat).with_op(OpLabel::AllWrites)
    }

    pub const fn staleness(stat: Stat) -> Self {
        Self::new(OpKind::Read, MetricName::Staleness, stat)
    }

    pub const fn flow_time(stat: Stat) -> Self {
        Self::for_all_ops(MetricName::FlowTime, stat)
    }

    pub fn errors_by(op: OpKind, cause: Failure) -> Self {
        Self::new(op, MetricName::ErrorRate, cause.into())
    }

    pub fn flow_failures_by(cause: FlowFailure) -> Self {
        Self::FLOW_FAILURES.with_stat(cause.into())
    }

    /// Selects one line item on the monthly bill.
    pub const fn item_cost(item: CostItem) -> Self {
        Self::MONTHLY_COST.with_op(OpLabel::Cost(item))
    }

    #[must_use]
    pub const fn with_stat(self, stat: Stat) -> Self {
        Self { stat, ..self }
    }

    #[must_use]
    pub const fn with_op(self, op: OpLabel) -> Self {
        Self { op, ..self }
    }

    /// Iterates over every metric's main statistics in table order, with separate keys for reads
    /// and writes.
    pub fn all() -> impl Iterator<Item = Self> {
        METRICS.iter().flat_map(main_keys)
    }

    /// Returns the `summary.csv` row keys for the operations that this key covers. The metric's
    /// `aggregation` determines how the rows combine.
    pub fn row_keys(self) -> Vec<Self> {
        let ops = self.definition().ops;
        if self.op != OpLabel::AllWrites && ops.contains(&self.op) {
            return vec![self];
        }

        ops.iter()
            .filter(|&&op| op != OpLabel::AllWrites && self.op.includes(op))
            .map(|&op| self.with_op(op))
            .collect()
    }

    pub fn definition(self) -> &'static MetricDefinition {
        self.name.definition()
    }

    pub fn unit(self) -> Unit {
        match self.definition().unit {
            Unit::Count if self.stat.is_rate() => Unit::Fraction,
            unit => unit,
        }
    }

    /// Returns the `op`, `metric`, and `stat` cells of a CSV row.
    pub fn names(self) -> [&'static str; 3] {
        [self.op.name(), self.name.name(), self.stat.name()]
    }

    /// Returns the display name, such as `max staleness` or `read latency p99`.
    pub fn label(self) -> String {
        let subject = self.label_without_stat();
        let is_implied = matches!(self.stat, Stat::Rate | Stat::PerIncident)
            || self.definition().stats_at(None) == [self.stat];

        match self.stat {
            _ if is_implied => subject,
            Stat::Rate | Stat::Mean => format!("mean {subject}"),
            Stat::Max => format!("max {subject}"),
            cause if cause.is_cause() => format!("{subject} due to {}", cause.label()),
            percentile => format!("{subject} {percentile}"),
        }
    }

    /// Returns the display name without the statistic, such as `read latency`.
    pub fn label_without_stat(self) -> String {
        let MetricDefinition { label, ops, .. } = *self.definition();
        let covers_reads_and_writes = ops.contains(&OpLabel::READ) && ops.contains(&OpLabel::WRITE);

        match self.op {
            OpLabel::All => label.to_owned(),
            OpLabel::Cost(item) => format!("{label} of {}", item.name().replace('_', " ")),
            OpLabel::Tier(tier) => format!("{} {label}", tier.name()),
            OpLabel::AllWrites => format!("write {label}"),
            OpLabel::Op(kind) if self.name == MetricName::FailedRequests => {
                format!("failed {}s", kind.name())
            }
            OpLabel::Op(_) if self.op == ops[0] && !covers_reads_and_writes => label.to_owned(),
            OpLabel::Op(kind) => format!("{} {label}", kind.name()),
        }
    }

    pub fn severity(self) -> Severity {
        self.definition().severity
    }

    /// Returns true if the metric measures work that failed or was lost, so that any value above
    /// zero is a problem.
    pub fn counts_failures(self) -> bool {
        (Severity::LostWrites..=Severity::LostUpdates).contains(&self.severity())
    }

    /// Returns the noise floor, in the key's unit. Reports treat smaller values as negligible.
    pub fn floor(self) -> f64 {
        const ONE_MILLISECOND: f64 = 0.001;
        const ONE_PERCENT: f64 = 0.01;

        match self.unit() {
            Unit::Seconds => ONE_MILLISECOND,
            Unit::Fraction if self.counts_failures() && !self.stat.is_cause() => ONE_PERCENT,
            _ => 0.0,
        }
    }

    pub fn polarity(self) -> Polarity {
        self.definition().polarity
    }

    pub fn is_additive(self) -> bool {
        self.definition().aggregation == Aggregation::Sum
    }

    pub fn coverage(self) -> TimeCoverage {
        match self.stat {
            Stat::PerIncident => TimeCoverage::Incident,
            _ => self.definition().coverage,
        }
    }

    /// Returns true if the metric is a time average. Cases with incidents omit whole-run averages
    /// because incident-free time dilutes them. Maximums can't be diluted, so they return false.
    pub fn is_time_average(self) -> bool {
        matches!(
            self.coverage(),
            TimeCoverage::Phase | TimeCoverage::SteadyCase
        ) && !self.is_maximum()
    }

    /// Returns true if the metric can depend on how many writes a replica has missed. The others
    /// describe load, latency, and errors. See [`FastForward::shows_lost_writes`](crate::case::FastForward).
    pub fn depends_on_missed_writes(self, shows_lost_writes: bool) -> bool {
        if self.name == MetricName::LostWrites {
            return !shows_lost_writes;
        }
        !self.definition().counts_traffic
            && !matches!(
                self.name,
                MetricName::Latency
                    | MetricName::ErrorRate
                    | MetricName::Retries
                    | MetricName::Hedges
                    | MetricName::LongestOutage
                    | MetricName::FailedRequests
            )
    }

    /// Returns true if the metric describes flows, which can span namespaces.
    pub fn is_flow_metric(self) -> bool {
        self.definition().is_flow_metric
    }

    pub fn counts_failed_flows(self) -> bool {
        self.is_flow_metric() && self.unit() == Unit::Fraction
    }

    /// Returns true for an observed maximum, which has no confidence interval.
    pub fn is_maximum(self) -> bool {
        self.stat == Stat::Max
    }

    /// Returns true if the metric describes a location's servers or link.
    pub fn is_server_metric(self) -> bool {
        self.definition().stats.is_empty()
    }
}

impl fmt::Display for MetricKey {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let MetricKey { op, name, stat } = *self;
        let ops = self.definition().ops;
        match op {
            OpLabel::READ if name == MetricName::Latency => write!(f, "read"),
            OpLabel::AllWrites if name == MetricName::Latency => write!(f, "write"),
            _ if op == OpLabel::All
                || ops.len() == 1
                || matches!(*self, Self::STALE_RATE | Self::HIT_RATIO) =>
            {
                write!(f, "{name}")
            }
            OpLabel::READ | OpLabel::UPDATE | OpLabel::DELETE => write!(f, "{op}.{name}"),
            OpLabel::AllWrites => write!(f, "write.{name}"),
            OpLabel::Tier(_) => write!(f, "{name}{{tier={op}}}"),
            // The `write.` prefix also selects updates and deletes, so it can stand for plain writes
            // only if the metric has no rows for those.
            OpLabel::WRITE
                if !ops.contains(&OpLabel::UPDATE) && !ops.contains(&OpLabel::DELETE) =>
            {
                write!(f, "write.{name}")
            }
            _ => write!(f, "{name}{{op={op}}}"),
        }?;

        let needs_stat = match name {
            MetricName::Latency
            | MetricName::FlowTime
            | MetricName::Staleness
            | MetricName::TVisibility => true,
            _ => stat != self.definition().default_stat(None),
        };
        if needs_stat {
            write!(f, ".{stat}")?;
        }
        Ok(())
    }
}

fn main_keys(metric: &MetricDefinition) -> Vec<MetricKey> {
    let ops = match metric.ops {
        _ if metric.id == MetricName::Throughput => &[OpLabel::All][..],
        [OpLabel::READ, OpLabel::WRITE, ..] => &[OpLabel::READ, OpLabel::AllWrites],
        ops => &ops[..1],
    };

    let mut stats = vec![Stat::P50, Stat::P99, Stat::Max];
    stats.retain(|stat| metric.stats_at(None).contains(stat));
    if !stats.contains(&metric.default_stat(None)) {
        stats.insert(0, metric.default_stat(None));
    }

    if metric.id == MetricName::LostWrites {
        stats.push(Stat::Rate);
    }

    let mut keys = Vec::new();
    for &op in ops {
        for &stat in &stats {
            keys.push(MetricKey::for_group(op, metric.id, stat));
        }
    }
    keys
}
