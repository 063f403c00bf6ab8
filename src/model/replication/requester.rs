//! Who sends a request to the replicas, and where a policy sends it.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{LocationIx, ReplicaIx, RngStream};

use super::placement::Placement;

/// All that a policy knows about the sender of a request: a client, or a cache that fetches.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Requester {
    /// Where the request is sent from.
    pub(crate) location: LocationIx,
    /// The stream of all random choices that the policy makes for this request.
    pub(crate) rng_stream: RngStream,
    pub(super) target: Target,
}

/// Where a fallback read goes. It bypasses all caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StrongRead {
    /// To the primary or leader.
    Primary,
    /// To a majority of the key's replicas in all regions, as with QUORUM in Cassandra.
    Quorum,
}

/// Which replica a requester turns to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Target {
    /// The one that the policy chooses.
    Default,
    /// The leader, also if another replica has become the leader since.
    Leader,
    /// A majority of the key's replicas, through the usual coordinator.
    Majority,
    /// The one to which the request was sent on. It does not pass the request on again.
    Pinned,
}

impl Requester {
    /// A requester about which nothing else is known.
    #[inline]
    pub const fn new(location: LocationIx, rng_stream: RngStream) -> Requester {
        Requester {
            location,
            rng_stream,
            target: Target::Default,
        }
    }

    /// The same requester, as if it were at another location.
    #[inline]
    pub(super) const fn with_location(mut self, location: LocationIx) -> Requester {
        self.location = location;
        self
    }

    /// Draws one of several equally likely destinations; there must be at least one.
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

/// Where a policy sends a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Destination {
    pub(super) coordinator: LocationIx,
    /// The replica that serves the request; `None` if the coordinator asks replicas by messages.
    pub(super) replica: Option<ReplicaIx>,
}

impl Destination {
    /// A replica that coordinates the request and serves it itself.
    #[inline]
    pub(super) fn replica(replica: ReplicaIx, placement: &Placement) -> Destination {
        Destination {
            coordinator: placement.at[replica],
            replica: Some(replica),
        }
    }

    /// The replicas nearest to a location, each of which serves its requests itself.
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

    /// A coordinator that asks replicas by messages, even one at its own location.
    #[inline]
    pub(super) const fn coordinator(location: LocationIx) -> Destination {
        Destination {
            coordinator: location,
            replica: None,
        }
    }
}
