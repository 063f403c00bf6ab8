//! Models leader-based consensus, as in Raft (Ongaro and Ousterhout, USENIX ATC 2014) or
//! Multi-Paxos.
//!
//! The leader replicates writes to its followers in log order. By default, it commits each write
//! once a majority of voters has logged it. The leader counts itself, so with five voters it needs
//! two follower acks. It then applies the write and sends the followers a commit notice.
//!
//! After a failover, the new leader has every majority-acknowledged write. Other writes are lost,
//! and their clients time out. (Real Raft might still commit such a write, but the client can't
//! tell the difference.)

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use itertools::Itertools;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, defaults};

use super::bounds::StalenessBounds;
use super::capabilities::{
    Capabilities, Election, Leadership, Propagation, Recovery, ReplicationScope, Writer,
};
use super::config::{ConfigError, FindLocation, replicas_named};
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant, Timer};
use super::fan_out::Propagator;
use super::lags::{LagParameters, ReplicaLagSpec, ReplicaLags};
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::{ReadPlan, ReadSteps};
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::replica_set::ReplicaSet;
use super::requester::Destination;

/// Leader-based log replication with majority consensus, as in Raft.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConsensusSpec {
    /// Location of the initial leader; by default the first replica that isn't a witness, arbiter,
    /// or learner.
    pub(crate) leader: Option<String>,
    /// Whether the replicas in the leader's location each lead an equal part of the keys, as in
    /// CockroachDB; default false. When one fails, the others share its keys.
    #[serde(default)]
    pub(crate) balance_leaders: bool,
    /// How reads are served; default `lease`.
    #[serde(default)]
    pub reads: ConsensusRead,
    /// Write concern: how many voters must have a write before it's acknowledged; default
    /// `"majority"`. With fewer, as with `w: 1` in MongoDB, an election can lose acknowledged
    /// writes. That requires `uncommitted_reads`.
    pub(crate) w: Option<WriteConcern>,
    /// Locations of witness replicas, as in Spanner. Witnesses vote, store the log, and acknowledge
    /// writes, but never serve reads or become leader.
    #[serde(default)]
    pub(crate) witnesses: Vec<String>,
    /// Locations of arbiters, as in MongoDB. Arbiters vote in elections but store no data, so a
    /// write's majority must come from data-bearing voters. If those are too few for a majority,
    /// all of them must acknowledge the write.
    #[serde(default)]
    pub(crate) arbiters: Vec<String>,
    /// Locations of non-voting replicas. Learners receive the log, but writes don't wait for them.
    #[serde(default)]
    pub(crate) learners: Vec<String>,
    /// Number of locations that vote, as in CockroachDB; default all. The leader's location and those
    /// nearest to it vote, and the replicas elsewhere are learners. More locations vote if losing one
    /// would otherwise lose the majority.
    pub(crate) voting_locations: Option<NonZeroU16>,
    /// How far closed timestamps trail the present, as in CockroachDB; default 0s. Followers serve only
    /// closed timestamps, so a `past` read of a more recent one goes to the leader.
    #[serde(default)]
    pub(crate) closed_timestamp_lag: Duration,
    /// Election timeout; default 1s. A replica starts an election after one to two timeouts without
    /// hearing from the leader.
    #[serde(default = "defaults::seconds::<1>")]
    pub(crate) election_timeout: Duration,
    /// How long the initial leader's location must stay healthy before it reclaims leadership;
    /// default never. The handoff delays requests briefly but doesn't fail them.
    pub(crate) failback: Option<Duration>,
    /// How long the leader can serve reads locally after it last heard from a majority. Defaults to
    /// `election_timeout` and can't exceed it, so two leaders never serve reads at once. The lease
    /// only matters when a fault isolates the leader.
    pub(crate) lease: Option<Duration>,
    /// Delay before the leader notifies followers of a commit; default 0s. If commit notices
    /// piggyback on heartbeats, set this to the heartbeat interval.
    #[serde(default)]
    pub(crate) commit_notice: Duration,
    /// Minimum time from a write's arrival at the leader to its commit, as in Spanner and
    /// CockroachDB's GLOBAL tables; default 0s. Replication runs during the wait. With
    /// `uncommitted_reads`, a read also waits for a write to its key that is older than
    /// `bounds.age`.
    #[serde(default)]
    pub(crate) commit_wait: Duration,
    /// Replication lag, added to the network delay when a write or commit notice travels to a
    /// follower; default none. The lag distribution doesn't depend on the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Time between a follower receiving a write and being able to serve it; default none. Replay
    /// lag doesn't delay the follower's acknowledgment.
    pub(crate) replay_lag: Option<Dist<Duration>>,
    /// Lag overrides for individual replicas, by location: `per_replica.SYD.lag = "2s"`.
    #[serde(default)]
    pub per_replica: BTreeMap<String, ReplicaLagSpec>,
    /// Whether members expose writes before knowing they have committed, like MongoDB's "local"
    /// read concern; default false. Requires `reads = "local"`, `"secondary"`, or `"lease"`, and
    /// makes lease reads non-linearizable. After an election, members roll back any writes the new
    /// leader doesn't have.
    #[serde(default)]
    pub(crate) uncommitted_reads: bool,
    /// Staleness limits for follower reads; requires `reads = "local"` or `"secondary"`. Default
    /// unlimited.
    pub bounds: Option<StalenessBounds>,
}

