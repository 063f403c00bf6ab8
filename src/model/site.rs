//! The servers and the queue of a location. Queueing theory calls the two together a *station*. A
//! station serves requests in order of arrival.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::Span;
use edgelag_base::dist::Dist;

edgelag_base::named! {
    /// The kinds of work that servers do.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum ServiceKind {
        /// Answer a client's request from the edge cache.
        Hit = "hit",
        /// Store a fetched value in a cache and forward it.
        Fill = "fill",
        /// Read from a replica.
        ReplicaRead = "replica_read",
        /// Store a write at a replica.
        ReplicaWrite = "replica_write",
    }
}

/// Service time of one request, by kind of work. Work without a service time takes no time and does
/// not queue.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceTimes {
    /// Answering a client's read from the edge cache.
    pub(crate) hit: Option<Dist<Span>>,
    /// Storing a fetched value in a cache, at the edge or in the upper tier.
    pub(crate) fill: Option<Dist<Span>>,
    /// Reading from a replica.
    pub(crate) replica_read: Option<Dist<Span>>,
    /// Storing a write at a replica.
    pub(crate) replica_write: Option<Dist<Span>>,
}

impl ServiceTimes {
    /// The service time of one piece of work; `None` if it takes no time.
    #[inline]
    pub fn of(&self, kind: ServiceKind) -> Option<&Dist<Span>> {
        match kind {
            ServiceKind::Hit => self.hit.as_ref(),
            ServiceKind::Fill => self.fill.as_ref(),
            ServiceKind::ReplicaRead => self.replica_read.as_ref(),
            ServiceKind::ReplicaWrite => self.replica_write.as_ref(),
        }
    }
}

/// The settings of a station: the servers and the queue of one location.
#[derive(Clone, Debug)]
pub struct StationSpec {
    /// Number of requests served in parallel, at least 1.
    pub servers: u32,
    /// How long a server is busy with a request.
    pub service: ServiceTimes,
    /// The mean service times in seconds, in the order of [`ServiceKind::ALL`].
    pub mean_service: [Option<f64>; ServiceKind::ALL.len()],
    /// Maximum number of waiting requests; unlimited if `None`.
    pub queue: Option<u32>,
}

/// The servers with which requests practically never wait, if this many are busy on average.
///
/// With unlimited servers, the number of busy servers has a Poisson distribution, so its standard
/// deviation σ is the square root of its mean. The six spare servers cover small means, for which
/// the tail reaches further than 6σ.
pub fn ample_servers(mean_busy: f64) -> f64 {
    const STANDARD_DEVIATIONS: f64 = 6.0;
    const SPARE_SERVERS: f64 = 6.0;

    mean_busy + STANDARD_DEVIATIONS * mean_busy.sqrt() + SPARE_SERVERS
}
