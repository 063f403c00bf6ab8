//! Leaderless replication with N, R and W, as in Dynamo (DeCandia et al., SOSP 2007) and modelled
//! by PBS (Bailis et al., VLDB 2012). A write commits when W acknowledgements have reached the
//! coordinator; [`Scope`] says which acknowledgements count. Reads change replicas only through
//! read repair.
//!
//! The N replicas that store a key are its *home replicas*. In a sloppy quorum, a *stand-in* takes
//! the place of a home replica that is down.

mod hints;
mod regions;
mod spec;

pub(crate) use hints::HintsSpec;
pub use spec::{Coordinator, QuorumSpec, Scope};
pub(crate) use spec::{ReadRepair, ReadsTo, WritesTo};

use rand::RngExt;

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Span, Time, Version};

use super::asker::Destination;
use super::capabilities::{Capabilities, Coupling, ReadPath};
use super::config::{ConfigError, FindLocation};
use super::contacts::ContactsSpec;
use super::context::PolicyContext;
use super::effect::{Message, Participant, Timer};
use super::epidemic::Epidemic;
use super::exchange::{Exchange, ExchangeKind};
use super::homes::Homes;
use super::isolated::{IsolatedWrite, ReplicaRoundTrip};
use super::placement::Placement;
use super::protocol::Protocol;
use super::replica_set::ReplicaSet;
use super::sampling::SelectionSampler;
use crate::hedge_delay::HedgeAfter;
use regions::Regions;

/// The three numbers that define a quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QuorumSizes {
    /// The number of replicas that store a key.
    pub n: u16,
    /// The number of responses that a read waits for.
    pub r: u16,
    /// The number of acknowledgements that a write waits for.
    pub w: u16,
}

/// A [`Coordinator`] whose location has been looked up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ResolvedCoordinator {
    Nearest,
    Local,
    At(LocationIx),
}

impl ResolvedCoordinator {
    fn new(spec: &Coordinator, find_location: FindLocation) -> Result<Self, ConfigError> {
        match spec {
            Coordinator::Nearest => Ok(ResolvedCoordinator::Nearest),
            Coordinator::Local => Ok(ResolvedCoordinator::Local),
            Coordinator::At(name) => match find_location(name) {
                Some(location) => Ok(ResolvedCoordinator::At(location)),
                None => Err(ConfigError::new(
                    "coordinator",
                    format!("unknown location `{name}`"),
                )),
            },
        }
    }
}

/// A checked quorum policy. [`QuorumSpec`] explains the fields of the same names.
#[derive(Clone, Debug)]
pub struct Quorum {
    n: u16,
    r: u16,
    w: u16,
    coordinator: ResolvedCoordinator,
    reads_to: ReadsTo,
    writes_to: WritesTo,
    /// `None` if the responses of all replicas count alike.
    regions: Option<Regions>,
    read_repair: ReadRepair,
    hints: Option<HintsSpec>,
    sloppy: bool,
    /// Whether there are more replicas than copies, and different keys have different home
    /// replicas.
    has_ring: bool,
    anti_entropy: Option<ContactsSpec>,
    hedge: Option<HedgeAfter>,
}

