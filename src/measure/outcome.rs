//! Classifies measured requests by outcome and cache status. Errors and cache hits often return
//! quickly, so counting their latencies would make the store look faster than it is.

use std::collections::BTreeMap;

use edgelag_model::case::MetricName;

use crate::measurements::{Measurements, ReadPurpose, RequestGroup};
use crate::observation::{Observation, proportion_estimate};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Outcome {
    Succeeded,
    /// The store is healthy, but the request was invalid or the key doesn't exist.
    ClientError,
    /// The store returned an error, shed the request, or timed out.
    Failed,
}

impl Outcome {
    /// Classifies an HTTP status code. Failures include the nonstandard codes 0 (no response) and
    /// 499 (nginx's code for a client disconnect).
    pub(crate) fn from_status(status: u16) -> Outcome {
        match status {
            0..100 | 408 | 429 | 499.. => Outcome::Failed,
            400.. => Outcome::ClientError,
            _ => Outcome::Succeeded,
        }
    }
}

/// Whether a cache served a request without blocking on the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CacheStatus {
    Hit,
    Miss,
}

impl CacheStatus {
    /// Parses a cache status logged by nginx (`$upstream_cache_status`), Cloudflare
    /// (`CacheCacheStatus`), or CloudFront (`x-edge-result-type`). Revalidation blocks on the
    /// store, so it counts as a miss.
    pub(crate) fn parse(status: &str) -> Option<CacheStatus> {
        const HITS: [&str; 4] = ["hit", "stale", "updating", "originshieldhit"];
        const MISSES: [&str; 6] = [
            "miss",
            "expired",
            "revalidated",
            "refreshhit",
            "bypass",
            "dynamic",
        ];

        if HITS.iter().any(|hit| status.eq_ignore_ascii_case(hit)) {
            Some(CacheStatus::Hit)
        } else if MISSES.iter().any(|miss| status.eq_ignore_ascii_case(miss)) {
            Some(CacheStatus::Miss)
        } else {
            None
        }
    }
}

/// Request counts by outcome.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OutcomeCounts {
    pub(crate) succeeded: f64,
    client_errors: f64,
    failed: f64,
}

impl OutcomeCounts {
    pub(crate) fn add(&mut self, outcome: Outcome, count: f64) {
        match outcome {
            Outcome::Succeeded => self.succeeded += count,
            Outcome::ClientError => self.client_errors += count,
            Outcome::Failed => self.failed += count,
        }
    }

    pub(crate) fn total(&self) -> f64 {
        self.succeeded + self.client_errors + self.failed
    }

    /// Adds warnings about failed and 4xx requests to `measurements`.
    ///
    /// For validation, also records each group's error rate. Failed requests contribute no latency,
    /// so a simulation could otherwise pass through survivorship bias.
    pub(crate) fn report(
        by_group: &BTreeMap<RequestGroup, OutcomeCounts>,
        measurements: &mut Measurements,
        purpose: ReadPurpose,
    ) {
        let total: f64 = by_group.values().map(OutcomeCounts::total).sum();
        let failed: f64 = by_group.values().map(|counts| counts.failed).sum();
        let client_errors: f64 = by_group.values().map(|counts| counts.client_errors).sum();

        let describe = |count: f64, problem| {
            format!("{count:.0} of {total:.0} requests {problem}; their times are excluded")
        };
        if failed > 0.0 {
            measurements.warn(describe(failed, "failed"));
        }
        if client_errors > 0.0 {
            measurements.record_omission(describe(client_errors, "have a 4xx status"));
        }
        if purpose == ReadPurpose::Calibration {
            return;
        }

        for (group, counts) in by_group {
            if counts.total() == 0.0 {
                continue;
            }
            let error_rate = counts.failed / counts.total();
            let estimate = proportion_estimate(error_rate, Some(counts.total()));
            measurements.observations.push(Observation {
                operation: group.operation.to_op_kind().name(),
                ..Observation::for_reads(
                    MetricName::ErrorRate,
                    group.location_name.as_deref(),
                    estimate,
                )
            });
        }
    }
}
