//! Where the replicas of a namespace are, and what each location knows about them.

use rand::RngExt;

use edgelag_base::{LocationIx, ReplicaIx, RngStream, Time};

/// The label, below the stream of a request, of its choices among equally near replicas.
const TIE_BREAK_LABEL: u64 = 0x71E5;

/// Locations of a namespace's replicas, and the order in which each location prefers them.
#[derive(Clone, Debug)]
pub struct Placement {
    /// The location of each replica, or its node if the location holds several.
    pub at: Vec<LocationIx>,
    /// For each replica, the location that encloses its entry of `at`.
    locations: Vec<LocationIx>,
    /// For each location of the scenario: all replicas, nearest first, and equally near ones by
    /// name. During a fault, the replicas that the location [avoids](Placement::avoid) come last.
    pub nearest: Vec<Vec<ReplicaIx>>,
    /// For each location and each replica: how many replicas are nearer, plus the number of all
    /// replicas if the location avoids it. So `nearest` is in ascending order of these ranks.
    ranks: Vec<Vec<u16>>,
    /// Whether any location has two equally near replicas.
    has_ties: bool,
    /// For each location of the scenario and each replica: the time since which the location has
    /// known the replica to be down or unreachable; [`Time::NEVER`] if it is available. Empty until
    /// the first fault, so that trials without faults skip all checks.
    pub down_since: Vec<Vec<Time>>,
    /// The winner of the last election; `None` while the initial leader leads, or nobody does.
    pub leader: Option<ReplicaIx>,
    /// For each location of the scenario, the replica that it considers the leader. Empty unless a
    /// partition keeps some location from learning of a new leader.
    pub believed_leaders: Vec<ReplicaIx>,
}

impl Placement {
    /// A placement in which all replicas are up, and the initial leader leads. `are_equally_near`
    /// compares two locations of replicas, as seen from its first argument.
    pub fn new(
        at: Vec<LocationIx>,
        nearest: Vec<Vec<ReplicaIx>>,
        are_equidistant: impl Fn(LocationIx, LocationIx, LocationIx) -> bool,
    ) -> Placement {
        let mut ranks = vec![vec![0; at.len()]; nearest.len()];
        let mut has_ties = false;

        for (position, order) in nearest.iter().enumerate() {
            let from = LocationIx::from_position(position);
            let mut rank = 0;
            for group in order.chunk_by(|&a, &b| are_equidistant(from, at[a], at[b])) {
                for &replica in group {
                    ranks[from][replica] = rank;
                }
                rank += group.len() as u16;
                has_ties |= group.len() > 1;
            }
        }

        Placement {
            locations: at.clone(),
            at,
            nearest,
            ranks,
            has_ties,
            down_since: Vec::new(),
            leader: None,
            believed_leaders: Vec::new(),
        }
    }

    /// Records which replicas are nodes of one location. `enclosing` maps a node to its location,
    /// and a location to itself.
    #[must_use]
    pub fn with_nodes(mut self, enclosing: impl Fn(LocationIx) -> LocationIx) -> Placement {
        self.locations = self.at.iter().copied().map(enclosing).collect();
        self
    }

    /// Makes a location use the replicas that are `is_avoided` only if no other one will do.
    /// `initial` is the placement without faults.
    pub fn avoid(
        &mut self,
        location: LocationIx,
        initial: &Placement,
        is_avoided: impl Fn(ReplicaIx) -> bool,
    ) {
        for replica in self.replicas() {
            let penalty = if is_avoided(replica) { self.count() } else { 0 };
            self.ranks[location][replica] = initial.ranks[location][replica] + penalty;
        }

        // The sort is stable, so equally near replicas stay in the order of their names.
        let ranks = &self.ranks[location];
        self.nearest[location].clone_from(&initial.nearest[location]);
        self.nearest[location].sort_by_key(|&replica| ranks[replica]);
    }

    /// The number of replicas, 1 or more.
    pub fn count(&self) -> u16 {
        self.at.len() as u16
    }

    /// The leader that a location turns to; `None` while the initial leader leads, or nobody does.
    #[inline]
    pub fn leader_for(&self, location: LocationIx) -> Option<ReplicaIx> {
        let believed_leader = self.believed_leaders.get(location.index());
        believed_leader.copied().or(self.leader)
    }

    /// Whether the leader at a location counts on a replica: that follows the same leader, and is
    /// not known to be down.
    pub fn is_active_follower(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        self.leader_for(self.at[replica]) == self.leader_for(location)
            && !self.is_known_down(location, replica)
    }