/// Construction, and what follows from the parameters alone.
impl Quorum {
    pub(super) fn new(
        spec: &QuorumSpec,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Quorum, ConfigError> {
        let replica_count = placement.count();
        spec.check_sloppy(replica_count)?;
        let n = spec.resolve_n(replica_count)?;
        // Regions are sets of replicas, so this limit is checked before they are built.
        spec.check_replica_count(replica_count)?;

        let regions = if spec.is_regional() {
            Some(Regions::new(spec, placement, find_location)?)
        } else {
            None
        };

        spec.check_sizes(n, "n, the number of replicas")?;
        spec.check_combinations()?;
        spec.check_hedge(regions.as_ref().map_or(n, Regions::smallest_size))?;
        spec.check_repair(n, replica_count)?;

        Ok(Quorum {
            n,
            r: spec.r,
            w: spec.w,
            coordinator: ResolvedCoordinator::new(&spec.coordinator, find_location)?,
            reads_to: spec.reads_to,
            writes_to: spec.writes_to,
            regions,
            read_repair: spec.read_repair,
            hints: spec.hints,
            sloppy: spec.sloppy,
            has_ring: !spec.sloppy && n < replica_count,
            anti_entropy: spec.anti_entropy.clone(),
            hedge: spec.hedge,
        })
    }

    /// N, R and W; `None` if responses count by region, so that no single number describes them.
    pub fn sizes(&self) -> Option<QuorumSizes> {
        if self.regions.is_some() {
            return None;
        }

        Some(QuorumSizes {
            n: self.n,
            r: self.r,
            w: self.w,
        })
    }

    /// N, R and W of a quorum in its textbook form, for which formulas are known: each operation is
    /// coordinated where it enters, goes to all replicas, and has no other effects. `None` for all
    /// other quorums.
    pub fn classical_sizes(&self) -> Option<QuorumSizes> {
        let is_classical = self.coordinator == ResolvedCoordinator::Local
            && self.reads_to == ReadsTo::All
            && self.writes_to == WritesTo::All
            && self.read_repair == ReadRepair::None
            && !self.sloppy
            && self.anti_entropy.is_none()
            && self.hedge.is_none();
        if !is_classical {
            return None;
        }

        self.sizes()
    }

    /// Whether every read quorum overlaps every write quorum.
    fn is_strict(&self) -> bool {
        self.regions.is_none() && self.r + self.w > self.n
    }

    /// Whether a read sends one round of requests to home replicas, and replies as soon as it has R
    /// responses.
    fn has_plain_reads(&self) -> bool {
        self.hedge.is_none() && self.read_repair != ReadRepair::Blocking && !self.sloppy
    }

    /// Whether reads can stay stale after a fault, because nothing delivers the writes that a
    /// replica has missed. A strict quorum is safe even without repair: each read finds the write
    /// at another replica.
    pub(super) fn keeps_gaps(&self) -> bool {
        let repairs = self.hints.is_some()
            || self.anti_entropy.is_some()
            || self.read_repair != ReadRepair::None;

        !self.is_strict() && !repairs
    }

    pub(super) fn lacks_writes_until_used(&self, has_faults: bool) -> bool {
        let relies_on_reads = self.read_repair != ReadRepair::None && self.hints.is_none();
        self.writes_to != WritesTo::All || (has_faults && relies_on_reads)
    }

    pub(super) fn forgets_deletes(&self) -> bool {
        self.anti_entropy
            .as_ref()
            .is_some_and(ContactsSpec::forgets_deletes)
    }

    #[inline]
    pub(super) fn hedge(&self) -> Option<HedgeAfter> {
        self.hedge
    }

    pub(super) fn wait_for_hints(&self) -> Span {
        let hints = self.hints;
        hints.map_or(Span::ZERO, |hints| hints.after + hints.retry)
    }

    pub(super) fn varies_read_targets(&self) -> bool {
        self.reads_to == ReadsTo::Random || self.hedge.is_some()
    }

    /// Whether every write goes to all replicas and waits for any W acknowledgements, and every
    /// read takes one round.
    pub(super) fn is_isolable(&self) -> bool {
        self.has_plain_reads()
            && self.regions.is_none()
            && !self.has_ring
            && self.anti_entropy.is_none()
    }
}

/// Which replicas an operation contacts.
impl Quorum {
    /// The home replicas of a key. In a sloppy quorum, all keys have the same home replicas.
    #[inline]
    fn homes(&self, key: KeyId, placement: &Placement) -> Homes {
        if self.has_ring {
            Homes::on_ring(key, self.n, placement.count())
        } else {
            Homes::first(self.n)
        }
    }

    /// Whether a replica may store a key, as one of its homes or as a stand-in.
    pub(super) fn may_store(&self, replica: ReplicaIx, key: KeyId, placement: &Placement) -> bool {
        self.sloppy || self.homes(key, placement).contains(replica)
    }

    /// The stand-in for a home replica of a sloppy quorum. The replicas after the first N are the
    /// stand-ins, assigned round-robin: with N = 3 of 5 replicas, the homes 0, 1 and 2 have the
    /// stand-ins 3, 4 and 3.
    fn stand_in(&self, home: ReplicaIx, placement: &Placement) -> ReplicaIx {
        let stand_in_count = placement.count() - self.n;
        ReplicaIx(self.n + home.0 % stand_in_count)
    }

    /// The home replica, or its stand-in if the quorum is sloppy and the home replica is known to
    /// be down.
    fn home_or_stand_in(
        &self,
        home: ReplicaIx,
        exchange: &Exchange,
        placement: &Placement,
    ) -> ReplicaIx {
        if self.sloppy && placement.is_known_down(exchange.coordinator, home) {
            self.stand_in(home, placement)
        } else {
            home
        }
    }

