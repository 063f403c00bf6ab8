//! Request quotas of a store.

use rustc_hash::FxHashMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, KeyId, RateLimit, Time, defaults};

/// Rate limits of a namespace's replicas. Excess requests are rejected, as with HTTP status 429.
/// Each limit is a token bucket that holds one period's requests: `"60/min"` allows a burst of 60,
/// and `"1/s"` of 1. DynamoDB saves five minutes of capacity, so 6 write units are `"1800/5min"`.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuotaSpec {
    /// Maximum rate of writes to the same key; default unlimited.
    pub writes_per_key: Option<RateLimit>,
    /// Maximum combined rate of reads and writes to each partition; default unlimited.
    pub requests: Option<RateLimit>,
    /// Maximum rate of reads from each partition; default unlimited.
    pub reads: Option<RateLimit>,
    /// Maximum rate of writes to each partition; default unlimited.
    pub(crate) writes: Option<RateLimit>,
    /// Number of partitions; default 1. Keys are assigned round-robin, so with at least as many
    /// partitions as keys, the limits apply per key.
    #[serde(default = "defaults::number::<u32, 1>")]
    pub partitions: u32,
}

impl QuotaSpec {
    /// What is wrong with the quota, if anything.
    pub fn validation_error(&self) -> Option<&'static str> {
        let rates = [self.writes_per_key, self.requests, self.reads, self.writes];

        for rate in rates.iter().flatten() {
            if rate.as_per_second() <= 0.0 {
                return Some("a quota must be greater than 0/s");
            }
        }
        if self.partitions == 0 {
            return Some("`partitions` is 0; it must be 1 or more");
        }
        if rates.iter().all(Option::is_none) {
            return Some(
                "the quota has no limit: set `writes_per_key`, `requests`, `reads` or `writes`",
            );
        }
        None
    }

    /// Whether it has any limit that the keys of a partition share.
    pub fn has_partition_limits(&self) -> bool {
        PartitionLimit::ALL
            .into_iter()
            .any(|limit| self.rate_for(limit).is_some())
    }

    /// The rate that a limit allows each partition; `None` if it is unlimited.
    pub fn rate_for(&self, limit: PartitionLimit) -> Option<RateLimit> {
        match limit {
            PartitionLimit::Requests => self.requests,
            PartitionLimit::Reads => self.reads,
            PartitionLimit::Writes => self.writes,
        }
    }

    /// The partition to which a key belongs, from 0.
    pub fn partition_for(&self, key: KeyId) -> u32 {
        key.0 % self.partitions
    }
}

edgelag_base::named! {
    /// A limit that the keys of a partition share.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum PartitionLimit {
        /// Of reads and writes together.
        Requests = "requests",
        /// Of reads.
        Reads = "reads",
        /// Of writes.
        Writes = "writes",
    }
}

impl PartitionLimit {
    /// Whether such a request counts against it.
    pub fn applies_to(self, request: QuotaRequest) -> bool {
        self == PartitionLimit::Requests || self == request.specific_limit()
    }
}

/// What a request counts as.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuotaRequest {
    /// Counts against `requests` and `reads`.
    Read,
    /// Counts against `requests`, `writes` and `writes_per_key`.
    Write,
}

impl QuotaRequest {
    fn specific_limit(self) -> PartitionLimit {
        match self {
            QuotaRequest::Read => PartitionLimit::Reads,
            QuotaRequest::Write => PartitionLimit::Writes,
        }
    }
}

/// One limit of a quota, for one partition or key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Bucket {
    Partition(PartitionLimit, u32),
    WritesPerKey(KeyId),
}

/// The limits of a quota whose buckets are empty when the clients begin. All others are full.
#[derive(Clone, Debug, Default)]
pub struct ExhaustedLimits {
    /// Those that the keys of a partition share.
    pub per_partition: Vec<PartitionLimit>,
    /// Whether `writes_per_key` is among them.
    pub per_key: bool,
}

/// The state of a quota in one trial, by the generic cell rate algorithm (ITU-T I.371).
///
/// Each limit acts like a server that works at the permitted rate. A request is rejected if that
/// server would complete it too far in the future.
#[derive(Debug)]
pub struct Quota {
    spec: QuotaSpec,
    exhausted: ExhaustedLimits,
    exhausted_at: Time,
    /// When the server of each limit would have completed all accepted requests.
    busy_until: FxHashMap<Bucket, Time>,
}

impl Quota {
    /// A quota against which no request has counted yet.
    pub fn new(spec: QuotaSpec) -> Quota {
        Quota {
            spec,
            exhausted: ExhaustedLimits::default(),
            exhausted_at: Time::MIN,
            busy_until: FxHashMap::default(),
        }
    }

    /// The same quota, but these limits have room for only one request `at` some time.
    #[must_use]
    pub fn with_exhausted(self, exhausted: ExhaustedLimits, at: Time) -> Quota {
        Quota {
            exhausted,
            exhausted_at: at,
            ..self
        }
    }

