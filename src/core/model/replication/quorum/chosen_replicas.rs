//! Which replicas the operations of a quorum contact.

use rand::RngExt;

use super::{Quorum, ReadsTo, regions, send};
use crate::base::{KeyId, LocationIx, ReplicaIx};
use crate::model::replication::context::PolicyContext;
use crate::model::replication::effect::{Message, Participant};
use crate::model::replication::exchange::{Exchange, bit};
use crate::model::replication::homes::Homes;
use crate::model::replication::replicas::Placement;

impl Quorum {
    #[inline]
    pub(in crate::model::replication) fn asked(
        &self,
        exchange: &Exchange,
        placement: &Placement,
        ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        match (
            self.reads_to,
            self.region_of(exchange.coordinator, placement),
        ) {
            (ReadsTo::All, None) => self.homes(exchange.key, placement).iter().for_each(ask),
            (ReadsTo::All, Some(region)) => regions::members(region).for_each(ask),
            (ReadsTo::Nearest, _) => {
                self.readable(exchange, placement)
                    .take(usize::from(self.r))
                    .for_each(ask);
            }
            (ReadsTo::Random, _) => {
                choose_random(
                    exchange,
                    placement,
                    self.r,
                    self.homes(exchange.key, placement),
                    ask,
                );
            }
        }
        self.r
    }

    /// The replicas that a read can ask, nearest first.
    #[inline]
    fn readable(
        &self,
        exchange: &Exchange,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> + Clone {
        let homes = self.homes(exchange.key, placement);
        let region = self.region_of(exchange.coordinator, placement);
        let nearest = placement.nearest[exchange.coordinator].iter().copied();
        nearest.filter(move |&replica| {
            region.map_or(homes.contains(replica), |region| region & bit(replica) != 0)
        })
    }

    /// The home replicas of a key. A sloppy quorum has the same ones for all keys.
    #[inline]
    pub(super) fn homes(&self, key: KeyId, placement: &Placement) -> Homes {
        if self.has_ring {
            Homes::on_ring(key, self.n, placement.count())
        } else {
            Homes::all(self.n)
        }
    }

    /// Whether a replica may store a key.
    pub(in crate::model::replication) fn stores(
        &self,
        replica: ReplicaIx,
        key: KeyId,
        placement: &Placement,
    ) -> bool {
        self.sloppy || self.homes(key, placement).contains(replica)
    }

    /// The replicas in the region of a coordinator as a bit set; `None` if the scope is all
    /// replicas.
    #[inline]
    fn region_of(&self, coordinator: LocationIx, placement: &Placement) -> Option<u64> {
        self.regions
            .as_ref()
            .map(|regions| regions.of(placement.nearest_to(coordinator)))
    }

    /// The home replica, or its stand-in if the quorum is sloppy and the home replica is known to
    /// be down.
    pub(super) fn home_or_stand_in(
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

    /// The stand-in for a home replica; home replicas are assigned to stand-ins in turn.
    pub(super) fn stand_in(&self, home: ReplicaIx, placement: &Placement) -> ReplicaIx {
        let others = (placement.count() - self.n).max(1);
        ReplicaIx(self.n + home.0 % others)
    }

    /// Sends a hedged read to a replica not asked so far: the nearest one, or a random one if reads
    /// go to random replicas.
    pub(super) fn send_hedged_read(&self, exchange: &Exchange, context: &mut PolicyContext) {
        if exchange.responses >= self.r {
            return;
        }
        let placement = context.placement;
        let mut asked = 0;
        self.asked(exchange, placement, |replica| asked |= bit(replica));
        let others = self
            .readable(exchange, placement)
            .filter(|&replica| asked & bit(replica) == 0)
            .map(|replica| self.home_or_stand_in(replica, exchange, placement))
            .filter(|&replica| !placement.is_known_down(exchange.coordinator, replica));
        let skipped = match self.reads_to {
            ReadsTo::Random => exchange
                .rng_stream
                .named("hedge")
                .rng()
                .random_range(0..others.clone().count().max(1)),
            ReadsTo::All | ReadsTo::Nearest => 0,
        };
        if let Some(next) = { others }.nth(skipped) {
            context
                .effects
                .push(send(Participant::Coordinator, next, Message::Read));
        }
    }
}

/// Chooses `needed` of the home replicas at random, all subsets equally likely (selection sampling;
/// Knuth, TAOCP 2, algorithm 3.4.2 S). Replicas that the coordinator knows to be down are chosen
/// only if the others do not suffice.
pub(super) fn choose_random(
    exchange: &Exchange,
    placement: &Placement,
    needed: u16,
    homes: Homes,
    mut choose: impl FnMut(ReplicaIx),
) {
    let mut rng = exchange.rng_stream.rng();
    let is_down = |replica: ReplicaIx| placement.is_known_down(exchange.coordinator, replica);
    let down = homes.iter().filter(|&replica| is_down(replica)).count() as u16;
    let up = homes.count() - down;
    // Index 0: replicas that are up; index 1: replicas that are down.
    let (mut remaining, mut needed) = ([up, down], [needed.min(up), needed.saturating_sub(up)]);
    for replica in homes.iter() {
        let group = usize::from(is_down(replica));
        if rng.random_range(0..remaining[group]) < needed[group] {
            choose(replica);
            needed[group] -= 1;
        }
        remaining[group] -= 1;
    }
}
