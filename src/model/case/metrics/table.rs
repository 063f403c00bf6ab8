//! Defines every metric in one table.
//!
//! Each entry starts with a constructor that takes the name, unit, statistics, and (usually)
//! operation labels. The constructor determines where the metric is reported, and builder methods
//! override the remaining defaults.

use std::fmt;

use super::IndependenceUnit::{Bursts, Changes, Fetches, Operations, Trials, Writes};
use super::Stat::{Max, Mean, P50, P90, P95, P99, P99_9, P99_99, PerIncident, PerMonth, Rate};
use super::{
    Aggregation, IndependenceUnit, MetricDefinition, OpLabel, Polarity, Prerequisite, Severity,
    Stat, TestedBy, TimeCoverage, Unit,
};
use crate::cache::Tier;
use crate::price::CostItem;

// Statistic lists. A threshold that names no statistic uses the first entry.
const RATE: &[Stat] = &[Rate];
const PER_INCIDENT: &[Stat] = &[PerIncident];
const MEAN: &[Stat] = &[Mean];
const STALENESS_STATS: &[Stat] = &[Max, Mean, P50, P90, P95, P99, P99_9];
const LATENCIES: &[Stat] = &[Mean, P50, P90, P95, P99, P99_9, P99_99, Max];
const PER_LOCATION_LATENCIES: &[Stat] = &[Mean, P50, P95, P99, Max];
const FLOW_TIMES: &[Stat] = &[Mean, P50, P90, P95, P99, P99_9, Max];
const VISIBILITY_QUANTILES: &[Stat] = &[P99, P50, P90, P95, P99_9, P99_99];

// The overall failure rate, followed by a breakdown by cause.
const ERRORS: &[Stat] = &[
    Rate,
    Stat::TimedOut,
    Stat::Throttled,
    Stat::Conflict,
    Stat::Unavailable,
    Stat::Overloaded,
    Stat::StoreError,
];
const FLOW_FAILURES: &[Stat] = &[
    Rate,
    Stat::TooNew,
    Stat::TooOld,
    Stat::ReadYourWrites,
    Stat::Error,
];

// Operation label lists.
const ANY: &[OpLabel] = &[
    OpLabel::READ,
    OpLabel::WRITE,
    OpLabel::UPDATE,
    OpLabel::DELETE,
];
const ANY_OR_ALL_WRITES: &[OpLabel] = &[
    OpLabel::READ,
    OpLabel::WRITE,
    OpLabel::UPDATE,
    OpLabel::DELETE,
    OpLabel::AllWrites,
];
const READ: &[OpLabel] = &[OpLabel::READ];
const WRITE: &[OpLabel] = &[OpLabel::WRITE];
const UPDATE: &[OpLabel] = &[OpLabel::UPDATE];
const READ_OR_UPDATE: &[OpLabel] = &[OpLabel::READ, OpLabel::UPDATE];
const READ_OR_WRITE: &[OpLabel] = &[OpLabel::READ, OpLabel::WRITE];
const SINGLE_REQUESTS: &[OpLabel] = &[OpLabel::READ, OpLabel::WRITE, OpLabel::DELETE];
const READ_OR_TIER: &[OpLabel] = &[
    OpLabel::READ,
    OpLabel::Tier(Tier::Local),
    OpLabel::Tier(Tier::Edge),
    OpLabel::Tier(Tier::Upper),
];
const OVERALL: &[OpLabel] = &[OpLabel::All];

/// Cost rows reuse the operation column for the billing line item.
const COST_ITEMS: &[OpLabel] = &[
    OpLabel::All,
    OpLabel::Cost(CostItem::Reads),
    OpLabel::Cost(CostItem::Writes),
    OpLabel::Cost(CostItem::Deletes),
    OpLabel::Cost(CostItem::OriginRequests),
    OpLabel::Cost(CostItem::OriginBytes),
    OpLabel::Cost(CostItem::Egress),
    OpLabel::Cost(CostItem::Transfer),
    OpLabel::Cost(CostItem::Storage),
    OpLabel::Cost(CostItem::Machines),
    OpLabel::Cost(CostItem::Base),
];

