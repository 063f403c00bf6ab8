//! Primary-backup replication: one replica, the primary, orders all writes of the namespace and the
//! others follow. A write commits when the primary has applied it and its synchronous backups have
//! acknowledged it.

use schemars::JsonSchema;
use serde::Deserialize;

use super::bounds::{self, Bounds};
use super::capabilities::{Capabilities, Coupling, Election, ReadPath};
use super::context::{PolicyContext, answer, commit_if};
use super::effect::{Effect, Message, Participant, Timer};
use super::exchange::{Exchange, ExchangeKind};
use super::fan_out::FanOut;
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::names::KnownNames;
use super::replica_set::ReplicaSet;
use super::replicas::{ConfigError, Placement};
use crate::base::{LocationIx, ReplicaIx, Span, Time};
use crate::dist::Dist;

/// Primary-backup replication.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrimaryBackupSpec {
    /// Location of the primary; one of the namespace's replicas.
    pub primary: String,
    /// Which acknowledgements a write waits for; default `asynchronous`.
    #[serde(default)]
    pub mode: BackupMode,
    /// Which replica answers reads; default `nearest`.
    #[serde(default)]
    pub read_from: ReadFrom,
    /// How writes reach the backups; default `per-key`.
    #[serde(default)]
    pub fan_out: FanOut,
    /// Replication lag: delay added to the network delay of each write to each backup; default
    /// none.
    pub lag: Option<Dist<Span>>,
    /// Lead time: how far ahead the commit time of a write lies when the primary accepts it;
    /// default 0s. The write commits when this time has come, as in GLOBAL tables of CockroachDB,
    /// and its backups have acknowledged it.
    #[serde(default)]
    pub lead_time: Span,
    /// Time without the primary after which the nearest backup that is up becomes the primary;
    /// default never. Writes that no backup has by then are lost, and the old primary returns as a
    /// backup.
    pub promote_after: Option<Span>,
    /// Maximum staleness of reads at backups; default unlimited.
    pub bounds: Option<Bounds>,
}

/// Number of backups whose acknowledgement a write waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum BackupMode {
    /// None; backups receive writes after the commit.
    #[default]
    Asynchronous,
    /// This number of backups, in any order; from 1.
    SemiSynchronous(u16),
    /// All backups.
    Synchronous,
    /// All backups not known to be down, but at least this number. A backup that has not
    /// acknowledged a write after one second counts as down.
    Dynamic(u16),
}

/// Which replica answers a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReadFrom {
    /// The replica nearest to where the read enters.
    #[default]
    Nearest,
    /// The primary.
    Primary,
}

/// A checked primary-backup policy.
#[derive(Clone, Debug)]
pub struct PrimaryBackup {
    /// The initial primary.
    primary: ReplicaIx,
    needed: Needed,
    read_from: ReadFrom,
    fan_out: FanOut,
    lag: Option<Dist<Span>>,
    lead_time: Span,
    promote_after: Option<Span>,
    bounds: Option<Bounds>,
}

/// Number of backups that a write waits for.
#[derive(Clone, Copy, Debug)]
enum Needed {
    Exactly(u16),
    AllUp { at_least: u16 },
}

/// In `dynamic` mode, backups that have not acknowledged a write after this time count as down.
const ACK_TIMEOUT: Span = Span::from_nanos(1_000_000_000);

