//! A metric with an operation and a statistic, as summaries and thresholds use it: `read.p99`.

use super::{
    Better, Harm, METRICS, Measure, MetricDefinition, MetricName, MetricUnit, OpLabel, Stat,
};
use crate::workload::OpKind;

/// The kinds of operations that count as *writes* in metrics.
pub const WRITE_KINDS: [OpKind; 3] = [OpKind::Write, OpKind::Update, OpKind::Delete];

/// A number that describes how a case does.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Metric {
    /// The share of acknowledged writes that are lost with a replica, or to a wrong clock.
    LostWrites,
    /// The share of reads without a response.
    ReadErrorRate,
    /// The share of writes, updates and deletes without a response.
    WriteErrorRate,
    /// The longest time for which the reads or the writes of a location got no response.
    LongestOutage,
    /// The utilization of the busiest servers at their busiest time.
    Utilization,
    /// The share of flows that fail.
    FlowFailures,
    /// The share of answered reads that are stale.
    StaleRate,
    /// A statistic of the time after a commit for which the old value could still be read.
    Staleness(Stat),
    /// The share of committed updates that another update undid.
    LostUpdates,
    /// A statistic of the time of successful flows.
    FlowTime(Stat),
    /// The mean number of times that a successful flow repeats a step.
    FlowRetries,
    /// A statistic of the latency of reads.
    Read(Stat),
    /// A statistic of the latency of writes, updates and deletes together.
    Write(Stat),
    /// The bill of a month.
    Cost,
    /// The share of the requests to edge caches that are answered from an entry.
    HitRatio,
    /// The reads per second that reach the replicas.
    OriginRequests,
    /// Among the reads that reach the replicas, the share that waits for one to catch up.
    WaitingReads,
    /// Among the reads that reach the replicas, the share that goes to the primary or leader.
    PrimaryReads,
    /// The answered operations per second.
    Throughput,
    /// Any other row of `summary.csv`. If the metric has no row for [`OpLabel::All`] or
    /// [`OpLabel::AllWrites`], these stand for each of their operations, and the worst one counts.
    Other(Measure),
}

/// The unit of a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unit {
    /// A number from 0 to 1, shown in percent.
    Share,
    /// A time in seconds.
    Seconds,
    /// Events per second.
    PerSecond,
    /// US dollars per month.
    Dollars,
    /// An amount of data in bytes.
    Bytes,
    /// Bytes per second.
    BytesPerSecond,
    /// A number without a unit.
    Count,
}

impl Unit {
    /// The unit as files write it, where a share is a plain number.
    pub fn in_files(self) -> MetricUnit {
        match self {
            Unit::Share | Unit::Count => MetricUnit::Number,
            Unit::Seconds => MetricUnit::Seconds,
            Unit::PerSecond => MetricUnit::PerSecond,
            Unit::Dollars => MetricUnit::Dollars,
            Unit::Bytes => MetricUnit::Bytes,
            Unit::BytesPerSecond => MetricUnit::BytesPerSecond,
        }
    }
}

impl Metric {
    /// The longest time for which an old value was seen.
    pub const MAX_STALENESS: Metric = Metric::Staleness(Stat::Max);
    /// The median time of whole flows.
    pub const FLOW_P50: Metric = Metric::FlowTime(Stat::P50);
    /// The 99th percentile of the time of whole flows.
    pub const FLOW_P99: Metric = Metric::FlowTime(Stat::P99);
    /// The median latency of reads.
    pub const READ_P50: Metric = Metric::Read(Stat::P50);
    /// The 99th percentile of the latency of reads.
    pub const READ_P99: Metric = Metric::Read(Stat::P99);
    /// The median latency of writes.
    pub const WRITE_P50: Metric = Metric::Write(Stat::P50);
    /// The 99th percentile of the latency of writes.
    pub const WRITE_P99: Metric = Metric::Write(Stat::P99);

    /// The longest time from the end of a fault until the system is back to normal.
    pub const RECOVERY: Metric =
        Metric::Other(Measure::for_all_ops(MetricName::Recovery, Stat::Max));