/// Returns a base definition with no statistics or operations, for other constructors to fill in.
const fn with_defaults(id: MetricName, name: &'static str, unit: Unit) -> MetricDefinition {
    MetricDefinition {
        id,
        name,
        label: "",
        meaning: "",
        unit,
        stats: &[],
        location_stats: &[],
        coverage: TimeCoverage::Phase,
        ops: &[],
        aggregation: Aggregation::Worst,
        polarity: Polarity::Neither,
        severity: Severity::Minor,
        independence_unit: Trials,
        is_flow_metric: false,
        counts_traffic: false,
        requires: Prerequisite::Nothing,
        tested_by: TestedBy::AnyTraffic,
    }
}

/// Defines a metric that is reported both globally and per location.
const fn global_and_per_location(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
    ops: &'static [OpLabel],
) -> MetricDefinition {
    MetricDefinition {
        stats,
        location_stats: stats,
        ops,
        ..with_defaults(id, name, unit)
    }
}

/// Defines a metric with no per-location breakdown.
const fn global_only(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
    ops: &'static [OpLabel],
) -> MetricDefinition {
    MetricDefinition {
        stats,
        ops,
        ..with_defaults(id, name, unit)
    }
}

/// Defines a metric that is reported per server pool or link.
const fn resource_metric(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
) -> MetricDefinition {
    MetricDefinition {
        location_stats: stats,
        ops: OVERALL,
        ..with_defaults(id, name, unit)
    }
}

/// Defines a metric that counts consistency anomalies. Writes cause the anomalies, so writes are
/// the independent events.
const fn anomaly_metric(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
    ops: &'static [OpLabel],
) -> MetricDefinition {
    global_and_per_location(id, name, unit, stats, ops)
        .independent_events(Writes)
        .lower_is_better()
}

/// Defines a metric that counts failed attempts.
const fn failure_metric(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
    ops: &'static [OpLabel],
) -> MetricDefinition {
    global_and_per_location(id, name, unit, stats, ops)
        .independent_events(Operations)
        .lower_is_better()
}

/// Defines a metric that measures whole flows rather than individual operations.
const fn flow_metric(
    id: MetricName,
    name: &'static str,
    unit: Unit,
    stats: &'static [Stat],
) -> MetricDefinition {
    MetricDefinition {
        stats,
        ops: OVERALL,
        is_flow_metric: true,
        ..with_defaults(id, name, unit)
    }
}

impl MetricDefinition {
    /// Sets the statistics reported per location.
    const fn at_locations(self, at_locations: &'static [Stat]) -> MetricDefinition {
        MetricDefinition {
            location_stats: at_locations,
            ..self
        }
    }

    const fn coverage(self, coverage: TimeCoverage) -> MetricDefinition {
        MetricDefinition { coverage, ..self }
    }

    const fn combine(self, combine: Aggregation) -> MetricDefinition {
        MetricDefinition {
            aggregation: combine,
            ..self
        }
    }

    const fn counts_traffic(self) -> MetricDefinition {
        MetricDefinition {
            counts_traffic: true,
            ..self
        }
    }

    const fn lower_is_better(self) -> MetricDefinition {
        MetricDefinition {
            polarity: Polarity::Lower,
            ..self
        }
    }

    const fn higher_is_better(self) -> MetricDefinition {
        MetricDefinition {
            polarity: Polarity::Higher,
            ..self
        }
    }

    const fn severity(self, severity: Severity) -> MetricDefinition {
        MetricDefinition { severity, ..self }
    }

    /// Sets which events count as independent observations when estimating a ratio.
    const fn independent_events(self, unit: IndependenceUnit) -> MetricDefinition {
        MetricDefinition {
            independence_unit: unit,
            ..self
        }
    }

    const fn requires(self, requires: Prerequisite) -> MetricDefinition {
        MetricDefinition { requires, ..self }
    }

    const fn tested_by(self, tested_by: TestedBy) -> MetricDefinition {
        MetricDefinition { tested_by, ..self }
    }

    const fn labeled(self, label: &'static str) -> MetricDefinition {
        MetricDefinition { label, ..self }
    }

    const fn means(self, meaning: &'static str) -> MetricDefinition {
        MetricDefinition { meaning, ..self }
    }
}