impl PrimaryBackup {
    pub(super) fn new(
        spec: &PrimaryBackupSpec,
        placement: &Placement,
        names: &KnownNames,
    ) -> Result<PrimaryBackup, ConfigError> {
        let at = (names.location)(&spec.primary);
        let primary = placement
            .at
            .iter()
            .position(|&replica| Some(replica) == at)
            .ok_or_else(|| {
                let problem = format!(
                    "primary `{}` is not one of the namespace's replicas",
                    spec.primary
                );
                ConfigError::new("primary", problem)
            })?;
        let backups = placement.count() - 1;
        let needed = match spec.mode {
            BackupMode::Asynchronous => Needed::Exactly(0),
            BackupMode::SemiSynchronous(k) if (1..=backups).contains(&k) => Needed::Exactly(k),
            BackupMode::Dynamic(at_least) if (1..=backups).contains(&at_least) => {
                Needed::AllUp { at_least }
            }
            BackupMode::SemiSynchronous(k) | BackupMode::Dynamic(k) => {
                let problem = format!(
                    "`mode` requires {k} backups; the number must be from 1 to {backups}, the number of backups"
                );
                return Err(ConfigError::new("mode", problem));
            }
            BackupMode::Synchronous => Needed::Exactly(backups),
        };
        spec.fan_out.check(spec.lag.as_ref())?;
        let bounds = spec.bounds;
        if let Some(problem) = bounds.and_then(Bounds::problem) {
            return Err(ConfigError::new("bounds", problem));
        }
        if let (Some(_), ReadFrom::Primary) = (bounds, spec.read_from) {
            let problem =
                "`bounds` has no effect with `read_from = \"primary\"`; remove one of them";
            return Err(ConfigError::new("bounds", problem));
        }
        let (read_from, fan_out, lag) = (spec.read_from, spec.fan_out, spec.lag.clone());
        let (primary, lead_time, promote_after) = (
            ReplicaIx::from_position(primary),
            spec.lead_time,
            spec.promote_after,
        );
        Ok(PrimaryBackup {
            primary,
            needed,
            read_from,
            fan_out,
            lag,
            lead_time,
            promote_after,
            bounds,
        })
    }

    pub(super) fn coordinator(
        &self,
        kind: ExchangeKind,
        location: LocationIx,
        placement: &Placement,
    ) -> LocationIx {
        let replica = match (kind, self.read_from) {
            (ExchangeKind::Read, ReadFrom::Nearest) => placement.nearest_to(location),
            _ => self.primary(placement),
        };
        placement.at[replica]
    }

