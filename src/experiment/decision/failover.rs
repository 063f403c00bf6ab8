//! Faults in which a real primary loses writes that the simulated one keeps.
//!
//! The model replaces a primary only if it is down, and a primary that returns empty copies the
//! data of its backups. A real primary that is cut off is replaced while it still accepts writes,
//! and one that returns empty may wipe its backups.

use edgelag_core::base::{LocationIx, NamespaceIx, Probability, Time};
use edgelag_core::case::Case;
use edgelag_core::model::faults::{Disk, Fault, FaultEffect, LinkImpairment, Schedule};
use edgelag_core::model::replication::Policy;

/// Whether a primary of the namespace is cut off or returns empty, so that more writes may be lost
/// than were counted.
pub(super) fn may_lose_uncounted_writes(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let replicas = namespace.placement.at.as_slice();
    let (Policy::PrimaryBackup(_), Some(leader)) = (
        &namespace.policy,
        namespace.policy.leader(&namespace.placement),
    ) else {
        return false;
    };

    let promotes = namespace.capabilities.promotes();
    let first_primary = [replicas[leader]];
    let is_replaced = promotes
        && case.faults.iter().any(|fault| {
            let disk = fault.effect.takes_down(replicas[leader], index, replicas);
            disk.is_some()
        });
    let primaries = if is_replaced {
        replicas
    } else {
        &first_primary
    };

    for fault in &case.faults {
        for &primary in primaries {
            let loses_disk = fault.effect.takes_down(primary, index, replicas) == Some(Disk::Lost);
            let returns_empty = loses_disk && ends_before(fault, case.horizon);
            if returns_empty || (promotes && cuts_off(fault, primary, replicas)) {
                return true;
            }
        }
    }
    false
}

fn ends_before(fault: &Fault, horizon: Time) -> bool {
    match fault.schedule {
        Schedule::At { until, .. } => until < horizon,
        Schedule::Drawn { .. } => true,
    }
}

/// Whether the fault drops all messages between the primary and a backup, in either direction.
fn cuts_off(fault: &Fault, primary: LocationIx, replicas: &[LocationIx]) -> bool {
    let FaultEffect::Link { ends, impairment } = &fault.effect else {
        return false;
    };
    let drops_all = *impairment == LinkImpairment::Down
        || *impairment == LinkImpairment::Lossy(Probability::ONE);

    drops_all
        && replicas
            .iter()
            .any(|&backup| ends.affects(primary, backup) || ends.affects(backup, primary))
}
