//! What the rest of the program can ask about a policy.
//!
//! Every answer is derived from the policy's [`Capabilities`](super::capabilities::Capabilities), so a new policy
//! adds nothing here. Matches have no wildcard arms: a new trait variant must answer each question.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx};

use super::bounds::StalenessBounds;
use super::capabilities::{Election, Leadership, Propagation, Recovery, ReplicationScope, Writer};
use super::effect::Message;
use super::fan_out::{PollTimer, Propagator};
use super::first_responses::{FirstResponses, ReadTargets};
use super::gossip;
use super::gossip_schedule::GossipScheduleSpec;
use super::homes::HomeReplicas;
use super::lags::ReplicaLags;
use super::placement::Placement;
use super::policy::Policy;
use super::quorum::majority;
use super::read_plan::{Coupling, ReadPath, ReadPlan, ReadSteps};
use super::requester::StrongRead;
use crate::hedge_delay::HedgeAfter;

/// Where keys are stored.
impl Policy {
    /// Whether a replica may store a key. There can be fewer copies than replicas.
    #[inline]
    pub fn may_store(&self, replica: ReplicaIx, key: KeyId, placement: &Placement) -> bool {
        match &self.capabilities.copies {
            ReplicationScope::Everywhere | ReplicationScope::Sloppy(_) => true,
            ReplicationScope::Except(excluded) => !excluded.contains(replica),
            ReplicationScope::Ring(count) => {
                HomeReplicas::on_ring(key, *count, placement.count()).contains(replica)
            }
            ReplicationScope::AtHome(homes) => homes.replica_for(key) == replica,
        }
    }

    /// Returns true if a replica stores only some of the keys.
    pub(crate) fn is_sharded(&self, placement: &Placement) -> bool {
        match &self.capabilities.copies {
            ReplicationScope::Everywhere
            | ReplicationScope::Sloppy(_)
            | ReplicationScope::Except(_) => false,
            ReplicationScope::Ring(_) | ReplicationScope::AtHome(_) => {
                self.copies_per_key(placement) < placement.count()
            }
        }
    }

    /// Whether a replica only votes, and stores no key.
    pub fn is_arbiter(&self, replica: ReplicaIx) -> bool {
        self.election()
            .is_some_and(|election| election.arbiters.contains(replica))
    }

    /// In a sloppy quorum, this replica and all later ones only stand in for others.
    pub fn first_stand_in(&self) -> Option<ReplicaIx> {
        match self.capabilities.copies {
            ReplicationScope::Sloppy(homes) => Some(ReplicaIx(homes)),
            ReplicationScope::Everywhere
            | ReplicationScope::Except(_)
            | ReplicationScope::Ring(_)
            | ReplicationScope::AtHome(_) => None,
        }
    }

    /// The number of replicas that may store a key, which is the same for all keys.
    pub fn copies_per_key(&self, placement: &Placement) -> u16 {
        let holders = placement
            .replicas()
            .filter(|&replica| self.may_store(replica, KeyId(0), placement));

        holders.count() as u16
    }
}

/// Who accepts writes.
impl Policy {
    /// Whether one replica orders all writes to a key, and therefore knows its newest version.
    #[inline]
    pub fn orders_writes(&self) -> bool {
        match &self.capabilities.writer {
            Writer::Leader(_) | Writer::Owner => true,
            Writer::AnyReplica { .. } | Writer::Coordinator { .. } => false,
        }
    }

    /// Whether a replica can merge each write into its value and propagate the result.
    #[inline]
    pub fn merges(&self) -> bool {
        match &self.capabilities.writer {
            Writer::AnyReplica { merges } | Writer::Coordinator { merges } => *merges,
            Writer::Leader(_) | Writer::Owner => false,
        }
    }

    /// Whether the coordinator's own replica reads and stores locally, without a message.
    #[inline]
    pub fn coordinator_stores(&self) -> bool {
        match &self.capabilities.writer {
            Writer::Coordinator { .. } => false,
            Writer::Leader(_) | Writer::Owner | Writer::AnyReplica { .. } => true,
        }
    }

