//! Writes that a central store misses, and their later repair.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, ReplicaIx, RngStream};

use super::config::ConfigError;
use super::replica_op::ReplicaOp;
use super::replica_set::ReplicaSet;

/// Stores that a read contacts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StoreRead {
    /// All stores; the first response counts.
    #[default]
    Race,
    /// The nearest store.
    Nearest,
}

/// Missed writes and their later repair. Set at least one of `after` and `crawler`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Repair {
    /// Probability that a store misses a write, independently for each store and write.
    pub(crate) missed: Probability,
    /// Delay after which a retry queue delivers a missed write.
    pub(crate) after: Option<Dist<Duration>>,
    /// Interval at which a crawler visits each key and delivers missed writes. It visits each key
    /// at a fixed, random offset within the interval.
    pub(crate) crawler: Option<Duration>,
    /// Read repair: whether a read that finds different versions sends the newest one to the other
    /// stores; default false. Requires `read = "race"`.
    #[serde(default)]
    pub(crate) by_reads: bool,
}

impl Repair {
    /// Checks that missed writes are delivered in the end, and that read repair can work.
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

    /// See [`Policy::rare_lag`](super::Policy::rare_lag).
    pub(super) fn rare_lag(&self, writes: f64) -> Duration {
        self.time_to_repair(writes * self.missed.as_f64())
    }

    /// The time within which all but about one of this many `missed` writes are repaired.
    pub(super) fn time_to_repair(&self, missed_writes: f64) -> Duration {
        let queue_delay = self
            .after
            .as_ref()
            .map(|after| after.tail_bound(missed_writes));
        let delays = queue_delay.into_iter().chain(self.crawler);
        delays.min().unwrap_or(Duration::MAX)
    }

    /// Whether reads, and no queue, usually repair the writes that a store has missed.
    pub(super) fn relies_on_read_repair(&self) -> bool {
        self.by_reads && self.after.is_none()
    }

    /// Draws whether a store misses a write. The same write and store always give the same answer.
    pub(super) fn is_missed(&self, write: &ReplicaOp, store: ReplicaIx) -> bool {
        self.missed.occurs(store_stream(write, store).bits())
    }

    /// Draws the time after which the retry queue delivers a missed write; `None` without a queue.
    pub(super) fn queue_delay(&self, write: &ReplicaOp, store: ReplicaIx) -> Option<Duration> {
        let after = self.after.as_ref()?;
        Some(after.sample_once(store_stream(write, store)))
    }
}

/// The random stream for what happens to one write at one store.
pub(super) fn store_stream(write: &ReplicaOp, store: ReplicaIx) -> RngStream {
    write.rng_stream.substream(u64::from(store.0))
}
