//! Groups system parameters into topics, so that reports can show readable labels instead of key
//! paths.

/// A category of system parameters. Variants are declared in display order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Topic {
    /// The local cache TTL.
    LocalTtl,
    /// The edge cache TTL.
    EdgeTtl,
    /// The upper cache TTL.
    UpperTtl,
    /// The TTL for cached "not found" responses.
    NegativeTtl,
    /// The interval between periodic cache refreshes.
    RefreshInterval,
    /// How long a cache may serve an expired entry while revalidating it.
    StaleWhileRevalidate,
    /// How long a cache may serve an expired entry when fetches fail.
    StaleIfError,
    /// The purge propagation delay.
    PurgeDelay,
    /// The fraction of purges that are lost.
    PurgeLoss,
    /// The fraction of writes that update the cache at the writer's location.
    WriteThrough,
    /// Cache placement.
    CacheLocations,
    /// Cache settings without a more specific topic.
    CacheRules,
    /// The delay before a write reaches a replica.
    Lag,
    /// The delay between a replica receiving a write and applying it.
    ReplayLag,
    /// The interval between replication pulls or gossip rounds.
    SyncInterval,
    /// The delay before a replica recovers a missed write.
    RepairDelay,
    /// How far a read's timestamp trails the current time.
    ReadAge,
    /// The change feed delay between two namespaces.
    ChangeDelay,
    /// The time it takes to replace a failed leader or primary.
    FailoverTime,
    /// The delay before a partitioned primary starts rejecting writes.
    FenceTime,
    /// The time a write spends waiting out clock uncertainty.
    CommitWait,
    /// The offset between clocks.
    ClockSkew,
    /// Replica placement.
    ReplicaLocations,
    /// Preset-defined locations, such as availability zones.
    Zones,
    /// Replication, conflict, and update settings without a more specific topic.
    ReplicationRules,
    /// The one-way latency between a client and its location.
    AccessTime,
    /// A cache's service time per request.
    CacheTime,
    /// A replica's service time per read.
    ReadTime,
    /// A replica's service time per write.
    WriteTime,
    /// Server counts, queues, and other `site` settings.
    Capacity,
    /// The request timeout.
    Timeout,
    /// Rate limits above which the system rejects requests.
    Quota,
    /// The system's service limits.
    Limits,
    /// The vendor price list to use.
    PriceList,
    /// Prices for individual line items.
    Prices,
}

