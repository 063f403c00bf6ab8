//! Where reads that require a version can leave the usual path. Any write that such a read could
//! miss keeps its staleness window open.

use rustc_hash::FxHashSet;

use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::case::{Case, ClientGroup, WhenBehind};

/// A way for a read to leave the path through all tiers to the replicas that the policy chooses.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Detour {
    /// After a miss in the first tier, it goes straight to the replicas.
    BypassLaterTiers,
    /// Its replica redirects it to any other, which may lack a write that the first one has.
    ToAnyReplica,
}

/// The detours that the reads of each location can take.
pub(crate) struct Detours(FxHashSet<(NamespaceIx, LocationIx, Detour)>);

impl Detours {
    pub(super) fn new(case: &Case) -> Detours {
        let mut detours = FxHashSet::default();
        for clients in &case.client_groups {
            for detour in detours_for(case, clients) {
                detours.extend(clients.at.iter().map(|&at| (clients.namespace, at, detour)));
            }
        }
        Detours(detours)
    }

    #[inline]
    pub(crate) fn contains(&self, namespace: NamespaceIx, at: LocationIx, detour: Detour) -> bool {
        self.0.contains(&(namespace, at, detour))
    }
}

fn detours_for(case: &Case, clients: &ClientGroup) -> Vec<Detour> {
    let namespace = &case.namespaces[clients.namespace];
    let mut detours = Vec::new();

    if clients.token.is_some() && namespace.tiers().count() > 1 {
        detours.push(Detour::BypassLaterTiers);
    }

    // If writes arrive in order, a replica that is further along in the log has all of them.
    let tries_others = clients
        .token
        .is_some_and(|token| token.when_behind == WhenBehind::OtherReplica);
    let has_log = clients.has_position_token() && namespace.policy.initial_leader().is_some();
    if tries_others && has_log && !namespace.policy.keeps_message_order() {
        detours.push(Detour::ToAnyReplica);
    }
    detours
}
