//! A metric with an operation and a statistic, as summaries and thresholds use it: `read.p99`.

use super::{Better, Measure, MetricName, MetricUnit, OpLabel, Stat};
use crate::workload::OpKind;

/// The kinds of operations that count as *writes* in figures.
pub const WRITE_KINDS: [OpKind; 3] = [OpKind::Write, OpKind::Update, OpKind::Delete];

/// A number that describes how a case does. Figures are ordered by gravity, the gravest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Figure {
    /// The share of acknowledged writes that are lost with a replica, or to a wrong clock.
    LostWrites,
    /// The share of operations that still fail in the second half of the time after the incidents.
    FailedAfter,
    /// The share of reads without an answer.
    ReadErrorRate,
    /// The share of writes, updates and deletes without an answer.
    WriteErrorRate,
    /// The longest time for which the reads or the writes of a city got no answer.
    LongestOutage,
    /// The utilization of the busiest servers at their busiest time.
    Utilization,
    /// The share of flows that break.
    FlowFailures,
    /// The share of answered reads that are stale.
    StaleRate,
    /// A statistic of the time after a commit for which the old value could still be read.
    Staleness(Stat),
    /// The share of the reads of sessions that return an older version than an earlier read.
    MonotonicReadsViolations,
    /// The share of committed updates that another update undid.
    LostUpdates,
    /// A statistic of the time of whole, unbroken flows.
    FlowTime(Stat),
    /// The mean number of times that an unbroken flow repeats a step.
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
    /// The requests per second that timers send to the replicas.
    Polls,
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

/// The unit of a figure.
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

impl Figure {
    /// The longest time for which an old value was seen.
    pub const MAX_STALENESS: Figure = Figure::Staleness(Stat::Max);
    /// The median time of whole flows.
    pub const FLOW_P50: Figure = Figure::FlowTime(Stat::P50);
    /// The 99th percentile of the time of whole flows.
    pub const FLOW_P99: Figure = Figure::FlowTime(Stat::P99);
    /// The median latency of reads.
    pub const READ_P50: Figure = Figure::Read(Stat::P50);
    /// The 99th percentile of the latency of reads.
    pub const READ_P99: Figure = Figure::Read(Stat::P99);
    /// The median latency of writes.
    pub const WRITE_P50: Figure = Figure::Write(Stat::P50);
    /// The 99th percentile of the latency of writes.
    pub const WRITE_P99: Figure = Figure::Write(Stat::P99);

    /// The figures that answers show without being asked, the gravest first.
    pub const LISTED: [Figure; 24] = [
        Figure::LostWrites,
        Figure::FailedAfter,
        Figure::ReadErrorRate,
        Figure::WriteErrorRate,
        Figure::LongestOutage,
        Figure::Utilization,
        Figure::FlowFailures,
        Figure::StaleRate,
        Figure::MAX_STALENESS,
        Figure::MonotonicReadsViolations,
        Figure::LostUpdates,
        Figure::FLOW_P50,
        Figure::FLOW_P99,
        Figure::FlowRetries,
        Figure::READ_P50,
        Figure::READ_P99,
        Figure::WRITE_P50,
        Figure::WRITE_P99,
        Figure::Cost,
        Figure::HitRatio,
        Figure::OriginRequests,
        Figure::Polls,
        Figure::WaitingReads,
        Figure::PrimaryReads,
    ];

    /// The figures that describe a steady state, and are one row of the summary each.
    pub const USUAL: [Figure; 8] = [
        Figure::FlowFailures,
        Figure::StaleRate,
        Figure::READ_P50,
        Figure::READ_P99,
        Figure::WRITE_P50,
        Figure::WRITE_P99,
        Figure::Cost,
        Figure::HitRatio,
    ];

    /// [`Figure::LISTED`] and the throughput.
    pub fn all_named() -> impl Iterator<Item = Figure> {
        Figure::LISTED.into_iter().chain([Figure::Throughput])
    }