/// The number of voters that must acknowledge a write.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a number or \"majority\"")]
#[schemars(inline)]
pub(crate) enum WriteConcern {
    /// A fixed number of voters, including the leader.
    Count(u16),
    /// More than half of the voters.
    Named(Majority),
}

#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub(crate) enum Majority {
    Majority,
}

/// How reads are served.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ConsensusRead {
    /// The leader serves reads locally while it holds a valid lease. Linearizable.
    #[default]
    Lease,
    /// The leader serves reads after a majority confirms its leadership, as in etcd. The member
    /// that receives a read requests the confirmation. Each member keeps at most one request in
    /// flight and batches new reads into the next one. Linearizable.
    ReadIndex,
    /// The leader appends each read to the log and serves it once a majority has the entry.
    /// Linearizable.
    Log,
    /// The nearest replica fetches the leader's commit index (Raft's read index) and serves the
    /// read once it has applied the log that far. The leader must hold a valid lease. Linearizable.
    Follower,
    /// The nearest replica serves reads from its applied state, which can be stale.
    Local,
    /// Works like `local`, but avoids the leader unless no follower is available, as with MongoDB's
    /// `secondaryPreferred`.
    Secondary,
    /// The nearest replica serves the committed state as of this long ago (a closed-timestamp
    /// read). The read blocks until the replica's log reaches that timestamp.
    Past(Duration),
}

impl ConsensusSpec {
    /// Checks that the election timeout is nonzero and that the lease expires before a new leader
    /// can be elected.
    fn check_timeouts(&self) -> Result<(), ConfigError> {
        let timeout = self.election_timeout;

        if let Some(lease) = self.lease
            && lease > timeout
        {
            let problem = format!(
                "the lease of {lease} is longer than the election timeout of {timeout}, so two \
                 leaders could be active; set `lease` to at most {timeout}"
            );
            return Err(ConfigError::new("lease", problem));
        }

        if timeout == Duration::ZERO {
            let problem = "`election_timeout` must be longer than 0s";
            return Err(ConfigError::new("election_timeout", problem));
        }

        Ok(())
    }

    fn check_uncommitted_reads(&self) -> Result<(), ConfigError> {
        let serves_locally = matches!(
            self.reads,
            ConsensusRead::Local | ConsensusRead::Secondary | ConsensusRead::Lease
        );
        if self.uncommitted_reads && !serves_locally {
            let problem = "`uncommitted_reads` needs `reads = \"local\"` or `reads = \"lease\"`";
            return Err(ConfigError::new("uncommitted_reads", problem));
        }

        Ok(())
    }

