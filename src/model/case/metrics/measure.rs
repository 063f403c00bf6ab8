//! What a row of the summary measures, apart from where.

use edgelag_base::Failure;

use super::{MetricDefinition, MetricName, MetricUnit, OpLabel, Stat};
use crate::case::FlowFailure;
use crate::price::CostItem;
use crate::workload::OpKind;

/// A statistic of a metric for an operation, such as the p99 of the latency of reads.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Measure {
    /// One of [`MetricDefinition::ops`].
    pub op: OpLabel,
    /// The metric, which also determines the unit.
    pub metric: MetricName,
    /// One of the statistics that [`MetricDefinition::stats_at`] lists.
    pub stat: Stat,
}

impl Measure {
    /// The share of answered reads that are stale.
    pub const STALE_RATE: Measure = Measure::rate(OpKind::Read, MetricName::StaleRate);
    /// The share of reads that failed.
    pub const READ_ERROR_RATE: Measure = Measure::rate(OpKind::Read, MetricName::ErrorRate);
    /// The median latency of reads.
    pub const READ_P50: Measure = Measure::latency(OpKind::Read, Stat::P50);
    /// The share of the requests to edge caches that were answered from an entry.
    pub const HIT_RATIO: Measure = Measure::rate(OpKind::Read, MetricName::HitRatio);
    /// The share of the time that the servers of a location were busy.
    pub const UTILIZATION: Measure = Measure::for_all_ops(MetricName::Utilization, Stat::Rate);
    /// The utilization of the servers in their busiest period.
    pub const PEAK_UTILIZATION: Measure = Measure::UTILIZATION.with_stat(Stat::Max);
    /// The share of operations that still fail long after the last incident.
    pub const FAILED_AFTER: Measure = Measure::for_all_ops(MetricName::FailedAfter, Stat::Rate);
    /// The share of flows that broke, whatever the cause.
    pub const FLOW_FAILURES: Measure = Measure::for_all_ops(MetricName::FlowFailures, Stat::Rate);
    /// The mean number of retries of a flow.
    pub const FLOW_RETRIES: Measure = Measure::for_all_ops(MetricName::FlowRetries, Stat::Mean);
    /// The changes per second that put a flow to the test.
    pub const FLOW_CHANGES: Measure = Measure::for_all_ops(MetricName::FlowChanges, Stat::Rate);
    /// The whole bill of a month.
    pub const MONTHLY_COST: Measure = Measure::for_all_ops(MetricName::Cost, Stat::PerMonth);

    /// A statistic of a metric for one kind of operation.
    pub const fn new(op: OpKind, metric: MetricName, stat: Stat) -> Measure {
        Measure {
            op: OpLabel::Op(op),
            metric,
            stat,
        }
    }

    /// A statistic of a metric that belongs to no single kind of operation.
    pub const fn for_all_ops(metric: MetricName, stat: Stat) -> Measure {
        Measure {
            op: OpLabel::All,
            metric,
            stat,
        }
    }

    /// A share, or a number per second.
    pub const fn rate(op: OpKind, metric: MetricName) -> Measure {
        Measure::new(op, metric, Stat::Rate)
    }

    pub const fn mean(op: OpKind, metric: MetricName) -> Measure {
        Measure::new(op, metric, Stat::Mean)
    }

    /// A statistic of the latency.
    pub const fn latency(op: OpKind, stat: Stat) -> Measure {
        Measure::new(op, MetricName::Latency, stat)
    }

    /// The share of operations that failed for one cause.
    pub fn errors_by(op: OpKind, cause: Failure) -> Measure {
        Measure::new(op, MetricName::ErrorRate, cause.into())
    }

    /// The share of flows that failed for one cause.
    pub fn flow_failures_by(cause: FlowFailure) -> Measure {
        Measure::FLOW_FAILURES.with_stat(cause.into())
    }

    /// One item of the bill of a month.
    pub const fn cost_of(item: CostItem) -> Measure {
        Measure {
            op: OpLabel::Cost(item),
            ..Measure::MONTHLY_COST
        }
    }

    /// Another statistic of the same metric and operation.
    #[must_use]
    pub const fn with_stat(self, stat: Stat) -> Measure {
        Measure { stat, ..self }
    }

    /// The entry of its metric in the table of metrics.
    pub fn definition(self) -> &'static MetricDefinition {
        self.metric.definition()
    }

    /// The unit of its values.
    pub fn unit(self) -> MetricUnit {
        self.definition().unit
    }

    /// Whether its values are shares, from 0 to 1.
    pub(crate) fn is_share(self) -> bool {
        self.definition().is_share(self.stat)
    }

    /// The cells of the columns `op`, `metric` and `stat`.
    pub fn names(self) -> [&'static str; 3] {
        [self.op.name(), self.metric.name(), self.stat.name()]
    }
}