impl Topic {
    /// Returns a noun phrase that completes "depends on the …". Topics share a label where the
    /// distinction doesn't matter to readers.
    pub const fn label(self) -> &'static str {
        match self {
            Topic::LocalTtl => "local TTL",
            Topic::EdgeTtl => "TTL",
            Topic::UpperTtl => "upper cache TTL",
            Topic::NegativeTtl => "TTL of \"not found\"",
            Topic::RefreshInterval => "refresh interval",
            Topic::StaleWhileRevalidate => "stale-while-revalidate",
            Topic::StaleIfError => "stale-if-error",
            Topic::PurgeDelay => "purge delay",
            Topic::PurgeLoss => "purge loss rate",
            Topic::WriteThrough => "write-through ratio",
            Topic::CacheLocations => "cache locations",
            Topic::CacheRules => "cache rules",
            Topic::Lag | Topic::ReplayLag => "replication lag",
            Topic::SyncInterval => "replication interval",
            Topic::RepairDelay => "repair time",
            Topic::ReadAge => "age of reads",
            Topic::ChangeDelay => "change feed delay",
            Topic::FailoverTime => "failover time",
            Topic::FenceTime => "time until fencing",
            Topic::CommitWait => "commit wait",
            Topic::ClockSkew => "clock skew",
            Topic::ReplicaLocations | Topic::Zones => "replica locations",
            Topic::ReplicationRules => "replication rules",
            Topic::AccessTime => "access time",
            Topic::CacheTime | Topic::ReadTime | Topic::WriteTime => "service times",
            Topic::Capacity => "server capacity",
            Topic::Timeout => "timeout",
            Topic::Quota => "rate limits",
            Topic::Limits => "limits",
            Topic::PriceList => "price list",
            Topic::Prices => "prices",
        }
    }

    /// Returns the topic if the key path `keys` names an atomic value: one that counts as a single
    /// parameter even when written as a table, such as a distribution.
    pub(super) fn for_atomic_value(keys: &[&str]) -> Option<Topic> {
        let topic = match keys {
            ["namespace", _, "cache", rest @ ..] => return Topic::for_cache_key(rest),
            ["namespace", _, "replication", rest @ ..] => return Topic::for_replication_key(rest),
            ["namespace", _, "replicas"] => Topic::ReplicaLocations,
            ["namespace", _, "source", "lag" | "batch"] => Topic::ChangeDelay,
            ["namespace", _, "conflicts", _, "skew"] => Topic::ClockSkew,
            ["namespace", _, "timeout"] => Topic::Timeout,
            ["namespace", _, "price", "list"] => Topic::PriceList,
            ["locations", "own", _] => Topic::Zones,
            ["client" | "namespace", _, "access"] => Topic::AccessTime,
            ["namespace", _, "restart_after"] => Topic::FailoverTime,
            ["site", _, "service", "hit" | "fill"] => Topic::CacheTime,
            ["site" | "namespace", _, "service", "read"]
            | ["namespace", _, "service", "primary", "read"]
            | ["network", "legs", "read_request" | "read_response"] => Topic::ReadTime,
            ["site" | "namespace", _, "service", "write"]
            | ["namespace", _, "service", "primary", "write"]
            | ["network", "legs", "write_request" | "write_ack"] => Topic::WriteTime,
            _ => return None,
        };
        Some(topic)
    }

    /// Returns the fallback topic for a value that `for_atomic_value` doesn't match. Returns `None`
    /// for anything that isn't a system parameter, such as a workload setting or a citation.
    pub(super) fn fallback_for(keys: &[&str]) -> Option<Topic> {
        let topic = match keys {
            ["namespace", _, "limits", "source"] | ["site", _, "at"] => return None,
            [
                "namespace",
                _,
                "machines" | "layout" | "concurrency" | "service" | "queue",
                ..,
            ]
            | [
                "namespace",
                _,
                "cache",
                _,
                "concurrency" | "service" | "queue" | "capacity",
                ..,
            ]
            | ["site", ..] => Topic::Capacity,
            ["namespace", _, "cache", ..] => Topic::CacheRules,
            [
                "namespace",
                _,
                "replication" | "catch_up" | "conflicts" | "updates" | "token",
                ..,
            ] => Topic::ReplicationRules,
            ["namespace", _, "quota", ..] => Topic::Quota,
            ["namespace", _, "limits" | "shardable", ..] => Topic::Limits,
            ["namespace", _, "price", ..] => Topic::Prices,
            _ => return None,
        };
        Some(topic)
    }

    fn for_cache_key(keys: &[&str]) -> Option<Topic> {
        let topic = match keys {
            ["local", "ttl" | "sliding_ttl"] => Topic::LocalTtl,
            ["edge", "ttl" | "sliding_ttl"] => Topic::EdgeTtl,
            ["upper", "ttl" | "sliding_ttl"] => Topic::UpperTtl,
            [_, "negative_ttl"] => Topic::NegativeTtl,
            [_, "refresh_every"] => Topic::RefreshInterval,
            [_, "stale_while_revalidate"] => Topic::StaleWhileRevalidate,
            [_, "stale_if_error"] => Topic::StaleIfError,
            [_, "purge", "delay" | "batch"] => Topic::PurgeDelay,
            [_, "purge", "loss"] => Topic::PurgeLoss,
            [_, "write_through"] => Topic::WriteThrough,
            [_, "at"] => Topic::CacheLocations,
            [_, "service", "hit" | "fill"] => Topic::CacheTime,
            _ => return None,
        };
        Some(topic)
    }

    fn for_replication_key(keys: &[&str]) -> Option<Topic> {
        let topic = match keys {
            [.., "lag"] => Topic::Lag,
            [.., "replay_lag" | "commit_notice"] => Topic::ReplayLag,
            [_, "fan_out", "pull"] | ["gossip", "every"] => Topic::SyncInterval,
            [_, "anti_entropy", "every"]
            | [_, "hints", "after" | "retry"]
            | [_, "repair", "after" | "crawler"] => Topic::RepairDelay,
            [_, "reads", "past"] | [_, "closed_timestamp_lag"] => Topic::ReadAge,
            [
                _,
                "promote_after" | "drop_backup_after" | "election_timeout" | "lease" | "failback",
            ] => Topic::FailoverTime,
            [_, "fence_after"] => Topic::FenceTime,
            [_, "commit_wait"] => Topic::CommitWait,
            _ => return None,
        };
        Some(topic)
    }
}
