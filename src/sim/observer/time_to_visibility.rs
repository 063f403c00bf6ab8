//! The threshold of a randomly drawn read: the time after a commit from which the read is fresh.
//! One draw thus contributes to the whole t-visibility curve.

use std::slice;

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::case::Namespace;
use edgelag_model::replication::{ReadPath, ReplicaRoundTrip, Route};

/// Computes the thresholds of reads that go straight to the replicas of a namespace.
pub(super) struct VisibilityCalculator {
    /// Whether the coordinator answers from its own replica, without a round trip.
    reads_locally: bool,
    /// A buffer for the responses to one read.
    responses: Vec<Response>,
}

/// A replica's response to a drawn read. Responses are ordered by their arrival. Both times count
/// from the start of the read at its coordinator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Response {
    /// When it reaches the coordinator.
    arrives_at: Duration,
    /// When the request reaches the replica.
    queried_at: Duration,
    /// The number of requests that were sent before its own.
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

    /// The shortest time after a commit from which a read is fresh. A read that begins t after the
    /// commit is stale if each of the first R replicas to answer is asked before it has the write
    /// (PBS, section 5.1). Returns `None` if none of them ever gets the write.
    ///
    /// - `at_coordinator`: when a read that begins at the commit reaches its coordinator.
    /// - `applied`: when each replica has the write.
    /// - `round_trip`: draws the delays of a request to a replica and of its response.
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

    /// Fills the buffer. Returns the number of responses that the read waits for.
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

    /// The first `count` responses to arrive, in any order. The two common cases avoid sorting.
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
