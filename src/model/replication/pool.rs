//! Replica selection: decides which replicas a coordinator queries for a key.

use rand::RngExt;

use edgelag_base::{KeyId, ReplicaIx};

use super::candidates::Candidates;
use super::homes::HomeReplicas;
use super::placement::Placement;
use super::quorum::regions::Regions;
use super::quorum::spec::{ReadsTo, majority};
use super::replica_op::ReplicaOp;
use super::replica_set::ReplicaSet;
use super::requester::Target;
use super::sampling::SelectionSampler;

/// The replicas a coordinator may query: either the key's home replicas or the replicas in the
/// coordinator's region.
#[derive(Clone, Debug)]
pub(super) struct ReplicaPool {
    /// The replication factor (home replicas per key).
    pub(super) n: u16,
    /// Replica regions, or `None` if every response counts equally toward the quorum.
    pub(super) regions: Option<Regions>,
    /// Whether the quorum is sloppy, meaning that stand-ins cover for home replicas known to be
    /// down.
    pub(super) sloppy: bool,
    /// Whether keys are partitioned over a ring of more than `n` replicas, so that home replicas
    /// vary by key.
    pub(super) has_ring: bool,
}

/// A read's replica selection strategy and quorum size.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReplicaChoice {
    pub(super) reads_to: ReadsTo,
    /// The read quorum size. At least 1.
    pub(super) needed: u16,
}

impl ReplicaPool {
    /// Creates a fully replicated pool, in which every replica stores every key.
    pub(super) fn all(replica_count: u16) -> ReplicaPool {
        ReplicaPool {
            n: replica_count,
            regions: None,
            sloppy: false,
            has_ring: false,
        }
    }

    /// Returns the home replicas for `key`. Sloppy quorums use the same set for every key.
    #[inline]
    pub(super) fn homes(&self, key: KeyId, placement: &Placement) -> HomeReplicas {
        if self.has_ring {
            HomeReplicas::on_ring(key, self.n, placement)
        } else {
            HomeReplicas::first(self.n)
        }
    }

    /// Returns the stand-in that covers for `home` in a sloppy quorum.
    ///
    /// Stand-ins are assigned round-robin from the replicas past the first `n`. For example, with 5
    /// replicas and 3 homes, homes 0, 1, and 2 map to stand-ins 3, 4, and 3.
    pub(super) fn stand_in(&self, home: ReplicaIx, placement: &Placement) -> ReplicaIx {
        let stand_in_count = placement.count() - self.n;
        ReplicaIx(self.n + home.0 % stand_in_count)
    }

    /// Returns `home`, or its stand-in if the quorum is sloppy and the coordinator has marked
    /// `home` down.
    pub(super) fn home_or_stand_in(
        &self,
        home: ReplicaIx,
        replica_op: &ReplicaOp,
        placement: &Placement,
    ) -> ReplicaIx {
        if self.sloppy && placement.is_known_down(replica_op.coordinator, home) {
            self.stand_in(home, placement)
        } else {
            home
        }
    }

    /// Returns the region that `read` is restricted to, or `None` for a majority read or a pool
    /// without regions.
    #[inline]
    fn read_region(&self, read: &ReplicaOp, placement: &Placement) -> Option<ReplicaSet> {
        let regions = self.regions.as_ref()?;
        (read.target != Target::Majority).then(|| regions.local_region(read, placement))
    }

    /// Returns the number of responses that `read` must wait for.
    #[inline]
    pub(super) fn quorum_size(&self, selection: ReplicaChoice, read: &ReplicaOp) -> u16 {
        match read.target {
            Target::Majority => selection.needed.max(majority(self.n)),
            Target::Default | Target::Leader | Target::Pinned => selection.needed,
        }
    }