    /// Counts a request against the quota and returns `true`, or returns `false` if the request
    /// exceeds a limit. Rejected requests do not count against the quota.
    pub fn try_charge(&mut self, key: KeyId, request: QuotaRequest, now: Time) -> bool {
        let partition = self.spec.partition_for(key);
        let limits = [
            self.partition_bucket(partition, PartitionLimit::Requests),
            self.partition_bucket(partition, request.specific_limit()),
            self.key_bucket(key, request),
        ];
        self.try_charge_all(&limits, now)
    }

    /// As [`Quota::try_charge`], but without the limits of the partition.
    pub fn try_charge_key(&mut self, key: KeyId, request: QuotaRequest, now: Time) -> bool {
        self.try_charge_all(&[self.key_bucket(key, request)], now)
    }

    fn partition_bucket(
        &self,
        partition: u32,
        limit: PartitionLimit,
    ) -> (Bucket, Option<RateLimit>) {
        (
            Bucket::Partition(limit, partition),
            self.spec.rate_for(limit),
        )
    }

    fn key_bucket(&self, key: KeyId, request: QuotaRequest) -> (Bucket, Option<RateLimit>) {
        let rate = match request {
            QuotaRequest::Read => None,
            QuotaRequest::Write => self.spec.writes_per_key,
        };
        (Bucket::WritesPerKey(key), rate)
    }

    /// Counts a request against every limit that has a rate, and returns `true`. If the request
    /// would exceed any of the limits, this changes nothing and returns `false`.
    fn try_charge_all(&mut self, limits: &[(Bucket, Option<RateLimit>)], now: Time) -> bool {
        let active_limits = limits
            .iter()
            .filter_map(|&(bucket, rate)| Some((bucket, rate?)));
        if !active_limits
            .clone()
            .all(|(bucket, rate)| self.has_token(bucket, rate, now))
        {
            return false;
        }

        for (bucket, rate) in active_limits {
            self.busy_until.insert(
                bucket,
                self.next_start(bucket, rate, now) + service_time(rate),
            );
        }
        true
    }

    fn has_token(&self, bucket: Bucket, rate: RateLimit, now: Time) -> bool {
        self.next_start(bucket, rate, now).since(now) <= max_backlog(rate)
    }

    /// When the server of a limit would begin a request that arrives now.
    fn next_start(&self, bucket: Bucket, rate: RateLimit, now: Time) -> Time {
        match self.busy_until.get(&bucket) {
            Some(&busy_until) => busy_until.max(now),
            None if self.starts_exhausted(bucket) => {
                (self.exhausted_at + max_backlog(rate)).max(now)
            }
            None => now,
        }
    }

    fn starts_exhausted(&self, bucket: Bucket) -> bool {
        match bucket {
            Bucket::Partition(limit, _) => self.exhausted.per_partition.contains(&limit),
            Bucket::WritesPerKey(_) => self.exhausted.per_key,
        }
    }
}

/// The backlog with which the last request of a burst is accepted.
fn max_backlog(rate: RateLimit) -> Duration {
    Duration::from_nanos_f64((rate.burst() - 1.0) * service_time(rate).as_nanos() as f64)
}

/// The time for one request at this rate.
fn service_time(rate: RateLimit) -> Duration {
    Duration::from_nanos_f64(1e9 / rate.as_per_second())
}

#[cfg(test)]
mod tests {
    use super::QuotaRequest::Write;
    use super::*;

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    fn quota(text: &str) -> Quota {
        Quota::new(toml::from_str(text).unwrap())
    }

    /// One write per second and key: accepted at 0 s, rejected at 0.9 s, accepted at 1 s; another
    /// key at any time.
    #[test]
    fn limits_write_rate_per_key() {
        let mut quota = quota("writes_per_key = '1/s'");

        assert!(quota.try_charge(KeyId(0), Write, at(0)));
        assert!(!quota.try_charge(KeyId(0), Write, at(900)));
        assert!(quota.try_charge(KeyId(1), Write, at(900)));
        assert!(quota.try_charge(KeyId(0), Write, at(1_000)));
    }

    #[test]
    fn burst_size_equals_requests_per_period() {
        for (limit, burst) in [
            ("60/min", 60),
            ("6/s", 6),
            ("1800/5min", 1_800),
            ("7/day", 7),
        ] {
            let mut quota = quota(&format!("writes = '{limit}'"));
            let accepted = (0..2_000).take_while(|&key| quota.try_charge(KeyId(key), Write, at(0)));
            assert_eq!(accepted.count(), burst, "{limit}");
        }
    }

    /// One request in two seconds: accepted at 0, 2 and 4 s, rejected just before.
    #[test]
    fn supports_fractional_rates() {
        let mut quota = quota("requests = '0.5/s'");

        assert!(quota.try_charge(KeyId(0), Write, at(0)));
        assert!(!quota.try_charge(KeyId(0), Write, at(1_999)));
        assert!(quota.try_charge(KeyId(0), Write, at(2_000)));
        assert!(!quota.try_charge(KeyId(0), Write, at(3_999)));
        assert!(quota.try_charge(KeyId(0), Write, at(4_000)));
    }
}