    /// The figure that shows a measure; see [`Figure::Other`] for its operation.
    pub fn from_measure(measure: Measure) -> Figure {
        let measures = Figure::Other(measure).measures();
        let measure = if let [only] = measures[..] {
            only
        } else {
            measure
        };

        match (measure.metric, measure.op) {
            (MetricName::Latency, OpLabel::READ) => Figure::Read(measure.stat),
            (MetricName::Latency, OpLabel::AllWrites) => Figure::Write(measure.stat),
            (MetricName::Staleness, _) => Figure::Staleness(measure.stat),
            (MetricName::FlowTime, _) => Figure::FlowTime(measure.stat),
            _ => Figure::all_named()
                .find(|figure| figure.measures() == measures)
                .unwrap_or(Figure::Other(measure)),
        }
    }

    /// Its name in thresholds and files, such as `staleness.max`, `read.p99` or `write.error_rate`.
    pub fn name(self) -> String {
        let measure = self.main_measure();
        let metric = measure.metric;
        match self {
            Figure::Read(stat) => format!("read.{stat}"),
            Figure::Write(stat) => format!("write.{stat}"),
            Figure::ReadErrorRate => format!("read.{metric}"),
            Figure::WriteErrorRate => format!("write.{metric}"),
            Figure::Staleness(stat) | Figure::FlowTime(stat) => format!("{metric}.{stat}"),
            Figure::Other(measure) => name_of_measure(measure),
            _ => metric.to_string(),
        }
    }

    /// Its name for people, such as `max staleness`.
    pub fn label(self) -> String {
        let label = match self {
            Figure::LostWrites => "lost writes",
            Figure::FailedAfter => "failures afterwards",
            Figure::ReadErrorRate => "failed reads",
            Figure::WriteErrorRate => "failed writes",
            Figure::LongestOutage => "longest time without an answer",
            Figure::Utilization => "peak server load",
            Figure::FlowFailures => "broken flows",
            Figure::StaleRate => "stale reads",
            Figure::Staleness(stat) => return format!("{stat} staleness"),
            Figure::MonotonicReadsViolations => "reads that went back",
            Figure::LostUpdates => "lost updates",
            Figure::FlowTime(stat) => return format!("flow {stat}"),
            Figure::FlowRetries => "retries per flow",
            Figure::Read(stat) => return format!("read {stat}"),
            Figure::Write(stat) => return format!("write {stat}"),
            Figure::Cost => "cost",
            Figure::HitRatio => "cache hits",
            Figure::OriginRequests => "origin reads",
            Figure::Polls => "polls",
            Figure::WaitingReads => "reads that wait",
            Figure::PrimaryReads => "reads at the primary",
            Figure::Throughput => "load",
            Figure::Other(measure) => return measure.name_in_tables().replace('_', " "),
        };
        label.to_owned()
    }

