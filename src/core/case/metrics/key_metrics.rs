//! The key metrics, which appear in the first table of a report and in comparisons. Gates can refer
//! to them by these names, too.

/// A statistic of a metric that is important enough for a name in plain words.
#[derive(Clone, Copy, Debug)]
pub struct KeyMetric {
    /// The full name, such as `read p99`.
    pub name: &'static str,
    /// The column heading; shorter than the name if the column before it gives the context.
    pub heading: &'static str,
    /// The operation, the metric and the statistic of its rows in `summary.csv`.
    pub key: [&'static str; 3],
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
    const fn new(name: &'static str, key: [&'static str; 3], quantity: QuantityKind) -> KeyMetric {
        KeyMetric {
            name,
            heading: name,
            key,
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

const fn share(name: &'static str, op: &'static str, metric: &'static str) -> KeyMetric {
    KeyMetric::new(name, [op, metric, "rate"], QuantityKind::Share)
}

const fn seconds(name: &'static str, key: [&'static str; 3]) -> KeyMetric {
    KeyMetric::new(name, key, QuantityKind::Seconds)
}

const fn count(name: &'static str, key: [&'static str; 3]) -> KeyMetric {
    KeyMetric::new(name, key, QuantityKind::Count)
}

const fn dollars(name: &'static str, key: [&'static str; 3]) -> KeyMetric {
    KeyMetric::new(name, key, QuantityKind::Dollars)
}

/// All key metrics, in the order of tables.
pub static KEY_METRICS: [KeyMetric; 23] = [
    share("useful operations", "*", "useful").with_heading("useful"),
    share("stale reads", "read", "stale_rate"),
    share("stale keys in lists", "list", "stale_rate").with_heading("stale in lists"),
    share("stale read-backs", "read", "stale_read_backs").only_in_comparisons(),
    count("versions behind", ["read", "behind", "mean"]).only_in_comparisons(),
    seconds("read p50", ["read", "latency", "p50"]),
    seconds("read p99", ["read", "latency", "p99"]).with_heading("p99"),
    seconds("write p50", ["write", "latency", "p50"]),
    seconds("write p99", ["write", "latency", "p99"]).with_heading("p99"),
    seconds("update p50", ["update", "latency", "p50"]),
    seconds("update p99", ["update", "latency", "p99"]).with_heading("p99"),
    share("edge hits", "read", "hit_ratio"),
    share("edge byte hits", "read", "byte_hit_ratio").with_heading("byte hits"),
    share("fresh at commit", "read", "fresh_at_commit"),
    seconds(
        "visible everywhere p99",
        ["write", "propagation_100", "p99"],
    ),
    share("read availability", "read", "availability"),
    share("write availability", "write", "availability"),
    share("update availability", "update", "availability"),
    share("lost writes", "write", "lost_writes"),
    share("read-your-writes violations", "read", "ryw_violations").only_in_comparisons(),
    share("lost updates", "update", "lost_updates"),
    dollars("monthly cost", ["*", "cost", "per_month"]),
    share(
        "monotonic-read violations",
        "read",
        "monotonic_reads_violations",
    )
    .only_in_comparisons(),
];
