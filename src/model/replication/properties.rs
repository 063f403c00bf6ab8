//! Capability queries, which let callers reason about a policy without matching on its kind.
//!
//! Every result derives from [`Capabilities`](super::capabilities::Capabilities), so adding a
//! policy requires no changes here. The matches avoid wildcard arms so that the compiler flags each
//! one when a capability gains a variant.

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

/// Key placement.
impl Policy {
    /// Returns true if `replica` may store `key`. Some policies keep each key on only a subset of
    /// replicas.
    #[inline]
    pub fn may_store(&self, replica: ReplicaIx, key: KeyId, placement: &Placement) -> bool {
        match &self.capabilities.copies {
            ReplicationScope::Everywhere | ReplicationScope::Sloppy(_) => true,
            ReplicationScope::Except(excluded) => !excluded.contains(replica),
            ReplicationScope::Ring(count) => {
                HomeReplicas::on_ring(key, *count, placement).contains(replica)
            }
            ReplicationScope::AtHome(homes) => homes.replica_for(key) == replica,
        }
    }

    /// Returns true if keys are sharded, so that each replica stores only a subset.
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

    /// Returns true if `replica` votes in elections but stores no data.
    pub fn is_arbiter(&self, replica: ReplicaIx) -> bool {
        self.election()
            .is_some_and(|election| election.arbiters.contains(replica))
    }

    /// Returns true if `replica` votes and keeps the log, but no copy of the data to serve.
    pub fn is_witness(&self, replica: ReplicaIx) -> bool {
        let election = self.election().filter(|election| !election.is_promotion());
        election.is_some_and(|election| {
            election.voters.contains(replica)
                && !election
                    .electable
                    .union(election.arbiters)
                    .contains(replica)
        })
    }

    /// Returns the number of replicas that vote in elections, or `None` if there are no elections.
    pub fn voter_count(&self) -> Option<u16> {
        let election = self.election().filter(|election| !election.is_promotion());
        Some(election?.voters.count())
    }

    /// Returns the first stand-in replica, or `None` unless the policy is a sloppy quorum. All
    /// later replicas are stand-ins too.
    pub fn first_stand_in(&self) -> Option<ReplicaIx> {
        match self.capabilities.copies {
            ReplicationScope::Sloppy(homes) => Some(ReplicaIx(homes)),
            ReplicationScope::Everywhere
            | ReplicationScope::Except(_)
            | ReplicationScope::Ring(_)
            | ReplicationScope::AtHome(_) => None,
        }
    }

    /// Returns how many replicas may store a key. The count is the same for every key.
    pub fn copies_per_key(&self, placement: &Placement) -> u16 {
        let holders = placement
            .replicas()
            .filter(|&replica| self.may_store(replica, KeyId(0), placement));

        holders.count() as u16
    }
}

/// Write coordination and leadership.
impl Policy {
    /// Returns true if a single replica serializes all writes to a key, and so knows the latest
    /// version.
    #[inline]
    pub fn orders_writes(&self) -> bool {
        match &self.capabilities.writer {
            Writer::Leader(_) | Writer::Owner => true,
            Writer::AnyReplica { .. } | Writer::Coordinator { .. } => false,
        }
    }

    /// Returns true if a replica can merge each write into its local value and replicate the
    /// result.
    #[inline]
    pub fn merges(&self) -> bool {
        match &self.capabilities.writer {
            Writer::AnyReplica { merges } | Writer::Coordinator { merges } => *merges,
            Writer::Leader(_) | Writer::Owner => false,
        }
    }

    /// Returns true if the coordinator accesses its own replica directly, without sending a
    /// message.
    #[inline]
    pub fn coordinator_stores(&self) -> bool {
        match &self.capabilities.writer {
            Writer::Coordinator { .. } => false,
            Writer::Leader(_) | Writer::Owner | Writer::AnyReplica { .. } => true,
        }
    }

