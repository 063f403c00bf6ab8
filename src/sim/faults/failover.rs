//! Failover: clients of a site that is down use another location.

use edgelag_base::LocationIx;
use edgelag_model::faults::{FaultEffect, SiteClients};

use super::{ActiveFault, Faults};

impl ActiveFault<'_> {
    /// Whether clients know that the fault makes a location unavailable. Without edge caches
    /// (`has_edge`), faults of caches alone do not matter.
    pub(crate) fn marks_unavailable(&self, location: LocationIx, has_edge: bool) -> bool {
        match &self.fault.effect {
            FaultEffect::Site {
                at, caches_only, ..
            } => self.is_detected && at.contains(&location) && (has_edge || !caches_only),
            _ => false,
        }
    }

    /// Whether clients of the site fail over to another location.
    pub(crate) fn has_failover(&self) -> bool {
        matches!(
            self.fault.effect,
            FaultEffect::Site {
                clients: SiteClients::NextNearest,
                ..
            }
        )
    }
}

impl Faults<'_> {
    /// The fault that makes the clients of a location fail over, if any.
    pub(crate) fn failover_cause(
        &self,
        home: LocationIx,
        has_edge: bool,
    ) -> Option<&ActiveFault<'_>> {
        self.active
            .iter()
            .find(|active| active.marks_unavailable(home, has_edge) && active.has_failover())
    }

    /// Whether another location is available as far as the clients of `home` know.
    pub(crate) fn can_fail_over_to(
        &self,
        home: LocationIx,
        target: LocationIx,
        has_edge: bool,
    ) -> bool {
        let is_unavailable = self
            .active
            .iter()
            .any(|active| active.marks_unavailable(target, has_edge));
        target != home && !is_unavailable && !self.is_partition_detected(home, target)
    }
}