    /// Returns true if a request can go to several replicas, and wait for the fastest of them.
    #[inline]
    pub fn may_await_quorum(&self) -> bool {
        !self.coordinator_stores()
            || self
                .election()
                .is_some_and(|election| !election.is_promotion())
    }

    /// Whether the sender retries a write that an overloaded replica has rejected, until the
    /// replica has stored it. Followers always catch up this way. Quorum coordinators and central
    /// stores rely on repair instead.
    #[inline]
    pub fn resends_writes(&self) -> bool {
        self.coordinator_stores()
    }

    /// Returns true if a failover can lose acknowledged writes.
    pub fn failover_loses_writes(&self) -> bool {
        self.election().is_some_and(Election::can_lose_writes)
    }

    /// Returns true if each read exchanges messages with the leader, and fails if it changes.
    pub fn reads_consult_leader(&self) -> bool {
        matches!(
            self.capabilities.reads,
            ReadPlan::Steps(
                ReadSteps::ConfirmLeader | ReadSteps::AppendToLog | ReadSteps::SyncWithLeader
            )
        )
    }

    #[inline]
    fn leadership(&self) -> Option<&Leadership> {
        match &self.capabilities.writer {
            Writer::Leader(leadership) => Some(leadership),
            Writer::Owner | Writer::AnyReplica { .. } | Writer::Coordinator { .. } => None,
        }
    }

    /// The replica that leads until the first failover; `None` if the policy has no leader.
    #[inline]
    pub fn initial_leader(&self) -> Option<ReplicaIx> {
        Some(self.leadership()?.initial)
    }

    /// The current leader; `None` if the policy has none.
    pub fn leader(&self, placement: &Placement) -> Option<ReplicaIx> {
        placement.leader.or(self.initial_leader())
    }

    /// The leader that a location turns to. In a partition, this can be a replaced primary.
    pub(crate) fn leader_for(
        &self,
        location: LocationIx,
        placement: &Placement,
    ) -> Option<ReplicaIx> {
        placement.leader_for(location).or(self.initial_leader())
    }

    /// How a failed leader is replaced; `None` if it never is.
    #[inline]
    pub fn election(&self) -> Option<Election> {
        self.leadership()?.election
    }

    /// Whether an external service promotes a replica if the leader fails.
    #[inline]
    pub fn promotes(&self) -> bool {
        self.election().is_some_and(Election::is_promotion)
    }

    /// How long a partitioned leader keeps accepting writes; `None` if it never stops.
    #[inline]
    pub fn fence_after(&self) -> Option<Duration> {
        self.leadership()?.fence_after
    }

    /// Whether a leader that lost its disk comes back empty instead of copying other replicas.
    #[inline]
    pub fn wipes_backups(&self) -> bool {
        self.leadership().is_some_and(|leader| leader.wipes_backups)
    }

    /// The time from a commit until the leader sends the notice of it.
    #[inline]
    pub fn commit_notice_delay(&self) -> Duration {
        self.leadership()
            .and_then(|leader| leader.commit_notice)
            .unwrap_or_default()
    }

    /// The last message that a replica needs before it can serve a write.
    #[inline]
    pub fn final_message(&self) -> Message {
        match self.leadership().and_then(|leader| leader.commit_notice) {
            Some(_) => Message::Apply,
            None => Message::Store,
        }
    }
}

/// How writes propagate.
impl Policy {
    /// Whether a write eventually goes to all replicas, or to the only one that has its key.
    #[inline]
    pub fn reaches_all(&self) -> bool {
        match &self.capabilities.propagation {
            Propagation::Direct { reaches_all, .. } => *reaches_all,
            Propagation::None
            | Propagation::Lossy(_)
            | Propagation::Followers(_)
            | Propagation::Gossip { .. }
            | Propagation::Opaque => true,
        }
    }

