//! Leaderless quorum replication, as in Dynamo (DeCandia et al., SOSP 2007) and the
//! Probabilistically Bounded Staleness model (Bailis et al., VLDB 2012).
//!
//! Each key lives on N *home replicas*. A read waits for R responses, and a write commits once the
//! coordinator has W acknowledgments from within the [`QuorumScope`]. With N = 3, R = W = 2 makes
//! read and write quorums overlap, while R = W = 1 allows stale reads. Reads never modify replicas
//! except through read repair.
//!
//! In a sloppy quorum, a *stand-in* substitutes for a home replica that is down.

mod hints;
pub(super) mod regions;
pub(super) mod spec;

pub(crate) use hints::HintsSpec;
use regions::Regions;
pub use spec::{Coordinator, QuorumScope, QuorumSpec, majority};
pub(crate) use spec::{ReadRepair, ReadsTo, WritesTo};

use edgelag_base::{KeyId, LocationIx, ReplicaIx};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::config::{ConfigError, FindLocation};
use super::context::PolicyContext;
use super::effect::{Message, Participant, Timer};
use super::epidemic::Epidemic;
use super::first_responses::{FirstResponses, ReadTargets};
use super::gossip_schedule::GossipScheduleSpec;
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::placement::Placement;
use super::pool::{ReplicaChoice, ReplicaPool};
use super::protocol::Protocol;
use super::read_plan::{ReadPath, ReadPlan};
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::replica_set::ReplicaSet;
use super::requester::Destination;
use crate::hedge_delay::HedgeAfter;

/// A quorum's N, R, and W parameters.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QuorumSizes {
    /// Replication factor: the number of replicas per key.
    pub n: u16,
    /// Number of responses required to complete a read.
    pub r: u16,
    /// Number of acknowledgments required to commit a write.
    pub w: u16,
}

/// A [`Coordinator`] with its location name resolved to an index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ResolvedCoordinator {
    Nearest,
    Local,
    At(LocationIx),
}

