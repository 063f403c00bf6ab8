//! Operations that cannot succeed, because too few replicas are available.

use super::Quorum;
use crate::model::replication::exchange::{Exchange, ExchangeKind, bit};
use crate::model::replication::replicas::Placement;

impl Quorum {
    /// Whether the coordinator knows that too few replicas are available for an operation.
    pub(in crate::model::replication) fn is_known_unreachable(
        &self,
        exchange: &Exchange,
        placement: &Placement,
    ) -> bool {
        let (mut available, mut count) = (0, 0);
        let mut add = |home| {
            let replica = self.home_or_stand_in(home, exchange, placement);
            // One stand-in for two home replicas counts once.
            let is_counted = available & bit(replica) != 0;
            if !is_counted && !placement.is_known_down(exchange.coordinator, replica) {
                (available, count) = (available | bit(replica), count + 1);
            }
        };
        if exchange.kind == ExchangeKind::Read {
            return self.asked(exchange, placement, add) > count;
        }
        self.homes(exchange.key, placement)
            .iter()
            .for_each(&mut add);
        let coordinator = placement.nearest_to(exchange.coordinator);
        self.regions.as_ref().map_or(count < self.w, |regions| {
            !regions.has_enough(self.scope, coordinator, self.w, available)
        })
    }
}