    fn check_bounds(&self) -> Result<(), ConfigError> {
        let Some(bounds) = self.bounds else {
            return Ok(());
        };

        if !matches!(self.reads, ConsensusRead::Local | ConsensusRead::Secondary) {
            let problem = "`bounds` needs `reads = \"local\"`";
            return Err(ConfigError::new("bounds", problem));
        }

        bounds.check("reads = \"lease\"")
    }
}

impl ConsensusRead {
    /// Returns true if reads go to the leader rather than the nearest replica.
    fn is_at_leader(self) -> bool {
        match self {
            ConsensusRead::Lease | ConsensusRead::ReadIndex | ConsensusRead::Log => true,
            ConsensusRead::Follower
            | ConsensusRead::Local
            | ConsensusRead::Secondary
            | ConsensusRead::Past(_) => false,
        }
    }

    /// Returns the delivery mode for leadership confirmation messages. Log reads need in-order
    /// delivery so that they can't overtake earlier writes.
    fn confirmation_delivery(self) -> Delivery {
        if self == ConsensusRead::Log {
            Delivery::InOrder
        } else {
            Delivery::Independent
        }
    }
}

/// The role assignments within a consensus group.
#[derive(Clone, Copy, Debug)]
struct Roles {
    initial_leader: ReplicaIx,
    /// The replicas that each start as the leader of some keys. Includes `initial_leader`.
    initial_leaders: ReplicaSet,
    /// Data-bearing voters, which acknowledge writes. Excludes learners and arbiters.
    voters: ReplicaSet,
    /// Voters that never serve reads or become leader.
    witnesses: ReplicaSet,
    /// Members that vote in elections but store no data.
    arbiters: ReplicaSet,
}

