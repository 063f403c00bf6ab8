//! Replica placement, and each location's view of replica distance, health, and leadership.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, LocationIx, ReplicaIx, RngStream, Time};

/// RNG substream label for breaking ties between equidistant replicas.
const TIE_BREAK_LABEL: u64 = 0x71E5;

/// Where the other copies of a machine's keys are.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum KeyLayout {
    /// A machine shares all of its keys with one machine in each other replica, as in Redis Cluster
    /// and MongoDB. If it fails, those machines take all of its load.
    #[default]
    Shards,
    /// The other copies of a machine's keys are spread over all machines, as in Cassandra and
    /// CockroachDB, and so is its load if it fails. With a quorum's `n` below the number of replicas,
    /// a key's copies are on any `n` of them.
    Ranges,
}

/// A namespace's replica locations, plus the per-location state used to route requests to them.
#[derive(Clone, Debug)]
pub struct Placement {
    /// Each replica's location. If a location hosts several replicas, each entry is a node (a
    /// sub-location) within it.
    pub at: Vec<LocationIx>,
    pub layout: KeyLayout,
    /// Like `at`, but with each node resolved to its enclosing location.
    locations: Vec<LocationIx>,
    /// Each location's replica preference order, sorted by distance and then by name. During a
    /// fault, [avoided](Placement::avoid) replicas move to the end.
    pub nearest: Vec<Vec<ReplicaIx>>,
    /// The sort keys for `nearest`, indexed by `[location][replica]`. A rank is the number of
    /// strictly closer replicas, plus the replica count as a penalty if the location avoids the
    /// replica.
    ranks: Vec<Vec<u16>>,
    /// Whether two replicas are equidistant from some location.
    has_ties: bool,
    /// The time at which each location marked each replica as down or unreachable, indexed by
    /// `[location][replica]`. Available replicas have [`Time::NEVER`]. The table stays empty until
    /// the first fault, so fault-free trials skip health checks.
    pub down_since: Vec<Vec<Time>>,
    /// The most recently elected leader. `None` if the initial leader is still in place or there is
    /// no leader.
    pub leader: Option<ReplicaIx>,
    /// Each location's view of who the leader is. Empty unless a partition hides a new leader from
    /// some location.
    pub believed_leaders: Vec<ReplicaIx>,
}