    #[inline]
    fn propagator(&self) -> Option<&Propagator> {
        match &self.capabilities.propagation {
            Propagation::Followers(propagator) => Some(propagator),
            Propagation::None
            | Propagation::Direct { .. }
            | Propagation::Lossy(_)
            | Propagation::Gossip { .. }
            | Propagation::Opaque => None,
        }
    }

    /// Whether writes to different keys wait for one another, because they are delivered or applied
    /// in order.
    #[inline]
    pub fn keeps_message_order(&self) -> bool {
        self.propagator().is_some_and(Propagator::preserves_order)
    }

    /// Whether followers forward writes, so that if one misses a write, those downstream do too.
    #[inline]
    pub fn relays(&self) -> bool {
        self.propagator().is_some_and(Propagator::relays)
    }

    /// The followers to which `relay` forwards the writes of `source`.
    pub fn relay_targets(
        &self,
        relay: ReplicaIx,
        source: ReplicaIx,
        placement: &Placement,
    ) -> Vec<ReplicaIx> {
        self.propagator()
            .into_iter()
            .flat_map(|propagator| propagator.children(source, relay, placement))
            .collect()
    }

    /// Whether writes can wait at their sender even without faults.
    #[inline]
    pub fn delays_writes(&self) -> bool {
        match &self.capabilities.propagation {
            Propagation::None | Propagation::Direct { .. } => false,
            Propagation::Followers(propagator) => {
                propagator.delays_writes() || self.commit_notice_delay() > Duration::ZERO
            }
            Propagation::Lossy(_) | Propagation::Gossip { .. } | Propagation::Opaque => true,
        }
    }

    /// When replicas poll for new writes; `None` if writes are sent to them unasked.
    #[inline]
    pub fn poll_timer(&self) -> Option<PollTimer> {
        self.propagator()?.poll_timer()
    }

    /// The lags of the followers; `None` if the policy has no such settings.
    #[inline]
    pub fn lags(&self) -> Option<&ReplicaLags> {
        Some(&self.propagator()?.lags)
    }

    /// Whether only the policy's author knows its replication lags.
    #[inline]
    pub fn has_opaque_lags(&self) -> bool {
        match &self.capabilities.propagation {
            Propagation::Opaque => true,
            Propagation::None
            | Propagation::Direct { .. }
            | Propagation::Lossy(_)
            | Propagation::Followers(_)
            | Propagation::Gossip { .. } => false,
        }
    }

    /// The time until replicas lag as much as in steady state, without network delays. Random lags
    /// count as at most `max`, so that a heavy tail has a mean.
    #[inline]
    pub fn typical_lag(&self, replica_count: u16, max: Duration) -> Duration {
        match &self.capabilities.propagation {
            Propagation::Followers(propagator) => propagator.typical_lag(max),
            Propagation::Gossip { every } => gossip::typical_lag(*every, replica_count),
            Propagation::None
            | Propagation::Direct { .. }
            | Propagation::Lossy(_)
            | Propagation::Opaque => Duration::ZERO,
        }
    }

    /// The longest time from a commit until all replicas have the write, without faults and network
    /// delays; [`Duration::MAX`] if none is known.
    #[inline]
    pub fn max_lag(&self) -> Duration {
        match &self.capabilities.propagation {
            Propagation::None => Duration::ZERO,
            Propagation::Followers(propagator) => propagator.longest_lag(&Dist::max),
            Propagation::Direct { .. }
            | Propagation::Lossy(_)
            | Propagation::Gossip { .. }
            | Propagation::Opaque => Duration::MAX,
        }
    }

    /// As [`Policy::longest_lag`], but about one of this many `writes` may take longer.
    #[inline]
    pub fn tail_lag(&self, writes: f64) -> Duration {
        match &self.capabilities.propagation {
            Propagation::None
            | Propagation::Direct {
                reaches_all: true,
                skips_replicas: false,
            } => Duration::ZERO,
            Propagation::Lossy(repair) => repair.rare_lag(writes),
            Propagation::Followers(propagator) => {
                propagator.longest_lag(&|lag| lag.tail_bound(writes))
            }
            Propagation::Direct { .. } | Propagation::Gossip { .. } | Propagation::Opaque => {
                Duration::MAX
            }
        }
    }
}

