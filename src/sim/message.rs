//! What identifies a message on the network: the request that causes it, and its two ends.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, RngStream};

use crate::trace::TraceId;

/// The request to which a message belongs, and the key that it concerns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MessageTag {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// The random stream of the request, which also identifies it.
    pub(crate) rng_stream: RngStream,
    pub(crate) is_probe: bool,
}

impl MessageTag {
    /// The name of the request in a trace.
    pub(crate) fn trace_id(self) -> TraceId {
        TraceId::new(self.rng_stream)
    }
}

/// The locations of the sender and the receiver of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Endpoints {
    pub(crate) from: LocationIx,
    pub(crate) to: LocationIx,
}

impl Endpoints {
    #[inline]
    pub(crate) fn new(from: LocationIx, to: LocationIx) -> Endpoints {
        Endpoints { from, to }
    }
}