    /// Iterates over the replicas in `region`, nearest first. Without a region, uses the key's home
    /// replicas.
    #[inline]
    fn readable_replicas(
        &self,
        region: Option<ReplicaSet>,
        read: &ReplicaOp,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + Clone {
        let homes = self.homes(read.key, placement);

        placement.nearest_first(
            read.coordinator,
            read.rng_stream,
            move |replica| match region {
                Some(region) => region.contains(replica),
                None => homes.contains(replica),
            },
        )
    }

    /// Samples `needed` home replicas uniformly without replacement, and calls `choose` for each.
    ///
    /// A region-restricted operation samples only the coordinator's region. Replicas that the
    /// coordinator has marked down are used only to make up a shortfall.
    pub(super) fn choose_random_homes(
        &self,
        needed: u16,
        replica_op: &ReplicaOp,
        placement: &Placement,
        mut choose: impl FnMut(ReplicaIx),
    ) {
        let region = self.read_region(replica_op, placement);
        let homes = self
            .homes(replica_op.key, placement)
            .iter()
            .filter(|&home| region.is_none_or(|region| region.contains(home)));
        let is_down = |home| placement.is_known_down(replica_op.coordinator, home);

        let down_count = homes.clone().filter(|&home| is_down(home)).count() as u16;
        let up_count = homes.clone().count() as u16 - down_count;
        let mut up_sampler = SelectionSampler {
            needed: needed.min(up_count),
            remaining: up_count,
        };
        let mut down_sampler = SelectionSampler {
            needed: needed.saturating_sub(up_count),
            remaining: down_count,
        };

        let mut rng = replica_op.rng_stream.rng();
        for home in homes {
            let sampler = if is_down(home) {
                &mut down_sampler
            } else {
                &mut up_sampler
            };
            if sampler.accept_next(&mut rng) {
                choose(home);
            }
        }
    }

    /// Selects the home replicas for `read` and calls `query` for each, in send order.
    #[inline]
    pub(super) fn select(
        &self,
        selection: ReplicaChoice,
        read: &ReplicaOp,
        placement: &Placement,
        query: impl FnMut(ReplicaIx),
    ) {
        let needed = self.quorum_size(selection, read);
        let region = self.read_region(read, placement);

        match (selection.reads_to, region) {
            // Send order breaks ties between simultaneous responses, so randomize it among
            // equidistant replicas.
            (ReadsTo::All, _) if placement.has_ties() => {
                self.readable_replicas(region, read, placement)
                    .for_each(query);
            }
            (ReadsTo::All, Some(region)) => region.iter().for_each(query),
            (ReadsTo::All, None) => self.homes(read.key, placement).iter().for_each(query),
            (ReadsTo::Nearest, _) => {
                let readable = self.readable_replicas(region, read, placement);
                readable.take(usize::from(needed)).for_each(query);
            }
            (ReadsTo::Random, _) => self.choose_random_homes(needed, read, placement, query),
        }
    }

    /// Picks the target for a hedged request from the available replicas that `read` hasn't queried
    /// yet. Takes the nearest, or a random one under [`ReadsTo::Random`].
    pub(super) fn hedge_target(
        &self,
        selection: ReplicaChoice,
        read: &ReplicaOp,
        placement: &Placement,
    ) -> Option<ReplicaIx> {
        let mut queried = ReplicaSet::EMPTY;
        self.select(selection, read, placement, |home| queried.insert(home));

        let mut spares = self
            .readable_replicas(self.read_region(read, placement), read, placement)
            .filter(|&home| !queried.contains(home) && self.is_available(home, read, placement));
        let count = spares.clone().count();

        let position = if selection.reads_to == ReadsTo::Random && count > 0 {
            read.rng_stream.named("hedge").rng().random_range(0..count)
        } else {
            0
        };
        Some(self.home_or_stand_in(spares.nth(position)?, read, placement))
    }

    /// Returns true if the coordinator believes that `home` (or, in a sloppy quorum, its stand-in)
    /// is up.
    fn is_available(&self, home: ReplicaIx, read: &ReplicaOp, placement: &Placement) -> bool {
        let replica = self.home_or_stand_in(home, read, placement);
        !placement.is_known_down(read.coordinator, replica)
    }
}

/// Candidate enumeration: finds every replica that a read could select under any RNG stream.
impl ReplicaPool {
    /// Returns the replicas that `read` could query, with one entry for each region it might use.
    /// Regions may repeat.
    pub(super) fn candidates(
        &self,
        selection: ReplicaChoice,
        hedges: bool,
        read: &ReplicaOp,
        placement: &Placement,
    ) -> Vec<Candidates> {
        let in_region = |region| self.candidates_in(region, selection, hedges, read, placement);
        let Some(regions) = &self.regions else {
            return vec![in_region(None)];
        };

        let nearest = placement.equally_near(read.coordinator).iter();
        nearest
            .map(|&replica| in_region(Some(regions.region_containing(replica))))
            .collect()
    }