/// How replicas recover missed writes.
impl Policy {
    /// The time after which a replica has nearly all writes that it has missed without a fault;
    /// [`Duration::MAX`] if only reads and further writes repair them.
    pub fn time_to_repair(&self) -> Duration {
        const MISSED_WRITES: f64 = 1_000.0;
        /// Each round of anti-entropy repairs about half of what is left, or more.
        const ROUNDS: u64 = 10;

        match &self.capabilities.propagation {
            Propagation::Lossy(repair) => repair.time_to_repair(MISSED_WRITES),
            Propagation::Direct {
                skips_replicas: true,
                ..
            } => self.anti_entropy().map_or(Duration::MAX, |contacts| {
                Duration::from_nanos(contacts.every.as_nanos().saturating_mul(ROUNDS))
            }),
            Propagation::None
            | Propagation::Direct { .. }
            | Propagation::Followers(_)
            | Propagation::Gossip { .. }
            | Propagation::Opaque => Duration::ZERO,
        }
    }

    /// Whether a replica that was down receives its missed writes when it returns.
    #[inline]
    pub fn resends_missed(&self) -> bool {
        match &self.capabilities.recovery {
            Recovery::CatchUp => true,
            Recovery::Repair { .. } => false,
        }
    }

    /// Whether reads can stay stale after a fault, because replicas never receive the writes that
    /// they have missed.
    #[inline]
    pub fn stays_stale_after_faults(&self) -> bool {
        let recovers = match &self.capabilities.recovery {
            Recovery::CatchUp => true,
            Recovery::Repair {
                hint_delay,
                anti_entropy,
            } => hint_delay.is_some() || anti_entropy.is_some(),
        };

        // A strict quorum needs no repair: each read finds the write at another replica.
        !recovers && !self.has_read_repair() && !self.reads_are_fresh()
    }

    /// Whether a replica can lack a write for as long as nobody reads or writes its key, so that
    /// its state depends on more than the last writes.
    pub(crate) fn repairs_lazily(&self, has_faults: bool) -> bool {
        let always = match &self.capabilities.propagation {
            Propagation::Direct { skips_replicas, .. } => *skips_replicas,
            Propagation::Lossy(repair) => repair.relies_on_read_repair(),
            Propagation::None
            | Propagation::Followers(_)
            | Propagation::Gossip { .. }
            | Propagation::Opaque => false,
        };
        let after_faults = match &self.capabilities.recovery {
            Recovery::CatchUp => false,
            Recovery::Repair { hint_delay, .. } => hint_delay.is_none() && self.has_read_repair(),
        };

        always || (has_faults && after_faults)
    }

    /// Whether replicas can forget a delete, and take an older value back.
    #[inline]
    pub fn forgets_deletes(&self) -> bool {
        self.anti_entropy()
            .is_some_and(GossipScheduleSpec::expires_tombstones)
    }

    /// Whether replicas compare their data periodically, as in gossip.
    #[inline]
    pub fn has_anti_entropy(&self) -> bool {
        self.anti_entropy().is_some()
    }

    fn anti_entropy(&self) -> Option<&GossipScheduleSpec> {
        match &self.capabilities.recovery {
            Recovery::CatchUp => None,
            Recovery::Repair { anti_entropy, .. } => anti_entropy.as_ref(),
        }
    }

    /// The longest time after its return until a replica gets its hints; zero without hints.
    #[inline]
    pub fn max_hint_delay(&self) -> Duration {
        match &self.capabilities.recovery {
            Recovery::CatchUp => Duration::ZERO,
            Recovery::Repair { hint_delay, .. } => hint_delay.unwrap_or(Duration::ZERO),
        }
    }

    #[inline]
    fn has_read_repair(&self) -> bool {
        self.coupling() == Some(Coupling::Repairs)
    }
}

/// How reads are served.
impl Policy {
    /// Which steps a read takes. The direct execution computes simple reads without events.
    #[inline]
    pub fn read_path(&self) -> ReadPath {
        self.capabilities.reads.path()
    }