impl Roles {
    /// Resolves the names in `spec` to replicas, and rejects any replica with more than one role.
    fn new(
        spec: &ConsensusSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Roles, ConfigError> {
        let count = placement.count();
        if count > ReplicaSet::CAPACITY {
            let problem = format!(
                "the namespace has {count} replicas; `consensus` supports at most {}",
                ReplicaSet::CAPACITY
            );
            return Err(ConfigError::new("leader", problem));
        }

        let mut assigned_replicas = ReplicaSet::EMPTY;
        let mut assign = |field, names| {
            assign_role(
                field,
                names,
                &mut assigned_replicas,
                placement,
                find_location,
            )
        };
        let witnesses = assign("witnesses", &spec.witnesses)?;
        let learners = assign("learners", &spec.learners)?;
        let arbiters = assign("arbiters", &spec.arbiters)?;

        let can_lead = |replica| !assigned_replicas.contains(replica);
        let (leader, location) = if let Some(name) = &spec.leader {
            let named = resolve_name("leader", name, placement, find_location)?;
            let leader = named[0];
            if !can_lead(leader) {
                let problem = format!(
                    "the leader `{name}` cannot be a witness, a learner or an arbiter; \
                     remove it from that list"
                );
                return Err(ConfigError::new("leader", problem));
            }
            (leader, named)
        } else {
            let first = placement.replicas().find(|&replica| can_lead(replica));
            let leader = first.ok_or_else(|| {
                ConfigError::for_policy(
                    "no replica can lead: all are witnesses, learners or arbiters",
                )
            })?;
            (
                leader,
                placement
                    .replicas_at(placement.enclosing_location(leader))
                    .collect(),
            )
        };
        let leads =
            |&replica: &ReplicaIx| replica == leader || (spec.balance_leaders && can_lead(replica));

        let all: ReplicaSet = placement.replicas().collect();
        let mut voters = all.difference(learners).difference(arbiters);
        if let Some(count) = spec.voting_locations {
            voters = nearest_voters(voters, leader, count, placement);
        }
        Ok(Roles {
            initial_leader: leader,
            initial_leaders: location.into_iter().filter(leads).collect(),
            voters,
            witnesses,
            arbiters,
        })
    }
}

/// Keeps the `voters` in the `count` locations nearest to the leader, starting with its own, and in as
/// many more as it takes to survive the loss of any one location.
fn nearest_voters(
    voters: ReplicaSet,
    leader: ReplicaIx,
    count: NonZeroU16,
    placement: &Placement,
) -> ReplicaSet {
    let by_distance = placement.nearest[placement.at[leader]].iter().copied();
    let locations = std::iter::once(leader)
        .chain(by_distance.filter(|&replica| voters.contains(replica)))
        .map(|replica| placement.enclosing_location(replica))
        .unique();

    let mut kept = ReplicaSet::EMPTY;
    let mut largest = 0;
    for (position, location) in locations.enumerate() {
        if position >= count.get().into() && 2 * largest < kept.count() {
            break;
        }

        let is_local = |&replica: &ReplicaIx| placement.enclosing_location(replica) == location;
        let local: ReplicaSet = voters.iter().filter(is_local).collect();
        largest = largest.max(local.count());
        kept = kept.union(local);
    }
    kept
}

/// Resolves `name` to one or more replicas. Fails with an error on `field` if none match.
fn resolve_name(
    field: &'static str,
    name: &str,
    placement: &Placement,
    find_location: FindLocation,
) -> Result<Vec<ReplicaIx>, ConfigError> {
    let replicas = replicas_named(name, placement, find_location);
    if replicas.is_empty() {
        let problem = format!("`{name}` is not one of the namespace's replicas");
        return Err(ConfigError::new(field, problem));
    }
    Ok(replicas)
}

/// Resolves the `names` listed under `field` and adds their replicas to `assigned_replicas`. Fails
/// if a name matches no replica or a replica already has a role.
fn assign_role(
    field: &'static str,
    names: &[String],
    assigned_replicas: &mut ReplicaSet,
    placement: &Placement,
    find_location: FindLocation,
) -> Result<ReplicaSet, ConfigError> {
    let mut replicas = ReplicaSet::EMPTY;

    for name in names {
        for replica in resolve_name(field, name, placement, find_location)? {
            if replicas.contains(replica) {
                return Err(ConfigError::new(field, format!("`{name}` is listed twice")));
            }
            if assigned_replicas.contains(replica) {
                let problem = format!(
                    "`{name}` can be in only one of `witnesses`, `arbiters` and `learners`"
                );
                return Err(ConfigError::new(field, problem));
            }
            assigned_replicas.insert(replica);
            replicas.insert(replica);
        }
    }

    Ok(replicas)
}

/// A validated consensus policy.
#[derive(Clone, Debug)]
pub struct Consensus {
    roles: Roles,
    lags: ReplicaLags,
    spec: Box<ConsensusSpec>,
}

impl Consensus {
    pub(super) fn new(
        spec: &ConsensusSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Consensus, ConfigError> {
        let roles = Roles::new(spec, placement, find_location)?;
        spec.check_timeouts()?;
        spec.check_bounds()?;
        spec.check_uncommitted_reads()?;

        let lags = LagParameters {
            lag: spec.lag.as_ref(),
            replay_lag: spec.replay_lag.as_ref(),
            per_replica: &spec.per_replica,
        };
        let policy = Consensus {
            roles,
            lags: ReplicaLags::new(lags, placement, find_location)?,
            spec: Box::new(spec.clone()),
        };
        policy.check_write_concern()?;
        Ok(policy)
    }

    fn check_write_concern(&self) -> Result<(), ConfigError> {
        let election = self.election();
        let voters = self.roles.voters.count();
        if !(1..=voters).contains(&election.write_quorum()) {
            let problem = format!("`w` must be from 1 to {voters}, the number of voters with data");
            return Err(ConfigError::new("w", problem));
        }
        if election.can_lose_writes() && !self.spec.uncommitted_reads {
            let problem =
                "a `w` below a majority requires `uncommitted_reads = true`, as in MongoDB";
            return Err(ConfigError::new("w", problem));
        }
        Ok(())
    }

    pub(super) fn commit_wait(&self) -> Duration {
        self.spec.commit_wait
    }

    /// Returns true if the staleness bound stops a lagging follower from serving reads before any
    /// write it's missing can commit. This is how CockroachDB's GLOBAL tables make local reads
    /// consistent.
    fn commit_wait_covers_lag(&self) -> bool {
        let max_lag = self.spec.bounds.and_then(|bounds| bounds.age);
        self.spec.uncommitted_reads && max_lag.is_some_and(|lag| lag <= self.spec.commit_wait)
    }

    /// Returns how long a read must still wait for a concurrent write to its key.
    ///
    /// A write's timestamp is the end of its commit wait. A read can ignore writes that are younger
    /// than `bounds.age`, but an older one may already have committed by another node's clock, so
    /// the read waits for its timestamp to pass. CockroachDB calls this the uncertainty interval.
    fn uncertainty_wait(&self, read: &ReplicaOp, context: &PolicyContext) -> Option<Duration> {
        if !self.commit_wait_covers_lag() {
            return None;
        }

        let log = context.log();
        let target = log.as_of(read.started_at.earlier_by(self.spec.bounds?.age?));
        if !log.has_reached(read.serving_replica(), target) {
            return None;
        }

        let version = log.version_at(read.key, target.position);
        let timestamp = log.applied_at(read.key, version)? + self.spec.commit_wait;
        (timestamp > context.now).then(|| timestamp.since(context.now))
    }

    /// Returns the most recently elected leader, or the initial leader if there hasn't been an
    /// election.
    fn leader(&self, placement: &Placement) -> ReplicaIx {
        placement.leader.unwrap_or(self.roles.initial_leader)
    }

    /// Returns the replicas that lead some of the keys whose requests `placement` routes from
    /// `location`. That's one, unless the placement stands for all groups of a namespace.
    #[inline]
    fn leaders(&self, location: LocationIx, placement: &Placement) -> ReplicaSet {
        let all = self.roles.initial_leaders;
        if placement.leader.is_some() || all.count() == 1 {
            return ReplicaSet::from_iter([self.leader(placement)]);
        }

        let available: ReplicaSet = all
            .iter()
            .filter(|&leader| !placement.is_avoided(location, leader))
            .collect();
        if available.is_empty() { all } else { available }
    }

    /// Returns the replicas that receive the log: all but the current leader and the arbiters.
    fn followers(&self, placement: &Placement) -> impl Iterator<Item = ReplicaIx> + use<> {
        let arbiters = self.roles.arbiters;
        placement
            .replicas_except(self.leader(placement))
            .filter(move |&replica| !arbiters.contains(replica))
    }

    fn voting_followers(&self, placement: &Placement) -> ReplicaSet {
        let mut voters = self.roles.voters;
        voters.remove(self.leader(placement));
        voters
    }

    fn majority(&self) -> u16 {
        self.election().data_bearing_majority()
    }

    /// Returns the replicas that may serve a location's reads. There's always at least one.
    #[inline]
    fn readable(&self, from: LocationIx, placement: &Placement) -> ReplicaSet {
        let mut readable =
            ReplicaSet::FULL.difference(self.roles.witnesses.union(self.roles.arbiters));
        if self.spec.reads == ConsensusRead::Secondary {
            let leader = self.leader(placement);
            let mut available = placement.available(from).iter();
            if available.any(|&replica| replica != leader && readable.contains(replica)) {
                readable.remove(leader);
            }
        }
        readable
    }

    fn send_to_voters(&self, message: Message, delivery: Delivery, context: &mut PolicyContext) {
        for voter in self.voting_followers(context.placement).iter() {
            context.effects.push(Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(voter),
                message,
                extra_delay: Duration::ZERO,
                delivery,
            });
        }
    }