    /// What a summary shows if the scenario asks for nothing, as far as a case has them.
    pub const DEFAULTS: [Metric; 10] = [
        Metric::FlowFailures,
        Metric::StaleRate,
        Metric::READ_P50,
        Metric::READ_P99,
        Metric::WRITE_P99,
        Metric::HitRatio,
        Metric::OriginRequests,
        Metric::Utilization,
        Metric::Cost,
        Metric::MAX_STALENESS,
    ];

    /// The variants that have neither a statistic nor a measure of their own.
    const NAMED: [Metric; 15] = [
        Metric::LostWrites,
        Metric::ReadErrorRate,
        Metric::WriteErrorRate,
        Metric::LongestOutage,
        Metric::Utilization,
        Metric::FlowFailures,
        Metric::StaleRate,
        Metric::LostUpdates,
        Metric::FlowRetries,
        Metric::Cost,
        Metric::HitRatio,
        Metric::OriginRequests,
        Metric::WaitingReads,
        Metric::PrimaryReads,
        Metric::Throughput,
    ];

    /// All metrics, in table order.
    pub fn all() -> impl Iterator<Item = Metric> {
        METRICS.iter().flat_map(Metric::from_metric)
    }

    /// The main statistics of a metric, for reads and for writes if it has both.
    fn from_metric(metric: &MetricDefinition) -> Vec<Metric> {
        let ops = match metric.ops {
            _ if metric.id == MetricName::Throughput => vec![OpLabel::All],
            [OpLabel::READ, OpLabel::WRITE, ..] => vec![OpLabel::READ, OpLabel::AllWrites],
            ops => ops[..1].to_vec(),
        };

        let mut stats = vec![Stat::P50, Stat::P99, Stat::Max];
        stats.retain(|stat| metric.stats_at(None).contains(stat));
        if !stats.contains(&metric.default_stat(None)) {
            stats.insert(0, metric.default_stat(None));
        }

        let mut metrics = Vec::new();
        for op in ops {
            for &stat in &stats {
                let metric = metric.id;
                metrics.push(Metric::from_measure(Measure { op, metric, stat }));
            }
        }
        metrics
    }

    /// The metric that shows a measure; see [`Metric::Other`] for its operation.
    pub fn from_measure(measure: Measure) -> Metric {
        let measures = Metric::Other(measure).measures();
        let measure = if let [only] = measures[..] {
            only
        } else {
            measure
        };

        match (measure.metric, measure.op) {
            (MetricName::Latency, OpLabel::READ) => Metric::Read(measure.stat),
            (MetricName::Latency, OpLabel::AllWrites) => Metric::Write(measure.stat),
            (MetricName::Staleness, _) => Metric::Staleness(measure.stat),
            (MetricName::FlowTime, _) => Metric::FlowTime(measure.stat),
            _ => Metric::NAMED
                .into_iter()
                .find(|metric| metric.measures() == measures)
                .unwrap_or(Metric::Other(measure)),
        }
    }

    /// Another statistic of the same metric and operations.
    #[must_use]
    pub fn with_stat(self, stat: Stat) -> Metric {
        match self {
            Metric::Write(_) => Metric::Write(stat),
            Metric::Other(measure) => Metric::from_measure(measure.with_stat(stat)),
            _ => Metric::from_measure(self.main_measure().with_stat(stat)),
        }
    }

    /// Its name in thresholds and files, such as `staleness.max`, `read.p99` or `write.error_rate`.
    pub fn name(self) -> String {
        let measure = self.main_measure();
        let metric = measure.metric;
        match self {
            Metric::Read(stat) => format!("read.{stat}"),
            Metric::Write(stat) => format!("write.{stat}"),
            Metric::ReadErrorRate => format!("read.{metric}"),
            Metric::WriteErrorRate => format!("write.{metric}"),
            Metric::Staleness(stat) | Metric::FlowTime(stat) => format!("{metric}.{stat}"),
            Metric::Other(measure) => name_of_measure(measure),
            _ => metric.to_string(),
        }
    }

    /// Its name for people, such as `max staleness` or `read latency p99`.
    pub fn label(self) -> String {
        let Measure { metric, stat, .. } = self.main_measure();
        let subject = self.label_without_stat();
        let is_implied = match metric {
            MetricName::Utilization | MetricName::LongestOutage | MetricName::Recovery => {
                stat == Stat::Max
            }
            _ => stat == Stat::Rate || metric.definition().stats_at(None) == [stat],
        };

        match stat {
            _ if is_implied => subject,
            Stat::Rate | Stat::Mean => format!("mean {subject}"),
            Stat::Max => format!("max {subject}"),
            cause if cause.is_cause() => format!("{subject} ({})", cause.label()),
            percentile => format!("{subject} {percentile}"),
        }
    }