    /// The rows of `summary.csv` that it is computed from; at least one.
    pub fn measures(self) -> Vec<Measure> {
        let of_reads = |metric| vec![Measure::rate(OpKind::Read, metric)];
        match self {
            Figure::LostWrites => vec![Measure::rate(OpKind::Write, MetricName::LostWrites)],
            Figure::FailedAfter => vec![Measure::FAILED_AFTER],
            Figure::ReadErrorRate => of_reads(MetricName::ErrorRate),
            Figure::WriteErrorRate => for_kinds(&WRITE_KINDS, MetricName::ErrorRate, Stat::Rate),
            Figure::LongestOutage => for_kinds(
                &[OpKind::Read, OpKind::Write],
                MetricName::LongestOutage,
                Stat::Max,
            ),
            Figure::Utilization => vec![Measure::PEAK_UTILIZATION],
            Figure::FlowFailures => vec![Measure::FLOW_FAILURES],
            Figure::StaleRate => vec![Measure::STALE_RATE],
            Figure::Staleness(stat) => {
                vec![Measure::new(OpKind::Read, MetricName::Staleness, stat)]
            }
            Figure::MonotonicReadsViolations => of_reads(MetricName::MonotonicReadsViolations),
            Figure::LostUpdates => vec![Measure::rate(OpKind::Update, MetricName::LostUpdates)],
            Figure::FlowTime(stat) => vec![Measure::of_all_ops(MetricName::FlowTime, stat)],
            Figure::FlowRetries => vec![Measure::FLOW_RETRIES],
            Figure::Read(stat) => vec![Measure::latency(OpKind::Read, stat)],
            Figure::Write(stat) => for_kinds(&WRITE_KINDS, MetricName::Latency, stat),
            Figure::Cost => vec![Measure::MONTHLY_COST],
            Figure::HitRatio => vec![Measure::HIT_RATIO],
            Figure::OriginRequests => of_reads(MetricName::OriginRequests),
            Figure::Polls => of_reads(MetricName::Polls),
            Figure::WaitingReads => of_reads(MetricName::WaitingReads),
            Figure::PrimaryReads => of_reads(MetricName::PrimaryReads),
            Figure::Throughput => for_kinds(&OpKind::ALL, MetricName::Throughput, Stat::Rate),
            Figure::Other(measure) => {
                let ops = measure.definition().ops;
                if ops.contains(&measure.op) {
                    return vec![measure];
                }
                let included = ops.iter().filter(|&&op| measure.op.includes(op));
                included.map(|&op| Measure { op, ..measure }).collect()
            }
        }
    }

    /// The first of [`Figure::measures`]. It determines the unit, and where the figure is known.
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

    /// The value up to which differences between cases do not matter, in its unit.
    pub fn floor(self) -> f64 {
        const ONE_PERCENT: f64 = 0.01;
        const ONE_MILLISECOND: f64 = 0.001;
        /// Above this utilization, the waiting time in a queue grows steeply.
        const SATURATION: f64 = 0.9;

        match self {
            Figure::FailedAfter
            | Figure::ReadErrorRate
            | Figure::WriteErrorRate
            | Figure::MonotonicReadsViolations
            | Figure::LostUpdates => ONE_PERCENT,
            Figure::Utilization => SATURATION,
            Figure::LongestOutage
            | Figure::Staleness(_)
            | Figure::FlowTime(_)
            | Figure::Read(_)
            | Figure::Write(_) => ONE_MILLISECOND,
            Figure::LostWrites
            | Figure::FlowFailures
            | Figure::StaleRate
            | Figure::FlowRetries
            | Figure::Cost
            | Figure::HitRatio
            | Figure::OriginRequests
            | Figure::Polls
            | Figure::WaitingReads
            | Figure::PrimaryReads
            | Figure::Throughput
            | Figure::Other(_) => 0.0,
        }
    }

    /// Whether lower or higher values are better.
    pub fn better(self) -> Better {
        match self {
            Figure::HitRatio | Figure::Throughput => Better::Higher,
            Figure::Other(measure) => measure.definition().better,
            _ => Better::Lower,
        }
    }

    /// Whether a case with a fault or a peak reports it for the time of that incident. Over the
    /// whole run, it would depend on how long the run is.
    pub fn is_taken_during_incidents(self) -> bool {
        self.counts_broken_flows()
            || matches!(
                self.main_measure().metric,
                MetricName::ErrorRate | MetricName::StaleRate | MetricName::OriginRequests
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
        self == Figure::Utilization || measure.definition().in_phases.contains(&measure.stat)
    }

    /// Whether it describes the flows of a client, which belong to no single namespace.
    pub fn is_of_flows(self) -> bool {
        self.main_measure().definition().is_of_flows
    }

    /// Whether it is the share of broken flows, or of those with one cause.
    pub fn counts_broken_flows(self) -> bool {
        self.is_of_flows() && self.unit() == Unit::Share
    }

    /// Whether it is the greatest value that was observed, which has no confidence interval.
    pub fn is_maximum(self) -> bool {
        // The peak load is a mean over the trials, at the time when that is highest.
        self != Figure::Utilization && self.main_measure().stat == Stat::Max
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

/// The shortest text with which a goal selects a measure.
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