    /// Returns true if the policy is quorum-based: a coordinator collects responses from replicas,
    /// or voters elect the leader. Returns false for primary-backup in every mode.
    #[inline]
    pub fn may_await_quorum(&self) -> bool {
        !self.coordinator_stores()
            || self
                .election()
                .is_some_and(|election| !election.is_promotion())
    }

    /// Returns true if a write rejected by an overloaded replica is retried until it succeeds.
    ///
    /// Followers always catch up through retries. Quorum coordinators and central stores rely on
    /// repair instead.
    #[inline]
    pub fn resends_writes(&self) -> bool {
        self.coordinator_stores()
    }

    /// Returns true if a failover can lose acknowledged writes.
    pub fn failover_loses_writes(&self) -> bool {
        self.election().is_some_and(Election::can_lose_writes)
    }

    /// Returns true if every read depends on messages to or from the leader, so that a leader
    /// change fails in-flight reads.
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

    /// Returns the leader before any failover, or `None` for a leaderless policy.
    #[inline]
    pub fn initial_leader(&self) -> Option<ReplicaIx> {
        Some(self.leadership()?.initial)
    }

    /// Returns the replicas that each start as the leader of some keys. Empty if one replica leads
    /// them all, or none does.
    pub fn balanced_leaders(&self) -> Vec<ReplicaIx> {
        let leadership = self.leadership().into_iter();
        leadership
            .flat_map(|leadership| leadership.balanced.iter())
            .collect()
    }

    /// Returns the current leader, or `None` for a leaderless policy.
    pub fn leader(&self, placement: &Placement) -> Option<ReplicaIx> {
        placement.leader.or(self.initial_leader())
    }

    /// Returns the leader as seen from `location`. During a partition, it may be a deposed primary.
    pub(crate) fn leader_for(
        &self,
        location: LocationIx,
        placement: &Placement,
    ) -> Option<ReplicaIx> {
        placement.leader_for(location).or(self.initial_leader())
    }

    /// Returns the failover settings, or `None` if the policy never replaces a failed leader.
    #[inline]
    pub fn election(&self) -> Option<Election> {
        self.leadership()?.election
    }

    /// Returns true if failover relies on an external service to promote a replica.
    #[inline]
    pub fn promotes(&self) -> bool {
        self.election().is_some_and(Election::is_promotion)
    }

    /// Returns how long an isolated leader keeps accepting writes, or `None` without fencing.
    #[inline]
    pub fn fence_after(&self) -> Option<Duration> {
        self.leadership()?.fence_after
    }

    /// Returns how long writes wait for a backup that is down, or `None` if they never stop.
    pub fn drop_backup_after(&self) -> Option<Duration> {
        self.leadership()?.drop_backup_after
    }

    /// Returns how many replicas can crash, even with their disks, without losing an acknowledged
    /// write. Returns 0 for leaderless policies, whose durability isn't derived.
    pub fn tolerated_crashes(&self) -> u16 {
        self.leadership()
            .map_or(0, |leader| leader.tolerated_crashes)
    }

    /// Returns true if a leader that loses its disk restarts empty instead of restoring from other
    /// replicas.
    #[inline]
    pub fn wipes_backups(&self) -> bool {
        self.leadership().is_some_and(|leader| leader.wipes_backups)
    }

    /// Returns how long the leader waits after a commit before notifying its followers.
    #[inline]
    pub fn commit_notice_delay(&self) -> Duration {
        self.leadership()
            .and_then(|leader| leader.commit_notice)
            .unwrap_or_default()
    }

    /// Returns the last message that a replica must receive before a write becomes visible there.
    #[inline]
    pub fn final_message(&self) -> Message {
        match self.leadership().and_then(|leader| leader.commit_notice) {
            Some(_) => Message::Apply,
            None => Message::Store,
        }
    }
}

