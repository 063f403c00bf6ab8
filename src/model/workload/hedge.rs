//! Configures client-side request hedging, which cuts tail latency for reads.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::hedge_delay::HedgeAfter;

/// Hedged reads: if a read is slow, the client sends a copy to another location and uses whichever
/// response arrives first. See Dean and Barroso, The tail at scale, CACM 56(2), 2013, and gRPC's
/// `hedgingPolicy` (proposal A6).
#[derive(Clone, Copy, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Hedge {
    /// How long the client waits for a response before sending the hedged read.
    pub after: HedgeAfter,
}