/// Generates the `METRICS` table and the matching `MetricName` enum.
///
/// Every entry must call `.labeled`, `.means`, `.requires`, and `.tested_by` first, in that order.
/// The last two are mandatory because a wrong default would let an untested threshold pass. The
/// `.means` text and the unit become the variant's docs.
macro_rules! metrics {
    ($(
        $Variant:ident = $constructor:ident($name:expr, $unit:ident, $($argument:expr),*)
            .labeled($label:literal)
            .means($meaning:literal)
            .requires($prerequisite:ident)
            .tested_by($tested_by:ident)
            $(.$method:ident($($value:expr)?))*,
    )*) => {
        /// Every metric definition, in `summary.csv` order.
        pub static METRICS: &[MetricDefinition] = &[$(
            $constructor(MetricName::$Variant, $name, Unit::$unit, $($argument),*)
                .labeled($label)
                .means($meaning)
                .requires(Prerequisite::$prerequisite)
                .tested_by(TestedBy::$tested_by)
                $(.$method($($value)?))*,
        )*];

        /// Identifies a metric. The variants match the output of `edgelag list metrics`.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum MetricName {
            $(
                #[doc = concat!($meaning, ". Unit: `", stringify!($unit), "`.")]
                $Variant,
            )*
        }

        impl MetricName {
            /// Every metric, in `summary.csv` order.
            pub const ALL: &[MetricName] = &[$(MetricName::$Variant,)*];

            /// Returns the name used in output tables, such as `error_rate`.
            pub const fn name(self) -> &'static str {
                self.definition().name
            }

            /// Looks up this metric in `METRICS`.
            #[doc(hidden)]
            pub const fn definition(self) -> &'static MetricDefinition {
                &METRICS[self as usize]
            }
        }
    };
}

impl fmt::Display for MetricName {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.pad(self.name())
    }
}

