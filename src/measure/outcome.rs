//! How requests ended. Errors and cache hits are answered fast, so their times describe no store.

use std::collections::BTreeMap;

use edgelag_model::case::MetricName;

use crate::measurements::{Measurements, ReadPurpose, RequestGroup};
use crate::observation::{Observation, proportion_estimate};

/// How a request ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Outcome {
    Succeeded,
    /// The store works, but the request was wrong or its key is missing.
    ClientError,
    /// The store failed, rejected the load, or did not respond in time.
    Failed,
}

impl Outcome {
    /// By the status of HTTP. Tools write 0 for no response, and nginx 499 if the client gave up.
    pub(crate) fn from_status(status: u16) -> Outcome {
        match status {
            0..100 | 408 | 429 | 499.. => Outcome::Failed,
            400.. => Outcome::ClientError,
            _ => Outcome::Succeeded,
        }
    }
}

/// Whether a cache answered a request without waiting for the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CacheStatus {
    Hit,
    Miss,
}

impl CacheStatus {
    /// From the words of nginx (`$upstream_cache_status`), Cloudflare (`CacheCacheStatus`) and
    /// CloudFront (`x-edge-result-type`). A revalidation waits for the store, so it is a miss.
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

/// Numbers of requests by their outcome.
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

    /// Says how many requests have errors. For a validation, failures become a value of their own:
    /// a simulation must not fit only because the worst requests have no time.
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
