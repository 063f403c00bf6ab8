//! Models how a replica recovers the writes it missed during an outage.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, Rate};

/// Controls how a replica catches up after an outage, for policies that resend missed writes. The
/// replica's servers work through the backlog whenever no request is queued, and each write becomes
/// visible once stored. Under a leader-based policy, newer writes wait behind the backlog.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CatchUp {
    /// Transfer rate for missed writes; default 100_000/s. The transfer starts after one round
    /// trip. Leaderless policies transfer only the latest write per key.
    pub rate: Rate,
    /// Whether the replica serves stale data while catching up; default true. If false, its clients
    /// use other replicas.
    pub serves: bool,
}

impl Default for CatchUp {
    fn default() -> CatchUp {
        CatchUp {
            rate: Rate::per_second(100_000.0).expect("the default is finite and positive"),
            serves: true,
        }
    }
}

impl CatchUp {
    /// Returns a user-facing error message if the settings are invalid.
    pub fn validation_error(self) -> Option<&'static str> {
        if self.rate.as_per_second() <= 0.0 {
            return Some("`rate` must be greater than 0/s");
        }

        None
    }

    /// Returns the batching interval for missed writes whose replication `lag` hasn't elapsed yet.
    /// Batching adds at most 5% to the lag and is much cheaper to simulate than delivering writes
    /// individually.
    pub fn batch_interval(lag: Duration) -> Duration {
        Duration::from_nanos(lag.as_nanos() / 20)
    }

    /// Returns how long it takes to transfer a backlog of `writes` writes, excluding the initial
    /// round trip.
    pub fn transfer_time(self, writes: u64) -> Duration {
        let nanos = writes as f64 * 1e9 / self.rate.as_per_second();
        Duration::from_nanos_f64(nanos)
    }
}