impl ResolvedCoordinator {
    fn new(
        spec: &Coordinator,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Self, ConfigError> {
        match spec {
            Coordinator::Nearest => Ok(ResolvedCoordinator::Nearest),
            Coordinator::Local => Ok(ResolvedCoordinator::Local),
            Coordinator::At(name) => match find_location(name) {
                Some(location) => {
                    let first_node = placement
                        .replica_at(location)
                        .map(|replica| placement.at[replica]);
                    Ok(ResolvedCoordinator::At(first_node.unwrap_or(location)))
                }
                None => Err(ConfigError::new(
                    "coordinator",
                    format!("unknown location `{name}`"),
                )),
            },
        }
    }
}

/// A validated quorum policy. See [`QuorumSpec`] for field documentation.
#[derive(Clone, Debug)]
pub struct Quorum {
    pool: ReplicaPool,
    r: u16,
    w: u16,
    coordinator: ResolvedCoordinator,
    reads_to: ReadsTo,
    writes_to: WritesTo,
    read_repair: ReadRepair,
    hints: Option<HintsSpec>,
    anti_entropy: Option<GossipScheduleSpec>,
    hedge: Option<HedgeAfter>,
}

/// Construction and derived properties.
impl Quorum {
    pub(super) fn new(
        spec: &QuorumSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Quorum, ConfigError> {
        let spec = &spec.for_placement(placement);
        let replica_count = placement.count();
        spec.check_sloppy(replica_count)?;
        let n = spec.resolve_n(placement)?;
        // Check the `ReplicaSet` capacity first, because each region is stored in one.
        spec.check_replica_count(n, placement)?;

        let regions = if spec.is_regional() {
            Some(Regions::new(spec, placement, find_location)?)
        } else {
            None
        };

        spec.check_sizes(n, "n, the number of replicas")?;
        let size_or_majority = |size: Option<u16>| match (size, &regions) {
            (Some(size), _) => Ok(size),
            (None, Some(regions)) => regions.majority(),
            (None, None) => Ok(majority(n)),
        };
        let r = size_or_majority(spec.r)?;
        let w = size_or_majority(spec.w)?;

        spec.check_combinations()?;
        spec.check_hedge()?;
        spec.check_repair(n, replica_count)?;

        // Turn off options that have no effect at this R. Hedging needs a replica beyond the first
        // R, and blocking read repair needs at least two responses to compare.
        let has_spare_replica = r < regions.as_ref().map_or(n, Regions::smallest_size);
        let read_repair = match spec.read_repair {
            ReadRepair::Blocking if r == 1 => ReadRepair::None,
            other => other,
        };

        Ok(Quorum {
            pool: ReplicaPool {
                n,
                regions,
                sloppy: spec.sloppy,
                has_ring: !spec.sloppy && n < replica_count,
            },
            r,
            w,
            coordinator: ResolvedCoordinator::new(&spec.coordinator, placement, find_location)?,
            reads_to: spec.reads_to,
            writes_to: spec.writes_to,
            read_repair,
            hints: spec.hints,
            anti_entropy: spec.anti_entropy.clone(),
            hedge: if has_spare_replica { spec.hedge } else { None },
        })
    }

    /// Returns whether stand-ins can replace home replicas, in which case quorums may not overlap.
    pub fn is_sloppy(&self) -> bool {
        self.pool.sloppy
    }

    /// Returns N, R, and W, or `None` for a regional quorum, which has no cluster-wide R and W.
    pub fn sizes(&self) -> Option<QuorumSizes> {
        self.pool.regions.is_none().then(|| self.sizes_in_scope())
    }

    /// Returns N, R, and W. For a regional quorum, R and W are per region, while N spans all
    /// regions.
    pub fn sizes_in_scope(&self) -> QuorumSizes {
        QuorumSizes {
            n: self.pool.n,
            r: self.r,
            w: self.w,
        }
    }

    /// Returns N, R, and W if the textbook quorum formulas apply, or `None` otherwise.
    ///
    /// The formulas assume that each operation is coordinated at the requester's location, goes to
    /// all N replicas, and has no side effects such as read repair.
    pub fn classical_sizes(&self) -> Option<QuorumSizes> {
        let is_classical = self.coordinator == ResolvedCoordinator::Local
            && self.reads_to == ReadsTo::All
            && self.writes_to == WritesTo::All
            && self.read_repair == ReadRepair::None
            && !self.pool.sloppy
            && self.anti_entropy.is_none()
            && self.hedge.is_none();
        if !is_classical {
            return None;
        }

        self.sizes()
    }

    /// Returns whether R + W > N, counted cluster-wide. Unless the quorum is sloppy, this
    /// guarantees that read and write quorums overlap.
    fn is_strict(&self) -> bool {
        self.pool.regions.is_none() && self.r + self.w > self.pool.n
    }

    fn read_plan(&self) -> ReadPlan {
        let targets = ReadTargets::Pool {
            pool: self.pool.clone(),
            selection: self.selection(),
            hedge: self.hedge,
            write_quorum: self.w,
        };
        ReadPlan::FirstOf(FirstResponses {
            targets,
            repair: self.read_repair,
        })
    }

    fn selection(&self) -> ReplicaChoice {
        ReplicaChoice {
            reads_to: self.reads_to,
            needed: self.r,
        }
    }

    fn forgets_deletes(&self) -> bool {
        self.anti_entropy
            .as_ref()
            .is_some_and(GossipScheduleSpec::expires_tombstones)
    }

    /// Returns whether write timing has a closed form, which requires single-round-trip reads and
    /// no regions, ring partitioning, or anti-entropy. The caller must check separately that writes
    /// go to all replicas.
    pub(super) fn is_isolable(&self) -> bool {
        self.read_plan().path() == ReadPath::Collected
            && self.pool.regions.is_none()
            && !self.pool.has_ring
            && self.anti_entropy.is_none()
    }
}

/// Availability checks.
impl Quorum {
    /// Returns whether the coordinator already knows that too many replicas are down to reach a
    /// quorum.
    pub(super) fn lacks_replicas(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        // Keep a separate counter, because `available.count()` undercounts when the namespace
        // exceeds `ReplicaSet`'s capacity.
        let mut available = ReplicaSet::EMPTY;
        let mut count = 0;
        let mut count_if_available = |home| {
            let replica = self.pool.home_or_stand_in(home, replica_op, placement);
            let is_down = placement.is_known_down(replica_op.coordinator, replica);

            // Don't double-count a stand-in that covers two home replicas.
            if !is_down && !available.contains(replica) {
                available.insert(replica);
                count += 1;
            }
        };

        if replica_op.kind == ReplicaOpKind::Read {
            self.pool
                .select(self.selection(), replica_op, placement, count_if_available);
            return count < self.pool.quorum_size(self.selection(), replica_op);
        }

        for home in self.pool.homes(replica_op.key, placement).iter() {
            count_if_available(home);
        }
        match &self.pool.regions {
            Some(regions) => !regions.is_write_quorum(available, self.w, replica_op, placement),
            None => count < self.w,
        }
    }
}

/// The write path, including hinted handoff and anti-entropy.
impl Quorum {
    fn write(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        let placement = context.placement;

        if self.writes_to == WritesTo::Random {
            self.pool
                .choose_random_homes(self.w, write, placement, |home| {
                    context.send_to(home, Message::Store);
                });
        } else if let Some(regions) = &self.pool.regions {
            regions.send_write(write, context);
        } else {
            for home in self.pool.homes(write.key, placement).iter() {
                let replica = self.pool.home_or_stand_in(home, write, placement);
                context.send_to(replica, Message::Store);
            }
        }

        if let Some(hints) = &self.hints {
            context.start_timer(Timer::AckTimeout, hints.after);
        }
        if let Some(epidemic) = self.epidemic(write.key, placement) {
            epidemic.keep_spreading(write, context);
        }
    }

    fn receive_write_ack(
        &self,
        replica: ReplicaIx,
        write: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        // Ignore duplicate acks. A replica can receive both the original write and a hint.
        if write.responded.contains(replica) {
            return;
        }
        write.responded.insert(replica);

        let Some(regions) = &self.pool.regions else {
            context.count_acknowledgment(write, self.w);
            return;
        };
        if regions.is_write_quorum(write.responded, self.w, write, context.placement) {
            context.commit_once(write);
        }
    }

