//! What the keys of a system are about, in the terms of a reader.

/// What a value of a system is about. The order is that of lists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Topic {
    /// The TTL of local caches.
    LocalTtl,
    /// The TTL of edge caches.
    EdgeTtl,
    /// The TTL of upper caches.
    UpperTtl,
    /// The TTL of "not found".
    NegativeTtl,
    /// The interval in which a timer fetches entries again.
    RefreshInterval,
    /// How long an expired entry is served while it is refreshed.
    StaleWhileRevalidate,
    /// How long an expired entry is served if fetching fails.
    StaleIfError,
    /// The time until a purge arrives.
    PurgeDelay,
    /// The share of purges that never arrive.
    PurgeLoss,
    /// The share of writes that update the cache of their location.
    WriteThrough,
    /// Where caches are.
    CacheLocations,
    /// Any other key of caches.
    CacheRules,
    /// The time until a replica has received a write.
    Lag,
    /// The time from then until it has applied the write.
    ReplayLag,
    /// The interval of pulls or gossip.
    SyncInterval,
    /// The time until a replica gets a write that it has missed.
    RepairDelay,
    /// How far in the past reads are.
    ReadAge,
    /// The time until a change has passed from one namespace to another.
    ChangeDelay,
    /// The time until a leader or primary is replaced.
    FailoverTime,
    /// The time until a primary that is cut off refuses writes.
    FenceTime,
    /// The time for which a write waits for clocks.
    CommitWait,
    /// How far clocks differ.
    ClockSkew,
    /// Where replicas are.
    ReplicaLocations,
    /// The locations that a preset defines, such as zones.
    Zones,
    /// Any other key of replication, conflicts and updates.
    ReplicationRules,
    /// The time between a client and its location, one way.
    AccessTime,
    /// The time that a cache takes for a request.
    CacheTime,
    /// The time that a replica takes for a read.
    ReadTime,
    /// The time that a replica takes for a write.
    WriteTime,
    /// The number of servers, and other keys of sites.
    Capacity,
    /// The time after which a request fails.
    Timeout,
    /// The rates beyond which requests are rejected.
    Quota,
    /// What the system allows.
    Limits,
    /// Whose prices apply.
    PriceList,
    /// Single prices.
    Prices,
}

impl Topic {
    /// The words for it, which can follow "depends on the". Topics that a reader need not tell
    /// apart share them.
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

    /// The topic of a key whose value is one whole, even if it is a table, as a distribution is.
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

    /// The topic of any other value; `None` if it belongs to the workload, or only names something.
    pub(super) fn fallback_for(keys: &[&str]) -> Option<Topic> {
        let topic = match keys {
            ["namespace", _, "limits", "source"] | ["site", _, "at"] => return None,
            [
                "namespace",
                _,
                "machines" | "concurrency" | "service" | "queue",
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
            [_, "reads", "past"] => Topic::ReadAge,
            [
                _,
                "promote_after" | "election_timeout" | "lease" | "failback",
            ] => Topic::FailoverTime,
            [_, "fence_after"] => Topic::FenceTime,
            [_, "commit_wait"] => Topic::CommitWait,
            _ => return None,
        };
        Some(topic)
    }
}
