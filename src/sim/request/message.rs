//! Identifies a network message by its originating request and its endpoints.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, RngStream};

use crate::trace::TraceId;

/// Associates a message with its request and key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MessageTag {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// The request's RNG stream, which doubles as its ID.
    pub(crate) rng_stream: RngStream,
    pub(crate) is_probe: bool,
}

impl MessageTag {
    /// Returns the ID that the request has in traces.
    pub(crate) fn trace_id(self) -> TraceId {
        TraceId::new(self.rng_stream)
    }
}

/// A message's source and destination locations.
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
