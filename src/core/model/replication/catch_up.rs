//! How replicas that were down catch up.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::{Rate, Span};

/// How a replica that returns after an outage catches up, if the policy resends missed writes. It
/// receives all of them at once, at the end. With a leader, it applies newer writes only
/// afterwards.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CatchUp {
    /// Number of missed writes that it receives per second, after a round trip; default 100_000/s.
    /// Without a leader, only the last write of each key counts.
    pub rate: Rate,
    /// Whether it serves clients from its old data until then; default true. Otherwise other
    /// replicas serve them.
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
    pub fn problem(self) -> Option<&'static str> {
        if self.rate.as_per_second() <= 0.0 {
            return Some("`rate` must be greater than 0/s");
        }

        None
    }

    /// The time that a replica needs to receive this number of missed writes, without the round
    /// trip of its request.
    pub fn transfer(self, writes: u64) -> Span {
        let nanos = writes as f64 * 1e9 / self.rate.as_per_second();
        Span::from_nanos_f64(nanos)
    }
}