impl Placement {
    /// Creates a healthy placement, with every replica up and the initial leader in place.
    ///
    /// `are_equidistant(origin, a, b)` reports whether locations `a` and `b` are equally far from
    /// `origin`.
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
            layout: KeyLayout::default(),
            nearest,
            ranks,
            has_ties,
            down_since: Vec::new(),
            leader: None,
            believed_leaders: Vec::new(),
        }
    }

    /// Groups replica nodes by location. `enclosing` must map a node to its location, and a
    /// location to itself.
    #[must_use]
    pub fn with_nodes(mut self, enclosing: impl Fn(LocationIx) -> LocationIx) -> Placement {
        self.locations = self.at.iter().copied().map(enclosing).collect();
        self
    }

    /// Sets where the copies of each key are.
    #[must_use]
    pub fn with_layout(self, layout: KeyLayout) -> Placement {
        Placement { layout, ..self }
    }

    /// Demotes the replicas matching `is_avoided`, so that `location` uses them only as a last
    /// resort. `initial` is the fault-free placement.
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

        // A stable sort keeps tied replicas in name order.
        let ranks = &self.ranks[location];
        self.nearest[location].clone_from(&initial.nearest[location]);
        self.nearest[location].sort_by_key(|&replica| ranks[replica]);
    }

    /// Returns true if [`Placement::avoid`] has made `replica` a last resort for `location`.
    pub fn is_avoided(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        self.rank(location, replica) >= self.count()
    }

    /// Returns the replica count, which is at least 1.
    pub fn count(&self) -> u16 {
        self.at.len() as u16
    }

    /// Returns the elected leader as seen from `location`, or `None` if the initial leader is still
    /// in place or there is no leader.
    #[inline]
    pub fn leader_for(&self, location: LocationIx) -> Option<ReplicaIx> {
        let believed_leader = self.believed_leaders.get(location.index());
        believed_leader.copied().or(self.leader)
    }

    /// Iterates over all replicas in scenario order.
    #[inline]
    pub fn replicas(&self) -> impl Iterator<Item = ReplicaIx> + Clone + use<> {
        (0..self.count()).map(ReplicaIx)
    }

    /// Iterates over the replicas in scenario order, skipping `excluded`.
    pub(super) fn replicas_except(
        &self,
        excluded: ReplicaIx,
    ) -> impl Iterator<Item = ReplicaIx> + use<> {
        self.replicas().filter(move |&replica| replica != excluded)
    }

    /// Returns the location that hosts `replica`, resolving a node to its enclosing location.
    pub fn enclosing_location(&self, replica: ReplicaIx) -> LocationIx {
        self.locations[replica]
    }

    /// Iterates over the replicas hosted at `location`, which can identify a whole location or one
    /// of its nodes.
    pub(super) fn replicas_at(&self, location: LocationIx) -> impl Iterator<Item = ReplicaIx> {
        self.replicas().filter(move |&replica| {
            self.at[replica] == location || self.locations[replica] == location
        })
    }

    /// Returns the first replica hosted at `location`, if any.
    pub(super) fn replica_at(&self, location: LocationIx) -> Option<ReplicaIx> {
        self.replicas_at(location).next()
    }

    /// Returns true if two replicas are equidistant from some location.
    #[inline]
    pub(super) fn has_ties(&self) -> bool {
        self.has_ties
    }

    /// Returns `replica`'s rank in `location`'s preference order. Lower is better, and tied
    /// replicas share a rank.
    #[inline]
    pub fn rank(&self, location: LocationIx, replica: ReplicaIx) -> u16 {
        self.ranks[location][replica]
    }

    /// Returns the replicas tied for nearest to `location`. The slice is never empty: it falls back
    /// to avoided replicas if no others are left.
    #[inline]
    pub(super) fn equally_near(&self, location: LocationIx) -> &[ReplicaIx] {
        let order = &self.nearest[location];
        if !self.has_ties {
            return &order[..1];
        }

        let best_rank = self.rank(location, order[0]);
        &order[..order.partition_point(|&replica| self.rank(location, replica) == best_rank)]
    }

    /// Returns the replicas that `location` hasn't demoted to a last resort, nearest first. May be
    /// empty.
    pub(super) fn available(&self, location: LocationIx) -> &[ReplicaIx] {
        let order = &self.nearest[location];
        &order[..order.partition_point(|&replica| self.rank(location, replica) < self.count())]
    }

    /// Picks the replica nearest to `location`, breaking ties with the request's `rng_stream`.
    #[inline]
    pub(super) fn nearest_to(&self, location: LocationIx, rng_stream: RngStream) -> ReplicaIx {
        let candidates = self.equally_near(location);
        candidates[break_tie(candidates.len(), rng_stream)]
    }

    /// Iterates over the eligible replicas, nearest first.
    ///
    /// To spread load evenly, each group of tied replicas is rotated by a random offset drawn from
    /// the request's `rng_stream`.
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

    /// Returns when `location` detected that `replica` was down or unreachable, or [`Time::NEVER`]
    /// if it considers the replica available.
    pub(crate) fn down_since(&self, location: LocationIx, replica: ReplicaIx) -> Time {
        match self.down_since.get(location.index()) {
            Some(down_since) => down_since[replica],
            None => Time::NEVER,
        }
    }

    /// Iterates over the replicas that `primary` has known to be down for at least `delay`. A deposed
    /// primary drops none, since only the failover manager can let it go on alone.
    pub fn dropped_backups(
        &self,
        primary: ReplicaIx,
        delay: Duration,
        now: Time,
    ) -> impl Iterator<Item = ReplicaIx> {
        let is_deposed = self.leader.is_some_and(|leader| leader != primary);
        self.replicas_except(primary).filter(move |&backup| {
            !is_deposed && self.down_since(self.at[primary], backup) <= now.earlier_by(delay)
        })
    }

    /// Returns true if `location` has detected that `replica` is down or unreachable.
    pub(crate) fn is_known_down(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        self.down_since(location, replica) != Time::NEVER
    }
}

/// Picks a random index among `count` tied replicas. Skips the RNG in the common case of no tie.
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
