//! Warns of faults after which reads stay stale, because nothing repairs the replicas.

use edgelag_core::base::NamespaceIx;
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::faults::{FaultEffect, LinkImpairment};
use edgelag_core::model::replication::Policy;

/// The warnings of a case, one for each namespace.
pub(crate) fn missing_repairs(case: &Case) -> impl Iterator<Item = String> {
    let is_hit = |index: usize, namespace: &Namespace| {
        let mut effects = case.faults.iter().map(|fault| &fault.effect);
        effects.any(|effect| some_miss_writes(effect, NamespaceIx::from_position(index), namespace))
    };
    let unrepaired = case
        .namespaces
        .iter()
        .enumerate()
        .filter(move |(index, namespace)| {
            namespace.placement.count() > 1
                && namespace.policy.keeps_gaps()
                && is_hit(*index, namespace)
        });
    unrepaired.map(|(_, namespace)| {
        let repair = match namespace.policy {
            Policy::Stores(_) => "remove `catch_up = false`",
            _ => "set `hints`, `read_repair` or `anti_entropy`",
        };
        format!(
            "replicas of `{}` never receive the writes that they miss in a fault, so reads stay stale after it; \
             {repair}",
            namespace.name
        )
    })
}

/// Whether a fault can prevent some replicas from receiving writes that others receive.
fn some_miss_writes(effect: &FaultEffect, index: NamespaceIx, namespace: &Namespace) -> bool {
    match effect {
        FaultEffect::Link { harm, .. } => !matches!(harm, LinkImpairment::Slow { .. }),
        FaultEffect::Site {
            at, caches_only, ..
        } => {
            !caches_only
                && namespace
                    .placement
                    .at
                    .iter()
                    .any(|replica| at.contains(replica))
        }
        FaultEffect::Replicas { namespace, .. } => *namespace == index,
        FaultEffect::Store(_)
        | FaultEffect::ChangeStreams { .. }
        | FaultEffect::Slow { .. }
        | FaultEffect::Clock { .. }
        | FaultEffect::Purges { .. } => false,
    }
}
