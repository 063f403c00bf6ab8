//! Hedged reads of clients.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::hedge_delay::HedgeAfter;

/// Hedged reads: a read without a response is sent again to another location, and the first
/// response counts (hedged requests: Dean, Barroso, The tail at scale, CACM 56(2), 2013;
/// `hedgingPolicy` of gRPC, proposal A6).
#[derive(Clone, Copy, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Hedge {
    /// Time without a response after which the client sends the read again.
    pub after: HedgeAfter,
}
