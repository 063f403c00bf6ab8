//! Decides when clients fail over from a location that is down, and where they can go.

use edgelag_base::LocationIx;
use edgelag_model::faults::{FaultEffect, SiteClients};

use super::{ActiveFault, Faults};

impl ActiveFault<'_> {
    /// Returns whether clients consider `location` unavailable because of this fault. A cache-only
    /// outage affects only clients that use edge caches (`has_edge`).
    pub(crate) fn marks_unavailable(&self, location: LocationIx, has_edge: bool) -> bool {
        match &self.fault.effect {
            FaultEffect::Site {
                at, caches_only, ..
            } => self.is_detected && at.contains(&location) && (has_edge || !caches_only),
            _ => false,
        }
    }

    /// Returns whether this fault is an outage whose clients fail over to another location.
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
    /// Returns the fault that is forcing clients at `home` to fail over, if any.
    pub(crate) fn failover_cause(
        &self,
        home: LocationIx,
        has_edge: bool,
    ) -> Option<&ActiveFault<'_>> {
        self.active
            .iter()
            .find(|active| active.marks_unavailable(home, has_edge) && active.has_failover())
    }

    /// Returns whether clients at `home` can fail over to `target`, judging only by detected
    /// faults.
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