metrics! {
    ErrorRate = failure_metric("error_rate", Fraction, ERRORS, ANY)
        .labeled("errors")
        .means("Share of operations that failed, after any retries; also by cause")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Pooled)
        .severity(Severity::Errors),

    Retries = failure_metric("retries", Count, MEAN, ANY)
        .labeled("retries")
        .means("Mean number of retries per operation")
        .requires(Nothing)
        .tested_by(AnyTraffic),

    Hedges = global_and_per_location("hedges", Count, MEAN, ANY)
        .labeled("hedged requests")
        .means("Mean number of hedged requests per operation")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .independent_events(Operations),

    Throughput = global_and_per_location("throughput", PerSecond, RATE, ANY)
        .labeled("throughput")
        .means("Successful operations per second")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Sum)
        .counts_traffic()
        .higher_is_better()
        .severity(Severity::Collapse),

    StaleRate = anomaly_metric("stale_rate", Fraction, RATE, READ_OR_UPDATE)
        .labeled("stale reads")
        .means(
            "Share of successful reads that are stale: a newer write had committed before the read \
             started"
        )
        .requires(Nothing)
        .tested_by(Writes)
        .severity(Severity::StaleReads),

    NotFound = global_only("not_found", Fraction, RATE, READ)
        .labeled("not-found reads")
        .means("Share of successful reads that found no value")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .independent_events(Writes)
        .lower_is_better()
        .severity(Severity::NotFound),

    AheadRate = global_and_per_location("ahead_rate", Fraction, RATE, READ_OR_UPDATE)
        .labeled("uncommitted reads")
        .means("Share of successful reads that returned a write before it had committed")
        .requires(Nothing)
        .tested_by(Writes)
        .independent_events(Writes),

    Behind = global_and_per_location("behind", Count, MEAN, READ_OR_UPDATE)
        .labeled("versions behind")
        .means("Mean number of committed versions that a read is behind")
        .requires(Nothing)
        .tested_by(Writes)
        .independent_events(Writes)
        .lower_is_better(),

    Staleness = global_and_per_location("staleness", Seconds, STALENESS_STATS, READ)
        .labeled("staleness")
        .means(
            "Staleness window: time from the commit of a write or delete until no read can return \
             an older value. An interval up to infinity means \"at least\": old values outlived \
             the trials"
        )
        .requires(Nothing)
        .tested_by(Writes)
        .lower_is_better()
        .severity(Severity::StaleReads),

    Latency = global_only("latency", Seconds, LATENCIES, ANY_OR_ALL_WRITES)
        .labeled("latency")
        .means("Time from the intended start of an operation at the client to its response")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Pooled)
        .at_locations(PER_LOCATION_LATENCIES)
        .lower_is_better()
        .severity(Severity::Latency),

    LostUpdates = anomaly_metric("lost_updates", Fraction, RATE, UPDATE)
        .labeled("lost updates")
        .means(
            "Lost updates: share of committed updates based on an outdated version (merging \
             replicas: change missing)"
        )
        .requires(Nothing)
        .tested_by(Hazards)
        .severity(Severity::LostUpdates),

    OverwrittenUpdates = anomaly_metric("overwritten_updates", Fraction, RATE, UPDATE)
        .labeled("overwritten updates")
        .means(
            "Share of committed updates that were overwritten by an update that had not seen them"
        )
        .requires(Nothing)
        .tested_by(AnyTraffic),

    HitRatio = global_and_per_location("hit_ratio", Fraction, RATE, READ_OR_TIER)
        .labeled("hit ratio")
        .means(
            "Fraction of all reads, including failed ones, that any cache served. With the label \
             `tier`, the fraction of the requests to that tier that were hits"
        )
        .requires(Caches)
        .tested_by(AnyTraffic)
        .counts_traffic()
        .independent_events(Fetches)
        .higher_is_better()
        .severity(Severity::HitRatio),

    CoalescedRatio = global_and_per_location("coalesced_ratio", Fraction, RATE, READ)
        .labeled("coalesced requests")
        .means("Share of requests to edge caches that were coalesced with a fetch in progress")
        .requires(Caches)
        .tested_by(AnyTraffic)
        .independent_events(Fetches),

    OriginRequests = global_and_per_location("origin_requests", PerSecond, RATE, READ)
        .labeled("origin requests")
        .means("Reads that reached the replicas, per second")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Sum)
        .counts_traffic()
        .lower_is_better()
        .severity(Severity::OriginRequests),

    OriginBytes = global_and_per_location("origin_bytes", BytesPerSecond, RATE, READ)
        .labeled("origin bandwidth")
        .means("Bytes per second that replicas returned for reads, excluding late responses")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Sum)
        .counts_traffic()
        .lower_is_better(),

    Polls = global_only("polls", PerSecond, RATE, READ)
        .labeled("polls")
        .means("Polling requests to the replicas, per second")
        .requires(Polling)
        .tested_by(AnyTraffic)
        .counts_traffic()
        .lower_is_better(),

    PrimaryReads = global_and_per_location("primary_reads", Fraction, RATE, READ)
        .labeled("primary reads")
        .means(
            "Share of origin requests that went to the primary or leader"
        )
        .requires(Leader)
        .tested_by(AnyTraffic)
        .independent_events(Writes)
        .lower_is_better(),

    WaitingReads = global_and_per_location("waiting_reads", Fraction, RATE, READ)
        .labeled("waiting reads")
        .means(
            "Share of origin requests that waited for a replica to catch up"
        )
        .requires(LeaderOrTokens)
        .tested_by(AnyTraffic)
        .independent_events(Writes)
        .lower_is_better(),

    ReadWait = global_and_per_location("read_wait", Seconds, MEAN, READ)
        .labeled("read wait")
        .means("Mean wait of `waiting_reads`, until a response or timeout")
        .requires(LeaderOrTokens)
        .tested_by(AnyTraffic)
        .lower_is_better(),

    ReadYourWritesViolations = anomaly_metric("read_your_writes_violations", Fraction, RATE, READ)
        .labeled("read-your-writes violations")
        .means(
            "Read-your-writes violations: among the reads of a key that their session has written, \
             the share that missed such a write"
        )
        .requires(Sessions)
        .tested_by(WritesAndHazards)
        .severity(Severity::StaleReads),

    MonotonicReadsViolations = anomaly_metric("monotonic_reads_violations", Fraction, RATE, READ)
        .labeled("monotonic-read violations")
        .means(
            "Monotonic-read violations: among the reads of a key whose session has already seen a \
             write to it, the share that returned an older version"
        )
        .requires(Sessions)
        .tested_by(WritesAndHazards)
        .severity(Severity::StaleReads),

    MonotonicWritesViolations =
        anomaly_metric("monotonic_writes_violations", Fraction, RATE, READ_OR_WRITE)
        .labeled("monotonic-write violations")
        .means(
            "Monotonic-write violations: among the session operations that test this guarantee, \
             the share that saw writes of a session in the wrong order"
        )
        .requires(Sessions)
        .tested_by(WritesAndHazards),

    WritesFollowReadsViolations =
        anomaly_metric("writes_follow_reads_violations", Fraction, RATE, READ_OR_WRITE)
        .labeled("writes-follow-reads violations")
        .means(
            "Writes-follow-reads violations: among the session operations that test this \
             guarantee, the share that saw a write without what its writer had read"
        )
        .requires(Sessions)
        .tested_by(WritesAndHazards),

    Siblings = global_only("siblings", Count, &[Mean, Rate, Max], READ_OR_UPDATE)
        .labeled("siblings")
        .means(
            "Number of versions that a read returned; `rate` is the share of reads that returned \
             several"
        )
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .independent_events(Writes)
        .lower_is_better(),

    EdgePurges = global_only("edge_purges", PerSecond, RATE, WRITE)
        .labeled("edge purges")
        .means("Purges sent to edge caches per second")
        .requires(EdgePurges)
        .tested_by(AnyTraffic)
        .counts_traffic(),

    IncrementsKept = global_only("increments_kept", Fraction, RATE, UPDATE)
        .labeled("increments kept")
        .means(
            "Final value of a counter as a share of its correct value, if each committed update \
             adds 1"
        )
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::SteadyCase)
        .independent_events(Writes)
        .higher_is_better(),

    SupersededWrites = global_only("superseded_writes", Fraction, RATE, WRITE)
        .labeled("superseded writes")
        .means(
            "Share of committed writes that are lost because a version with a later timestamp had \
             committed before they began; included in `lost_writes`"
        )
        .requires(Clocks)
        .tested_by(Hazards)
        .independent_events(Writes)
        .lower_is_better(),

    LostWrites = global_only("lost_writes", Count, &[PerIncident, Rate], WRITE)
        .labeled("lost writes")
        .means(
            "Mean number of acknowledged writes that an incident loses (the RPO) through a lost disk, \
             a failover, or clock skew. Without incidents, `rate` is the fraction that is lost"
        )
        .requires(WriteLoss)
        .tested_by(Hazards)
        .coverage(TimeCoverage::SteadyCase)
        .independent_events(Bursts)
        .lower_is_better()
        .severity(Severity::LostWrites),

    FreshAtCommit = global_only("fresh_at_commit", Fraction, RATE, READ)
        .labeled("fresh reads at commit")
        .means(
            "Probability that a read that starts at the time of a commit returns that version or \
             a newer one"
        )
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .independent_events(Writes)
        .higher_is_better(),

    TVisibility = global_only("t_visibility", Seconds, VISIBILITY_QUANTILES, READ)
        .labeled("t-visibility")
        .means("Time after a commit from which a read is fresh with the given probability")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .lower_is_better(),

    Cost = global_only("cost", Dollars, &[PerMonth], COST_ITEMS)
        .labeled("monthly cost")
        .means(
            "Cost of 30 days of normal traffic, unaffected by scheduled faults, peaks, and cold \
             starts"
        )
        .requires(Price)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::Case)
        .combine(Aggregation::Sum)
        .counts_traffic()
        .lower_is_better()
        .severity(Severity::Cost),

    ByteHitRatio = global_and_per_location("byte_hit_ratio", Fraction, RATE, READ)
        .labeled("byte hit ratio")
        .means("Share of the bytes requested from edge caches that were hits")
        .requires(BoundedCaches)
        .tested_by(AnyTraffic)
        .counts_traffic()
        .independent_events(Fetches)
        .higher_is_better(),

    Evictions = global_and_per_location("evictions", PerSecond, RATE, OVERALL)
        .labeled("evictions")
        .means("Evictions from edge caches per second")
        .requires(FilledCaches)
        .tested_by(AnyTraffic)
        .counts_traffic(),

    CacheEntries = global_and_per_location("cache_entries", Count, MEAN, OVERALL)
        .labeled("cache entries")
        .means("Entries that edge caches can still serve at the end of a trial")
        .requires(BoundedCaches)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::Case)
        .counts_traffic(),

    CacheBytes = global_and_per_location("cache_bytes", Bytes, MEAN, OVERALL)
        .labeled("cache size")
        .means("Bytes that edge caches can still serve at the end of a trial")
        .requires(BoundedCaches)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::Case)
        .counts_traffic(),

    Recovery = global_only("recovery", Seconds, PER_INCIDENT, OVERALL)
        .labeled("recovery time")
        .means(
            "Time from the end of an incident until replicas have caught up, and errors, stale reads, \
             backlog, and origin load are back at their baseline; infinite if the trial ends first, \
             and so is the lower limit if the system does not recover"
        )
        .requires(Incidents)
        .tested_by(AnyTraffic)
        .lower_is_better()
        .severity(Severity::NoRecovery),

    LongestOutage = global_and_per_location("longest_outage", Seconds, PER_INCIDENT, READ_OR_WRITE)
        .labeled("downtime")
        .means(
            "Downtime (the RTO): time in which an incident makes over 5% of the reads, or of the \
             writes, fail or take over 1 s, at the worst location"
        )
        .requires(Incidents)
        .tested_by(AnyTraffic)
        .lower_is_better()
        .severity(Severity::Downtime),

    FailedRequests = global_only("failed_requests", Count, PER_INCIDENT, READ_OR_WRITE)
        .labeled("failed requests")
        .means("Mean number of requests that fail for good during an incident and its recovery")
        .requires(Incidents)
        .tested_by(AnyTraffic)
        .combine(Aggregation::Sum)
        .lower_is_better()
        .severity(Severity::Errors),

    BlockedTime = global_only("blocked_time", Seconds, MEAN, SINGLE_REQUESTS)
        .labeled("time over the daily limit")
        .means(
            "Time per day from the first request that a daily limit rejects until the limit resets at \
             00:00 UTC"
        )
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::Case)
        .lower_is_better()
        .severity(Severity::Downtime),

    Utilization = resource_metric("utilization", Fraction, RATE)
        .labeled("utilization")
        .means(
            "Expected load on the busiest machine in its busiest minute, without background catch-up. A \
             sustained backlog counts as 100%, and higher values are demand over capacity"
        )
        .requires(Servers)
        .tested_by(AnyTraffic)
        .counts_traffic()
        .lower_is_better()
        .severity(Severity::Overload),

    QueueWait = resource_metric("queue_wait", Seconds, &[Mean, P50, P99])
        .labeled("queue wait")
        .means("Time that a request waited for a free server")
        .requires(Servers)
        .tested_by(AnyTraffic)
        .lower_is_better(),

    QueueLength = resource_metric("queue_length", Count, &[Mean, Max])
        .labeled("queue length")
        .means("Number of requests that waited for a free server")
        .requires(Servers)
        .tested_by(AnyTraffic)
        .lower_is_better(),

    QueueRejections = resource_metric("queue_rejections", Fraction, RATE)
        .labeled("queue rejections")
        .means("Share of requests that were rejected because the queue was full")
        .requires(Servers)
        .tested_by(AnyTraffic)
        .independent_events(Operations)
        .lower_is_better(),

    Egress = resource_metric("egress", BytesPerSecond, RATE)
        .labeled("egress")
        .means("Bytes sent from a location per second")
        .requires(ServersOrLink)
        .tested_by(AnyTraffic)
        .counts_traffic()
        .lower_is_better(),

    FlowFailures = flow_metric("flow_failures", Fraction, FLOW_FAILURES)
        .labeled("failed flows")
        .means(
            "Share of flows that failed; also by cause: the required version was no longer kept, a \
             read found an older one, a read missed the flow's own write, or an operation failed"
        )
        .requires(FlowFailures)
        .tested_by(AnyTraffic)
        .at_locations(FLOW_FAILURES)
        .independent_events(Changes)
        .lower_is_better()
        .severity(Severity::FailedFlows),

    FlowTime = flow_metric("flow_time", Seconds, FLOW_TIMES)
        .labeled("flow time")
        .means("Time from the start of a successful flow to its end, with delays and retries")
        .requires(Nothing)
        .tested_by(AnyTraffic)
        .lower_is_better(),

    FlowRetries = flow_metric("flow_retries", Count, &[Mean, Max])
        .labeled("flow retries")
        .means("Number of times that a successful flow repeated a step")
        .requires(FlowRetries)
        .tested_by(AnyTraffic)
        .independent_events(Changes)
        .lower_is_better(),

    FlowFallbacks = flow_metric("flow_fallbacks", Fraction, RATE)
        .labeled("flows that fall back")
        .means("Share of flows in which a read missed, and went to the primary or to a quorum")
        .requires(FlowFallbacks)
        .tested_by(AnyTraffic)
        .independent_events(Changes)
        .lower_is_better()
        .severity(Severity::NotFound),

    FlowChanges = flow_metric("flow_changes", PerSecond, RATE)
        .labeled("flow changes")
        .means("Changes per second that could have caused a flow to fail; `n` is their number")
        .requires(FlowChanges)
        .tested_by(AnyTraffic)
        .coverage(TimeCoverage::Case),
}