    /// The region to which a read is confined; `None` without regions.
    #[inline]
    fn region_of(&self, read: &Exchange, placement: &Placement) -> Option<ReplicaSet> {
        let regions = self.regions.as_ref()?;
        Some(regions.local_region(read, placement))
    }

    /// The replicas that a read can ask, nearest first.
    #[inline]
    fn readable_replicas(
        &self,
        read: &Exchange,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + Clone {
        let homes = self.homes(read.key, placement);
        let region = self.region_of(read, placement);

        placement.nearest_first(
            read.coordinator,
            read.rng_stream,
            move |replica| match region {
                Some(region) => region.contains(replica),
                None => homes.contains(replica),
            },
        )
    }

    /// Calls `choose` for `needed` random home replicas in the coordinator's region; all subsets
    /// are equally likely. Replicas that the coordinator knows to be down are chosen only if too
    /// few replicas are up.
    fn choose_random_homes(
        &self,
        needed: u16,
        exchange: &Exchange,
        placement: &Placement,
        mut choose: impl FnMut(ReplicaIx),
    ) {
        let region = self.region_of(exchange, placement);
        let homes = self
            .homes(exchange.key, placement)
            .iter()
            .filter(|&home| region.is_none_or(|region| region.contains(home)));
        let is_down = |home| placement.is_known_down(exchange.coordinator, home);

        let down = homes.clone().filter(|&home| is_down(home)).count() as u16;
        let up = homes.clone().count() as u16 - down;
        let mut among_up = SelectionSampler {
            needed: needed.min(up),
            remaining: up,
        };
        let mut among_down = SelectionSampler {
            needed: needed.saturating_sub(up),
            remaining: down,
        };

        let mut rng = exchange.rng_stream.rng();
        for home in homes {
            let sampler = if is_down(home) {
                &mut among_down
            } else {
                &mut among_up
            };
            if sampler.chooses_next(&mut rng) {
                choose(home);
            }
        }
    }

    /// Whether the coordinator knows that too few replicas are available for an operation.
    pub(super) fn lacks_replicas(&self, exchange: &Exchange, placement: &Placement) -> bool {
        // `available.count()` would be too low if the namespace has more replicas than a
        // `ReplicaSet` can hold, so `count` is kept separately.
        let mut available = ReplicaSet::EMPTY;
        let mut count = 0;
        let mut count_if_available = |home| {
            let replica = self.home_or_stand_in(home, exchange, placement);
            let is_down = placement.is_known_down(exchange.coordinator, replica);

            // One stand-in for two home replicas counts once.
            if !is_down && !available.contains(replica) {
                available.insert(replica);
                count += 1;
            }
        };

        if exchange.kind == ExchangeKind::Read {
            let needed = self.for_each_read_target(exchange, placement, count_if_available);
            return count < needed;
        }

        for home in self.homes(exchange.key, placement).iter() {
            count_if_available(home);
        }
        match &self.regions {
            Some(regions) => !regions.is_write_quorum(available, self.w, exchange, placement),
            None => count < self.w,
        }
    }
}

/// Reads, with hedging and read repair.
impl Quorum {
    fn read(&self, read: &Exchange, context: &mut PolicyContext) {
        let placement = context.placement;
        self.for_each_read_target(read, placement, |home| {
            let replica = self.home_or_stand_in(home, read, placement);
            context.send_to(replica, Message::Read);
        });

        if let Some(hedge) = self.hedge
            && let Some(delay) = context.read_latencies.hedge_delay(read.coordinator, hedge)
        {
            context.start_timer(Timer::Hedge, delay);
        }
    }

    /// Sends a read to one more replica, unless the read already has its R responses. Among the
    /// replicas that it has not asked, this is the nearest, or a random replica with
    /// [`ReadsTo::Random`].
    fn send_hedged_read(&self, read: &Exchange, context: &mut PolicyContext) {
        if read.responses >= self.r {
            return;
        }

        let placement = context.placement;
        let mut asked = ReplicaSet::EMPTY;
        self.for_each_read_target(read, placement, |home| asked.insert(home));

        let mut candidates = self
            .readable_replicas(read, placement)
            .filter(|&home| !asked.contains(home))
            .map(|home| self.home_or_stand_in(home, read, placement))
            .filter(|&replica| !placement.is_known_down(read.coordinator, replica));
        let count = candidates.clone().count();

        let position = if self.reads_to == ReadsTo::Random && count > 0 {
            read.rng_stream.named("hedge").rng().random_range(0..count)
        } else {
            0
        };
        if let Some(replica) = candidates.nth(position) {
            context.send_to(replica, Message::Read);
        }
    }

