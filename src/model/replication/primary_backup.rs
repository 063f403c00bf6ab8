//! Primary-backup replication.
//!
//! A single primary orders all writes in the namespace and replicates them to the backups. A write
//! commits once the primary has applied it and the synchronous backups have acknowledged it.

use schemars::JsonSchema;
use serde::Deserialize;
use std::collections::BTreeMap;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, Time};

use super::bounds::StalenessBounds;
use super::capabilities::{
    Capabilities, Election, Leadership, Propagation, Recovery, ReplicationScope, Writer,
};
use super::config::{ConfigError, FindLocation, replicas_named};
use super::context::PolicyContext;
use super::effect::{Message, Participant, Timer};
use super::fan_out::{FanOut, Propagator};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::lags::{LagParameters, LagStep, ReplicaLagSpec, ReplicaLags};
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::{ReadPlan, ReadSteps};
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::replica_set::ReplicaSet;
use super::requester::Destination;

/// How long a write in `dynamic` mode waits for a backup's ack before treating the backup as down.
const ACK_TIMEOUT: Duration = Duration::from_secs(1);

/// Primary-backup replication.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrimaryBackupSpec {
    /// The primary's location, which must host one of the namespace's replicas; default the first
    /// replica.
    pub(crate) primary: Option<String>,
    /// How many backups must acknowledge a write before it commits; default `asynchronous`.
    #[serde(default)]
    pub mode: BackupMode,
    /// Which replica serves reads; default `nearest`.
    #[serde(default)]
    pub read_from: ReadFrom,
    /// Fan-out strategy for replicating writes to backups; default `per-key`.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Whether a write from one of a backup's own clients triggers an extra pull, as with Turso's
    /// embedded replicas; default false. Requires `fan_out.pull`.
    #[serde(default)]
    pub(crate) pull_on_write: bool,
    /// Replication lag: extra delay, on top of network latency, before a write reaches a backup;
    /// default none. The lag does not depend on the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Replay lag: delay between a backup receiving a write and making it visible to reads; default
    /// none. Backups replay writes in arrival order.
    pub(crate) replay_lag: Option<Dist<Duration>>,
    /// Per-replica lag overrides, keyed by location: `per_replica.SYD.lag = "2s"`.
    #[serde(default)]
    pub per_replica: BTreeMap<String, ReplicaLagSpec>,
    /// When a backup acknowledges a write; default `received`.
    #[serde(default)]
    pub acknowledge: AckPoint,
    /// Failover delay: how long the primary must be down or isolated before the nearest surviving
    /// backup is promoted; default never. Writes that haven't reached that backup are lost. A
    /// partition causes split brain: the old primary keeps accepting writes on its side, then
    /// discards them when it rejoins.
    pub(crate) promote_after: Option<Duration>,
    /// Whether to restrict promotion to nodes in the primary's location, as in managed services
    /// where cross-region failover is manual; default false.
    #[serde(default)]
    pub(crate) promote_locally: bool,
    /// Fencing timeout: how long an isolated primary keeps accepting writes, like
    /// `min-replicas-max-lag` in Redis or `ttl` in Patroni; default unlimited.
    pub(crate) fence_after: Option<Duration>,
    /// How long a backup must be down before writes stop waiting for it, as with Patroni's
    /// `synchronous_mode`; default never, as with `synchronous_mode_strict`. Applies to the
    /// `synchronous` and `semi-synchronous` modes. A backup that missed writes this way isn't promoted
    /// until it has caught up.
    pub(crate) drop_backup_after: Option<Duration>,
    /// Whether a primary that loses its disk and isn't replaced restarts empty and wipes its
    /// backups, like Redis without persistence. By default, the primary first restores its data
    /// from the backups.
    #[serde(default)]
    pub(crate) wipes_backups: bool,
    /// Staleness bounds for reads served by backups; default unlimited.
    pub bounds: Option<StalenessBounds>,
}

impl PrimaryBackupSpec {
    /// Validates the failover settings against the replica count.
    fn check_failover(&self, replica_count: u16) -> Result<(), ConfigError> {
        if self.promote_after.is_some() && replica_count > ReplicaSet::CAPACITY {
            let problem = format!(
                "the namespace has {replica_count} replicas; `promote_after` supports at most {}",
                ReplicaSet::CAPACITY
            );
            return Err(ConfigError::new("promote_after", problem));
        }

        let backup_settings = [
            ("fence_after", self.fence_after.is_some()),
            ("drop_backup_after", self.drop_backup_after.is_some()),
            ("wipes_backups", self.wipes_backups),
        ];
        for (key, is_set) in backup_settings {
            if is_set && replica_count == 1 {
                let problem = format!(
                    "`{key}` requires backups, but there are none; add a replica, or remove `{key}`"
                );
                return Err(ConfigError::new(key, problem));
            }
        }
        Ok(())
    }
}