/// Write propagation.
impl Policy {
    /// Returns true if every write is eventually sent to all data-bearing replicas, or to the key's
    /// sole owner. Always true for custom policies, by assumption.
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

    /// Returns true if writes are delivered or applied in order, which causes head-of-line blocking
    /// across keys.
    #[inline]
    pub fn keeps_message_order(&self) -> bool {
        self.propagator().is_some_and(Propagator::preserves_order)
    }

    /// Returns true if followers relay writes, so that a write missed by one follower is also
    /// missed downstream.
    #[inline]
    pub fn relays(&self) -> bool {
        self.propagator().is_some_and(Propagator::relays)
    }

    /// Returns the replica order that determines the shape of the fan-out tree, or an empty slice if
    /// followers don't relay writes.
    pub fn tree_order<'p>(&self, placement: &'p Placement) -> &'p [ReplicaIx] {
        match self.leader(placement) {
            Some(root) if self.relays() => &placement.nearest[placement.at[root]],
            _ => &[],
        }
    }

    /// Returns `relay`'s children in the fan-out tree rooted at `source`.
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

    /// Returns true if a write may lag by more than network latency, even when there are no faults.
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

    /// Returns the replicas' polling schedule, or `None` if replication is push-based.
    #[inline]
    pub fn poll_timer(&self) -> Option<PollTimer> {
        self.propagator()?.poll_timer()
    }

    /// Returns how often replicas poll or gossip, or zero if they do neither.
    #[inline]
    pub fn sync_interval(&self) -> Duration {
        match &self.capabilities.propagation {
            Propagation::Followers(propagator) => propagator.poll_interval(),
            Propagation::Gossip { every } => *every,
            Propagation::None
            | Propagation::Direct { .. }
            | Propagation::Lossy(_)
            | Propagation::Opaque => Duration::ZERO,
        }
    }

    /// Returns the follower lag settings, or `None` if the policy doesn't support them.
    #[inline]
    pub fn lags(&self) -> Option<&ReplicaLags> {
        Some(&self.propagator()?.lags)
    }

    /// Returns true if replication lag is internal to a custom policy, so the simulator can't
    /// predict it.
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

    /// Estimates how long replication lag takes to reach steady state, excluding network latency.
    /// Random lags are capped at `max` so that heavy-tailed distributions have a finite mean.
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

    /// Returns an upper bound on the time from commit until every replica has the write, ignoring
    /// faults and network latency. Returns [`Duration::MAX`] if no bound is known.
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

    /// Estimates tail replication lag, ignoring faults and network latency. At most about one write
    /// in `writes` lags longer. Returns [`Duration::MAX`] if no bound is known.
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

