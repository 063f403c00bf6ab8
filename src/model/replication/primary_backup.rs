//! Primary-backup replication: one replica, the primary, orders all writes of the namespace and the
//! others follow. A write commits when the primary has applied it and its synchronous backups have
//! acknowledged it.

use std::collections::BTreeMap;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, LocationIx, ReplicaIx, Time};

use super::bounds::StalenessBounds;
use super::capabilities::{
    Capabilities, Election, Leadership, Propagation, Recovery, ReplicationScope, Writer,
};
use super::config::{ConfigError, FindLocation, replicas_named};
use super::context::PolicyContext;
use super::effect::{Message, Participant, Timer};
use super::fan_out::{FanOut, Propagator, WriteRates};
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::lags::{LagParameters, LagStep, ReplicaLagSpec, ReplicaLags};
use super::placement::Placement;
use super::protocol::Protocol;
use super::read_plan::{ReadPlan, ReadSteps};
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::replica_set::ReplicaSet;
use super::requester::Destination;

/// In `dynamic` mode, backups that have not acknowledged a write after this time count as down.
const ACK_TIMEOUT: Duration = Duration::from_secs(1);

/// Primary-backup replication.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrimaryBackupSpec {
    /// Location of the primary; one of the namespace's replicas, by default the first.
    pub(crate) primary: Option<String>,
    /// Which acknowledgments a write waits for; default `asynchronous`.
    #[serde(default)]
    pub mode: BackupMode,
    /// Which replica serves reads; default `nearest`.
    #[serde(default)]
    pub read_from: ReadFrom,
    /// How writes reach the backups; default `per-key`.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Whether a backup also pulls whenever one of its own clients writes, like an embedded replica
    /// in Turso; default false. Requires `fan_out.pull`.
    #[serde(default)]
    pub(crate) pull_on_write: bool,
    /// Replication lag: delay before a backup receives a write, in addition to the network delay;
    /// default none. The distribution is independent of the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Replay lag: time from receiving a write until a backup applies it, so that reads find it;
    /// default none. Backups apply writes in the order in which they have received them.
    pub(crate) replay_lag: Option<Dist<Duration>>,
    /// Lag overrides for individual replicas, by location: `per_replica.SYD.lag = "2s"`.
    #[serde(default)]
    pub per_replica: BTreeMap<String, ReplicaLagSpec>,
    /// When a backup acknowledges a write; default `received`.
    #[serde(default)]
    pub acknowledge: AckPoint,
    /// Failover delay: once the primary has been down or isolated for this long, the nearest backup
    /// on the other side takes over; default never. Writes that the new primary lacks are lost. An
    /// isolated old primary keeps accepting writes, and discards them when it rejoins.
    pub(crate) promote_after: Option<Duration>,
    /// Whether only nodes in the primary's own location can be promoted, as in managed services
    /// that leave a regional failover to the operator; default false.
    #[serde(default)]
    pub(crate) promote_locally: bool,
    /// Fencing: a primary that has been isolated for this long rejects writes, like
    /// `min-replicas-max-lag` in Redis or `ttl` in Patroni; default never.
    pub(crate) fence_after: Option<Duration>,
    /// Whether a primary that lost its disk and wasn't replaced restarts empty and overwrites its
    /// backups, like Redis without persistence. By default, it restores from its backups first.
    #[serde(default)]
    pub(crate) wipes_backups: bool,
    /// Maximum staleness of reads at backups; default unlimited.
    pub bounds: Option<StalenessBounds>,
}

impl PrimaryBackupSpec {
    /// Checks that the keys about failover can be used with this number of replicas.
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

/// Number of backups whose acknowledgment a write waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum BackupMode {
    /// None; backups receive writes after the commit.
    #[default]
    Asynchronous,
    /// This many backups, in any order; at least 1.
    SemiSynchronous(u16),
    /// All backups.
    Synchronous,
    /// All backups not known to be down, but at least this number. A backup that has not
    /// acknowledged a write after one second counts as down.
    Dynamic(u16),
}

/// When a backup acknowledges a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AckPoint {
    /// When it has the write on its disk, as with `synchronous_commit = on` in PostgreSQL and
    /// semi-synchronous replication in MySQL. Reads at the backup may still miss the write.
    #[default]
    Received,
    /// When it has applied the write, as with `synchronous_commit = remote_apply` in PostgreSQL.
    Applied,
    /// When it has applied the write, and a second round trip has confirmed the commit, as with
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

    /// Checks how writes reach the backups, and that the settings for this have an effect.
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
    /// The replica nearest to where the read enters. Equally near replicas share the reads.
    #[default]
    Nearest,
    /// The primary.
    Primary,
    /// A random replica, including the primary, that is not known to be down. Each read chooses
    /// again, as a load balancer would.
    Random,
    /// A random backup among those that are not known to be down; the primary if there is none.
    RandomBackup,
}

/// The number of backups that a write waits for: a checked [`BackupMode`].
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