    /// Handles a replica's response to a read. The R-th response answers the client, unless a
    /// blocking repair must come first.
    fn receive_read_reply(
        &self,
        by: ReplicaIx,
        version: Version,
        read_at: Time,
        read: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        // A replica that a hedged read has asked twice counts once.
        if read.responded.contains(by) {
            return;
        }

        // After the first R responses, only asynchronous repair has a use for more.
        let is_late = read.responses >= self.r;
        if is_late && self.read_repair != ReadRepair::Asynchronous {
            return;
        }

        read.add_response(by, version, read_at, &mut context.replicas);
        if read.responses < self.r {
            return;
        }

        match self.read_repair {
            ReadRepair::None => context.reply_collected(read),
            ReadRepair::Asynchronous => {
                context.repair_outdated(read);
                read.mark_repaired();
                if !is_late {
                    context.reply_collected(read);
                }
            }
            ReadRepair::Blocking if read.outdated_replicas().is_empty() => {
                context.reply_collected(read);
            }
            ReadRepair::Blocking => context.repair_outdated(read),
        }
    }

    /// Handles the acknowledgement of a read repair. With blocking repair, the last acknowledgement
    /// triggers the reply to the client.
    fn receive_repair_ack(&self, by: ReplicaIx, read: &mut Exchange, context: &mut PolicyContext) {
        read.needs_no_store.insert(by);

        if self.read_repair == ReadRepair::Blocking && read.outdated_replicas().is_empty() {
            context.reply_collected(read);
        }
    }
}

/// Writes, with hinted handoff and anti-entropy.
impl Quorum {
    fn write(&self, write: &Exchange, context: &mut PolicyContext) {
        let placement = context.placement;

        if self.writes_to == WritesTo::Random {
            self.choose_random_homes(self.w, write, placement, |home| {
                context.send_to(home, Message::Store);
            });
        } else if let Some(regions) = &self.regions {
            regions.send_write(write, context);
        } else {
            for home in self.homes(write.key, placement).iter() {
                let replica = self.home_or_stand_in(home, write, placement);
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

    fn receive_write_ack(&self, by: ReplicaIx, write: &mut Exchange, context: &mut PolicyContext) {
        // A replica that has received the write twice, once as a hint, counts once.
        if write.responded.contains(by) {
            return;
        }
        write.responded.insert(by);

        let Some(regions) = &self.regions else {
            context.count_acknowledgement(write, self.w);
            return;
        };
        if regions.is_write_quorum(write.responded, self.w, write, context.placement) {
            context.commit_once(write);
        }
    }

    /// Stores hints for the home replicas that have not acknowledged a write before the timeout. In
    /// a sloppy quorum their stand-ins hold the hints, otherwise the coordinator does.
    fn store_hints(&self, write: &Exchange, context: &mut PolicyContext) {
        let Some(hints) = &self.hints else {
            return;
        };

        let placement = context.placement;
        for home in self.homes(write.key, placement).iter() {
            if write.responded.contains(home) || !hints.is_within_window(home, write, placement) {
                continue;
            }

            if self.sloppy {
                // The stand-in may already have the write, as the stand-in for another replica.
                let stand_in = self.stand_in(home, placement);
                if !write.responded.contains(stand_in) {
                    context.send_to(stand_in, Message::Store);
                }
                hints.schedule_delivery(Participant::Replica(stand_in), home, context);
            } else {
                hints.schedule_delivery(Participant::Coordinator, home, context);
            }
        }
    }

    /// Makes one attempt to deliver the hint that `holder` has for `home`.
    fn hand_off(
        &self,
        holder: Participant,
        home: ReplicaIx,
        write: &Exchange,
        context: &mut PolicyContext,
    ) {
        // The hint for a delete is dropped when the tombstone of that delete has expired.
        if let Some(contacts) = &self.anti_entropy
            && contacts.tombstone_has_expired(write, context.now)
        {
            return;
        }

        if let Some(hints) = &self.hints {
            hints.hand_off(holder, home, write, context);
        }
    }

    /// The spread of a key's writes by anti-entropy; `None` without it.
    fn epidemic(&self, key: KeyId, placement: &Placement) -> Option<Epidemic<'_>> {
        Some(Epidemic {
            spec: self.anti_entropy.as_ref()?,
            homes: self.homes(key, placement),
        })
    }

    pub(super) fn compute_isolated_write(
        &self,
        placement: &Placement,
        write: &mut IsolatedWrite,
        mut round_trip: impl FnMut(ReplicaIx) -> ReplicaRoundTrip,
    ) {
        write.begin();
        for replica in placement.replicas() {
            write.store(replica, round_trip(replica));
        }
        write.commit(self.w);
    }
}

/// Dispatch of messages and timers to the methods above.
impl Quorum {
    fn receive_at_replica(
        &self,
        replica: ReplicaIx,
        message: Message,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        if message == Message::Relay {
            context.serve(replica, Message::Store, exchange);
            if let Some(regions) = &self.regions {
                regions.forward_write(replica, context);
            }
        } else {
            context.serve(replica, message, exchange);
        }
    }

    fn receive_at_coordinator(
        &self,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match message {
            Message::ReadReply {
                by,
                version,
                read_at,
            } => {
                self.receive_read_reply(by, version, read_at, exchange, context);
            }
            Message::Stored { by } => match exchange.kind {
                ExchangeKind::Read => self.receive_repair_ack(by, exchange, context),
                ExchangeKind::Write => self.receive_write_ack(by, exchange, context),
            },
            Message::Timer(Timer::Hedge) => self.send_hedged_read(exchange, context),
            Message::Timer(Timer::AckTimeout) => self.store_hints(exchange, context),
            _ => {}
        }
    }
}

impl Protocol for Quorum {
    fn capabilities(&self) -> Capabilities {
        let reaches_homes = self.writes_to == WritesTo::All || self.anti_entropy.is_some();
        let all_are_homes = !self.sloppy && !self.has_ring;
        let reads = if self.has_plain_reads() {
            ReadPath::Collected
        } else {
            ReadPath::AfterStep
        };

        // To merge a write, its coordinator must be a replica that stores the key.
        let merges = self.coordinator == ResolvedCoordinator::Nearest
            && self.writes_to == WritesTo::All
            && !self.has_ring;

        Capabilities {
            reaches_all: reaches_homes && all_are_homes,
            reads,
            reads_are_fresh: self.is_strict() && !self.sloppy && !self.forgets_deletes(),
            coupled: (self.read_repair != ReadRepair::None).then_some(Coupling::Repairs),
            merges,
            ..Capabilities::DEFAULT
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ExchangeKind,
        _: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        let (fixed, near) = match self.coordinator {
            ResolvedCoordinator::Nearest => (None, placement.equally_near(from)),
            ResolvedCoordinator::Local => (Some(from), &[][..]),
            ResolvedCoordinator::At(fixed) => (Some(fixed), &[][..]),
        };

        let locations = near.iter().map(|&replica| placement.at[replica]);
        locations.chain(fixed).map(Destination::coordinator)
    }

    #[inline]
    fn for_each_read_target(
        &self,
        read: &Exchange,
        placement: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        match (self.reads_to, self.region_of(read, placement)) {
            // Of answers that arrive at the same instant, that of the replica asked first counts.
            (ReadsTo::All, _) if placement.has_ties() => {
                self.readable_replicas(read, placement).for_each(ask);
            }
            (ReadsTo::All, Some(region)) => {
                for replica in region.iter() {
                    ask(replica);
                }
            }
            (ReadsTo::All, None) => {
                for home in self.homes(read.key, placement).iter() {
                    ask(home);
                }
            }
            (ReadsTo::Nearest, _) => {
                for replica in self
                    .readable_replicas(read, placement)
                    .take(usize::from(self.r))
                {
                    ask(replica);
                }
            }
            (ReadsTo::Random, _) => self.choose_random_homes(self.r, read, placement, ask),
        }

        self.r
    }

    fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext) {
        match exchange.kind {
            ExchangeKind::Read => self.read(exchange, context),
            ExchangeKind::Write => self.write(exchange, context),
        }
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        match message {
            Message::Timer(Timer::Contact)
            | Message::Spread
            | Message::Revive(_)
            | Message::Pull { .. } => {
                if let Some(epidemic) = self.epidemic(exchange.key, context.placement) {
                    epidemic.receive(at, message, exchange, context);
                }
            }
            Message::Timer(Timer::HandOff(home)) => self.hand_off(at, home, exchange, context),
            _ => match at {
                Participant::Replica(replica) => {
                    self.receive_at_replica(replica, message, exchange, context);
                }
                Participant::Coordinator => self.receive_at_coordinator(message, exchange, context),
            },
        }
    }
}
