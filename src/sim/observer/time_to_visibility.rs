//! Computes time to visibility: how long after a commit a sampled read must start to be fresh.
//!
//! Solving for this time lets one sample contribute to the entire t-visibility curve. For example,
//! if the queried replica applies the write 30 ms after the commit and the request takes 10 ms to
//! get there, the read is fresh at every delay from 20 ms on.

use std::slice;

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::case::Namespace;
use edgelag_model::replication::{ReadPath, ReplicaRoundTrip, Route};

/// Computes time to visibility for reads that go directly to a namespace's replicas.
pub(super) struct VisibilityCalculator {
    /// Whether the coordinator reads its local replica and skips the round trip.
    reads_locally: bool,
    /// Scratch buffer, reused across reads.
    responses: Vec<Response>,
}

/// A replica's response to a sampled read, ordered by arrival time. Times are relative to when the
/// coordinator starts the read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Response {
    /// When the response reaches the coordinator.
    arrives_at: Duration,
    /// When the request reaches the replica.
    queried_at: Duration,
    /// The request's send order, used as a tiebreaker.
    position: u16,
    replica: ReplicaIx,
}

impl VisibilityCalculator {
    pub(super) fn new(namespace: &Namespace) -> VisibilityCalculator {
        VisibilityCalculator {
            reads_locally: namespace.policy.read_path() == ReadPath::Local,
            responses: Vec::new(),
        }
    }

    /// Returns the minimum delay after a commit at which a read is fresh. With read quorum R, a
    /// read is stale if the first R responders are all queried before they apply the write (Bailis
    /// et al., PBS, section 5.1). Returns `None` if none of those replicas ever applies the write.
    ///
    /// - `at_coordinator`: when a read started at commit time reaches its coordinator.
    /// - `applied`: when each replica applies the write.
    /// - `round_trip`: samples the request and response delays for a replica.
    pub(super) fn time_to_visibility(
        &mut self,
        route: &Route,
        at_coordinator: Time,
        applied: &[Time],
        round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) -> Option<Duration> {
        let quorum_size = self.draw_responses(route, round_trip);

        self.first_responses(quorum_size)
            .iter()
            .filter(|response| applied[response.replica] != Time::NEVER)
            .map(|response| applied[response.replica].since(at_coordinator + response.queried_at))
            .min()
    }

    /// Samples one response per queried replica into `self.responses` and returns the read quorum
    /// size.
    #[inline]
    fn draw_responses(
        &mut self,
        route: &Route,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) -> usize {
        self.responses.clear();

        let quorum_size = route.for_each_queried(|replica| {
            let delays = if self.reads_locally {
                ReplicaRoundTrip {
                    outbound: Duration::ZERO,
                    total: Duration::ZERO,
                }
            } else {
                round_trip(replica)
            };
            self.responses.push(Response {
                arrives_at: delays.total,
                queried_at: delays.outbound,
                position: self.responses.len() as u16,
                replica,
            });
        });
        usize::from(quorum_size)
    }

    /// Returns the `count` earliest responses, in no particular order. Skips sorting in the common
    /// cases of one or all.
    #[inline]
    fn first_responses(&mut self, count: usize) -> &[Response] {
        if count >= self.responses.len() {
            return &self.responses;
        }
        if count == 1 {
            return self.responses.iter().min().map_or(&[], slice::from_ref);
        }

        self.responses.sort_unstable();
        &self.responses[..count]
    }
}
