//! The two endpoints of a replica request: its sender and its destination.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{LocationIx, ReplicaIx, RngStream};

use super::placement::Placement;

/// A request's sender, as seen by the replication policy: a client or a fetching cache.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Requester {
    pub(crate) location: LocationIx,
    /// Drives every random choice the policy makes for this request.
    pub(crate) rng_stream: RngStream,
    pub(super) target: Target,
}

/// Target of a fallback read, which bypasses all caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StrongRead {
    /// Reads from the primary or leader.
    Primary,
    /// Reads from a majority of the key's replicas across all regions, like Cassandra's QUORUM.
    Quorum,
}

/// A request's routing preference.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Target {
    /// Use the policy's normal routing.
    Default,
    /// Follow the leader, even across a failover.
    Leader,
    /// Query a majority of the key's replicas through the normal coordinator.
    Majority,
    /// Stay at the current replica after a forward or redirect.
    Pinned,
}

impl Requester {
    /// Creates a requester with no routing preference.
    #[inline]
    pub const fn new(location: LocationIx, rng_stream: RngStream) -> Requester {
        Requester {
            location,
            rng_stream,
            target: Target::Default,
        }
    }

    #[inline]
    pub(super) const fn with_location(mut self, location: LocationIx) -> Requester {
        self.location = location;
        self
    }

    /// Picks a destination uniformly at random. Panics if `destinations` is empty.
    #[inline]
    pub(super) fn choose(
        self,
        mut destinations: impl Iterator<Item = Destination> + Clone,
    ) -> Destination {
        let count = destinations.clone().count() as u16;
        let mut index = 0;
        if count > 1 {
            index = self
                .rng_stream
                .named("destination")
                .rng()
                .random_range(0..count);
        }

        destinations
            .nth(usize::from(index))
            .expect("each request has a destination")
    }
}

/// The coordinator and serving replica that a policy picked for a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Destination {
    pub(super) coordinator: LocationIx,
    /// The serving replica, or `None` if the coordinator sends messages to the replicas instead.
    pub(super) replica: Option<ReplicaIx>,
}

impl Destination {
    /// Creates a destination where `replica` both coordinates and serves the request.
    #[inline]
    pub(super) fn replica(replica: ReplicaIx, placement: &Placement) -> Destination {
        Destination {
            coordinator: placement.at[replica],
            replica: Some(replica),
        }
    }

    /// Returns one destination per replica tied for nearest to `from`. Each replica acts as its own
    /// coordinator.
    #[inline]
    pub(super) fn nearest_replicas(
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        placement
            .equally_near(from)
            .iter()
            .map(|&replica| Destination::replica(replica, placement))
    }

    /// Creates a destination whose coordinator sends messages to reach replicas, including a
    /// colocated replica.
    #[inline]
    pub(super) const fn coordinator(location: LocationIx) -> Destination {
        Destination {
            coordinator: location,
            replica: None,
        }
    }
}