/// Recovery of missed writes.
impl Policy {
    /// Estimates how long a replica takes to recover nearly all the writes it misses in fault-free
    /// operation. Returns [`Duration::MAX`] if repair depends on later reads or writes.
    pub fn time_to_repair(&self) -> Duration {
        const MISSED_WRITES: f64 = 1_000.0;
        /// Each anti-entropy round repairs at least roughly half the missing writes, so 10 rounds
        /// leave about 1 in 1,000.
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

    /// Returns true if a recovering replica catches up on the writes it missed while down.
    #[inline]
    pub fn resends_missed(&self) -> bool {
        match &self.capabilities.recovery {
            Recovery::CatchUp => true,
            Recovery::Repair { .. } => false,
        }
    }

    /// Returns true if reads can stay stale after a fault because nothing repairs the missed
    /// writes.
    #[inline]
    pub fn stays_stale_after_faults(&self) -> bool {
        let recovers = match &self.capabilities.recovery {
            Recovery::CatchUp => true,
            Recovery::Repair {
                hint_delay,
                anti_entropy,
            } => hint_delay.is_some() || anti_entropy.is_some(),
        };

        // Strict quorums don't need repair, because every read quorum overlaps the write quorum.
        !recovers && !self.has_read_repair() && !self.reads_are_fresh()
    }

    /// Returns true if a missed write can go unrepaired until its key is next read or written. In
    /// that case, a replica's state can depend on arbitrarily old writes.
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

    /// Returns true if replicas can drop a tombstone and resurrect the deleted value.
    #[inline]
    pub fn forgets_deletes(&self) -> bool {
        self.anti_entropy()
            .is_some_and(GossipScheduleSpec::expires_tombstones)
    }

    /// Returns true if replicas periodically reconcile their data, as in gossip.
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

    /// Returns the maximum time a recovered replica waits for its hints, or zero without hinted
    /// handoff.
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

/// Read handling.
impl Policy {
    /// Classifies how reads are served. Partitioned execution uses this to compute simple reads
    /// without scheduling events.
    #[inline]
    pub fn read_path(&self) -> ReadPath {
        self.capabilities.reads.path()
    }

    /// Returns true if, barring faults, a read sees every write that committed before the read
    /// started.
    #[inline]
    pub fn reads_are_fresh(&self) -> bool {
        self.capabilities.reads_are_fresh
    }

    /// Returns true if a [`StrongRead::Quorum`] read sees every write that committed before the
    /// read started.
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

    /// Returns true if the policy supports this kind of strong read.
    pub fn supports(&self, read: StrongRead) -> bool {
        match read {
            StrongRead::Primary => self.orders_writes() && self.read_lookback().is_none(),
            StrongRead::Quorum => match &self.capabilities.reads {
                ReadPlan::FirstOf(plan) => matches!(plan.targets, ReadTargets::Pool { .. }),
                ReadPlan::Local | ReadPlan::Steps(_) => false,
            },
        }
    }

    /// Returns the reason that reads and writes must be simulated together in time order, or `None`
    /// if they can run separately.
    #[inline]
    pub fn coupling(&self) -> Option<Coupling> {
        self.capabilities.reads.coupling()
    }

    /// Returns true if reads depend on positions in the leader's [`Log`](super::Log).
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

    /// Returns when the coordinator hedges a slow read by querying another replica, or `None` if
    /// hedging is off.
    #[inline]
    pub fn hedge(&self) -> Option<HedgeAfter> {
        match &self.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.hedge(),
            ReadPlan::Local | ReadPlan::Steps(_) => None,
        }
    }

    /// Returns how many responses a quorum read waits for, or `None` if the policy doesn't use
    /// quorum reads.
    pub fn read_quorum(&self) -> Option<u16> {
        match &self.capabilities.reads {
            ReadPlan::FirstOf(plan) => plan.quorum(),
            ReadPlan::Local | ReadPlan::Steps(_) => None,
        }
    }

    /// Returns true if the hedge delay adapts to a quantile of earlier read latencies.
    #[inline]
    pub fn hedges_by_quantile(&self) -> bool {
        matches!(self.hedge(), Some(HedgeAfter::Quantile(_)))
    }

    /// Returns how far back in time a historical read looks, or `None` if the policy doesn't use
    /// historical reads.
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

    /// Returns true if a follower catches up to the leader's commit index before serving a read.
    pub fn reads_sync_with_leader(&self) -> bool {
        self.capabilities.reads.steps() == Some(ReadSteps::SyncWithLeader)
    }

    /// Returns the staleness bounds for follower reads, if any.
    pub fn bounds(&self) -> Option<StalenessBounds> {
        match self.capabilities.reads.steps()? {
            ReadSteps::CheckBounds(bounds) => Some(bounds),
            ReadSteps::ConfirmLeader
            | ReadSteps::AppendToLog
            | ReadSteps::SyncWithLeader
            | ReadSteps::LookBack(_) => None,
        }
    }

    /// Returns the time-based staleness bound, if any. A follower must have applied every logged
    /// write older than this before it serves a read.
    #[inline]
    pub fn max_age(&self) -> Option<Duration> {
        self.bounds()?.age
    }
}