/// How many backups must acknowledge a write before it commits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum BackupMode {
    /// Wait for no backups. Writes replicate after they commit.
    #[default]
    Asynchronous,
    /// Wait for this many backups, whichever respond first; at least 1.
    SemiSynchronous(u16),
    /// Wait for all backups.
    Synchronous,
    /// Wait for every backup not known to be down, and never fewer than this many. A backup is
    /// treated as down if it doesn't acknowledge the write within one second.
    Dynamic(u16),
}

/// When a backup acknowledges a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AckPoint {
    /// Acknowledge once the write is on disk, like PostgreSQL's `synchronous_commit = on` and
    /// MySQL's semi-synchronous replication. The write may not be visible to reads at the backup
    /// yet.
    #[default]
    Received,
    /// Acknowledge once the write is applied, like PostgreSQL's
    /// `synchronous_commit = remote_apply`.
    Applied,
    /// Acknowledge once the write is applied and a second round trip confirms the commit, like
    /// strong consistency in Cosmos DB.
    Confirmed,
}

impl PrimaryBackupSpec {
    fn resolve_primary(
        &self,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<ReplicaIx, ConfigError> {
        let Some(name) = &self.primary else {
            return Ok(ReplicaIx(0));
        };

        let primary = find_location(name).and_then(|location| placement.replica_at(location));
        primary.ok_or_else(|| {
            let problem = format!("primary `{name}` is not one of the namespace's replicas");
            ConfigError::new("primary", problem)
        })
    }

    /// Builds the propagator, rejecting replication settings that are invalid or would have no
    /// effect.
    fn propagator(
        &self,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Propagator, ConfigError> {
        if self.acknowledge != AckPoint::Received && self.mode == BackupMode::Asynchronous {
            let problem = "`acknowledge` has no effect, because asynchronous writes wait for no \
                           backup; set `mode`, or remove `acknowledge`";
            return Err(ConfigError::new("acknowledge", problem));
        }

        let primary = self.resolve_primary(placement, find_location)?;
        for name in self.per_replica.keys() {
            let is_primary = replicas_named(name, placement, find_location) == [primary];
            if is_primary && self.promote_after.is_none() {
                let problem = format!(
                    "`{name}` is the primary, and without `promote_after` it never lags; name a \
                     backup"
                );
                return Err(ConfigError::for_entry("per_replica", name, problem));
            }
        }

        let lags = LagParameters {
            lag: self.lag.as_ref(),
            replay_lag: self.replay_lag.as_ref(),
            per_replica: &self.per_replica,
        };
        Propagator::new(self.fan_out, lags, placement, find_location)
    }
}

/// Which replica serves a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReadFrom {
    /// The replica nearest to the read's entry point. Reads are balanced across equidistant
    /// replicas.
    #[default]
    Nearest,
    /// The primary.
    Primary,
    /// A random replica, chosen per read as by a load balancer. Includes the primary and skips
    /// replicas known to be down.
    Random,
    /// A random backup, skipping any known to be down. Falls back to the primary if none is left.
    RandomBackup,
}

/// A validated [`BackupMode`], expressed as the number of backup acks required to commit.
#[derive(Clone, Copy, Debug)]
enum RequiredAcks {
    Exactly(u16),
    AllUp { at_least: u16 },
}

impl RequiredAcks {
    fn new(mode: BackupMode, backup_count: u16) -> Result<RequiredAcks, ConfigError> {
        if let BackupMode::SemiSynchronous(count) | BackupMode::Dynamic(count) = mode
            && !(1..=backup_count).contains(&count)
        {
            let problem = if backup_count == 0 {
                "`mode` requires backups, but there are none; add a replica, or remove `mode`"
                    .to_owned()
            } else {
                format!(
                    "`mode` requires {count} backups; the number must be from 1 to {backup_count}, \
                     the number of backups"
                )
            };
            return Err(ConfigError::new("mode", problem));
        }

        Ok(match mode {
            BackupMode::Asynchronous => RequiredAcks::Exactly(0),
            BackupMode::SemiSynchronous(count) => RequiredAcks::Exactly(count),
            BackupMode::Synchronous => RequiredAcks::Exactly(backup_count),
            BackupMode::Dynamic(at_least) => RequiredAcks::AllUp { at_least },
        })
    }
}

/// A validated primary-backup policy.
#[derive(Clone, Debug)]
pub struct PrimaryBackup {
    initial_primary: ReplicaIx,
    required_acks: RequiredAcks,
    backup_count: u16,
    read_from: ReadFrom,
    acknowledge: AckPoint,
    pub(super) propagator: Propagator,
    promotable: ReplicaSet,
    promote_after: Option<Duration>,
    fence_after: Option<Duration>,
    /// Set only if writes wait for a fixed, nonzero number of backups.
    drop_backup_after: Option<Duration>,
    wipes_backups: bool,
    bounds: Option<StalenessBounds>,
}

impl PrimaryBackup {
    pub(super) fn new(
        spec: &PrimaryBackupSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<PrimaryBackup, ConfigError> {
        let initial_primary = spec.resolve_primary(placement, find_location)?;
        let required_acks = RequiredAcks::new(spec.mode, placement.count() - 1)?;
        let mut propagator = spec.propagator(placement, find_location)?;
        if spec.pull_on_write {
            propagator.pull_on_write()?;
        }

        spec.check_failover(placement.count())?;

        if let Some(bounds) = spec.bounds {
            bounds.check("read_from = \"primary\"")?;
            if spec.read_from == ReadFrom::Primary {
                let problem =
                    "`bounds` has no effect with `read_from = \"primary\"`; remove one of them";
                return Err(ConfigError::new("bounds", problem));
            }
        }

        Ok(PrimaryBackup {
            initial_primary,
            required_acks,
            backup_count: placement.count() - 1,
            read_from: spec.read_from,
            acknowledge: spec.acknowledge,
            propagator,
            promotable: if spec.promote_locally {
                placement
                    .replicas_at(placement.enclosing_location(initial_primary))
                    .collect()
            } else {
                ReplicaSet::FULL
            },
            promote_after: spec.promote_after,
            fence_after: spec.fence_after,
            drop_backup_after: spec
                .drop_backup_after
                .filter(|_| matches!(required_acks, RequiredAcks::Exactly(1..))),
            wipes_backups: spec.wipes_backups,
            bounds: spec.bounds,
        })
    }

    /// Returns the primary as seen from `location`. After a failover, the two sides of a partition
    /// can disagree (split brain).
    fn primary_for(&self, location: LocationIx, placement: &Placement) -> ReplicaIx {
        placement
            .leader_for(location)
            .unwrap_or(self.initial_primary)
    }

    /// Iterates over every replica except the primary that is serving `write`.
    fn backups(
        write: &ReplicaOp,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + use<> {
        placement.replicas_except(write.serving_replica())
    }

    /// Counts the backups that the write's coordinator hasn't marked down.
    fn count_available_backups(write: &ReplicaOp, placement: &Placement) -> u16 {
        let available = Self::backups(write, placement)
            .filter(|&backup| !placement.is_known_down(write.coordinator, backup));

        available.count() as u16
    }

    /// Counts the backups that may still be serving reads. If set, `bounds.age` acts as a read
    /// lease, so a backup is included for that long after the coordinator marks it down.
    fn count_serving_backups(&self, write: &ReplicaOp, context: &PolicyContext) -> u16 {
        let lease = self
            .bounds
            .and_then(|bounds| bounds.age)
            .unwrap_or_default();
        let serving = Self::backups(write, context.placement).filter(|&backup| {
            context.placement.down_since(write.coordinator, backup) > context.now.earlier_by(lease)
        });
        serving.count() as u16
    }

    /// Counts the backups that `write`'s primary no longer waits for.
    fn count_dropped_backups(&self, write: &ReplicaOp, context: &PolicyContext) -> u16 {
        let PolicyContext { placement, now, .. } = *context;
        self.drop_backup_after.map_or(0, |delay| {
            let dropped = placement.dropped_backups(write.serving_replica(), delay, now);
            dropped.count() as u16
        })
    }

    /// Checks `write` again in a while if it's waiting for a backup that may yet be dropped.
    fn await_drop(&self, write: &ReplicaOp, context: &mut PolicyContext) {
        let Some(delay) = self.drop_backup_after.filter(|_| !write.has_quorum) else {
            return;
        };

        let placement = context.placement;
        let down_since = Self::backups(write, placement)
            .filter(|&backup| placement.is_known_down(write.coordinator, backup))
            .map(|backup| placement.down_since(write.coordinator, backup));
        // An outage may not have been detected yet.
        let latest = down_since.fold(write.started_at, Time::max);
        if context.now < latest + delay {
            context.start_timer(Timer::WaitOver, ACK_TIMEOUT);
        }
    }

    /// Returns true if `backup` knows that too many backups are cut off from the primary for a
    /// `dynamic` write to commit. It can't fall behind while writes are blocked, so it keeps
    /// serving reads.
    fn knows_writes_are_blocked(
        &self,
        backup: ReplicaIx,
        primary: ReplicaIx,
        placement: &Placement,
    ) -> bool {
        let RequiredAcks::AllUp { at_least } = self.required_acks else {
            return false;
        };

        let backup_location = placement.at[backup];
        let orphaned_peers = placement.replicas_except(primary).filter(|&peer| {
            !placement.is_known_down(backup_location, peer)
                && placement.is_known_down(placement.at[peer], primary)
        });
        !placement.is_known_down(backup_location, backup)
            && orphaned_peers.count() > usize::from(self.backup_count - at_least)
    }

    fn read(&self, read: &ReplicaOp, context: &mut PolicyContext) {
        let replica = read.serving_replica();

        if let Some(bounds) = self.bounds {
            // A primary skips the staleness check, even if it has been deposed and doesn't know it
            // yet.
            let primary = self.primary_for(read.coordinator, context.placement);
            if replica != primary
                && !self.knows_writes_are_blocked(replica, primary, context.placement)
            {
                bounds.serve_read(replica, primary, read, context);
                return;
            }
        }
        context.reply_stored(replica, read.key);
    }

    /// Applies `write` at the primary and replicates it.
    fn write(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        let primary = write.serving_replica();
        context.apply(primary, write);

        match self.required_acks {
            // Asynchronous writes need no acks, so they commit here.
            RequiredAcks::Exactly(_) => {
                self.try_commit(write, context);
                self.await_drop(write, context);
            }
            RequiredAcks::AllUp { .. } => context.start_timer(Timer::WaitOver, ACK_TIMEOUT),
        }

        self.propagator.send(primary, write, context);
    }

    /// Applies `write` at `backup` or queues it for replay, then forwards it downstream. Sends the
    /// ack unless it must wait for replay.
    fn receive_write(&self, backup: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        if self.lags().delays_replay(backup) {
            context.await_replay(backup);
            if self.acknowledge == AckPoint::Received {
                send_ack(backup, context);
            }
        } else {
            context.apply(backup, write);
            send_ack(backup, context);
        }

        let primary = write.serving_replica();
        self.propagator.forward(primary, backup, context);
    }

    /// Applies `write` at `backup` once the replay lag has elapsed, and sends any deferred ack.
    fn apply_replayed(&self, backup: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        context.apply(backup, write);
        if self.acknowledge != AckPoint::Received {
            send_ack(backup, context);
        }
    }

    /// Commits `write` if enough backups have acknowledged it.
    fn try_commit(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        let needed = match self.required_acks {
            RequiredAcks::Exactly(count) => {
                count.min(self.backup_count - self.count_dropped_backups(write, context))
            }
            // The ack timeout has expired, so treat unresponsive backups as down.
            RequiredAcks::AllUp { at_least } if context.now >= write.started_at + ACK_TIMEOUT => {
                at_least
            }
            RequiredAcks::AllUp { at_least } => {
                at_least.max(self.count_serving_backups(write, context))
            }
        };

        if write.responses >= needed {
            context.commit_once(write);
        }
    }

    /// Returns true if `replica_op` is a `dynamic` write and the primary knows that too few backups
    /// are available to commit it.
    pub(super) fn lacks_backups(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        let RequiredAcks::AllUp { at_least } = self.required_acks else {
            return false;
        };

        replica_op.kind == ReplicaOpKind::Write
            && Self::count_available_backups(replica_op, placement) < at_least
    }

    /// Returns the fewest backups that must acknowledge a write, which is 0 in asynchronous mode.
    pub fn min_acks(&self) -> u16 {
        match self.required_acks {
            RequiredAcks::Exactly(count) | RequiredAcks::AllUp { at_least: count } => count,
        }
    }

    pub(super) fn confirms_writes(&self) -> bool {
        self.acknowledge == AckPoint::Confirmed
    }

    fn lags(&self) -> &ReplicaLags {
        &self.propagator.lags
    }

    /// Returns true if write timing has a closed form: each write goes directly to every backup and
    /// waits only for a fixed number of acks.
    pub(super) fn is_isolable(&self) -> bool {
        self.propagator.is_direct()
            && self.bounds.is_none()
            && matches!(self.required_acks, RequiredAcks::Exactly(_))
            && !self.confirms_writes()
    }

    pub(super) fn compute_isolated_write(
        &self,
        replica_op: &ReplicaOp,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.start();
        write.applied_at[self.initial_primary] = Time::ZERO;

        for backup in placement.replicas_except(self.initial_primary) {
            let lag = self.lags().draw(LagStep::Receive, replica_op, backup);
            let replay_lag = self.lags().draw(LagStep::Replay, replica_op, backup);
            let received = round_trip(backup).delayed_by(lag);
            match self.acknowledge {
                AckPoint::Received => {
                    write.store(backup, received);
                    write.apply_later(backup, replay_lag);
                }
                AckPoint::Applied | AckPoint::Confirmed => {
                    write.store(backup, received.delayed_by(replay_lag));
                }
            }
        }

        if let RequiredAcks::Exactly(needed) = self.required_acks {
            write.commit(needed);
        }
    }
}

impl Protocol for PrimaryBackup {
    fn capabilities(&self) -> Capabilities {
        let promotion = self.promote_after.map(|timeout| Election {
            timeout,
            voters: ReplicaSet::EMPTY,
            arbiters: ReplicaSet::EMPTY,
            electable: self.promotable,
            lease: None,
            failback: None,
            write_concern: None,
        });
        let reads = match self.bounds {
            Some(bounds) => ReadPlan::Steps(ReadSteps::CheckBounds(bounds)),
            None => ReadPlan::Local,
        };

        let waits_for_all = matches!(self.required_acks, RequiredAcks::Exactly(count) if count == self.backup_count);
        let are_backups_fresh = waits_for_all
            && self.drop_backup_after.is_none()
            && !self.propagator.lags.delays_any_replay();

        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::Leader(Leadership {
                initial: self.initial_primary,
                balanced: ReplicaSet::EMPTY,
                election: promotion,
                fence_after: self.fence_after,
                drop_backup_after: self.drop_backup_after,
                wipes_backups: self.wipes_backups,
                tolerated_crashes: if self.wipes_backups {
                    0
                } else {
                    self.min_acks()
                },
                commit_notice: None,
            }),
            propagation: Propagation::Followers(self.propagator.clone()),
            recovery: Recovery::CatchUp,
            reads,
            reads_are_fresh: self.read_from == ReadFrom::Primary || are_backups_fresh,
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
        let primary = self.primary_for(from, placement);
        let readable = match (kind, self.read_from) {
            (ReplicaOpKind::Write, _) | (_, ReadFrom::Primary) => &[],
            (_, ReadFrom::Nearest) => placement.equally_near(from),
            (_, ReadFrom::Random | ReadFrom::RandomBackup) => placement.available(from),
        };
        let excluded = (self.read_from == ReadFrom::RandomBackup).then_some(primary);

        let replicas = readable
            .iter()
            .copied()
            .filter(move |&replica| Some(replica) != excluded);
        let fallback = replicas.clone().next().is_none().then_some(primary);
        replicas
            .chain(fallback)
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
        match (at, message) {
            // The read was blocked on the staleness bounds. Restart it to recheck them.
            (Participant::Replica(_), Message::CaughtUp) => self.read(replica_op, context),
            (Participant::Replica(backup), Message::Timer(Timer::Replayed)) => {
                self.apply_replayed(backup, replica_op, context);
            }
            (Participant::Replica(_), Message::ConfirmLeader) => {
                context.send(at, Participant::Coordinator, Message::LeaderConfirmed);
            }
            (Participant::Replica(backup), Message::Store) => {
                self.receive_write(backup, replica_op, context);
            }
            (Participant::Coordinator, Message::Stored { by }) => {
                // Deduplicate acks. A backup can receive a write twice if a fault reshapes the
                // fan-out tree while the write is in flight.
                if !replica_op.responded.contains(by) {
                    replica_op.responded.insert(by);
                    if self.confirms_writes() {
                        context.send_to(by, Message::ConfirmLeader);
                    } else {
                        replica_op.responses += 1;
                    }
                }
                self.try_commit(replica_op, context);
            }
            (Participant::Coordinator, Message::LeaderConfirmed) => {
                replica_op.responses += 1;
                self.try_commit(replica_op, context);
            }
            (Participant::Coordinator, Message::Timer(Timer::WaitOver)) => {
                self.try_commit(replica_op, context);
                self.await_drop(replica_op, context);
            }
            _ => unreachable!("primary-backup never sends {message:?} to {at:?}"),
        }
    }
}

fn send_ack(backup: ReplicaIx, context: &mut PolicyContext) {
    let stored = Message::Stored { by: backup };
    context.send(
        Participant::Replica(backup),
        Participant::Coordinator,
        stored,
    );
}
