//! Types for the `op`, `stat`, and `unit` columns in `summary.csv`.

use std::fmt;

use serde::{Serialize, Serializer};

use edgelag_base::Failure;

use crate::cache::Tier;
use crate::case::FlowFailure;
use crate::price::CostItem;
use crate::workload::OpKind;

/// What a result row measures, as shown in the `op` column and selected by a threshold's `op`
/// label.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum OpLabel {
    /// All operations combined, or no specific operation. For costs, this is the total bill.
    All,
    /// A single operation kind.
    Op(OpKind),
    /// Writes, updates, and deletes combined. Only latency has these rows, and only when at least
    /// two of the three kinds occur.
    AllWrites,
    /// One line item on the bill.
    Cost(CostItem),
    /// The requests to one cache tier.
    Tier(Tier),
}

impl OpLabel {
    pub const READ: OpLabel = OpLabel::Op(OpKind::Read);
    pub const WRITE: OpLabel = OpLabel::Op(OpKind::Write);
    pub const UPDATE: OpLabel = OpLabel::Op(OpKind::Update);
    pub const DELETE: OpLabel = OpLabel::Op(OpKind::Delete);

    /// Returns true if this label equals `other` or is a group that contains it.
    pub fn includes(self, other: OpLabel) -> bool {
        match (self, other) {
            (OpLabel::All, _) => !matches!(other, OpLabel::Tier(_)),
            (OpLabel::AllWrites, OpLabel::Op(kind)) => kind != OpKind::Read,
            _ => self == other,
        }
    }

    /// Returns the name used in output files and thresholds. `All` is written as `*`.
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
    /// A metric's summary statistic, or the failure rate for a single cause.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    #[non_exhaustive]
    pub enum Stat {
        /// A fraction or a per-second rate.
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
        /// The expected total per incident.
        PerIncident = "per_incident",
        /// The cost per 30-day month.
        PerMonth = "per_month",
        /// Operations that timed out.
        TimedOut = Failure::TimedOut.name(),
        /// Operations that exceeded a quota.
        Throttled = Failure::Throttled.name(),
        /// Updates that failed because the value changed after they read it.
        Conflict = Failure::Conflict.name(),
        /// Operations that failed because a required location was down.
        Unavailable = Failure::Unavailable.name(),
        /// Operations rejected by a full queue.
        Overloaded = Failure::Overloaded.name(),
        /// Operations that got an error response from the store.
        StoreError = Failure::StoreError.name(),
        /// Flows whose required version was no longer retained.
        TooNew = FlowFailure::TooNew.name(),
        /// Flows that read an older version than they required.
        TooOld = FlowFailure::TooOld.name(),
        /// Flows that violated read-your-writes consistency.
        ReadYourWrites = FlowFailure::ReadYourWrites.name(),
        /// Flows in which an operation failed.
        Error = FlowFailure::Error.name(),
    }
}

impl Stat {
    /// Returns a percentile's quantile level, such as 0.99 for `p99`, or `None` for other
    /// statistics.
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

    /// Returns true for event rates, whether overall or for a single failure cause.
    pub fn is_rate(self) -> bool {
        self.quantile().is_none()
            && !matches!(
                self,
                Stat::Mean | Stat::Max | Stat::PerIncident | Stat::PerMonth
            )
    }

    /// Returns true if this is the failure rate for a single cause.
    pub fn is_cause(self) -> bool {
        self.is_rate() && self != Stat::Rate
    }

    /// Returns the display name.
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

    /// Looks up a statistic by its name in the `stat` column.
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