    pub(super) fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        match exchange.kind {
            ExchangeKind::Read => self.read(exchange, context),
            ExchangeKind::Write => self.write(exchange, context),
        }
    }

    fn read(&self, exchange: &Exchange, context: &mut PolicyContext) {
        let replica = self.reader(exchange, context.placement);
        bounds::read(
            self.bounds,
            (replica, self.primary(context.placement)),
            exchange,
            context,
        );
    }

    /// If writers are throttled, a write waits until every backup would be within the bounds after
    /// it.
    fn write(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        let throttling = self.bounds.filter(|bounds| bounds.throttles_writers());
        let missing = throttling.and_then(|bounds| {
            self.backups(context.placement).find_map(|backup| {
                let version = bounds.missing_version_before(
                    exchange.version,
                    backup,
                    exchange.key,
                    context,
                )?;
                Some((backup, version))
            })
        });
        if let Some((replica, version)) = missing {
            return context
                .effects
                .push(Effect::AwaitVersion { replica, version });
        }
        context.apply(
            self.primary(context.placement),
            exchange.key,
            exchange.version,
        );
        if let Needed::Exactly(needed) = self.needed {
            self.commit_with(needed, exchange, context);
        }
        let waits_for_backups = matches!(self.needed, Needed::AllUp { .. }).then_some(ACK_TIMEOUT);
        let waits_for_time = Some(self.lead_time).filter(|lead| *lead > Span::ZERO);
        for after in waits_for_backups.into_iter().chain(waits_for_time) {
            let timer = Timer::WaitOver;
            context.effects.push(Effect::StartTimer {
                at: Participant::Coordinator,
                after,
                timer,
            });
        }
        self.fan_out.send(
            self.primary(context.placement),
            self.lag.as_ref(),
            exchange,
            context,
        );
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match (at, message) {
            (Participant::Replica(_), Message::CaughtUp)
                if exchange.kind == ExchangeKind::Write =>
            {
                self.write(exchange, context);
            }
            (Participant::Replica(_), Message::CaughtUp) => self.read(exchange, context),
            (Participant::Replica(replica), message) => {
                answer(replica, message, exchange, context);
                self.fan_out.forward(
                    self.primary(context.placement),
                    replica,
                    self.lag.as_ref(),
                    exchange,
                    context,
                );
            }
            (Participant::Coordinator, message) => {
                exchange.responses += u16::from(!matches!(message, Message::Timer(_)));
                let needed = match self.needed {
                    // Silent backups count as down.
                    Needed::AllUp { at_least } if context.now >= exchange.begun + ACK_TIMEOUT => {
                        at_least
                    }
                    _ => self.needed(exchange, context.placement),
                };
                self.commit_with(needed, exchange, context);
            }
        }
    }

    /// Whether fewer backups than the minimum are known to be available for a write.
    pub(super) fn is_known_unreachable(&self, exchange: &Exchange, placement: &Placement) -> bool {
        let is_up = |backup: &ReplicaIx| !placement.is_known_down(exchange.coordinator, *backup);
        let Needed::AllUp { at_least } = self.needed else {
            return false;
        };
        exchange.kind == ExchangeKind::Write
            && self.backups(placement).filter(is_up).count() < usize::from(at_least)
    }

    /// Number of backups that the write must wait for, as currently known.
    fn needed(&self, exchange: &Exchange, placement: &Placement) -> u16 {
        match self.needed {
            Needed::Exactly(needed) => needed,
            Needed::AllUp { at_least } => {
                let is_down =
                    |backup: &ReplicaIx| placement.is_known_down(exchange.coordinator, *backup);
                let up = self
                    .backups(placement)
                    .filter(|backup| !is_down(backup))
                    .count();
                (up as u16).max(at_least)
            }
        }
    }

    /// Commits a write if it has this number of acknowledgements and its commit time has come.
    fn commit_with(&self, needed: u16, exchange: &mut Exchange, context: &mut PolicyContext) {
        let has_come = context.now >= exchange.begun + self.lead_time;
        commit_if(has_come && exchange.responses >= needed, exchange, context);
    }

    pub(super) fn lag(&self) -> Option<&Dist<Span>> {
        self.lag.as_ref()
    }

    pub(super) const fn fan_out(&self) -> FanOut {
        self.fan_out
    }

    /// Number of replicas that a write waits for, including the primary.
    pub(super) fn awaited(&self, replicas: u16) -> u16 {
        match self.needed {
            Needed::Exactly(backups) => 1 + backups,
            Needed::AllUp { .. } => replicas,
        }
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        Capabilities {
            reads: ReadPath::Local,
            reads_are_fresh: self.read_from == ReadFrom::Primary,
            coupled: self.bounds.map(|_| Coupling::Waits),
            keeps_history: self
                .bounds
                .is_some_and(super::bounds::Bounds::needs_history),
            keeps_message_order: self.fan_out.keeps_order(),
            orders_writes: true,
            counts_versions: self.bounds.is_some_and(|bounds| bounds.versions.is_some()),
            leader: Some(self.primary),
            resends_missed: true,
            relays: matches!(self.fan_out, FanOut::Tree(_)),
            election: self.promote_after.map(|timeout| Election {
                timeout,
                voters: ReplicaSet::EMPTY,
                electable: ReplicaSet::FULL,
                lease: None,
            }),
            ..Capabilities::DEFAULT
        }
    }

    #[inline]
    pub(super) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        ask(self.reader(exchange, placement));
        1
    }

    /// Whether writes go directly to each backup.
    pub(super) fn is_isolable(&self) -> bool {
        matches!(self.fan_out, FanOut::PerKey | FanOut::Log)
            && self.bounds.is_none()
            && matches!(self.needed, Needed::Exactly(_))
            && self.lead_time == Span::ZERO
    }

    pub(super) fn isolated_write(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.begin();
        write.applied[self.primary] = Time::ZERO;
        for backup in self.backups(placement) {
            let lag = super::fan_out::lag(self.lag.as_ref(), exchange, backup);
            write.store(backup, round_trip(backup).delayed(lag));
        }
        if let Needed::Exactly(needed) = self.needed {
            write.commit(needed);
        }
    }

    fn primary(&self, placement: &Placement) -> ReplicaIx {
        placement.leader.unwrap_or(self.primary)
    }

    fn backups(&self, placement: &Placement) -> impl Iterator<Item = ReplicaIx> + use<> {
        let primary = self.primary(placement);
        placement
            .replicas()
            .filter(move |&replica| replica != primary)
    }

    fn reader(&self, exchange: &Exchange, placement: &Placement) -> ReplicaIx {
        match self.read_from {
            ReadFrom::Nearest => placement.nearest_to(exchange.coordinator),
            ReadFrom::Primary => self.primary(placement),
        }
    }
}
