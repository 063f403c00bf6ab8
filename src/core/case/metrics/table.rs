//! The table of all metrics.
//!
//! Each entry starts with a constructor, which takes the metric's name, unit, statistics and
//! operations. The name of the constructor says where the metric is reported. Methods then set what
//! differs from the defaults.

use super::Independent::{Fetches, Operations, Trials, Writes, WritesOrOperations};
use super::{Better, IgnoredFailures, Independent, Metric};
use crate::base::Failure;
use crate::model::price::CostItem;

// Statistics. The first one of a list is the default in gates.
const RATE: &[&str] = &["rate"];
const MEAN: &[&str] = &["mean"];
const NONE: &[&str] = &[];
const TIMES: &[&str] = &["mean", "p50", "p90", "p95", "p99", "max"];
const LATENCIES: &[&str] = &["mean", "p50", "p90", "p95", "p99", "p99.9", "p99.99", "max"];
const LATENCIES_OF_A_LOCATION: &[&str] = &["mean", "p50", "p95", "p99", "max"];
const THRESHOLDS: &[&str] = &["p99", "p50", "p90", "p95", "p99.9", "p99.99"];

/// No means, because they would cover only the trials that recovered.
const RECOVERIES: &[&str] = &["p50", "p90", "max"];

// Operations. `*` stands for all together, or for none in particular.
const ANY: &[&str] = &["read", "write", "update", "delete", "list"];
const ANY_OR_SITE: &[&str] = &["read", "write", "update", "delete", "list", "*"];
const READ: &[&str] = &["read"];
const WRITE: &[&str] = &["write"];
const UPDATE: &[&str] = &["update"];
const READING: &[&str] = &["read", "update"];
const READING_OR_LISTING: &[&str] = &["read", "update", "list"];
const LIST: &[&str] = &["list"];
const READ_OR_WRITE: &[&str] = &["read", "write"];
const SITE: &[&str] = &["*"];

/// In the rows of costs, the column for the operation holds the item of the bill instead.
const COST_PARTS: &[&str] = &[
    "*",
    CostItem::Reads.name(),
    CostItem::Writes.name(),
    CostItem::Deletes.name(),
    CostItem::Lists.name(),
    CostItem::OriginRequests.name(),
    CostItem::OriginBytes.name(),
    CostItem::Egress.name(),
    CostItem::Transfer.name(),
    CostItem::Storage.name(),
    CostItem::Replicas.name(),
    CostItem::Base.name(),
];

/// A metric that is not yet reported anywhere.
const fn with_defaults(name: &'static str, unit: &'static str) -> Metric {
    Metric {
        name,
        meaning: "",
        unit,
        stats: NONE,
        at_locations: NONE,
        ops: NONE,
        better: Better::Neither,
        independent: Trials,
        ignored_failures: IgnoredFailures::AnyOperation,
    }
}

/// A metric that is reported for all locations together and for each one.
const fn all_and_each_location(
    name: &'static str,
    unit: &'static str,
    stats: &'static [&'static str],
    ops: &'static [&'static str],
) -> Metric {
    Metric {
        stats,
        at_locations: stats,
        ops,
        ..with_defaults(name, unit)
    }
}

/// A metric that is reported only for all locations together.
const fn all_locations_only(
    name: &'static str,
    unit: &'static str,
    stats: &'static [&'static str],
    ops: &'static [&'static str],
) -> Metric {
    Metric {
        stats,
        ops,
        ..with_defaults(name, unit)
    }
}

/// A metric of servers and links, reported for all namespaces together.
const fn of_sites(
    name: &'static str,
    unit: &'static str,
    stats: &'static [&'static str],
) -> Metric {
    Metric {
        at_locations: stats,
        ops: SITE,
        ..with_defaults(name, unit)
    }
}

/// A metric that counts operations whose results a write has made wrong.
const fn of_anomalies(
    name: &'static str,
    unit: &'static str,
    stats: &'static [&'static str],
    ops: &'static [&'static str],
) -> Metric {
    all_and_each_location(name, unit, stats, ops)
        .independent_events(Writes)
        .less_is_better()
}

/// A metric that counts failed attempts, so that it ignores no failure.
const fn of_failures(
    name: &'static str,
    unit: &'static str,
    stats: &'static [&'static str],
    ops: &'static [&'static str],
) -> Metric {
    all_and_each_location(name, unit, stats, ops)
        .independent_events(Operations)
        .ignores(IgnoredFailures::None)
        .less_is_better()
}