    /// The display name of its metric and its operations, such as `read latency`.
    pub fn label_without_stat(self) -> String {
        let measures = self.measures();
        let metric = measures[0].definition();
        let has_op = |op| measures.iter().any(|measure| measure.op == op);
        let has_both = metric.ops.contains(&OpLabel::READ) && metric.ops.contains(&OpLabel::WRITE);

        match measures[0].op {
            OpLabel::Cost(item) => format!("{} ({})", metric.label, item.name().replace('_', " ")),
            _ if has_op(OpLabel::READ) && has_op(OpLabel::WRITE) => metric.label.to_owned(),
            op if op == metric.ops[0] && !has_both => metric.label.to_owned(),
            op => format!("{op} {}", metric.label),
        }
    }

    /// The rows of `summary.csv` that it is computed from; at least one.
    pub fn measures(self) -> Vec<Measure> {
        let of_reads = |metric| vec![Measure::rate(OpKind::Read, metric)];
        match self {
            Metric::LostWrites => vec![Measure::rate(OpKind::Write, MetricName::LostWrites)],
            Metric::ReadErrorRate => of_reads(MetricName::ErrorRate),
            Metric::WriteErrorRate => for_kinds(&WRITE_KINDS, MetricName::ErrorRate, Stat::Rate),
            Metric::LongestOutage => for_kinds(
                &[OpKind::Read, OpKind::Write],
                MetricName::LongestOutage,
                Stat::Max,
            ),
            Metric::Utilization => vec![Measure::PEAK_UTILIZATION],
            Metric::FlowFailures => vec![Measure::FLOW_FAILURES],
            Metric::StaleRate => vec![Measure::STALE_RATE],
            Metric::Staleness(stat) => {
                vec![Measure::new(OpKind::Read, MetricName::Staleness, stat)]
            }
            Metric::LostUpdates => vec![Measure::rate(OpKind::Update, MetricName::LostUpdates)],
            Metric::FlowTime(stat) => vec![Measure::for_all_ops(MetricName::FlowTime, stat)],
            Metric::FlowRetries => vec![Measure::FLOW_RETRIES],
            Metric::Read(stat) => vec![Measure::latency(OpKind::Read, stat)],
            Metric::Write(stat) => for_kinds(&WRITE_KINDS, MetricName::Latency, stat),
            Metric::Cost => vec![Measure::MONTHLY_COST],
            Metric::HitRatio => vec![Measure::HIT_RATIO],
            Metric::OriginRequests => of_reads(MetricName::OriginRequests),
            Metric::WaitingReads => of_reads(MetricName::WaitingReads),
            Metric::PrimaryReads => of_reads(MetricName::PrimaryReads),
            Metric::Throughput => for_kinds(&OpKind::ALL, MetricName::Throughput, Stat::Rate),
            Metric::Other(measure) => {
                let ops = measure.definition().ops;
                if ops.contains(&measure.op) {
                    return vec![measure];
                }
                let included = ops.iter().filter(|&&op| measure.op.includes(op));
                included.map(|&op| Measure { op, ..measure }).collect()
            }
        }
    }

    /// The first of [`Metric::measures`]. It determines the unit, and where the metric is known.
    pub fn main_measure(self) -> Measure {
        self.measures()[0]
    }

    /// The unit of its values.
    pub fn unit(self) -> Unit {
        let measure = self.main_measure();
        match measure.unit() {
            MetricUnit::Number if measure.is_share() => Unit::Share,
            MetricUnit::Number => Unit::Count,
            MetricUnit::Seconds => Unit::Seconds,
            MetricUnit::PerSecond => Unit::PerSecond,
            MetricUnit::Bytes => Unit::Bytes,
            MetricUnit::BytesPerSecond => Unit::BytesPerSecond,
            MetricUnit::Dollars => Unit::Dollars,
        }
    }

    /// From which value it is a harm; `None` if no value is.
    pub fn harm(self) -> Option<Harm> {
        // The whole share or the peak is at least as high.
        let measure = self.main_measure();
        if measure.stat.is_cause() || measure == Measure::UTILIZATION {
            return None;
        }
        measure.definition().harm
    }

