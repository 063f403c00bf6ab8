//! Hedged reads of clients.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::defaults;
use crate::stats::HedgeAfter;

/// Hedged reads: a read without a response is sent again to another location, and the first
/// response counts (hedged requests: Dean, Barroso, The tail at scale, CACM 56(2), 2013;
/// `hedgingPolicy` of gRPC, proposal A6).
#[derive(Clone, Copy, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Hedge {
    /// Time without a response after which the client sends the read again, and between further
    /// copies.
    pub after: HedgeAfter,
    /// Maximum number of additional copies of a read, 1 to 10; default 1.
    #[serde(default = "defaults::number::<u8, 1>")]
    pub most: u8,
}