    fn write(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        let leader = self.leader(context.placement);
        if self.spec.uncommitted_reads {
            context.apply(leader, write);
        }

        for follower in self.followers(context.placement) {
            context.effects.push(Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(follower),
                message: Message::Store,
                extra_delay: Duration::ZERO,
                delivery: Delivery::InOrder,
            });
        }

        // The leader's own log counts toward the write quorum.
        self.record_ack(write, context);
    }

    /// Records that a voter has logged the write. The write commits once it has a quorum and
    /// `commit_wait` has elapsed since it started.
    fn record_ack(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        write.responses += 1;
        if write.responses != self.election().write_quorum() {
            return;
        }

        let earliest_commit = write.started_at + self.spec.commit_wait;
        if context.now >= earliest_commit {
            self.commit(write, context);
        } else {
            context.start_timer(Timer::WaitOver, earliest_commit.since(context.now));
        }
    }

    /// Commits a write and replies to the client. Unless `uncommitted_reads` is set, also applies
    /// the write on the leader and sends commit notices to the followers.
    fn commit(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        let leader = self.leader(context.placement);
        if self.spec.uncommitted_reads {
            // Followers apply uncommitted writes, so they need no commit notice.
            context.commit_once(write);
            return;
        }
        context.write_locally(leader, write);

        for follower in self.followers(context.placement) {
            context.effects.push(Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(follower),
                message: Message::Apply,
                extra_delay: self.spec.commit_notice,
                delivery: Delivery::InOrder,
            });
        }
    }

    /// Handles a write that `follower` has just logged, and sends an ack if the follower is a
    /// voter.
    ///
    /// Unless `uncommitted_reads` is set, a follower can't serve a write until it has both stored
    /// the write and received the commit notice. With a slow disk, the notice can come first, so
    /// `write.responded` tracks which followers have completed at least one of the two steps.
    fn receive_write(
        &self,
        follower: ReplicaIx,
        write: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if self.spec.uncommitted_reads || write.responded.contains(follower) {
            self.replay(follower, write, context);
        } else if self.lags.delays_replay(follower) {
            let replica = follower;
            context.effects.push(Effect::StartReplay { replica });
        }
        write.responded.insert(follower);

        if self.roles.voters.contains(follower) {
            let stored = Message::Stored { by: follower };
            respond(follower, stored, Delivery::InOrder, context);
        }
    }

    fn receive_commit_notice(
        &self,
        follower: ReplicaIx,
        write: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if write.responded.contains(follower) {
            self.replay(follower, write, context);
            return;
        }
        write.responded.insert(follower);

        // If a fault dropped the original write, the commit notice delivers it, but the follower
        // still has to store it.
        if !write.needs_no_store.contains(follower) && !context.holds(follower, write) {
            let participant = Participant::Replica(follower);
            context.send(participant, participant, Message::Store);
        }
    }

    /// Applies `write` on `follower` once any replay lag has elapsed.
    fn replay(&self, follower: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        if self.lags.delays_replay(follower) {
            context.await_replay(follower);
        } else {
            context.apply(follower, write);
        }
    }

    fn read(&self, read: &mut ReplicaOp, context: &mut PolicyContext) {
        let replica = read.serving_replica();
        let leader = self.leader(context.placement);

        match self.spec.reads {
            ConsensusRead::Lease | ConsensusRead::Local | ConsensusRead::Secondary => {
                let bounds = self.spec.bounds.expect("reads without bounds are local");
                match self.uncertainty_wait(read, context) {
                    Some(wait) => context.start_timer(Timer::WaitOver, wait),
                    None => bounds.serve_read(replica, leader, read, context),
                }
            }
            ConsensusRead::ReadIndex | ConsensusRead::Log => {
                let delivery = self.spec.reads.confirmation_delivery();
                self.send_to_voters(Message::ConfirmLeader, delivery, context);

                // The leader's own vote counts toward the majority.
                self.record_confirmation(read, context);
            }
            ConsensusRead::Follower if replica == leader => context.reply_stored(leader, read.key),
            ConsensusRead::Follower => context.send_to(leader, Message::ReadIndex),
            ConsensusRead::Past(age) => read_past(replica, age, read, context),
        }
    }

    /// Records a voter's leadership confirmation, and serves the read once a majority has
    /// confirmed.
    fn record_confirmation(&self, read: &mut ReplicaOp, context: &mut PolicyContext) {
        read.responses += 1;
        if read.responses == self.majority() {
            context.reply_stored(self.leader(context.placement), read.key);
        }
    }

    fn receive_at_replica(
        &self,
        replica: ReplicaIx,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match message {
            Message::Store => self.receive_write(replica, replica_op, context),
            Message::Apply => self.receive_commit_notice(replica, replica_op, context),
            Message::Timer(Timer::Replayed) => context.apply(replica, replica_op),
            Message::ConfirmLeader => {
                let delivery = self.spec.reads.confirmation_delivery();
                respond(replica, Message::LeaderConfirmed, delivery, context);
            }
            // A deposed leader doesn't respond, since its commit index may be stale.
            Message::ReadIndex if replica == self.leader(context.placement) => {
                let index = Message::ReadIndexReply(context.log().position(replica));
                respond(replica, index, Delivery::Independent, context);
            }
            Message::CaughtUp if self.spec.reads == ConsensusRead::Follower => {
                context.reply_stored(replica, replica_op.key);
            }
            Message::CaughtUp => self.read(replica_op, context),
            _ => {}
        }
    }

    fn receive_at_coordinator(
        &self,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        let placement = context.placement;

        // Handle `ReadIndexReply` before the leadership check below, because the leader doesn't
        // coordinate follower reads.
        if let Message::ReadIndexReply(position) = message {
            context.await_log(replica_op.serving_replica(), position.into());
            return;
        }

        if replica_op.kind == ReplicaOpKind::Read && message == Message::Timer(Timer::WaitOver) {
            self.read(replica_op, context);
            return;
        }

        // A deposed leader drops late responses, since the voters have already told it about the
        // new leader.
        if placement.at[self.leader(placement)] != replica_op.coordinator {
            return;
        }

        match message {
            Message::Stored { .. } => self.record_ack(replica_op, context),
            Message::LeaderConfirmed => self.record_confirmation(replica_op, context),
            Message::Timer(Timer::WaitOver) => self.commit(replica_op, context),
            _ => {}
        }
    }

    fn election(&self) -> Election {
        let timeout = self.spec.election_timeout;

        // The other read modes need no lease: they either contact a majority on every read or
        // bypass the leader.
        let lease = match self.spec.reads {
            ConsensusRead::Lease | ConsensusRead::Follower => {
                Some(self.spec.lease.unwrap_or(timeout))
            }
            _ => None,
        };

        Election {
            timeout,
            voters: self.roles.voters.union(self.roles.arbiters),
            arbiters: self.roles.arbiters,
            electable: self.roles.voters.difference(self.roles.witnesses),
            lease,
            failback: self.spec.failback,
            write_concern: match self.spec.w {
                Some(WriteConcern::Count(count)) => Some(count),
                Some(WriteConcern::Named(Majority::Majority)) | None => None,
            },
        }
    }
}