impl Metric {
    /// Sets the statistics for single locations.
    const fn at_locations(self, at_locations: &'static [&'static str]) -> Metric {
        Metric {
            at_locations,
            ..self
        }
    }

    const fn less_is_better(self) -> Metric {
        Metric {
            better: Better::Lower,
            ..self
        }
    }

    const fn more_is_better(self) -> Metric {
        Metric {
            better: Better::Higher,
            ..self
        }
    }

    /// Sets the independent events behind a share.
    const fn independent_events(self, independent: Independent) -> Metric {
        Metric {
            independent,
            ..self
        }
    }

    const fn ignores(self, ignored_failures: IgnoredFailures) -> Metric {
        Metric {
            ignored_failures,
            ..self
        }
    }

    const fn means(self, meaning: &'static str) -> Metric {
        Metric { meaning, ..self }
    }
}

/// Declares the table of metrics, and an enum with a variant for each. The documentation of a
/// variant is made from the meaning and the unit, so `.means(…)` must come first.
macro_rules! metrics {
    ($(
        $Variant:ident = $constructor:ident($name:expr, $unit:literal, $($argument:expr),*)
            .means($meaning:literal)
            $(.$method:ident($($value:expr)?))*,
    )*) => {
        /// All metrics, in the order of `summary.csv`.
        pub static METRICS: &[Metric] = &[$(
            $constructor($name, $unit, $($argument),*)
                .means($meaning)
                $(.$method($($value)?))*,
        )*];

        /// A metric. `edgelag metrics` prints the same list.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum MetricName {
            $(
                #[doc = concat!($meaning, ". Unit: `", $unit, "`.")]
                $Variant,
            )*
        }

        impl MetricName {
            /// All of them.
            pub const ALL: &[MetricName] = &[$(MetricName::$Variant,)*];

            /// The name in tables.
            pub const fn name(self) -> &'static str {
                METRICS[self as usize].name
            }
        }
    };
}

