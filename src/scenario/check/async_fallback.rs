//! Rejects faults that would make a system fall back to asynchronous replication.
//!
//! When too few replicas acknowledge a write, MySQL waits 10 s and then commits without them. The
//! simulated primary keeps waiting instead, so it would report failed writes where MySQL accepts
//! them, and no data loss where MySQL can lose them in a failover.

use edgelag_base::{NamespaceIx, ReplicaIx};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{Fault, FaultEffect};
use edgelag_model::replication::PolicyKind;

use crate::check::faults::fault_table;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, quoted};

/// Reports each namespace with `limits.async_fallback` whose primary can run short of backups.
pub(crate) fn check_async_fallback(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let Some(fault) = find_trigger(case, NamespaceIx::from_position(position)) else {
            continue;
        };

        let message = format!(
            "this fault leaves the primary of `{}` with too few backups, so it would fall back to \
             asynchronous replication, which edgelag doesn't model",
            namespace.name
        );
        let help = format!(
            "for the worst-case data loss, use mode = \"asynchronous\"; or if you disabled the \
             fallback, set namespace.{}.limits.async_fallback = false",
            quoted(&namespace.name)
        );
        let (_, spec) = fault_table(file, fault);
        errors.push(Diagnostic::new_with_help(message, spec.what.span(), help));
    }
}

/// Returns the first fault that can trigger the fallback, alone or with overlapping faults.
fn find_trigger(case: &Case, index: NamespaceIx) -> Option<&Fault> {
    let namespace = &case.namespaces[index];
    let PolicyKind::PrimaryBackup(policy) = namespace.policy.kind() else {
        return None;
    };
    if !namespace.limits.as_ref()?.async_fallback || policy.min_acks() == 0 {
        return None;
    }

    let faults: Vec<&Fault> = case
        .faults_affecting(index)
        .map(|(_, fault)| fault)
        .filter(|fault| fault.effect.can_drop_responses())
        .collect();
    let connectivity = |faults| Connectivity {
        index,
        namespace,
        faults,
    };

    // Any replica may become the primary once a fault has hit the first one.
    let first_primary = namespace.policy.initial_leader()?;
    let may_fail_over =
        namespace.policy.promotes() && connectivity(faults.clone()).may_fail_over(first_primary);
    let primaries: Vec<ReplicaIx> = namespace
        .placement
        .replicas()
        .filter(|&replica| may_fail_over || replica == first_primary)
        .collect();

    faults.iter().copied().find(|fault| {
        let overlapping = faults
            .iter()
            .filter(|other| may_be_active_at_start(other, fault));
        let during = connectivity(overlapping.copied().collect());
        primaries.iter().any(|&primary| {
            during.is_up(primary) && during.count_backups(primary) < usize::from(policy.min_acks())
        })
    })
}

/// Returns whether `other` can be active when `fault` starts. Random faults can overlap any fault.
fn may_be_active_at_start(other: &Fault, fault: &Fault) -> bool {
    match (other.schedule.fixed_period(), fault.schedule.fixed_period()) {
        (Some(other), Some(fault)) => other.contains(&fault.start),
        _ => true,
    }
}

/// The state of a namespace's replicas and links while all of `faults` are active.
struct Connectivity<'c> {
    index: NamespaceIx,
    namespace: &'c Namespace,
    faults: Vec<&'c Fault>,
}

impl Connectivity<'_> {
    fn is_up(&self, replica: ReplicaIx) -> bool {
        let locations = &self.namespace.placement.at;
        self.faults.iter().all(|fault| {
            let outage = fault
                .effect
                .takes_down(locations[replica], self.index, locations);
            outage.is_none()
        })
    }

    fn are_connected(&self, a: ReplicaIx, b: ReplicaIx) -> bool {
        let [a, b] = [a, b].map(|replica| self.namespace.placement.at[replica]);
        self.faults.iter().all(|fault| match &fault.effect {
            FaultEffect::Link { ends, .. } => !ends.affects(a, b) && !ends.affects(b, a),
            _ => true,
        })
    }

    /// Counts the backups that can acknowledge `primary`'s writes.
    fn count_backups(&self, primary: ReplicaIx) -> usize {
        self.namespace
            .placement
            .replicas()
            .filter(|&backup| backup != primary)
            .filter(|&backup| self.is_up(backup) && self.are_connected(primary, backup))
            .count()
    }

    /// Returns whether `primary` is down or partitioned from a majority of the replicas.
    fn may_fail_over(&self, primary: ReplicaIx) -> bool {
        let placement = &self.namespace.placement;
        let unreachable = placement
            .replicas()
            .filter(|&replica| !self.are_connected(primary, replica));
        !self.is_up(primary) || unreachable.count() > usize::from(placement.count() / 2)
    }
}