impl Protocol for Consensus {
    fn capabilities(&self) -> Capabilities {
        let reads = match self.spec.reads {
            // The simulator itself blocks reads on a leader whose lease has expired.
            ConsensusRead::Lease | ConsensusRead::Local | ConsensusRead::Secondary => {
                match self.spec.bounds {
                    Some(bounds) => ReadPlan::Steps(ReadSteps::CheckBounds(bounds)),
                    None => ReadPlan::Local,
                }
            }
            ConsensusRead::ReadIndex => ReadPlan::Steps(ReadSteps::ConfirmLeader),
            ConsensusRead::Log => ReadPlan::Steps(ReadSteps::AppendToLog),
            ConsensusRead::Follower => ReadPlan::Steps(ReadSteps::SyncWithLeader),
            ConsensusRead::Past(age) => ReadPlan::Steps(ReadSteps::LookBack(age)),
        };

        let election = self.election();
        let tolerated_crashes = if election.can_lose_writes() {
            0
        } else {
            election.write_quorum() - 1
        };

        Capabilities {
            copies: ReplicationScope::Except(self.roles.arbiters),
            writer: Writer::Leader(Leadership {
                initial: self.roles.initial_leader,
                balanced: if self.roles.initial_leaders.count() > 1 {
                    self.roles.initial_leaders
                } else {
                    ReplicaSet::EMPTY
                },
                election: Some(election),
                fence_after: None,
                drop_backup_after: None,
                wipes_backups: false,
                tolerated_crashes,
                commit_notice: (!self.spec.uncommitted_reads).then_some(self.spec.commit_notice),
            }),
            propagation: Propagation::Followers(Propagator::in_log_order(self.lags.clone())),
            recovery: Recovery::CatchUp,
            reads,
            reads_are_fresh: self.spec.reads.is_at_leader() || self.commit_wait_covers_lag(),
        }
    }