metrics! {
    Useful = all_and_each_location("useful", "1", RATE, SITE)
        .means("Share of all operations that were answered in time and, if they are reads, fresh")
        .independent_events(WritesOrOperations)
        .ignores(IgnoredFailures::RareOperation)
        .more_is_better(),

    Availability = all_and_each_location("availability", "1", RATE, ANY)
        .means("Share of operations that were answered")
        .independent_events(Operations)
        .ignores(IgnoredFailures::None)
        .more_is_better(),

    Retries = of_failures("retries", "1", MEAN, ANY)
        .means("Mean number of retries per operation"),

    TimedOut = of_failures(Failure::TimedOut.name(), "1", RATE, ANY)
        .means("Share of operations that timed out"),

    Throttled = of_failures(Failure::Throttled.name(), "1", RATE, ANY)
        .means("Share of operations that were rejected because a quota was exceeded"),

    Conflict = of_failures(Failure::Conflict.name(), "1", RATE, ANY)
        .means("Share of operations that failed because the value had changed since it was read"),

    Unavailable = of_failures(Failure::Unavailable.name(), "1", RATE, ANY)
        .means("Share of operations that failed because a location was down"),

    Overloaded = of_failures(Failure::Overloaded.name(), "1", RATE, ANY_OR_SITE)
        .means(
            "Share of operations (for a location: requests) that were rejected because a queue \
             was full"
        ),

    Hedges = all_and_each_location("hedges", "1", MEAN, ANY)
        .means("Mean number of hedged requests per operation")
        .independent_events(Operations),

    Operations = all_and_each_location("operations", "1/s", RATE, ANY)
        .means("Answered operations per second"),

    StaleRate = of_anomalies("stale_rate", "1", RATE, READING_OR_LISTING)
        .means(
            "Share of answered reads that are stale: a newer write had committed before the read \
             started"
        ),

    HotKeysStaleRate = all_locations_only("hot_keys_stale_rate", "1", RATE, READ)
        .means("Stale rate of the hottest 1 % of the keys")
        .independent_events(Writes)
        .less_is_better(),

    OtherKeysStaleRate = all_locations_only("other_keys_stale_rate", "1", RATE, READ)
        .means("Stale rate of all keys except the hottest 1 %")
        .independent_events(Writes)
        .less_is_better(),

    NotFound = all_locations_only("not_found", "1", RATE, READ)
        .means("Share of answered reads that found no value")
        .independent_events(Writes),

    AheadRate = all_and_each_location("ahead_rate", "1", RATE, READING_OR_LISTING)
        .means("Share of answered reads that returned a write before it had committed")
        .independent_events(Writes),

    Behind = all_and_each_location("behind", "1", MEAN, READING_OR_LISTING)
        .means("Mean number of committed versions that a read is behind")
        .less_is_better(),

    Overdue = all_locations_only("overdue", "s", TIMES, READING_OR_LISTING)
        .means(
            "Age of staleness: time from the first commit that a stale read missed to the start \
             of the read"
        )
        .at_locations(MEAN)
        .less_is_better(),

    Latency = all_locations_only("latency", "s", LATENCIES, ANY)
        .means("Time from the intended start of an operation at the client to its answer")
        .at_locations(LATENCIES_OF_A_LOCATION)
        .ignores(IgnoredFailures::SameOperation)
        .less_is_better(),

    NewerThanRead = of_anomalies("newer_than_read", "1", RATE, LIST)
        .means(
            "Share of listed keys with a newer version than a read at the same location would \
             return"
        ),

    OlderThanRead = of_anomalies("older_than_read", "1", RATE, LIST)
        .means(
            "Share of listed keys with an older version than a read at the same location would \
             return"
        ),

    LostUpdates = of_anomalies("lost_updates", "1", RATE, UPDATE)
        .means(
            "Lost updates: share of committed updates based on an outdated version (merging \
             replicas: change missing)"
        ),

    ConcurrentUpdates = of_anomalies("concurrent_updates", "1", RATE, UPDATE)
        .means(
            "Share of committed updates that were concurrent with another one, if replicas merge"
        ),

    OverwrittenUpdates = of_anomalies("overwritten_updates", "1", RATE, UPDATE)
        .means(
            "Share of committed updates that were overwritten by an update that had not seen them"
        ),

    LocalHitRatio = all_and_each_location("local_hit_ratio", "1", RATE, READ)
        .means("Share of reads that local caches answered, in front of the edge caches")
        .independent_events(Fetches)
        .more_is_better(),

    HitRatio = all_and_each_location("hit_ratio", "1", RATE, READ)
        .means("Share of requests to edge caches that were answered from an entry")
        .independent_events(Fetches)
        .more_is_better(),

    CoalescedRatio = all_and_each_location("coalesced_ratio", "1", RATE, READ)
        .means("Share of requests to edge caches that were coalesced with a fetch in progress")
        .independent_events(Fetches),

    UpperHitRatio = all_and_each_location("upper_hit_ratio", "1", RATE, READ)
        .means("Share of requests to the upper tier that were answered from an entry")
        .independent_events(Fetches)
        .more_is_better(),

    OriginRequests = all_and_each_location("origin_requests", "1/s", RATE, READ)
        .means("Reads that reached the replicas, per second")
        .less_is_better(),

    OriginPeak = all_locations_only("origin_peak", "1/s", RATE, READ)
        .means(
            "Reads that reached the replicas in the busiest of 60 equal parts of a trial, per \
             second"
        )
        .less_is_better(),

    OriginBytes = all_and_each_location("origin_bytes", "B/s", RATE, READ)
        .means("Bytes of the answers of replicas to reads, per second, without late answers")
        .less_is_better(),

    RywViolations = of_anomalies("ryw_violations", "1", RATE, READ)
        .means(
            "Read-your-writes violations: share of session reads that missed an earlier write of \
             their session"
        ),

    StaleReadBacks = of_anomalies("stale_read_backs", "1", RATE, READ)
        .means(
            "Share of read-backs that returned an older value than the one their user had written"
        ),

    ReadBackLag = all_locations_only("read_back_lag", "s", TIMES, READ)
        .means(
            "For stale read-backs: time from the answer to the write until reads at that location \
             return it"
        )
        .less_is_better(),

    MonotonicReadsViolations = of_anomalies("monotonic_reads_violations", "1", RATE, READ)
        .means(
            "Monotonic-read violations: share of session reads that returned an older version \
             than an earlier read"
        ),

    StepBack = all_locations_only("step_back", "s", TIMES, READ)
        .means("Size of the step back in time of each monotonic-read violation")
        .less_is_better(),

    MonotonicWritesViolations =
        of_anomalies("monotonic_writes_violations", "1", RATE, READ_OR_WRITE)
        .means(
            "Monotonic-write violations: share of session operations that saw writes of a session \
             in the wrong order"
        ),

    WritesFollowReadsViolations =
        of_anomalies("writes_follow_reads_violations", "1", RATE, READ_OR_WRITE)
        .means(
            "Writes-follow-reads violations: share of session operations that saw a write without \
             what its writer had read"
        ),

    Propagation50 = all_locations_only("propagation_50", "s", TIMES, WRITE)
        .means("Time from a commit until half of the locations would serve the write")
        .less_is_better(),

    Propagation90 = all_locations_only("propagation_90", "s", TIMES, WRITE)
        .means("Time from a commit until 90 % of the locations would serve the write")
        .less_is_better(),

    Propagation99 = all_locations_only("propagation_99", "s", TIMES, WRITE)
        .means("Time from a commit until 99 % of the locations would serve the write")
        .less_is_better(),

    Propagation100 = all_locations_only("propagation_100", "s", TIMES, WRITE)
        .means("Time from a commit until all locations would serve the write")
        .less_is_better(),

    PropagationUnfinished = all_locations_only("propagation_unfinished", "1", RATE, WRITE)
        .means(
            "Share of followed writes that some location would still not serve at the end of the \
             trial"
        )
        .independent_events(Writes)
        .less_is_better(),

    Siblings = all_locations_only("siblings", "1", &["mean", "rate", "max"], READING)
        .means(
            "Number of versions that a read returned; `rate` is the share of reads that returned \
             several"
        )
        .independent_events(Writes)
        .less_is_better(),

    EdgePurges = all_locations_only("edge_purges", "1/s", RATE, WRITE)
        .means("Purges sent to edge caches per second"),

    UpperPurges = all_locations_only("upper_purges", "1/s", RATE, WRITE)
        .means("Purges sent to the upper tier per second"),

    IncrementsKept = all_locations_only("increments_kept", "1", RATE, UPDATE)
        .means(
            "Final value of a counter as a share of its correct value, if each committed update \
             adds 1"
        )
        .independent_events(Writes)
        .more_is_better(),

    OutrankedWrites = all_locations_only("outranked_writes", "1", RATE, WRITE)
        .means(
            "Share of writes with a lower timestamp than a version that had committed before they \
             arrived"
        )
        .independent_events(Writes)
        .less_is_better(),

    LostWrites = all_locations_only("lost_writes", "1", RATE, WRITE)
        .means(
            "Share of committed writes that were lost with a disk before any other replica had \
             them"
        )
        .less_is_better(),

    FreshAtCommit = all_locations_only("fresh_at_commit", "1", RATE, READ)
        .means(
            "Probability that a read that starts at the time of a commit returns that version or \
             a newer one"
        )
        .independent_events(Writes)
        .more_is_better(),

    TVisibility = all_locations_only("t_visibility", "s", THRESHOLDS, READ)
        .means("Time after a commit from which a read is fresh with the given probability")
        .less_is_better(),

    Cost = all_locations_only("cost", "USD", &["per_month"], COST_PARTS)
        .means("Cost of a month of 30 days with the measured load")
        .less_is_better(),

    ByteHitRatio = all_and_each_location("byte_hit_ratio", "1", RATE, READ)
        .means("Share of the bytes requested from edge caches that were answered from entries")
        .independent_events(Fetches)
        .more_is_better(),

    UpperByteHitRatio = all_and_each_location("upper_byte_hit_ratio", "1", RATE, READ)
        .means("Share of the bytes requested from the upper tier that were answered from entries")
        .independent_events(Fetches)
        .more_is_better(),

    Evictions = all_and_each_location("evictions", "1/s", RATE, SITE)
        .means("Evictions from edge caches per second"),

    UpperEvictions = all_and_each_location("upper_evictions", "1/s", RATE, SITE)
        .means("Evictions from the upper tier per second"),

    CacheEntries = all_and_each_location("cache_entries", "1", MEAN, SITE)
        .means("Entries in edge caches at the end of a trial"),

    UpperCacheEntries = all_and_each_location("upper_cache_entries", "1", MEAN, SITE)
        .means("Entries in the upper tier at the end of a trial"),

    CacheBytes = all_and_each_location("cache_bytes", "B", MEAN, SITE)
        .means("Bytes in edge caches at the end of a trial"),

    UpperCacheBytes = all_and_each_location("upper_cache_bytes", "B", MEAN, SITE)
        .means("Bytes in the upper tier at the end of a trial"),

    Recovered = all_locations_only("recovered", "1", RATE, SITE)
        .means(
            "Share of assessed faults after which failures and stale reads returned to their \
             level before the fault"
        )
        .ignores(IgnoredFailures::None)
        .more_is_better(),

    Recovery = all_locations_only("recovery", "s", RECOVERIES, SITE)
        .means(
            "Time from the end of a fault until failures and stale reads return to their level \
             before it; `inf` if they did not"
        )
        .ignores(IgnoredFailures::None)
        .less_is_better(),

    OriginSurge = all_locations_only("origin_surge", "1", MEAN, SITE)
        .means(
            "Peak requests to the replicas after a fault, divided by the peak before it; 1 \
             without an effect"
        )
        .ignores(IgnoredFailures::None)
        .less_is_better(),

    Utilisation = of_sites("utilisation", "1", RATE)
        .means("Share of time that the servers of a location were busy"),

    QueueWait = of_sites("queue_wait", "s", &["mean", "p50", "p99"])
        .means("Time that a request waited for a free server")
        .less_is_better(),

    QueueLength = of_sites("queue_length", "1", &["mean", "max"])
        .means("Number of requests that waited for a free server")
        .less_is_better(),

    Egress = of_sites("egress", "B/s", RATE)
        .means("Bytes sent from a location per second")
        .less_is_better(),
}
