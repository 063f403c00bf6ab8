//! The values of the columns `op`, `stat` and `unit` of `summary.csv`.

use std::fmt;

use serde::{Serialize, Serializer};

use edgelag_base::Failure;

use crate::cache::Tier;
use crate::case::FlowFailure;
use crate::price::CostItem;
use crate::workload::OpKind;

/// What a row is about: the column `op` of tables, and the label `op` of thresholds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum OpLabel {
    /// All operations together, or none in particular. For costs, the whole bill.
    All,
    /// One kind of operation.
    Op(OpKind),
    /// Writes, updates and deletes together. Only the latency has such rows, and only if more than
    /// one of these kinds occurs.
    AllWrites,
    /// One item of a bill.
    Cost(CostItem),
    /// The requests to one cache tier.
    Tier(Tier),
}

impl OpLabel {
    pub const READ: OpLabel = OpLabel::Op(OpKind::Read);
    pub const WRITE: OpLabel = OpLabel::Op(OpKind::Write);
    pub const UPDATE: OpLabel = OpLabel::Op(OpKind::Update);
    pub const DELETE: OpLabel = OpLabel::Op(OpKind::Delete);

    /// Whether it includes the operations of `other`.
    pub fn includes(self, other: OpLabel) -> bool {
        match (self, other) {
            (OpLabel::All, _) => !matches!(other, OpLabel::Tier(_)),
            (OpLabel::AllWrites, OpLabel::Op(kind)) => kind != OpKind::Read,
            _ => self == other,
        }
    }

    /// The name in files and thresholds; `*` for all.
    pub const fn name(self) -> &'static str {
        match self {
            OpLabel::All => "*",
            OpLabel::Op(op) => op.name(),
            OpLabel::AllWrites => "all_writes",
            OpLabel::Cost(item) => item.name(),
            OpLabel::Tier(tier) => tier.name(),
        }
    }
}

impl fmt::Display for OpLabel {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.pad(self.name())
    }
}

edgelag_base::named! {
    /// A statistic of a metric. For a failure rate, it can also select a single cause.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    #[non_exhaustive]
    pub enum Stat {
        /// A share, or a number per second.
        Rate = "rate",
        /// The mean.
        Mean = "mean",
        /// The median.
        P50 = "p50",
        /// The 90th percentile.
        P90 = "p90",
        /// The 95th percentile.
        P95 = "p95",
        /// The 99th percentile.
        P99 = "p99",
        /// The 99.9th percentile.
        P99_9 = "p99.9",
        /// The 99.99th percentile.
        P99_99 = "p99.99",
        /// The maximum.
        Max = "max",
        /// The expected total for one incident.
        PerIncident = "per_incident",
        /// A cost per month of 30 days.
        PerMonth = "per_month",
        /// Operations that timed out.
        TimedOut = Failure::TimedOut.name(),
        /// Operations that exceeded a quota.
        Throttled = Failure::Throttled.name(),
        /// Updates whose value had changed since they read it.
        Conflict = Failure::Conflict.name(),
        /// Operations that needed a location that was down.
        Unavailable = Failure::Unavailable.name(),
        /// Operations that a full queue rejected.
        Overloaded = Failure::Overloaded.name(),
        /// Operations to which the store responded with an error.
        StoreError = Failure::StoreError.name(),
        /// Flows that required a version that was no longer kept.
        TooNew = FlowFailure::TooNew.name(),
        /// Flows that found an older version than they required.
        TooOld = FlowFailure::TooOld.name(),
        /// Flows that missed their own write.
        ReadYourWrites = FlowFailure::ReadYourWrites.name(),
        /// Flows in which an operation failed.
        Error = FlowFailure::Error.name(),
    }
}

impl Stat {
    /// For a percentile, the share of the values that do not exceed it, such as 0.99 for `p99`.
    pub const fn quantile(self) -> Option<f64> {
        match self {
            Stat::P50 => Some(0.5),
            Stat::P90 => Some(0.9),
            Stat::P95 => Some(0.95),
            Stat::P99 => Some(0.99),
            Stat::P99_9 => Some(0.999),
            Stat::P99_99 => Some(0.9999),
            _ => None,
        }
    }

    /// Whether it counts events, in all or for one cause, instead of summarizing values.
    pub fn is_rate(self) -> bool {
        self.quantile().is_none()
            && !matches!(
                self,
                Stat::Mean | Stat::Max | Stat::PerIncident | Stat::PerMonth
            )
    }

    /// Whether it is the failure rate for a single cause.
    pub fn is_cause(self) -> bool {
        self.is_rate() && self != Stat::Rate
    }

    /// The human-readable name.
    pub fn label(self) -> &'static str {
        match self {
            Stat::TimedOut => "timeout",
            Stat::Throttled => "rate limit",
            Stat::Overloaded => "queue full",
            Stat::StoreError => "store error",
            Stat::TooNew => "old version already deleted",
            Stat::TooOld => "stale read",
            Stat::ReadYourWrites => "earlier write missed",
            Stat::Error => "request error",
            _ => self.name(),
        }
    }

    /// The statistic with this name in tables, if there is one.
    pub fn from_name(name: &str) -> Option<Stat> {
        Stat::ALL.into_iter().find(|stat| stat.name() == name)
    }
}

impl From<Failure> for Stat {
    fn from(cause: Failure) -> Stat {
        match cause {
            Failure::TimedOut => Stat::TimedOut,
            Failure::Throttled => Stat::Throttled,
            Failure::Conflict => Stat::Conflict,
            Failure::Unavailable => Stat::Unavailable,
            Failure::Overloaded => Stat::Overloaded,
            Failure::StoreError => Stat::StoreError,
        }
    }
}

impl From<FlowFailure> for Stat {
    fn from(cause: FlowFailure) -> Stat {
        match cause {
            FlowFailure::TooNew => Stat::TooNew,
            FlowFailure::TooOld => Stat::TooOld,
            FlowFailure::ReadYourWrites => Stat::ReadYourWrites,
            FlowFailure::Error => Stat::Error,
        }
    }
}

impl fmt::Display for Stat {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.pad(self.name())
    }
}

/// The unit of a metric's values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unit {
    /// A fraction, displayed as a percentage.
    Fraction,
    /// A dimensionless number.
    Count,
    Seconds,
    /// Events per second.
    PerSecond,
    Bytes,
    BytesPerSecond,
    /// US dollars per month.
    Dollars,
}

impl Unit {
    /// Returns the symbol that CSV and JSON files use.
    pub const fn name(self) -> &'static str {
        match self {
            Unit::Fraction | Unit::Count => "1",
            Unit::Seconds => "s",
            Unit::PerSecond => "1/s",
            Unit::Bytes => "B",
            Unit::BytesPerSecond => "B/s",
            Unit::Dollars => "USD",
        }
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.pad(self.name())
    }
}

impl Serialize for Unit {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