/// A checked primary-backup policy.
#[derive(Clone, Debug)]
pub struct PrimaryBackup {
    initial_primary: ReplicaIx,
    required_acks: RequiredAcks,
    backup_count: u16,
    read_from: ReadFrom,
    acknowledge: AckPoint,
    propagator: Propagator,
    promotable: ReplicaSet,
    promote_after: Option<Duration>,
    fence_after: Option<Duration>,
    wipes_backups: bool,
    bounds: Option<StalenessBounds>,
}

impl PrimaryBackup {
    pub(super) fn new(
        spec: &PrimaryBackupSpec,
        placement: &Placement,
        find_location: FindLocation,
        write_rates: &dyn Fn() -> Arc<dyn WriteRates>,
    ) -> Result<PrimaryBackup, ConfigError> {
        let initial_primary = spec.resolve_primary(placement, find_location)?;
        let required_acks = RequiredAcks::new(spec.mode, placement.count() - 1)?;
        let mut propagator = spec.propagator(placement, find_location)?;
        if spec.pull_on_write {
            propagator.pull_on_write(write_rates())?;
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
            wipes_backups: spec.wipes_backups,
            bounds: spec.bounds,
        })
    }

    /// The primary that a location turns to. After a promotion in a partition, the sides differ.
    fn primary_for(&self, location: LocationIx, placement: &Placement) -> ReplicaIx {
        placement
            .leader_for(location)
            .unwrap_or(self.initial_primary)
    }

    /// The replicas to which the primary of a write sends it.
    fn backups(
        write: &ReplicaOp,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + use<> {
        placement.replicas_except(write.serving_replica())
    }

    /// The number of backups that the coordinator of a write believes to be available.
    fn count_available_backups(write: &ReplicaOp, placement: &Placement) -> u16 {
        let available = Self::backups(write, placement)
            .filter(|&backup| !placement.is_known_down(write.coordinator, backup));

        available.count() as u16
    }

    /// Counts the backups that may still serve reads. An unreachable one does until its staleness
    /// bound runs out, which works like a read lease.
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

    /// Returns true if so many of a backup's peers have lost the primary that no `dynamic` write can
    /// commit. The backup then can't fall behind, and keeps serving reads.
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
            // A primary does not doubt itself, even if it has been replaced without its knowledge.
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

    /// Applies a write at the primary and sends it to the backups.
    fn write(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        if let Some(bounds) = self.bounds
            && bounds.throttle(write, context)
        {
            return;
        }

        let primary = write.serving_replica();
        context.apply(primary, write);

        match self.required_acks {
            // An asynchronous write needs no acknowledgment, and can commit at once.
            RequiredAcks::Exactly(_) => self.try_commit(write, context),
            RequiredAcks::AllUp { .. } => context.start_timer(Timer::WaitOver, ACK_TIMEOUT),
        }

        self.propagator.send(primary, write, context);
    }

    /// Lets a backup take a write that has reached it, and pass it on.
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

    /// Lets a backup apply a write after its replay lag.
    fn apply_replayed(&self, backup: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        context.apply(backup, write);
        if self.acknowledge != AckPoint::Received {
            send_ack(backup, context);
        }
    }

    /// Commits a write if it has enough acknowledgments.
    fn try_commit(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        let needed = match self.required_acks {
            RequiredAcks::Exactly(count) => count,
            // Backups that are still silent count as down.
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

    /// Whether the primary knows that fewer backups are available than a `dynamic` write needs.
    pub(super) fn lacks_backups(&self, replica_op: &ReplicaOp, placement: &Placement) -> bool {
        let RequiredAcks::AllUp { at_least } = self.required_acks else {
            return false;
        };

        replica_op.kind == ReplicaOpKind::Write
            && Self::count_available_backups(replica_op, placement) < at_least
    }

    pub(super) fn confirms_writes(&self) -> bool {
        self.acknowledge == AckPoint::Confirmed
    }

    fn lags(&self) -> &ReplicaLags {
        &self.propagator.lags
    }

    /// Whether a write goes straight to each backup, and waits for nothing but a fixed number of
    /// acknowledgments.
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
        let are_backups_fresh = waits_for_all && !self.propagator.lags.delays_any_replay();

        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::Leader(Leadership {
                initial: self.initial_primary,
                election: promotion,
                fence_after: self.fence_after,
                wipes_backups: self.wipes_backups,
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
            // The exchange has waited because of the bounds, and checks them again.
            (Participant::Replica(_), Message::CaughtUp) => self.begin(replica_op, context),
            (Participant::Replica(backup), Message::Timer(_)) => {
                self.apply_replayed(backup, replica_op, context);
            }
            (Participant::Replica(_), Message::ConfirmLeader) => {
                context.send(at, Participant::Coordinator, Message::LeaderConfirmed);
            }
            // The only other message to a backup is `Message::Store`.
            (Participant::Replica(backup), _) => self.receive_write(backup, replica_op, context),
            (Participant::Coordinator, Message::Stored { by }) => {
                // A backup receives a write twice if a fault reshapes the tree while it's in transit.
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
            // The only other message to the coordinator is `Message::Timer`.
            (Participant::Coordinator, _) => self.try_commit(replica_op, context),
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