    /// Creates a hint for each home replica that didn't ack in time, unless it has been down for
    /// longer than the hint window. Stand-ins hold the hints in a sloppy quorum, and the
    /// coordinator holds them otherwise.
    fn store_hints(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        let Some(hints) = &self.hints else {
            return;
        };

        let placement = context.placement;
        for home in self.pool.homes(write.key, placement).iter() {
            if write.responded.contains(home) || !hints.is_within_window(home, write, placement) {
                continue;
            }

            if self.pool.sloppy {
                // The stand-in may already hold this write on behalf of another home replica.
                let stand_in = self.pool.stand_in(home, placement);
                if !write.responded.contains(stand_in) {
                    context.send_to(stand_in, Message::Store);
                }
                hints.schedule_delivery(Participant::Replica(stand_in), home, context);
            } else {
                hints.schedule_delivery(Participant::Coordinator, home, context);
            }
        }
    }

    /// Tries once to deliver a hint from `holder` to `home`.
    fn hand_off(
        &self,
        holder: Participant,
        home: ReplicaIx,
        write: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        // Drop a hinted delete once its tombstone expires.
        if let Some(schedule) = &self.anti_entropy
            && schedule.tombstone_has_expired(write, context.now)
        {
            return;
        }

        if let Some(hints) = &self.hints {
            hints.hand_off(holder, home, write, context);
        }
    }

    /// Returns the anti-entropy process that spreads writes to `key`, or `None` if anti-entropy is
    /// off.
    fn epidemic(&self, key: KeyId, placement: &Placement) -> Option<Epidemic<'_>> {
        Some(Epidemic {
            spec: self.anti_entropy.as_ref()?,
            homes: self.pool.homes(key, placement),
        })
    }

    pub(super) fn compute_isolated_write(
        &self,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.start();
        for replica in placement.replicas() {
            write.store(replica, round_trip(replica));
        }
        write.commit(self.w);
    }
}

/// Message and timer dispatch.
impl Quorum {
    fn receive_at_replica(
        &self,
        replica: ReplicaIx,
        message: Message,
        replica_op: &ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if message == Message::Relay {
            context.serve(replica, Message::Store, replica_op);
            if let Some(regions) = &self.pool.regions {
                regions.forward_write(replica, context);
            }
        } else {
            context.serve(replica, message, replica_op);
        }
    }

    fn receive_at_coordinator(
        &self,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match message {
            Message::Stored { by } => self.receive_write_ack(by, replica_op, context),
            Message::Timer(Timer::AckTimeout) => self.store_hints(replica_op, context),
            _ => {}
        }
    }
}

impl Protocol for Quorum {
    fn capabilities(&self) -> Capabilities {
        let ReplicaPool {
            n,
            sloppy,
            has_ring,
            ..
        } = self.pool;
        let writes_to_all = self.writes_to == WritesTo::All;
        let reaches_homes = writes_to_all || self.anti_entropy.is_some();

        // A coordinator can merge a write only if it holds a copy of the key.
        let merges = self.coordinator == ResolvedCoordinator::Nearest && writes_to_all && !has_ring;

        Capabilities {
            copies: if has_ring {
                ReplicationScope::Ring(n)
            } else if sloppy {
                ReplicationScope::Sloppy(n)
            } else {
                ReplicationScope::Everywhere
            },
            writer: Writer::Coordinator { merges },
            propagation: Propagation::Direct {
                reaches_all: reaches_homes && !sloppy && !has_ring,
                skips_replicas: !writes_to_all,
            },
            recovery: Recovery::Repair {
                hint_delay: self.hints.map(|hints| hints.after + hints.retry),
                anti_entropy: self.anti_entropy.clone(),
            },
            reads: self.read_plan(),
            reads_are_fresh: self.is_strict() && !sloppy && !self.forgets_deletes(),
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ReplicaOpKind,
        _: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        let (fixed, nearest_replicas) = match self.coordinator {
            ResolvedCoordinator::Nearest => (None, placement.equally_near(from)),
            ResolvedCoordinator::Local => (Some(from), &[][..]),
            ResolvedCoordinator::At(fixed) => (Some(fixed), &[][..]),
        };

        let locations = nearest_replicas
            .iter()
            .map(|&replica| placement.at[replica]);
        locations.chain(fixed).map(Destination::coordinator)
    }

    fn begin(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        self.write(write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match message {
            Message::Timer(Timer::Contact)
            | Message::Spread
            | Message::Revive(_)
            | Message::Pull { .. } => {
                if let Some(epidemic) = self.epidemic(replica_op.key, context.placement) {
                    epidemic.receive(at, message, replica_op, context);
                }
            }
            Message::Timer(Timer::HandOff(home)) => self.hand_off(at, home, replica_op, context),
            _ => match at {
                Participant::Replica(replica) => {
                    self.receive_at_replica(replica, message, replica_op, context);
                }
                Participant::Coordinator => {
                    self.receive_at_coordinator(message, replica_op, context);
                }
            },
        }
    }
}