    /// The value up to which differences between cases hardly matter, in its unit.
    pub fn floor(self) -> f64 {
        const ONE_MILLISECOND: f64 = 0.001;

        match (self.harm(), self.unit()) {
            (Some(harm), _) => harm.least(),
            (None, Unit::Seconds) => ONE_MILLISECOND,
            (None, _) => 0.0,
        }
    }

    /// Whether lower or higher values are better.
    pub fn better(self) -> Better {
        self.main_measure().definition().better
    }

    /// Whether a case with a fault or a peak reports it for the time of that incident. Over the
    /// whole run, it would depend on how long the run is.
    pub fn is_taken_during_incidents(self) -> bool {
        self.has_phases() && self.is_diluted_by_calm() && self != Metric::Utilization
    }

    /// Whether the value of several namespaces is their sum. Otherwise it is the worst of them.
    pub fn is_additive(self) -> bool {
        matches!(
            self.main_measure().metric,
            MetricName::Throughput
                | MetricName::OriginRequests
                | MetricName::OriginBytes
                | MetricName::Cost
        )
    }

    /// Whether it is an average or a percentile over time, so that calm times dilute an incident.
    pub fn is_diluted_by_calm(self) -> bool {
        let is_of_whole_run = matches!(
            self.main_measure().metric,
            MetricName::Cost
                | MetricName::LostWrites
                | MetricName::IncrementsKept
                | MetricName::OriginPeak
                | MetricName::OriginSurge
                | MetricName::Recovered
                | MetricName::Recovery
                | MetricName::FailedAfter
                | MetricName::LongestOutage
        );
        !is_of_whole_run && !self.is_maximum()
    }

    /// Whether it has values before, during and after incidents.
    pub fn has_phases(self) -> bool {
        let measure = self.main_measure();
        self == Metric::Utilization || measure.definition().in_phases.contains(&measure.stat)
    }

    /// Whether single locations have such values, too.
    pub fn has_phases_at_locations(self) -> bool {
        self.has_phases() && self.main_measure().definition().has_phases_at_locations
    }

    /// Whether it describes the flows of a client, which belong to no single namespace.
    pub fn is_of_flows(self) -> bool {
        self.main_measure().definition().is_of_flows
    }

    /// Whether it is the share of failed flows, or of those with one cause.
    pub fn counts_failed_flows(self) -> bool {
        self.is_of_flows() && self.unit() == Unit::Share
    }

    /// Whether it is the greatest value that was observed, which has no confidence interval.
    pub fn is_maximum(self) -> bool {
        // The peak load is a mean over the trials, at the time when that is highest.
        self != Metric::Utilization && self.main_measure().stat == Stat::Max
    }

    /// Whether it describes the servers or the link of a location, which all namespaces share.
    pub fn is_of_sites(self) -> bool {
        self.main_measure().definition().stats.is_empty()
    }
}

fn for_kinds(kinds: &[OpKind], metric: MetricName, stat: Stat) -> Vec<Measure> {
    kinds
        .iter()
        .map(|&kind| Measure::new(kind, metric, stat))
        .collect()
}

/// The shortest text with which a threshold selects a measure.
fn name_of_measure(measure: Measure) -> String {
    let metric = measure.definition();
    let mut name = match measure.op {
        _ if metric.ops.len() == 1 => metric.name.to_owned(),
        OpLabel::All => metric.name.to_owned(),
        OpLabel::READ | OpLabel::UPDATE | OpLabel::DELETE => {
            format!("{}.{}", measure.op, metric.name)
        }
        OpLabel::AllWrites => format!("write.{}", metric.name),
        // Without rows for updates, `write` is not ambiguous.
        OpLabel::WRITE if !metric.ops.contains(&OpLabel::UPDATE) => {
            format!("write.{}", metric.name)
        }
        op => format!("{}{{op={op}}}", metric.name),
    };

    // `utilization` alone means the peak, and a latency has no default.
    let needs_stat = measure == Measure::UTILIZATION || measure.metric == MetricName::Latency;
    if needs_stat || measure.stat != metric.default_stat(None) {
        name.push_str(&format!(".{}", measure.stat));
    }
    name
}