    fn candidates_in(
        &self,
        region: Option<ReplicaSet>,
        selection: ReplicaChoice,
        hedges: bool,
        read: &ReplicaOp,
        placement: &Placement,
    ) -> Candidates {
        let readable = self.readable_replicas(region, read, placement);
        let limits = self.rank_limits(selection, readable.clone(), read, placement);
        let rank = |home| selection.rank(home, read, placement);

        let eligible_count = readable
            .clone()
            .filter(|&home| rank(home) <= limits.initial)
            .count() as u16;
        let query_count = match selection.reads_to {
            ReadsTo::All => eligible_count,
            ReadsTo::Nearest | ReadsTo::Random => selection.needed,
        };

        let mut certain = Vec::new();
        let mut possible = Vec::new();
        for home in readable {
            let rank = rank(home);
            let is_spare =
                hedges && rank <= limits.hedged && self.is_available(home, read, placement);
            let replica = self.home_or_stand_in(home, read, placement);
            if rank < limits.initial || (rank == limits.initial && eligible_count <= query_count) {
                certain.push(replica);
            } else if rank == limits.initial || is_spare {
                possible.push(replica);
            }
        }

        // Home replicas may share a stand-in.
        for replicas in [&mut certain, &mut possible] {
            replicas.sort_unstable();
            replicas.dedup();
        }
        possible.retain(|replica| !certain.contains(replica));

        Candidates {
            certain,
            possible,
            queried: query_count,
            needed: selection.needed,
        }
    }