    #[inline]
    fn destinations(
        &self,
        kind: ReplicaOpKind,
        _: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        let is_too_recent = matches!(
            self.spec.reads,
            ConsensusRead::Past(age) if age < self.spec.closed_timestamp_lag
        );
        let needs_leader =
            kind == ReplicaOpKind::Write || self.spec.reads.is_at_leader() || is_too_recent;
        let readable = self.readable(from, placement);
        let nearest = if needs_leader {
            &[]
        } else {
            placement.nearest[from]
                .chunk_by(|&a, &b| placement.rank(from, a) == placement.rank(from, b))
                .find(|group| group.iter().any(|&replica| readable.contains(replica)))
                .expect("the initial leader is not a witness")
        };

        let leaders = if needs_leader {
            self.leaders(from, placement)
        } else {
            ReplicaSet::EMPTY
        };
        let replicas = nearest
            .iter()
            .copied()
            .filter(move |&replica| readable.contains(replica));
        replicas
            .chain(leaders.iter())
            .map(|replica| Destination::replica(replica, placement))
    }

    fn begin(&self, replica_op: &mut ReplicaOp, context: &mut PolicyContext) {
        match replica_op.kind {
            ReplicaOpKind::Read => self.read(replica_op, context),
            ReplicaOpKind::Write => self.write(replica_op, context),
        }
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        match at {
            Participant::Replica(replica) => {
                self.receive_at_replica(replica, message, replica_op, context);
            }
            Participant::Coordinator => self.receive_at_coordinator(message, replica_op, context),
        }
    }
}

/// Serves a snapshot read as of `age` before the read arrived. Blocks the read until the replica's
/// log reaches that timestamp.
fn read_past(replica: ReplicaIx, age: Duration, read: &ReplicaOp, context: &mut PolicyContext) {
    let log = context.log();
    let target = log.as_of(read.started_at.earlier_by(age));

    if log.has_reached(replica, target) {
        let version = log.version_at(read.key, target.position);
        context.reply(
            context
                .replicas
                .apply_expiry(read.key, version, context.now),
        );
    } else {
        context.await_log(replica, target);
    }
}

/// Sends a replica's response to the coordinator.
fn respond(replica: ReplicaIx, message: Message, delivery: Delivery, context: &mut PolicyContext) {
    context.effects.push(Effect::Send {
        from: Participant::Replica(replica),
        to: Participant::Coordinator,
        message,
        extra_delay: Duration::ZERO,
        delivery,
    });
}
