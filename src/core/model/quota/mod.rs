//! Request quotas of a store.

use rustc_hash::FxHashMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{KeyId, Rate, Span, Time, defaults};

/// Rate limits of a namespace's replicas. Excess requests are rejected, as with HTTP status 429.
/// Bursts may contain the requests of one second, and at least one.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuotaSpec {
    /// Maximum rate of writes to the same key; default unlimited.
    pub writes_per_key: Option<Rate>,
    /// Maximum rate of reads and writes together to each partition; default unlimited.
    pub requests: Option<Rate>,
    /// Maximum rate of reads from each partition; default unlimited.
    pub reads: Option<Rate>,
    /// Maximum rate of writes to each partition; default unlimited.
    pub writes: Option<Rate>,
    /// Number of partitions, to which successive keys belong in turn; default 1.
    #[serde(default = "defaults::number::<u32, 1>")]
    pub partitions: u32,
}

impl QuotaSpec {
    /// The error in the quota, if any.
    pub fn problem(&self) -> Option<&'static str> {
        let rates = [self.writes_per_key, self.requests, self.reads, self.writes];
        if rates
            .iter()
            .flatten()
            .any(|rate| rate.as_per_second() <= 0.0)
        {
            return Some("a quota must be greater than 0/s");
        }
        if self.partitions == 0 {
            return Some("`partitions` is 0; it must be 1 or more");
        }
        let has_no_limit = rates.iter().all(Option::is_none);
        has_no_limit.then_some(
            "the quota has no limit: set `writes_per_key`, `requests`, `reads` or `writes`",
        )
    }

    /// Whether reads count against a limit.
    pub const fn limits_reads(&self) -> bool {
        self.requests.is_some() || self.reads.is_some()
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

/// The state of a quota. Its times tell when all accepted requests would be complete if served one
/// by one: generic cell rate algorithm (ITU-T I.371).
#[derive(Debug)]
pub struct Quota {
    spec: QuotaSpec,
    /// For each limit and each key or partition, when its accepted requests would be complete.
    accepted: FxHashMap<(usize, u32), Time>,
}

impl Quota {
    /// An unused quota.
    pub fn new(spec: QuotaSpec) -> Quota {
        Quota {
            spec,
            accepted: FxHashMap::default(),
        }
    }

    /// Whether a request is accepted now. Rejected requests do not count against the quota.
    pub fn accepts(&mut self, key: KeyId, request: QuotaRequest, now: Time) -> bool {
        let is_write = request == QuotaRequest::Write;
        let QuotaSpec {
            writes_per_key,
            requests,
            reads,
            writes,
            partitions,
        } = self.spec;
        let partition = key.0 % partitions;
        let limits = [
            (requests, partition),
            (reads.filter(|_| !is_write), partition),
            (writes.filter(|_| is_write), partition),
            (writes_per_key.filter(|_| is_write), key.0),
        ];
        let mut completed = [Time::MIN; 4];
        for (limit, (rate, of)) in limits.into_iter().enumerate() {
            let Some(rate) = rate else { continue };
            let accepted = self
                .accepted
                .get(&(limit, of))
                .copied()
                .unwrap_or(Time::MIN);
            let Some(with_this) = completion(accepted, rate, now) else {
                return false;
            };
            completed[limit] = with_this;
        }
        for (limit, (_, of)) in limits
            .into_iter()
            .enumerate()
            .filter(|(_, (rate, _))| rate.is_some())
        {
            self.accepted.insert((limit, of), completed[limit]);
        }
        true
    }
}

/// When a new request would be complete after the accepted ones; `None` if it exceeds the rate.
fn completion(accepted: Time, rate: Rate, now: Time) -> Option<Time> {
    let gap = Span::from_nanos_f64(1e9 / rate.as_per_second());
    let completed = accepted.max(now) + gap;
    (completed <= now + gap.max(Span::from_nanos(1_000_000_000))).then_some(completed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Time {
        Time::ZERO + Span::from_nanos(millis * 1_000_000)
    }

    fn quota(text: &str) -> Quota {
        Quota::new(toml::from_str(text).unwrap())
    }

    /// One write per second and key: accepted at 0 s, rejected at 0.9 s, accepted at 1 s; another
    /// key at any time.
    #[test]
    fn the_write_rate_of_each_key_is_limited() {
        let mut quota = quota("writes_per_key = '1/s'");
        let mut accepts = |key, millis| quota.accepts(KeyId(key), QuotaRequest::Write, at(millis));
        assert!(accepts(0, 0) && !accepts(0, 900) && accepts(1, 900) && accepts(0, 1_000));
    }

    /// One request in two seconds: accepted at 0, 2 and 4 s, rejected just before.
    #[test]
    fn quotas_may_be_below_one_request_per_second() {
        let mut quota = quota("requests = '30/min'");
        let accepted = [0, 1_999, 2_000, 3_999, 4_000]
            .map(|millis| quota.accepts(KeyId(0), QuotaRequest::Write, at(millis)));
        assert_eq!(accepted, [true, false, true, false, true]);
    }
}
