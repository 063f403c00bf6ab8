//! Models central stores that occasionally miss a write and stay stale until it's repaired.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, ReplicaIx, RngStream};

use super::config::ConfigError;
use super::replica_op::ReplicaOp;
use super::replica_set::ReplicaSet;

/// Which stores a read queries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StoreRead {
    /// Queries all stores and uses the first response.
    #[default]
    Race,
    /// Queries only the nearest store.
    Nearest,
}

/// How often stores miss writes, and how those writes are repaired. Requires `after`, `crawler`, or
/// both.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Repair {
    /// Probability that a store misses a write. Misses are independent across stores and writes.
    pub(crate) missed: Probability,
    /// Delay before the retry queue redelivers a missed write.
    pub(crate) after: Option<Dist<Duration>>,
    /// Scan interval of a background crawler that repairs missed writes. The crawler visits each
    /// key once per interval, at a random offset that is fixed per key.
    pub(crate) crawler: Option<Duration>,
    /// Read repair: whether a read that sees mismatched versions pushes the newest one to the other
    /// stores; default false. Requires `read = "race"`.
    #[serde(default)]
    pub(crate) by_reads: bool,
}

impl Repair {
    /// Rejects settings that would never deliver a missed write or that can't support read repair.
    pub(super) fn check(&self, read: StoreRead, store_count: u16) -> Result<(), ConfigError> {
        if self.crawler == Some(Duration::ZERO) {
            let problem = "`crawler` must be longer than 0s";
            return Err(ConfigError::new("repair", problem));
        }

        if self.after.is_none() && self.crawler.is_none() {
            let problem =
                "`repair` needs a way to deliver missed writes; set `after`, `crawler` or both";
            return Err(ConfigError::new("repair", problem));
        }

        if self.by_reads && read == StoreRead::Nearest {
            let problem =
                "`by_reads` needs `read = \"race\"`; a read from one store finds no differences";
            return Err(ConfigError::new("repair", problem));
        }

        if self.by_reads && store_count > ReplicaSet::CAPACITY {
            let problem = format!(
                "`by_reads` supports at most {} stores",
                ReplicaSet::CAPACITY
            );
            return Err(ConfigError::new("repair", problem));
        }

        Ok(())
    }

    /// Estimates the replication lag that at most about one in `writes` writes exceeds. See
    /// `Policy::tail_lag`.
    pub(super) fn rare_lag(&self, writes: f64) -> Duration {
        self.time_to_repair(writes * self.missed.as_f64())
    }

    /// Estimates an upper bound on repair delay, exceeded at most about once in `missed_writes`
    /// repairs.
    pub(super) fn time_to_repair(&self, missed_writes: f64) -> Duration {
        let queue_delay = self
            .after
            .as_ref()
            .map(|after| after.tail_bound(missed_writes));
        let delays = queue_delay.into_iter().chain(self.crawler);
        delays.min().unwrap_or(Duration::MAX)
    }

    /// Returns whether read repair is the main repair path: it's enabled and there is no retry
    /// queue.
    pub(super) fn relies_on_read_repair(&self) -> bool {
        self.by_reads && self.after.is_none()
    }

    /// Decides at random whether `store` misses `write`. Repeated calls return the same result.
    pub(super) fn is_missed(&self, write: &ReplicaOp, store: ReplicaIx) -> bool {
        self.missed.occurs(store_stream(write, store).bits())
    }

    /// Samples the retry queue's delay for a missed write. Returns `None` if there is no retry
    /// queue.
    pub(super) fn queue_delay(&self, write: &ReplicaOp, store: ReplicaIx) -> Option<Duration> {
        let after = self.after.as_ref()?;
        Some(after.sample_once(store_stream(write, store)))
    }
}

/// Derives the RNG stream for one (write, store) pair.
pub(super) fn store_stream(write: &ReplicaOp, store: ReplicaIx) -> RngStream {
    write.rng_stream.substream(u64::from(store.0))
}
