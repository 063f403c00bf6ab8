//! Models store-side throttling with per-partition and per-key token buckets.

use rustc_hash::FxHashMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, KeyId, RateLimit, Time, defaults};

/// Rate limits enforced by a namespace's replicas. Excess requests are rejected, as with HTTP
/// status 429. Each limit is a token bucket holding one period's worth of requests: `"60/min"`
/// allows a burst of 60, and `"1/s"` a burst of 1. DynamoDB banks five minutes of unused capacity,
/// so model 6 write units as `"1800/5min"`.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuotaSpec {
    /// Maximum write rate per key; default unlimited.
    pub writes_per_key: Option<RateLimit>,
    /// Maximum combined read and write rate per partition; default unlimited.
    pub requests: Option<RateLimit>,
    /// Maximum read rate per partition; default unlimited.
    pub reads: Option<RateLimit>,
    /// Maximum write rate per partition; default unlimited.
    pub(crate) writes: Option<RateLimit>,
    /// Number of partitions; default 1. Keys are assigned round-robin, so with at least as many
    /// partitions as keys, the limits apply per key.
    #[serde(default = "defaults::number::<u32, 1>")]
    pub partitions: u32,
}

impl QuotaSpec {
    /// Returns an error message if the quota is invalid.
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

    /// Returns whether any per-partition limit is set.
    pub fn has_partition_limits(&self) -> bool {
        PartitionLimit::ALL
            .into_iter()
            .any(|limit| self.rate_for(limit).is_some())
    }

    /// Returns the per-partition rate for `limit`, or `None` if unlimited.
    pub fn rate_for(&self, limit: PartitionLimit) -> Option<RateLimit> {
        match limit {
            PartitionLimit::Requests => self.requests,
            PartitionLimit::Reads => self.reads,
            PartitionLimit::Writes => self.writes,
        }
    }

    /// Returns the zero-based partition index for `key`.
    pub fn partition_for(&self, key: KeyId) -> u32 {
        key.0 % self.partitions
    }
}

edgelag_base::named! {
    /// A rate limit shared by all keys in a partition.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum PartitionLimit {
        /// Limits reads and writes combined.
        Requests = "requests",
        /// Limits reads only.
        Reads = "reads",
        /// Limits writes only.
        Writes = "writes",
    }
}

impl PartitionLimit {
    /// Returns whether `request` counts against this limit.
    pub fn applies_to(self, request: QuotaRequest) -> bool {
        self == PartitionLimit::Requests || self == request.specific_limit()
    }
}

/// The request type, which determines the limits that apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QuotaRequest {
    /// Counts against the `requests` and `reads` quotas.
    Read,
    /// Counts against `requests`, `writes`, and `writes_per_key`.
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

/// Identifies a token bucket: one limit applied to one partition or key.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Bucket {
    Partition(PartitionLimit, u32),
    WritesPerKey(KeyId),
}

/// The limits whose token buckets are already drained when clients start. All other buckets start
/// full.
#[derive(Clone, Debug, Default)]
pub struct ExhaustedLimits {
    /// The per-partition limits whose token buckets start empty.
    pub per_partition: Vec<PartitionLimit>,
    /// Whether `writes_per_key` starts exhausted.
    pub per_key: bool,
}

/// A per-trial rate limiter using the generic cell rate algorithm (GCRA, ITU-T I.371).
///
/// Each bucket is a virtual server that runs at the permitted rate and rejects requests when its
/// backlog is too long. At `60/min`, each request adds 1 s of work, and a backlog over 59 s causes
/// rejection.
#[derive(Debug)]
pub struct Quota {
    spec: QuotaSpec,
    exhausted: ExhaustedLimits,
    exhausted_at: Time,
    /// The time each bucket's backlog drains (GCRA's theoretical arrival time).
    busy_until: FxHashMap<Bucket, Time>,
    /// When [`Quota::last_at_limit`] last saw each bucket full or empty.
    at_limit: FxHashMap<Bucket, BucketLimit>,
}

/// A moment at which a token bucket was full or empty.
#[derive(Clone, Copy, Debug)]
pub struct BucketLimit {
    pub at: Time,
    pub was_empty: bool,
}

impl Quota {
    /// Creates a quota with all buckets full.
    pub fn new(spec: QuotaSpec) -> Quota {
        Quota {
            spec,
            exhausted: ExhaustedLimits::default(),
            exhausted_at: Time::MIN,
            busy_until: FxHashMap::default(),
            at_limit: FxHashMap::default(),
        }
    }

    /// Drains the `exhausted` limits so that each bucket has just one token at time `at`.
    #[must_use]
    pub fn with_exhausted(self, exhausted: ExhaustedLimits, at: Time) -> Quota {
        Quota {
            exhausted,
            exhausted_at: at,
            ..self
        }
    }

    /// Charges a request against the quota. Returns `false` and charges nothing if the request
    /// would exceed any limit.
    pub fn try_charge(&mut self, key: KeyId, request: QuotaRequest, now: Time) -> bool {
        self.try_charge_all(&self.buckets(key, request), now)
    }

    /// Returns when each bucket that a request is about to be charged to was last full or empty.
    /// Since then, it has been draining or refilling. Call this before every charge, or never.
    pub fn last_at_limit(
        &mut self,
        key: KeyId,
        request: QuotaRequest,
        now: Time,
    ) -> [Option<BucketLimit>; 3] {
        self.buckets(key, request).map(|(bucket, rate)| {
            let is_full = self.next_start(bucket, rate?, now) == now;
            let current = BucketLimit {
                at: now,
                was_empty: !is_full,
            };

            if is_full || !self.has_token(bucket, rate?, now) {
                self.at_limit.insert(bucket, current);
            }
            Some(*self.at_limit.entry(bucket).or_insert(current))
        })
    }

    fn buckets(&self, key: KeyId, request: QuotaRequest) -> [(Bucket, Option<RateLimit>); 3] {
        let partition = self.spec.partition_for(key);
        [
            self.partition_bucket(partition, PartitionLimit::Requests),
            self.partition_bucket(partition, request.specific_limit()),
            self.key_bucket(key, request),
        ]
    }

    /// Charges a request like [`Quota::try_charge`], but only against the per-key limit.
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

    /// Takes one token from each bucket in `limits`, skipping unlimited buckets. If any bucket is
    /// empty, returns `false` without taking any tokens.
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

    /// Returns when a request arriving at `now` would reach the front of the bucket's virtual
    /// queue.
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

/// Returns the longest backlog that still admits a request (GCRA's burst tolerance).
fn max_backlog(rate: RateLimit) -> Duration {
    Duration::from_nanos_f64((rate.burst() - 1.0) * service_time(rate).as_nanos() as f64)
}

/// Returns the virtual server's time per request (GCRA's emission interval).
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

    /// At one write per second per key, a write at 0 s blocks that key until 1 s. Other keys are
    /// unaffected.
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

    /// At 0.5 requests/s, the quota must admit requests at 0, 2, and 4 s, and no earlier.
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