    /// Whether a read sees every write that committed before it began, as long as nothing fails.
    #[inline]
    pub fn reads_are_fresh(&self) -> bool {
        self.capabilities.reads_are_fresh
    }

    /// Whether a [`StrongRead::Quorum`] sees every write that committed before it began.
    pub fn majority_reads_are_fresh(&self) -> bool {
        match &self.capabilities.reads {
            ReadPlan::FirstOf(FirstResponses {
                targets:
                    ReadTargets::Pool {
                        pool, write_quorum, ..
                    },
                ..
            }) => !pool.sloppy && majority(pool.n) + write_quorum > pool.n,
            ReadPlan::FirstOf(_) | ReadPlan::Local | ReadPlan::Steps(_) => false,
        }
    }

    /// Whether it can serve such a read.
    pub fn supports(&self, read: StrongRead) -> bool {
        match read {
            StrongRead::Primary => self.orders_writes() && self.read_lookback().is_none(),
            StrongRead::Quorum => match &self.capabilities.reads {
                ReadPlan::FirstOf(plan) => matches!(plan.targets, ReadTargets::Pool { .. }),
                ReadPlan::Local | ReadPlan::Steps(_) => false,
            },
        }
    }

    /// Why reads and writes must be simulated together in time order; `None` if they need not be.
    #[inline]
    pub fn coupling(&self) -> Option<Coupling> {
        self.capabilities.reads.coupling()
    }

    /// Whether reads refer to positions in the leader's [`Log`](super::Log).
    #[inline]
    pub fn uses_log(&self) -> bool {
        self.capabilities
            .reads
            .steps()
            .is_some_and(|steps| match steps {
                ReadSteps::ConfirmLeader | ReadSteps::AppendToLog => false,
                ReadSteps::CheckBounds(_) | ReadSteps::SyncWithLeader | ReadSteps::LookBack(_) => {
                    true
                }
            })
    }

    /// When a coordinator asks a further replica for a slow read; `None` if it never does.
    #[inline]
    pub fn hedge(&self) -> Option<HedgeAfter> {
        match &self.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.hedge(),
            ReadPlan::Local | ReadPlan::Steps(_) => None,
        }
    }

    /// Returns how many responses a quorum read waits for, or `None` for other reads.
    pub(crate) fn read_quorum(&self) -> Option<u16> {
        match &self.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.quorum(),
            ReadPlan::Local | ReadPlan::Steps(_) => None,
        }
    }

    /// Whether the latencies of earlier reads determine when a coordinator hedges a read.
    #[inline]
    pub fn hedges_by_quantile(&self) -> bool {
        matches!(self.hedge(), Some(HedgeAfter::Quantile(_)))
    }

    /// How old the state is that reads return, if they read the past.
    #[inline]
    pub fn read_lookback(&self) -> Option<Duration> {
        match self.capabilities.reads.steps()? {
            ReadSteps::LookBack(age) => Some(age),
            ReadSteps::CheckBounds(_)
            | ReadSteps::ConfirmLeader
            | ReadSteps::AppendToLog
            | ReadSteps::SyncWithLeader => None,
        }
    }

    /// Whether a follower answers a read after it has applied all that the leader had committed.
    pub(crate) fn reads_sync_with_leader(&self) -> bool {
        self.capabilities.reads.steps() == Some(ReadSteps::SyncWithLeader)
    }

    /// How far followers that answer reads may be behind, if that is limited.
    pub(crate) fn bounds(&self) -> Option<StalenessBounds> {
        match self.capabilities.reads.steps()? {
            ReadSteps::CheckBounds(bounds) => Some(bounds),
            ReadSteps::ConfirmLeader
            | ReadSteps::AppendToLog
            | ReadSteps::SyncWithLeader
            | ReadSteps::LookBack(_) => None,
        }
    }

    /// The age beyond which no read misses a write in the log, if staleness bounds promise one.
    #[inline]
    pub fn max_age(&self) -> Option<Duration> {
        self.bounds()?.age
    }
}