    /// Computes the highest (least preferred) replica ranks that `read` could query. `readable`
    /// must be sorted nearest first.
    fn rank_limits(
        &self,
        selection: ReplicaChoice,
        readable: impl Iterator<Item = ReplicaIx> + Clone,
        read: &ReplicaOp,
        placement: &Placement,
    ) -> RankLimits {
        let needed = usize::from(selection.needed);
        let rank = |home| selection.rank(home, read, placement);

        match selection.reads_to {
            ReadsTo::All | ReadsTo::Random => {
                let preferred_count = readable.filter(|&home| rank(home) == 0).count();
                RankLimits {
                    initial: u16::from(preferred_count < needed),
                    hedged: u16::MAX,
                }
            }
            ReadsTo::Nearest => {
                let ranks = readable.clone().map(rank);
                let initial = ranks.clone().nth(needed - 1).unwrap_or(u16::MAX);
                let nearer_count = ranks.filter(|&rank| rank < initial).count();

                // Assume the worst case: the initial requests use up the available replicas tied at
                // rank `initial`, pushing the hedge as far away as possible.
                let hedged = readable
                    .filter(|&home| self.is_available(home, read, placement))
                    .map(rank)
                    .filter(|&rank| rank >= initial)
                    .enumerate()
                    .find(|&(used, rank)| rank > initial || nearer_count + used >= needed)
                    .map_or(initial, |(_, rank)| rank);
                RankLimits { initial, hedged }
            }
        }
    }
}

/// Inclusive upper bounds on [`ReplicaChoice::rank`] for a read's initial and hedged requests.
struct RankLimits {
    initial: u16,
    hedged: u16,
}

impl ReplicaChoice {
    /// Ranks `home` under this selection strategy. Reads prefer lower ranks and break ties at
    /// random.
    fn rank(self, home: ReplicaIx, read: &ReplicaOp, placement: &Placement) -> u16 {
        match self.reads_to {
            ReadsTo::All => 0,
            ReadsTo::Nearest => placement.rank(read.coordinator, home),
            ReadsTo::Random => u16::from(placement.is_known_down(read.coordinator, home)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use edgelag_base::{LocationIx, Rng, RngStream, Time};

    use super::*;
    use crate::replication::replica_op::ReplicaOpKind;
    use crate::replication::requester::{Destination, Requester};

    const REPLICAS: u16 = 6;
    const COORDINATOR: LocationIx = LocationIx(0);

    /// Generates a placement with one replica per location and many distance ties. Each replica is
    /// down with probability 0.25.
    fn random_placement(rng: &mut Rng) -> Placement {
        let distances: Vec<u8> = (0..REPLICAS).map(|_| rng.random_range(0..4)).collect();
        let mut nearest: Vec<_> = (0..REPLICAS).map(ReplicaIx).collect();
        nearest.sort_by_key(|&replica| distances[replica]);
        let locations = (0..distances.len())
            .map(LocationIx::from_position)
            .collect();
        let healthy = Placement::new(locations, vec![nearest], |_, a, b| {
            distances[a] == distances[b]
        });

        let down_since: Vec<_> = (0..REPLICAS)
            .map(|_| {
                if rng.random_bool(0.25) {
                    Time::ZERO
                } else {
                    Time::NEVER
                }
            })
            .collect();
        let mut placement = healthy.clone();
        placement.avoid(COORDINATOR, &healthy, |replica| {
            down_since[replica] != Time::NEVER
        });
        placement.down_since = vec![down_since];
        placement
    }

    fn random_pool(placement: &Placement, rng: &mut Rng) -> ReplicaPool {
        let all = ReplicaPool::all(REPLICAS);
        match rng.random_range(0..4) {
            0 => all,
            1 => ReplicaPool {
                n: 4,
                has_ring: true,
                ..all
            },
            2 => ReplicaPool {
                n: 4,
                sloppy: true,
                ..all
            },
            _ => {
                let text = "r = 1\nw = 1\nregions = [['0', '1', '2'], ['3', '4', '5']]";
                let spec = toml::from_str(text).unwrap();
                let find = |name: &str| name.parse().ok().map(LocationIx);
                ReplicaPool {
                    regions: Some(Regions::new(&spec, placement, &find).unwrap()),
                    ..all
                }
            }
        }
    }

    #[test]
    fn candidates_match_queried_replicas() {
        let stream = RngStream::for_trial(0, 0);
        let mut rng = stream.rng();

        for key in (0..600).map(KeyId) {
            let placement = random_placement(&mut rng);
            let pool = random_pool(&placement, &mut rng);
            let reads_to =
                [ReadsTo::All, ReadsTo::Nearest, ReadsTo::Random][rng.random_range(0..3)];
            let selection = ReplicaChoice {
                reads_to,
                needed: rng.random_range(1..=3),
            };
            let hedges = rng.random_bool(0.5);
            let read_with = |label| {
                let requester = Requester::new(COORDINATOR, stream.substream(label));
                ReplicaOp::new(
                    key,
                    ReplicaOpKind::Read,
                    requester,
                    Destination::coordinator(COORDINATOR),
                )
            };

            let by_region = pool.candidates(selection, hedges, &read_with(0), &placement);
            let mut queried = BTreeSet::new();
            let mut regions = Vec::new();
            for read in (0..200).map(read_with) {
                let mut selected = Vec::new();
                pool.select(selection, &read, &placement, |home| {
                    selected.push(pool.home_or_stand_in(home, &read, &placement));
                });
                let fits = |region: &Candidates| {
                    usize::from(region.queried) == selected.len()
                        && region
                            .certain
                            .iter()
                            .all(|replica| selected.contains(replica))
                };
                assert!(by_region.iter().any(fits), "{selected:?} {by_region:?}");

                queried.extend(selected);
                if hedges {
                    queried.extend(pool.hedge_target(selection, &read, &placement));
                }
                regions.push(pool.read_region(&read, &placement));
            }

            let mut candidates = BTreeSet::new();
            for region in by_region {
                candidates.extend(region.certain);
                candidates.extend(region.possible);
            }

            // The region and the tie-break share one random draw, so some combinations never occur
            // and some candidates may never be queried.
            regions.dedup();
            if regions.len() > 1 && reads_to == ReadsTo::Nearest {
                assert!(queried.is_subset(&candidates), "{key:?}");
            } else {
                assert_eq!(queried, candidates, "{pool:?} {selection:?} {placement:?}");
            }
        }
    }
}
