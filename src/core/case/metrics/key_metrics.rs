//! The key metrics: those in the first table and in comparisons. Gates know them by these names,
//! too.

use QuantityKind::{Count, Dollars, Seconds, Share};

/// A key metric.
#[derive(Clone, Copy, Debug)]
pub struct KeyMetric {
    /// The full name.
    pub name: &'static str,
    /// The column heading; shorter if the column before it gives the context.
    pub heading: &'static str,
    /// Operation, metric and stat.
    pub key: [&'static str; 3],
    pub quantity: QuantityKind,
    /// Whether it is shown for single runs too, or only in comparisons.
    pub in_single_runs: bool,
}

/// The kind of quantity, which selects the number format.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuantityKind {
    Share,
    Seconds,
    Count,
    Dollars,
}

const fn key_metric(
    name: &'static str,
    key: [&'static str; 3],
    quantity: QuantityKind,
) -> KeyMetric {
    KeyMetric {
        name,
        heading: name,
        key,
        quantity,
        in_single_runs: true,
    }
}

const fn headed(heading: &'static str, key_metric: KeyMetric) -> KeyMetric {
    KeyMetric {
        heading,
        ..key_metric
    }
}

const fn comparison_only(
    name: &'static str,
    key: [&'static str; 3],
    quantity: QuantityKind,
) -> KeyMetric {
    KeyMetric {
        name,
        heading: name,
        key,
        quantity,
        in_single_runs: false,
    }
}

/// In the order of tables.
pub static KEY_METRICS: [KeyMetric; 23] = [
    headed(
        "useful",
        key_metric("useful operations", ["*", "useful", "rate"], Share),
    ),
    key_metric("stale reads", ["read", "stale_rate", "rate"], Share),
    headed(
        "stale in lists",
        key_metric("stale keys in lists", ["list", "stale_rate", "rate"], Share),
    ),
    comparison_only(
        "stale read-backs",
        ["read", "stale_read_backs", "rate"],
        Share,
    ),
    comparison_only("versions behind", ["read", "behind", "mean"], Count),
    key_metric("read p50", ["read", "latency", "p50"], Seconds),
    headed(
        "p99",
        key_metric("read p99", ["read", "latency", "p99"], Seconds),
    ),
    key_metric("write p50", ["write", "latency", "p50"], Seconds),
    headed(
        "p99",
        key_metric("write p99", ["write", "latency", "p99"], Seconds),
    ),
    key_metric("update p50", ["update", "latency", "p50"], Seconds),
    headed(
        "p99",
        key_metric("update p99", ["update", "latency", "p99"], Seconds),
    ),
    key_metric("edge hits", ["read", "hit_ratio", "rate"], Share),
    headed(
        "byte hits",
        key_metric("edge byte hits", ["read", "byte_hit_ratio", "rate"], Share),
    ),
    key_metric(
        "fresh at commit",
        ["read", "fresh_at_commit", "rate"],
        Share,
    ),
    key_metric(
        "visible everywhere p99",
        ["write", "propagation_100", "p99"],
        Seconds,
    ),
    key_metric("read availability", ["read", "availability", "rate"], Share),
    key_metric(
        "write availability",
        ["write", "availability", "rate"],
        Share,
    ),
    key_metric(
        "update availability",
        ["update", "availability", "rate"],
        Share,
    ),
    key_metric("lost writes", ["write", "lost_writes", "rate"], Share),
    comparison_only(
        "read-your-writes violations",
        ["read", "ryw_violations", "rate"],
        Share,
    ),
    key_metric("lost updates", ["update", "lost_updates", "rate"], Share),
    key_metric("monthly cost", ["*", "cost", "per_month"], Dollars),
    comparison_only(
        "monotonic-read violations",
        ["read", "monotonic_reads_violations", "rate"],
        Share,
    ),
];