    /// All replicas, in the order of the scenario.
    #[inline]
    pub fn replicas(&self) -> impl Iterator<Item = ReplicaIx> + Clone + use<> {
        (0..self.count()).map(ReplicaIx)
    }

    /// All replicas but one, in the order of the scenario.
    pub(super) fn replicas_except(
        &self,
        excluded: ReplicaIx,
    ) -> impl Iterator<Item = ReplicaIx> + use<> {
        self.replicas().filter(move |&replica| replica != excluded)
    }

    /// The location of a replica, even if the replica is one of several nodes there.
    pub fn enclosing_location(&self, replica: ReplicaIx) -> LocationIx {
        self.locations[replica]
    }

    /// All replicas of a location, or the replica on a node.
    pub(super) fn replicas_at(&self, location: LocationIx) -> impl Iterator<Item = ReplicaIx> {
        self.replicas().filter(move |&replica| {
            self.at[replica] == location || self.locations[replica] == location
        })
    }

    /// The first of [`Placement::replicas_at`].
    pub(super) fn replica_at(&self, location: LocationIx) -> Option<ReplicaIx> {
        self.replicas_at(location).next()
    }

    /// Whether any location has two equally near replicas.
    #[inline]
    pub(super) fn has_ties(&self) -> bool {
        self.has_ties
    }

    /// Lower for the replicas that a location prefers; equal for those that it likes equally.
    #[inline]
    pub(super) fn rank(&self, location: LocationIx, replica: ReplicaIx) -> u16 {
        self.ranks[location][replica]
    }

    /// The nearest replica that a location does not avoid, and all that are as near; at least one.
    #[inline]
    pub(super) fn equally_near(&self, location: LocationIx) -> &[ReplicaIx] {
        let order = &self.nearest[location];
        if !self.has_ties {
            return &order[..1];
        }

        let best_rank = self.rank(location, order[0]);
        &order[..order.partition_point(|&replica| self.rank(location, replica) == best_rank)]
    }

    /// The replicas that a location does not avoid, nearest first; there may be none.
    pub(super) fn available(&self, location: LocationIx) -> &[ReplicaIx] {
        let order = &self.nearest[location];
        &order[..order.partition_point(|&replica| self.rank(location, replica) < self.count())]
    }

    /// The one of [`Placement::equally_near`] that the request with this stream uses.
    #[inline]
    pub(super) fn nearest_to(&self, location: LocationIx, rng_stream: RngStream) -> ReplicaIx {
        let candidates = self.equally_near(location);
        candidates[break_tie(candidates.len(), rng_stream)]
    }

    /// The eligible replicas, nearest first, for the request with this stream. Equally near ones
    /// begin with a random one, so that each is as often among the first as the others.
    #[inline]
    pub fn nearest_first(
        &self,
        location: LocationIx,
        rng_stream: RngStream,
        is_eligible: impl Fn(ReplicaIx) -> bool + Copy,
    ) -> impl Iterator<Item = ReplicaIx> + Clone {
        let are_tied = move |&a: &ReplicaIx, &b: &ReplicaIx| {
            self.has_ties && self.rank(location, a) == self.rank(location, b)
        };

        self.nearest[location]
            .chunk_by(are_tied)
            .flat_map(move |group| {
                let eligible = group
                    .iter()
                    .copied()
                    .filter(move |&replica| is_eligible(replica));
                let offset = break_tie(eligible.clone().count(), rng_stream);
                eligible.clone().skip(offset).chain(eligible.take(offset))
            })
    }

    /// The time since which a location has known a replica to be down or unreachable;
    /// [`Time::NEVER`] if it is available.
    pub(crate) fn down_since(&self, location: LocationIx, replica: ReplicaIx) -> Time {
        match self.down_since.get(location.index()) {
            Some(down_since) => down_since[replica],
            None => Time::NEVER,
        }
    }

    /// Whether a location knows that a replica is down or unreachable.
    pub(crate) fn is_known_down(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        self.down_since(location, replica) != Time::NEVER
    }
}

/// Draws one of `count` equally near replicas. Most often there is only one, and nothing is drawn.
#[inline]
fn break_tie(count: usize, rng_stream: RngStream) -> usize {
    if count <= 1 {
        return 0;
    }
    usize::from(
        rng_stream
            .substream(TIE_BREAK_LABEL)
            .rng()
            .random_range(0..count as u16),
    )
}
