//! How replicas that were down catch up.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, Rate};

/// How a replica catches up after an outage, if the policy resends missed writes. Its servers store
/// them whenever no request is waiting, and each is visible once stored. If the policy has a
/// leader, the replica applies newer writes only after that.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CatchUp {
    /// Number of missed writes that the replica receives per second; default 100_000/s. The
    /// transfer starts after one round trip. Without a leader, only the last write of each key is
    /// transferred.
    pub(crate) rate: Rate,
    /// Whether the replica serves clients from its old data while it catches up; default true.
    /// Otherwise other replicas serve these clients.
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
    /// The message for the user if the settings are invalid.
    pub fn validation_error(self) -> Option<&'static str> {
        if self.rate.as_per_second() <= 0.0 {
            return Some("`rate` must be greater than 0/s");
        }

        None
    }

    /// Missed writes whose `lag` is not over yet follow later, in batches at this interval. One by
    /// one, they would be at most 5% earlier, and far slower to simulate.
    pub fn batch_interval(lag: Duration) -> Duration {
        Duration::from_nanos(lag.as_nanos() / 20)
    }

    /// The time that a replica needs to receive this number of missed writes, without the round
    /// trip of its request.
    pub fn transfer_time(self, writes: u64) -> Duration {
        let nanos = writes as f64 * 1e9 / self.rate.as_per_second();
        Duration::from_nanos_f64(nanos)
    }
}
